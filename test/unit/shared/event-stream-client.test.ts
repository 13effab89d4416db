import * as fc from 'fast-check';
import { describe, expect, test } from 'vitest';
import { parseStreamEvent, type StreamEvent } from '../../../src/contracts/incidents/event-stream.ts';
import { type ConnectionState, connectEventStream } from '../../../src/shared/incidents/event-stream-client.ts';

const frame: StreamEvent = {
  tenant: 'default',
  event: 'decision_made',
  incident: '01KTEST',
  seq: 12,
  subject: 'approval',
  at: '2026-03-01T08:00:00.000Z',
};

class FakeSocket {
  readyState = 0;
  readonly sent: string[] = [];
  onopen?: () => void;
  onmessage?: (event: { data: unknown }) => void;
  onclose?: () => void;
  readonly address: string;
  constructor(address: string) {
    this.address = address;
  }
  open(): void {
    this.readyState = 1;
    this.onopen?.();
  }
  receive(data: unknown): void {
    this.onmessage?.({ data });
  }
  send(text: string): void {
    this.sent.push(text);
  }
  close(): void {
    if (this.readyState === 3) return;
    this.readyState = 3;
    this.onclose?.();
  }
}

/** Creates an event stream with fake sockets and a manual clock. */
function createHarness(overrides: { tickets?: () => Promise<string | undefined> } = {}) {
  let now = 0;
  let timers: { at: number; run: () => void }[] = [];
  const sockets: FakeSocket[] = [];
  const states: ConnectionState[] = [];
  const frames: StreamEvent[] = [];
  let tickets = 0;
  const stream = connectEventStream(
    {
      getUrl: overrides.tickets ?? (async () => `ws://localhost/live?ticket=${++tickets}`),
      open: (address) => {
        const socket = new FakeSocket(address);
        sockets.push(socket);
        return socket as unknown as WebSocket;
      },
      schedule: (run, ms) => {
        const timer = { at: now + ms, run };
        timers.push(timer);
        return () => {
          timers = timers.filter((item) => item !== timer);
        };
      },
      getJitter: () => 1,
    },
    {
      onStateChange: (state) => void states.push(state),
      onFrame: (received) => void frames.push(received),
    },
  );
  const settle = async () => {
    for (let turn = 0; turn < 5; turn++) await Promise.resolve();
  };
  return {
    stream,
    sockets,
    states,
    frames,
    pendingTimers: () => timers.length,
    settle,
    last: () => sockets.at(-1) as FakeSocket,
    async advance(ms: number) {
      const until = now + ms;
      for (;;) {
        const [next] = timers.filter(({ at }) => at <= until).toSorted((a, b) => a.at - b.at);
        if (next === undefined) break;
        timers = timers.filter((item) => item !== next);
        now = next.at;
        next.run();
        await settle();
      }
      now = until;
    },
  };
}

describe('connectEventStream', () => {
  test('uses a new ticket for each connection', async () => {
    const harness = createHarness();
    await harness.settle();
    harness.last().open();
    expect(harness.states).toEqual(['connecting', 'live']);
    harness.last().close();
    await harness.advance(1000);
    harness.last().open();
    expect(harness.sockets.map(({ address }) => address)).toEqual([
      'ws://localhost/live?ticket=1',
      'ws://localhost/live?ticket=2',
    ]);
    expect(harness.states).toEqual(['connecting', 'live', 'closed', 'live']);
  });

  test('retries indefinitely with capped exponential backoff', async () => {
    const harness = createHarness();
    await harness.settle();
    const attempts: number[] = [];
    for (const ms of [1000, 2000, 4000, 8000, 16_000, 30_000, 30_000]) {
      harness.last().close();
      const before = harness.sockets.length;
      await harness.advance(ms - 1);
      expect(harness.sockets.length).toBe(before);
      await harness.advance(1);
      attempts.push(harness.sockets.length);
    }
    expect(attempts).toEqual([2, 3, 4, 5, 6, 7, 8]);
    expect(new Set(harness.states.slice(1))).toEqual(new Set(['closed']));
  });

  test('retries when the ticket request fails', async () => {
    let fail = true;
    const harness = createHarness({
      tickets: async () => (fail ? Promise.reject(new Error('404')) : 'ws://localhost/live?ticket=x'),
    });
    await harness.settle();
    expect(harness.states).toEqual(['connecting', 'closed']);
    fail = false;
    await harness.advance(1000);
    harness.last().open();
    expect(harness.states.at(-1)).toBe('live');
  });

  test('stops when there is no URL to connect to', async () => {
    const harness = createHarness({ tickets: async () => undefined });
    await harness.settle();
    expect([harness.sockets.length, harness.pendingTimers()]).toEqual([0, 0]);
  });

  test('sends pings and replaces an unresponsive socket, even if it never closes', async () => {
    const harness = createHarness();
    await harness.settle();
    harness.last().open();
    await harness.advance(30_000);
    expect(harness.last().sent).toEqual(['ping']);
    harness.last().receive('pong');
    await harness.advance(70_000);
    expect(harness.last().readyState).toBe(1);
    harness.last().close = () => undefined;
    await harness.advance(5_001);
    expect(harness.states.at(-1)).toBe('closed');
    await harness.advance(1000);
    expect(harness.sockets).toHaveLength(2);
  });

  test('clears its timers and does not reconnect after close()', async () => {
    const harness = createHarness();
    await harness.settle();
    harness.last().open();
    harness.stream.close();
    await harness.advance(120_000);
    expect(harness.sockets).toHaveLength(1);
    expect(harness.pendingTimers()).toBe(0);
  });

  test('forwards valid frames and ignores other messages', async () => {
    const harness = createHarness();
    await harness.settle();
    harness.last().open();
    for (const data of ['pong', '{"event":"connected"}', JSON.stringify(frame), '{', new ArrayBuffer(4)])
      harness.last().receive(data);
    expect(harness.frames).toEqual([frame]);
  });
});

test('the frame parser never throws and rejects oversized frames', async () => {
  await fc.assert(fc.property(fc.oneof(fc.string(), fc.json(), fc.anything()), (data) => void parseStreamEvent(data)));
  expect(parseStreamEvent(JSON.stringify({ ...frame, subject: 'x'.repeat(5000) }))).toBeUndefined();
});
