import type { Route } from '../../../contracts/api/routes/registry.ts';
import type { Principal } from '../../../contracts/auth/principal.ts';
import { MendgateError } from '../../../contracts/common/errors.ts';
import { createWebhookQuota } from '../../../core/alerts/quota.ts';
import { authenticateBearer, authenticateSession } from '../../../core/platform/access/auth/authenticate.ts';
import { parseSessionCookie } from '../../../core/platform/access/auth/session-cookie.ts';
import type { Ports } from '../../../core/platform/ports/ports.ts';
import type { ApiResponse as Answer, ApiRequest as Asked } from '../../../core/routes/handler.ts';
import { applyRateLimit, createRateLimiter } from '../../../core/routes/rate-limit.ts';
import { getExpectedOrigin } from './origin.ts';

/** Authenticates a request and then calls its handler. */
export type AuthMiddleware = (route: Route, request: Asked, handle: () => Promise<Answer>) => Promise<Answer>;

/**
 * Creates middleware that accepts a bearer token or a session cookie.
 *
 * To prevent CSRF, a cookie-authenticated write must have the server's Origin and a custom header that forms cannot
 * set. The same check applies to sign-in, to prevent login CSRF.
 */
export function createAuthMiddleware(ports: Pick<Ports, 'store' | 'clock' | 'site' | 'settings'>): AuthMiddleware {
  const { store, clock, site } = ports;
  const limitRate = createRateLimiter(ports);
  const chargeQuota = createWebhookQuota(ports);
  const resolveUser = async (route: Route, request: Asked): Promise<Principal> => {
    const { authorization, cookie } = request.headers;
    const session = authorization === undefined ? parseSessionCookie(cookie) : undefined;
    if (session === undefined) return authenticateBearer(store, route, authorization, clock.now());
    if (route.method !== 'GET') assertSameOrigin(request.headers, site.getConfig().url);
    return authenticateSession(store, route, session, clock.now());
  };
  return async (route, request, handle) => {
    if (route.group === 'session' && route.auth === 'none') assertSameOrigin(request.headers, site.getConfig().url);
    if (route.auth === 'user') request.user = await resolveUser(route, request);
    await applyRateLimit(limitRate, route, request);
    if (route.group === 'receive-webhook') request.chargeQuota = chargeQuota;
    return handle();
  };
}

function assertSameOrigin(headers: Asked['headers'], url: string | undefined): void {
  const expectedOrigin = getExpectedOrigin(headers.host, url);
  if (headers.origin === expectedOrigin && headers['x-mendgate'] === 'console') return;
  throw new MendgateError(
    'Forbidden',
    'cross-origin request rejected',
    `Browsers must send Origin ${expectedOrigin} and the header x-mendgate: console. Other clients must use a bearer token. Behind a proxy, check --url and --trusted-proxy.`,
  );
}
