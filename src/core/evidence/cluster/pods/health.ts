import { type Instant, parseInstant, secondsBetween, toInstant } from '../../../../contracts/common/time.ts';
import type { Container, Pod } from '../../../../contracts/kubernetes/core.ts';
import { shortenAround } from '../../../../text/excerpt.ts';
import { formatCount } from '../../../../text/text.ts';
import { formatRoughDuration } from '../../../../views/common/time.ts';
import { shortenMessage } from '../../state/events.ts';
import {
  ageSeconds,
  findCondition,
  getRecentTermination,
  getRunSeconds,
  isReady,
  isStable,
  listContainers,
  type PodContainer,
  startTerminationReason,
  type Termination,
} from './pod-state.ts';

/** A stuck replica that matters would be noticed within a day. */
const minStandbySeconds = 86_400;
/** A Ready transition this soon after pod start means that the pod was never ready. */
const containerCreationSeconds = 120;

/**
 * Whether a pod is an intentional standby. Some leader-elected applications report only the leader as ready. A standby
 * has run for over a day next to a ready replica, without restarting or ever being ready.
 */
export function isStandby(pod: Pod, siblings: readonly Pod[], at: Instant): boolean {
  const ready = findCondition(pod.status?.conditions, 'Ready');
  const unreadySeconds = ageSeconds(ready?.lastTransitionTime, at) ?? 0;
  const containers = listContainers(pod).filter(({ init }) => !init);
  return (
    unreadySeconds > minStandbySeconds &&
    (ageSeconds(pod.status?.startTime, at) ?? Number.POSITIVE_INFINITY) - unreadySeconds < containerCreationSeconds &&
    containers.length > 0 &&
    containers.every(({ status }) => status.state?.running !== undefined && status.restartCount === 0) &&
    siblings.some(isReady)
  );
}

/** Returns when the last of a pod's running containers started, or else when the pod was created. */
export function getStartTime(pod: Pod): Instant {
  const times = listContainers(pod).flatMap(({ status }) => parseInstant(status.state?.running?.startedAt) ?? []);
  return times.sort().at(-1) ?? parseInstant(pod.metadata.creationTimestamp) ?? toInstant(0);
}

/** Whether a pod's containers are all running, and the pod became unready after they had started. */
export function hasLostReadiness(pod: Pod): boolean {
  const ready = findCondition(pod.status?.conditions, 'Ready');
  const statuses = listContainers(pod).flatMap(({ init, status }) => (init ? [] : status));
  // A readiness gate can make a pod unready although its containers are ready.
  const isRunning = statuses.every(({ state }) => state?.running) && statuses.some((status) => !status.ready);
  const unreadyAt = ready?.status === 'False' ? parseInstant(ready.lastTransitionTime) : undefined;
  return isRunning && unreadyAt !== undefined && secondsBetween(getStartTime(pod), unreadyAt) >= minReadySeconds;
}
/** The Ready condition of a restarted container can be set a moment after it has started. */
const minReadySeconds = 10;

/** The broad category of a pod's failure. */
export type Symptom = 'image' | 'config' | 'crash' | 'not-ready' | 'pending';
/** An unhealthy pod and its main symptom. */
export interface PodProblem {
  pod: Pod;
  symptom: Symptom;
  message: string;
}

const imageReasons = new Set([
  'ErrImagePull',
  'ImagePullBackOff',
  'InvalidImageName',
  'ErrImageNeverPull',
  'ImageInspectError',
  'RegistryUnavailable',
  'SignatureValidationFailed',
]);
const configReasons = new Set(['CreateContainerConfigError', 'CreateContainerError', 'PreCreateHookError']);
const crashReasons = new Set(['CrashLoopBackOff', 'RunContainerError', 'PostStartHookError']);

/** Grace periods, so that pods starting during a normal rollout are not reported. */
const notReadySeconds = 60;
const unscheduledSeconds = 60;
/** A scheduling gate means that a controller is still preparing for the pod. */
const gatedSeconds = 900;
const creatingSeconds = 300;
/** Long enough for a slow database migration. */
const initSeconds = 900;
/** The kubelet's maximum restart backoff (300 s) plus an equal time running. */
export const crashLoopSeconds = 600;

/** A restarted container must stay up this long to count as recovered. */
const recoverySeconds = 120;
/** A container that ran this long before exiting, and is ready again, is not crash looping. */
const stableUptimeSeconds = 6 * 3600;

/** Returns a pod's most specific symptom, or undefined if it is healthy or still within a grace period. */
export function findPodProblem(pod: Pod, at: Instant): PodProblem | undefined {
  return findContainerProblem(pod, at) ?? (isReady(pod) ? undefined : findUnreadyProblem(pod, at));
}

/** Applies a shorter grace period to init containers when the workload has no ready pod at all. */
export function findBlockingInit(pod: Pod, at: Instant): PodProblem | undefined {
  const init = findRunningInitContainer(pod);
  if (init === undefined || (pod.spec.restartPolicy ?? 'Always') !== 'Always') return undefined;
  const age = ageSeconds(init.status.state?.running?.startedAt, at) ?? 0;
  if (age < creatingSeconds) return undefined;
  return {
    pod,
    symptom: 'pending',
    message: `no pod is ready; in init container ${init.spec.name} for ${formatRoughDuration(age)}`,
  };
}

/** Lists the problem of each container that cannot start or keeps crashing. */
export function listContainerProblems(pod: Pod, at: Instant): (PodProblem & Pick<PodContainer, 'spec'>)[] {
  const problems: ReturnType<typeof listContainerProblems> = [];
  for (const podContainer of listContainers(pod)) {
    if (isStable(podContainer)) continue;
    const { spec, status } = podContainer;
    const { reason = '', message = '' } = status.state?.waiting ?? {};
    const waitingMessage = `container ${spec.name} ${reason}: ${shortenAround(message, 300)}`;
    const termination = getRecentTermination(status, at);
    const exitSuffix = termination === undefined ? '' : `, with exit code ${termination.exitCode}`;
    const crashMessage = `container ${spec.name} ${reason ? `is in ${reason}` : 'fails'} after ${formatCount(status.restartCount, 'restart')}${exitSuffix}${describeStartError(message, reason, termination)}`;
    // The kubelet is throttling its own pulls, which resolves within seconds.
    if (/\bQPS exceeded/.test(message)) continue;
    if (imageReasons.has(reason)) problems.push({ pod, spec, symptom: 'image', message: waitingMessage });
    else if (configReasons.has(reason)) problems.push({ pod, spec, symptom: 'config', message: waitingMessage });
    else if (crashReasons.has(reason) || keepsCompleting(podContainer, at))
      problems.push({ pod, spec, symptom: 'crash', message: crashMessage });
    else if (termination !== undefined && isCrashLooping(status, termination, at))
      problems.push({ pod, spec, symptom: 'crash', message: crashMessage });
  }
  return problems;
}

/** A container whose process never started has no log, so only the runtime can say why. */
function describeStartError(message: string, reason: string, termination: Termination | undefined): string {
  const ended = termination && startTerminationReason.test(termination.reason) ? termination.message : '';
  const text = reason === 'RunContainerError' ? message : ended;
  return text && `: ${shortenMessage(text)}`;
}

function findContainerProblem(pod: Pod, at: Instant): PodProblem | undefined {
  const order: readonly Symptom[] = ['image', 'config', 'crash'];
  const [first] = listContainerProblems(pod, at).sort((a, b) => order.indexOf(a.symptom) - order.indexOf(b.symptom));
  return first && { pod, symptom: first.symptom, message: first.message };
}

type Status = ReturnType<typeof listContainers>[number]['status'];
/** Whether a container is terminated or between crashes. Without a readiness probe, it can be ready in between. */
function isCrashLooping(
  status: Status,
  { startedAt, finishedAt, reason, exitCode }: Termination,
  at: Instant,
): boolean {
  if (status.state?.terminated !== undefined) return true;
  // Runtimes report this after a node reboot, which is frequent on development clusters.
  if (reason === 'Unknown' && exitCode === 255) return false;
  const age = ageSeconds(finishedAt, at);
  if (!status.ready && status.restartCount > 0) return age === undefined || age <= crashLoopSeconds;
  // Some processes exit occasionally by design, such as controllers during an API server upgrade.
  const wasStable = reason !== 'OOMKilled' && (ageSeconds(startedAt, finishedAt ?? at) ?? 0) > stableUptimeSeconds;
  return (
    status.restartCount >= 2 && age !== undefined && age <= crashLoopSeconds && !wasStable && !hasRecovered(status, at)
  );
}

/**
 * Whether a ready container has run much longer than its last failed run, as after crashing until a dependency was up.
 * Memory usage depends on load, so this says nothing after an OOM kill.
 */
export function hasRecovered({ ready, state, lastState }: Status, at: Instant): boolean {
  const lastRun = getRunSeconds(lastState?.terminated);
  if (!ready || lastRun === undefined || lastState?.terminated?.reason === 'OOMKilled') return false;
  const uptime = Math.min(
    ageSeconds(state?.running?.startedAt, at) ?? 0,
    ageSeconds(lastState?.terminated?.finishedAt, at) ?? 0,
  );
  return uptime > Math.max(recoverySeconds, 3 * lastRun);
}

/** Whether a long-running container repeatedly exits with code 0. Its state is CrashLoopBackOff only part of the time. */
export function keepsCompleting({ pod, status, init }: PodContainer, at: Instant): boolean {
  const last = status.state?.terminated ?? status.lastState?.terminated;
  if (init || (pod.spec.restartPolicy ?? 'Always') !== 'Always') return false;
  if (last?.exitCode !== 0 || last.reason === 'OOMKilled') return false;
  if (status.state?.waiting !== undefined) return status.state.waiting.reason === 'CrashLoopBackOff';
  const isBrief = (seconds = recoverySeconds) => seconds < recoverySeconds;
  const isCurrent = status.state?.running === undefined || isBrief(ageSeconds(status.state.running.startedAt, at));
  return status.restartCount >= 2 && isBrief(getRunSeconds(last)) && isCurrent;
}

/** Describes an unscheduled pod, regardless of its age. */
export function findSchedulingProblem(pod: Pod): PodProblem | undefined {
  if (isPendingByDesign(pod)) return undefined;
  const reason = findCondition(pod.status?.conditions, 'PodScheduled')?.message ?? 'no reason given';
  return { pod, symptom: 'pending', message: `not scheduled: ${shortenAround(reason, 200)}` };
}

function findUnreadyProblem(pod: Pod, at: Instant): PodProblem | undefined {
  const scheduled = findCondition(pod.status?.conditions, 'PodScheduled');
  if (scheduled?.status === 'False') {
    const age = ageSeconds(scheduled.lastTransitionTime ?? pod.metadata.creationTimestamp, at) ?? 0;
    if (age < (scheduled.reason === 'SchedulingGated' ? gatedSeconds : unscheduledSeconds)) return undefined;
    return findSchedulingProblem(pod);
  }
  const ready = findCondition(pod.status?.conditions, 'Ready');
  const since = ready?.lastTransitionTime ?? pod.status?.startTime ?? pod.metadata.creationTimestamp;
  const waited = ageSeconds(since, at);
  // Cap the wait at the pod's age, because node and API server clocks can differ.
  const age = waited && Math.min(waited, ageSeconds(pod.metadata.creationTimestamp, at) ?? waited);
  if (age === undefined) return undefined;
  if (pod.status?.phase === 'Running') {
    if (isPartiallyComplete(pod)) return undefined;
    if (age < notReadySeconds + getStartupAllowance(pod.spec.containers)) return undefined;
    return { pod, symptom: 'not-ready', message: `running but not ready for ${formatRoughDuration(age)}` };
  }
  const { phase, reason, message = '' } = pod.status ?? {};
  if (phase === 'Failed')
    return {
      pod,
      symptom: 'pending',
      message: `failed: ${[reason, shortenAround(message, 300)].filter(Boolean).join(', ')}`,
    };
  const init = findRunningInitContainer(pod);
  if (age < (init === undefined ? creatingSeconds : initSeconds)) return undefined;
  const stage = init === undefined ? (pod.status?.phase ?? 'without a phase') : `in init container ${init.spec.name}`;
  return { pod, symptom: 'pending', message: `still ${stage} after ${formatRoughDuration(age)}` };
}

/** A run-to-completion pod is unready from when its first container completes until its last one does. */
const isPartiallyComplete = (pod: Pod): boolean =>
  (pod.spec.restartPolicy ?? 'Always') !== 'Always' &&
  listContainers(pod).every(({ status }) => status.ready || status.state?.terminated?.exitCode === 0);

/** Overprovisioning placeholders (negative priority) and pods queued by Kueue are expected to be pending. */
const isPendingByDesign = ({ spec }: Pod): boolean =>
  (typeof spec.priority === 'number' && spec.priority < 0) ||
  (Array.isArray(spec.schedulingGates) &&
    spec.schedulingGates.some((gate: { name?: unknown } | null) => /^kueue\.x-k8s\.io\//.test(String(gate?.name))));

/** Finds the running init container, excluding native sidecars. */
export const findRunningInitContainer = (pod: Pod): PodContainer | undefined =>
  listContainers(pod).find(
    (container) => container.init && container.spec.restartPolicy !== 'Always' && container.status.state?.running,
  );

const numberOr = (value: unknown, otherwise: number): number => (typeof value === 'number' ? value : otherwise);
/** Returns the longest startup time, in seconds, that the containers' probes allow. */
function getStartupAllowance(containers: readonly Container[]): number {
  const allowances = containers.map(({ startupProbe, readinessProbe }) => {
    const startup =
      startupProbe === undefined
        ? 0
        : numberOr(startupProbe.initialDelaySeconds, 0) +
          numberOr(startupProbe.periodSeconds, 10) * numberOr(startupProbe.failureThreshold, 3);
    return startup + Math.min(numberOr(readinessProbe?.initialDelaySeconds, 0), initSeconds);
  });
  return Math.max(0, ...allowances);
}
