import * as fc from 'fast-check';
import { describe, expect, test } from 'vitest';
import {
  addSample,
  measureFilling,
  measureLeak,
  type UsageSamples,
} from '../../../../../src/core/execution/verification/readers/growth.ts';

const mebibyte = 2 ** 20;
const object = { kind: 'Deployment', namespace: 'shop', name: 'cart' };
const getTiming = (stableSeconds: number) => ({ stableSeconds, windowSeconds: 60 });

/** Samples a resource every five seconds. */
function sample(seconds: number, getValue: (second: number) => number): UsageSamples {
  let samples: UsageSamples = [];
  for (let second = 0; second <= seconds; second += 5) samples = addSample(samples, 0, second, getValue(second));
  return samples;
}

describe('memory', () => {
  const kill = { type: 'memory' as const, object, bytes: 64 * mebibyte, seconds: 43, earlierLimits: [], samples: [] };
  const measure = (seconds: number, changes: Partial<Parameters<typeof measureLeak>[0]> = {}, limit = 128) =>
    measureLeak({ ...kill, ...changes }, limit * mebibyte, getTiming(seconds));

  test('is not level only because a source repeats its last data point', () => {
    const samples = [-10, 290, 290, 290].reduce(
      (all: UsageSamples, time) => addSample(all, 0, time, 70 * mebibyte),
      [],
    );
    expect(measure(400, { samples }).is).toBe('pending');
  });

  test('waits for the samples of a slow source, although enough time has passed', () => {
    const restored = { ...kill, earlierLimits: [128 * mebibyte] };
    const measureIf = (isReported: boolean) => measureLeak(restored, 128 * mebibyte, getTiming(200), isReported).is;
    expect([false, true].map(measureIf)).toEqual(['good', 'pending']);
  });

  test('without samples, has not recovered before a steady leak reaches the new limit', async () => {
    const leak = fc.record({
      basePercent: fc.integer({ min: 0, max: 94 }),
      seconds: fc.integer({ min: 11, max: 100_000 }),
      limit: fc.integer({ min: 64, max: 1024 }),
    });
    await fc.assert(
      fc.property(leak, ({ basePercent, seconds, limit }) => {
        const base = 0.64 * basePercent;
        const nextKill = (seconds * (limit - base)) / (64 - base);
        expect(measure(nextKill, { seconds }, limit).is).toBe('pending');
      }),
    );
  });

  test('without samples, says how long it must wait', () => {
    expect(measure(86)).toMatchObject({ message: expect.stringContaining('a leak could take 15 min') });
    expect(measure(903).is).toBe('good');
  });

  test.each([
    ['the container was killed while it started', measure(60, { seconds: 2 })],
    ['a rollback keeps the limit', measure(86, {}, 64)],
    ['the limit of an earlier revision is restored', measure(86, { earlierLimits: [512 * mebibyte] }, 512)],
    ['usage is level after a warm-up', measure(86, { samples: sample(86, (s) => Math.min(s, 20) * 4 * mebibyte) })],
  ])('needs no longer than the window if %s', (_, status) => {
    expect(status.is).toBe('good');
  });

  test.each([
    ['steadily', 43, (second: number) => 20 + second],
    ['between garbage collections', 600, (second: number) => 20 + second / 20 + (second % 15)],
    ['over days', 200_000, (second: number) => 20 + second / 5000],
  ])('has not recovered while it grows %s', (_, seconds, getMebibytes) => {
    const stable = Math.min(2 * seconds, 3600);
    const samples = sample(stable, (second) => getMebibytes(second) * mebibyte);
    expect(measure(stable, { seconds, samples })).toMatchObject({ message: expect.stringContaining('still growing') });
  });
});

test.each<[string, (second: number) => number, string]>([
  ['is level after a resize', (second) => (second < 30 ? 99 : 50), 'good'],
  ['grows by a percent a day', (second) => 50 + second / 86_400, 'good'],
  ['fills again after a resize', (second) => (second < 150 ? 99 : 50 + second / 100), 'bad'],
  ['is still full', () => 97, 'bad'],
])('a volume that %s', (_, getPercent, status) => {
  const risk = { type: 'full_volume' as const, object, samples: sample(240, getPercent) };
  expect(measureFilling(risk, getTiming(240)).is).toBe(status);
});
