import { confirmLogin, createServiceToken, listTokens, revokeToken } from '../platform/access/auth/tokens.ts';
import { defineHandlers, ok } from './handler.ts';

/** Handlers for service tokens, CLI logins and sessions. */
export const tokenHandlers = defineHandlers('tokens', {
  'list-tokens': async (ports, { user, query }) => ok(await listTokens(ports, user, query)),
  'create-token': async (ports, { user, body }) => ({
    status: 201,
    body: await createServiceToken(ports, user, body),
  }),
  'confirm-login': async (ports, { user, body }) => ({
    status: 201,
    body: await confirmLogin(ports, user, body),
  }),
  'revoke-token': async (ports, { user, params }) => ok(await revokeToken(ports, user, params.token)),
});
