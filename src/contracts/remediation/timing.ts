import * as z from 'zod';
import { formatUtcMinute, Instant } from '../common/time.ts';

/** The period in which an approved plan may start. */
export const Schedule = z.strictObject({ runAt: Instant, runBefore: Instant });
export type Schedule = z.infer<typeof Schedule>;

const Names = z.array(z.string().min(1).max(256)).max(20);

/** The user IDs and channel names that one level of the escalation chain notifies. */
export const EscalationTarget = z.strictObject({
  /** The IDs of the users to notify. */
  users: Names.default([]),
  /** The names of the channels to notify. */
  channels: Names.default([]),
});

/** A reminder about an open approval request or, with `escalateTo`, its escalation. */
export const FollowUp = z.strictObject({ at: Instant, escalateTo: EscalationTarget.optional() });
export type FollowUp = z.infer<typeof FollowUp>;

/** Formats a schedule as "between ... and ...". */
export const formatSchedule = ({ runAt, runBefore }: Schedule): string =>
  `between ${formatUtcMinute(runAt)} and ${formatUtcMinute(runBefore)}`;

/** Returns sentences that tell an approver when the plan starts and who is asked next. */
export function describeTiming(request: {
  schedule?: Schedule | undefined;
  followUps?: FollowUp[] | undefined;
  escalationLevel?: number | undefined;
}): string[] {
  const { schedule, followUps, escalationLevel } = request;
  const next = followUps?.find(({ escalateTo }) => escalateTo);
  const { users = [], channels = [] } = next?.escalateTo ?? {};
  const names = [...users, ...channels].join(', ');
  return [
    ...(schedule ? [`An approver scheduled it to start ${formatSchedule(schedule)}.`] : []),
    ...(escalationLevel ? [`The request is overdue and was escalated to level ${escalationLevel}.`] : []),
    ...(next ? [`Without a decision by ${formatUtcMinute(next.at)}, it escalates to ${names}.`] : []),
  ];
}
