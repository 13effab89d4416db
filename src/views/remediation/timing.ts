import type { FollowUp, Schedule } from '../../contracts/remediation/timing.ts';
import { formatUtcMinute } from '../common/time.ts';

/** Formats a schedule as "between ... and ...". */
export const formatSchedule = ({ runAt, runBefore }: Schedule): string =>
  `between ${formatUtcMinute(runAt)} and ${formatUtcMinute(runBefore)}`;

/** Returns sentences that tell an approver who is asked next. */
export function describeTiming(request: {
  followUps?: FollowUp[] | undefined;
  escalationLevel?: number | undefined;
}): string[] {
  const { followUps, escalationLevel } = request;
  const next = followUps?.find(({ escalateTo }) => escalateTo);
  const { users = [], channels = [] } = next?.escalateTo ?? {};
  const names = [...users, ...channels].join(', ');
  return [
    ...(escalationLevel ? [`The request is overdue and was escalated to level ${escalationLevel}.`] : []),
    ...(next ? [`Without a decision by ${formatUtcMinute(next.at)}, it escalates to ${names}.`] : []),
  ];
}
