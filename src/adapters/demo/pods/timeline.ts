import type { Container } from '../../../contracts/kubernetes/core.ts';
import { hashParts } from '../identifiers.ts';
import type { PodRecord } from '../state.ts';
import type { Timings } from '../timings.ts';
import {
  type AppRequirements,
  type ContainerFailure,
  type FailingProbe,
  findContainerFailure,
  type ProbeName,
} from './behavior.ts';
import {
  type Attempt,
  findAttemptAt,
  getAttempt,
  getPeriod,
  getSteadyStateStart,
  type RestartSchedule,
} from './restart-schedule.ts';

/** The past and future state of one container, derived deterministically from its spec. */
export interface ContainerTimeline {
  container: Container;
  failure: ContainerFailure | undefined;
  schedule: RestartSchedule;
  /** Milliseconds from the start of an attempt until it is ready, or infinity if it never is. */
  readyAfter: { first: number; later: number };
  /** When the failure takes effect. */
  since: number;
}

/** The state of a container at one time. `last` is its most recent attempt. */
export type ContainerPhase =
  | { is: 'creating' }
  | { is: 'pulling'; last: Attempt; reason: 'ContainerCreating' | 'ErrImagePull' | 'ImagePullBackOff' }
  | { is: 'running' | 'terminated' | 'waiting'; last: Attempt };

/** Computes when a container starts, becomes ready, fails and restarts. */
function buildContainerTimeline(options: {
  container: Container;
  requirements: AppRequirements;
  createdAt: number;
  uid: string;
  timings: Timings;
}): ContainerTimeline {
  const { container, requirements, createdAt, uid, timings } = options;
  const { backOffFirst, backOffCap } = timings;
  const failure = findContainerFailure(container, requirements);
  const from = createdAt + timings.podStart;
  const since = failure && ['memory', 'leak', 'data'].includes(failure.is) ? (requirements.since ?? 0) : 0;
  // Stagger the failures of replicas. Only the first attempt has jitter, so later ones stay periodic.
  const jitter = Number.parseInt(hashParts('spread', uid, container.name).slice(0, 4), 16) % 1000;
  const readyAfter = getFailingProbes(failure).some(({ probe }) => probe !== 'livenessProbe')
    ? Number.POSITIVE_INFINITY
    : container.readinessProbe === undefined
      ? 0
      : secondsToMillis(container.readinessProbe.initialDelaySeconds, 0) + timings.ready;
  const never = Number.POSITIVE_INFINITY;
  const build = (length: number, ready: { first: number; later: number }): ContainerTimeline => {
    const first = length === never ? never : Math.max(from, since) - from + length + (length === 0 ? 0 : jitter);
    return {
      container,
      failure,
      schedule: { from, first, later: length, backOffFirst, backOffCap },
      readyAfter: ready,
      since,
    };
  };
  switch (failure?.is) {
    case undefined:
      return build(never, { first: readyAfter, later: readyAfter });
    case 'image':
      return build(timings.pull, { first: never, later: never });
    case 'start':
      return build(0, { first: never, later: never });
    case 'crash':
    case 'variable':
    case 'setting':
      return build(timings.crash, { first: never, later: never });
    case 'data':
      return build(timings.crash, { first: since > from ? readyAfter : never, later: never });
    case 'memory':
      return build(timings.outOfMemory, { first: since > from ? readyAfter : never, later: never });
    case 'leak':
      return build(timings.leak, { first: readyAfter, later: readyAfter });
    case 'probes':
      return build(getTimeUntilProbeKill(container, failure.probes), { first: readyAfter, later: readyAfter });
  }
}

/** Returns the failing probes, or an empty list for other failures. */
export const getFailingProbes = (failure: ContainerFailure | undefined): FailingProbe[] =>
  failure?.is === 'probes' ? failure.probes : [];
/** Converts an optional field in seconds to milliseconds. `fallback` is also in seconds. */
export const secondsToMillis = (value: unknown, fallback: number): number =>
  (typeof value === 'number' ? value : fallback) * 1000;

/** The kubelet kills a container after `failureThreshold` consecutive startup or liveness probe failures. */
function getTimeUntilProbeKill(container: Container, probes: readonly FailingProbe[]): number {
  const fatalProbes: ProbeName[] = ['startupProbe', 'livenessProbe'];
  const fatalProbe = fatalProbes.find((name) => probes.some(({ probe }) => probe === name));
  const spec = fatalProbe === undefined ? undefined : container[fatalProbe];
  if (spec === undefined) return Number.POSITIVE_INFINITY;
  return (
    secondsToMillis(spec.initialDelaySeconds, 0) +
    secondsToMillis(spec.periodSeconds, 10) * (spec.failureThreshold ?? 3)
  );
}

/** Returns the state of a container at a given time. */
export function getContainerPhase(timeline: ContainerTimeline, at: number, timings: Timings): ContainerPhase {
  const last = findAttemptAt(timeline.schedule, at);
  if (last === undefined) return { is: 'creating' };
  const sinceExit = at - last.until;
  if (timeline.failure?.is === 'image') {
    if (sinceExit >= 0)
      return { is: 'pulling', last, reason: sinceExit < timings.reasonVisible ? 'ErrImagePull' : 'ImagePullBackOff' };
    return { is: 'pulling', last, reason: last.index === 0 ? 'ContainerCreating' : 'ErrImagePull' };
  }
  if (sinceExit < 0) return { is: 'running', last };
  return { is: sinceExit < timings.exitVisible ? 'terminated' : 'waiting', last };
}

/** Returns when an attempt becomes ready, or infinity if it never does. */
export const getReadyTime = (timeline: ContainerTimeline, attempt: Attempt): number =>
  attempt.from + (attempt.index === 0 ? timeline.readyAfter.first : timeline.readyAfter.later);

/** Whether a container is ready at a given time. */
export function isReadyAt(timeline: ContainerTimeline, at: number): boolean {
  const last = findAttemptAt(timeline.schedule, at);
  return last !== undefined && at >= getReadyTime(timeline, last) && at < last.until;
}

/** Returns the readiness changes of the first, previous, current and next attempts. */
function listNearbyReadinessChanges(timeline: ContainerTimeline, at: number): number[] {
  const index = findAttemptAt(timeline.schedule, at)?.index ?? 0;
  return [0, index - 1, index, index + 1]
    .filter((value) => value >= 0)
    .map((value) => getAttempt(timeline.schedule, value))
    .flatMap((value) =>
      getReadyTime(timeline, value) < value.until ? [getReadyTime(timeline, value), value.until] : [],
    )
    .filter(Number.isFinite);
}
/** Returns the time of the next readiness change, or infinity if there is none. */
const getNextReadinessChange = (timeline: ContainerTimeline, after: number): number =>
  Math.min(...listNearbyReadinessChanges(timeline, after).filter((value) => value > after));
/** Returns the time of the last readiness change, or negative infinity if there was none. */
export const getLastReadinessChange = (timeline: ContainerTimeline, at: number): number =>
  Math.max(...listNearbyReadinessChanges(timeline, at).filter((value) => value <= at));

/** Returns the time of the last status change at or before `at`. */
function getLastStatusChange(timeline: ContainerTimeline, at: number, timings: Timings): number {
  const last = findAttemptAt(timeline.schedule, at);
  if (last === undefined) return Number.NEGATIVE_INFINITY;
  const visible = timeline.failure?.is === 'image' ? timings.reasonVisible : timings.exitVisible;
  return Math.max(
    ...[last.from, last.until, last.until + visible].filter((value) => value <= at),
    getLastReadinessChange(timeline, at),
  );
}

/** Returns when restarts become periodic, and the period. The period is 0 if the container never restarts. */
const getRestartCycle = (timeline: ContainerTimeline): { from: number; period: number } =>
  Number.isFinite(timeline.schedule.first)
    ? { from: getSteadyStateStart(timeline.schedule), period: getPeriod(timeline.schedule) }
    : { from: timeline.schedule.from + timeline.readyAfter.first, period: 0 };

/** The timelines of a pod's containers. */
export interface PodTimeline {
  pod: PodRecord;
  containers: ContainerTimeline[];
}

const timelineCache = new WeakMap<PodRecord, { timings: Timings; containers: ContainerTimeline[] }>();

/** Returns the timeline of a pod, cached per record. */
export function getPodTimeline(pod: PodRecord, timings: Timings): PodTimeline {
  let cached = timelineCache.get(pod);
  if (cached === undefined || cached.timings !== timings) {
    const { createdAt, uid } = pod;
    const containers = pod.template.spec.containers.map((container) =>
      buildContainerTimeline({ container, requirements: pod.behavior[container.name] ?? {}, createdAt, uid, timings }),
    );
    cached = { timings, containers };
    timelineCache.set(pod, cached);
  }
  return { pod, containers: cached.containers };
}

/** Whether all containers are ready and the pod has not been deleted. */
export const isPodReady = ({ pod, containers }: PodTimeline, at: number): boolean =>
  (pod.deletedAt === undefined || at < pod.deletedAt) && containers.every((container) => isReadyAt(container, at));

/** Returns the time of the next readiness change of any container, or infinity if there is none. */
export const getNextPodReadinessChange = ({ containers }: PodTimeline, after: number): number =>
  Math.min(...containers.map((container) => getNextReadinessChange(container, after)));

/** Returns the time of the last readiness change at or before `at`, or the creation time if there was none. */
export function getLastPodReadinessChange(timeline: PodTimeline, at: number): number {
  const { pod, containers } = timeline;
  if (pod.deletedAt !== undefined && at >= pod.deletedAt && isPodReady(timeline, pod.deletedAt - 1))
    return pod.deletedAt;
  let time = Math.min(at, pod.deletedAt ?? at);
  // A container change does not always change pod readiness. Restarts are periodic, so a limited search is enough.
  for (let tries = 0; tries < 64; tries += 1) {
    const change = Math.max(...containers.map((container) => getLastReadinessChange(container, time)));
    if (!Number.isFinite(change)) break;
    if (isPodReady(timeline, change) !== isPodReady(timeline, change - 1)) return change;
    time = change - 1;
  }
  return pod.createdAt;
}

/** Returns the time of the pod's last status change at or before `at`. */
export const getLastPodStatusChange = ({ pod, containers }: PodTimeline, at: number, timings: Timings): number =>
  Math.max(
    pod.createdAt,
    pod.deletedAt !== undefined && pod.deletedAt <= at ? pod.deletedAt : pod.createdAt,
    ...containers.map((container) => getLastStatusChange(container, at, timings)),
  );

/** Returns when the restarts of all these pods become periodic, and the longest period. */
export function getCombinedRestartCycle(pods: readonly PodTimeline[]): { from: number; period: number } {
  const cycles = pods
    .flatMap(({ containers }) => containers.map(getRestartCycle))
    .filter(({ from }) => Number.isFinite(from));
  return {
    from: Math.max(0, ...cycles.map(({ from }) => from)),
    period: Math.max(0, ...cycles.map(({ period }) => period)),
  };
}
