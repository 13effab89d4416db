// Every way in which a plan runs without approval, and everything that stops it, on top of the shipped settings.

import { expect, test } from 'vitest';
import type { Alert } from '../../../../src/contracts/alerts/alert.ts';
import type { PolicyCondition } from '../../../../src/contracts/remediation/policy.ts';
import { describePolicy } from '../../../../src/views/remediation/approval-reasons.ts';
import { action, cart, decideOn, explain, type Situation } from './situations.ts';

const ask = (when: string, mayBeWaived = false): PolicyCondition => ({
  id: 'mine',
  band: 'PROPOSE',
  when,
  mayBeWaived,
});
const inProd = "target.namespace == 'prod'";
const safe = (name = action): Situation => ({ first: { id: 'safe', band: 'AUTO', when: `plan.action == '${name}'` } });
const onlyCart: Situation = { first: { id: 'cart', band: 'AUTO', when: "target.name == 'cart'" } };
const known: Situation = { autonomy: { mode: 'autonomous' }, record: { successes: 1 } };
const granted: Situation = {
  record: { grant: { type: 'granted', by: 'ada', strategy: action, scope: { level: 'cause' } } },
};
const autonomousCart: Situation = {
  autonomy: { overrides: [{ name: 'cart', mode: 'autonomous' }] },
  record: { successes: 1 },
};
const waivers = [known, granted];
const automaticRule: Situation = { first: { id: 'all', band: 'AUTO', when: 'true' } };
const unmatched: Situation = { facts: { workloads: 2 } };
const withAlerts = (...alerts: object[]): Situation => ({ circumstances: { alerts: alerts as Alert[] } });
const chosen = { reason: 'userSeverity', severity: 'chosen', isRequested: false, hasChosenTarget: false } as const;
const override = (canSkipApproval = true, band = 'AUTO'): Situation => ({
  facts: { bandOverride: { band, by: 'ada', canSkipApproval } },
});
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
  [
    'a rule asks for another resource that it changes',
    { last: ask("target.name == 'db'"), facts: { otherNames: ['db'] } },
    asksMine,
  ],
  ['a later rule fails', { last: ask('1 / (plan.workloads - 1) > 0') }, /^Refused/],
  ['the incident is critical', { facts: { severity: 'critical' } }, /"critical-incident", which always asks/],
  ['its risk is high', { facts: { risk: 'high' } }, /"high-risk-plan", which always asks/],
  ['a manual alert has no severity', { alert: { source: 'manual' } }, /has no severity/],
  ['a manual alert has a severity', { alert: { source: 'manual', severity: 'low' } }, /a user set the severity/],
  ['its confidence is the minimum', { record: { confidence: 0.7 } }, approved],
  ['its confidence is lower', { record: { confidence: 0.69 } }, /^Approval.*below the minimum/],
  ['a restored setting needs a review', { facts: { warnings: ['In MODE, change "a" to "b".'] } }, /not routine/],
  ['it has something to confirm', { facts: { needsConfirmation: true } }, /not routine/],
  ['a model wrote it', { facts: { origin: 'llm' } }, /an LLM wrote/],
  [
    'a rule fails only for a part of it',
    {
      last: ask("plan.risk == 'medium' && 1 / (plan.workloads - 1) > 0"),
      facts: { parts: [{ action, risk: 'medium' }] },
    },
    asksMine,
  ],
  ['it was submitted', { facts: { origin: 'external' } }, /was submitted/],
  ['it undoes a fix', { facts: { action: 'fix.undo' } }, /undoes an earlier fix/],
  ['it needs a confirmation', { facts: { needsConfirmation: true } }, /is not routine/],
  ['it has a warning', { facts: { warnings: ['Full.'] } }, /is not routine/],
  ['it lacks a value', { facts: { inputs: 'missing', dryRunPassed: false } }, /^Approval.*enters one/],
  ['one alert was guessed', withAlerts({}, { guess: {} }), /^Approval.*were guessed/],
  ['one alert names an unknown cluster', withAlerts({}, { unknownCluster: 'eu' }), /another cluster/],
  ['no alert names the cluster', withAlerts({ isClusterAssumed: true }), /another cluster/],
  ['one alert names the cluster', withAlerts({}, { isClusterAssumed: true }), approved],
  ['there is no alert', withAlerts(), approved],
  [
    'one of two manual alerts has a severity',
    withAlerts({ source: 'manual' }, { source: 'manual', severity: 'low' }),
    /a user set/,
  ],
  ['the resource was assumed', { incident: { located: { assumption: 'It may be cart.' } } }, /was assumed/],
  ['a user corrected the severity', { incident: { correction: { severity: 'low' } } }, /a user set the severity/],
  ['the incident was split', { incident: { splitFrom: 'other' } }, /a user split/],
  ['a fix has failed', { circumstances: { hasFailedFix: true } }, /earlier fix/],
  ['an approval has lapsed', { circumstances: { lapse: 'ada left' } }, /new approval, because ada left/],
  ['no project owns its target', { circumstances: { unownedTarget: 'db' } }, /no project owns db/],
  [
    'the severity may have been critical',
    { facts: { chosen: { ...chosen, severity: 'replaced' } } },
    /"critical-incident"/,
  ],
  [
    'a caller avoided a rule with a severity',
    { last: ask("incident.severity == 'high'"), facts: { chosen } },
    asksMine,
  ],
  [
    'a caller avoided a rule with a target',
    {
      last: ask("target.cluster != 'main' && target.namespace != 'prod'"),
      facts: { chosen: { ...chosen, hasChosenTarget: true } },
    },
    asksMine,
  ],
  ['its values are remembered', { record: { doubt: { type: 'remembered' } } }, /an earlier incident/],
  [
    'it also changes a resource in Assistant mode',
    { autonomy: { overrides: [{ name: 'db', mode: 'assistant' }] }, record: { changed: [{ ...cart, name: 'db' }] } },
    /^A user runs the plan/,
  ],
])('however a plan could be approved automatically, if %s', ([, situation, expected]) => {
  for (const way of [automaticRule, ...waivers]) expect(explain(way, situation)).toMatch(expected);
});

test.for<[string, Situation, RegExp]>([
  ['has had a setback', { record: { setback: { type: 'suspended' } } }, /has just failed/],
  ['a caller requested', { facts: { chosen: { ...chosen, isRequested: true } } }, /^Approval.*a user set the severity/],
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
  ['an action that a rule lists as safe', [safe()], true],
  ['a safe action with the same writes', [safe('other'), { facts: { sameActions: ['other'] } }], true],
  ['a safe action that is only one of its effects', [safe('other'), { facts: { otherActions: ['other'] } }], false],
  ['a resource that a rule names', [onlyCart, { facts: { name: 'cart' } }], true],
  ['a resource that the rule does not name', [onlyCart, { facts: { name: 'web' } }], false],
  ['a named resource together with another', [onlyCart, { facts: { name: 'cart', otherNames: ['db'] } }], false],
  ['another safe action', [safe('workload.restart')], false],
  ['a known runbook on a new connection', [known, { record: { newConnection: 'db' } }], false],
  [
    'a known fix of a supervised resource',
    [known, { autonomy: { overrides: [{ name: 'cart', mode: 'supervised' }] } }],
    false,
  ],
  ['a known fix of an autonomous resource', [autonomousCart], true],
  [
    'an autonomous resource that a caller named',
    [autonomousCart, { facts: { chosen: { ...chosen, hasChosenTarget: true } } }],
    false,
  ],
  ['an override by a user who cannot skip approval', [override(false)], false],
  ['an override of a requested runbook', [override(), { facts: { chosen: { ...chosen, isRequested: true } } }], false],
  ['an override to an unknown band', [automaticRule, override(true, 'toString')], false],
  ["an override of a user's severity", [override(), { alert: { source: 'manual', severity: 'low' } }], true],
  [
    'a manual alert, if no rule depends on the severity',
    [known, { alert: { source: 'manual' }, policy: { conditions: [ask('true', true)], order: ['mine'] } }],
    true,
  ],
  ['a known fix in Supervised mode', [{ record: { successes: 9 } }], false],
  ['a fix with too few successes', [known, { autonomy: { minSuccesses: 2 } }], false],
  ['a known fix that matches no rule', [known, unmatched], false],
  ['a known fix under a last rule that may be waived', [known, unmatched, { last: ask('true', true) }], true],
  [
    "an owner's override of a rule that asks",
    [{ first: ask(inProd), facts: { bandOverride: { band: 'AUTO', by: 'ada', canSkipApproval: true } } }],
    true,
  ],
])('whether a plan runs by itself with %s', ([, parts, expected]) => {
  expect(explain(...parts)).toMatch(expected ? approved : /^Approval is required/);
});

test('a manual alert without a severity needs the whole quorum, even if an owner selects a band', () => {
  const manual: Situation = {
    alert: { source: 'manual' },
    workflow: { approvals: { low: 2, medium: 1, high: 1, critical: 1 } },
  };
  for (const way of [{}, automaticRule, ...waivers]) {
    expect(decideOn(way, manual).requiredApprovals).toBe(2);
    expect(decideOn(way, manual, override()).requiredApprovals).toBe(2);
  }
});

test('an automatic approval needs no vote, and notifies the approvers', () => {
  const flags = {
    can_auto_apply: true,
    requires_approval: false,
    notification_required: true,
    rollback_required: true,
  };
  for (const way of waivers) expect(decideOn(way)).toMatchObject({ requiredApprovals: 0, policy: { flags } });
  expect(decideOn(known, { record: { successes: 0 } }).policy).toMatchObject({
    grounds: { type: 'novel' },
    flags: { can_auto_apply: false },
  });
});

test('autonomy needs a tested rollback, even if the band does not', () => {
  const flags = {
    can_auto_apply: false,
    requires_approval: true,
    notification_required: true,
    rollback_required: false,
  };
  const situation = { policy: { bands: { PROPOSE: flags } }, facts: { hasRollback: false } };
  for (const way of waivers) expect(explain(way, situation)).toMatch(/^Approval.*no tested rollback/);
});

test.for<[Situation['facts'] & object, string]>([
  [{}, 'refuse'],
  [{ action: 'pod.delete' }, 'needs_approval'],
  [{ action: 'pod.delete', hasRollback: false }, 'refuse'],
  [{ action: 'runbook.flush' }, 'needs_approval'],
  [{ irreversibleActions: ['pod.delete', 'pod.evict'] }, 'needs_approval'],
  [{ irreversibleActions: ['pod.delete', 'other'] }, 'refuse'],
])('only listed actions may be irreversible: %j', ([facts, verdict]) => {
  const plan = { facts: { ...facts, irreversible: true } };
  const policy = { irreversible_actions: ['pod.delete', 'pod.evict', 'runbook.*'] };
  expect(decideOn(automaticRule, plan, { policy }).policy.verdict).toBe(verdict);
  expect(explain(plan, { policy: { irreversible_actions: ['job.delete'] } })).toMatch(/^Refused.*rollback/);
});

test.for<[Situation, RegExp]>([
  [{}, /^none$/],
  [{ alert: { isClusterAssumed: true }, circumstances: { lapse: 'ada left' } }, /\. This plan needs.*ada left\.$/],
  [{ incident: { located: { assumption: 'It may be cart.' } } }, /^It may be cart\. Approve/],
  [withAlerts({ guess: {} }), /^The fields of an alert were guessed/],
  [withAlerts({ isClusterAssumed: true }), /^No alert identifies/],
  [withAlerts({}, { unknownCluster: 'eu' }), /"eu".*were not applied/],
  [{ alert: { unknownCluster: 'eu' }, incident: { cluster: 'main' } }, /"eu".*made for cluster main/],
])('the warning for the approver with %j', ([situation, expected]) => {
  expect(describePolicy(decideOn(situation).policy).warning ?? 'none').toMatch(expected);
});

test.for<[string, Situation, RegExp]>([
  [
    "incident.severity != 'critical'",
    { facts: { chosen } },
    /^Approval.*AUTO does not apply, because a user set the severity/,
  ],
  ['!has(incident.severity) || plan.workloads == 1', { facts: { chosen } }, /^Approval/],
  [inProd, { facts: { chosen } }, /^Auto-approved.*"mine"\.$/],
  ["target.namespace != 'pay'", { facts: { chosen: { ...chosen, hasChosenTarget: true } } }, /^Approval/],
])('a rule that approves if %s counts only if no caller could make it match', ([when, situation, expected]) => {
  expect(explain({ first: { id: 'mine', band: 'AUTO', when } }, situation)).toMatch(expected);
});

test('a lapsed approval must be given again', () => {
  expect(decideOn(automaticRule, { circumstances: { lapse: 'ada left' } }).requiredApprovals).toBe(1);
});

test('of two bands that ask, an effect of the plan selects the stricter one', () => {
  const first = { ...ask("plan.action == 'workload.scale'", true), band: 'REVIEW' };
  expect(decideOn({ first, facts: { otherActions: ['workload.scale'] } }).policy.band).toBe('REVIEW');
});
