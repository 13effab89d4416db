import { expect, test } from 'vitest';
import { storeLimits } from '../../../../../src/adapters/shared/store-limits.ts';
import type { Indicator, Measurement } from '../../../../../src/contracts/remediation/verification.ts';
import { limitSize } from '../../../../../src/core/execution/verification/record-size.ts';

/** The limits of the readers add up to this many indicators for a plan in a cluster. */
const maxIndicators = 145;
const maxSubjects = 500;
/** Covers the settings, the watched workloads and the verdict with its message. */
const otherBytes = 8000;
const checkSeconds = 900;
const states = ['good', 'bad', 'pending', 'unknown'] as const;
const resource = { kind: 'StatefulSet', namespace: 'n'.repeat(30), name: 'w'.repeat(52) };

/** Goes through every state, with long numbers and messages. */
const flap = (start: number): Measurement[] =>
  states.map((is, index) => ({
    from: start + (index * checkSeconds) / states.length + 0.001,
    to: start + ((index + 1) * checkSeconds) / states.length - 0.001,
    is,
    value: 1 / 3,
    total: 100_000 / 3,
    ...(is !== 'good' && { message: 'm'.repeat(1000) }),
  }));

test('six hours of flapping on the maximum number of indicators fit in one item', () => {
  const label = Object.values(resource).join('/');
  let indicators = Array.from(
    { length: maxIndicators },
    (_, index): Indicator => ({
      id: `logged requests ${label} ${index}`,
      reader: 'logs',
      name: `the logged requests to ${label}`,
      resource,
      kind: 'requests',
      relation: 'affected',
      // The log of a workload has a baseline, and a leak has samples.
      ...(index < 20 && { state: 's'.repeat(1200) }),
      measurements: flap(-checkSeconds),
    }),
  );
  const subjects = Array(maxSubjects).fill({ object: resource, baseline: { desired: 100, readyEndpoints: 100 } });
  for (let time = 0; time < 6 * 3600; time += checkSeconds) {
    indicators = limitSize(
      indicators.map((item) => ({ ...item, measurements: [...item.measurements, ...flap(time)] })),
    );
    expect(JSON.stringify({ indicators, subjects }).length + otherBytes).toBeLessThan(storeLimits.itemBytes);
  }
  expect(indicators).toHaveLength(maxIndicators);
});
