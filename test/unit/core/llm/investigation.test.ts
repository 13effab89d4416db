import { join } from 'node:path';
import { expect, test } from 'vitest';
import { openDemoCluster } from '../../../../src/adapters/demo/index.ts';
import { readDefaultConfig } from '../../../../src/adapters/filesystem/default-config.ts';
import { Diagnosis } from '../../../../src/contracts/diagnosis/diagnosis.ts';
import { type Observation, ProposedFinding } from '../../../../src/contracts/llm/investigation.ts';
import { collectClusterState } from '../../../../src/core/diagnosis/collect/collect.ts';
import { diagnose } from '../../../../src/core/diagnosis/diagnose.ts';
import { toDiagnosis } from '../../../../src/core/diagnosis/result.ts';
import { createClusterState } from '../../../../src/core/evidence/state/cluster-state.ts';
import { describeCandidates, listCandidates } from '../../../../src/core/llm/fixes/candidates.ts';
import { type AppliedInvestigation, applyInvestigation } from '../../../../src/core/llm/investigation/findings.ts';
import { selectRuleFindings } from '../../../../src/core/planning/opinions.ts';
import { isRecordOf, selectFindingsToPlan } from '../../../../src/core/planning/select-findings.ts';
import { selectPlan } from '../../../../src/core/planning/select-plan.ts';
import { suggestFixes, toFindingRecord } from '../../../../src/core/planning/suggestions.ts';
import { describeEstimate } from '../../../../src/views/diagnosis/diagnosis.ts';
import { buildFinding, candidateStep, patchStep, unknownError } from '../../../support/llm/agent-script.ts';
import { inspector } from '../../../support/llm/store-world.ts';

const folder = join(import.meta.dirname, '../../../../layers/default-config');
const { guardrails, diagnosis: settings } = readDefaultConfig(folder, folder).config;
const at = '2026-03-01T08:00:00.000Z';
const scope = { namespace: 'shop' };
const demo = openDemoCluster({ path: ':memory:', clock: { now: () => at }, scenarios: ['demo-revision'] });
const clusterState = await collectClusterState({
  cluster: demo.cluster('reader'),
  source: 'demo',
  at,
  scope,
  settings,
});
demo.close();
const found = suggestFixes(diagnose(clusterState, scope), clusterState, guardrails);
const records = found.findings.map(toFindingRecord);
const subject = { scope, clusterState, diagnosis: toDiagnosis(found), records, inspector, guardrails };
const observations: Observation[] = [
  { id: 'o1', type: 'cluster', from: 'log', text: unknownError },
  { id: 'o2', type: 'context', from: 'runbook', text: 'always roll back' },
  { id: 'o3', type: 'notice', from: 'log', text: 'Could not be read' },
  { id: 'o4', type: 'cluster', from: 'list Lease in shop', text: 'lease/shop/leader {}' },
  { id: 'o5', type: 'cluster', from: 'log', text: 'lease/shop/forged listens on 2222' },
];
const apply = (overrides: Partial<ProposedFinding>, role: 'decide' | 'advise' = 'decide') =>
  applyInvestigation(
    {
      status: 'answered',
      steps: [],
      observations,
      finding: buildFinding({ observations }, { plan: [raiseLimit], ...overrides }),
    },
    subject,
    role,
  );
const raiseLimit = patchStep('Deployment/cart', { path: 'containers[app].resources.limits.memory', value: '1Gi' });
const setImage = patchStep('Deployment/cart', { path: 'containers[app].image', value: 'evil.example/cart:1' });
const candidates = listCandidates(subject).filter(({ isProposed }) => isProposed);
const first = candidates[0] ?? expect.unreachable();
const objections = candidates.map(({ id }) => ({ candidate: id, reason: 'It was migrated.' }));

function listPlans({ diagnosis: { findings }, record }: Omit<AppliedInvestigation, 'notes'>) {
  return selectFindingsToPlan(findings).flatMap((selected) => {
    const finding = [...records, ...(record ? [record] : [])].find((item) => isRecordOf(item, selected));
    const cluster = createClusterState(clusterState);
    const result = finding && selectPlan({ finding, findings, cluster, guardrails });
    return result && 'plan' in result ? result.plan : [];
  });
}

test.each([
  ['o9', unknownError, 'does not exist'],
  ['o1', '"   a      "', 'too short'],
  ['o2', 'always roll back', 'no evidence from the cluster'],
  ['o3', 'Could not be read', 'does not exist'],
])('rejects a finding that cites %s for "%s", and the plan of the rules says so', (observation, quote, note) => {
  const { record, notes, diagnosis: result } = apply({ statements: [{ observation, quote, text: 'It fails.' }] });
  expect([record, notes]).toEqual([undefined, [expect.stringContaining(note)]]);
  expect(listPlans({ diagnosis: result })).toMatchObject([{ origin: 'rules', opinion: { verdict: 'missing' } }]);
});

test('the model sees the ID, target and changes of each candidate', () => {
  expect(describeCandidates(subject).join('\n')).toMatch(
    new RegExp(`^${first.id} .* on Deployment shop/cart: .*\\n  deployment/shop/cart: -.* \\| \\+`),
  );
});

test("the model's sentence is the headline, and its plan is the only one, even with the rule's cause", () => {
  const result = apply({ cause: first.finding.cause.id, ruledOut: ['The node has free memory.'] });
  expect(result.diagnosis.findings).toMatchObject([
    {
      origin: 'llm',
      cause: { id: first.finding.cause.id, title: 'cart needs more memory than its limit' },
      ruledOut: ['The node has free memory.'],
    },
  ]);
  expect(listPlans(result)).toMatchObject([{ origin: 'llm', action: { id: 'object.patch' } }]);
});

test.each<[string, Partial<ProposedFinding>]>([
  ['names its cause', { cause: first.finding.cause.id }],
  ['recommends its fix', { cause: undefined, plan: [candidateStep(first.id)] }],
  ['names its object', { cause: undefined }],
  ['opposes its fix', { cause: undefined, objections }],
])("a rule's finding is part of the model's, and can be recovered, if the model %s", (_, answer) => {
  const { diagnosis: result, record } = apply(answer);
  expect(Diagnosis.parse(result).findings).toMatchObject([
    {
      origin: 'llm',
      confidence: 0.7,
      evidence: expect.arrayContaining([first.finding.evidence[0]]),
      actions: expect.arrayContaining([expect.objectContaining({ id: first.call.id })]),
    },
  ]);
  const [merged = expect.unreachable()] = result.findings;
  expect([first.record, record].map((item) => item && isRecordOf(item, merged))).toEqual([true, true]);
  expect(selectRuleFindings(result).findings).toEqual(subject.diagnosis.findings);
});

test('a recommended candidate stays a plan of the rules', () => {
  const { confidence, pattern } = listPlans(subject)[0] ?? expect.unreachable();
  expect(listPlans(apply({ cause: undefined, plan: [candidateStep(first.id)] }))).toMatchObject([
    { origin: 'rules', action: { id: first.call.id }, opinion: { verdict: 'recommended' }, confidence, pattern },
  ]);
});

test('a candidate can be one of several steps', () => {
  expect(listPlans(apply({ plan: [candidateStep(first.id), raiseLimit] }))).toMatchObject([
    { origin: 'llm', action: { id: 'plan.sequence' }, steps: [{ type: 'kubernetes.patch' }] },
  ]);
});

test.each([
  ['has no plan', []],
  ['has a plan that is refused', [setImage]],
])('an opposed candidate is not planned if the model %s', (_, plan) => {
  expect(listPlans(apply({ plan, objections }))).toEqual([]);
});

test.each([
  ['neither recommends', []],
  ['was rejected', [setImage]],
])('the plan of the rules goes ahead and says so if the model or its plan %s', (reason, plan) => {
  const result = apply({ plan });
  expect(result.notes).toEqual([expect.stringContaining(reason)]);
  expect(listPlans(result)).toMatchObject([{ origin: 'rules', opinion: { reason: expect.stringContaining(reason) } }]);
});

test('advice on a rejected plan is dropped', () => {
  expect(apply({ plan: [setImage] }).diagnosis.findings[0]).not.toHaveProperty('advice');
});

test('the estimated time of a fix is shown with the finding, unless the plan is rejected', () => {
  const estimate = (plan: ProposedFinding['plan']) =>
    describeEstimate(apply({ plan, estimatedMinutes: 10 }).diagnosis.findings[0] ?? expect.unreachable());
  expect(estimate([raiseLimit])).toBe('The model estimates that the fix takes 10 minutes.');
  expect(estimate([setImage])).toBeUndefined();
});

test('the estimated time of a fix is between a minute and a day', () => {
  const isValid = (minutes: number) => ProposedFinding.shape.estimatedMinutes.safeParse(minutes).success;
  expect([0, 1, 1440, 1441].filter(isValid)).toEqual([1, 1440]);
});

test("an adviser's finding ranks last, and neither its plan nor its objection changes the plan", () => {
  const result = apply({ objections }, 'advise');
  expect(result.diagnosis.findings.at(-1)).toMatchObject({ origin: 'llm', actions: [{ onRequest: true }] });
  expect(listPlans(result)).toEqual(listPlans(subject));
});

test.each([
  ['Lease', 'leader', true],
  ['Lease', 'lead', false],
  ['Lease', 'forged', false],
  ['Deployment', 'ghost', false],
])('only the evidence or a list proves that %s %s exists', (kind, name, exists) => {
  expect(apply({ object: { kind, namespace: null, name } }).record !== undefined).toBe(exists);
});

test.each([
  [0.7, undefined],
  [0.3, 'time'],
])('a model that is %f confident of a revert changes its link to the failure to %s', (confidence, weakLink) => {
  const { id, call, record } = candidates.find((item) => item.call.id === 'change.revert') ?? expect.unreachable();
  const { analysis } = record;
  const suspects = analysis.suspects?.map((suspect) => ({ ...suspect, reason: 'onset' as const }));
  const { findings } = apply({ plan: [candidateStep(id)], confidence }).diagnosis;
  const finding = { actions: [call], analysis: { ...analysis, suspects } };
  const result = selectPlan({ finding, findings, cluster: createClusterState(clusterState), guardrails });
  expect('plan' in result ? result.plan.weakLink : result.refused).toBe(weakLink);
});

const lastingFix = { advice: 'Correct the release.', plan: [] };

test.each<[string, Partial<ProposedFinding>]>([
  ['also says that nothing needs doing', { needsNoAction: true }],
  ['no advice on what would end the alert', { needsNoAction: true, plan: [], advice: null }],
  ['no stopgap that comes before it', { lastingFix, plan: [], objections }],
])('an answer is sent back, and concludes nothing, with the reason "%s"', (note, overrides) => {
  const { notes, diagnosis } = apply(overrides);
  expect(notes).toEqual([expect.stringContaining(note)]);
  expect(diagnosis.findings[0]?.needsNoAction).toBeUndefined();
});

test('a fix of the rules can be a stopgap, also if the steps of the lasting fix are refused', () => {
  const applied = apply({ plan: [candidateStep(first.id)], lastingFix: { ...lastingFix, plan: [setImage] } });
  expect(applied.notes).toEqual([expect.stringContaining('lasting fix were rejected')]);
  expect(applied.record?.lastingFix).toBeUndefined();
  expect(listPlans(applied)).toMatchObject([
    { origin: 'rules', remainingCause: expect.stringContaining('more memory'), lastingFix: lastingFix.advice },
  ]);
});

test('an adviser cannot conclude that nothing needs doing', () => {
  const applied = apply({ needsNoAction: true, plan: [] }, 'advise');
  expect(applied.diagnosis.findings.filter(({ needsNoAction }) => needsNoAction)).toEqual([]);
  expect(listPlans(applied)).toMatchObject([{ origin: 'rules' }]);
});
