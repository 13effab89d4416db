import { PageQuery } from '../../contracts/api/common.ts';
import { CreateUserRequest, type SignInLink, UpdateUserRequest, UserId } from '../../contracts/api/users.ts';
import { MendgateError } from '../../contracts/common/errors.ts';
import { createSignInCode, ownSignInCodeTtlSeconds, sharedSignInCodeTtlSeconds } from '../auth/tokens.ts';
import { addUser, getUserEtag, toUserView, updateUser } from '../auth/users.ts';
import { indexes, keys } from '../store/keys.ts';
import { requireItem } from '../store/read.ts';
import { parseItem, schemas } from '../store/schemas.ts';
import {
  type ApiRequest,
  assertIfMatch,
  defineHandlers,
  getCaller,
  getPathParam,
  ok,
  parseBody,
  parseQuery,
  type RoutePorts,
} from './handler.ts';

/** Serves the profile of the signed-in user. */
export const currentUserHandlers = defineHandlers('me', {
  'get-me': async (_ports, request) => {
    const { id, name, roles, tenant, email } = getCaller(request);
    return ok({ id, name, roles, tenant, email });
  },
});

/** Handlers for managing users and their sign-in links. */
export const userHandlers = defineHandlers('users', {
  'list-users': async ({ store, clock, site }, request) => {
    const { limit, cursor } = parseQuery(request, PageQuery);
    const list = indexes.users(getCaller(request).tenant);
    const page = await store.queryIndex({ list, limit, ...(cursor !== undefined && { cursor }) });
    const { kind } = site.getConfig().signIn;
    const now = clock.now();
    const items = page.items.map((item) => toUserView(parseItem(schemas.user, item), kind, now));
    return ok({ items, cursor: page.cursor ?? null });
  },
  'get-user': async ({ store, clock, site }, request) => {
    const id = getUserIdParam(request);
    const stored = await requireItem(store, schemas.user, keys.user(getCaller(request).tenant, id), `user ${id}`);
    return ok(toUserView(stored, site.getConfig().signIn.kind, clock.now()), { etag: getUserEtag(stored) });
  },
  'add-user': async (ports, request) => {
    const { tenant, id } = getCaller(request);
    const input = parseBody(request, CreateUserRequest);
    const user = await addUser(ports, { tenant, by: { kind: 'user', id }, input });
    const usesSignInLinks = ports.site.getConfig().signIn.kind === 'link';
    return {
      status: 201,
      body: { user, ...(usesSignInLinks && { signIn: await createSignInLink(ports, request, user.id) }) },
      headers: { etag: `"${user.version}"` },
    };
  },
  'update-user': async (ports, request) => {
    const { tenant, id: by } = getCaller(request);
    const edit = parseBody(request, UpdateUserRequest);
    const id = getUserIdParam(request);
    const assertVersion = (etag: string) => assertIfMatch(request, etag, 'required');
    const user = await updateUser(ports, { tenant, by: { kind: 'user', id: by }, id, edit, assertVersion });
    return ok(user, { etag: `"${user.version}"` });
  },
  'create-sign-in-link': async (ports, request) => ({
    status: 201,
    body: await createSignInLink(ports, request, getUserIdParam(request)),
  }),
});

/** Reports an invalid ID as `NotFound` without querying the store. */
function getUserIdParam(request: ApiRequest): string {
  const id = UserId.safeParse(getPathParam(request, 'user'));
  if (!id.success) throw new MendgateError('NotFound', 'user not found', 'Run `mendgate users list` to find the ID.');
  return id.data;
}

/** Builds the link from the configured public URL, or from the request's Host header if there is none. */
async function createSignInLink(ports: RoutePorts<'users'>, request: ApiRequest, user: string): Promise<SignInLink> {
  const { tenant, id } = getCaller(request);
  const seconds = user === id ? ownSignInCodeTtlSeconds : sharedSignInCodeTtlSeconds;
  const { code, expiresAt } = await createSignInCode(ports, { tenant, user, seconds, by: { kind: 'user', id } });
  const base = ports.site.getConfig().url ?? `http://${request.headers.host ?? 'localhost'}`;
  return { link: `${base}/sign-in#${code}`, user, expiresAt };
}
