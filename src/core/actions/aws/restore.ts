// Undoes a recorded change to AWS resources. Each setting names the opt-in action that writes it.

import type { AwsChange } from '../../../contracts/aws/changes.ts';
import type { AwsReference, AwsSettings } from '../../../contracts/aws/evidence.ts';
import { findSetting } from '../../../contracts/aws/resource-types/registry.ts';
import type { FieldDiff, FieldPath } from '../../../contracts/changes/change.ts';
import type { ReleasePart } from '../../../contracts/changes/revert.ts';
import type { Resource } from '../../../contracts/common/resource.ts';
import { formatAwsRef } from '../../../views/aws/resources.ts';
import { formatFieldPath } from '../../../views/changes/change.ts';
import { labelFields } from '../../../views/changes/field-label.ts';
import { type AwsView, findAwsView } from '../../evidence/aws/view.ts';
import { getField, revertFields } from '../../evidence/changes/revert.ts';
import { asRecord } from '../../evidence/state/parse.ts';
import { isJsonEqual } from '../../platform/common/json.ts';
import { hasPlaceholder } from '../../platform/common/redaction.ts';
import type { ActionContext, ActionDraft, ActionRefusal, AwsStepDraft } from '../action.ts';
import { formatReleaseTitle } from '../changes/revert.ts';
import { countReplicas, refuseUnread } from './define.ts';
import { describeRedeploy, formatReference, getStatus, listChangeReferences } from './references.ts';
import { planRepublication, type Republication } from './republish.ts';
import {
  groupIntoChanges,
  type SettingsTarget,
  selectWritten,
  toSettingsStep,
  toValue,
  warnOfMaskedValues,
} from './settings.ts';

/** What undoing a change does to one resource. */
interface Restore {
  steps: AwsStepDraft[];
  omitted: Omission[];
  /** A sentence for each copy that it makes. */
  notes: string[];
  replicas: number;
}

/** A value that stays, and a clause that says why. */
interface Omission {
  path: FieldPath;
  message: string;
}

/** Returns a restore that changes nothing. */
const omit = (omitted: Omission[]): Restore => ({ steps: [], omitted, notes: [], replicas: 0 });

const toOmission = (object: Resource, { path }: FieldDiff, reason: string): Omission => ({
  path,
  message: `${formatFieldPath(path)} of ${formatAwsRef(object)} is not restored, because ${reason}`,
});

const isCode = ({ path }: { path: FieldPath }): boolean => path[0] === 'code';

/**
 * Drafts the steps that give the changed settings of each resource their earlier values.
 *
 * @param parts - The blamed resource is first. If it cannot be restored there is no plan, whereas any other is left out.
 * @param stack - The CloudFormation stack that made the change.
 */
export function draftRestore(
  parts: readonly ReleasePart[],
  context: ActionContext,
  stack?: string,
): ActionDraft | ActionRefusal {
  const restores: Restore[] = [];
  for (const [index, part] of parts.entries()) {
    const restore = index === 0 ? draftBlamedPart(part, context, stack) : draftOtherPart(part, context, stack);
    if ('refused' in restore) return restore;
    restores.push(restore);
  }
  return combineRestores(parts, restores, context.target);
}

/** Drafts the restore of the blamed resource. A plan that leaves it unchanged would fix nothing, and is refused. */
function draftBlamedPart(
  part: ReleasePart,
  context: ActionContext,
  stack: string | undefined,
): Restore | ActionRefusal {
  const restore = draftPart(part, context, stack);
  if ('refused' in restore) return restore;
  return restore.steps.length === 0 ? refuseEmpty(restore) : restore;
}

/** Drafts the restore of a resource that changed with the blamed one. If that is refused, the plan says so and goes on. */
function draftOtherPart(part: ReleasePart, context: ActionContext, stack: string | undefined): Restore {
  const restore = draftPart(part, context, stack);
  if (!('refused' in restore)) return restore;
  return omit([{ path: [], message: `${formatAwsRef(part.object)} is not restored, because ${restore.refused}` }]);
}

/** Refuses a restore without steps. If code has changed, the refusal says how to redeploy. */
const refuseEmpty = ({ omitted }: Restore): ActionRefusal => ({
  refused: omitted.map(({ message }) => message).join('; ') || 'the change has no setting to restore',
});

/** Makes one draft of the restores, which are in the order of their parts. */
function combineRestores(parts: readonly ReleasePart[], restores: readonly Restore[], target: Resource): ActionDraft {
  const steps = restores.flatMap((restore) => restore.steps);
  const omitted = restores.flatMap((restore) => restore.omitted).map(({ message }) => message);
  const changed = parts.filter((_, index) => restores[index]?.steps.length);
  const sentences = [
    ...restores.flatMap(({ notes }) => notes),
    `It is in account ${target.account}, ${target.region}.`,
    ...warnOfMaskedValues(steps),
  ];
  return {
    title: formatTitle(steps, changed),
    solution: sentences.join(' '),
    ...(omitted.length > 0 && { omitted, omittedPaths: restores[0]?.omitted.map(({ path }) => path) ?? [] }),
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

/** Returns the title of the only step, or else names the resources that change. */
function formatTitle([first, ...others]: readonly AwsStepDraft[], changed: readonly ReleasePart[]): string {
  if (first !== undefined && others.length === 0) return first.title;
  return formatReleaseTitle(changed.map(({ object }) => formatAwsRef(object)));
}

/** Drafts the restore of one resource. Each step narrows the changed fields down to those that may be written now. */
function draftPart(
  { object, fields: recorded = [] }: ReleasePart,
  context: ActionContext,
  stack: string | undefined,
): Restore | ActionRefusal {
  const view = findAwsView(context.cluster, object);
  const republication = view?.settings && planRepublication(view, recorded, stack);
  if (republication && 'refused' in republication) return republication;
  const fields = republication?.fields ?? recorded;

  const { writable, unwritable } = selectWritable(object, fields, stack);
  if (writable.length === 0) return omit(unwritable);
  if (view?.settings === undefined) return refuseUnread(object, context.cluster);
  const target = { ...object, state: view.state, settings: view.settings };

  const values = listEarlierValues(target, writable);
  if ('refused' in values) return values;
  const { allowed, blocked } = selectAllowed(target, values, fields, context);
  const omitted = [...unwritable, ...blocked];

  const grouped = groupIntoChanges(target, allowed);
  const changes = republication ? replaceAliasMove(target, allowed, grouped, republication) : grouped;
  if (changes.length === 0) return omit(omitted);
  return toRestore({ object, view, fields, allowed, republication }, changes, omitted);
}

/** What is known about a resource whose restore has changes. */
interface RestoreBasis {
  object: Resource;
  view: AwsView;
  /** Every field that the recorded change has edited. */
  fields: readonly FieldDiff[];
  /** The values that are written. */
  allowed: readonly FieldDiff[];
  republication: Republication | undefined;
}

/** Turns the changes to a resource into steps, and into the notes that the approver sees. */
function toRestore(basis: RestoreBasis, changes: readonly AwsChange[], omitted: Omission[]): Restore {
  const { object, view, republication } = basis;
  const deregistered = changes
    .flatMap((change) => listChangeReferences(object.kind, change))
    .filter((reference) => getStatus(view, reference) === 'inactive');
  return {
    steps: changes.map((change) => toStep(basis, change)),
    omitted,
    notes: [...(republication ? [republication.note] : []), ...deregistered.map(describeCopy)],
    replicas: Math.max(0, ...changes.map((change) => countReplicas(change, view))),
  };
}

/** Separates the fields that an action can write from those that stay. */
function selectWritable(object: Resource, fields: readonly FieldDiff[], stack: string | undefined) {
  // A detail, such as an image of a task definition, returns with its setting and so does not stay.
  const staying = fields.filter(
    (field) => !isWritable(object, field) && !findSetting(object.kind, field.path).detailOf,
  );
  const reason = 'Mendgate never changes it';
  return {
    writable: fields.filter((field) => isWritable(object, field)),
    unwritable: staying.map((field) =>
      toOmission(object, field, isCode(field) ? `${reason}: ${describeRedeploy(stack)}` : reason),
    ),
  };
}

/** Whether an action can write a field. Of the elements of a list, only variables are created and deleted. */
function isWritable({ kind }: Resource, { path }: FieldDiff): boolean {
  if (findSetting(kind, path).writtenBy === undefined) return false;
  const isWholeElement = typeof path.at(-1) !== 'string';
  return !isWholeElement || path[0] === 'env';
}

/** Lists the values that undo some recorded fields. In the result, `before` is the present value. */
function listEarlierValues(target: SettingsTarget, fields: readonly FieldDiff[]): FieldDiff[] | ActionRefusal {
  const label = ({ path }: FieldDiff) => `${formatFieldPath(path)} of ${formatAwsRef(target)}`;
  const reverted = revertFields(target.settings, fields);
  if (reverted.is === 'overwritten')
    return {
      refused: `${label(reverted.field)} was edited again, and a revert never overwrites a newer edit: diagnose again`,
    };
  const values = listNewValues(target.settings, reverted.object);
  const masked = values.find(({ after = null }) => hasPlaceholder(after));
  if (masked === undefined) return values;
  return {
    refused: `the earlier value of ${label(masked)} was masked because it looks like a secret: restore it from your own records`,
  };
}

/** Asks the setting of each value whether it may be written now. `fields` are all that the change has edited. */
function selectAllowed(
  target: SettingsTarget,
  values: readonly FieldDiff[],
  fields: readonly FieldDiff[],
  { guardrails }: ActionContext,
) {
  const context = { ...target, changed: fields.map(({ path }) => String(path[0])), maxSize: guardrails.aws.maxSize };
  const allowed: FieldDiff[] = [];
  const blocked: Omission[] = [];
  for (const value of values) {
    const obstacle = findSetting(target.kind, value.path).findObstacle?.(value, context);
    if (obstacle === undefined) allowed.push(value);
    else blocked.push(toOmission(target, value, obstacle));
  }
  return { allowed, blocked };
}

/** Replaces the move of an alias to a deleted version with the publication of a new version, which comes last. */
function replaceAliasMove(
  { kind }: Resource,
  values: readonly FieldDiff[],
  changes: readonly AwsChange[],
  republication: Republication,
): AwsChange[] {
  const versioned = values.filter(({ path }) => findSetting(kind, path).isVersioned);
  const publication = republication.publish([...new Set(versioned.map(({ path }) => String(path[0])))]);
  const isAliasMove = (change: AwsChange) => 'alias' in change && change.alias === publication.alias;
  // Unless a setting is restored and the alias may be moved, nothing would reach the callers of the alias.
  if (versioned.length === 0 || !changes.some(isAliasMove)) return [];
  return [...changes.filter((change) => !isAliasMove(change)), publication];
}

/** Lists the recorded fields that return together with some values, such as the images of a task definition. */
const listDetails = ({ kind }: Resource, values: readonly FieldDiff[], fields: readonly FieldDiff[]): FieldDiff[] =>
  fields
    .filter((field) => values.some(({ path }) => path[0] === findSetting(kind, field.path).detailOf))
    .map(({ path, before, after }) => toValue(path, after, before));

const describeCopy = (reference: AwsReference): string =>
  `Because ${formatReference(reference)} is deregistered, Mendgate reads it from AWS and deploys an exact copy, which stays the latest revision of its family. The ARNs of the action must include that family.`;

/** Lists the values that differ between the present and the restored settings. */
function listNewValues(current: AwsSettings, restored: AwsSettings): FieldDiff[] {
  const paths = [...listValuePaths(current), ...listValuePaths(restored)];
  const distinct = new Map(paths.map((path) => [JSON.stringify(path), path]));
  return [...distinct.values()]
    .map((path) => toValue(path, getField(current, path), getField(restored, path)))
    .filter(({ before, after }) => !isJsonEqual(before, after));
}

/** Lists the paths of the values as AWS takes them: a whole setting, or one field of a named element of a list. */
function listValuePaths(settings: AwsSettings): FieldPath[] {
  return Object.entries(settings).flatMap(([key, value]): FieldPath[] => {
    if (!isListOfNamedElements(value)) return [[key]];
    return value.flatMap(({ name, ...element }) =>
      Object.keys(element).map((field) => [key, { key: 'name', value: name }, field]),
    );
  });
}

const isListOfNamedElements = (value: unknown): value is { name: string }[] =>
  Array.isArray(value) && value.every((item) => typeof asRecord(item).name === 'string');

function toStep({ object, view, allowed, fields }: RestoreBasis, change: AwsChange): AwsStepDraft {
  const values = selectWritten(object, change, allowed);
  const details = listDetails(object, values, fields);
  const title = `Restore ${labelFields(values)} of ${formatAwsRef(object)}`;
  const step = toSettingsStep(object, view, change, { title, values });
  return { ...step, ...(details.length > 0 && { details }) };
}
