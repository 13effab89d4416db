import type { V1ConfigMap, V1ContainerStatus, V1Deployment } from '@kubernetes/client-node';
import { applyPatch, type Operation } from 'rfc6902';

export const faultNames = ['oom', 'exit1', 'start', 'hook', 'pull', 'config', 'probe'] as const;
export type FaultName = (typeof faultNames)[number];

export type ClusterFault = {
  readonly name: FaultName;
  readonly title: string;
  /** JSON Patch that injects the fault into a `healthyDeployment`. */
  readonly inject: readonly Operation[];
  /** JSON Patch that reverts the fault. */
  readonly fix: readonly Operation[];
  readonly symptom: Symptom;
};
export type Symptom = {
  readonly phase: 'Running' | 'Pending';
  /** Whether the `app` container's status shows the fault. */
  readonly matches: (status: V1ContainerStatus) => boolean;
  readonly event: { readonly reason: string; readonly message: RegExp };
  /** Matches both the current and the previous container log. */
  readonly log?: RegExp;
};

export const containerName = 'app';
/** These annotations drive the kwok stages and must be hidden from diagnosis. */
export const simulatorAnnotationPrefix = 'fault.sim/';
const simulatorAnnotations = {
  'fault.sim/container': containerName,
  'fault.sim/needs-memory': '128Mi',
  'fault.sim/needs-env': 'DATABASE_URL',
  'fault.sim/good-images': 'shop/app:1.4.2',
  'fault.sim/programs': 'sh',
  'fault.sim/fills-disk': 'yes',
  'fault.sim/listens-on': '8080',
  'fault.sim/known-refs': 'configmap/app-config',
};

/** The ConfigMap that `healthyDeployment` references. The simulated kubelet ignores it, but diagnosis checks it. */
export const appConfig: V1ConfigMap = { metadata: { name: 'app-config' }, data: { LOG_LEVEL: 'info' } };

/** Builds a Deployment with an `app` container, which faults target, and a sidecar that stays healthy. */
export function healthyDeployment(name: string, replicas = 1): V1Deployment {
  const app = {
    name: containerName,
    image: 'shop/app:1.4.2',
    ports: [{ name: 'http', containerPort: 8080 }],
    env: [{ name: 'DATABASE_URL', value: 'postgres://db' }],
    envFrom: [{ configMapRef: { name: 'app-config' } }],
    resources: { limits: { memory: '256Mi' } },
    readinessProbe: { httpGet: { path: '/healthz', port: 'http' } },
  };
  return {
    apiVersion: 'apps/v1',
    kind: 'Deployment',
    metadata: { name },
    spec: {
      replicas,
      selector: { matchLabels: { app: name } },
      template: {
        metadata: { labels: { app: name }, annotations: { ...simulatorAnnotations } },
        spec: { containers: [app, { name: 'sidecar', image: 'shop/proxy:2' }] },
      },
    },
  };
}

/** Builds a Deployment whose first revision has the fault. */
export function brokenDeployment(name: string, fault: ClusterFault, replicas = 1): V1Deployment {
  const deployment = healthyDeployment(name, replicas);
  const errors = applyPatch(deployment, structuredClone([...fault.inject])).filter((error) => error !== null);
  if (errors.length > 0) throw errors[0];
  return deployment;
}

const containerPath = (field: string): string => `/spec/template/spec/containers/0/${field}`;
const set = (field: string, value: unknown): Operation => ({ op: 'replace', path: containerPath(field), value });
const backOff = { reason: 'BackOff', message: /^Back-off restarting failed container app in pod / };
const crashedWith = (reason: string, exitCode: number) => (status: V1ContainerStatus) =>
  status.state?.running === undefined &&
  status.restartCount >= 2 &&
  status.lastState?.terminated?.reason === reason &&
  status.lastState.terminated.exitCode === exitCode;

export const faults: { readonly [N in FaultName]: ClusterFault } = {
  oom: {
    name: 'oom',
    title: 'the memory limit is too low',
    inject: [set('resources/limits/memory', '64Mi')],
    fix: [set('resources/limits/memory', '256Mi')],
    symptom: { phase: 'Running', matches: crashedWith('OOMKilled', 137), event: backOff, log: /cache: 80% loaded/ },
  },
  exit1: {
    name: 'exit1',
    title: 'a required environment variable is not set',
    inject: [{ op: 'remove', path: containerPath('env') }],
    fix: [{ op: 'add', path: containerPath('env'), value: [{ name: 'DATABASE_URL', value: 'postgres://db' }] }],
    symptom: { phase: 'Running', matches: crashedWith('Error', 1), event: backOff, log: /exiting with status 1/ },
  },
  start: {
    name: 'start',
    title: 'the command is not in the image',
    inject: [{ op: 'add', path: containerPath('command'), value: ['/bin/bash', '-c', 'migrate && serve >/dev/null'] }],
    fix: [{ op: 'remove', path: containerPath('command') }],
    symptom: {
      phase: 'Running',
      matches: (status) =>
        crashedWith('StartError', 128)(status) && String(status.lastState?.terminated?.startedAt).startsWith('1970-'),
      event: backOff,
    },
  },
  hook: {
    name: 'hook',
    title: 'the postStart hook fails',
    inject: [{ op: 'add', path: containerPath('lifecycle'), value: { postStart: { exec: { command: ['warm-up'] } } } }],
    fix: [{ op: 'remove', path: containerPath('lifecycle') }],
    symptom: {
      phase: 'Running',
      matches: crashedWith('Error', 137),
      event: { reason: 'FailedPostStartHook', message: /^PostStartHook failed$/ },
    },
  },
  pull: {
    name: 'pull',
    title: 'the image does not exist',
    inject: [set('image', 'shop/app:9')],
    fix: [set('image', 'shop/app:1.4.2')],
    symptom: {
      phase: 'Pending',
      matches: (status) => status.state?.waiting?.reason === 'ImagePullBackOff' && status.restartCount === 0,
      event: { reason: 'Failed', message: /^Failed to pull image "shop\/app:9": .*not found$/ },
    },
  },
  config: {
    name: 'config',
    title: 'a referenced ConfigMap does not exist',
    inject: [set('envFrom/0/configMapRef/name', 'nope')],
    fix: [set('envFrom/0/configMapRef/name', 'app-config')],
    symptom: {
      phase: 'Pending',
      matches: ({ state }) =>
        state?.waiting?.reason === 'CreateContainerConfigError' &&
        state.waiting.message === 'configmap "nope" not found',
      event: { reason: 'Failed', message: /^Error: configmap "nope" not found$/ },
    },
  },
  probe: {
    name: 'probe',
    title: 'the readiness probe uses the wrong port',
    inject: [set('readinessProbe/httpGet/port', 9090)],
    fix: [set('readinessProbe/httpGet/port', 'http')],
    symptom: {
      phase: 'Running',
      matches: (status) =>
        status.state?.running !== undefined && status.started === true && !status.ready && status.restartCount === 0,
      event: {
        reason: 'Unhealthy',
        message:
          /^Readiness probe failed: Get "http:\/\/10\.\S+:9090\/healthz": dial tcp 10\.\S+:9090: connect: connection refused$/,
      },
    },
  },
};
