import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { gunzipSync } from 'node:zlib';
import * as fc from 'fast-check';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { routes } from '../../../../../src/contracts/api/routes/registry.ts';
import { type ConsoleFiles, loadConsoleFiles } from '../../../../../src/runtime/local/http/console-files.ts';
import { buildConsoleHeaders, consolePaths, isConsolePath } from '../../../../../src/shared/deployment/console.ts';

const script = `console.log(${JSON.stringify('x'.repeat(4000))});`;
let root: string;
let files: ConsoleFiles;
beforeAll(() => {
  root = mkdtempSync(join(tmpdir(), 'mendgate-console-'));
  const folder = join(root, 'console');
  mkdirSync(join(folder, 'assets', 'deeper'), { recursive: true });
  mkdirSync(join(folder, '.vite'));
  for (const [name, text] of [
    ['index.html', '<!doctype html>the page'],
    ['first-paint.js', 'first()'],
    ['THIRD-PARTY-LICENSES.txt', 'licenses'],
    ['.built-from', 'a hash'],
    ['.vite/manifest.json', '{}'],
    ['assets/index-AbC123.js', script],
    ['assets/font-1-x_y-Z.woff2', 'font'],
    ['assets/deeper/secret.js', 'no'],
    ['../owner.token', 'a secret beside it'],
  ] as const)
    writeFileSync(join(folder, name), text);
  files = loadConsoleFiles(folder);
});
afterAll(() => rmSync(root, { recursive: true, force: true }));
const get = (path: string, acceptEncoding?: string) => files.serve('GET', path, acceptEncoding);

describe('served files', () => {
  test.each([
    '/',
    '/incidents',
    '/incidents/01KTEST',
    '/incidents/01KTEST/timeline',
    '/decide',
    '/approvals/',
    '/settings/policy',
  ])('serves index.html with no-cache for %s', async (path) => {
    const response = get(path);
    expect(response?.headers.get('content-type')).toBe('text/html; charset=utf-8');
    expect(response?.headers.get('cache-control')).toBe('no-cache');
    expect(await response?.text()).toContain('the page');
  });

  test('serves hashed assets as immutable, with gzip if accepted', async () => {
    const plain = get('/assets/index-AbC123.js');
    expect(plain?.headers.get('cache-control')).toBe('public, max-age=31536000, immutable');
    expect(plain?.headers.get('content-encoding')).toBeNull();
    const gzipped = get('/assets/index-AbC123.js', 'gzip, br');
    expect(gzipped?.headers.get('content-encoding')).toBe('gzip');
    const bytes = Buffer.from((await gzipped?.arrayBuffer()) ?? new ArrayBuffer(0));
    expect(gzipped?.headers.get('content-length')).toBe(String(bytes.length));
    expect(gunzipSync(bytes).toString()).toBe(script);
    expect(get('/assets/font-1-x_y-Z.woff2', 'gzip')?.headers.get('content-encoding')).toBeNull();
  });

  test('responds to HEAD with Content-Length and no body', async () => {
    const response = files.serve('HEAD', '/first-paint.js');
    expect(response?.headers.get('content-length')).toBe('7');
    expect(await response?.text()).toBe('');
  });

  test('sets security headers on every response', () => {
    for (const path of ['/', '/assets/index-AbC123.js', '/assets/font-1-x_y-Z.woff2'])
      for (const [name, value] of Object.entries(buildConsoleHeaders()))
        expect(get(path)?.headers.get(name), name).toBe(value);
  });
});

describe('rejected requests', () => {
  test.each([
    '/owner.token',
    '/../owner.token',
    '/assets/../../owner.token',
    '/assets/..%2f..%2fowner.token',
    '/%2e%2e/owner.token',
    '/assets\\..\\..\\owner.token',
    '/assets/deeper/secret.js',
    '/.built-from',
    '/.vite/manifest.json',
    '/THIRD-PARTY-LICENSES.txt',
    '/index.html/',
    '//index.html',
    '/assets/',
    '/assets/nothing.js',
    '/__proto__',
    '/constructor',
    '/incidents/a/b/c',
    '/api/v1/nothing',
    '/webhooks/x/y',
    '/metrics',
  ])('%s', (path) => {
    expect(get(path)).toBeUndefined();
  });

  test('ignores methods other than GET and HEAD', () => {
    for (const method of ['POST', 'PUT', 'DELETE', 'OPTIONS', 'TRACE'])
      expect(files.serve(method, '/')).toBeUndefined();
  });

  test('never serves a file outside the allowlist', async () => {
    const listed = ['the page', 'first()', script, 'font'];
    const segment = fc.constantFrom(
      '..',
      '.',
      '',
      'assets',
      'owner.token',
      '%2e%2e',
      '.built-from',
      'deeper',
      'secret.js',
      '\0',
    );
    const path = fc.oneof(
      fc.array(segment).map((segments) => `/${segments.join('/')}`),
      fc.webPath(),
      fc.string(),
    );
    await fc.assert(
      fc.property(path, async (requestPath) => {
        const text = await get(requestPath)?.text();
        expect(text === undefined || listed.some((content) => text.includes(content))).toBe(true);
      }),
    );
  });

  test('serves nothing if the console is not built', () => {
    expect(loadConsoleFiles(join(root, 'nowhere')).serve('GET', '/')).toBeUndefined();
  });
});

describe('pages and routes', () => {
  test('console paths and API routes do not overlap', () => {
    for (const { path } of routes) expect(isConsolePath(path.replace(/:\w+/g, 'x')), path).toBe(false);
    for (const path of consolePaths) expect(isConsolePath(path.replace(/:\w+/g, '01K.x-_~%41')), path).toBe(true);
  });

  test('an ID parameter is a single segment of limited length', () => {
    for (const id of ['a/b/c', '', '<script>', 'a b', `${'x'.repeat(201)}`])
      expect(isConsolePath(`/settings/dead-letters/${id}`) && id !== '', id).toBe(false);
  });

  test('the CSP forbids inline code, eval and framing, and allows only the issuer as another origin', () => {
    const policy = buildConsoleHeaders(['https://login.example.com'])['content-security-policy'] ?? '';
    expect(policy).not.toMatch(/unsafe|\*/);
    expect(policy).toContain("default-src 'none'");
    expect(policy).toContain("frame-ancestors 'none'");
    expect(policy).toContain("connect-src 'self' https://login.example.com;");
  });
});
