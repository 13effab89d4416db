import { spawn, spawnSync } from 'node:child_process';
import { cpSync, existsSync, mkdirSync, mkdtempSync, readFileSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { pathToFileURL } from 'node:url';
import { afterAll, afterEach, beforeEach, describe, expect, test } from 'vitest';

const tools = join(import.meta.dirname, '..', '..', 'tools');
const toolUrl = (name: string): string => JSON.stringify(pathToFileURL(join(tools, name)).href);

/** A checkout in which npm and the build are stubs that log their invocations. */
let root: string;
const resolvePath = (...path: string[]): string => join(root, ...path);
const readCallLog = (): string[] => readFileSync(resolvePath('calls.log'), 'utf8').split('\n').filter(Boolean);

const npm = `
  const { appendFileSync, mkdirSync, readFileSync, writeFileSync, symlinkSync, existsSync } = require('node:fs');
  appendFileSync('calls.log', 'install begins\\n');
  Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, 150);
  mkdirSync('node_modules/node/bin', { recursive: true });
  writeFileSync('node_modules/node/package.json', '{"name":"node"}');
  if (!existsSync('node_modules/node/bin/node')) symlinkSync(process.execPath, 'node_modules/node/bin/node');
  const { packages } = JSON.parse(readFileSync('package-lock.json', 'utf8'));
  if (process.argv.includes('--workspaces=false')) delete packages['node_modules/mendgate-extras'];
  writeFileSync('node_modules/.package-lock.json', JSON.stringify({ packages }));
  writeFileSync('npm-arguments', process.argv.slice(2).join(' '));
  for (const name of ['index.js', 'index.js.map']) writeFileSync('node_modules/node/' + name, '');
  appendFileSync('calls.log', 'install ends\\n');
`;
const build = `
  import { appendFileSync, mkdirSync, writeFileSync } from 'node:fs';
  import { bundleStamp, hashConsoleSources, consoleStampPath, hashBundleSources } from ${toolUrl('prepare.js')};
  const [, , , target] = process.argv;
  appendFileSync('calls.log', target + '\\n');
  mkdirSync('dist/console', { recursive: true });
  if (target === 'bundle') writeFileSync('dist/mendgate.js', bundleStamp(hashBundleSources('.')) + '\\n');
  if (target === 'console') writeFileSync(consoleStampPath('.'), hashConsoleSources('.'));
`;
const lock = (version: string, added?: string): string =>
  JSON.stringify({
    packages: {
      '': { devDependencies: { zod: version, ...(added && { [added]: version }) } },
      'node_modules/zod': { version, integrity: `sha512-${version}` },
      'node_modules/mendgate-extras': { link: true },
      ...(added && { [`node_modules/${added}`]: { version } }),
    },
  });

beforeEach(() => {
  root = mkdtempSync(join(tmpdir(), 'mendgate-checkout-'));
  for (const folder of ['src/contracts', 'statemachines', 'tools/console', 'console', 'npm'])
    mkdirSync(resolvePath(folder), { recursive: true });
  writeFileSync(resolvePath('package.json'), '{"type":"module"}');
  writeFileSync(resolvePath('npm', 'package.json'), '{}');
  writeFileSync(resolvePath('npm', 'npm-cli.js'), npm);
  writeFileSync(resolvePath('tools', 'build.ts'), build);
  writeFileSync(resolvePath('tools', 'bundler.ts'), '');
  writeFileSync(resolvePath('package-lock.json'), lock('1.0.0'));
  writeFileSync(resolvePath('src', 'a.ts'), 'export {};');
  writeFileSync(resolvePath('console', 'a.tsx'), 'export {};');
  writeFileSync(resolvePath('calls.log'), '');
});
afterEach(() => rmSync(root, { recursive: true, force: true }));

const script = `import { prepare } from ${toolUrl('prepare.js')}; prepare('.', { extras: process.argv[1] === 'extras' });`;
const env = (): NodeJS.ProcessEnv => ({ ...process.env, npm_execpath: resolvePath('npm', 'npm-cli.js') });
const node = ['--input-type=module', '-e', script];
function runPrepare(...args: string[]): string[] {
  const before = readCallLog().length;
  const { status, stderr } = spawnSync(process.execPath, [...node, ...args], {
    cwd: root,
    env: env(),
    encoding: 'utf8',
  });
  expect(status, stderr).toBe(0);
  return readCallLog().slice(before);
}

const allSteps = ['install begins', 'install ends', 'bundle', 'console'];

test('installs and builds a fresh clone only once', () => {
  expect(runPrepare()).toEqual(allSteps);
  expect(runPrepare()).toEqual([]);
});

test('rebuilds after a check that found nothing to do, and again if the result is deleted', () => {
  expect([runPrepare(), runPrepare()]).toEqual([allSteps, []]);
  for (let round = 0; round < 2; round++) {
    rmSync(resolvePath('dist'), { recursive: true });
    expect(runPrepare()).toEqual(['bundle', 'console']);
  }
});

test('adds the extras once a command needs them, and keeps them', () => {
  runPrepare();
  expect(runPrepare('extras')).toEqual(['install begins', 'install ends']);
  expect(readFileSync(resolvePath('npm-arguments'), 'utf8')).toMatch(/^install --no-save /);
  expect([...runPrepare(), ...runPrepare('extras')]).toEqual([]);
});

test('deletes source maps after installing', () => {
  runPrepare();
  const files = ['index.js', 'index.js.map'];
  expect(files.filter((name) => existsSync(resolvePath('node_modules', 'node', name)))).toEqual(['index.js']);
});

describe('rebuilds when', () => {
  // Preparation is slow, so run it once and copy the result.
  let preparedCopy: string | undefined;
  beforeEach(() => {
    if (preparedCopy === undefined) {
      runPrepare();
      preparedCopy = mkdtempSync(join(tmpdir(), 'mendgate-ready-'));
      cpSync(root, preparedCopy, { recursive: true, verbatimSymlinks: true });
    } else cpSync(preparedCopy, root, { recursive: true, verbatimSymlinks: true });
  });
  afterAll(() => void (preparedCopy && rmSync(preparedCopy, { recursive: true })));

  test.each<[string, () => void, string[]]>([
    ['the lock file changed', () => writeFileSync(resolvePath('package-lock.json'), lock('1.0.1')), allSteps],
    ['a package was added', () => writeFileSync(resolvePath('package-lock.json'), lock('1.0.0', 'yaml')), allSteps],
    [
      'node_modules was deleted',
      () => rmSync(resolvePath('node_modules'), { recursive: true }),
      ['install begins', 'install ends'],
    ],
    ['a source changed', () => writeFileSync(resolvePath('src', 'a.ts'), 'export const a = 1;'), ['bundle']],
    ['a source was added', () => writeFileSync(resolvePath('src', 'b.ts'), ''), ['bundle']],
    ['a source was deleted', () => rmSync(resolvePath('src', 'a.ts')), ['bundle']],
    ['a state machine changed', () => writeFileSync(resolvePath('statemachines', 'a.asl.json'), '{}'), ['bundle']],
    [
      'a console source changed',
      () => writeFileSync(resolvePath('console', 'a.tsx'), 'export const a = 1;'),
      ['console'],
    ],
    ['a contract changed', () => writeFileSync(resolvePath('src', 'contracts', 'a.ts'), ''), ['bundle', 'console']],
    ['the console build was deleted', () => rmSync(resolvePath('dist', 'console'), { recursive: true }), ['console']],
    ['dist was deleted', () => rmSync(resolvePath('dist'), { recursive: true }), ['bundle', 'console']],
    ['the bundle was deleted', () => rmSync(resolvePath('dist', 'mendgate.js')), ['bundle']],
    ['the bundle is empty', () => writeFileSync(resolvePath('dist', 'mendgate.js'), ''), ['bundle']],
  ])('%s', (_, change, expectedSteps) => {
    change();
    expect(runPrepare()).toEqual(expectedSteps);
    expect(runPrepare()).toEqual([]);
  });

  test('dependencies were installed manually, without reinstalling', () => {
    writeFileSync(resolvePath('package-lock.json'), lock('2.0.0'));
    writeFileSync(resolvePath('node_modules', '.package-lock.json'), lock('2.0.0'));
    expect(runPrepare()).toEqual(['bundle', 'console']);
  });
});

test('concurrent runs install only once', async () => {
  const codes = await Promise.all(
    [1, 2, 3].map(
      () =>
        new Promise((resolve) =>
          spawn(process.execPath, node, { cwd: root, env: env(), stdio: 'ignore' }).once('exit', resolve),
        ),
    ),
  );
  expect(codes).toEqual([0, 0, 0]);
  expect(readCallLog().filter((line) => line.startsWith('install'))).toEqual(['install begins', 'install ends']);
});

test('ignores the stale lock of a killed installer', () => {
  const { pid } = spawnSync(process.execPath, ['-e', '']);
  writeFileSync(resolvePath('.installing'), String(pid));
  expect(runPrepare()).toEqual(allSteps);
});

test('reports a failed install and releases the lock', () => {
  writeFileSync(resolvePath('npm', 'npm-cli.js'), 'process.exit(1)');
  const run = () => spawnSync(process.execPath, node, { cwd: root, env: env(), encoding: 'utf8' });
  expect(run()).toMatchObject({ status: 1, stderr: expect.stringContaining('npm ci --workspaces=false failed') });
  writeFileSync(resolvePath('npm', 'npm-cli.js'), npm);
  expect(runPrepare()).toEqual(allSteps);
});

test('supports symlinks in the sources', () => {
  runPrepare();
  symlinkSync(resolvePath('src', 'a.ts'), resolvePath('src', 'link.ts'));
  expect(runPrepare()).toEqual(['bundle']);
});
