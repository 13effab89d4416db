// @module-tag slow
import { execFile } from 'node:child_process';
import { cpSync, mkdirSync, mkdtempSync, readFileSync, realpathSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { promisify } from 'node:util';
import { afterEach, beforeEach, expect, test } from 'vitest';

/** A checkout with the real launcher, in which npm and the bundlers are stubs that log their invocations. */
let root: string;

const npm = `#!/bin/sh
  echo install >>calls.log
  mkdir -p node_modules
  cp package-lock.json node_modules/.package-lock.json
`;
const build = `
  import { appendFileSync } from 'node:fs';
  import { isBuilt, targets } from './build-record.js';
  import { writeBuild } from './write-build.ts';
  for (const [name, target] of Object.entries(targets).filter(([, target]) => !isBuilt(target))) {
    appendFileSync('calls.log', name + '\\n');
    await writeBuild(target, async () => ({ 'mendgate.js': 'console.log(process.env.MENDGATE_COMMAND)' }));
  }
`;
const lock = (version: string): string => JSON.stringify({ packages: { 'node_modules/zod': { version } } });

function write(path: string, text: string): void {
  mkdirSync(dirname(join(root, path)), { recursive: true });
  writeFileSync(join(root, path), text, { mode: 0o755 });
}
const remove = (path: string): void => rmSync(join(root, path), { recursive: true });
const run = (script: string, env: object = {}) =>
  promisify(execFile)(process.execPath, [join(root, script)], { env: { PATH: `${root}:${process.env.PATH}`, ...env } });

/** Returns the calls since the last time. */
function takeCalls(): string[] {
  const calls = readFileSync(join(root, 'calls.log'), 'utf8').split('\n').filter(Boolean);
  write('calls.log', '');
  return calls;
}

beforeEach(() => {
  root = realpathSync(mkdtempSync(join(tmpdir(), 'mendgate-checkout-')));
  const tools = ['build-record.js', 'file-lock.ts', 'install.js', 'prepare.js', 'write-build.ts'];
  for (const path of ['bin', 'package.json', ...tools.map((name) => `tools/${name}`)])
    cpSync(join(import.meta.dirname, '../..', path), join(root, path), { recursive: true });
  write('package-lock.json', lock('1.0.0'));
  write('npm', npm);
  write('tools/build.ts', build);
  write('src/a.ts', 'a');
});
afterEach(() => remove('.'));

test('the launcher installs and builds only what is missing or outdated, and suggests npx', async () => {
  const steps: [string, () => void, string[]][] = [
    ['a fresh clone', () => undefined, ['install', 'bundle', 'console']],
    ['no change', () => undefined, []],
    ['a new lock file', () => write('package-lock.json', lock('1.0.1')), ['install', 'bundle', 'console']],
    ['no node_modules', () => remove('node_modules'), ['install']],
    ['an edited source', () => write('src/a.ts', 'b'), ['bundle']],
    ['a deleted source', () => remove('src/a.ts'), ['bundle']],
    ['a new console source', () => write('console/a.tsx', ''), ['console']],
    ['a new contract', () => write('src/contracts/a.ts', ''), ['bundle', 'console']],
    ['a new view', () => write('src/views/a.ts', ''), ['bundle', 'console']],
    ['a deleted bundle', () => remove('dist/mendgate.js'), ['bundle']],
  ];
  for (const [name, change, calls] of steps) {
    change();
    expect((await run('bin/mendgate.js')).stdout, name).toBe('npx mendgate\n');
    expect(takeCalls(), name).toEqual(calls);
  }
});

test('the launcher does not run the previous build after a failed one', async () => {
  await run('bin/mendgate.js');
  write('tools/build.ts', 'process.exit(1)');
  await expect(run('bin/mendgate.js')).rejects.toMatchObject({ code: 3, stdout: '' });
});

test('concurrent runs install only once', async () => {
  await Promise.all([1, 2, 3].map(() => run('tools/install.js')));
  expect(takeCalls()).toEqual(['install']);
});

test.each([
  ['failed', 'exit 1'],
  ['was killed', 'kill -KILL $PPID'],
])('installs again after an installation that %s', async (_, command) => {
  write('npm', `#!/bin/sh\n${command}`);
  await expect(run('tools/install.js')).rejects.toThrow('npm ci');
  write('npm', npm);
  await run('tools/install.js');
  expect(takeCalls()).toEqual(['install']);
});

test('npm ci and npx build nothing in a clone', async () => {
  write('calls.log', '');
  for (const INIT_CWD of [root, join(root, 'src')]) await run('tools/prepare.js', { INIT_CWD });
  expect(takeCalls()).toEqual([]);
});

test.each([{}, { npm_config_global: 'true', npm_config_install_links: 'true' }])(
  'an installation from Git with the options %o builds the package without them, and fails if the build does',
  async (options) => {
    write('npm', '#!/bin/sh\necho "$@" $npm_config_global $npm_config_install_links >>calls.log; exit 7');
    await expect(run('tools/prepare.js', { INIT_CWD: `${root}-app`, ...options })).rejects.toMatchObject({ code: 7 });
    expect(takeCalls()).toEqual(['run prepack']);
  },
);

test.each([{ npm_config_global: 'true' }, { npm_config_location: 'global' }])(
  'an installation from Git with the options %o asks for --install-links',
  async (options) => {
    await expect(run('tools/prepare.js', { INIT_CWD: tmpdir(), ...options })).rejects.toThrow('needs --install-links');
  },
);
