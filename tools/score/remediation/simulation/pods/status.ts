import { createHash } from 'node:crypto';
import type { V1Container, V1ContainerState, V1ContainerStatus, V1Pod } from '@kubernetes/client-node';
import { backdateOffsetMs } from '../timeline.ts';
import type { ContainerState, PodBehavior } from './behaviors.ts';

/** Returns a timestamp that the proxy maps to `minutes` before the observation. */
export const backdatedTimestamp = (minutes: number, now = Date.now()): string =>
  `${new Date(now - backdateOffsetMs - minutes * 60_000).toISOString().slice(0, 19)}Z`;
/** Converts an age in minutes to a timestamp. */
export type ToTimestamp = (minutes: number) => string;
const hash = (text: string): string => createHash('sha256').update(text).digest('hex');

/** Replaces placeholders such as {pod} and {image}. Unknown placeholders are left unchanged. */
export function expandPlaceholders(text: string, pod: V1Pod, container: V1Container): string {
  const image = container.image ?? '';
  const values: Record<string, string> = {
    pod: pod.metadata?.name ?? '',
    namespace: pod.metadata?.namespace ?? '',
    uid: pod.metadata?.uid ?? '',
    ip: pod.status?.podIP ?? derivePodIp(pod),
    node: pod.spec?.nodeName ?? '',
    container: container.name,
    image,
    host: /^([^/]+\.[^/]+)\//.exec(image)?.[1] ?? 'registry-1.docker.io',
    registry: '203.0.113.17',
  };
  return text.replace(/\{(\w+)\}/g, (match, key: string) => values[key] ?? match);
}

const derivePodIp = (pod: V1Pod): string => {
  const [a = 0, b = 0] = Buffer.from(hash(pod.metadata?.uid ?? ''), 'hex');
  return `10.72.${a}.${1 + (b % 254)}`;
};

/**
 * Returns the container that a behavior applies to.
 *
 * @throws Error if the pod has no such container.
 */
export const getTargetContainer = (pod: V1Pod, behavior: PodBehavior): V1Container => {
  const all = (behavior.init ? pod.spec?.initContainers : pod.spec?.containers) ?? [];
  const found = behavior.container === undefined ? all[0] : all.find((item) => item.name === behavior.container);
  if (found === undefined) throw new Error(`${pod.metadata?.name} has no container ${behavior.container ?? ''}`);
  return found;
};

/** Builds the pod status for a behavior, for use in a merge patch. */
export function buildPodStatus(
  pod: V1Pod,
  behavior: PodBehavior,
  toTimestamp: ToTimestamp = backdatedTimestamp,
): Record<string, unknown> {
  const target = getTargetContainer(pod, behavior);
  const state = (simulated: ContainerState): V1ContainerState =>
    toApiState(simulated, (text) => expandPlaceholders(text, pod, target), toTimestamp);
  const buildStatus = (
    container: V1Container,
    restarts: number,
    overrides: Partial<V1ContainerStatus>,
  ): V1ContainerStatus => ({
    name: container.name,
    image: container.image ?? '',
    imageID: `${container.image?.replace(/[:@][^/]*$/, '')}@sha256:${hash(container.image ?? '')}`,
    containerID: `containerd://${hash(`${pod.metadata?.uid}${container.name}${restarts}`)}`,
    restartCount: restarts,
    ready: true,
    started: true,
    ...overrides,
  });
  const targetStatus = buildStatus(target, behavior.restarts ?? 0, {
    ready: behavior.ready,
    started: behavior.ready || 'running' in behavior.state,
    state: state(behavior.state),
    ...(behavior.lastState !== undefined && { lastState: state(behavior.lastState) }),
    ...(behavior.neverStarted && { imageID: '', containerID: '' }),
  });
  const waiting = behavior.init
    ? 'PodInitializing'
    : behavior.neverStarted && behavior.state && isCreating(behavior)
      ? 'ContainerCreating'
      : undefined;
  const findRunningStatus = (container: V1Container): V1ContainerStatus | undefined =>
    pod.status?.containerStatuses?.find((item) => item.name === container.name && item.state?.running !== undefined);
  const buildSiblingStatus = (container: V1Container): V1ContainerStatus => {
    if (waiting !== undefined) {
      const state = { waiting: { reason: waiting } };
      return buildStatus(container, 0, { ready: false, started: false, imageID: '', containerID: '', state });
    }
    if (behavior.phase === 'Failed') {
      const ended = state({ exitCode: 0, reason: 'Completed', minutesAgo: 6 });
      return buildStatus(container, 0, { ready: false, started: false, state: ended });
    }
    // Other containers keep running.
    return findRunningStatus(container) ?? buildStatus(container, 0, { state: state({ running: 17 }) });
  };
  const containers = (pod.spec?.containers ?? []).map((item) =>
    item === target ? targetStatus : buildSiblingStatus(item),
  );
  const inits = pod.spec?.initContainers ?? [];
  const targetIndex = inits.indexOf(target);
  const initStatuses = inits.map((item, index) => {
    if (item === target) return targetStatus;
    if (behavior.init && index > targetIndex) return buildSiblingStatus(item);
    return buildStatus(item, 0, { started: false, state: state({ exitCode: 0, reason: 'Completed', minutesAgo: 17 }) });
  });
  const unready = containers.filter((item) => !item.ready).map((item) => item.name);
  const since = toTimestamp(behavior.phase === 'Failed' ? 6 : 16);
  const condition = (type: string, ok: boolean, reason: string, message?: string) => ({
    type,
    status: ok ? 'True' : 'False',
    lastTransitionTime: since,
    ...(!ok && { reason }),
    ...(!ok && message !== undefined && { message }),
  });
  const notReady = `containers with unready status: [${unready.join(' ')}]`;
  return {
    phase: behavior.phase ?? (behavior.init ? 'Pending' : 'Running'),
    ...(behavior.reason !== undefined && { reason: behavior.reason }),
    ...(behavior.message !== undefined && { message: behavior.message }),
    startTime: pod.status?.startTime ?? toTimestamp(17),
    hostIP: '127.0.0.1',
    podIP: pod.status?.podIP ?? derivePodIp(pod),
    conditions: [
      ...(pod.status?.conditions ?? []).filter((item) => item.type === 'PodScheduled'),
      condition('PodReadyToStartContainers', !isCreating(behavior), 'ContainersNotReady'),
      condition(
        'Initialized',
        !behavior.init,
        'ContainersNotInitialized',
        `containers with incomplete status: [${target.name}]`,
      ),
      condition('Ready', unready.length === 0, 'ContainersNotReady', notReady),
      condition('ContainersReady', unready.length === 0, 'ContainersNotReady', notReady),
    ],
    containerStatuses: containers,
    ...(inits.length > 0 && { initContainerStatuses: initStatuses }),
  };
}

const isCreating = (behavior: PodBehavior): boolean =>
  'waiting' in behavior.state && behavior.state.waiting === 'ContainerCreating';

function toApiState(
  simulated: ContainerState,
  fill: (text: string) => string,
  toTimestamp: ToTimestamp,
): V1ContainerState {
  // The client types require a Date, but the value is only serialized to JSON.
  const time = (minutes: number) => toTimestamp(minutes) as unknown as Date;
  if ('running' in simulated) return { running: { startedAt: time(simulated.running) } };
  if ('waiting' in simulated)
    return { waiting: { reason: simulated.waiting, ...(simulated.message && { message: fill(simulated.message) }) } };
  const { exitCode, reason, message, minutesAgo, ranMinutes = 1 } = simulated;
  return {
    terminated: {
      exitCode,
      reason,
      ...(message && { message: fill(message) }),
      startedAt: time(minutesAgo + ranMinutes),
      finishedAt: time(minutesAgo),
    },
  };
}
