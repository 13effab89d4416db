import { Agent as HttpAgent } from 'node:http';
import { Agent as HttpsAgent, type RequestOptions } from 'node:https';
import { setTimeout as wait } from 'node:timers/promises';
import { createSecureContext, type SecureContext } from 'node:tls';
import pLimit from 'p-limit';
import { MendgateError, NoResponseError } from '../../contracts/common/errors.ts';
import { isLocalhost } from '../../contracts/common/hosts.ts';
import type { Connection, RequestLimits } from './connection.ts';
import { type HttpResponse, type HttpRequest as Request, type RequestOutcome, sendRequest } from './request.ts';

/** A request to the API server. The transport decides whether to use compression. */
export type ApiRequest = Omit<Request, 'compress'> & {
  /** Set for a write that has no effect, which is a dry run. It may use a pooled connection. */
  isRepeatable?: boolean;
};
/** Smaller responses measure server latency more than network throughput. */
const minThroughputSampleBytes = 100_000;

/**
 * Sends requests and resolves for any HTTP status. `read` retries; `write` does not, because the first attempt may have
 * been applied. Both throw `Unavailable` if there is no response, `TooLarge` if it exceeds the limit and `InvalidInput`
 * if there are no credentials.
 */
export interface Transport {
  read(request: ApiRequest): Promise<HttpResponse>;
  write(request: ApiRequest): Promise<HttpResponse>;
  /** How far the server clock is ahead of the local clock, based on the last response. */
  getClockSkewMs(): number;
  /** Closes the idle sockets, and the others as their requests end. Later requests each use a socket of their own. */
  release(): void;
}

/** Creates a transport with connection pooling, a concurrency limit and credential refresh. */
export function createTransport(connection: Connection, limits: RequestLimits): Transport {
  const isPlainHttp = connection.server.startsWith('http:');
  // Like kubectl, honor HTTPS_PROXY and NO_PROXY except for loopback addresses.
  const local = isLocalhost(new URL(connection.server).hostname);
  const createAgent = (keepAlive: boolean): HttpAgent => {
    // No `maxSockets`: a request queued in the agent would time out behind stalled ones.
    const options = local ? { keepAlive } : { keepAlive, proxyEnv: process.env };
    return isPlainHttp ? new HttpAgent(options) : new HttpsAgent(options);
  };
  const keepAliveAgent = createAgent(true);
  const singleUseAgent = createAgent(false);
  const limit = pLimit(limits.concurrency);
  // Compression costs more than it saves on loopback, unless low throughput shows that the address is a tunnel.
  let compress = !local;
  const recordThroughput = (outcome: RequestOutcome): void => {
    if (outcome.is !== 'reply' || outcome.body.length < minThroughputSampleBytes) return;
    // The time in which this process worked on other responses says nothing about the network.
    const waitedSeconds = Math.max(outcome.idleMs, 1) / 1000;
    compress ||= outcome.body.length < waitedSeconds * limits.slowBytesPerSecond;
  };

  let clockSkewMs = 0;
  const recordClockSkew = (outcome: RequestOutcome): void => {
    const serverTime = outcome.is === 'reply' ? Date.parse(outcome.headers.date ?? '') : Number.NaN;
    if (outcome.is === 'reply' && Number.isFinite(serverTime))
      clockSkewMs = serverTime - (Date.now() - outcome.durationMs);
  };

  // Parse certificates once instead of for every connection.
  const contexts = new WeakMap<RequestOptions, SecureContext>();
  const getSecureContext = (tls: RequestOptions): SecureContext | undefined => {
    try {
      const context = contexts.get(tls) ?? createSecureContext(tls);
      contexts.set(tls, context);
      return context;
    } catch {
      // The request will fail with the same error and report it.
      return undefined;
    }
  };

  const sendOnce = (request: ApiRequest, refresh: boolean): Promise<RequestOutcome> =>
    limit(async () => {
      const tls = await withCredentialTimeout(
        connection.credentials(refresh),
        limits.requestMs,
        connection.description,
      );
      // Writes use a new connection. If a pooled one had been closed, the result of the write would be unknown.
      const agent = tls.agent ?? (request.method === 'GET' || request.isRepeatable ? keepAliveAgent : singleUseAgent);
      const options = { ...tls, agent, ...(!isPlainHttp && { secureContext: getSecureContext(tls) }) };
      const outcome = await sendRequest(connection.server, { ...request, compress }, options, limits);
      recordThroughput(outcome);
      recordClockSkew(outcome);
      return outcome;
    });
  // The token may have been rotated or revoked. A request that returned 401 had no effect, so it is safe to retry.
  const send = async (request: ApiRequest): Promise<RequestOutcome> => {
    const outcome = await sendOnce(request, false);
    return outcome.is === 'reply' && outcome.status === 401 ? sendOnce(request, true) : outcome;
  };

  return {
    getClockSkewMs: () => clockSkewMs,
    release() {
      keepAliveAgent.keepSocketAlive = () => false;
      for (const socket of Object.values(keepAliveAgent.freeSockets).flat()) socket?.destroy();
    },
    async read(request) {
      for (let attempt = 1; ; attempt++) {
        const outcome = await send(request);
        const delay = getRetryDelay(outcome, limits.backoffMs * 2 ** (attempt - 1));
        if (attempt >= limits.maxAttempts || delay === undefined) return unwrapResponse(outcome, connection, request);
        await wait(delay);
      }
    },
    async write(request) {
      const outcome = await send(request);
      const wasClosed = outcome.is === 'failed' && ['ECONNRESET', 'EPIPE'].includes(outcome.code);
      const final = request.isRepeatable && wasClosed ? await send({ ...request, isRepeatable: false }) : outcome;
      return unwrapResponse(final, connection, request);
    },
  };
}

/** Returns the delay in milliseconds before retrying a read, or undefined if it should not be retried. */
function getRetryDelay(outcome: RequestOutcome, backoffMs: number): number | undefined {
  const jittered = backoffMs * (0.5 + Math.random());
  if (outcome.is === 'too-large') return undefined;
  if (outcome.is === 'failed') return outcome.retryable ? jittered : undefined;
  if (outcome.status !== 429 && outcome.status < 500) return undefined;
  const retryAfter = Number(outcome.headers['retry-after']);
  return Number.isFinite(retryAfter) && retryAfter > 0 ? Math.min(retryAfter * 1000, backoffMs * 10) : jittered;
}

function unwrapResponse(
  outcome: RequestOutcome,
  { server, description }: Connection,
  request: ApiRequest,
): HttpResponse {
  if (outcome.is === 'reply') return outcome;
  if (outcome.is === 'too-large')
    throw new MendgateError(
      'TooLarge',
      `the response to ${request.path.split('?')[0]} exceeds ${Math.round(request.maxBytes / 1048576)} MB`,
      'Limit the request to one namespace.',
    );
  const writeWarning = request.method === 'GET' ? '' : ' The write may have been applied: check the object.';
  throw new NoResponseError(
    `no response from ${server}: ${outcome.reason}`,
    `${getConnectionHint(outcome.code, description)}${writeWarning}`,
  );
}

function getConnectionHint(code: string, description: string): string {
  if (code === 'ECONNREFUSED')
    return `The connection was refused. Check that the cluster is running and that the address in ${description} is correct.`;
  if (code === 'ENOTFOUND' || code === 'EAI_AGAIN')
    return `The hostname cannot be resolved. Check the server in ${description}.`;
  if (/CERT|TLS|SSL|SIGNATURE|ISSUER|SIGNED/.test(code))
    return `Certificate verification failed. Check certificate-authority and the address in ${description}.`;
  return `Check that this machine can reach the address in ${description} (network, VPN, proxy).`;
}

async function withCredentialTimeout<T>(promise: Promise<T>, ms: number, description: string): Promise<T> {
  let timer: NodeJS.Timeout | undefined;
  const timeout = new Promise<never>((_, reject) => {
    const hint = 'The credential plugin may be waiting for an interactive login. Run kubectl once to sign in.';
    timer = setTimeout(
      () => reject(new MendgateError('Unavailable', `no credentials from ${description} within ${ms / 1000} s`, hint)),
      ms,
    );
  });
  try {
    return await Promise.race([promise, timeout]);
  } finally {
    clearTimeout(timer);
  }
}
