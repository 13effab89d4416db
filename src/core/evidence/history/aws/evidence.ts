import type { AwsEvidence, AwsResourceEvidence } from '../../../../contracts/aws/evidence.ts';
import { type AwsRef, getIamRegion } from '../../../../contracts/aws/resources.ts';
import type { Change } from '../../../../contracts/changes/change.ts';
import { MendgateError, rethrowPostponed } from '../../../../contracts/common/errors.ts';
import { addSeconds, compareByTime, type Instant } from '../../../../contracts/common/time.ts';
import type { ClusterStateRecord } from '../../../../contracts/diagnosis/cluster-state.ts';
import { formatAwsRef } from '../../../../views/aws/resources.ts';
import { describeGaps } from '../../../../views/changes/history.ts';
import { formatUtcMinute } from '../../../../views/common/time.ts';
import type { Ports } from '../../../platform/ports/ports.ts';
import type { Store } from '../../../platform/ports/storage.ts';
import { keys } from '../../../platform/store/keys.ts';
import { loadItem } from '../../../platform/store/read.ts';
import { schemas } from '../../../platform/store/schemas.ts';
import { diffSettings } from '../../aws/settings.ts';
import { recentSeconds } from '../evidence.ts';
import {
  type ChangeHistory,
  type ChangeQuery,
  getAwsHistory,
  listChanges,
  listGaps,
  listObjectChanges,
} from '../list-changes.ts';
import { findLastRead } from '../record-cluster.ts';
import { type AwsLocation, getLastPart, isAbout, ownWrites, roleKind, usedTypes } from './calls.ts';
import type { CollectedReads } from './collected-reads.ts';
import { compareRead, compareResource, getSettings, loadBaseline, type RegionContext } from './compare.ts';
import { mergeChanges } from './merge.ts';
import { trailLabel } from './record-region.ts';
import { addStackUpdates } from './stacks.ts';

type HistoryPorts = Pick<Ports, 'store' | 'settings' | 'aws'>;
interface Options {
  tenant: string;
  session: string;
  /** With it, the differences that are found are also stored. */
  clock?: Ports['clock'] | undefined;
  /** The reads from which the record was collected. Without them, a resource that has changed is read again. */
  reads?: CollectedReads | undefined;
}

const maxChanges = 40;
const maxUsedObjects = 10;

/** Gives the AWS resources in a record their changes of the past day, and says where some may be missing. */
export async function addAwsChanges(
  ports: HistoryPorts,
  record: ClusterStateRecord,
  options: Options,
): Promise<ClusterStateRecord> {
  const { aws } = record;
  const { account, region } = aws?.subject ?? {};
  if (!aws?.resources.length || account === undefined || region === undefined) return record;
  const { store } = ports;
  const location = { account, region };
  const { unstored, notes } = await compareCollected(ports, aws, { ...options, location, at: record.at });
  const period = { from: addSeconds(record.at, -recentSeconds), to: options.clock?.now() ?? record.at };
  const query = { tenant: options.tenant, cluster: getAwsHistory(region), ...period };
  const iamQuery = { ...query, cluster: getAwsHistory(getIamRegion(region)) };
  const list = async (object: Change['object']) =>
    (await listObjectChanges(store, object.kind === roleKind ? iamQuery : query, object)).filter(
      (change) => (change.object.account ?? account) === account,
    );
  const ownChanges = await list(ownWrites);
  const changed = await Promise.all(
    aws.resources.map(async (resource) => {
      const { ref } = resource;
      const recorded = [...(await list(ref)), ...unstored.filter(({ object }) => isAbout(object, ref))];
      const own = ownChanges.filter(({ target }) => isAbout(target, ref));
      const changes = [
        ...mergeChanges({ ...resource, kind: ref.kind, recorded, own }).map(({ object, ...change }) => change),
        ...(await Promise.all(listUsedObjects(resource).map(list))).flat(),
      ].filter(({ at }) => at >= period.from);
      if (changes.length > maxChanges) notes.push(`${formatAwsRef(ref)} has too many changes to list`);
      return { ...resource, changes: changes.sort((a, b) => compareByTime(b, a)).slice(0, maxChanges) };
    }),
  );
  const open = () => ports.aws.open(location, 'reader', { session: options.session });
  const { resources, gaps } = await addStackUpdates(open, changed, period.from);
  const usesRole = resources.flatMap(listUsedObjects).some(({ kind }) => kind === roleKind);
  const searches = [query, ...(usesRole && iamQuery.cluster !== query.cluster ? [iamQuery] : [])];
  const refs = resources.map(({ ref }) => ref);
  const limits = await Promise.all(searches.map((search) => describeSearch(store, search, refs)));
  return { ...record, aws: { ...aws, resources, changeGaps: [...notes, ...limits.flat(), ...gaps] } };
}

const listUsedObjects = ({ settings = {} }: AwsResourceEvidence): Change['object'][] =>
  usedTypes.flatMap(({ kind, settings: names }) => {
    const values = names.flatMap((name) => settings[name]).filter((value) => typeof value === 'string');
    return [...new Set(values.map(getLastPart))].slice(0, maxUsedObjects).map((name) => ({ kind, name }));
  });

/** Compares the collected settings with their baselines, and records the differences as a scheduled read does. */
async function compareCollected(
  { store, settings, aws }: HistoryPorts,
  { resources }: AwsEvidence,
  { tenant, session, clock, reads, location, at }: Options & { location: AwsLocation; at: Instant },
) {
  const [unstored, notes]: [Change[], string[]] = [[], []];
  const cluster = getAwsHistory(location.region);
  const key = await aws.getRedactionKey?.();
  // Without a recording there is nothing to compare with, and nothing would delete what is stored.
  if (key === undefined || (await store.get(keys.recording(tenant, cluster))) === undefined) return { unstored, notes };
  const mayStore = clock !== undefined && (await settings.read(tenant, 'history')).value.enabled;
  const context: RegionContext = {
    ...{ store, tenant, cluster, location, key },
    clock: clock ?? { now: () => at },
    reader: { describe: async (...read) => (await aws.open(location, 'reader', { session })).describe(...read) },
  };
  const compare = async ({ ref, settings: collected }: AwsResourceEvidence) => {
    if (collected === undefined) return;
    const stored = await loadBaseline(context, ref);
    const baseline = stored?.value;
    if (baseline === undefined) notes.push(`the settings of ${formatAwsRef(ref)} had not been read before`);
    if (baseline ? diffSettings(getSettings(baseline), collected).length === 0 : !mayStore) return;
    try {
      const read = reads?.find(location, ref);
      // A baseline that was stored during the collection may be newer than what that has read.
      const isCurrent = read !== undefined && read.stored?.rev === stored?.rev;
      const { changes, writes } = await (isCurrent ? compareRead(context, ref, read) : compareResource(context, ref));
      // If the write fails, another read has stored these changes.
      if (mayStore && writes.length > 0) await store.write(writes);
      else unstored.push(...changes);
    } catch (error) {
      rethrowPostponed(error);
      if (!(error instanceof MendgateError)) throw error;
      notes.push(`the latest changes of ${formatAwsRef(ref)} could not be recorded (${error.code})`);
    }
  };
  await Promise.all(resources.map(compare));
  return { unstored, notes };
}

/** CloudTrail is late, so there is always something to say. A summary shows only the first line. */
async function describeSearch(store: Store, query: ChangeQuery, refs: readonly AwsRef[]): Promise<string[]> {
  const { tenant, cluster } = query;
  const recording = (await loadItem(store, schemas.recording, keys.recording(tenant, cluster)))?.value;
  const readAt = recording && findLastRead(recording, { kind: trailLabel });
  if (readAt === undefined) return [`CloudTrail and earlier settings have not been recorded in ${cluster}`];
  const gaps = (await listGaps(store, query)).filter(({ kind, namespace }) =>
    namespace === undefined
      ? !kind?.startsWith('AWS::') || refs.some((ref) => ref.kind === kind)
      : refs.some((ref) => formatAwsRef(ref) === namespace),
  );
  const failure = recording?.openGaps.find(({ kind }) => kind === trailLabel);
  const search = failure
    ? `CloudTrail could not be read in ${cluster} since ${formatUtcMinute(failure.from)}: ${failure.reason}`
    : `CloudTrail was searched in ${cluster} up to ${formatUtcMinute(readAt)}, and its events arrive minutes late`;
  const others = gaps.filter(({ reason }) => reason !== failure?.reason);
  return [search, ...describeGaps(others).slice(0, 3)];
}

/** Lists the changes in a Region, each once. */
export async function listRegionChanges(store: Store, query: ChangeQuery): Promise<ChangeHistory> {
  const { changes, gaps } = await listChanges(store, { ...query, namespace: undefined });
  const { writes = [], others = [] } = Object.groupBy(changes, ({ object }) =>
    object.kind === ownWrites.kind ? 'writes' : 'others',
  );
  const merged = [...Map.groupBy(others, ({ object }) => formatAwsRef(object)).values()].flatMap((recorded) => {
    const { object } = recorded[0] as Change;
    const own = writes.filter(({ target }) => isAbout(target, object));
    return mergeChanges({ kind: object.kind, recorded, own }).map((change) => ({ ...change, object }));
  });
  const late = {
    kind: trailLabel,
    from: addSeconds(query.to, -300),
    to: query.to,
    reason: 'its events arrive minutes late',
  };
  return { changes: merged.sort((a, b) => compareByTime(b, a)), gaps: [...gaps, late] };
}
