import { type Instant, parseInstant, parseMillis, toMillis } from '../../../../contracts/common/time.ts';
import type { Container, ContainerStatus, Pod, PodTemplate } from '../../../../contracts/kubernetes/core.ts';
import { memoizeByObject } from '../../state/list-cache.ts';
import { asRecord } from '../../state/parse.ts';
import type { LogQuery } from '../../types.ts';

/** An older termination of a container that is running again is ignored. */
const recentSeconds = 1800;

/** An abnormal container exit. */
export interface Termination {
  exitCode: number;
  reason: string;
  message: string;
  startedAt: Instant | undefined;
  finishedAt: Instant | undefined;
}

/** A container's spec and status, with the pod that it belongs to. */
export interface PodContainer {
  pod: Pod;
  spec: Container;
  status: ContainerStatus;
  init: boolean;
}

/** Lists a pod's containers that have a status, including init containers and native sidecars. Cached per pod. */
export const listContainers = memoizeByObject((pod: Pod): readonly PodContainer[] => pairSpecsWithStatuses(pod));

function pairSpecsWithStatuses(pod: Pod): PodContainer[] {
  const containers: PodContainer[] = [];
  const pair = (specs: readonly Container[] = [], statuses: readonly ContainerStatus[] = [], init: boolean): void => {
    for (const spec of specs) {
      const status = statuses.find((item) => item.name === spec.name);
      if (status !== undefined) containers.push({ pod, spec, status, init });
    }
  };
  pair(pod.spec.initContainers, pod.status?.initContainerStatuses, true);
  pair(pod.spec.containers, pod.status?.containerStatuses, false);
  return containers;
}

/** Whether a container is ready and has never restarted. */
export const isStable = ({ status: { ready, restartCount, state, lastState } }: PodContainer): boolean =>
  ready && restartCount === 0 && !state?.waiting && !state?.terminated && !lastState?.terminated;

/** Whether a container has exited again after a restart, and the kubelet will restart it after a back-off. */
export function isAwaitingRestart({ pod, spec, status, init }: PodContainer): boolean {
  const exit = status.state?.terminated;
  if (exit === undefined || status.restartCount === 0 || !isActivePod(pod)) return false;
  const policy = init ? spec.restartPolicy : (pod.spec.restartPolicy ?? 'Always');
  return exit.exitCode !== 0 || policy === 'Always';
}

/** Whether a pod is neither terminating nor finished. */
export function isActivePod(pod: Pod): boolean {
  if (parseMillis(pod.metadata.deletionTimestamp) !== undefined) return false;
  return pod.status?.phase !== 'Succeeded' && pod.status?.phase !== 'Failed';
}

/** Finds the status condition of the given type. */
export function findCondition<C extends { type: string }>(conditions: readonly C[] | undefined, type: string) {
  return conditions?.find((item) => item.type === type);
}

/** Whether the pod's Ready condition is True. */
export const isReady = (pod: Pod): boolean => findCondition(pod.status?.conditions, 'Ready')?.status === 'True';

let now = { at: '', millis: 0 };
/** Returns the seconds from `time` to `at`, or undefined if `time` is not a valid timestamp. */
export function ageSeconds(time: unknown, at: Instant): number | undefined {
  const since = parseMillis(time);
  // Cache the parsed reference time, which is the same for thousands of calls.
  if (now.at !== at) now = { at, millis: toMillis(at) };
  return since === undefined ? undefined : (now.millis - since) / 1000;
}

/**
 * Returns a container's abnormal exit if it is terminated, is in CrashLoopBackOff, or restarted in the last 30 minutes.
 * Exit code 0 counts only with the reason OOMKilled.
 */
export function getRecentTermination(status: ContainerStatus, at: Instant): Termination | undefined {
  const current = status.state?.terminated;
  const last = status.lastState?.terminated;
  const waiting = status.state?.waiting;
  if (current !== undefined) return toAbnormalTermination(current);
  if (last === undefined) return undefined;
  if (waiting !== undefined) return waiting.reason === 'CrashLoopBackOff' ? toAbnormalTermination(last) : undefined;
  const age = ageSeconds(last.finishedAt, at);
  // A termination without a timestamp counts only while the container is not ready.
  if (age === undefined) return status.ready ? undefined : toAbnormalTermination(last);
  return age <= recentSeconds ? toAbnormalTermination(last) : undefined;
}

type TerminatedState = NonNullable<NonNullable<ContainerStatus['state']>['terminated']>;
function toAbnormalTermination(state: TerminatedState): Termination | undefined {
  if (state.exitCode === 0 && state.reason !== 'OOMKilled') return undefined;
  return {
    exitCode: state.exitCode,
    reason: state.reason ?? '',
    message: state.message ?? '',
    startedAt: parseInstant(state.startedAt),
    finishedAt: parseInstant(state.finishedAt),
  };
}

/** Returns how long a terminated container ran, if both times are recorded. */
export function getRunSeconds(state: TerminatedState | undefined): number | undefined {
  const [start, end] = [parseMillis(state?.startedAt), parseMillis(state?.finishedAt)];
  return start === undefined || end === undefined ? undefined : (end - start) / 1000;
}

/** Whether a container accounts for its pod's problem. A pod without a readiness probe is ready between crashes. */
export const isSuspectContainer = ({ pod, status, init }: PodContainer): boolean =>
  !status.ready || (!init && status.restartCount > 0 && isReady(pod));

/** Termination reasons of a container whose process never started. */
export const startTerminationReason = /^(?:StartError|ContainerCannotRun)$/;

/**
 * Builds log queries for a pod's failing containers, including the previous log after a restart.
 *
 * @param all - Include ready containers too.
 */
export function buildLogQueries(pod: Pod, all?: true): LogQuery[] {
  const namespace = pod.metadata.namespace ?? '';
  return listContainers(pod)
    .filter((container) => all || isSuspectContainer(container))
    .filter(({ status }) => status.state?.waiting === undefined || status.restartCount > 0)
    .flatMap(({ spec, status }) => {
      const query = { namespace, pod: pod.metadata.name, container: spec.name };
      return [...(status.restartCount > 0 ? [{ ...query, previous: true }] : []), { ...query, previous: false }];
    });
}

/** Returns a container's security context on top of its pod's. */
export const mergeSecurityContexts = ({ spec }: PodTemplate, container: Container): Record<string, unknown> => ({
  ...asRecord(spec.securityContext),
  ...asRecord(container.securityContext),
});
