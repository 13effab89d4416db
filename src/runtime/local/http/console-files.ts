import { existsSync, readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { gzipSync } from 'node:zlib';
import {
  apiDocsPathPattern,
  buildConsoleHeaders,
  getConsoleCacheControl,
  getConsoleContentType,
  isConsolePath,
} from '../../../shared/deployment/console.ts';
import { findPackageRoot } from '../package-root.ts';

/** Static file handler for the web console. */
export interface ConsoleFiles {
  /** Handles a GET or HEAD request. Returns undefined if the path is not a console file or page. */
  serve(method: string, path: string, acceptEncoding?: string): Response | undefined;
}

/** Smaller files are sent uncompressed, as are fonts, which are already compressed. */
const minGzipBytes = 1024;

/**
 * Serves the built console from an allowlist of files taken at startup.
 *
 * Hono's `serveStatic` is not used: it serves everything under its root, build metadata included, and rereads
 * `index.html`, so a rebuild would pair a new console with the old running server.
 */
export function loadConsoleFiles(
  folder: string = join(findPackageRoot(), 'dist', 'console'),
  connectOrigins: readonly string[] = [],
): ConsoleFiles {
  const names = listFiles(folder);
  const headers = buildConsoleHeaders(connectOrigins);
  const cache = new Map<string, { plain: Uint8Array<ArrayBuffer>; gzipped?: Uint8Array<ArrayBuffer> }>();
  // Cache HTML at startup so that it matches the asset list. Old assets remain on disk for days after a rebuild.
  for (const name of names)
    if (name.endsWith('.html')) cache.set(name, { plain: new Uint8Array(readFileSync(join(folder, name))) });
  const readBytes = (name: string, useGzip: boolean): Uint8Array<ArrayBuffer> => {
    const cached = cache.get(name) ?? { plain: new Uint8Array(readFileSync(join(folder, name))) };
    cache.set(name, cached);
    if (!useGzip) return cached.plain;
    cached.gzipped ??= new Uint8Array(gzipSync(cached.plain));
    return cached.gzipped;
  };
  return {
    serve(method, path, acceptEncoding = '') {
      if (method !== 'GET' && method !== 'HEAD') return undefined;
      const name = isConsolePath(path) ? 'index.html' : path.replace(apiDocsPathPattern, '/docs.html').slice(1);
      const type = getConsoleContentType(name);
      if (!names.has(name) || type === undefined) return undefined;
      const useGzip =
        /\bgzip\b/.test(acceptEncoding) && !type.startsWith('font/') && readBytes(name, false).length >= minGzipBytes;
      const bytes = readBytes(name, useGzip);
      return new Response(method === 'HEAD' ? null : bytes, {
        headers: {
          ...headers,
          'content-type': type,
          'content-length': String(bytes.length),
          vary: 'accept-encoding',
          ...(useGzip && { 'content-encoding': 'gzip' }),
          'cache-control': getConsoleCacheControl(name),
        },
      });
    },
  };
}

/** Lists the files that can be served. The set is empty if the console is not built; the API still works. */
function listFiles(folder: string): ReadonlySet<string> {
  if (!existsSync(join(folder, 'index.html'))) return new Set();
  const rootFiles = readdirSync(folder, { withFileTypes: true }).filter(
    (entry) => entry.isFile() && !entry.name.startsWith('.'),
  );
  const assets = readdirSync(join(folder, 'assets'), { withFileTypes: true }).filter((entry) => entry.isFile());
  return new Set([...rootFiles.map(({ name }) => name), ...assets.map(({ name }) => `assets/${name}`)]);
}
