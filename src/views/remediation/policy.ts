import type { Freeze, Policy, PolicyCondition } from '../../contracts/remediation/policy.ts';
import { formatWeekly } from '../common/time.ts';

/** Says when a freeze applies, for example `until 2027-01-04 00:00 every Mon,Tue 20:00-07:00 UTC`. */
export function describeFreezeTimes({ start, end, weekly, timeZone }: Freeze): string {
  const bounds = [start && `from ${start.replace('T', ' ')}`, end && `until ${end.replace('T', ' ')}`];
  return [...bounds.filter(Boolean), weekly ? `every ${formatWeekly({ ...weekly, timeZone })}` : timeZone].join(' ');
}

/** Lists a policy's conditions in the order in which they are evaluated. */
export const listConditions = ({ order, conditions }: Policy): PolicyCondition[] =>
  order.flatMap((id) => conditions.find((condition) => condition.id === id) ?? []);
