import canonicalize from 'canonicalize';
import type { Change, FieldDiff } from '../../../contracts/changes/change.ts';
import { isOwnManager } from '../../../contracts/changes/change.ts';
import { addSeconds, type Instant, parseInstant, secondsBetween } from '../../../contracts/common/time.ts';
import { AnyKind, type KubeObject, type PodTemplate } from '../../../contracts/kubernetes/core.ts';
import type { Target } from '../../../contracts/remediation/plan.ts';
import { listKnown } from '../../actions/edit.ts';
import { getRevisions, getTemplatePath, type Workload } from '../../actions/workloads/workload.ts';
import { diffObjects } from '../../evidence/changes/diff.ts';
import { getField, isInEffect, revertFields } from '../../evidence/changes/revert.ts';
import { listWorkloadSummaries } from '../../evidence/cluster/network/services.ts';
import { ageSeconds } from '../../evidence/cluster/pods/pod-state.ts';
import { listCustomWorkloads } from '../../evidence/cluster/workloads/custom-workloads.ts';
import { normalizeWorkload } from '../../evidence/cluster/workloads/normalize.ts';
import { getGraceSeconds, isRolloutUnfinished, type Revision } from '../../evidence/cluster/workloads/revisions.ts';
import { toTarget } from '../../evidence/finding.ts';
import { toObjectKey, toTargetKey } from '../../evidence/format.ts';
import { compareStrings } from '../../evidence/state/cluster-state.ts';
import { memoizeByState } from '../../evidence/state/list-cache.ts';
import { asRecord } from '../../evidence/state/parse.ts';
import type { ClusterState } from '../../evidence/types.ts';
import { isJsonEqual } from '../../platform/common/json.ts';
import { wasStillWorse } from './release.ts';

/** A change that is still in effect. For an update, `fields` has the parts that were not overwritten since. */
export interface Difference
  extends Pick<Change, 'at' | 'notBefore' | 'by' | 'revision' | 'commit' | 'wasHealthy' | 'manifest' | 'verdicts'> {
  type: NonNullable<Change['type']>;
  target: Target;
  /** The present object, if it exists and was read. */
  object: KubeObject | undefined;
  fields: FieldDiff[];
  /** Set if it comes from a revision of a workload: whether that or a later revision has been available. */
  hasWorked?: boolean;
  /** Set if it spans several revisions, none of which has served: when the last was made. */
  lastAt?: Instant;
  /** Set if it includes later edits of its fields: when the last was made. */
  editedAt?: Instant;
  /** The later commits that changed the same fields, oldest first. */
  laterCommits?: string[];
  /** For a deleted object, if the history has its creation. */
  createdAt?: Instant | undefined;
  /** Set if it only takes back an earlier change. */
  isRevert?: boolean | undefined;
  /** The fields whose present value is from another author, with that author. */
  laterAuthors?: ReadonlyMap<FieldDiff, string>;
}

/** An older change is not blamed, unless its rollout has not finished. */
const maxAgeSeconds = 24 * 3600;
/** The controller's default `revisionHistoryLimit`. */
const maxRevisions = 10;
/** A change that was recorded this long after its ReplicaSet was created has reused an old one. */
const reuseSeconds = 300;

/**
 * Lists how a namespace differs from its recent past, oldest first: by the change history, and by the revisions of its
 * workloads, which need no history and separate releases that came between two reads.
 */
export const listDifferences = memoizeByState((cluster, namespace: string | undefined): readonly Difference[] => {
  const recorded = listRecorded(cluster, namespace);
  // The rollback of a failed revert repeats a change, which keeps its own time. Otherwise the latest repetition counts.
  const { repeats = [], edits = [] } = Object.groupBy(recorded, (item) => (isOwnFix(item) ? 'repeats' : 'edits'));
  const revisions = listWorkloads(cluster, namespace).flatMap((workload) => compareRevisions(cluster, workload));
  // A difference with `lastAt` starts at a revision that still serves, so its earlier values are in use.
  const servingValues = new Set(
    revisions
      .filter(({ lastAt }) => lastAt !== undefined)
      .flatMap((item) => item.fields.map((field) => toValueKey(item, field, field.before))),
  );
  const joined = joinEdits(edits, servingValues);
  const latest = new Map(
    [...joined, ...repeats, ...edits].flatMap((item) => item.fields.map((field) => [toKey(item, field), item])),
  );
  const revised = revisions.map((item) => {
    const recordedEdits = item.fields
      .flatMap((field) => latest.get(toKey(item, field)) ?? [])
      .sort((a, b) => compareStrings(a.at, b.at));
    const [same] = recordedEdits;
    const { at = item.at, by, revision, commit, wasHealthy, isRevert } = same ?? {};
    const authors = item.fields.map((field) => [field, latest.get(toKey(item, field))?.by ?? ''] as const);
    const laterAuthors = new Map(authors.filter(([, author]) => author !== '' && author !== by));
    // The history knows when a release with the Recreate strategy began. A revert reuses a ReplicaSet.
    const isMisdated = at < item.at || isRevert || secondsBetween(item.lastAt ?? item.at, at) > reuseSeconds;
    return {
      ...item,
      laterAuthors,
      by,
      revision,
      commit,
      isRevert,
      wasHealthy: item.wasHealthy ?? wasHealthy,
      verdicts: recordedEdits.flatMap(({ verdicts = [] }) => verdicts),
      ...(isMisdated && { at, notBefore: undefined }),
    };
  });
  const byPath = Map.groupBy(
    edits.flatMap((item) => item.fields.map((field) => ({ key: toPathKey(item, field), ...item }))),
    ({ key }) => key,
  );
  const seen = new Set<unknown>();
  const isFirst = (key: unknown) => !seen.has(key) && Boolean(seen.add(key));
  return [...joinEdits(revised, servingValues), ...joined.map((item) => omitRestored(item, revisions)), ...repeats]
    .map((item) => ({
      ...item,
      fields: item.fields.filter(
        (field) => (item.object === undefined || isInEffect(item.object, field)) && isFirst(toKey(item, field)),
      ),
    }))
    .filter(({ type, target, fields }) => (type === 'updated' ? fields.length > 0 : isFirst(toTargetKey(target))))
    .map((item) => {
      const later = item.fields
        .flatMap((field) => byPath.get(toPathKey(item, field)) ?? [])
        .filter(({ at, commit }) => at > item.at && commit !== item.commit)
        .sort((a, b) => compareStrings(a.at, b.at));
      const laterCommits = [...new Set(later.flatMap(({ commit }) => commit ?? []))];
      return laterCommits.length > 0 ? { ...item, laterCommits } : item;
    })
    .sort((a, b) => compareStrings(a.at, b.at));
});

/**
 * Leaves out the fields that an edit has set back to the revision that still serves. Undoing those would bring back the
 * fault of an earlier release.
 */
function omitRestored(edit: Difference, revisions: readonly Difference[]): Difference {
  const stuck = revisions.find(
    ({ target, at, lastAt }) =>
      lastAt !== undefined && at < edit.at && toTargetKey(target) === toTargetKey(edit.target),
  );
  const serving = stuck && revertFields(stuck.object, stuck.fields);
  if (serving?.is !== 'reverted') return edit;
  const isRestored = ({ path }: FieldDiff) =>
    path.includes('template') && isJsonEqual(getField(serving.object, path), getField(edit.object, path));
  return { ...edit, fields: edit.fields.filter((field) => !isRestored(field)) };
}

/** Whether Mendgate wrote a change to the cluster. */
const isOwnFix = ({ by }: Difference): boolean => isOwnManager(by);

const toPathKey = ({ target }: Difference, { path }: FieldDiff) => canonicalize([toTargetKey(target), path]);
const toValueKey = ({ target }: Difference, { path }: FieldDiff, value: unknown) =>
  canonicalize([toTargetKey(target), path, value ?? null]);
const toKey = ({ target }: Pick<Difference, 'target'>, { path, before, after }: FieldDiff) =>
  canonicalize([toTargetKey(target), path, before ?? null, after ?? null]);

/** Without a verdict, a value that was replaced again this soon is not known to have worked. */
const provenSeconds = 600;

function isProven({ at, verdicts = [] }: Difference, replacedAt: Instant): boolean {
  if (wasStillWorse({ verdicts }, replacedAt)) return false;
  const wasHealthy = verdicts.length > 0 && verdicts.every(({ verdict }) => verdict === 'healthy');
  return wasHealthy || secondsBetween(at, replacedAt) > provenSeconds;
}

/**
 * Extends each edit over the later edits of the same field, because an attempt to correct a value may be wrong too.
 *
 * @param edits - Oldest first.
 * @param servingValues - Those that a stuck rollout has not replaced yet. No edit is extended past one of them.
 * @returns Newest first, without the edits that replaced an unproven value.
 */
function joinEdits(edits: readonly Difference[], servingValues: ReadonlySet<unknown>): Difference[] {
  /** By a value that a field had: the edit that replaced it, extended to the present. */
  const next = new Map<unknown, { field: FieldDiff; editedAt: Instant } & Pick<Difference, 'at' | 'by' | 'verdicts'>>();
  const unproven = new Set<FieldDiff>();
  const joined = edits.toReversed().map((item) => {
    const laterAuthors = new Map(item.laterAuthors);
    let editedAt = item.at;
    let { verdicts } = item;
    const fields = item.fields.flatMap((field) => {
      const result = toValueKey(item, field, field.after);
      const later = servingValues.has(result) ? undefined : next.get(result);
      // A revert has closed the change that it took back. The next edit closes the revert, and is a new change.
      if (item.isRevert && later !== undefined) {
        next.delete(toValueKey(item, field, field.before));
        return [];
      }
      const isJoined = later !== undefined && !isJsonEqual(field.before, later.field.after);
      const { before: _, ...end } = later?.field ?? field;
      const extended = isJoined ? { ...end, ...(field.before !== undefined && { before: field.before }) } : field;
      if (isJoined && !isProven(item, later.at)) unproven.add(later.field);
      if (isJoined && unproven.has(later.field) && later.verdicts)
        verdicts = [...new Set([...(verdicts ?? []), ...later.verdicts])];
      const by = isJoined ? later.by : item.by;
      if (by !== undefined && by !== item.by) laterAuthors.set(extended, by);
      if (isJoined && later.editedAt > editedAt) editedAt = later.editedAt;
      next.set(toValueKey(item, field, field.before), { field: extended, at: item.at, by, editedAt, verdicts });
      return extended;
    });
    return { ...item, fields, laterAuthors, verdicts, ...(editedAt > item.at && { editedAt }) };
  });
  return joined.map((item) => ({ ...item, fields: item.fields.filter((field) => !unproven.has(field)) }));
}

function listRecorded(cluster: ClusterState, namespace: string | undefined): Difference[] {
  const changes = cluster.signals('changes', namespace);
  const compared = (changes.is === 'found' ? changes.items : [])
    .filter(({ type, at }) => type !== undefined && (ageSeconds(at, cluster.at) ?? 0) <= maxAgeSeconds)
    .toSorted((a, b) => compareStrings(a.at, b.at));
  const latest = new Map(compared.map((change) => [toTargetKey(change.object), change]));
  const creations = new Map(
    compared.filter(({ type }) => type === 'created').map(({ object, at }) => [toTargetKey(object), at]),
  );
  const inverses = new Set<unknown>();
  return compared.flatMap((change): Difference[] => {
    const { type = 'updated', diff = [], at, notBefore, by, revision, commit, wasHealthy, manifest, verdicts } = change;
    const target = toTarget({ namespace: undefined, ...change.object });
    const kind = AnyKind.safeParse(target.kind).data;
    const found = kind && cluster.get({ ...target, kind });
    const last = latest.get(toTargetKey(target));
    const exists = found === undefined || found.is === 'unknown' ? last?.type !== 'deleted' : found.is === 'found';
    if (type === 'deleted' ? exists || change !== last : !exists) return [];
    const object = found?.is === 'found' ? found.object : undefined;
    const isRevert = diff.length > 0 && diff.every((field) => inverses.has(toKey({ target }, field)));
    // Taking a revert back repeats the change, as when Argo CD heals a manual rollback.
    for (const field of isRevert ? [] : diff)
      inverses.add(toKey({ target }, { ...field, before: field.after, after: field.before }));
    const origin = { at, notBefore, by, revision, commit, isRevert, createdAt: creations.get(toTargetKey(target)) };
    return [{ type, target, object, fields: diff, ...origin, wasHealthy, manifest, verdicts }];
  });
}

/** Argo Rollouts are looked up only if they own pods, because most clusters do not have that kind. */
function listWorkloads(cluster: ClusterState, namespace: string | undefined): Workload[] {
  const hasRollouts = listCustomWorkloads(cluster, namespace).some(({ kind }) => kind === 'Rollout');
  const objects = [
    ...listWorkloadSummaries(cluster, namespace).map(({ object }) => object),
    ...(hasRollouts ? listKnown(cluster, 'Rollout', namespace) : []),
  ];
  return objects.flatMap((object) => {
    const parsed = normalizeWorkload(object);
    return 'value' in parsed ? { object, normalized: parsed.value, template: parsed.value.spec.template } : [];
  });
}

/** Lists the revisions of a workload, highest number first. The latest Job of a CronJob stands for its current one. */
function listRevisions(cluster: ClusterState, workload: Workload): readonly Revision[] {
  const { current, earlier } = getRevisions(cluster, workload);
  return current === undefined ? earlier : [current, ...earlier];
}

/** The kubelet needs about this long to remove a pod whose containers have ended. */
const cleanupSeconds = 10;

function compareRevisions(cluster: ClusterState, workload: Workload): Difference[] {
  const { object } = workload;
  const all = listRevisions(cluster, workload);
  const [current] = all;
  if (current === undefined) return [];
  const isUnfinished =
    object.kind === 'CronJob' ? current.availability === 'unknown' : isRolloutUnfinished(workload.normalized);
  const revisions = omitRolledBack(cluster, object, all).slice(0, maxRevisions + 1);
  const serving = revisions.findLastIndex(({ availability }, index) => index > 0 && availability === 'now');
  // A rollback gives an old ReplicaSet a new number, so its time of creation can be too early.
  const getTime = (index: number) =>
    revisions
      .slice(index)
      .flatMap(({ createdAt }) => parseInstant(createdAt) ?? [])
      .sort()
      .at(-1);
  return revisions
    .flatMap((revision, index): Difference[] => {
      const [previous, at] = [revisions[index + 1], getTime(index)];
      if (previous === undefined || at === undefined || index + 1 < serving) return [];
      const compare = ({ template }: typeof revision) =>
        diffObjects(strip(previous.template), strip(template), [...getTemplatePath(object.kind)]);
      const notBefore = findStartOfRecreation(workload, previous, at);
      const change = { type: 'updated', target: toTarget(object), object, at, notBefore } as const;
      // While a revision serves, none after it has been healthy. Undoing only some would replace its pods with untried ones.
      if (index + 1 === serving)
        return [{ ...change, fields: compare(current), lastAt: getTime(0) ?? at, hasWorked: false, wasHealthy: true }];
      if ((ageSeconds(at, cluster.at) ?? 0) > maxAgeSeconds && !(isUnfinished && index === 0)) return [];
      const hasWorked = revisions.slice(1, index + 1).some(({ availability }) => availability !== 'unknown');
      return [{ ...change, fields: compare(revision), hasWorked }];
    })
    .reverse();
}

/** Returns the earliest time of a release that waited for the old pods to stop before its ReplicaSet was created. */
function findStartOfRecreation({ object }: Workload, previous: Revision, createdAt: Instant): Instant | undefined {
  if (asRecord(asRecord(object.spec).strategy).type !== 'Recreate') return undefined;
  return addSeconds(createdAt, -getGraceSeconds(previous.template) - cleanupSeconds);
}

/**
 * Leaves out the revisions that Mendgate has rolled back. The rollback gives an older revision a higher number, which
 * would look like a release. The history has neither write if both came between two reads, but `managedFields` has the last.
 *
 * @param revisions - Highest number first.
 */
function omitRolledBack(cluster: ClusterState, object: KubeObject, revisions: readonly Revision[]): Revision[] {
  const changes = cluster.signals('changes', object.metadata.namespace);
  const writes = (changes.is === 'found' ? changes.items : []).filter(
    (change) => isOwnManager(change.by) && toTargetKey(change.object) === toObjectKey(object),
  );
  return revisions.filter(({ createdAt }, index) => {
    const at = parseInstant(createdAt);
    if (at === undefined || (ageSeconds(at, cluster.at) ?? 0) > maxAgeSeconds) return true;
    const isTakenBack = revisions.slice(0, index).some((later) => (parseInstant(later.createdAt) ?? at) < at);
    return !(isTakenBack && writes.some((write) => write.at >= at));
  });
}

/** Removes what the controller adds to the template of a revision. */
function strip({ metadata, spec }: PodTemplate) {
  const labels = Object.entries(metadata?.labels ?? {}).filter(([key]) => !key.endsWith('pod-template-hash'));
  return { metadata: { labels: Object.fromEntries(labels), annotations: metadata?.annotations ?? {} }, spec };
}
