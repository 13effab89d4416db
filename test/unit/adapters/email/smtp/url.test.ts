import * as fc from 'fast-check';
import { describe, expect, test } from 'vitest';
import { parseSmtpUrl, type SmtpServer } from '../../../../../src/adapters/email/smtp/url.ts';
import { MendgateError } from '../../../../../src/contracts/common/errors.ts';

test.for<[string, SmtpServer]>([
  ['smtp://mail.example.com', { host: 'mail.example.com', port: 587, tls: 'required' }],
  ['smtp://ada@mail.example.com:2525', { host: 'mail.example.com', port: 2525, tls: 'required', user: 'ada' }],
  [
    'smtp://ada%40example.com@mail.example.com/',
    { host: 'mail.example.com', port: 587, tls: 'required', user: 'ada@example.com' },
  ],
  ['smtps://mail.example.com', { host: 'mail.example.com', port: 465, tls: 'implicit' }],
  ['smtps://ada@mail.example.com:587', { host: 'mail.example.com', port: 587, tls: 'implicit', user: 'ada' }],
  ['smtp://relay.internal:25?tls=off', { host: 'relay.internal', port: 25, tls: 'never' }],
  ['smtp://localhost:1025', { host: 'localhost', port: 1025, tls: 'never' }],
  ['smtp://127.0.0.1:1025', { host: '127.0.0.1', port: 1025, tls: 'never' }],
  ['smtp://[::1]:1025', { host: '::1', port: 1025, tls: 'never' }],
  ['smtp://ada@127.0.0.1:1025', { host: '127.0.0.1', port: 1025, tls: 'opportunistic', user: 'ada' }],
  // These hosts only have a loopback prefix.
  ['smtp://localhost.example.com', { host: 'localhost.example.com', port: 587, tls: 'required' }],
  ['smtp://127.0.0.1.example.com', { host: '127.0.0.1.example.com', port: 587, tls: 'required' }],
])('%s', ([address, server]) => expect(parseSmtpUrl(address)).toEqual(server));

describe('invalid URLs', () => {
  test.for<[string, RegExp]>([
    ['', /not a valid SMTP URL/],
    ['mail.example.com', /not a valid SMTP URL/],
    ['mail.example.com:587', /not a valid SMTP URL/],
    ['http://mail.example.com', /not a valid SMTP URL/],
    ['smtp://', /not a valid SMTP URL/],
    ['smtp://:587', /not a valid SMTP URL/],
    ['smtp://mail.example.com:99999', /not a valid SMTP URL/],
    ['smtp://ada:secret-word@mail.example.com', /must not contain a password/],
    ['smtp://:secret-word@mail.example.com', /must not contain a password/],
    ['smtp://ada%@mail.example.com', /user/],
    ['smtp://mail.example.com/inbox', /may follow the host and port/],
    ['smtp://mail.example.com#a', /may follow the host and port/],
    ['smtp://mail.example.com?tls=maybe', /may follow the host and port/],
    ['smtp://mail.example.com?tls=off&x', /may follow the host and port/],
    ['smtps://mail.example.com?tls=off', /tls=off/],
    ['smtp://ada@mail.example.com?tls=off', /tls=off/],
  ])('%s', ([address, message]) => {
    const error = getParseError(address);
    expect(error).toMatchObject({ code: 'InvalidInput', message: expect.stringMatching(message) });
    expect(error?.message + (error?.hint ?? '')).not.toContain('secret-word');
  });

  test('throws only InvalidInput and never accepts a password', async () => {
    const part = fc.oneof(fc.string({ maxLength: 12 }), fc.constantFrom('@', ':', '/', '?tls=off', 'localhost', '587'));
    await fc.assert(
      fc.property(fc.constantFrom('smtp://', 'smtps://', ''), fc.array(part, { maxLength: 6 }), (scheme, parts) => {
        const address = scheme + parts.join('');
        const error = getParseError(address);
        if (error !== undefined) {
          expect(error.code).toBe('InvalidInput');
          return;
        }
        const server = parseSmtpUrl(address);
        expect(server.host).not.toBe('');
        expect(server.port).toBeGreaterThanOrEqual(0);
        if (server.user !== undefined) expect(server.tls).not.toBe('never');
        expect(URL.parse(address)?.password).toBe('');
      }),
      { numRuns: 1000 },
    );
  });
});

function getParseError(address: string): MendgateError | undefined {
  try {
    parseSmtpUrl(address);
    return undefined;
  } catch (thrown) {
    expect(thrown).toBeInstanceOf(MendgateError);
    return thrown as MendgateError;
  }
}
