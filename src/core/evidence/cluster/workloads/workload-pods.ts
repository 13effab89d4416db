import type { Instant } from '../../../../contracts/common/time.ts';
import type { Deployment, KubeObject, Pod, ReplicaSet } from '../../../../contracts/kubernetes/core.ts';
import { parseReplicaSets } from '../../state/parse.ts';
import type { ClusterState, UnknownResult } from '../../types.ts';
import { hasSuccessfulRerun, hasSuccessfulRetry } from '../batch/retries.ts';
import { isTransientCronFailure } from '../batch/runs.ts';
import { ageSeconds, isActivePod, isReady, listContainers } from '../pods/pod-state.ts';
import { getControllerRevisions, isAwaitingUpdate } from './controller-revisions.ts';
import {
  isCompleteOrSuspended,
  isRetryHealthy,
  isStaleFailedJob,
  listCronJobRuns,
  staleFailureSeconds,
} from './jobs.ts';
import {
  hasFailed,
  isOwner,
  listActivePodsByOwner,
  listFailedPodsByOwner,
  listOwnedPods,
  matchesTemplate,
  workloadSelectsPod,
} from './ownership.ts';
import { getDeploymentRevisions, type Revision } from './revisions.ts';

/** A workload's pods, split by revision if it has revisions. */
export interface WorkloadPods {
  current?: Revision | undefined;
  earlier?: readonly Revision[];
  pods: readonly Pod[];
  older?: readonly Pod[];
  failed?: readonly Pod[];
  unknownRevisions?: UnknownResult;
}

/**
 * Resolves the pods and revisions of a workload of any kind.
 *
 * @param object - The normalized form of `candidate`.
 * @returns `idle` if the workload is not expected to be running, as with a completed Job.
 */
export function resolveWorkloadPods(
  cluster: ClusterState,
  candidate: KubeObject,
  object: Deployment,
  pods: readonly Pod[],
): WorkloadPods | { is: 'idle' } | UnknownResult {
  const { namespace, name } = candidate.metadata;
  switch (candidate.kind) {
    case 'Deployment':
      return resolveDeploymentPods(cluster, candidate, object, pods);
    case 'Pod': {
      const self = pods.filter((pod) => pod.metadata.name === name && pod.metadata.namespace === namespace);
      return self.some((pod) => isBarePodFinished(pod, pods, cluster.at)) ? { is: 'idle' } : { pods: self };
    }
    case 'Job':
      return isCompleteOrSuspended(candidate) ||
        isStaleFailedJob(candidate, cluster.at) ||
        hasSuccessfulRerun(cluster, candidate)
        ? { is: 'idle' }
        : resolveJobPods(pods, candidate, cluster.at);
    case 'CronJob': {
      const jobs = cluster.list('Job', namespace);
      if (jobs.is === 'unknown') return jobs;
      const [newest] = listCronJobRuns(candidate, jobs.objects);
      return newest === undefined || isCompleteOrSuspended(newest) || isTransientCronFailure(candidate, cluster.at)
        ? { is: 'idle' }
        : resolveJobPods(pods, newest, cluster.at);
    }
    case 'StatefulSet':
    case 'DaemonSet':
      return resolveStatefulOrDaemonSetPods(cluster, candidate, pods);
    case 'ReplicaSet':
      return { pods: listOwnedPods(pods, candidate), failed: listFailedPodsByOwner(pods, candidate.kind, name) };
    default:
      return resolveCustomPods(cluster, candidate, object, pods);
  }
}

/** Whether a pod without an owner has finished and needs no attention. */
const isBarePodFinished = (pod: Pod, pods: readonly Pod[], at: Instant): boolean =>
  pod.status?.phase === 'Succeeded' ||
  isEndedInteractiveSession(pod) ||
  isStaleFailedPod(pod, at) ||
  hasSuccessfulRetry(pod, pods);

/** An interactive pod exits with the status of the user's last command, which does not indicate a failure. */
const isEndedInteractiveSession = ({ spec, status }: Pod): boolean =>
  status?.phase === 'Failed' &&
  spec.containers.every((container) => container.tty === true && container.stdin === true);

/** Whether the pod failed more than a day ago and is only awaiting cleanup. */
function isStaleFailedPod(pod: Pod, at: Instant): boolean {
  if (pod.status?.phase !== 'Failed') return false;
  // An evicted or rejected pod may have no container status.
  const ages = [
    pod.status.startTime,
    ...(pod.status.conditions ?? []).map(({ lastTransitionTime }) => lastTransitionTime),
  ].flatMap((time) => ageSeconds(time, at) ?? []);
  const exitAges = listContainers(pod).flatMap(
    ({ status }) => ageSeconds(status.state?.terminated?.finishedAt, at) ?? [],
  );
  const known = exitAges.length > 0 ? exitAges : ages;
  return known.length > 0 && Math.min(...known) > staleFailureSeconds;
}

/** Custom controllers own their pods either directly or through ReplicaSets. */
function resolveCustomPods(
  cluster: ClusterState,
  candidate: KubeObject,
  object: Deployment,
  pods: readonly Pod[],
): WorkloadPods {
  const { name, namespace } = candidate.metadata;
  const listed = cluster.list('ReplicaSet', namespace);
  const listPods = (replicaSet: string) => listActivePodsByOwner(pods, 'ReplicaSet', replicaSet);
  // An aborted canary keeps the highest revision number but has no pods.
  const active = listReplicaSetsByOwner(
    listed.is === 'found' ? parseReplicaSets(listed.objects).valid : [],
    name,
  ).filter(({ metadata }) => isOwner(candidate, metadata.ownerReferences) && listPods(metadata.name).length > 0);
  const all = [...listOwnedPods(pods, candidate), ...active.flatMap(({ metadata }) => listPods(metadata.name))];
  const failed = listFailedPodsByOwner(pods, candidate.kind, name);
  const { current, earlier } = getDeploymentRevisions(object, active);
  const older = earlier.flatMap(({ replicaSet }) => listPods(replicaSet));
  // A canary can be paused indefinitely, so failures of the stable revision must be analyzed too.
  if (older.length === 0 || !older.every(isReady)) return { pods: all, failed };
  return { current, earlier, older, failed, pods: all.filter((pod) => !older.includes(pod)) };
}

function resolveStatefulOrDaemonSetPods(
  cluster: ClusterState,
  candidate: KubeObject,
  pods: readonly Pod[],
): WorkloadPods {
  const owned = listOwnedPods(pods, candidate);
  const older = candidate.kind === 'StatefulSet' ? owned.filter((pod) => isAwaitingUpdate(candidate, pod)) : [];
  return {
    ...getControllerRevisions(cluster, candidate, owned),
    pods: older.length === 0 ? owned : owned.filter((pod) => !older.includes(pod)),
    older,
    failed: listFailedPodsByOwner(pods, candidate.kind, candidate.metadata.name),
  };
}

/** Includes failed pods, because a Job with `restartPolicy: Never` may have no others. */
function resolveJobPods(pods: readonly Pod[], job: KubeObject, at: Instant): WorkloadPods {
  const failed = listFailedPodsByOwner(pods, 'Job', job.metadata.name).filter((pod) =>
    isOwner(job, pod.metadata.ownerReferences),
  );
  const active = listOwnedPods(pods, job);
  return { pods: isRetryHealthy(active, failed, at) ? active : [...active, ...failed], failed };
}

const ownerIndexCache = new WeakMap<readonly ReplicaSet[], Map<string, ReplicaSet[]>>();
/** Indexed because a namespace can contain thousands of ReplicaSets. */
function listReplicaSetsByOwner(replicaSets: readonly ReplicaSet[], owner: string): readonly ReplicaSet[] {
  let index = ownerIndexCache.get(replicaSets);
  if (index === undefined) {
    index = new Map();
    for (const replicaSet of replicaSets) {
      for (const name of new Set((replicaSet.metadata.ownerReferences ?? []).map((reference) => reference.name))) {
        const group = index.get(name);
        if (group === undefined) index.set(name, [replicaSet]);
        else group.push(replicaSet);
      }
    }
    ownerIndexCache.set(replicaSets, index);
  }
  return index.get(owner) ?? [];
}

function resolveDeploymentPods(
  cluster: ClusterState,
  candidate: KubeObject,
  object: Deployment,
  pods: readonly Pod[],
): WorkloadPods {
  const replicaSets = cluster.list('ReplicaSet', candidate.metadata.namespace);
  // Without ReplicaSets, treat the pods that match the template as the current revision.
  const byTemplate = (): WorkloadPods => {
    const current = pods.filter((pod) => workloadSelectsPod(object, pod) && matchesTemplate(object.spec.template, pod));
    return { pods: current.filter(isActivePod), failed: current.filter(hasFailed) };
  };
  if (replicaSets.is === 'unknown') return { ...byTemplate(), unknownRevisions: replicaSets };
  const owned = listReplicaSetsByOwner(parseReplicaSets(replicaSets.objects).valid, candidate.metadata.name).filter(
    (replicaSet) => isOwner(candidate, replicaSet.metadata.ownerReferences),
  );
  // A hand-assembled snapshot may contain pods but not their ReplicaSets.
  if (owned.length === 0) return byTemplate();
  const { current, earlier } = getDeploymentRevisions(object, owned);
  const listReplicaSetPods = (replicaSet: string) => listActivePodsByOwner(pods, 'ReplicaSet', replicaSet);
  return {
    current,
    earlier,
    pods: current === undefined ? [] : listReplicaSetPods(current.replicaSet),
    older: earlier.flatMap((revision) => listReplicaSetPods(revision.replicaSet)),
    failed: current === undefined ? [] : listFailedPodsByOwner(pods, 'ReplicaSet', current.replicaSet),
  };
}
