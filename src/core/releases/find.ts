// Turns recorded changes into releases, one for each workload or AWS resource that a change reaches.

import { type Change, isOwnManager } from '../../contracts/changes/change.ts';
import { MendgateError } from '../../contracts/common/errors.ts';
import { isAwsResource, type Resource } from '../../contracts/common/resource.ts';
import { addSeconds, type Instant, secondsBetween } from '../../contracts/common/time.ts';
import type { ChangeRef, StoredRelease } from '../../contracts/releases/release.ts';
import { listReaders } from '../diagnosis/changes/exposure.ts';
import { maxGapSeconds } from '../diagnosis/changes/grouping.ts';
import { isLongRunning, longRunningKinds } from '../evidence/cluster/workloads/kinds.ts';
import { toTarget } from '../evidence/finding.ts';
import { isSameTarget } from '../evidence/format.ts';
import { isAbout, ownWrites } from '../evidence/history/aws/calls.ts';
import { mergeChanges } from '../evidence/history/aws/merge.ts';
import { listObjectChanges } from '../evidence/history/list-changes.ts';
import { isPartOfRelease, startsRollout } from '../evidence/history/release-changes.ts';
import { baselinePeriod } from '../execution/verification/readers/round.ts';
import { endRelease } from './check.ts';
import { getNextId, isOpen, loadChange, loadLatestRelease, loadRelease, saveRelease, type TaskOf } from './records.ts';
import type { Run } from './run.ts';

/** With those of earlier releases, they fit into one transaction. */
const maxChanges = 20;
/** A call to AWS, or a write of Mendgate, can precede the change that it makes by this long. */
const callSeconds = 60;

/**
 * Adds a change to the releases that it is part of. Repeating that has no effect.
 *
 * @param open - The tasks of the releases that were open when the run began.
 * @throws MendgateError if the workloads that read a ConfigMap cannot be listed.
 */
export async function addChange(run: Run, ref: ChangeRef, open: readonly TaskOf<'check'>[]): Promise<void> {
  const recorded = (await loadChange(run.ports.store, run, ref))?.value.change;
  if (recorded === undefined) return;
  const change = isAwsResource(ref.object) ? await attributeOnAws(run, recorded) : recorded;
  for (const resource of await listReleased(run, ref.object)) {
    const ids = open.filter(({ value }) => isSameTarget(value.resource, resource)).map(({ value }) => value.release);
    await addToResource(run, resource, { ref, change }, ids);
  }
}

/** A difference in settings has no author and often no time. CloudTrail and Mendgate's own writes can add them. */
async function attributeOnAws({ ports: { store, clock }, tenant, cluster }: Run, change: Change): Promise<Change> {
  const { object, at, notBefore = at } = change;
  const query = { tenant, cluster, from: addSeconds(notBefore, -callSeconds), to: clock.now() };
  const calls = (await listObjectChanges(store, query, object)).filter(({ type }) => type === undefined);
  const own = (await listObjectChanges(store, query, ownWrites)).filter(({ target }) => isAbout(target, object));
  const parts = mergeChanges({ kind: object.kind, recorded: [change, ...calls], own })
    .map((part) => ({ ...part, object }))
    .filter(isPartOfRelease);
  return parts.find(({ by }) => !isOwnManager(by)) ?? parts[0] ?? change;
}

async function listReleased(run: Run, object: Resource): Promise<Resource[]> {
  if (object.kind !== 'ConfigMap') return [object];
  const { namespace } = object;
  return run.openNamespace(namespace).reader.evaluate({ namespace, logsOf: [] }, (cluster) => {
    if (longRunningKinds.map((kind) => cluster.list(kind, namespace)).every(({ is }) => is === 'unknown'))
      throw new MendgateError(
        'Unavailable',
        `the workloads in ${namespace} cannot be listed`,
        'The next run tries again.',
      );
    return listReaders(cluster, object).filter(isLongRunning).map(toTarget);
  });
}

interface NewChange {
  ref: ChangeRef;
  change: Change;
}

async function addToResource(
  run: Run,
  resource: Resource,
  added: NewChange,
  openIds: readonly string[],
): Promise<void> {
  const { store, clock } = run.ports;
  const [{ ref, change }, now] = [added, clock.now()];
  const latest = await loadLatestRelease(store, run, resource);
  if (latest?.value.changes.some(({ id }) => id === ref.id)) return;
  const older = await Promise.all(
    openIds.filter((id) => id !== latest?.value.id).map((id) => loadRelease(store, run, id)),
  );
  const earlier = [...older, latest]
    .filter((item) => item !== undefined)
    .filter(({ value }) => isSameTarget(value.resource, resource));
  const isFix = isOwnManager(change.by);
  if (!isFix && latest && earlier.includes(latest) && belongsTo(latest.value, change))
    return void (await saveRelease(store, latest, join(latest.value, added), now));

  const predecessors: StoredRelease[] = [];
  for (const stored of earlier) {
    const next = isOpen(stored.value) ? overtake(stored.value, now) : stored.value;
    if (next !== stored.value) await saveRelease(store, stored, next, now);
    predecessors.push(next);
  }
  if (isFix) return;
  const identity = {
    tenant: run.tenant,
    cluster: run.cluster,
    id: getNextId(run.cluster, resource, latest?.value),
    resource,
  };
  await saveRelease(store, undefined, createRelease(identity, added, predecessors), now);
}

/** Whether a change was applied together with a release that has no verdict yet. */
function belongsTo(release: StoredRelease, { at, notBefore = at, commit }: Change): boolean {
  if (release.verdict !== 'pending' || release.changes.length >= maxChanges) return false;
  const gap = Math.max(secondsBetween(release.at, notBefore), secondsBetween(at, release.startedAt));
  if (commit !== undefined && release.commit !== undefined)
    return commit === release.commit && gap <= maxGapSeconds.pipeline;
  return gap <= maxGapSeconds.script;
}

const getEarlier = (a: Instant, b: Instant): Instant => (a < b ? a : b);

/** The measurements start again, because they may be of only a part of the release. */
function join({ verification: _, specHash: __, ...release }: StoredRelease, { ref, change }: NewChange): StoredRelease {
  const { at, notBefore = at } = change;
  return {
    ...release,
    changes: [...release.changes, ref],
    at: secondsBetween(release.at, at) > 0 ? at : release.at,
    startedAt: getEarlier(release.startedAt, notBefore),
    comparedWith: getEarlier(release.comparedWith, notBefore),
    wasHealthy: release.wasHealthy ?? change.wasHealthy,
    rollsOut: release.rollsOut || startsRollout(change),
    commit: release.commit ?? change.commit,
  };
}

/** Returns an open release after a later change. That may not help, so the alert about one that is worse goes on firing. */
function overtake(release: StoredRelease, now: Instant): StoredRelease {
  if (release.verdict === 'pending') return endRelease(release, 'superseded', now);
  const { verification } = release;
  return { ...release, fixedAt: now, verification: verification && { ...verification, nextCheckAt: now } };
}

/** @param predecessors - Earlier releases of the resource, oldest first. */
function createRelease(
  identity: Pick<StoredRelease, 'tenant' | 'cluster' | 'id' | 'resource'>,
  { ref, change }: NewChange,
  predecessors: readonly StoredRelease[],
): StoredRelease {
  const { at, notBefore: startedAt = at, commit } = change;
  const recent = predecessors.find((other) => mayHaveFailedBefore(other, startedAt));
  const unjudged = predecessors.filter(({ reason }) => reason === 'not_loaded' || (recent && reason === 'superseded'));
  return {
    ...identity,
    changes: [ref],
    at,
    verdict: 'pending',
    startedAt,
    comparedWith: getEarlier(recent?.comparedWith ?? startedAt, startedAt),
    wasHealthy: (recent ?? change).wasHealthy,
    rollsOut: startsRollout(change),
    ...(predecessors.some(isOpen) && { followsWorse: true }),
    commit,
    earlierChanges: unjudged
      .flatMap(({ earlierChanges, changes }) => [...earlierChanges, ...changes])
      .slice(-maxChanges),
  };
}

/** Whether the minutes before a time may have the failures of an earlier release, which must not pass for usual. */
function mayHaveFailedBefore(release: StoredRelease, time: Instant): boolean {
  const { verdict, reason, at, startedAt, comparedWith, decidedAt = at, resolvedAt } = release;
  const isRecent = (end: Instant) => secondsBetween(end, time) < baselinePeriod.minSeconds;
  if (verdict === 'worse') return resolvedAt === undefined || isRecent(resolvedAt);
  const showedNoFailure =
    verdict === 'healthy' || reason === 'no_traffic' || reason === 'no_metrics' || reason === 'not_loaded';
  return showedNoFailure ? comparedWith < startedAt && isRecent(at) : isRecent(decidedAt);
}
