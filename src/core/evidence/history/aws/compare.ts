import type { AwsDescription, AwsSettings } from '../../../../contracts/aws/evidence.ts';
import { findSetting } from '../../../../contracts/aws/resource-types/registry.ts';
import type { AwsRef } from '../../../../contracts/aws/resources.ts';
import type { Change } from '../../../../contracts/changes/change.ts';
import type { Baseline } from '../../../../contracts/changes/history.ts';
import { MendgateError } from '../../../../contracts/common/errors.ts';
import { addSeconds, type Instant } from '../../../../contracts/common/time.ts';
import { summarizeDiff } from '../../../../views/changes/change.ts';
import { createPseudonymizer } from '../../../platform/common/evidence-redactor.ts';
import { isJsonEqual } from '../../../platform/common/json.ts';
import type { AwsReader } from '../../../platform/ports/aws.ts';
import type { Ports } from '../../../platform/ports/ports.ts';
import type { Write } from '../../../platform/ports/storage.ts';
import { deriveId } from '../../../platform/store/hash.ts';
import { keys } from '../../../platform/store/keys.ts';
import { loadItem } from '../../../platform/store/read.ts';
import { deleteItem, type Stored, schemas, upsertItem } from '../../../platform/store/schemas.ts';
import { maskSettings } from '../../aws/settings.ts';
import { compareBaselines } from '../baseline.ts';
import type { HistoryRef } from '../list-changes.ts';
import { createDifferenceItems } from '../release-changes.ts';
import type { AwsLocation } from './calls.ts';

/** The history of one Region, and the access to it. `key` is the key of the pseudonyms. */
export interface RegionContext extends HistoryRef, Pick<Ports, 'store' | 'clock'> {
  reader: Pick<AwsReader, 'describe'>;
  location: AwsLocation;
  key: string;
}

/** Some services cut their times to seconds, and their clocks differ a little from ours. */
export const skewSeconds = 2;

/** Names a resource among those of its type. */
export const formatEntryName = ({ namespace = '', name }: Pick<AwsRef, 'namespace' | 'name'>): string =>
  `${namespace}:${name}`;

type BaselineContext = Pick<RegionContext, 'store' | 'tenant' | 'cluster' | 'location'>;

const getKey = ({ tenant, cluster, location }: BaselineContext, ref: AwsRef) =>
  keys.baseline(tenant, cluster, location.account, ref.kind, formatEntryName(ref));

/** Loads the settings that a resource was last seen with. */
export const loadBaseline = async (context: BaselineContext, ref: AwsRef) =>
  loadItem(context.store, schemas.baseline, getKey(context, ref));

/** Loads the resources of a type, with the times of their latest scheduled reads. */
export const loadVersions = ({ store, tenant, cluster, location }: RegionContext, kind: string) =>
  loadItem(store, schemas.objectVersions, keys.objectVersions(tenant, cluster, location.account, kind));

/** Returns the settings in a baseline. */
export function getSettings({ state: { apiVersion, kind, metadata, ...settings } }: Baseline): AwsSettings {
  return settings as AwsSettings;
}

/** The times of a scheduled read that has listed the resources of a type. */
export interface Round {
  /** A time before the list was read. */
  listedAt: Instant;
  /** When a scheduled read last compared the resource, if that is known. */
  seenAt: Instant | undefined;
}

/**
 * One read of a resource. The baseline is loaded first and replaced only if it is unchanged, so that of two concurrent reads
 * one stores a change, and an older state never replaces a newer one.
 */
export interface ResourceRead {
  stored: Stored<Baseline> | undefined;
  /** A time before the resource was read. */
  readAt: Instant;
  /** Undefined if the resource does not exist. */
  description: AwsDescription | undefined;
}

/** The changes of a resource, and the writes that store them in one transaction. */
interface Comparison {
  exists: boolean;
  changes: Change[];
  writes: Write[];
}

/** Reads a resource and compares its settings with its baseline. */
export async function compareResource(context: RegionContext, ref: AwsRef, round?: Round): Promise<Comparison> {
  const stored = await loadBaseline(context, ref);
  if (round && stored && (await isUnchanged(context, ref, stored.value)))
    return { exists: true, changes: [], writes: [] };
  // An incident may have stored a baseline that is newer than the list, so only a new read can show a change.
  const mayUseList = round !== undefined && stored === undefined;
  const readAt = mayUseList ? round.listedAt : context.clock.now();
  const description = await context.reader.describe(ref, { mayUseList, needsDetails: true });
  return compareRead(context, ref, { stored, readAt, description }, round);
}

/** Compares the settings that a read has found with the baseline that was loaded before it. */
export async function compareRead(
  context: RegionContext,
  ref: AwsRef,
  { stored, readAt, description }: ResourceRead,
  round?: Round,
): Promise<Comparison> {
  const { clock, key } = context;
  const exists = description !== undefined;
  const before = stored?.value;
  const after = description && createBaseline(ref, description, key);
  if (isJsonEqual({ ...before, readAt }, { ...after, readAt })) return { exists, changes: [], writes: [] };

  const lastRead =
    round?.seenAt ??
    (await loadVersions(context, ref.kind))?.value.objects.find(({ name }) => name === formatEntryName(ref))?.readAt;
  const notBefore = [before?.readAt ?? readAt, lastRead ?? ''].sort()[1] ?? readAt;
  const common = { at: clock.now(), notBefore, object: { ...ref, ...context.location } };
  const changes = before ? describeChanges(common, before, after, key, description?.revisions) : [];
  const writes = [
    ...changes.flatMap((change, index) =>
      createDifferenceItems(context, deriveId(ref.kind, formatEntryName(ref), readAt, index), change),
    ),
    ...(after ? [upsertItem(schemas.baseline, getKey(context, ref), stored, { ...after, readAt })] : []),
    ...(stored && !after ? [deleteItem(stored)] : []),
  ];
  return { exists, changes, writes };
}

/** Compares a resource without its details. They come from immutable versions, so they change only with another setting. */
async function isUnchanged({ reader, key }: RegionContext, ref: AwsRef, before: Baseline): Promise<boolean> {
  const description = await reader.describe(ref, { mayUseList: true, needsDetails: false });
  if (description?.settings === undefined) return false;
  const omitDetails = ({ uid, keyId, state }: Baseline) => {
    const settings = Object.entries(state).filter(([name]) => !findSetting(ref.kind, [name]).detailOf);
    return { uid, keyId, settings: Object.fromEntries(settings) };
  };
  return isJsonEqual(omitDetails(before), omitDetails(createBaseline(ref, description, key)));
}

function createBaseline(ref: AwsRef, { state, settings, gaps }: AwsDescription, key: string): Baseline {
  if (settings === undefined)
    throw new MendgateError(
      'Unavailable',
      gaps[0]?.reason ?? 'its settings could not be read',
      'The next read continues.',
    );
  return {
    uid: `${state.arn} ${state.uid ?? ''}`,
    keyId: createPseudonymizer(key)(''),
    state: {
      ...maskSettings(ref.kind, settings, key),
      apiVersion: 'aws',
      kind: ref.kind,
      metadata: { name: ref.name },
    },
    omitted: [],
  };
}

/** Splits the differences by the time at which their settings last changed, where the service reports that. */
function describeChanges(
  common: Pick<Change, 'at' | 'object'> & { notBefore: Instant },
  before: Baseline,
  after: Baseline | undefined,
  key: string,
  revisions: AwsDescription['revisions'] = [],
): Change[] {
  if (after === undefined) return [{ ...common, type: 'deleted', message: 'deleted' }];
  if (after.uid !== before.uid) return [{ ...common, type: 'created', message: 'deleted and created again' }];
  const { diff: all, uncompared } = compareBaselines(before, after, key);
  // A detail that changes by itself was only not recorded before.
  const diff = all.filter(({ path }) => {
    const { detailOf = path[0] } = findSetting(common.object.kind, path);
    return all.some((other) => other.path[0] === detailOf);
  });
  const { notBefore, ...dated } = common;
  const byTime = Map.groupBy(diff, ({ path }) =>
    revisions
      .filter(({ at, keys }) => keys.includes(String(path[0])) && addSeconds(at, skewSeconds) > notBefore)
      .map(({ at }) => [at, common.at].sort()[0])
      .sort()
      .at(-1),
  );
  const hasSeveralEdits = (fields: typeof diff) =>
    fields.filter(({ path }) => findSetting(common.object.kind, path).detailOf === undefined).length > 1;
  const type = 'updated' as const;
  return [
    ...[...byTime].map(([at, diff]) => ({
      ...(at ? { ...dated, at, ...(hasSeveralEdits(diff) && { editedSince: notBefore }) } : common),
      type,
      diff,
      message: summarizeDiff(diff),
    })),
    ...(uncompared.length > 0
      ? [{ ...common, type, fields: uncompared, message: `${uncompared.join(', ')} changed` }]
      : []),
  ];
}
