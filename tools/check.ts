// Usage: node tools/check.ts
// Runs all static checks. Continues after a failure so that one run reports every problem.
import { spawnSync } from 'node:child_process';
import { dirname, join } from 'node:path';

const root = dirname(import.meta.dirname);
const modules = join(root, 'node_modules');

const checks: readonly [name: string, command: string, args: readonly string[]][] = [
  ['types', join(modules, '.bin', 'tsc'), ['--noEmit', '-p', '.']],
  // The console is a separate TypeScript project because it uses browser globals.
  ['console', join(modules, '.bin', 'tsc'), ['--noEmit', '-p', 'console']],
  ['lint', join(modules, '.bin', 'biome'), ['ci', '--error-on-warnings', '--max-diagnostics=20', '--colors=off']],
  [
    'boundaries',
    process.execPath,
    [join(modules, 'vitest', 'vitest.mjs'), 'run', '--reporter=dot', 'test/repository/architecture'],
  ],
  ['dead code', join(modules, '.bin', 'knip'), ['--no-progress']],
  ['docs', process.execPath, [join(root, 'tools/generate-docs.ts'), '--check']],
];

const failed: string[] = [];
for (const [name, command, args] of checks) {
  const startedAt = performance.now();
  const { status, stdout, stderr } = spawnSync(command, args, {
    cwd: root,
    encoding: 'utf8',
    env: { ...process.env, NO_COLOR: '1' },
  });
  const passed = status === 0;
  const duration = `${((performance.now() - startedAt) / 1000).toFixed(1)} s`;
  console.log(`${passed ? 'passed' : 'FAILED'}  ${name.padEnd(10)} ${duration}`);
  if (passed) continue;
  failed.push(name);
  console.log(`${stdout}${stderr}`.trimEnd());
}
console.log(`${checks.length - failed.length} passed, ${failed.length} failed`);
if (failed.length > 0) process.exitCode = 1;
