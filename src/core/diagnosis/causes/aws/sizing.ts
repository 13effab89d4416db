import { z } from 'zod';
import { findAccepted } from '../../../../contracts/aws/resource-types/registry.ts';
import type { FieldPath } from '../../../../contracts/changes/change.ts';
import type { Guardrails } from '../../../../contracts/config/settings.ts';
import { findCeiling } from '../../../../shared/config/ceilings.ts';
import { parseQuantity } from '../../../../shared/kubernetes/quantity.ts';
import { formatFieldPath } from '../../../../views/changes/change.ts';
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

/** Returns the highest value that AWS accepts for a setting. */
export function getMaximum(kind: string, path: FieldPath): number {
  const accepted = findAccepted(kind, path);
  return (accepted && z.toJSONSchema(accepted).maximum) ?? Infinity;
}

/** Raises a limit that is reached. What is needed beyond it cannot be measured, so it grows as far as the guardrails allow. */
export function raiseLimit(
  { path, value: from }: { path: FieldPath; value: number },
  { analysis, guardrails }: FixContext,
): FixValues | undefined {
  const maximum = getMaximum(analysis.object.kind, path);
  const ceiling = getCeiling(path, guardrails);
  const value = Math.min(Math.ceil(from * guardrails.aws.maxGrowthFactor), maximum, ceiling);
  if (value <= from) return undefined;
  return {
    params: { edits: [{ path: formatFieldPath(path), value, from }] },
    source: 'calculation',
    reason: `The present limit of ${from} is used up. A higher one can cost more.`,
  };
}

/** Returns the highest value that the guardrails allow for a setting, in the setting's unit. */
function getCeiling(path: FieldPath, guardrails: Guardrails): number {
  const schema = ['spec', ...path.map((part) => (typeof part === 'string' ? part : '*'))].join('.');
  const { limit, unit = '' } = findCeiling(schema, guardrails) ?? {};
  return limit === undefined ? Infinity : Math.floor(Number(parseQuantity(limit)) / Number(parseQuantity(`1${unit}`)));
}
