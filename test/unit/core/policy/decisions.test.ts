// The properties of whole decisions, over generated settings, plans and histories.

import { beforeAll, expect, test } from 'vitest';
import type { Plan } from '../../../../src/contracts/remediation/plan.ts';
import { isAutomatic, type PolicyCondition } from '../../../../src/contracts/remediation/policy.ts';
import { RunbookDefinition } from '../../../../src/contracts/runbooks/definition.ts';
import { loadDecisionInput } from '../../../../src/core/incidents/proposals/decide.ts';
import { compileRunbook } from '../../../../src/core/planning/runbooks/compile.ts';
import { mergeIdenticalPlans } from '../../../../src/core/planning/same-writes.ts';
import { createSettingsReader } from '../../../../src/core/platform/store/settings.ts';
import { matchesCondition } from '../../../../src/core/policy/conditions.ts';
import { decide } from '../../../../src/core/policy/decide.ts';
import { evaluatePolicy } from '../../../../src/core/policy/evaluate.ts';
import { buildPolicyFacts } from '../../../../src/core/policy/facts.ts';
import { type ApprovalRules, type DecisionInput, loadRules } from '../../../../src/core/policy/stage.ts';
import { describeReason } from '../../../../src/views/remediation/approval-reasons.ts';
import { createModelStore } from '../../../support/port-contracts/store/model.ts';
import { createSeededRandom } from '../../../support/random.ts';
import { conditions, defaults, drawSimplePlan, storeCase } from './generated-cases.ts';

interface Case {
  seed: number;
  rules: ApprovalRules;
  input: DecisionInput;
}

const cases: Case[] = [];

beforeAll(async () => {
  for (let seed = 1; seed <= 600; seed++) {
    const store = createModelStore();
    const { config, incident, proposal, now } = await storeCase(store, seed);
    const rules = await loadRules(createSettingsReader(store, config), incident.tenant);
    const input = await loadDecisionInput(store, incident, proposal, now);
    // A plan is decided again between its steps, without the circumstances of its first decision.
    const { circumstances: _, ...later } = input;
    cases.push({ seed, rules, input }, { seed, rules, input: { ...later, isRunning: true } });
  }
});

/** An owner's choice of a band is a human decision. */
function runsUnattended({ rules, input }: Case): boolean {
  const { verdict, overriddenBy } = decide(rules, input).policy;
  return verdict === 'allow' && overriddenBy === undefined;
}

function matches({ when }: PolicyCondition, { facts }: DecisionInput): boolean {
  const variants = [
    facts,
    ...(facts.otherLocations ?? []).map(({ cluster, namespace = '' }) => ({ ...facts, cluster, namespace })),
  ];
  try {
    return variants.some((variant) => matchesCondition(when, variant));
  } catch {
    return true;
  }
}

/** Lists a case with one more rule that asks, for each condition, at a position that varies. */
function addAskingRule({ seed, rules, input }: Case): Case[] {
  const { policy } = rules;
  // Whether a rollback is required is a matter of the band, and a rule may select a band in order to lift that.
  const asking = {
    can_auto_apply: false,
    requires_approval: true,
    notification_required: false,
    rollback_required: true,
  };
  return conditions.map((when, index) => {
    const changes = {
      bands: { ...policy.bands, ASK: asking },
      conditions: [...policy.conditions, { id: 'added', band: 'ASK', when }],
      order: policy.order.toSpliced((seed + index) % (policy.order.length + 1), 0, 'added'),
    };
    return { seed, input, rules: { ...rules, policy: { ...policy, ...changes } } };
  });
}

test('the cases include every way in which a plan is approved automatically', () => {
  const reasons = cases.filter(runsUnattended).map(({ rules, input }) => describeReason(decide(rules, input).policy));
  for (const way of ['matches the rule', 'the default', 'granted autonomy', 'mode is autonomous'])
    expect(reasons).toContainEqual(expect.stringContaining(way));
});

test('no plan runs unattended if a matching rule asks and may not be waived', () => {
  const unattended = cases.filter(runsUnattended);
  for (const { seed, rules, input } of [...unattended, ...unattended.flatMap(addAskingRule).filter(runsUnattended)]) {
    const { conditions: all, bands } = rules.policy;
    const asking = all.filter((rule) => !isAutomatic(bands[rule.band]) && !rule.mayBeWaived && matches(rule, input));
    expect(asking, `seed ${seed}`).toEqual([]);
  }
});

test('adding a rule that asks never makes a decision more lenient', () => {
  const getStrictness = ({ rules, input }: Case) =>
    ['allow', 'needs_approval', 'refuse'].indexOf(decide(rules, input).policy.verdict);
  const loosened = cases.filter((item) => Math.min(...addAskingRule(item).map(getStrictness)) < getStrictness(item));
  expect(loosened.map(({ seed, rules, input }) => `${seed}: ${describeReason(decide(rules, input).policy)}`)).toEqual(
    [],
  );
});

/** Lists the conditions that make a plan ask, although an earlier rule approves every plan. */
function listAskingConditions(plan: Plan): string[] {
  const facts = buildPolicyFacts({
    plan,
    cluster: 'prod',
    severity: 'low',
    dryRun: { ok: true, rollback: { ok: true } },
  });
  const asks = (when: string) => {
    const rules = [
      { id: 'all', band: 'AUTO', when: 'true' },
      { id: 'ask', band: 'PROPOSE', when },
    ];
    const policy = { ...defaults.policy, conditions: rules, order: ['all', 'ask'] };
    return evaluatePolicy(policy, facts, { document: 'policy', version: 1, sha256: '' }).verdict !== 'allow';
  };
  expect(asks('false'), 'only the rule may make the plan ask').toBe(false);
  return conditions.filter(asks);
}

function listLiftedConditions(parts: Plan[], whole: Plan): string[] {
  const kept = listAskingConditions(whole);
  return parts.flatMap(listAskingConditions).filter((when) => !kept.includes(when));
}

function compileSteps(plans: Plan[]): Promise<Plan> {
  const steps = plans.map(({ action }, index) => ({ name: `Step ${index}`, uses: action.id }));
  const remaining = [...plans];
  return compileRunbook({
    definition: RunbookDefinition.parse({ name: 'fix', title: 'Fix', risk: 'low', steps }),
    runbook: { name: 'fix', version: 1, reason: 'It matches', given: {}, variables: {} },
    inputs: {},
    guard: () => expect.unreachable(),
    describeConnection: () => expect.unreachable(),
    planAction: async () => remaining.shift() ?? expect.unreachable(),
  });
}

test('merging candidates never lifts a rule that asks', () => {
  for (let seed = 1; seed <= 40; seed++) {
    const random = createSeededRandom(seed);
    const first = drawSimplePlan(random);
    const candidates = [first, drawSimplePlan(random, first.target), drawSimplePlan(random, first.target)];
    const lifted = mergeIdenticalPlans(candidates).map((merged) => listLiftedConditions(candidates, merged));
    expect(lifted, `seed ${seed}`).toEqual([[]]);
  }
});

test('calling an action from a runbook, or adding a step, never lifts a rule that asks', async () => {
  for (let seed = 1; seed <= 40; seed++) {
    const random = createSeededRandom(seed);
    const steps = [drawSimplePlan(random), drawSimplePlan(random)];
    const whole = await compileSteps(steps);
    const shorter = await Promise.all(steps.map((step) => compileSteps([step])));
    // A step has no diagnosis of its own.
    const alone = steps.map((step) => ({ ...step, pattern: whole.pattern, confidence: whole.confidence }));
    expect(listLiftedConditions([...alone, ...shorter], whole), `seed ${seed}`).toEqual([]);
  }
});
