import type { FieldDiff } from '../../../contracts/changes/change.ts';
import { isKnownKind } from '../../../contracts/kubernetes/any-kind.ts';
import type { KubeObject } from '../../../contracts/kubernetes/core.ts';
import type { Target } from '../../../contracts/remediation/plan.ts';
import { joinSentences, truncateText } from '../../../text/text.ts';
import { describeFieldDiff, formatFieldName } from '../../../views/changes/change.ts';
import { canNameFields, labelFields } from '../../../views/changes/field-label.ts';
import { formatKind, formatResource } from '../../../views/common/resource.ts';
import { revertFields } from '../../evidence/changes/revert.ts';
import { asRecord } from '../../evidence/state/parse.ts';
import { getValueAt, isJsonEqual } from '../../platform/common/json.ts';
import { hasPlaceholder } from '../../platform/common/redaction.ts';
import type { ActionContext, ActionDraft, ActionRefusal, Write, WriteRule } from '../action.ts';
import { listConsumers } from '../consumers.ts';
import { canRestoreCredentials, redactConfigMap, repeatsCredential } from '../credentials.ts';
import { diffFields, findTarget } from '../edit.ts';
import { listPlaceholders } from '../masked-text.ts';
import { type ChangeSummary, containsCredential, toDraft } from '../objects/define.ts';
import { describeRollout, findRolloutBlockers, keepsUnreadyPods, refusePaused } from '../workloads/template-action.ts';
import { getTemplatePath, templateKinds } from '../workloads/workload.ts';
import { hasHiddenText, matchLiveValues, withEnteredValue } from './hidden-values.ts';
import { planReplacement } from './immutable-fields.ts';
import {
  applyDefaults,
  findRestoredRevision,
  listEarlierRevisions,
  needsRevision,
  takeFromRevision,
} from './revisions.ts';
import { type GroupsByKind, leaveUngrantable, omit, restartConsumers, toRules } from './support.ts';

/** RBAC cannot tell a revert from another patch, so a kind that other actions patch has their group. */
const groups: GroupsByKind = {
  ...Object.fromEntries(templateKinds.map((kind) => [kind, 'workloads'])),
  Service: 'routing',
  Ingress: 'routing',
  HTTPRoute: 'routing',
  NetworkPolicy: 'network-policies',
  ConfigMap: 'configuration',
  HorizontalPodAutoscaler: 'scaling',
  PodDisruptionBudget: 'scaling',
  ResourceQuota: 'quotas',
  LimitRange: 'quotas',
  Node: 'nodes',
  ServiceAccount: 'service-accounts',
};

/** The writes of a revert, by the kind of its target. */
export const revertRules: WriteRule[] = [
  ...toRules('patch', groups),
  ...templateKinds.map((target) => ({
    kind: target === 'CronJob' ? ('Job' as const) : ('Pod' as const),
    verbs: ['delete' as const],
    group: 'workloads',
    target,
  })),
];

/** Drafts the revert of some fields of the target. `value` or `replicaSet` supplies the earlier values that were redacted. */
export function draftRevert(
  params: { fields: FieldDiff[]; value?: string | undefined; replicaSet?: string | undefined },
  context: ActionContext,
): ActionDraft | ActionRefusal {
  const { target } = context;
  const fields = params.value === undefined ? params.fields : withEnteredValue(params.fields, params.value);
  const found = findTarget(context);
  if ('refused' in found) return found;
  const { object } = found;
  const revision = listEarlierRevisions(context).find(({ replicaSet }) => replicaSet === params.replicaSet);
  const { supplied = [], recorded = [] } = Object.groupBy(fields, (field) =>
    revision && needsRevision(field) ? 'supplied' : 'recorded',
  );
  const live = [
    ...matchLiveValues(object, recorded),
    ...(revision ? supplied.map((field) => takeFromRevision(field, object, revision)) : []),
  ];
  const result = revertFields(object, live);
  if (result.is === 'overwritten')
    return {
      refused: `${formatFieldName(result.field.path)} of ${formatResource(target)} was edited again, and a revert never overwrites a newer edit: diagnose again`,
    };
  const after = applyDefaults(object, result.object);
  if (recorded.some(hasHiddenText) || addsPlaceholder([object, revision?.template], after))
    return refuseWithEdits('the earlier value was redacted because it looks like a secret', target, fields);
  if (params.value !== undefined && containsCredential(params.value))
    return refuseWithEdits('the value is a credential, which a plan must not store', target, params.fields);
  const summary = { title: formatTitle(context, live), solution: '' };
  if (
    isKnownKind(target.kind) &&
    asRecord(after.spec).paused === true &&
    fields.some(({ path }) => path.includes('template'))
  )
    return omit(refusePaused(target).refused);
  if (target.kind === 'ConfigMap') return draftConfigMap(context, summary, { object, after, fields });
  return draftPatch(context, summary, object, after);
}

/** Names the reverted fields, and the revision that they restore. If there are too many to name, the revision says more. */
function formatTitle(context: ActionContext, fields: readonly FieldDiff[]): string {
  const { kind, name } = context.target;
  const main = listMainFields(fields);
  const title = `Revert ${labelFields(main)} of ${formatKind(kind)} ${name}`;
  const revision = main.every(({ path }) => path[1] === 'template')
    ? findRestoredRevision(context, fields)?.number
    : undefined;
  if (revision === undefined) return title;
  return canNameFields(main) ? `${title} to revision ${revision}` : `Roll ${name} back to revision ${revision}`;
}

/** Leaves out labels and annotations, unless there is nothing else. */
function listMainFields(fields: readonly FieldDiff[]): readonly FieldDiff[] {
  const main = fields.filter(({ path }) => !path.includes('metadata'));
  return main.length > 0 ? main : fields;
}

/** Names the plan that undoes a release, given the names of its objects. */
export const formatReleaseTitle = (names: readonly string[]): string =>
  `Undo the release of ${names.length > 2 ? `${names[0]} and ${names.length - 1} more objects` : names.join(' and ')}`;

/** An object from the evidence has placeholders of its own, which a plan for the live object would not write. */
function addsPlaceholder(sources: readonly unknown[], after: KubeObject): boolean {
  const group = (object: unknown) => Map.groupBy(listPlaceholders(object), String);
  const known = group(sources);
  return (
    hasPlaceholder(after) && [...group(after)].some(([item, { length }]) => length > (known.get(item)?.length ?? 0))
  );
}

/** Drafts the patch that turns an object into `after`, and gets a new pod template to the failing pods. */
export function draftPatch(
  { cluster, target }: ActionContext,
  summary: ChangeSummary,
  object: KubeObject,
  after: KubeObject,
): ActionDraft | ActionRefusal {
  const replacement = planReplacement(object, after);
  if ('refused' in replacement) return replacement;
  const options = { ...leaveUngrantable(object, groups), ...replacement };
  const patch = { verb: 'patch', object, changes: diffFields([], object, after), ...options } as const;
  const [old, template] = [object, after].map((item) => getValueAt(item, getTemplatePath(item.kind)));
  // An operator rolls out the template of a custom resource in its own way.
  const isRollout = isKnownKind(object.kind) && !replacement.isReplacement && !isJsonEqual(old, template);
  if (!isRollout) return toDraft(summary, [patch]);
  if (asRecord(after.spec).paused === true) return refusePaused(target);
  // The strategy may be among the reverted fields.
  const { updateStrategy } = asRecord(after.spec);
  const blockers = findRolloutBlockers(cluster, { ...object, spec: { ...asRecord(object.spec), updateStrategy } });
  if ('refused' in blockers) return blockers;
  return toDraft({ ...summary, solution: joinSentences(summary.solution, ...describeRollout(target.kind, blockers)) }, [
    { ...patch, rollBackPods: keepsUnreadyPods(object) },
    ...blockers.map((blocker): Write => ({ verb: 'delete', object: blocker })),
  ]);
}

/** A step has each changed text six times, and the whole plan must fit in one stored item. */
const maxStepLength = 150_000;

/**
 * Drafts the patch that turns a ConfigMap into `after`, and the restart of its consumers. The plan stores no credential.
 *
 * @param fields - The change that this undoes, if any. A refusal then says how to undo it by hand.
 */
export function draftConfigMap(
  context: ActionContext,
  summary: ChangeSummary,
  { object, after, fields }: { object: KubeObject; after: KubeObject; fields?: readonly FieldDiff[] },
): ActionDraft | ActionRefusal {
  const { target } = context;
  const refuse = (reason: string) =>
    fields ? refuseWithEdits(reason, target, fields) : { refused: `${reason}: a user must make this edit` };
  const replacement = planReplacement(object, after);
  if ('refused' in replacement) return replacement;
  const [stored, storedAfter] = [redactConfigMap(object), redactConfigMap(after)];
  const patch = {
    verb: 'patch',
    object: stored,
    changes: diffFields([], stored, storedAfter),
    ...replacement,
  } as const;
  // A patch that adds or removes a key tests all the others.
  const testsAllKeys = patch.changes.some((change) => change.before === undefined || change.after === undefined);
  const content = JSON.stringify([patch.changes, patch.changes, patch.changes, testsAllKeys && stored.data]);
  if (content.length > maxStepLength) return refuse('the ConfigMap is too large for a plan');
  if (!canRestoreCredentials(object, after) || repeatsCredential(object, content))
    return refuse('the change involves a credential, which a plan must not store');
  const keys = diffFields([], object.data ?? {}, after.data ?? {}).map(({ path }) => path.slice(1));
  if (keys.length === 0) return toDraft(summary, [patch]);
  const restarts = restartConsumers(context, listConsumers(context, keys), JSON.stringify(storedAfter.data ?? {}));
  if ('refused' in restarts) return restarts;
  return toDraft({ ...summary, solution: joinSentences(summary.solution, restarts.solution) }, [
    patch,
    ...restarts.writes,
  ]);
}

/** Keeps a diagnosis within the size limit of a stored item. The change history has the rest. */
const maxEditsLength = 1500;

/** Refuses, and says which values and lines to edit. */
function refuseWithEdits(reason: string, target: Target, fields: readonly FieldDiff[]): ActionRefusal {
  const edits = fields.map((field) => {
    const { path, before, after, context } = field;
    if (context === undefined) return `undo that ${describeFieldDiff(field)}`;
    const [old, lines] = [before, after].map((text) => JSON.stringify(String(text ?? '').trimEnd()));
    const above = context.above.trimEnd().split('\n').at(-1);
    const insertion = `add ${old} ${above ? `below ${JSON.stringify(above)}` : 'at the start'}`;
    return `in ${formatFieldName(path)}, ${after ? (before ? `replace ${lines} with ${old}` : `remove ${lines}`) : insertion}`;
  });
  return omit(`${reason}: edit ${formatResource(target)}, and ${truncateText(edits.join('; '), maxEditsLength)}`);
}
