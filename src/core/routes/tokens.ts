import { ConfirmLoginRequest, CreateTokenRequest } from '../../contracts/api/auth.ts';
import { PageQuery } from '../../contracts/api/common.ts';
import { confirmLogin, createServiceToken, listTokens, revokeToken } from '../access/auth/tokens.ts';
import { defineHandlers, getCaller, getPathParam, ok, parseBody, parseQuery } from './handler.ts';

/** Handlers for service tokens, CLI logins and sessions. */
export const tokenHandlers = defineHandlers('tokens', {
  'list-tokens': async (ports, request) =>
    ok(await listTokens(ports, getCaller(request), parseQuery(request, PageQuery))),
  'create-token': async (ports, request) => ({
    status: 201,
    body: await createServiceToken(ports, getCaller(request), parseBody(request, CreateTokenRequest)),
  }),
  'confirm-login': async (ports, request) => ({
    status: 201,
    body: await confirmLogin(ports, getCaller(request), parseBody(request, ConfirmLoginRequest)),
  }),
  'revoke-token': async (ports, request) =>
    ok(await revokeToken(ports, getCaller(request), getPathParam(request, 'token'))),
});
