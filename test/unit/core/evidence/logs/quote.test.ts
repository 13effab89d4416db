import { expect, test } from 'vitest';
import { shortenQuote } from '../../../../../src/core/evidence/logs/quote.ts';

const layers = 'failed to create the task of the container: '.repeat(4);

test('a long wrapped error keeps its subject, its innermost operation and its reason', () => {
  const end = 'unable to start the process: stat /bin/search: no such file or directory';
  expect(shortenQuote(`StartError: ${layers}${end}`, 200)).toMatch(new RegExp(`^StartError: … .*${end}$`));
});

test('a known error stays even if another failure follows it', () => {
  const text = `StartError: ${layers}connection refused: ${layers}giving up`;
  expect(shortenQuote(text, 200)).toContain('connection refused');
});
