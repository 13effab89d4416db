// What the rules learn about a plan and its incident.
import { expect, test } from 'vitest';
import type { Incident } from '../../../../src/contracts/incidents/incident.ts';
import type { Proposal } from '../../../../src/contracts/remediation/remediation.ts';
import { getProposalFacts } from '../../../../src/core/policy/facts.ts';

const target = { kind: 'Deployment', namespace: 'shop', name: 'web' };
const changes = [{ path: '/spec/replicas', before: 1, after: 2 }];
const scale = { type: 'kubernetes.patch', effect: 'reversible', ref: target, patch: [], changes };
const deletion = { type: 'kubernetes.delete', effect: 'irreversible', ref: { ...target, kind: 'Pod' } };
const manual = { type: 'runbook.step', effect: 'reversible', ref: { kind: 'Connection', name: 'db' } };
const command = { ...manual, connection: { name: 'db' } };
const requested = { runbook: { requestedBy: 'ada' } };

/** The fields that differ from those of an ordinary plan of the rules. */
type Changes = Partial<Record<'plan' | 'proposal' | 'incident', object>>;

function getFacts({ plan, proposal, incident }: Changes) {
  const ordinary = {
    action: { id: 'workload.scale', params: {}, risk: 'low' },
    pattern: 'overload',
    target,
    preconditions: [{ analyzer: 'pods' }],
    steps: [scale],
    confidence: 0.9,
    blastRadius: { workloads: 1, replicas: 2 },
    rollback: 'Restore',
  };
  const stored = {
    cluster: 'main',
    dryRun: { ok: true, rollback: { ok: true } },
    plan: { ...ordinary, ...plan },
    ...proposal,
  };
  return getProposalFacts({
    incident: { value: { source: 'alertmanager', triage: { severity: 'low' }, ...incident } as Incident },
    proposal: { value: stored as unknown as Proposal },
  });
}

test.for([{}, { opinion: { verdict: 'missing' } }, { reverses: {} }, { runbook: {} }])(
  'an ordinary plan has nothing that needs approval: %j',
  (plan) => {
    expect(getFacts({ plan })).toEqual({
      origin: 'rules',
      severity: 'low',
      risk: 'low',
      action: 'workload.scale',
      otherActions: [],
      cause: 'overload',
      cluster: 'main',
      namespace: 'shop',
      otherLocations: [],
      name: 'web',
      otherNames: [],
      confidence: 0.9,
      workloads: 1,
      replicas: 2,
      steps: 1,
      irreversible: false,
      hasRollback: true,
      dryRunPassed: true,
    });
  },
);

test.for<[string, Changes, object]>([
  ["is a model's", { plan: { origin: 'llm' } }, { origin: 'llm', confidence: 0 }],
  [
    "rests on a model's finding",
    { plan: { preconditions: [{ analyzer: 'pods' }, { analyzer: 'llm' }] } },
    { origin: 'llm' },
  ],
  ['was submitted', { plan: { origin: 'external', ...requested } }, { origin: 'external', confidence: 0 }],
  ['was requested', { plan: requested }, { origin: 'requested' }],
  ['has parts', { plan: { parts: [{ action: 'pod.delete' }] } }, { parts: [{ action: 'pod.delete' }] }],
  [
    'runs a command for a resource elsewhere',
    { plan: { steps: [command], runbook: { variables: { resource: { ...target, namespace: 'pay' } } } } },
    { otherLocations: [{ namespace: 'pay' }] },
  ],
  ['has no triage', { incident: { triage: undefined } }, { severity: 'high' }],
  ['has an override', { incident: { bandOverride: { band: 'AUTO' } } }, { bandOverride: { band: 'AUTO' } }],
  [
    'changes two namespaces',
    { plan: { steps: [scale, command, { ...scale, ref: { ...target, namespace: 'pay' } }] } },
    { otherLocations: [{ cluster: 'main', namespace: 'pay' }] },
  ],
  [
    'deletes a pod',
    { plan: { steps: [scale, deletion] } },
    { irreversible: true, irreversibleActions: ['pod.delete'] },
  ],
  ['deletes a pod at the end', { plan: { finalSteps: [deletion] } }, { irreversible: true, irreversibleActions: [] }],
  [
    'runs an irreversible command',
    { plan: { steps: [{ ...command, effect: 'irreversible' }] } },
    { irreversibleActions: ['workload.scale'] },
  ],
  ['can lose data', { plan: { steps: [{ ...scale, effect: 'lossy' }] } }, { irreversible: true }],
  ['has nothing to undo', { plan: { steps: [deletion], rollback: undefined } }, { hasRollback: true }],
  ['lacks a rollback', { plan: { steps: [scale, deletion], rollback: undefined } }, { hasRollback: false }],
  ['had no dry run', { proposal: { dryRun: undefined } }, { hasRollback: false, dryRunPassed: false }],
  [
    'lacks a value',
    { plan: { inputs: [{}], steps: [], rollback: undefined } },
    { inputs: 'missing', hasRollback: false },
  ],
  ['has an entered value', { proposal: { hasSuppliedInputs: true } }, { inputs: 'supplied' }],
  ['overrides a reason', { plan: { reverses: { reason: 'Save money' } } }, { overridesReason: true }],
  [
    'has warnings',
    { plan: { warnings: [{ message: 'Full.' }, { message: 'Lost.', needsConfirmation: true }] } },
    { warnings: ['Full.'] },
  ],
  ['needs a confirmation', { plan: { toConfirm: ['Lost.'] } }, { needsConfirmation: true }],
])('the facts of a plan that %s', ([, given, expected]) => expect(getFacts(given)).toMatchObject(expected));

test.each([
  [{ source: 'manual' }, 'chosen', 'manualAlert'],
  [{ source: 'probe' }, 'chosen', 'manifest'],
  [{ hasUserAlerts: true }, 'chosen', 'addedAlerts'],
  [{ hasGuessedAlerts: true }, 'replaced', 'guessed'],
  [{ correction: { severity: 'low' } }, 'replaced', 'userSeverity'],
  [{ splitFrom: 'other' }, 'replaced', 'split'],
  [{ splitInto: 'other' }, 'replaced', 'split'],
])('the severity of an incident with %j is %s', (incident, severity, why) => {
  const reason = expect.stringContaining(why);
  expect(getFacts({ incident }).chosen).toEqual({ reason, severity, isRequested: false, hasChosenTarget: false });
});

test.for<[string, Changes, boolean]>([
  ['a user starts it', { plan: { ...requested, steps: [scale, manual] } }, false],
  ['a user starts its commands', { plan: { ...requested, steps: [scale, command] } }, true],
  ['a user enters a value', { plan: { runbook: {} }, proposal: { hasSuppliedInputs: true } }, false],
  ['its alert was guessed', { plan: { runbook: {} }, incident: { hasGuessedAlerts: true } }, false],
])('a runbook counts as requested if %s', ([, given, hasChosenTarget]) => {
  expect(getFacts(given).chosen).toMatchObject({ isRequested: true, hasChosenTarget });
});

test('a plan that deletes a pod also has the name of its workload, so that a freeze of the workload applies', () => {
  const pod = { kind: 'Pod', namespace: 'shop', name: 'search-7d9c6b5f4-x2x8k' };
  const facts = getFacts({ plan: { target: pod, steps: [{ ...deletion, ref: pod }] } });
  expect(facts).toMatchObject({ name: pod.name, otherNames: ['search'] });
});
