import type { Freeze, Hold, Policy, PolicyCondition } from '../../contracts/remediation/policy.ts';
import { formatUtcMinute, formatWeekly } from '../common/time.ts';

/** Says when a freeze applies, for example `until 2027-01-04 00:00 every Mon,Tue 20:00-07:00 UTC`. */
export function describeFreezeTimes({ start, end, weekly, timeZone }: Freeze): string {
  const bounds = [start && `from ${start.replace('T', ' ')}`, end && `until ${end.replace('T', ' ')}`];
  return [...bounds.filter(Boolean), weekly ? `every ${formatWeekly({ ...weekly, timeZone })}` : timeZone].join(' ');
}

/** Says what holds a plan. It completes "because". */
export function describeHold(hold: Hold): string {
  switch (hold.type) {
    case 'freeze':
      return `freeze "${hold.freeze.name}" is in effect (${describeFreezeTimes(hold.freeze)})`;
    case 'limit':
      return `limit "${hold.name}" (${hold.maxPerHour} per hour) is reached until ${formatUtcMinute(hold.until)}`;
    case 'window':
      return `no maintenance window is open until ${formatUtcMinute(hold.opensAt)}`;
  }
}

/** Lists a policy's conditions in the order in which they are evaluated. */
export const listConditions = ({ order, conditions }: Policy): PolicyCondition[] =>
  order.flatMap((id) => conditions.find((condition) => condition.id === id) ?? []);
