import type { SignInLink } from '../../contracts/api/users.ts';
import { MendgateError } from '../../contracts/common/errors.ts';
import type { Instant } from '../../contracts/common/time.ts';
import { tenantLogId } from '../../contracts/incidents/audit-log.ts';
import type { Tenant } from '../../contracts/tenancy/tenant.ts';
import { revokeFirstLink } from '../platform/access/auth/first-link.ts';
import { releaseLink } from '../platform/access/auth/identities.ts';
import { createSignInCode, sharedSignInCodeTtlSeconds } from '../platform/access/auth/tokens.ts';
import { addUser } from '../platform/access/auth/users.ts';
import { clusterNotFound } from '../platform/access/tenancy/clusters.ts';
import { buildTenantWrite, loadTenants } from '../platform/access/tenancy/tenants.ts';
import type { Store, Write } from '../platform/ports/storage.ts';
import { recordChange } from '../platform/store/audit/record-change.ts';
import { buildLogWrites, commit } from '../platform/store/commit.ts';
import { keys } from '../platform/store/keys.ts';
import { loadItem } from '../platform/store/read.ts';
import { schemas } from '../platform/store/schemas.ts';
import { assertVersion, toEtag } from '../platform/store/versions.ts';
import { buildSwitchChange } from '../policy/kill-switch.ts';
import { defineHandlers, ok, type RoutePorts, type UserRequest } from './handler.ts';

const creator = { kind: 'system', id: 'create-tenant' } as const;

/** Handlers with which the primary tenant creates other tenants and assigns clusters to them. */
export const tenantHandlers = defineHandlers('tenants', {
  'list-tenants': async ({ store }, { user }) => ok({ items: (await loadTenants(store, user.tenant)).items }),
  'get-tenant': async ({ store }, request) => {
    const tenant = await requireTenant(store, request);
    return ok(tenant, { etag: toEtag(tenant) });
  },
  'create-tenant': async (ports, request) => {
    const primary = request.user.tenant;
    const { owner, ...tenant } = request.body;
    if (!ports.inventory.isMultiTenant)
      throw new MendgateError(
        'Conflict',
        'this stack has IAM permissions for only one tenant',
        'Deploy it with mendgate:multiTenant=true.',
      );
    const assertNew = (current: Tenant | undefined) => {
      if (current !== undefined || tenant.id === primary)
        throw new MendgateError('Conflict', `tenant ${tenant.id} already exists`, 'Choose another ID.');
    };
    const origin = { tenant: tenant.id, by: creator };
    // One transaction, so that no tenant is left without an owner.
    await addUser(ports, { ...origin, input: { ...owner, name: owner.id, roles: ['owner'] } }, () =>
      buildWrites(ports, request, tenant, assertNew),
    );
    if (ports.site.getConfig().signIn.kind !== 'link') return { status: 201, body: { tenant } };
    return { status: 201, body: { tenant, signIn: await createFirstLink(ports, request, tenant.id, owner.id) } };
  },
  'replace-tenant-link': async (ports, request) => {
    const { id } = await requireTenant(ports.store, request);
    const user = await revokeFirstLink(ports, id);
    await recordChange(ports, request.user, 'sign_in_link_created', `${id}/${user}`);
    return { status: 201, body: await createFirstLink(ports, request, id, user) };
  },
  'release-subject': async ({ store, clock, site }, request) => {
    const { id: tenant } = await requireTenant(store, request);
    const { signIn } = site.getConfig();
    const issuer = (signIn.kind === 'oidc' ? signIn.issuer : site.sso?.issuer) ?? '';
    const actor = { kind: 'user', id: request.user.id } as const;
    const origin = { primary: request.user.tenant, actor, at: clock.now() };
    return ok({ user: await releaseLink(store, { tenant, issuer, ...request.body }, origin) });
  },
  'update-tenant': async (ports, request) => {
    const input = request.body;
    const tenant = { ...(await requireTenant(ports.store, request)), ...input };
    const record = { tenant: request.user.tenant, type: 'tenant', name: tenant.id } as const;
    const assertCurrent = (current: Tenant | undefined) =>
      assertVersion(ports.store, request.precondition, { ...record, etag: toEtag(current) });
    await commit(ports.store, { tenant: request.user.tenant, incident: tenantLogId }, async () => ({
      output: null,
      writes: await buildWrites(ports, request, tenant, assertCurrent),
    }));
    return ok(tenant, { etag: toEtag(tenant) });
  },
});

async function createFirstLink(
  ports: RoutePorts<'tenants'>,
  request: UserRequest,
  tenant: string,
  user: string,
): Promise<SignInLink> {
  const { url = `http://${request.headers.host ?? 'localhost'}` } = ports.site.getConfig();
  const options = { tenant, user, by: creator, seconds: sharedSignInCodeTtlSeconds };
  const { code, expiresAt } = await createSignInCode(ports, options);
  return { link: `${url}/sign-in#${code}`, user, expiresAt };
}

async function requireTenant(store: Store, request: UserRequest<'tenant'>): Promise<Tenant> {
  const name = request.params.tenant;
  const tenant = (await loadTenants(store, request.user.tenant)).items.find(({ id }) => id === name);
  if (tenant !== undefined) return tenant;
  throw new MendgateError('NotFound', `tenant ${name} not found`, 'Run `mendgate access tenants list` to find its ID.');
}

/** Builds the change to a tenant, with its entry in the primary tenant's audit log. */
async function buildWrites(
  { store, clock, inventory }: RoutePorts<'tenants'>,
  request: UserRequest,
  next: Tenant,
  assertCurrent: (current: Tenant | undefined) => void | Promise<void>,
): Promise<Write[]> {
  const { tenant, id: user } = request.user;
  const { id: subject, clusters, suspended } = next;
  const unknown = clusters.find((cluster) => !inventory.clusters.some(({ id }) => id === cluster));
  if (unknown !== undefined) throw clusterNotFound(unknown);
  const log = await buildLogWrites(store, { tenant, incident: tenantLogId }, [
    {
      at: clock.now(),
      actor: { kind: 'user', id: user },
      event: 'tenant_saved',
      subject,
      detail: { clusters, ...(suspended !== undefined && { suspended }) },
    },
  ]);
  return [
    await buildTenantWrite(store, tenant, next, assertCurrent),
    ...log,
    ...(suspended ? await buildStopWrites(store, subject, clock.now()) : []),
  ];
}

/** Turns on a tenant's kill switch, so that the plans that were approved before a suspension do not run. */
async function buildStopWrites(store: Store, tenant: string, at: Instant): Promise<Write[]> {
  const stored = await loadItem(store, schemas.killSwitch, keys.killSwitch(tenant));
  if (stored?.value.stopped) return [];
  const actor = { kind: 'system', id: 'suspend-tenant' } as const;
  const { writes, log } = buildSwitchChange(stored, { tenant, stopped: true, actor, at });
  return [...writes, ...(await buildLogWrites(store, { tenant, incident: tenantLogId }, log))];
}
