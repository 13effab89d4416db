// Whether memory or a volume that ran out is filling again.

import { linearRegression } from 'simple-statistics';
import * as z from 'zod';
import { Resource } from '../../../../contracts/common/resource.ts';
import type { Container } from '../../../../contracts/kubernetes/core.ts';
import { parseQuantity, quantityToNumber } from '../../../../shared/kubernetes/quantity.ts';
import { formatResource } from '../../../../views/common/resource.ts';
import { formatDuration } from '../../../../views/common/time.ts';
import { formatBytes } from '../../../evidence/format.ts';
import type { Sample } from './round.ts';

/** Readings of a resource's usage as `[epoch seconds, value]`, oldest first. */
const UsageSamples = z.array(z.tuple([z.number(), z.number()]));
export type UsageSamples = z.infer<typeof UsageSamples>;

/** The memory of `object.container` ran out, or was growing. */
export const MemoryRisk = z.object({
  type: z.literal('memory'),
  object: Resource,
  bytes: z.number(),
  /** How long the container took to use `bytes`. */
  seconds: z.number(),
  /** The limits that earlier revisions had with the same image. */
  earlierLimits: z.array(z.number()),
  samples: UsageSamples,
});
export type MemoryRisk = z.infer<typeof MemoryRisk>;

/** A volume was full. */
export const VolumeRisk = z.object({ type: z.literal('full_volume'), object: Resource, samples: UsageSamples });
export type VolumeRisk = z.infer<typeof VolumeRisk>;

interface Timing {
  /** For how long the plan's objects have been healthy. */
  stableSeconds: number;
  /** The configured window. */
  windowSeconds: number;
}

const good: Sample = { is: 'good' };
const toBad = (message: string): Sample => ({ is: 'bad', message });
const toPending = (message: string): Sample => ({ is: 'pending', message });

/** A failure that took a while to appear must stay away for this many times as long. */
export const recurrenceFactor = 2;
const maxSamples = 60;
/** The largest share of the old limit that an application is assumed to use before it starts to leak. */
const maxBaseShare = 0.95;
/** A container that is killed this soon needs the memory to start, and a leak that fast shows within minutes. */
const startup = { seconds: 10, maxWaitSeconds: 120 };
/** Memory is growing if it would add this share of the old limit in the time that the failure took, or ten minutes. */
const memoryGrowth = { share: 0.1, minHorizonSeconds: 600 };
const maxMemorySpanSeconds = 1800;
/** The kubelet measures volumes once a minute, so their trend needs several windows. */
const volumeSpanWindows = 3;
const volumeHorizonSeconds = 86_400;
/** From this usage in percent, a volume counts as full. */
export const fullVolumePercent = 90;

/** Returns a container's memory limit in bytes, if it has one. */
export function getMemoryLimit(container: Container | undefined): number | undefined {
  const limit = parseQuantity(container?.resources?.limits?.memory);
  return limit === undefined ? undefined : quantityToNumber(limit);
}

/** Adds a reading if it is new, and drops those from before the stable period. Times are epoch seconds. */
export function addSample(samples: UsageSamples, since: number, time: number, value: number | undefined): UsageSamples {
  const kept = samples.filter(([at]) => at >= since);
  const thinned = kept.length < maxSamples ? kept : kept.filter((_, index) => index % 2 === 0);
  const isNew = value !== undefined && time >= since && kept.every(([at]) => at < time);
  return isNew ? [...thinned, [time, value]] : kept;
}

/** Returns the growth per second over the last `seconds`, and whether the samples cover that time. */
function measureTrend(samples: UsageSamples, seconds: number): { slope: number; isCovered: boolean } {
  const [end = 0] = samples.at(-1) ?? [];
  const start = samples.findLastIndex(([at]) => at <= end - seconds);
  const points = samples.slice(Math.max(0, start)).map(([at, value]) => [at - end, value]);
  return { slope: points.length < 2 ? 0 : linearRegression(points).m, isCovered: start >= 0 };
}

/**
 * Returns how long a leak could take to reach the new limit.
 *
 * A leak fills only the memory above the base usage, which is unknown. With twice the limit, it needs twice as long at a
 * base of zero, and 21 times as long at 95 %.
 */
function getRefillSeconds(risk: MemoryRisk, limit: number | undefined): number {
  const { bytes, seconds, earlierLimits } = risk;
  if (limit !== undefined && earlierLimits.includes(limit)) return recurrenceFactor * seconds;
  const headroom = ((limit ?? Number.POSITIVE_INFINITY) - bytes) / (bytes * (1 - maxBaseShare));
  const refill = Math.max(1, seconds) * Math.max(recurrenceFactor, 1 + headroom);
  return seconds <= startup.seconds ? Math.min(refill, startup.maxWaitSeconds) : refill;
}

/**
 * Memory has recovered once its samples are level, or once it has outlasted the slowest plausible leak.
 *
 * @param isReported - Whether a source measures the usage. Time alone then counts only after that has shown a trend.
 */
export function measureLeak(risk: MemoryRisk, limit: number | undefined, timing: Timing, isReported = false): Sample {
  const { object, bytes, seconds, samples } = risk;
  const name = formatResource(object);
  const span = Math.max(timing.windowSeconds, Math.min(seconds / 4, maxMemorySpanSeconds));
  // Using the later half leaves out the warm-up, and makes a pause in the growth less likely to pass.
  const { slope, isCovered } = measureTrend(samples, Math.max(span, timing.stableSeconds / 2));
  if (slope * Math.max(seconds, memoryGrowth.minHorizonSeconds) >= memoryGrowth.share * bytes)
    return toBad(`the memory of ${name} is still growing, by ${formatBytes(Math.round(slope * 60))} a minute`);
  const required = getRefillSeconds(risk, limit);
  const awaitsSamples = isReported && samples.length < 2;
  if (isCovered || (timing.stableSeconds >= required && !awaitsSamples)) return good;
  if (awaitsSamples || samples.length > 0)
    return toPending(`the memory of ${name} must stay level for ${formatDuration(span)}`);
  const wait = Number.isFinite(required)
    ? `a leak could take ${formatDuration(required)} to reach the limit`
    : 'it has no limit';
  return toPending(`there are no memory metrics for ${name}, and ${wait}`);
}

/** A volume has recovered if it has room, and will not be full again within a day. */
export function measureFilling({ object, samples }: VolumeRisk, timing: Timing): Sample {
  const name = formatResource(object);
  const [, percent] = samples.at(-1) ?? [];
  if (percent === undefined) return toPending(`the usage of ${name} has not been reported since the fix`);
  if (percent >= fullVolumePercent) return toBad(`${name} is still ${Math.round(percent)} % full`);
  // The drop from a resize or a cleanup would hide the growth after it.
  const drop = samples.findLastIndex(([, value], index) => value < (samples[index - 1]?.[1] ?? 0) - 5);
  const span = volumeSpanWindows * timing.windowSeconds;
  const { slope, isCovered } = measureTrend(samples.slice(Math.max(0, drop)), span);
  if (slope * volumeHorizonSeconds >= 100 - percent)
    return toBad(`${name} is still filling, and will be full in ${formatDuration((100 - percent) / slope)}`);
  return isCovered ? good : toPending(`the usage of ${name} must stay level for ${formatDuration(span)}`);
}
