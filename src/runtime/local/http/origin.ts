import { MendgateError } from '../../../contracts/common/errors.ts';

/** Restricting the Host header prevents DNS rebinding attacks. */
const loopbackHosts = new Set(['localhost', '127.0.0.1', '[::1]']);

/** Returns the lowercase hostname of a Host header, without the port. */
export const parseHostname = (host: string | undefined): string => (host ?? '').replace(/:\d+$/, '').toLowerCase();

/** Whether a hostname is a loopback name or the host of the public URL. */
export const isAllowedHost = (hostname: string, url: string | undefined): boolean =>
  loopbackHosts.has(hostname) || (url !== undefined && new URL(url).hostname === hostname);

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
