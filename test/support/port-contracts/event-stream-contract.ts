import * as fc from 'fast-check';
import { describe, expect, test } from 'vitest';
import type { WebSocketGateway } from '../../../src/core/platform/ports/notifications.ts';
import { pollUntil } from '../../../tools/k8s/poll.ts';

/** A connected WebSocket client. */
export interface TestClient {
  /** Connection ID. */
  readonly connection: string;
  /** Text frames, in order of arrival. */
  readonly received: readonly string[];
  isClosed(): boolean;
  disconnect(): Promise<void>;
}
export interface EventStreamFixture {
  stream: WebSocketGateway;
  connect(): Promise<TestClient>;
  close(): Promise<void>;
}

const waitFor = (what: string, reached: () => boolean) =>
  pollUntil(what, async () => reached(), { timeoutMs: 120_000 });

/** Contract tests for the event stream port. */
export function eventStreamContract(name: string, open: () => Promise<EventStreamFixture>): void {
  describe(name, () => {
    const withFixture = async (body: (fixture: EventStreamFixture) => Promise<void>): Promise<void> => {
      const fixture = await open();
      await body(fixture).finally(fixture.close);
    };

    test('delivers frames in order and only to the target connection', () =>
      withFixture(async ({ stream, connect }) => {
        const [ada, bob] = [await connect(), await connect()];
        const frames = Array.from({ length: 20 }, (_, n) => JSON.stringify({ seq: n, subject: '☃ 𝄞 "\\ é' }));
        for (const frame of frames) expect(await stream.push(ada.connection, frame)).toBe('sent');
        expect(await stream.push(bob.connection, 'for bob')).toBe('sent');
        await waitFor('all frames', () => ada.received.length === frames.length && bob.received.length === 1);
        expect(ada.received).toEqual(frames);
        expect(bob.received).toEqual(['for bob']);
      }));

    test('delivers arbitrary JSON unchanged', () =>
      withFixture(async ({ stream, connect }) => {
        const client = await connect();
        const sent: string[] = [];
        await fc.assert(
          fc.property(fc.json({ stringUnit: 'grapheme' }), async (frame) => {
            sent.push(frame);
            expect(await stream.push(client.connection, frame)).toBe('sent');
          }),
          { numRuns: 30 },
        );
        await waitFor('all frames', () => client.received.length === sent.length);
        expect(client.received).toEqual(sent);
      }));

    test('delivers to many connections concurrently', () =>
      withFixture(async ({ stream, connect }) => {
        const clients = await Promise.all(Array.from({ length: 20 }, connect));
        const results = await Promise.all(
          clients.map((client) => stream.push(client.connection, `for ${client.connection}`)),
        );
        expect(new Set(results)).toEqual(new Set(['sent']));
        await waitFor('all frames', () => clients.every((client) => client.received.length === 1));
        expect(clients.map(({ received }) => received)).toEqual(clients.map(({ connection }) => [`for ${connection}`]));
      }));

    test('reports a disconnected client as gone', () =>
      withFixture(async ({ stream, connect }) => {
        const client = await connect();
        await client.disconnect();
        await pollUntil(
          'the connection to close',
          async () => (await stream.push(client.connection, 'too late')) === 'gone',
          {
            timeoutMs: 120_000,
          },
        );
        expect(await stream.push(client.connection, 'too late')).toBe('gone');
        expect(client.received).not.toContain('too late');
      }));

    test('closes a connection idempotently', () =>
      withFixture(async ({ stream, connect }) => {
        const [client, other] = [await connect(), await connect()];
        await stream.close(client.connection);
        await waitFor('the connection to close', client.isClosed);
        expect(await stream.push(client.connection, 'too late')).toBe('gone');
        await stream.close(client.connection);
        expect(await stream.push(other.connection, 'still there')).toBe('sent');
        expect(other.isClosed()).toBe(false);
      }));

    test.each(['missing', 'AAAAAAAAAAAAAAA=', '../@connections/x', ' ', 'é', 'x'.repeat(128)])(
      'reports the unknown connection %j as gone',
      (connection) =>
        withFixture(async ({ stream }) => {
          expect(await stream.push(connection, 'hello')).toBe('gone');
          await stream.close(connection);
        }),
    );
  });
}
