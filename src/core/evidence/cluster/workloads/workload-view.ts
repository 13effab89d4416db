import type { Resource } from '../../../../contracts/common/resource.ts';
import type { Instant } from '../../../../contracts/common/time.ts';
import type { Deployment, KubeObject, Pod, PodTemplate } from '../../../../contracts/kubernetes/core.ts';
import { formatRoughDuration } from '../../../../views/common/time.ts';
import { citeObject, toEvidenceGap } from '../../../../views/diagnosis/provenance.ts';
import type { Detection, NoFinding } from '../../finding.ts';
import { parsePods } from '../../state/parse.ts';
import type { ClusterState, UnknownResult } from '../../types.ts';
import { assessPod } from '../pods/assessment.ts';
import { isStandby, type PodProblem } from '../pods/health.ts';
import { ageSeconds, findCondition, isReady, isStable, listContainers, type PodContainer } from '../pods/pod-state.ts';
import { isSpareReplicaOnSingleNode } from '../scheduling/expected-pending.ts';
import { longRunningKinds } from './kinds.ts';
import { normalizeWorkload } from './normalize.ts';
import type { Revision } from './revisions.ts';
import { isRolloutProgressing } from './rollout-progress.ts';
import { resolveWorkloadPods, type WorkloadPods } from './workload-pods.ts';

/** A workload with its pods, revisions and pod problems. The main input of most analyzers. */
export interface WorkloadView {
  kind: string;
  namespace: string | undefined;
  name: string;
  /** The workload normalized to the shape of a Deployment. */
  object: Deployment;
  template: PodTemplate;
  current: Revision | undefined;
  earlier: readonly Revision[];
  /** Active pods of the current revision. For a Job, also failed pods that no healthy retry has replaced. */
  pods: readonly Pod[];
  /** The subset of `pods` that is not ready. */
  unready: readonly Pod[];
  /** Containers of `pods` that are not running steadily. Precomputed so that analyzers can skip the rest. */
  unstableContainers: readonly PodContainer[];
  olderPods: readonly Pod[];
  /** Failed pods that still exist, such as evicted pods. */
  failedPods: readonly Pod[];
  problems: readonly PodProblem[];
  /** Set while a rollout is given its time. Its unready pods then have no problems. */
  isProgressing?: true;
  /** Set if ReplicaSets could not be read. Analyzers that need revisions should return it. */
  unknownRevisions: UnknownResult | undefined;
  /** Describes the missing replicas if there are fewer pods than desired. */
  shortfall: string | undefined;
}
/** `idle` means that the workload is not expected to have pods. */
type ViewResult = { is: 'found'; view: WorkloadView } | { is: 'idle' } | UnknownResult;

/** Grace period for a controller to create the first pod. */
const noPodsSeconds = 60;
/** Grace period for additional pods, which may have just been requested. */
const fewPodsSeconds = 300;

/** A view depends only on lists, so it is built once for all collection rounds. */
const viewsByLists = new WeakMap<ClusterState['listCacheKey'], Map<KubeObject, ViewResult>>();
/** Each state gets its own copy, because views are cache keys for log and metric results that change between rounds. */
const viewsByState = new WeakMap<ClusterState, Map<KubeObject, ViewResult>>();
/**
 * Returns the cached view of a workload, `idle` if it should have no pods, or `unknown` if it or its pods are
 * unreadable.
 */
export function getWorkloadView(cluster: ClusterState, candidate: KubeObject): ViewResult {
  let cache = viewsByState.get(cluster);
  if (cache === undefined) {
    cache = new Map();
    viewsByState.set(cluster, cache);
  }
  let result = cache.get(candidate);
  // Repeat unknown lookups so that the cluster state records the evidence gap.
  if (result === undefined || result.is === 'unknown') {
    const shared = getSharedView(cluster, candidate);
    result = shared.is === 'found' ? { is: 'found', view: withRolloutProgress(cluster, shared.view) } : shared;
    cache.set(candidate, result);
  }
  return result;
}

/** Finds a long-running workload that is not scaled to zero. */
export function findView(cluster: ClusterState, resource: Resource): WorkloadView | undefined {
  const kind = longRunningKinds.find((item) => item === resource.kind);
  const found = kind && cluster.get({ kind, namespace: resource.namespace, name: resource.name });
  const result = found?.is === 'found' ? getWorkloadView(cluster, found.object) : undefined;
  return result?.is === 'found' ? result.view : undefined;
}

/** Progress depends on logs, so it is not part of the shared view. */
const withRolloutProgress = (cluster: ClusterState, view: WorkloadView): WorkloadView =>
  isRolloutProgressing(cluster, view) ? { ...view, problems: [], isProgressing: true } : { ...view };

function getSharedView(cluster: ClusterState, candidate: KubeObject): ViewResult {
  const cache = viewsByLists.get(cluster.listCacheKey) ?? new Map<KubeObject, ViewResult>();
  viewsByLists.set(cluster.listCacheKey, cache);
  const cached = cache.get(candidate);
  if (cached !== undefined && cached.is !== 'unknown') return cached;
  const shared = buildView(cluster, candidate);
  cache.set(candidate, shared);
  return shared;
}

function buildView(cluster: ClusterState, candidate: KubeObject): ViewResult {
  const { namespace, name } = candidate.metadata;
  const parsed = normalizeWorkload(candidate);
  if ('reason' in parsed) {
    // `findCandidates` already reports unparsable pods.
    if (candidate.kind === 'Pod') return { is: 'idle' };
    return { is: 'unknown', ...toEvidenceGap(citeObject(candidate), parsed.reason) };
  }
  const object = parsed.value;
  // A workload that is scaled to zero is expected to have no pods.
  if (object.spec.replicas === 0) return { is: 'idle' };
  const listed = cluster.list('Pod', namespace);
  if (listed.is === 'unknown') return listed;
  const resolved = resolveWorkloadPods(cluster, candidate, object, parsePods(listed.objects).valid);
  if ('is' in resolved) return resolved;
  const pods = resolved.pods.filter(
    (pod) =>
      isReady(pod) ||
      !(
        isSpareReplicaOnSingleNode(cluster, candidate, pod, resolved.pods) ||
        (candidate.kind === 'Deployment' && isStandby(pod, resolved.pods, cluster.at))
      ),
  );
  const siblings = [...resolved.pods, ...(resolved.older ?? [])];
  return {
    is: 'found',
    view: {
      kind: candidate.kind,
      namespace,
      name,
      object,
      template: object.spec.template,
      current: resolved.current,
      earlier: resolved.earlier ?? [],
      pods,
      unready: pods.filter((pod) => !isReady(pod)),
      unstableContainers: pods.flatMap((pod) => listContainers(pod).filter((container) => !isStable(container))),
      olderPods: resolved.older ?? [],
      failedPods: resolved.failed ?? [],
      problems: pods.flatMap((pod) => assessPod(cluster, pod, siblings) ?? []),
      unknownRevisions: resolved.unknownRevisions,
      shortfall: describeShortfall(object, resolved, cluster.at),
    },
  };
}

/** Uses conditions rather than events, because FailedCreate events remain after the pods have been created. */
function describeShortfall(object: Deployment, { pods, older = [] }: WorkloadPods, at: Instant): string | undefined {
  const failure = findCondition(object.status?.conditions, 'ReplicaFailure');
  if (failure?.status === 'True')
    return `pod creation failed: ${(failure.message ?? failure.reason ?? '').slice(0, 300)}`;
  const available = findCondition(object.status?.conditions, 'Available');
  const age = ageSeconds(available?.lastTransitionTime, at) ?? 0;
  if (available?.status !== 'False' || age < noPodsSeconds) return undefined;
  if (pods.length === 0) return `no pods for ${formatRoughDuration(age)}`;
  const desired = object.spec.replicas ?? 1;
  const isWaiting = [...pods, ...older].some((pod) => !isReady(pod));
  // Require the controller's count to agree, because a snapshot may omit pods.
  const created = object.status?.replicas ?? 0;
  const isShort = created < desired && pods.length + older.length < desired;
  if (isWaiting || !isShort || age < fewPodsSeconds) return undefined;
  return `${pods.length + older.length} of ${desired} pods for ${formatRoughDuration(age)}, and none are pending`;
}

/**
 * Adapts a function of a workload view to `Cause.analyze`. Unreadable workloads are `unknown` and idle ones are
 * `healthy`.
 */
export const forWorkload =
  <R extends Detection>(analyze: (cluster: ClusterState, view: WorkloadView, candidate: KubeObject) => R) =>
  (cluster: ClusterState, candidate: KubeObject): R | NoFinding => {
    const result = getWorkloadView(cluster, candidate);
    if (result.is === 'unknown') return result;
    return result.is === 'idle' ? { is: 'healthy' } : analyze(cluster, result.view, candidate);
  };

/** Whether a pod belonged to the workload, based only on its name. Used for pods that no longer exist. */
export function isWorkloadPodName(view: WorkloadView, podName: string): boolean {
  const replicaSets = [view.current, ...view.earlier].flatMap((revision) => revision?.replicaSet ?? []);
  const owners = view.kind === 'Deployment' ? replicaSets : [view.name];
  return owners.some(
    (owner) => podName.startsWith(`${owner}-`) && /^[a-z0-9]{1,10}$/.test(podName.slice(owner.length + 1)),
  );
}

/** Lists the workload's ready pods, of any revision, that have no problem. */
export function listHealthyPods(view: WorkloadView): Pod[] {
  const unhealthy = new Set(view.problems.map(({ pod }) => pod));
  return [...view.pods, ...view.olderPods].filter((pod) => !unhealthy.has(pod) && isReady(pod));
}
