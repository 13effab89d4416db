import { expect, test } from 'vitest';
import { calmMs, DisturbanceSchedule } from '../../../../../tools/score/faults/disturbances/schedule.ts';

const createSchedule = () => new DisturbanceSchedule('7', ['cpu', 'prometheus']);

/** Offers a plan every 47 seconds, and asks for each waiting plan every three seconds, as the approver does. */
function approveAll(schedule: DisturbanceSchedule, count: number): number[] {
  const approvals = new Map<number, number>();
  for (let now = 0; now < 3_600_000; now += 3000)
    for (let index = 0; index < count && index * 47_000 <= now; index++)
      if (!approvals.has(index) && schedule.requestApproval(`case-${index}`, now)) approvals.set(index, now);
  return [...approvals.values()];
}

test('approves every plan less than a window before a disturbance', () => {
  const schedule = createSchedule();
  const isHit = (at: number) => schedule.disturbances.some(({ start }) => start > at && start < at + 60_000);
  expect(approveAll(schedule, 20).filter(isHit)).toHaveLength(20);
});

test('alternates the kinds with calm periods between them, and repeats that for a seed', () => {
  const [schedule, again] = [createSchedule(), createSchedule()];
  for (const item of [schedule, again]) approveAll(item, 20);
  const { disturbances } = schedule;
  expect(disturbances.length).toBeGreaterThan(2);
  expect(again.disturbances).toEqual(disturbances);
  for (const [index, { kind, end }] of disturbances.slice(0, -1).entries()) {
    expect(disturbances[index + 1]?.kind).not.toBe(kind);
    expect(disturbances[index + 1]?.start).toBeGreaterThanOrEqual(end + calmMs);
  }
});

test('neither disturbs nor approves while any trial needs calm', () => {
  const schedule = createSchedule();
  const [first, second] = [schedule.holdCalm(), schedule.holdCalm()];
  first[Symbol.dispose]();
  first[Symbol.dispose]();
  expect(approveAll(schedule, 1)).toEqual([]);
  expect(schedule.disturbances).toEqual([]);
  second[Symbol.dispose]();
  expect(approveAll(schedule, 1)).toHaveLength(1);
});
