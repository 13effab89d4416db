import * as fc from 'fast-check';
import { describe, expect, test } from 'vitest';
import {
  buildSessionCookie,
  parseSessionCookie,
} from '../../../../../../src/core/platform/access/auth/session-cookie.ts';

const session = `${'A'.repeat(42)}-`;
const cookie = `mendgate_session=${session}`;

describe('session cookie', () => {
  test.each([
    [cookie],
    [`${cookie};`],
    [`theme=dark; ${cookie}; other=1`],
    [`theme=dark;${cookie}`],
    [`mendgate_session_old=${session}; ${cookie}`],
    [`a=mendgate_session=${'B'.repeat(43)}; ${cookie}`],
  ])('%s', (header) => expect(parseSessionCookie(header)).toBe(session));

  test.each([
    [undefined],
    [''],
    ['mendgate_session'],
    ['mendgate_session='],
    [`MENDGATE_SESSION=${session}`],
    [`mendgate_session="${session}"`],
    [`mendgate_session=${session}A`],
    [`mendgate_session=${session.slice(1)}`],
    [`mendgate_session=${session.slice(1)}\u0000`],
    // A duplicate may have been set by another application on the same host.
    [`${cookie}; ${cookie}`],
    [`mendgate_session=x; ${cookie}`],
  ])('finds no session in %j', (header) => expect(parseSessionCookie(header)).toBeUndefined());

  test('returns a well-formed session or undefined for any header', async () => {
    const part = fc.oneof(
      fc.string({ maxLength: 20 }),
      fc.constantFrom('mendgate_session=', 'mendgate_session', session, '; ', ';', '=', ' ', ','),
    );
    await fc.assert(
      fc.property(fc.array(part, { maxLength: 8 }), (parts) => {
        const found = parseSessionCookie(parts.join(''));
        if (found !== undefined) expect(found).toMatch(/^[A-Za-z0-9_-]{43}$/);
      }),
      { numRuns: 2000 },
    );
  });

  test('round-trips and sets HttpOnly, Secure and SameSite', () => {
    const set = buildSessionCookie(session, { secure: true, seconds: 60 });
    expect(parseSessionCookie(set.split('; ')[0])).toBe(session);
    expect(set.split('; ').slice(1)).toEqual(['Max-Age=60', 'Path=/', 'HttpOnly', 'Secure', 'SameSite=Strict']);
    expect(buildSessionCookie(session, { secure: false, seconds: 60 })).not.toContain('Secure');
    expect(buildSessionCookie(undefined, { secure: false, seconds: 60 })).toMatch(
      /^mendgate_session=; Max-Age=0; Path=\/;/,
    );
  });
});
