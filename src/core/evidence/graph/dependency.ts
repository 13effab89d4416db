import type { KubeObject, Service } from '../../../contracts/kubernetes/core.ts';
import type { Address } from '../cluster/network/address.ts';
import { resolveAddress } from '../cluster/network/resolve.ts';
import { findUnhealthyHostBackend } from '../cluster/network/routes.ts';
import { listBackendWorkloads } from '../cluster/network/services.ts';
import { longRunningKinds } from '../cluster/workloads/kinds.ts';
import { isOwner } from '../cluster/workloads/ownership.ts';
import type { LogSignalKind } from '../logs/signal.ts';
import type { PodLogSignal } from '../logs/workload-signals.ts';
import { parsePods } from '../state/parse.ts';
import type { ClusterState } from '../types.ts';
import { collectedNamespaces } from '../types.ts';
import { dataStoreKinds, filterEdgesByProduct } from './attribution.ts';
import { detectEdgeProducts, detectErrorProducts, isDataStoreAddress } from './data-stores.ts';
import { type DependencyEdge, getDependencyEdges } from './edges.ts';

/** The dependency that a log signal refers to. */
export interface Dependency {
  /** The display name: the Service name, the host, or `a dependency`. */
  name: string;
  /** `unknown` if neither the log nor the configuration shows where the dependency runs. */
  scope: 'cluster' | 'outside' | 'unknown';
  service?: Service;
  /** The backend workloads. Empty if the dependency is external or its Service does not expose the port. */
  workloads: readonly KubeObject[];
  /** The configured address of the dependency, if any. */
  edge: DependencyEdge | undefined;
}

const unknownDependency: Dependency = { name: 'a dependency', scope: 'unknown', workloads: [], edge: undefined };

/** Identifies the dependency behind a log signal from the logged address and the client's configuration. */
export function identifyDependency(cluster: ClusterState, client: KubeObject, signal: PodLogSignal): Dependency {
  const edges = getDependencyEdges(cluster, client);
  const { host, port } = signal;
  const edge =
    host === undefined
      ? inferEdge(cluster, edges, signal)
      : (edges.find((candidate) => candidate.address.host === host) ??
        edges.find((candidate) => matchesHost(candidate, host)) ??
        findOnlyEdgeOnPort(edges, host, port));
  const targetHost = edge?.address.host ?? host;
  if (targetHost === undefined) return unknownDependency;
  const { namespace } = client.metadata;
  const targetPort = port ?? edge?.address.port;
  const destination = resolveAddress(
    cluster,
    { text: targetHost, host: targetHost, ...(targetPort !== undefined && { port: targetPort }) },
    namespace,
  );
  if (destination.to === 'service') {
    const { type, externalName } = destination.service.spec as { type?: unknown; externalName?: unknown };
    if (type === 'ExternalName' && typeof externalName === 'string')
      return { name: externalName, scope: 'outside', service: destination.service, workloads: [], edge };
    // Calling a port that the Service does not expose is the client's error.
    const workloads = destination.port === 'not served' ? [] : listBackendWorkloads(cluster, destination.service);
    return { name: destination.service.metadata.name, scope: 'cluster', service: destination.service, workloads, edge };
  }
  const hostBackend =
    destination.to === 'unresolved' ? findUnhealthyHostBackend(cluster, targetHost, namespace) : undefined;
  if (hostBackend !== undefined && hostBackend.workload !== client) {
    const { service, workload } = hostBackend;
    return { name: service.metadata.name, scope: 'cluster', service, workloads: [workload], edge };
  }
  const owner = isIpAddress(targetHost) ? findWorkloadByPodIp(cluster, targetHost) : undefined;
  if (owner !== undefined) return { name: owner.metadata.name, scope: 'cluster', workloads: [owner], edge };
  return {
    name: targetHost,
    scope: destination.to === 'unresolved' && isExternalHost(targetHost) ? 'outside' : 'unknown',
    workloads: [],
    edge,
  };
}

/** Maps a logged IP address to the only configured address with the same port, if that address is external. */
function findOnlyEdgeOnPort(
  edges: readonly DependencyEdge[],
  host: string,
  port: number | undefined,
): DependencyEdge | undefined {
  if (!isIpAddress(host) || port === undefined) return undefined;
  const [only, ...rest] = edges.filter(({ address }) => address.port === port);
  return rest.length === 0 && only?.destination.to === 'unresolved' ? only : undefined;
}

/** Infers the edge for an error without an address. Returns undefined unless exactly one host is plausible. */
function inferEdge(
  cluster: ClusterState,
  edges: readonly DependencyEdge[],
  signal: PodLogSignal,
): DependencyEdge | undefined {
  const products = detectErrorProducts(signal);
  const plausible = edges.filter(
    (edge) =>
      isPlausible(edge.address, signal) ||
      detectEdgeProducts(cluster, edge).some((product) => products.includes(product)),
  );
  const candidates = products.length > 0 ? filterEdgesByProduct(cluster, plausible, products) : plausible;
  const hosts = new Set(candidates.map(({ address }) => address.host));
  return hosts.size === 1 ? candidates[0] : undefined;
}

function isPlausible(address: Address, { kind, line }: PodLogSignal): boolean {
  if (cloudAuthError.test(line)) return false;
  if (kind === 'certificate-refused') return isEncrypted(address);
  if (dataStoreKinds.includes(kind)) return isDataStoreAddress(address) && !webAuthError.test(line);
  return connectionErrorKinds.has(kind) && !(httpClientError.test(line) && isDataStoreAddress(address));
}

/** Authentication errors from the AWS, Google Cloud and Azure SDKs. */
const cloudAuthError =
  /\baws|amazon|botocore|\bsts\b|google(?:api|\.auth)|\bgcloud\b|azure|\bmsal|\bAADSTS\d|InvalidAccessKeyId|SignatureDoesNotMatch|ExpiredToken|UnrecognizedClientException|InvalidClientTokenId|AuthFailure|(?:locate|load|find) (?:the )?(?:default |application )?credentials|credential ?(?:s|providers?|sources?)\b.{0,40}(?:found|chain|available)|NoCredentialProviders/i;

/** Authentication errors from web APIs, mail servers and package registries rather than databases. */
const webAuthError =
  /api[ _-]?key|\bE?40[13]\b|\b535\b|\bsmtp|oauth|\binvalid_(?:client|grant|token)\b|bearer|\bjwt\b|\brealm=|\bnpm\b|\bregistry\b/i;

/** HTTP client libraries, whose errors do not refer to a database. */
const httpClientError =
  /\baxios|\bgot\b.{0,20}HTTPError|requests\.exceptions|urllib3?|\bhttpx?\.|HttpClient|HttpRequestException|RestTemplate|WebClientRequest|okhttp|\bFaraday::|Net::(?:Open|Read)Timeout|GuzzleHttp|cURL error|\bUND_ERR_/i;

/** Errors that can refer to any kind of dependency. */
const connectionErrorKinds: ReadonlySet<LogSignalKind> = new Set([
  'connection-refused',
  'connection-lost',
  'timed-out',
]);

/** Whether the scheme or port of an address implies TLS. */
export const isEncrypted = ({ text, port }: Address): boolean =>
  /^(?:http|ws|grpc|amqp|redis|ldap|tcp|tl)s:\/\//i.test(text) || port === 443;
const isIpAddress = (host: string): boolean => /^[\d.]{7,15}$|:/.test(host);
const matchesHost = ({ destination }: DependencyEdge, host: string): boolean =>
  destination.to === 'service' &&
  (destination.service.spec.clusterIP === host || host.startsWith(`${destination.service.metadata.name}.`));

/** Whether a host is a public domain or IP address. A private address may belong to a node or pod. */
export const isExternalHost = (host: string): boolean =>
  isIpAddress(host)
    ? !/^(?:0|10|127|169\.254|172\.(?:1[6-9]|2\d|3[01])|192\.168|100\.(?:6[4-9]|[7-9]\d|1[01]\d|12[0-7]))\.|:/.test(
        host,
      )
    : /\.[a-z]{2,24}$/.test(host) && !/\.(?:svc|local|internal|localdomain|cluster|lan)$/.test(host);

function findWorkloadByPodIp(cluster: ClusterState, ip: string): KubeObject | undefined {
  const pods = cluster.list('Pod', collectedNamespaces);
  if (pods.is === 'unknown') return undefined;
  const pod = parsePods(pods.objects).valid.find((item) => item.status?.podIP === ip);
  if (pod === undefined) return undefined;
  const podNamespace = pod.metadata.namespace;
  const replicaSets = cluster.list('ReplicaSet', podNamespace);
  const replicaSet =
    replicaSets.is === 'found'
      ? replicaSets.objects.find((object) => isOwner(object, pod.metadata.ownerReferences))
      : undefined;
  const owners = (replicaSet ?? pod).metadata.ownerReferences;
  return longRunningKinds
    .flatMap((kind) => {
      const listResult = cluster.list(kind, podNamespace);
      return listResult.is === 'found' ? listResult.objects : [];
    })
    .find((object) => isOwner(object, owners));
}
