import { existsSync } from 'node:fs';
import { join } from 'node:path';
import { createProcessParser } from '../../adapters/parser/parser.ts';

/** In the sources, in dist/ and in the Lambda asset. Bundled code is next to the entry points or in chunks/. */
const workerPaths = [
  'worker.ts',
  'parser-worker.js',
  '../parser-worker.js',
  'parser-worker.mjs',
  '../parser-worker.mjs',
];

/** Creates the parser of this installation. No process starts until it is needed. */
export function openParser(): ReturnType<typeof createProcessParser> {
  const paths = workerPaths.map((path) => join(import.meta.dirname, path));
  return createProcessParser(paths.find((path) => existsSync(path)) ?? 'parser-worker.js');
}
