import type { Change } from '../../../contracts/changes/change.ts';
import { type HistoryGap, isOverdue, type Recording } from '../../../contracts/changes/history.ts';
import { addSeconds, compareByTime, type Instant } from '../../../contracts/common/time.ts';
import { formatAwsRef } from '../../../views/aws/resources.ts';
import { limitChanges } from '../../platform/access/tenancy/project-changes.ts';
import type { Item, Store, Write } from '../../platform/ports/storage.ts';
import { deriveId } from '../../platform/store/hash.ts';
import { historyPartition, indexes, keys, prefixes } from '../../platform/store/keys.ts';
import { iterateIndex, loadItem, parseList, skipUnreadable } from '../../platform/store/read.ts';
import { createItem, schemas } from '../../platform/store/schemas.ts';

/** Identifies the history of one cluster, or of one Region of the AWS account. */
export interface HistoryRef {
  tenant: string;
  cluster: string;
}

/** Selects changes. Both ends of the period are included. */
export interface ChangeQuery extends HistoryRef {
  /** Selects this namespace and the cluster-scoped kinds. The default is the whole cluster. */
  namespace?: string | undefined;
  from: Instant;
  /** Must not be in the future, which has not been recorded. */
  to: Instant;
  /** The most changes to return (default 500). Older ones are reported as a gap. */
  limit?: number;
  /** Limits the result for a project, as in {@link limitChanges}. What it leaves out does not count toward `limit`. */
  isOwned?(namespace: string | undefined): boolean;
}

/** Changes, newest first, and the periods in which some may be missing. */
export interface ChangeHistory {
  changes: Change[];
  gaps: HistoryGap[];
}

const maxGaps = 50;
const maxResultLength = 2_000_000;
/** Bounds the work of skipping the changes of other projects. */
const maxScanned = 10_000;

/** Returns what a Region's history has in place of a cluster's ID, which cannot contain a colon. */
export const getAwsHistory = (region: string): string => `aws:${region}`;

/** Names what a history is about, for the reason of a gap. */
export const nameSubject = (cluster: string): string => (cluster.startsWith(getAwsHistory('')) ? 'Region' : 'cluster');

/** Names the cluster or Region of a history for users. */
export const nameTarget = (cluster: string): string =>
  `${nameSubject(cluster)} ${cluster.replace(getAwsHistory(''), '')}`;

/** Returns the namespace whose history has an object's changes: `''` if it is cluster-scoped, and its own in AWS. */
export function getHistoryNamespace(object: Change['object']): string {
  if (object.kind.startsWith('AWS::')) return formatAwsRef(object);
  return object.kind === 'Namespace' ? object.name : (object.namespace ?? '');
}

/** Builds the write that adds a change. It fails if one with the same time and `id` exists. */
export const createChangeItem = ({ tenant, cluster }: HistoryRef, id: string, change: Change): Write =>
  createItem(schemas.change, keys.change(tenant, cluster, getHistoryNamespace(change.object), change.at, id), {
    tenant,
    cluster,
    id,
    change,
  });

/** Builds the write that adds a gap. */
export function createGapItem({ tenant, cluster }: HistoryRef, gap: HistoryGap): Write {
  const id = deriveId(gap.from, gap.kind ?? '', gap.name ?? '', gap.reason);
  return createItem(schemas.gap, keys.gap(tenant, cluster, gap.namespace ?? '', gap.to, id), {
    tenant,
    cluster,
    id,
    gap,
  });
}

/** Returns when a namespace was last read, or the whole cluster if it is undefined. */
export const getReadTime = (recording: Recording, namespace: string | undefined): Instant | undefined =>
  recording.partialReads.find((read) => read.namespace === namespace)?.at ?? recording.readAt;

/** Reads the recorded changes of a cluster or namespace. The caller must have checked that the user may see them. */
export async function listChanges(store: Store, query: ChangeQuery): Promise<ChangeHistory> {
  const { namespace, from, limit = 500 } = query;
  const namespaces = namespace === undefined ? [undefined] : [namespace, ''];
  const [lists, gaps] = await Promise.all([
    Promise.all(namespaces.map((name) => takeChanges(iterateChanges(store, query, name), query, limit))),
    listGaps(store, query),
  ]);
  const all = lists.flatMap((list) => list.changes).sort((a, b) => compareByTime(b, a));
  const cuts = [...lists.map((list) => list.cutAt), all[limit]?.at];
  const cutAt = cuts
    .filter((at) => at !== undefined)
    .sort()
    .at(-1);
  const cut = cutAt === undefined ? [] : [{ from, to: cutAt, reason: 'there are too many changes to list' }];
  return { changes: all.slice(0, limit), gaps: [...gaps, ...cut] };
}

/** Lists the parts of a period in which changes may not have been recorded. */
export async function listGaps(store: Store, query: ChangeQuery): Promise<HistoryGap[]> {
  const { tenant, cluster, namespace, from, to, isOwned = () => true } = query;
  const [recording, ...stored] = await Promise.all([
    loadItem(store, schemas.recording, keys.recording(tenant, cluster)).catch(skipUnreadable),
    ...(namespace === undefined ? [undefined] : [namespace, '']).map((name) => readGaps(store, query, name)),
  ]);
  return [...listCurrentGaps(recording?.value, query), ...stored.flat()]
    .filter((gap) => gap.from <= to && gap.to >= from && (!gap.namespace || isOwned(gap.namespace)))
    .map((gap) => ({ ...gap, ...(gap.from < from && { from }), ...(gap.to > to && { to }) }));
}

/** Lists the latest changes of one AWS resource, newest first. */
export const listObjectChanges = async (
  store: Store,
  query: ChangeQuery,
  object: Change['object'],
): Promise<Change[]> =>
  (await takeChanges(iterateChanges(store, query, getHistoryNamespace(object)), query, 200)).changes;

/** Returns the newest recorded change in a namespace, or of a cluster-scoped object for `''`. */
export async function findLatestChange(
  store: Store,
  { tenant, cluster }: HistoryRef,
  namespace: string,
): Promise<Change | undefined> {
  const [pk, prefix] = [historyPartition(tenant, cluster), prefixes.change(namespace)];
  const { items } = await store.query({ pk, prefix, newestFirst: true, limit: 1 });
  return parseList(schemas.change, items)[0]?.value.change;
}

async function* iterateChanges(store: Store, query: ChangeQuery, namespace: string | undefined): AsyncGenerator<Item> {
  const { tenant, cluster, from, to } = query;
  if (from > to) return;
  const page = { newestFirst: true, limit: 100 };
  if (namespace === undefined)
    return yield* iterateIndex(store, {
      ...page,
      list: indexes.changes(tenant, cluster),
      range: { from, to: `${to}~` },
    });
  const [pk, prefix] = [historyPartition(tenant, cluster), prefixes.change(namespace)];
  for (let after: string | undefined = `${prefix}${to}~`; after !== undefined;) {
    const { items, cursor }: { items: Item[]; cursor?: string } = await store.query({ ...page, pk, prefix, after });
    yield* items;
    after = cursor === undefined ? undefined : items.at(-1)?.sk;
  }
}

/** `cutAt` is the time of the newest change that was left out. */
async function takeChanges(items: AsyncIterable<Item>, { from, isOwned }: ChangeQuery, limit: number) {
  const changes: Change[] = [];
  let [length, scanned] = [0, 0];
  for await (const item of items) {
    const recorded = parseList(schemas.change, [item])[0]?.value.change;
    if (recorded === undefined) continue;
    if (recorded.at < from) break;
    if (++scanned > maxScanned) return { changes, cutAt: recorded.at };
    const [change] = isOwned ? limitChanges([recorded], isOwned) : [recorded];
    if (change === undefined) continue;
    length += JSON.stringify(change).length;
    if (changes.length >= limit || length > maxResultLength) return { changes, cutAt: change.at };
    changes.push(change);
  }
  return { changes, cutAt: undefined };
}

/** Gaps are sorted by their end. */
async function readGaps(store: Store, query: ChangeQuery, namespace: string | undefined): Promise<HistoryGap[]> {
  const { tenant, cluster, from, to } = query;
  const prefix = prefixes.gap(namespace ?? '');
  const limit = maxGaps + 1;
  const { items } = await (namespace === undefined
    ? store.queryIndex({ list: indexes.gaps(tenant, cluster), range: { from, to: '~' }, limit })
    : store.query({ pk: historyPartition(tenant, cluster), prefix, after: `${prefix}${from}`, limit }));
  const gaps = parseList(schemas.gap, items).map(({ value }) => value.gap);
  const next = gaps[maxGaps];
  return next === undefined
    ? gaps
    : [...gaps.slice(0, maxGaps), { from: next.from, to, reason: 'there are too many gaps to list' }];
}

/** The gaps that follow from how far recording has got. */
function listCurrentGaps(
  recording: Recording | undefined,
  { cluster, namespace, from, to }: ChangeQuery,
): HistoryGap[] {
  const readAt = recording && getReadTime(recording, namespace);
  if (recording?.since === undefined || readAt === undefined)
    return [{ from, to, reason: `changes in this ${nameSubject(cluster)} have not been recorded` }];
  if (namespace !== undefined && recording.namespaces?.includes(namespace) === false)
    return [{ from, to, namespace, reason: 'the namespace is not connected' }];
  const keptSince = addSeconds(readAt, -recording.retentionDays * 86_400);
  return [
    ...(from < keptSince && recording.since < keptSince
      ? [{ from, to: keptSince, reason: 'it is older than the retention period' }]
      : []),
    ...(from < recording.since ? [{ from, to: recording.since, reason: 'recording had not begun' }] : []),
    ...(isOverdue(recording, readAt, to)
      ? [{ from: readAt, to, reason: `the ${nameSubject(cluster)} was not read` }]
      : []),
    ...recording.openGaps
      .filter((gap) => namespace === undefined || (gap.namespace ?? namespace) === namespace)
      .map((gap) => ({ ...gap, to })),
  ];
}
