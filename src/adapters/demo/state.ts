import type { Deployment, KubeObject, PodTemplate, Service } from '../../contracts/kubernetes/core.ts';
import type { Behavior } from './pods/behavior.ts';

/** A stored Deployment and its controller state. Times in all records are epoch milliseconds. */
export interface DeploymentRecord {
  is: 'Deployment';
  /** The API object without its status. */
  object: Deployment;
  behavior: Behavior;
  /** Time of the last change to this record. */
  changedAt: number;
  writes: number;
  /** When the controller will process a pending change. */
  syncAt?: number | undefined;
  /** The last reconciliation. `actedAt` is the last one that changed something. */
  reconciledAt: number;
  actedAt: number;
  observedGeneration: number;
  /** Name of the ReplicaSet for the most recently reconciled template. */
  current?: string | undefined;
  counts: { updated: number; old: number; available: number };
  progress: Progress;
  /** The Available condition at `reconciledAt`. */
  available: { status: boolean; since: number };
}
/** The Progressing condition of a Deployment. */
export interface Progress {
  ok: boolean;
  reason:
    | 'NewReplicaSetCreated'
    | 'FoundNewReplicaSet'
    | 'ReplicaSetUpdated'
    | 'NewReplicaSetAvailable'
    | 'ProgressDeadlineExceeded';
  since: number;
  updatedAt: number;
}

/** A stored ReplicaSet. */
export interface ReplicaSetRecord {
  is: 'ReplicaSet';
  namespace: string;
  name: string;
  uid: string;
  deployment: string;
  hash: string;
  template: PodTemplate;
  labels: Record<string, string>;
  replicas: number;
  revision: number;
  /** Earlier revision numbers, if a rollback reused this ReplicaSet. */
  history: number[];
  createdAt: number;
  changedAt: number;
  writes: number;
}

/** A stored Pod. It is kept after deletion until its events expire. */
export interface PodRecord {
  is: 'Pod';
  namespace: string;
  name: string;
  uid: string;
  deployment: string;
  replicaSet: string;
  template: PodTemplate;
  behavior: Behavior;
  createdAt: number;
  deletedAt?: number | undefined;
}

/** A stored Service. */
export interface ServiceRecord {
  is: 'Service';
  object: Service;
  changedAt: number;
  writes: number;
}

/** A stored ConfigMap. */
export interface ConfigMapRecord {
  is: 'ConfigMap';
  object: KubeObject & { data: Record<string, string> };
  changedAt: number;
  writes: number;
}

/** Any record in the demo database. */
export type StoredRecord = DeploymentRecord | ReplicaSetRecord | PodRecord | ServiceRecord | ConfigMapRecord;

/** The stored state of the demo cluster. Status, events, logs and EndpointSlices are computed from it and the time. */
export class DemoState {
  readonly deployments = new Map<string, DeploymentRecord>();
  readonly replicaSets = new Map<string, ReplicaSetRecord>();
  readonly pods = new Map<string, PodRecord>();
  readonly services = new Map<string, ServiceRecord>();
  readonly configMaps = new Map<string, ConfigMapRecord>();
  /** Incremented for every new object, so that a recreated object gets a new UID. */
  objectCounter = 0;

  add(record: StoredRecord): void {
    const key = getRecordKey(record);
    if (record.is === 'Deployment') this.deployments.set(key, record);
    else if (record.is === 'ReplicaSet') this.replicaSets.set(key, record);
    else if (record.is === 'Pod') this.pods.set(key, record);
    else if (record.is === 'ConfigMap') this.configMaps.set(key, record);
    else this.services.set(key, record);
  }

  remove(record: StoredRecord): void {
    for (const map of [this.deployments, this.replicaSets, this.pods, this.services, this.configMaps])
      map.delete(getRecordKey(record));
  }

  listRecords(): StoredRecord[] {
    return [
      ...this.deployments.values(),
      ...this.replicaSets.values(),
      ...this.pods.values(),
      ...this.services.values(),
      ...this.configMaps.values(),
    ];
  }

  listReplicaSets({ object }: DeploymentRecord): ReplicaSetRecord[] {
    const { namespace, name } = object.metadata;
    return [...this.replicaSets.values()].filter((set) => set.namespace === namespace && set.deployment === name);
  }

  /** Excludes terminating and deleted pods. */
  listActivePods({ object }: DeploymentRecord): PodRecord[] {
    const { namespace, name } = object.metadata;
    return [...this.pods.values()].filter(
      (pod) => pod.namespace === namespace && pod.deployment === name && pod.deletedAt === undefined,
    );
  }

  /** Without any, pods can refer to every ConfigMap, so an empty list would be wrong. */
  hasConfigMaps(namespace?: string): boolean {
    return [...this.configMaps.values()].some(
      ({ object }) => namespace === undefined || object.metadata.namespace === namespace,
    );
  }

  hasNamespace(namespace: string): boolean {
    return this.listRecords().some((record) => getNamespacedName(record).namespace === namespace);
  }
}

/** Returns the namespace and name of a record. */
export function getNamespacedName(record: StoredRecord): { namespace: string; name: string } {
  const { name, namespace } = 'object' in record ? record.object.metadata : record;
  return { namespace: namespace ?? '', name };
}
/** Returns the key of a record: `<kind>/<namespace>/<name>`. */
export function getRecordKey(record: StoredRecord): string {
  const { namespace, name } = getNamespacedName(record);
  return `${record.is}/${namespace}/${name}`;
}
