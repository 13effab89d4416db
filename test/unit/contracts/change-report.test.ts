import { expect, test } from 'vitest';
import { type Change, type FieldDiff, formatOwnManager } from '../../../src/contracts/changes/change.ts';
import { describeGaps } from '../../../src/contracts/changes/history.ts';
import { buildChangeReport, toChangeView } from '../../../src/contracts/changes/report.ts';
import { summarizeChanges } from '../../../src/contracts/changes/sentence.ts';

const at = '2026-03-01T12:00:00.000Z';
const edit = (...diff: FieldDiff[]): Change => ({ at, object: { kind: 'ConfigMap', name: 'a' }, message: '', diff });
const report = (changes: Change[], gaps: string[] = []) =>
  buildChangeReport(
    { until: at, changes: changes.map((change) => toChangeView(change)), gaps },
    { items: 50, length: 40_000 },
  );

test('says that nothing changed only if the history has no gap', () => {
  expect(summarizeChanges(report([]))).toEqual(['No changes were recorded.']);
  expect(summarizeChanges(report([], [`not read since ${at}`]))).toEqual([
    'Changes may be missing: not read since 2026-03-01 12:00:00 UTC',
  ]);
});

test('names Mendgate as the author of its own changes', () => {
  const changes = [formatOwnManager('0'.repeat(20)), 'mendgate-ci'].map((by) => ({ ...edit(), by }));
  expect(summarizeChanges(report(changes)).join()).toMatch(/by Mendgate\).*by mendgate-ci\)/);
});

test('gaps with the same period and reason share a line', () => {
  const gap = { from: at, to: '2026-03-01T12:01:00.000Z', reason: 'the read took too long' };
  const gaps = ['Role', 'Service', 'Job', 'CronJob'].flatMap((kind) =>
    ['a', 'b'].map((namespace) => ({ ...gap, kind, namespace })),
  );
  expect(describeGaps([...gaps, { ...gap, reason: 'recording had not begun' }])).toEqual([
    'Role, Service, Job and 1 more in a, b, 2026-03-01 12:00 to 12:01 UTC: the read took too long',
    'All kinds, 2026-03-01 12:00 to 12:01 UTC: recording had not begun',
  ]);
});

test.each([80, 5000])('shows the part of two values of %i characters that differs', (length) => {
  const prefix = 'x'.repeat(length);
  const [line] = summarizeChanges(report([edit({ path: ['image'], before: `${prefix}:v1`, after: `${prefix}:v2` })]));
  expect(line).toMatch(/image: …x+:v1 → …x+:v2 /);
});

test('tells added lines and removed fields from empty values', () => {
  const { fields } = toChangeView(
    edit(
      { path: ['a'], before: '', after: 'debug = true\n', context: { above: '', below: '' } },
      { path: ['b'], before: { port: 80 } },
      { path: ['c'], before: 'on', after: '' },
    ),
  );
  expect(fields).toEqual([
    { name: 'a', after: 'debug = true' },
    { name: 'b', before: '{"port":80}' },
    { name: 'c', before: 'on', after: '""' },
  ]);
});

test('stays small with huge changes, and counts what it leaves out', () => {
  const huge = edit(...Array<FieldDiff>(100).fill({ path: ['a'], before: 'a'.repeat(9000), after: 'b'.repeat(9000) }));
  const result = report(Array<Change>(30).fill(huge));
  expect(JSON.stringify(result).length).toBeLessThan(41_000);
  expect(result).toMatchObject({ items: [{ omittedFields: 80 }], omitted: 29 });
});

test("summarizes a release by its image and not by its chart's label", () => {
  const label = { path: ['metadata', 'labels', 'helm.sh/chart'], before: 'shop-1', after: 'shop-2' };
  const release = edit(label, { path: ['image'], before: 'a:1', after: 'a:2' });
  const [line] = summarizeChanges(report([edit(label), release]));
  expect(line).toContain('image: a:1 → a:2 and 1 more');
});
