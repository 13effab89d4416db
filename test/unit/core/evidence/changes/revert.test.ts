import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { FieldDiff } from '../../../../../src/contracts/changes/change.ts';
import { diffObjects } from '../../../../../src/core/evidence/changes/diff.ts';
import { isInEffect, revertFields } from '../../../../../src/core/evidence/changes/revert.ts';
import { describeFieldDiff } from '../../../../../src/views/changes/change.ts';

function revert(before: unknown, after: unknown, current = after): unknown {
  const result = revertFields(current, diffObjects(before, after));
  return result.is === 'reverted' ? result.object : 'overwritten';
}
/** `env('A=1 B=2')` */
const env = (text: string) => ({
  env: text.split(' ').map((entry) => ({ name: entry.split('=')[0], value: entry.split('=')[1] })),
});
/** A file whose lines are separated by `|`. */
const file = (text: string) => ({ data: { file: text.replaceAll('|', '\n') } });
const args = (text: string) => ({ args: text.split(' ') });

describe('diffObjects', () => {
  it.each([
    [env('A=1 B=2'), env('A=1 B=3'), ['env[B].value changed from "2" to "3"']],
    [env('A=secret:0a1b2c3d'), env('A=secret:4e5f6a7b'), ['env[A].value changed (the values are masked)']],
    [{}, { labels: { a: 'b' } }, ['labels.a was added as "b"']],
    [{ env: [], labels: {} }, {}, []],
    [args('a b c d e'), args('a b c x e'), ['args changed from ["…","c","d","…"] to ["…","c","x","…"]']],
    [args('a b c'), args('a b c d'), ['args changed from ["…","c"] to ["…","c","d"]']],
    [
      file('a=1|b=2|c=3|'),
      file('a=1|b=4|c=5|'),
      ['data.file changed from "b=2" to "b=4"', 'data.file changed from "c=3" to "c=5"'],
    ],
  ])('lists the smallest differences between %j and %j', (before, after, expected) => {
    expect(diffObjects(before, after).map(describeFieldDiff)).toEqual(expected);
  });

  it('reports a renamed element as one difference, also after an earlier one was removed', () => {
    expect(diffObjects(env('A=1 B=2 C=3'), env('B=2 D=3'))).toMatchObject([
      { before: { name: 'C' }, after: { name: 'D' } },
      { before: { name: 'A' }, index: 0 },
    ]);
  });

  it('reports a new order', () => {
    expect(revert(env('A=1 B=$(A)'), env('B=$(A) A=1'))).toEqual(env('A=1 B=$(A)'));
  });
});

describe('revertFields', () => {
  const twins = (a: string, b: string) => file(`[a]|port=80|timeout=${a}|tls=on|[b]|port=80|timeout=${b}|tls=on|`);
  const rule = (app: string, port: number) => ({
    from: [{ podSelector: { matchLabels: { app } } }],
    ports: [{ port }],
  });

  it.each([
    ['an element', env('A=1 B=2'), env('A=9 B=2'), env('C=3 A=9 B=5'), env('C=3 A=1 B=5')],
    ['a removed element', env('A=1 B=2 C=3'), env('A=1 C=3'), env('A=1 C=3 D=4'), env('A=1 B=2 C=3 D=4')],
    ['a renamed element', env('A=1'), env('B=1'), env('B=2'), env('A=2')],
    ['the only element', {}, env('A=1'), { ...env('A=1'), x: 1 }, { x: 1 }],
    ['the only limit', {}, { resources: { limits: { cpu: 1 } } }, { resources: { limits: { cpu: 1 } } }, {}],
    ['the field of an emptyDir', { emptyDir: {} }, { emptyDir: { a: 1 } }, { emptyDir: { a: 1 } }, { emptyDir: {} }],
    ['an argument', args('-a=1 -b=2'), args('-a=1 -b=3'), args('-v -a=1 -b=3 -c'), args('-v -a=1 -b=2 -c')],
    ['a removed argument', args('-a -b -c'), args('-a -c'), args('-v -a -c'), args('-v -a -b -c')],
    ['a rule', [rule('a', 80)], [rule('b', 80)], [rule('b', 81)], [rule('a', 81)]],
    ['a line', file('a=1|b=2|c=3|'), file('a=1|b=9|c=3|'), file('a=5|b=9|c=6|'), file('a=5|b=2|c=6|')],
    ['the last line', file('a=1|b=2'), file('a=1|b=9'), file('a=1|b=9|c=3'), file('a=1|b=2|c=3')],
    ['a removed line', file('a=1|b=2|c=3|'), file('a=1|c=3|'), file('a=1|x=0|c=3|'), file('a=1|b=2|x=0|c=3|')],
    ['one of two equal lines', twins('1', '9'), twins('1', '1'), twins('1', '1'), twins('1', '9')],
    ['a line whose twin was edited', twins('1', '9'), twins('1', '1'), twins('5', '1'), twins('5', '9')],
  ])('reverts %s and keeps later edits', (_name, before, after, current, expected) => {
    const wrap = (spec: unknown) => ({ spec });
    expect(revert(wrap(before), wrap(after), wrap(current))).toEqual(wrap(expected));
  });

  it.each([
    ['a value', env('A=1'), env('A=2'), env('A=3')],
    ['an added element', env('A=1'), env('A=1 B=2'), env('A=1 B=3')],
    ['a removed element', env('A=1 B=2'), env('A=1'), env('A=1 B=3')],
    ['the old name of an element', env('A=1'), env('B=1'), env('B=1 A=2')],
    ['a field whose parent is gone', { probe: { path: '/', port: 1 } }, { probe: { port: 1 } }, {}],
    ['an argument', args('-a=1 -b'), args('-a=2 -b'), args('-a=3 -b')],
    ['a removed argument', args('-a=1 -b'), args('-b'), args('-b -a=3')],
    ['a line', file('a=1|b=2|'), file('a=1|b=3|'), file('a=1|b=4|')],
    ['a removed line', file('a|b|c|'), file('a|c|'), file('a|b|c|')],
    ['a removed setting', file('a=1|b=2|c=3|d=4|'), file('a=1|c=3|d=4|'), file('a=1|c=3|d=4|b=5|')],
    ['a line that has a twin', twins('1', '9'), twins('1', '1'), twins('1', '5')],
    ['a line that has gained a twin', twins('3', '9'), twins('3', '1'), twins('1', '5')],
  ])('does not overwrite a newer edit of %s', (_name, before, after, current) => {
    expect(revert(before, after, current)).toBe('overwritten');
    expect(diffObjects(before, after).map((field) => isInEffect(current, field))).toEqual([false]);
  });

  it('treats __proto__ as an ordinary key', () => {
    const before = JSON.parse('{"data":{"__proto__":"x"}}');
    expect(JSON.stringify(revert(before, {}))).toBe('{"data":{"__proto__":"x"}}');
  });

  const value = fc.constantFrom('1', '2', '3');
  const names = fc.subarray(['a', 'b', 'c', 'd', 'e', 'f']);
  const settings = names.chain((keys) => fc.tuple(...keys.map((key) => fc.tuple(fc.constant(key), value))));
  const text = fc.array(fc.constantFrom('a=1\n', 'a=2\n', 'b: 1\n', '}\n', '\n', '  x\n', '[s]\n'), { maxLength: 12 });
  const orOmit = <T extends object>(key: string, part: T) => (Object.keys(part).length === 0 ? {} : { [key]: part });

  it('restores any object', async () => {
    const object = fc
      .tuple(settings, settings, fc.array(value), text, value)
      .map(([list, map, plain, lines, last]) => ({
        ...orOmit(
          'env',
          list.map(([name, value]) => ({ name, value })),
        ),
        ...orOmit('labels', Object.fromEntries(map)),
        ...orOmit('args', plain),
        file: lines.join('') + last.replace('1', ''),
      }));
    await fc.assert(
      fc.property(object, object, (before, after) => {
        const fields = FieldDiff.array().parse(diffObjects(before, after));
        expect(revertFields(after, fields)).toEqual({ is: 'reverted', object: before });
      }),
      { numRuns: 500 },
    );
  });

  it('keeps any later edit of another setting', async () => {
    const keys = [...'abcdefgh'];
    const toObject = (values: Record<string, string | undefined>) => {
      const entries = keys.flatMap((key) => (values[key] === undefined ? [] : [[key, values[key]] as const]));
      return {
        env: entries.map(([name, value]) => ({ name, value })),
        labels: Object.fromEntries(entries),
        args: entries.map(([key, value]) => `--${key}=${value}`),
        file: entries.map(([key, value]) => `${key}=${value}\n`).join(''),
      };
    };
    const initial = Object.fromEntries(keys.map((key) => [key, '0']));
    const pair = fc.shuffledSubarray(keys, { minLength: 2, maxLength: 2 });
    const optional = fc.option(value, { nil: undefined });
    await fc.assert(
      fc.property(pair, optional, optional, value, ([changed = '', other = ''], old, faulty, edited) => {
        const at = (own: string | undefined, others = '0') => toObject({ ...initial, [changed]: own, [other]: others });
        expect(revert(at(old), at(faulty), at(faulty, edited))).toEqual(at(old, edited));
      }),
      { numRuns: 500 },
    );
  });
});
