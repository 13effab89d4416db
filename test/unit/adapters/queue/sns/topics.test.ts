import * as fc from 'fast-check';
import { describe, expect, test } from 'vitest';
import { createSnsTopics } from '../../../../../src/adapters/queue/sns/topics.ts';
import { SnsMessage } from '../../../../../src/contracts/alerts/sns.ts';
import { MendgateError } from '../../../../../src/contracts/common/errors.ts';
import { addSeconds } from '../../../../../src/contracts/common/time.ts';
import {
  certUrl,
  confirmUrl,
  type FakeSns,
  host,
  pemName,
  startFakeSns,
  subscription,
} from '../../../../support/fakes/fake-sns.ts';
import { type CertificateOptions, createCertificate } from '../../../../support/fakes/sns-certificate.ts';

const now = '2026-03-01T08:01:30.000Z';
const createTopics = (sns: FakeSns, extra: { timeoutMs?: number; now?: () => string } = {}) =>
  createSnsTopics({ clock: { now: extra.now ?? (() => now) }, fetch: sns.fetch, timeoutMs: 120_000, ...extra });
/** Returns the verification result or the error code. */
const verify = async (sns: FakeSns, message: unknown, topics = createTopics(sns)): Promise<string> =>
  topics.verify(SnsMessage.parse(message)).catch((thrown: unknown) => {
    if (thrown instanceof MendgateError) return thrown.code;
    throw thrown;
  });

describe('URL validation', () => {
  const invalidCertificateUrls = {
    'another host': `https://evil.example/${pemName}`,
    'the SNS host as a prefix': `https://${host}.evil.example/${pemName}`,
    'the SNS host as a suffix': `https://evil-${host}/${pemName}`,
    'a subdomain': `https://x.${host}/${pemName}`,
    'a different region than the topic': certUrl.replace('eu-central-1', 'us-east-1'),
    'an S3 bucket': `https://sns.s3.amazonaws.com/${pemName}`,
    'plain HTTP': certUrl.replace('https:', 'http:'),
    'another scheme': certUrl.replace('https:', 'file:'),
    'another port': certUrl.replace(host, `${host}:8443`),
    'an explicit default port': certUrl.replace(host, `${host}:443`),
    'the SNS host as userinfo': `https://${host}@evil.example/${pemName}`,
    'added userinfo': certUrl.replace(host, `evil@${host}`),
    'a backslash': `https://${host}\\@evil.example/${pemName}`,
    'upper case': certUrl.replace('sns', 'SNS'),
    'a trailing dot': certUrl.replace(host, `${host}.`),
    'an ideographic period': certUrl.replace('.amazonaws', '。amazonaws'),
    'a Cyrillic homoglyph': certUrl.replace('amazonaws', 'аmazonaws'),
    'a numeric IP address': `https://2130706433/${pemName}`,
    'another path': `https://${host}/evil/${pemName}`,
    'path traversal': `https://${host}/../${pemName}`,
    'another file': `https://${host}/SimpleNotificationService-0123.pem`,
    'another extension': certUrl.replace('.pem', '.crt'),
    'an open redirect': `https://${host}/?url=https://evil.example/${pemName}`,
    'a query string': `${certUrl}?x=https://evil.example`,
    'a fragment': `${certUrl}#evil`,
    'a leading space': ` ${certUrl}`,
    'a trailing space': `${certUrl} `,
    empty: '',
  };
  test.for(Object.entries(invalidCertificateUrls))('rejects a certificate URL: %s', async ([, SigningCertURL]) => {
    const sns = await startFakeSns();
    expect(await verify(sns, sns.message({ SigningCertURL }))).toBe('address');
    expect(sns.requests).toEqual([]);
  });

  const token = 'ab'.repeat(40);
  const validUrl = confirmUrl(token);
  const invalidConfirmationUrls = {
    'another host': validUrl.replace(host, 'evil.example'),
    'the SNS host as a prefix': validUrl.replace(host, `${host}.evil.example`),
    'plain HTTP': validUrl.replace('https:', 'http:'),
    'another action': validUrl.replace('ConfirmSubscription', 'DeleteTopic'),
    'another topic': confirmUrl(token, 'arn:aws:sns:eu-central-1:999999999999:alarms'),
    'another token': confirmUrl('cd'.repeat(40)),
    'an additional action': `${validUrl}&Action=DeleteTopic`,
    'another path': validUrl.replace('/?', '/evil?'),
    'the SNS host as userinfo': validUrl.replace(host, `${host}@evil.example`),
    'percent-encoding': validUrl.replaceAll(':', '%3A').replace('https%3A', 'https:'),
  };
  test.for(Object.entries(invalidConfirmationUrls))(
    'rejects a signed confirmation URL: %s',
    async ([, SubscribeURL]) => {
      const sns = await startFakeSns();
      expect(await verify(sns, sns.message({ ...subscription(token), SubscribeURL }))).toBe('address');
      expect(sns.requests).toEqual([]);
    },
  );

  test('rejects a confirmation token that would alter the URL', async () => {
    const sns = await startFakeSns();
    for (const unsafeToken of ['a&Action=DeleteTopic', 'a#', 'a b', 'a/../b', 'ä'])
      expect(await verify(sns, sns.message(subscription(unsafeToken))), unsafeToken).toBe('address');
    expect(sns.requests).toEqual([]);
  });
});

describe('signatures', () => {
  test('rejects a different key, message or signature version', async () => {
    const sns = await startFakeSns();
    const forger = createCertificate({ commonName: 'sns.amazonaws.com', names: ['sns.amazonaws.com'] });
    const good = sns.message();
    expect(await verify(sns, sns.signed(good, forger.key))).toBe('signature');
    expect(await verify(sns, { ...good, Message: `${good.Message}.` })).toBe('signature');
    expect(await verify(sns, { ...good, SignatureVersion: '1' })).toBe('signature');
    expect(await verify(sns, { ...sns.message({ SignatureVersion: '1' }), SignatureVersion: '2' })).toBe('signature');
    for (const Signature of ['AAAA', 'A'.repeat(1366), `${String(good.Signature).slice(0, -4)}AAA=`])
      expect(await verify(sns, { ...good, Signature })).toBe('signature');
    expect(await verify(sns, good)).toBe('valid');
  });

  test.for<[string, Record<string, unknown>]>([
    ['unsupported version', { SignatureVersion: '3' }],
    ['numeric version', { SignatureVersion: 2 }],
    ['no version', { SignatureVersion: undefined }],
    ['non-base64 signature', { Signature: '§§§' }],
    ['no signature', { Signature: '' }],
    ['oversized signature', { Signature: 'A'.repeat(5000) }],
    ['array message', { Message: ['a'] }],
    ['object message', { Message: { toString: 'a' } }],
    ['multiline ID', { MessageId: '26858270-545e-4848-82a2-e05566af3dcf\nTimestamp\nx' }],
    ['multiline subject', { Subject: 'a\nTimestamp\nx' }],
    ['invalid timestamp', { Timestamp: 'now' }],
    ['another type', { Type: 'notification' }],
    ['prototype property as type', { Type: 'constructor' }],
    ['multiline topic', { TopicArn: 'arn:aws:sns:eu-central-1:123456789012:alarms\nType\nNotification' }],
    ['hostname as topic region', { TopicArn: 'arn:aws:sns:evil.example/:123456789012:alarms' }],
    ['a topic of another service', { TopicArn: 'arn:aws:sqs:eu-central-1:123456789012:alarms' }],
    ['unsupported partition', { TopicArn: 'arn:aws-iso:sns:us-iso-east-1:123456789012:alarms' }],
  ])('rejects an invalid message: %s', async ([, changed]) => {
    const sns = await startFakeSns();
    expect(SnsMessage.safeParse({ ...sns.message(), ...changed }).success).toBe(false);
  });

  test('adding or removing the subject invalidates the signature', async () => {
    const sns = await startFakeSns();
    const { Subject: _, ...without } = sns.message({ Subject: 'a' });
    expect(await verify(sns, without)).toBe('signature');
    expect(await verify(sns, { ...sns.message(), Subject: '' })).toBe('signature');
  });
});

describe('certificates', () => {
  const authority = createCertificate({ commonName: 'Root CA', authority: true });
  const intermediate = createCertificate({ commonName: 'Intermediate CA', authority: true, issuer: authority });
  const unrelatedAuthority = createCertificate({ commonName: 'Root CA', authority: true });
  const leaf = (overrides: Partial<CertificateOptions> = {}) =>
    createCertificate({ commonName: 'sns.amazonaws.com', names: ['sns.amazonaws.com'], ...overrides });
  const verifyWithChain = async (issued: ReturnType<typeof leaf>, issuers: readonly { pem: string }[] = []) => {
    const sns = await startFakeSns({ ...issued, pem: [issued, ...issuers].map(({ pem }) => pem).join('') });
    return verify(sns, sns.message());
  };

  test.for<[string, () => Promise<string>, string]>([
    ['issued to SNS', () => verifyWithChain(leaf()), 'valid'],
    ['common name only', () => verifyWithChain(leaf({ names: [] })), 'valid'],
    ['regional SNS name', () => verifyWithChain(leaf({ commonName: host, names: [host, `x.${host}`] })), 'valid'],
    [
      'opt-in region name',
      () => verifyWithChain(leaf({ commonName: 'x', names: ['sns-signing.eu-central-1.amazonaws.com'] })),
      'valid',
    ],
    ['valid chain', () => verifyWithChain(leaf({ issuer: intermediate }), [intermediate, authority]), 'valid'],
    [
      'wrong region',
      () => verifyWithChain(leaf({ commonName: 'x', names: ['sns.us-east-1.amazonaws.com'] })),
      'certificate',
    ],
    [
      'wrong subject',
      () => verifyWithChain(leaf({ commonName: 'evil.example', names: ['evil.example'] })),
      'certificate',
    ],
    ['wildcard name', () => verifyWithChain(leaf({ commonName: 'x', names: ['*.amazonaws.com'] })), 'certificate'],
    [
      'SNS common name with a different subject alternative name',
      () => verifyWithChain(leaf({ names: ['evil.example'] })),
      'certificate',
    ],
    ['expired', () => verifyWithChain(leaf({ to: '2026-03-01T08:01:30Z' })), 'certificate'],
    ['not yet valid', () => verifyWithChain(leaf({ from: '2026-03-01T08:01:31Z' })), 'certificate'],
    ['CA certificate', () => verifyWithChain(leaf({ authority: true })), 'certificate'],
    ['weak key', () => verifyWithChain(leaf({ bits: 1024 })), 'certificate'],
    ['wrong issuer', () => verifyWithChain(leaf({ issuer: intermediate }), [unrelatedAuthority]), 'certificate'],
    [
      'wrong issuer with the same name',
      () => verifyWithChain(leaf({ issuer: authority }), [unrelatedAuthority]),
      'certificate',
    ],
    ['issuer is not a CA', () => verifyWithChain(leaf({ issuer: leaf() }), [leaf()]), 'certificate'],
    [
      'expired issuer',
      () => {
        const old = createCertificate({ commonName: 'Old', authority: true, to: '2025-01-01T00:00:00Z' });
        return verifyWithChain(leaf({ issuer: old }), [old]);
      },
      'certificate',
    ],
    ['chain too long', () => verifyWithChain(leaf(), Array(6).fill(authority)), 'certificate'],
  ])('%s', async ([, run, expected]) => {
    expect(await run()).toBe(expected);
  });
});

describe('certificate download', () => {
  const responses: Record<string, [Parameters<FakeSns['serve']>[1], string]> = {
    'a redirect': [
      (_, response) => void response.writeHead(302, { location: `https://evil.example/${pemName}` }).end(),
      'certificate',
    ],
    'HTTP 404': [(_, response) => void response.writeHead(404).end('no'), 'certificate'],
    'HTTP 403': [(_, response) => void response.writeHead(403).end('no'), 'certificate'],
    'an HTML page': [(_, response) => void response.end('<html>'), 'certificate'],
    empty: [(_, response) => void response.end(), 'certificate'],
    'an invalid certificate': [
      (_, response) => void response.end('-----BEGIN CERTIFICATE-----\nAAAA\n-----END CERTIFICATE-----\n'),
      'certificate',
    ],
    'an oversized body': [(_, response) => void response.end('x'.repeat(1024 * 1024)), 'certificate'],
    'an endless body': [
      (_, response) => {
        const writeForever = () => {
          while (!response.destroyed && response.write('x'.repeat(16_384)));
        };
        response.on('drain', writeForever);
        writeForever();
      },
      'certificate',
    ],
    'HTTP 503': [(_, response) => void response.writeHead(503).end(), 'Unavailable'],
    'a truncated body': [
      (_, response) => {
        response.writeHead(200, { 'content-length': '2000' });
        response.write('-----BEGIN');
        response.socket?.destroySoon();
      },
      'Unavailable',
    ],
  };
  test.for(Object.entries(responses))('%s', async ([, [handler, expected]]) => {
    const sns = await startFakeSns();
    const serve: { handler?: typeof handler } = { handler };
    sns.serve(`/${pemName}`, (request, response) =>
      serve.handler === undefined ? void response.end(sns.signer.pem) : serve.handler(request, response),
    );
    const topics = createTopics(sns);
    expect(await verify(sns, sns.message(), topics)).toBe(expected);
    expect(sns.requests).toEqual([certUrl]);
    // The failure is not cached.
    delete serve.handler;
    expect(await verify(sns, sns.message(), topics)).toBe('valid');
  });

  test.for(['', '-----BEGIN'])('a download that stalls after %j times out', async (sent) => {
    const sns = await startFakeSns();
    sns.serve(`/${pemName}`, (_, response) => void (sent === '' || response.write(sent)));
    expect(await verify(sns, sns.message(), createTopics(sns, { timeoutMs: 200 }))).toBe('Unavailable');
  });

  test('fetches a certificate once and validates it for every message', async () => {
    const sns = await startFakeSns();
    let at = now;
    const topics = createTopics(sns, { now: () => at });
    const concurrent = Array.from({ length: 10 }, () => verify(sns, sns.message(), topics));
    expect(new Set(await Promise.all(concurrent))).toEqual(new Set(['valid']));
    expect(await verify(sns, sns.message(subscription()), topics)).toBe('valid');
    expect(sns.requests).toEqual([certUrl]);
    at = '2041-01-01T00:00:00.000Z';
    expect(await verify(sns, sns.message(), topics)).toBe('certificate');
  });

  test('rate-limits unknown certificates without affecting cached ones', async () => {
    const sns = await startFakeSns();
    let at = now;
    const topics = createTopics(sns, { now: () => at });
    expect(await verify(sns, sns.message(), topics)).toBe('valid');
    const withUnknownCertificate = (serial: number) =>
      sns.message({ SigningCertURL: certUrl.replace(/[0-9a-f]{32}/, String(serial).padStart(32, '0')) });
    const result: string[] = [];
    for (let serial = 0; serial < 100; serial++) result.push(await verify(sns, withUnknownCertificate(serial), topics));
    expect(result.filter((it) => it === 'certificate')).toHaveLength(19);
    expect(result.filter((it) => it === 'Throttled')).toHaveLength(81);
    expect(sns.requests).toHaveLength(20);
    expect(await verify(sns, sns.message(), topics)).toBe('valid');
    at = addSeconds(now, 61);
    expect(await verify(sns, withUnknownCertificate(1000), topics)).toBe('certificate');
  });
});

test('throws only documented errors for any message', { tags: ['slow'] }, async () => {
  const sns = await startFakeSns();
  const topics = createTopics(sns);
  const base = sns.message();
  await fc.assert(
    fc.property(
      fc.constantFrom(...Object.keys(base), 'Subject', 'Token', 'SubscribeURL'),
      fc.oneof(fc.string({ unit: 'binary' }), fc.webUrl(), fc.base64String(), fc.anything()),
      async (field, value) => {
        const parsed = SnsMessage.safeParse({ ...base, [field]: value });
        if (!parsed.success) return;
        const result = await verify(sns, parsed.data, topics);
        const same = JSON.stringify(parsed.data) === JSON.stringify(SnsMessage.parse(base));
        if (result === 'valid') expect(same || field === 'Subject').toBe(true);
        expect(['valid', 'address', 'certificate', 'signature', 'Throttled', 'Unavailable']).toContain(result);
      },
    ),
    { numRuns: 500 },
  );
});
