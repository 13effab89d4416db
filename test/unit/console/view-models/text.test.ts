import * as fc from 'fast-check';
import { describe, expect, test } from 'vitest';
import { parseDiff, toDisplayLine, toDisplayText } from '../../../../console/view-models/text.ts';
import { controlCharacters } from '../../../../src/text/text.ts';

const esc = String.fromCharCode(27);
const rightToLeft = String.fromCharCode(0x202e);
/** Generates text with escape sequences, bidirectional overrides, markup and lone surrogates. */
const hostile = fc
  .array(
    fc.oneof(
      fc.string({ unit: 'binary' }),
      fc.constantFrom(`${esc}[2J`, rightToLeft, '\r\n', '\0', '<img src=x onerror=alert(1)>', '\ud83d'),
    ),
  )
  .map((parts) => parts.join(''));
const hasControlCharacters = (text: string): boolean => new RegExp(controlCharacters.source).test(text);

describe('toDisplayLine', () => {
  test('removes control characters and keeps the text', () => {
    expect(toDisplayLine(`a${esc}[31mb${rightToLeft}c\nd`)).toBe('abc d');
    expect(toDisplayLine('<b>not markup</b>')).toBe('<b>not markup</b>');
  });

  test('truncates long text with an ellipsis', () => {
    const line = toDisplayLine('x'.repeat(1_000_000), 100);
    expect(line).toBe(`${'x'.repeat(100)}…`);
  });

  test('always returns one line within the limit and without control characters', async () => {
    await fc.assert(
      fc.property(hostile, fc.integer({ min: 1, max: 50 }), (text, maxLength) => {
        const line = toDisplayLine(text, maxLength);
        expect(hasControlCharacters(line) || line.includes('\n')).toBe(false);
        expect(line.length).toBeLessThanOrEqual(maxLength + 1);
      }),
    );
  });
});

describe('toDisplayText', () => {
  test('counts omitted characters', () => {
    expect(toDisplayText('abcdef', 4)).toEqual({ text: 'abcd', omitted: 2 });
    expect(toDisplayText('abc', 4)).toEqual({ text: 'abc', omitted: 0 });
  });

  test('does not split a surrogate pair', () => {
    expect(toDisplayText('ab😀', 3)).toEqual({ text: 'ab', omitted: 2 });
  });

  test('keeps line breaks and removes other control characters', async () => {
    await fc.assert(
      fc.property(hostile, (text) => {
        const result = toDisplayText(text, 1000);
        expect(hasControlCharacters(result.text)).toBe(false);
        expect(result.omitted).toBeGreaterThanOrEqual(0);
      }),
    );
    expect(toDisplayText('a\nb').text).toBe('a\nb');
  });
});

describe('parseDiff', () => {
  test('classifies each line', () => {
    const diff = '--- a\tcurrent\n+++ a\tplanned\n@@ -1,2 +1,2 @@\n spec:\n-  memory: 64Mi\n+  memory: 128Mi\n';
    expect(parseDiff(diff).map(({ kind, text }) => `${kind} ${text}`)).toEqual([
      'file --- a\tcurrent',
      'file +++ a\tplanned',
      'hunk @@ -1,2 +1,2 @@',
      'context spec:',
      'removed   memory: 64Mi',
      'added   memory: 128Mi',
    ]);
  });

  test('removes only the first marker character', () => {
    expect(parseDiff('-- x\n++ y')).toEqual([
      { kind: 'removed', text: '- x' },
      { kind: 'added', text: '+ y' },
    ]);
  });
});
