// Usage: node tools/check.ts [CHECK...]
// Runs the static checks, by default all of them. Continues after a failure so that one run reports every problem.
import { spawnSync } from 'node:child_process';
import { dirname, join } from 'node:path';
import solution from '../tsconfig.json' with { type: 'json' };

const root = dirname(import.meta.dirname);

type Command = readonly [program: string, ...args: string[]];

const checks: Readonly<Record<string, readonly Command[]>> = {
  // One process for each project, with one checker, needs the least memory. Each checker has its own copy of the types.
  types: solution.references.map(({ path }) => ['tsc', '--project', path, '--checkers', '1']),
  lint: [['biome', 'ci', '--error-on-warnings', '--max-diagnostics=20', '--colors=off']],
  unused: [['knip', '--no-progress']],
  docs: [['node', 'tools/generate-docs.ts', '--check']],
};

/** Runs a program of the repository's packages, prints its output if it fails, and returns whether it succeeded. */
function run([program, ...args]: Command): boolean {
  const { status, stdout, stderr, error } = spawnSync(join(root, 'node_modules', '.bin', program), args, {
    cwd: root,
    encoding: 'utf8',
    // TypeScript is a Go program, whose heap otherwise grows to twice what it uses. The limit is a soft one.
    env: { GOMEMLIMIT: '1800MiB', ...process.env, NO_COLOR: '1' },
  });
  if (error) console.log(`Could not run ${program}: ${error.message}. If it is missing, run \`npm ci\`.`);
  else if (status !== 0) console.log(`${stdout}${stderr}`.trimEnd());
  return status === 0;
}

const names = process.argv.length > 2 ? process.argv.slice(2) : Object.keys(checks);
const unknown = names.find((name) => !Object.hasOwn(checks, name));
if (unknown !== undefined) {
  console.error(`There is no check named "${unknown}". Choose from: ${Object.keys(checks).join(', ')}.`);
  process.exit(2);
}

let failures = 0;
for (const name of names) {
  const startedAt = performance.now();
  const passed = checks[name]?.map(run).every(Boolean);
  const duration = `${((performance.now() - startedAt) / 1000).toFixed(1)} s`;
  console.log(`${passed ? 'passed' : 'FAILED'}  ${name.padEnd(6)} ${duration}`);
  if (!passed) failures++;
}
console.log(`${names.length - failures} passed, ${failures} failed`);
if (failures > 0) process.exitCode = 1;
