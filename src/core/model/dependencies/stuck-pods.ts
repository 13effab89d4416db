// Finds pods whose own state has gone bad, by comparing them with their replicas, their callers and their past.
import { type Instant, secondsBetween } from '../../../contracts/common/time.ts';
import type { KubeObject, Pod } from '../../../contracts/kubernetes/core.ts';
import { type Evidence, formatPodRef } from '../finding.ts';
import { getActivity, readContainerLogs } from '../logs/container-log.ts';
import { findNovelLogs, type NovelLog, toNovelEvidence } from '../logs/novelty.ts';
import { getStartTime, hasLostReadiness } from '../pods/health.ts';
import { ageSeconds, findCondition, isReady, listContainers } from '../pods/pod-state.ts';
import { listProbeFailures } from '../probes/container-probes.ts';
import type { ClusterState } from '../types.ts';
import type { WorkloadView } from '../workloads/workload-view.ts';
import { hasClientImpact } from './client-errors.ts';
import { type CallingWorkload, type FailedCall, listCallingWorkloads } from './failed-calls.ts';

/** Pods that worked and then stopped working, although they were not replaced or restarted. */
export interface StuckPods {
  pods: readonly Pod[];
  evidence: readonly Evidence[];
  /** The workloads that fail because of them. */
  affected: readonly KubeObject[];
}
interface Context extends CallingWorkload {
  cluster: ClusterState;
  others: readonly CallingWorkload[];
}

/** A failure that begins this soon after a pod became ready is the fault of its configuration or release. */
const minWorkedSeconds = 10;
/** A pod that is unready for a shorter time may only be busy. */
const minUnreadySeconds = 30;
/** A replica that has logged the same error this often is not working either. */
const minReplicaErrors = 3;

/** Finds the pods of a workload that a restart is likely to restore. Needs the logs of the workload and its callers. */
export function findStuckPods(cluster: ClusterState, view: WorkloadView): StuckPods | undefined {
  const all = listCallingWorkloads(cluster, view.namespace);
  const self = all.find((item) => item.view === view);
  if (self === undefined || !isSettled(cluster, view)) return undefined;
  const context = { ...self, cluster, others: all.filter((item) => item !== self) };
  return (
    findBadReplicas(context) ??
    findIsolatedPod(context) ??
    findUnresponsivePods(context) ??
    findSilentConsumers(context) ??
    findInternalFailure(context)
  );
}

/** Whether no pod is starting, crashing or being replaced. */
const isSettled = (cluster: ClusterState, { pods, olderPods, problems, shortfall }: WorkloadView): boolean =>
  olderPods.length === 0 &&
  shortfall === undefined &&
  problems.every(({ symptom }) => symptom === 'not-ready') &&
  pods.every(
    (pod) => isReady(pod) || (hasLostReadiness(pod) && getSecondsInState(pod, cluster.at) >= minUnreadySeconds),
  );

const getSecondsInState = ({ status }: Pod, at: Instant): number =>
  ageSeconds(findCondition(status?.conditions, 'Ready')?.lastTransitionTime, at) ?? 0;
const hadWorked = (pod: Pod, at: Instant): boolean =>
  (isReady(pod) ? getSecondsInState(pod, at) : (ageSeconds(getStartTime(pod), at) ?? 0)) >= minWorkedSeconds;
const listNewErrors = (cluster: ClusterState, view: WorkloadView): NovelLog[] =>
  findNovelLogs(cluster, view).filter(({ isOngoing, isWarning }) => isOngoing && !isWarning);
const describe = (pod: Pod, message: string): Evidence => ({ from: formatPodRef(pod), message });
const describeUnready = (pod: Pod, at: Instant): Evidence =>
  describe(pod, `was ready, and has been running but not ready for ${Math.round(getSecondsInState(pod, at))} s`);
const listComplainers = ({ object, others }: Context): KubeObject[] =>
  others.flatMap((other) => (other.failedCalls.some(({ callees }) => callees.includes(object)) ? other.object : []));

/** At most half of the replicas fail. The members of a StatefulSet or DaemonSet have their own data, role or node. */
function findBadReplicas(context: Context): StuckPods | undefined {
  const { cluster, view, failedCalls } = context;
  if (view.kind === 'StatefulSet' || view.kind === 'DaemonSet') return undefined;
  const errors = listNewErrors(cluster, view);
  const isLogging = ({ metadata }: Pod) => errors.some(({ pods }) => pods.includes(metadata.name));
  const pods = view.pods.filter((pod) => !isReady(pod) || isLogging(pod));
  const rest = view.pods.filter((pod) => !pods.includes(pod));
  if (pods.length === 0 || pods.length > rest.length) return undefined;
  const isShared =
    failedCalls.some((call) => call.callees.length > 0 && rest.some(({ metadata }) => metadata.name === call.pod)) ||
    readContainerLogs(cluster, view).some(
      ({ container, templates }) =>
        rest.includes(container.pod) &&
        errors.some(({ template }) => (templates.get(template)?.length ?? 0) >= minReplicaErrors),
    );
  const working =
    view.unready.length > 0 ? rest : rest.filter((pod) => getActivity(cluster, view, pod).is === 'working');
  // A pod that started last and never worked has read a newer ConfigMap or Secret, as its replacement would.
  const isNewest = (pod: Pod) =>
    rest.every((other) => secondsBetween(getStartTime(other), getStartTime(pod)) > minWorkedSeconds);
  const hasNeverWorked = (pod: Pod) =>
    isReady(pod) && isNewest(pod) && errors.every(({ since }) => since === undefined);
  const [example] = working;
  if (isShared || example === undefined || pods.some(hasNeverWorked)) return undefined;
  const names = pods.map(({ metadata }) => metadata.name).join(', ');
  const evidence = [
    describe(example, `works with the same template; of ${view.pods.length} replicas, the failure is only in ${names}`),
    ...view.unready.map((pod) => describeUnready(pod, cluster.at)),
    ...errors.map(toNovelEvidence),
  ];
  return { pods, evidence, affected: listComplainers(context) };
}

/** The only pod began to time out on a callee that still serves others, or whose replicas all receive nothing. */
function findIsolatedPod(context: Context): StuckPods | undefined {
  const { cluster, object, view, failedCalls, others } = context;
  if (view.pods.length !== 1) return undefined;
  const isAll = (is: string, workload: WorkloadView) =>
    workload.pods.every((pod) => getActivity(cluster, workload, pod).is === is);
  for (const { kind, since, callees, evidence } of failedCalls) {
    const callee = others.find((other) => callees.includes(other.object));
    if (kind !== 'timed-out' || since === undefined || callee === undefined) continue;
    if (callee.failedCalls.length > 0 || callee.view.unready.length > 0) continue;
    const { served = [], failed = [] } = Object.groupBy(
      others.filter((other) => other.callees.includes(callee.object)),
      (other) => (other.failedCalls.length > 0 ? 'failed' : 'served'),
    );
    const witness = served.find((other) =>
      other.view.pods.some((pod) => getActivity(cluster, other.view, pod).is === 'working'),
    );
    const isIdle = callee.view.pods.length > 1 && isAll('silent', callee.view);
    const [pod] = callee.view.pods;
    if (
      pod === undefined ||
      failed.some((other) => other.failedCalls.some((call) => call.callees.includes(callee.object)))
    )
      continue;
    if (witness === undefined && !isIdle) continue;
    const message = witness
      ? `${witness.view.name} calls it without such errors`
      : 'is ready, but receives no requests';
    const peers = others.filter((other) => other.callees.includes(object) || served.includes(other));
    const affected = peers
      .filter((other) => listNewErrors(cluster, other.view).length > 0)
      .map((other) => other.object);
    return { pods: view.pods, evidence: [evidence, describe(pod, message)], affected };
  }
  return undefined;
}

/** Callers get no answer, and the workload is not waiting for a dependency of its own. */
function findUnresponsivePods(context: Context): StuckPods | undefined {
  const { cluster, object, view, failedCalls, others } = context;
  if (failedCalls.some(({ callees }) => !callees.includes(object))) return undefined;
  const { working = [], silent = [] } = Object.groupBy(view.pods, (pod) => getActivity(cluster, view, pod).is);
  const pods = working.length > 0 && silent.length > 0 ? silent : view.pods;
  const isUnanswered = ({ callees, kind, since, firstSeen }: FailedCall): boolean => {
    if (!callees.includes(object)) return false;
    if (since !== undefined)
      return (
        [undefined, 'timed-out', 'connection-refused'].includes(kind) && pods.every((pod) => hadWorked(pod, since))
      );
    // A caller that has never been seen to work may have a wrong address, or too short a timeout.
    return (
      kind === 'timed-out' && pods.every((pod) => !working.includes(pod) && hadWorked(pod, firstSeen ?? cluster.at))
    );
  };
  const callers = others.filter((other) => {
    // A connection pool also reports a timeout when its connections are refused.
    const isRefused = other.failedCalls.some(
      (call) => call.kind === 'connection-refused' && call.callees.includes(object) && !isUnanswered(call),
    );
    if (isRefused || !other.failedCalls.some(isUnanswered)) return false;
    const caller = { ...other, cluster, others: [context, ...others.filter((item) => item !== other)] };
    return (findBadReplicas(caller) ?? findIsolatedPod(caller)) === undefined;
  });
  if (callers.length === 0) return undefined;
  const evidence = [
    ...callers.flatMap((caller) => caller.failedCalls.find(isUnanswered)?.evidence ?? []).slice(0, 3),
    ...pods.slice(0, 2).map((pod) => describeSilence(context, pod)),
  ];
  return { pods, evidence, affected: callers.map((caller) => caller.object) };
}

function describeSilence({ cluster, view }: Context, pod: Pod): Evidence {
  const activity = getActivity(cluster, view, pod);
  return activity.is === 'silent'
    ? { from: activity.from, message: `has logged none of its usual work since ${activity.since}` }
    : describe(pod, 'is running, and logs no failing call of its own');
}

/** Lists the failing workloads that hand work to this one through a dependency that both use, such as a queue. */
function listWaitingProducers({ cluster, object, view, callees, failedCalls, others }: Context): CallingWorkload[] {
  const times = view.pods
    .map((pod) => getActivity(cluster, view, pod))
    .map((item) => ('since' in item ? item.since : ''));
  const stoppedAt = times.includes('') ? undefined : times.sort().at(-1);
  // A server is silent whenever nobody calls it.
  if (!stoppedAt || failedCalls.length > 0 || others.some((other) => other.callees.includes(object))) return [];
  return others.filter((other) => {
    if (other.failedCalls.length > 0 || !other.callees.some((callee) => callees.includes(callee))) return false;
    // If the work stopped after the producer was replaced, its new release may be sending none.
    const wasReplacedLater = other.view.pods.every((pod) => getStartTime(pod) > stoppedAt);
    return listNewErrors(cluster, other.view).some(({ since }) =>
      since === undefined ? wasReplacedLater : Math.abs(secondsBetween(stoppedAt, since)) <= maxOnsetDelaySeconds,
    );
  });
}
const maxOnsetDelaySeconds = 120;

function findSilentConsumers(context: Context): StuckPods | undefined {
  const { cluster, view } = context;
  const producers = listWaitingProducers(context);
  if (producers.length === 0) return undefined;
  const evidence = [
    ...view.pods.slice(0, 2).map((pod) => describeSilence(context, pod)),
    ...producers.flatMap((producer) => listNewErrors(cluster, producer.view).slice(0, 1)).map(toNovelEvidence),
  ];
  return { pods: view.pods, evidence, affected: producers.map(({ object }) => object) };
}

/** The only pod fails, and nothing points outside it. Replicas that fail together have a shared cause. */
function findInternalFailure(context: Context): StuckPods | undefined {
  const { cluster, object, view, failedCalls, others } = context;
  const [pod, ...rest] = view.pods;
  if (pod === undefined || rest.length > 0) return undefined;
  if (failedCalls.some(({ callees }) => !callees.includes(object))) return undefined;
  const affected = listComplainers(context);
  if (!isReady(pod)) {
    const failures = listContainers(pod)
      .map((container) => listProbeFailures(cluster, container))
      .flatMap((found) => ('is' in found ? [] : found));
    // An application that answers the probe with an error may be reporting a dependency.
    const isHung = failures.some((item) => /deadline|timeout|timed out|refused/i.test(item.message));
    return isHung ? { pods: [pod], evidence: [describeUnready(pod, cluster.at)], affected } : undefined;
  }
  const errors = listNewErrors(cluster, view);
  const isSudden = errors.some(({ since }) => since !== undefined && hadWorked(pod, since));
  if (
    !isSudden ||
    !(errors.some(({ template }) => template.endsWith(' 5xx')) || hasClientImpact(cluster, object, view))
  )
    return undefined;
  const isWaiting = others.some((other) =>
    listWaitingProducers({ ...other, cluster, others: [context] }).includes(context),
  );
  if (isWaiting) return undefined;
  const evidence = [...errors.map(toNovelEvidence), describe(pod, 'worked before, and no error names a dependency')];
  return { pods: [pod], evidence, affected };
}
