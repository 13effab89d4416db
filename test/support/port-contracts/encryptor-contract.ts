import * as fc from 'fast-check';
import { describe, expect, test } from 'vitest';
import type { Encryptor } from '../../../src/core/platform/ports/configuration.ts';
import { catchErrorCode } from './fixtures.ts';

const text = fc.string({ unit: 'grapheme' });

/** Reasons to skip tests that an emulator cannot support. */
export interface EncryptorSkipReasons {
  changed?: string;
  otherKey?: string;
}

/** Contract tests for the encryptor port. `open` must use a new key on each call. */
export function encryptorContract(
  name: string,
  open: () => Encryptor | Promise<Encryptor>,
  skip: EncryptorSkipReasons = {},
): void {
  describe(name, () => {
    test('decrypts only with the original context', () =>
      fc.assert(
        fc.property(text, text, text, async (plaintext, context, other) => {
          const encryptor = await open();
          const ciphertext = await encryptor.encrypt(plaintext, context);
          expect(await encryptor.decrypt(ciphertext, context)).toBe(plaintext);
          if (other !== context) expect(await catchErrorCode(encryptor.decrypt(ciphertext, other))).toBe('Forbidden');
        }),
      ));

    test('produces randomized ciphertext that does not contain the plaintext', async () => {
      const encryptor = await open();
      const ciphertext = await Promise.all(
        Array.from({ length: 50 }, () => encryptor.encrypt('token-token-token', 'approval')),
      );
      expect(new Set(ciphertext).size).toBe(50);
      expect(
        ciphertext.filter(
          (value) => value.includes('token') || value.includes(Buffer.from('token').toString('base64url')),
        ),
      ).toEqual([]);
    });

    test.skipIf(skip.changed)(`rejects tampered ciphertext${formatSkipReason(skip.changed)}`, () =>
      fc.assert(
        fc.property(
          fc.nat(),
          fc.string({ unit: 'binary-ascii', minLength: 1, maxLength: 1 }),
          async (offset, replacement) => {
            const encryptor = await open();
            const ciphertext = await encryptor.encrypt('the task token', 'approval');
            const index = offset % ciphertext.length;
            const tampered = ciphertext.slice(0, index) + replacement + ciphertext.slice(index + 1);
            fc.pre(tampered !== ciphertext);
            expect(await catchErrorCode(encryptor.decrypt(tampered, 'approval'))).toBe('Forbidden');
          },
        ),
        { numRuns: 500 },
      ),
    );

    test('throws Forbidden for arbitrary input', () =>
      fc.assert(
        fc.property(
          fc.oneof(
            fc.string(),
            fc.string().map((rest) => `v1.${rest}`),
          ),
          async (junk) => {
            expect(await catchErrorCode((await open()).decrypt(junk, 'approval'))).toBe('Forbidden');
          },
        ),
      ));

    test.skipIf(skip.otherKey)(`rejects ciphertext from another key${formatSkipReason(skip.otherKey)}`, async () => {
      expect(
        await catchErrorCode((await open()).decrypt(await (await open()).encrypt('token', 'approval'), 'approval')),
      ).toBe('Forbidden');
    });
  });
}

const formatSkipReason = (reason: string | undefined): string => (reason === undefined ? '' : `: ${reason}`);
