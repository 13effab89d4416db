import { parseCookie, stringifySetCookie } from 'cookie';

const cookieName = 'mendgate_session';
/** The format produced by `IdGenerator.secret`. */
const sessionPattern = /^[A-Za-z0-9_-]{43}$/;

/**
 * Extracts the session from a Cookie header.
 *
 * @returns Undefined if it is missing, invalid or duplicated. A page on another port or path of the same host can set a
 * second cookie with the same name.
 */
export function parseSessionCookie(cookies: string | undefined, name = cookieName): string | undefined {
  if (cookies === undefined) return undefined;
  // Parse each pair separately: parseCookie keeps only the first of duplicate names.
  const values = cookies.split(';').flatMap((pair) => parseCookie(pair, { decode: (raw) => raw })[name] ?? []);
  const [value = ''] = values;
  return values.length === 1 && sessionPattern.test(value) ? value : undefined;
}

/** Builds an HttpOnly, SameSite=Strict `Set-Cookie` value. An undefined value clears the cookie. */
export function buildSessionCookie(
  value: string | undefined,
  { name = cookieName, secure, seconds }: { name?: string; secure: boolean; seconds: number },
): string {
  const maxAge = value === undefined ? 0 : seconds;
  return stringifySetCookie({
    name,
    value: value ?? '',
    path: '/',
    maxAge,
    httpOnly: true,
    sameSite: 'strict',
    secure,
  });
}
