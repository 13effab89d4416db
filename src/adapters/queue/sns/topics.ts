import type { X509Certificate } from 'node:crypto';
import { LRUCache } from 'lru-cache';
import { MendgateError } from '../../../contracts/common/errors.ts';
import { toMillis } from '../../../contracts/common/time.ts';
import type { SnsVerifier } from '../../../core/platform/ports/aws.ts';
import type { Clock } from '../../../core/platform/ports/time.ts';
import { fetchText } from '../../shared/http.ts';
import {
  getCertificateUrl,
  getConfirmationUrl,
  getSigningKey,
  getSnsEndpoint,
  isSignedBy,
  parseCertificates,
} from './verification.ts';

const maxResponseBytes = 64 * 1024;
const cacheSize = 32;
/** Rate limit for uncached certificates. SNS rotates its certificate about once a year. */
const maxFetchesPerMinute = 20;

/**
 * Verifies SNS messages and confirms subscriptions. `timeoutMs` applies to each request; SNS waits 15 seconds for the
 * webhook response.
 *
 * `sns-payload-validator` is not used because it does not limit downloads or check the certificate, field types, topic
 * or timestamp.
 */
export function createSnsTopics(options: {
  clock: Clock;
  fetch?: typeof globalThis.fetch;
  timeoutMs?: number;
}): SnsVerifier {
  const { clock, fetch = globalThis.fetch, timeoutMs = 5_000 } = options;
  const get = (url: string) => fetchText(fetch, url, { maxBytes: maxResponseBytes, timeoutMs });
  const cache = new LRUCache<string, Promise<readonly X509Certificate[] | undefined>>({ max: cacheSize });
  let fetchTimes: number[] = [];

  const fetchCertificates = async (url: string): Promise<readonly X509Certificate[] | undefined> => {
    const now = toMillis(clock.now());
    fetchTimes = fetchTimes.filter((at) => at > now - 60_000);
    if (fetchTimes.length >= maxFetchesPerMinute)
      throw new MendgateError('Throttled', 'too many SNS certificate requests', 'Resend the message in a minute.');
    fetchTimes.push(now);
    const { status, text } = await get(url);
    if (status >= 500) throw new MendgateError('Unavailable', `SNS returned HTTP ${status}`, 'Resend the message.');
    return status === 200 && text !== undefined ? parseCertificates(text) : undefined;
  };
  /** Concurrent messages share one request. Failures are not cached. */
  const getCertificates = async (url: string): Promise<readonly X509Certificate[] | undefined> => {
    const pending = cache.get(url) ?? fetchCertificates(url);
    cache.set(url, pending);
    const chain = await pending.catch((error: unknown) => {
      cache.delete(url);
      throw error;
    });
    if (chain === undefined) cache.delete(url);
    return chain;
  };

  return {
    async verify(message) {
      const url = getCertificateUrl(message);
      if (url === undefined) return 'address';
      if (message.Type !== 'Notification' && getConfirmationUrl(message) === undefined) return 'address';
      const chain = await getCertificates(url);
      const key = chain && getSigningKey(chain, getSnsEndpoint(message.TopicArn), toMillis(clock.now()));
      if (key === undefined) return 'certificate';
      return isSignedBy(message, key) ? 'valid' : 'signature';
    },
    async confirm(message) {
      const url = getConfirmationUrl(message);
      if (url === undefined)
        throw new MendgateError('Internal', 'cannot confirm an unverified subscription', 'This is a bug in Mendgate.');
      const { status } = await get(url);
      if (status === 200) return;
      const code = status >= 500 || status === 429 ? 'Unavailable' : 'Unprocessable';
      throw new MendgateError(
        code,
        `SNS returned HTTP ${status} for the subscription confirmation`,
        'Request the confirmation again in SNS.',
      );
    },
  };
}
