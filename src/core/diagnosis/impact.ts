import { chunk } from 'simple-statistics';
import type { ClusterStateRecord } from '../../contracts/diagnosis/cluster-state.ts';
import type { AnalysisResult } from '../../contracts/diagnosis/diagnosis.ts';
import type { DependencyGraph, MetricChart } from '../../contracts/diagnosis/impact.ts';
import type { Target } from '../../contracts/remediation/plan.ts';
import { parseQuantity, quantityToNumber } from '../../shared/kubernetes/quantity.ts';
import { getServicesByName } from '../evidence/cluster/network/resolve.ts';
import { listRoutesToService } from '../evidence/cluster/network/routes.ts';
import { listWorkloadSummaries, matchesServiceSelector } from '../evidence/cluster/network/services.ts';
import { getWorkloadView } from '../evidence/cluster/workloads/workload-view.ts';
import { toTarget } from '../evidence/finding.ts';
import { toTargetKey } from '../evidence/format.ts';
import { listCallersOfMissingService, listConfigMapCallers, toCallerTargets } from '../evidence/graph/edges.ts';
import { findServiceCallers } from '../evidence/graph/inferred-edges.ts';
import { detectMetricChange } from '../evidence/metrics/changes.ts';
import { type MetricName, metricDefinitions } from '../evidence/metrics/definitions.ts';
import { getNodeMetrics, getPvcMetrics, getWorkloadMetrics } from '../evidence/metrics/lookup.ts';
import type { Metric } from '../evidence/metrics/metric.ts';
import { getClusterState } from '../evidence/state/cluster-state.ts';
import type { ClusterState } from '../evidence/types.ts';
import { parseFacts } from './causes/cause.ts';
import { memoryFacts } from './causes/fixes/resources.ts';
import { requestCauses } from './causes/requests/registry.ts';
import { buildGraph } from './graph/graph.ts';
import { dateAlerts } from './graph/onset.ts';
import { isWorkload } from './graph/workload.ts';
import { findOnset } from './locate.ts';
import type { ObservedAlert } from './symptoms.ts';
import { resolveScope } from './symptoms.ts';

const maxNodes = 20;
const maxSeries = 4;
const maxContinuedSeries = 12;
const maxSamples = 60;

/** Builds the dependency graph and the metric charts of a finding. Each is omitted if it would be empty. */
export function describeImpact(
  record: ClusterStateRecord,
  analysis: AnalysisResult,
  affected: readonly Target[],
  alerts: readonly ObservedAlert[],
): { graph?: DependencyGraph; chart?: MetricChart; relatedCharts?: MetricChart[] } {
  const cluster = getClusterState(record);
  const graph = drawDependencies(cluster, toTarget({ namespace: undefined, ...analysis.object }), affected);
  const isLocalized = requestCauses.some(({ id }) => id === analysis.analyzer);
  const [chart, ...relatedCharts] = isLocalized
    ? chartOnset(record, analysis, affected, alerts)
    : chartOwnMetric(cluster, analysis);
  return {
    ...(graph.edges.length > 0 && { graph }),
    ...(chart && { chart }),
    ...(relatedCharts.length > 0 && { relatedCharts }),
  };
}

/** Walks from the cause to its callers, and further only through affected workloads. */
function drawDependencies(cluster: ClusterState, cause: Target, affected: readonly Target[]): DependencyGraph {
  const affectedKeys = new Set(affected.map(toTargetKey));
  const nodes: DependencyGraph['nodes'] = [{ object: cause, role: 'cause' }];
  const edges: DependencyGraph['edges'] = [];
  const seen = new Set([toTargetKey(cause)]);
  const add = (from: number, object: Target): void => {
    const key = toTargetKey(object);
    if (!seen.has(key) && nodes.length < maxNodes) {
      edges.push({ from, to: nodes.length });
      nodes.push({ object, role: affectedKeys.has(key) ? 'affected' : 'dependent' });
    }
    seen.add(key);
  };
  for (const [index, { object, role }] of nodes.entries()) {
    if (role === 'dependent' && object.kind !== 'Service') continue;
    for (const dependent of listDependents(cluster, object)) add(index, dependent);
  }
  for (const object of affected) add(0, object);
  return { nodes, edges, omitted: seen.size - nodes.length };
}

const findWorkload = (cluster: ClusterState, { kind, namespace, name }: Target) =>
  listWorkloadSummaries(cluster, namespace).find(({ object }) => object.kind === kind && object.metadata.name === name);

function listDependents(cluster: ClusterState, target: Target): Target[] {
  const { kind, namespace, name } = target;
  if (kind === 'ConfigMap') {
    const result = cluster.get({ kind, namespace, name });
    return result.is === 'found' ? toCallerTargets(listConfigMapCallers(cluster, result.object)) : [];
  }
  const services = getServicesByName(cluster, namespace);
  if (kind === 'Service') {
    const service = services?.get(name);
    if (service === undefined) return toCallerTargets(listCallersOfMissingService(cluster, namespace, name));
    return [
      ...toCallerTargets(findServiceCallers(cluster, service)),
      ...listRoutesToService(cluster, service).map(toTarget),
    ];
  }
  const workload = findWorkload(cluster, target);
  return [...(services?.values() ?? [])]
    .filter((service) => workload && matchesServiceSelector(service, workload))
    .map(toTarget);
}

function listMetrics(cluster: ClusterState, target: Target): readonly Metric[] {
  if (target.kind === 'Node') return getNodeMetrics(cluster, target.name);
  if (target.kind === 'PersistentVolumeClaim') return getPvcMetrics(cluster, target.namespace, target.name);
  const workload = findWorkload(cluster, target);
  const result = workload && getWorkloadView(cluster, workload.object);
  const { container } = target;
  return (result?.is === 'found' ? getWorkloadMetrics(cluster, result.view) : []).filter(
    ({ labels }) => container === undefined || (labels.container ?? container) === container,
  );
}

/** Selects the metric that the evidence quotes first, or else one for the resource that the cause is about. */
function selectMetric(metrics: readonly Metric[], { evidence, cause, object }: AnalysisResult): Metric | undefined {
  const changes = metrics.flatMap((metric) => detectMetricChange(metric) ?? []).sort((a, b) => b.factor - a.factor);
  const [quoted] = evidence.flatMap(({ ref }) =>
    changes.filter(({ metric }) => ref?.type === 'signals' && ref.metric === metric.name),
  );
  const resource = object.kind === 'PersistentVolumeClaim' ? 'volume' : /memory|cpu|connections/.exec(cause.id)?.[0];
  return quoted?.metric ?? metrics.find(({ name }) => resource !== undefined && name.startsWith(resource));
}

/** Keyed by the last word of a metric's name. */
const units: Readonly<Record<string, string>> = {
  bytes: 'MiB',
  percent: '%',
  milliseconds: 'ms',
  seconds: 's',
  second: 'per second',
  cores: 'cores',
};

function chartOwnMetric(cluster: ClusterState, analysis: AnalysisResult): MetricChart[] {
  const metrics = listMetrics(cluster, analysis.object).filter(({ samples }) => samples.length > 1);
  const metric = selectMetric(metrics, analysis);
  return metric ? [buildChart(metric, metrics, analysis.object, analysis)] : [];
}

/** The metrics that callers notice or cause, in the order of their charts. */
const requestMetrics: readonly MetricName[] = [
  'requests_per_second',
  'request_latency_p90_milliseconds',
  'request_success_percent',
];

/**
 * Charts the metrics that changed when a failure of requests began, against their values before it. They are those of
 * one workload: the object if it has any, or else the affected workload that is nearest to the alert.
 */
function chartOnset(
  record: ClusterStateRecord,
  analysis: AnalysisResult,
  affected: readonly Target[],
  alerts: readonly ObservedAlert[],
): MetricChart[] {
  // The onset is that of the path behind the affected objects, and a Job at fault is not on that path.
  const graph = buildGraph(record, resolveScope(record, { alerts }));
  const firing = alerts.filter(({ isResolved }) => !isResolved);
  const onset = findOnset(graph, affected.length > 0 ? affected : [analysis.object], dateAlerts(firing, record.at));
  for (const target of [analysis.object, ...affected]) {
    const component = graph.get(target, onset);
    const metrics = (isWorkload(component) ? component.changes : [])
      .toSorted((a, b) => b.factor - a.factor)
      .flatMap(({ metric }) => (metric.samples.length > 1 ? metric : []));
    const charts = requestMetrics
      .flatMap((name) => metrics.find((metric) => metric.name === name) ?? [])
      .map((metric) => buildChart(metric, metrics, target, analysis));
    if (charts.length > 0) return charts.map((chart) => ({ ...chart, title: `${chart.title} of ${target.name}` }));
  }
  return [];
}

/** Charts a metric together with the other series of its name. */
function buildChart(metric: Metric, metrics: readonly Metric[], owner: Target, analysis: AnalysisResult): MetricChart {
  const unit = units[metric.name.split('_').at(-1) ?? ''] ?? 'count';
  const peers = metrics.filter((other) => other !== metric && other.name === metric.name);
  const reference = findReference(metric, analysis);
  return {
    title: metricDefinitions[metric.name].label,
    unit,
    series: [metric, ...peers].slice(0, maxSeries).map((item) => toSeries(item, owner, unit)),
    ...(reference && { reference: { ...reference, value: scale(reference.value, unit) } }),
    source: { metric: metric.name, object: owner },
  };
}

const scale = (value: number, unit: string): number => (unit === 'MiB' ? value / 2 ** 20 : value);

const toSeries = (metric: Metric, owner: Target, unit: string): MetricChart['series'][number] => ({
  name: (metric.labels.pod ?? metric.labels.service ?? owner.name).slice(0, 253),
  samples: downsample(metric.samples, metric.baseline?.median).map(([at, value]) => [at, scale(value, unit)]),
});

/** Adds the newer samples of a chart's metric. New pods add series, and the series that ended first make room for them. */
export function continueChart(cluster: ClusterState, chart: MetricChart): MetricChart {
  const { source, unit } = chart;
  if (source === undefined) return chart;
  const series = new Map(chart.series.map(({ name, samples }) => [name, samples]));
  const getEnd = (samples: Metric['samples'] = []) => samples.at(-1)?.[0] ?? 0;
  const end = Math.max(...[...series.values()].map(getEnd));
  const metrics = listMetrics(cluster, source.object).filter(({ name }) => name === source.metric);
  for (const metric of metrics.toSorted((a, b) => getEnd(b.samples) - getEnd(a.samples)).slice(0, maxContinuedSeries)) {
    const { name, samples } = toSeries(metric, source.object, unit);
    const known = series.get(name) ?? [];
    const added = samples.filter(([time]) => time > (series.has(name) ? getEnd(known) : end));
    if (added.length > 0) series.set(name, downsample([...known, ...added], known[0]?.[1], 4 * maxSamples));
  }
  const all = [...series].map(([name, samples]) => ({ name, samples }));
  return { ...chart, series: all.sort((a, b) => getEnd(a.samples) - getEnd(b.samples)).slice(-maxContinuedSeries) };
}

function findReference(
  { name, baseline, baselineSource }: Metric,
  { facts }: AnalysisResult,
): MetricChart['reference'] {
  const limit = name === 'memory_bytes' ? parseQuantity(parseFacts(memoryFacts, facts)?.memoryLimit) : undefined;
  if (limit !== undefined) return { name: 'Limit at diagnosis', value: quantityToNumber(limit) };
  return baseline && baselineSource !== 'default' ? { name: 'Baseline', value: baseline.median } : undefined;
}

/** Keeps the last sample, and the one of each interval that is furthest from the baseline, so that spikes remain visible. */
function downsample(samples: Metric['samples'], baseline = 0, count = maxSamples): [number, number][] {
  const getDistance = ([, value]: Metric['samples'][number]) => Math.abs(value - baseline);
  const intervals = chunk(samples.slice(0, -1), Math.ceil(samples.length / count) || 1);
  const peaks = intervals.map((items) =>
    items.reduce((best, item) => (getDistance(item) > getDistance(best) ? item : best)),
  );
  return [...peaks, ...samples.slice(-1)].map(([at, value]) => [at, value]);
}
