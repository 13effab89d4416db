// @module-tag slow
import { expect, test } from 'vitest';
import { listFiles, readText } from '../../support/source-files.ts';

// The character classes keep these patterns from matching this file.
test.each([
  ['a machine-specific path', /(?<![\w.$}~-])\/(?:wor[k]|roo[t]|hom[e]\/\w+|User[s]\/\w+)(?=[/'"`\s:]|$)/],
  ['a fixed temporary path', /(?<![\w.$}~-])\/t[m]p\/[\w-]+/],
  [
    'a package registry host',
    /registry\.(?:npmj[s]|yarnpk[g])|proxy\.golan[g]\.org|maven\.apach[e]\.org|artifactor[y]|\bpypi\.or[g]|"resolve[d]": "http/i,
  ],
  ['a marker for unfinished work', /\b(?:T[O]DO|F[I]XME|X[X]X|HAC[K])\b/],
])('no file contains %s', (description, pattern) => {
  const files = listFiles('**', '.ci/*').filter((path) => !/\.(png|gif|ico|gz|zip|db|bin)$/.test(path));
  expect(files).toEqual(expect.arrayContaining(['README.md', '.ci/run']));
  // These run in containers, each of which has a temporary folder of its own.
  const isExempt = (path: string) =>
    description === 'a fixed temporary path' &&
    /^(?:tools\/score\/faults\/(?:applications\/|hard\/|database-source\.ts)|test\/fixtures\/faults\/)/.test(path);
  expect(files.filter((path) => !isExempt(path) && pattern.test(readText(path)))).toEqual([]);
});
