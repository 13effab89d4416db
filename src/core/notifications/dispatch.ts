import { type MendgateError, toMendgateError } from '../../contracts/common/errors.ts';
import type { Json } from '../../contracts/common/json.ts';
import type { AuditEntryDraft, EventName } from '../../contracts/incidents/audit-log.ts';
import type { NotificationRecord, OutboxRow } from '../../contracts/store/items.ts';
import { buildSystemEntry, commit } from '../platform/store/commit.ts';
import { keys } from '../platform/store/keys.ts';
import { loadItem } from '../platform/store/read.ts';
import { anyRequest, deleteItem, type Stored, schemas } from '../platform/store/schemas.ts';
import { leaseRow, maxConsecutiveFailures, recordDelay } from './email-retries.ts';
import { findPendingEmails, loadNotifications, type PendingEmails } from './recipients.ts';
import { type EmailPorts, sendApprovalEmail } from './send.ts';

type NotificationRow = Extract<OutboxRow, { kind: 'notify' }>;
/** The result of processing a notification outbox row. */
export type DispatchResult = 'notified' | 'skipped' | 'deferred';

/** Applies to outcome emails only. Request emails are retried for as long as the request is open. */
const maxOutcomeAttempts = 6;

/**
 * Processes a notification outbox row: emails all approvers about an open request, or sends the outcome to earlier
 * recipients who did not decide.
 *
 * @throws MendgateError The first transient send error, after the other recipients have been tried.
 */
export async function notifyApprovers(ports: EmailPorts, row: Stored<NotificationRow>): Promise<DispatchResult> {
  const { store } = ports;
  const now = ports.clock.now();
  const { tenant, incident, approvalRequest: id, notBefore } = row.value;
  if (notBefore !== undefined && notBefore > now) return 'deferred';
  const approvalRequest = (await loadItem(store, anyRequest, keys.approvalRequest(tenant, incident, id)))?.value;
  const pending = approvalRequest && (await findPendingEmails(store, approvalRequest, now));
  const attempts = (row.value.attempts ?? 0) + 1;
  if (pending === undefined || pending.recipients.length === 0)
    return completeRow(ports, row, row.rev, pending === undefined ? [] : buildNothingToSendEntries(pending, attempts));

  const leased = await leaseRow(store, row, now);
  if (leased === undefined) return 'deferred';
  const result = await sendAll(ports, pending);
  if (result === 'outdated') return 'deferred';
  const { rev } = leased;
  if (result === 'off') return completeRow(ports, row, rev, [buildSkippedEntry(pending, 'email is not configured')]);
  if (result === undefined) {
    const notifications = await loadNotifications(store, pending.approvalRequest);
    return completeRow(
      ports,
      row,
      rev,
      pending.content.kind === 'request' ? buildSentEntries(pending, notifications) : [],
    );
  }
  if (pending.content.kind === 'ended' && attempts >= maxOutcomeAttempts) await completeRow(ports, row, rev, []);
  if (pending.content.kind === 'request') await recordDelay(store, leased.value, now, result);
  throw result;
}

/** Sends to each recipient in order. Returns the first transient error, if any. */
async function sendAll(
  ports: EmailPorts,
  pending: PendingEmails,
): Promise<'outdated' | 'off' | MendgateError | undefined> {
  let failure: MendgateError | undefined;
  let consecutiveFailures = 0;
  for (const recipient of pending.recipients) {
    try {
      const result = await sendApprovalEmail(ports, pending, recipient);
      if (result === 'outdated' || result === 'off') return result;
      consecutiveFailures = 0;
    } catch (thrown) {
      const error = toMendgateError(thrown);
      if (error.code !== 'Unavailable' && error.code !== 'Throttled') throw thrown;
      failure ??= error;
      consecutiveFailures += 1;
      if (consecutiveFailures === maxConsecutiveFailures) break;
    }
  }
  return failure;
}

/** Deletes the row and writes the audit entries in one transaction, unless the row has been replaced. */
async function completeRow(
  { store }: EmailPorts,
  row: Stored<NotificationRow>,
  rev: number,
  log: AuditEntryDraft[],
): Promise<DispatchResult> {
  const { tenant, incident } = row.value;
  return commit<DispatchResult>(store, { tenant, incident }, async () => {
    const current = await loadItem(store, schemas.outbox, row.key);
    if (current?.rev !== rev) return { output: 'deferred' };
    const output = log.some(({ event }) => event === 'notification_skipped') ? 'skipped' : 'notified';
    return { output, writes: [deleteItem(current)], log };
  });
}

function buildNothingToSendEntries(pending: PendingEmails, attempts: number): AuditEntryDraft[] {
  if (pending.content.kind === 'ended') return [];
  if (pending.notifications.length === 0) return [buildSkippedEntry(pending, 'no approver has an email address')];
  // All emails were already sent. On a retry, a crash may have prevented the audit entry.
  return attempts === 1 ? [] : buildSentEntries(pending, pending.notifications);
}

function buildSentEntries(pending: PendingEmails, notifications: readonly NotificationRecord[]): AuditEntryDraft[] {
  const users = notifications.filter(({ failedAt }) => failedAt === undefined).map(({ user }) => user);
  return users.length > 0 ? [buildEntry(pending, 'approvers_notified', { users })] : [];
}

const buildSkippedEntry = (pending: PendingEmails, reason: string): AuditEntryDraft =>
  buildEntry(pending, 'notification_skipped', { reason });
const buildEntry = (
  { now, approvalRequest }: PendingEmails,
  event: EventName,
  detail: Record<string, Json>,
): AuditEntryDraft => buildSystemEntry('deliver-outbox', now, event, approvalRequest.id, detail);
