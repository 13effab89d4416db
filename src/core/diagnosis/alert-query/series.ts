// Which series belong to an alert, and when they violate its rule.

import {
  type AlertQueryResult,
  type AlertRule,
  type AlertSeries,
  isViolation,
  type Threshold,
} from '../../../contracts/alerts/query.ts';
import { type Instant, toInstant, toMillis } from '../../../contracts/common/time.ts';
import { inferWorkloadName } from '../../alerts/workload-names.ts';
import { getUpperMedian } from '../../platform/common/median.ts';

type Labels = AlertSeries['labels'];

const podLabels = ['pod', 'pod_name', 'kubernetes_pod_name', 'exported_pod', 'k8s_pod_name', '@resource.k8s.pod.name'];
/** The labels that differ between a pod and its replacement. */
const podInstanceLabel =
  /^(?:instance|node|host|uid|id|name|pod_ip|container_id|(?:kube_)?(?:node|replica_?set)|image\w*|\w*(?:hash|version|revision))$/;

/** CloudWatch adds up to 150 attributes of a pod and its node. A replacement is sure to keep only these names. */
const podAttribute = /^@(?:resource|instrumentation)\.(?!k8s\.(?:cluster|namespace|container)\.name$)/;

/** Whether a series has no other value for any of the alert's labels. A pod also stands for its replacements. */
export function isAlertSeries(series: Labels, alert: Labels): boolean {
  const hasPod = podLabels.some((name) => name in series && name in alert);
  return Object.entries(series).every(([name, value]) => {
    const wanted = Object.hasOwn(alert, name) ? alert[name] : undefined;
    if (wanted === undefined || wanted === value) return true;
    return podLabels.includes(name)
      ? getPodGroup(value) === getPodGroup(wanted)
      : hasPod && (podInstanceLabel.test(name) || podAttribute.test(name));
  });
}

/** The pod of a StatefulSet keeps its name. */
const getPodGroup = (pod: string): string => (/-\d{1,4}$/.test(pod) ? pod : (inferWorkloadName(pod) ?? pod));

/** Returns the samples of all series that violate the threshold, oldest first. */
export const listViolations = (series: readonly AlertSeries[], threshold: Threshold | undefined) =>
  series
    .flatMap(({ values }) => values.filter(([, value]) => threshold && isViolation(value, threshold)))
    .sort(([a], [b]) => a - b);

/** Returns the distinct times of all samples, oldest first. */
export const listTimes = (series: readonly AlertSeries[]): number[] =>
  [...new Set(series.flatMap(({ values }) => values.map(([time]) => time)))].sort((a, b) => a - b);

/** Returns the shortest time between two samples, or undefined if there are fewer than two. */
export function getSpacing(series: readonly AlertSeries[]): number | undefined {
  const times = listTimes(series);
  return times.length < 2 ? undefined : Math.min(...times.slice(1).map((time, index) => time - (times[index] ?? 0)));
}

const sum = (values: number[]) => values.reduce((total, value) => total + value, 0);
const aggregates: Record<NonNullable<AlertRule['aggregate']>, (values: number[]) => number> = {
  sum,
  avg: (values) => sum(values) / values.length,
  min: (values) => Math.min(...values),
  max: (values) => Math.max(...values),
};

/** Replaces each sample with the aggregate of the window that ends with it. */
export function aggregateSeries(
  { labels, values }: AlertSeries,
  aggregate: keyof typeof aggregates,
  windowSeconds: number,
): AlertSeries {
  let start = 0;
  return {
    labels,
    values: values.map(([time], index) => {
      while (start < index && (values[start]?.[0] ?? time) <= time - windowSeconds) start += 1;
      return [time, aggregates[aggregate](values.slice(start, index + 1).map(([, value]) => value))];
    }),
  };
}

/**
 * Finds the uninterrupted period of violations that is nearest to the start of an alert.
 *
 * @param times - The times of the violations in epoch seconds, oldest first.
 * @param maxGapSeconds - A shorter pause does not end a period.
 */
export function findViolationPeriod(times: readonly number[], alertStart: number, maxGapSeconds: number) {
  const periods: { from: number; to: number }[] = [];
  for (const time of times) {
    const last = periods.at(-1);
    if (last !== undefined && time - last.to <= maxGapSeconds) last.to = time;
    else periods.push({ from: time, to: time });
  }
  const getDistance = ({ from, to }: (typeof periods)[number]) => Math.max(0, from - alertStart, alertStart - to);
  return periods.sort((a, b) => getDistance(a) - getDistance(b))[0];
}

/** A value that has moved less than this share of the way to its threshold is normal. */
const normalShare = 0.1;
/** A sample can be one scrape old. Source: Prometheus's advice that a range covers at least four scrapes. */
const scrapesPerWindow = 4;

/**
 * Returns a time at which an alert's signal was still normal, just before it failed. Undefined if the result does not
 * show that, or if the value drifted to its threshold, because the cause of a drift can be much older.
 */
export function findLastHealthyTime({ rule, series, violation }: AlertQueryResult): Instant | undefined {
  const { measures, windowSeconds, isObjectStatus } = rule;
  const threshold = measures[0]?.threshold;
  if (!violation || violation.beganEarlier || !threshold || windowSeconds === 0 || isObjectStatus) return undefined;
  const from = toMillis(violation.from) / 1000;
  const values = series[0]?.values ?? [];
  const earlier = values.filter(([time]) => time < from);
  const usual = getUpperMedian(earlier.map(([, value]) => value)) ?? threshold.value;
  const getChange = (value: number) => (value === usual ? 0 : (value - usual) / (threshold.value - usual));
  const index = earlier.findLastIndex(([, value]) => getChange(value) < normalShare);
  const [[normalAt] = [], [nextAt = 0, next = usual] = []] = [values[index], values[index + 1]];
  if (normalAt === undefined || from - normalAt > windowSeconds + (getSpacing(series) ?? 0)) return undefined;
  // An average reaches its new level within one window, so the next sample tells how long ago the failure began.
  const progress = getChange(next) / Math.max(...values.slice(index + 1).map(([, value]) => getChange(value)));
  const time = Math.max(normalAt, nextAt - windowSeconds * (progress || 1));
  return toInstant(1000 * (time - windowSeconds / scrapesPerWindow));
}

/**
 * Returns when an alert's signal jumped to its present level, if it had lingered at a small share of that level since
 * its violation began. The earlier part was then another failure, such as the few requests that a rollout loses.
 */
export function findLaterJump({ rule, series, violation }: AlertQueryResult): Instant | undefined {
  if (!violation || violation.beganEarlier || rule.isObjectStatus) return undefined;
  const from = toMillis(violation.from) / 1000;
  const { earlier = [], later = [] } = Object.groupBy(series[0]?.values ?? [], ([time]) =>
    time < from ? 'earlier' : 'later',
  );
  const [usual, present] = [getUpperMedian(earlier.map(([, value]) => value)), later.at(-1)?.[1]];
  if (usual === undefined || present === undefined || present === usual) return undefined;
  const shares = later.map(([time, value]) => ({ time, share: (value - usual) / (present - usual) }));
  const [jump, half] = [normalShare, 0.5].map((least) => shares.find(({ share }) => share >= least)?.time);
  if (jump === undefined || half === undefined) return undefined;
  // A backlog grows steadily, so it needs longer from a tenth to a half than it needed to reach that tenth.
  const lingered = jump - from;
  return lingered >= minLingerSeconds && half - jump < lingered && half - jump <= rule.windowSeconds
    ? toInstant(1000 * jump)
    : undefined;
}

/** The first requests of a failure can precede the others by this long. */
const minLingerSeconds = 30;
