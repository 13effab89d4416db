import { existsSync, readFileSync } from 'node:fs';
import { expect, test } from 'vitest';

const sectionSizes = {
  A: 12,
  B: 11,
  C: 9,
  D: 24,
  E: 18,
  F: 18,
  G: 19,
  H: 22,
  I: 24,
  J: 22,
  K: 30,
  L: 16,
  M: 9,
  N: 10,
  O: 18,
};
const statuses = ['done', 'partial', 'missing'];

const root = new URL('../../', import.meta.url);
const markdown = readFileSync(new URL('coverage.md', import.meta.url), 'utf8');
const rows = markdown
  .split('\n')
  .filter((line) => /^\| [A-Z]\d/.test(line))
  .map((line) => {
    const [, id = '', , status = '', notes = ''] = line.split('|').map((cell) => cell.trim());
    return { id, status, notes };
  });

test('lists every capability once, in order', () => {
  const ids = Object.entries(sectionSizes).flatMap(([section, length]) =>
    Array.from({ length }, (_, index) => `${section}${index + 1}`),
  );
  expect(rows.map((row) => row.id)).toEqual(ids);
});

test('every status is valid', () => {
  expect(rows.filter((row) => !statuses.includes(row.status))).toEqual([]);
});

test('the totals match the rows', () => {
  const totals = statuses.map((status) => `${rows.filter((row) => row.status === status).length} ${status}`);
  expect(markdown).toContain(`**${rows.length} capabilities: ${totals.join(', ')}.**`);
});

test('every cited file exists', () => {
  const paths = markdown.match(/(?<=`)[\w./-]+\.\w+(?=`)/g) ?? [];
  expect(paths).not.toEqual([]);
  expect(paths.filter((path) => !existsSync(new URL(path, root)))).toEqual([]);
});

test('done and partial rows cite a test', () => {
  expect(rows.filter((row) => row.status !== 'missing' && !/`test\/\S+\.test\.ts`/.test(row.notes))).toEqual([]);
});
