// Shows the operations that are not routine, and has the values confirmed that a model, a submitter or a user chose.

import { formatResource } from '../../../../contracts/common/resource.ts';
import { createsObject, isUserStep, targetsCluster } from '../../../../contracts/remediation/step.ts';
import { describeSource, isRestored, isTrusted } from '../../../../contracts/remediation/value-source.ts';
import { toTargetKey } from '../../../evidence/format.ts';
import { redactText } from '../../../platform/common/redaction.ts';
import { isPatchGranted } from '../../changes/revert.ts';
import { listAllContainers } from '../../workloads/workload.ts';
import { findWorkloadChange, type PlanEffect } from '../effect.ts';
import { isIncrease } from '../effects/amounts.ts';
import { describeEdit, formatPlace, isImplied, isReleaseMetadata } from '../effects/describe-edit.ts';
import { type Edit, type Effect, isFieldEdit } from '../effects/effects.ts';
import { type FieldEdit, isApplicationSetting } from '../effects/field-edits.ts';
import { escapeHidden, revealsSecret } from '../effects/quoting.ts';
import type { ReservedKind, Surroundings } from '../effects/reserved.ts';
import { describeSurroundings, findReservedKind, writesNoName } from '../effects/reserved.ts';
import { isBoundedIncrease } from '../effects/routine.ts';
import {
  confirm,
  confirmDanger,
  confirmUnlessTrusted,
  type Objection,
  refuse,
  type SafetyRule,
  showEffect,
} from '../rule.ts';

/** What can follow from a wrong value of each reserved kind. */
const consequences: Readonly<Record<ReservedKind, string>> = {
  image: "Other code then runs with this resource's credentials and data",
  command: "What this runs has the resource's credentials and data",
  address: 'Requests, with their credentials and data, may then go to another receiver',
  identity: 'The resource may then act with other permissions or credentials, or on other data',
  'security setting': 'This can open access that is closed now',
};

function checkEdit(plan: PlanEffect, effect: Edit, surroundings: Surroundings): Objection[] {
  const { field, source } = effect;
  const kind = findReservedKind(field, surroundings);
  if (kind === undefined && isBoundedIncrease(plan, effect)) return [];
  const place = formatPlace(effect, field);
  if (source === 'llm' && kind !== undefined && !writesNoName(field, kind))
    return refuse(
      `the edit of ${place} sets ${/^[aeiou]/.test(kind) ? 'an' : 'a'} ${kind}, which an LLM cannot write. Restore an earlier value with change.revert, or give this edit \`ask: true\` so that the approver chooses the value`,
    );
  if (revealsSecret(field))
    return refuse(`the edit of ${place} would show a value that is masked now: only a user can make this change`);
  if (isCovered(plan, effect, field, kind)) return [];
  const edit = describeEdit(plan, effect, field);
  if (edit.change === undefined)
    return refuse(
      `the new value of ${place} looks like a secret or personal data, so an approver could not read it: only a user can make this change`,
    );
  const change = `in ${edit.place}, ${edit.change} (${describeSource(source)})`;
  if (isUnchecked(effect))
    return confirmDanger(
      `${change}. Mendgate has no check for this kind of object, so the value can lose data or open access`,
    );
  return confirm(`${change}. ${describeRelease(plan, effect) ?? describeConsequence(field, kind)}`);
}

/** Whether an edit writes a new value to a kind whose fields the other rules do not know. */
const isUnchecked = ({ step, source, resource }: Effect): boolean =>
  isUserStep(step) && targetsCluster(step) && !isRestored(source) && !isPatchGranted(resource.kind);

/** Whether an edit adds nothing to what the approver confirms anyway. */
function isCovered(
  { cluster, effects }: PlanEffect,
  { step, source, resource }: Effect,
  field: FieldEdit,
  kind?: ReservedKind,
): boolean {
  const others = effects.filter((other) => other.step === step);
  if (isImplied(field, others)) return true;
  // A creation is confirmed as a whole, so only the values that decide what the object can do are listed too.
  const isDetail = createsObject(step) && (kind === undefined || /\.(?:labels|selector)\b/.test(field.schema));
  return isRestored(source) && (isDetail || isReleaseMetadata(field, cluster, resource));
}

/** Resuming a rollout changes one field, but starts everything that was edited during the pause. */
function describeRelease(plan: PlanEffect, { resource, field }: Effect): string | undefined {
  const change = findWorkloadChange(plan, resource);
  if (change === undefined || field?.schema !== 'spec.paused' || field.after === 'true') return undefined;
  const images = listAllContainers(change.after.spec.template).map(({ image }) => image);
  return `This rolls out all pending changes of the pod template, which runs ${images.join(' and ')}`;
}

function describeConsequence(field: FieldEdit, kind: ReservedKind | undefined): string {
  if (kind !== undefined && (kind === 'security setting' || !writesNoName(field, kind))) return consequences[kind];
  if (isApplicationSetting(field)) return 'Mendgate does not know what this setting does';
  return isIncrease(field)
    ? 'Mendgate does not know this increase to be safe: it can use up shared resources, or loosen a limit that protects something'
    : 'Mendgate cannot tell whether this value is right';
}

/** Says what an operation could lose. The rule `interruption` checks restarts and the pods that go. */
function checkOperation({ plan }: PlanEffect, { type, resource, step, source }: Effect): Objection[] {
  const name = formatResource(resource);
  const report = (message: string) => confirmUnlessTrusted(source, message);
  switch (type) {
    case 'create': {
      if (resource.kind === 'Job')
        return report(`this runs the work of a failed Job again as ${name}, which repeats any side effect that it had`);
      // The rule `setting` shows an object from a trusted source.
      return isTrusted(source)
        ? []
        : confirm(`this creates ${name}, which may have been removed or left out on purpose`);
    }
    case 'delete':
      return resource.kind === 'Pod' ? [] : report(`this deletes ${name}, with its logs and any unfinished work`);
    case 'run':
      return report(
        `"${step.title}" cannot be stopped or undone, and repeats any side effect of the work that it starts`,
      );
    case 'opaque': {
      if (step.type !== 'runbook.step') return [];
      if (isTrusted(source)) return showEffect(source, `Mendgate cannot tell what "${redactText(step.title)}" changes`);
      const quote = (text: string) => `${escapeHidden(JSON.stringify(text))}, with values ${describeSource(source)}`;
      const risk = 'Mendgate cannot tell what that changes or deletes';
      return [
        ...confirm(`on ${resource.name}, this runs ${quote(step.preview)}. ${risk}`),
        ...(step.definition.rollback && plan.rollback ? confirm(`a rollback runs ${quote(plan.rollback)}`) : []),
      ];
    }
    default:
      return [];
  }
}

/** The rule `rendered-effects` checks what a chart adds or removes. */
const isOwnOperation = ({ field, step, resource }: Effect): boolean =>
  field === undefined && toTargetKey(resource) === toTargetKey(step.ref);

/**
 * Has every value confirmed that is neither trusted nor a bounded increase of a capacity. It refuses a reserved value that
 * a model wrote, and text that cannot be shown.
 */
export const unknownEffect: SafetyRule = {
  id: 'unknown-effect',
  check(plan) {
    const unknown = plan.effects.filter((effect) => !isTrusted(effect.source) || isOwnOperation(effect));
    return [...Map.groupBy(unknown, ({ resource }) => toTargetKey(resource)).values()].flatMap((effects) => {
      let surroundings: Surroundings | undefined;
      return effects.flatMap((effect) => {
        if (!isFieldEdit(effect)) return checkOperation(plan, effect);
        surroundings ??= describeSurroundings(plan, effect.resource);
        return checkEdit(plan, effect, surroundings);
      });
    });
  },
};
