import * as fc from 'fast-check';
import { describe, expect, test } from 'vitest';
import type { ObjectStore } from '../../../src/core/platform/ports/storage.ts';

export function objectStoreContract(
  name: string,
  open: () => Promise<{ objects: ObjectStore; close(): Promise<void> }>,
): void {
  describe(name, () => {
    const withFixture = async (body: (objects: ObjectStore) => Promise<void>): Promise<void> => {
      const { objects, close } = await open();
      await body(objects).finally(close);
    };

    test('the key is the SHA-256 of the bytes (FIPS 180-4, example "abc")', () =>
      withFixture(async (objects) => {
        const abc = 'ba7816bf8f01cfea414140de5dae2223b00361a396177a9cb410ff61f20015ad';
        expect(await objects.put(Buffer.from('abc'))).toBe(abc);
        expect(Buffer.from((await objects.get(abc)) ?? []).toString()).toBe('abc');
      }));

    test('deduplicates identical content', () =>
      withFixture(async (objects) => {
        const key = await objects.put(Buffer.from('twice'));
        expect(await objects.put(Buffer.from('twice'))).toBe(key);
        expect(await objects.put(Buffer.from('other'))).not.toBe(key);
      }));

    test.each(['0'.repeat(64), '', 'no hash', '../../etc/passwd'])('returns undefined for the key %j', (key) =>
      withFixture(async (objects) => expect(await objects.get(key)).toBeUndefined()),
    );

    test('round-trips arbitrary content from 0 bytes to 1 MiB', () =>
      withFixture(async (objects) => {
        const bytes = fc.oneof(fc.uint8Array(), fc.constantFrom(new Uint8Array(), new Uint8Array(1 << 20).fill(7)));
        await fc.assert(
          fc.property(bytes, async (content) => {
            const received = await objects.get(await objects.put(content));
            expect(received && Buffer.compare(received, content)).toBe(0);
          }),
          { numRuns: 50 },
        );
      }));

    test('copies buffers on read and write', () =>
      withFixture(async (objects) => {
        const original = new Uint8Array([1, 2, 3]);
        const key = await objects.put(original);
        original[0] = 9;
        (await objects.get(key))?.fill(8);
        expect([...((await objects.get(key)) ?? [])]).toEqual([1, 2, 3]);
      }));
  });
}
