import { expect, test } from 'vitest';
import { readDefaultConfig } from '../../../src/adapters/filesystem/default-config.ts';
import { toInstant } from '../../../src/contracts/common/time.ts';
import type { Episode } from '../../../src/contracts/learning/episode.ts';
import type { Plan } from '../../../src/contracts/remediation/plan.ts';
import { findExclusion } from '../../../src/core/learning/exclusions.ts';
import { hashFix } from '../../../src/core/learning/fixes.ts';
import { buildPlan, createEmptyAnalysis } from '../../../src/core/planning/build-plan.ts';
import { app, deployment, guardrails, podTemplate, target, toState } from '../actions/fixtures.ts';

const { learning } = readDefaultConfig('layers/default-config', 'layers/default-config').config;

function planImage(from: string, to: string): Plan {
  const result = buildPlan({
    analysis: createEmptyAnalysis(target, { id: 'any', title: 'Any' }),
    action: { id: 'workload.set-image', params: { container: 'app', image: to }, source: 'history', risk: 'low' },
    cluster: toState(deployment(podTemplate(app({ image: from })))),
    guardrails,
    demo: false,
    chosenBy: 'editor',
  });
  if ('refused' in result) throw new Error(result.refused);
  return result.plan;
}

test.each([
  ['cart:3', 'cart:2', 'every available fix has already failed'],
  ['cart:4', 'cart:2', 'every available fix has already failed'],
  ['cart:3', 'cart:1', undefined],
])('after going from cart:3 to cart:2 has failed, the exclusion of %s to %s is: %s', (from, to, exclusion) => {
  const failed = planImage('cart:3', 'cart:2');
  const fix = { title: failed.title, hash: hashFix(failed), call: { ...failed.action, target: failed.target } };
  const earlier = [{ fix, decision: 'approved', outcome: 'failure' } as Episode];
  const history = { strategies: [], attempts: earlier, earlier, settings: learning, now: toInstant(0) };
  expect(findExclusion(planImage(from, to), history)).toBe(exclusion);
});
