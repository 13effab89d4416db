import { isConsolePath } from '../../src/shared/deployment/console.ts';

const storageKey = 'mendgate.sign-in';
/** Long enough for a first sign-in that sets a password and a second factor. */
const maxAgeMs = 3_600_000;

/** A sign-in that this browser has started. */
interface PendingSignIn {
  /** The page to return to, including any fragment. */
  path?: string;
  /** The address for which a sign-in link was requested. */
  email?: string;
}

/** Remembers a sign-in. It uses local storage, because the link in an email opens a new tab. */
export function savePendingSignIn(pending: PendingSignIn): void {
  try {
    localStorage.setItem(storageKey, JSON.stringify({ ...pending, at: Date.now() }));
  } catch {
    // Without storage, the user enters the address again and returns to the incident list.
  }
}

/** Returns what {@link savePendingSignIn} has saved recently. */
export function readPendingSignIn(): PendingSignIn {
  try {
    const { path, email, at } = JSON.parse(localStorage.getItem(storageKey) ?? '{}');
    return Date.now() - at < maxAgeMs ? { path, email } : {};
  } catch {
    return {};
  }
}

/**
 * Ends the pending sign-in and returns the page to open, by default `/`.
 *
 * @param fallback - The page that the sign-in link names.
 */
export function consumeReturnPath(fallback?: string): string {
  const paths = [readPendingSignIn().path, fallback];
  try {
    localStorage.removeItem(storageKey);
  } catch {
    // Nothing was saved.
  }
  return paths.find((path) => typeof path === 'string' && isSafeReturnPath(path)) ?? '/';
}

/** Whether a path is a same-origin console page other than the sign-in page. Prevents open redirects. */
export function isSafeReturnPath(path: string): boolean {
  if (!path.startsWith('/') || path.startsWith('//') || path.includes('\\')) return false;
  const [pathname = ''] = path.split(/[?#]/);
  return isConsolePath(pathname) && pathname !== '/sign-in';
}
