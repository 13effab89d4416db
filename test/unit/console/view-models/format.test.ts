import { expect, test } from 'vitest';
import { formatDuration, formatRelativeTime } from '../../../../console/view-models/format.ts';

const now = Date.parse('2026-03-01T08:00:00.000Z');
test.each([
  ['2026-03-01T07:59:59.500Z', 'now'],
  ['2026-03-01T07:59:18.000Z', '42 seconds ago'],
  ['2026-03-01T07:58:59.000Z', '1 minute ago'],
  ['2026-03-01T05:30:00.000Z', '2 hours ago'],
  ['2026-02-26T08:00:00.000Z', '3 days ago'],
  ['2026-03-01T08:59:30.000Z', 'in 59 minutes'],
  ['2026-03-01T11:59:30.000Z', 'in 3 h 59 min'],
])('formats %s as %s', (at, expected) => {
  expect(formatRelativeTime(at, now)).toBe(expected);
});

test.each([
  [0, '0 s'],
  [59.6, '1 min'],
  [95, '1 min 35 s'],
  [3600, '1 h'],
  [14_399, '3 h 59 min'],
])('formats %d seconds as %s', (seconds, expected) => {
  expect(formatDuration(seconds)).toBe(expected);
});
