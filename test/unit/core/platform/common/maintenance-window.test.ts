import * as fc from 'fast-check';
import { describe, expect, test } from 'vitest';
import { toInstant, toMillis } from '../../../../../src/contracts/common/time.ts';
import { WorkflowSettings } from '../../../../../src/contracts/config/settings.ts';
import { getEarliestRunTime } from '../../../../../src/core/platform/common/maintenance-window.ts';

type Windows = WorkflowSettings['windows'];
const weekdays: Windows = [{ days: [1, 2, 3, 4, 5], from: '09:00', to: '17:00' }];
const night: Windows = [{ days: [5], from: '22:00', to: '04:00' }];
// 2026-03-06 is a Friday.
const friday = '2026-03-06';

describe('getEarliestRunTime', () => {
  test.each<[string, Windows, string, string]>([
    ['returns now without windows', [], `${friday}T03:00:00.000Z`, `${friday}T03:00:00.000Z`],
    ['returns now inside a window', weekdays, `${friday}T12:34:56.789Z`, `${friday}T12:34:56.789Z`],
    ['includes the start time', weekdays, `${friday}T09:00:00.000Z`, `${friday}T09:00:00.000Z`],
    ['waits for a window that is about to open', weekdays, `${friday}T08:59:59.999Z`, `${friday}T09:00:00.000Z`],
    ['excludes the end time and skips the weekend', weekdays, `${friday}T17:00:00.000Z`, '2026-03-09T09:00:00.000Z'],
    ['handles an overnight window before midnight', night, `${friday}T23:59:00.000Z`, `${friday}T23:59:00.000Z`],
    ['handles an overnight window after midnight', night, '2026-03-07T03:59:59.999Z', '2026-03-07T03:59:59.999Z'],
    ['waits a week after an overnight window closes', night, '2026-03-07T04:00:00.000Z', '2026-03-13T22:00:00.000Z'],
    [
      'treats equal start and end times as 24 hours',
      [{ days: [0], from: '06:00', to: '06:00' }],
      '2026-03-09T05:59:00.000Z',
      '2026-03-09T05:59:00.000Z',
    ],
    [
      'supports 24:00 as the end time',
      [{ days: [5], from: '20:00', to: '24:00' }],
      '2026-03-07T00:00:00.000Z',
      '2026-03-13T20:00:00.000Z',
    ],
    [
      'picks the earliest of several windows',
      [...night, { days: [6], from: '12:00', to: '13:00' }],
      '2026-03-07T05:00:00.000Z',
      '2026-03-07T12:00:00.000Z',
    ],
  ])('%s', (_, windows, now, expected) => {
    expect(getEarliestRunTime(windows, now)).toBe(expected);
  });

  test('always returns a time inside a window within the next week', async () => {
    const time = fc
      .tuple(fc.nat(23), fc.nat(59))
      .map((parts) => parts.map((part) => String(part).padStart(2, '0')).join(':'));
    const window = fc.record({ days: fc.subarray([0, 1, 2, 3, 4, 5, 6], { minLength: 1 }), from: time, to: time });
    await fc.assert(
      fc.property(fc.array(window, { minLength: 1, maxLength: 3 }), fc.nat(4_000_000_000_000), (windows, millis) => {
        const now = toInstant(millis);
        const next = getEarliestRunTime(windows, now);
        expect(next >= now).toBe(true);
        expect(toMillis(next) - millis).toBeLessThanOrEqual(7 * 86_400_000);
        expect(getEarliestRunTime(windows, next)).toBe(next);
      }),
    );
  });

  test.each(['25:00', '9:00', '12:60', '99:99'])('rejects the time %s', (from) => {
    const windows = WorkflowSettings.shape.windows.safeParse([{ days: [1], from, to: '17:00' }]);
    expect(windows.success).toBe(false);
  });
});
