// Tells a workload's routes apart: those that only answer health checks, and those of its users.
import { sum } from 'simple-statistics';
import type { WorkloadView } from '../../../evidence/cluster/workloads/workload-view.ts';

const maxRouteLength = 100;
const defaultProbeSeconds = 10;
/** The shortest interval at which pods are commonly scraped. */
const scrapeSeconds = 10;
/** A number, a UUID or a hash. */
const idSegment = /(?<=\/)(?:\d+|[0-9a-f-]{16,})(?=\/|$)/gi;
/** The routes of scrapes, and gRPC's own health service. */
const monitoringRoute = /(?:^|[/-])(?:metrics|prometheus)\/?$|^\/?grpc\.health\.v1\.Health\b/;

/** Returns the route of a path. Paths that differ only by IDs or their query are one route. */
export const toRoute = (path: string): string =>
  path.replace(/\?.*/s, '').replace(idSegment, '{id}').slice(0, maxRouteLength);

/** The requests that the kubelet and scrapers send to a workload. */
export interface HealthChecks {
  includes(route: string): boolean;
  /** Returns how many of them one route can receive in this time. */
  getMaxCount(seconds: number): number;
}

/** Finds the health checks of a workload in the specs of its pods. */
export function findHealthChecks(view: WorkloadView | undefined): HealthChecks {
  const pods = view ? [...view.pods, ...view.olderPods] : [];
  const probes = pods
    .flatMap(({ spec }) => spec.containers)
    .flatMap((container) => [container.readinessProbe, container.livenessProbe, container.startupProbe])
    .filter((probe) => probe !== undefined)
    .filter((probe) => probe.httpGet ?? probe.grpc);
  const paths = new Set([
    ...probes.flatMap(({ httpGet }) => (httpGet ? toRoute(httpGet.path ?? '/') : [])),
    ...pods.flatMap(({ metadata }) => metadata.annotations?.['prometheus.io/path'] ?? []),
  ]);
  const periods = [
    ...probes.map(({ periodSeconds }) => periodSeconds || defaultProbeSeconds),
    ...pods.map(() => scrapeSeconds),
  ];
  return {
    includes: (route) =>
      route !== '' && (monitoringRoute.test(route) || [...paths].some((path) => servesPath(route, path))),
    getMaxCount: (seconds) => sum(periods.map((period) => Math.ceil(seconds / period))),
  };
}

/** Some frameworks write a route without its slashes, and Spring Boot has one route for all paths below its own. */
function servesPath(route: string, path: string): boolean {
  const trim = (text: string) => text.replace(/^\/|\/$/g, '');
  const parent = /^(.+\/)\*\*$/.exec(route)?.[1];
  return trim(route) === trim(path) || (parent !== undefined && `${path}/`.startsWith(parent));
}
