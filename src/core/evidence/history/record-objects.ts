import pMap from 'p-map';
import type { Change } from '../../../contracts/changes/change.ts';
import { isOwnManager } from '../../../contracts/changes/change.ts';
import type { Baseline, ChangeCount, HistoryGap, ObjectVersions } from '../../../contracts/changes/history.ts';
import { MendgateError } from '../../../contracts/common/errors.ts';
import { addSeconds, type Instant, parseInstant } from '../../../contracts/common/time.ts';
import type { KubeObject } from '../../../contracts/kubernetes/core.ts';
import { summarizeDiff } from '../../../views/changes/change.ts';
import type { Cluster } from '../../platform/ports/cluster.ts';
import type { Ports } from '../../platform/ports/ports.ts';
import type { Write } from '../../platform/ports/storage.ts';
import { deriveId } from '../../platform/store/hash.ts';
import { keys } from '../../platform/store/keys.ts';
import { loadItem } from '../../platform/store/read.ts';
import { deleteItem, type Stored, schemas, upsertItem } from '../../platform/store/schemas.ts';
import { countBytes } from '../changes/mask-state.ts';
import { findCreator, findEdits, findRevision } from './authors.ts';
import { compareBaselines, createBaseline, type RedactionOptions } from './baseline.ts';
import { findSteadyTime, getHealth, isUsedBy } from './health.ts';
import { createGapItem, type HistoryRef } from './list-changes.ts';
import { getVersion, hasHealth, isListedInFull, isRecorded, type RecordedType } from './recorded-types.ts';
import { createDifferenceItems } from './release-changes.ts';

/** One read of a cluster. */
export interface ReadContext extends HistoryRef, Pick<Ports, 'store' | 'clock'> {
  client: Required<Pick<Cluster, 'listByType'>> & Pick<Cluster, 'findGitOpsObjects'>;
  redaction: RedactionOptions;
  startedAt: Instant;
  deadline: Instant;
  /** When the history began. Undefined during the first read. */
  since: Instant | undefined;
  /** A read for an incident also compares the objects that change too often for scheduled reads. */
  isForIncident: boolean;
  /** The versions by namespace. They were loaded before anything was listed, so no list is older than they are. */
  previous: ReadonlyMap<string, readonly Stored<ObjectVersions>[]>;
}

/** The objects of one type in one namespace, as listed. `notBefore` is when they were last compared. */
export interface ObjectGroup {
  type: RecordedType;
  namespace: string;
  listed: readonly KubeObject[];
  notBefore: Instant;
}

type Entry = ObjectVersions['objects'][number];
/** What to store for one object. Without `entry`, it is forgotten. */
interface Update {
  name: string;
  entry?: Entry;
  writes: Write[];
  /** How much its changes count toward the limits. */
  weight: number;
}

const hourSeconds = 3600;
const maxHourlyChanges = { object: 20, group: 300 };
/** A large change counts as several, so that the limits also bound the stored bytes. */
const bytesPerChange = 8000;
const maxVersionsBytes = 250_000;
const entryBytes = 110;
/** With the versions and a gap, a transaction stays within the store's 100 writes and DynamoDB's 4 MB. */
const transactionLimits = { writes: 98, bytes: 3_000_000 };
const objectsPerRound = 50;
const concurrency = 4;

const isPaused = (count: ChangeCount | undefined, limit: number, now: Instant): boolean =>
  count !== undefined && count.count >= limit && count.until > now;
const addChanges = (count: ChangeCount | undefined, weight: number, now: Instant): ChangeCount | undefined => {
  if (weight === 0) return count;
  if (count !== undefined && count.until > now) return { ...count, count: count.count + weight };
  return { until: addSeconds(now, hourSeconds), count: weight };
};
/** An object that was paused may have changed at any time in that hour. */
const extendForPause = (notBefore: Instant, count: ChangeCount | undefined, limit: number): Instant =>
  count && isPaused(count, limit, notBefore)
    ? ([notBefore, addSeconds(count.until, -hourSeconds)].sort()[0] ?? notBefore)
    : notBefore;

/**
 * Compares a group with what is stored, and stores the differences. Each transaction also advances the group's versions,
 * so of two concurrent reads only one stores a change.
 *
 * @returns The objects' versions now.
 * @throws MendgateError `Conflict` if another read stored first, `TooLarge` for too many objects, `Throttled` after the
 * deadline, and the errors of the cluster. What was stored until then is kept.
 */
export async function recordObjects(context: ReadContext, group: ObjectGroup): Promise<readonly Entry[]> {
  const { tenant, cluster, store, startedAt: now, isForIncident } = context;
  const { type, namespace } = group;
  let stored = context.previous.get(namespace)?.find(({ value }) => value.type === type.id);
  if (!isForIncident && isPaused(stored?.value.changes, maxHourlyChanges.group, now)) return [];
  const entries = new Map(stored?.value.objects.map((entry) => [entry.name, entry]));
  const listed = new Map(group.listed.map((object) => [object.metadata.name, object]));
  const tracked = group.listed.filter((object) => isTracked(type, object));
  const moved = tracked.filter((object) => {
    const entry = entries.get(object.metadata.name);
    if (entry?.version === getVersion(type, object)) return false;
    return isForIncident || !isPaused(entry?.changes, maxHourlyChanges.object, now);
  });
  const gone = [...entries.keys()].filter((name) => !isTracked(type, listed.get(name)));
  if (moved.length + gone.length === 0) return [...entries.values()];
  if (tracked.reduce((bytes, { metadata }) => bytes + metadata.name.length + entryBytes, 0) > maxVersionsBytes)
    throw new MendgateError('TooLarge', `too many objects of kind ${type.id}`, 'Delete those that are not used.');

  const notBefore = extendForPause(group.notBefore, stored?.value.changes, maxHourlyChanges.group);
  const fetchObject = createFetcher(context, group, moved.length);
  const prepare = async (name: string): Promise<Update[]> => {
    const entry = entries.get(name);
    const subject = { type, namespace, name, entry };
    const since = extendForPause(notBefore, entry?.changes, maxHourlyChanges.object);
    const object = listed.get(name);
    if (object === undefined || !isTracked(type, object))
      return [await prepareRemoval(context, subject, object, since)];
    const live = await fetchObject(object);
    // It was deleted after it was listed, which the next read records.
    return live === undefined ? [] : [await prepareUpdate(context, subject, live, since)];
  };
  const names = [...gone, ...moved.map(({ metadata }) => metadata.name)];
  const key = keys.objectVersions(tenant, cluster, namespace, type.id);
  for (let start = 0; start < names.length; start += objectsPerRound) {
    assertTimeLeft(context);
    const updates = await pMap(names.slice(start, start + objectsPerRound), prepare, { concurrency });
    for (const batch of splitTransactions(updates.flat())) {
      for (const { name, entry } of batch)
        if (entry === undefined) entries.delete(name);
        else entries.set(name, entry);
      const weight = batch.reduce((sum, update) => sum + update.weight, 0);
      const changes = addChanges(stored?.value.changes, weight, now);
      const value = { namespace, type: type.id, objects: [...entries.values()], changes };
      const { ok } = await store.write([
        upsertItem(schemas.objectVersions, key, stored, value),
        ...batch.flatMap(({ writes }) => writes),
        ...createPauseGap(context, group, stored?.value.changes, changes, maxHourlyChanges.group),
      ]);
      if (!ok) throw new MendgateError('Conflict', 'another read was in progress', 'The next read continues.');
      stored = { key, rev: (stored?.rev ?? 0) + 1, value };
    }
  }
  return [...entries.values()];
}

/** @throws MendgateError `Throttled` after the deadline of the read. */
export function assertTimeLeft({ clock, deadline }: ReadContext): void {
  if (clock.now() > deadline)
    throw new MendgateError('Throttled', 'the read took too long', 'The next read continues.');
}

/** An object that is being deleted is no longer desired. */
const isTracked = (type: RecordedType, object: KubeObject | undefined): boolean =>
  object !== undefined && !object.metadata.deletionTimestamp && (hasHealth(type) || isRecorded(type, object));

function* splitTransactions(updates: readonly Update[]): Generator<Update[]> {
  let [batch, writes, bytes]: [Update[], number, number] = [[], 0, 0];
  for (const update of updates) {
    const size = countBytes(update.writes);
    if (writes + update.writes.length > transactionLimits.writes || bytes + size > transactionLimits.bytes) {
      yield batch;
      [batch, writes, bytes] = [[], 0, 0];
    }
    batch.push(update);
    writes += update.writes.length;
    bytes += size;
  }
  if (batch.length > 0) yield batch;
}

/** Fetches objects by name, or with one list if many of the group are needed. */
function createFetcher({ client }: ReadContext, { type, namespace, listed }: ObjectGroup, count: number) {
  const scope = type.namespaced ? { namespace } : {};
  let all: Promise<Map<string, KubeObject> | undefined> | undefined;
  const listAll = () =>
    client.listByType(type, scope).then(
      (objects) => new Map(objects.map((object) => [object.metadata.name, object])),
      (error: unknown) => {
        if (error instanceof MendgateError && error.code === 'TooLarge') return undefined;
        throw error;
      },
    );
  return async (object: KubeObject): Promise<KubeObject | undefined> => {
    if (isListedInFull(type)) return object;
    const { name } = object.metadata;
    if (count > Math.max(1, listed.length / 10)) all ??= listAll();
    return (await all)?.get(name) ?? (await client.listByType(type, { ...scope, name }))[0];
  };
}

interface Subject {
  type: RecordedType;
  namespace: string;
  name: string;
  /** As of the previous read. */
  entry: Entry | undefined;
}

const loadBaseline = ({ store, tenant, cluster }: ReadContext, namespace: string, type: string, name: string) =>
  loadItem(store, schemas.baseline, keys.baseline(tenant, cluster, namespace, type, name));

async function prepareUpdate(
  context: ReadContext,
  subject: Subject,
  live: KubeObject,
  notBefore: Instant,
): Promise<Update> {
  const { type, namespace, name } = subject;
  const health = hasHealth(type) ? getHealth(live) : undefined;
  const steadyAt = [findSteadyTime(live)].find((at = '') => health === 'healthy' && at > context.startedAt);
  const entry = { name, version: getVersion(type, live), health, steadyAt };
  if (type.id === 'Job') return { name, entry, writes: [], weight: 0 };
  const stored = await loadBaseline(context, namespace, type.id, name);
  if (!isRecorded(type, live)) return { name, entry, writes: stored ? [deleteItem(stored)] : [], weight: 0 };
  const baseline = createBaseline({ ...live, kind: type.id }, context.redaction);
  const key = keys.baseline(context.tenant, context.cluster, namespace, type.id, name);
  const isSame = JSON.stringify(stored?.value) === JSON.stringify(baseline);
  const found = stored
    ? await describeUpdate(context, subject, { before: stored.value, after: baseline, live, notBefore })
    : describeCreation(context, subject, live);
  const changes = await pMap(found, async (change) => ({
    ...change,
    ...(await findRevision(context.client, live, change.by)),
  }));
  const { writes, weight } = storeChanges(context, subject, changes);
  const count = addChanges(subject.entry?.changes, weight, context.startedAt);
  if (!isSame) writes.push(upsertItem(schemas.baseline, key, stored, baseline));
  writes.push(...createPauseGap(context, subject, subject.entry?.changes, count, maxHourlyChanges.object));
  return { name, entry: { ...entry, changes: count }, writes, weight };
}

/** `listed` is set if the object still exists: it is being deleted, or a controller has adopted it. */
async function prepareRemoval(
  context: ReadContext,
  subject: Subject,
  listed: KubeObject | undefined,
  notBefore: Instant,
): Promise<Update> {
  const { type, namespace, name } = subject;
  const stored = type.id === 'Job' ? undefined : await loadBaseline(context, namespace, type.id, name);
  if (stored === undefined) return { name, writes: [], weight: 0 };
  if (listed !== undefined && !listed.metadata.deletionTimestamp)
    return { name, writes: [deleteItem(stored)], weight: 0 };
  const { state, omitted } = stored.value;
  const change: Change = {
    at: context.clock.now(),
    notBefore,
    object: toObjectRef(subject),
    type: 'deleted',
    message: 'deleted',
    ...(omitted.length === 0 && type.id !== 'Node' && { manifest: state }),
    ...(await findHealthBefore(context, subject, state)),
  };
  const { writes, weight } = storeChanges(context, subject, [change]);
  return { name, writes: [...writes, deleteItem(stored)], weight };
}

const toObjectRef = ({ type, namespace, name }: Subject): Change['object'] => ({
  kind: type.id,
  ...(type.namespaced && { namespace }),
  name,
});

/** An object that is older than the history was not created, but only read for the first time. */
function describeCreation({ since, clock }: ReadContext, subject: Subject, live: KubeObject): Change[] {
  const createdAt = parseInstant(live.metadata.creationTimestamp);
  if (since === undefined || createdAt === undefined || addSeconds(createdAt, 1) <= since) return [];
  const by = findCreator(live, createdAt);
  const at = [createdAt, clock.now()].sort()[0] ?? createdAt;
  return [{ at, ...(by && { by }), object: toObjectRef(subject), type: 'created', message: 'created' }];
}

async function describeUpdate(
  context: ReadContext,
  subject: Subject,
  { before, after, live, notBefore }: { before: Baseline; after: Baseline; live: KubeObject; notBefore: Instant },
): Promise<Change[]> {
  const now = context.clock.now();
  const { diff, uncompared } = compareBaselines(before, after, context.redaction.key);
  const edits = findEdits(live, diff, notBefore, now);
  if (edits.length + uncompared.length === 0) return [];
  const common = {
    object: toObjectRef(subject),
    type: 'updated' as const,
    ...(await findHealthBefore(context, subject, before.state)),
  };
  const changes = edits.map(
    ({ at, ...edit }): Change => ({
      ...common,
      ...edit,
      // Mendgate changes what fails. Pods can be ready between two crashes, or while their requests fail.
      ...(common.wasHealthy && isOwnManager(edit.by) && { wasHealthy: undefined }),
      ...(at ? { at } : { at: now, notBefore }),
      message: summarizeDiff(edit.diff),
    }),
  );
  if (uncompared.length === 0) return changes;
  return [
    ...changes,
    { ...common, at: now, notBefore, fields: uncompared, message: `${uncompared.join(', ')} changed` },
  ];
}

/** An update without `diff` is also stored as a gap, because what changed is unknown. */
function storeChanges(context: ReadContext, subject: Subject, changes: readonly Change[]) {
  const writes = changes.flatMap((change, index) => {
    const { at, notBefore = at, type, diff } = change;
    const id = deriveId(subject.type.id, subject.name, subject.entry?.version ?? '', context.startedAt, index);
    const reason = 'the values are binary or too large to keep';
    const gap = { ...toGapSubject(subject), from: notBefore, to: at, reason };
    return [
      ...createDifferenceItems(context, id, change),
      ...(type === 'updated' && !diff ? [createGapItem(context, gap)] : []),
    ];
  });
  return { writes, weight: changes.reduce((sum, change) => sum + Math.ceil(countBytes(change) / bytesPerChange), 0) };
}

type GapSubject = Pick<Subject, 'type' | 'namespace'> & { name?: string };
const toGapSubject = ({ type, namespace, name }: GapSubject): Pick<HistoryGap, 'kind' | 'namespace' | 'name'> => ({
  kind: type.id,
  ...(namespace !== '' && { namespace }),
  ...(name !== undefined && { name }),
});

/** Returns the gap of a pause that has just begun, if any. */
function createPauseGap(
  context: ReadContext,
  subject: GapSubject,
  before: ChangeCount | undefined,
  after: ChangeCount | undefined,
  limit: number,
): Write[] {
  const { startedAt: from } = context;
  if (after === undefined || !isPaused(after, limit, from) || isPaused(before, limit, from)) return [];
  const reason = 'there were too many changes, so they are recorded only when an incident is investigated';
  return [createGapItem(context, { ...toGapSubject(subject), from, to: after.until, reason })];
}

const maxUnhealthyWorkloads = 20;

/** Goes by the previous read: of the workload itself, or of the workloads in the object's namespace. */
async function findHealthBefore(
  context: ReadContext,
  { type, namespace, entry }: Subject,
  state: KubeObject,
): Promise<Pick<Change, 'wasHealthy'>> {
  const isUnsteady = ({ steadyAt = '' }: Entry) => steadyAt > context.startedAt;
  if (hasHealth(type)) {
    const isUnknown = entry?.health === undefined || entry.health === 'updating' || isUnsteady(entry);
    return isUnknown ? {} : { wasHealthy: entry.health === 'healthy' };
  }
  const workloads = (context.previous.get(namespace) ?? [])
    .filter(({ value }) => value.type !== 'Job')
    .flatMap(({ value }) => value.objects.flatMap((item) => (item.health ? [{ ...item, type: value.type }] : [])));
  const unhealthy = workloads.filter((item) => item.health === 'unhealthy' || isUnsteady(item));
  if (workloads.length === 0 || unhealthy.length > maxUnhealthyWorkloads) return {};
  const uses = await pMap(unhealthy, async (workload) => {
    const baseline = await loadBaseline(context, namespace, workload.type, workload.name);
    const isUsed = baseline && isUsedBy(state, baseline.value.state);
    return isUsed && isUnsteady(workload) ? undefined : isUsed;
  });
  if (uses.includes(true)) return { wasHealthy: false };
  return uses.includes(undefined) ? {} : { wasHealthy: true };
}
