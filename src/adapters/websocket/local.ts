import { type Instant, secondsBetween } from '../../contracts/common/time.ts';
import { webSocketLimits } from '../../contracts/incidents/event-stream.ts';
import type { WebSocketGateway } from '../../core/platform/ports/notifications.ts';
import type { Clock } from '../../core/platform/ports/time.ts';

/** The subset of the `ws` WebSocket interface that this adapter uses. */
export interface WebSocketLike {
  send(text: string): void;
  ping(): void;
  /** Starts the closing handshake, which `terminate` skips. */
  close(code: number, reason: string): void;
  terminate(): void;
  /** Bytes queued for sending. Grows when the client is not reading. */
  readonly bufferedAmount: number;
}

/** Tracks open WebSocket connections in local mode. The HTTP server reports socket events to it. */
export interface SocketRegistry extends WebSocketGateway {
  /** Whether `count` more connections can be opened. */
  hasCapacity(count: number): boolean;
  register(connection: string, socket: WebSocketLike): void;
  /** Resets the idle timeout. */
  recordMessage(connection: string): void;
  recordPong(connection: string): void;
  /** Removes a connection whose socket has closed. */
  unregister(connection: string): void;
  /** Closes unresponsive, idle and expired connections and pings the rest. */
  heartbeat(): void;
  closeAll(reason: string): void;
}

/** Interval at which `heartbeat` must be called. */
export const heartbeatSeconds = 30;
/** About 250 frames. A client that falls further behind is disconnected and must resynchronize. */
const maxBufferedBytes = 64 * 1024;
/** Close codes from RFC 6455, section 7.4.1. */
const goingAway = 1001;
const policyViolation = 1008;

interface SocketEntry {
  socket: WebSocketLike;
  openedAt: Instant;
  lastMessageAt: Instant;
  awaitingPong: boolean;
}

/** Creates an in-memory registry of WebSocket connections. */
export function createSocketRegistry({
  clock,
  maxConnections = 256,
}: {
  clock: Clock;
  maxConnections?: number;
}): SocketRegistry {
  const entries = new Map<string, SocketEntry>();
  const disconnect = (connection: string, close: (socket: WebSocketLike) => void): void => {
    const entry = entries.get(connection);
    // Remove it first, so that no frames are sent to a closing socket.
    if (entries.delete(connection) && entry !== undefined) close(entry.socket);
  };
  return {
    hasCapacity: (count) => entries.size + count <= maxConnections,
    register(connection, socket) {
      const now = clock.now();
      entries.set(connection, { socket, openedAt: now, lastMessageAt: now, awaitingPong: false });
    },
    recordMessage(connection) {
      const entry = entries.get(connection);
      if (entry !== undefined) entry.lastMessageAt = clock.now();
    },
    recordPong(connection) {
      const entry = entries.get(connection);
      if (entry !== undefined) entry.awaitingPong = false;
    },
    unregister: (connection) => void entries.delete(connection),
    async push(connection, frame) {
      const entry = entries.get(connection);
      if (entry === undefined) return 'gone';
      if (entry.socket.bufferedAmount > maxBufferedBytes) {
        // A close frame would be queued behind the backlog.
        disconnect(connection, (socket) => socket.terminate());
        return 'gone';
      }
      entry.socket.send(frame);
      entry.lastMessageAt = clock.now();
      return 'sent';
    },
    close: async (connection) => disconnect(connection, (socket) => socket.close(policyViolation, 'policy violation')),
    heartbeat() {
      const now = clock.now();
      for (const [connection, entry] of [...entries]) {
        if (secondsBetween(entry.openedAt, now) >= webSocketLimits.connectionSeconds)
          disconnect(connection, (socket) => socket.close(goingAway, 'maximum connection duration reached: reconnect'));
        else if (secondsBetween(entry.lastMessageAt, now) >= webSocketLimits.idleSeconds)
          disconnect(connection, (socket) => socket.close(goingAway, 'idle timeout: send ping to stay connected'));
        else if (entry.awaitingPong) disconnect(connection, (socket) => socket.terminate());
        else {
          entry.awaitingPong = true;
          entry.socket.ping();
        }
      }
    },
    closeAll(reason) {
      for (const connection of [...entries.keys()]) disconnect(connection, (socket) => socket.close(goingAway, reason));
    },
  };
}
