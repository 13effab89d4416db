import { toMendgateError } from '../../contracts/common/errors.ts';
import { parseStreamEvent, type StreamEvent, webSocketLimits } from '../../contracts/incidents/event-stream.ts';
import type { ApiClient } from './api-client.ts';

/** A reconnecting WebSocket subscription to server events. */
export interface EventStream {
  /** Whether the socket is connected. Callers must poll while it is not. */
  isOpen(): boolean;
  close(): void;
}
/** Callbacks for an event stream. */
export interface EventStreamListener {
  onFrame(frame: StreamEvent): void;
  /** Called on connect and disconnect, when events may have been missed. */
  onConnectionChange(): void;
}

/** Keeps idle connections open through proxies. A socket that has not replied by the next ping is closed. */
const pingIntervalMs = 60_000;
const initialBackoffMs = 500;
const maxBackoffMs = 60_000;

/**
 * Opens the event stream and reconnects with exponential backoff, using a new ticket each time. Stays closed if the
 * server has no event stream or denies access.
 */
export function openEventStream(client: ApiClient, listener: EventStreamListener): EventStream {
  let socket: WebSocket | undefined;
  let reconnectTimer: NodeJS.Timeout | undefined;
  let backoffMs = initialBackoffMs;
  let closed = false;
  let awaitingPong = false;
  const isOpen = (): boolean => socket?.readyState === WebSocket.OPEN;
  const pingTimer = setInterval(() => {
    if (socket === undefined || !isOpen()) return;
    if (awaitingPong) return handleClose(socket);
    awaitingPong = true;
    socket.send(webSocketLimits.ping);
  }, pingIntervalMs);

  const scheduleReconnect = (): void => {
    if (closed) return;
    reconnectTimer = setTimeout(() => void open(), backoffMs);
    backoffMs = Math.min(maxBackoffMs, backoffMs * 2);
  };
  const open = async (): Promise<void> => {
    try {
      const body = await client.call('create-websocket-ticket');
      if (!closed) socket = connect(body.ticket);
    } catch (error) {
      const { code } = toMendgateError(error);
      if (code !== 'NotFound' && code !== 'Forbidden' && code !== 'Unauthorized') scheduleReconnect();
    }
  };
  const connect = (ticket: string): WebSocket => {
    const connection = new WebSocket(
      `${client.address.replace(/^http/, 'ws')}/live?ticket=${encodeURIComponent(ticket)}`,
    );
    connection.addEventListener('open', () => {
      backoffMs = initialBackoffMs;
      awaitingPong = false;
      listener.onConnectionChange();
    });
    connection.addEventListener('message', ({ data }) => {
      awaitingPong = false;
      const frame = parseStreamEvent(data);
      if (frame !== undefined) listener.onFrame(frame);
    });
    // No error listener is needed because a close event always follows.
    connection.addEventListener('close', () => handleClose(connection));
    return connection;
  };
  /** Runs once per socket. A timed-out socket may emit its close event late or never. */
  const handleClose = (connection: WebSocket): void => {
    if (connection !== socket) return;
    socket = undefined;
    connection.close();
    listener.onConnectionChange();
    scheduleReconnect();
  };
  void open();

  return {
    isOpen,
    close() {
      closed = true;
      clearInterval(pingTimer);
      clearTimeout(reconnectTimer);
      socket?.close();
    },
  };
}
