import { type KeyObject, verify, X509Certificate } from 'node:crypto';
import type { SnsMessage } from '../../../contracts/alerts/sns.ts';

/** The SNS host of a topic and the names that its signing certificate may be issued to. */
export interface SnsEndpoint {
  readonly host: string;
  readonly certificateNames: readonly string[];
}

/**
 * Returns the only host that may be contacted for a topic. It is derived from the allowlisted topic ARN, so a message
 * cannot select another host. The certificate names come from the Amazon SNS SDKs.
 */
export function getSnsEndpoint(topic: string): SnsEndpoint {
  const [, partition = '', , region = ''] = topic.split(':');
  const suffix = partition === 'aws-cn' ? 'amazonaws.com.cn' : 'amazonaws.com';
  const host = `sns.${region}.${suffix}`;
  const regional = [host, `sns-signing.${region}.${suffix}`, `sns-${region}.${suffix}`];
  if (partition === 'aws-us-gov') return { host, certificateNames: [...regional, 'sns-us-gov-west-1.amazonaws.com'] };
  return { host, certificateNames: partition === 'aws' ? ['sns.amazonaws.com', ...regional] : regional };
}

/**
 * Returns the signing certificate URL, or undefined if it does not belong to SNS. The URL is compared as a string to
 * rule out differences between URL parsers.
 */
export function getCertificateUrl({ TopicArn, SigningCertURL }: SnsMessage): string | undefined {
  const prefix = `https://${getSnsEndpoint(TopicArn).host}/SimpleNotificationService-`;
  if (!SigningCertURL.startsWith(prefix)) return undefined;
  return /^[0-9A-Za-z]{32}\.pem$/.test(SigningCertURL.slice(prefix.length)) ? SigningCertURL : undefined;
}

/** Returns the subscription confirmation URL, or undefined if it is not exactly the expected one. */
export function getConfirmationUrl(message: SnsMessage): string | undefined {
  if (message.Type === 'Notification' || !/^[0-9A-Za-z]+$/.test(message.Token)) return undefined;
  const { TopicArn, Token, SubscribeURL } = message;
  const expected = `https://${getSnsEndpoint(TopicArn).host}/?Action=ConfirmSubscription&TopicArn=${TopicArn}&Token=${Token}`;
  return SubscribeURL === expected ? expected : undefined;
}

const maxChainLength = 6;
/** The key size that SNS uses. Shorter RSA keys are insecure. */
const minKeyBits = 2048;

/** Parses a PEM file that starts with the signing certificate. Returns undefined if it is invalid. */
export function parseCertificates(pem: string): readonly X509Certificate[] | undefined {
  const blocks = pem.match(/-----BEGIN CERTIFICATE-----[A-Za-z0-9+/=\s]+-----END CERTIFICATE-----/g) ?? [];
  if (blocks.length === 0 || blocks.length > maxChainLength) return undefined;
  try {
    return blocks.map((block) => new X509Certificate(block));
  } catch {
    return undefined;
  }
}

/**
 * Returns the public key of a valid SNS signing certificate. SNS publishes issuer certificates only over plain HTTP, so
 * trust depends on the TLS connection to the host that served this one.
 *
 * @returns Undefined if the certificate has the wrong subject, is not valid at `now`, is a CA certificate, has a weak
 * or non-RSA key, or comes with an invalid chain.
 */
export function getSigningKey(
  [leaf, ...issuers]: readonly X509Certificate[],
  endpoint: SnsEndpoint,
  now: number,
): KeyObject | undefined {
  if (leaf === undefined || leaf.ca || !isValidAt(leaf, now)) return undefined;
  const exactMatch = { subject: 'default', wildcards: false, partialWildcards: false } as const;
  if (!endpoint.certificateNames.some((name) => leaf.checkHost(name, exactMatch) !== undefined)) return undefined;
  let child = leaf;
  for (const issuer of issuers) {
    if (!issuer.ca || !isValidAt(issuer, now) || !child.checkIssued(issuer) || !child.verify(issuer.publicKey))
      return undefined;
    child = issuer;
  }
  const { publicKey: key } = leaf;
  const bits = key.asymmetricKeyDetails?.modulusLength ?? 0;
  return key.asymmetricKeyType === 'rsa' && bits >= minKeyBits ? key : undefined;
}

const isValidAt = (certificate: X509Certificate, now: number): boolean =>
  certificate.validFromDate.getTime() <= now && now < certificate.validToDate.getTime();

/**
 * Builds the string that SNS signs. It is unambiguous because every field except `Message` is a single line in a known
 * format.
 *
 * @see Amazon SNS Developer Guide, "Verifying the signatures".
 */
export function buildStringToSign(message: SnsMessage): string {
  const { Message, MessageId, Timestamp, TopicArn, Type } = message;
  const pairs: readonly (readonly [string, string])[] =
    message.Type === 'Notification'
      ? [
          ['Message', Message],
          ['MessageId', MessageId],
          ...(typeof message.Subject === 'string' ? [['Subject', message.Subject] as const] : []),
          ['Timestamp', Timestamp],
          ['TopicArn', TopicArn],
          ['Type', Type],
        ]
      : [
          ['Message', Message],
          ['MessageId', MessageId],
          ['SubscribeURL', message.SubscribeURL],
          ['Timestamp', Timestamp],
          ['Token', message.Token],
          ['TopicArn', TopicArn],
          ['Type', Type],
        ];
  return pairs.map(([name, value]) => `${name}\n${value}\n`).join('');
}

/** Whether the message signature is valid for this RSA public key. */
export function isSignedBy(message: SnsMessage, key: KeyObject): boolean {
  const digest = message.SignatureVersion === '1' ? 'sha1' : 'sha256';
  const signature = Buffer.from(message.Signature, 'base64');
  return verify(digest, Buffer.from(buildStringToSign(message)), key, signature);
}
