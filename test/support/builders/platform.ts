import type { KubeObject } from '../../../src/contracts/kubernetes/core.ts';
import { object } from './network.ts';
import { ago, deployment, owner, pod, replicaSetName, running, template } from './objects.ts';

type UnknownRecord = Record<string, unknown>;
interface WorkloadOptions {
  container?: UnknownRecord;
  labels?: UnknownRecord;
  pod?: UnknownRecord;
  kind?: 'DaemonSet' | 'StatefulSet';
  node?: string;
}

/** A workload with one ready pod. */
export function runningWorkload(namespace: string, name: string, options: WorkloadOptions = {}): KubeObject[] {
  const container = { name, image: `registry.example/${name}:1.0.0`, ...options.container };
  const spec = { nodeName: options.node ?? 'node-1', ...options.pod };
  const labels = { app: name, ...options.labels };
  const base = { ...template(name, [container], options.pod), metadata: { labels } };
  const createPod = (controller: UnknownRecord): KubeObject => {
    const base = pod(`${name}-x2k8p`, {
      namespace,
      containers: [container],
      ready: true,
      owner: controller,
      statuses: [running(name)],
      labels,
    });
    return { ...base, spec: { ...(base.spec as UnknownRecord), ...spec } };
  };
  if (options.kind === undefined) {
    const set = owner('ReplicaSet', replicaSetName(name, 1), namespace);
    return [
      ...deployment(
        name,
        [{ number: 1, template: base, available: 1, replicas: 1 }],
        { spec: { replicas: 1 } },
        namespace,
      ),
      createPod(set),
    ];
  }
  const status = {
    currentNumberScheduled: 1,
    desiredNumberScheduled: 1,
    numberReady: 1,
    numberAvailable: 1,
    updatedNumberScheduled: 1,
    numberMisscheduled: 0,
  };
  const controller = object(
    options.kind,
    name,
    {
      spec: { replicas: 1, selector: { matchLabels: { app: name } }, template: base },
      status: { ...status, replicas: 1, readyReplicas: 1 },
    },
    namespace,
  );
  return [controller, createPod(owner(options.kind, name, namespace))];
}
/** A DaemonSet whose node selector matches no node. */
export const daemonSetWithoutNodes = (namespace: string, name: string, nodeSelector: UnknownRecord): KubeObject =>
  object(
    'DaemonSet',
    name,
    {
      spec: { selector: { matchLabels: { app: name } }, template: template(name, undefined, { nodeSelector }) },
      status: { currentNumberScheduled: 0, desiredNumberScheduled: 0, numberReady: 0, numberMisscheduled: 0 },
    },
    namespace,
  );
/** A Deployment and ReplicaSet scaled to zero. */
export const zeroReplicaDeployment = (namespace: string, name: string, overrides: UnknownRecord = {}): KubeObject[] =>
  deployment(
    name,
    [{ number: 1, template: template(name), replicas: 0 }],
    { spec: { replicas: 0 }, status: { replicas: 0 }, ...overrides },
    namespace,
  );
export const clusterIpService = (namespace: string, name: string, spec: UnknownRecord): KubeObject =>
  object('Service', name, { spec: { type: 'ClusterIP', clusterIP: '10.96.4.4', ...spec } }, namespace);
export const job = (namespace: string, name: string, status: UnknownRecord): KubeObject =>
  object(
    'Job',
    name,
    { metadata: { creationTimestamp: ago(7000) }, spec: { template: template(name) }, status },
    namespace,
  );
export const completedJobStatus = {
  succeeded: 1,
  completionTime: ago(6000),
  conditions: [{ type: 'Complete', status: 'True', lastTransitionTime: ago(6000) }],
};
export const webhook = (name: string, clientConfig: UnknownRecord): KubeObject =>
  object('ValidatingWebhookConfiguration', name, {
    webhooks: [
      {
        name: `${name}.example`,
        clientConfig,
        failurePolicy: 'Fail',
        rules: [{ apiGroups: [''], apiVersions: ['v1'], operations: ['CREATE'], resources: ['pods'] }],
      },
    ],
  });
export const externalMetricHpa = (
  name: string,
  target: UnknownRecord,
  status: UnknownRecord,
  metadata: UnknownRecord = {},
): KubeObject =>
  object('HorizontalPodAutoscaler', name, {
    metadata: { creationTimestamp: ago(90_000), ...metadata },
    spec: {
      minReplicas: 1,
      maxReplicas: 10,
      scaleTargetRef: target,
      metrics: [
        {
          type: 'External',
          external: { metric: { name: 's0' }, target: { type: 'AverageValue', averageValue: '5' } },
        },
      ],
    },
    status,
  });
export const statusCondition = (type: string, status: string, reason: string, message = '') => ({
  type,
  status,
  reason,
  message,
  lastTransitionTime: ago(50_000),
});
