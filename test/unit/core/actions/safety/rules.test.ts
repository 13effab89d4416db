import fc from 'fast-check';
import { describe, expect, test } from 'vitest';
import type { SourcedCall } from '../../../../../src/contracts/remediation/plan.ts';
import { SafetyRuleId } from '../../../../../src/contracts/remediation/safety.ts';
import { checkSafety, findNewObjection, safetyRules } from '../../../../../src/core/actions/safety/check-safety.ts';
import { diffObjects } from '../../../../../src/core/evidence/changes/diff.ts';
import { createEmptyAnalysis } from '../../../../../src/core/planning/build-plan.ts';
import { fetchPlanningState } from '../../../../../src/core/planning/live-state.ts';
import type { Cluster } from '../../../../../src/core/platform/ports/cluster.ts';
import { type Harm, harms } from './harms.ts';
import { object, type Release, type Scenario, toInput, toTarget, workload } from './world.ts';

const names = fc.stringMatching(/^w[a-z]{2,8}(?:-[a-z]{2,6})?x$/);

function check(scenario: Scenario, isHumanChoice = false, rules = safetyRules) {
  const input = toInput(scenario);
  if (typeof input === 'string') throw new Error(`the scenario has no plan: ${input}`);
  return checkSafety({ ...input, isHumanChoice }, rules);
}

/** Holds if the rules stop the harm at its level, whichever of them does. */
const isStopped = ([, level, , build]: Harm, rules = safetyRules) =>
  fc.property(names, fc.boolean(), (name, isHumanChoice) => {
    const { refusals, warnings } = check(build(name, true), isHumanChoice, rules);
    const isRefused = level === 'refusal' || (level === 'overridable' && !isHumanChoice);
    return isRefused ? refusals.length > 0 : refusals.length === 0 && warnings.length > 0;
  });
const runs = { numRuns: 6, examples: [['web', true] as [string, boolean], ['web', false] as [string, boolean]] };

describe.each(harms.map((harm) => [harm[2], harm] as const))('a plan that %s', (_, harm) => {
  const [rule, , , build] = harm;

  test('is stopped, with one sentence from its rule', () => {
    fc.assert(isStopped(harm), runs);
    const { refusals, warnings } = check(build('web', true));
    expect([...refusals, ...warnings].find((item) => item.rule === rule)?.message).toMatch(
      /^(?!.*(?:undefined|\w\. )).{20,250}$/,
    );
  });

  test('passes without the hazard', () => {
    expect(check(build('web', false))).toEqual({ refusals: [], warnings: [] });
  });
});

test.each(SafetyRuleId.options)('removing the rule %s lets a harmful plan through', (id) => {
  const mutant = safetyRules.filter((rule) => rule.id !== id);
  const own = harms.filter(([rule]) => rule === id);
  expect(own.some((harm) => fc.check(isStopped(harm, mutant), { ...runs, endOnFailure: true }).failed)).toBe(true);
});

test.each(harms.filter(([rule, , text]) => rule === 'saturation' && !text.includes('another client')))(
  'the live state of a submitted plan shows its %s (%s): %s',
  async (_rule, _level, _text, build) => {
    const scenario = build('web', true);
    const input = toInput(scenario);
    if (typeof input === 'string') throw new Error(input);
    const client: Pick<Cluster, 'list' | 'logs'> = {
      list: async (kind) => scenario.objects.filter((item) => item.kind === kind),
      logs: async ({ pod }) => scenario.logs?.[pod],
    };
    const analysis = createEmptyAnalysis(input.plan.target, { id: 'external', title: 'Submitted' });
    const actions = [{ ...input.plan.action, source: 'submitter' } as SourcedCall];
    const cluster = await fetchPlanningState(client as Cluster, [{ analysis, actions }], input.cluster.at);
    expect(checkSafety({ ...input, cluster }).refusals).toMatchObject([{ rule: 'saturation' }]);
  },
);

test('only a refusal or a new kind of warning stops an approved plan', () => {
  const seen = [{ rule: 'downtime', message: 'All 3 ready pods terminate.' }];
  const again = { refusals: [], warnings: [{ rule: 'downtime', message: 'All 2 ready pods terminate.' }] };
  expect(findNewObjection(again, seen)).toBeUndefined();
  expect(findNewObjection(again)).toContain('needs a new approval: All 2');
  expect(findNewObjection({ ...again, refusals: [{ rule: 'quorum', message: 'no quorum' }] }, seen)).toContain(
    'no quorum',
  );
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
  expect(listRefusals('linked')).toEqual(['data-location', 'identity']);
});

test('a warning starts with a capital letter, unless it starts with a name', () => {
  const objects = workload('docs', [{ pods: ['ready', 'ready'] }], { spec: { strategy: { type: 'Recreate' } } });
  const getMessage = (action: string, params = {}) => check({ objects, action, params }).warnings[0]?.message;
  expect(getMessage('workload.scale', { replicas: 1 })).toMatch(/^docs loses/);
  expect(getMessage('workload.restart')).toMatch(/^All 2 ready pods/);
});

test('a Service that could not be listed is not taken for deleted', () => {
  const [, , , build] = harms.find(([, , description]) => description.startsWith('restores the URL')) as Harm;
  expect(check({ ...build('web', true), unread: ['Service'] })).toEqual({ refusals: [], warnings: [] });
});

test('recreating a ConfigMap changes no setting of its consumers', () => {
  const manifest = object('ConfigMap', 'settings', { data: { ALLOW_ANONYMOUS: 'true', API: 'http://gone' } });
  const container = { envFrom: [{ configMapRef: { name: 'settings' } }] };
  const objects = workload('web', [{ container, pods: ['crashing'] }]);
  const result = check({ objects, target: toTarget(manifest), action: 'change.recreate', params: { manifest } });
  expect(result).toEqual({ refusals: [], warnings: [] });
});
