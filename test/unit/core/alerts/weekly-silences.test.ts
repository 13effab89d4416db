import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import type { Alert } from '../../../../src/contracts/alerts/alert.ts';
import { toInstant } from '../../../../src/contracts/common/time.ts';
import { findSuppression, isReleasable } from '../../../../src/core/alerts/suppression.ts';
import { getEarliestRunTime } from '../../../../src/core/platform/common/maintenance-window.ts';
import { parseTypedTime, parseWeekly } from '../../../../src/shared/common/typed-time.ts';
import { formatWeekly } from '../../../../src/views/common/time.ts';

const formatTime = (minutes: number) =>
  [Math.floor(minutes / 60), minutes % 60].map((part) => String(part).padStart(2, '0')).join(':');
/** Times are multiples of three hours, so that many alerts arrive just as a window opens or closes. */
const time = (min: number, max: number) => fc.integer({ min, max }).map((step) => formatTime(step * 180));
const weekly = fc.record({
  days: fc.uniqueArray(fc.integer({ min: 0, max: 6 }), { minLength: 1 }),
  from: time(0, 7),
  to: time(0, 8),
});
const value = fc.constantFrom('a', 'b');
const labels = fc.record({ team: value, tier: value });
const matcher = fc.oneof(labels, fc.record({ team: value }), fc.record({ tier: value }));
const window = fc
  .tuple(weekly, fc.record({ name: fc.uuid(), match: matcher, except: fc.array(matcher, { maxLength: 1 }) }))
  .map(([times, rule]) => ({ ...times, ...rule }));
const instant = fc
  .tuple(fc.integer({ min: 0, max: 112 }), fc.constantFrom(-1, 0, 1))
  .map(([step, offset]) => new Date(Date.UTC(2027, 0, 1) + step * 10_800_000 + offset));

/** A second implementation of weekly times, which the test compares with. */
function isOpen({ days, from, to }: { days: number[]; from: string; to: string }, at: Date): boolean {
  const [day, clock] = [at.getUTCDay(), at.toISOString().slice(11, 16)];
  if (from < to) return days.includes(day) && from <= clock && clock < to;
  return (days.includes(day) && from <= clock) || (days.includes((day + 6) % 7) && clock < to);
}

test('a weekly silence suppresses the alerts that it matches only at its times', async () => {
  const property = fc.property(fc.array(window, { maxLength: 3 }), labels, instant, (windows, labels, at) => {
    const matches = (entries: object) =>
      Object.entries(entries).every(([name, text]) => Reflect.get(labels, name) === text);
    const expected = windows.find((item) => matches(item.match) && !item.except.some(matches) && isOpen(item, at));
    const now = toInstant(at.getTime());
    const silences = windows.map(({ name, match, except, ...times }) => ({
      id: name,
      match,
      except,
      weekly: times,
      comment: name,
      createdBy: 'ada',
      startsAt: toInstant(0),
      endsAt: toInstant(Date.UTC(2028, 0)),
    }));
    const alert = { source: 'alertmanager', status: 'firing', labels } as Partial<Alert> as Alert;
    const found = findSuppression({ heartbeats: [], filters: [], silences }, { alert, webhook: 'main' }, now);
    expect(found?.reason).toEqual(expected && expect.stringContaining(expected.name));
    if (found) expect(isReleasable({ ...found, alert })).toBe(true);
  });
  await fc.assert(property, { numRuns: 1000 });
});

test('weekly times are parsed as they are printed', async () => {
  await fc.assert(fc.property(weekly, (times) => void expect(parseWeekly(formatWeekly(times))).toEqual(times)));
});

test.for(['', 'Sun', 'Someday 02:00-04:00', 'Sun 25:00-04:00', 'Sun 02:00-04:00 CST'])(
  'refuses the weekly times "%s"',
  (text) => expect(() => parseWeekly(text)).toThrow(/no days or no times|not the name of one time zone/),
);

test.for([
  ['Fri-Mon 9:00–12:00 Europe/Berlin', '2027-01-05T12:00:00.000Z', '2027-01-08T08:00:00.000Z'],
  ['Fri-Mon 9:00–12:00 Europe/Berlin', '2027-07-05T07:30:00.000Z', '2027-07-05T07:30:00.000Z'],
  ['Monday 00:30-01:00 Asia/Kolkata', '2027-01-03T12:00:00.000Z', '2027-01-03T19:00:00.000Z'],
  // The clocks skip from 02:00 to 03:00 on that day.
  ['Sun 02:30-04:00 Europe/Berlin', '2027-03-27T12:00:00.000Z', '2027-03-28T01:00:00.000Z'],
] as const)('the window %s is next open after %s at %s', ([text, now, expected]) =>
  expect(getEarliestRunTime([parseWeekly(text)], now)).toBe(expected),
);

test.for([
  '2027-01-05 14:00',
  '2027-01-05T14:00:00',
  '2027-01-05 13:00 utc',
  '2027-01-05 8:00 America/New_York',
  '2027-01-05t15:00+0200',
])('reads the time %s', (text) => expect(parseTypedTime(text, 'Europe/Berlin')).toBe('2027-01-05T13:00:00.000Z'));

test.for([
  ['01/05/2027 14:00', '2027-05-01 14:00 or 2027-01-05 14:00'],
  ['2027-10-31 02:30', '2027-10-31 00:30 UTC or 2027-10-31 01:30 UTC'],
  ['2027-03-28 02:30', 'an hour later'],
  ['2027-01-05 14:00 CST', 'Chicago or Shanghai'],
  ['2027-02-30 14:00', 'Write it as'],
] as const)('refuses the time %s, with its readings', ([text, hint]) =>
  expect(() => parseTypedTime(text, 'Europe/Berlin')).toThrow(
    expect.objectContaining({ hint: expect.stringContaining(hint) }),
  ),
);
