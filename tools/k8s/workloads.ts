import type { CoreV1Event, V1ContainerStatus, V1Deployment, V1Pod } from '@kubernetes/client-node';
import type { KubeClient } from './api.ts';
import { pollUntil } from './poll.ts';

/** Test helpers for the workloads in one namespace. Failed reads and writes throw. */
export type WorkloadClient = {
  /** Creates an object at the path of its collection. */
  create(collection: string, body: unknown): Promise<void>;
  read<T>(path: string): Promise<T>;
  exists(path: string): Promise<boolean>;
  deployment(name: string): Promise<V1Deployment>;
  /** Pods with the label app=<name>. */
  pods(name: string): Promise<V1Pod[]>;
  listEvents(pod: string): Promise<CoreV1Event[]>;
  /** Whether the Deployment's latest revision is fully rolled out and available. */
  isHealthy(name: string): Promise<boolean>;
  /** Creates a Deployment and waits until it is healthy. */
  createHealthy(deployment: V1Deployment): Promise<void>;
};

/** Creates the workload helpers for a namespace. */
export function createWorkloadClient(admin: KubeClient, namespace: string, timeoutMs = 30_000): WorkloadClient {
  const core = `/api/v1/namespaces/${namespace}`;
  const deployments = `/apis/apps/v1/namespaces/${namespace}/deployments`;
  const self: WorkloadClient = {
    async create(collection, body) {
      const { code, text } = await admin('POST', collection, body);
      if (code !== 201) throw new Error(`POST ${collection}: ${code} ${text}`);
    },
    async read<T>(path: string) {
      const { code, text } = await admin('GET', path);
      if (code !== 200) throw new Error(`GET ${path}: ${code} ${text}`);
      return JSON.parse(text) as T;
    },
    exists: async (path) => (await admin('GET', path)).code === 200,
    deployment: (name) => self.read(`${deployments}/${name}`),
    pods: async (name) => (await self.read<{ items: V1Pod[] }>(`${core}/pods?labelSelector=app%3D${name}`)).items,
    listEvents: async (pod) =>
      (await self.read<{ items: CoreV1Event[] }>(`${core}/events?fieldSelector=involvedObject.name%3D${pod}`)).items,
    async isHealthy(name) {
      const { status, metadata, spec } = await self.deployment(name);
      const counts = [status?.updatedReplicas, status?.availableReplicas, status?.replicas];
      return status?.observedGeneration === metadata?.generation && counts.every((count) => count === spec?.replicas);
    },
    async createHealthy(deployment) {
      const name = deployment.metadata?.name ?? '';
      await self.create(deployments, deployment);
      await pollUntil(`${name} healthy`, () => self.isHealthy(name), { timeoutMs });
    },
  };
  return self;
}

/** Returns the status of a container by name. */
export const getContainerStatus = (pod: V1Pod, name: string): V1ContainerStatus | undefined =>
  pod.status?.containerStatuses?.find((status) => status.name === name);

/** Whether a pod's Ready condition is true. */
export const isReady = (pod: V1Pod | undefined): boolean =>
  pod?.status?.conditions?.some((condition) => condition.type === 'Ready' && condition.status === 'True') ?? false;
