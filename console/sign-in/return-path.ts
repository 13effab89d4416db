import { isConsolePath } from '../../src/contracts/deployment/console.ts';

const storageKey = 'mendgate.back';

/** Saves the console path to return to after sign-in, including any fragment, for this tab only. */
export function saveReturnPath(path: string): void {
  try {
    if (isSafeReturnPath(path)) sessionStorage.setItem(storageKey, path);
  } catch {
    // Without storage, the user returns to the incident list.
  }
}

/** Returns and clears the saved path. Defaults to `/`. */
export function consumeReturnPath(): string {
  try {
    const path = sessionStorage.getItem(storageKey);
    sessionStorage.removeItem(storageKey);
    return path !== null && isSafeReturnPath(path) ? path : '/';
  } catch {
    return '/';
  }
}

/** Whether a path is a same-origin console page other than the sign-in page. Prevents open redirects. */
export function isSafeReturnPath(path: string): boolean {
  if (!path.startsWith('/') || path.startsWith('//') || path.includes('\\')) return false;
  const [pathname = ''] = path.split(/[?#]/);
  return isConsolePath(pathname) && pathname !== '/sign-in';
}
