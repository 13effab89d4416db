import type { IncomingMessage } from 'node:http';
import type { Duplex } from 'node:stream';
import type { ServerType } from '@hono/node-server';
import { type WebSocket, WebSocketServer } from 'ws';
import { heartbeatSeconds, type SocketRegistry } from '../../../adapters/websocket/local.ts';
import { MendgateError, toMendgateError, toProblem } from '../../../contracts/common/errors.ts';
import { webSocketLimits } from '../../../contracts/incidents/event-stream.ts';
import type { Ports } from '../../../core/platform/ports/ports.ts';
import { websocketConnect } from '../../../core/steps/websocket-connect.ts';
import { websocketDefault } from '../../../core/steps/websocket-default.ts';
import { websocketDisconnect } from '../../../core/steps/websocket-disconnect.ts';
import { assertAllowedHost, getExpectedOrigin } from './origin.ts';

/** Dependencies of the WebSocket endpoint. */
export interface EventStreamOptions {
  ports: Ports;
  sockets: SocketRegistry;
  allowedHosts: readonly string[];
  onError(operation: string, error: unknown): void;
}
/** Time allowed for the closing handshake during shutdown. */
const closeTimeoutMs = 1_000;

/** Whether a request is a WebSocket upgrade. Others, such as `Upgrade: h2c`, are served as plain HTTP. */
export const isWebSocketUpgrade = ({ headers }: IncomingMessage): boolean =>
  headers.upgrade?.toLowerCase() === 'websocket';

/**
 * Attaches the event stream WebSocket endpoint to an HTTP server.
 *
 * @returns A handle whose `close` disconnects all clients and waits until their connection records are deleted.
 */
export function serveEventStream(server: ServerType, options: EventStreamOptions): { close(): Promise<void> } {
  const { ports, sockets, onError } = options;
  const webSocketServer = new WebSocketServer({
    noServer: true,
    maxPayload: webSocketLimits.maxMessageBytes,
    // Clients only send "ping", so compression would waste memory.
    perMessageDeflate: false,
  });
  const pendingDisconnects = new Set<Promise<void>>();
  let pendingUpgrades = 0;
  let stopping = false;
  const heartbeatTimer = setInterval(() => sockets.heartbeat(), heartbeatSeconds * 1000);
  heartbeatTimer.unref();

  /** Unregisters a connection, even if its handshake did not complete. */
  const disconnect = (connection: string): void => {
    sockets.unregister(connection);
    const pending = websocketDisconnect
      .run(ports, { connection })
      .then(() => undefined)
      .catch((error: unknown) => onError(`WebSocket connection ${connection}`, error))
      .finally(() => pendingDisconnects.delete(pending));
    pendingDisconnects.add(pending);
  };
  const register = (connection: string, webSocket: WebSocket): void => {
    sockets.register(connection, webSocket);
    webSocket.on('message', (data, isBinary) => {
      sockets.recordMessage(connection);
      const message = { connection, text: isBinary ? undefined : String(data) };
      websocketDefault
        .run(ports, message)
        .catch((error: unknown) => onError(`WebSocket connection ${connection}`, error));
    });
    webSocket.on('pong', () => sockets.recordPong(connection));
    // On an oversized or invalid frame, `ws` has already closed the connection with the right code.
    webSocket.on('error', () => undefined);
  };
  const upgrade = async (request: IncomingMessage, socket: Duplex, head: Buffer): Promise<void> => {
    const ticket = validateUpgrade(request, ports.site.getConfig().url, options.allowedHosts);
    if (stopping || !sockets.hasCapacity(pendingUpgrades + 1))
      throw new MendgateError(
        'Unavailable',
        'too many WebSocket connections',
        'Close another console tab, or continue without live updates.',
      );
    pendingUpgrades += 1;
    try {
      const connection = ports.ids.next();
      await websocketConnect.run(ports, { connection, ticket });
      if (socket.destroyed) return disconnect(connection);
      socket.once('close', () => disconnect(connection));
      if (stopping)
        throw new MendgateError('Unavailable', 'the server is shutting down', 'Try again after it restarts.');
      webSocketServer.handleUpgrade(request, socket, head, (webSocket) => register(connection, webSocket));
    } finally {
      pendingUpgrades -= 1;
    }
  };

  server.on('upgrade', (request: IncomingMessage, socket: Duplex, head: Buffer) => {
    // Ignore clients that disconnect during the handshake.
    socket.on('error', () => undefined);
    upgrade(request, socket, head).catch((error: unknown) => {
      const failure = toMendgateError(error);
      if (failure.code === 'Internal') onError('WebSocket upgrade', error);
      rejectUpgrade(socket, failure);
    });
  });

  return {
    async close() {
      stopping = true;
      clearInterval(heartbeatTimer);
      sockets.closeAll('the server is shutting down');
      const closed = [...webSocketServer.clients].map(
        (webSocket) => new Promise((resolve) => webSocket.once('close', resolve)),
      );
      const timeout = new Promise((resolve) => setTimeout(resolve, closeTimeoutMs).unref());
      await Promise.race([Promise.all(closed), timeout]);
      for (const webSocket of webSocketServer.clients) webSocket.terminate();
      await Promise.all([...closed, ...pendingDisconnects]);
      await Promise.all(pendingDisconnects);
    },
  };
}

/**
 * Validates the path, Host and Origin of an upgrade request. Origin is optional because only browsers send it.
 *
 * @returns The unverified ticket from the query string.
 */
function validateUpgrade(
  request: IncomingMessage,
  publicUrl: string | undefined,
  allowedHosts: readonly string[],
): string | undefined {
  const url = URL.parse(request.url ?? '', 'http://localhost');
  if (url?.pathname !== '/live')
    throw new MendgateError('NotFound', 'no WebSocket endpoint at this path', 'Connect to /live?ticket=…');
  const { host, origin } = request.headers;
  assertAllowedHost(host, publicUrl, allowedHosts);
  if (origin !== undefined && origin !== getExpectedOrigin(host, publicUrl))
    throw new MendgateError('Forbidden', 'origin not allowed', 'Open the console at the server URL.');
  return url.searchParams.get('ticket') ?? undefined;
}

/** Writes an RFC 9457 error response and closes the socket. */
function rejectUpgrade(socket: Duplex, failure: MendgateError): void {
  const problem = toProblem(failure);
  const body = JSON.stringify(problem);
  socket.once('finish', () => socket.destroy());
  socket.end(
    [
      `HTTP/1.1 ${problem.status} ${failure.code}`,
      'connection: close',
      'content-type: application/problem+json',
      `content-length: ${Buffer.byteLength(body)}`,
      '',
      body,
    ].join('\r\n'),
  );
}
