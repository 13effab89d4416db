import { formatResource, type Resource } from '../../../../contracts/common/resource.ts';
import { toMillis } from '../../../../contracts/common/time.ts';
import { isSourceFailure } from '../../../../contracts/diagnosis/gaps.ts';
import type { ExternalCheck } from '../../../../contracts/diagnosis/signals.ts';
import type { Symptom, SymptomOf } from '../../../../contracts/remediation/symptom.ts';
import { getContainerUsage } from '../../../evidence/cluster/pods/resources.ts';
import { findView, type WorkloadView } from '../../../evidence/cluster/workloads/workload-view.ts';
import { toTarget } from '../../../evidence/finding.ts';
import { detectMetricChange, formatMetricChange } from '../../../evidence/metrics/changes.ts';
import { isKnownMetric, metricDefinitions } from '../../../evidence/metrics/definitions.ts';
import { getDegradation, isLatencyNoise } from '../../../evidence/metrics/degradation.ts';
import { getPvcMetrics, getWorkloadMetrics } from '../../../evidence/metrics/lookup.ts';
import { getLatest, type Metric } from '../../../evidence/metrics/metric.ts';
import type { ClusterState } from '../../../evidence/types.ts';
import type { RequestCounts } from '../../../platform/ports/evidence-sources.ts';
import { ended, fadingShare, type SymptomStatus, toOpen, unchangedShare } from './status.ts';

/** The series of a replaced pod lasts for minutes, and says nothing about the fix. */
const listLiveMetrics = (cluster: ClusterState, view: WorkloadView, name: string): Metric[] =>
  getWorkloadMetrics(cluster, view).filter(
    ({ labels: { pod }, ...metric }) =>
      metric.name === name && (pod === undefined || view.pods.some(({ metadata }) => metadata.name === pod)),
  );

/** Fewer failed requests are chance, and fewer requests have no meaningful 90th percentile. */
const minCounts = { failed: 3, timed: 20 };
/** New pods can be slow for this long, while they compile code and fill caches. */
const slowStartSeconds = 120;

const getSuccessPercent = ({ requests, failedRequests }: RequestCounts): number =>
  100 * (1 - failedRequests / requests);

/** Compares the last requests of a workload with its usual success rates. */
const listSuddenDrops = (cluster: ClusterState, view: WorkloadView, latest: RequestCounts) =>
  (latest.failedRequests >= minCounts.failed ? listLiveMetrics(cluster, view, 'request_success_percent') : [])
    .flatMap((metric) => detectMetricChange({ ...metric, current: getSuccessPercent(latest) }) ?? [])
    .filter(({ direction }) => direction === 'down');

/**
 * Finds a workload's error rates and latencies that are worse than usual.
 *
 * @param latest - Its last requests. They show the full size of a failure that began within the window of a metric.
 */
export function findMetricSymptoms(
  cluster: ClusterState,
  view: WorkloadView,
  latest: RequestCounts | undefined,
): SymptomOf<'metric'>[] {
  const { symptoms } = getDegradation(cluster, view);
  const sudden = latest ? listSuddenDrops(cluster, view, latest) : [];
  const changes = [...sudden, ...(isLatencyNoise(cluster, view.namespace, symptoms) ? [] : symptoms)];
  return [...Map.groupBy(changes, ({ metric }) => metric.name)].flatMap(([name, [worst]]) => {
    const { baseline, current: value } = worst?.metric ?? {};
    if (baseline === undefined || value === undefined) return [];
    return { type: 'metric', object: toTarget(view), name, usual: baseline.median, spread: baseline.spread, value };
  });
}

/** Whether chance would give so few failures less than once in a hundred times, by the Poisson distribution. */
const isClearDrop = (expected: number, seen: number): boolean => expected >= 5 + 4 * seen;

/**
 * Assesses an error rate or a latency by the latest requests, which do not lag as a metric's window does.
 *
 * @param stableSeconds - The time since a fix took effect, if one has run.
 * @returns Undefined if they do not clearly show whether the symptom goes on.
 */
export function assessCounts(
  symptom: SymptomOf<'metric'>,
  counts: RequestCounts | undefined,
  stableSeconds = Number.POSITIVE_INFINITY,
): SymptomStatus | undefined {
  const { object, name, value } = symptom;
  if (counts === undefined) return undefined;
  const { requests, failedRequests, p90Milliseconds } = counts;
  const assess = (measured: Pick<Metric, 'name' | 'current'>) =>
    compareWithUsual(
      symptom,
      [{ ...measured, labels: {}, baseline: undefined, baselineSource: 'past', samples: [] }],
      object,
    );
  if (name === 'request_success_percent') {
    const status = assess({ name, current: getSuccessPercent(counts) });
    const expected = requests * (1 - value / 100);
    const isClear = status.is === 'ended' ? isClearDrop(expected, failedRequests) : failedRequests >= minCounts.failed;
    return isClear ? status : undefined;
  }
  if (name !== 'request_latency_p90_milliseconds' || p90Milliseconds === undefined || requests < minCounts.timed)
    return undefined;
  const status = assess({ name, current: p90Milliseconds });
  return status.is === 'ended' || stableSeconds >= slowStartSeconds ? status : undefined;
}

/**
 * Assesses an error rate or a latency by the last sample of its series. A sample that is late, or a read that is
 * incomplete, can show that the symptom goes on, but not that it has ended.
 */
export function assessMetric(
  symptom: SymptomOf<'metric'>,
  cluster: ClusterState,
  view: WorkloadView,
  stableSeconds: number,
): SymptomStatus {
  const { object, name } = symptom;
  const metrics = listLiveMetrics(cluster, view, name)
    .map((metric): Metric => ({ ...metric, current: getLatest(metric) }))
    .filter(({ current }) => current !== undefined);
  const subject = `the ${isKnownMetric(name) ? metricDefinitions[name].label : name} of ${formatResource(object)}`;
  if (metrics.length === 0) return toOpen(`${subject} is no longer reported`);
  const status = compareWithUsual(symptom, metrics);
  if (status.is !== 'ended') return status;
  const oldest = toMillis(cluster.at) / 1000 - stableSeconds / 2;
  if (metrics.some(({ samples }) => (samples.at(-1)?.[0] ?? oldest) < oldest))
    return toOpen(`${subject} has no recent sample`);
  const read = cluster.signals('metrics', view.namespace);
  const gap = read.is === 'found' ? read.gaps?.find(isSourceFailure) : undefined;
  return gap === undefined ? ended : toOpen(`${subject} was read only in part (${gap})`);
}

/** Reports counted requests that fail more often than usual, or mostly. No metric may have shown that before the fix. */
export function assessOutage(
  cluster: ClusterState,
  object: Resource,
  counts: RequestCounts,
): SymptomStatus | undefined {
  const view = findView(cluster, object);
  const isMost = counts.failedRequests >= Math.max(minCounts.failed, counts.requests / 2);
  if (!isMost && !(view && listSuddenDrops(cluster, view, counts).length > 0)) return undefined;
  return toOpen(`${Math.round(100 - getSuccessPercent(counts))} % of the requests to ${formatResource(object)} fail`);
}

/** Uses the usual value as recorded before the fix, because a long outage becomes the baseline. */
function compareWithUsual(symptom: SymptomOf<'metric'>, metrics: readonly Metric[], shownBy?: Resource): SymptomStatus {
  const { object, usual, spread, value } = symptom;
  const change = metrics
    .map((metric) => detectMetricChange({ ...metric, baseline: { median: usual, spread } }))
    .find((found) => found?.direction === (value > usual ? 'up' : 'down'));
  if (change === undefined) return ended;
  const remaining = ((change.metric.current ?? usual) - usual) / (value - usual);
  return {
    is: remaining >= unchangedShare ? 'unchanged' : 'open',
    message: `${formatResource(object)} still has ${formatMetricChange(change)}`,
    ...(shownBy && remaining >= fadingShare && { shownBy }),
  };
}

const describeCheck = ({ type, target: { port } }: ExternalCheck): string => (port ? `${type}/${port}` : type);

function listChecks(cluster: ClusterState, { kind, namespace, name }: Resource): readonly ExternalCheck[] {
  const checks = cluster.signals('checks', namespace);
  return checks.is === 'found' ? checks.items.filter(({ target }) => target.kind === kind && target.name === name) : [];
}

/** Finds the external checks of an object that fail. */
export function findCheckSymptoms(cluster: ClusterState, object: Resource): Symptom[] {
  const failing = listChecks(cluster, object).filter(({ ok }) => !ok);
  return [...new Set(failing.map(describeCheck))].map((check) => ({ type: 'failing_check', object, check }));
}

/** A check must report success. One that has disappeared shows nothing. */
export function assessCheck({ object, check }: SymptomOf<'failing_check'>, cluster: ClusterState): SymptomStatus {
  const results = listChecks(cluster, object).filter((item) => describeCheck(item) === check);
  const name = `the ${check} check of ${formatResource(object)}`;
  if (results.length === 0) return toOpen(`${name} is no longer reported`);
  return results.every(({ ok }) => ok) ? ended : { is: 'unchanged', message: `${name} still fails` };
}

/** A measured usage. `at` is in epoch seconds, and is absent for a value of the present. */
interface UsageReading {
  at?: number | undefined;
  value: number | undefined;
}

const toReading = (metric: Metric): UsageReading => ({ at: metric.samples.at(-1)?.[0], value: getLatest(metric) });

const getHighest = (readings: readonly UsageReading[]): UsageReading | undefined =>
  readings.filter(({ value }) => value !== undefined).sort((a, b) => (b.value ?? 0) - (a.value ?? 0))[0];

/** Returns the highest memory usage of a container among a workload's pods, from metrics-server or a metrics source. */
export const measureMemory = (cluster: ClusterState, view: WorkloadView, container: string | undefined) =>
  getHighest(
    view.pods.flatMap((pod) =>
      pod.spec.containers
        .filter(({ name }) => name === (container ?? name))
        .map((spec) => ({ value: getContainerUsage(cluster, pod, spec)?.memoryBytes })),
    ),
  ) ??
  getHighest(
    listLiveMetrics(cluster, view, 'memory_bytes')
      .filter(({ labels }) => container === undefined || (labels.container ?? container) === container)
      .map(toReading),
  );

/** Returns how full a PersistentVolumeClaim is, in percent of its bytes or inodes. */
export const measureVolume = (cluster: ClusterState, { namespace, name }: Resource): UsageReading | undefined =>
  getHighest(
    getPvcMetrics(cluster, namespace, name)
      .filter((metric) => metric.name === 'volume_used_percent' || metric.name === 'volume_inodes_used_percent')
      .map(toReading),
  );
