// What a plan would do, read from the steps that it runs. Every check and restriction uses this list.

import { listChangedValues } from '../../../../contracts/aws/changes.ts';
import type { FieldDiff, FieldPath } from '../../../../contracts/changes/change.ts';
import type { Resource } from '../../../../contracts/common/resource.ts';
import type { KubeObject } from '../../../../contracts/kubernetes/core.ts';
import type { Plan } from '../../../../contracts/remediation/plan.ts';
import { type GitStep, type PatchStep, type PlanStep, unwrapGitStep } from '../../../../contracts/remediation/step.ts';
import { isRestored, type ValueSource } from '../../../../contracts/remediation/value-source.ts';
import { memoizeByObject } from '../../../evidence/state/list-cache.ts';
import { asRecord } from '../../../evidence/state/parse.ts';
import { formatPointer, parsePointer } from '../../../platform/common/json.ts';
import { type FieldEdit, listFieldEdits } from './field-edits.ts';

/** One thing that a plan does to one resource. */
export interface Effect {
  /** `opaque` is a command, or an edit that could not be rendered. `run` is an operation without a new value. */
  type: 'edit' | 'restart' | 'create' | 'delete' | 'evict' | 'run' | 'opaque';
  step: PlanStep;
  resource: Resource;
  /** The field with its values before and after. Only an `edit` has one. */
  field?: FieldEdit;
  /** Where the new value comes from or, without one, who chose the operation. */
  source: ValueSource;
}

/** An effect that changes a field. */
export type Edit = Effect & { field: FieldEdit };

/** Whether an effect changes a field. Any other is an operation. */
export const isFieldEdit = (effect: Effect): effect is Edit => effect.field !== undefined;

/** The parts of a plan that determine its effects. */
export type EffectivePlan = Pick<Plan, 'steps'> & Partial<Pick<Plan, 'finalSteps' | 'action'>>;

/** Lists the effects of a plan's steps and final steps, in order. It needs no cluster state. */
export const listEffects = (plan: EffectivePlan): Effect[] =>
  [...plan.steps, ...(plan.finalSteps ?? [])].flatMap(listStepEffects);

/** Lists the pods that a plan evicts or deletes. */
export const listRemovedPods = (plan: EffectivePlan): Resource[] =>
  listEffects(plan)
    .filter(({ type, resource }) => resource.kind === 'Pod' && (type === 'evict' || type === 'delete'))
    .map(({ resource }) => resource);

/** Policy reads the effects of a plan several times for each decision. */
const listStepEffects = memoizeByObject((step: PlanStep): readonly Effect[] => {
  const direct = unwrapGitStep(step);
  const { source, fieldSources = {} } = direct;
  const toEffect = (type: Effect['type'], resource: Resource = step.ref): Effect => ({ type, step, resource, source });
  const toEdits = (fields: readonly FieldEdit[]): Effect[] =>
    fields.map((field) => ({ ...toEffect('edit'), field, source: fieldSources[field.id] ?? source }));
  const rendered = step.type === 'git.change' ? listRenderedEffects(step) : [];
  switch (direct.type) {
    case 'kubernetes.patch': {
      const diffs = direct.changes.map((change) => ({ ...change, path: toFieldPath(change.path, direct) }));
      const edits = toEdits(compareSides(diffs));
      const rollsOut = direct.changes.some(({ path }) => path.startsWith('/spec/template'));
      // A new pod template that differs in none of its fields only restarts the pods.
      const editsTemplate = edits.some(({ field }) => field?.schema.startsWith('spec.template'));
      const isRestart = edits.length === 0 || (rollsOut && !editsTemplate);
      return [...edits, ...(isRestart ? [toEffect('restart')] : []), ...rendered];
    }
    case 'kubernetes.create': {
      // The copy of a Job that exists has no values of its own, apart from those that a later step gives it.
      const isCopy = direct.ref.kind === 'Job' && !isRestored(source);
      const fields = listFieldEdits(undefined, direct.manifest as KubeObject).filter(
        ({ id }) => !isCopy || Object.hasOwn(fieldSources, id),
      );
      return [toEffect('create'), ...toEdits(fields), ...rendered];
    }
    case 'kubernetes.delete':
      return [toEffect('delete')];
    case 'kubernetes.evict':
      return direct.pods.map(({ namespace, name }) => toEffect('evict', { kind: 'Pod', namespace, name }));
    case 'aws.change': {
      const { change, details = [] } = direct;
      if (change.action === 'ecs.redeploy') return [toEffect('restart')];
      if (change.action === 'sqs.redrive') return [toEffect('run')];
      const diffs = [...listChangedValues(change), ...details];
      return toEdits(compareSides(diffs.map((diff) => ({ ...diff, path: ['spec', ...diff.path] }))));
    }
    case 'docker.change':
      return 'after' in direct.change
        ? toEdits(compareSides([{ ...direct.change, path: ['spec', 'resources', 'limits', 'memory'] }]))
        : [toEffect('restart')];
    // It repeats the effects of other steps. Its further effects are checked when its edit is found.
    case 'git.keep':
      return [];
    case 'runbook.step':
    case 'command':
      return direct.effect === 'read_only' ? [] : [toEffect('opaque')];
  }
});

/** Lists what the chart or overlay of a Git step changes besides the planned fields. */
function listRenderedEffects(step: GitStep): Effect[] {
  const common = { step, source: 'linked' } as const;
  const effects = (step.effects ?? [])
    .filter(({ isIncidental }) => !isIncidental)
    .map(({ type, object, field: id, before, after }): Effect => {
      const [kind = '', name = ''] = object.split(' ');
      const resource = { kind, namespace: step.ref.namespace, name };
      if (id === undefined) return { ...common, resource, type: type === 'removed' ? 'delete' : 'create' };
      const schema = id.replace(/\[[^\]]*\]/g, '.*');
      return {
        ...common,
        resource,
        type: 'edit',
        field: { id, path: [id], schema, name: id, before, after, settings: [] },
      };
    });
  const isUnrendered = step.pullRequest?.unprovenReason !== undefined;
  return isUnrendered ? [...effects, { ...common, resource: step.ref, type: 'opaque' }] : effects;
}

/** A path whose list elements can have a position too, because two of them can have the same name. */
type ElementPath = readonly (string | (Exclude<FieldPath[number], string> & { index?: string }))[];

/** Names the list elements in a JSON Pointer. A patch tests the name of each element that it edits. */
function toFieldPath(pointer: string, { patch }: PatchStep): ElementPath {
  const keys = parsePointer(pointer) ?? [];
  return keys.map((key, index) => {
    // A key of a map can be a number too.
    if (!/^\d+$/.test(key) || /^(?:data|labels|annotations)$/.test(keys[index - 1] ?? '')) return key;
    const path = formatPointer([...keys.slice(0, index + 1), 'name']);
    const test = patch.find((op) => op.op === 'test' && op.path === path);
    return { key: 'name', value: test?.op === 'test' ? String(test.value) : key, index: key };
  });
}

/** Builds two objects that have only the given fields, and lists the single values in which they differ. */
function compareSides(diffs: readonly (Pick<FieldDiff, 'before' | 'after'> & { path: ElementPath })[]): FieldEdit[] {
  const build = (side: 'before' | 'after') =>
    diffs.reduce<unknown>((object, diff) => withField(object, diff.path, diff[side]), { metadata: {} }) as KubeObject;
  return listFieldEdits(build('before'), build('after'));
}

/** Identifies a list element without being one of its fields. */
const elementId = Symbol('elementId');

function withField(parent: unknown, [part, ...rest]: ElementPath, value: unknown): unknown {
  if (part === undefined) return value;
  if (typeof part === 'string') return { ...asRecord(parent), [part]: withField(asRecord(parent)[part], rest, value) };
  const items: ({ [elementId]?: unknown } | undefined)[] = Array.isArray(parent) ? parent : [];
  const id = part.index ?? part.value;
  const item = items.find((other) => other?.[elementId] === id);
  const edited = withField(item ?? { [elementId]: id, [part.key]: part.value }, rest, value);
  return item === undefined ? [...items, edited] : items.map((other) => (other === item ? edited : other));
}
