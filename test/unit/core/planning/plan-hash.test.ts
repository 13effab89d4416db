import * as fc from 'fast-check';
import { describe, expect, test } from 'vitest';
import type { Json } from '../../../../src/contracts/common/json.ts';
import { Plan } from '../../../../src/contracts/remediation/plan.ts';
import { buildPlan } from '../../../../src/core/planning/build-plan.ts';
import { computePlanHash } from '../../../../src/core/planning/plan-hash.ts';
import { deployment, guardrails, outOfMemory, toState } from '../../../support/builders/actions.ts';

const hashPlan = (plan: Plan) => computePlanHash(plan, 'demo');

function plan(): Plan {
  const analysis = outOfMemory();
  const action = {
    id: 'workload.set-resources',
    params: { container: 'app', memoryLimit: '128Mi' },
    risk: 'medium',
    source: 'estimate',
  } as const;
  const result = buildPlan({ analysis, action, cluster: toState(deployment()), guardrails });
  if ('refused' in result) throw new Error(result.refused);
  return result.plan;
}
// Round-trip through JSON to remove shared references.
const base = Plan.parse(JSON.parse(JSON.stringify(plan())));

/** Recursively reorders object keys. */
function shuffleKeys(value: Json, order: () => number): Json {
  if (Array.isArray(value)) return value.map((item) => shuffleKeys(item, order));
  if (typeof value !== 'object' || value === null) return value;
  const entries = Object.entries(value).map(([key, inner]) => ({ key, inner: shuffleKeys(inner, order), at: order() }));
  return Object.fromEntries(entries.sort((a, b) => a.at - b.at).map(({ key, inner }) => [key, inner]));
}
/** Lists the path of every primitive value. */
function listLeafPaths(value: unknown, path: (string | number)[] = []): (string | number)[][] {
  if (typeof value !== 'object' || value === null) return [path];
  return Object.entries(value).flatMap(([key, inner]) => listLeafPaths(inner, [...path, key]));
}
function mutateAt(from: Plan, path: readonly (string | number)[]): Plan {
  const copy = structuredClone(from);
  let parent = copy as unknown as Record<string | number, unknown>;
  for (const key of path.slice(0, -1)) parent = parent[key] as typeof parent;
  const last = path.at(-1) ?? '';
  parent[last] = typeof parent[last] === 'number' ? (parent[last] as number) + 1 : `${String(parent[last])}!`;
  return copy;
}

describe('computePlanHash', () => {
  test('is 64 hex digits and the same for any order of keys', async () => {
    expect(hashPlan(base)).toMatch(/^[0-9a-f]{64}$/);
    await fc.assert(
      fc.property(
        fc.iterator(fc.double({ min: 0, max: 1, noNaN: true }), { minLength: Number.POSITIVE_INFINITY }),
        (stream) => {
          const order = () => stream.next().value ?? 0;
          expect(hashPlan(shuffleKeys(base as unknown as Json, order) as unknown as Plan)).toBe(hashPlan(base));
        },
      ),
      { numRuns: 50 },
    );
  });

  const hashedFields = ['action', 'target', 'preconditions', 'steps', 'verification'];
  // The gap between failures is a measurement that differs each time the same plan is built.
  const paths = listLeafPaths(base).filter((path) => path.at(-1) !== 'longestGapSeconds');
  test('changes with every value that affects execution', () => {
    const hashedPaths = paths.filter(([first]) => hashedFields.includes(String(first)));
    expect(hashedPaths.length).toBeGreaterThan(25);
    const hashes = hashedPaths.map((path) => hashPlan(mutateAt(base, path)));
    expect(hashes).not.toContain(hashPlan(base));
    expect(new Set(hashes).size).toBe(hashes.length);
  });

  test('changes with what the approver confirms', () => {
    const plans = [base, { ...base, toConfirm: ['Sets an image.'] }, { ...base, toConfirm: ['Sets a command.'] }];
    expect(new Set(plans.map(hashPlan)).size).toBe(3);
  });

  test('changes with the rating', () => {
    const warning = { rule: 'setting', message: 'Sets a value.' };
    const plans: Plan[] = [
      base,
      { ...base, warnings: [warning] },
      { ...base, warnings: [{ ...warning, isDanger: true }] },
    ];
    expect(new Set(plans.map(hashPlan)).size).toBe(3);
  });

  test('ignores descriptive fields', () => {
    const unhashedPaths = paths.filter(([first]) => !hashedFields.includes(String(first)));
    expect(unhashedPaths.length).toBeGreaterThan(8);
    for (const path of unhashedPaths) expect(hashPlan(mutateAt(base, path))).toBe(hashPlan(base));
  });

  test('changes when an operation or precondition is added or removed', () => {
    const doubled = { ...base, steps: [...base.steps, ...base.steps] };
    const withoutPreconditions = { ...base, preconditions: [] };
    expect(new Set([base, doubled, withoutPreconditions].map(hashPlan)).size).toBe(3);
  });
});
