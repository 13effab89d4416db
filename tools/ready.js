// Usage: node tools/ready.js [--no-bundle] [--no-extras] [PROGRAM ARGS...]
// Installs and builds the checkout if needed, then runs PROGRAM on Node.js 24. PROGRAM is `mendgate`, `node`, a file or
// an executable in node_modules/.bin. All npm scripts use this wrapper so that they work in a fresh clone.
// --no-extras is for programs that need none of the packages in tools/extras.
import { existsSync, realpathSync } from 'node:fs';
import { delimiter, dirname, join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { findNode, formatUnsupportedNodeError, runInForeground } from '../bin/node24.js';
import { prepare } from './prepare.js';

const root = dirname(dirname(fileURLToPath(import.meta.url)));
const args = process.argv.slice(2);
/** @type {string[]} */
const flags = [];
while (args[0]?.startsWith('--no-')) flags.push(...args.splice(0, 1));
const [program, ...rest] = args;

/** @param {string} name */
function resolveProgram(name) {
  if (existsSync(join(root, name))) return join(root, name);
  return realpathSync(join(root, 'node_modules', '.bin', name));
}

async function run() {
  prepare(root, { bundle: !flags.includes('--no-bundle'), extras: !flags.includes('--no-extras') });
  if (program === undefined) return;
  // Suggested commands must use npx because mendgate is not on the PATH in a checkout.
  process.env.MENDGATE_COMMAND = process.env.MENDGATE_COMMAND || 'npx mendgate';
  if (program === 'mendgate') {
    process.argv.splice(1, Number.POSITIVE_INFINITY, join(root, 'bin', 'mendgate.js'), ...rest);
    await import('../bin/mendgate.js');
    return;
  }
  const node = findNode(root);
  if (node === undefined) throw new Error(formatUnsupportedNodeError());
  const PATH = [join(root, 'node_modules', '.bin'), process.env.PATH].join(delimiter);
  runInForeground(node, [...(program === 'node' ? [] : [resolveProgram(program)]), ...rest], {
    env: { ...process.env, PATH },
  });
}

run().catch((error) => {
  process.stderr.write(`mendgate: ${error.message}\n`);
  process.exitCode = 3;
});
