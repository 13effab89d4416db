// Finds the databases that some workloads use, and the evidence about them that is missing.

import type { DatabaseIdentity, DatabaseRead } from '../../../contracts/diagnosis/databases.ts';
import type { EvidenceGap } from '../../../contracts/diagnosis/diagnosis.ts';
import { toReadFailure } from '../../../contracts/diagnosis/evidence.ts';
import type { KubeObject, Service } from '../../../contracts/kubernetes/core.ts';
import { addPeriod } from '../../../text/text.ts';
import { formatDatabase } from '../../../views/diagnosis/databases.ts';
import { getServicesByName, resolveAddress } from '../cluster/network/resolve.ts';
import { listSelectedWorkloads, selectsWorkload } from '../cluster/network/services.ts';
import { getWorkloadView } from '../cluster/workloads/workload-view.ts';
import { detectEdgeProducts, detectServiceProducts, isDataStoreAddress } from '../graph/data-stores.ts';
import { getDependencyEdges, listConfiguredCallers } from '../graph/edges.ts';
import { asRecord } from '../state/parse.ts';
import type { ClusterState } from '../types.ts';

/** A Service or an external host that is on a path. */
interface Server {
  service?: Service | undefined;
  host: string;
  products: readonly { name: string }[];
}

const engines: Readonly<Record<string, DatabaseIdentity['engine']>> = { postgresql: 'postgres', mysql: 'mysql' };

const listBackends = (cluster: ClusterState, service: Service | undefined): KubeObject[] =>
  service ? listSelectedWorkloads(cluster, service).map(({ object }) => object) : [];

function listOwnServices(cluster: ClusterState, workload: KubeObject): Service[] {
  const result = getWorkloadView(cluster, workload);
  const services = [...(getServicesByName(cluster, workload.metadata.namespace)?.values() ?? [])];
  return result.is === 'found' ? services.filter((service) => selectsWorkload(service, result.view)) : [];
}

/** Lists what the workloads are configured to call, and their own Services. */
const listServers = (cluster: ClusterState, workloads: readonly KubeObject[]): Server[] =>
  workloads.flatMap((workload) => [
    ...getDependencyEdges(cluster, workload).flatMap((edge) => {
      const { destination, address } = edge;
      if (destination.to === 'missing') return [];
      const service = destination.to === 'service' ? destination.service : undefined;
      const { externalName } = asRecord(service?.spec);
      const host = typeof externalName === 'string' ? externalName : address.host;
      return { service, host, products: detectEdgeProducts(cluster, edge) };
    }),
    ...listOwnServices(cluster, workload).map((service) => ({
      service,
      host: '',
      products: detectServiceProducts(cluster, service),
    })),
  ]);

function findService(cluster: ClusterState, { service, host }: DatabaseIdentity): Service | undefined {
  if (service) return getServicesByName(cluster, service.namespace)?.get(service.name);
  const destination = resolveAddress(cluster, { text: host, host }, undefined);
  return destination.to === 'service' ? destination.service : undefined;
}

/** Returns the workload that runs a database, if it is in the cluster. */
export const findDatabaseWorkload = (cluster: ClusterState, database: DatabaseIdentity): KubeObject | undefined =>
  listBackends(cluster, findService(cluster, database))[0];

function isSameServer(cluster: ClusterState, database: DatabaseIdentity, { service, host }: Server): boolean {
  const named = database.service;
  // The Services of another namespace may not have been read.
  if (service === undefined && named) return `${host}.`.startsWith(`${named.name}.${named.namespace}.`);
  if (named === undefined && host === database.host) return true;
  const own = findService(cluster, database);
  if (own === undefined || service === undefined) return false;
  const backends = listBackends(cluster, own);
  return own === service || listBackends(cluster, service).some((backend) => backends.includes(backend));
}

/** Whether a database is one of the workloads, or one of them is configured to use it. */
export const isDatabaseOnPath = (
  cluster: ClusterState,
  workloads: readonly KubeObject[],
  database: DatabaseIdentity,
): boolean => listServers(cluster, workloads).some((server) => isSameServer(cluster, database, server));

/** Lists what was read from the databases on a path. */
export const listDatabaseReads = (cluster: ClusterState, workloads: readonly KubeObject[]): DatabaseRead[] =>
  (cluster.databases ?? []).filter((read) => isDatabaseOnPath(cluster, workloads, read));

/** Whether others use a workload as their database. If it is also a database's client, it is a pooler or proxy. */
export const isUsedAsDatabase = (cluster: ClusterState, workload: KubeObject): boolean =>
  listOwnServices(cluster, workload).some(
    (service) =>
      detectServiceProducts(cluster, service).length > 0 ||
      listConfiguredCallers(cluster, service).some(
        ({ edge: { address, name } }) =>
          !address.text.startsWith('http') && (isDataStoreAddress(address) || isDataStoreAddress({ host: name })),
      ),
  );

const findEngine = ({ products }: Server) => products.flatMap(({ name }) => engines[name] ?? [])[0];

/** Whether a server passes its connections on to another, which is the one to read. */
function isProxy(cluster: ClusterState, { service }: Server): boolean {
  const backends = listBackends(cluster, service);
  return listServers(cluster, backends).some(
    (next) =>
      findEngine(next) && !isLocal(next) && !listBackends(cluster, next.service).some((to) => backends.includes(to)),
  );
}

const isLocal = ({ host }: Server): boolean => /^(localhost$|127\.|0\.0\.0\.0$|::)/.test(host);

/** Says which parts of a read are missing. */
export const describeUnreadParts = (unread: readonly string[]): string =>
  `Its sessions were read, but not its ${unread.join(', ')}`;

const wouldShow = 'Its sessions would show who blocks whom, and who uses its connections';

/** Lists the sources on a path that failed, and the PostgreSQL and MySQL servers on it that no source has read. */
export function listDatabaseGaps(cluster: ClusterState, workloads: readonly KubeObject[]): EvidenceGap[] {
  const reads = listDatabaseReads(cluster, workloads);
  const failed = reads.flatMap(({ result, ...database }) => {
    const source = `database ${formatDatabase(database)}`;
    if (result.is === 'unknown')
      return { source, ...toReadFailure(result), reason: `${addPeriod(result.reason)} ${wouldShow}` };
    return result.is === 'read' && result.unread ? { source, reason: describeUnreadParts(result.unread) } : [];
  });
  const unread = new Map<KubeObject | string, EvidenceGap>();
  for (const server of listServers(cluster, workloads)) {
    const engine = findEngine(server);
    if (!engine || isLocal(server) || isProxy(cluster, server)) continue;
    if (reads.some((read) => isSameServer(cluster, read, server))) continue;
    const { service, host } = server;
    const name = service ? `${service.metadata.namespace}/${service.metadata.name}` : host;
    const option = `${service ? 'service' : 'host'}=${name}`;
    const key = listBackends(cluster, service)[0] ?? name;
    if (!unread.has(key))
      unread.set(key, {
        source: `database ${name}`,
        reason: `no sessions were read. ${wouldShow}. Add an evidence source of type ${engine} with ${option}`,
      });
  }
  return [...failed, ...unread.values()];
}
