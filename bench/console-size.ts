import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { gzipSync } from 'node:zlib';
import * as z from 'zod';
import { createMeasurement, type Measurement, sampleSystemLoad } from './support/measurement.ts';
import { root } from './support/server.ts';

const dist = join(root, 'dist', 'console');
const Chunk = z.looseObject({
  file: z.string(),
  imports: z.array(z.string()).default([]),
  css: z.array(z.string()).default([]),
});
const Manifest = z.record(z.string(), Chunk);

/**
 * Measures the gzipped JavaScript and CSS needed to render the incident list, from Vite's manifest. Fonts load on
 * demand and are excluded.
 */
export async function benchmarkConsoleSize(): Promise<Measurement[]> {
  const load = await sampleSystemLoad();
  const manifest = Manifest.parse(JSON.parse(readFileSync(join(dist, '.vite', 'manifest.json'), 'utf8')));
  const initialFiles = collectFiles(manifest, 'index.html');
  const all = [...new Set(Object.keys(manifest).flatMap((name) => [...collectFiles(manifest, name)]))].filter(isCode);
  const routes = Object.entries(manifest)
    .filter(([name]) => /-page\.tsx$/.test(name))
    .map(([name]) => {
      const extraFiles = [...collectFiles(manifest, name)].filter((file) => isCode(file) && !initialFiles.has(file));
      return `${name.replace(/^.*\//, '').replace('.tsx', '')} +${(getGzipSize(extraFiles) / 1000).toFixed(0)}`;
    });
  const size = (id: string, description: string, files: readonly string[], notes: string[]) =>
    createMeasurement({ id, description, unit: 'KB', values: [getGzipSize(files) / 1000], load, notes });
  return [
    size('console-first-screen', 'initial JS + CSS, gzip', [...initialFiles].filter(isCode), routes),
    size('console-total', 'total JS + CSS, gzip', all, [`${all.length} files`]),
  ];
}

const isCode = (file: string): boolean => /\.(js|css)$/.test(file);
const getGzipSize = (files: readonly string[]): number =>
  files.reduce((sum, file) => sum + gzipSync(readFileSync(join(dist, file)), { level: 9 }).length, 0);

/** Collects the files of a chunk and its transitive static imports. */
function collectFiles(manifest: z.infer<typeof Manifest>, name: string, found = new Set<string>()): Set<string> {
  const chunk = manifest[name];
  if (chunk === undefined) throw new Error(`${name} is missing from the Vite manifest. Rebuild the console.`);
  if (found.has(chunk.file)) return found;
  found.add(chunk.file);
  for (const style of chunk.css) found.add(style);
  for (const dependency of chunk.imports) collectFiles(manifest, dependency, found);
  return found;
}
