import { compileTrustedPattern } from '../../text/text.ts';

/** The console's client-side routes. The server returns the same HTML document for all of them. */
export const consolePaths = [
  '/',
  '/incidents',
  '/incidents/:incident',
  '/incidents/:incident/:tab',
  '/approvals',
  '/ask',
  '/ask/:thread',
  '/executions',
  '/executions/:incident/:execution',
  '/changes',
  '/silences',
  '/temporary-changes',
  '/decide',
  '/services',
  '/services/:manifest',
  '/services/:manifest/runs/:run',
  '/runbooks',
  '/runbooks/:runbook',
  '/runbooks/:runbook/edit',
  '/knowledge',
  '/knowledge/:tab',
  '/knowledge/documents/:document',
  '/notes',
  '/analytics',
  '/analytics/:tab',
  '/settings',
  '/settings/:page',
  '/settings/advanced/:name',
  '/sign-in',
  '/cli-login',
] as const;

/** `consolePaths` as regular expressions. Each parameter matches one path segment of limited length. */
export const consolePathPatterns: readonly string[] = consolePaths.map(
  (path) => `^${path.replace(/:\w+/g, '[\\w.~%-]{1,200}')}/?$`,
);
const patterns = consolePathPatterns.map((pattern) => compileTrustedPattern(pattern));
/** Whether a URL path is a page of the console. */
export const isConsolePath = (path: string): boolean =>
  path.length <= 600 && patterns.some((pattern) => pattern.test(path));

/** Paths that serve `docs.html`, the Swagger UI page. */
export const apiDocsPathPattern = /^\/(?:docs|api\/docs|api\/redoc)\/?$/;

const contentTypes: Readonly<Record<string, string>> = {
  html: 'text/html; charset=utf-8',
  js: 'text/javascript; charset=utf-8',
  css: 'text/css; charset=utf-8',
  svg: 'image/svg+xml',
  woff2: 'font/woff2',
};
/** Returns the content type of a console file, or undefined for files that are not served, such as build metadata. */
export const getConsoleContentType = (name: string): string | undefined =>
  contentTypes[name.slice(name.lastIndexOf('.') + 1)];
/** Returns the `Cache-Control` value: content-hashed assets are immutable, and other files are always revalidated. */
export const getConsoleCacheControl = (name: string): string =>
  name.startsWith('assets/') ? 'public, max-age=31536000, immutable' : 'no-cache';

/**
 * Returns the security headers for console files. The CSP allows only same-origin scripts, styles and fonts, forbids
 * inline code, framing and form submission, and enforces Trusted Types.
 *
 * @param connectOrigins - Additional `connect-src` origins, such as the OIDC issuer.
 */
export function buildConsoleHeaders(connectOrigins: readonly string[] = []): Readonly<Record<string, string>> {
  const policy: Readonly<Record<string, string>> = {
    'default-src': "'none'",
    'script-src': "'self'",
    'style-src': "'self'",
    'img-src': "'self' data:",
    'font-src': "'self'",
    'connect-src': ["'self'", ...connectOrigins].join(' '),
    'base-uri': "'none'",
    'form-action': "'none'",
    'frame-ancestors': "'none'",
    'require-trusted-types-for': "'script'",
    'trusted-types': "'none'",
  };
  return {
    'content-security-policy': Object.entries(policy)
      .map(([name, value]) => `${name} ${value}`)
      .join('; '),
    'x-frame-options': 'DENY',
    'x-content-type-options': 'nosniff',
    'referrer-policy': 'no-referrer',
    'cross-origin-opener-policy': 'same-origin',
    'cross-origin-resource-policy': 'same-origin',
    'permissions-policy': 'camera=(), geolocation=(), microphone=()',
  };
}
