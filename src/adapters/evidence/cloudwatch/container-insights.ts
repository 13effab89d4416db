import type { MetricSeries } from '../../../contracts/diagnosis/signals.ts';
import { type MetricSearch, searchMetrics } from './metric-data.ts';
import type { Session } from './session.ts';

/** A search and the series that its results map to. */
interface ContainerMetric extends Omit<MetricSearch, 'filter'> {
  name: string;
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
const containerMetrics: readonly ContainerMetric[] = [
  { name: 'cpu_percent', metric: 'pod_cpu_utilization_over_pod_limit', ...pods },
  { name: 'cpu_cores', metric: 'pod_cpu_usage_total', scale: 0.001, ...pods },
  { name: 'memory_percent', metric: 'pod_memory_utilization_over_pod_limit', ...pods },
  { name: 'memory_bytes', metric: 'pod_memory_working_set', ...pods },
  { name: 'network_errors_per_second', metric: 'pod_interface_network_rx_dropped', ...pods },
  { name: 'cpu_percent', metric: 'node_cpu_utilization', ...nodes },
  { name: 'memory_percent', metric: 'node_memory_utilization', ...nodes },
];

const window = { seconds: 7200, periodSeconds: 300 };

/** Yields the Container Insights metrics of a cluster or a namespace for the two hours before `end`. */
export async function* listContainerMetrics(
  session: Session,
  {
    cluster,
    namespace,
    omitNodes,
    end,
  }: { cluster: string; namespace: string | undefined; omitNodes: boolean | undefined; end: Date },
): AsyncGenerator<MetricSeries> {
  // CloudWatch charges for each series that a search finds, and returns at most 500.
  const inCluster = { ClusterName: cluster };
  const inNamespace = { ...inCluster, ...(namespace !== undefined && { Namespace: namespace }) };
  const searches = containerMetrics
    .filter(({ schema }) => schema === pods.schema || !omitNodes)
    .map((metric) => ({ ...metric, filter: metric.schema === pods.schema ? inNamespace : inCluster }));
  for await (const { search, labels, values } of searchMetrics(session, searches, { end, ...window })) {
    const { name, scale = 1 } = search;
    yield { name, labels, values: values.map(([at, value]) => [at, value * scale]) };
  }
}
