import * as fc from 'fast-check';
import { describe, expect, test } from 'vitest';
import { MendgateError } from '../../../../../src/contracts/common/errors.ts';
import type { SourcedCall } from '../../../../../src/contracts/remediation/plan.ts';
import { SafetyRuleId } from '../../../../../src/contracts/remediation/safety.ts';
import { listKnown } from '../../../../../src/core/actions/edit.ts';
import { checkSafety, safetyRules } from '../../../../../src/core/actions/safety/check-safety.ts';
import { diffObjects } from '../../../../../src/core/evidence/changes/diff.ts';
import { createEmptyAnalysis } from '../../../../../src/core/planning/build-plan.ts';
import { fetchPlanningState } from '../../../../../src/core/planning/live-state.ts';
import type { Cluster } from '../../../../../src/core/platform/ports/cluster.ts';
import type { EvidenceClient } from '../../../../../src/core/platform/ports/evidence-sources.ts';
import { type Harm, harms } from './harms.ts';
import { node, object, type Release, type Scenario, toInput, toTarget, workload } from './world.ts';

const names = fc.stringMatching(/^w[a-z]{2,8}(?:-[a-z]{2,6})?x$/);

/** These rules report what is not known to be safe, hazard or not, and would hide the silence of another rule. */
const broadRules: SafetyRuleId[] = ['setting', 'interruption', 'older-code', 'surge'];
const selectRules = (tested?: SafetyRuleId) =>
  safetyRules.filter(({ id }) => id === tested || !broadRules.includes(id));

function check(scenario: Scenario, rules = selectRules()) {
  const input = toInput(scenario);
  if (typeof input === 'string') throw new Error(`the scenario has no plan: ${input}`);
  return checkSafety(input, rules);
}

/** Returns the strictest level of any objection. */
function getLevel({ refusals, advice, warnings }: ReturnType<typeof check>): Harm[1] | undefined {
  if (refusals.length > 0) return 'refusal';
  if (advice !== undefined) return 'advice';
  return warnings[0] && (warnings[0].needsConfirmation ? 'confirmation' : 'warning');
}

/** Holds if the rules stop the harm at its level, whichever of them does. */
const isStopped = ([, level, , build]: Harm, name: string, rules: ReturnType<typeof selectRules>) =>
  getLevel(check(build(name, true), rules)) === level;

describe.each(harms.map((harm) => [harm[2], harm] as const))('a plan that %s', (_, harm) => {
  const [rule, , , build] = harm;

  test('is stopped, with a message from its rule', async () => {
    const result = check(build('web', true), selectRules(rule));
    expect(getLevel(result)).toBe(harm[1]);
    await fc.assert(
      fc.property(names, (name) => isStopped(harm, name, selectRules(rule))),
      { numRuns: 2 },
    );
    const { refusals, warnings } = result;
    expect([...refusals, ...warnings].find((item) => item.rule === rule)?.message).toMatch(
      /^(?!.*undefined).{20,250}$/,
    );
  });

  test('passes without the hazard', () => {
    expect(check(build('web', false), selectRules(rule))).toMatchObject({ refusals: [], warnings: [] });
  });
});

test.each(SafetyRuleId.options)('removing the rule %s lets a harmful plan through', (id) => {
  const mutant = selectRules(id).filter((rule) => rule.id !== id);
  const own = harms.filter(([rule]) => rule === id);
  expect(own.some((harm) => !isStopped(harm, 'web', mutant))).toBe(true);
});

test.each(harms.filter(([rule, , text]) => rule === 'saturation' && !text.includes('another client')))(
  'the live state of a submitted plan shows its %s (%s): %s',
  async (_rule, _level, _text, build) => {
    const scenario = build('web', true);
    const input = toInput(scenario);
    if (typeof input === 'string') throw new Error(input);
    const client: Pick<Cluster, 'list' | 'logs'> = {
      list: async (kind, namespace) => [...listKnown(input.cluster, kind, namespace)],
      logs: async ({ pod }) => scenario.logs?.[pod],
    };
    const analysis = createEmptyAnalysis(input.plan.target, { id: 'external', title: 'Submitted' });
    const actions = [{ ...input.plan.action, source: 'submitter' } as SourcedCall];
    const cluster = await fetchPlanningState(client as Cluster, [{ analysis, actions }], input.cluster.at);
    expect(checkSafety({ ...input, cluster }).warnings).toContainEqual(expect.objectContaining({ rule: 'saturation' }));
  },
);

test.each([
  [60, ['db.example has room for only 3 of the 4 replicas of web: 70 of 100 connections are in use.']],
  [20, []],
])('planning reads the connections of a database, of which a workload that is scaled has %i', async (own, warnings) => {
  const container = { env: [{ name: 'DATABASE_URL', value: 'postgres://db.example:5432/shop' }] };
  const objects = workload('web', [{ container, pods: ['ready', 'ready'] }]);
  const input = toInput({ objects, action: 'workload.scale', params: { replicas: 4 } });
  if (typeof input === 'string') throw new Error(input);
  const client: Pick<Cluster, 'list' | 'logs'> = {
    list: async (kind) => objects.filter((item) => item.kind === kind),
    logs: async () => '',
  };
  const clients = [{ address: '10.0.0.1', connections: own, idle: 0, seconds: 1 }];
  const source: Partial<EvidenceClient> = {
    database: { engine: 'postgres', host: 'db.example' },
    readDatabase: async () => ({
      is: 'read',
      limits: [{ used: 70, max: 100 }],
      clients,
      sessions: [],
      omittedSessions: 0,
    }),
  };
  const analysis = createEmptyAnalysis(input.plan.target, { id: 'external', title: 'Submitted' });
  const findings = [{ analysis, actions: [{ ...input.plan.action, source: 'submitter' } as SourcedCall] }];
  const cluster = await fetchPlanningState(client as Cluster, findings, input.cluster.at, [source as EvidenceClient]);
  expect(checkSafety({ ...input, cluster }, selectRules()).warnings.map(({ message }) => message)).toEqual(warnings);
});

describe('the room on the nodes', () => {
  const scale = (objects: Scenario['objects']) => ({ objects, action: 'workload.scale', params: { replicas: 4 } });
  const web = (spec = {}) => workload('web', [{ spec, pods: ['ready', 'ready'] }]);
  const withLabels = (labels: (name: string) => Record<string, string>, spec = {}) =>
    ['a', 'b'].map((name) => ({ ...node(name), metadata: { name, labels: labels(name) }, spec }));

  test('is one pod for each node if the pods repel each other', () => {
    const topologyKey = 'kubernetes.io/hostname';
    const terms = [{ topologyKey, labelSelector: { matchLabels: { app: 'web' } } }];
    const affinity = { podAntiAffinity: { requiredDuringSchedulingIgnoredDuringExecution: terms } };
    const { warnings } = check(scale([...web({ affinity }), ...withLabels((name) => ({ [topologyKey]: name }))]));
    expect(warnings.map(({ message }) => message)).toEqual([expect.stringContaining('room for only 2 of the 4')]);
  });

  test('is no limit on Fargate', () => {
    const key = 'eks.amazonaws.com/compute-type';
    const nodes = withLabels(() => ({}), { taints: [{ key, value: 'fargate', effect: 'NoSchedule' }] });
    const objects = [...web(), ...nodes];
    const resize = { objects, action: 'workload.set-resources', params: { container: 'app', memoryLimit: '512Mi' } };
    for (const scenario of [scale(objects), resize])
      expect(check(scenario)).toMatchObject({ refusals: [], warnings: [] });
  });

  test('is unknown, and no reason to fail, if the pods of the cluster cannot be listed', async () => {
    const objects = [...web(), node('a'), node('b')];
    const input = toInput(scale(objects));
    if (typeof input === 'string') throw new Error(input);
    const client: Pick<Cluster, 'list' | 'logs'> = {
      async list(kind, namespace) {
        if (kind === 'Pod' && !namespace) throw new MendgateError('Unavailable', 'timed out', 'Try again.');
        return objects.filter((item) => item.kind === kind);
      },
      logs: async () => '',
    };
    const analysis = createEmptyAnalysis(input.plan.target, { id: 'external', title: 'Submitted' });
    const actions = [{ ...input.plan.action, source: 'submitter' } as SourcedCall];
    const cluster = await fetchPlanningState(client as Cluster, [{ analysis, actions }], input.cluster.at);
    expect(checkSafety({ ...input, cluster }, selectRules())).toMatchObject({
      warnings: [],
      notes: [expect.stringContaining('the pods on its nodes were not read')],
    });
  });
});

test('planning reads the revisions of a restarted consumer, as the check before the execution does', async () => {
  const container = { envFrom: [{ configMapRef: { name: 'settings' } }] };
  const objects = [object('ConfigMap', 'settings', { data: { A: '1' } }), ...workload('web', [{ container }])];
  const input = toInput({ objects, action: 'configuration.set-value', params: { key: 'A', value: '2' } });
  if (typeof input === 'string') throw new Error(input);
  const client: Pick<Cluster, 'list'> = {
    async list(kind) {
      if (kind === 'ReplicaSet') throw new MendgateError('Forbidden', 'list is denied', 'Grant it.');
      return objects.filter((item) => item.kind === kind);
    },
  };
  const analysis = createEmptyAnalysis(input.plan.target, { id: 'external', title: 'Submitted' });
  const actions = [{ ...input.plan.action, source: 'submitter' } as SourcedCall];
  const cluster = await fetchPlanningState(client as Cluster, [{ analysis, actions }], input.cluster.at);
  expect(checkSafety({ ...input, cluster }).warnings.map(({ rule }) => rule)).toContain('unread-objects');
});

test('a revert may restore a shared Secret and a mount path that only the change history shows', () => {
  const release = (mountPath: string, secrets: string[]): Release => ({
    container: {
      volumeMounts: [{ name: 'data', mountPath }],
      envFrom: secrets.map((name) => ({ secretRef: { name } })),
    },
    spec: { volumes: [{ name: 'data', hostPath: { path: '/srv' } }] },
  });
  const objects = [...workload('web', [release('/wrong', [])]), ...workload('worker', [release('/data', ['db'])])];
  const fields = diffObjects(workload('web', [release('/data', ['db'])])[0], objects[0]);
  const listRefusals = (source: 'history' | 'linked') =>
    check({ objects, action: 'change.revert', params: { fields }, source }).refusals.map(({ rule }) => rule);
  expect(listRefusals('history')).toEqual([]);
  expect(listRefusals('linked')).toEqual(['source']);
});

test.each<[string, Release, string?]>([
  ['is a StatefulSet', {}, 'StatefulSet'],
  ['runs a database', { container: { image: 'postgres:16' } }],
  ['has a hostPath volume', { spec: { volumes: [{ name: 'data', hostPath: { path: '/srv' } }] } }],
])("a model's restart needs a confirmation if the workload %s", (_, release, kind = 'Deployment') => {
  const objects = workload('web', [{ ...release, pods: ['ready', 'ready'] }], { kind });
  const rules = safetyRules.filter(({ id }) => id === 'interruption');
  expect(check({ objects, action: 'workload.restart', source: 'llm' }, rules).warnings).toMatchObject([
    { needsConfirmation: true, message: expect.stringContaining('stores data') },
  ]);
});

test('a warning starts with a capital letter, unless it starts with a name', () => {
  const objects = workload('docs', [{ pods: ['ready', 'ready'] }], { spec: { strategy: { type: 'Recreate' } } });
  const getMessage = (action: string, params = {}) => check({ objects, action, params }).warnings[0]?.message;
  expect(getMessage('workload.scale', { replicas: 1 })).toMatch(/^docs loses/);
  expect(getMessage('workload.restart')).toMatch(/^All 2 ready pods/);
});

test('a Service that could not be listed is not taken for deleted', () => {
  const [, , , build] = harms.find(([, , description]) => description.startsWith('restores the URL')) as Harm;
  expect(check({ ...build('web', true), unread: ['Service'] })).toMatchObject({ refusals: [], warnings: [] });
});

test('recreating a ConfigMap changes no setting of its consumers', () => {
  const manifest = object('ConfigMap', 'settings', { data: { ALLOW_ANONYMOUS: 'true', API: 'http://gone' } });
  const container = { envFrom: [{ configMapRef: { name: 'settings' } }] };
  const objects = workload('web', [{ container, pods: ['crashing'] }]);
  const result = check({ objects, target: toTarget(manifest), action: 'change.recreate', params: { manifest } });
  expect(result).toMatchObject({ refusals: [], warnings: [] });
});
