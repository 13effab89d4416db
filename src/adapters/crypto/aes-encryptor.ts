import { createCipheriv, createDecipheriv, randomBytes } from 'node:crypto';
import { MendgateError } from '../../contracts/common/errors.ts';
import type { Encryptor } from '../../core/ports.ts';

const IV_BYTES = 12;
const TAG_BYTES = 16;
const VERSION = 'v1';

/**
 * Creates an AES-256-GCM encryptor that uses `context` as associated data. Output has the form `v1.<base64url of IV,
 * tag and ciphertext>`. Random 96-bit IVs are safe for 2^32 encryptions per key.
 *
 * @see NIST SP 800-38D.
 */
export function createAesEncryptor(key: Uint8Array): Encryptor {
  if (key.length !== 32)
    throw new MendgateError('Internal', `encryption key has ${key.length} bytes`, 'AES-256 requires 32 bytes.');
  return {
    async encrypt(plaintext, context) {
      const iv = randomBytes(IV_BYTES);
      const cipher = createCipheriv('aes-256-gcm', key, iv).setAAD(Buffer.from(context));
      const ciphertext = Buffer.concat([cipher.update(plaintext, 'utf8'), cipher.final()]);
      return `${VERSION}.${Buffer.concat([iv, cipher.getAuthTag(), ciphertext]).toString('base64url')}`;
    },
    async decrypt(ciphertext, context) {
      const [version, text, ...rest] = ciphertext.split('.');
      const bytes = Buffer.from(text ?? '', 'base64url');
      // Several base64 strings decode to the same bytes. Accept only the canonical one.
      const isCanonical = bytes.toString('base64url') === text;
      if (version !== VERSION || rest.length > 0 || !isCanonical || bytes.length < IV_BYTES + TAG_BYTES)
        throw decryptionError();
      try {
        const tagEnd = IV_BYTES + TAG_BYTES;
        const decipher = createDecipheriv('aes-256-gcm', key, bytes.subarray(0, IV_BYTES), { authTagLength: TAG_BYTES })
          .setAAD(Buffer.from(context))
          .setAuthTag(bytes.subarray(IV_BYTES, tagEnd));
        return Buffer.concat([decipher.update(bytes.subarray(tagEnd)), decipher.final()]).toString('utf8');
      } catch {
        throw decryptionError();
      }
    },
  };
}

/** Deliberately does not reveal which check failed. */
const decryptionError = (): MendgateError =>
  new MendgateError(
    'Forbidden',
    'decryption failed: the ciphertext was modified, or was encrypted with a different key or context',
    'If the data directory was restored, restore its encryption.key too.',
  );
