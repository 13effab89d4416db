import { CreateTokenRequest } from '../../contracts/api/auth.ts';
import { PageQuery } from '../../contracts/api/common.ts';
import { createToken, revokeToken, toTokenView } from '../auth/tokens.ts';
import { indexes } from '../store/keys.ts';
import { parseItem, schemas } from '../store/schemas.ts';
import { defineHandlers, getCaller, getPathParam, ok, parseBody, parseQuery } from './handler.ts';

/** Handlers for managing API tokens and sessions in local mode. */
export const tokenHandlers = defineHandlers('tokens', {
  'list-tokens': async ({ store }, request) => {
    const { limit, cursor } = parseQuery(request, PageQuery);
    const list = indexes.tokens(getCaller(request).tenant);
    const page = await store.queryIndex({ list, limit, ...(cursor !== undefined && { cursor }) });
    const items = page.items.map((item) => toTokenView(parseItem(schemas.token, item).value));
    return ok({ items, cursor: page.cursor ?? null });
  },
  'create-token': async (ports, request) => {
    const { tenant, id } = getCaller(request);
    const input = parseBody(request, CreateTokenRequest);
    return { status: 201, body: await createToken(ports, { tenant, by: { kind: 'user', id }, input }) };
  },
  'revoke-token': async (ports, request) => {
    const { tenant, id } = getCaller(request);
    return ok(await revokeToken(ports, { tenant, by: { kind: 'user', id }, id: getPathParam(request, 'token') }));
  },
});
