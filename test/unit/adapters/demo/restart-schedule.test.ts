import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import {
  type Attempt,
  findAttemptAt,
  getAttempt,
  getPeriod,
  getSteadyStateStart,
  type RestartSchedule,
} from '../../../../src/adapters/demo/pods/restart-schedule.ts';

const schedules = fc.record({
  from: fc.integer({ min: 0, max: 1e6 }),
  first: fc.integer({ min: 1, max: 100_000 }),
  later: fc.integer({ min: 1, max: 50_000 }),
  backOffFirst: fc.integer({ min: 1, max: 5_000 }),
  backOffCap: fc.integer({ min: 5_000, max: 300_000 }),
});

/** Reference implementation that steps through each attempt. */
function simulateAttempts(schedule: RestartSchedule, count: number): Attempt[] {
  const attempts: Attempt[] = [];
  let from = schedule.from;
  let pause = schedule.backOffFirst;
  for (let index = 0; index < count; index += 1) {
    const until = from + (index === 0 ? schedule.first : schedule.later);
    const next = until + Math.min(pause, schedule.backOffCap);
    attempts.push({ index, from, until, next });
    from = next;
    pause *= 2;
  }
  return attempts;
}

test('the closed form matches the step-by-step simulation', async () => {
  await fc.assert(
    fc.property(schedules, (schedule) => {
      const attempts = simulateAttempts(schedule, 40);
      expect(attempts.map(({ index }) => getAttempt(schedule, index))).toEqual(attempts);
      for (const attempt of attempts)
        for (const at of [attempt.from, attempt.until - 1, attempt.until, attempt.next - 1])
          expect(findAttemptAt(schedule, at)).toEqual(attempt);
      expect(findAttemptAt(schedule, schedule.from - 1)).toBeUndefined();
    }),
  );
});

test('attempts are periodic in the steady state', async () => {
  await fc.assert(
    fc.property(
      schedules,
      fc.integer({ min: 0, max: 1e7 }),
      fc.integer({ min: 1, max: 1e6 }),
      (schedule, later, times) => {
        const at = getSteadyStateStart(schedule) + later;
        const [base, shifted] = [
          findAttemptAt(schedule, at),
          findAttemptAt(schedule, at + times * getPeriod(schedule)),
        ];
        expect(shifted).toEqual({
          index: (base?.index ?? 0) + times,
          from: (base?.from ?? 0) + times * getPeriod(schedule),
          until: (base?.until ?? 0) + times * getPeriod(schedule),
          next: (base?.next ?? 0) + times * getPeriod(schedule),
        });
      },
    ),
  );
});

test('an endless first attempt never restarts', () => {
  const never = {
    from: 5,
    first: Number.POSITIVE_INFINITY,
    later: Number.POSITIVE_INFINITY,
    backOffFirst: 1,
    backOffCap: 9,
  };
  expect(findAttemptAt(never, 1e15)).toMatchObject({ index: 0, from: 5, until: Number.POSITIVE_INFINITY });
});
