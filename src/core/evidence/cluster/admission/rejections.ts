import type { Deployment, KubeObject } from '../../../../contracts/kubernetes/core.ts';
import { shortenAround } from '../../../../text/excerpt.ts';
import { citeObject, type Provenance } from '../../../../views/diagnosis/provenance.ts';
import type { Detection, NoFinding } from '../../finding.ts';
import { listServingWorkloads } from '../../metrics/serving-workloads.ts';
import { isStanding, listEventsByReason, listKnownEvents } from '../../state/events.ts';
import { memoizeByLists, memoizeByState } from '../../state/list-cache.ts';
import { asRecord } from '../../state/parse.ts';
import type { ClusterState } from '../../types.ts';
import { ageSeconds, findCondition } from '../pods/pod-state.ts';
import { listCronJobRuns } from '../workloads/jobs.ts';
import { forWorkload, type WorkloadView } from '../workloads/workload-view.ts';
import { type AdmissionError, type AdmissionErrorKind, parseAdmissionError } from './rejection-messages.ts';

/** The error that the API server returns when a workload's pods are created. */
export interface PodRejection {
  from: Provenance;
  message: string;
}

/** A new namespace briefly rejects pods. */
const graceSeconds = 20;
const transientRejection = /serviceaccount "default"|No API token|status unknown for quota|failed calling webhook/i;
/** The maximum controller backoff (1000 s) plus a margin. Without a newer event, retries have succeeded or stopped. */
export const recentSeconds = 1200;

/** Finds the error that currently prevents a workload from creating pods. Cached per view. */
export const findPodRejection = memoizeByState(
  (cluster, view: WorkloadView) => findInConditions(cluster, view) ?? findInEvents(cluster, view),
);

/** Controllers clear these conditions as soon as a pod is created. */
function findInConditions(cluster: ClusterState, { object, kind, namespace }: WorkloadView): PodRejection | undefined {
  const { conditions } = object.status ?? {};
  const progress = findCondition(conditions, 'Progressing');
  // Creating the ReplicaSet can fail too.
  const failure = progress?.reason === 'ReplicaSetCreateError' ? progress : findCondition(conditions, 'ReplicaFailure');
  if (failure === undefined || failure.reason === 'FailedDelete') return undefined;
  if (failure.type === 'ReplicaFailure' && failure.status !== 'True') return undefined;
  const isNew = (ageSeconds(failure.lastTransitionTime, cluster.at) ?? graceSeconds) < graceSeconds;
  if (isNew && mayBeTransient(cluster, namespace, failure.message ?? '')) return undefined;
  return {
    from: citeObject({ ...object, kind }),
    message: failure.message ?? failure.reason ?? 'no reason given',
  };
}

/** A terminating pod, as in a rollout, is about to release its share of a quota. */
function mayBeTransient(cluster: ClusterState, namespace: string | undefined, message: string): boolean {
  if (!message.includes('exceeded quota')) return transientRejection.test(message);
  const pods = cluster.list('Pod', namespace);
  return pods.is === 'unknown' || pods.objects.some(({ metadata }) => metadata.deletionTimestamp);
}

/** Events outlast the failure, so they count only while pods are missing and none has been created since. */
function findInEvents(cluster: ClusterState, view: WorkloadView): PodRejection | undefined {
  if (view.pods.length >= getDesiredPodCount(view)) return undefined;
  for (const controller of listPodControllers(cluster, view)) {
    const events = listKnownEvents(cluster, controller);
    const newest = events.findLast(({ reason }) => reason === 'FailedCreate');
    const created = events.findLast(({ reason }) => reason === 'SuccessfulCreate');
    // A controller often creates some pods and fails on the rest within the same second.
    if (newest === undefined || (created?.last ?? '') > (newest.last ?? '')) continue;
    if (!isStanding(cluster, controller, newest, recentSeconds)) continue;
    const firstSeenAge = ageSeconds(newest.first, cluster.at);
    if (
      newest.count < 2 &&
      (firstSeenAge ?? graceSeconds) < graceSeconds &&
      mayBeTransient(cluster, view.namespace, newest.message)
    )
      continue;
    return { from: newest.from, message: newest.message };
  }
  return undefined;
}

/** Returns the number of pods that the workload's controller should create. */
export function getDesiredPodCount({ kind, object }: WorkloadView): number {
  const { desiredNumberScheduled } = (object.status ?? {}) as { desiredNumberScheduled?: unknown };
  if (kind === 'DaemonSet') return typeof desiredNumberScheduled === 'number' ? desiredNumberScheduled : 0;
  return kind === 'Pod' ? 0 : (object.spec.replicas ?? 1);
}

/** Lists the objects that directly create the workload's pods. FailedCreate events are recorded on them. */
function listPodControllers(
  cluster: ClusterState,
  { kind, object, current }: WorkloadView,
): Pick<KubeObject, 'kind' | 'metadata'>[] {
  const { namespace } = object.metadata;
  const self = { kind, metadata: object.metadata };
  if (kind === 'Deployment') {
    const names = current
      ? [current.replicaSet]
      : (indexFailingReplicaSets(cluster, namespace).get(object.metadata.name) ?? []);
    return names.map((name) => ({ kind: 'ReplicaSet', metadata: { namespace, name } }));
  }
  if (kind !== 'CronJob') return [self];
  const jobs = cluster.list('Job', namespace);
  return jobs.is === 'unknown' ? [] : listCronJobRuns(asCronJob(object), jobs.objects).slice(0, 1);
}

/** Groups the ReplicaSets named in FailedCreate events by Deployment, for snapshots without ReplicaSets. */
const indexFailingReplicaSets = memoizeByLists((cluster, namespace: string | undefined) => {
  const events = listEventsByReason(cluster, namespace, 'FailedCreate') ?? [];
  const names = new Set(events.map((event) => String(asRecord(event.involvedObject).name)));
  return Map.groupBy(names, (name) => name.replace(/-[a-z0-9]{1,10}$/, ''));
});
const asCronJob = (object: Deployment): KubeObject => ({ ...object, kind: 'CronJob' });

/** A pod rejection whose message was recognized. */
export interface AdmissionRejection extends PodRejection {
  error: AdmissionError;
}

/** Wraps a detection for workloads rejected with one of `kinds`. It reports all others as healthy. */
export const analyzeRejection = <R extends Detection>(
  kinds: readonly AdmissionErrorKind[],
  analyze: (cluster: ClusterState, view: WorkloadView, rejection: AdmissionRejection) => R,
) =>
  forWorkload((cluster, view): R | NoFinding => {
    const rejection = findAdmissionRejection(cluster, view, kinds);
    return rejection === undefined ? { is: 'healthy' } : analyze(cluster, view, rejection);
  });

/** Returns the workload's current pod rejection if it is one of `kinds`. */
export function findAdmissionRejection(
  cluster: ClusterState,
  view: WorkloadView,
  kinds: readonly AdmissionErrorKind[],
): AdmissionRejection | undefined {
  const rejection = findPodRejection(cluster, view);
  const error = rejection === undefined ? undefined : parseAdmissionError(rejection.message);
  if (rejection === undefined || error === undefined || !kinds.includes(error.is)) return undefined;
  return { ...rejection, error };
}

/** Converts a rejection to evidence, truncating long messages. */
export const toRejectionEvidence = ({ from, message }: PodRejection) => ({
  from,
  message: `pod creation failed: ${shortenAround(message, 600)}`,
});

/** A workload and the admission error that blocks its pods. */
export interface RejectedWorkload {
  view: WorkloadView;
  rejection: AdmissionRejection;
}

const sharedCauses: readonly AdmissionErrorKind[] = ['quota-exceeded', 'webhook-unavailable'];

/**
 * Lists workloads blocked by an exceeded quota or an unavailable webhook. Skips kinds that cannot be listed.
 *
 * @param namespace - Undefined for all namespaces.
 */
export const listRejectedWorkloads = memoizeByState(
  (cluster, namespace: string | undefined): readonly RejectedWorkload[] =>
    listServingWorkloads(cluster, namespace).flatMap(({ view }) => {
      const rejection = view && findAdmissionRejection(cluster, view, sharedCauses);
      return view && rejection ? [{ view, rejection }] : [];
    }),
);
