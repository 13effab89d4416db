import { expect, test } from 'vitest';
import { addSeconds, secondsBetween } from '../../../../../src/contracts/common/time.ts';
import { advanceRetentionClock } from '../../../../../src/core/platform/store/retention-time.ts';

const start = '2026-03-01T08:00:00.000Z';
const day = 86_400;
const run = (days: number) => Array<number>(days * 48).fill(day / 48);
const jump = (days: number) => [days * day];

test.each([
  ['two ordinary days', 2, [run(2)]],
  ['a jump of a year', 0, [jump(365)]],
  ['several small jumps', 0, [jump(1), jump(1), jump(1)]],
  ['a jump that has lasted for 29 days', 29, [jump(365), run(29)]],
  ['a jump that has lasted for 30 days', 395, [jump(365), run(30)]],
  ['a jump of a clock that was long steady', 41, [run(40), jump(365), run(1)]],
  ['a jump and its correction', 2, [jump(365), run(1), jump(-365), run(1)]],
  ['a step back and its correction', -365, [jump(-365), jump(365)]],
])('after %s, data has aged by %i days', (_, days, steps) => {
  let clock = advanceRetentionClock(undefined, start);
  for (const seconds of steps.flat()) clock = advanceRetentionClock(clock, addSeconds(clock.readAt, seconds));
  expect(secondsBetween(start, clock.readAt) - clock.lagSeconds).toBe(days * day);
});
