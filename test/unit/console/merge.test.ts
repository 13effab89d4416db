import { expect, test } from 'vitest';
import { mergeChoices, mergeJson, mergeLines } from '../../../console/forms/merge.ts';

test.for([
  ['neighboring lines', 'a b c', 'A b c', 'a B c', 'A B c'],
  ['the same line', 'a b', 'a mine', 'A theirs', 'A mine'],
  ['the same insertion', 'a', 'a b', 'a b', 'a b'],
  ['two insertions at one place', 'a z', 'a mine z', 'a theirs z', 'a theirs mine z'],
  ['an insertion before a changed line', 'a b', 'a new b', 'a B', 'a new B'],
  ['a removal and a later change', 'a b c d', 'a c d', 'a b c D', 'a c D'],
  ['a change to one of several removed lines', 'a b c d', 'a B c d', 'a d', 'a B d'],
  ['overlapping removals', 'a b c d', 'a c d', 'a d', 'a d'],
])('merges text with %s', ([, base = '', mine = '', theirs = '', expected = '']) => {
  const toLines = (words: string) => words.replaceAll(' ', '\n');
  expect(mergeLines({ base: toLines(base), mine: toLines(mine), theirs: toLines(theirs) })).toBe(toLines(expected));
});

test('keeps the boxes that either user has checked or cleared', () => {
  expect(mergeChoices({ base: 'a,b,c', mine: 'b,c,d', theirs: 'a,c,e' })).toBe('c,d,e');
});

test('merges JSON by its fields, also inside an item of a list', () => {
  const base = '{"gone":1,"rules":[{"id":"a","band":"x"}]}';
  const mine = '{"gone":1,"rules":[{"id":"b","band":"x"}]}';
  const theirs = '{"rules":[{"id":"a","band":"y"}],"added":2}';
  expect(JSON.parse(mergeJson({ base, mine, theirs }))).toEqual({ rules: [{ id: 'b', band: 'y' }], added: 2 });
});
