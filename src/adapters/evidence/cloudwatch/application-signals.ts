import type { MetricSeries, TraceEdge } from '../../../contracts/diagnosis/signals.ts';
import type { Points } from '../../aws/metric-data.ts';
import { toRequestSeries } from '../request-metrics.ts';
import { type MetricSearch, searchMetrics } from './metric-data.ts';
import type { Session } from './session.ts';

/** A cluster, or one of its namespaces, at a time. */
interface Scope {
  cluster: string;
  namespace: string | undefined;
  end: Date;
}

/**
 * Every request has a sample of `Latency`. `Fault` counts server errors, and `Error`, which is not read, client errors.
 *
 * @see https://docs.aws.amazon.com/AmazonCloudWatch/latest/monitoring/AppSignals-MetricsCollected.html
 */
const measures = [
  { name: 'requests', metric: 'Latency', statistic: 'SampleCount' },
  { name: 'faults', metric: 'Fault', statistic: 'Sum' },
  { name: 'p90', metric: 'Latency', statistic: 'p90' },
] as const;
type Measured = Record<(typeof measures)[number]['name'], Points> & { labels: Record<string, string> };

const periodSeconds = 60;

/** Reads the measures of each service, or of each pair of services. The default `Environment` is `eks:CLUSTER/NAMESPACE`. */
async function measure(
  session: Session,
  { cluster, namespace, end }: Scope,
  dimensions: MetricSearch['labels'],
  window: { seconds: number; periodSeconds: number },
): Promise<Measured[]> {
  const prefix = `eks:${cluster}/`;
  const searches = measures.map((item) => ({
    ...item,
    schema: ['ApplicationSignals', 'Environment', ...Object.values(dimensions)].join(','),
    filter: namespace === undefined ? {} : { Environment: `${prefix}${namespace}` },
    labels: { environment: 'Environment', ...dimensions },
  }));
  // A count is too low in a period that has not ended.
  const completeEnd = new Date(end.getTime() - (end.getTime() % 60_000));
  const found = new Map<string, Measured>();
  for await (const { search, labels, values } of searchMetrics(session, searches, { end: completeEnd, ...window })) {
    const { environment = '', ...names } = labels;
    if (!environment.startsWith(prefix)) continue;
    const key = JSON.stringify(labels);
    const empty = { requests: [], faults: [], p90: [] };
    const earlier = found.get(key) ?? { labels: { namespace: environment.slice(prefix.length), ...names }, ...empty };
    found.set(key, { ...earlier, [search.name]: values });
  }
  // Missing faults would read as success.
  return [...found.values()].filter(({ faults }) => faults.length > 0);
}

/** Reads the request rate, success rate and latency of each service for two hours. */
export async function readServiceMetrics(session: Session, scope: Scope): Promise<MetricSeries[]> {
  const services = await measure(session, scope, { service: 'Service' }, { seconds: 7200, periodSeconds });
  if (services.length === 0)
    session.warnings.add(
      `Application Signals has no services in eks:${scope.cluster}/${scope.namespace ?? '*'}. Enable it for the workloads, and keep their default environment name.`,
    );
  const toRate = (counts: Points): Points => counts.map(([at, count]) => [at, count / periodSeconds]);
  return services.flatMap(({ labels, requests, faults, p90 }) =>
    toRequestSeries(labels, {
      requestsPerSecond: toRate(requests),
      errorsPerSecond: toRate(faults),
      p90Milliseconds: p90,
    }),
  );
}

/** Reads the calls of the last half hour, with the rate, errors and latency of the last five minutes that had any. */
export async function readServiceCalls(session: Session, scope: Scope): Promise<TraceEdge[]> {
  const window = { seconds: 1800, periodSeconds: 300 };
  const pairs = await measure(session, scope, { from: 'Service', to: 'RemoteService' }, window);
  return pairs.flatMap(({ labels: { from, to, namespace }, requests, faults, p90 }): TraceEdge[] => {
    const [at, count] = requests.at(-1) ?? [];
    if (!from || !to || !count || to === 'UnknownRemoteService') return [];
    const [failed = 0, p90Milliseconds] = [faults, p90].map((points) => points.find(([time]) => time === at)?.[1]);
    return [
      {
        from,
        to,
        namespace,
        callsPerSecond: count / window.periodSeconds,
        errorPercent: (100 * failed) / count,
        ...(p90Milliseconds !== undefined && { p90Milliseconds }),
      },
    ];
  });
}
