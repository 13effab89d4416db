// Undoes a recorded change to AWS resources. Each setting names the opt-in action that may write it.

import { type AwsChange, getAwsAction, listChangedValues } from '../../../contracts/aws/changes.ts';
import type { AwsReference, AwsSettings } from '../../../contracts/aws/evidence.ts';
import { findSetting } from '../../../contracts/aws/resource-types/registry.ts';
import { formatAwsRef } from '../../../contracts/aws/resources.ts';
import { type FieldDiff, type FieldPath, formatFieldPath } from '../../../contracts/changes/change.ts';
import { labelFields } from '../../../contracts/changes/field-label.ts';
import { describeDrift, type ReleasePart } from '../../../contracts/changes/revert.ts';
import type { Json } from '../../../contracts/common/json.ts';
import { type AwsView, findAwsView } from '../../evidence/aws/view.ts';
import { getField, revertFields } from '../../evidence/changes/revert.ts';
import { asRecord } from '../../evidence/state/parse.ts';
import { isJsonEqual } from '../../platform/common/json.ts';
import { hasPlaceholder } from '../../platform/common/redaction.ts';
import type { ActionContext, ActionDraft, ActionRefusal, AwsStepDraft } from '../action.ts';
import { describeUndo, formatReleaseTitle } from '../changes/revert.ts';
import { countReplicas, refuseDisabled, refuseUnread, toAwsStep } from './define.ts';
import { formatCommand, renderFields } from './preview.ts';
import { describeRedeploy, formatReference, getStatus, listChangeReferences } from './references.ts';
import { planRepublication } from './republish.ts';

/** What undoing a change does to one resource. */
interface Restore {
  steps: AwsStepDraft[];
  commands: string[];
  diff: string;
  /** A clause for each value that stays. */
  omitted: string[];
  omittedPaths?: FieldPath[];
  /** A sentence for each copy that it makes. */
  notes: string[];
  replicas: number;
}

const omit = (omitted: string[]): Restore => ({ steps: [], commands: [], diff: '', omitted, notes: [], replicas: 0 });

/**
 * Drafts the steps that give the changed settings of each resource their earlier values.
 *
 * @param parts - The blamed one is first. There is no plan without it, while another that cannot be restored is named.
 * @param stack - The CloudFormation stack that made the change.
 */
export function draftRestore(
  parts: readonly ReleasePart[],
  context: ActionContext,
  stack?: string,
): ActionDraft | ActionRefusal {
  const { target } = context;
  const restores: Restore[] = [];
  for (const part of parts) {
    const drafted = draftPart(part, context, stack);
    const restore = 'refused' in drafted ? drafted : requireEnabled(drafted, context);
    const isBlamed = restores.length === 0;
    if ('refused' in restore) {
      if (isBlamed) return restore;
      restores.push(omit([`${formatAwsRef(part.object)} is not restored, because ${restore.refused}`]));
    } else if (isBlamed && restore.steps.length === 0)
      return { refused: restore.omitted.join('; ') || 'the change has no setting to restore' };
    else restores.push(restore);
  }
  const steps = restores.flatMap((restore) => restore.steps);
  const omitted = restores.flatMap((restore) => restore.omitted);
  const changed = parts.filter((_, index) => restores[index]?.steps.length);
  const sentences = [
    ...changed.map(({ object, fields = [] }) => describeUndo(object, fields)),
    ...restores.flatMap(({ notes }) => notes),
    `It is in account ${target.account}, ${target.region}.`,
    ...(steps.some(({ effect }) => effect === 'irreversible')
      ? ['A present value is masked, so Mendgate cannot write it again: save it before you approve.']
      : []),
    stack
      ? describeDrift(stack)
      : 'If CloudFormation or Terraform made the change, its next run can put it back: undo it there too.',
  ];
  return {
    title:
      steps.length === 1 && steps[0]
        ? steps[0].title
        : formatReleaseTitle(changed.map(({ object }) => formatAwsRef(object))),
    solution: sentences.join(' '),
    preview: formatCommands(restores),
    diff: restores.map(({ diff }) => diff).join(''),
    ...(omitted.length > 0 && { omitted, omittedPaths: restores[0]?.omittedPaths ?? [] }),
    blastRadius: {
      workloads: changed.length,
      replicas: restores.reduce((total, { replicas }) => total + replicas, 0),
      services: changed.map(({ object }) => object.name),
    },
    verification: { type: 'aws' },
    writes: [],
    steps,
  };
}

const formatCommands = (restores: readonly Restore[]): string =>
  restores.flatMap(({ commands }) => commands).join(' && ');

function requireEnabled(restore: Restore, { cluster, target }: ActionContext): Restore | ActionRefusal {
  const disabled = restore.steps.find(({ change }) => !cluster.aws?.enabledActions.includes(change.action));
  return disabled ? refuseDisabled(disabled.change.action, target, formatCommands([restore])) : restore;
}

function draftPart(
  { object, fields: recorded = [] }: ReleasePart,
  context: ActionContext,
  stack?: string,
): Restore | ActionRefusal {
  const label = formatAwsRef(object);
  const view = findAwsView(context.cluster, object);
  const republication = view?.settings && planRepublication(view, recorded, stack);
  if (republication && 'refused' in republication) return republication;
  const fields = republication?.fields ?? recorded;
  const getSetting = ({ path }: FieldDiff) => findSetting(object.kind, path);
  const describeOmitted = ({ path }: FieldDiff, reason: string) =>
    `${formatFieldPath(path)} of ${label} is not restored, because ${reason}`;
  // Of the elements of a list, only variables are created and deleted.
  const isWritable = (field: FieldDiff) =>
    getSetting(field).restoredBy !== undefined && (field.path[0] === 'env' || typeof field.path.at(-1) === 'string');
  const writable = fields.filter(isWritable);
  const unwritable = fields.filter((field) => !isWritable(field) && !getSetting(field).detailOf);
  const omitted = unwritable.map((field) =>
    describeOmitted(
      field,
      `Mendgate never changes it${field.path[0] === 'code' ? `: ${describeRedeploy(stack)}` : ''}`,
    ),
  );
  if (writable.length === 0) return omit(omitted);

  if (view?.settings === undefined) return refuseUnread(object, context.cluster);
  const reverted = revertFields(view.settings, writable);
  if (reverted.is === 'overwritten')
    return {
      refused: `${formatFieldPath(reverted.field.path)} of ${label} was edited again, and a revert never overwrites a newer edit: diagnose again`,
    };
  const values = listNewValues(view.settings, reverted.object);
  const masked = values.find(({ after = null }) => hasPlaceholder(after));
  if (masked !== undefined)
    return {
      refused: `the earlier value of ${formatFieldPath(masked.path)} of ${label} was masked because it looks like a secret: restore it manually`,
    };
  const target = { ...object, state: view.state, settings: view.settings };
  const changed = fields.map(({ path }) => String(path[0]));
  const allowed = values.filter((value) => {
    const obstacle = getSetting(value).findObstacle?.(value, {
      ...target,
      changed,
      maxSize: context.guardrails.aws.maxSize,
    });
    if (obstacle !== undefined) omitted.push(describeOmitted(value, obstacle));
    return obstacle === undefined;
  });
  let changes = [...Map.groupBy(allowed, (value) => getSetting(value).restoredBy)].flatMap(([action, group]) =>
    action === undefined
      ? []
      : (getAwsAction(action).toChanges?.(group, target) ?? ({ action, fields: group } as AwsChange)),
  );
  if (republication) {
    const settings = [
      ...new Set(allowed.filter((value) => getSetting(value).isVersioned).map(({ path }) => String(path[0]))),
    ];
    const last = republication.publish(settings);
    const others = changes.filter((change) => !('alias' in change && change.alias === last.alias));
    // Without both halves, nothing would reach the callers of the alias.
    if (settings.length === 0 || others.length === changes.length) return omit(omitted);
    changes = [...others, last];
  }
  const listValues = ({ action }: AwsChange) => allowed.filter((value) => getSetting(value).restoredBy === action);
  const listDetails = (values: readonly FieldDiff[]) =>
    fields
      .filter((field) => values.some(({ path }) => path[0] === getSetting(field).detailOf))
      .map(({ path, before, after }) => toValue(path, after, before));
  const copies = changes
    .flatMap((change) => listChangeReferences(object.kind, change))
    .filter((reference) => getStatus(view, reference) === 'inactive');
  const shown = republication ? changes.flatMap(listChangedValues) : allowed;
  return {
    steps: changes.map((change) => {
      const values = 'fields' in change ? change.fields : listValues(change);
      const details = listDetails(values);
      return { ...toStep(object, view, change, values), ...(details.length > 0 && { details }) };
    }),
    commands: changes.map((change) => formatCommand(object, view, change)),
    diff: changes.length > 0 ? renderFields(object, [...shown, ...listDetails(allowed)]) : '',
    omitted,
    omittedPaths: [...unwritable, ...values.filter((value) => !allowed.includes(value))].map(({ path }) => path),
    notes: [...(republication ? [republication.note] : []), ...copies.map(describeCopy)],
    replicas: Math.max(0, ...changes.map((change) => countReplicas(change, view))),
  };
}

const describeCopy = (reference: AwsReference): string =>
  `Because ${formatReference(reference)} is deregistered, Mendgate reads it from AWS and deploys an exact copy, which stays the latest revision of its family. The ARNs of the action must include that family.`;

const toValue = (path: FieldPath, before: unknown, after: unknown): FieldDiff => ({
  path,
  ...(before !== undefined && { before: before as Json }),
  ...(after !== undefined && { after: after as Json }),
});

/** Lists the values that differ, as AWS takes them: a whole setting, or one field of a named element of a list. */
function listNewValues(current: AwsSettings, restored: AwsSettings): FieldDiff[] {
  const paths = [current, restored].flatMap(Object.entries).flatMap(([key, value]): FieldPath[] => {
    if (!Array.isArray(value) || value.some((item) => typeof asRecord(item).name !== 'string')) return [[key]];
    return value.flatMap(({ name, ...element }) =>
      Object.keys(element).map((field) => [key, { key: 'name', value: name }, field]),
    );
  });
  return [...new Map(paths.map((path) => [JSON.stringify(path), path])).values()]
    .map((path) => toValue(path, getField(current, path), getField(restored, path)))
    .filter(({ before, after }) => !isJsonEqual(before, after));
}

function toStep(
  ref: ReleasePart['object'],
  view: AwsView,
  change: AwsChange,
  values: readonly FieldDiff[],
): AwsStepDraft {
  return toAwsStep(ref, view, change, {
    title: `Restore ${labelFields(values)} of ${formatAwsRef(ref)}`,
    effect: hasPlaceholder(listChangedValues(change)) ? 'irreversible' : 'reversible',
    idempotent: true,
    ...(values.some(({ path }) => findSetting(ref.kind, path).confirmRollback) && { confirmRollback: true }),
  });
}
