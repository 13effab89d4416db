import { existsSync } from 'node:fs';
import { dirname, join } from 'node:path';

/** Finds the directory with the bundled data files: `MENDGATE_ROOT`, or the nearest ancestor with a package.json. */
export function findPackageRoot(): string {
  if (process.env.MENDGATE_ROOT !== undefined) return process.env.MENDGATE_ROOT;
  let folder = import.meta.dirname;
  while (!existsSync(join(folder, 'package.json')) && dirname(folder) !== folder) folder = dirname(folder);
  return folder;
}
