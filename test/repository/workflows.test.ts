import { execFileSync } from 'node:child_process';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { parse } from 'yaml';
import manifest from '../../package.json' with { type: 'json' };
import { listFiles, readText, root } from '../support/source-files.ts';

const { jobs } = parse(readText('.github/workflows/ci.yml'));

test('every action is pinned to a commit, with its version in a comment', () => {
  const actions = listFiles('.github/workflows/*.yml').flatMap(
    (file) => readText(file).match(/(?<=uses: )[^.].*/g) ?? [],
  );
  expect(actions).toContainEqual(expect.stringMatching(/^actions\/checkout@/));
  expect(actions.filter((action) => !/@[0-9a-f]{40} # v[\d.]+$/.test(action))).toEqual([]);
});

test('CI runs on the oldest supported version of Node.js', () => {
  const node = Number(manifest.engines.node.replace('>=', ''));
  expect(jobs.platform.strategy.matrix.include).toContainEqual(expect.objectContaining({ node }));
});

test('the workflows and the image use no other version of Node.js', () => {
  const versions = [...listFiles('.github/workflows/*.yml'), 'deploy/Dockerfile'].flatMap(
    (file) => readText(file).match(/(?<=\bnode(-version)?: ?)\d+/g) ?? [],
  );
  expect(new Set(versions)).toEqual(new Set([manifest.engines.node.replace('>=', '')]));
});

test('the required check waits for every other job', () => {
  expect([...jobs.result.needs, 'result'].sort()).toEqual(Object.keys(jobs).sort());
});

test.each([
  ['', 'browser:smoke'],
  ['full', 'browser'],
])('the selection "%s", as the workflow passes it, lists the stages test and %s', (selection, stage) => {
  const output = execFileSync(join(root, '.ci/run'), ['--list', selection], { cwd: root, encoding: 'utf8' });
  expect(output.trim().split(' ')).toEqual(expect.arrayContaining(['test', stage]));
});
