import { execFileSync } from 'node:child_process';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import { summarizeStage } from '../../tools/summarize-tests.ts';
import { root } from '../support/source-files.ts';

const report = (passed: number, files: readonly object[] = []): string =>
  JSON.stringify({ numPassedTests: passed, testResults: files });
const file = (status: string, assertionResults: readonly object[], message = ''): object => ({
  name: join(process.cwd(), 'test', 'a.test.ts'),
  status,
  message,
  assertionResults,
});

test.each([
  ['passed tests', 0, report(3), 3, 0],
  ['a failed test', 1, report(3, [file('failed', [{ status: 'failed' }])]), 3, 1],
  ['a stage without tests', 0, undefined, 0, 0],
  ['a failed stage without tests', 1, undefined, 0, 1],
  ['an error outside the tests', 1, report(3), 3, 1],
  ['a truncated report', 0, report(3).slice(0, 20), 0, 1],
  ['an unrecognized report', 0, '{}', 0, 1],
  ['an empty run', 0, report(0), 0, 1],
  ['a failed hook', 1, report(3, [file('failed', [{ status: 'skipped' }])]), 3, 1],
])('counts %s', (_, code, report, passed, failed) => {
  const summary = summarizeStage({ name: 'a', code, report });
  expect([summary.passed, summary.failures.length]).toEqual([passed, failed]);
});

test('lists failed and flaky tests with their errors', () => {
  const reason = 'AssertionError: expected 1\n  to be 2\n    at somewhere.ts:1:2\n    at elsewhere.ts:3:4';
  const tests = [
    { fullName: 'one', status: 'failed', failureMessages: [reason, reason] },
    { fullName: 'two', status: 'passed', failureMessages: [reason] },
    { fullName: 'three', status: 'passed', failureMessages: [] },
  ];
  const files = [file('failed', tests), file('failed', [], reason)];
  const { failures, flaky } = summarizeStage({ name: 'a', code: 1, report: report(2, files) });
  expect(failures).toEqual([
    'test/a.test.ts > one: AssertionError: expected 1 to be 2',
    'test/a.test.ts: AssertionError: expected 1 to be 2',
  ]);
  expect(flaky).toEqual(['test/a.test.ts > two: AssertionError: expected 1 to be 2']);
});

test.each([
  ['in a terminal', {}, []],
  ['on GitHub', { GITHUB_ACTIONS: 'true' }, ['::warning::The stage node was skipped, because it needs cgroup v1.']],
])('says %s why a stage was skipped, and counts it neither as passed nor as failed', (_, env, warnings) => {
  const directory = mkdtempSync(join(tmpdir(), 'mendgate-summary-'));
  onTestFinished(() => rmSync(directory, { recursive: true }));
  writeFileSync(join(directory, 'stages'), 'test 0 12\nnode 0 0 it needs cgroup v1\n');
  writeFileSync(join(directory, 'test.json'), report(3));
  const output = execFileSync(process.execPath, ['tools/summarize-tests.ts', directory], {
    cwd: root,
    env,
    encoding: 'utf8',
  });
  expect(output.trimEnd().split('\n')).toEqual([
    'test                 12 s  tests: 3',
    'node              skipped, because it needs cgroup v1',
    ...warnings,
    '3 passed, 0 failed',
  ]);
});
