// Decides health from the API server's objects and the simulation. Nothing here uses Mendgate's diagnosis or verdict.
import type { V1Ingress, V1Pod } from '@kubernetes/client-node';
import { isReady } from '../../k8s/workloads.ts';
import type { Workload } from './scenario.ts';
import type { NamespaceView } from './simulation/cluster-cache.ts';

/** The health of one namespace. */
export interface Health {
  /** Empty if it is healthy. The same problem always has the same text. */
  problems: string[];
  /** Ready pods by workload, up to the number that its owner asked for. */
  readyPods: Record<string, number>;
}

/** The only IngressClass that has a controller. */
export const ingressClass = 'nginx';

/** Lists the pods of a workload. */
export const listPods = (view: NamespaceView, name: string): V1Pod[] =>
  view.list('Pod').filter((pod) => pod.spec?.containers[0]?.name === name);

/** Counts the ready pods of a workload, up to the number that its owner asked for. */
export const countReadyPods = (view: NamespaceView, { name = 'api', replicas = 1 }: Workload): number =>
  Math.min(replicas, listPods(view, name).filter(isReady).length);

/** Whether a workload is fully rolled out, or has run to completion. Scaling it down or deleting it is not a fix. */
export function isAvailable(view: NamespaceView, workload: Workload): boolean {
  const { kind = 'Deployment', name = 'api', replicas = 1 } = workload;
  if (kind === 'Job' || kind === 'CronJob') {
    const isScheduled = kind === 'Job' || view.get(kind, name)?.spec?.suspend === false;
    return isScheduled && view.list('Job').some(({ status }) => status?.succeeded);
  }
  const object = view.get(kind, name);
  if (object === undefined || object.status?.observedGeneration !== object.metadata?.generation) return false;
  if (countReadyPods(view, workload) < replicas) return false;
  if (kind === 'DaemonSet') {
    const { status } = view.get(kind, name) ?? {};
    return [status?.numberReady, status?.updatedNumberScheduled].every(
      (count) => count === status?.desiredNumberScheduled,
    );
  }
  const { spec, status } = view.get(kind, name) ?? {};
  return [status?.replicas, status?.readyReplicas, status?.updatedReplicas].every((count) => count === spec?.replicas);
}

/** Whether an Ingress has a controller and sends every path to a port of the Service `api`. */
export function isRouted(view: NamespaceView, { spec }: V1Ingress): boolean {
  const ports = view.get('Service', 'api')?.spec?.ports ?? [];
  const backends = (spec?.rules ?? []).flatMap(({ http }) => http?.paths ?? []).map(({ backend }) => backend.service);
  const isServed = (backend: (typeof backends)[number]) =>
    backend?.name === 'api' &&
    ports.some(({ name, port }) => port === backend.port?.number || name === backend.port?.name);
  return spec?.ingressClassName === ingressClass && backends.length > 0 && backends.every(isServed);
}

/** Lists what is worse in `after`: new problems, and workloads with fewer ready pods. */
export function findRegressions(before: Health, after: Health): string[] {
  const lostPods = Object.entries(before.readyPods)
    .filter(([name, count]) => (after.readyPods[name] ?? 0) < count)
    .map(([name]) => `${name} has fewer ready pods`);
  return [...after.problems.filter((problem) => !before.problems.includes(problem)), ...lostPods];
}
