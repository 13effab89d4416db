import { type SignInLink, UserId, type UserView } from '../../contracts/api/users.ts';
import { deploymentUserId, listCredentialHolders, type Principal } from '../../contracts/auth/principal.ts';
import { MendgateError } from '../../contracts/common/errors.ts';
import { hasOwnBands } from '../../contracts/remediation/policy.ts';
import { canApprove } from '../approvals/approvers.ts';
import { forecastBlocker, loadRoster } from '../approvals/quorum.ts';
import { hasSelfSignIn, requiresSso } from '../platform/access/auth/email-sign-in.ts';
import {
  createSignInCode,
  ownSignInCodeTtlSeconds,
  sharedSignInCodeTtlSeconds,
} from '../platform/access/auth/tokens.ts';
import { addUser, getUserEtag, toCurrentUser, toUserView, updateUser } from '../platform/access/auth/users.ts';
import { assertProjects, listProjects } from '../platform/access/tenancy/projects.ts';
import { isPrimaryTenant, loadTenants } from '../platform/access/tenancy/tenants.ts';
import { indexes, keys, prefixes } from '../platform/store/keys.ts';
import { parseList, requireItem } from '../platform/store/read.ts';
import { schemas } from '../platform/store/schemas.ts';
import { defineHandlers, ok, type RoutePorts, type UserRequest } from './handler.ts';

/** Serves the profile of the signed-in user. */
export const currentUserHandlers = defineHandlers('me', {
  'get-me': async ({ store, site: { installation } }, { user }) => {
    const isOwner = user.roles.includes('owner') && user.credential?.method !== 'service-token';
    const isShown = installation && isOwner && (await isPrimaryTenant(store, user.tenant));
    return ok({ ...toCurrentUser(user), ...(isShown && { installation }) });
  },
  'get-features': async ({ store, settings }, { user: { tenant } }) => {
    const [manifests, probes, projects, tenants, policy] = await Promise.all([
      store.query({ pk: keys.manifest(tenant, '').pk, prefix: prefixes.manifest, limit: 1 }),
      settings.read(tenant, 'probes'),
      listProjects(store, tenant),
      loadTenants(store, tenant),
      settings.read(tenant, 'policy'),
    ]);
    return ok({
      services: manifests.items.length > 0 || Boolean(probes.value.verify?.length),
      projects: projects.length > 0,
      tenants: tenants.items.length > 0,
      bands: hasOwnBands(policy.value),
    });
  },
});

/** Handlers for managing users and their sign-in links. */
export const userHandlers = defineHandlers('users', {
  'list-users': async ({ store, clock, site }, { user, query }) => {
    const { limit, cursor } = query;
    const list = indexes.users(user.tenant);
    const page = await store.queryIndex({ list, limit, ...(cursor !== undefined && { cursor }) });
    const { kind } = site.getConfig().signIn;
    const now = clock.now();
    const items = parseList(schemas.user, page.items).map((stored) => toUserView(stored, kind, now));
    return ok({ items, cursor: page.cursor ?? null });
  },
  'get-user': async ({ store, clock, site }, request) => {
    const id = getUserIdParam(request);
    const stored = await requireItem(store, schemas.user, keys.user(request.user.tenant, id), `user ${id}`);
    return ok(toUserView(stored, site.getConfig().signIn.kind, clock.now()), { etag: getUserEtag(stored) });
  },
  'add-user': async (ports, request) => {
    const caller = request.user;
    const input = request.body;
    await assertProjects(ports.store, caller, input.projects);
    const user = await addUser(ports, { ...toGrantor(caller), by: { kind: 'user', id: caller.id }, input });
    // A vote through this link would count as the caller's, so users who can sign in by themselves do not get one.
    const hasSelfService = user.email !== undefined && hasSelfSignIn(ports.site);
    const usesSignInLinks = user.signIn === 'link' && !hasSelfService && caller.id !== deploymentUserId;
    return {
      status: 201,
      body: {
        user,
        ...(canApprove(user) && (await warnOfQuorum(ports, user))),
        ...(usesSignInLinks && { signIn: await createSignInLink(ports, request, user.id) }),
      },
      headers: { etag: `"${user.version}"` },
    };
  },
  'update-user': async (ports, request) => {
    const caller = request.user;
    const edit = request.body;
    const id = getUserIdParam(request);
    await assertProjects(ports.store, caller, edit.projects ?? []);
    const user = await updateUser(ports, {
      ...toGrantor(caller),
      id,
      edit,
      precondition: request.precondition,
    });
    return ok({ ...user, ...(edit.roles && (await warnOfQuorum(ports, user))) }, { etag: `"${user.version}"` });
  },
  'create-sign-in-link': async (ports, request) => ({
    status: 201,
    body: await createSignInLink(ports, request, getUserIdParam(request)),
  }),
});

/** A user who gives another access may hold their credentials. A deployment holds none, so it is not recorded as the caller. */
const toGrantor = (caller: Principal) => ({ tenant: caller.tenant, ...(caller.id !== deploymentUserId && { caller }) });

/** It never fails, because the user is already stored. */
async function warnOfQuorum({ store, site, settings }: RoutePorts<'users'>, { tenant, id }: UserView) {
  const warning = await Promise.all([
    loadRoster(store, tenant, site),
    requireItem(store, schemas.user, keys.user(tenant, id), `user ${id}`),
    settings.read(tenant, 'workflow'),
  ]).then(
    ([roster, user, workflow]) => forecastBlocker(roster, user.value, workflow.value),
    () => undefined,
  );
  return warning === undefined ? {} : { warning };
}

/** Reports an invalid ID as `NotFound` without querying the store. */
function getUserIdParam(request: UserRequest<'user'>): string {
  const id = UserId.safeParse(request.params.user);
  if (!id.success)
    throw new MendgateError('NotFound', 'user not found', 'Run `mendgate access users list` to find the ID.');
  return id.data;
}

/** Builds the link from the configured public URL, or from the request's Host header if there is none. */
async function createSignInLink(ports: RoutePorts<'users'>, request: UserRequest, user: string): Promise<SignInLink> {
  const { tenant, id } = request.user;
  const stored = await requireItem(ports.store, schemas.user, keys.user(tenant, user), `user ${user}`);
  if (requiresSso(ports.site, stored.value))
    throw new MendgateError('Unprocessable', `${user} uses single sign-on`, 'They can sign in on the sign-in page.');
  const holders = listCredentialHolders(request.user);
  const seconds = user === id ? ownSignInCodeTtlSeconds : sharedSignInCodeTtlSeconds;
  const { code, expiresAt } = await createSignInCode(ports, {
    tenant,
    user,
    seconds,
    holders,
    by: { kind: 'user', id },
  });
  const base = ports.site.getConfig().url ?? `http://${request.headers.host ?? 'localhost'}`;
  return { link: `${base}/sign-in#${code}`, user, expiresAt };
}
