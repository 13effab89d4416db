import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { build } from 'vite';
import { describeThirdParties } from '../third-party.ts';
import type { OutputFiles } from '../write-build.ts';
import { consoleConfig, root } from './config.ts';

/** Builds console/ and returns the files of dist/console/. */
export async function buildConsole(): Promise<OutputFiles> {
  const inputs = new Set<string>();
  // Always use the production build of React, even when called from a test.
  process.env.NODE_ENV = 'production';
  const result = await build({
    ...consoleConfig,
    plugins: [
      ...(consoleConfig.plugins ?? []),
      {
        name: 'mendgate:inputs',
        buildEnd() {
          for (const id of this.getModuleIds()) inputs.add(id.replace(/[\0?].*$/, '').slice(root.length + 1));
        },
      },
    ],
  });
  if (Array.isArray(result) || !('output' in result))
    throw new Error('Expected a single Vite build output for the console');
  const files: OutputFiles = describeThirdParties([...inputs]);
  const publicFolder = join(root, 'console', 'public');
  for (const name of readdirSync(publicFolder)) files[name] = readFileSync(join(publicFolder, name));
  for (const file of result.output) files[file.fileName] = file.type === 'chunk' ? file.code : file.source;
  return files;
}
