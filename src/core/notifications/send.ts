import { MendgateError } from '../../contracts/common/errors.ts';
import type { AnyRequest } from '../../shared/remediation/request.ts';
import { readLinkKey, signApprovalLink } from '../approvals/link.ts';
import {
  buildNotificationUpdate,
  deriveLinkNonce,
  getNotificationKey,
  recordNotification,
} from '../approvals/notification-records.ts';
import { loadApprovalWithHeader } from '../incidents/approval-details.ts';
import type { Ports } from '../platform/ports/ports.ts';
import { buildSystemEntry, commit } from '../platform/store/commit.ts';
import { deriveId } from '../platform/store/hash.ts';
import { keys } from '../platform/store/keys.ts';
import { loadItem } from '../platform/store/read.ts';
import { anyRequest, schemas } from '../platform/store/schemas.ts';
import { formatTopic, renderOutcomeEmail, renderRequestEmail } from './email.ts';
import { openEmailThread } from './email-thread.ts';
import type { PendingEmails, Recipient } from './recipients.ts';

/** The ports needed to send approval emails. */
export type EmailPorts = Pick<Ports, 'clock' | 'store' | 'settings' | 'secrets' | 'site' | 'email'>;

/**
 * Sends one approval email and records the result.
 *
 * @returns `outdated` without sending if the request's status has changed, or `off` if email is not configured.
 * @throws MendgateError `Unavailable` or `Throttled` if the send can be retried.
 */
export async function sendApprovalEmail(
  ports: EmailPorts,
  pending: PendingEmails,
  user: Recipient,
): Promise<'sent' | 'refused' | 'off' | 'outdated'> {
  const { store } = ports;
  const { approvalRequest, now, content } = pending;
  const { tenant, incident } = approvalRequest;
  const current = await loadItem(store, anyRequest, keys.approvalRequest(tenant, incident, approvalRequest.id));
  if (current === undefined || isOutdated(pending, current.value, ports.clock.now())) return 'outdated';
  const { header, ...details } = await loadApprovalWithHeader(ports, approvalRequest);
  const thread = await openEmailThread(store, { tenant, id: incident }, formatTopic(header));
  const context = { incident: { id: incident }, header, topic: thread.topic, at: now };
  const email =
    content.kind === 'request'
      ? renderRequestEmail(context, details, await buildDecisionUrl(ports, pending, user))
      : renderOutcomeEmail(context, details, content);
  const id = deriveId(approvalRequest.id, approvalRequest.planHash, user.id, content.kind);
  const result = await ports.email.send({ to: user.email, ...email, id, thread: thread.id });
  if (result === 'off') return result;
  if (result === 'sent') {
    await recordNotification(
      store,
      approvalRequest,
      user.id,
      content.kind === 'request' ? { requestSentAt: now } : { outcomeSentAt: now },
    );
    return result;
  }
  await commit(store, { tenant, incident }, async () => {
    const existing = await loadItem(store, schemas.notification, getNotificationKey(approvalRequest, user.id));
    return {
      output: null,
      writes: [buildNotificationUpdate(approvalRequest, user.id, existing, { failedAt: now })],
      // Keep the email address out of the audit log.
      log: [
        buildSystemEntry('deliver-outbox', now, 'notification_failed', approvalRequest.id, {
          user: user.id,
          template: content.kind,
        }),
      ],
    };
  });
  return result;
}

const isOutdated = ({ content, approvalRequest }: PendingEmails, current: AnyRequest, now: string): boolean =>
  content.kind === 'ended'
    ? current.status !== approvalRequest.status
    : (current.status !== 'pending' && current.status !== 'info_needed') || current.expiresAt <= now;

/** Builds the decision page URL. The signed link is in the fragment, which browsers do not send to servers. */
async function buildDecisionUrl(
  { secrets, site }: EmailPorts,
  { approvalRequest }: PendingEmails,
  user: Recipient,
): Promise<string> {
  const { url } = site.getConfig();
  if (url === undefined)
    throw new MendgateError(
      'Unavailable',
      "the server's public URL is not configured",
      'Set it with `mendgate start --url URL`.',
    );
  const key = await readLinkKey(secrets);
  const { tenant, incident, planHash, expiresAt } = approvalRequest;
  const nonce = deriveLinkNonce(approvalRequest, user.id);
  const link = { tenant, incident, approvalRequest: approvalRequest.id, approver: user.id, planHash, expiresAt, nonce };
  return `${url.replace(/\/$/, '')}/decide#${signApprovalLink(link, key)}`;
}
