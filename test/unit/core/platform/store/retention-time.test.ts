import { expect, test } from 'vitest';
import { addSeconds, secondsBetween } from '../../../../../src/contracts/common/time.ts';
import { deleteExpiredTokens } from '../../../../../src/core/platform/access/auth/tokens.ts';
import { keys } from '../../../../../src/core/platform/store/keys.ts';
import { advanceRetentionClock, saveClockReading } from '../../../../../src/core/platform/store/retention-time.ts';
import { createItem, schemas } from '../../../../../src/core/platform/store/schemas.ts';
import { createModelStore } from '../../../../support/port-contracts/store/model.ts';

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

test('a jump of the clock does not delete a token that was still valid', async () => {
  const store = createModelStore();
  const at = '2027-01-04T12:00:00.000Z';
  const expiries = { ['a'.repeat(64)]: at, ['b'.repeat(64)]: addSeconds(at, 86_400) };
  for (const [sha256, expiresAt] of Object.entries(expiries)) {
    const token = { sha256, tenant: 'shop', user: 'ada', origin: 'service', revocations: 0, at, expiresAt } as const;
    await store.write([createItem(schemas.token, keys.token(sha256), token)]);
  }
  await saveClockReading(store, 'shop', at);
  await deleteExpiredTokens(store, 'shop', addSeconds(at, 400 * 86_400));
  const remaining = await Promise.all(Object.keys(expiries).map((sha256) => store.get(keys.token(sha256))));
  expect(remaining.map(Boolean)).toEqual([false, true]);
});
