import type { Alert } from '../../../../contracts/alerts/alert.ts';
import { isAwsResource, type Resource } from '../../../../contracts/common/resource.ts';
import { type Instant, secondsBetween } from '../../../../contracts/common/time.ts';
import { parseQuantity, quantityToNumber } from '../../../../contracts/kubernetes/quantity.ts';
import type { Plan } from '../../../../contracts/remediation/plan.ts';
import { listPatches } from '../../../../contracts/remediation/step.ts';
import type { Symptom, SymptomRecord } from '../../../../contracts/remediation/symptom.ts';
import { podsStuck } from '../../../diagnosis/causes/requests/registry.ts';
import { isLlmFixOfHealthyPods } from '../../../diagnosis/llm-precondition.ts';
import { hasHealthyPods } from '../../../diagnosis/revalidate.ts';
import {
  ageSeconds,
  getRecentTermination,
  getRunSeconds,
  listContainers,
} from '../../../evidence/cluster/pods/pod-state.ts';
import { listPvcReferences } from '../../../evidence/cluster/storage/pvcs.ts';
import { findView, type WorkloadView } from '../../../evidence/cluster/workloads/workload-view.ts';
import { toTarget } from '../../../evidence/finding.ts';
import { toTargetKey } from '../../../evidence/format.ts';
import { getDegradation } from '../../../evidence/metrics/degradation.ts';
import { getWorkloadMetrics } from '../../../evidence/metrics/lookup.ts';
import { detectGrowth } from '../../../evidence/metrics/memory.ts';
import { listUpstreamCallers } from '../../../evidence/metrics/serving-workloads.ts';
import type { ClusterState } from '../../../evidence/types.ts';
import type { RequestCounts } from '../../../platform/ports/evidence-sources.ts';
import { isStopped, listAffected, listPlanObjects } from '../kubernetes/subjects.ts';
import { maxExtendedWindowSeconds } from '../verify.ts';
import type { SymptomReader } from './evidence.ts';
import { fullVolumePercent, getMemoryLimit } from './growth.ts';
import { findLogSymptoms, hasFailures, summarizeLogs } from './logs.ts';
import { assessEndpoints, hasReadyPods } from './observe.ts';
import { assessCounts, findCheckSymptoms, findMetricSymptoms, measureVolume } from './signals.ts';
import { resolveServices, resolveWorkloads } from './subjects.ts';

/** These limit the reads of each check, and the size of the stored record. */
const limits = { namespaces: 3, resources: 50, workloads: 8, symptoms: 60 };
/** The log that shows the symptoms starts just before the first alert, within these bounds. */
const recentLog = { leadSeconds: 60, minSeconds: 120, maxSeconds: 600, latestSeconds: 20 };
/** A count needs two samples, so the shortest period that has one depends on the scrape interval. */
const latestCountSeconds = [15, 30, 60, 120];
/** A failure can precede its alert by 15 minutes or more, so what is usual is read from before that. */
const earlierLog = { sinceSeconds: 3600, untilSeconds: 1800 };

/** What a fix is for. */
export interface SymptomSubject {
  plan: Plan;
  alerts: readonly Alert[];
  /** When the first alert started. */
  since: Instant;
  now: Instant;
  gapFactor: number;
}

/** Records what is wrong at the objects of a plan, at those that the alerts name, and at their callers. */
export async function captureSymptoms(reader: SymptomReader, subject: SymptomSubject): Promise<SymptomRecord> {
  const { plan, alerts } = subject;
  const planned = selectResources(listRunningObjects(plan));
  const named = dedupe([...planned, ...selectResources(alerts.flatMap(({ resource }) => resource ?? []))]);

  async function expand<T>(resources: readonly Resource[], list: (cluster: ClusterState, item: Resource) => T[]) {
    const groups = [...Map.groupBy(resources, ({ namespace }) => namespace)].map(([namespace, items]) =>
      reader.evaluate(namespace, (cluster) => items.flatMap((item) => list(cluster, item))),
    );
    return (await Promise.all(groups)).flat();
  }
  const expandWorkloads = <T>(
    resources: readonly Resource[],
    list: (cluster: ClusterState, view: WorkloadView) => T[],
  ) => expand(resources, (cluster, item) => resolveWorkloads(cluster, item).flatMap((view) => list(cluster, view)));

  const reported = await expand(named, resolveWorkloads);
  const others = await expand(selectResources(listAffected(plan)), resolveWorkloads);
  const callers = await expandWorkloads(named, listUpstreamCallers);
  const workloads = dedupe([...reported, ...others, ...callers])
    .filter((view) => !isStopped(plan, view))
    .slice(0, limits.workloads);
  const logs = await Promise.all(workloads.map((view) => captureLogs(reader, view, subject)));
  const metrics = await Promise.all(workloads.map((view) => captureMetrics(reader, view)));
  const services = (await expand(named, resolveServices)).map(toTarget);
  const symptoms: Symptom[] = [
    ...(await expandWorkloads(planned, (cluster, view) => findResourceSymptoms(cluster, view, subject))),
    ...(await expand(planned, findFullVolume)),
    ...logs.flatMap((log) => log.symptoms),
    ...metrics.flatMap((item) => item.symptoms),
    ...(await expand(dedupe([...named, ...services]), findCheckSymptoms)),
    ...(await expand(services, findMissingEndpoints)),
    // Stopping the workload that an alert is about resolves the alert, but is no recovery.
    ...reported
      .filter((view) => !hasReadyPods(view) || isStopped(plan, view))
      .map((view) => ({ type: 'unready_pods', object: toTarget(view) }) as const),
  ];
  const endings = [...logs, ...metrics].flatMap(({ hadEnded }) => hadEnded ?? []);
  const distinct = new Map(symptoms.map((symptom) => [JSON.stringify(symptom), symptom]));
  return {
    symptoms: [...distinct.values()].slice(0, limits.symptoms),
    watched: logs.map((log) => log.watched),
    ...(endings.length > 0 && !endings.includes(false) && { hadEnded: true }),
    wasHealthy: isAlreadyHealthy(plan, reported),
  };
}

const listRunningObjects = (plan: Plan) => listPlanObjects(plan).filter((object) => !isStopped(plan, object));

/** Selects the namespaced objects that are within the limits. */
function selectResources(resources: readonly Resource[]): Resource[] {
  const namespaced = resources.filter((item) => item.namespace !== undefined && !isAwsResource(item));
  const groups = [...Map.groupBy(namespaced, ({ namespace }) => namespace).values()];
  return dedupe(groups.slice(0, limits.namespaces).flat()).slice(0, limits.resources);
}

const dedupe = <T extends Resource>(items: readonly T[]): T[] => [
  ...new Map(items.map((item) => [toTargetKey(item), item])).values(),
];

const findMissingEndpoints = (cluster: ClusterState, service: Resource): Symptom[] =>
  assessEndpoints(service, cluster).is === 'unchanged' ? [{ type: 'no_endpoints', object: service }] : [];

async function captureLogs(reader: SymptomReader, view: WorkloadView, { plan, since, now }: SymptomSubject) {
  const age = Math.max(0, Math.ceil(secondsBetween(since, now)));
  const read = async (period: Parameters<SymptomReader['readLogs']>[1]) => {
    const log = await reader.readLogs(view, period);
    return 'reason' in log ? undefined : log;
  };
  const sinceSeconds = Math.min(recentLog.maxSeconds, Math.max(recentLog.minSeconds, age + recentLog.leadSeconds));
  const recent = (await read({ sinceSeconds })) ?? summarizeLogs([], now);
  // After a long wait for approval, the recent log no longer covers the start of the incident.
  const missedSeconds = age + recentLog.leadSeconds - sinceSeconds;
  const opening =
    missedSeconds > 0
      ? await read({ sinceSeconds: sinceSeconds + missedSeconds, untilSeconds: missedSeconds })
      : undefined;
  const earlier = [recent, opening].some((log) => log && hasFailures(log))
    ? await read({ sinceSeconds: age + earlierLog.sinceSeconds, untilSeconds: age + earlierLog.untilSeconds })
    : undefined;
  return findLogSymptoms(toTarget(view), {
    recent,
    latest: recent.requests > 0 ? await read({ sinceSeconds: recentLog.latestSeconds }) : undefined,
    opening,
    earlier,
    evidence: plan.evidence.flatMap(({ ref, message }) => (ref?.type === 'log' ? message : [])),
  });
}

/** `hadEnded` is undefined if the latest requests cannot show any of the symptoms. */
async function captureMetrics(reader: SymptomReader, view: WorkloadView) {
  const evaluate = <T>(check: (cluster: ClusterState, current: WorkloadView) => T) =>
    reader.evaluate(view.namespace, (cluster) => {
      const current = findView(cluster, toTarget(view));
      return current && check(cluster, current);
    });
  const isCounted = await evaluate((cluster, current) => getDegradation(cluster, current).hasRequestMetrics);
  let latest: RequestCounts | undefined;
  for (const seconds of isCounted ? latestCountSeconds : [])
    latest ??= await reader.countRequests(toTarget(view), seconds);
  const symptoms = (await evaluate((cluster, current) => findMetricSymptoms(cluster, current, latest))) ?? [];
  const statuses = symptoms.flatMap((symptom) => assessCounts(symptom, latest) ?? []);
  return { symptoms, hadEnded: statuses.length > 0 ? statuses.every(({ is }) => is === 'ended') : undefined };
}

/** Finds what a workload ran out of, and otherwise how long its failure took to appear. */
function findResourceSymptoms(cluster: ClusterState, view: WorkloadView, subject: SymptomSubject): Symptom[] {
  const memory = findMemoryKill(cluster, view) ?? findMemoryGrowth(cluster, view, subject.plan);
  const volumes = view.pods
    .flatMap(listPvcReferences)
    .map(({ claim }) => ({ kind: 'PersistentVolumeClaim', namespace: view.namespace, name: claim }))
    .flatMap((claim) =>
      getAddedCapacity(subject.plan) || isRestart(subject.plan) ? findFullVolume(cluster, claim) : [],
    );
  if (memory !== undefined || volumes.length > 0) return [...(memory ? [memory] : []), ...volumes];
  const seconds = getRecurrenceSeconds(view, subject);
  return seconds > 0 ? [{ type: 'delayed_failure', object: toTarget(view), seconds }] : [];
}

function findMemoryKill(cluster: ClusterState, view: WorkloadView): Symptom | undefined {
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
function findMemoryGrowth(cluster: ClusterState, view: WorkloadView, plan: Plan): Symptom | undefined {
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

const findFullVolume = (cluster: ClusterState, object: Resource): Symptom[] =>
  object.kind === 'PersistentVolumeClaim' && (measureVolume(cluster, object)?.value ?? 0) >= fullVolumePercent
    ? [{ type: 'full_volume', object, samples: [] }]
    : [];

const isRestart = ({ action, pattern }: Plan): boolean => action.id === 'workload.restart' || pattern === podsStuck.id;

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
function getRecurrenceSeconds(view: WorkloadView, { plan, since, gapFactor }: SymptomSubject): number {
  const { longestGapSeconds = 0 } = plan.verification;
  if (longestGapSeconds > maxExtendedWindowSeconds) return gapFactor * longestGapSeconds;
  const capacity = getAddedCapacity(plan);
  if (capacity === undefined && !isRestart(plan)) return 0;
  const lifetimes = [...view.pods, ...view.failedPods]
    .flatMap(listContainers)
    .map(({ status: { state } }) => {
      const age = capacity === undefined ? undefined : ageSeconds(state?.running?.startedAt, since);
      return getRunSeconds(state?.terminated) ?? age ?? 0;
    })
    .filter((seconds) => seconds <= maxExtendedWindowSeconds);
  return Math.ceil(Math.max(longestGapSeconds, ...lifetimes) * (capacity ?? 1));
}

/** Whether a plan is verified only by the health of workloads that are healthy already. */
function isAlreadyHealthy(plan: Plan, workloads: readonly WorkloadView[]): boolean {
  const hasOwnChecks = plan.verification.type === 'runbook' && plan.verification.checks.length > 0;
  if (plan.preconditions.some(isLlmFixOfHealthyPods)) return !hasOwnChecks;
  if (plan.verification.type !== 'kubernetes' || plan.preconditions.length === 0) return false;
  if (plan.preconditions.some(hasHealthyPods)) return true;
  return listRunningObjects(plan).every((object) => {
    const view = workloads.find((item) => toTargetKey(item) === toTargetKey(object));
    return view !== undefined && hasReadyPods(view) && view.problems.length === 0 && view.failedPods.length === 0;
  });
}
