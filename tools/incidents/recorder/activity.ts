import { getApiPath } from '../../../src/adapters/kubernetes/api-paths.ts';
import type { Kind } from '../../../src/contracts/kubernetes/core.ts';
import { watch } from '../../k8s/kube.ts';

/** An instance has settled when objects of these kinds stop changing. */
const watchedKinds: readonly Kind[] = [
  'Pod',
  'PersistentVolumeClaim',
  'ReplicaSet',
  'Deployment',
  'StatefulSet',
  'DaemonSet',
  'Job',
  'EndpointSlice',
];

/** Tracks controller activity per instance. */
export interface ActivityMonitor {
  /** Returns the time of the instance's last change, on the `performance.now()` clock. */
  lastChangeAt(suffix: string): number;
  stop(): void;
}

/** Starts one watch per kind for all instances, which is much cheaper than polling. */
export function monitorActivity(kubeconfig: string): ActivityMonitor {
  const lastChanges = new Map<string, number>();
  const onEvent = (event: string): void => {
    const suffix = /"namespace":"[^"]*(-copy\d+)"/.exec(event)?.[1];
    if (suffix !== undefined) lastChanges.set(suffix, performance.now());
  };
  const stopFunctions = watchedKinds.map((kind) => watch(kubeconfig, getApiPath(kind, undefined), onEvent));
  return {
    lastChangeAt: (suffix) => lastChanges.get(suffix) ?? 0,
    stop: () => stopFunctions.forEach((stop) => void stop()),
  };
}
