// Undoes a recorded change to AWS resources. Each setting names the opt-in action that may write it.

import { type AwsActionId, type AwsChange, listChangedValues } from '../../../contracts/aws/changes.ts';
import type { AwsSettings } from '../../../contracts/aws/evidence.ts';
import { getElementName } from '../../../contracts/aws/requests.ts';
import { findResourceType } from '../../../contracts/aws/resource-types/registry.ts';
import { formatAwsRef } from '../../../contracts/aws/resources.ts';
import { type FieldDiff, type FieldPath, formatFieldPath } from '../../../contracts/changes/change.ts';
import type { ReleasePart } from '../../../contracts/changes/revert.ts';
import type { Json } from '../../../contracts/common/json.ts';
import type { AwsStep } from '../../../contracts/remediation/step.ts';
import { type AwsView, findAwsView, isViewOf } from '../../evidence/aws/view.ts';
import { getField, revertFields } from '../../evidence/changes/revert.ts';
import { asRecord } from '../../evidence/state/parse.ts';
import { isJsonEqual } from '../../platform/common/json.ts';
import { hasPlaceholder } from '../../platform/common/redaction.ts';
import type { ActionContext, ActionDraft, ActionRefusal } from '../action.ts';
import { describeFields } from '../changes/revert.ts';
import { countReplicas, refuseDisabled, refuseUnread, toAwsStep } from './define.ts';
import { formatCommand, renderFields } from './preview.ts';

/** What undoing a change does to one resource. */
interface Restore {
  steps: AwsStep[];
  commands: string[];
  diff: string;
  /** A clause for each value that stays. */
  omitted: string[];
  replicas: number;
}

/** Drafts the steps that give the changed settings of each resource their earlier values. */
export function draftRestore(parts: readonly ReleasePart[], context: ActionContext): ActionDraft | ActionRefusal {
  const { target, cluster } = context;
  const restores: Restore[] = [];
  for (const part of parts) {
    const restore = draftPart(part, context);
    if ('refused' in restore) return restore;
    restores.push(restore);
  }
  const steps = restores.flatMap((restore) => restore.steps);
  const omitted = restores.flatMap((restore) => restore.omitted);
  if (steps.length === 0) return { refused: omitted.join('; ') || 'the change has no setting to restore' };
  const preview = restores.flatMap(({ commands }) => commands).join(' && ');
  const disabled = steps.map(({ change }) => change.action).find((id) => !cluster.aws?.enabledActions.includes(id));
  if (disabled !== undefined) return refuseDisabled(disabled, target, preview);
  const changed = parts.filter((_, index) => restores[index]?.steps.length);
  const sentences = [
    ...changed.map(
      ({ object, fields = [] }) => `Undo this change to ${formatAwsRef(object)}: ${describeFields(fields)}.`,
    ),
    `It is in account ${target.account}, ${target.region}.`,
    ...(steps.some(({ effect }) => effect === 'irreversible')
      ? ['A present value is masked, so Mendgate cannot write it again: save it before you approve.']
      : []),
    'If CloudFormation or Terraform made the change, its next run can put it back: undo it there too.',
  ];
  return {
    title: `${steps[0]?.title}${steps.length > 1 ? `, and ${steps.length - 1} more` : ''}`,
    solution: sentences.join(' '),
    preview,
    diff: restores.map(({ diff }) => diff).join(''),
    ...(omitted.length > 0 && { omitted }),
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

function draftPart({ object, fields = [] }: ReleasePart, context: ActionContext): Restore | ActionRefusal {
  const label = formatAwsRef(object);
  const definitions = findResourceType(object.kind)?.settings ?? {};
  const getSetting = ({ path }: FieldDiff) => definitions[String(path[0])] ?? {};
  const describeOmitted = ({ path }: FieldDiff, reason: string) =>
    `${formatFieldPath(path)} of ${label} is not restored, because ${reason}`;
  // Of the elements of a list, only variables are created and deleted.
  const isWritable = (field: FieldDiff) =>
    getSetting(field).restoredBy !== undefined && (field.path[0] === 'env' || typeof field.path.at(-1) === 'string');
  const writable = fields.filter(isWritable);
  const omitted = fields
    .filter((field) => !isWritable(field) && !getSetting(field).detailOf)
    .map((field) => describeOmitted(field, 'Mendgate never changes it'));
  if (writable.length === 0) return { steps: [], commands: [], diff: '', omitted, replicas: 0 };

  const view = findAwsView(context.cluster, object);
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
  const allowed = values.filter((value) => {
    const obstacle = findObstacle(value, view, fields, context);
    if (obstacle !== undefined) omitted.push(describeOmitted(value, obstacle));
    return obstacle === undefined;
  });
  const changes = [...Map.groupBy(allowed, (value) => getSetting(value).restoredBy)].flatMap(([action, group]) =>
    action === undefined ? [] : toChanges(action, group, view),
  );
  const details = fields
    .filter((field) => allowed.some(({ path }) => path[0] === getSetting(field).detailOf))
    .map(({ path, before, after }) => toValue(path, after, before));
  return {
    steps: changes.map((change) => ({
      ...toStep(object, view, change),
      ...(change.action === 'ecs.roll-back' && details.length > 0 && { details }),
    })),
    commands: changes.map((change) => formatCommand(object, view, change)),
    diff: changes.length > 0 ? renderFields(object, [...allowed, ...details]) : '',
    omitted,
    replicas: Math.max(0, ...changes.map((change) => countReplicas(change, view))),
  };
}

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

/** Says why a value must not be written. `recorded` is the whole change. */
function findObstacle(
  value: FieldDiff,
  view: AwsView,
  recorded: readonly FieldDiff[],
  { guardrails }: ActionContext,
): string | undefined {
  const { state } = view;
  const { path, before, after } = value;
  const hasChanged = (key: string) => recorded.some((field) => field.path[0] === key);
  const isLower = Number(after) < Number(before);
  // An unknown answer counts as a policy.
  const autoscaler =
    'hasTargetTracking' in state && state.hasTargetTracking === false
      ? undefined
      : 'a target tracking policy may set it again: change its limits instead';
  const excess =
    !isLower && Number(after) > guardrails.aws.maxSize
      ? `${after} exceeds the guardrail aws.maxSize of ${guardrails.aws.maxSize}`
      : undefined;
  switch (path[0]) {
    case 'taskDefinition':
      return isViewOf(view, 'service') && view.state.controller === 'ECS'
        ? undefined
        : 'ECS does not control its deployments';
    case 'desiredCount':
      return isViewOf(view, 'service') && view.state.isDaemon
        ? 'it runs one task per instance'
        : (autoscaler ?? excess);
    case 'desiredCapacity':
    case 'maxSize':
      if (isViewOf(view, 'autoScalingGroup') && view.state.managedBy) return `${view.state.managedBy} manages its size`;
      return path[0] === 'maxSize' ? excess : (autoscaler ?? excess);
    case 'aliases': {
      const aliases = isViewOf(view, 'function') ? view.state.aliases : [];
      const alias = aliases?.find(({ name }) => name === getElementName(value));
      if (alias === undefined) return 'its routing was not read';
      return alias.splitsTraffic ? 'it is shifting traffic: stop that deployment instead' : undefined;
    }
    case 'handler':
    case 'runtime':
      return hasChanged('code') ? 'the code changed with it' : undefined;
    case 'reservedConcurrency':
      return after === 0 ? 'a limit of 0 stops the function' : undefined;
    case 'readCapacity':
    case 'writeCapacity':
    case 'indexes':
      return before === undefined || after === undefined ? 'the billing mode has changed' : autoscaler;
    case 'maxReadRequestUnits':
    case 'maxWriteRequestUnits':
      return view.settings?.billingMode === 'PAY_PER_REQUEST' ? undefined : 'the billing mode has changed';
    default:
      return undefined;
  }
}

/** Divides the values of one action into requests. */
function toChanges(action: AwsActionId, fields: FieldDiff[], { settings = {} }: AwsView): AwsChange[] {
  switch (action) {
    case 'ecs.scale':
      return fields.map(({ before, after }) => ({ action, before: Number(before), after: Number(after) }));
    case 'lambda.roll-back-alias':
      return fields.map((field) => ({
        action,
        alias: getElementName(field) ?? '',
        before: String(field.before),
        after: String(field.after),
      }));
    case 'autoscaling.set-size': {
      const get = (key: string) => Number(fields.find(({ path }) => path[0] === key)?.after ?? settings[key]);
      const before = { desired: Number(settings.desiredCapacity), max: Number(settings.maxSize) };
      const desired = get('desiredCapacity');
      return [{ action, before, after: { desired, max: Math.max(desired, get('maxSize')) } }];
    }
    case 'lambda.restore-event-source':
      return [...Map.groupBy(fields, getElementName).values()].map((group) => ({ action, fields: group }));
    default:
      return [{ action, fields } as AwsChange];
  }
}

function toStep(ref: ReleasePart['object'], view: AwsView, change: AwsChange): AwsStep {
  const values = listChangedValues(change);
  const names = values.map(({ path }) => formatFieldPath(path));
  // Rolling these back terminates instances or deletes messages.
  const confirmRollback = change.action === 'autoscaling.set-size' || names.includes('messageRetentionPeriod');
  return toAwsStep(ref, view, change, {
    title: `Restore ${names.length > 2 ? `${names.length} settings` : names.join(' and ')} of ${formatAwsRef(ref)}`,
    effect: hasPlaceholder(values) ? 'irreversible' : 'reversible',
    idempotent: true,
    ...(confirmRollback && { confirmRollback }),
  });
}
