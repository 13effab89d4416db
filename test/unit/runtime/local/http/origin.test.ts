import * as fc from 'fast-check';
import { describe, expect, test } from 'vitest';
import { MendgateError } from '../../../../../src/contracts/common/errors.ts';
import { isAllowedHost, parseHostname, parsePublicUrl } from '../../../../../src/runtime/local/http/origin.ts';

describe('parsePublicUrl', () => {
  test.each([
    ['https://mendgate.example.com', 'https://mendgate.example.com'],
    ['https://mendgate.example.com/', 'https://mendgate.example.com'],
    ['HTTPS://Mendgate.Example.COM:443', 'https://mendgate.example.com'],
    ['http://10.0.0.7:4650', 'http://10.0.0.7:4650'],
    ['https://[fd00::1]:8443/', 'https://[fd00::1]:8443'],
  ])('%s', (text, origin) => expect(parsePublicUrl(text)).toBe(origin));

  test('either rejects the input or returns an origin whose host is allowed', async () => {
    const part = fc.oneof(
      fc.string({ maxLength: 12 }),
      fc.constantFrom(
        'https://',
        'http://',
        'mendgate.example.com',
        ':8443',
        '/',
        '?x',
        '#x',
        'a:b@',
        '[::1]',
        '..',
        ' ',
      ),
    );
    await fc.assert(
      fc.property(fc.array(part, { maxLength: 6 }), (parts) => {
        let origin: string;
        try {
          origin = parsePublicUrl(parts.join(''));
        } catch (thrown) {
          expect(thrown).toMatchObject({ code: 'InvalidInput' });
          expect(thrown).toBeInstanceOf(MendgateError);
          return;
        }
        const url = new URL(origin);
        expect(url.origin).toBe(origin);
        expect(isAllowedHost(parseHostname(url.host), origin)).toBe(true);
        expect(isAllowedHost(`x${parseHostname(url.host)}`, origin)).toBe(false);
      }),
      { numRuns: 2000 },
    );
  });
});
