import { MendgateError } from '../../../../contracts/common/errors.ts';
import type { Tenants } from '../../../../contracts/tenancy/tenant.ts';
import type { InventoryCluster } from '../../ports/cluster.ts';
import type { Ports } from '../../ports/ports.ts';
import type { Store } from '../../ports/storage.ts';
import { indexes } from '../../store/keys.ts';
import { iterateList } from '../../store/read.ts';
import { schemas } from '../../store/schemas.ts';
import { loadTenants } from './tenants.ts';

export type InventoryPorts = Pick<Ports, 'store' | 'inventory'>;

const findOwner = ({ primary, items }: Tenants, cluster: string): string =>
  items.find(({ clusters }) => clusters.includes(cluster))?.id ?? primary;

/** The same error for an unknown cluster and for that of another tenant. */
export const clusterNotFound = (cluster: string): MendgateError =>
  new MendgateError('NotFound', `cluster ${cluster} not found`, 'Run `mendgate clusters list` to see your clusters.');

/**
 * Returns the cluster of an incident or proposal, for work that needs one.
 *
 * @throws MendgateError `Unprocessable` if it has none.
 */
export function requireCluster({ cluster }: { cluster?: string | undefined }): string {
  if (cluster !== undefined) return cluster;
  throw new MendgateError(
    'Unprocessable',
    'a Kubernetes cluster is needed, but the incident has none',
    'Name the cluster in the alert or the request.',
  );
}

/** Throws `NotFound` if one of the clusters belongs to another tenant. They need not be connected yet. */
export async function assertClusterOwner(store: Store, tenant: string, clusters: readonly string[]): Promise<void> {
  const tenants = await loadTenants(store, tenant);
  const foreign = clusters.find((cluster) => findOwner(tenants, cluster) !== tenant);
  if (foreign !== undefined) throw clusterNotFound(foreign);
}

/** Lists the connected clusters that a tenant owns. */
export async function listConnectedClusters(
  { store, inventory }: { store: Store; inventory: Pick<Ports['inventory'], 'clusters'> },
  tenant: string,
): Promise<InventoryCluster[]> {
  const tenants = await loadTenants(store, tenant);
  return inventory.clusters.filter(({ id }) => findOwner(tenants, id) === tenant);
}

/**
 * Lists the clusters that a tenant's alerts can name. That includes any that a webhook names but that is not connected
 * or was reassigned: its alerts must escalate, and not be investigated in the webhook's default cluster.
 */
export async function listKnownClusters(ports: InventoryPorts, tenant: string): Promise<string[]> {
  const known = (await listConnectedClusters(ports, tenant)).map(({ id }) => id);
  for await (const { value } of iterateList(ports.store, schemas.webhook, {
    list: indexes.webhooks(tenant),
    limit: 100,
  })) {
    const { cluster, clusters = [] } = value;
    known.push(...clusters.concat(cluster ?? []));
  }
  return known;
}

/** Throws `NotFound` unless the cluster is known and the tenant owns it. */
export async function assertTenantCluster(ports: InventoryPorts, tenant: string, cluster: string): Promise<void> {
  if ((await listConnectedClusters(ports, tenant)).some(({ id }) => id === cluster)) return;
  await assertClusterOwner(ports.store, tenant, [cluster]);
  if (!(await listKnownClusters(ports, tenant)).includes(cluster)) throw clusterNotFound(cluster);
}
