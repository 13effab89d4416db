// Sends the GETs with which Mendgate verifies a fix.
import { type IncomingMessage, request as requestHttp } from 'node:http';
import { request as requestHttps } from 'node:https';
import { isIP } from 'node:net';
import { networkInterfaces } from 'node:os';
import { setTimeout as wait } from 'node:timers/promises';
import ipaddr from 'ipaddr.js';
import { MendgateError } from '../../contracts/common/errors.ts';
import { probeUserAgent, type RequestAddress, type RequestResult } from '../../contracts/probes/own-requests.ts';
import { buildSocketOptions, systemResolver, toEndpoint } from '../shared/outbound.ts';

const timeoutMs = 5000;
const maxBodyBytes = 1024 * 1024;
/** Requests follow each other, so that they do not queue at the service. One that hangs holds up the next for this long. */
const staggerMs = 200;
/** These errors show a lack on this machine. */
const localErrors: ReadonlySet<unknown> = new Set(['EMFILE', 'ENFILE', 'ENOBUFS', 'EADDRNOTAVAIL']);

/** Implements `Prober.sendRequests`. */
export async function sendRequests(address: RequestAddress, count: number): Promise<RequestResult[]> {
  const resolved = await resolveHost(address);
  const endpoint = { ...toEndpoint(address.url), mustBeRemote: address.source === 'alert' };
  const socket = buildSocketOptions(endpoint, async () => resolved);
  const requests: Promise<RequestResult>[] = [];
  while (requests.length < count) {
    const request = send(address, socket);
    requests.push(request);
    await Promise.race([request.catch(() => undefined), wait(staggerMs)]);
  }
  return Promise.all(requests);
}

/** The name is resolved once and ahead of the requests, so that a slow or failing DNS does not count against the service. */
async function resolveHost({ url, source }: RequestAddress) {
  const { host } = toEndpoint(url);
  // Tests deliver alerts whose labels name hosts that must not be contacted.
  if (source === 'alert' && process.env.MENDGATE_ADDRESS_CHECKS === 'off')
    throw new MendgateError('Forbidden', 'address checks are turned off', 'Unset MENDGATE_ADDRESS_CHECKS.');
  const lookup = isIP(host) ? Promise.resolve([{ address: host, family: isIP(host) }]) : systemResolver(host);
  const resolved = await Promise.race([lookup.catch(() => []), wait(timeoutMs, [], { ref: false })]);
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

function send(
  { url, insecure }: RequestAddress,
  socket: ReturnType<typeof buildSocketOptions>,
): Promise<RequestResult> {
  const { protocol, pathname, search } = new URL(url);
  const startedAt = performance.now();
  return new Promise((resolve, reject) => {
    const end = (status: number) => resolve([status, Math.round(performance.now() - startedAt)]);
    (protocol === 'https:' ? requestHttps : requestHttp)({
      ...socket,
      path: pathname + search,
      headers: { 'user-agent': probeUserAgent, accept: '*/*' },
      agent: false,
      rejectUnauthorized: !insecure,
      signal: AbortSignal.timeout(timeoutMs),
    })
      .on('response', (response) => {
        end(response.statusCode ?? 0);
        // The body is discarded, but read until the timeout, because a server logs a closed connection as an error.
        discard(response);
      })
      .on('error', (error: NodeJS.ErrnoException) => {
        if (error instanceof MendgateError) reject(error);
        else if (localErrors.has(error.code))
          reject(new MendgateError('Unavailable', error.message, 'Check the limits of the host.'));
        else end(0);
      })
      .on('close', () => end(0))
      .end();
  });
}

function discard(response: IncomingMessage): void {
  let bytes = 0;
  response.on('error', () => undefined);
  response.on('data', ({ length }: Buffer) => {
    bytes += length;
    if (bytes > maxBodyBytes) response.destroy();
  });
}
