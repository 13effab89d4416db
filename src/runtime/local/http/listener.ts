import type { IncomingMessage, Server, ServerResponse } from 'node:http';
import { type AddressInfo, isIP, isIPv6 } from 'node:net';
import ipaddr from 'ipaddr.js';
import * as z from 'zod';
import { MendgateError } from '../../../contracts/common/errors.ts';
import { isLocalhost } from '../../../contracts/common/hosts.ts';
import { isAllowedHost, parseHostname } from './origin.ts';

/** Values of `--host`, `--allowed-host` and `--trusted-proxy`. */
export interface NetworkOptions {
  host?: string;
  allowedHost?: readonly string[];
  trustedProxy?: readonly string[];
}

/** Where the server listens, and how requests may reach it. */
export interface Network {
  host: string;
  allowedHosts: readonly string[];
  /** Whether the options show that other hosts can reach the server, directly or through a proxy. */
  isExposed: boolean;
  isTrustedProxy(address: string): boolean;
}

/** Validates the network options, or throws `InvalidInput` with the option's name. */
export function parseNetwork({
  host = '127.0.0.1',
  allowedHost = [],
  trustedProxy = [],
}: NetworkOptions = {}): Network {
  if (host !== 'localhost' && !isIP(host))
    throw new MendgateError(
      'InvalidInput',
      `--host ${host} is not an IP address`,
      'Use 0.0.0.0 for all interfaces, and set the public name with --url.',
    );
  const invalid = allowedHost.find((name) => !z.hostname().safeParse(name.replaceAll('_', '-')).success);
  if (invalid !== undefined)
    throw new MendgateError(
      'InvalidInput',
      `--allowed-host ${invalid} is not a host name`,
      'Use a name without a scheme, port or wildcard.',
    );
  const trusted = trustedProxy.map(parseRange);
  return {
    host,
    allowedHosts: allowedHost.map(parseHostname),
    isExposed: !isLocalhost(host) || allowedHost.length > 0 || trusted.length > 0,
    isTrustedProxy: (address) =>
      trusted.length > 0 &&
      ipaddr.isValid(address) &&
      ipaddr.subnetMatch(ipaddr.process(address), { trusted }, 'other') === 'trusted',
  };
}

function parseRange(text: string) {
  const range = isIP(text) ? `${text}/${isIPv6(text) ? 128 : 32}` : text;
  if (z.union([z.cidrv4(), z.cidrv6()]).safeParse(range).success) return ipaddr.parseCIDR(range);
  throw new MendgateError(
    'InvalidInput',
    `--trusted-proxy ${text} is not an IP address or range`,
    'For example: 127.0.0.1 or 10.0.0.0/8.',
  );
}

/** Restores the Host header that the client sent to the proxy, before any handler reads it. */
export function restoreForwardedHost(server: Server, network: Network, getUrl: () => string | undefined): void {
  const restore = ({ headers, socket }: IncomingMessage): void => {
    const forwarded = headers['x-forwarded-host']?.toString().split(',')[0]?.trim();
    // A page that uses DNS rebinding can send this header from a trusted address, so Host must be allowed too.
    const isAccepted = () => isAllowedHost(parseHostname(headers.host), getUrl(), network.allowedHosts);
    if (forwarded && network.isTrustedProxy(socket.remoteAddress ?? '') && isAccepted()) headers.host = forwarded;
    // Some proxies add the default port, which browsers omit from Origin.
    const withoutPort = headers.host?.replace(/:443$/, '');
    if (getUrl() === `https://${withoutPort}`) headers.host = withoutPort;
  };
  server.prependListener('request', restore).prependListener('upgrade', restore);
}

/** Returns a function that stops listening, waits up to `timeoutMs` for requests in progress and then disconnects. */
export function createDrainer(server: Server): (timeoutMs: number) => Promise<void> {
  const active = new Set<ServerResponse>();
  let onIdle: (() => void) | undefined;
  server.prependListener('request', (_request, response) => {
    active.add(response);
    if (!server.listening) response.shouldKeepAlive = false;
    response.once('close', () => {
      active.delete(response);
      if (active.size === 0) onIdle?.();
    });
  });
  return async (timeoutMs) => {
    const closed = new Promise((resolve) => server.close(resolve));
    for (const response of active) response.shouldKeepAlive = false;
    onIdle = () => server.closeAllConnections();
    const timer = setTimeout(onIdle, active.size === 0 ? 0 : timeoutMs);
    await closed;
    clearTimeout(timer);
  };
}

/** Returns the URL at which clients on this host reach a listening server. */
export function getLocalAddress(server: Server): string {
  const { address, port } = server.address() as AddressInfo;
  if (address === '0.0.0.0' || address === '::') return `http://127.0.0.1:${port}`;
  return `http://${isIPv6(address) ? `[${address}]` : address}:${port}`;
}

/** Explains why the server cannot listen. */
export function toListenError({ code }: NodeJS.ErrnoException, host: string, port: number): MendgateError {
  if (code === 'EADDRINUSE')
    return new MendgateError(
      'Conflict',
      `port ${port} is already in use`,
      'Choose another port: mendgate start --port 4651',
    );
  return new MendgateError(
    'InvalidInput',
    `cannot listen on --host ${host} --port ${port}: ${code}`,
    'Use an address of this machine and a port above 1023.',
  );
}
