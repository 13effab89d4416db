// Stryker writes all mutants of a file into one version of it, in which a global variable switches one of them on.
import { readFileSync } from 'node:fs';
import { createRequire, registerHooks } from 'node:module';
import { resolve } from 'node:path';
import { pathToFileURL } from 'node:url';

/** One wrong edit. Lines and columns count from 0. */
export interface Mutant {
  id: string;
  fileName: string;
  replacement: string;
  location: Record<'start' | 'end', { line: number; column: number }>;
}

/** How often the code of each mutant ran, by its ID. */
type Hits = Record<string, number>;

/** The variables that instrumented code reads and writes. */
export const switches: {
  activeMutant?: string | undefined;
  currentTestId?: string | undefined;
  hitCount?: number;
  hitLimit?: number;
  mutantCoverage: { static: Hits; perTest: Record<string, Hits> };
} = { mutantCoverage: { static: {}, perTest: {} } };

/**
 * Loads instrumented versions of source files in place of the originals, which stay unchanged on disk.
 *
 * @param installation - The folder in which Stryker's instrumenter is installed.
 */
export async function loadWithMutants(paths: readonly string[], installation: string): Promise<Mutant[]> {
  const { Instrumenter } = createRequire(resolve(installation, 'package.json'))('@stryker-mutator/instrumenter');
  const logger = { debug: () => undefined, info: () => undefined, isDebugEnabled: () => false };
  const originals = paths.map((name) => ({ name, content: readFileSync(name, 'utf8'), mutate: true }));
  const options = { plugins: null, excludedMutations: [], ignorers: [] };
  const result: { files: typeof originals; mutants: Mutant[] } = await new Instrumenter(logger).instrument(
    originals,
    options,
  );
  const sources = new Map(result.files.map(({ name, content }) => [pathToFileURL(name).href, content]));
  Reflect.set(globalThis, '__stryker__', switches);
  registerHooks({
    load(url, context, next) {
      const source = sources.get(url);
      return source === undefined ? next(url, context) : { format: 'module-typescript', source, shortCircuit: true };
    },
  });
  for (const url of sources.keys()) await import(url);
  return result.mutants;
}
