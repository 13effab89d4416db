import { existsSync, mkdirSync, readdirSync, readFileSync, renameSync, writeFileSync } from 'node:fs';
import { basename, join } from 'node:path';
import type * as z from 'zod';

/** Reads the files `NAME.json` in a folder, sorted by name. A missing folder is empty. */
export function readJsonFolder<T>(folder: string, schema: z.ZodType<T>): Map<string, T> {
  const files = existsSync(folder) ? readdirSync(folder).filter((file) => file.endsWith('.json')) : [];
  const read = (file: string) => schema.parse(JSON.parse(readFileSync(join(folder, file), 'utf8')));
  return new Map(files.sort().map((file) => [basename(file, '.json'), read(file)]));
}

/** Writes `NAME.json`. An interrupted run leaves either the whole file or none. */
export function writeJson(folder: string, name: string, value: unknown): void {
  mkdirSync(folder, { recursive: true });
  const partial = join(folder, `${name}.partial`);
  writeFileSync(partial, `${JSON.stringify(value)}\n`);
  renameSync(partial, join(folder, `${name}.json`));
}
