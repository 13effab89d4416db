import { expect, test } from 'vitest';
import {
  listScheduledTimes,
  parseSchedule,
  wasDue,
} from '../../../../../../src/core/evidence/cluster/batch/schedule.ts';

const from = '2026-03-01T00:00:00.000Z'; // a Sunday
const to = '2026-03-08T00:00:00.000Z';
const count = (text: string): number | undefined => {
  const schedule = parseSchedule(text);
  return schedule === undefined ? undefined : listScheduledTimes(schedule, from, to, 100_000).length;
};

test.each([
  ['*/5 * * * *', 7 * 288],
  ['0 * * * *', 168],
  ['@hourly', 168],
  ['@daily', 7],
  ['@midnight', 7],
  ['0 0 30 2 *', 0],
  ['0 0 31 4,6 *', 0],
  ['0 0 * jul,mar wed', 1],
  ['*/15,30 * * * *', 672],
  ['0 0 */1 * 1', 1],
  ['0 0 */2 * 1', 4],
  ['0 0 31 2 *', 0],
  ['@every 1h30m', 112],
  ['TZ=Europe/Berlin 30 2 * * *', 7],
  ['0 9-17/4 * * MON-FRI', 15],
  ['15,45 0 * * sun', 2],
  ['0 0 1 * *', 0],
  ['0 0 3 * 1', 2],
  ['0 0 ? 3 6', 1],
  ['5/20 0 * * *', 21],
])('%s is due %d times in a week', (text, times) => {
  expect(count(text)).toBe(times);
});

test.each([
  '',
  'hourly',
  '* * * *',
  '60 * * * *',
  '* * 0 * *',
  '* * * * 8',
  '*/0 * * * *',
  '5-1 * * * *',
  '@every',
  '* * * * * *',
])('rejects %s', (text) => {
  expect(count(text)).toBeUndefined();
});

test('stops at the limit', () => {
  expect(listScheduledTimes({ everySeconds: 1 }, from, to, 3)).toHaveLength(3);
});

test.each([
  ['0 8-17 * * *', '2026-03-03T01:00:00.000Z', '2026-03-03T10:00:00.000Z', false],
  ['*/5 * * * *', '2026-03-02T17:00:00.000Z', '2026-03-02T17:16:00.000Z', true],
  ['0 2 * * *', '2026-03-02T02:00:00.000Z', '2026-03-05T02:00:00.000Z', true],
])('%s from %s to %s was due three times in every time zone: %s', (text, since, until, expected) => {
  const schedule = parseSchedule(text);
  expect(schedule && wasDue(schedule, since, until, 3)).toBe(expected);
});
