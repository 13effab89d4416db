#!/usr/bin/env node
// Runs the CLI bundle. Its syntax must load on older Node.js versions, so that they reach the version check.
import { spawnSync } from 'node:child_process';
import { existsSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { fileURLToPath, pathToFileURL } from 'node:url';
import './require-node.cjs';

const root = dirname(dirname(fileURLToPath(import.meta.url)));

/** Installs and builds a source checkout if needed, so that a command never runs outdated code. */
async function prepareCheckout() {
  // Suggested commands must use npx because mendgate is not on the PATH in a checkout.
  process.env.MENDGATE_COMMAND = process.env.MENDGATE_COMMAND || 'npx mendgate';
  const { isBuilt, targets } = await import('../tools/build-record.js');
  if (existsSync(join(root, 'node_modules')) && Object.values(targets).every(isBuilt)) return;
  await import('../tools/install.js');
  const { status } = spawnSync(process.execPath, ['tools/build.ts'], { cwd: root, stdio: ['ignore', 2, 2] });
  if (status !== 0) throw new Error('The build failed. Check the output above.');
}

async function launch() {
  if (existsSync(join(root, 'src'))) await prepareCheckout();
  const bundle = join(root, 'dist', 'mendgate.js');
  if (!existsSync(bundle))
    throw new Error(
      `${root} was installed but not built. Remove it, and install it again with --ignore-scripts=false.`,
    );
  process.env.MENDGATE_ROOT = root;
  await import(pathToFileURL(bundle).href);
}

launch().catch((error) => {
  process.stderr.write(`mendgate: ${error instanceof Error ? error.message : error}\n`);
  if (process.env.MENDGATE_DEBUG) process.stderr.write(`${error.stack}\n`);
  process.exitCode = 3;
});
