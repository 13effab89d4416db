import { createHmac, timingSafeEqual } from 'node:crypto';
import type { AlertSource } from '../../contracts/alerts/alert.ts';
import { MendgateError } from '../../contracts/common/errors.ts';
import { type Instant, toMillis } from '../../contracts/common/time.ts';

/** Where a source puts the hexadecimal HMAC-SHA256 of the body. With a timestamp, it signs `<seconds>:<body>`. */
const schemes: Partial<Record<AlertSource, { header: string; prefix?: string; timestampHeader?: string }>> = {
  pagerduty: { header: 'x-pagerduty-signature', prefix: 'v1=' },
  sentry: { header: 'sentry-hook-signature' },
  grafana: { header: 'x-grafana-alerting-signature', timestampHeader: 'x-grafana-alerting-timestamp' },
  generic: { header: 'x-mendgate-signature', timestampHeader: 'x-mendgate-timestamp' },
};
const maxAgeSeconds = 300;

function computeSignature(secret: string, body: Uint8Array, timestamp: string | undefined): string {
  return createHmac('sha256', secret)
    .update(timestamp ? `${timestamp}:` : '')
    .update(body)
    .digest('hex');
}

/** Whether a signed Unix timestamp, in seconds, is within five minutes of one of the times. */
export const isRecentTimestamp = (timestamp: string, times: readonly Instant[]): boolean =>
  times.some((time) => Math.abs(toMillis(time) / 1000 - Number(timestamp)) <= maxAgeSeconds);

/** Returns the headers with which the source would sign a body. */
export function signPayload(
  source: AlertSource,
  body: Uint8Array,
  secret: string,
  now: Instant,
): Record<string, string> {
  const { header, prefix = '', timestampHeader } = schemes[source] ?? {};
  if (header === undefined) return {};
  const seconds = String(Math.floor(toMillis(now) / 1000));
  return {
    [header]: prefix + computeSignature(secret, body, timestampHeader && seconds),
    ...(timestampHeader && { [timestampHeader]: seconds }),
  };
}

/**
 * Whether a request is signed with one of the secrets.
 *
 * @throws MendgateError `Unauthorized` if the signature is valid but has expired.
 */
export function hasValidSignature(
  source: AlertSource,
  { headers, body }: { headers: Readonly<Record<string, string | undefined>>; body: Uint8Array },
  secrets: readonly string[],
  now: Instant,
  hostTime = now,
): boolean {
  const { header, prefix = '', timestampHeader } = schemes[source] ?? {};
  if (header === undefined) return false;
  const timestamp = timestampHeader && headers[timestampHeader];
  if (timestamp !== undefined && !/^\d{1,12}$/.test(timestamp)) return false;
  // PagerDuty sends several signatures while it rotates a secret.
  const received = (headers[header] ?? '').split(',').map((signature) => Buffer.from(signature.trim()));
  const isValid = secrets.filter(Boolean).some((secret) => {
    const expected = Buffer.from(prefix + computeSignature(secret, body, timestamp));
    return received.some((signature) => signature.length === expected.length && timingSafeEqual(signature, expected));
  });
  if (isValid && timestamp && !isRecentTimestamp(timestamp, [now, hostTime]))
    throw new MendgateError(
      'Unauthorized',
      `the signed timestamp is more than ${maxAgeSeconds} seconds from the current time, so the request may be a replay`,
      'Check the clocks of the sender and the server.',
    );
  return isValid;
}
