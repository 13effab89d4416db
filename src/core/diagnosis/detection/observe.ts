import type { TrackedProblem } from '../../../contracts/changes/detection.ts';
import type { KubeObject, Pod } from '../../../contracts/kubernetes/core.ts';
import { findFailedRun, listJobRuns } from '../../evidence/cluster/batch/runs.ts';
import { listContainerProblems } from '../../evidence/cluster/pods/health.ts';
import { isActivePod, isReady, listContainers } from '../../evidence/cluster/pods/pod-state.ts';
import { findTrueCondition } from '../../evidence/cluster/workloads/jobs.ts';
import { filterTopLevel } from '../../evidence/cluster/workloads/kinds.ts';
import { getController } from '../../evidence/cluster/workloads/ownership.ts';
import { getHealth } from '../../evidence/history/health.ts';
import { asRecord, parsePods } from '../../evidence/state/parse.ts';
import type { ClusterState } from '../../evidence/types.ts';

/** A problem that a workload has now. */
export interface Problem extends Pick<TrackedProblem, 'type' | 'progress'> {
  message: string;
  /** How long it must last. */
  seconds: number;
  isOutage: boolean;
}

/** What one read says about a workload. */
export interface Observation {
  object: TrackedProblem['object'];
  problems: Problem[];
  /**
   * What it means that a problem is not among `problems`. It is `likely` to have ended if the workload is not ready
   * yet, and `unknown` while a CronJob runs again.
   */
  recovery: 'certain' | 'likely' | 'unknown';
}

/** Fewer restarts are common while an application waits for a dependency. */
const minRestarts = 3;
/** StatefulSets and DaemonSets have no progress deadline, and a database replica can take long to start. */
const stallSeconds = 1800;

/**
 * Observes the workloads of one kind in a namespace. Jobs of a CronJob are observed through it.
 *
 * @returns Undefined if the workloads, or their pods or Jobs, could not be listed.
 */
export function observeWorkloads(
  cluster: ClusterState,
  { kind, namespace }: Omit<TrackedProblem['object'], 'name'>,
  forSeconds: number,
): Observation[] | undefined {
  const workloads = cluster.list(kind, namespace);
  const parts = cluster.list(isBatchKind(kind) ? 'Job' : 'Pod', namespace);
  if (workloads.is === 'unknown' || parts.is === 'unknown') return undefined;
  const identify = ({ metadata }: KubeObject) => ({ kind, namespace, name: metadata.name });
  if (isBatchKind(kind))
    return filterTopLevel(workloads.objects).map((job) => ({ object: identify(job), ...observeJob(cluster, job) }));
  const pods = Map.groupBy(parsePods(parts.objects).valid.filter(isActivePod), getWorkloadKey);
  return workloads.objects.map((workload) => {
    const own = pods.get(`${kind}/${workload.metadata.name}`) ?? [];
    return { object: identify(workload), ...observeReplicas(cluster, workload, own, forSeconds) };
  });
}

/** Whether workloads of this kind run to completion. */
export const isBatchKind = (kind: string): boolean => kind === 'Job' || kind === 'CronJob';

/** A ReplicaSet is named after its owner and the hash in its pods' labels, so it need not be read. */
function getWorkloadKey(pod: Pod): string {
  const { kind, name = '' } = getController(pod) ?? {};
  if (kind !== 'ReplicaSet') return `${kind}/${name}`;
  const owner = pod.metadata.labels?.['rollouts-pod-template-hash'] === undefined ? 'Deployment' : 'Rollout';
  return `${owner}/${name.replace(/-[^-]*$/, '')}`;
}

function observeJob(cluster: ClusterState, workload: KubeObject): Omit<Observation, 'object'> {
  if (asRecord(workload.spec).suspend === true) return { problems: [], recovery: 'certain' };
  const run = findFailedRun(cluster, workload);
  if (run.is === 'failed') {
    const message = `Job ${run.job.metadata.name} failed with ${run.reason}: ${run.message}`;
    return { problems: [{ type: 'JobFailed', message, seconds: 0, isOutage: false }], recovery: 'certain' };
  }
  const found = listJobRuns(cluster, workload);
  const [latest] = found.is === 'found' ? found.runs : [];
  const isRunning = latest && !findTrueCondition(latest, 'Complete') && !findTrueCondition(latest, 'Failed');
  return { problems: [], recovery: isRunning ? 'unknown' : 'certain' };
}

function observeReplicas(
  { at }: ClusterState,
  workload: KubeObject,
  pods: readonly Pod[],
  forSeconds: number,
): Omit<Observation, 'object'> {
  const failing = pods.flatMap((pod) => listContainerProblems(pod, at));
  const describe = ({ pod, message }: (typeof failing)[number]) => `Pod ${pod.metadata.name}: ${message}`;
  const crashing = failing.find(
    ({ symptom, pod, spec }) =>
      symptom === 'crash' &&
      listContainers(pod).some((item) => item.spec === spec && item.status.restartCount >= minRestarts),
  );
  const blocked = failing.find(({ symptom }) => symptom !== 'crash');
  const stuck = findStuckRollout(workload, blocked && { message: describe(blocked), seconds: forSeconds });
  const isOutage = !pods.some(isReady);
  const problems: Problem[] = [];
  if (crashing) problems.push({ type: 'CrashLoopBackOff', message: describe(crashing), seconds: forSeconds, isOutage });
  if (stuck) problems.push({ type: 'RolloutStuck', ...stuck, isOutage });
  return { problems, recovery: (getHealth(workload) ?? 'healthy') === 'healthy' ? 'certain' : 'likely' };
}

type Stall = Pick<Problem, 'message' | 'seconds' | 'progress'>;

/** `blocked` is a container that cannot start. Without one, a rollout is stuck only once it has stopped advancing. */
function findStuckRollout(workload: KubeObject, blocked: Stall | undefined): Stall | undefined {
  const [spec, status] = [asRecord(workload.spec), asRecord(workload.status)];
  const { generation } = asRecord(workload.metadata);
  // Until the controller has seen an edit, the status is about the previous rollout.
  if (spec.paused === true || Number(status.observedGeneration) < Number(generation)) return undefined;
  if (workload.kind === 'Deployment' || workload.kind === 'Rollout') {
    const { reason, message } =
      [status.conditions]
        .flat()
        .map(asRecord)
        .find(({ type }) => type === 'Progressing') ?? {};
    if (reason === 'ProgressDeadlineExceeded') return { message: `${reason}: ${message}`, seconds: 0 };
    return reason === 'NewReplicaSetAvailable' ? undefined : blocked;
  }
  const strategy = asRecord(spec.updateStrategy);
  const [desired, updated, ready] = (
    workload.kind === 'DaemonSet'
      ? [status.desiredNumberScheduled, status.updatedNumberScheduled, status.numberReady]
      : [spec.replicas ?? 1, status.updatedReplicas, status.readyReplicas]
  ).map((count) => Number(count ?? 0)) as [number, number, number];
  const isRollingOut = updated < desired || status.currentRevision !== status.updateRevision;
  const isHeldBack = strategy.type === 'OnDelete' || Number(asRecord(strategy.rollingUpdate).partition) > 0;
  // The last pod of a DaemonSet counts as updated before it starts, so the counts cannot show that it is stuck.
  if (blocked || !isRollingOut || isHeldBack || desired === 0) return blocked;
  return {
    message: `${updated} of ${desired} pods are updated and ${ready} are ready, with no progress for ${stallSeconds / 60} minutes`,
    seconds: stallSeconds,
    progress: `${generation}/${updated}/${ready}`,
  };
}
