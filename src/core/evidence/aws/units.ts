// The units of CloudWatch metrics. `GetMetricData` returns none, so they come from the resource types and from alarms.

import type { AwsAlarm, AwsEvidence } from '../../../contracts/aws/evidence.ts';
import { findResourceType } from '../../../contracts/aws/resource-types/registry.ts';
import type { MetricUnit } from '../../../contracts/aws/resource-types/resource-type.ts';
import type { AwsRef } from '../../../contracts/aws/resources.ts';
import { formatAwsRef } from '../../../views/aws/resources.ts';
import { formatDuration } from '../../../views/common/time.ts';

/** Matches the name of a metric that is a percentage. */
export const percentageName = /Percent|Utilization|Pressure/;

/** The ways in which the name of a metric states its unit. */
const namedUnits: readonly [RegExp, MetricUnit][] = [
  [percentageName, '%'],
  [/%$/, '%'],
  [/Milliseconds$/, 'ms'],
  [/Seconds$/, 's'],
  [/Bytes.*PerSec/, 'bytes/s'],
  [/Bytes/, 'bytes'],
  [/IOPS$|PerSec(ond)?$/, '/s'],
];

/** Formats a number with up to four significant digits. */
export const formatNumber = (value: number): string => String(Number(value.toPrecision(4)));
const sizes = ['B', 'KiB', 'MiB', 'GiB', 'TiB'];

function formatSize(bytes: number): string {
  const power = sizes.findLastIndex((_, index) => index === 0 || Math.abs(bytes) >= 1024 ** index);
  return `${formatNumber(bytes / 1024 ** power)} ${sizes[power]}`;
}

/** A resource that has metrics, and the alarms that may state their units. */
export interface MetricOwner {
  ref: AwsRef;
  evidence: Pick<AwsEvidence, 'subject' | 'alarms'>;
}

/** Other resources can have a metric of the same name as that of an alarm. */
function findAlarmUnit({ ref, evidence: { subject, alarms } }: MetricOwner, key: string): string | undefined {
  if (formatAwsRef(ref) !== formatAwsRef(subject)) return undefined;
  const isOfKey = (name: string) => key === name || key.startsWith(`${name} (`);
  return alarms.find(({ unit, metricNames }) => unit !== undefined && metricNames.every(isOfKey))?.unit;
}

function findUnit(owner: MetricOwner, key: string): string | undefined {
  // The key of a percentile, a part or a version begins with the name of its metric.
  const [name = key] = key.split(' ');
  const { signals, otherUnits = [] } = findResourceType(owner.ref.kind) ?? {};
  const signal = signals?.[name];
  if (signal?.unit !== undefined) return signal.unit;
  if (signal?.statistic === 'Sum') return '/min';
  return findAlarmUnit(owner, key) ?? [...namedUnits, ...otherUnits].find(([pattern]) => pattern.test(name))?.[1];
}

/**
 * Formats the value of a metric for one minute, with its unit if that is known.
 *
 * @param key - The key of the metric in the evidence.
 */
export function formatMetricValue(owner: MetricOwner, key: string, value: number): string {
  const unit = findUnit(owner, key);
  switch (unit) {
    case undefined:
    case 'count':
      return formatNumber(value);
    case 'bytes':
      return formatSize(value);
    case 'MiB':
      return formatSize(value * 2 ** 20);
    case 'bytes/s':
      return `${formatSize(value)}/s`;
    case 'capacity-units':
      return `${formatNumber(value / 60)}/s`;
    case '/min':
    case '/s':
      return `${formatNumber(value)}${unit}`;
    default:
      return `${formatNumber(value)} ${unit}`;
  }
}

/** Returns the unit of an alarm's series, if the alarm or the type of its resource states one. */
export function findSeriesUnit(evidence: MetricOwner['evidence'], alarm: AwsAlarm): string | undefined {
  const { unit, condition, metric, sources: [{ name = '', statistic = '' } = {}] = [] } = alarm;
  // The condition of an expression begins with that expression, which need not have the unit of its metrics.
  if (unit !== undefined || !metric || !condition.startsWith(`${name} `)) return unit;
  if (statistic === 'Sum' || statistic === 'SampleCount') return `per ${formatDuration(metric.periodSeconds)}`;
  const known = findUnit({ ref: evidence.subject as AwsRef, evidence }, name);
  // These are the units of a sum, and not of its samples.
  return known === 'count' || known === '/min' || known === 'capacity-units' ? undefined : known;
}
