import { type MendgateError, toMendgateError } from '../../contracts/common/errors.ts';
import { addSeconds, type Instant } from '../../contracts/common/time.ts';
import type { Incident } from '../../contracts/incidents/incident.ts';
import { isSettled } from '../../contracts/incidents/lifecycle.ts';
import type { NotificationRecord } from '../../contracts/store/items.ts';
import { canAccessProject } from '../../contracts/tenancy/project.ts';
import { type AnyRequest, toBallot } from '../../shared/remediation/request.ts';
import { describeHeader } from '../../views/incidents/header.ts';
import { listApprovers } from '../approvals/approvers.ts';
import { selectAskedApprovers } from '../approvals/follow-ups.ts';
import { isOpen } from '../approvals/requests.ts';
import { loadOverview } from '../incidents/details.ts';
import { isUnseenEscalation } from '../incidents/status.ts';
import type { Store } from '../platform/ports/storage.ts';
import { buildSystemEntry, commit } from '../platform/store/commit.ts';
import { deriveId } from '../platform/store/hash.ts';
import { incidentPartition, keys, prefixes } from '../platform/store/keys.ts';
import type { Announcement } from '../platform/store/outbox.ts';
import { loadItem, loadItems, requireItem } from '../platform/store/read.ts';
import { anyRequest, deleteItem, type Stored, schemas, updateItem } from '../platform/store/schemas.ts';
import { loadSnapshot } from './channels/message.ts';
import type { DispatchResult } from './dispatch.ts';
import { formatTopic, renderIncidentEmail } from './email.ts';
import { leaseRow, maxConsecutiveFailures, recordDelay } from './email-retries.ts';
import { openEmailThread } from './email-thread.ts';
import { describeUpdate, isObsolete } from './news.ts';
import type { Recipient } from './recipients.ts';
import type { EmailPorts } from './send.ts';

/** About a day, at the longest backoff. An escalation is retried until a human has seen it. */
const maxAttempts = 100;
/** Enough for the verdict on most rollbacks, and for the next plan. */
const rollbackDelaySeconds = 180;

/**
 * Emails an announcement.
 *
 * @throws MendgateError The first send error. The sweep retries for the recipients that remain.
 */
export async function deliverAnnouncement(ports: EmailPorts, row: Stored<Announcement>): Promise<DispatchResult> {
  const { store } = ports;
  const now = ports.clock.now();
  const { at, event, notBefore = event === 'rolled_back' ? addSeconds(at, rollbackDelaySeconds) : at } = row.value;
  if (notBefore > now) return 'deferred';
  const leased = await leaseRow(store, row, now);
  if (leased === undefined) return 'deferred';

  const { tenant, incident, attempts } = leased.value;
  const { value } = await requireItem(store, schemas.incident, keys.incident(tenant, incident), `incident ${incident}`);
  const { sent, refused, errors } = await sendEmails(ports, leased.value, value);
  const [error] = errors;
  if (
    error !== undefined &&
    (attempts < maxAttempts || (['escalated', 'no_action'].includes(event) && isUnseenEscalation(value)))
  ) {
    await store.write([updateItem(schemas.outbox, leased, { ...leased.value, sent, refused })]);
    await recordDelay(store, leased.value, now, error);
    throw error;
  }
  const hasFailed = refused.length > 0 || errors.length > 0;
  const log = [
    ...(sent.length > 0 ? [buildSystemEntry('deliver-outbox', now, 'users_notified', event, { users: sent })] : []),
    ...(hasFailed ? [buildSystemEntry('deliver-outbox', now, 'notification_failed', event, { users: refused })] : []),
  ];
  return commit<DispatchResult>(store, { tenant, incident }, async () => {
    const current = await loadItem(store, schemas.outbox, row.key);
    if (current === undefined) return { output: 'deferred' };
    return { output: sent.length > 0 ? 'notified' : 'skipped', writes: [deleteItem(current)], log };
  });
}

async function sendEmails(ports: EmailPorts, row: Announcement, incident: Incident) {
  const results = { sent: [...row.sent], refused: [...row.refused] };
  const errors: MendgateError[] = [];
  let consecutiveFailures = 0;
  const recipients = await listRecipients(ports.store, row, incident);
  const email = recipients.length > 0 && (await buildEmail(ports, row, incident));
  if (!email) return { ...results, errors };
  for (const user of recipients) {
    try {
      const result = await ports.email.send({ to: user.email, ...email, id: deriveId(row.id, user.id) });
      if (result === 'off') break;
      results[result].push(user.id);
      consecutiveFailures = 0;
    } catch (thrown) {
      errors.push(toMendgateError(thrown));
      if (++consecutiveFailures === maxConsecutiveFailures) break;
    }
  }
  return { ...results, errors };
}

async function buildEmail(ports: EmailPorts, row: Announcement, incident: Incident) {
  const { store, site, clock } = ports;
  const snapshot = await loadSnapshot(store, row);
  if (isObsolete(row, snapshot)) return undefined;
  const overview = await loadOverview(ports, incident, 'users');
  const header = describeHeader(incident, overview);
  const thread = await openEmailThread(store, incident, formatTopic(header));
  const context = { incident, overview, header, topic: thread.topic, at: clock.now() };
  const message = describeUpdate(row, snapshot, context.at);
  return { ...renderIncidentEmail(context, { ...row, message }, site.getConfig().url), thread: thread.id };
}

async function listRecipients(store: Store, row: Announcement, incident: Incident): Promise<Recipient[]> {
  const partition = incidentPartition(row.tenant, row.incident);
  const decisions = await loadItems(store, schemas.decision, partition, prefixes.decision);
  const requests = await loadItems(store, anyRequest, partition, prefixes.approvalRequest);
  const participants = [
    ...decisions.flatMap(({ value }) => (value.verdict === 'approved' ? value : [])),
    ...requests.flatMap(({ value }) => (value.kind === 'user_steps' ? [value.takenBy, value.report ?? []].flat() : [])),
  ].map(({ by }) => by);
  const notifications = await loadItems(store, schemas.notification, partition, prefixes.notifications);
  participants.push(...notifications.flatMap(({ value }) => (value.failedAt ? [] : value.user)));
  const proposals = await loadItems(store, schemas.proposal, partition, prefixes.proposal);
  // Everyone who was notified of an automatic fix also gets its outcome.
  const isAutomatic = proposals.some(
    ({ value: { policy } }) => policy?.verdict === 'allow' && policy.flags.notification_required,
  );
  const isInAudience = (audience: Announcement['audience'], id: string) =>
    audience === 'approvers' ||
    id === incident.assignee ||
    (audience === 'participants' && (isAutomatic || participants.includes(id)));
  // A later request or result tells of a rollback too, so that those who get it need no other email.
  const resultAudience = incident.status === 'escalated' ? 'approvers' : 'participants';
  const askedSince = listAskedSince(row.at, requests, notifications);
  const hasLaterReport = (id: string) =>
    row.event === 'rolled_back' &&
    (askedSince.includes(id) || (isSettled(incident.status) && isInAudience(resultAudience, id)));
  const skipped = [...row.sent, ...row.refused, row.except];
  const approvers = (await listApprovers(store, row.tenant))
    .filter((user) => canAccessProject(user, incident.project))
    .filter((user): user is Recipient => user.email !== undefined);
  return (await selectAwaited(store, row, approvers))
    .filter((user) => row.users?.includes(user.id) ?? true)
    .filter(({ id }) => isInAudience(row.audience, id) && !skipped.includes(id) && !hasLaterReport(id));
}

/** Lists the users who were emailed a new plan since a time. */
function listAskedSince(
  at: Instant,
  requests: readonly Stored<AnyRequest>[],
  notifications: readonly Stored<NotificationRecord>[],
): string[] {
  const later = requests.flatMap(({ value }) =>
    value.confirmation === undefined && value.openedAt >= at ? value.id : [],
  );
  return notifications.flatMap(({ value }) =>
    value.requestSentAt && later.includes(value.approvalRequest) ? value.user : [],
  );
}

/** A reminder goes only to users who were asked and have not voted, and to nobody once the request has closed. */
async function selectAwaited(store: Store, row: Announcement, approvers: Recipient[]): Promise<Recipient[]> {
  if (row.approvalRequest === undefined) return approvers;
  const key = keys.approvalRequest(row.tenant, row.incident, row.approvalRequest);
  const request = (await loadItem(store, anyRequest, key))?.value;
  if (request === undefined || !isOpen(request)) return [];
  return selectAskedApprovers(request, approvers).filter(({ id }) => !toBallot(request).approvals.includes(id));
}
