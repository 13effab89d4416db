import { isIP } from 'node:net';
import { MendgateError } from '../../../contracts/common/errors.ts';

/** Returns the lowercase hostname of a Host header, without the port. */
export const parseHostname = (host: string | undefined): string => (host ?? '').replace(/:\d+$/, '').toLowerCase();

/**
 * Whether the server answers to a hostname. Restricting names prevents DNS rebinding. An IP address cannot be rebound,
 * and is what health checks and scrapers send.
 */
export const isAllowedHost = (hostname: string, url: string | undefined, allowed: readonly string[] = []): boolean =>
  hostname === 'localhost' ||
  isIP(hostname.replace(/^\[(.*)\]$/, '$1')) !== 0 ||
  allowed.includes(hostname) ||
  (url !== undefined && new URL(url).hostname === hostname);

/** Throws `Forbidden` unless the server answers to this Host header. */
export function assertAllowedHost(host: string | undefined, url: string | undefined, allowed: readonly string[]): void {
  const hostname = parseHostname(host);
  if (isAllowedHost(hostname, url, allowed)) return;
  throw new MendgateError(
    'Forbidden',
    `host not allowed: ${hostname || '(none)'}`,
    `Use ${url ?? 'http://127.0.0.1'}, or start the server with this name in --url or --allowed-host.`,
  );
}

/**
 * Returns the Origin that a browser sends for the console: the public URL for proxied requests, otherwise the requested
 * host and port over HTTP.
 */
export function getExpectedOrigin(host: string | undefined, url: string | undefined): string {
  const requestHost = (host ?? '').toLowerCase();
  const configured = url === undefined ? undefined : new URL(url);
  return configured?.host === requestHost ? configured.origin : `http://${requestHost}`;
}

/**
 * Parses the `--url` option into an origin such as `https://mendgate.example.com`.
 *
 * @throws MendgateError `InvalidInput` if it is not HTTP(S) or has credentials, a path, a query or a fragment.
 */
export function parsePublicUrl(text: string): string {
  const url = text.length <= 255 ? URL.parse(text) : null;
  const isBare = url !== null && url.username === '' && url.password === '' && url.search === '' && url.hash === '';
  if (isBare && /^https?:$/.test(url.protocol) && url.pathname === '/' && url.hostname !== '') return url.origin;
  throw new MendgateError(
    'InvalidInput',
    `--url ${text.slice(0, 260)} is not a valid HTTP(S) origin`,
    'Use a URL without a path, for example --url https://mendgate.example.com',
  );
}
