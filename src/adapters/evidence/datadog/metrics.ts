import { MendgateError } from '../../../contracts/common/errors.ts';
import type { Instant } from '../../../contracts/common/time.ts';
import type { MetricSeries } from '../../../contracts/diagnosis/signals.ts';
import type { SignalQuery } from '../../../core/platform/ports/evidence-sources.ts';
import { locateRequestSeries } from '../request-metrics.ts';
import type { DatadogApi } from './api.ts';
import { readRequestMetrics } from './apm.ts';
import { assertOneCluster, findWorkload, formatScope, type TagScope, type Tags, workloadTags } from './tags.ts';
import { type Formula, runFormulas, type Series } from './timeseries.ts';

/** What a metric is about: the tags to group by, and the labels that follow from them. */
interface Owner {
  by: readonly string[];
  toLabels(tags: Tags): Record<string, string | undefined>;
}
const workload: Owner = {
  by: ['kube_namespace', ...Object.keys(workloadTags)],
  toLabels: (tags) => ({ namespace: tags.kube_namespace, workload: findWorkload(tags)?.name }),
};
/** For a ratio to a container's limit. The workload gets the highest of its containers. */
const container: Owner = { ...workload, by: [...workload.by, 'kube_container_name'] };
const claim: Owner = {
  by: ['kube_namespace', 'persistentvolumeclaim'],
  toLabels: (tags) => ({ namespace: tags.kube_namespace, claim: tags.persistentvolumeclaim }),
};
const node: Owner = { by: ['kube_node'], toLabels: (tags) => ({ node: tags.kube_node }) };

interface AgentMetric {
  name: string;
  owner: Owner;
  /** Each is `AGGREGATION:METRIC`. */
  metrics: readonly string[];
  formula?: string;
  labels?: Record<string, string>;
}
const ratio = (name: string, owner: Owner, ...metrics: [string, string]): AgentMetric => ({
  name,
  owner,
  metrics,
  formula: '100 * a / b',
});
const volumes = 'max:kubernetes.kubelet.volume.stats';

/** Source: the `metadata.csv` of the Agent's kubelet, container, system and network integrations. */
const agentMetrics: readonly AgentMetric[] = [
  { name: 'cpu_cores', owner: workload, metrics: ['max:kubernetes.cpu.usage.total'], formula: 'a / 1000000000' },
  ratio(
    'cpu_throttled_percent',
    container,
    'sum:kubernetes.cpu.cfs.throttled.periods',
    'sum:kubernetes.cpu.cfs.periods',
  ),
  { name: 'memory_bytes', owner: workload, metrics: ['max:kubernetes.memory.working_set'] },
  ratio('memory_percent', container, 'max:kubernetes.memory.working_set', 'max:kubernetes.memory.limits'),
  ...Object.entries({ receive: 'rcvd', transmit: 'sent' }).map(([direction, word]) => ({
    name: 'network_packets_per_second',
    owner: workload,
    metrics: [`sum:container.net.${word}.packets`],
    labels: { direction },
  })),
  {
    name: 'network_errors_per_second',
    owner: workload,
    metrics: ['rx_errors', 'rx_dropped', 'tx_errors', 'tx_dropped'].map((name) => `sum:kubernetes.network.${name}`),
    formula: 'a + b + c + d',
  },
  ratio('volume_used_percent', claim, `${volumes}.used_bytes`, `${volumes}.capacity_bytes`),
  ratio('volume_inodes_used_percent', claim, `${volumes}.inodes_used`, `${volumes}.inodes`),
  { name: 'cpu_percent', owner: node, metrics: ['avg:system.cpu.idle'], formula: '100 - a' },
  { name: 'memory_percent', owner: node, metrics: ['avg:system.mem.pct_usable'], formula: '100 - 100 * a' },
  { name: 'network_retransmissions_per_second', owner: node, metrics: ['max:system.net.tcp.retrans_segs'] },
];

const buildQuery = (metric: string, scope: string, by: readonly string[]) => ({
  data_source: 'metrics',
  query: `${metric}{${scope}} by {${by.join(',')}}`,
});

/**
 * Reads the metrics that rules use, in three requests. If the Agent's or APM's fail, the others are returned.
 *
 * @throws MendgateError if there are none, or if they cannot be attributed to one cluster.
 */
export async function readMetrics(api: DatadogApi, scope: TagScope, query: SignalQuery): Promise<MetricSeries[]> {
  const { namespace, at, onIncomplete } = query;
  const inCluster = formatScope({ kube_cluster_name: scope.cluster });
  const inNamespace = formatScope({ kube_cluster_name: scope.cluster, kube_namespace: namespace });
  const formulas = agentMetrics.map(
    ({ metrics, owner, formula = 'a' }): Formula => ({
      queries: metrics.map((metric) => buildQuery(metric, owner === node ? inCluster : inNamespace, owner.by)),
      formula,
    }),
  );
  const pods = listPodTags(api, scope, at);
  const parts = Promise.allSettled([
    runFormulas(api, formulas, at).then((results) =>
      agentMetrics.flatMap((metric, index) => toMetricSeries(metric, results[index] ?? [])),
    ),
    readRequestMetrics(api, { env: scope.env, at, pods }),
  ]);
  assertOneCluster(await pods);
  const results = await parts;
  const series = results
    .flatMap((result) => (result.status === 'fulfilled' ? result.value : []))
    .filter(({ labels }) => namespace === undefined || (labels.namespace ?? namespace) === namespace);
  const [failure] = results.flatMap((result) => (result.status === 'rejected' ? [result.reason as Error] : []));
  if (failure !== undefined && series.length === 0) throw failure;
  if (series.length === 0 && (await pods).length === 0)
    throw new MendgateError(
      'Unprocessable',
      `Datadog has no metrics of pods for {${inCluster}}`,
      "Check that the Datadog Agent runs in the cluster, and that the source's `cluster` is its kube_cluster_name tag.",
    );
  if (failure !== undefined) onIncomplete?.(failure);
  else if (!series.some(({ labels }) => labels.workload))
    onIncomplete?.(
      `Datadog has no metrics of workloads for {${inNamespace}}. Check that the Agent does not exclude them.`,
    );
  return series;
}

/** Implements `locateRequestMetrics`. */
export async function locateRequestMetrics(api: DatadogApi, scope: TagScope, at: Instant): Promise<string[]> {
  const pods = await listPodTags(api, scope, at);
  assertOneCluster(pods);
  return locateRequestSeries(await readRequestMetrics(api, { env: scope.env, at, pods: Promise.resolve(pods) }));
}

/** All namespaces are listed, to notice an APM service that runs in several. */
async function listPodTags(api: DatadogApi, { cluster }: TagScope, at: Instant): Promise<Tags[]> {
  const by = ['kube_cluster_name', ...workload.by, 'env', 'service'];
  const running = buildQuery('sum:kubernetes.pods.running', formatScope({ kube_cluster_name: cluster }), by);
  const [series = []] = await runFormulas(api, [{ queries: [running] }], at);
  return series.map(({ tags }) => tags);
}

/** Groups that have the same labels become one series with their highest values. */
function toMetricSeries({ name, owner, labels: constants }: AgentMetric, groups: readonly Series[]): MetricSeries[] {
  const owned = groups
    .map(({ tags, values }) => ({ labels: { ...constants, ...owner.toLabels(tags) }, values }))
    .filter(({ labels, values }) => values.length > 0 && Object.values(labels).every(Boolean));
  return [...Map.groupBy(owned, ({ labels }) => JSON.stringify(labels)).values()].map((same) => {
    const highest = new Map<number, number>();
    for (const [time, value] of same.flatMap(({ values }) => values))
      highest.set(time, Math.max(value, highest.get(time) ?? value));
    return { name, labels: same[0]?.labels as Record<string, string>, values: [...highest].sort(([a], [b]) => a - b) };
  });
}
