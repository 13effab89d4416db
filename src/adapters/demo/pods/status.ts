import type { Container, ContainerStatus, KubeObject } from '../../../contracts/kubernetes/core.ts';
import { formatResourceVersion, formatTimestamp, generatePodIp, hashParts } from '../identifiers.ts';
import type { PodRecord, ReplicaSetRecord } from '../state.ts';
import type { Timings } from '../timings.ts';
import { type Attempt, getAttempt } from './restart-schedule.ts';
import {
  type ContainerTimeline,
  getContainerPhase,
  getLastPodReadinessChange,
  getLastPodStatusChange,
  getPodTimeline,
  isPodReady,
  isReadyAt,
} from './timeline.ts';

const getImageId = (image: string): string => `${image}@sha256:${hashParts('image', image)}`;
const getContainerId = (pod: PodRecord, name: string, run: Attempt): string =>
  `containerd://${hashParts('container', pod.uid, name, run.index)}`;

/** Returns the error that containerd 2 reports for a missing image. */
export const formatPullError = (image: string): string =>
  `rpc error: code = NotFound desc = failed to pull and unpack image "${image}": failed to resolve reference "${image}": ${image}: not found`;

/** Returns the error that containerd reports for a program that is not in the image. */
export const formatStartError = (program: string): string =>
  `failed to create containerd task: failed to create shim task: OCI runtime create failed: runc create failed: unable to start container process: exec: "${program}": stat ${program}: no such file or directory: unknown`;

/** Returns the exit code and reason of a failing container. One that never started has a start time of zero. */
function getTermination(timeline: ContainerTimeline) {
  switch (timeline.failure?.is) {
    case 'start': {
      const message = formatStartError(timeline.failure.program);
      return { exitCode: 128, reason: 'StartError', message, startedAt: formatTimestamp(0) };
    }
    case 'memory':
    case 'leak':
      return { exitCode: 137, reason: 'OOMKilled' };
    case 'probes':
      return { exitCode: 137, reason: 'Error' };
    default:
      return { exitCode: 1, reason: 'Error' };
  }
}

/** Computes the status of a container at a given time. */
function buildContainerStatus(
  pod: PodRecord,
  timeline: ContainerTimeline,
  at: number,
  timings: Timings,
): ContainerStatus {
  const { name, image = '' } = timeline.container;
  const phase = getContainerPhase(timeline, at, timings);
  const toTerminatedState = (run: Attempt) => ({
    terminated: {
      startedAt: formatTimestamp(run.from),
      ...getTermination(timeline),
      finishedAt: formatTimestamp(run.until),
      containerID: getContainerId(pod, name, run),
    },
  });
  const base = { name, image, ready: isReadyAt(timeline, at), restartCount: 0, started: false, lastState: {} };
  if (phase.is === 'creating') return { ...base, imageID: '', state: { waiting: { reason: 'ContainerCreating' } } };
  if (phase.is === 'pulling') {
    const error = formatPullError(image);
    const message = {
      ErrImagePull: error,
      ImagePullBackOff: `Back-off pulling image "${image}": ErrImagePull: ${error}`,
    };
    const reason = phase.reason;
    return {
      ...base,
      imageID: '',
      state: { waiting: { reason, ...(reason !== 'ContainerCreating' && { message: message[reason] }) } },
    };
  }
  const run = phase.last;
  const lastState = run.index > 0 ? toTerminatedState(getAttempt(timeline.schedule, run.index - 1)) : {};
  const common = {
    ...base,
    imageID: getImageId(image),
    containerID: getContainerId(pod, name, run),
    restartCount: run.index,
  };
  if (phase.is === 'running')
    return { ...common, started: true, lastState, state: { running: { startedAt: formatTimestamp(run.from) } } };
  if (phase.is === 'terminated') return { ...common, lastState, state: toTerminatedState(run) };
  const backOffSeconds = Math.round((run.next - run.until) / 1000);
  const message = `back-off ${backOffSeconds}s restarting failed container=${name} pod=${pod.name}_${pod.namespace}(${pod.uid})`;
  return { ...common, lastState: toTerminatedState(run), state: { waiting: { reason: 'CrashLoopBackOff', message } } };
}

/** The only node in the demo cluster. */
export const nodeName = 'demo-node';

/** Builds the Pod object at a given time. Returns undefined once the pod has terminated. */
export function renderPod(
  pod: PodRecord,
  set: ReplicaSetRecord | undefined,
  at: number,
  timings: Timings,
): KubeObject | undefined {
  if (isPodRemoved(pod, at, timings)) return undefined;
  const podTimeline = getPodTimeline(pod, timings);
  const statuses = podTimeline.containers.map((timeline) => buildContainerStatus(pod, timeline, at, timings));
  const ready = isPodReady(podTimeline, at);
  const unready = statuses.filter((status) => !status.ready).map(({ name }) => name);
  const changed = formatTimestamp(getLastPodReadinessChange(podTimeline, at));
  const started = formatTimestamp(pod.createdAt);
  const isPending = statuses.some(
    ({ state, restartCount }) => restartCount === 0 && isStarting(state?.waiting?.reason),
  );
  const notReady = { reason: 'ContainersNotReady', message: `containers with unready status: [${unready.join(' ')}]` };
  const readinessCondition = (type: string) => ({
    type,
    status: ready ? 'True' : 'False',
    lastProbeTime: null,
    lastTransitionTime: changed,
    ...(!ready && unready.length > 0 && notReady),
  });
  const trueCondition = (type: string) => ({ type, status: 'True', lastProbeTime: null, lastTransitionTime: started });
  const { metadata, spec } = pod.template;
  const grace = typeof spec.terminationGracePeriodSeconds === 'number' ? spec.terminationGracePeriodSeconds : 30;
  return {
    apiVersion: 'v1',
    kind: 'Pod',
    metadata: {
      name: pod.name,
      generateName: `${pod.replicaSet}-`,
      namespace: pod.namespace,
      uid: pod.uid,
      resourceVersion: formatResourceVersion(getLastPodStatusChange(podTimeline, at, timings), 0),
      generation: 1,
      creationTimestamp: started,
      ...(pod.deletedAt !== undefined && {
        deletionTimestamp: formatTimestamp(pod.deletedAt + grace * 1000),
        deletionGracePeriodSeconds: grace,
      }),
      labels: { ...metadata?.labels, ...(set && { 'pod-template-hash': set.hash }) },
      ...(metadata?.annotations && { annotations: { ...metadata.annotations } }),
      ownerReferences: [
        {
          apiVersion: 'apps/v1',
          kind: 'ReplicaSet',
          name: pod.replicaSet,
          uid: set?.uid ?? '',
          controller: true,
          blockOwnerDeletion: true,
        },
      ],
    },
    spec: { ...structuredClone(spec), containers: spec.containers.map(withRequests), nodeName },
    status: {
      phase: isPending ? 'Pending' : 'Running',
      conditions: [
        trueCondition('PodReadyToStartContainers'),
        trueCondition('Initialized'),
        readinessCondition('Ready'),
        readinessCondition('ContainersReady'),
        trueCondition('PodScheduled'),
      ],
      hostIP: '10.0.0.10',
      podIP: generatePodIp(pod.uid),
      podIPs: [{ ip: generatePodIp(pod.uid) }],
      startTime: started,
      containerStatuses: statuses,
      qosClass: spec.containers.some(({ resources }) => resources?.limits ?? resources?.requests)
        ? 'Burstable'
        : 'BestEffort',
    },
  };
}

/** Whether a deleted pod has finished terminating. */
export const isPodRemoved = (pod: PodRecord, at: number, timings: Timings): boolean =>
  pod.deletedAt !== undefined && at >= pod.deletedAt + timings.podStop;

const isStarting = (reason: string | undefined): boolean =>
  reason !== undefined && ['ContainerCreating', 'ErrImagePull', 'ImagePullBackOff'].includes(reason);

/** Defaults requests to limits. Kubernetes does this for Pods but not for templates. */
function withRequests(container: Container): Container {
  const copy = structuredClone(container);
  const limits = copy.resources?.limits;
  if (limits !== undefined)
    copy.resources = { ...copy.resources, requests: { ...limits, ...copy.resources?.requests } };
  return copy;
}
