import canonicalize from 'canonicalize';
import * as fc from 'fast-check';
import { describe, expect, test } from 'vitest';
import { type ErrorCode, MendgateError } from '../../../../src/contracts/common/errors.ts';
import { alertLimits } from '../../../../src/core/alerts/normalize.ts';
import { parseUntrustedJson } from '../../../../src/core/platform/common/parse-json.ts';

const limits = { bytes: 1000, depth: 4, nodes: 20 };
const utf8 = (text: string) => new TextEncoder().encode(text);
const parse = (text: string, customLimits = limits) => parseUntrustedJson(utf8(text), customLimits);

function catchError(call: () => unknown): MendgateError {
  try {
    call();
  } catch (thrown) {
    if (thrown instanceof MendgateError) return thrown;
    throw thrown;
  }
  throw new Error('expected an error');
}

describe('invalid input', () => {
  test.each<[string, Uint8Array, ErrorCode, RegExp]>([
    ['one byte too many', utf8(`"${'a'.repeat(999)}"`), 'TooLarge', /1001 bytes, but the limit is 1000/],
    ['one level too deep', utf8('[[[[[]]]]]'), 'TooLarge', /deeper than 4 levels/],
    ['objects too deep', utf8('{"a":{"a":{"a":{"a":{}}}}}'), 'TooLarge', /deeper than 4 levels/],
    ['one value too many', utf8(`[${Array(20).fill(1)}]`), 'TooLarge', /more than 20 values/],
    ['too many strings', utf8(`[${Array(20).fill('"a"')}]`), 'TooLarge', /more than 20 values/],
    ['nothing', utf8(''), 'InvalidInput', /empty/],
    ['space only', utf8(' \n'), 'InvalidInput', /empty/],
    ['invalid JSON', utf8('{"a": nope}'), 'InvalidInput', /not JSON/],
    ['a trailing comma', utf8('{"a":1,}'), 'InvalidInput', /not JSON \(character 7\)/],
    ['truncated JSON', utf8('{"a": [1, 2'), 'InvalidInput', /not JSON/],
    ['an unterminated string', utf8('{"a'), 'InvalidInput', /not JSON/],
    ['two documents', utf8('{} {}'), 'InvalidInput', /not JSON/],
    ['a comment', utf8('{} // note'), 'InvalidInput', /not JSON/],
    ['a form', utf8('payload=%7B%7D'), 'InvalidInput', /not JSON/],
    ['Latin-1', new Uint8Array([0x22, 0xfc, 0x22]), 'InvalidInput', /not UTF-8/],
    ['UTF-16', new Uint8Array([0xff, 0xfe, 0x7b, 0x00, 0x7d, 0x00]), 'InvalidInput', /not UTF-8/],
    ['a surrogate written in UTF-8', new Uint8Array([0x22, 0xed, 0xa0, 0x80, 0x22]), 'InvalidInput', /not UTF-8/],
    ['a duplicate key', utf8('{"a":[0,{"b":1,"c":{},"b":2}]}'), 'InvalidInput', /^a\[1\]\.b: duplicate key/],
    ['a duplicate key with an escape', utf8('{"b":1,"\\u0062":2}'), 'InvalidInput', /^b: duplicate key/],
    ['a duplicate key with whitespace before the colon', utf8('{"b" :1,"b"\n:2}'), 'InvalidInput', /^b: duplicate key/],
  ])('%s', (_, bytes, code, expected) => {
    const error = catchError(() => parseUntrustedJson(bytes, limits));
    expect([error.code, error.message]).toEqual([code, expect.stringMatching(expected)]);
    expect(error.hint).toMatch(/^Send /);
  });

  test('the error does not quote the body', () => {
    expect(catchError(() => parse('{"password": hunter2}')).message).not.toContain('hunter2');
  });
});

describe('valid input', () => {
  test.each<[string, string, unknown]>([
    ['exactly as deep as allowed', '[[[[]]]]', [[[[]]]]],
    ['exactly as many values as allowed', `[${Array(19).fill(1)}]`, Array(19).fill(1)],
    ['brackets inside a string do not nest', '"[[[[[[{{{{{{"', '[[[[[[{{{{{{'],
    ['an escaped quote does not end a string', '["a\\"[[[[[", "\\\\"]', ['a"[[[[[', '\\']],
    ['the same key in two objects', '[{"a":1},{"a":2}]', [{ a: 1 }, { a: 2 }]],
    ['a byte order mark', '\ufeff{"a":1}', { a: 1 }],
    ['a lone surrogate becomes U+FFFD', '{"a\\ud800":"\\udc00 \\ud83d\\uded2"}', { 'a\ufffd': '\ufffd 🛒' }],
  ])('%s', (_, text, value) => {
    expect(parse(text)).toEqual(value);
  });

  test('drops __proto__ keys, including nested and escaped ones', () => {
    for (const name of ['__proto__', '__proto\\u005f_']) {
      const value = parse(`{"a":[{"${name}":{"polluted":true},"b":1}]}`) as { a: [object] };
      expect(JSON.stringify(value)).toBe('{"a":[{"b":1}]}');
      expect(Object.assign({}, value.a[0])).not.toHaveProperty('polluted');
    }
    expect({}).not.toHaveProperty('polluted');
  });

  test('a key named constructor is an ordinary key', () => {
    const value = parse('{"constructor":{"prototype":{"polluted":true}}}');
    expect(Object.keys(value as object)).toEqual(['constructor']);
    expect({}).not.toHaveProperty('polluted');
  });

  test('matches JSON.parse for any JSON within the limits', async () => {
    const highLimits = { bytes: 1e6, depth: 100, nodes: 1e5 };
    await fc.assert(
      fc.property(fc.json({ stringUnit: 'grapheme' }), fc.nat(3), (text, indent) => {
        // __proto__ is dropped on purpose and tested above.
        fc.pre(!text.includes('__proto__'));
        const spaced = JSON.stringify(JSON.parse(text), null, indent);
        expect(parse(spaced, highLimits)).toEqual(JSON.parse(spaced));
      }),
    );
  });

  // Arbitrary UTF-16 strings, including lone surrogates.
  const utf16String = fc
    .array(fc.oneof(fc.integer({ min: 0xd7f0, max: 0xe010 }), fc.nat(0xffff)), { maxLength: 8 })
    .map((codes) => String.fromCharCode(...codes));
  test('every result can be canonicalized (RFC 8785)', async () => {
    await fc.assert(
      fc.property(fc.dictionary(utf16String, utf16String), (texts) => {
        // JSON.stringify escapes lone surrogates, which is the only way to send them in UTF-8.
        const text = JSON.stringify(texts);
        expect(canonicalize(parse(text, { bytes: 1e6, depth: 9, nodes: 1e5 }))).toBeTypeOf('string');
      }),
    );
  });
});

describe('rejects pathological input', () => {
  test.each<[string, () => Uint8Array, ErrorCode]>([
    ['100,000 open brackets', () => utf8('['.repeat(100_000)), 'TooLarge'],
    ['100,000 nested objects', () => utf8('{"a":'.repeat(100_000)), 'TooLarge'],
    ['too many bytes', () => new Uint8Array(alertLimits.bytes + 1).fill(0x20), 'TooLarge'],
    ['too many values', () => utf8(`[${'1,'.repeat(alertLimits.nodes)}1]`), 'TooLarge'],
    ['a million backslashes', () => utf8(`"${'\\'.repeat(1_000_000)}`), 'InvalidInput'],
    ['two million quotes', () => utf8('"'.repeat(2_000_000)), 'TooLarge'],
    ['a million spaces after a name', () => utf8(`{"a"${' '.repeat(1_000_000)}`), 'InvalidInput'],
    [
      '30,000 __proto__ keys in an unterminated array',
      () => utf8(`[${'{"__proto__":1},'.repeat(29_999)}{}`),
      'InvalidInput',
    ],
  ])('%s', (_, buildInput, code) => {
    expect(catchError(() => parseUntrustedJson(buildInput(), alertLimits)).code).toBe(code);
  });
});
