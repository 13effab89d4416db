import { MendgateError } from '../../contracts/common/errors.ts';
import { addSeconds, type Instant, secondsBetween } from '../../contracts/common/time.ts';
import type { WorkflowSettings } from '../../contracts/config/settings.ts';
import type { FollowUp } from '../../contracts/remediation/timing.ts';
import { type AnyRequest, toBallot } from '../../shared/remediation/request.ts';
import { formatDuration } from '../../views/common/time.ts';
import type { Store } from '../platform/ports/storage.ts';
import { buildSystemEntry, type ChangeSet } from '../platform/store/commit.ts';
import { keys } from '../platform/store/keys.ts';
import { queueAnnouncement } from '../platform/store/outbox.ts';
import { loadItem } from '../platform/store/read.ts';
import { anyRequest, type Stored, schemas, updateItem } from '../platform/store/schemas.ts';
import { canApprove } from './approvers.ts';
import { requeueApprovalEmails } from './outbox.ts';

type Deadlines = Pick<AnyRequest, 'expiresAt' | 'followUps'>;

/** Added to the last wait, so that the request has always expired when the task times out. */
const expiryMarginSeconds = 60;

/** Computes the reminders, escalations and expiry of a request that opens now. Each escalation level adds its timeout. */
export function planDeadlines(workflow: WorkflowSettings, timeoutSeconds: number, now: Instant): Deadlines {
  const { reminderSeconds = [], escalation = [] } = workflow;
  const reminders = [...new Set(reminderSeconds)].sort((a, b) => a - b);
  const followUps: FollowUp[] = [];
  let start = now;
  for (const level of [{ timeoutSeconds }, ...escalation]) {
    if ('users' in level) followUps.push({ at: start, escalateTo: { users: level.users, channels: level.channels } });
    for (const seconds of reminders)
      if (seconds < level.timeoutSeconds) followUps.push({ at: addSeconds(start, seconds) });
    start = addSeconds(start, level.timeoutSeconds);
  }
  return { expiresAt: start, followUps };
}

/** @throws MendgateError `InvalidInput` if the escalation chain names a user who cannot approve, or an unknown channel. */
export async function assertEscalationChain(
  store: Store,
  tenant: string,
  { escalation = [] }: WorkflowSettings,
): Promise<void> {
  for (const id of escalation.flatMap(({ users }) => users)) {
    const user = await loadItem(store, schemas.user, keys.user(tenant, id));
    if (user === undefined || !canApprove(user.value))
      throw new MendgateError(
        'InvalidInput',
        `escalation: ${id} is not an approver or owner`,
        'Find user IDs with `mendgate access users list`.',
      );
  }
  for (const name of escalation.flatMap(({ channels }) => channels))
    if ((await store.get(keys.channel(tenant, name))) === undefined)
      throw new MendgateError(
        'InvalidInput',
        `escalation: there is no channel ${name}`,
        'Find channel names with `mendgate integrations list channel`.',
      );
}

/** Returns how long the workflow waits for a callback before it reads the request again. */
export function getWaitSeconds({ expiresAt, followUps = [] }: Deadlines, now: Instant): number {
  const wakeAt = followUps.find(({ at }) => at > now)?.at ?? addSeconds(expiresAt, expiryMarginSeconds);
  return Math.ceil(secondsBetween(now, wakeAt));
}

const minWatchSeconds = 5;

/**
 * Returns the seconds until Mendgate looks again at the targets of a user's steps: one second for each minute since the remediation was
 * opened. That keeps all its waits together within the Step Functions limit of 25,000 history events.
 */
export const getWatchDelay = (since: Instant, now: Instant): number =>
  Math.max(minWatchSeconds, Math.ceil(secondsBetween(since, now) / 60));

/** Leaves out the approvers whose escalation level has not been reached, unless the rest cannot meet the quorum. */
export function selectAskedApprovers<T extends { id: string }>(request: AnyRequest, approvers: readonly T[]): T[] {
  const later = request.followUps?.flatMap(({ escalateTo }) => escalateTo?.users ?? []) ?? [];
  const asked = approvers.filter(({ id }) => !later.includes(id));
  return asked.length >= toBallot(request).requiredApprovals ? asked : [...approvers];
}

/** Builds the notifications for an open request's due follow-ups. After downtime, all that are due become one message. */
export async function buildFollowUps(
  store: Store,
  stored: Stored<AnyRequest>,
  { title, now }: { title: string; now: Instant },
): Promise<Omit<ChangeSet<null>, 'output'>> {
  const request = stored.value;
  const { tenant, incident, id, expiresAt, followUps = [], escalationLevel = 0 } = request;
  const due = followUps.filter(({ at }) => at <= now);
  if (due.length === 0) return {};
  const levels = due.flatMap(({ escalateTo }) => escalateTo ?? []);
  const channels = [...new Set(levels.flatMap((level) => level.channels))];
  const isEscalation = levels.length > 0;
  const next: AnyRequest = {
    ...request,
    followUps: followUps.slice(due.length),
    ...(isEscalation && { escalationLevel: escalationLevel + levels.length }),
  };
  const votes =
    request.kind === 'user_steps'
      ? 'not been run'
      : `${request.approvals.length} of ${request.requiredApprovals} approvals`;
  const message = `"${title}" has ${votes}, and request ${request.code} expires in ${formatDuration(secondsBetween(now, expiresAt))}`;
  const writes = [
    updateItem(anyRequest, stored, next),
    queueAnnouncement({ tenant, id: incident }, id, {
      at: now,
      event: isEscalation ? 'approval_escalated' : 'reminder',
      audience: 'approvers',
      approvalRequest: id,
      ...(channels.length > 0 && { channels }),
    }),
  ];
  if (!isEscalation)
    return { writes, log: [buildSystemEntry('read-decision', now, 'approval_reminded', id, { message })] };
  return {
    writes: [...writes, await requeueApprovalEmails(store, request, now)],
    log: levels.map((target, index) =>
      buildSystemEntry('read-decision', now, 'approval_escalated', id, {
        level: escalationLevel + index + 1,
        ...target,
        message,
      }),
    ),
  };
}
