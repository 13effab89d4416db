// @module-tag slow
import { describe, expect, test } from 'vitest';
import { presentPlan } from '../../../../src/core/planning/diff.ts';
import {
  type ConfigFault,
  password,
  planConfigFix,
  printManifest,
} from '../../../support/server/config-pull-requests.ts';

const toFiles: ConfigFault['toFiles'] = (text, key) => ({ 'shop/settings.yaml': printManifest(text, key) });
const toCache: ConfigFault['toFiles'] = (text, key) => ({
  'shop/cache.yaml': printManifest(text, key).replace('v1\nkind: ConfigMap', 'example.com/v1\nkind: Cache'),
});
const ini = (port: number) => `[database]\npassword = ${password}\nport = ${port}\n`;
const iniFault = { key: 'app.ini', good: ini(5432), bad: ini(5433), toFiles };
const fixedFiles = toFiles(iniFault.good, iniFault.key);

describe('a file with a credential in an unchanged line', () => {
  const python = (first: string, last: string) =>
    `import os\n${first}password = getenv('DB_PASSWORD')\n${last}debug = False\n`;
  const json = (pool: number) =>
    `{\n  "url": "postgres://app:${password}@db/app",\n  "apiKey": "k3y-${password}",\n  "pool": ${pool}\n}\n`;
  const php = (end: string) => `<?php\ndefine('DB_PASSWORD', '${password}');\n\ndefine('WP_DEBUG', false)${end}\n`;

  test.for<ConfigFault>([
    { key: 'settings.py', good: python('', ''), bad: python('workers = 0\n', 'timeout = 0\n'), toFiles },
    { key: 'db-secrets.json', good: json(20), bad: json(1), toFiles },
    { key: 'wp-config.php', good: php(';'), bad: php(''), toFiles, edits: [{ replace: 'false)', value: 'false);' }] },
  ])('gets a pull request that keeps the line, and the credential is not stored: $key', async (fault) => {
    const { plan, host, execute, readPull } = await planConfigFix(fault);
    const result = await execute();
    expect(result, plan.solution).toMatchObject({ outcome: 'pending', notice: 'review' });
    expect(readPull(0)).toEqual(toFiles(fault.good, fault.key));
    expect(JSON.stringify([plan, result, host.pulls, host.git('log', '--all')])).not.toContain(password);
  });

  test('waits for the sync after the merge, and is reverted with the line intact', async () => {
    const { host, execute, rollBack, sync, readPull } = await planConfigFix(iniFault);
    await execute();
    host.pulls.map(host.merge);
    expect(await execute()).toMatchObject({ outcome: 'pending', message: expect.stringContaining('to sync') });
    sync(iniFault.good);
    expect(await execute()).toMatchObject({ outcome: 'done' });
    await rollBack();
    expect(readPull(1)).toEqual(toFiles(iniFault.bad, iniFault.key));
  });

  test('keeps a credential that was rotated after the plan was made', async () => {
    const { host, execute, sync, readPull } = await planConfigFix(iniFault);
    const rotate = (text: string) => text.replace(password, 'rotated-Pw77a');
    host.commit(toFiles(rotate(iniFault.bad), iniFault.key));
    sync(rotate(iniFault.bad));
    await execute();
    expect(readPull(0)).toEqual(toFiles(rotate(iniFault.good), iniFault.key));
  });
});

describe('a line that has a credential', () => {
  const url = (port: number) => `url = postgres://app:${password}@db:${port}/app\npool = 5\n`;
  const fault = { key: 'app.ini', good: url(5432), bad: url(5433), toFiles };
  const inOneLine: ConfigFault['toFiles'] = (text, key) => ({
    'shop/settings.yaml': printManifest('', key).replace('|', JSON.stringify(text)),
  });

  test.for<[string, ConfigFault]>([
    ['a revert', fault],
    ['an edit', { ...fault, edits: [{ replace: 'secret:0a1b2c3d@db:5433', value: 'secret:0a1b2c3d@db:5432' }] }],
    ['a file in one line', { ...iniFault, toFiles: inOneLine }],
    ['a custom resource', { ...fault, type: { apiVersion: 'example.com/v1', kind: 'Cache' }, toFiles: toCache }],
  ])('keeps it in a pull request and in its revert, and does not show it: %s', async ([_, config]) => {
    const { plan, host, execute, rollBack, sync, readPull } = await planConfigFix(config);
    expect(await execute(), plan.solution).toMatchObject({ outcome: 'pending', notice: 'review' });
    expect(readPull(0)).toEqual(config.toFiles(config.good, config.key));
    host.pulls.map(host.merge);
    sync(config.good);
    await rollBack();
    expect(readPull(1)).toEqual(config.toFiles(config.bad, config.key));
    expect(JSON.stringify([presentPlan(plan), host.pulls, host.git('log', '--all')])).not.toContain(password);
  });
});

test('a custom resource that Argo CD manages is changed in Git', async () => {
  const type = { apiVersion: 'example.com/v1', kind: 'Cache' };
  const fault = { key: 'policy', good: 'evict lru\n', bad: 'evict never\n', toFiles: toCache, type };
  const { plan, execute, readPull } = await planConfigFix(fault);
  expect(await execute(), plan.solution).toMatchObject({ outcome: 'pending', notice: 'review' });
  expect(readPull(0)).toEqual(toCache(fault.good, fault.key));
});

test('an edit is not committed if the plan showed another diff', async () => {
  const { plan, host, execute } = await planConfigFix(iniFault);
  const [step] = plan.steps;
  if (step?.type === 'git.change') step.fileDiff = step.fileDiff?.replace('port = 5432', 'port = 6432');
  await expect(execute()).rejects.toThrow('other lines than the diff that was approved');
  expect(host.pulls).toEqual([]);
});

test('a pull request is opened and followed in a cluster that has only a reader', async () => {
  const { host, execute, sync } = await planConfigFix(iniFault, { hasExecutor: false });
  await execute();
  host.pulls.map(host.merge);
  sync(iniFault.good);
  expect(await execute()).toMatchObject({ outcome: 'done' });
});

test('only the planned value shows that a user has committed a change, or its revert', async () => {
  const { observe, sync } = await planConfigFix(iniFault);
  const states = [];
  for (const text of [iniFault.bad, iniFault.good, ini(22)]) {
    sync(text);
    states.push([(await observe('forward'))?.is, (await observe('rollback'))?.is]);
  }
  expect(states).toEqual([
    ['waiting', 'applied'],
    ['applied', 'waiting'],
    ['stale', 'stale'],
  ]);
});

describe.for([
  { provider: 'github', push: 'refs', open: 'pulls' },
  { provider: 'gitlab', push: 'commits', open: 'merge_requests' },
])('a slow $provider host', ({ provider, push, open }) => {
  const branch = 'mendgate/fix-p1-1';
  const unavailable = { code: 'Unavailable' };

  test('gets one commit and one pull request if each response is lost while the base branch moves', async () => {
    const { host, execute, readPull } = await planConfigFix(iniFault, { provider });
    host.faults.set(push, 'lose response').set(open, 'lose response');
    await expect(execute()).rejects.toMatchObject(unavailable);
    const pushed = host.getHead(branch);
    host.commit({ 'README.md': 'Unrelated' });
    await expect(execute()).rejects.toMatchObject(unavailable);
    expect(await execute()).toMatchObject({ outcome: 'pending' });
    expect([host.pulls.length, host.getHead(branch), readPull(0)]).toEqual([1, pushed, fixedFiles]);
  });

  test.for([push, open])(
    'is asked again if it refuses a write to %s as a repetition that it does not show yet',
    async (write) => {
      const { host, execute, readPull } = await planConfigFix(iniFault, { provider });
      host.faults.set(write, 'already exists');
      await expect(execute()).rejects.toMatchObject(unavailable);
      expect(await execute()).toMatchObject({ outcome: 'pending' });
      expect([host.pulls.length, readPull(0)]).toEqual([1, fixedFiles]);
    },
  );

  test.for([
    ['another edit', [toFiles(ini(22), iniFault.key)]],
    ['the edit and another file', [{ ...fixedFiles, 'shop/job.yaml': 'kind: Job' }]],
    ['the edit on top of another commit', [{ 'shop/job.yaml': 'kind: Job' }, fixedFiles]],
  ] as const)('keeps a branch that has %s, and gets no pull request for it', async ([_, commits]) => {
    const { host, execute, rollBack } = await planConfigFix(iniFault, { provider });
    host.git('switch', '-c', branch);
    const head = commits.map((files) => host.commit(files)).at(-1);
    host.git('switch', 'main');
    await expect(execute()).rejects.toThrow(/someone else has made or changed the branch/);
    await rollBack();
    expect([host.pulls, host.getHead(branch)]).toEqual([[], head]);
  });
});
