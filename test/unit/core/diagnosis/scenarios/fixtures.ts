import type { RecordedQuery } from '../../../../../src/contracts/diagnosis/cluster-state.ts';
import type { KubeObject } from '../../../../../src/contracts/kubernetes/core.ts';
import { object } from '../../../../support/builders/network.ts';
import {
  ago,
  container,
  deployment,
  log,
  owner,
  pod,
  replicaSetName,
  running,
  template,
} from '../../../../support/builders/objects.ts';

export type UnknownRecord = Record<string, unknown>;
/** A cluster object or a recorded log. */
export type Fixture = KubeObject | RecordedQuery;
export const isObject = (fixture: Fixture): fixture is KubeObject => !('query' in fixture);

export interface WorkloadOptions {
  kind?: 'StatefulSet' | 'DaemonSet';
  env?: Record<string, string>;
  container?: UnknownRecord;
  spec?: UnknownRecord;
  labels?: Record<string, string>;
  /** One node name per pod. An empty string leaves the pod unscheduled. */
  nodes?: readonly string[];
  /** The container status of each unhealthy pod, by index in `nodes`. */
  unhealthy?: Readonly<Record<number, UnknownRecord>>;
  /** One log for all pods, or one per pod. */
  logs?: string | readonly string[];
  /** Seconds since the current revision was created. If omitted, there is no earlier revision. */
  releaseAge?: number;
  /** Pod age in seconds. */
  age?: number;
}

/** The status of a container that is running but not ready. */
export const unready: UnknownRecord = running('app', { ready: false });
/** A log that repeats the line once a minute until now. */
export const repeatEveryMinute = (line: string, times = 15): string =>
  Array.from({ length: times }, (_, index) => `${ago(60 * (times - index))} ${line}\n`).join('');

/** A log with one custom-formatted line per minute, ending `since` seconds ago. */
export const timestampedLog = (line: (time: string) => string, since = 0): string =>
  Array.from({ length: 15 }, (_, index) => `${line(ago(since + 60 * (15 - index)))}\n`).join('');
/** Formats an ISO timestamp as `2026-03-03 10:00:00`. */
export const toPlainTimestamp = (time: string): string => time.slice(0, 19).replace('T', ' ');

/** The workload `namespace/name` with its pods and their logs. */
export function workloadFixtures(qualifiedName: string, options: WorkloadOptions = {}): Fixture[] {
  const [namespace = '', name = ''] = qualifiedName.split('/');
  const { nodes = ['node-1'], unhealthy = {}, age = options.releaseAge ?? 90_000 } = options;
  const env = Object.entries(options.env ?? {}).map(([key, value]) => ({ name: key, value }));
  const appContainer = container({ env, image: `registry.example/${namespace}/${name}:1.4.2`, ...options.container });
  const labels = { app: name, ...options.labels };
  const podOwner =
    options.kind === undefined
      ? owner('ReplicaSet', replicaSetName(name, 2), namespace)
      : owner(options.kind, name, namespace);
  const pods = nodes.map((nodeName, index): Fixture[] => {
    const status = unhealthy[index];
    const podName =
      options.kind === 'StatefulSet' ? `${name}-${index}` : `${replicaSetName(name, 2)}-x${'abcdefgh'[index]}2kp`;
    const basePod = pod(podName, {
      namespace,
      owner: podOwner,
      containers: [appContainer],
      ready: status === undefined,
      readySince: status === undefined ? age : 900,
      statuses: [status ?? running('app')],
      labels,
      metadata: { creationTimestamp: ago(age) },
      status: { podIP: `10.1.${index}.${name.length + 7}`, startTime: ago(age) },
    });
    const logs = typeof options.logs === 'string' ? options.logs : (options.logs?.[index] ?? '');
    const scheduled = {
      ...basePod,
      spec: { ...(basePod.spec as UnknownRecord), ...options.spec, nodeName: nodeName || undefined },
    };
    return [scheduled, log(basePod, logs, false), log(basePod, logs, true)];
  });
  const ready = nodes.length - Object.keys(unhealthy).length;
  const podTemplate = { ...template(name, [appContainer], options.spec), metadata: { labels } };
  return [...(options.kind === undefined ? asDeployment() : [asStatefulOrDaemonSet(options.kind)]), ...pods.flat()];

  function asDeployment(): KubeObject[] {
    const earlier =
      options.releaseAge === undefined ? [] : [{ number: 1, template: podTemplate, replicas: 0, age: 900_000 }];
    const current = {
      number: 2,
      template: podTemplate,
      replicas: nodes.length,
      available: ready,
      age: options.releaseAge ?? 900_000,
    };
    const conditions = [{ type: 'Available', status: ready > 0 ? 'True' : 'False', lastTransitionTime: ago(880) }];
    const status = { replicas: nodes.length, readyReplicas: ready, ...(ready < nodes.length && { conditions }) };
    const metadata = { creationTimestamp: ago(900_000) };
    return deployment(name, [...earlier, current], { spec: { replicas: nodes.length }, status, metadata }, namespace);
  }
  function asStatefulOrDaemonSet(kind: 'StatefulSet' | 'DaemonSet'): KubeObject {
    const counts =
      kind === 'DaemonSet'
        ? {
            desiredNumberScheduled: nodes.length,
            currentNumberScheduled: nodes.length,
            numberReady: ready,
            numberMisscheduled: 0,
          }
        : { replicas: nodes.length, readyReplicas: ready, currentRevision: 'r1', updateRevision: 'r1' };
    const { uid } = owner(kind, name, namespace) as { uid: string };
    const spec = {
      replicas: nodes.length,
      serviceName: name,
      selector: { matchLabels: { app: name } },
      template: podTemplate,
    };
    const metadata = { uid, generation: 1, creationTimestamp: ago(900_000) };
    return object(kind, name, { metadata, spec, status: { observedGeneration: 1, ...counts } }, namespace);
  }
}

/** A Service that selects the workload with the same name. */
export function serviceFixture(
  qualifiedName: string,
  port: number,
  targetPort: number | string = 'http',
  overrides: UnknownRecord = {},
): KubeObject {
  const [namespace = '', name = ''] = qualifiedName.split('/');
  const ports = [{ port, targetPort, protocol: 'TCP' }];
  const clusterIP = `10.96.${port % 250}.${name.length}`;
  const spec = { type: 'ClusterIP', clusterIP, selector: { app: name }, ports, ...overrides };
  return object('Service', name, { metadata: { creationTimestamp: ago(900_000) }, spec }, namespace);
}

export function policy(qualifiedName: string, spec: UnknownRecord, age = 86_400 * 40): KubeObject {
  const [namespace = '', name = ''] = qualifiedName.split('/');
  return object('NetworkPolicy', name, { metadata: { creationTimestamp: ago(age) }, spec }, namespace);
}

/** A healthy CoreDNS Deployment and its Service. */
export const coreDnsFixtures = (): Fixture[] => [
  ...workloadFixtures('kube-system/coredns', { nodes: ['node-1', 'node-2'], labels: { 'k8s-app': 'kube-dns' } }),
  serviceFixture('kube-system/kube-dns', 53, 53, {
    clusterIP: '10.96.0.10',
    selector: { 'k8s-app': 'kube-dns' },
    ports: [{ port: 53, targetPort: 53, protocol: 'UDP' }],
  }),
];
