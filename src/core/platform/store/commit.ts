import { deploymentUserId } from '../../../contracts/auth/principal.ts';
import { MendgateError } from '../../../contracts/common/errors.ts';
import type { Json } from '../../../contracts/common/json.ts';
import type { StepId } from '../../../contracts/deployment/wiring.ts';
import type { Actor, AuditEntryDraft, EventName } from '../../../contracts/incidents/audit-log.ts';
import type { Store, Write, WritePriority } from '../ports/storage.ts';
import { chainEntry } from './audit-chain.ts';
import { keys } from './keys.ts';
import { loadItem } from './read.ts';
import { createItem, schemas, upsertItem } from './schemas.ts';

/** The writes and audit entries of one transaction, and the value to return. */
export interface ChangeSet<T extends Json> {
  output: T;
  writes?: Write[];
  log?: AuditEntryDraft[];
}

/** Selects the audit log that a transaction appends to. */
export interface CommitScope {
  tenant: string;
  incident: string;
  /** An idempotency key. Later commits with the same key return the stored output. */
  receipt?: string;
}

const maxAttempts = 12;

/** Returns a store whose writes have a priority. */
export const withPriority = (store: Store, priority: WritePriority): Store => ({
  ...store,
  write: (writes) => store.write(writes.map((write) => ({ priority, ...write }))),
});

/**
 * Atomically applies writes, appends audit entries, advances the log head and stores the receipt.
 *
 * @param prepare - Reads the current state and returns the changes. It is called again after each write conflict.
 * @throws MendgateError `TooLarge` for more than 100 writes, including entries, head and receipt, or `Contended` if
 * every attempt conflicts.
 */
export async function commit<T extends Json>(
  store: Store,
  scope: CommitScope,
  prepare: () => Promise<ChangeSet<T>>,
): Promise<T> {
  for (let attempt = 0; attempt < maxAttempts; attempt++) {
    if (attempt > 0) await store.backOff?.(attempt);
    const previousOutput = await readReceipt<T>(store, scope);
    if (previousOutput !== undefined) return previousOutput;
    const change = await prepare();
    if (await tryCommit(store, scope, change)) return change.output;
  }
  throw contentionError(scope.incident);
}

/** Like `commit`, for callers that determine the incident while reading. `prepare` also returns the scope. */
export async function commitWithDynamicScope<T extends Json>(
  store: Store,
  prepare: () => Promise<{ scope: CommitScope; change: ChangeSet<T> }>,
): Promise<T> {
  for (let attempt = 0; attempt < maxAttempts; attempt++) {
    if (attempt > 0) await store.backOff?.(attempt);
    const { scope, change } = await prepare();
    if (await tryCommit(store, scope, change)) return change.output;
  }
  throw contentionError('for this alert');
}

const contentionError = (incident: string) =>
  new MendgateError(
    'Contended',
    `too many concurrent updates to the incident ${incident}`,
    'Nothing was written. Retry the request.',
  );

/** Returns the output of the commit with this idempotency key, or undefined if there was none. */
export async function readReceipt<T extends Json>(
  store: Store,
  { tenant, incident, receipt }: CommitScope,
): Promise<T | undefined> {
  if (receipt === undefined) return undefined;
  const record = await loadItem(store, schemas.receipt, keys.receipt(tenant, incident, receipt));
  // The same step wrote the receipt, so the output has this type.
  return record?.value.output as T | undefined;
}

async function tryCommit<T extends Json>(
  store: Store,
  { tenant, incident, receipt }: CommitScope,
  change: ChangeSet<T>,
): Promise<boolean> {
  const writes = [...(change.writes ?? []), ...(await buildLogWrites(store, { tenant, incident }, change.log ?? []))];
  // Store a receipt for any change, because a retry would read the new state and could return a different output.
  if (receipt !== undefined && writes.length > 0) {
    const record = { id: receipt, tenant, incident, output: change.output };
    writes.push(createItem(schemas.receipt, keys.receipt(tenant, incident, receipt), record));
  }
  return writes.length === 0 || (await store.write(writes)).ok;
}

/** Builds the writes that append to an audit log. Use it for a transaction that changes a second incident. */
export async function buildLogWrites(
  store: Store,
  { tenant, incident }: CommitScope,
  drafts: readonly AuditEntryDraft[],
): Promise<Write[]> {
  if (drafts.length === 0) return [];
  // Continue from the head instead of the last stored entry, so that a truncation stays visible as a gap.
  const headKey = keys.logHead(tenant, incident);
  const storedHead = await loadItem(store, schemas.logHead, headKey);
  const writes: Write[] = [];
  let head = storedHead?.value;
  for (const draft of drafts) {
    const entry = chainEntry({ tenant, incident }, head, { ...draft, actor: attribute(draft.actor, store) });
    writes.push(createItem(schemas.log, keys.log(tenant, incident, entry.seq), entry));
    head = { tenant, incident, seq: entry.seq, hash: entry.hash, at: entry.at };
  }
  if (head !== undefined) writes.push(upsertItem(schemas.logHead, headKey, storedHead, head));
  return writes;
}

/** Routes name their caller as a user, also if that is a deployment or someone who holds the user's credential. */
function attribute(actor: Actor, { via }: Store): Actor {
  if (actor.kind !== 'user') return actor;
  if (actor.id === deploymentUserId) return { kind: 'system', id: 'deployment' };
  return via ? { ...actor, via } : actor;
}

/** Builds an audit entry whose actor is a workflow step. */
export function buildSystemEntry(
  step: StepId,
  at: string,
  event: EventName,
  subject: string,
  detail: Record<string, Json> = {},
): AuditEntryDraft {
  return { at, actor: { kind: 'system', id: step }, event, subject, detail };
}
