import type { Service } from '../../../contracts/kubernetes/core.ts';
import { getServicesByName } from '../cluster/network/resolve.ts';
import {
  listSelectedWorkloads,
  listServicePods,
  listWorkloadSummaries,
  selectsWorkload,
} from '../cluster/network/services.ts';
import { ageSeconds, buildLogQueries } from '../cluster/pods/pod-state.ts';
import type { WorkloadView } from '../cluster/workloads/workload-view.ts';
import { extractLogSignals } from '../logs/extract.ts';
import type { LogSignal, LogSignalKind } from '../logs/signal.ts';
import { memoizeByState } from '../state/list-cache.ts';
import type { ClusterState } from '../types.ts';
import {
  type DataStoreProduct,
  detectEdgeProducts,
  detectErrorProducts,
  detectServiceProducts,
  isDataStoreAddress,
  isReplicaName,
} from './data-stores.ts';
import { type DependencyEdge, getDependencyEdges } from './edges.ts';
import { splitSettingName } from './setting-addresses.ts';

/** Errors that typically come from a data store. */
export const dataStoreKinds: readonly LogSignalKind[] = [
  'authentication-failed',
  'access-denied',
  'database-missing',
  'migration-failed',
  'read-only',
  'too-many-connections',
  'leader-missing',
];
/** Errors of calls to any kind of dependency whose name resolves. */
export const failedCallKinds: readonly LogSignalKind[] = [
  'connection-refused',
  'connection-lost',
  'timed-out',
  'upstream-error',
];

/**
 * Finds the host for an error that has no address: the one Service that the error names, or else the one in the
 * namespace that serves its protocol.
 *
 * @returns Undefined if the answer is ambiguous, or if the workload configures or logs an address for the protocol.
 */
export function inferHost(
  cluster: ClusterState,
  view: WorkloadView,
  signal: LogSignal,
  log: string,
): { host: string; inferredFrom: 'name' | 'protocol' } | undefined {
  const isFailedCall = failedCallKinds.includes(signal.kind);
  if (signal.host !== undefined || !(isFailedCall || dataStoreKinds.includes(signal.kind))) return undefined;
  const products = detectErrorProducts(signal);
  const edges = getDependencyEdges(cluster, view.object);
  const services = [...(getServicesByName(cluster, view.namespace)?.values() ?? [])];
  if (products.length === 0) {
    const others = services.filter((service) => !selectsWorkload(service, view));
    const host = isFailedCall ? findNamedHost(others, edges, signal) : undefined;
    return host === undefined ? undefined : { host, inferredFrom: 'name' };
  }
  if (filterEdgesByProduct(cluster, edges, products).length > 0) return undefined;
  const servers = services.filter((service) =>
    detectServiceProducts(cluster, service).some((product) => products.includes(product)),
  );
  // A data store logs these errors about its own clients.
  if (servers.some((service) => selectsWorkload(service, view))) return undefined;
  if (products.some((product) => mentionsExternalServer(log, product))) return undefined;
  const shared = servers.filter((service) => !belongsToAnother(cluster, service, view));
  const host = findNamedHost(servers, [], signal) ?? selectServer(cluster, shared, view.name, signal)?.metadata.name;
  return host === undefined ? undefined : { host, inferredFrom: 'protocol' };
}

const mentionsExternalServer = (log: string, { port }: DataStoreProduct): boolean =>
  new RegExp(`\\.(?:com|net|io|cloud|tech|internal)(?::|\\W{1,3}port\\W{1,3})${RegExp.escape(String(port))}\\b`).test(
    log,
  );

/** Whether a data store is named after an unrelated workload, as `keycloak-postgresql` is. */
function belongsToAnother(cluster: ClusterState, service: Service, client: WorkloadView): boolean {
  const backends = listSelectedWorkloads(cluster, service).map(({ object }) => object);
  return listWorkloadSummaries(cluster, client.namespace).some(({ object }) => {
    const { name } = object.metadata;
    return service.metadata.name.startsWith(`${name}-`) && !client.name.includes(name) && !backends.includes(object);
  });
}

/** Returns the edges to one of the products, or else those to a data store whose product is unknown. */
export function filterEdgesByProduct(
  cluster: ClusterState,
  edges: readonly DependencyEdge[],
  products: readonly DataStoreProduct[],
): DependencyEdge[] {
  const matching = edges.filter((edge) =>
    detectEdgeProducts(cluster, edge).some((product) => products.includes(product)),
  );
  if (matching.length > 0) return matching;
  return edges.filter((edge) => isDataStoreAddress(edge.address) && detectEdgeProducts(cluster, edge).length === 0);
}

/** Reduces `CartService`, `cart-svc`, `carts` and `CART_SERVICE_ADDR` to `cart`. */
export const toNameStem = (name: string): string =>
  splitSettingName(name)
    .join('')
    .replace(/(?<=.{3})s?(?:service|svc)?(?:addr(?:ess)?|host|url|endpoint)?$/, '');

/** Positions in which a word is the name of a peer. In "failed to save orders", no word is. */
const peerPatterns = [
  /\b(?:at|from|call(?:ing)?|reach|contact(?:ing)?|upstream|peer|target|available for|for (?:the )?(?:service|client)|(?:connect\w{0,3}|request|call|talk\w{0,3}) to)[ :=]{1,2}(?:the )?["'[]?([\w-]{3,63})/gi,
  /(?<![\w-])([\w-]{3,63})["'\]]? (?:service\b|(?:is |was )?(?:unavailable|unreachable|down|refused|returned|responded)\b)/gi,
  /(?<![\w-])([\w-]{3,55}(?:service|svc))(?=[\s/:]|-client|$)/gi,
];

function findNamedHost(
  services: readonly Service[],
  edges: readonly DependencyEdge[],
  signal: LogSignal,
): string | undefined {
  const stems = new Set(
    peerPatterns.flatMap((pattern) => [...signal.line.matchAll(pattern)].map(([, name = '']) => toNameStem(name))),
  );
  if (stems.size === 0) return undefined;
  // A setting for that peer takes precedence, because its address may be the fault.
  const configured = edges.filter(({ name }) => stems.has(toNameStem(name))).map(({ address }) => address.host);
  const existing = services.map(({ metadata }) => metadata.name).filter((name) => stems.has(toNameStem(name)));
  const [host, ...others] = new Set(configured.length > 0 ? configured : existing);
  return others.length === 0 ? host : undefined;
}

/** Prefers primaries, then servers named after the client, then those that log the same error. Several Services of one workload count as one server. */
function selectServer(
  cluster: ClusterState,
  servers: readonly Service[],
  client: string,
  { kind }: LogSignal,
): Service | undefined {
  const primaries = servers.filter(({ metadata }) => !isReplicaName(metadata.name));
  const dedicated = primaries.filter(({ metadata }) => toNameStem(metadata.name).includes(toNameStem(client)));
  const candidates = dedicated.length > 0 ? dedicated : primaries;
  const pickOnly = (services: readonly Service[]) =>
    new Set(services.map((service) => listSelectedWorkloads(cluster, service)[0] ?? service)).size === 1
      ? services[0]
      : undefined;
  return (
    pickOnly(candidates) ?? pickOnly(candidates.filter((service) => listOwnErrors(cluster, service).includes(kind)))
  );
}

const recentSeconds = 600;

/** Lists the data store errors that the pods of a Service logged recently. Reads the logs directly to avoid recursion. */
const listOwnErrors = memoizeByState((cluster, service: Service): LogSignalKind[] => {
  const listed = listServicePods(cluster, service);
  return (listed.is === 'found' ? listed.pods : [])
    .flatMap((pod) => buildLogQueries(pod, true).map((query) => cluster.logs(query)))
    .flatMap((log) => (log.is === 'found' ? extractLogSignals(log.text, cluster.at) : []))
    .filter(
      ({ kind, lastSeen }) => dataStoreKinds.includes(kind) && (ageSeconds(lastSeen, cluster.at) ?? 0) <= recentSeconds,
    )
    .map(({ kind }) => kind);
});
