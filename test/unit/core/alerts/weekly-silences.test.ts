import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import type { Alert } from '../../../../src/contracts/alerts/alert.ts';
import { formatWeekly, parseWeekly, toInstant } from '../../../../src/contracts/common/time.ts';
import { findSuppression, isReleasable } from '../../../../src/core/alerts/suppression.ts';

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

test.for(['', 'Sun', 'Someday 02:00-04:00', 'Mon-Fri 02:00-04:00', 'Sun 25:00-04:00', 'Sun 02:00-04:00 CET'])(
  'refuses the weekly times "%s"',
  (text) => expect(parseWeekly(text)).toBeUndefined(),
);
