import { join } from 'node:path';
import { describe, expect, test } from 'vitest';
import { openDemoCluster } from '../../../../src/adapters/demo/index.ts';
import { readDefaultConfig } from '../../../../src/adapters/filesystem/default-config.ts';
import type { Diagnosis, Finding } from '../../../../src/contracts/diagnosis/diagnosis.ts';
import { buildUnexplainedGap } from '../../../../src/contracts/diagnosis/gaps.ts';
import type { Observation, ProposedFinding } from '../../../../src/contracts/llm/investigation.ts';
import { collectClusterState } from '../../../../src/core/diagnosis/collect/collect.ts';
import { diagnose } from '../../../../src/core/diagnosis/diagnose.ts';
import { toDiagnosis } from '../../../../src/core/diagnosis/result.ts';
import { applyInvestigation, needsInvestigation } from '../../../../src/core/llm/investigation/findings.ts';
import { selectRuleFindings } from '../../../../src/core/planning/finding-parts.ts';
import { isRecordOf, selectFindingsToPlan } from '../../../../src/core/planning/select-findings.ts';
import { suggestFixes } from '../../../../src/core/planning/suggestions.ts';
import { buildFinding, unknownError } from '../../../support/llm/agent-script.ts';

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
const found = toDiagnosis(suggestFixes(diagnose(clusterState, scope), clusterState, guardrails));
const symptom = found.findings[0] ?? expect.unreachable();
const rule = { ...symptom, cause: { id: 'pod.variable-missing', title: 'A variable is missing' }, confidence: 0.9 };
const diagnosis = { ...found, findings: [rule] };
const fix = rule.actions[0] ?? expect.unreachable();
const withRules = (...findings: Finding[]): Diagnosis => ({
  ...diagnosis,
  findings: findings.map((finding, index) => ({ ...finding, rank: index + 1 })),
});
const unfixable = { ...rule, actions: [] };
const onWeb = { ...unfixable, object: { ...rule.object, name: 'web' }, affected: [] };

const observations: Observation[] = [{ id: 'o1', type: 'cluster', from: 'log', text: unknownError }];
const raiseLimit = {
  action: 'workload.set-resources',
  target: null,
  params: { container: 'app', memoryLimit: '1Gi' },
} as const;
const apply = (overrides: Partial<ProposedFinding>, base = diagnosis) =>
  applyInvestigation(
    {
      status: 'answered',
      steps: [],
      observations,
      findings: [buildFinding({ observations }, { actions: [raiseLimit], ...overrides })],
    },
    { scope, clusterState, diagnosis: base, guardrails },
  );
const opinion = (verdict: 'endorse' | 'oppose', target = 'cart') => ({
  actions: [],
  ruleFixes: [{ action: fix.id, target, verdict, reason: 'Revision 2 migrated the schema.' }],
});
const listOrigins = (findings: readonly Finding[]) => findings.map(({ origin = 'rules' }) => origin);

describe('agreement', () => {
  test.each<[string, Partial<ProposedFinding>]>([
    ['names the same cause', { cause: rule.cause.id, actions: [] }],
    ['endorses the fix', { cause: 'other', ...opinion('endorse') }],
    [
      'proposes the same fix',
      { cause: 'other', actions: [{ action: 'workload.roll-back', target: null, params: { revision: 1 } }] },
    ],
  ])('a model that %s adds its evidence to the finding of the rules', (_, overrides) => {
    const result = apply(overrides);
    const [merged, ...others] = result.diagnosis.findings;
    expect([others, result.notes]).toEqual([[], []]);
    expect(merged).toMatchObject({ cause: rule.cause, confidence: rule.confidence, actions: rule.actions });
    expect(merged?.evidence.find(({ origin }) => origin === 'llm')?.message).toContain(unknownError);
    expect(selectRuleFindings(result.diagnosis).findings).toEqual([rule]);
  });

  test('ranks the agreed cause above another confident finding', () => {
    const { findings } = apply({ cause: rule.cause.id, actions: [] }, withRules(onWeb, rule)).diagnosis;
    expect(findings.map(({ object }) => object.name)).toEqual(['cart', 'web']);
  });

  test("plans the model's fix as the model's, if the rules have the cause but no fix", () => {
    const result = apply({ cause: rule.cause.id }, withRules(unfixable));
    const selected = selectFindingsToPlan(result.diagnosis.findings);
    expect([listOrigins(result.diagnosis.findings), listOrigins(selected)]).toEqual([['rules'], ['llm']]);
    expect(result.findings.filter((record) => selected.some((finding) => isRecordOf(record, finding)))).toHaveLength(1);
  });

  test("plans the model's other fix only once the rule's is refused", () => {
    const { findings } = apply({ cause: rule.cause.id }).diagnosis;
    expect(listOrigins(selectFindingsToPlan(findings))).toEqual(['rules']);
    expect(listOrigins(selectFindingsToPlan(findings, ({ origin }) => origin !== 'llm'))).toEqual(['llm']);
  });

  test('a second answer replaces the first', () => {
    const first = apply({ cause: rule.cause.id }).diagnosis;
    expect(apply({ cause: 'other' }, first).diagnosis).toEqual(apply({ cause: 'other' }).diagnosis);
  });
});

test("a finding replaces the rules' remarks that the cause is unknown, and keeps their evidence", () => {
  const unknown = { ...unfixable, cause: { id: 'workload.cause-unknown', title: 'Unknown' } };
  const toGap = (name: string) => buildUnexplainedGap({ kind: 'Deployment', namespace: 'shop', name }, 'not ready');
  const starting = [{ object: rule.object, unavailable: true, message: 'starting' }];
  const base = { ...withRules(unknown), evidenceGaps: [toGap('cart'), toGap('search')], starting };
  const result = apply({ cause: 'other' }, base).diagnosis;
  expect([listOrigins(result.findings), result.evidenceGaps, result.starting]).toEqual([
    ['llm'],
    [toGap('search')],
    undefined,
  ]);
  expect(result.findings[0]?.evidence).toEqual(expect.arrayContaining(rule.evidence));
  expect(
    listOrigins(apply({ cause: 'other' }, withRules({ ...unknown, actions: rule.actions })).diagnosis.findings),
  ).toContain('rules');
});

describe('disagreement', () => {
  test.each<[string, Diagnosis, Partial<ProposedFinding>, string[]]>([
    ['with a fix ranks above a finding without one', withRules(unfixable), {}, ['llm', 'rules']],
    ['ranks above a symptom', found, { actions: [] }, ['llm', 'rules']],
    ['with a fix ranks below a finding with one', diagnosis, {}, ['rules', 'llm']],
    ['without a fix ranks below a confident finding', withRules(unfixable), { actions: [] }, ['rules', 'llm']],
    ['ranks below a confident finding of another outage', withRules(onWeb), {}, ['rules', 'llm']],
  ])('another cause %s', (_, base, overrides, origins) => {
    expect(listOrigins(apply({ cause: 'other', ...overrides }, base).diagnosis.findings)).toEqual(origins);
  });

  test("an objection is noted, and the rule's fix is still planned", () => {
    const result = apply({ cause: 'other', ...opinion('oppose') });
    expect(result.notes).toEqual([expect.stringMatching(/objects to .*migrated the schema/)]);
    expect(selectFindingsToPlan(result.diagnosis.findings)).toEqual([rule]);
  });

  test.each([
    ['silence', { actions: [] }],
    ['an objection about another object', opinion('oppose', 'web')],
  ])('%s is no objection', (_, overrides) => {
    expect(apply({ cause: 'other', ...overrides }).notes).toEqual([]);
  });
});

test.each<[string, Finding, boolean]>([
  ['a fix', rule, false],
  ['no action', unfixable, true],
  ['only a refused fix', { ...rule, actions: [{ ...fix, executable: false, refusal: 'it is unsafe' }] }, true],
  ['a fix and low confidence', { ...rule, confidence: 0.5 }, true],
])('whether a finding with %s needs the model', (_, finding, expected) => {
  expect(needsInvestigation(withRules(finding), 'cart', 0.7)).toBe(expected);
});
