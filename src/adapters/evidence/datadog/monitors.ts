import * as z from 'zod';
import type { Alert } from '../../../contracts/alerts/alert.ts';
import type { AlertSamples } from '../../../contracts/alerts/coverage.ts';
import { type AlertRule, Threshold } from '../../../contracts/alerts/query.ts';
import { MendgateError } from '../../../contracts/common/errors.ts';
import { measuresWork } from '../../../shared/alerts/work-metrics.ts';
import type { DatadogApi } from './api.ts';

const Monitor = z.object({
  query: z.string(),
  options: z.object({ thresholds: z.object({ warning: z.number().nullish() }).nullish() }).nullish(),
});

const MonitorList = z.array(
  z.object({
    id: z.number(),
    name: z.string().nullish(),
    query: z.string(),
    tags: z.array(z.string()).nullish(),
    state: z.object({ groups: z.record(z.string(), z.unknown()).nullish() }).nullish(),
  }),
);

/** Returns a page of the monitors, each as the notification for its first group. */
export async function sampleMonitors(
  api: DatadogApi,
  { cursor = '0', limit }: { cursor: string | undefined; limit: number },
): Promise<AlertSamples> {
  const parameters = { page: cursor, page_size: String(limit), group_states: 'all' };
  const monitors = await api({ path: '/api/v1/monitor', parameters, scope: 'monitors_read', response: MonitorList });
  const payloads = monitors.map(({ id, name, query, tags, state }) => ({
    title: `[Triggered] ${name ?? id}`,
    alert_id: id,
    alert_query: query,
    alert_scope: Object.keys(state?.groups ?? {})[0],
    tags,
  }));
  return { source: 'datadog', payloads, cursor: monitors.length < limit ? undefined : String(Number(cursor) + 1) };
}

const maxQueryLength = 10_000;
/** Source: "Metric Alert Query" in the description of Datadog's CreateMonitor operation. */
const metricMonitor =
  /^(avg|sum|min|max|percentile)\(last_(\d{1,5})([mhdw])\):(.+?)([<>]=?|[=!]=) *(-?[\d.]+(?:[eE][+-]?\d+)?)$/s;
const unitSeconds: Record<string, number> = { m: 60, h: 3600, d: 86_400, w: 604_800 };
/** The threshold of these monitors does not apply to the values that the query returns. */
const algorithms = /\b(?:anomalies|forecast|outliers)\(/;

/**
 * Finds the rule of the monitor that sent an alert. The query in the notification is used if the monitor has been
 * deleted or may not be read.
 *
 * @returns Undefined for a monitor that does not compare a metric with a fixed threshold.
 */
export async function findAlertRule(api: DatadogApi, { source, labels }: Alert): Promise<AlertRule | undefined> {
  if (source !== 'datadog') return undefined;
  const stated = parseMonitor({ query: labels.query ?? '' });
  const fallback = stated && { ...stated, origin: 'alert' as const };
  const id = labels.monitor_id ?? '';
  if (!/^\d{1,19}$/.test(id)) return fallback && { ...fallback, labels };
  try {
    const rule = parseMonitor(await api({ path: `/api/v1/monitor/${id}`, scope: 'monitors_read', response: Monitor }));
    return rule && { ...rule, origin: 'source', labels };
  } catch (error) {
    if (!(error instanceof MendgateError)) throw error;
    if (fallback && (error.code === 'NotFound' || error.code === 'Forbidden')) return { ...fallback, labels };
    if (error.code !== 'NotFound') throw error;
    throw new MendgateError(
      'Unprocessable',
      `monitor ${id} was not found`,
      "Check that the source's keys belong to the organization that sent the alert.",
    );
  }
}

function parseMonitor({
  query: text,
  options,
}: z.infer<typeof Monitor>): Omit<AlertRule, 'origin' | 'labels'> | undefined {
  const match = text.length > maxQueryLength ? null : metricMonitor.exec(text.trim());
  const [, aggregation = '', count, unit = '', expression, operator, critical] = match ?? [];
  // The monitor also alerts at its warning threshold, so it has not recovered before that is met.
  const threshold = Threshold.safeParse({ operator, value: options?.thresholds?.warning ?? Number(critical) }).data;
  if (expression === undefined || threshold === undefined || algorithms.test(expression)) return undefined;
  // Datadog sums counts over the window before it divides them. The mean of the ratios is near that, and their sum is not.
  const isRatioOfCounts = /\.as_count\(\)[\s)]*\/[\s(]*[a-z]/i.test(expression);
  const isAverage = aggregation === 'percentile' || (aggregation === 'sum' && isRatioOfCounts);
  // Each metric is followed by its scope, as in `sum:trace.http.request.errors{env:prod}`.
  const metrics = expression.split('{').flatMap((part) => /:([\w.]{1,200})$/.exec(part)?.[1] ?? []);
  return {
    measures: [{ query: expression.trim(), threshold }],
    ...(measuresWork(metrics.map((name) => ({ name }))) && { isWork: true }),
    windowSeconds: Number(count) * (unitSeconds[unit] ?? 0),
    aggregate: isAverage ? 'avg' : (aggregation as AlertRule['aggregate']),
  };
}
