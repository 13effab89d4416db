import { requestOrThrow } from '../../k8s/api.ts';
import {
  type ControlPlane,
  createKubeClient,
  type KubeClient,
  pollUntil,
  startControlPlane,
  stopControlPlane,
} from '../../k8s/kube.ts';
import type { Application, NodeSpec } from '../scenario.ts';
import { type ActivityMonitor, monitorActivity } from './activity.ts';
import { createObject } from './changes.ts';

/** A control plane with the nodes and cluster-scoped objects of one application. */
export interface RecordingEnvironment {
  readonly controlPlane: ControlPlane;
  readonly admin: KubeClient;
  readonly application: Application;
  readonly activity: ActivityMonitor;
}

/**
 * Scenarios supply autoscaler status because there is no metrics API. Legacy Endpoints are unused and would account for
 * a tenth of all writes.
 */
const disabledControllers = ['horizontal-pod-autoscaler', 'endpoints', 'endpointslice-mirroring'];

/** Starts a control plane for an application. Call `stopEnvironment` when done. */
export async function startEnvironment(application: Application): Promise<RecordingEnvironment> {
  const controlPlane = await startControlPlane({ nodes: 0, disabledControllers });
  const admin = createKubeClient(controlPlane.kubeconfigs.admin);
  for (const node of application.nodes) await addNode(admin, node);
  for (const object of application.objects)
    if (object.kind !== 'Namespace' && object.metadata.namespace === undefined) await createObject(admin, object);
  return { controlPlane, admin, application, activity: monitorActivity(controlPlane.kubeconfigs.admin) };
}

/** Stops the watches and the control plane. */
export async function stopEnvironment(environment: RecordingEnvironment): Promise<void> {
  environment.activity.stop();
  await stopControlPlane(environment.controlPlane);
}

/** Adds a simulated node and waits until it is ready. */
async function addNode(admin: KubeClient, spec: NodeSpec): Promise<void> {
  const { name, zone = 'a', labels = {}, taints, unschedulable, cpu = '8', memory = '32Gi' } = spec;
  const path = `/api/v1/nodes/${name}`;
  await requestOrThrow(admin, 'POST', '/api/v1/nodes', {
    metadata: {
      name,
      annotations: { 'kwok.x-k8s.io/node': 'fake' },
      labels: {
        'kubernetes.io/hostname': name,
        'kubernetes.io/os': 'linux',
        'kubernetes.io/arch': 'amd64',
        'topology.kubernetes.io/zone': zone,
        ...labels,
      },
    },
  });
  const ready = async () => /"type":"Ready","status":"True"/.test((await admin('GET', path)).text);
  await pollUntil(`node ${name}`, ready, { timeoutMs: 60_000 });
  const resources = { cpu, memory, pods: '110', 'ephemeral-storage': '100Gi' };
  const merge = { type: 'application/merge-patch+json' };
  await requestOrThrow(
    admin,
    'PATCH',
    `${path}/status`,
    { status: { capacity: resources, allocatable: resources } },
    merge,
  );
  // Set taints only after the node controller has removed the initial not-ready taint.
  const untainted = async () => !(await admin('GET', path)).text.includes('node.kubernetes.io/not-ready');
  await pollUntil(`node ${name} to become schedulable`, untainted, { timeoutMs: 60_000 });
  if (taints || unschedulable) await requestOrThrow(admin, 'PATCH', path, { spec: { taints, unschedulable } }, merge);
}

/** Recreates all nodes so that one scenario's node changes do not affect the next. */
export async function resetNodes({ admin, application }: RecordingEnvironment): Promise<void> {
  const { items } = JSON.parse((await requestOrThrow(admin, 'GET', '/api/v1/nodes')).text) as {
    items: { metadata: { name: string } }[];
  };
  for (const { metadata } of items) await requestOrThrow(admin, 'DELETE', `/api/v1/nodes/${metadata.name}`);
  // Node events are stored in `default`, so deleting an instance does not remove them.
  await requestOrThrow(admin, 'DELETE', '/api/v1/namespaces/default/events');
  for (const node of application.nodes) await addNode(admin, node);
}
