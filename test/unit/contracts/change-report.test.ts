import { expect, test } from 'vitest';
import type { Change, FieldDiff } from '../../../src/contracts/changes/change.ts';
import { buildChangeReport, summarizeChanges, toChangeView } from '../../../src/contracts/changes/report.ts';

const at = '2026-03-01T12:00:00.000Z';
const edit = (...diff: FieldDiff[]): Change => ({ at, object: { kind: 'ConfigMap', name: 'a' }, message: '', diff });
const report = (changes: Change[], gaps: string[] = []) =>
  buildChangeReport({ until: at, changes: changes.map(toChangeView), gaps }, { items: 50, length: 40_000 });

test('says that nothing changed only if the history has no gap', () => {
  expect(summarizeChanges(report([]))).toEqual(['No changes were recorded.']);
  expect(summarizeChanges(report([], [`not read since ${at}`]))).toEqual([
    'Changes may be missing: not read since 2026-03-01 12:00:00 UTC',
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
