import pMap from 'p-map';
import {
  type HistorySettings,
  isOverdue,
  type ObjectVersions,
  type Recording,
} from '../../../contracts/changes/history.ts';
import { MendgateError, toMendgateError } from '../../../contracts/common/errors.ts';
import { addSeconds, type Instant, secondsBetween } from '../../../contracts/common/time.ts';
import type { KubeObject, ObjectRef } from '../../../contracts/kubernetes/core.ts';
import type { Cluster } from '../../platform/ports/cluster.ts';
import type { Ports } from '../../platform/ports/ports.ts';
import type { Write } from '../../platform/ports/storage.ts';
import { historyPartition, keys, prefixes } from '../../platform/store/keys.ts';
import { loadItems } from '../../platform/store/read.ts';
import { type Stored, schemas, updateItem, upsertItem } from '../../platform/store/schemas.ts';
import { kindsWithHealth } from './health.ts';
import { createGapItem, getHistoryNamespace, getReadTime, type HistoryRef, nameSubject } from './list-changes.ts';
import { findReadableTypes, maxOtherTypes } from './readable-types.ts';
import { assertTimeLeft, type ObjectGroup, type ReadContext, recordObjects } from './record-objects.ts';
import { alwaysRecordedTypes, isListedInFull, type RecordedType } from './recorded-types.ts';
import { describeReadError } from './unreadable.ts';

/** The ports that recording needs, besides a client for the cluster. */
export type RecordingPorts = Pick<Ports, 'store' | 'clock' | 'settings'>;

/** A read to make. */
export interface LeaseRequest extends HistoryRef {
  settings: HistorySettings;
  /** As the caller saw it when it decided to read. Undefined before the first read. */
  recording: Stored<Recording> | undefined;
  /** The connected namespaces, if not all. */
  namespaces?: readonly string[] | undefined;
  /** Limits the read to these namespaces, where `''` stands for the cluster-scoped kinds. */
  only?: readonly string[] | undefined;
  isForIncident: boolean;
}

/** A read of a cluster. */
export type ReadRequest = LeaseRequest & { client: Cluster };

/** What a read saw. */
export interface ReadResult {
  /** The workloads that lack ready replicas or are rolling out, and the Jobs that have failed. */
  unsettled: ObjectRef[];
}

type OpenGap = Recording['openGaps'][number];
/** What a read could not compare. */
export type Failure = Omit<OpenGap, 'from'>;

/** After this time, another read takes over from one that may have crashed. */
const leaseSeconds = 120;
/** A read stores nothing new after this time. The next one continues. */
const budgetSeconds = { scheduled: 45, incident: 10 };
const concurrency = 8;
/** Keeps the stored item and one transaction small. */
const maxOpenGaps = 90;
const maxPartialReads = 200;
const unfinishedReason = 'the read did not finish. Check the log and the memory of the recorder.';
const customResourcesLabel = 'Custom resources';

/** Whether a read of the cluster is in progress. A lease from the future was written before the clock was set back. */
export const isBeingRead = (recording: Recording | undefined, now: Instant): boolean =>
  recording?.leaseUntil !== undefined &&
  recording.leaseUntil > now &&
  recording.leaseUntil <= addSeconds(now, 2 * leaseSeconds);

/** Whether the changes of a cluster can be recorded. Those of a snapshot cannot. */
export const isRecordable = (client: Cluster): boolean =>
  client.listByType !== undefined && client.getRedactionKey !== undefined && !client.hasLocalLogs;

/**
 * Reads a cluster and stores what has changed since the last read. What cannot be read becomes a gap.
 *
 * @returns `busy` if another read is in progress, or has been made since `recording` was loaded.
 * @throws MendgateError if nothing could be read.
 */
export const recordCluster = (ports: RecordingPorts, request: ReadRequest): Promise<ReadResult | 'busy'> =>
  readWithLease(ports, request, (before, startedAt) => readCluster(ports, request, before, startedAt));

/** What a read returns to {@link readWithLease}. */
interface ReadOutcome<T> {
  failures: Failure[];
  /** Why the target as a whole could not be read. */
  unreadable?: string | undefined;
  writes?: Write[];
  result: T;
}

/**
 * Runs `read` unless another is in progress. Then it stores how far the history has got, its gaps, and `writes`. A
 * scheduled read also stores whether the target could be read.
 */
export async function readWithLease<T>(
  { store, clock }: RecordingPorts,
  request: LeaseRequest,
  read: (before: Recording, startedAt: Instant) => Promise<ReadOutcome<T>>,
): Promise<T | 'busy'> {
  const { tenant, cluster, recording, settings } = request;
  const startedAt = clock.now();
  if (isBeingRead(recording?.value, startedAt)) return 'busy';
  const key = keys.recording(tenant, cluster);
  const before: Recording = {
    ...(recording?.value ?? { tenant, cluster, partialReads: [], openGaps: [] }),
    intervalSeconds: settings.intervalSeconds,
    retentionDays: settings.retentionDays,
    namespaces: request.namespaces && [...request.namespaces],
    ...(!request.isForIncident && { scheduledAt: startedAt }),
    leaseUntil: undefined,
  };
  const markUnread = (state: Recording, reason: string | undefined): Recording =>
    request.isForIncident
      ? state
      : { ...state, unread: reason === undefined ? undefined : { since: before.unread?.since ?? startedAt, reason } };
  // A read that runs out of time or memory cannot store its failure afterwards.
  const unfinished = markUnread(before, before.unread?.reason ?? unfinishedReason);
  const value = { ...unfinished, leaseUntil: addSeconds(startedAt, leaseSeconds) };
  if (!(await store.write([upsertItem(schemas.recording, key, recording, value)])).ok) return 'busy';
  const leased = { key, rev: (recording?.rev ?? 0) + 1, value };
  // It has no effect if the lease was taken over.
  let release = [updateItem(schemas.recording, leased, unfinished)];
  try {
    const outcome = await read(before, startedAt).catch((error: unknown) => {
      release = [updateItem(schemas.recording, leased, markUnread(before, describeReadError(error)))];
      throw error;
    });
    const { failures, unreadable, writes = [], result } = outcome;
    const { after, ended } = advance(before, request.only, failures, startedAt);
    release = [
      updateItem(schemas.recording, leased, markUnread(after, unreadable)),
      ...ended.map((gap) => createGapItem(request, gap)),
    ];
    // A gap that is already stored must not keep the lease from being released.
    if (writes.length > 0) await store.write(writes);
    return result;
  } finally {
    await store.write(release);
  }
}

const covers = (gap: Failure, { kind, namespace }: Omit<Failure, 'reason'>): boolean =>
  (gap.kind ?? kind) === kind && (gap.namespace ?? namespace) === namespace;

/** Returns the state after a read, and the gaps that it ended. Only a read of the whole cluster ends any. */
function advance(before: Recording, only: ReadRequest['only'], failures: readonly Failure[], at: Instant) {
  const isSame = (a: Failure, b: Failure) => covers(a, b) && covers(b, a);
  const opened = failures
    .filter((failure) => !before.openGaps.some((gap) => (only ? covers(gap, failure) : isSame(gap, failure))))
    .map((failure) => ({ ...failure, from: findLastRead(before, failure) ?? at }));
  const { kept = [], closed = [] } = Object.groupBy(before.openGaps, (gap) =>
    only || failures.some((failure) => isSame(gap, failure)) ? 'kept' : 'closed',
  );
  const openGaps = [...kept, ...opened];
  if (only) {
    const others = before.partialReads.filter(({ namespace }) => !only.includes(namespace));
    const partialReads = [...others, ...only.map((namespace) => ({ namespace, at }))].slice(-maxPartialReads);
    return { after: { ...before, partialReads, openGaps: limitGaps(openGaps) }, ended: [] };
  }
  const { since = at, readAt = at } = before;
  const missed = isOverdue(before, readAt, at)
    ? [{ from: readAt, reason: `the ${nameSubject(before.cluster)} was not read` }]
    : [];
  const limited = limitGaps(openGaps);
  const isStillOpen = (gap: OpenGap) => limited.some((open) => covers(open, gap) && open.from <= gap.from);
  return {
    after: { ...before, since, readAt: at, partialReads: [], openGaps: limited },
    ended: [...closed.filter((gap) => !isStillOpen(gap)), ...missed].map((gap) => ({ ...gap, to: at })),
  };
}

/** Replaces too many gaps with one for each kind, in all namespaces. */
function limitGaps(gaps: OpenGap[]): OpenGap[] {
  if (gaps.length <= maxOpenGaps) return gaps;
  const oldestFirst = gaps.toSorted((a, b) => secondsBetween(b.from, a.from));
  return [...Map.groupBy(oldestFirst, ({ kind }) => kind).values()]
    .flatMap(([first]) => (first ? [{ kind: first.kind, from: first.from, reason: first.reason }] : []))
    .slice(0, maxOpenGaps);
}

/** Returns when the objects of a kind were last compared. */
export const findLastRead = (recording: Recording, subject: Omit<Failure, 'reason'>): Instant | undefined =>
  [
    getReadTime(recording, subject.namespace),
    ...recording.openGaps.filter((gap) => covers(gap, subject)).map(({ from }) => from),
  ].sort()[0];

/** The error's message can name objects that the reader of a gap may not see. */
function toReason(error: unknown): string {
  if (!(error instanceof MendgateError)) throw error;
  const reasons: Partial<Record<MendgateError['code'], string>> = {
    Forbidden: 'the reader identity may not list it',
    TooLarge: 'there are too many objects',
    Throttled: 'the read took too long',
  };
  return reasons[error.code] ?? `it could not be recorded (${error.code})`;
}

async function readCluster(ports: RecordingPorts, request: ReadRequest, recording: Recording, startedAt: Instant) {
  const { client, settings } = request;
  const context = await createContext(ports, request, recording, startedAt);
  const failures: Failure[] = [];
  const errors: unknown[] = [];
  const fail = (kind: string, namespace: string | undefined) => (error: unknown) => {
    errors.push(error);
    const failure = { kind, ...(namespace && { namespace }), reason: toReason(error) };
    if (!failures.some((other) => covers(other, failure))) failures.push(failure);
    return undefined;
  };
  const scope = request.only?.filter((namespace) => namespace !== '') ?? request.namespaces;
  const others = await findReadableTypes(client, context, { scope, intervalSeconds: settings.intervalSeconds }).catch(
    fail(customResourcesLabel, undefined),
  );
  if (others?.isCut)
    failures.push({ kind: customResourcesLabel, reason: `the reader may list more than ${maxOtherTypes} such kinds` });
  const lists = [
    ...alwaysRecordedTypes.map((type) => ({ type, namespaces: undefined })),
    ...(others?.items ?? []),
  ].flatMap(({ type, namespaces }) =>
    (namespaces ?? listTargets(type, request)).map((namespace) => ({ type, namespace })),
  );
  const unsettled: ObjectRef[] = [];
  const record = async (group: Omit<ObjectGroup, 'notBefore'>) => {
    const { type, namespace } = group;
    const notBefore = findLastRead(recording, { kind: type.id, namespace }) ?? startedAt;
    const entries = await recordObjects(context, { ...group, notBefore }).catch(fail(type.id, namespace));
    const kind = kindsWithHealth.find((name) => name === type.id);
    for (const { name, health = 'healthy' } of entries ?? [])
      if (kind !== undefined && health !== 'healthy') unsettled.push({ kind, namespace, name });
  };
  const results = await pMap(
    lists,
    async ({ type, namespace }) => {
      const groups = await listGroups(context, type, namespace).catch(fail(type.id, namespace));
      return groups && pMap(groups, record, { concurrency: 2 });
    },
    { concurrency },
  );
  // Missing permissions are worth showing for each kind. An outage is one gap.
  const isUnreadable = results.every((result) => result === undefined);
  if (isUnreadable && toMendgateError(errors[0]).code !== 'Forbidden') throw errors[0];
  return { failures, unreadable: isUnreadable ? describeReadError(errors[0]) : undefined, result: { unsettled } };
}

async function createContext(
  { store, clock, settings }: RecordingPorts,
  { tenant, cluster, client, only, isForIncident }: ReadRequest,
  { since }: Recording,
  startedAt: Instant,
): Promise<ReadContext> {
  const { listByType, getRedactionKey } = client;
  if (listByType === undefined || getRedactionKey === undefined)
    throw new MendgateError('Unsupported', `changes in cluster ${cluster} cannot be recorded`, 'Use a live cluster.');
  const { ignoredAnnotations } = (await settings.read(tenant, 'diagnosis')).value;
  const versions: Stored<ObjectVersions>[][] = await pMap(only ?? [undefined], (namespace) =>
    loadItems(store, schemas.objectVersions, historyPartition(tenant, cluster), prefixes.objectVersions(namespace)),
  );
  return {
    ...{ store, clock, tenant, cluster, since, startedAt, isForIncident },
    client: { ...client, listByType },
    redaction: { key: await getRedactionKey(), ignoredAnnotations },
    deadline: addSeconds(startedAt, isForIncident ? budgetSeconds.incident : budgetSeconds.scheduled),
    previous: Map.groupBy(versions.flat(), ({ value }) => value.namespace),
  };
}

/** Returns the namespaces to list a type in. Undefined means all, and `''` none. A Namespace belongs to itself. */
function listTargets(type: RecordedType, { only, namespaces }: ReadRequest): readonly (string | undefined)[] {
  if (!type.namespaced && type.id !== 'Namespace') return only?.includes('') === false ? [] : [''];
  return only?.filter((namespace) => namespace !== '') ?? namespaces ?? [undefined];
}

/** Lists a type by namespace. That includes the namespaces in which its last object was deleted. */
async function listGroups(
  context: ReadContext,
  type: RecordedType,
  target: string | undefined,
): Promise<Omit<ObjectGroup, 'notBefore'>[] | undefined> {
  const { client, previous } = context;
  assertTimeLeft(context);
  let objects: KubeObject[];
  try {
    const scope = !target ? {} : type.namespaced ? { namespace: target } : { name: target };
    objects = await client.listByType(type, { ...scope, metadataOnly: !isListedInFull(type) });
  } catch (error) {
    // The API is not installed.
    if (error instanceof MendgateError && error.extra.status === 404) return [];
    throw error;
  }
  const groups = Map.groupBy(objects, ({ metadata }) =>
    getHistoryNamespace({ kind: type.id, namespace: metadata.namespace, name: metadata.name }),
  );
  const known = [...previous].filter(([, items]) => items.some(({ value }) => value.type === type.id));
  const namespaces = target === undefined ? new Set([...groups.keys(), ...known.map(([name]) => name)]) : [target];
  return [...namespaces].map((namespace) => ({ type, namespace, listed: groups.get(namespace) ?? [] }));
}
