// @module-tag slow
import { type ChildProcess, spawn, spawnSync } from 'node:child_process';
import {
  copyFileSync,
  existsSync,
  mkdirSync,
  mkdtempSync,
  readFileSync,
  rmSync,
  symlinkSync,
  writeFileSync,
} from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { transform } from 'esbuild';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { findNode, isSupportedNode } from '../../bin/node24.js';

const root = join(import.meta.dirname, '..', '..');

/** An installed package with a stub bundle that echoes its input. It has no sources, so nothing is built. */
const packageDir = mkdtempSync(join(tmpdir(), 'mendgate-launcher-'));
const launcher = join(packageDir, 'bin', 'mendgate.js');
const bundle = `
  import { writeFileSync } from 'node:fs';
  const args = process.argv.slice(2);
  if (args[0] === 'exit') process.exitCode = Number(args[1]);
  else if (args[0] === 'throw') throw new Error('broken on purpose');
  else if (args[0] === 'wait') {
    const alive = setInterval(() => {}, 1000);
    for (const signal of ['SIGINT', 'SIGTERM']) process.once(signal, () => { clearInterval(alive); writeFileSync(args[1], signal); process.exitCode = 7; });
    console.log('ready ' + process.pid);
  } else console.log(JSON.stringify({ args, root: process.env.MENDGATE_ROOT, version: process.version }));
`;

/** Fakes an old `process.version`. Child processes are unaffected. */
const oldNode = ['--import', `data:text/javascript,Object.defineProperty(process,'version',{value:'v20.19.0'});`];

beforeAll(() => {
  for (const folder of ['bin', 'dist']) mkdirSync(join(packageDir, folder));
  writeFileSync(join(packageDir, 'package.json'), '{"type":"module"}');
  writeFileSync(join(packageDir, 'dist', 'mendgate.js'), bundle);
  for (const name of ['mendgate.js', 'node24.js']) copyFileSync(join(root, 'bin', name), join(packageDir, 'bin', name));
});
afterAll(() => rmSync(packageDir, { recursive: true, force: true }));

const run = (node: readonly string[], ...args: string[]) =>
  spawnSync(process.execPath, [...node, launcher, ...args], { encoding: 'utf8' });

/** Runs a test with a newer Node binary in `node_modules`, as `npm install node` provides. */
function withLocalNode(act: () => void | Promise<void>): () => Promise<void> {
  return async () => {
    const nodeDir = join(packageDir, 'node_modules', 'node');
    mkdirSync(join(nodeDir, 'bin'), { recursive: true });
    writeFileSync(join(nodeDir, 'package.json'), '{"name":"node"}');
    symlinkSync(process.execPath, join(nodeDir, 'bin', 'node'));
    try {
      await act();
    } finally {
      rmSync(join(packageDir, 'node_modules'), { recursive: true, force: true });
    }
  };
}

test.each([
  ['v24.0.0', true],
  ['v26.1.0', true],
  ['v100.0.0', true],
  ['v23.11.1', false],
  ['v20.20.2', false],
  ['v4.9.1', false],
  ['', false],
  ['nonsense', false],
])('Node %s is new enough: %s', (version, expected) => {
  expect(isSupportedNode(version)).toBe(expected);
});

test('prefers the running Node and falls back to the one in node_modules', () => {
  expect(findNode(packageDir)).toBe(process.execPath);
  expect(findNode(root, 'v20.0.0')).toBe(join(root, 'node_modules', 'node', 'bin', 'node'));
  expect(findNode(packageDir, 'v20.0.0')).toBeUndefined();
});

test('exits with 3 and installation instructions when no supported Node is found', () => {
  const { status, stdout, stderr } = run(oldNode, 'start');
  expect({ status, stdout }).toEqual({ status: 3, stdout: '' });
  expect(stderr).toMatch(/Node v20\.19\.0.*needs Node 24/);
  expect(stderr).toMatch(/nodejs\.org|npm install node@24/);
});

describe.each([
  ['in this process', []],
  ['in a newer Node', oldNode],
])('%s', (_, node) => {
  test(
    'forwards arguments unchanged and sets MENDGATE_ROOT',
    withLocalNode(() => {
      const unusualArgs = ['alarm', 'a b', '', '--x=$HOME', 'ü"\'\\', '*'];
      const { status, stdout } = run(node, ...unusualArgs);
      expect(status).toBe(0);
      expect(JSON.parse(stdout)).toEqual({ args: unusualArgs, root: packageDir, version: process.version });
    }),
  );

  test.each([0, 1, 2, 3, 42])('forwards exit code %i', (code) =>
    withLocalNode(() => expect(run(node, 'exit', String(code)).status).toBe(code))(),
  );

  test(
    'exits with 3 and prints the error when the bundle throws',
    withLocalNode(() => {
      const { status, stderr } = run(node, 'throw');
      expect(status).toBe(3);
      expect(stderr).toContain('broken on purpose');
    }),
  );

  test.each(['SIGINT', 'SIGTERM'] as const)('forwards %s to the bundle', (signal) =>
    withLocalNode(async () => {
      const signalFile = join(packageDir, `${signal}-${node.length}`);
      const { child } = await startAndWait(node, signalFile);
      child.kill(signal);
      expect(await waitForExit(child)).toBe(7);
      expect(existsSync(signalFile)).toBe(true);
    })(),
  );
});

test(
  'the child process stops when the launcher receives SIGKILL',
  withLocalNode(async () => {
    const signalFile = join(packageDir, 'orphan');
    const { child, pid } = await startAndWait(oldNode, signalFile);
    expect(pid).not.toBe(child.pid);
    child.kill('SIGKILL');
    await waitForExit(child);
    // The child runs its normal signal handler.
    await waitForFile(signalFile);
  }),
);

test('the launcher uses no syntax newer than ES2020', async () => {
  for (const name of ['bin/mendgate.js', 'bin/node24.js']) {
    const text = readFileSync(join(root, name), 'utf8');
    const minify = (code: string) => transform(code, { target: 'esnext', minifyWhitespace: true });
    // Targeting ES2020 changes the output only if the source uses newer syntax.
    const lowered = await transform(text, { target: 'es2020' });
    expect((await minify(lowered.code)).code, name).toBe((await minify(text)).code);
  }
});

/** Starts the stub bundle and returns its PID once its signal handlers are installed. */
async function startAndWait(
  node: readonly string[],
  signalFile: string,
): Promise<{ child: ChildProcess; pid: number }> {
  const child = spawn(process.execPath, [...node, launcher, 'wait', signalFile], {
    stdio: ['ignore', 'pipe', 'inherit'],
  });
  const line = await new Promise<string>((resolve) => child.stdout?.once('data', (data) => resolve(String(data))));
  return { child, pid: Number(/ready (\d+)/.exec(line)?.[1]) };
}

const waitForExit = (child: ChildProcess): Promise<number | null> =>
  new Promise((resolve) => child.once('exit', (code) => resolve(code)));

/** Polls until the file exists or the test times out. */
async function waitForFile(path: string): Promise<void> {
  while (!existsSync(path)) await new Promise((resolve) => setImmediate(resolve));
}
