// Usage: node tools/check.ts [--parallel] [CHECK...]
// Runs the static checks, by default all of them. Continues after a failure so that one run reports every problem.
// `--parallel` runs two programs at a time, which is faster and needs up to 6 GB of memory.
import { execFile, execFileSync } from 'node:child_process';
import { readFileSync } from 'node:fs';
import { dirname, join, resolve as resolvePath } from 'node:path';
import { parseArgs } from 'node:util';
import pLimit from 'p-limit';
import solution from '../tsconfig.json' with { type: 'json' };
import { ensureRuff, ensureShellCheck } from './linters/install.ts';

const root = dirname(import.meta.dirname);
const { values, positionals } = parseArgs({ allowPositionals: true, options: { parallel: { type: 'boolean' } } });
const limit = pLimit(values.parallel ? 2 : 1);
/** TypeScript is a Go program. A soft limit on its heap saves memory, and collecting garbage less often saves time. */
const heapSettings = values.parallel ? { GOMEMLIMIT: '3GiB', GOGC: '400' } : { GOMEMLIMIT: '1800MiB' };

interface Result {
  passed: boolean;
  seconds: number;
}

const checks: Readonly<Record<string, () => Promise<Result>[]>> = {
  types: checkTypes,
  lint: () => [run('biome', 'ci', '--error-on-warnings', '--max-diagnostics=20', '--colors=off')],
  unused: () => [run('knip', '--no-progress')],
  docs: () => [run(process.execPath, 'tools/generate-docs.ts', '--check')],
  python: () => [run(ensureRuff(), 'check'), run(ensureRuff(), 'format', '--check')],
  shell: () => [run(ensureShellCheck(), ...listShellScripts())],
};

/** Lists the scripts that Git does not ignore. Unlike `git ls-files`, `git grep` leaves out deleted files. */
function listShellScripts(): string[] {
  const args = ['grep', '--untracked', '--files-with-matches', '', '--', '*.sh', '.ci/run'];
  return execFileSync('git', args, { cwd: root, encoding: 'utf8' }).trim().split('\n');
}

/** Checks each project after those whose declarations it reads. The solution lists those before it. */
function checkTypes(): Promise<Result>[] {
  const results = new Map<string, Promise<Result>>();
  for (const { path } of solution.references) {
    const project: { references?: { path: string }[] } = JSON.parse(
      readFileSync(join(root, path, 'tsconfig.json'), 'utf8'),
    );
    const referenced = Promise.all(project.references?.map((other) => results.get(join(path, other.path))) ?? []);
    // One process for each project, with one checker, needs the least memory. Each checker has its own copy of the types.
    const result = referenced.then(() => run('tsc', '--project', path, '--checkers', '1'));
    results.set(path, result);
  }
  return [...results.values()];
}

/** Runs a package's program or an absolute path when its turn comes, and prints its output if it fails. */
function run(program: string, ...args: string[]): Promise<Result> {
  const env = { ...heapSettings, ...process.env, NO_COLOR: '1' };
  return limit(() => {
    const { promise, resolve } = Promise.withResolvers<Result>();
    const startedAt = performance.now();
    execFile(resolvePath(root, 'node_modules', '.bin', program), args, { cwd: root, env }, (error, stdout, stderr) => {
      if (typeof error?.code === 'string')
        console.log(`Could not run ${program}: ${error.message}. If it is missing, run \`npm ci\`.`);
      else if (error) console.log(`${stdout}${stderr}`.trimEnd());
      resolve({ passed: error === null, seconds: (performance.now() - startedAt) / 1000 });
    });
    return promise;
  });
}

const names = positionals.length > 0 ? positionals : Object.keys(checks);
const unknown = names.find((name) => !Object.hasOwn(checks, name));
if (unknown !== undefined) {
  console.error(`There is no check named "${unknown}". Choose from: ${Object.keys(checks).join(', ')}.`);
  process.exit(2);
}

let failures = 0;
async function runCheck(name: string): Promise<void> {
  const results = await Promise.try(() => Promise.all(checks[name]?.() ?? [])).catch((error: Error) => {
    console.log(error.message);
    return [{ passed: false, seconds: 0 }];
  });
  const passed = results.every((result) => result.passed);
  const seconds = results.reduce((sum, result) => sum + result.seconds, 0);
  console.log(`${passed ? 'passed' : 'FAILED'}  ${name.padEnd(6)} ${seconds.toFixed(1)} s`);
  if (!passed) failures++;
}
// The other checks run in turn beside the type check, which takes the longest and so should not wait for them.
await pLimit(limit.concurrency).map(names, runCheck);
console.log(`${names.length - failures} passed, ${failures} failed`);
if (failures > 0) process.exitCode = 1;
