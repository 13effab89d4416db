import type { AwsWrite } from '../../../../contracts/aws/evidence.ts';
import { awsResourceTypes, findResourceType } from '../../../../contracts/aws/resource-types/registry.ts';
import { AwsRef } from '../../../../contracts/aws/resources.ts';
import type { Change } from '../../../../contracts/changes/change.ts';
import type { ObjectVersions, Recording } from '../../../../contracts/changes/history.ts';
import { MendgateError } from '../../../../contracts/common/errors.ts';
import { addSeconds, type Instant, toMillis } from '../../../../contracts/common/time.ts';
import { sanitizeLine } from '../../../../text/text.ts';
import { formatAwsRef } from '../../../../views/aws/resources.ts';
import { queueAlerts } from '../../../alerts/incoming.ts';
import { isJsonEqual } from '../../../platform/common/json.ts';
import { redactText } from '../../../platform/common/redaction.ts';
import type { AwsAccount } from '../../../platform/ports/aws.ts';
import type { InventoryCluster } from '../../../platform/ports/cluster.ts';
import type { Ports } from '../../../platform/ports/ports.ts';
import type { Write } from '../../../platform/ports/storage.ts';
import { deriveId } from '../../../platform/store/hash.ts';
import { keys } from '../../../platform/store/keys.ts';
import { schemas, upsertItem } from '../../../platform/store/schemas.ts';
import { compareStrings } from '../../state/cluster-state.ts';
import { createChangeItem, createGapItem, getHistoryNamespace, listObjectChanges } from '../list-changes.ts';
import {
  type Failure,
  findLastRead,
  type LeaseRequest,
  type RecordingPorts,
  readWithLease,
} from '../record-cluster.ts';
import { describeWrite, eksClusterKind, ownWrites, roleKind } from './calls.ts';
import { compareResource, formatEntryName, loadVersions, type RegionContext, type Round } from './compare.ts';
import { findOverwrittenEdits } from './overwritten-edits.ts';

/** What the gaps of CloudTrail have as their kind. */
export const trailLabel = 'CloudTrail';
/** What the gap has as its kind while some resources wait for their first read, or for a postponed one. */
export const backlogLabel = 'Settings';

/** The events of CloudTrail arrive minutes late. */
const trail = { newPages: 10, settledPages: 20, overlapSeconds: 900, firstSeconds: 86_400 };
/** These bound the cost. Nothing new is started after `seconds`. */
const limits = { intervalsPerRound: 10, resourcesPerRound: 60, resourcesPerType: 1000, seconds: 45 };
/** Requests end before the function times out. */
const lastRequestSeconds = 90;

type RegionPorts = RecordingPorts & Pick<Ports, 'aws' | 'alerts' | 'ids'>;
type RegionRequest = LeaseRequest & {
  region: string;
  clusters: readonly InventoryCluster[];
  getKey(): Promise<string>;
};

interface Read extends RegionContext {
  reader: AwsAccount;
  before: Recording;
  startedAt: Instant;
  /** By resource or else by kind, what this read tried, and the failure if there was one. */
  outcomes: Map<string | undefined, Failure | undefined>;
  /** The kinds that stayed throttled despite retries. Someone else needs their quota, so they wait for the next read. */
  throttled: Set<string | undefined>;
}

/**
 * Stores a Region's new CloudTrail events, and compares the settings of the resources that they name. Every tenth time,
 * it also compares those that were read longest ago. What cannot be read becomes a gap.
 *
 * @param request - A `region` that is not connected is read only for IAM events. `clusters` get their EKS events.
 * @returns `busy` if another read is in progress, or has been made since `recording` was loaded.
 * @throws MendgateError if the account cannot be opened.
 */
export function recordRegion(ports: RegionPorts, request: RegionRequest) {
  const { aws, store, clock } = ports;
  const until = addSeconds(clock.now(), lastRequestSeconds);
  const { tenant, cluster, region } = request;
  const isConnected = aws.regions.includes(region);
  return readWithLease(ports, request, async (before, startedAt) => {
    const opened = { region: isConnected ? region : aws.regions[0], isOwnAccount: true } as const;
    const reader = await aws.open(opened, 'reader', { session: 'change-history' }, { priority: 'background', until });
    const read: Read = {
      ...{ store, clock, tenant, cluster, reader, before, startedAt },
      location: { account: reader.id, region },
      key: await request.getKey(),
      outcomes: new Map(),
      throttled: new Set(),
    };
    const named: Change['object'][] = [];
    const events = createTrailReader(read, async (write) => {
      for (const change of describeWrite(write, read.location))
        if (
          (isConnected || change.object.kind === roleKind) &&
          (await storeCall(read, write, change, request.clusters))
        ) {
          named.push(change.object);
          await reportOverwrittenEdits(ports, read, change);
        }
    });
    const reached = await attempt(read, { kind: trailLabel }, events.readNewest);
    // In a busy account, CloudTrail takes all the time of a read. The settings have other quotas, and need not wait.
    const [gaps] = await Promise.all([
      reached === undefined ? [] : attempt(read, { kind: trailLabel }, () => events.readSettled(reached)),
      isConnected && compareSettings(read, [...named]),
    ]);
    const untried = before.openGaps.filter(({ kind, namespace }) => !read.outcomes.has(namespace ?? kind));
    const failures = [...untried, ...read.outcomes.values()].filter((failure) => failure !== undefined);
    // CloudTrail is the only call that every read makes.
    return { failures, unreadable: read.outcomes.get(trailLabel)?.reason, writes: gaps ?? [], result: {} };
  });
}

async function attempt<T>(read: Read, subject: Omit<Failure, 'reason'>, run: () => Promise<T>): Promise<T | undefined> {
  const id = subject.namespace ?? subject.kind;
  read.outcomes.set(id, undefined);
  try {
    return await run();
  } catch (error) {
    if (!(error instanceof MendgateError)) throw error;
    if (error.code === 'Throttled') read.throttled.add(subject.kind);
    read.outcomes.set(id, { ...subject, reason: redactText(sanitizeLine(error.message)).slice(0, 400) });
    return undefined;
  }
}

const hasTimeLeft = ({ clock, startedAt }: Read): boolean => clock.now() <= addSeconds(startedAt, limits.seconds);

/**
 * Visits the events since the last read, and those that may have arrived late. If they are too many, it takes the newest,
 * and then the period for which no more can arrive. These periods adjoin from read to read, so a busy account's events are
 * read twice and not on every read.
 */
function createTrailReader(read: Read, visit: (write: AwsWrite) => Promise<void>) {
  const { before, startedAt, location } = read;
  const earliest = addSeconds(startedAt, -trail.firstSeconds);
  const lastRead = [findLastRead(before, { kind: trailLabel }) ?? '', earliest].sort()[1] ?? earliest;
  const from = addSeconds(lastRead, -trail.overlapSeconds);
  /** Reads newest first, and returns the time that it reached. */
  const readBack = async (to: Instant, pages: number): Promise<Instant> => {
    let [next, reached]: [string | undefined, Instant] = [undefined, to];
    for (let count = 0; count < pages && to > from && hasTimeLeft(read); count++) {
      const page = await read.reader.listWrites(location.region, { from, to }, next);
      for (const write of page.writes) await visit(write);
      if (page.next === undefined) return from;
      [next, reached] = [page.next, page.writes.at(-1)?.at ?? reached];
    }
    return reached;
  };
  return {
    readNewest: () => readBack(startedAt, trail.newPages),
    /** Returns the gap of the events that it did not reach. */
    async readSettled(reached: Instant): Promise<Write[]> {
      const settled = addSeconds(startedAt, -trail.overlapSeconds);
      const to = await readBack([reached, settled].sort()[0] ?? settled, trail.settledPages);
      const reason = 'there were too many events to read';
      return to <= from ? [] : [createGapItem(read, { kind: trailLabel, from, to, reason })];
    },
  };
}

/** Returns whether the call is new. One on an EKS cluster also goes to the history of that cluster. */
async function storeCall(read: Read, write: AwsWrite, change: Change, clusters: readonly InventoryCluster[]) {
  const { store, tenant, cluster, location } = read;
  const { kind, name } = change.object;
  const id = deriveId(write.id, kind, name);
  if (await store.get(keys.change(tenant, cluster, getHistoryNamespace(change.object), change.at, id))) return false;
  const copies = clusters
    .filter(({ eks }) => kind === eksClusterKind && eks?.name === name && eks.region === location.region)
    .filter(({ eks }) => (eks?.account ?? location.account) === location.account)
    .map((item) =>
      createChangeItem({ tenant, cluster: item.id }, id, { ...change, object: { kind: 'Cluster', name } }),
    );
  return (await store.write([createChangeItem(read, id, change), ...copies])).ok;
}

async function reportOverwrittenEdits({ alerts: queue, ids }: RegionPorts, read: Read, call: Change): Promise<void> {
  const alerts = await findOverwrittenEdits(read, call);
  if (alerts.length === 0) return;
  const id = ids.next();
  const origin = { id, tenant: read.tenant, webhook: 'detection', source: 'detection' } as const;
  await queueAlerts(queue, { ...origin, receivedAt: read.clock.now() }, id, alerts);
}

async function compareSettings(read: Read, named: readonly unknown[]): Promise<void> {
  const { before, startedAt } = read;
  const postponed = await compareNamed(read, named);
  const getRound = (at: Instant) => Math.floor(toMillis(at) / 1000 / before.intervalSeconds / limits.intervalsPerRound);
  const isNewRound = before.readAt === undefined || getRound(before.readAt) !== getRound(startedAt);
  const hasBacklog = postponed.length > 0 || before.openGaps.some(({ kind }) => kind === backlogLabel);
  if (isNewRound || hasBacklog) await compareOldest(read, postponed, isNewRound ? limits.resourcesPerRound : 0);
}

const mayRead = (read: Read, kind: string): boolean => hasTimeLeft(read) && !read.throttled.has(kind);

/** Compares a resource, and stores its changes. One that is `postponed` has to be compared by the next read. */
async function compare(read: Read, ref: AwsRef, round?: Round): Promise<'found' | 'deleted' | 'failed' | 'postponed'> {
  if (!mayRead(read, ref.kind)) return 'postponed';
  const result = await attempt(read, { kind: ref.kind, namespace: formatAwsRef(ref) }, async () => {
    const { exists, writes } = await compareResource(read, ref, round);
    // If an incident has stored a change meanwhile, the next read finds any that remains.
    if (writes.length > 0 && !(await read.store.write(writes)).ok)
      throw new MendgateError('Conflict', 'another read was in progress', 'The next read continues.');
    return exists ? 'found' : 'deleted';
  });
  return result ?? (read.throttled.has(ref.kind) ? 'postponed' : 'failed');
}

/** Compares the resources that Mendgate has just changed, and those in new events. Returns those that it postponed. */
async function compareNamed(read: Read, named: readonly unknown[]): Promise<AwsRef[]> {
  const { store, before, startedAt } = read;
  // A write is recorded before it is sent, and takes a moment to show.
  const period = { from: addSeconds(before.readAt ?? startedAt, -30), to: startedAt };
  const own = await listObjectChanges(store, { ...read, ...period }, ownWrites);
  const refs = [...own.map(({ target }) => target), ...named]
    .flatMap((object) => AwsRef.safeParse(object).data ?? [])
    .filter(({ kind }) => findResourceType(kind)?.settings !== undefined);
  const postponed: AwsRef[] = [];
  for (const ref of new Map(refs.map((ref) => [formatAwsRef(ref), ref])).values())
    if ((await compare(read, ref)) === 'postponed') postponed.push(ref);
  return postponed;
}

/** A resource. Its `version` is the time of the latest attempt to read it, or `due`. */
type Entry = ObjectVersions['objects'][number];
/** The version of a resource that is new or was postponed. It sorts before every time. */
const due = '';

/** Lists a type's resources, including those that may have been deleted. */
async function listEntries(read: Read, kind: string, postponed: readonly AwsRef[]) {
  const stored = await loadVersions(read, kind);
  const entries = new Map<string, Entry>(stored?.value.objects.map((entry) => [entry.name, entry]));
  for (const ref of postponed) {
    const entry = ref.kind === kind && entries.get(formatEntryName(ref));
    if (entry) entries.set(entry.name, { ...entry, version: due });
  }
  if (!mayRead(read, kind)) return { kind, stored, entries, isPostponed: true };
  await attempt(read, { kind }, async () => {
    const { refs, isPartial } = await read.reader.list(kind);
    const names = refs.map(formatEntryName);
    for (const name of names)
      if (!entries.has(name) && entries.size < limits.resourcesPerType) entries.set(name, { name, version: due });
    if (isPartial || names.some((name) => !entries.has(name)))
      throw new MendgateError('TooLarge', 'there are too many resources', 'Delete those that are not used.');
  });
  return { kind, stored, entries, isPostponed: read.throttled.has(kind) };
}

/** Compares the resources that are due and, up to a total of `count`, those that were read longest ago. */
async function compareOldest(read: Read, postponed: readonly AwsRef[], count: number): Promise<void> {
  const { store, clock, tenant, cluster, location } = read;
  const listedAt = clock.now();
  const types = await Promise.all(
    awsResourceTypes
      .filter(({ settings }) => settings !== undefined)
      .map(({ kind }) => listEntries(read, kind, postponed)),
  );
  const queue = types
    .flatMap((type) => [...type.entries.values()].map((entry) => ({ ...type, entry })))
    .sort((a, b) => compareStrings(a.entry.version, b.entry.version));
  for (const [index, { kind, entries, entry }] of queue.entries()) {
    // Only time limits first reads, because no change can be undone before the first read of its resource.
    if (index >= count && entry.version !== due) break;
    const [namespace, name = ''] = entry.name.split(':');
    const ref = { kind, ...(namespace && { namespace }), name };
    const result = await compare(read, ref, { listedAt, seenAt: entry.readAt });
    if (result === 'deleted') entries.delete(entry.name);
    else if (result === 'postponed') entries.set(entry.name, { ...entry, version: due });
    else entries.set(entry.name, { ...entry, version: clock.now(), ...(result === 'found' && { readAt: listedAt }) });
  }
  const writes = types.flatMap(({ kind, stored, entries }) => {
    const objects = [...entries.values()];
    if (isJsonEqual(objects, stored?.value.objects ?? [])) return [];
    const key = keys.objectVersions(tenant, cluster, location.account, kind);
    return upsertItem(schemas.objectVersions, key, stored, { namespace: location.account, type: kind, objects });
  });
  if (writes.length > 0) await store.write(writes);
  const hasBacklog = types.some(
    ({ entries, isPostponed }) => isPostponed || [...entries.values()].some(({ version }) => version === due),
  );
  const failure = { kind: backlogLabel, reason: 'some resources had not been read yet' };
  read.outcomes.set(backlogLabel, hasBacklog ? failure : undefined);
}
