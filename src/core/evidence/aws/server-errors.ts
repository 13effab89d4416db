import { addSeconds, type Instant } from '../../../contracts/common/time.ts';
import { sum } from './metrics.ts';
import type { AwsView } from './view.ts';

const windowMinutes = 5;

/**
 * Measures the 5xx responses of a target group's targets, if there are clearly more than usual. CloudWatch publishes no
 * datapoint for a minute without any.
 *
 * @returns Their recent number per minute, and the minute in which they began.
 */
export function findServerErrors({ metrics, at }: AwsView): { perMinute: number; since: Instant } | undefined {
  const errors = metrics.HTTPCode_Target_5XX_Count ?? [];
  const byTime = new Map(errors.map((point) => [point.at, point.value]));
  const counts = (metrics.RequestCount ?? []).map((point) => byTime.get(point.at) ?? 0).sort((a, b) => a - b);
  // The lower quartile is usual even if the errors have lasted for most of the period.
  const threshold = 2 * (counts[Math.floor(counts.length / 4)] ?? 0);
  const high = errors.filter(({ value }) => value > threshold);
  const recent = high.filter((point) => point.at >= addSeconds(at, -60 * (windowMinutes + 1)));
  const first = high.findLast(
    (point, index) => (high[index - 1]?.at ?? '') < addSeconds(point.at, -60 * windowMinutes),
  );
  return first && recent.length > 0
    ? { perMinute: Math.ceil(sum(recent) / recent.length), since: first.at }
    : undefined;
}

/** Formats the result of {@link findServerErrors} as evidence. */
export const formatServerErrors = ({ perMinute, since }: { perMinute: number; since: Instant }): string =>
  `targets answer ${perMinute} requests a minute with 5xx, since ${since.slice(11, 16)}Z`;
