import type { Json } from '../../../contracts/common/json.ts';
import { AuditEntry, type AuditEntryDraft, eraseEntry } from '../../../contracts/incidents/audit-log.ts';
import { AuditLogHead } from '../../../contracts/store/items.ts';
import { hashJson } from './hash.ts';

const genesisHash = '0'.repeat(64);

/** Builds the entry that follows `last`, with its sequence number, previous hash and own hash. */
export function chainEntry(
  log: { tenant: string; incident: string },
  last: Pick<AuditEntry, 'seq' | 'hash'> | undefined,
  draft: AuditEntryDraft,
): AuditEntry {
  // RFC 8785 cannot encode lone surrogates, and truncated text must not prevent an event from being logged.
  const content = toWellFormed({ ...draft, ...log, seq: (last?.seq ?? 0) + 1, prev: last?.hash ?? genesisHash });
  return { ...content, hash: hashJson(content) };
}

/** Replaces every lone surrogate with U+FFFD. */
function toWellFormed<T extends Json>(value: T): T;
function toWellFormed(value: Json): Json {
  if (typeof value === 'string') return value.toWellFormed();
  if (Array.isArray(value)) return value.map((child) => toWellFormed(child));
  if (typeof value !== 'object' || value === null) return value;
  return Object.fromEntries(Object.entries(value).map(([name, child]) => [name.toWellFormed(), toWellFormed(child)]));
}

/** Returns the detail of an `incident_erased` entry. It stands in for the hashes that can no longer be computed. */
export const describeErasure = (entries: readonly AuditEntry[]) => ({
  entries: entries.length,
  sha256: hashJson(entries.map(eraseEntry)),
});

/** Validates an entry, and checks that it matches its hash and follows `last`. */
export function parseNextEntry(
  last: Pick<AuditEntry, 'tenant' | 'incident' | 'seq' | 'hash'> | undefined,
  raw: unknown,
): { entry: AuditEntry } | { problem: string } {
  const entry = AuditEntry.safeParse(raw).data;
  if (entry === undefined) return { problem: 'the entry is not a valid audit entry' };
  const { hash, ...content } = entry;
  const seq = (last?.seq ?? 0) + 1;
  if (content.seq !== seq)
    return { problem: `entry ${seq} has sequence number ${content.seq}: an entry is missing or out of order` };
  if (content.prev !== (last?.hash ?? genesisHash))
    return { problem: 'the entry does not reference the hash of the previous entry' };
  if (last && (content.tenant !== last.tenant || content.incident !== last.incident))
    return { problem: 'the entry belongs to another incident' };
  // An export can have a lone surrogate, which has no canonical JSON. `chainEntry` writes none.
  const isWellFormed = JSON.stringify(toWellFormed(entry)) === JSON.stringify(entry);
  if (!isWellFormed || (content.erased ? hashJson(entry) !== hashJson(eraseEntry(entry)) : hashJson(content) !== hash))
    return { problem: 'the entry does not match its hash: it was modified' };
  return { entry };
}

/** The length, last hash and erased entries of a valid chain, or the 1-based position of the first invalid entry. */
export type ChainVerification =
  { ok: true; entries: number; head: string; erased?: number } | { ok: false; at: number; message: string };

/**
 * Verifies the sequence numbers and hashes of ordered entries. Only the signed head reveals truncation
 * or a complete rewrite. If all entries are erased, as in the audit trail, only their order is verified.
 */
export function verifyChain(entries: readonly unknown[]): ChainVerification {
  const verified: AuditEntry[] = [];
  for (const [index, raw] of entries.entries()) {
    const next = parseNextEntry(verified.at(-1), raw);
    if ('problem' in next) return { ok: false, at: index + 1, message: next.problem };
    verified.push(next.entry);
  }
  const erased = verified.filter((entry) => entry.erased);
  const [first] = erased;
  if (first && erased.length < verified.length && !isErasureRecorded(verified))
    return { ok: false, at: first.seq, message: 'the erased entries do not match an erasure: they were modified' };
  const head = verified.at(-1)?.hash ?? genesisHash;
  return { ok: true, entries: entries.length, head, ...(first && { erased: erased.length }) };
}

/**
 * Returns the entry that accounts for the erased entries of a log. A restore records in the same way that it has taken
 * entries from the audit trail, and `from` which one.
 */
export const findErasureRecord = (entries: readonly AuditEntry[]): AuditEntry | undefined =>
  entries.findLast(
    ({ event, subject, incident, detail }) =>
      (event === 'incident_erased' || event === 'backup_restored') && subject === incident && 'sha256' in detail,
  );

function isErasureRecorded(entries: readonly AuditEntry[]): boolean {
  const { detail } = findErasureRecord(entries) ?? {};
  const [from, count] = [Number(detail?.from ?? 1), Number(detail?.entries)];
  const isCovered = entries.every(({ seq, erased }) => !erased || (seq >= from && seq <= count));
  return isCovered && detail?.sha256 === describeErasure(entries.slice(0, count)).sha256;
}

/** An audit log as read from the store, before validation. */
export interface StoredAuditLog {
  tenant: string;
  incident: string;
  entries: readonly unknown[];
  /** The stored log head, or undefined if it is missing. */
  head: unknown;
}
/** A failure without `at` concerns the log as a whole. */
export type AuditLogVerification = ChainVerification | { ok: false; message: string };

/**
 * Verifies that a log exists, is intact, belongs to the incident and ends at its head. An attacker with write access to
 * the store can rewrite both entries and head; only the signed head reveals that.
 */
export function verifyAuditLog({ tenant, incident, entries, head: storedHead }: StoredAuditLog): AuditLogVerification {
  const fail = (message: string): AuditLogVerification => ({ ok: false, message });
  if (entries.length === 0) return fail('the audit log is missing');
  const chain = verifyChain(entries);
  if (!chain.ok) return chain;
  if (chain.erased === chain.entries) return fail('all entries are erased, and no erasure is recorded');
  const first = AuditEntry.parse(entries[0]);
  if (first.tenant !== tenant || first.incident !== incident) return fail('the audit log belongs to another incident');
  if (storedHead === undefined) return fail('the log head is missing, so truncation cannot be ruled out');
  const parsed = AuditLogHead.safeParse(storedHead);
  if (!parsed.success) return fail('the log head is invalid');
  const head = parsed.data;
  if (head.tenant !== tenant || head.incident !== incident) return fail('the log head belongs to another incident');
  const mismatch = `the log ends at entry ${chain.entries} but its head points to entry ${head.seq}`;
  if (head.seq > chain.entries) return fail(`${mismatch}: the log was truncated`);
  if (head.seq < chain.entries) return fail(`${mismatch}: the head was modified, or entries were added after it`);
  if (head.hash !== chain.head) return fail(`entry ${head.seq} does not match the log head: one of them was modified`);
  return chain;
}
