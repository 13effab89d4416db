import type { Alert } from '../../../contracts/alerts/alert.ts';
import type { AlertRule, AlertSeries, Measure } from '../../../contracts/alerts/query.ts';
import type { AwsAlarm, TimeRange } from '../../../contracts/aws/evidence.ts';
import { addSeconds, toMillis } from '../../../contracts/common/time.ts';
import { measuresWork } from '../../../shared/alerts/work-metrics.ts';
import type { EvidenceClient, EvidenceResult, SignalBudget } from '../../platform/ports/evidence-sources.ts';
import { aggregateSeries, getSpacing, isAlertSeries, listTimes, listViolations } from './series.ts';

/** One measure of an alert's rule over a period. */
export interface Reading extends EvidenceResult {
  measure: Measure;
  /** The alert's series. A sample has the time at which its period ends, which is in the future if it is incomplete. */
  series: AlertSeries[];
  /** The unit of all series, if their source states it. */
  unit?: string | undefined;
  /** The times at which the rule's whole condition was met. Undefined if it has only a threshold. */
  conditionTimes?: number[] | undefined;
  stepSeconds: number;
}

/** The source name of a result that is from a CloudWatch alarm. */
export const alarmSource = 'CloudWatch';

/** Lists the times at which the rule was violated, oldest first. */
export const listViolationTimes = ({ conditionTimes, series, measure }: Reading): number[] =>
  conditionTimes ?? [...new Set(listViolations(series, measure.threshold).map(([time]) => time))];

/** Runs a rule's measures and its condition. Returns one reading for each measure. */
export async function runRule(
  { queryMetrics }: Pick<Required<EvidenceClient>, 'queryMetrics'>,
  { measures, condition, labels, aggregate, windowSeconds }: AlertRule,
  request: { range: TimeRange; stepSeconds: number; maxWindowSeconds?: number | undefined; budget: SignalBudget },
): Promise<Reading[]> {
  const { from, to } = request.range;
  const range = { from: addSeconds(from, aggregate ? -windowSeconds : 0), to };
  const run = async (query: string) => {
    const result = await queryMetrics({ ...request, range, query, namespace: labels.namespace });
    return { ...result, series: result.series.filter((series) => isAlertSeries(series.labels, labels)) };
  };
  const [met, results] = await Promise.all([
    condition === undefined ? undefined : run(condition),
    Promise.all(measures.map(async (measure) => ({ measure, ...(await run(measure.query)) }))),
  ]);
  return results.map(({ series, truncated = met?.truncated, ...result }) => {
    const unit = series.every((item) => item.unit === series[0]?.unit) ? series[0]?.unit : undefined;
    const common = { ...result, unit, truncated, conditionTimes: met && listTimes(met.series) };
    if (aggregate === undefined) return { ...common, series, stepSeconds: request.stepSeconds };
    // Raw samples have the source's own interval, and the time at which it starts.
    const stepSeconds = Math.min(getSpacing(series) ?? request.stepSeconds, windowSeconds);
    const aggregated = series
      .map((item) => aggregateSeries(item, aggregate, windowSeconds))
      .map(({ labels, values }) => ({
        labels,
        values: values
          .map(([time, value]): [number, number] => [time + stepSeconds, value])
          .filter(([time]) => time * 1000 >= toMillis(from)),
      }));
    return { ...common, series: aggregated, stepSeconds };
  });
}

/** Converts a metric alarm. Undefined for other alarms, which have no history. */
export function interpretAlarm(
  { name, metric, history, unit, sources = [] }: AwsAlarm,
  { alarm }: Pick<Alert, 'alarm'>,
) {
  // The history is that of the query's first series, which may be another contributor's.
  if (metric === undefined || alarm?.contributor) return undefined;
  const { periodSeconds, evaluationPeriods, ...measure } = metric;
  const rule: AlertRule = {
    origin: 'source',
    measures: [measure],
    labels: {},
    ...(measuresWork(sources.map(({ namespace, name = '' }) => ({ namespace, name }))) && { isWork: true }),
    windowSeconds: periodSeconds,
    pendingSeconds: periodSeconds * evaluationPeriods,
  };
  const values = history.map(({ at, value }): [number, number] => [toMillis(at) / 1000 + periodSeconds, value]);
  const reading: Reading = {
    measure,
    series: values.length === 0 ? [] : [{ labels: {}, values }],
    unit,
    stepSeconds: periodSeconds,
    link: buildAlarmLink(name, alarm?.region ?? ''),
  };
  return { rule, reading };
}

function buildAlarmLink(name: string, region: string): string {
  const partitionHost = region.startsWith('cn-') ? 'amazonaws.cn' : 'amazonaws-us-gov.com';
  const host = /^(?:cn|us-gov)-/.test(region) ? partitionHost : 'aws.amazon.com';
  const [inRegion, alarm] = [region, name].map((text) => encodeURIComponent(text.toWellFormed()));
  return `https://console.${host}/cloudwatch/home?region=${inRegion}#alarmsV2:alarm/${alarm}`;
}
