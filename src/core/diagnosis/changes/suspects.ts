// What it takes to undo a release.

import type { FieldDiff } from '../../../contracts/changes/change.ts';
import { changeCause, type ReleasePart, toBlamedField } from '../../../contracts/changes/revert.ts';
import { likelySuspect, restOfRelease, type Suspect } from '../../../contracts/changes/suspect.ts';
import { type Instant, secondsBetween } from '../../../contracts/common/time.ts';
import { shortenAround } from '../../../text/excerpt.ts';
import { formatFieldName, formatFieldPath } from '../../../views/changes/change.ts';
import { revertFields } from '../../evidence/changes/revert.ts';
import { listSelectedLabels } from '../../evidence/cluster/network/selected-labels.ts';
import { isReady } from '../../evidence/cluster/pods/pod-state.ts';
import { isWorkloadKind } from '../../evidence/cluster/workloads/kinds.ts';
import { findStages } from '../../evidence/cluster/workloads/stages.ts';
import { isSameTarget, toTargetKey } from '../../evidence/format.ts';
import { listCallers } from '../../evidence/metrics/serving-workloads.ts';
import type { ClusterState } from '../../evidence/types.ts';
import { showsNewFailure } from '../graph/cluster-condition.ts';
import { addCoupledFields } from './coupled-fields.ts';
import { type Difference, listDifferences } from './differences.ts';
import type { Dependent } from './exposure.ts';
import { hasEffect } from './field-weight.ts';
import { maxGapSeconds, type Release, refersTo } from './grouping.ts';
import { findVerdict, type ReleaseAssessment } from './release.ts';

/** A release that may explain a failure, with the change in it that fits best and the object through which that acts. */
export interface RankedRelease extends ReleaseAssessment, Pick<Dependent, 'resource' | 'workload'> {
  release: Release;
  difference: Difference;
}

/** Keeps a finding well within the size limit of a stored item. */
const maxSuspectLength = 24_000;
/** The approver is told no time that is less certain than this. */
const maxUncertainSeconds = 300;
/** With the restarts that they need, more objects would exceed the default limit on the steps of a plan. */
const maxObjects = 7;
const maxOmittedNames = 5;

/**
 * Lists the ways to undo a release: all of it and, in case that is refused or rejected, the part that the errors name.
 * It is empty if neither fits in a plan.
 */
export function toSuspects(cluster: ClusterState, ranked: RankedRelease): Suspect[] {
  const { difference, confidence, reason, wasHealthyAfter } = ranked;
  const { target, at, notBefore = at, by, revision, commit, laterCommits } = difference;
  const stopReason = findStopReason(cluster, difference);
  const hasSuccessor = listDifferences(cluster, target.namespace).some(
    (other) => other.revision && other.by === by && secondsBetween(at, other.lastAt ?? other.at) > maxGapSeconds.apply,
  );
  const objectsWithStaleReason = listStaleReasons(cluster, ranked);
  const origin = {
    ...(objectsWithStaleReason.length > 0 && { objectsWithStaleReason }),
    ...(hasSuccessor && { hasSuccessor }),
    ...(stopReason !== undefined && { stopReason }),
    confidence,
    ...(reason && { reason }),
    ...((reason === 'named' || reason === 'dangling') && { blamedFields: ranked.fields.map(toBlamedField) }),
    ...(secondsBetween(notBefore, at) <= maxUncertainSeconds && { at }),
    ...(revision !== undefined && { revision }),
    ...(commit !== undefined && { commit }),
    ...(laterCommits && { laterCommits }),
    ...(wasHealthyAfter && { wasHealthyAfter }),
  };
  const all = listChangedParts(cluster, ranked);
  const [main = { object: target }, ...others] = all.filter((part) => isRestored(cluster, part, all, ranked));
  const left = all.filter((part) => part !== main && !others.includes(part));
  const restored = [main, ...others].flatMap(({ fields = [] }) => fields);
  const { undone = [], kept = [] } = Object.groupBy(
    ranked.release.flatMap(({ laterAuthors = [] }) => [...laterAuthors]),
    ([field]) => (restored.includes(field) ? 'undone' : 'kept'),
  );
  const authors = [...new Set([by ?? [], undone.map(([, author]) => author)].flat())].join(' and ');
  const stays = [
    ...(left.length > 0 ? [describeOmitted(left)] : []),
    ...kept
      .slice(0, maxOmittedNames)
      .map(([{ path }, author]) => `the later edit of ${formatFieldName(path)} by ${author} stays`),
  ];
  const whole = {
    ...(authors && { by: authors }),
    ...main,
    ...origin,
    ...(others.length > 0 && { others }),
    ...(stays.length > 0 && { omitted: stays }),
  };
  const fields = addCoupledFields(ranked.fields, main.fields ?? []);
  const isNarrower = fields.length > 0 && (others.length > 0 || fields.length < (main.fields?.length ?? 0));
  const omitted = [restOfRelease];
  const partial: Suspect = {
    object: target,
    fields,
    ...origin,
    ...(authors && { by: authors }),
    omitted,
    isPartial: true,
  };
  return [whole, ...(isNarrower && canUndoPart(ranked) ? [partial] : [])].filter(
    (suspect) => JSON.stringify(suspect).length <= maxSuspectLength,
  );
}

/** `kubectl scale` and `kubectl annotate` are two commands, and the history may notice them at different reads. */
const annotationSeconds = 120;

/** Returns the reason that was given for scaling a workload to zero. One that came with a release is about that release. */
function findStopReason(cluster: ClusterState, { target, at, fields }: Difference): string | undefined {
  if (!fields.some(({ path, after }) => formatFieldPath(path) === 'spec.replicas' && after === 0)) return undefined;
  const nearby = listDifferences(cluster, target.namespace)
    .filter((other) => toTargetKey(other.target) === toTargetKey(target))
    .filter((other) => Math.abs(secondsBetween(other.at, at)) <= annotationSeconds)
    .filter((other) => !other.fields.some(({ path }) => formatFieldPath(path).startsWith('spec.template.spec')));
  const reason = nearby.flatMap((other) => other.fields).findLast(({ path }) => path.at(-1) === changeCause)?.after;
  return typeof reason === 'string' ? shortenAround(reason, 300) : undefined;
}

/** Lists the objects whose reason was set neither with a release nor since. Only a recorded change has an author and shows that. */
function listStaleReasons(cluster: ClusterState, { release }: RankedRelease): Difference['target'][] {
  const setsReason = (other: Difference, { target, at }: Difference) =>
    toTargetKey(other.target) === toTargetKey(target) &&
    secondsBetween(other.at, at) <= annotationSeconds &&
    other.fields.some(({ path }) => path.includes(changeCause));
  const isStale = (change: Difference) =>
    change.by !== undefined &&
    change.object?.metadata.annotations?.[changeCause] !== undefined &&
    !listDifferences(cluster, change.target.namespace).some((other) => setsReason(other, change));
  const byObject = Map.groupBy(release, ({ target }) => toTargetKey(target));
  return [...byObject.values()].flatMap((changes) => (changes.every(isStale) && changes[0]?.target) || []);
}

/** Part of a release is a new state, so it must not replace pods that serve. */
function canUndoPart({ reason, confidence, workload }: RankedRelease): boolean {
  const isServing = workload?.view.olderPods.some(isReady);
  return (reason === 'named' || reason === 'dangling') && confidence >= likelySuspect && !isServing;
}

/** Lists one part for each object that a release changed to some effect, beginning with the one that is blamed. */
function listChangedParts(
  cluster: ClusterState,
  { release, difference, fields: blamed }: RankedRelease,
): ReleasePart[] {
  const selectedLabels = listSelectedLabels(cluster, difference.target.namespace);
  const isInRelease = (at: Instant | undefined) =>
    at !== undefined && secondsBetween(at, release[0]?.at ?? at) <= maxGapSeconds.apply;
  const byObject = Map.groupBy(new Set([difference, ...release]), ({ target }) => toTargetKey(target));
  return [...byObject.values()].flatMap((changes): ReleasePart[] => {
    const [{ target: object, type, manifest, createdAt } = difference] = changes;
    // Nothing reads a new ConfigMap once its consumers are restored, even if a later commit has pruned it again.
    const isNew = type === 'created' || (type === 'deleted' && changes[0] !== difference && isInRelease(createdAt));
    if (isNew && object.kind === 'ConfigMap') return [];
    if (type !== 'updated') return [{ object, ...(manifest && { manifest }) }];
    // Someone else's newer value stays, unless nothing else is suspected or it has never been rolled out.
    const isNewer = (field: FieldDiff) =>
      changes.some(({ laterAuthors, lastAt }) => !lastAt && laterAuthors?.has(field));
    const all = mergeFields(changes).filter(
      (field) => !isNewer(field) || (blamed.includes(field) && blamed.every(isNewer)),
    );
    const effective = all.filter((field) => blamed.includes(field) || hasEffect(field, object.kind, selectedLabels));
    // With its labels and checksums, a pod template is that of an earlier revision again, whose pods can stay.
    const restoresTemplate =
      effective.some(isInTemplate) || changes.some((change) => release.some((other) => refersTo(change, other)));
    const fields = addCoupledFields([...effective, ...(restoresTemplate ? all.filter(isInTemplate) : [])], all);
    return fields.length === 0 ? [] : [{ object, fields }];
  });
}

const isInTemplate = ({ path }: FieldDiff): boolean => path.includes('template');

/** A revision and the change history can describe one edit in two ways. The revision is then used. */
function mergeFields(changes: readonly Difference[]): FieldDiff[] {
  const isRecorded = ({ hasWorked }: Difference) => Number(hasWorked === undefined);
  const [first, ...rest] = changes.toSorted((a, b) => isRecorded(a) - isRecorded(b));
  const merged = [...(first?.fields ?? [])];
  for (const { object, fields } of rest)
    for (const field of fields)
      if (object === undefined || revertFields(object, [...merged, field]).is === 'reverted') merged.push(field);
  return merged;
}

function isRestored(cluster: ClusterState, part: ReleasePart, all: readonly ReleasePart[], ranked: RankedRelease) {
  if (part === all[0]) return true;
  if (part.fields === undefined && part.manifest === undefined) return false;
  const isPart = ({ target }: Pick<Difference, 'target'>) => toTargetKey(target) === toTargetKey(part.object);
  // A consumer of a restored ConfigMap is restarted anyway, and must not start with half of the release.
  const isNeeded = ranked.release
    .filter(({ target }) => ranked.linked.includes(target))
    .some((linked) => isPart(linked) || ranked.release.some((change) => isPart(change) && refersTo(change, linked)));
  // A deletion has no author, so someone may have stopped this workload on purpose at the same time.
  const isDoubtful = part.manifest !== undefined && isWorkloadKind(part.object.kind);
  if (!isNeeded && (all.length > maxObjects || isDoubtful)) return false;
  const { object } = ranked.release.find(isPart) ?? {};
  const workload = object && findStages(cluster, object);
  const isUnaffected = workload && !isPart({ target: ranked.resource }) && !showsNewFailure(cluster, workload);
  if (!isUnaffected) return true;
  // A dead address explains the failure by itself, so other workloads that are healthy keep their new version.
  if (ranked.reason === 'dangling' && all.every(({ object }) => object.kind === part.object.kind)) return false;
  // So does a verdict, unless the new versions of the two may depend on each other.
  const isWorse = (target: Difference['target']) => findVerdict(ranked.release, target) === 'worse';
  const isCaller =
    ranked.workload && listCallers(cluster, ranked.workload.view).some((view) => isPart({ target: view }));
  // The workload may use another restored object, such as its Service, and must not be left with half of its release.
  const mayBeSplit = all.some(
    ({ object }) => !isWorkloadKind(object.kind) && !ranked.linked.some((linked) => isSameTarget(linked, object)),
  );
  return isNeeded || isCaller || mayBeSplit || isWorse(part.object) || !isWorse(ranked.resource);
}

function describeOmitted(parts: readonly ReleasePart[]): string {
  const names = parts.slice(0, maxOmittedNames).map(({ object }) => `${object.kind} ${object.name}`);
  const more = parts.length > names.length ? ` and ${parts.length - names.length} more objects` : '';
  return `what the release did to ${names.join(', ')}${more} stays`;
}
