import { expect, test } from 'vitest';
import type { Plan } from '../../../../../src/contracts/remediation/plan.ts';
import type { GitStep, PlanStep } from '../../../../../src/contracts/remediation/step.ts';
import { buildCreateStep, buildPatchStep } from '../../../../../src/core/actions/kubernetes-steps.ts';
import { createClusterState } from '../../../../../src/core/evidence/state/cluster-state.ts';
import type { ClusterState } from '../../../../../src/core/evidence/types.ts';
import {
  capturePlanBaseline,
  readKubernetesTargets,
} from '../../../../../src/core/execution/verification/readers/kubernetes/targets.ts';
import type { FixRound } from '../../../../../src/core/execution/verification/readers/round.ts';
import { buildTemplatePlan } from '../../../../support/builders/measured-fix.ts';
import { at, buildTarget, ranAt, record, shop } from './fixtures.ts';

const buildConfigMap = (name: string) => ({
  apiVersion: 'v1',
  kind: 'ConfigMap',
  metadata: { namespace: 'shop', name, uid: name },
});

/** Builds a round of measurements in a healthy namespace that has these ConfigMaps. */
function buildRound(plan: Plan, seconds: number, configMaps: readonly string[]): FixRound {
  const state = record(shop(), seconds);
  const objects = configMaps.map(buildConfigMap);
  state.reads.push({
    query: { verb: 'list', kind: 'ConfigMap', namespace: 'shop' },
    result: { is: 'objects', objects },
  });
  const evaluate = async <T>(_scope: unknown, check: (cluster: ClusterState) => T) => check(createClusterState(state));
  return {
    ports: {},
    subject: { cluster: 'test', plan },
    proposal: { cluster: 'test', plan },
    cluster: { evaluate, hasReadAllLogs: () => false },
    incident: {},
    alerts: [],
    indicators: [],
    rollout: {},
    startedAt: ranAt,
    now: at(seconds),
    elapsedSeconds: seconds,
    isOwn: () => true,
  } as unknown as FixRound;
}

const generated = 'settings-6ct58987ht';
const source = 'earlier';
const inGit = (equivalent: PlanStep) => ({ type: 'git.change', ref: equivalent.ref, equivalent }) as GitStep;
const edit = (name: string) =>
  buildPatchStep(buildConfigMap(name), [{ path: '/data', after: { mode: 'b' } }], { source });
const editInGit = (name: string) => inGit(edit(name));
const createInGit = (name: string) => inGit(buildCreateStep(buildConfigMap(name), { source }));

test.each<[string, string, (name: string) => PlanStep, boolean]>([
  ['may be gone if it is generated and was edited in Git', generated, editInGit, true],
  ['must exist if it is not generated', 'settings', editInGit, false],
  ['must exist if the plan restores it in Git', generated, createInGit, false],
  ['must exist if it was edited in the cluster', generated, edit, false],
])('the ConfigMap of a plan %s', async (_, name, buildStep, mayBeGone) => {
  const plan = buildTemplatePlan(buildTarget(), { steps: [buildStep(name)] });
  const baseline = await capturePlanBaseline(buildRound(plan, 0, [name]));

  const reading = await readKubernetesTargets({ ...buildRound(plan, 60, ['settings-h29d89cmmt']), baseline });
  expect(reading?.state).toMatchObject(
    mayBeGone ? { is: 'passed' } : { is: 'waiting', message: expect.stringContaining(`${name} does not exist`) },
  );
});
