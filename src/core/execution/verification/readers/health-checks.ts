// Tells health checks from the requests of users. A health check says no more than the readiness of the pods.
import { sum } from 'simple-statistics';
import type { Container } from '../../../../contracts/kubernetes/core.ts';
import { probeNames } from '../../../evidence/cluster/probes/container-probes.ts';
import type { WorkloadView } from '../../../evidence/cluster/workloads/workload-view.ts';
import { inspect, type Round } from './round.ts';
import { toRoute } from './routes.ts';

const defaultProbeSeconds = 10;
/** The shortest interval at which pods are commonly scraped. */
const scrapeSeconds = 10;
/** The routes of scrapes, and gRPC's own health service. */
const monitoringRoute = /(?:^|[/-])(?:metrics|prometheus)\/?$|^\/?grpc\.health\.v1\.Health\b/;

type PodSpec = { containers: readonly Container[] };

const listProbes = ({ containers }: PodSpec) =>
  containers.flatMap((container) => probeNames.map((name) => container[name])).filter((probe) => probe !== undefined);

/** Lists the paths that the kubelet requests from a pod. Each starts with a slash, and has no query. */
export const listProbePaths = (spec: PodSpec): string[] =>
  listProbes(spec).flatMap(({ httpGet }) => (httpGet ? `/${(httpGet.path ?? '').replace(/^\/|\?.*/gs, '')}` : []));

/**
 * Whether the kubelet probes the path of a URL in an affected workload. A workload that cannot be read is assumed to
 * have such a probe.
 */
export async function isKubeletPath(round: Round, url: string): Promise<boolean> {
  const requested = URL.parse(url)?.pathname ?? '';
  const isProbed = (view: WorkloadView | undefined) =>
    view !== undefined && listProbePaths(view.template.spec).some((path) => servesPath(requested, path));
  for (const { object, relation } of round.workloads)
    if (relation === 'affected' && (await inspect(round, object, (_, view) => isProbed(view)).catch(() => true)))
      return true;
  return false;
}

/** The requests that the kubelet and scrapers send to a workload. */
export interface HealthChecks {
  includes(route: string): boolean;
  /** Returns how many of them one route can receive in this time. */
  getMaxCount(seconds: number): number;
}

/** Finds the health checks of a workload in the specs of its pods. */
export function findHealthChecks(view: WorkloadView | undefined): HealthChecks {
  const pods = view ? [...view.pods, ...view.olderPods] : [];
  const probes = pods.flatMap(({ spec }) => listProbes(spec)).filter((probe) => probe.httpGet ?? probe.grpc);
  const paths = new Set([
    ...pods.flatMap(({ spec }) => listProbePaths(spec)).map(toRoute),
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
