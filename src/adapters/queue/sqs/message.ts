import { MendgateError } from '../../../contracts/common/errors.ts';
import { parseTrustedJson } from '../../../contracts/common/json.ts';
import type { ObjectStore } from '../../../core/platform/ports/storage.ts';

/** Below the SQS limit of 1 MiB, so that messages in the dead-letter queue stay easy to inspect. */
const maxInlineBytes = 256 * 1024;
/** JSON never starts with this prefix. A body that does is sent by reference to avoid ambiguity. */
const referencePrefix = 'mendgate-object:';
const reference = /^mendgate-object:([0-9a-f]{64})$/;
/**
 * The characters that `SendMessage` allows, minus those above U+FFFF, which some emulators reject. Bodies are mostly
 * base64 and IDs, so this rarely matters.
 */
const allowedCharacters = /^[\t\n\r\u0020-\ud7ff\ue000-\ufffd]+$/;

/** Returns the body itself if SQS accepts it. Otherwise stores it as an object and returns a reference. */
export async function encodeSqsMessage(body: string, objects: Pick<ObjectStore, 'put'>): Promise<string> {
  if (!body.startsWith(referencePrefix) && allowedCharacters.test(body) && Buffer.byteLength(body) <= maxInlineBytes)
    return body;
  // JSON encoding preserves lone surrogates, which UTF-8 cannot represent.
  return `${referencePrefix}${await objects.put(Buffer.from(JSON.stringify(body)), 'messages')}`;
}

/**
 * Returns the original body of a message.
 *
 * @throws MendgateError `Unprocessable` if the referenced object no longer exists.
 */
export async function decodeSqsMessage(message: string, objects: Pick<ObjectStore, 'get'>): Promise<string> {
  const sha256 = reference.exec(message)?.[1];
  if (sha256 === undefined) return message;
  const bytes = await objects.get(sha256, 'messages');
  if (bytes === undefined) {
    const hint = 'The object was deleted before the message was processed. Resend the alert from its source.';
    throw new MendgateError('Unprocessable', `a message refers to object ${sha256}, which no longer exists`, hint);
  }
  const body: unknown = parseTrustedJson(Buffer.from(bytes).toString());
  if (typeof body === 'string') return body;
  throw new MendgateError(
    'InvalidInput',
    `object ${sha256} is not a message body`,
    'Check that only Mendgate sends messages to this queue.',
  );
}
