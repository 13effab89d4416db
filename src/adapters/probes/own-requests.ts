// Sends the GETs with which Mendgate verifies a fix.
import { type IncomingMessage, request as requestHttp } from 'node:http';
import { request as requestHttps } from 'node:https';
import { isIP } from 'node:net';
import { networkInterfaces } from 'node:os';
import { setTimeout as wait } from 'node:timers/promises';
import ipaddr from 'ipaddr.js';
import { MendgateError } from '../../contracts/common/errors.ts';
import {
  probeUserAgent,
  type RequestAddress,
  type RequestResult,
  requestTimeoutMs,
} from '../../contracts/probes/own-requests.ts';
import { buildSocketOptions, systemResolver, toEndpoint } from '../shared/outbound.ts';

const maxBodyBytes = 1024 * 1024;
/** An event stream never ends. */
const maxBodyMs = 1000;
/** No further request begins after this time. It is less than the timeout, because a request that was given up may still run. */
const maxBatchMs = 3000;
/** After this many failures in a row, more requests would only add to the load of a service that is down. */
const maxFailures = 5;
/** These errors show a lack on this machine. */
const localErrors: ReadonlySet<unknown> = new Set(['EMFILE', 'ENFILE', 'ENOBUFS', 'EADDRNOTAVAIL']);

/** Implements `Prober.sendRequests`. */
export async function sendRequests(address: RequestAddress, count: number): Promise<RequestResult[]> {
  const resolved = await resolveHost(address);
  const endpoint = { ...toEndpoint(address.url), mustBeRemote: address.source === 'alert' };
  const socket = buildSocketOptions(endpoint, async () => resolved);
  const results: RequestResult[] = [];
  const deadline = performance.now() + maxBatchMs;
  while (results.length < count && performance.now() < deadline && !isDown(results))
    results.push(await send(address, socket));
  return results;
}

const isDown = (results: readonly RequestResult[]): boolean =>
  results.length >= maxFailures && results.slice(-maxFailures).every(([status]) => status === 0 || status >= 500);

/** The name is resolved once and ahead of the requests, so that a slow or failing DNS does not count against the service. */
async function resolveHost({ url, source }: RequestAddress) {
  const { host } = toEndpoint(url);
  // Tests deliver alerts whose labels name hosts that must not be contacted.
  if (source === 'alert' && process.env.MENDGATE_ADDRESS_CHECKS === 'off')
    throw new MendgateError('Forbidden', 'address checks are turned off', 'Unset MENDGATE_ADDRESS_CHECKS.');
  const lookup = isIP(host) ? Promise.resolve([{ address: host, family: isIP(host) }]) : systemResolver(host);
  const resolved = await Promise.race([lookup.catch(() => []), wait(requestTimeoutMs, [], { ref: false })]);
  if (resolved.length === 0)
    throw new MendgateError('Unavailable', `Mendgate cannot resolve ${host}`, "Check the name and Mendgate's DNS.");
  if (source === 'alert' && resolved.some(({ address }) => isOwnAddress(address)))
    throw new MendgateError('Forbidden', `${host} is Mendgate's own machine`, 'Configure a probe for the service.');
  return resolved;
}

function isOwnAddress(address: string): boolean {
  const normalize = (text: string) => ipaddr.process(text).toString();
  return Object.values(networkInterfaces()).some((items = []) =>
    items.some((item) => normalize(item.address) === normalize(address)),
  );
}

/** Resolves when the connection has closed. The duration is that until the status arrived. */
function send(
  { url, insecure }: RequestAddress,
  socket: ReturnType<typeof buildSocketOptions>,
): Promise<RequestResult> {
  const { protocol, pathname, search } = new URL(url);
  const startedAt = performance.now();
  return new Promise((resolve, reject) => {
    const measure = (status: number): RequestResult => [status, Math.round(performance.now() - startedAt)];
    let answer: RequestResult | undefined;
    (protocol === 'https:' ? requestHttps : requestHttp)({
      ...socket,
      path: pathname + search,
      headers: { 'user-agent': probeUserAgent, accept: '*/*' },
      agent: false,
      rejectUnauthorized: !insecure,
      signal: AbortSignal.timeout(requestTimeoutMs),
    })
      .on('response', (response) => {
        answer = measure(response.statusCode ?? 0);
        // The body is discarded, but read, because a server logs a closed connection as an error.
        discard(response);
      })
      .on('error', (error: NodeJS.ErrnoException) => {
        if (error instanceof MendgateError) reject(error);
        else if (localErrors.has(error.code))
          reject(new MendgateError('Unavailable', error.message, 'Check the limits of the host.'));
      })
      .on('close', () => resolve(answer ?? measure(0)))
      .end();
  });
}

function discard(response: IncomingMessage): void {
  let bytes = 0;
  const timer = setTimeout(() => response.destroy(), maxBodyMs);
  response.on('close', () => clearTimeout(timer)).on('error', () => undefined);
  response.on('data', ({ length }: Buffer) => {
    bytes += length;
    if (bytes > maxBodyBytes) response.destroy();
  });
}
