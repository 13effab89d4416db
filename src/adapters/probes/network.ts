import { lookup, Resolver } from 'node:dns/promises';
import { once } from 'node:events';
import { type IncomingMessage, request as requestHttp } from 'node:http';
import { request as requestHttps } from 'node:https';
import { connect, isIP, type LookupFunction } from 'node:net';
import { pipeline, type Readable } from 'node:stream';
import { checkServerIdentity, connect as connectTls } from 'node:tls';
import { createBrotliDecompress, createUnzip } from 'node:zlib';
import { MendgateError } from '../../contracts/common/errors.ts';
import type { ProbeOf } from '../../contracts/probes/manifest.ts';
import type { CertificateObservation, HttpObservation } from '../../contracts/probes/observations.ts';
import { probeUserAgent } from '../../contracts/probes/own-requests.ts';
import type { AddressProber, Prober } from '../../core/platform/ports/probes.ts';
import { buildSocketOptions, type Endpoint, toEndpoint } from '../shared/outbound.ts';
import { sendRequests } from './own-requests.ts';

const maxRedirects = 10;
const maxBodyBytes = 1024 * 1024;
const redirectStatuses = [301, 302, 303, 307, 308];

/** Creates the error for a target that failed, as opposed to a probe that could not run. */
export const createTargetError = (code: string, message: string): Error => Object.assign(new Error(message), { code });

/** Rejects with `ETIMEDOUT` at the timeout and aborts the signal, whether or not `run` reacts to it. */
export async function withTimeout<T>(seconds: number, run: (signal: AbortSignal) => Promise<T>): Promise<T> {
  const controller = new AbortController();
  const { promise: expiry, reject } = Promise.withResolvers<never>();
  const timer = setTimeout(() => {
    reject(createTargetError('ETIMEDOUT', `timed out after ${seconds} s`));
    controller.abort();
  }, seconds * 1000);
  try {
    return await Promise.race([expiry, run(controller.signal)]);
  } finally {
    clearTimeout(timer);
  }
}

const unavailable = (feature: string) => async (): Promise<never> => {
  throw new MendgateError(
    'Unsupported',
    `${feature} are not enabled on this server`,
    'Start the server with --docker for containers, or with --probe-command for a command.',
  );
};

/** Checks an endpoint, and returns the resolver for its socket. */
type Restriction = (endpoint: Endpoint) => LookupFunction | undefined;

const createProber = (restrict: Restriction): Prober => ({
  request: (probe, seconds) => withTimeout(seconds, (signal) => followRedirects(probe, signal, restrict)),
  connect: (probe, seconds) => withTimeout(seconds, (signal) => openSocket(probe, signal, restrict)),
  resolve: (probe, seconds) => withTimeout(seconds, (signal) => resolveName(probe, signal, restrict)),
  readCertificate: (probe, seconds) => withTimeout(seconds, (signal) => readCertificate(probe, signal, restrict)),
  sendRequests,
  readSecret: unavailable('secrets in probes'),
  render: unavailable('browser probes'),
  runCommand: unavailable('command probes'),
  openContainers: unavailable('container probes'),
});

/** Runs HTTP, TCP, DNS and TLS probes. The other methods report that they are not enabled. */
export const networkProber = createProber(() => undefined);
/** Like `networkProber`, but refuses metadata addresses. A server uses it, because API users define its probes. */
export const restrictedProber = createProber((endpoint) => buildSocketOptions(endpoint).lookup);

/** Creates the prober for addresses that come from a cluster, whose `localhost` is not this machine. */
export function createAddressProber(origin: string): AddressProber | undefined {
  // Tests connect to stand-ins of clusters, whose objects name hosts that must not be contacted.
  if (process.env.MENDGATE_ADDRESS_CHECKS === 'off') return undefined;
  const { resolve, connect, readCertificate } = createProber(
    (endpoint) => buildSocketOptions({ ...endpoint, mustBeRemote: true }).lookup,
  );
  return { origin, resolve, connect, readCertificate };
}

async function followRedirects(
  probe: ProbeOf<'http'>,
  signal: AbortSignal,
  restrict: Restriction,
): Promise<HttpObservation> {
  let next = probe;
  for (let redirects = 0; redirects <= maxRedirects; redirects++) {
    const response = await send(next, signal, restrict);
    const { statusCode: status = 0, headers } = response;
    if (!redirectStatuses.includes(status) || headers.location === undefined || probe.status?.includes(status))
      return { status, ...(await readBody(response, probe)) };
    response.destroy();
    next = redirect(next, status, new URL(headers.location, next.url));
  }
  throw createTargetError('ERR_TOO_MANY_REDIRECTS', `more than ${maxRedirects} redirects`);
}

/** Any header or body may hold a credential, so they go only to the same origin or its HTTPS upgrade. */
function redirect(probe: ProbeOf<'http'>, status: number, target: URL): ProbeOf<'http'> {
  const { origin } = new URL(probe.url);
  const isTrusted = target.origin === origin || target.origin === origin.replace('http:', 'https:');
  return {
    ...probe,
    url: target.href,
    ...(!isTrusted && { headers: {}, body: undefined }),
    ...(probe.method === 'POST' && status < 307 && { method: 'GET', body: undefined }),
  };
}

/** Unlike `fetch`, this opens a new connection each time, accepts every port and can set `Host`. */
function send(
  { url, method, headers, body, insecure }: ProbeOf<'http'>,
  signal: AbortSignal,
  restrict: Restriction,
): Promise<IncomingMessage> {
  const request = url.startsWith('https:') ? requestHttps : requestHttp;
  const options = {
    method,
    headers: { 'user-agent': probeUserAgent, accept: '*/*', 'accept-encoding': 'identity', ...headers },
    agent: false,
    lookup: restrict(toEndpoint(url)),
    rejectUnauthorized: !insecure,
    signal,
  };
  return new Promise((resolve, reject) => request(url, options, resolve).on('error', reject).end(body));
}

/** Object stores send precompressed files whatever the request accepts. Errors reach the reader of the result. */
function decompress(response: IncomingMessage): Readable {
  const encoding = response.headers['content-encoding']?.toLowerCase();
  if (encoding !== 'gzip' && encoding !== 'br') return response;
  return pipeline(response, encoding === 'br' ? createBrotliDecompress() : createUnzip(), () => undefined);
}

/** An event stream never ends, so it is read only until its first data, unless the probe expects a text. */
async function readBody(
  response: IncomingMessage,
  { contains }: ProbeOf<'http'>,
): Promise<Omit<HttpObservation, 'status'>> {
  const isEventStream = response.headers['content-type']?.startsWith('text/event-stream');
  const chunks: Buffer[] = [];
  let bytes = 0;
  for await (const chunk of contains === undefined ? response : decompress(response)) {
    chunks.push(chunk);
    bytes += chunk.length;
    if (bytes > maxBodyBytes || (isEventStream && contains === undefined)) break;
  }
  return { body: Buffer.concat(chunks).toString(), isTruncated: bytes > maxBodyBytes };
}

async function openSocket({ host, port }: ProbeOf<'tcp'>, signal: AbortSignal, restrict: Restriction): Promise<void> {
  const socket = connect({ host, port, lookup: restrict({ host, port }) });
  await once(socket, 'connect', { signal }).finally(() => socket.destroy());
}

async function resolveName(
  { host, record, server }: ProbeOf<'dns'>,
  signal: AbortSignal,
  restrict: Restriction,
): Promise<string[]> {
  if (record === undefined && server === undefined)
    return (await lookup(host, { all: true })).map(({ address }) => address);
  const resolver = new Resolver();
  if (server !== undefined) {
    resolver.setServers([server]);
    // The resolver returns the address in its canonical form, with a port only if it is not 53.
    for (const address of resolver.getServers())
      restrict(isIP(address) ? { host: address, port: 53 } : toEndpoint(`http://${address}`));
  }
  signal.addEventListener('abort', () => resolver.cancel());
  if (record === 'MX') return (await resolver.resolveMx(host)).map(({ exchange }) => exchange);
  if (record === 'TXT') return (await resolver.resolveTxt(host)).map((parts) => parts.join(''));
  return resolver.resolve(host, record ?? 'A');
}

async function readCertificate(
  { host, port, serverName = host }: ProbeOf<'tls'>,
  signal: AbortSignal,
  restrict: Restriction,
): Promise<CertificateObservation> {
  // An untrusted certificate must be readable too. Nothing is sent over the connection.
  const socket = connectTls({
    host,
    port,
    rejectUnauthorized: false,
    lookup: restrict({ host, port }),
    ...(!isIP(serverName) && { servername: serverName }),
  });
  try {
    await once(socket, 'secureConnect', { signal });
    const certificate = socket.getPeerCertificate();
    return {
      subject: String(certificate.subject?.CN ?? certificate.subjectaltname ?? ''),
      matchesName: checkServerIdentity(serverName, certificate) === undefined,
      expiresAt: new Date(certificate.valid_to).toISOString(),
      problem: socket.authorized ? undefined : String(socket.authorizationError),
    };
  } finally {
    socket.destroy();
  }
}
