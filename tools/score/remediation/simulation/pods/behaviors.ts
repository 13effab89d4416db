/**
 * The status, events and logs of a simulated pod. Strings can contain the placeholders {pod}, {namespace}, {uid}, {ip},
 * {node}, {container} and {image}. Times are minutes before the observation.
 */
export interface PodBehavior {
  /** Default: the first container. */
  container?: string;
  /** Applies to an init container, which blocks the containers after it. */
  init?: true;
  phase?: 'Pending' | 'Running' | 'Succeeded' | 'Failed';
  /** The pod-level reason, such as Evicted. */
  reason?: string;
  message?: string;
  ready: boolean;
  restarts?: number;
  state: ContainerState;
  lastState?: ContainerState;
  /** The container has never started, so it has no container ID or image ID. */
  neverStarted?: true;
  events?: readonly PodEvent[];
  log?: readonly string[];
  previousLog?: readonly string[];
}
/** A running (for a number of minutes), waiting or terminated container. */
export type ContainerState =
  | { running: number }
  | { waiting: string; message?: string }
  | { exitCode: number; reason: string; message?: string; minutesAgo: number; ranMinutes?: number };
/** An event to create for the pod. */
export interface PodEvent {
  type?: 'Normal' | 'Warning';
  reason: string;
  message: string;
  count?: number;
  minutesAgo?: number;
  since?: number;
  source?: string;
}

/**
 * Options shared by the presets below. Their messages are copied from kubelet 1.36 (pkg/kubelet/events, kuberuntime and
 * images), containerd 2 and runc.
 */
interface ContainerOptions {
  container?: string;
  init?: true;
  log?: readonly string[];
  previousLog?: readonly string[];
}

const backOff = (restarts: number): PodEvent => ({
  reason: 'BackOff',
  message: 'Back-off restarting failed container {container} in pod {pod}_{namespace}({uid})',
  count: restarts * 4,
});

/** Simulates CrashLoopBackOff with the given exit code. */
export function crashLoop(
  options: ContainerOptions & {
    exitCode: number;
    reason?: string;
    message?: string;
    restarts?: number;
    ranMinutes?: number;
  },
): PodBehavior {
  const { exitCode, reason = 'Error', message, restarts = 7, ranMinutes = 0.1, ...rest } = options;
  return {
    ...rest,
    previousLog: rest.previousLog ?? rest.log ?? [],
    ready: false,
    restarts,
    state: {
      waiting: 'CrashLoopBackOff',
      message: 'back-off 5m0s restarting failed container={container} pod={pod}_{namespace}({uid})',
    },
    lastState: { exitCode, reason, minutesAgo: 1.5, ranMinutes, ...(message !== undefined && { message }) },
    events: [backOff(restarts)],
  };
}

/** Simulates a container that is repeatedly OOMKilled. */
export const oomKilled = (options: ContainerOptions & { restarts?: number; ranMinutes?: number } = {}): PodBehavior =>
  crashLoop({ ...options, exitCode: 137, reason: 'OOMKilled' });

const unpack = 'failed to pull and unpack image "{image}": failed to resolve reference "{image}"';
/** Image pull errors as containerd reports them. */
const pullErrors = {
  absent: `rpc error: code = NotFound desc = ${unpack}: {image}: not found`,
  denied: `rpc error: code = Unknown desc = ${unpack}: pull access denied, repository does not exist or may require authorization: server message: insufficient_scope: authorization failed`,
} as const;

/** Simulates ImagePullBackOff. `detail` is a key of `pullErrors` or a custom message. */
export function imagePullError(detail: keyof typeof pullErrors | string, options: ContainerOptions = {}): PodBehavior {
  const message = detail in pullErrors ? pullErrors[detail as keyof typeof pullErrors] : detail;
  return {
    ...options,
    phase: 'Pending',
    ready: false,
    neverStarted: true,
    state: { waiting: 'ImagePullBackOff', message: `Back-off pulling image "{image}": ErrImagePull: ${message}` },
    events: [
      { type: 'Normal', reason: 'Pulling', message: 'Pulling image "{image}"', count: 6 },
      { reason: 'Failed', message: `Failed to pull image "{image}": ${message}`, count: 6 },
      { reason: 'Failed', message: 'Error: ErrImagePull', count: 6 },
      { type: 'Normal', reason: 'BackOff', message: 'Back-off pulling image "{image}"', count: 60 },
      { reason: 'Failed', message: 'Error: ImagePullBackOff', count: 60 },
    ],
  };
}

/** Simulates a container that cannot be created, for example because of a missing Secret. */
export const containerConfigError = (
  message: string,
  options: ContainerOptions & { reason?: keyof typeof eventReasons } = {},
): PodBehavior => {
  const { reason = 'CreateContainerConfigError', ...rest } = options;
  const eventReason = eventReasons[reason];
  return {
    ...rest,
    phase: 'Pending',
    ready: false,
    neverStarted: true,
    state: { waiting: reason, message },
    events:
      eventReason === undefined
        ? [{ reason: 'Failed', message: `Error: ${message}`, count: 80 }]
        : [
            { reason: eventReason, message, count: 80 },
            { reason: 'Failed', message: `Error: ${reason}`, count: 80 },
          ],
  };
};
/** The additional event that the kubelet emits for each waiting reason, if any. */
const eventReasons = {
  CreateContainerConfigError: undefined,
  CreateContainerError: undefined,
  InvalidImageName: 'InspectFailed',
  ErrImageNeverPull: 'ErrImageNeverPull',
} as const;

/** Simulates a running container whose readiness probe fails with `detail`. */
export const readinessFailure = (detail: string, options: ContainerOptions & { since?: number } = {}): PodBehavior => {
  const { since = 16, ...rest } = options;
  return {
    ...rest,
    ready: false,
    state: { running: since },
    events: [{ reason: 'Unhealthy', message: `Readiness probe failed: ${detail}`, count: 100, since, minutesAgo: 0.2 }],
  };
};

/** Simulates restarts caused by a failing liveness or startup probe. */
export function restartedByProbe(
  probe: 'Liveness' | 'Startup',
  detail: string,
  options: ContainerOptions & { restarts?: number; exitCode?: number } = {},
): PodBehavior {
  const { restarts = 6, exitCode = 143, ...rest } = options;
  return {
    ...rest,
    previousLog: options.previousLog ?? options.log ?? [],
    ready: false,
    restarts,
    state: { running: 0.5 },
    lastState: { exitCode, reason: exitCode === 0 ? 'Completed' : 'Error', minutesAgo: 0.6, ranMinutes: 1.5 },
    events: [
      { reason: 'Unhealthy', message: `${probe} probe failed: ${detail}`, count: restarts * 3, minutesAgo: 0.6 },
      {
        type: 'Normal',
        reason: 'Killing',
        message: `Container {container} failed ${probe.toLowerCase()} probe, will be restarted`,
        count: restarts,
        minutesAgo: 0.6,
      },
    ],
  };
}

/** Simulates a pod stuck in ContainerCreating because a volume cannot be attached or mounted. */
export const volumeFailure = (
  message: string,
  reason: 'FailedMount' | 'FailedAttachVolume' = 'FailedMount',
): PodBehavior => ({
  phase: 'Pending',
  ready: false,
  neverStarted: true,
  state: { waiting: 'ContainerCreating' },
  events: [
    { reason, message, count: 14, ...(reason === 'FailedAttachVolume' && { source: 'attachdetach-controller' }) },
  ],
});

/** Simulates a ready pod, optionally with earlier restarts, events or logs. */
export const runningPod = (
  options: ContainerOptions & {
    restarts?: number;
    lastTermination?: PodBehavior['lastState'];
    since?: number;
    events?: readonly PodEvent[];
  } = {},
): PodBehavior => {
  const { lastTermination, since = 17, ...rest } = options;
  return { ...rest, ready: true, state: { running: since }, ...(lastTermination && { lastState: lastTermination }) };
};

/** Simulates a pod that failed and will not restart, as in a Job. */
export const failedPod = (options: ContainerOptions & { exitCode: number; reason?: string }): PodBehavior => ({
  ...options,
  phase: 'Failed',
  ready: false,
  state: { exitCode: options.exitCode, reason: options.reason ?? 'Error', minutesAgo: 9, ranMinutes: 1 },
});
