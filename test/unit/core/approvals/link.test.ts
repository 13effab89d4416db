import * as fc from 'fast-check';
import { describe, expect, test } from 'vitest';
import { ApprovalLinkToken } from '../../../../src/contracts/api/approvals.ts';
import { MendgateError } from '../../../../src/contracts/common/errors.ts';
import { addSeconds, toInstant } from '../../../../src/contracts/common/time.ts';
import { type ApprovalLink, parseApprovalLink, signApprovalLink } from '../../../../src/core/approvals/link.ts';

const key = 'a sufficiently long test signing key';
const now = '2026-03-01T08:00:00.000Z';
const link: ApprovalLink = {
  tenant: 'default',
  incident: '01KTEST0000000000000000001',
  approvalRequest: '0123456789abcdef0123',
  approver: 'ada',
  planHash: 'ab'.repeat(32),
  expiresAt: '2026-03-01T12:00:00.000Z',
  nonce: '0f'.repeat(16),
};
const text = signApprovalLink(link, key);

const hex = (digits: number) => fc.stringMatching(new RegExp(`^[0-9a-f]{${digits}}$`));
const name = fc.string({ unit: 'grapheme', minLength: 1, maxLength: 40 });
const anyLink: fc.Arbitrary<ApprovalLink> = fc.record({
  tenant: name,
  incident: name,
  approvalRequest: name,
  approver: name,
  planHash: hex(64),
  expiresAt: fc.integer({ min: 0, max: 4_000_000_000_000 }).map(toInstant),
  nonce: hex(32),
});

test('a signed link is valid until its expiry time', async () => {
  await fc.assert(
    fc.property(anyLink, fc.string({ minLength: 16, maxLength: 64 }), (payload, key) => {
      const signed = signApprovalLink(payload, key);
      expect(parseApprovalLink(signed, [key], addSeconds(payload.expiresAt, -0.001))).toEqual({
        is: 'valid',
        link: payload,
      });
      expect(parseApprovalLink(signed, [key], payload.expiresAt)).toEqual({ is: 'expired', link: payload });
    }),
  );
});

test('a link is short, URL-safe and deterministic', () => {
  expect(text.length).toBeLessThan(220);
  expect(text).toMatch(/^1\.[A-Za-z0-9_-]+$/);
  expect(encodeURIComponent(text)).toBe(text);
  expect(ApprovalLinkToken.parse(text)).toBe(text);
  expect(signApprovalLink(link, key)).toBe(text);
  // Fields of the maximum length.
  const longest = { ...link, tenant: 't'.repeat(255), approver: 'a'.repeat(255), incident: 'i'.repeat(255) };
  expect(ApprovalLinkToken.parse(signApprovalLink(longest, key)).length).toBeLessThan(2048);
});

describe('parseApprovalLink', () => {
  test('rejects any flipped bit', () => {
    const bytes = Buffer.from(text.slice(2), 'base64url');
    for (let index = 0; index < bytes.length * 8; index += 1) {
      const flipped = Buffer.from(bytes);
      flipped.writeUInt8(flipped.readUInt8(index >> 3) ^ (1 << (index & 7)), index >> 3);
      expect(parseApprovalLink(`1.${flipped.toString('base64url')}`, [key], now), `bit ${index}`).toEqual({
        is: 'forged',
      });
    }
  });

  test('rejects inserted, removed or changed characters and non-canonical encodings', () => {
    const alphabet = 'ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789-_';
    for (let index = 0; index <= text.length; index += 1) {
      for (const other of index === text.length - 1 ? [...alphabet] : ['A', '_', '=', '+', '/', ' ', '%']) {
        const changed = text.slice(0, index) + other + text.slice(index + 1);
        if (changed !== text) expect(parseApprovalLink(changed, [key], now), changed).toEqual({ is: 'forged' });
        expect(parseApprovalLink(text.slice(0, index) + other + text.slice(index), [key], now)).toEqual({
          is: 'forged',
        });
      }
      if (index < text.length) {
        expect(parseApprovalLink(text.slice(0, index), [key], now)).toEqual({ is: 'forged' });
        expect(parseApprovalLink(text.slice(0, index) + text.slice(index + 1), [key], now)).toEqual({ is: 'forged' });
      }
    }
  });

  test('rejects a wrong version and a missing, wrong or short key', () => {
    for (const changed of [`2${text.slice(1)}`, text.slice(2), `1.${text}`, `${text}.`, `v${text}`])
      expect(parseApprovalLink(changed, [key], now)).toEqual({ is: 'forged' });
    for (const keys of [[], ['another test signing key'], ['', 'short'], [`${key} `]])
      expect(parseApprovalLink(text, keys, now)).toEqual({ is: 'forged' });
  });

  test('never throws on arbitrary input', async () => {
    const any = fc.oneof(
      fc.string(),
      fc.base64String().map((rest) => `1.${rest}`),
      fc.uint8Array({ maxLength: 400 }).map((bytes) => `1.${Buffer.from(bytes).toString('base64url')}`),
      fc.string({ unit: 'binary' }).map((rest) => `1.${rest}`),
    );
    await fc.assert(
      fc.property(any, fc.array(fc.string(), { maxLength: 2 }), (text, keys) => {
        expect(parseApprovalLink(text, keys, now)).toEqual({ is: 'forged' });
      }),
      { numRuns: 2000 },
    );
  });

  test('preserves field boundaries', () => {
    // "ab" + "c" and "a" + "bc" concatenate to the same string.
    const first = signApprovalLink({ ...link, tenant: 'ab', incident: 'c' }, key);
    const other = signApprovalLink({ ...link, tenant: 'a', incident: 'bc' }, key);
    expect(first.slice(-43)).not.toBe(other.slice(-43));
    expect(parseApprovalLink(first, [key], now)).toMatchObject({ link: { tenant: 'ab', incident: 'c' } });
  });
});

test('accepts both keys during rotation', () => {
  const [newKey, oldKey] = ['a new test signing key', key];
  expect(parseApprovalLink(text, [newKey, oldKey], now).is).toBe('valid');
  expect(parseApprovalLink(signApprovalLink(link, newKey), [newKey, oldKey], now).is).toBe('valid');
  expect(parseApprovalLink(text, [newKey], now).is).toBe('forged');
});

describe('signApprovalLink throws on', () => {
  test.for<[string, Partial<ApprovalLink>, string, string]>([
    ['a short key', {}, 'fifteen letters', 'Unprocessable'],
    ['an empty key', {}, '', 'Unprocessable'],
    ['an empty field', { approver: '' }, key, 'Internal'],
    ['an overlong field', { approver: 'a'.repeat(256) }, key, 'Internal'],
    ['a hash that is too short', { planHash: 'ab' }, key, 'Internal'],
  ])('%s', ([, overrides, key, code]) => {
    let thrown: unknown;
    try {
      signApprovalLink({ ...link, ...overrides }, key);
    } catch (error) {
      thrown = error;
    }
    expect(thrown).toBeInstanceOf(MendgateError);
    expect((thrown as MendgateError).code).toBe(code);
    if (key !== '') expect((thrown as MendgateError).message + (thrown as MendgateError).hint).not.toContain(key);
  });
});
