import { formatResource, type Resource } from '../../../../contracts/common/resource.ts';
import { formatDuration, type Instant, toMillis } from '../../../../contracts/common/time.ts';
import type { ObservationOf } from '../../../../contracts/diagnosis/observation.ts';
import type { Pod } from '../../../../contracts/kubernetes/core.ts';
import type { Symptom, SymptomRecord, WatchedWorkload } from '../../../../contracts/remediation/symptom.ts';
import { findCondition } from '../../../evidence/cluster/pods/pod-state.ts';
import { findView, type WorkloadView } from '../../../evidence/cluster/workloads/workload-view.ts';
import { toTargetKey } from '../../../evidence/format.ts';
import { isTelemetryError } from '../../../evidence/logs/pattern.ts';
import type { ClusterState } from '../../../evidence/types.ts';
import type { LogPeriod } from '../../../platform/ports/cluster.ts';
import { countReadyEndpoints } from '../kubernetes/namespace-health.ts';
import { isSince } from '../kubernetes/workload.ts';
import type { SymptomReader } from './evidence.ts';
import { addSample, assessMemory, assessVolume, getMemoryLimit } from './growth.ts';
import {
  assessLogError,
  assessOtherErrors,
  assessRequests,
  describeUnreadable,
  getQuietSeconds,
  isQuoted,
  type LogReading,
} from './logs.ts';
import { assessCheck, assessCounts, assessMetric, assessOutage, measureMemory, measureVolume } from './signals.ts';
import { ended, type SymptomStatus, type Timing, toOpen, toStopped } from './status.ts';

/** A workload with little traffic must have time to receive a request. */
const maxRecentSeconds = 300;

/** Whether a workload has the pods that it should, and all of them are ready. */
export const hasReadyPods = ({ pods, unready, object }: WorkloadView): boolean =>
  pods.length > 0 && unready.length === 0 && (object.status?.replicas ?? pods.length) >= (object.spec.replicas ?? 1);

/** Whether a Service has a ready endpoint. */
export function assessEndpoints(service: Resource, cluster: ClusterState): SymptomStatus {
  const slices = cluster.list('EndpointSlice', service.namespace);
  const name = formatResource(service);
  if (slices.is === 'unknown') return toOpen(`the endpoints of ${name} cannot be read (${slices.reason})`);
  return countReadyEndpoints(service.name, slices.objects) > 0
    ? ended
    : { is: 'unchanged', message: `${name} has no ready endpoints` };
}

/** Adds the present usage to the symptoms that follow a resource. Call it at every check that passes. */
export async function sampleUsage(
  reader: SymptomReader,
  symptoms: readonly Symptom[],
  { stableSince, now }: { stableSince: Instant; now: Instant },
): Promise<Symptom[]> {
  const sample = async (symptom: Symptom): Promise<Symptom> => {
    if (!('samples' in symptom)) return symptom;
    const { type, object, samples } = symptom;
    const latest = await reader.evaluate(object.namespace, (cluster) => {
      if (type !== 'memory') return measureVolume(cluster, object);
      const view = findView(cluster, object);
      return view && measureMemory(cluster, view, object.container);
    });
    // A source repeats its last value until it has a new one, which would look like level usage.
    const { at = toMillis(now) / 1000, value } = latest ?? {};
    return { ...symptom, samples: addSample(samples, toMillis(stableSince) / 1000, at, value) };
  };
  return Promise.all(symptoms.map(sample));
}

/**
 * Assesses the recorded symptoms, and looks for failures that the fix has caused or revealed.
 *
 * @param isMonitored - Whether a probe or a resolved alert shows that requests succeed. Errors of unknown age are then noise,
 * unless the diagnosis quotes them.
 * @returns The status of each recorded symptom, and of each new failure.
 */
export async function observeSymptoms(
  reader: SymptomReader,
  { symptoms, watched }: SymptomRecord,
  { timing, isMonitored }: { timing: Timing; isMonitored: boolean },
): Promise<SymptomStatus[]> {
  const relevant = symptoms.filter(
    (symptom) => symptom.type !== 'log_error' || symptom.isNew || symptom.isCited || !isMonitored,
  );
  const logs = await Promise.all(
    watched.map((workload) => observeLogs(reader, workload, relevant, timing, { skipOtherErrors: isMonitored })),
  );
  const others = await Promise.all(
    relevant.map(
      async (symptom) =>
        (await observeCounts(reader, symptom, timing, isMonitored)) ??
        reader.evaluate(symptom.object.namespace, (cluster) => assess(symptom, cluster, timing) ?? []),
    ),
  );
  const outages = await Promise.all(
    watched.map(async ({ object }) => {
      const counts = await reader.countRequests(object, getRecentSeconds(timing.stableSeconds));
      return counts ? reader.evaluate(object.namespace, (cluster) => assessOutage(cluster, object, counts) ?? []) : [];
    }),
  );
  return [logs, others, outages].flat(2);
}

/** Assesses only the requests that are logged or counted, which show within seconds that a fix is useless or harmful. */
export async function observeRequests(
  reader: SymptomReader,
  record: SymptomRecord,
  timing: Timing,
): Promise<SymptomStatus[]> {
  const symptoms = record.symptoms.filter(({ type }) => type === 'failed_requests');
  const serving = record.watched.filter(({ hadRequests }) => hadRequests);
  const statuses = await Promise.all([
    ...serving.map((workload) => observeLogs(reader, workload, symptoms, timing, { skipOtherErrors: true })),
    ...record.symptoms.map(async (symptom) => (await observeCounts(reader, symptom, timing, false)) ?? []),
  ]);
  return statuses.flat();
}

/** Reports a new error that the diagnosis saw, if it goes on. It may be a second fault, so it never counts against the fix. */
export async function observeDiagnosedError(
  reader: SymptomReader,
  { resource, age, severity, isOngoing, example, lastAt }: ObservationOf<'log'>,
  { stableSeconds }: Timing,
): Promise<SymptomStatus[]> {
  if (age !== 'new' || severity !== 'error' || !isOngoing || !resource.namespace || isTelemetryError(example))
    return [];
  const view = await reader.evaluate(resource.namespace, (cluster) => findView(cluster, resource));
  // A diagnosis takes every error of an unready pod for a new one, also those that the application always logs.
  const wasReady = ({ status }: Pod) =>
    !lastAt || !isSince(findCondition(status?.conditions, 'Ready')?.lastTransitionTime, lastAt);
  if (!view?.pods.some(wasReady)) return [];
  const log = await reader.readLogs(view, { sinceSeconds: getRecentSeconds(stableSeconds) });
  if ('reason' in log) return log.isTemporary ? [describeUnreadable(resource, log.reason)] : [];
  const [, error] = [...log.errors].find(([template, { count }]) => count > 1 && isQuoted(template, example)) ?? [];
  return error ? [toOpen(`${formatResource(resource)} still logs "${error.line}"`)] : [];
}

/** Whether the diagnosis quotes errors, and none of them was logged in a period. */
export async function haveCitedErrorsStopped(reader: SymptomReader, symptoms: readonly Symptom[], period: LogPeriod) {
  const cited = symptoms.filter((symptom) => symptom.type === 'log_error').filter(({ isCited }) => isCited);
  for (const { object, template } of cited) {
    const log = await readWorkloadLogs(reader, object, period);
    if ('reason' in log || log.errors.has(template)) return false;
  }
  return cited.length > 0;
}

async function readWorkloadLogs(reader: SymptomReader, workload: Resource, period: LogPeriod): Promise<LogReading> {
  const view = await reader.evaluate(workload.namespace, (cluster) => findView(cluster, workload));
  return view === undefined ? { reason: 'it has no pods' } : reader.readLogs(view, period);
}

/** The later half of the stable period, because callers take a moment to notice that a dependency is back. */
export const getRecentSeconds = (stableSeconds: number): number =>
  Math.ceil(Math.max(1, Math.min(stableSeconds / 2, maxRecentSeconds)));

/**
 * Returns undefined unless the symptom is a metric that the recent requests can show. Failures may come in bursts, so
 * a short period without any counts only if a monitor agrees.
 */
async function observeCounts(reader: SymptomReader, symptom: Symptom, { stableSeconds }: Timing, isMonitored: boolean) {
  if (symptom.type !== 'metric') return undefined;
  const counts = await reader.countRequests(symptom.object, getRecentSeconds(stableSeconds));
  const status = assessCounts(symptom, counts, stableSeconds);
  return status?.is === 'ended' && !isMonitored ? undefined : status;
}

/** Returns undefined for the symptoms that are assessed from logs. */
function assess(symptom: Symptom, cluster: ClusterState, timing: Timing): SymptomStatus | undefined {
  const { object } = symptom;
  const name = formatResource(object);
  const view = findView(cluster, object);
  // An alert also resolves when its workload is deleted or scaled to zero.
  const missing = toOpen(`${name} has no pods, or they cannot be read`);
  switch (symptom.type) {
    case 'failed_requests':
    case 'log_error':
      return undefined;
    case 'no_endpoints':
      return assessEndpoints(object, cluster);
    case 'failing_check':
      return assessCheck(symptom, cluster);
    case 'full_volume':
      return assessVolume(symptom, timing);
    case 'unready_pods':
      if (view === undefined) return missing;
      return hasReadyPods(view) ? ended : toOpen(`${name} still has pods that are not ready`);
    case 'metric':
      return view === undefined ? missing : assessMetric(symptom, cluster, view, timing.stableSeconds);
    case 'memory': {
      const container = view?.template.spec.containers.find((item) => item.name === (object.container ?? item.name));
      if (view === undefined) return missing;
      const isReported = measureMemory(cluster, view, object.container) !== undefined;
      return assessMemory(symptom, getMemoryLimit(container), timing, isReported);
    }
    case 'delayed_failure':
      // Time that has passed is no sign that the fix helped, so it does not count as an ended symptom.
      return timing.stableSeconds >= symptom.seconds
        ? undefined
        : toStopped(
            `the failure took a while to appear, so ${name} must stay healthy for ${formatDuration(symptom.seconds)}`,
          );
  }
}

async function observeLogs(
  reader: SymptomReader,
  workload: WatchedWorkload,
  symptoms: readonly Symptom[],
  { stableSeconds, gapFactor }: Timing,
  { skipOtherErrors }: { skipOtherErrors: boolean },
): Promise<SymptomStatus[]> {
  const own = symptoms.filter(({ object }) => toTargetKey(object) === toTargetKey(workload.object));
  const errors = own.filter((symptom) => symptom.type === 'log_error');
  const requests = own.find((symptom) => symptom.type === 'failed_requests');
  const quietSeconds = errors.map((error) => Math.min(stableSeconds, getQuietSeconds(error, gapFactor)));
  const sinceSeconds = Math.ceil(Math.max(getRecentSeconds(stableSeconds), ...quietSeconds));
  const log = await readWorkloadLogs(reader, workload.object, { sinceSeconds });
  const known = errors.map(({ template }) => template);
  const found = [
    ...(requests ? [] : [assessRequests(workload, undefined, log)]),
    ...(skipOtherErrors ? [] : [assessOtherErrors(workload, known, log)]),
  ];
  return [
    ...(requests ? [assessRequests(workload, requests, log)] : []),
    ...errors.flatMap((error) => assessLogError(workload, error, log, gapFactor) ?? []),
    ...found.filter(({ is }) => is !== 'ended'),
  ];
}
