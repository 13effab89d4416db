// Stores releases, and keeps their tasks and the verdicts on their changes in step with them.

import { MendgateError } from '../../contracts/common/errors.ts';
import { isAwsResource, type Resource } from '../../contracts/common/resource.ts';
import type { Instant } from '../../contracts/common/time.ts';
import {
  type ChangeRef,
  JudgedRelease,
  type ReleaseTask,
  type StoredRelease,
} from '../../contracts/releases/release.ts';
import type { ChangeVerdict } from '../../contracts/releases/verdict.ts';
import { getHistoryNamespace, type HistoryRef } from '../evidence/history/list-changes.ts';
import { toVerificationView } from '../incidents/verification-views.ts';
import type { Store, Write } from '../platform/ports/storage.ts';
import { deriveId } from '../platform/store/hash.ts';
import { historyPartition, indexes, keys, prefixes } from '../platform/store/keys.ts';
import { iterateList, listItems, loadItem, parseList, skipUnreadable } from '../platform/store/read.ts';
import { deleteItem, type Stored, schemas, updateItem, upsertItem } from '../platform/store/schemas.ts';
import { getAlertFingerprint, getUnsentStatus } from './alert.ts';

/** The tasks of one type. */
export type TaskOf<T extends ReleaseTask['type']> = Stored<Extract<ReleaseTask, { type: T }>>;

/** Bounds the work of a list in which few releases match. */
const maxScanned = 5000;
/** Keeps the change of a ConfigMap that very many workloads read within its size limit. */
const maxVerdictsPerChange = 50;
const sequenceLength = 8;

/** Identifies a resource without the kind of a workload, which a pipeline does not state. */
export const getResourceId = (cluster: string, resource: Resource): string =>
  deriveId(cluster, getHistoryNamespace(resource), isAwsResource(resource) ? '' : resource.name).slice(0, 12);

/** Returns the ID of a resource's next release. Those of one resource sort in the order in which they were found. */
export function getNextId(cluster: string, resource: Resource, latest: StoredRelease | undefined): string {
  const sequence = Number(latest?.id.slice(-sequenceLength) ?? 0) + 1;
  return `${getResourceId(cluster, resource)}${String(sequence).padStart(sequenceLength, '0')}`;
}

/** Loads a release with all that is stored about it. */
export const loadRelease = (store: Store, { tenant, cluster }: HistoryRef, id: string) =>
  loadItem(store, schemas.release, keys.release(tenant, cluster, id)).catch(skipUnreadable);

/** Loads the latest release of a resource, with a consistent read. */
export async function loadLatestRelease(store: Store, { tenant, cluster }: HistoryRef, resource: Resource) {
  const [pk, prefix] = [historyPartition(tenant, cluster), `${prefixes.release}${getResourceId(cluster, resource)}`];
  return parseList(schemas.release, (await store.query({ pk, prefix, newestFirst: true, limit: 1 })).items)[0];
}

/** Loads a change of a release, unless it has expired. */
export const loadChange = (store: Store, { tenant, cluster }: HistoryRef, { id, at, object }: ChangeRef) =>
  loadItem(store, schemas.change, keys.change(tenant, cluster, getHistoryNamespace(object), at, id)).catch(
    skipUnreadable,
  );

/** Loads the tasks of a cluster or Region by their type. Changes are in the order of their times. */
export async function loadTasks(store: Store, { tenant, cluster }: HistoryRef) {
  const all = await listItems(store, schemas.releaseTask, historyPartition(tenant, cluster), prefixes.releaseTask);
  const select = <T extends ReleaseTask['type']>(type: T) =>
    all.filter((task): task is TaskOf<T> => task.value.type === type);
  return { changes: select('change'), checks: select('check'), reads: select('read'), lease: select('lease')[0] };
}

/** Whether a release is still measured: it has no verdict, or its alert has not resolved. */
export const isOpen = ({ verdict, resolvedAt }: StoredRelease): boolean =>
  verdict === 'pending' || (verdict === 'worse' && resolvedAt === undefined);

/**
 * Stores a release, together with the task of its next check and the verdict on its changes.
 *
 * @throws MendgateError `Conflict` if another run has changed any of them.
 */
export async function saveRelease(
  store: Store,
  stored: Stored<StoredRelease> | undefined,
  release: StoredRelease,
  now: Instant,
): Promise<Stored<StoredRelease>> {
  const { tenant, cluster, id, resource, verification } = release;
  const [key, taskKey] = [keys.release(tenant, cluster, id), keys.releaseTask(tenant, cluster, 'check', id)];
  const task = await loadItem(store, schemas.releaseTask, taskKey);
  const hasUnsentAlert = getUnsentStatus(release) !== undefined;
  const dueAt = hasUnsentAlert ? now : (verification?.nextCheckAt ?? now);
  const writes = [upsertItem(schemas.release, key, stored, release)];
  if (hasUnsentAlert || isOpen(release))
    writes.push(upsertItem(schemas.releaseTask, taskKey, task, { type: 'check', release: id, resource, dueAt }));
  else if (task) writes.push(deleteItem(task));
  const getState = (item: StoredRelease | undefined) => [item?.verdict, item?.resolvedAt, item?.changes.length].join();
  if (getState(stored?.value) !== getState(release)) writes.push(...(await buildVerdictWrites(store, release)));
  if (!(await store.write(writes)).ok)
    throw new MendgateError('Conflict', `another run has changed release ${id}`, 'The next run continues.');
  return { key, rev: (stored?.rev ?? 0) + 1, value: release };
}

/** A verdict is kept on its changes too, so that every reader of the history has it, and so does exported evidence. */
async function buildVerdictWrites(store: Store, release: StoredRelease): Promise<Write[]> {
  const { id, resource, verdict, resolvedAt, changes, earlierChanges } = release;
  const { kind, name } = resource;
  const own: ChangeVerdict = {
    release: id,
    resource: { kind, name },
    verdict,
    ...(resolvedAt && { resolvedAt }),
  };
  const refs = verdict === 'worse' ? [...earlierChanges, ...changes] : changes;
  return (await Promise.all(refs.map((ref) => loadChange(store, release, ref)))).flatMap((stored) => {
    if (stored === undefined) return [];
    const { change } = stored.value;
    const others = (change.verdicts ?? []).filter((item) => item.resource.kind !== kind || item.resource.name !== name);
    const verdicts = [own, ...others].slice(0, maxVerdictsPerChange);
    return updateItem(schemas.change, stored, { ...stored.value, change: { ...change, verdicts } });
  });
}

/** Parsing drops the fields that only the recorder needs. */
const toSummary = ({ verification: _, ...release }: StoredRelease): JudgedRelease =>
  JudgedRelease.strip().parse(release);

/** Returns a release as users see it, with its measurements and its incident. */
export async function toJudgedRelease(store: Store, release: StoredRelease): Promise<JudgedRelease> {
  const { tenant, verification, judged, sentAlert } = release;
  const key = keys.fingerprint(tenant, getAlertFingerprint(release));
  const incident = sentAlert && (await loadItem(store, schemas.fingerprint, key))?.value.incident;
  return {
    ...toSummary(release),
    ...(incident && { incident }),
    ...(verification && { verification: judged ?? toVerificationView(verification) }),
  };
}

/** Loads a release as users see it. The caller must check that the user may see its resource. */
export async function loadJudgedRelease(store: Store, ref: HistoryRef, id: string): Promise<JudgedRelease | undefined> {
  const stored = /^[\da-f]{20}$/.test(id) ? await loadRelease(store, ref, id) : undefined;
  return stored && toJudgedRelease(store, stored.value);
}

/** Selects releases. Both ends of the period are included. */
export interface ReleaseQuery extends HistoryRef {
  from: Instant;
  to: Instant;
  /** The default is 100. */
  limit?: number | undefined;
  matches?(release: JudgedRelease): boolean;
}

/** Lists releases, newest first, without their measurements and incidents. The latest can be missing for a moment. */
export async function listJudgedReleases(store: Store, query: ReleaseQuery): Promise<JudgedRelease[]> {
  const { tenant, cluster, from, to, limit = 100, matches = () => true } = query;
  const releases: JudgedRelease[] = [];
  if (from > to) return releases;
  const index = {
    list: indexes.releases(tenant, cluster),
    range: { from, to: `${to}~` },
    newestFirst: true,
    limit: 100,
  };
  let scanned = 0;
  for await (const { value } of iterateList(store, schemas.release, index)) {
    const release = toSummary(value);
    if (matches(release)) releases.push(release);
    if (releases.length >= limit || ++scanned >= maxScanned) break;
  }
  return releases;
}
