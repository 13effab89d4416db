// Measures the slow and the rejected requests of a released AWS resource. CloudWatch counts neither as an error.

import * as z from 'zod';
import type { Datapoints } from '../../../../../contracts/aws/evidence.ts';
import { findResourceType } from '../../../../../contracts/aws/resource-types/registry.ts';
import type { Indicator, Measurement } from '../../../../../contracts/remediation/verification.ts';
import { formatAwsRef } from '../../../../../views/aws/resources.ts';
import type { AwsView } from '../../../../evidence/aws/view.ts';
import { getUpperMedian } from '../../../../platform/common/median.ts';
import {
  excuseSlowStart,
  getSlowMilliseconds,
  measureRequests,
  type Norm,
  type RequestCount,
  usualQuantile,
} from '../../slots.ts';
import { isConclusive } from '../../timeline.ts';
import { measureRejections } from '../rejections.ts';
import { type Round, toElapsed } from '../round.ts';

/** Fewer minutes do not show how long an answer usually takes. */
const minTimedMinutes = 3;

/** When a minute of a resource is slow. */
export const Slowness = z.object({
  /** A median answer that takes longer is slow. */
  milliseconds: z.number(),
  /** Set if it has slow phases anyway, such as for batches. They show neither that a release works nor that it fails. */
  isCommon: z.boolean(),
});
type Slowness = z.infer<typeof Slowness>;

/** Returns the datapoints of a resource's metric, by the start of their minute on the timeline. */
const getByMinute = (round: Round, points: Datapoints = [], scale = 1): Map<number, number> =>
  new Map(points.map(({ at, value }) => [toElapsed(round, at), scale * value]));

function getMedianMilliseconds(round: Round, { ref, metrics }: AwsView): Map<number, number> {
  const { signals, releaseSignals } = findResourceType(ref.kind) ?? {};
  const isInSeconds = signals?.[releaseSignals?.medianTime?.metric ?? '']?.unit === 's';
  return getByMinute(round, metrics.medianTime, isInSeconds ? 1000 : 1);
}

/** Finds what is slow, from the minutes before a time. The median is read only for a release. */
export function findSlowness(round: Round, view: AwsView, until: number): Slowness | undefined {
  const usual = [...getMedianMilliseconds(round, view)].flatMap(([from, value]) => (from < until ? value : []));
  if (usual.length < minTimedMinutes) return undefined;
  const milliseconds = getSlowMilliseconds(getUpperMedian(usual) ?? 0);
  const slowShare = usual.filter((value) => value > milliseconds).length / usual.length;
  return { milliseconds, isCommon: slowShare > 1 - usualQuantile };
}

/** Measures the minutes before or after a release. If the median answer is slow, half of the requests count as failures. */
export function measureTimedMinutes(
  round: Round,
  view: AwsView | undefined,
  counts: readonly RequestCount[],
  { slowness, ...norm }: Norm & { slowness?: Slowness | undefined },
): Measurement[] {
  const byErrors = measureRequests([], counts, norm);
  if (view === undefined || slowness === undefined) return byErrors;
  const medians = getMedianMilliseconds(round, view);
  const timed = counts.map((count) =>
    (medians.get(count.from) ?? 0) > slowness.milliseconds
      ? { ...count, failed: Math.max(count.failed, count.total / 2) }
      : count,
  );
  const measured = measureRequests([], timed, norm);
  if (counts.some(({ from }) => from < 0)) return measured;
  const effectAt = slowness.isCommon ? Infinity : (round.rollout.effectAt ?? 0);
  return excuseSlowStart(measured, byErrors, effectAt, formatAwsRef(view.ref));
}

/** Measures the rejections in the minutes that an indicator of requests has, if the resource's type counts any. */
export function readAwsRejections(round: Round, view: AwsView, requests: Indicator): Indicator[] {
  const { id, resource, stepSeconds, measurements } = requests;
  if (resource === undefined || view.metrics.rejections === undefined) return [];
  const rejected = getByMinute(round, view.metrics.rejections);
  const counts = measurements
    .filter(isConclusive)
    .map(({ from, to, total = 0 }) => ({ from, to, total, failed: Math.min(total, rejected.get(from) ?? 0) }));
  return measureRejections(round, { id, resource, stepSeconds }, counts);
}
