import type { Route } from '../../contracts/api/routes/registry.ts';
import type { Principal } from '../../contracts/auth/principal.ts';
import { MendgateError } from '../../contracts/common/errors.ts';
import { toMillis } from '../../contracts/common/time.ts';
import type { Ports } from '../platform/ports/ports.ts';
import type { SharedCounter } from '../platform/ports/storage.ts';
import type { ApiRequest, RateLimiter } from './handler.ts';

const windowMs = 60_000;

/** Counts the requests of each authenticated caller per clock minute, against `workflow.requestsPerMinute`. */
export function createRateLimiter(
  { clock, settings }: Pick<Ports, 'clock' | 'settings'>,
  countShared?: SharedCounter,
): RateLimiter {
  const counters = new Map<string, { count: number; limit: Promise<number | undefined> }>();
  let currentWindow = 0;
  // Unreadable settings must not lock out the user who would repair them.
  const readLimit = async (tenant: string, kind: 'user' | 'webhook') =>
    (await settings.read(tenant, 'workflow').catch(() => undefined))?.value.requestsPerMinute?.[kind];

  return async (kind, { tenant, id }) => {
    const now = toMillis(clock.now());
    const window = Math.floor(now / windowMs);
    if (window !== currentWindow) counters.clear();
    currentWindow = window;
    const key = JSON.stringify([kind, tenant, id]);
    const counter = counters.get(key) ?? { count: 0, limit: readLimit(tenant, kind) };
    counters.set(key, counter);
    const ownCount = ++counter.count;
    const limit = await counter.limit;
    if (limit === undefined) return;
    const count = (await countShared?.(`${window}${key}`, now + windowMs, 1)) ?? ownCount;
    if (count <= limit) return;
    const retryAfterSeconds = Math.ceil((windowMs - (now % windowMs)) / 1000);
    throw new MendgateError(
      'Throttled',
      `${kind} ${id} sent more than ${limit} requests in one minute`,
      `Retry in ${retryAfterSeconds} seconds, or raise requestsPerMinute.${kind} in the workflow settings.`,
      { retryAfterSeconds, rejectedRequests: count - limit },
    );
  };
}

/** Counts a request against its user's limit, and lets the webhook route count it once it knows the sender. */
export async function applyRateLimit(limitRate: RateLimiter, route: Route, request: ApiRequest): Promise<void> {
  // The kill switch must work even while a script exhausts its user's limit.
  if (request.user !== undefined && route.group !== 'kill-switch') await limitRate('user', getRateKey(request.user));
  request.limitRate = limitRate;
}

/** A service token has its own limit, so that a script cannot lock out the user who created it. */
const getRateKey = ({ tenant, id, credential }: Principal) => ({
  tenant,
  id: credential?.method === 'service-token' ? `${id} (token ${credential.id?.slice(0, 12)})` : id,
});
