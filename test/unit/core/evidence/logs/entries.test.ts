import { expect, test } from 'vitest';
import { parseLogEntries, summarizeEntry } from '../../../../../src/core/evidence/logs/entries.ts';
import { collectedAt } from '../../../../support/builders/objects.ts';

const payload = 'x'.repeat(400);

test.each([
  [
    'the error and the short fields',
    JSON.stringify({
      level: 'error',
      ts: 1,
      payload,
      msg: 'charge failed',
      error: 'card declined',
      order: 7,
      shop: 'eu',
    }),
    'charge failed: card declined (order=7 shop=eu)',
  ],
  [
    'nested fields, and no frames of Node.js',
    JSON.stringify({
      req: { path: '/pay', payload },
      err: { stack: 'Error: no route\n    at run (a.js:1)' },
      msg: 'failed',
    }),
    'failed: Error: no route (req.path=/pay)',
  ],
  [
    'no frames of Go',
    JSON.stringify({ msg: 'sync failed', error: 'lease lost', stacktrace: 'main.run\n\t/app/main.go:12\n'.repeat(20) }),
    'sync failed: lease lost',
  ],
  [
    'the fields before a cut',
    JSON.stringify({ msg: 'upload failed', bucket: 'scans', error: 'access denied', payload }).slice(0, 350),
    'upload failed: access denied (bucket=scans)',
  ],
])('summarizes a long JSON record with %s', (_, line, summary) => {
  expect(parseLogEntries(line, collectedAt).map(summarizeEntry)).toEqual([summary]);
});

test('keeps the innermost reason at the end of a long line', () => {
  const [summary] = parseLogEntries(`ERROR request ${payload}: certificate has expired`, collectedAt).map(
    summarizeEntry,
  );
  expect(summary).toMatch(/^ERROR request x+ … certificate has expired$/);
  expect(summary?.length).toBeLessThanOrEqual(300);
});

test('summarizes a chain of Python exceptions by their cause, and not by one that wraps it', () => {
  const traceback = (exception: string) => `Traceback (most recent call last):\n  File "app.py", line 7\n${exception}`;
  const log = [
    '2026-03-03T10:00:00Z ERROR request failed',
    traceback('ssl.SSLError: certificate has expired'),
    'The above exception was the direct cause of the following exception:',
    traceback('app.DispatchError: the handler failed'),
  ].join('\n');
  expect(parseLogEntries(log, collectedAt).map(summarizeEntry)).toEqual([
    '2026-03-03T10:00:00Z ERROR request failed … ssl.SSLError: certificate has expired',
  ]);
});

test('does not take the level of an access log entry from the headers of its request', () => {
  const line = '203.0.113.7 - - [03/Mar/2026:10:00:00 +0000] "GET /formats HTTP/1.1" 200 19 "-" "FATAL: out of memory"';
  expect(parseLogEntries(line, collectedAt)).toMatchObject([{ level: undefined, request: { status: 200 } }]);
});
