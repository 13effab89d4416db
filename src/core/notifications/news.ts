// A notification can wait in a queue for hours, so what it says, and whether it is sent, depends on the present state.

import type { Notification } from '../../contracts/channels/delivery.ts';
import { type Instant, secondsBetween } from '../../contracts/common/time.ts';
import { hasEnded } from '../../contracts/incidents/lifecycle.ts';
import { formatDuration } from '../../views/common/time.ts';
import { describeNews } from '../../views/incidents/news.ts';
import { isOpen } from '../approvals/requests.ts';
import type { Announcement } from '../platform/store/outbox.ts';
import type { IncidentSnapshot } from './channels/message.ts';

type Notice = Pick<Notification | Announcement, 'event' | 'approvalRequest' | 'pullRequest' | 'news'>;

/** Whether a notification repeats that an incident waits for a user. */
export const isReminder = ({ event }: Notice): boolean => event === 'reminder' || event === 'approval_escalated';

/** Whether a notification asks for something that is no longer needed. Another one reports the result. */
export function isObsolete(notice: Notice, { incident, requests, waits, temporaryChanges }: IncidentSnapshot): boolean {
  const { event, approvalRequest, pullRequest, news } = notice;
  if (news?.type === 'temporary_change') return !temporaryChanges.some(({ id, end }) => id === news.change && !end);
  const request = requests.find(({ id }) => id === approvalRequest);
  if (isReminder(notice)) return request ? !isOpen(request) : waits.length === 0;
  if (event === 'approval_requested') return request?.status === 'superseded' || request?.status === 'withdrawn';
  if (event === 'review') return incident.review === undefined;
  // A final step can fail after its incident has ended, and then still needs a user.
  const needsOpenIncident = event === 'escalated' || (event === 'action_required' && pullRequest !== undefined);
  return needsOpenIncident && hasEnded(incident.status);
}

/** Words the news of a notification, or says what the request of a reminder still needs. It can be empty. */
export function describeUpdate(notice: Notice, snapshot: IncidentSnapshot, now: Instant): string {
  if (notice.news) return describeNews(notice.news, snapshot) ?? '';
  const request = snapshot.requests.find(({ id }) => id === notice.approvalRequest);
  if (!isReminder(notice) || request === undefined || !isOpen(request)) return '';
  const votes =
    request.kind === 'user_steps'
      ? 'not been run'
      : `${request.approvals.length} of ${request.requiredApprovals} approvals`;
  const remaining = formatDuration(Math.max(0, secondsBetween(now, request.expiresAt)));
  return `The fix has ${votes}, and request ${request.code} expires in ${remaining}.`;
}
