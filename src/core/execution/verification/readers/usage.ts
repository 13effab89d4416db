// Measures whether a failure that takes a while to appear, such as a leak, is returning.
import * as z from 'zod';
import { MendgateError } from '../../../../contracts/common/errors.ts';
import { copyAsJson, Json } from '../../../../contracts/common/json.ts';
import { Resource } from '../../../../contracts/common/resource.ts';
import { toMillis } from '../../../../contracts/common/time.ts';
import type { Plan } from '../../../../contracts/remediation/plan.ts';
import { listPatches } from '../../../../contracts/remediation/step.ts';
import type { Indicator } from '../../../../contracts/remediation/verification.ts';
import { parseQuantity, quantityToNumber } from '../../../../shared/kubernetes/quantity.ts';
import { formatResource } from '../../../../views/common/resource.ts';
import { formatDuration } from '../../../../views/common/time.ts';
import {
  ageSeconds,
  getRecentTermination,
  getRunSeconds,
  listContainers,
} from '../../../evidence/cluster/pods/pod-state.ts';
import { getContainerUsage } from '../../../evidence/cluster/pods/resources.ts';
import { listPvcReferences } from '../../../evidence/cluster/storage/pvcs.ts';
import type { WorkloadView } from '../../../evidence/cluster/workloads/workload-view.ts';
import { toTarget } from '../../../evidence/finding.ts';
import { toTargetKey } from '../../../evidence/format.ts';
import { getPvcMetrics, getWorkloadMetrics } from '../../../evidence/metrics/lookup.ts';
import { detectGrowth } from '../../../evidence/metrics/memory.ts';
import { getLatest, type Metric } from '../../../evidence/metrics/metric.ts';
import type { ClusterState } from '../../../evidence/types.ts';
import { maxConfirmSeconds } from '../rule.ts';
import { selectLastRun, sumSeconds } from '../timeline.ts';
import {
  addSample,
  fullVolumePercent,
  getMemoryLimit,
  MemoryRisk,
  measureFilling,
  measureLeak,
  recurrenceFactor,
  VolumeRisk,
} from './growth.ts';
import { findSignalGap, listLiveMetrics } from './metrics.ts';
import {
  type FixRound,
  findIndicator,
  getIncidentStart,
  inspect,
  listOwnIndicators,
  recordSample,
  type Sample,
  toUnreadable,
} from './round.ts';
import { expand, listPlannedResources, resolveWorkloads } from './workloads.ts';

const Risk = z.discriminatedUnion('type', [
  MemoryRisk,
  VolumeRisk,
  // It may return until the workload has been healthy for `seconds`.
  z.object({ type: z.literal('delayed_failure'), object: Resource, seconds: z.number() }),
]);
type Risk = z.infer<typeof Risk>;

const maxRisks = 8;
/** A new process fills its caches for a while, which looks like a leak. */
const warmUpSeconds = 300;
const subjects = { memory: 'the memory', full_volume: 'the usage', delayed_failure: 'the time without a failure' };

/** Follows what the plan's objects had run out of. */
export async function readUsage(round: FixRound): Promise<Indicator[]> {
  const known = listOwnIndicators(round).flatMap(({ state }) => Risk.safeParse(state).data ?? []);
  const risks = round.isBeforeFix || findIndicator(round, round.reader) ? await listRisks(round) : known;
  const distinct = new Map(risks.map((risk) => [`${risk.type} ${toTargetKey(risk.object)}`, risk]));
  return Promise.all([...distinct].slice(0, maxRisks).map(([id, risk]) => readRisk(round, id, risk)));
}

const listRisks = (round: FixRound): Promise<Risk[]> =>
  expand(round, listPlannedResources(round), (cluster, resource) => [
    ...resolveWorkloads(cluster, resource).flatMap((view) => findRisks(cluster, view, round)),
    ...findFullVolume(cluster, resource),
  ]);

async function readRisk(round: FixRound, id: string, previous: Risk): Promise<Indicator> {
  const { object: resource, type } = previous;
  const name = `${subjects[type]} of ${formatResource(resource)}`;
  // Time that passes is no sign that a fix has helped, so a delayed failure is not bad before it.
  const before: Sample =
    type === 'delayed_failure'
      ? { is: 'pending' }
      : { is: 'bad', omitsName: true, message: 'had run out or was growing' };
  const { risk, sample } = round.isBeforeFix
    ? { risk: previous, sample: before }
    : await inspect(round, resource, (cluster, view) => measureRisk(round, previous, cluster, view));
  const state = Json.parse(copyAsJson(risk));
  return recordSample(round, { id, name, resource, kind: 'trend', lagSeconds: warmUpSeconds, state }, sample);
}

function measureRisk(
  round: FixRound,
  risk: Risk,
  cluster: ClusterState,
  view: WorkloadView | undefined,
): { risk: Risk; sample: Sample } {
  const timing = { stableSeconds: getStableSeconds(round), windowSeconds: round.windowSeconds };
  const { object } = risk;
  if (risk.type === 'delayed_failure') {
    const message = `the failure took a while to appear, so ${formatResource(object)} must stay healthy for ${formatDuration(risk.seconds)}`;
    return { risk, sample: timing.stableSeconds >= risk.seconds ? { is: 'good' } : { is: 'pending', message } };
  }
  const now = toMillis(round.now) / 1000;
  const usage =
    risk.type === 'memory' ? view && measureMemory(cluster, view, object.container) : measureVolume(cluster, object);
  // A source repeats its last value until it has a new one, which would look like level usage.
  const samples = addSample(risk.samples, now - timing.stableSeconds - 1, usage?.at ?? now, usage?.value);
  const next = { ...risk, samples };
  const gap = usage === undefined ? findSignalGap(cluster, 'metrics', object.namespace) : undefined;
  if (gap !== undefined) return { risk: next, sample: toUnreadable(gap, `the metrics of ${formatResource(object)}`) };
  if (next.type === 'full_volume') return { risk: next, sample: measureFilling(next, timing) };
  const container = view?.template.spec.containers.find(({ name }) => name === (object.container ?? name));
  return { risk: next, sample: measureLeak(next, getMemoryLimit(container), timing, usage !== undefined) };
}

/** Returns for how long the plan's objects have been seen to be healthy. A restart empties what was filling. */
function getStableSeconds({ indicators, rollout }: FixRound): number {
  const targets = indicators.filter(({ kind, relation }) => kind === 'availability' && relation === 'affected');
  const runs = targets.map(({ measurements }) => sumSeconds(selectLastRun(measurements, 'good')));
  return Math.min(rollout.waitedSeconds, ...runs);
}

/** Finds what a workload ran out of, and otherwise how long its failure took to appear. */
function findRisks(cluster: ClusterState, view: WorkloadView, round: FixRound): Risk[] {
  const memory = findMemoryKill(cluster, view) ?? findMemoryGrowth(cluster, view, round.proposal.plan);
  const volumes = view.pods
    .flatMap(listPvcReferences)
    .map(({ claim }) => ({ kind: 'PersistentVolumeClaim', namespace: view.namespace, name: claim }))
    .flatMap((claim) =>
      getAddedCapacity(round.proposal.plan) || isRestart(round.proposal.plan) ? findFullVolume(cluster, claim) : [],
    );
  if (memory !== undefined || volumes.length > 0) return [...(memory ? [memory] : []), ...volumes];
  const seconds = getRecurrenceSeconds(view, round);
  return seconds > 0 ? [{ type: 'delayed_failure', object: toTarget(view), seconds }] : [];
}

function findMemoryKill(cluster: ClusterState, view: WorkloadView): Risk | undefined {
  const kills = [...view.pods, ...view.olderPods].flatMap(listContainers).flatMap(({ spec, status, init }) => {
    const bytes = getMemoryLimit(spec);
    if (init || bytes === undefined || getRecentTermination(status, cluster.at)?.reason !== 'OOMKilled') return [];
    return [{ spec, bytes, seconds: getRunSeconds(status.state?.terminated ?? status.lastState?.terminated) ?? 0 }];
  });
  const [slowest] = kills.sort((a, b) => b.seconds - a.seconds);
  if (slowest === undefined) return undefined;
  const { spec, bytes, seconds } = slowest;
  const earlierLimits = view.earlier
    .flatMap(({ template }) => template.spec.containers)
    .filter(({ name, image }) => name === spec.name && image === spec.image)
    .flatMap((container) => getMemoryLimit(container) ?? []);
  const object = { ...toTarget(view), container: spec.name };
  return { type: 'memory', object, bytes, seconds, earlierLimits: [...new Set(earlierLimits)], samples: [] };
}

/** Growth is the subject of a plan only if the workload has no other problem. */
function findMemoryGrowth(cluster: ClusterState, view: WorkloadView, plan: Plan): Risk | undefined {
  const isDiagnosed = plan.preconditions.some(({ object }) => toTargetKey(object) === toTargetKey(view));
  if (!isDiagnosed || view.problems.length > 0) return undefined;
  for (const { name, labels, samples } of getWorkloadMetrics(cluster, view)) {
    const growth = name === 'memory_bytes' ? detectGrowth(samples) : undefined;
    if (growth === undefined) continue;
    const { current: bytes, slope } = growth;
    const object = { ...toTarget(view), container: labels.container };
    return { type: 'memory', object, bytes, seconds: bytes / slope, earlierLimits: [], samples: [] };
  }
  return undefined;
}

/** @throws MendgateError `Unavailable` if the usage cannot be read, so that the next round looks again. */
function findFullVolume(cluster: ClusterState, object: Resource): Risk[] {
  if (object.kind !== 'PersistentVolumeClaim') return [];
  const usage = measureVolume(cluster, object);
  const gap = usage === undefined ? findSignalGap(cluster, 'metrics', object.namespace) : undefined;
  if (gap !== undefined) throw new MendgateError('Unavailable', gap, 'Check the metrics source.');
  return (usage?.value ?? 0) >= fullVolumePercent ? [{ type: 'full_volume', object, samples: [] }] : [];
}

const isRestart = ({ action }: Plan): boolean => ['workload.restart', 'pod.delete', 'pod.evict'].includes(action.id);

/** Returns the factor by which a plan enlarges a volume, if it does. */
function getAddedCapacity(plan: Plan): number | undefined {
  const factors = listPatches(plan)
    .flatMap(({ changes }) => changes)
    .filter(({ path }) => /\/(?:sizeLimit|storage|ephemeral-storage)$/.test(path))
    .flatMap((change) => {
      const [before, after] = [parseQuantity(change.before), parseQuantity(change.after)];
      return before && after ? quantityToNumber(after) / Math.max(1, quantityToNumber(before)) : [];
    });
  return factors.find((factor) => factor > 1);
}

/**
 * Returns how long a workload must stay healthy to outlast its failure, or 0 if the stability window is enough.
 *
 * A restart and a larger volume remove no cause, so a run that has ended within an hour may do so again, and a volume
 * fills again. The age of a pod that still runs is no such period. The watch after a recovery covers that case.
 */
function getRecurrenceSeconds(view: WorkloadView, round: FixRound): number {
  const { plan } = round.proposal;
  const { longestGapSeconds = 0 } = plan.verification;
  const pauseSeconds = recurrenceFactor * longestGapSeconds;
  const capacity = getAddedCapacity(plan);
  if (capacity === undefined && !isRestart(plan)) return pauseSeconds > round.windowSeconds ? pauseSeconds : 0;
  const lifetimes = [...view.pods, ...view.failedPods]
    .flatMap(listContainers)
    .map(({ status: { state } }) => {
      const age = capacity === undefined ? undefined : ageSeconds(state?.running?.startedAt, getIncidentStart(round));
      return getRunSeconds(state?.terminated) ?? age ?? 0;
    })
    .filter((seconds) => seconds <= maxConfirmSeconds);
  return Math.ceil(Math.max(pauseSeconds, Math.max(longestGapSeconds, ...lifetimes) * (capacity ?? 1)));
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
const measureMemory = (cluster: ClusterState, view: WorkloadView, container: string | undefined) =>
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
const measureVolume = (cluster: ClusterState, { namespace, name }: Resource): UsageReading | undefined =>
  getHighest(
    getPvcMetrics(cluster, namespace, name)
      .filter((metric) => metric.name === 'volume_used_percent' || metric.name === 'volume_inodes_used_percent')
      .map(toReading),
  );
