import { SignInRequest } from '../../contracts/api/auth.ts';
import { MendgateError } from '../../contracts/common/errors.ts';
import { buildSessionCookie, parseSessionCookie } from '../auth/session-cookie.ts';
import { createSession, sessionTtlSeconds } from '../auth/sessions.ts';
import { hashSecret, revokeToken } from '../auth/tokens.ts';
import { type ApiRequest, defineHandlers, getCaller, ok, parseBody, type RoutePorts } from './handler.ts';

/** Handlers for browser sign-in and sign-out in local mode. */
export const sessionHandlers = defineHandlers('session', {
  'create-session': async (ports, request) => {
    const { code } = parseBody(request, SignInRequest);
    const { session: token, user, expiresAt } = await createSession(ports, code);
    const { id, name, roles, tenant, email } = user;
    const cookie = buildSessionCookie(token, { secure: isSecure(ports, request), seconds: sessionTtlSeconds });
    return ok({ me: { id, name, roles, tenant, email }, expiresAt }, { 'set-cookie': cookie });
  },
  'delete-session': async (ports, request) => {
    const { tenant, id } = getCaller(request);
    const token = parseSessionCookie(request.headers.cookie);
    const headers = { 'set-cookie': buildSessionCookie(undefined, { secure: isSecure(ports, request), seconds: 0 }) };
    if (token === undefined) return ok({ ended: false }, headers);
    try {
      await revokeToken(ports, { tenant, by: { kind: 'user', id }, id: hashSecret(token) });
      return ok({ ended: true }, headers);
    } catch (error) {
      // The session ended concurrently, which is the desired result.
      if (error instanceof MendgateError && error.code === 'NotFound') return ok({ ended: false }, headers);
      throw error;
    }
  },
});

/** Whether the request was sent to the configured public URL and that URL uses HTTPS. */
const isSecure = ({ site }: Pick<RoutePorts<'session'>, 'site'>, { headers }: ApiRequest): boolean =>
  site.getConfig().url === `https://${(headers.host ?? '').toLowerCase()}`;
