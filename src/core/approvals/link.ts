import { createHmac, timingSafeEqual } from 'node:crypto';
import type { User } from '../../contracts/auth/user.ts';
import { MendgateError } from '../../contracts/common/errors.ts';
import { type Instant, toInstant, toMillis } from '../../contracts/common/time.ts';
import type { NotificationRecord } from '../../contracts/store/items.ts';
import type { AnyRequest } from '../../shared/remediation/request.ts';
import type { Secrets } from '../platform/ports/configuration.ts';

/** The signed payload of an email link. It lets one approver view one approval request and plan until it expires. */
export interface ApprovalLink {
  tenant: string;
  incident: string;
  approvalRequest: string;
  approver: string;
  /** SHA-256 in hex. */
  planHash: string;
  expiresAt: Instant;
  /** 16 bytes in hex. Consumed by a decision. */
  nonce: string;
}

/**
 * A link is this prefix plus the base64url encoding of: tenant, incident, request and approver (length-prefixed UTF-8),
 * plan hash (32 bytes), expiry (6 bytes, milliseconds), nonce (16 bytes) and HMAC-SHA-256 (32 bytes). About 200
 * characters in total.
 */
const version = '1.';
/** Domain separation prefix, so that the key can safely sign other data. */
const purpose = new TextEncoder().encode('mendgate approval link 1\n');
const macBytes = 32;
const fixedBytes = 32 + 6 + 16;
const minKeyLength = 16;

/** The name of the secret that contains the signing keys. */
export const linkSecretName = 'links';

/**
 * Returns the key that signs new links.
 *
 * @throws MendgateError `Unavailable` if its secret does not exist.
 */
export async function readLinkKey(secrets: Secrets): Promise<string> {
  const [key] = await secrets.read(linkSecretName);
  if (key === undefined)
    throw new MendgateError(
      'Unavailable',
      `secret ${linkSecretName} does not exist`,
      'Create the secret with at least 32 random characters. It is used to sign approval links.',
    );
  return key;
}

const computeMac = (key: string, body: Uint8Array): Uint8Array =>
  createHmac('sha256', key).update(purpose).update(body).digest();

/**
 * Encodes and signs an approval link.
 *
 * @param key - The newest signing key.
 * @throws MendgateError `Unprocessable` if the key is too short, or `Internal` if a field has an invalid length.
 */
export function signApprovalLink(link: ApprovalLink, key: string): string {
  if (key.length < minKeyLength)
    throw new MendgateError(
      'Unprocessable',
      'the link signing key is too short',
      'Set the secret `links` to 32 random characters.',
    );
  const texts = [link.tenant, link.incident, link.approvalRequest, link.approver].map((text) =>
    new TextEncoder().encode(text),
  );
  const fixed = Buffer.concat([
    Buffer.from(link.planHash, 'hex'),
    encodeExpiry(link.expiresAt),
    Buffer.from(link.nonce, 'hex'),
  ]);
  if (fixed.length !== fixedBytes || texts.some((text) => text.length === 0 || text.length > 255))
    throw new MendgateError(
      'Internal',
      'an approval link field has an invalid length',
      'This is a bug in Mendgate. Please report it.',
    );
  const body = Buffer.concat([...texts.flatMap((text) => [Uint8Array.of(text.length), text]), fixed]);
  return version + Buffer.concat([body, computeMac(key, body)]).toString('base64url');
}

/** The result of verifying a link's signature and expiry. */
export type ParsedLink = { is: 'valid'; link: ApprovalLink } | { is: 'expired'; link: ApprovalLink } | { is: 'forged' };

/**
 * Verifies a link's signature, then decodes it. Never throws.
 *
 * @param keys - The active signing keys (two during rotation). All are checked, to avoid a timing leak.
 */
export function parseApprovalLink(text: string, keys: readonly string[], now: Instant): ParsedLink {
  const bytes = text.startsWith(version) ? fromBase64Url(text.slice(version.length)) : undefined;
  if (bytes === undefined || bytes.length <= macBytes) return { is: 'forged' };
  const body = bytes.subarray(0, -macBytes);
  const mac = bytes.subarray(-macBytes);
  let matches = 0;
  for (const key of keys) matches += timingSafeEqual(computeMac(key, body), mac) && key.length >= minKeyLength ? 1 : 0;
  if (matches === 0) return { is: 'forged' };
  const link = decodePayload(body);
  if (link === undefined) return { is: 'forged' };
  return { is: link.expiresAt > now ? 'valid' : 'expired', link };
}

/** Returns undefined if the signed data is not a link payload. */
function decodePayload(body: Uint8Array): ApprovalLink | undefined {
  const texts: string[] = [];
  let offset = 0;
  for (let index = 0; index < 4; index += 1) {
    const end = offset + 1 + (body[offset] ?? 0);
    texts.push(new TextDecoder('utf-8', { ignoreBOM: true }).decode(body.subarray(offset + 1, end)));
    offset = end;
  }
  const [tenant = '', incident = '', approvalRequest = '', approver = ''] = texts;
  const fixed = body.subarray(offset);
  if (fixed.length !== fixedBytes) return undefined;
  const millis = Buffer.from(fixed).readUIntBE(32, 6);
  // The maximum Date value.
  if (millis > 8.64e15) return undefined;
  return {
    tenant,
    incident,
    approvalRequest,
    approver,
    planHash: Buffer.from(fixed.subarray(0, 32)).toString('hex'),
    expiresAt: toInstant(millis),
    nonce: Buffer.from(fixed.subarray(38)).toString('hex'),
  };
}

function encodeExpiry(at: Instant): Uint8Array {
  const bytes = Buffer.alloc(6);
  bytes.writeUIntBE(toMillis(at), 0, bytes.length);
  return bytes;
}

/** Decodes canonical base64url only, so that each link has exactly one valid spelling. */
function fromBase64Url(text: string): Uint8Array | undefined {
  const bytes = Buffer.from(text, 'base64url');
  return bytes.toString('base64url') === text ? bytes : undefined;
}

/**
 * Validates an approval link against the signed-in user and the request. A link grants no additional permissions.
 *
 * @throws MendgateError `Forbidden` if it is forged or for another tenant, user or request; `PreconditionFailed` if it
 * has expired or the plan changed; `Conflict` if it was already used.
 */
export function validateApprovalLink(
  parsed: ParsedLink,
  context: { approvalRequest: AnyRequest; user: User; notification: NotificationRecord | undefined },
): ApprovalLink {
  const { approvalRequest, user, notification } = context;
  if (parsed.is === 'forged') throw invalidLinkError('Forbidden');
  const { link } = parsed;
  if (link.tenant !== user.tenant || link.approver !== user.id)
    throw new MendgateError(
      'Forbidden',
      'this link was sent to another user',
      'Nothing was changed. Use the link in your own email, or sign in and decide without a link.',
    );
  if (link.incident !== approvalRequest.incident || link.approvalRequest !== approvalRequest.id)
    throw new MendgateError(
      'Forbidden',
      'this link is for another plan',
      'Nothing was changed. Open the link again and review its plan.',
    );
  if (link.planHash !== approvalRequest.planHash) throw outdatedLinkError();
  if (parsed.is === 'expired') throw expiredLinkError(link);
  if (notification?.usedAt !== undefined)
    throw new MendgateError(
      'Conflict',
      `this link was used at ${notification.usedAt}`,
      'A link can be used only once. If the request is still pending, sign in and decide without the link.',
      { reason: 'used' },
    );
  return link;
}

/** Creates the error for an invalid link: `Unauthorized` for anonymous callers, `Forbidden` for signed-in users. */
export const invalidLinkError = (code: 'Unauthorized' | 'Forbidden'): MendgateError =>
  new MendgateError(
    code,
    'this link is invalid or incomplete',
    'Open the full link from the email, or sign in to see pending approvals.',
    { reason: 'forged' },
  );

/** Creates the error for a link that is past its expiry time. */
export const expiredLinkError = (link: ApprovalLink): MendgateError =>
  new MendgateError(
    'PreconditionFailed',
    `this link expired at ${link.expiresAt}`,
    'Sign in to see the status of the plan.',
    {
      reason: 'expired',
    },
  );

/** Creates the error for a link whose plan hash no longer matches. */
export const outdatedLinkError = (): MendgateError =>
  new MendgateError(
    'PreconditionFailed',
    'this link is for a plan that has been replaced',
    'Sign in to see the current plan. A new email is sent for each new plan.',
    { reason: 'plan_changed' },
  );
