import { describe, expect, test } from 'vitest';
import { toMillis } from '../../../../../src/contracts/common/time.ts';
import type { KubeObject } from '../../../../../src/contracts/kubernetes/core.ts';
import { countSeconds, createRequestCounter } from '../../../../support/builders/request-counter.ts';
import { at, pod, ranAt, runToVerdict, type Shop, shop, startFix, toMoment } from './fixtures.ts';

const fixSecond = toMillis(ranAt) / 1000;

/** A tenth of the requests fail for five minutes before the fix, and all of them fail between two later times. */
const failingBetween = (start: number, end: number): Shop['source'] => ({
  countRequests: createRequestCounter((from, to) =>
    countSeconds(from - fixSecond, to - fixSecond, (second) => [
      10,
      second < 0 ? 0.1 * Number(second > -300) : Number(second >= start && second < end),
    ]),
  ),
});

/** Both pods are replaced at `start`, and are ready at `end`. */
const replacedBetween =
  (start: number, end: number) =>
  (seconds: number): Partial<Shop> => {
    if (seconds < start) return {};
    const state = seconds < end ? { gate: true, readySince: start } : { readySince: end };
    const pods = ['c', 'd'].map((name) => pod(`cart-new-${name}`, { created: start, startedAt: start + 2, ...state }));
    return { pods, ready: seconds < end ? 0 : 2 };
  };

/** The containers that started at `runStart` end at 30 s, and their successors are ready at 110 s. */
const restartedSince =
  (runStart: number) =>
  (seconds: number): Partial<Shop> => {
    const state = seconds < 110 ? { gate: true, readySince: 30 } : { readySince: 110 };
    const restart = (name: string): KubeObject => {
      const restarted = pod(name, { created: -900, startedAt: 31, restarts: 1, ...state });
      const [status] = (restarted.status as { containerStatuses: object[] }).containerStatuses;
      const terminated = { exitCode: 137, reason: 'Error', startedAt: at(runStart), finishedAt: at(30) };
      Object.assign(status ?? {}, { lastState: { terminated } });
      return restarted;
    };
    return seconds < 30 ? {} : { pods: ['cart-new-a', 'cart-new-b'].map(restart), ready: seconds < 110 ? 0 : 2 };
  };

describe('requests that fail after a right fix', () => {
  test.each<[string, (seconds: number) => Partial<Shop>, failUntil: number, verdict: string]>([
    ['while its pods are replaced', replacedBetween(30, 110), 110, 'recovered'],
    ['while a liveness restart from before the fix goes on', restartedSince(-600), 110, 'recovered'],
    ['after the replacement too', replacedBetween(30, 110), Infinity, 'worse'],
    ['because the new pods never become ready', replacedBetween(30, Infinity), Infinity, 'worse'],
    ['because a container that had the fix has crashed', restartedSince(5), 110, 'worse'],
    ['without a restart', () => ({}), 110, 'worse'],
  ])('%s', async (_, getState, failUntil, verdict) => {
    const source = failingBetween(30, failUntil);
    const result = await runToVerdict((seconds) => ({ source, ...getState(seconds) }), {
      before: { ready: 2, source },
    });
    expect(result.verdict, result.message).toBe(verdict);
  });
});

test.each([
  ['only while its pods are replaced', 290, false],
  ['after that too', Infinity, true],
])('if requests fail after a recovery %s, the fault has returned: %s', async (_, failUntil, expected) => {
  const source = failingBetween(200, failUntil);
  const getMoment = (seconds: number) => toMoment(shop({ source, ...replacedBetween(200, 290)(seconds) }), seconds);
  const { check, watch } = await startFix({ before: { ready: 2, source } });
  for (const seconds of [10, 40, 70]) await check(getMoment(seconds));
  expect((await check(getMoment(100))).verdict).toBe('recovered');
  const returned: boolean[] = [];
  for (let seconds = 130; seconds <= 400; seconds += 30) returned.push(await watch(getMoment(seconds)));
  expect(returned.includes(true)).toBe(expected);
});
