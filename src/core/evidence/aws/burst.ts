// The reserves with which a resource exceeds its baseline. AWS holds it at the baseline once they are used up.

import { type AwsView, isViewOf } from './view.ts';

/** What it means that a reserve is empty. */
interface BurstReserve {
  /** Follows the name of the resource in the title of a finding. */
  summary: string;
  advice: string;
}

const cpuCredits = 'CPUCreditBalance';

/** Source: "Burstable performance instances" in the EC2 User Guide, and the metrics of EBS, RDS and EFS. */
const reserves: readonly [metric: RegExp, summary: string, remedy: string][] = [
  [/^CPUCreditBalance$/, 'has no CPU credits left, and is held at its baseline', 'a larger instance type'],
  [/^BurstBalance$/, 'has no BurstBalance left, and is held at its baseline IOPS', 'gp3 storage, or a larger volume'],
  [/^EBS(?:IO|Byte)Balance%$/, 'has no EBS credits left, and is held at its baseline', 'a larger instance type'],
  [/^BurstCreditBalance$/, 'has no burst credits left, and is held at its baseline', 'elastic throughput'],
];

/** Describes the reserve that a metric measures, if it is one for bursts. */
export function findBurstReserve(view: AwsView, metric: string): BurstReserve | undefined {
  const [, summary, remedy] = reserves.find(([pattern]) => pattern.test(metric)) ?? [];
  const option = metric === cpuCredits && isViewOf(view, 'instance') ? 'unlimited CPU credits or ' : '';
  const advice = `Give ${view.ref.name} ${option}${remedy}, or reduce its load`;
  return summary === undefined ? undefined : { summary, advice };
}

/** Whether a resource goes on bursting with an empty reserve. RDS runs its T3 and T4g classes with unlimited credits. */
export function canBorrow(view: AwsView, metric: string): boolean {
  if (metric !== cpuCredits) return false;
  if (isViewOf(view, 'instance')) return view.state.cpuCredits === 'unlimited';
  return isViewOf(view, 'database') && !view.state.instanceClass.startsWith('db.t2.');
}
