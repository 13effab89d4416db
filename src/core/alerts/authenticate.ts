import { hash, timingSafeEqual } from 'node:crypto';
import { SnsMessage } from '../../contracts/alerts/sns.ts';
import type { Webhook } from '../../contracts/alerts/webhook.ts';
import { toMillis } from '../../contracts/common/time.ts';
import { parseUntrustedJson } from '../platform/common/parse-json.ts';
import type { Ports } from '../platform/ports/ports.ts';
import { hasValidSignature } from './signatures.ts';

/**
 * Whether a request contains the webhook's secret or is signed with it.
 *
 * @throws MendgateError `Unauthorized` for an expired signature.
 */
export async function verifyWebhookSecret(
  ports: Pick<Ports, 'secrets' | 'secretHasher' | 'clock'>,
  webhook: Webhook,
  request: { headers: Record<string, string | undefined>; query: Record<string, string>; body: Uint8Array },
): Promise<boolean> {
  const { clock } = ports;
  const validSecrets = await readValidSecrets(ports, webhook);
  return webhook.auth.kind === 'signature'
    ? hasValidSignature(webhook.source, request, validSecrets, clock.now(), clock.readHostTime?.())
    : isWebhookAuthenticated(webhook, request.headers, validSecrets, request.query);
}

async function readValidSecrets(
  { secrets, secretHasher }: Pick<Ports, 'secrets' | 'secretHasher'>,
  { secret: name, secretHashes }: Webhook,
): Promise<string[]> {
  const stored = await secrets.read(name);
  if (secretHashes === undefined) return stored;
  const keyIds = secretHashes.flatMap((text) => /^\w+\./.exec(text)?.[0] ?? []);
  const keyed = keyIds.length === 0 ? [] : await Promise.all(stored.map((secret) => secretHasher.hash(secret, name)));
  // A table that was restored into a new stack has hashes under another key. Its current secret must keep working.
  if (keyIds.length > 0 && !keyIds.some((id) => keyed[0]?.startsWith(id))) return stored.slice(0, 1);
  return stored.filter((secret, index) =>
    secretHashes.some((text) => text === keyed[index] || text === hash('sha256', secret)),
  );
}

/**
 * Whether a request contains one of the webhook's valid secrets. To resist timing attacks, it compares fixed-length
 * digests in constant time and always checks every secret.
 *
 * @param headers - Request headers with lowercase names.
 */
export function isWebhookAuthenticated(
  webhook: Webhook,
  headers: Record<string, string | undefined>,
  validSecrets: readonly string[],
  query: Readonly<Record<string, string>> = {},
): boolean {
  // A missing credential goes through the same comparison and never matches.
  const digest = hash('sha256', extractCredential(webhook, headers, query.token) ?? new Uint8Array(), 'buffer');
  let matches = 0;
  for (const secret of validSecrets) {
    const expected = webhook.auth.kind === 'basic' ? `${webhook.auth.user}:${secret}` : secret;
    const isMatch = timingSafeEqual(digest, hash('sha256', expected, 'buffer'));
    // An empty secret is a configuration error and never authenticates.
    matches += isMatch && secret !== '' ? 1 : 0;
  }
  return matches > 0;
}

/** Returns the credential, or undefined if the header is missing or malformed. */
function extractCredential(
  webhook: Webhook,
  headers: Record<string, string | undefined>,
  queryToken = '',
): Uint8Array | undefined {
  const getHeader = (name: string) => (Object.hasOwn(headers, name) ? headers[name] : undefined);
  const { auth } = webhook;
  switch (auth.kind) {
    case 'header': {
      const value = getHeader(auth.header.toLowerCase());
      return value === undefined || value === '' ? undefined : new TextEncoder().encode(value);
    }
    case 'bearer': {
      const token = /^bearer +(\S.*)$/i.exec(getHeader('authorization') ?? '')?.[1];
      return token === undefined ? undefined : new TextEncoder().encode(token);
    }
    case 'query':
      return new TextEncoder().encode(queryToken);
    // These requests do not contain the secret.
    case 'signature':
    case 'sns':
      return undefined;
    case 'basic': {
      const pair = /^basic +(\S+)$/i.exec(getHeader('authorization') ?? '')?.[1];
      return pair === undefined ? undefined : fromBase64(pair);
    }
  }
}

function fromBase64(text: string): Uint8Array | undefined {
  try {
    // atob rejects invalid characters; Buffer's base64 decoder would skip them.
    return Buffer.from(atob(text), 'latin1');
  } catch {
    return undefined;
  }
}

/** SNS stops retrying after an hour, so an older message is a replay. */
const maxSnsMessageAgeMs = 3600_000;
const maxClockSkewMs = 300_000;
/** The sender is not authenticated yet. The envelope is flat, and holds the message as one escaped string. */
const snsLimits = { bytes: 2 * 1024 * 1024, depth: 8, nodes: 1000 };

/**
 * Parses an SNS message and checks its topic, type header and age, but not its signature. These checks run first so
 * that arbitrary requests cannot trigger certificate downloads.
 *
 * @returns Undefined if any check fails.
 */
export function parseSnsMessage(
  request: { headers: Readonly<Record<string, string | undefined>>; body: Uint8Array },
  topics: readonly string[],
  now: string,
): SnsMessage | undefined {
  let payload: unknown;
  try {
    payload = parseUntrustedJson(request.body, snsLimits);
  } catch {
    return undefined;
  }
  const parsed = SnsMessage.safeParse(payload);
  if (!parsed.success) return undefined;
  const message = parsed.data;
  if (!topics.includes(message.TopicArn)) return undefined;
  if (request.headers['x-amz-sns-message-type'] !== message.Type) return undefined;
  const age = toMillis(now) - Date.parse(message.Timestamp);
  return age <= maxSnsMessageAgeMs && age >= -maxClockSkewMs ? message : undefined;
}
