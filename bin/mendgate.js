#!/usr/bin/env node
// Runs the CLI bundle, in a child process with a newer Node.js if the current version is too old.
import { existsSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { fileURLToPath, pathToFileURL } from 'node:url';
import { exitWithParent, findNode, formatUnsupportedNodeError, isSupportedNode, runInForeground } from './node24.js';

const launcherPath = fileURLToPath(import.meta.url);
const root = dirname(dirname(launcherPath));

async function launch() {
  // Only a source checkout needs a build. The published package includes the bundle.
  if (existsSync(join(root, 'src'))) {
    const { prepare } = await import('../tools/prepare.js');
    prepare(root);
  }
  const node = findNode(root);
  if (node === undefined) {
    process.stderr.write(formatUnsupportedNodeError());
    process.exitCode = 3;
    return;
  }
  if (!isSupportedNode(process.version)) {
    runInForeground(node, [launcherPath, ...process.argv.slice(2)], { ipc: true });
    return;
  }
  exitWithParent();
  process.env.MENDGATE_ROOT = root;
  await import(pathToFileURL(join(root, 'dist', 'mendgate.js')).href);
}

launch().catch((error) => {
  process.stderr.write(`mendgate: ${error instanceof Error ? error.message : error}\n`);
  if (process.env.MENDGATE_DEBUG) process.stderr.write(`${error.stack}\n`);
  process.exitCode = 3;
});
