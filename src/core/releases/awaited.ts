// A pipeline must never get the verdict on the previous release, so the recorder first reads its resource again.

import { AwsRef } from '../../contracts/aws/resources.ts';
import { MendgateError } from '../../contracts/common/errors.ts';
import { isAwsResource, type Resource } from '../../contracts/common/resource.ts';
import { type Instant, secondsBetween } from '../../contracts/common/time.ts';
import type { JudgedRelease } from '../../contracts/releases/release.ts';
import { longRunningKinds } from '../evidence/cluster/workloads/kinds.ts';
import { isGitOpsManager } from '../evidence/history/authors.ts';
import { compareResource, loadBaseline } from '../evidence/history/aws/compare.ts';
import type { HistoryRef } from '../evidence/history/list-changes.ts';
import { recordCluster } from '../evidence/history/record-cluster.ts';
import type { Ports } from '../platform/ports/ports.ts';
import type { Store } from '../platform/ports/storage.ts';
import { keys } from '../platform/store/keys.ts';
import { loadItem } from '../platform/store/read.ts';
import { schemas, upsertItem } from '../platform/store/schemas.ts';
import { getResourceId, loadChange, loadLatestRelease, loadTasks, type TaskOf, toJudgedRelease } from './records.ts';
import { type Run, session } from './run.ts';

/** A resource whose release is awaited. A workload can have the kind `Workload`. */
export interface AwaitedQuery extends HistoryRef {
  resource: Resource;
  /** When the wait began, by the server's clock. */
  since: Instant;
}

/** With `read`, `release` is the latest as of a read that began after the wait did. It can be an old one. */
export type AwaitedRelease =
  | { is: 'reading' }
  | { is: 'unreadable'; reason: string }
  | { is: 'read'; release: JudgedRelease | undefined; isMissing?: true; gitOps?: { commit: string | undefined } };

/** In each cluster or Region. */
const maxAwaited = 200;
/** A read that has failed is repeated after this time. */
const retrySeconds = 30;
/** A request is forgotten after this time. A pipeline that still waits then makes another. */
const keptSeconds = 900;

/**
 * Finds the latest release of a resource, once it has been read since a wait began. The first call asks for that read.
 * The caller must have checked that the user may see the resource.
 *
 * @throws MendgateError `Conflict` if releases are not judged, or `Throttled` if too many are awaited.
 */
export async function findAwaitedRelease(
  { store, clock, settings }: Pick<Ports, 'store' | 'clock' | 'settings'>,
  query: AwaitedQuery,
): Promise<AwaitedRelease> {
  const { tenant, cluster, resource, since } = query;
  const { enabled, releases } = (await settings.read(tenant, 'history')).value;
  if (!enabled || !releases.enabled)
    throw new MendgateError(
      'Conflict',
      'releases are not judged',
      'Set enabled and releases.enabled in the history settings.',
    );
  const key = keys.releaseTask(tenant, cluster, 'read', getResourceId(cluster, resource));
  const stored = await loadItem(store, schemas.releaseTask, key);
  const task = stored?.value.type === 'read' ? stored.value : undefined;
  if (task?.readAt !== undefined && task.readAt >= since) return findLatest(store, query, task.isMissing);
  if (task !== undefined && task.readAt === undefined && task.wantedAt >= since)
    return task.failure ? { is: 'unreadable', reason: task.failure.reason } : { is: 'reading' };
  if (task === undefined && (await loadTasks(store, query)).reads.length >= maxAwaited)
    throw new MendgateError(
      'Throttled',
      `${maxAwaited} releases are awaited in ${cluster}, which is the limit`,
      'Retry in a few minutes.',
    );
  // If the recorder or another pipeline has written first, the next call sees that.
  await store.write([upsertItem(schemas.releaseTask, key, stored, { type: 'read', resource, wantedAt: clock.now() })]);
  return { is: 'reading' };
}

/** A read of a cluster succeeds even if one kind could not be listed. */
async function findLatest(store: Store, query: AwaitedQuery, isMissing = false): Promise<AwaitedRelease> {
  const { tenant, cluster, resource } = query;
  const latest = (await loadLatestRelease(store, query, resource))?.value;
  const recording = isAwsResource(resource)
    ? undefined
    : await loadItem(store, schemas.recording, keys.recording(tenant, cluster));
  const findGap = (kind: string) =>
    recording?.value.openGaps.find(
      (item) => item.kind === kind && (item.namespace ?? resource.namespace) === resource.namespace,
    );
  const kinds = latest ? [latest.resource.kind] : isMissing ? longRunningKinds : ['Deployment'];
  const gap = kinds.map(findGap).find(Boolean);
  if (gap)
    return { is: 'unreadable', reason: `the changes of each ${gap.kind} are not recorded, because ${gap.reason}` };
  const changes = await Promise.all(latest?.changes.map((ref) => loadChange(store, query, ref)) ?? []);
  const isSynced = changes.some((item) => isGitOpsManager(item?.value.change.by));
  const release = latest && (await toJudgedRelease(store, latest));
  return {
    is: 'read',
    release,
    ...(isMissing && { isMissing }),
    ...(isSynced && { gitOps: { commit: latest?.commit } }),
  };
}

/** Whether a requested read is to be made now. */
export const isReadDue = ({ value: { readAt, failure } }: TaskOf<'read'>, now: Instant): boolean =>
  readAt === undefined && (failure === undefined || Math.abs(secondsBetween(failure.at, now)) >= retrySeconds);

/** Whether a request is to be deleted. */
export const hasExpired = ({ value }: TaskOf<'read'>, now: Instant): boolean =>
  Math.abs(secondsBetween(value.wantedAt, now)) > keptSeconds;

/**
 * Records the changes of an AWS resource, or of a workload's namespace.
 *
 * @returns False if another read is in progress, or the first one has yet to end.
 * @throws MendgateError if the resource cannot be read.
 */
export async function recordAwaited(run: Run, resource: Resource): Promise<boolean> {
  const { ports, tenant, cluster, region, settings } = run;
  const { store } = ports;
  const recording = await loadItem(store, schemas.recording, keys.recording(tenant, cluster));
  if (recording?.value.since === undefined) {
    if (recording?.value.unread === undefined || recording.value.leaseUntil !== undefined) return false;
    throw new MendgateError('Unavailable', 'no change has been recorded yet', 'Run `mendgate doctor`.');
  }
  if (region !== undefined) {
    const { writes } = await compareResource(await openRegion(run, region), AwsRef.parse(resource));
    return writes.length === 0 || (await store.write(writes)).ok;
  }
  const { namespace = '' } = resource;
  const { namespaces } = recording.value;
  if (namespaces?.includes(namespace) === false)
    throw new MendgateError(
      'Forbidden',
      `namespace ${namespace} is not connected`,
      'Add it to the namespaces of the cluster.',
    );
  const client = await ports.clusters.open(cluster, 'reader', { session });
  // Like the read for an incident, this one also compares the objects that change too often for scheduled reads.
  const request = { tenant, cluster, client, settings, recording, namespaces, only: [namespace], isForIncident: true };
  return (await recordCluster(ports, request)) !== 'busy';
}

/** Whether the history has a resource, as of its latest read. */
export async function isInHistory(run: Run, resource: Resource): Promise<boolean> {
  const { ports, tenant, cluster, region } = run;
  if (region !== undefined)
    return (await loadBaseline(await openRegion(run, region), AwsRef.parse(resource))) !== undefined;
  const { namespace = '', name } = resource;
  for (const kind of longRunningKinds) {
    const versions = await loadItem(
      ports.store,
      schemas.objectVersions,
      keys.objectVersions(tenant, cluster, namespace, kind),
    );
    if (versions?.value.objects.some((object) => object.name === name)) return true;
  }
  return false;
}

async function openRegion({ ports: { store, clock, aws }, tenant, cluster }: Run, region: string) {
  const reader = await aws.open({ region, isOwnAccount: true }, 'reader', { session }, { priority: 'background' });
  const key = (await aws.getRedactionKey?.()) ?? '';
  return { store, clock, tenant, cluster, reader, key, location: { account: reader.id, region } };
}
