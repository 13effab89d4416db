import { execFileSync } from 'node:child_process';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import type { TestProject } from 'vitest/node';

declare module 'vitest' {
  interface ProvidedContext {
    /** The directory that `npm run package` wrote. Outside the checkout, it cannot use the checkout's packages. */
    installation: string;
  }
}

export default function setup(project: TestProject): () => void {
  const directory = mkdtempSync(join(tmpdir(), 'mendgate-package-'));
  const installation = join(directory, 'mendgate');
  execFileSync(process.execPath, [join(import.meta.dirname, '../../../tools/package.ts'), installation]);
  project.provide('installation', installation);
  return () => rmSync(directory, { recursive: true, force: true });
}
