import { createCipheriv, createDecipheriv, randomBytes } from 'node:crypto';
import { MendgateError } from '../../contracts/common/errors.ts';
import type { Encryptor } from '../../core/platform/ports/configuration.ts';

const ivBytes = 12;
const tagBytes = 16;
const formatVersion = 'v1';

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
      const iv = randomBytes(ivBytes);
      const cipher = createCipheriv('aes-256-gcm', key, iv).setAAD(Buffer.from(context));
      const ciphertext = Buffer.concat([cipher.update(plaintext, 'utf8'), cipher.final()]);
      return `${formatVersion}.${Buffer.concat([iv, cipher.getAuthTag(), ciphertext]).toString('base64url')}`;
    },
    async decrypt(ciphertext, context) {
      const [version, text, ...rest] = ciphertext.split('.');
      const bytes = Buffer.from(text ?? '', 'base64url');
      // Several base64 strings decode to the same bytes. Accept only the canonical one.
      const isCanonical = bytes.toString('base64url') === text;
      if (version !== formatVersion || rest.length > 0 || !isCanonical || bytes.length < ivBytes + tagBytes)
        throw decryptionError();
      try {
        const tagEnd = ivBytes + tagBytes;
        const decipher = createDecipheriv('aes-256-gcm', key, bytes.subarray(0, ivBytes), { authTagLength: tagBytes })
          .setAAD(Buffer.from(context))
          .setAuthTag(bytes.subarray(ivBytes, tagEnd));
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
