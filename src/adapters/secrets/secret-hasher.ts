import { createHmac } from 'node:crypto';
import type { SecretHasher } from '../../core/platform/ports/configuration.ts';

const hmac = (key: Uint8Array | string, text: string): Buffer => createHmac('sha256', key).update(text).digest();

/** Creates an HMAC-SHA-256 hasher. It derives a key of its own, so the given one may have another use. */
export const createSecretHasher = (readKey: () => Promise<Uint8Array | string>): SecretHasher => ({
  async hash(secret, context) {
    const key = hmac(await readKey(), 'secret hashes');
    return `${hmac(key, 'id').toString('hex', 0, 4)}.${hmac(key, JSON.stringify([context, secret])).toString('hex')}`;
  },
});
