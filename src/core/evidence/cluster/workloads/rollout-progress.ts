import type { Deployment, Pod } from '../../../../contracts/kubernetes/core.ts';
import { parseLogEntries } from '../../logs/entries.ts';
import { createLineMatcher, matchLogEntry } from '../../logs/matcher.ts';
import { listKnownEvents } from '../../state/events.ts';
import type { ClusterState } from '../../types.ts';
import { hasLostReadiness, type PodProblem } from '../pods/health.ts';
import { ageSeconds, buildLogQueries, findCondition, isReady, listContainers } from '../pods/pod-state.ts';
import { parseListenPorts } from '../probes/listeners.ts';

/** The default of `progressDeadlineSeconds`, and a limit for Deployments that turn it off with a huge value. */
const deadlineSeconds = { default: 600, max: 1800 };
/** How probes fail while an application starts: it does not answer, or answers that it is not ready. */
const unanswered = /connection refused|connection reset|timeout|timed out|deadline exceeded/i;
const notReady = /statuscode: 503|NOT_SERVING/;

interface Rollout {
  kind: string;
  object: Deployment;
  unready: readonly Pod[];
  olderPods: readonly Pod[];
  problems: readonly PodProblem[];
}

/**
 * Whether it is too early to tell if a Deployment's new pods will become ready: the old pods serve, the progress deadline
 * has not passed, and the new pods show nothing but that they are not ready yet.
 */
export function isRolloutProgressing(
  cluster: ClusterState,
  { kind, object, unready, olderPods, problems }: Rollout,
): boolean {
  const [old] = olderPods;
  if (kind !== 'Deployment' || unready.length === 0 || old === undefined || !olderPods.every(isReady)) return false;
  const progressing = findCondition(object.status?.conditions, 'Progressing');
  if (progressing?.status !== 'True' || problems.some(({ symptom }) => symptom !== 'not-ready')) return false;
  const deadline = Math.min(
    Number(object.spec.progressDeadlineSeconds ?? deadlineSeconds.default),
    deadlineSeconds.max,
  );
  return unready.every(
    (pod) =>
      (ageSeconds(pod.metadata.creationTimestamp, cluster.at) ?? deadline) < deadline &&
      isInFirstStart(pod) &&
      listProbeTargets(pod).join() === listProbeTargets(old).join() &&
      !showsFault(
        cluster,
        pod,
        problems.some((problem) => problem.pod === pod),
      ),
  );
}

function isInFirstStart(pod: Pod): boolean {
  const statuses = listContainers(pod).map(({ status }) => status);
  return (
    pod.status?.phase === 'Running' &&
    statuses.every(({ restartCount }) => restartCount === 0) &&
    statuses.some(({ ready }) => !ready) &&
    !hasLostReadiness(pod)
  );
}

/** Lists what the probes call. Their timing is left out, and so is a startup probe that calls the same as the readiness probe. */
const listProbeTargets = ({ spec }: Pod): string[] =>
  spec.containers.flatMap(({ ports, readinessProbe, startupProbe }) =>
    [readinessProbe, startupProbe ?? readinessProbe].map((probe) =>
      JSON.stringify([ports, probe?.httpGet, probe?.tcpSocket, probe?.grpc, probe?.exec]),
    ),
  );

/** Once a pod's grace period is over, a log that was not read counts too. That also makes the collection read it. */
function showsFault(cluster: ClusterState, pod: Pod, isOverdue: boolean): boolean {
  const failures = listKnownEvents(cluster, pod).flatMap(({ reason, message }) =>
    reason === 'Unhealthy' ? message : [],
  );
  if (failures.some((message) => !unanswered.test(message) && !notReady.test(message))) return true;
  return buildLogQueries(pod).some((query) => {
    const log = cluster.peekLog(query);
    if (log === undefined) return isOverdue;
    // An application that already listens should answer its probe.
    if (parseListenPorts(log.text).length > 0 && !failures.some((message) => notReady.test(message))) return true;
    const matchLine = createLineMatcher();
    return parseLogEntries(log.text, cluster.at, log.ages).some(
      (entry) => entry.level === 'error' || (entry.request === undefined && matchLogEntry(entry, matchLine).length > 0),
    );
  });
}
