import * as fc from 'fast-check';
import { describe, expect, test } from 'vitest';
import type { Queue } from '../../../src/core/platform/ports/workflows.ts';

export interface QueueFixture {
  queue: Queue;
  /** Receives and acknowledges all visible messages. */
  drain(): Promise<string[]>;
  close(): Promise<void>;
}

/** Contract tests for the queue port, which covers only sending. */
export function queueProducerContract(name: string, open: () => Promise<QueueFixture>): void {
  describe(name, () => {
    const withFixture = async (body: (fixture: QueueFixture) => Promise<void>): Promise<void> => {
      const fixture = await open();
      await body(fixture).finally(fixture.close);
    };

    test('makes a message available once send resolves', () =>
      withFixture(async ({ queue, drain }) => {
        await queue.send('{"a":1}');
        expect(await drain()).toEqual(['{"a":1}']);
        expect(await drain()).toEqual([]);
      }));

    test.each([
      ['control characters', 'a\u0000b\u0001c\u001f'],
      ['a noncharacter', 'a\ufffeb\uffff'],
      ['astral characters', '☃ 𝄞 👩‍🚀'],
      ['line endings', 'a\r\nb\nc\td'],
      ['only whitespace', ' '],
      ['a body in the object reference format', `mendgate-object:${'a'.repeat(64)}`],
      ['the object reference prefix', 'mendgate-object:'],
      ['256 KiB minus one byte', 'x'.repeat(256 * 1024 - 1)],
      ['256 KiB', 'x'.repeat(256 * 1024)],
      ['256 KiB plus one byte', 'x'.repeat(256 * 1024 + 1)],
      ['256 KiB of multibyte characters', 'é'.repeat(128 * 1024 + 1)],
      ['the maximum payload of 1 MiB as base64', Buffer.alloc(1024 * 1024, 7).toString('base64')],
    ])('round-trips %s', (_, body) =>
      withFixture(async ({ queue, drain }) => {
        await queue.send(body);
        const received = await drain();
        expect(received).toHaveLength(1);
        // toEqual would print a megabyte-sized diff.
        expect(received[0] === body).toBe(true);
      }),
    );

    test('round-trips arbitrary JSON', () =>
      withFixture(async ({ queue, drain }) => {
        await fc.assert(
          fc.property(fc.json({ stringUnit: 'grapheme' }), async (body) => {
            await queue.send(body);
            expect(await drain()).toEqual([body]);
          }),
          { numRuns: 40 },
        );
      }));

    test('delivers all concurrent sends', () =>
      withFixture(async ({ queue, drain }) => {
        const bodies = Array.from({ length: 25 }, (_, n) => `n${n}`);
        await Promise.all(bodies.map((body) => queue.send(body)));
        expect((await drain()).toSorted()).toEqual(bodies.toSorted());
      }));
  });
}
