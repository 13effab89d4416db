import type { User } from '../../contracts/auth/user.ts';
import type { Decision } from '../../contracts/remediation/remediation.ts';
import type { NotificationRecord } from '../../contracts/store/items.ts';
import { findFailedStep } from '../../contracts/user-steps/report.ts';
import type { AnyRequest } from '../../shared/remediation/request.ts';
import { listApprovers } from '../approvals/approvers.ts';
import { selectAskedApprovers } from '../approvals/follow-ups.ts';
import { coversPlan } from '../platform/access/tenancy/plans.ts';
import type { Store } from '../platform/ports/storage.ts';
import { incidentPartition, prefixes } from '../platform/store/keys.ts';
import { loadItems } from '../platform/store/read.ts';
import { schemas } from '../platform/store/schemas.ts';
import type { ApprovalOutcome } from './email.ts';

/** A user with an email address. */
export type Recipient = User & { email: string };

/** The emails that still need to be sent for an approval request. */
export interface PendingEmails {
  approvalRequest: AnyRequest;
  now: string;
  /** Whether the email requests a decision or reports the outcome. */
  content: { kind: 'request' } | { kind: 'ended'; outcome: ApprovalOutcome; by: string; at: string };
  recipients: Recipient[];
  /** Delivery records of earlier emails. */
  notifications: NotificationRecord[];
}

/**
 * Determines who needs an email about an approval request. Each approver gets the request once. Its outcome is sent
 * only if it asked a user to run steps, because somebody may still have the command. That goes to those who got the
 * request and neither decided nor reported running it. Otherwise, the next email is the incident's result.
 *
 * @returns Undefined if the request is past its expiry but still open. The workflow will expire it and queue the
 * emails.
 */
export async function findPendingEmails(
  store: Store,
  approvalRequest: AnyRequest,
  now: string,
): Promise<PendingEmails | undefined> {
  const { tenant, status } = approvalRequest;
  const isOpen = status === 'pending' || status === 'info_needed';
  if (isOpen && approvalRequest.expiresAt <= now) return undefined;
  const notifications = await loadNotifications(store, approvalRequest);
  const approvers = await listApprovers(store, tenant);
  const covered = await Promise.all(approvers.map((user) => coversPlan(store, user, approvalRequest)));
  const withEmail = approvers
    .filter((_, index) => covered[index])
    .filter((user): user is Recipient => user.email !== undefined);
  const findNotification = (user: User) => notifications.find((notification) => notification.user === user.id);
  if (isOpen)
    return {
      approvalRequest,
      now,
      content: { kind: 'request' },
      recipients: selectAskedApprovers(approvalRequest, withEmail).filter(
        (user) => !wasRequestSent(findNotification(user)),
      ),
      notifications,
    };

  const decisions = await listDecisions(store, approvalRequest);
  const steps = approvalRequest.kind === 'user_steps' ? approvalRequest : undefined;
  const last = steps?.report ?? decisions.at(-1);
  const recipients = withEmail.filter((user) => {
    const notification = findNotification(user);
    const isNotified = notification?.outcomeSentAt !== undefined || notification?.failedAt !== undefined;
    return (
      steps && wasRequestSent(notification) && !isNotified && ![...decisions, last].some((item) => item?.by === user.id)
    );
  });
  const by = approvers.find((user) => user.id === last?.by)?.name ?? last?.by ?? '';
  const at = status === 'expired' ? approvalRequest.expiresAt : (last?.at ?? now);
  const outcome = findFailedStep(steps?.report, steps?.seen) ? 'failed' : status;
  return { approvalRequest, now, content: { kind: 'ended', outcome, by, at }, recipients, notifications };
}

/** A used link proves delivery, even if a crash prevented the send from being recorded. */
const wasRequestSent = (notification: NotificationRecord | undefined): boolean =>
  notification !== undefined &&
  [notification.requestSentAt, notification.failedAt, notification.usedAt].some((at) => at !== undefined);

/** Lists a request's approvals and rejections, oldest first. */
async function listDecisions(store: Store, { tenant, incident, id }: AnyRequest): Promise<Decision[]> {
  const decisions = await loadItems(store, schemas.decision, incidentPartition(tenant, incident), prefixes.decision);
  return decisions
    .map(({ value }) => value)
    .filter(({ approvalRequest: approvalId, verdict }) => approvalId === id && verdict !== 'need_more_info')
    .toSorted((a, b) => (a.at < b.at ? -1 : 1));
}

/** Loads the record of what each approver was sent about a request. */
export async function loadNotifications(
  store: Store,
  { tenant, incident, id }: AnyRequest,
): Promise<NotificationRecord[]> {
  const pk = incidentPartition(tenant, incident);
  return (await loadItems(store, schemas.notification, pk, prefixes.notification(id))).map(({ value }) => value);
}
