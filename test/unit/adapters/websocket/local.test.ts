import { describe, expect, test } from 'vitest';
import {
  createSocketRegistry,
  heartbeatSeconds,
  type WebSocketLike,
} from '../../../../src/adapters/websocket/local.ts';
import { addSeconds } from '../../../../src/contracts/common/time.ts';
import { webSocketLimits } from '../../../../src/contracts/incidents/event-stream.ts';

/** Creates a socket that records its calls. */
function createFakeSocket() {
  const calls: string[] = [];
  const state = { calls, bufferedAmount: 0 };
  return Object.assign(state, {
    send: (text: string) => void calls.push(`frame ${text}`),
    ping: () => void calls.push('ping'),
    close: (code: number, reason: string) => void calls.push(`close ${code} ${reason}`),
    terminate: () => void calls.push('terminate'),
  } satisfies Omit<WebSocketLike, 'bufferedAmount'>);
}

function setUp(maxConnections?: number) {
  let now = '2026-03-01T08:00:00.000Z';
  const sockets = createSocketRegistry({
    clock: { now: () => now },
    ...(maxConnections !== undefined && { maxConnections }),
  });
  return {
    sockets,
    advance(seconds: number) {
      now = addSeconds(now, seconds);
    },
    /** Advances time, running heartbeats and calling `respond` between them. */
    runHeartbeats(seconds: number, connection: string, respond: () => void) {
      for (let passed = 0; passed < seconds; passed += heartbeatSeconds) {
        now = addSeconds(now, heartbeatSeconds);
        sockets.heartbeat();
        if (passed + heartbeatSeconds < seconds) respond();
      }
      return connection;
    },
  };
}

describe('a socket', () => {
  test('is terminated after a missed pong', async () => {
    const { sockets } = setUp();
    const socket = createFakeSocket();
    sockets.register('c', socket);
    sockets.heartbeat();
    sockets.heartbeat();
    expect(socket.calls).toEqual(['ping', 'terminate']);
    expect(await sockets.push('c', 'x')).toBe('gone');
  });

  test('is closed after ten idle minutes, even if it responds to pings', async () => {
    const { sockets, runHeartbeats } = setUp();
    const socket = createFakeSocket();
    sockets.register('c', socket);
    runHeartbeats(webSocketLimits.idleSeconds, 'c', () => sockets.recordPong('c'));
    expect(socket.calls.at(-1)).toBe('close 1001 idle timeout: send ping to stay connected');
    expect(await sockets.push('c', 'x')).toBe('gone');
  });

  test('stays open for two hours while it sends or receives messages', async () => {
    const { sockets, runHeartbeats } = setUp();
    const [pinging, receiving] = [createFakeSocket(), createFakeSocket()];
    sockets.register('pinging', pinging);
    sockets.register('receiving', receiving);
    runHeartbeats(webSocketLimits.connectionSeconds, 'both', () => {
      sockets.recordPong('pinging');
      sockets.recordPong('receiving');
      sockets.recordMessage('pinging');
      void sockets.push('receiving', 'x');
    });
    for (const socket of [pinging, receiving]) {
      expect(socket.calls.at(-1)).toBe('close 1001 maximum connection duration reached: reconnect');
      expect(socket.calls.filter((call) => call.startsWith('close'))).toHaveLength(1);
    }
  });

  test('is terminated if its buffer is full, without affecting others', async () => {
    const { sockets } = setUp();
    const [slow, quick] = [createFakeSocket(), createFakeSocket()];
    sockets.register('slow', slow);
    sockets.register('quick', quick);
    slow.bufferedAmount = 64 * 1024;
    expect(await sockets.push('slow', 'x')).toBe('sent');
    slow.bufferedAmount += 1;
    expect(await sockets.push('slow', 'y')).toBe('gone');
    expect(slow.calls).toEqual(['frame x', 'terminate']);
    expect(await sockets.push('quick', 'y')).toBe('sent');
  });

  test('is closed with 1008 on a policy violation', async () => {
    const { sockets } = setUp();
    const socket = createFakeSocket();
    sockets.register('c', socket);
    await sockets.close('c');
    expect(socket.calls).toEqual(['close 1008 policy violation']);
  });

  test('ignores events after it is removed', () => {
    const { sockets } = setUp();
    for (const act of [sockets.recordMessage, sockets.recordPong, sockets.unregister]) act('unknown');
    expect(sockets.hasCapacity(256)).toBe(true);
  });
});

describe('the registry', () => {
  test('limits connections and frees capacity when one closes', async () => {
    const { sockets } = setUp(2);
    sockets.register('a', createFakeSocket());
    expect(sockets.hasCapacity(1)).toBe(true);
    expect(sockets.hasCapacity(2)).toBe(false);
    sockets.register('b', createFakeSocket());
    expect(sockets.hasCapacity(1)).toBe(false);
    sockets.unregister('a');
    expect(sockets.hasCapacity(1)).toBe(true);
  });

  test('closes all connections on shutdown', async () => {
    const { sockets } = setUp();
    const clients = [createFakeSocket(), createFakeSocket()];
    for (const [n, socket] of clients.entries()) sockets.register(String(n), socket);
    sockets.closeAll('server shutting down');
    expect(clients.map(({ calls }) => calls)).toEqual([
      ['close 1001 server shutting down'],
      ['close 1001 server shutting down'],
    ]);
    expect(await sockets.push('0', 'x')).toBe('gone');
  });
});
