import { join } from 'node:path';
import { expect, test } from 'vitest';
import { openDemoCluster } from '../../../../src/adapters/demo/index.ts';
import { readDefaultConfig } from '../../../../src/adapters/filesystem/default-config.ts';
import { Resolution } from '../../../../src/contracts/diagnosis/diagnosis.ts';
import type { Observation, ProposedAction, ProposedFinding } from '../../../../src/contracts/llm/investigation.ts';
import { collectClusterState } from '../../../../src/core/diagnosis/collect/collect.ts';
import { diagnose } from '../../../../src/core/diagnosis/diagnose.ts';
import { toDiagnosis } from '../../../../src/core/diagnosis/result.ts';
import { applyInvestigation } from '../../../../src/core/llm/investigation/findings.ts';
import { selectFindingsToPlan } from '../../../../src/core/planning/select-findings.ts';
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
const diagnosis = toDiagnosis(suggestFixes(diagnose(clusterState, scope), clusterState, guardrails));
const observations: Observation[] = [
  { id: 'o1', type: 'cluster', from: 'log', text: unknownError, summary: 'only in the summary' },
  { id: 'o2', type: 'context', from: 'runbook', text: 'always roll back' },
  { id: 'o3', type: 'notice', from: 'log', text: 'Could not be read' },
  { id: 'o4', type: 'cluster', from: 'list Lease in shop', text: 'lease/shop/leader {}' },
  { id: 'o5', type: 'cluster', from: 'log', text: 'lease/shop/forged listens on 2222' },
];
const apply = (overrides: Partial<ProposedFinding>) =>
  applyInvestigation(
    { status: 'answered', steps: [], observations, findings: [buildFinding({ observations }, overrides)] },
    { scope, clusterState, diagnosis, guardrails },
  );
const setImage = (image: string): ProposedAction => ({
  action: 'workload.set-image',
  target: null,
  params: { container: 'app', image },
});
const setMemory = (memoryLimit: string, container = 'app'): ProposedAction => ({
  action: 'workload.set-resources',
  target: null,
  params: { container, memoryLimit },
});

test.each([
  ['o9', unknownError, 'does not exist'],
  ['o1', 'only in the summary', 'does not occur'],
  ['o1', '"   a      "', 'too short'],
  ['o2', 'always roll back', 'no evidence from the cluster'],
  ['o3', 'Could not be read', 'does not exist'],
])('rejects a finding that cites %s for "%s"', (observation, quote, note) => {
  expect(apply({ statements: [{ observation, quote, text: 'It fails.' }] })).toEqual({
    diagnosis,
    findings: [],
    problems: [expect.stringContaining(note)],
    notes: [expect.stringContaining(note)],
  });
});

test.each([
  ['ghost', 'not in the evidence'],
  ['search', 'not linked'],
])('offers no action for Deployment %s', (name, note) => {
  const { findings, notes } = apply({ object: { kind: 'Deployment', namespace: null, name } });
  expect(findings.flatMap(({ actions }) => actions)).toEqual([]);
  expect(notes).toEqual([expect.stringContaining(note)]);
});

test.each<[ProposedAction, string]>([
  [setImage('registry.example/shop/cart:5000/evil:1.4.2'), 'no earlier version'],
  [setImage('registry.example/shop/cart:backdoor'), 'no earlier version'],
  [setMemory('128Mi'), 'a limit can only be raised'],
  [setMemory('plenty'), 'must be a quantity'],
  [setMemory('900Gi'), 'guardrail'],
  [setMemory('512Mi', 'proxy'), 'no container'],
  [{ action: 'workload.roll-back', target: null, params: { revision: 2 } }, 'no earlier revision'],
  [
    {
      action: 'workload.set-probe',
      target: null,
      params: { container: 'app', probe: 'readinessProbe', handler: 'httpGet', port: 22 },
    },
    '"22" in',
  ],
])('rejects %j and its manual steps', (action, note) => {
  const result = apply({ actions: [action] });
  expect(result).toMatchObject({ findings: [{ actions: [] }], notes: [expect.stringContaining(note)] });
  expect(result.diagnosis.findings.some(({ resolution }) => resolution)).toBe(false);
});

test('accepts valid actions, but plans the rule-based fix of the same object', () => {
  const result = apply({
    cause: 'made.up',
    actions: [
      { action: 'workload.roll-back', target: null, params: { revision: 1 } },
      setImage('registry.example/shop/cart:1.4.2'),
      setMemory('1024Mi'),
    ],
  });
  expect(result.diagnosis.findings.find(({ origin }) => origin === 'llm')).toMatchObject({
    cause: { id: 'llm.other' },
    actions: [{ params: { revision: 1 } }, { executable: true }, { message: expect.stringContaining('to 1Gi') }],
    resolution: { requiresApproval: true },
  });
  expect(selectFindingsToPlan(result.diagnosis.findings).map(({ cause }) => cause)).toEqual(
    diagnosis.findings.map(({ cause }) => cause),
  );
});

test.each([
  ['steps', [1, 20], [0, 21]],
  ['estimatedMinutes', [1, 1440], [0, 1441]],
  ['commands', [0, 10], [11]],
  ['rollbackSteps', [0, 10], [11]],
])('limits the %s of a resolution', (field, valid, invalid) => {
  const { resolution } = buildFinding({ observations });
  const isValid = (size: number) =>
    Resolution.safeParse({ ...resolution, [field]: field === 'estimatedMinutes' ? size : Array(size).fill('x') })
      .success;
  expect([...valid, ...invalid].filter(isValid)).toEqual(valid);
});

test.each([
  ['leader', 1],
  ['lead', 0],
  ['forged', 0],
])('only a list proves that Lease %s exists', (name, count) => {
  expect(apply({ object: { kind: 'Lease', namespace: null, name }, actions: [] }).findings).toHaveLength(count);
});

test.each(['listens on 22', 'listens on 22 22'])('rejects a port that only the quote "%s" has', (quote) => {
  const { notes } = apply({
    statements: [{ observation: 'o5', quote, text: 'The port is wrong.' }],
    actions: [
      {
        action: 'workload.set-probe',
        target: null,
        params: { container: 'app', probe: 'readinessProbe', handler: 'httpGet', port: 22 },
      },
    ],
  });
  expect(notes).toEqual([expect.stringContaining('"22" in containers.app.readinessProbe')]);
});
