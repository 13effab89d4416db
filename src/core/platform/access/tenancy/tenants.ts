import { MendgateError } from '../../../../contracts/common/errors.ts';
import type { Tenant, Tenants } from '../../../../contracts/tenancy/tenant.ts';
import type { Store, Write } from '../../ports/storage.ts';
import { keys } from '../../store/keys.ts';
import { loadItem } from '../../store/read.ts';
import { schemas, upsertItem } from '../../store/schemas.ts';

type Reader = Pick<Store, 'get'>;

/** Every sweep visits every tenant. */
const maxTenants = 100;

/** Loads all tenants. If none was ever created, `tenant` is the only one and therefore the primary one. */
export async function loadTenants(store: Reader, tenant: string): Promise<Tenants> {
  return (await loadItem(store, schemas.tenants, keys.tenants()))?.value ?? { primary: tenant, items: [] };
}

/** Lists the IDs of all tenants, starting with the primary one. */
export async function listTenants(store: Reader, primary: string): Promise<string[]> {
  return [primary, ...(await loadTenants(store, primary)).items.map(({ id }) => id)];
}

/** Runs a task for every tenant. A failure does not stop the others: the first error is thrown at the end. */
export async function forEachTenant<T>(
  store: Reader,
  primary: string,
  run: (tenant: string) => Promise<T>,
): Promise<T[]> {
  const results: T[] = [];
  const errors: unknown[] = [];
  for (const tenant of await listTenants(store, primary)) {
    try {
      results.push(await run(tenant));
    } catch (error) {
      errors.push(error);
    }
  }
  if (errors.length > 0) throw errors[0];
  return results;
}

/** Whether a tenant is the one that runs the deployment. */
export const isPrimaryTenant = async (store: Reader, tenant: string): Promise<boolean> =>
  (await loadTenants(store, tenant)).primary === tenant;

/** Whether the primary tenant has ended a tenant's access. */
export const isSuspended = async (store: Reader, tenant: string): Promise<boolean> =>
  (await loadTenants(store, tenant)).items.some(({ id, suspended }) => id === tenant && suspended);

/** @throws MendgateError `Forbidden` if the tenant is suspended. */
export async function assertNotSuspended(store: Reader, tenant: string): Promise<void> {
  if (await isSuspended(store, tenant))
    throw new MendgateError('Forbidden', `tenant ${tenant} is suspended`, 'Ask the team that runs Mendgate.');
}

/**
 * Guards what belongs to the deployment itself, such as its AWS credentials.
 *
 * @throws MendgateError `Forbidden` for any tenant but the primary one.
 */
export async function assertPrimaryTenant(store: Reader, tenant: string, action: string): Promise<void> {
  if (!(await isPrimaryTenant(store, tenant)))
    throw new MendgateError('Forbidden', `only the primary tenant can ${action}`, 'Ask the team that runs Mendgate.');
}

/**
 * Builds the write that adds or replaces a tenant.
 *
 * @param assertCurrent - Throws to reject the change.
 * @throws MendgateError `Conflict` if another tenant has one of its clusters.
 */
export async function buildTenantWrite(
  store: Reader,
  primary: string,
  next: Tenant,
  assertCurrent: (current: Tenant | undefined) => void | Promise<void>,
): Promise<Write> {
  const stored = await loadItem(store, schemas.tenants, keys.tenants());
  const all = stored?.value.items ?? [];
  await assertCurrent(all.find(({ id }) => id === next.id));
  const others = all.filter(({ id }) => id !== next.id);
  if (others.length >= maxTenants)
    throw new MendgateError(
      'Conflict',
      `the limit of ${maxTenants} tenants has been reached`,
      'Use another deployment.',
    );
  for (const { id, clusters } of others) {
    const taken = clusters.find((cluster) => next.clusters.includes(cluster));
    if (taken !== undefined)
      throw new MendgateError(
        'Conflict',
        `cluster ${taken} belongs to tenant ${id}`,
        'Remove it from that tenant first.',
      );
  }
  const items = [...others, next].sort((a, b) => (a.id < b.id ? -1 : 1));
  return upsertItem(schemas.tenants, keys.tenants(), stored, { primary, items });
}
