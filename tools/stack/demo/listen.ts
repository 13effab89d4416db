import { randomUUID } from 'node:crypto';
import { once } from 'node:events';
import { createServer, type Server } from 'node:http';
import { Server as HttpsServer } from 'node:https';
import type { AddressInfo } from 'node:net';
import { getRequestListener } from '@hono/node-server';
import { proxy } from 'hono/proxy';
import { isLoopback } from '../../../src/contracts/common/hosts.ts';

/** A local IP address to listen on, and the host name or address under which clients reach it. */
export interface Host {
  readonly address: string;
  readonly name: string;
}

export const loopback: Host = { address: '127.0.0.1', name: '127.0.0.1' };

/** Listens until `cleanup` is disposed, by default on a free port, and returns the URL. */
export async function listen(
  server: Server,
  cleanup: AsyncDisposableStack,
  host = loopback,
  port = 0,
): Promise<string> {
  await once(server.listen(port, host.address), 'listening');
  cleanup.defer(() => server.close().closeAllConnections());
  const scheme = server instanceof HttpsServer ? 'https' : 'http';
  return `${scheme}://${host.name}:${(server.address() as AddressInfo).port}`;
}

/** Answers a server's requests with an app. */
export const handleRequests = (server: Server, app: { fetch(request: Request): unknown }): Server =>
  server.on('request', getRequestListener(app.fetch, { overrideGlobalObjects: false }));

/** Whether a URL is on this machine's loopback interface. */
export const isLocalUrl = (url: string): boolean => isLoopback(URL.parse(url)?.hostname ?? '');

/**
 * Returns a URL under which the functions reach a server. One on the loopback interface gets a proxy. Other containers
 * can reach that too, so it requires a random path.
 */
export async function exposeUrl(url: string, host: Host, cleanup: AsyncDisposableStack): Promise<string> {
  if (!isLocalUrl(url) || isLoopback(host.name)) return url;
  const { origin, pathname: base } = new URL(url);
  const prefix = `/${randomUUID()}`;
  const forward = (raw: Request) => {
    const { pathname, search } = new URL(raw.url);
    if (!`${pathname}/`.startsWith(`${prefix}/`)) return new Response(null, { status: 404 });
    return proxy(origin + pathname.slice(prefix.length) + search, { raw, redirect: 'manual' }).catch(
      (error: Error) => new Response(`${origin} does not answer: ${error.cause ?? error}`, { status: 502 }),
    );
  };
  const server = handleRequests(createServer(), { fetch: forward });
  return (await listen(server, cleanup, host)) + prefix + base.replace(/\/$/, '');
}
