// The properties of whole decisions, over generated settings, plans and histories.
import { beforeAll, expect, test } from 'vitest';
import { isAutomatic, type PolicyCondition } from '../../../../src/contracts/remediation/policy.ts';
import { loadDecisionInput } from '../../../../src/core/incidents/proposals/decide.ts';
import { createSettingsReader } from '../../../../src/core/platform/store/settings.ts';
import { matchesCondition } from '../../../../src/core/policy/conditions.ts';
import { decide } from '../../../../src/core/policy/decide.ts';
import { type ApprovalRules, type DecisionInput, loadRules } from '../../../../src/core/policy/stage.ts';
import { createModelStore } from '../../../support/port-contracts/store/model.ts';
import { conditions, storeCase } from './generated-cases.ts';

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
  const variants = [facts, ...(facts.otherNamespaces ?? []).map((namespace) => ({ ...facts, namespace }))];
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
  const reasons = cases.filter(runsUnattended).map(({ rules, input }) => decide(rules, input).policy.reason);
  for (const way of ['matches the rule', 'the default', 'always-safe', 'granted autonomy', 'mode is autonomous'])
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
  expect(loosened.map(({ seed, rules, input }) => `${seed}: ${decide(rules, input).policy.reason}`)).toEqual([]);
});
