import * as fc from 'fast-check';
import { describe, expect, test } from 'vitest';
import { SnsMessage } from '../../../../src/contracts/alerts/sns.ts';
import type { Webhook } from '../../../../src/contracts/alerts/webhook.ts';
import { addSeconds } from '../../../../src/contracts/common/time.ts';
import { isWebhookAuthenticated, parseSnsMessage } from '../../../../src/core/alerts/authenticate.ts';
import { readPayload } from '../../../support/builders/alert-payloads.ts';

const buildWebhook = (auth: Webhook['auth']): Webhook => ({
  id: 'h',
  tenant: 't',
  source: 'alertmanager',
  auth,
  secret: 's',
  cluster: 'c',
});
const bearer = buildWebhook({ kind: 'bearer' });
const basic = buildWebhook({ kind: 'basic', user: 'alertmanager' });
const header = buildWebhook({ kind: 'header', header: 'X-Mendgate-Key' });
const basicAuth = (text: string) => ({ authorization: `Basic ${Buffer.from(text, 'utf8').toString('base64')}` });
const validSecrets = ['new-key', 'old-key'];

type TestCase = [string, Webhook, Record<string, string | undefined>, string[], boolean];
const cases: TestCase[] = [
  ['the current key', bearer, { authorization: 'Bearer new-key' }, validSecrets, true],
  ['the previous key after a rotation', bearer, { authorization: 'Bearer old-key' }, validSecrets, true],
  ['the scheme in lower case', bearer, { authorization: 'bearer new-key' }, validSecrets, true],
  ['several spaces', bearer, { authorization: 'Bearer   new-key' }, validSecrets, true],
  ['a retired key', bearer, { authorization: 'Bearer older-key' }, validSecrets, false],
  ['one character short', bearer, { authorization: 'Bearer new-ke' }, validSecrets, false],
  ['one character long', bearer, { authorization: 'Bearer new-keyy' }, validSecrets, false],
  ['different letter case', bearer, { authorization: 'Bearer NEW-KEY' }, validSecrets, false],
  ['no header', bearer, {}, validSecrets, false],
  ['an undefined header', bearer, { authorization: undefined }, validSecrets, false],
  ['an empty token', bearer, { authorization: 'Bearer ' }, validSecrets, false],
  ['no scheme', bearer, { authorization: 'new-key' }, validSecrets, false],
  ['another scheme', bearer, { authorization: 'Token new-key' }, validSecrets, false],
  [
    'the header sent twice and joined',
    bearer,
    { authorization: 'Bearer new-key, Bearer new-key' },
    validSecrets,
    false,
  ],
  ['the key in another header', bearer, { 'x-mendgate-key': 'new-key' }, validSecrets, false],
  ['no configured keys', bearer, { authorization: 'Bearer new-key' }, [], false],
  ['no configured keys and no header', bearer, {}, [], false],
  ['an empty configured key and an empty token', bearer, { authorization: 'Bearer ' }, [''], false],
  ['an empty configured key next to a valid one', bearer, { authorization: 'Bearer new-key' }, ['', 'new-key'], true],
  ['the current key', basic, basicAuth('alertmanager:new-key'), validSecrets, true],
  ['a password with a colon', basic, basicAuth('alertmanager:a:b'), ['a:b'], true],
  ['a password outside ASCII', basic, basicAuth('alertmanager:schlüssel'), ['schlüssel'], true],
  ['another user', basic, basicAuth('someone:new-key'), validSecrets, false],
  ['no user', basic, basicAuth(':new-key'), validSecrets, false],
  ['the password alone', basic, basicAuth('new-key'), validSecrets, false],
  ['an empty password and an empty configured key', basic, basicAuth('alertmanager:'), [''], false],
  ['invalid base64', basic, { authorization: 'Basic %%%' }, validSecrets, false],
  ['bearer instead', basic, { authorization: 'Bearer new-key' }, validSecrets, false],
  ['a header name configured in mixed case', header, { 'x-mendgate-key': 'new-key' }, validSecrets, true],
  ['an empty value', header, { 'x-mendgate-key': '' }, [''], false],
  ['the header sent twice and joined', header, { 'x-mendgate-key': 'new-key, new-key' }, validSecrets, false],
  ['authorization instead', header, { authorization: 'Bearer new-key' }, validSecrets, false],
];

for (const kind of ['bearer', 'basic', 'header'] as const)
  describe(kind, () => {
    test.each(cases.filter(([, webhook]) => webhook.auth.kind === kind))(
      '%s',
      (_, webhook, headers, secrets, expected) => {
        expect(isWebhookAuthenticated(webhook, headers, secrets)).toBe(expected);
      },
    );
  });

test('ignores inherited properties of the headers object', () => {
  expect(isWebhookAuthenticated(buildWebhook({ kind: 'header', header: 'constructor' }), {}, [String(Object)])).toBe(
    false,
  );
});

test('checks every key, even after a match or without a credential', () => {
  for (const headers of [{ authorization: 'Bearer new-key' }, {}]) {
    const read: string[] = [];
    const spy = new Proxy(validSecrets, {
      get: (keys, name, self) => {
        if (/^\d+$/.test(String(name))) read.push(String(name));
        return Reflect.get(keys, name, self);
      },
    });
    isWebhookAuthenticated(bearer, headers, spy);
    expect(read).toEqual(['0', '1']);
  }
});

test('rejects 2,000 wrong keys, so the whole digest is compared', () => {
  const accepted = Array.from({ length: 2000 }, (_, index) => `guess-${index}`).filter((guess) =>
    isWebhookAuthenticated(bearer, { authorization: `Bearer ${guess}` }, validSecrets),
  );
  expect(accepted).toEqual([]);
});

const topic = 'arn:aws:sns:eu-central-1:123456789012:alarms';
const snsPayload = JSON.parse(new TextDecoder().decode(readPayload('cloudwatch', 'sns-alarm'))) as {
  [field: string]: unknown;
};
const sentAt = String(snsPayload.Timestamp);
const parseMessage = (body: unknown, options: { topics?: string[]; now?: string; type?: string } = {}) =>
  parseSnsMessage(
    {
      headers: { 'x-amz-sns-message-type': options.type ?? 'Notification' },
      body: body instanceof Uint8Array ? body : new TextEncoder().encode(JSON.stringify(body)),
    },
    options.topics ?? [topic],
    options.now ?? sentAt,
  );

test('drops unsigned SNS fields', () => {
  expect(parseMessage({ ...snsPayload, MessageAttributes: { severity: 'low' } })).toEqual(SnsMessage.parse(snsPayload));
  expect(parseMessage(snsPayload)).not.toHaveProperty('UnsubscribeURL');
});

test.for<[string, number, boolean]>([
  ['just sent', 0, true],
  ['an hour old', 3600, true],
  ['older', 3600.001, false],
  ['five minutes in the future', -300, true],
  ['further in the future', -300.001, false],
])('SNS message age: %s', ([, seconds, isAccepted]) => {
  expect(parseMessage(snsPayload, { now: addSeconds(sentAt, seconds) }) !== undefined).toBe(isAccepted);
});

test('requires an exact topic ARN match', () => {
  for (const similar of [`${topic}x`, topic.slice(0, -1), topic.toUpperCase(), `${topic} `])
    expect(parseMessage(snsPayload, { topics: [similar] }), similar).toBeUndefined();
  expect(parseMessage(snsPayload, { topics: [] })).toBeUndefined();
  expect(parseMessage(snsPayload, { topics: ['x', topic] })).toBeDefined();
});

test('returns a valid SNS message or undefined for any body', async () => {
  const bytes = readPayload('cloudwatch', 'sns-alarm');
  await fc.assert(
    fc.property(
      fc.oneof(
        fc.uint8Array({ maxLength: 2000 }),
        fc.json().map((text) => new TextEncoder().encode(text)),
        // A valid message with some bytes changed.
        fc
          .tuple(fc.nat(bytes.length - 1), fc.uint8Array({ minLength: 1, maxLength: 4 }))
          .map(([offset, replacement]) => {
            const changed = bytes.slice();
            changed.set(replacement.slice(0, bytes.length - offset), offset);
            return changed;
          }),
        fc
          .tuple(fc.constantFrom(...Object.keys(snsPayload)), fc.anything())
          .map(([field, value]) =>
            new TextEncoder().encode(JSON.stringify({ ...snsPayload, [field]: value }, noBigInt)),
          ),
      ),
      (body) => {
        const message = parseMessage(body);
        if (message !== undefined) expect(SnsMessage.parse(message)).toEqual(message);
      },
    ),
    { numRuns: 2000 },
  );
});

const noBigInt = (_: string, value: unknown): unknown => (typeof value === 'bigint' ? String(value) : value);
