import { DecryptCommand, EncryptCommand, type KMSClient } from '@aws-sdk/client-kms';
import { MendgateError } from '../../contracts/common/errors.ts';
import type { Encryptor } from '../../core/platform/ports/configuration.ts';
import { getAwsErrorName, mapAwsError } from '../aws/errors.ts';
import { encryptionContextKey } from '../aws/permissions.ts';

const formatVersion = 'k1';
/** The KMS `Encrypt` limit minus one prefix byte. A task token has at most 2,048 bytes. */
const maxPlaintextBytes = 4095;
const maxCiphertextBytes = 6144;
const decryptionErrors = new Set(['InvalidCiphertextException', 'IncorrectKeyException']);

/**
 * Creates an encryptor backed by a KMS key. `context` becomes the encryption context, so CloudTrail records what was
 * decrypted. Ciphertext has the form `k1.<base64url>`. Encrypting more than 4,095 bytes throws `TooLarge`.
 */
export function createKmsEncryptor({ client, keyId }: { client: KMSClient; keyId: string }): Encryptor {
  const toEncryptionContext = (context: string) => ({ [encryptionContextKey]: `for ${context}` });
  return {
    async encrypt(plaintext, context) {
      const bytes = Buffer.from(plaintext);
      if (bytes.length > maxPlaintextBytes) {
        throw new MendgateError(
          'TooLarge',
          `cannot encrypt ${bytes.length} bytes`,
          `Encrypt at most ${maxPlaintextBytes} bytes.`,
        );
      }
      // KMS rejects empty plaintext, so a prefix byte is always added.
      const prefixed = Buffer.concat([Buffer.from([1]), bytes]);
      try {
        const command = new EncryptCommand({
          KeyId: keyId,
          Plaintext: prefixed,
          EncryptionContext: toEncryptionContext(context),
        });
        const { CiphertextBlob: ciphertext } = await client.send(command);
        return `${formatVersion}.${Buffer.from(ciphertext ?? []).toString('base64url')}`;
      } catch (error) {
        throw mapAwsError(error, `key ${keyId}`);
      }
    },
    async decrypt(ciphertext, context) {
      const [version, text, ...rest] = ciphertext.split('.');
      const bytes = Buffer.from(text ?? '', 'base64url');
      // Several base64 strings decode to the same bytes. Accept only the canonical one.
      const isCanonical = bytes.toString('base64url') === text;
      const hasValidLength = bytes.length > 0 && bytes.length <= maxCiphertextBytes;
      if (version !== formatVersion || rest.length > 0 || !isCanonical || !hasValidLength) throw decryptionError();
      try {
        // `KeyId` makes KMS reject ciphertext from any other key.
        const command = new DecryptCommand({
          KeyId: keyId,
          CiphertextBlob: bytes,
          EncryptionContext: toEncryptionContext(context),
        });
        const { Plaintext: plaintext } = await client.send(command);
        return Buffer.from(plaintext ?? [])
          .subarray(1)
          .toString('utf8');
      } catch (error) {
        if (decryptionErrors.has(getAwsErrorName(error))) throw decryptionError();
        throw mapAwsError(error, `key ${keyId}`);
      }
    },
  };
}

/** Deliberately does not reveal which check failed. */
const decryptionError = (): MendgateError =>
  new MendgateError(
    'Forbidden',
    'decryption failed: the ciphertext was modified, or was encrypted with a different key or context',
    'If the table was restored into another stack, configure that stack with the original key.',
  );
