import { expect, test } from 'vitest';
import { CredentialMask } from '../../../src/shared/common/credential-mask.ts';

const secret = 'correct hörse<&>/"staple%41';
const base64 = (text: string) => Buffer.from(text).toString('base64');
const escapeJson = (text: string) => JSON.stringify(text).slice(1, -1);
const encodeEach = (encode: (code: number) => string) => [...secret].map((c) => encode(c.charCodeAt(0))).join('');
const encodings = Object.entries({
  plain: secret,
  form: new URLSearchParams({ t: secret }).toString().slice(2),
  'lower-case percent': encodeURIComponent(secret).toLowerCase(),
  'percent, twice': encodeURIComponent(encodeURIComponent(secret)),
  'JSON escapes': encodeEach((code) => `\\u${code.toString(16).padStart(4, '0')}`),
  'JSON in JSON': escapeJson(escapeJson(secret)),
  HTML: secret.replace('&', '&amp;').replace('<', '&lt;').replace('>', '&#62;').replace('/', '&#x2F;'),
  hex: Buffer.from(secret).toString('hex').toUpperCase(),
  'Base64 in a URL': encodeURIComponent(base64(secret)),
  'wrapped Base64': base64(secret).replace(/.{16}/g, '$&\n'),
});

test.each(encodings)('masks a credential in the encoding: %s', (_, encoded) => {
  expect(new CredentialMask(secret).text(`got%20 ${encoded} &amp; failed`)).toBe('got%20 secret:redacted &amp; failed');
});

test.each(['a:', 'ab:', 'abc:'])('masks a credential that is Base64-encoded after %s', (prefix) => {
  for (const encoding of ['base64', 'base64url'] as const) {
    const masked = new CredentialMask(secret).text(Buffer.from(`${prefix}${secret}!`).toString(encoding));
    expect(masked).toMatch(/^.{0,6}secret:redacted.{0,5}$/);
  }
});

test.each(encodings.slice(0, -1))('masks a credential that a stream splits in the encoding: %s', (_, encoded) => {
  const parts: string[] = [];
  const stream = new CredentialMask(secret).stream((part) => parts.push(part));
  for (const character of `got ${encoded} back`) stream.write(character);
  stream.end();
  expect(parts.join('')).toMatch(/^got secret:redacted back$/);
});
