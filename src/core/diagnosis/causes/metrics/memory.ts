import { type Instant, parseInstant } from '../../../../contracts/common/time.ts';
import { formatRoughDuration } from '../../../../views/common/time.ts';
import { citeObject, citeSignals } from '../../../../views/diagnosis/provenance.ts';
import { ageSeconds, listContainers } from '../../../evidence/cluster/pods/pod-state.ts';
import { findRecurringOomKill, type RecurringOomKill } from '../../../evidence/cluster/pods/resources.ts';
import { longRunningKinds } from '../../../evidence/cluster/workloads/kinds.ts';
import { forWorkload, type WorkloadView } from '../../../evidence/cluster/workloads/workload-view.ts';
import { createFinding, type Recommendation } from '../../../evidence/finding.ts';
import { formatBytes } from '../../../evidence/format.ts';
import type { MetricChange } from '../../../evidence/metrics/changes.ts';
import { getDegradation } from '../../../evidence/metrics/degradation.ts';
import { forDegradedWorkload, toMetricEvidence } from '../../../evidence/metrics/degraded-workload.ts';
import { getWorkloadMetrics } from '../../../evidence/metrics/lookup.ts';
import { detectGrowth, type Growth, getPodMemoryLimit } from '../../../evidence/metrics/memory.ts';
import type { Metric } from '../../../evidence/metrics/metric.ts';
import { type Detected, defineCause } from '../cause.ts';
import { memoryFacts, raiseMemory } from '../fixes/resources.ts';
import { named } from '../wording.ts';

/** Slower growth is not urgent. */
const maxHoursToLimit = 24;

/** Detects memory leaks from sustained growth in metrics or from OOM kills at regular intervals. */
export const memoryLeak = defineCause({
  id: 'workload.memory-leak',
  title: 'Memory leak: usage is growing toward the limit',
  summary: 'uses more and more memory, and is heading for its limit',
  kinds: longRunningKinds,
  requiredKinds: ['Pod', 'ReplicaSet', 'Service'],
  facts: {},
  recommendations: ['workload.restart', 'workload.roll-back', 'escalate'],
  detect: forWorkload((cluster, view) => {
    const oomKills = findRecurringOomKill(view, cluster.at);
    if (oomKills !== undefined && view.problems.length === 0) return reportRepeatedOomKills(view, oomKills);
    const metrics = cluster.signals('metrics', view.namespace);
    if (metrics.is === 'unknown') return metrics;
    const limit = getPodMemoryLimit(view);
    // Each revision has its own level of usage, and a step between two levels looks like growth.
    const since = getRevisionStart(view);
    const memory = getWorkloadMetrics(cluster, view)
      .flatMap((metric) => toByteSamples(metric, limit))
      .map((samples) => samples.filter(([at]) => at >= since));
    const growth = memory.flatMap((samples) => detectGrowth(samples) ?? []).sort((a, b) => b.slope - a.slope)[0];
    // Growth is not a leak if memory is released without a restart, or if traffic grew too.
    if (growth !== undefined && growth.resets > 0 && !hasRestartedDuring(view, memory)) return { is: 'healthy' };
    if (growth === undefined || getDegradation(cluster, view).load?.direction === 'up') return { is: 'healthy' };
    const hours = limit === undefined ? undefined : Math.max(0, limit - growth.current) / growth.slope / 3600;
    const killed = view.pods.find((pod) =>
      listContainers(pod).some(({ status }) => status.lastState?.terminated?.reason === 'OOMKilled'),
    );
    const isFarFromLimit = hours === undefined || hours > maxHoursToLimit;
    if (growth.resets === 0 && killed === undefined && (isFarFromLimit || !hasWarmPod(view, cluster.at)))
      return { is: 'healthy' };
    const evidence = [{ from: citeSignals('metrics', view), message: formatGrowth(growth, limit, hours) }];
    if (killed !== undefined) evidence.push({ from: citeObject(killed), message: 'last terminated with OOMKilled' });
    return createFinding({
      view,
      confidence: killed !== undefined ? 'confirmed' : growth.resets > 0 ? 'likely' : 'possible',
      evidence,
      facts: {},
      recommendations: recommendLeakFixes(view.name),
    });
  }),
});

/** Returns when the current revision replaced another, in epoch seconds, or 0. */
function getRevisionStart({ current, earlier, pods }: WorkloadView): number {
  const createdAt = current?.createdAt;
  if (createdAt === undefined || earlier.length === 0) return 0;
  // A rollback reuses an old ReplicaSet, so only its pods show when it returned.
  const isReused = earlier.some((revision) => (revision.createdAt ?? '') > createdAt);
  const [oldestPod] = pods.flatMap(({ metadata }) => parseInstant(metadata.creationTimestamp) ?? []).sort();
  return Date.parse((isReused && oldestPod) || createdAt) / 1000;
}

/** Heaps and caches normally grow for a while after startup. */
const warmupSeconds = 3600;
const hasWarmPod = ({ pods }: WorkloadView, at: Instant): boolean =>
  pods.some((pod) => (ageSeconds(pod.status?.startTime, at) ?? warmupSeconds) >= warmupSeconds);

/** Whether a container started during the sampled period. Leaked memory is released only by a restart. */
function hasRestartedDuring({ pods }: WorkloadView, memory: readonly Metric['samples'][]): boolean {
  const since = Math.min(...memory.flatMap(([first]) => first?.[0] ?? []));
  return pods.flatMap(listContainers).some(({ status }) => {
    const startedAt = status.state?.running?.startedAt;
    return !startedAt || Date.parse(startedAt) / 1000 > since;
  });
}

/** Converts percentages to bytes if the limit is known. */
function toByteSamples({ name, current, endedAt, samples }: Metric, limit: number | undefined): Metric['samples'][] {
  if (current === undefined || endedAt !== undefined) return [];
  if (name === 'memory_bytes') return [samples];
  if (name !== 'memory_percent' || limit === undefined) return [];
  return [samples.map(([at, percent]) => [at, (percent / 100) * limit] as const)];
}

const recommendLeakFixes = (name: string): Recommendation[] => [
  { id: 'workload.restart', message: `Restart ${name} before it is OOMKilled. This does not fix the leak` },
  { id: 'workload.roll-back', message: 'Roll back to a revision without the leak, if there is one' },
  { id: 'escalate', message: `Report the leak to the developers of ${name}. A heap profile shows what is retained` },
];

/** Regular OOM kills indicate a leak even without memory metrics. */
const reportRepeatedOomKills = (
  view: WorkloadView,
  { podContainer, restarts, intervalSeconds, last }: RecurringOomKill,
): Detected<Record<never, never>> =>
  createFinding({
    view,
    container: podContainer.spec.name,
    confidence: 'likely',
    evidence: [
      {
        from: citeObject(podContainer.pod),
        message: `container ${podContainer.spec.name} was OOMKilled ${restarts} times, every ${formatRoughDuration(intervalSeconds)}, last at ${last}`,
      },
    ],
    facts: {},
    recommendations: recommendLeakFixes(view.name),
  });

function formatGrowth(
  { slope, current, resets }: Growth,
  limit: number | undefined,
  hours: number | undefined,
): string {
  const resetText = resets === 0 ? '' : `, dropped ${resets === 1 ? 'once' : `${resets} times`} and grew again`;
  const forecast =
    limit === undefined || hours === undefined
      ? ''
      : ` of ${formatBytes(limit)}, full in ${formatRoughDuration(hours * 3600)}`;
  return `memory grows by ${formatBytes(slope * 3600)} an hour, now ${formatBytes(current)}${forecast}${resetText}`;
}

/** Above this fraction of the limit, one large request can cause an OOM kill. */
const nearLimitRatio = 0.85;
/** Excludes the normal increase after startup. */
const minUptimeSeconds = 3600;

/** Detects memory usage that rose close to the limit without an increase in traffic. */
export const memoryNearLimit = defineCause({
  id: 'workload.memory-near-limit',
  title: 'Memory usage rose sharply and is near the limit',
  summary: 'suddenly uses much more memory, and is close to its limit',
  describe: ({ memoryLimit }) => ({
    summary: named`suddenly uses much more memory, and is close to its limit of ${memoryLimit}`,
  }),
  kinds: longRunningKinds,
  requiredKinds: ['Pod', 'ReplicaSet', 'Service'],
  // Not reported: re-planning sets them to a limit that has been tried.
  facts: memoryFacts,
  recommendations: ['workload.set-resources', 'workload.restart'],
  detect: forDegradedWorkload((cluster, { view, degradation, symptoms }) => {
    const limit = getPodMemoryLimit(view);
    const nearLimit = degradation.memory.filter((change) => getLimitRatio(change, limit) >= nearLimitRatio);
    const isWarm = view.pods.every((pod) => (ageSeconds(pod.status?.startTime, cluster.at) ?? 0) > minUptimeSeconds);
    if (nearLimit.length === 0 || !isWarm || degradation.load?.direction === 'up') return { is: 'healthy' };
    return createFinding({
      view,
      confidence: 'possible',
      evidence: [...toMetricEvidence(view, nearLimit), ...toMetricEvidence(view, symptoms)],
      facts: {},
      recommendations: [
        { id: 'workload.set-resources', message: `Raise the memory limit of ${view.name} before it is OOMKilled` },
        { id: 'workload.restart', message: `Restart ${view.name} if the increase is unexpected` },
      ],
    });
  }),
  producedBy: 'any',
  faultyFields: ['limits.memory'],
  fixes: [raiseMemory],
});

function getLimitRatio({ metric }: MetricChange, limit: number | undefined): number {
  const usage = metric.current ?? 0;
  if (metric.name === 'memory_percent') return usage / 100;
  return limit === undefined ? 0 : usage / limit;
}
