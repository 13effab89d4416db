import { describe, expect, test } from 'vitest';
import type { SymptomOf } from '../../../../../src/contracts/remediation/symptom.ts';
import {
  assessLogError,
  assessRequests,
  findLogSymptoms,
  summarizeLogs,
} from '../../../../../src/core/execution/verification/symptoms/logs.ts';
import { buildTarget, ranAt } from './fixtures.ts';

const repeat = (line: string, count: number): string[] => Array(count).fill(line);
const work = (count: number) => repeat('INFO handled a message', count);
const read = (lines: string[], seconds = 120) =>
  summarizeLogs([{ container: 'app', text: lines.join('\n'), seconds }], ranAt);

/** Records the symptoms of a log, and returns a function that assesses the first of them in a later log. */
function record(lines: string[], evidence: string[] = [], earlier?: string[]) {
  const periods = { recent: read(lines), earlier: earlier && read(earlier), evidence };
  const { symptoms, watched } = findLogSymptoms(buildTarget(), periods);
  const assess = (after: string[], seconds = 60) =>
    assessLogError(watched, symptoms[0] as SymptomOf<'log_error'>, read(after, seconds), 2)?.is;
  return { symptoms, assess };
}

describe('an error that the diagnosis quotes', () => {
  test.each([
    ['has no level', 'Failed to render invoice 4711', 'Failed to render invoice 815 (logged 6 times)'],
    [
      'is a warning in JSON',
      '{"level":"warn","msg":"quota of tenant 12 is used up"}',
      'deployment/shop/cart: {"level":"warn","msg":"quota of tenant 7 is used up"}',
    ],
    [
      'has a stack trace',
      'ERROR Exception on /orders\nTraceback (most recent call last):\n  File "app.py", line 3\nKeyError: \'qty\'',
      "ERROR Exception on /orders … KeyError: 'qty'",
    ],
  ])('is watched although it is a small part of the log, if it %s', (_, line, quote) => {
    const lines = [...repeat(line, 6), ...work(600)];
    expect(record(lines).symptoms).toEqual([]);
    const { assess } = record(lines, [quote]);
    expect([assess([...repeat(line, 3), ...work(300)]), assess(work(300))]).toEqual(['open', 'ended']);
  });
});

const refused = 'ERROR dial tcp 10.96.0.12:80: connect: connection refused';

test('a log that was cut must still cover the time that the error takes to return', () => {
  const { assess } = record(repeat(refused, 12));
  expect([assess(work(200), 5), assess(work(200), 30)]).toEqual(['open', 'ended']);
});

test('an empty log is no evidence, and is a symptom if the workload used to log its work', () => {
  expect(record(repeat(refused, 12)).assess([])).toBeUndefined();
  expect(record(repeat(refused, 12), [], work(60)).assess([])).toBe('open');
});

describe('requests that clients gave up on', () => {
  const nginx = (status: number) => `10.0.0.7 - - [01/Mar/2026:08:00:00 +0000] "GET /cart HTTP/1.1" ${status} 0`;
  const envoy = (status: number) =>
    `[2026-03-01T08:00:00.000Z] "GET /cart HTTP/1.1" ${status} ${status ? '- via_upstream' : 'DC downstream_remote_disconnect'} - "-" 0 0 2999`;
  const json = (status: number) => JSON.stringify({ method: 'GET', path: '/cart', response_code: status });

  /** Each period has 100 requests, of which the given number were abandoned. */
  function assess(counts: { earlier?: number; before: number; after: number }, format = nginx, status = 499) {
    const log = (count: number) => read([...repeat(format(status), count), ...repeat(format(200), 100 - count)]);
    const earlier = counts.earlier === undefined ? undefined : log(counts.earlier);
    const { symptoms, watched } = findLogSymptoms(buildTarget(), { recent: log(counts.before), earlier, evidence: [] });
    const symptom = symptoms.find((item) => item.type === 'failed_requests');
    return assessRequests(watched, symptom, log(counts.after)).is;
  }

  test.each([
    ['nginx', nginx, 499],
    ['Envoy', envoy, 0],
    ['Envoy in JSON', json, 0],
  ])('are a symptom in the log of %s', (_, format, status) => {
    const results = [70, 0].map((after) => assess({ before: 70, after }, format, status));
    expect(results).toEqual(['unchanged', 'ended']);
  });

  test.each([
    ['are as frequent as before the incident', { earlier: 20, before: 70, after: 25 }, 'ended'],
    ['are a trickle, and no earlier log exists', { before: 70, after: 8 }, 'ended'],
    ['are few, but were absent before the incident', { earlier: 0, before: 70, after: 8 }, 'open'],
    ['begin after the fix', { before: 0, after: 40 }, 'open'],
    ['go on, but may be usual', { before: 30, after: 30 }, 'open'],
  ])('that %s', (_, counts, status) => {
    expect(assess(counts)).toBe(status);
  });
});
