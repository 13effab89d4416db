import type * as k8s from '@kubernetes/client-node';
import { getApiPath } from '../../../../src/adapters/kubernetes/api-paths.ts';
import { watch } from '../../../k8s/api.ts';

interface Objects {
  Pod: k8s.V1Pod;
  Deployment: k8s.V1Deployment;
  StatefulSet: k8s.V1StatefulSet;
  DaemonSet: k8s.V1DaemonSet;
  Job: k8s.V1Job;
  CronJob: k8s.V1CronJob;
  Service: k8s.V1Service;
  EndpointSlice: k8s.V1EndpointSlice;
  Ingress: k8s.V1Ingress;
  NetworkPolicy: k8s.V1NetworkPolicy;
  ConfigMap: k8s.V1ConfigMap;
  ServiceAccount: k8s.V1ServiceAccount;
  PersistentVolumeClaim: k8s.V1PersistentVolumeClaim;
  PodDisruptionBudget: k8s.V1PodDisruptionBudget;
  HorizontalPodAutoscaler: k8s.V2HorizontalPodAutoscaler;
}
const watchedKinds: readonly (keyof Objects)[] = [
  'Pod',
  'Deployment',
  'StatefulSet',
  'DaemonSet',
  'Job',
  'CronJob',
  'Service',
  'EndpointSlice',
  'Ingress',
  'NetworkPolicy',
  'ConfigMap',
  'ServiceAccount',
  'PersistentVolumeClaim',
  'PodDisruptionBudget',
  'HorizontalPodAutoscaler',
];

/** The current objects of a namespace, without those that are terminating. */
export interface NamespaceView {
  list<K extends keyof Objects>(kind: K): Objects[K][];
  get<K extends keyof Objects>(kind: K, name: string | undefined): Objects[K] | undefined;
  /** When an object last changed, in epoch milliseconds. */
  changedAt(): number;
}

/** Objects kept up to date by watches, so that checking all scenarios costs no requests. */
export interface ClusterCache {
  view(namespace: string): NamespaceView;
  stop(): void;
}

/** Starts watching the kinds that the simulation and the health checks read. */
export function startClusterCache(kubeconfig: string): ClusterCache {
  const collections = new Map<string, Map<string | undefined, unknown>>();
  const changedAt = new Map<string, number>();
  const getCollection = <K extends keyof Objects>(kind: K, namespace: string) => {
    const key = `${kind}/${namespace}`;
    if (!collections.has(key)) collections.set(key, new Map());
    return collections.get(key) as Map<string | undefined, Objects[K]>;
  };
  const record = (kind: keyof Objects, line: string): void => {
    const { type, object } = JSON.parse(line) as { type: string; object: Objects[keyof Objects] };
    const { name, namespace = '', deletionTimestamp } = object.metadata ?? {};
    if (type === 'DELETED' || deletionTimestamp !== undefined) getCollection(kind, namespace).delete(name);
    else getCollection(kind, namespace).set(name, object);
    changedAt.set(namespace, Date.now());
  };
  const stops = watchedKinds.map((kind) =>
    watch(kubeconfig, getApiPath(kind, undefined), (line) => record(kind, line), 'objects'),
  );
  return {
    view: (namespace) => ({
      list: (kind) => [...getCollection(kind, namespace).values()],
      get: (kind, name) => getCollection(kind, namespace).get(name),
      changedAt: () => changedAt.get(namespace) ?? 0,
    }),
    stop() {
      for (const stop of stops) stop();
    },
  };
}
