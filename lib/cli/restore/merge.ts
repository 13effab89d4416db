// Decides what the table should contain after a restore. Unlike a lost server, it usually still has later records, and
// its workflows are running. Discarding those records could repeat a step or undo a revocation.
import { isDeepStrictEqual } from 'node:util';
import type { Instant } from '../../../src/contracts/common/time.ts';
import { AuditEntry, tenantLogId } from '../../../src/contracts/incidents/audit-log.ts';
import {
  keepsLaterVersions,
  limitRestoredAutonomy,
  limitRestoredUser,
  nameUser,
  withholdRoles,
} from '../../../src/core/platform/access/restored-access.ts';
import type { Item, Key, Write } from '../../../src/core/platform/ports/storage.ts';
import { chainEntry, describeErasure, verifyChain } from '../../../src/core/platform/store/audit-chain.ts';
import { findProblem } from '../../../src/core/platform/store/damage.ts';
import { hashJson } from '../../../src/core/platform/store/hash.ts';
import { keys } from '../../../src/core/platform/store/keys.ts';
import { type ItemSchema, parseItem, schemas, toItem } from '../../../src/core/platform/store/schemas.ts';

/** The items of some partitions, in the backup and in the stack's table. */
export type Versions = Record<'backup' | 'live', readonly Item[]>;
/** An entry in the audit table. `entry` is not validated. */
export type ArchivedEntry = { hash: string; entry: unknown };

const listTypes = (...names: (keyof typeof schemas)[]) => new Set(names.map((name) => schemas[name].type));

/** What owners configure. It returns to its state in the backup. Tenants and webhooks grant access, so they do not. */
const configurationTypes = listTypes(
  ...(['projects', 'setting', 'runbook', 'runbookVersion', 'activeRunbook', 'manifest', 'silence'] as const),
  ...(['namedConnection', 'evidenceSource', 'channel', 'credential', 'repository', 'note'] as const),
  ...(['document', 'chunkText', 'contentHash'] as const),
);
/** Records that end by being deleted, or that the restore derives from the users. They never come from a backup. */
const presentOnlyTypes = listTypes(
  ...(['token', 'ticket', 'slackAccount', 'connection', 'socket', 'invitation', 'identity', 'owners'] as const),
  ...(['lock', 'circuit', 'sharedRead', 'llmTurns', 'llmQueuedReview', 'selfTest', 'killSwitch', 'restore'] as const),
  ...(['sentRequests', 'quotaUse', 'turns'] as const),
  // The signer signs a restored log again, with the key of the stack that it is restored into.
  'signedHead',
);
const logTypes = listTypes('log', 'logHead');

const formatKey = ({ pk, sk }: Key) => JSON.stringify([pk, sk]);
const indexByKey = (items: readonly Item[]) => new Map(items.map((item) => [formatKey(item), item]));
const isReadable = (item: Item | undefined): item is Item => item !== undefined && findProblem(item) === undefined;

/** Whether an item is part of an audit log. */
export const isLogItem = ({ type }: Item): boolean => logTypes.has(type);
/** Selects the items of one type. */
export const selectType = (items: readonly Item[], { type }: Pick<ItemSchema<unknown>, 'type'>): Item[] =>
  items.filter((item) => item.type === type);

/** The number of entries that a log has according to its head. */
export const countEntries = (items: readonly Item[]): number =>
  Number(selectType(items, schemas.logHead)[0]?.body.seq ?? 0);

/** What a merge needs to know besides the two versions. */
export interface MergeContext {
  now: Instant;
  /** An upper limit of the revocations that the backup lacks. */
  laterEntries: number;
  /** The users whose roles in the backup the operator has confirmed, as `TENANT/ID`. */
  confirmed: readonly string[];
}

/**
 * Merges records other than those of incidents. Configuration comes from the backup. Any other type is history: what the
 * table has stays, and what it has lost returns.
 */
export function mergeRecords({ backup, live }: Versions, context: MergeContext): Item[] {
  const [before, now] = [indexByKey(backup), indexByKey(live)];
  return [...new Map([...now, ...before])].flatMap(([key, { type }]) => {
    const [old, current] = [before.get(key), now.get(key)];
    if (presentOnlyTypes.has(type)) return current ?? [];
    if (type === schemas.user.type) return mergeUser(old, current, context) ?? [];
    if (type === schemas.strategy.type && !isReadable(current) && isReadable(old))
      return restoreStrategy(old, context.now);
    if (type === schemas.tenants.type && !isReadable(current) && isReadable(old)) return restoreTenants(old);
    if (type === schemas.autonomyDecision.type && old?.body.status === 'granted') return current ?? [];
    if (type === schemas.setting.type && isReadable(current) && keepsLaterVersions(current.body.name)) return current;
    if (configurationTypes.has(type) && (old === undefined || isReadable(old))) return old ?? [];
    return isReadable(current) ? current : (old ?? current ?? []);
  });
}

/** A user gets only the access that they had in the backup and still have, unless the operator has confirmed them. */
function mergeUser(old: Item | undefined, current: Item | undefined, { now, laterEntries, confirmed }: MergeContext) {
  const [before, after] = [old, current].map((item) =>
    isReadable(item) ? parseItem(schemas.user, item).value : undefined,
  );
  // The count of revocations is lost with the record. A token with any count that it could have reached must be void.
  const present =
    after ?? (before && withholdRoles({ ...before, revocations: (before.revocations ?? 0) + laterEntries }, now));
  if (present === undefined) return current ?? old;
  const user =
    before && confirmed.includes(nameUser(before))
      ? { ...present, roles: before.roles, projects: before.projects }
      : limitRestoredUser(before, present, now);
  return toItem(schemas.user, keys.user(user.tenant, user.id), 1, user);
}

/** Any tenant in a list that the table has lost may have been suspended. */
function restoreTenants(old: Item): Item {
  const { key, value } = parseItem(schemas.tenants, old);
  const items = value.items.map((tenant) => ({ ...tenant, suspended: true }));
  return toItem(schemas.tenants, key, 1, { ...value, items });
}

/** A grant of autonomy that the table has lost may have been revoked. */
function restoreStrategy(old: Item, now: Instant): Item {
  const { key, value } = parseItem(schemas.strategy, old);
  return toItem(schemas.strategy, key, 1, limitRestoredAutonomy(value, undefined, now));
}

/**
 * Returns the longest valid log that the three copies give. A log is never shortened, because the audit table refuses
 * another entry with the same number. Where the copies differ, the audit table decides.
 */
export function mergeLog({ backup, live }: Versions, archive: ReadonlyMap<number, ArchivedEntry>): AuditEntry[] {
  const stored = Map.groupBy(selectType([...live, ...backup], schemas.log), ({ body }) => body.seq);
  const isErased = selectType(live, schemas.log).some(({ body }) => isErasure(body) && !body.erased);
  const log: AuditEntry[] = [];
  for (let seq = 1; ; seq++) {
    const archived = archive.get(seq);
    const copies = (stored.get(seq) ?? []).map(({ body }) => body);
    // No hash covers an entry without content, so the audit table's is preferred. An erasure is not undone here.
    const next = [...copies.filter(({ erased }) => isErased || !erased), archived?.entry, ...copies]
      .flatMap((entry) => AuditEntry.safeParse(entry).data ?? [])
      .find(
        ({ hash, ...content }) =>
          hash === (archived?.hash ?? hash) &&
          content.prev === (log.at(-1)?.hash ?? content.prev) &&
          (content.erased || hashJson(content) === hash),
      );
    if (next === undefined) return log;
    log.push(next);
  }
}

/** Whether an entry records the erasure of its own log. */
export const isErasure = ({ event, incident }: Partial<Record<'event' | 'incident', unknown>>): boolean =>
  event === 'incident_erased' && incident !== tenantLogId;

/** Whether an entry may have moved a workflow on. Messages are sent and logged while the workflow waits. */
export const isProgress = ({ event }: AuditEntry): boolean => !/^notification_|_notified$/.test(event);

/** The audit table has no content. A log that has entries from there verifies only with a record of that. */
export function recordLostContent(log: readonly AuditEntry[], backupAt: Instant, at: Instant): readonly AuditEntry[] {
  const first = log.find(({ erased }) => erased);
  if (first === undefined || (verifyChain(log).ok && log.some(({ erased }) => !erased))) return log;
  const { tenant, incident, seq: from } = first;
  const detail = { backupAt, from, ...describeErasure(log) };
  const actor = { kind: 'system', id: 'restore' } as const;
  return [
    ...log,
    chainEntry({ tenant, incident }, log.at(-1), { at, actor, event: 'backup_restored', subject: incident, detail }),
  ];
}

/** Whether a merged log starts with the whole log of the backup. If not, the backup is damaged or from another history. */
export function continuesBackup(backup: readonly Item[], log: readonly AuditEntry[]): boolean {
  const head = selectType(backup, schemas.logHead)[0]?.body;
  return head !== undefined && log[Number(head.seq) - 1]?.hash === head.hash;
}

/** Returns the items of a log, with the head last. */
export function toLogItems(log: readonly AuditEntry[]): Item[] {
  const last = log.at(-1);
  if (last === undefined) return [];
  const { tenant, incident, seq, hash, at } = last;
  return [
    ...log.map((entry) => toItem(schemas.log, keys.log(tenant, incident, entry.seq), 1, entry)),
    toItem(schemas.logHead, keys.logHead(tenant, incident), 1, { tenant, incident, seq, hash, at }),
  ];
}

/**
 * Whether an incident stays as it is. That needs intact records that are newer than the backup's, or in use.
 *
 * @param entries - The length of its merged log.
 */
export function isKept({ backup, live }: Versions, entries: number): boolean {
  const records = live.filter((item) => !isLogItem(item));
  if (selectType(records, schemas.incident).length === 0 || !records.every(isReadable)) return false;
  if (entries > countEntries(backup)) return countEntries(live) >= entries;
  const present = indexByKey(live);
  const isComplete = backup.every((item) => item.type === schemas.outbox.type || present.has(formatKey(item)));
  return isComplete && selectType(live, schemas.active).length > 0;
}

/** Builds the conditional writes that turn `live` into `wanted`. There are none if a restore is repeated. */
export function listWrites(live: readonly Item[], wanted: readonly Item[]): Write[] {
  const [present, kept] = [indexByKey(live), indexByKey(wanted)];
  const removals = live
    .filter((item) => !kept.has(formatKey(item)))
    .map(({ pk, sk, rev }): Write => ({ remove: { pk, sk }, when: rev }));
  const puts = wanted.flatMap((item): Write[] => {
    const current = present.get(formatKey(item));
    if (isDeepStrictEqual(current?.body, item.body)) return [];
    return [{ put: { ...item, rev: (current?.rev ?? 0) + 1 }, when: current?.rev ?? 'absent' }];
  });
  return [...removals, ...puts];
}
