// @module-tag slow

import { fileURLToPath } from 'node:url';
import { describe, expect, test } from 'vitest';
import { disturbanceKinds } from './disturbances.ts';
import { type SimulationOptions, type SimulationResult, simulate, twoFaults } from './simulate.ts';

const defaultConfig = fileURLToPath(new URL('../../../layers/default-config', import.meta.url));
const simulations: Record<string, Omit<SimulationOptions, 'defaultConfig'>> = {
  'a plan that succeeds': { scenario: 'demo-memory', decision: 'approved', crashes: 6 },
  'a plan that is still failing': { scenario: 'demo-leak', decision: 'approved', crashes: 6 },
  'four steps that succeed': { scenario: 'demo-memory', decision: 'approved', lastStep: 'applied', crashes: 8 },
  'four steps that make things worse': {
    scenario: 'demo-memory',
    decision: 'approved',
    lastStep: 'harmful',
    crashes: 8,
  },
  'four steps, the last denied': { scenario: 'demo-memory', decision: 'approved', lastStep: 'denied', crashes: 8 },
  'four steps, the last non-idempotent': {
    scenario: 'demo-memory',
    decision: 'approved',
    lastStep: 'non-idempotent',
    crashes: 8,
  },
  'a diagnosis that changes while approval is pending': {
    scenario: 'demo-memory',
    firstFault: 'demo-revision',
    decision: 'approved',
    crashes: 8,
  },
  'a requested rollback of four steps': {
    scenario: 'demo-memory',
    decision: 'approved',
    lastStep: 'applied',
    control: 'roll_back',
    crashes: 8,
  },
  'a requested end of verification': { scenario: 'demo-leak', decision: 'approved', control: 'keep', crashes: 6 },
  'a requested undo of four steps': {
    scenario: 'demo-memory',
    decision: 'approved',
    lastStep: 'applied',
    control: 'undo',
    crashes: 8,
  },
  'two faults, fixed in turn': { scenario: twoFaults, decision: 'approved', crashes: 12 },
  'a plan that a user runs': { scenario: 'demo-memory', decision: 'approved', isAssistant: true, crashes: 8 },
  'a rejection': { scenario: 'demo-memory', decision: 'rejected', crashes: 4 },
  'a manual fix while approval is pending': {
    scenario: 'demo-memory',
    decision: 'none',
    fixedExternally: true,
    crashes: 4,
  },
  'an expired request': { scenario: 'demo-memory', decision: 'none', crashes: 4 },
  'an unreliable mail server': { scenario: 'demo-memory', decision: 'none', crashes: 3, emailFailureRate: 0.5 },
};
/** Distributes about 50 seeds (override with SEEDS=n), favoring the simulations with several steps. */
const getSeedCount = (name: string): number =>
  Math.ceil(Number(process.env.SEEDS ?? 50) * (name.startsWith('four steps') ? 0.16 : 0.06));

const disturbedSeeds = Math.ceil(Number(process.env.SEEDS ?? 100) * 0.16);

describe('one alert with random event order and crashes', () => {
  for (const [name, config] of Object.entries(simulations))
    test(`${name}: ${getSeedCount(name)} seeds`, { timeout: 60_000 * getSeedCount(name) }, async () => {
      const outcomes: SimulationResult[] = [];
      for (let seed = 1; seed <= getSeedCount(name); seed++)
        outcomes.push(await simulate(seed, { ...config, defaultConfig }));
      expect(outcomes.filter((outcome) => outcome.violations.length > 0)).toEqual([]);
      // Make sure that crashes were actually injected.
      expect(outcomes.reduce((sum, outcome) => sum + outcome.crashes, 0)).toBeGreaterThan(outcomes.length);
    });

  test('a team that decides, edits, schedules and hesitates never runs a plan twice or without a quorum', {
    timeout: 1_800_000,
  }, async () => {
    const config: SimulationOptions = { scenario: 'demo-memory', decision: 'team', crashes: 6, defaultConfig };
    const missing = new Set([
      'plan_edited',
      'execution_scheduled',
      'execution_canceled',
      'approval_escalated',
      'approval_expired',
      'execution_started',
    ]);
    const minSeeds = Number(process.env.SEEDS ?? 8);
    for (let seed = 1; seed <= minSeeds || (missing.size > 0 && seed <= 100); seed++) {
      const { violations, events } = await simulate(seed, config);
      expect(violations, `seed ${seed}`).toEqual([]);
      for (const event of events) missing.delete(event);
    }
    expect([...missing]).toEqual([]);
  });

  test.for([
    ['helps', 'applied'],
    ['is rolled back', 'harmful'],
  ] as const)(
    'with emergency stops, sign-outs, clock steps and a hanging cluster, a plan that %s writes only while approved',
    { timeout: 60_000 * disturbedSeeds },
    async ([, lastStep]) => {
      const outcomes: SimulationResult[] = [];
      for (let seed = 1; seed <= disturbedSeeds; seed++) {
        const steps = seed % 3 === 0 ? {} : { lastStep };
        const config = {
          scenario: 'demo-memory' as const,
          ...steps,
          crashes: 4,
          disturbances: disturbanceKinds,
          defaultConfig,
        };
        outcomes.push(await simulate(seed, { ...config, decision: 'approved' }));
      }
      expect(outcomes.filter((outcome) => outcome.violations.length > 0)).toEqual([]);
      expect(new Set(outcomes.flatMap(({ disturbances }) => disturbances))).toEqual(new Set(disturbanceKinds));
      expect(outcomes.filter(({ appliedWrites }) => appliedWrites > 0).length).toBeGreaterThan(outcomes.length / 3);
    },
  );

  test('is deterministic for a seed', async () => {
    const config: SimulationOptions = { scenario: 'demo-memory', decision: 'approved', crashes: 6, defaultConfig };
    expect(await simulate(4, config)).toEqual(await simulate(4, config));
  });
});
