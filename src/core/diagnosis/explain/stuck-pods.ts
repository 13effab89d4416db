// Pods whose own state has gone bad. They are found by comparing them with their replicas, their neighbors and their past.

import { isLoopback } from '../../../contracts/common/hosts.ts';
import { secondsBetween } from '../../../contracts/common/time.ts';
import type { Pod } from '../../../contracts/kubernetes/core.ts';
import { citeObject } from '../../../views/diagnosis/provenance.ts';
import { hasLostReadiness } from '../../evidence/cluster/pods/health.ts';
import { ageSeconds, findCondition, isReady, listContainers } from '../../evidence/cluster/pods/pod-state.ts';
import { listProbeFailures } from '../../evidence/cluster/probes/container-probes.ts';
import type { Evidence } from '../../evidence/finding.ts';
import { hasClientImpact } from '../../evidence/graph/client-errors.ts';
import { getDependencyEdges } from '../../evidence/graph/edges.ts';
import { getActivity } from '../../evidence/logs/container-log.ts';
import { hasGatewayStatus, hasKind, isTimeout } from '../../evidence/logs/error-kinds.ts';
import { quotePattern } from '../../evidence/logs/pattern.ts';
import { isDependencySignal } from '../../evidence/logs/resolved.ts';
import { listNewPatterns, type WorkloadPattern } from '../../evidence/logs/workload-patterns.ts';
import { listServingWorkloads } from '../../evidence/metrics/serving-workloads.ts';
import type { ClusterState } from '../../evidence/types.ts';
import { podsStuck } from '../causes/requests/registry.ts';
import { isFailing, listReachable } from '../graph/component.ts';
import type { Workload, WorkloadError } from '../graph/workload.ts';
import { findServedCaller } from './answers.ts';
import {
  type Explainer,
  type Explanation,
  isAnswering,
  isWorking,
  minWorkedSeconds,
  type WorkloadFailure,
} from './explanation.ts';
import { hasErrorAbout } from './refute.ts';
import { compareReplicas, listNewErrors } from './replicas.ts';

/** A pod that is unready for a shorter time may only be busy. */
const minUnreadySeconds = 30;
/** Failures that begin further apart than this are not taken to have one cause. */
const maxOnsetGapSeconds = 30;
const maxEvidence = 5;

/** Says that some pods of a workload should be replaced. */
export function toStuckPods(
  { object, view }: Workload,
  pods: readonly Pod[],
  evidence: readonly Evidence[],
): Explanation {
  // A replica that works rules out the causes that all replicas share.
  const hasWorkingReplica = pods.length < view.pods.length;
  return {
    cause: podsStuck,
    object,
    title: podsStuck.title,
    confidence: hasWorkingReplica ? 'likely' : 'possible',
    evidence: evidence.slice(0, maxEvidence),
    facts: { pods: pods.map(({ metadata }) => metadata.name), hasWorkingReplica },
    recommendations: [
      {
        id: 'escalate',
        message: `If it recurs after a restart, take a thread dump of ${view.name} and check its node`,
      },
    ],
  };
}

const getSecondsInState = ({ status }: Pod, at: string): number =>
  ageSeconds(findCondition(status?.conditions, 'Ready')?.lastTransitionTime, at) ?? 0;

/** Whether no pod is starting, crashing or being replaced. */
export const isSettled = ({ cluster }: WorkloadFailure, { view }: Workload): boolean =>
  view.olderPods.length === 0 &&
  view.problems.every(({ symptom }) => symptom === 'not-ready') &&
  view.pods.every(
    (pod) => isReady(pod) || (hasLostReadiness(pod) && getSecondsInState(pod, cluster.at) >= minUnreadySeconds),
  );

const quote = (error: WorkloadPattern): Evidence => quotePattern(error, error.since);
const describe = (pod: Pod, message: string): Evidence => ({ from: citeObject(pod), message });
const describeUnready = ({ cluster }: WorkloadFailure, pod: Pod): Evidence =>
  describe(
    pod,
    `was ready, and has been running but not ready for ${Math.round(getSecondsInState(pod, cluster.at))} s`,
  );

/** Some running replicas fail, and at least as many work. */
export const explainByBadReplicas: Explainer = (failure) => {
  const { cluster, source } = failure;
  const replicas = isSettled(failure, source) ? compareReplicas(cluster, source) : undefined;
  if (replicas === undefined) return undefined;
  return toStuckPods(source, replicas.failing, [
    replicas.evidence,
    ...source.view.unready.map((pod) => describeUnready(failure, pod)),
    ...listNewErrors(cluster, source).map(quote),
  ]);
};

/** Puts a fault that a rule has found, and that a working replica does not share, down to the failing pods. */
export function explainByOwnState(cluster: ClusterState, workload: Workload): Explanation | undefined {
  const replicas = compareReplicas(cluster, workload);
  const title = `${workload.view.name} has a pod that fails, while an identical one works`;
  return replicas && { ...toStuckPods(workload, replicas.failing, [replicas.evidence]), title };
}

/** The only pod began to time out on a server that serves others or receives nothing, or on unrelated destinations. */
export const explainByIsolatedPod: Explainer = (failure) => {
  const { cluster, source } = failure;
  const { view } = source;
  if (view.pods.length !== 1 || !isSettled(failure, source)) return undefined;
  for (const error of listNewTimeouts(source)) {
    const server = error.callee?.component;
    const [pod] = server?.view.pods ?? [];
    const others = server?.callers.filter((caller) => caller !== source) ?? [];
    if (!server || !pod || isFailing(server) || others.some((caller) => hasErrorAbout(caller, server))) continue;
    const isolate = (message: string, quoted = [error]) =>
      toStuckPods(source, view.pods, [...quoted.map(quote), describe(pod, message)]);
    const served = findServedCaller(cluster, server);
    if (served) return isolate(served.message);
    const lost = listLostDestinations(source);
    if (lost.length > 1 && !hasFailingNeighbors(failure))
      return isolate(
        `is ready, and ${view.name} lost ${lost.length} unrelated destinations at the same time`,
        lost.slice(0, 3),
      );
    const { pods } = server.view;
    if (pods.length > 1 && pods.every((item) => getActivity(cluster, server.view, item).is === 'silent'))
      return isolate('is ready, but receives no requests');
  }
  return undefined;
};

const findDestination = ({ callee, matches }: WorkloadError) =>
  callee?.component ?? matches.find(({ host }) => host !== undefined && !isLoopback(host))?.host;

const listNewTimeouts = ({ errors }: Workload): WorkloadError[] =>
  errors.filter(
    (error) => hasKind(error, 'timed-out') && findDestination(error) !== undefined && error.since !== undefined,
  );

/** Lists one error for each destination that a workload lost at the same time, except those that depend on one of the others. */
export function listLostDestinations(workload: Workload): WorkloadError[] {
  const timeouts = listNewTimeouts(workload);
  const [first = ''] = timeouts.map(({ since }) => since).sort();
  const lost = timeouts.filter(({ since = first }) => secondsBetween(first, since) <= maxOnsetGapSeconds);
  const servers = lost.map(({ callee }) => callee?.component);
  const direct = lost.filter(({ callee }) => !callee?.component?.dependencies.some((next) => servers.includes(next)));
  return [...new Map(direct.map((error) => [findDestination(error), error])).values()];
}

/** If the other workloads of a namespace cannot reach their servers either, the network or the DNS server is at fault. */
const hasFailingNeighbors = ({ cluster, source }: WorkloadFailure): boolean =>
  listServingWorkloads(cluster, source.view.namespace).some(
    ({ object, view }) =>
      view !== undefined &&
      ![source, ...source.callers].some((item) => item.object === object) &&
      listNewPatterns(cluster, view).some((error) => hasKind(error, 'timed-out', 'lookup-failed')),
  );

/** The only pod fails, and nothing points outside it. Replicas that fail together have a shared cause. */
export const explainByInternalFailure: Explainer = (failure) => {
  const { cluster, source } = failure;
  const [pod, ...rest] = source.view.pods;
  if (pod === undefined || rest.length > 0 || !isSettled(failure, source)) return undefined;
  const calls = source.errors.flatMap(({ matches }) => matches).filter(({ kind }) => isDependencySignal(kind));
  // A local proxy that answers with an error status is running, and passes on the failure of another server.
  if (!calls.every(({ kind, host = '' }) => isLoopback(host) && kind !== 'upstream-error')) return undefined;
  // A refused call to localhost means that a process of the pod has died, whatever its dependencies do.
  if (!calls.some(({ kind }) => kind === 'connection-refused') && mayWaitForDependency(failure, calls.length > 0))
    return undefined;
  if (!isReady(pod))
    return isHung(failure, pod) ? toStuckPods(source, [pod], [describeUnready(failure, pod)]) : undefined;
  const errors = listNewErrors(cluster, source);
  const isSudden = errors.some(({ since }) => since !== undefined && getSecondsInState(pod, since) >= minWorkedSeconds);
  const failsClients =
    errors.some(({ entry }) => (entry.status ?? 0) >= 500) || hasClientImpact(cluster, source.object, source.view);
  if (!isSudden || (calls.length === 0 && (!failsClients || mayBeRelaying(failure, errors)))) return undefined;
  const context = { ...describe(pod, 'worked before, and nothing points to a dependency'), role: 'context' as const };
  const stuck = toStuckPods(source, [pod], [...errors.map(quote), context]);
  // A failed call to localhost shows that one process of the pod has stopped, even if another goes on.
  if (calls.length > 0 || !isWorking(failure, source)) return stuck;
  const title = `${source.view.name} fails some requests, but still does its usual work`;
  return { ...stuck, title, facts: { ...stuck.facts, isWorking: true } };
};

/** Without a timeout, a workload that waits for a dependency would look hung and log nothing. */
function mayWaitForDependency(failure: WorkloadFailure, callsItself: boolean): boolean {
  const { cluster, source, callee } = failure;
  const logsTimeouts =
    !callsItself && getDependencyEdges(cluster, source.object).length > 0 && source.errors.some(isTimeout);
  return (
    logsTimeouts ||
    (callee !== undefined && !callee.component && !callsItself) ||
    !source.dependencies.every((item) => isAnswering(failure, item))
  );
}

/** An application that answers its probe with an error may be reporting a dependency. */
const isHung = ({ cluster }: WorkloadFailure, pod: Pod): boolean =>
  listContainers(pod)
    .map((container) => listProbeFailures(cluster, container))
    .flatMap((found) => ('is' in found ? [] : found))
    .some(({ message }) => /deadline|timeout|timed out|refused/i.test(message));

/** Whether the errors of a workload may be those of another: it reports a gateway status, or a dependency is not seen to work. */
function mayBeRelaying(failure: WorkloadFailure, errors: readonly WorkloadPattern[]): boolean {
  const { cluster, source } = failure;
  return (
    errors.some(hasGatewayStatus) ||
    getDependencyEdges(cluster, source.object).some(({ destination }) => destination.to !== 'service') ||
    // A pooler or proxy looks healthy while the server behind it, or its own queue, is in trouble.
    listReachable(source.dependencies, 'calls').some(isFailing) ||
    !source.dependencies.every((item) => isWorking(failure, item))
  );
}
