import type { GetMetricDataInput, GetMetricDataOutput, MetricDataResult } from '@aws-sdk/client-cloudwatch';
import type { MetricSeries } from '../../../contracts/diagnosis/signals.ts';

/** A CloudWatch metric search and the series that its results map to. */
export interface MetricSearch {
  name: string;
  /** Namespace and dimension names. A metric must have exactly these dimensions to match. */
  schema: string;
  metric: string;
  statistic: 'Average' | 'Maximum' | 'p90' | 'Sum';
  /** Maps each label to its dimension. */
  labels: Readonly<Record<string, string>>;
  /** Unit conversion factor. */
  scale?: number;
}

const pods = {
  schema: 'ContainerInsights,ClusterName,Namespace,PodName',
  // With these dimensions, `PodName` is the name of the workload.
  labels: { namespace: 'Namespace', workload: 'PodName' },
  statistic: 'Maximum',
} as const;
const nodes = {
  schema: 'ContainerInsights,ClusterName,InstanceId,NodeName',
  labels: { node: 'NodeName' },
  statistic: 'Maximum',
} as const;

/** Source: Amazon CloudWatch User Guide, "Amazon EKS and Kubernetes Container Insights metrics". */
const metricSearches: readonly MetricSearch[] = [
  { name: 'cpu_percent', metric: 'pod_cpu_utilization_over_pod_limit', ...pods },
  { name: 'cpu_cores', metric: 'pod_cpu_usage_total', scale: 0.001, ...pods },
  { name: 'memory_percent', metric: 'pod_memory_utilization_over_pod_limit', ...pods },
  { name: 'memory_bytes', metric: 'pod_memory_working_set', ...pods },
  { name: 'network_errors_per_second', metric: 'pod_interface_network_rx_dropped', ...pods },
  { name: 'cpu_percent', metric: 'node_cpu_utilization', ...nodes },
  { name: 'memory_percent', metric: 'node_memory_utilization', ...nodes },
];
/** CloudWatch limit on `SEARCH` expressions per request. */
const maxSearchesPerRequest = 5;

/** Separates dimension values in a label. Kubernetes names cannot contain it. */
const labelSeparator = '|';
const windowSeconds = 7200;
const periodSeconds = 300;

/**
 * Yields the Container Insights metrics of a cluster for the two hours before `end`.
 *
 * @param getMetricData - Fetches one page.
 */
export async function* listCloudWatchMetrics(
  getMetricData: (input: GetMetricDataInput) => Promise<GetMetricDataOutput>,
  { cluster, end }: { cluster: string; end: Date },
): AsyncGenerator<MetricSeries> {
  for (let offset = 0; offset < metricSearches.length; offset += maxSearchesPerRequest) {
    const searches = metricSearches.slice(offset, offset + maxSearchesPerRequest);
    const input: GetMetricDataInput = {
      MetricDataQueries: searches.map((search, index) => ({ Id: `s${index}`, ...buildQuery(search, cluster) })),
      StartTime: new Date(end.getTime() - windowSeconds * 1000),
      EndTime: end,
      ScanBy: 'TimestampAscending',
    };
    let nextToken: string | undefined;
    do {
      const page = await getMetricData({ ...input, NextToken: nextToken });
      for (const result of page.MetricDataResults ?? []) {
        const search = searches[Number(result.Id?.slice(1))];
        if (search !== undefined) yield* toSeries(search, result);
      }
      nextToken = page.NextToken;
    } while (nextToken);
  }
}

const buildQuery = ({ schema, metric, statistic, labels }: MetricSearch, cluster: string) => ({
  Expression: `SEARCH('{${schema}} ClusterName="${cluster}" MetricName="${metric}"', '${statistic}', ${periodSeconds})`,
  Label: Object.values(labels)
    .map((dimension) => `\${PROP('Dim.${dimension}')}`)
    .join(labelSeparator),
});

function toSeries(
  { name, labels, scale = 1 }: MetricSearch,
  { Label = '', Timestamps = [], Values = [] }: MetricDataResult,
): MetricSeries[] {
  const dimensionValues = Label.split(labelSeparator);
  const labelEntries = Object.keys(labels).map((label, index) => [label, dimensionValues[index] ?? ''] as const);
  if (labelEntries.some(([, value]) => value === '') || Values.length === 0) return [];
  const values = Timestamps.flatMap((at, index): [number, number][] => {
    const value = Values[index];
    return value === undefined ? [] : [[at.getTime() / 1000, value * scale]];
  });
  return [{ name, labels: Object.fromEntries(labelEntries), values: values.sort(([a], [b]) => a - b) }];
}
