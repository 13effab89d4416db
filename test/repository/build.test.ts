// @module-tag slow
import { spawn } from 'node:child_process';
import { readdirSync, readFileSync, rmSync, utimesSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import manifest from '../../package.json' with { type: 'json' };

const root = join(import.meta.dirname, '..', '..');
const dist = join(root, 'dist');

/** Runs a Node script in the checkout and waits for it to exit. */
const run = (...args: string[]): Promise<{ code: number | null; stdout: string }> =>
  new Promise((resolve) => {
    const child = spawn(process.execPath, args, { cwd: root, stdio: ['ignore', 'pipe', 'ignore'] });
    let stdout = '';
    child.stdout.on('data', (data) => {
      stdout += String(data);
    });
    child.once('exit', (code) => resolve({ code, stdout }));
  });
const version = () => run('bin/mendgate.js', '--version');
const expectedVersion = { code: 0, stdout: `${manifest.version}\n` };

// The launcher rebuilds missing or outdated output.
beforeAll(async () => expect(await version()).toEqual(expectedVersion), 60_000);

const addStaleFiles = (folder: string): void => {
  for (const name of ['young-TEST.js', 'old-TEST.js']) writeFileSync(join(folder, name), '');
  utimesSync(join(folder, 'old-TEST.js'), 0, 0);
};
const listStaleFiles = (folder: string): string[] => readdirSync(folder).filter((name) => name.includes('TEST'));

const chunks = join(dist, 'chunks');
const folder = join(dist, 'console');
const assets = join(folder, 'assets');
const bundle = () => readFileSync(join(dist, 'mendgate.js'), 'utf8');
const page = () => readFileSync(join(folder, 'index.html'), 'utf8');
let before: { bundle: string; page: string };

// Builds are slow, so all tests share one pair.
beforeAll(async () => {
  before = { bundle: bundle(), page: page() };
  for (const path of [chunks, assets]) addStaleFiles(path);
  const build = () => run('tools/build.ts', '--force');
  expect(await Promise.all([build(), build(), version()])).toMatchObject([{ code: 0 }, { code: 0 }, expectedVersion]);
}, 240_000);
afterAll(() => {
  for (const path of [chunks, assets]) rmSync(join(path, 'young-TEST.js'), { force: true });
});

describe('concurrent bundle builds while the CLI runs', () => {
  test('leave a working bundle and no temporary files', async () => {
    expect(await version()).toEqual(expectedVersion);
    expect([...readdirSync(dist), ...readdirSync(chunks)].filter((name) => /\.\d+$/.test(name))).toEqual([]);
  });

  test('are reproducible', () => expect(bundle()).toBe(before.bundle));

  test('keep recent chunks for running servers and delete old ones', () =>
    expect(listStaleFiles(chunks)).toEqual(['young-TEST.js']));
});

describe('concurrent console builds', () => {
  test('are complete and reproducible', () => {
    expect(page()).toBe(before.page);
    const referenced = [...page().matchAll(/"\/(assets\/[\w.-]+)"/g)].map(([, name = '']) => name);
    expect(referenced.length).toBeGreaterThan(2);
    expect(readdirSync(assets)).toEqual(expect.arrayContaining(referenced.map((name) => name.slice('assets/'.length))));
    expect(readdirSync(assets).filter((name) => /\.\d+$/.test(name))).toEqual([]);
  });

  test('keep recent assets for open pages and delete old ones', () =>
    expect(listStaleFiles(assets)).toEqual(['young-TEST.js']));

  test('contain no inline scripts, styles or fonts', () => {
    expect(page()).not.toMatch(/<script(?![^>]*\ssrc=)|<style|\son\w+=|\sstyle=/);
    const styles = readdirSync(assets).filter((name) => name.endsWith('.css'));
    for (const name of styles) expect(readFileSync(join(assets, name), 'utf8')).not.toContain('data:font');
    expect(readdirSync(assets).filter((name) => name.endsWith('.woff2'))).toHaveLength(8);
  });

  test('use the React production build even when NODE_ENV is test', () => {
    expect(process.env.NODE_ENV, 'NODE_ENV inherited by the build').toBe('test');
    const scripts = readdirSync(assets).filter((name) => name.endsWith('.js'));
    expect(scripts.length).toBeGreaterThan(5);
    const hasDevelopmentCode = (name: string) => /cannot be a descendant of|react-stack-top-frame/.test(text(name));
    const text = (name: string) => readFileSync(join(assets, name), 'utf8');
    // Check only scripts that the page references, since others may be from earlier builds.
    expect(scripts.filter((name) => page().includes(name) && hasDevelopmentCode(name))).toEqual([]);
  });

  test('include third-party license notices', () => {
    const notices = readFileSync(join(folder, 'THIRD-PARTY-LICENSES.txt'), 'utf8');
    for (const name of ['react', '@cloudscape-design/components', '@tanstack/query-core', 'wouter', 'oidc-client-ts'])
      expect(notices).toContain(`${name} `);
    expect(notices).toContain('SIL Open Font License');
  });
});
