import * as fc from 'fast-check';
import { describe, expect, test } from 'vitest';
import type { Secrets, SecretWriter } from '../../../src/core/platform/ports/configuration.ts';
import { catchErrorCode } from './fixtures.ts';

/** A secret reader and writer for the same backend. */
export interface SecretsFixture {
  secrets: Secrets;
  put: SecretWriter['put'];
  remove: SecretWriter['remove'];
  close(): Promise<void>;
}

export function secretsContract(name: string, open: () => Promise<SecretsFixture>): void {
  describe(name, () => {
    const withFixture = async (body: (fixture: SecretsFixture) => Promise<void>): Promise<void> => {
      const fixture = await open();
      await body(fixture).finally(fixture.close);
    };

    test('an unknown name has no values', () =>
      withFixture(async ({ secrets }) => expect(await secrets.read('missing')).toEqual([])));

    test('returns the current and previous values, newest first', () =>
      withFixture(async ({ secrets, put }) => {
        await put('webhook.a', 'one');
        expect(await secrets.read('webhook.a')).toEqual(['one']);
        await put('webhook.a', 'two');
        expect(await secrets.read('webhook.a')).toEqual(['two', 'one']);
        await put('webhook.a', 'three');
        expect(await secrets.read('webhook.a')).toEqual(['three', 'two']);
        expect(await secrets.read('webhook')).toEqual([]);
      }));

    test('removes all values, and ignores an unknown name', () =>
      withFixture(async ({ secrets, put, remove }) => {
        for (const value of ['one', 'two']) await put('webhook.c', value);
        for (const name of ['webhook.c', 'missing']) await remove(name);
        expect(await secrets.read('webhook.c')).toEqual([]);
      }));

    test('rejects invalid names and empty values', () =>
      withFixture(async ({ secrets, put }) => {
        for (const name of ['', '..', 'a/b', 'a..b', 'a.previous', 'é', 'x'.repeat(129)])
          expect(await catchErrorCode(put(name, 'value')), name).toBe('InvalidInput');
        expect(await catchErrorCode(put('webhook.a', ''))).toBe('InvalidInput');
        expect(await secrets.read('webhook.a')).toEqual([]);
      }));

    test('keeps both values when a secret is created concurrently', () =>
      withFixture(async ({ secrets, put }) => {
        await Promise.all([put('webhook.b', 'one'), put('webhook.b', 'two')]);
        expect((await secrets.read('webhook.b')).toSorted()).toEqual(['one', 'two']);
      }));

    test('round-trips arbitrary values', () =>
      withFixture(async ({ secrets, put }) => {
        await fc.assert(
          fc.property(fc.string({ unit: 'grapheme', minLength: 1 }), async (value) => {
            await put('any', value);
            expect((await secrets.read('any'))[0]).toBe(value);
          }),
          { numRuns: 30 },
        );
      }));
  });
}
