import { randomBytes } from 'node:crypto';
import { expect, test } from 'vitest';
import { createAesEncryptor } from '../../../src/adapters/secrets/aes-encryptor.ts';
import { MendgateError } from '../../../src/contracts/common/errors.ts';
import { encryptorContract } from '../../support/port-contracts/encryptor-contract.ts';
import { catchErrorCode } from '../../support/port-contracts/fixtures.ts';

encryptorContract('AES-256-GCM', () => createAesEncryptor(randomBytes(32)));

test('rejects a truncated authentication tag', async () => {
  const encryptor = createAesEncryptor(randomBytes(32));
  const ciphertext = Buffer.from((await encryptor.encrypt('', 'approval')).slice(3), 'base64url');
  const truncated = `v1.${ciphertext.subarray(0, 16).toString('base64url')}`;
  expect(await catchErrorCode(encryptor.decrypt(truncated, 'approval'))).toBe('Forbidden');
});

test.each([0, 16, 31, 33])('rejects a key of %i bytes', (bytes) => {
  expect(() => createAesEncryptor(new Uint8Array(bytes))).toThrow(MendgateError);
});
