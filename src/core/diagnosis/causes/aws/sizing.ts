import { median } from '../../../evidence/aws/metrics.ts';
import { type AwsView, getRecent } from '../../../evidence/aws/view.ts';
import type { FixContext, FixValues } from '../fix.ts';

const targetCpuPercent = 60;

/** Restores the usual size of the last hours, if it was larger. */
export function restoreSize(view: AwsView, metric: string, current: number): FixValues | undefined {
  const desired = Math.round(median(view.metrics[metric]?.filter(({ value }) => value > 0) ?? []) ?? 0);
  return desired > current
    ? { params: { desired }, source: 'history', reason: `The usual size in the last hours was ${desired}.` }
    : undefined;
}

/** Grows a group until the same load would use 60% of its CPU. */
export function sizeForCpu(view: AwsView, current: number, { guardrails }: FixContext): FixValues | undefined {
  const cpu = median(getRecent(view, 'CPUUtilization', 3));
  if (cpu === undefined || current === 0) return undefined;
  const desired = Math.ceil(current * Math.min(cpu / targetCpuPercent, guardrails.aws.maxGrowthFactor));
  const expected = Math.round((cpu * current) / desired);
  return {
    params: { desired },
    source: 'calculation',
    reason: `The same load would then use ${expected}% of the CPU instead of ${Math.round(cpu)}%.`,
  };
}
