// Every way in which a plan runs without approval, and everything that stops it, on top of the shipped settings.
import { expect, test } from 'vitest';
import { readLayerConfig } from '../../../../src/adapters/filesystem/default-config.ts';
import type { Alert } from '../../../../src/contracts/alerts/alert.ts';
import type { Incident } from '../../../../src/contracts/incidents/incident.ts';
import type { AutonomySettings } from '../../../../src/contracts/learning/settings.ts';
import type { PolicyCondition } from '../../../../src/contracts/remediation/policy.ts';
import { decide } from '../../../../src/core/policy/decide.ts';
import type { PolicyFacts } from '../../../../src/core/policy/facts.ts';
import type { TrackRecord } from '../../../../src/core/policy/stage.ts';

const defaults = readLayerConfig(`${import.meta.dirname}/../../../../layers/default-config`);
const action = 'workload.set-resources';
const cart = { kind: 'Deployment', namespace: 'prod', name: 'cart' };

interface Situation {
  /** A rule before the shipped ones. */
  first?: PolicyCondition;
  /** A rule after them. */
  last?: PolicyCondition;
  autonomy?: Partial<AutonomySettings>;
  facts?: Partial<PolicyFacts>;
  record?: Partial<TrackRecord>;
  workflow?: Partial<typeof defaults.workflow>;
  alert?: Partial<Alert>;
}

/** Decides on a routine fix of one workload. */
function decideOn(...parts: Situation[]) {
  const merge = <K extends keyof Situation>(key: K): Situation[K] =>
    Object.assign({}, ...parts.map((part) => part[key]));
  const conditions = [
    ...parts.flatMap(({ first }) => first ?? []),
    ...defaults.policy.conditions,
    ...parts.flatMap(({ last }) => last ?? []),
  ];
  const rules = {
    policy: { ...defaults.policy, conditions, order: conditions.map(({ id }) => id) },
    by: { document: 'policy', version: 1, sha256: '' },
    autonomy: { ...defaults.autonomy, ...merge('autonomy') },
    autonomyVersion: 1,
    workflow: { ...defaults.workflow, ...merge('workflow') },
  };
  const common = { cluster: 'main', confidence: 0.9 };
  const plan = { action, cause: 'memory', namespace: 'prod', workloads: 1, hasRollback: true, dryRunPassed: true };
  const history = { failing: cart, target: cart, changed: [cart], canEarnAutonomy: true, successes: 0 };
  const alerts = [{ source: 'alertmanager', ...merge('alert') } as Alert];
  return decide(rules, {
    facts: { ...common, ...plan, severity: 'medium', risk: 'low', ...merge('facts') },
    record: { ...common, ...history, ...merge('record') },
    circumstances: {
      incident: {} as Incident,
      alerts,
      hasFailedFix: false,
      lapse: undefined,
      unownedTarget: undefined,
    },
    now: '2027-01-04T12:00:00.000Z',
  });
}

const explain = (...parts: Situation[]): string => decideOn(...parts).policy.reason;

const ask = (when: string, mayBeWaived = false): PolicyCondition => ({
  id: 'mine',
  band: 'PROPOSE',
  when,
  mayBeWaived,
});
const inProd = "target.namespace == 'prod'";
const safe = (scope = {}): Situation => ({ autonomy: { alwaysSafe: [{ action, ...scope }] } });
const known: Situation = { autonomy: { mode: 'autonomous' }, record: { successes: 1 } };
const granted: Situation = { record: { grant: 'ada granted it' } };
const waivers = [safe(), known, granted];
const automaticRule: Situation = { first: { id: 'all', band: 'AUTO', when: 'true' } };
const unmatched: Situation = { facts: { workloads: 2 } };
const approved = /^Auto-approved/;
const asksMine = /^Approval is required.*"mine", which always asks/;

test.for<[string, Situation, RegExp]>([
  ['nothing objects', {}, approved],
  ['an earlier rule asks', { first: ask(inProd) }, asksMine],
  ['a later rule asks', { last: ask(inProd) }, asksMine],
  ['a later rule asks, but may be waived', { last: ask(inProd, true) }, approved],
  ['a rule asks elsewhere', { last: ask("target.namespace == 'pay'") }, approved],
  [
    'a rule asks in another namespace that it changes',
    { last: ask("target.namespace == 'pay'"), facts: { otherLocations: [{ namespace: 'pay' }] } },
    asksMine,
  ],
  [
    'a rule asks for one of its effects',
    { last: ask("plan.action == 'workload.scale'"), facts: { otherActions: ['workload.scale'] } },
    asksMine,
  ],
  ['a later rule fails', { last: ask('1 / (plan.workloads - 1) > 0') }, /^Refused/],
  ['the incident is critical', { facts: { severity: 'critical' } }, /"critical-incident", which always asks/],
  ['its risk is high', { facts: { risk: 'high' } }, /"high-risk-plan", which always asks/],
  ['a manual alert has no severity', { alert: { source: 'manual' } }, /has no severity/],
  ['a manual alert has a severity', { alert: { source: 'manual', severity: 'low' } }, /a user set the severity/],
  ['its confidence is the minimum', { record: { confidence: 0.7 } }, approved],
  ['its confidence is lower', { record: { confidence: 0.69 } }, /below the minimum/],
  ['a restored setting is not checked', { facts: { warnings: ['In MODE, change "a" to "b".'] } }, /not routine/],
  ['it has something to confirm', { facts: { needsConfirmation: true } }, /not routine/],
  ['a model wrote it', { facts: { origin: 'llm' } }, /an LLM wrote/],
  ['its values are remembered', { record: { doubt: 'of a doubt' } }, /of a doubt/],
  [
    'it also changes a resource in Assistant mode',
    { autonomy: { overrides: [{ name: 'db', mode: 'assistant' }] }, record: { changed: [{ ...cart, name: 'db' }] } },
    /^Refused/,
  ],
])('however a plan could be approved automatically, if %s', ([, situation, expected]) => {
  for (const way of [automaticRule, ...waivers]) expect(explain(way, situation)).toMatch(expected);
});

test.for<[string, Situation, RegExp]>([
  ['has had a setback', { record: { setback: 'of a setback' } }, /of a setback/],
  ['cannot earn it', { record: { canEarnAutonomy: false } }, /^Approval is required/],
  ['changes two namespaces', { facts: { otherLocations: [{ namespace: 'pay' }] } }, /another namespace/],
  ['is for a failure elsewhere', { record: { failing: { ...cart, namespace: 'pay' } } }, /another namespace/],
  [
    'a user wants to review',
    { facts: { bandOverride: { band: 'PROPOSE', by: 'bob', canSkipApproval: false } } },
    /^Approval is required because bob/,
  ],
])('autonomy does not cover a fix that %s', ([, situation, expected]) => {
  for (const way of waivers) expect(explain(way, situation)).toMatch(expected);
});

test.for<[string, Situation[], boolean]>([
  ['the shipped settings', [], false],
  [
    'an action that is safe here',
    [safe({ cluster: 'main', namespace: 'prod', name: 'cart', minConfidence: 0.9 })],
    true,
  ],
  ['a safe action with the same writes', [safe({ action: 'other' }), { facts: { sameActions: ['other'] } }], true],
  [
    'a safe action that is only one of its effects',
    [safe({ action: 'other' }), { facts: { otherActions: ['other'] } }],
    false,
  ],
  ['another safe action', [safe({ action: 'workload.restart' })], false],
  ['an action that is safe in another cluster', [safe({ cluster: 'test' })], false],
  ['an action that is safe in another namespace', [safe({ namespace: 'test' })], false],
  ['an action that is safe for another workload', [safe({ name: 'web' })], false],
  ['an action that is safe at a higher confidence', [safe({ minConfidence: 0.95 })], false],
  ['a safe action that matches no rule', [safe(), unmatched], true],
  ['a safe runbook on a new connection', [safe(), { record: { newConnection: 'db' } }], true],
  ['a known runbook on a new connection', [known, { record: { newConnection: 'db' } }], false],
  ['a known fix in Supervised mode', [{ record: { successes: 9 } }], false],
  ['a fix with too few successes', [known, { autonomy: { minSuccesses: 2 } }], false],
  ['a known fix that matches no rule', [known, unmatched], false],
  ['a default band that may be waived', [known, unmatched, { autonomy: { mayWaiveDefaultBand: true } }], true],
  [
    "an owner's override of a rule that asks",
    [{ first: ask(inProd), facts: { bandOverride: { band: 'AUTO', by: 'ada', canSkipApproval: true } } }],
    true,
  ],
])('whether a plan runs by itself with %s', ([, parts, expected]) => {
  expect(explain(...parts)).toMatch(expected ? approved : /^Approval is required/);
});

test('a manual alert without a severity needs the whole quorum, even if an owner selects a band', () => {
  const override: Situation = { facts: { bandOverride: { band: 'AUTO', by: 'ada', canSkipApproval: true } } };
  const manual: Situation = {
    alert: { source: 'manual' },
    workflow: { approvals: { low: 2, medium: 1, high: 1, critical: 1 } },
  };
  for (const way of [{}, automaticRule, ...waivers]) {
    expect(decideOn(way, manual).requiredApprovals).toBe(2);
    expect(decideOn(way, manual, override).requiredApprovals).toBe(2);
  }
});
