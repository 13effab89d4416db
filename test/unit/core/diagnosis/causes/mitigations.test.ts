import { expect, test } from 'vitest';
import type { Suspect } from '../../../../../src/contracts/changes/suspect.ts';
import type { Json } from '../../../../../src/contracts/common/json.ts';
import type { AnalysisResult } from '../../../../../src/contracts/diagnosis/diagnosis.ts';
import type { KubeObject } from '../../../../../src/contracts/kubernetes/core.ts';
import type { ActionCall, Target } from '../../../../../src/contracts/remediation/plan.ts';
import { findAction } from '../../../../../src/core/actions/registry.ts';
import type { Fix } from '../../../../../src/core/diagnosis/causes/fix.ts';
import { addCapacity } from '../../../../../src/core/diagnosis/causes/fixes/capacity.ts';
import { stopWorkload } from '../../../../../src/core/diagnosis/causes/fixes/stop.ts';
import { diffObjects } from '../../../../../src/core/evidence/changes/diff.ts';
import { createClusterState } from '../../../../../src/core/evidence/state/cluster-state.ts';
import type { ClusterState } from '../../../../../src/core/evidence/types.ts';
import { listSubjects } from '../../../../../src/core/execution/verification/readers/kubernetes/subjects.ts';
import { buildPlan, createEmptyAnalysis } from '../../../../../src/core/planning/build-plan.ts';
import { findRemainingCause } from '../../../../../src/core/planning/reversal.ts';
import { guardrails } from '../../../../support/builders/actions.ts';
import {
  hoursAgo,
  memory,
  object,
  ownedBy,
  type Release,
  toCluster,
  toRecord,
  toTarget,
  workload,
} from '../../actions/safety/world.ts';

/** Plans the fixes for the first object, with the safety check and the guardrails. */
function plan(fixes: Fix<{ demandFactor: number }>[], objects: KubeObject[], demandFactor = 3) {
  const cluster = toCluster({ objects });
  const analysis = createEmptyAnalysis(toTarget(objects[0] as KubeObject), { id: 'test', title: 'Overload' });
  const context = { analysis, facts: { demandFactor }, cluster, guardrails, hasSameCause: () => false };
  return fixes.flatMap(({ action: id, derive }) =>
    [derive(context) ?? []].flat().map((values) => {
      const action = { id, risk: findAction(id)?.risk ?? 'low', params: {}, source: 'state' as const, ...values };
      const built = buildPlan({ analysis, action, cluster, guardrails, chosenBy: 'submitter' });
      if ('refused' in built) throw new Error(built.refused);
      return built.plan;
    }),
  );
}

const web = (release: Release = {}) => workload('web', [{ pods: ['ready', 'ready'], ...release }]);
const autoscaler = (minReplicas: number, maxReplicas: number) =>
  object('HorizontalPodAutoscaler', 'web', {
    spec: { scaleTargetRef: { kind: 'Deployment', name: 'web' }, minReplicas, maxReplicas },
  });
const quota = (pods: string) =>
  object('ResourceQuota', 'team', { spec: { hard: { pods } }, status: { hard: { pods }, used: { pods: '2' } } });
const withClaim = (mode: string) => [
  ...web({ spec: { volumes: [{ name: 'data', persistentVolumeClaim: { claimName: 'disk' } }] } }),
  object('PersistentVolumeClaim', 'disk', { spec: { accessModes: [mode] } }),
];

test.each<[string, KubeObject[], object | undefined, number?]>([
  ['multiplies the replicas', web(), { replicas: 6 }],
  ['stays within the guardrail', web({ container: memory('1Mi') }), { replicas: guardrails.maxReplicas }, 80],
  ['stays within a quota', [...web(), quota('3')], { replicas: 3 }],
  ['needs room in a quota', [...web(), quota('2')], undefined],
  ['stays within the nodes', web({ container: memory('3Gi') }), { replicas: 3 }],
  ['raises the maximum that an autoscaler has reached', [...web(), autoscaler(1, 2)], { maxReplicas: 6 }],
  ['raises the minimum of another autoscaler', [...web(), autoscaler(1, 10)], { minReplicas: 6 }],
  ['raises both bounds if it must', [...web(), autoscaler(1, 4)], { minReplicas: 6, maxReplicas: 6 }],
  ['shares a ReadWriteMany volume', withClaim('ReadWriteMany'), { replicas: 6 }],
  ['does not share a ReadWriteOnce volume', withClaim('ReadWriteOnce'), undefined],
  ['does not copy a data store', web({ container: { image: 'postgres:16' } }), undefined],
])('adding capacity %s', (_, objects, params, demandFactor) => {
  expect(plan(addCapacity, objects, demandFactor).map(({ action }) => action.params)).toEqual(params ? [params] : []);
});

const job = (active: number, metadata = {}) =>
  object(
    'Job',
    'report',
    { spec: { template: { spec: { containers: [{ name: 'app', image: 'report:1' }] } } }, status: { active } },
    metadata,
  );

test('a running Job is suspended reversibly, and need not complete for the plan to succeed', () => {
  const [suspension] = plan(stopWorkload, [job(1)]);
  expect(suspension?.steps).toMatchObject([
    { effect: 'reversible', changes: [{ path: '/spec/suspend', after: true }] },
  ]);
  const affected = web().slice(0, 1).map(toTarget);
  expect(suspension && listSubjects(suspension, affected, toCluster({ objects: [] }))).toEqual(affected);
  expect(plan(stopWorkload, [job(0)])).toEqual([]);
});

test.each([
  ['Forbid', 'CronJob nightly starts no other run'],
  ['Allow', 'CronJob nightly still starts its next run'],
])('suspending a run says what a CronJob with the policy %s does next', (concurrencyPolicy, text) => {
  const cron = object('CronJob', 'nightly', { spec: { schedule: '@daily', concurrencyPolicy } });
  expect(plan(stopWorkload, [job(1, ownedBy('CronJob', 'nightly')), cron])[0]?.solution).toContain(text);
});

test('a StatefulSet is stopped although it has an autoscaler, and is verified only through other workloads', () => {
  const scaler = object('HorizontalPodAutoscaler', 'etl', {
    spec: { scaleTargetRef: { kind: 'StatefulSet', name: 'etl' }, maxReplicas: 3 },
  });
  const objects = [...workload('etl', [{ pods: ['ready'] }], { kind: 'StatefulSet' }), scaler];
  const [stop = expect.unreachable()] = plan(stopWorkload, objects);
  expect(stop).toMatchObject({ action: { params: { replicas: 0 } }, remainingCause: expect.any(String) });
  const listVerified = (affected: Target[]) =>
    listSubjects(
      { ...stop, verification: { type: 'kubernetes', longestGapSeconds: 0, affected } },
      affected,
      toCluster({ objects }),
    );
  const affected = web().slice(0, 1).map(toTarget);
  expect(listVerified(affected)).toEqual(affected);
  expect(listVerified([])).toEqual([stop.target]);
});

function leavesCause(
  analysis: AnalysisResult,
  { id, params }: Pick<ActionCall, 'id' | 'params'>,
  cluster: ClusterState,
) {
  const action = findAction(id);
  const draft = action?.build(action.params.parse(params), { target: analysis.object, cluster, guardrails });
  if (draft === undefined || 'refused' in draft) throw new Error(draft?.refused);
  return findRemainingCause(analysis, { id, params, risk: 'low', source: 'llm' }, draft, cluster) !== undefined;
}

const withPool = web({ container: { env: [{ name: 'POOL_SIZE', value: '5' }] } });
const setPool = (value: string) => ({
  edits: [{ path: 'spec.template.spec.containers[app].env[POOL_SIZE].value', value }],
});

test.each<[string, boolean, KubeObject[], string, Record<string, Json>, KubeObject[]?]>([
  ['adds replicas', true, web(), 'workload.scale', { replicas: 4 }],
  ['restores replicas', false, web(), 'workload.scale', { replicas: 3 }, web({ pods: ['ready', 'ready', 'ready'] })],
  ['starts a workload', false, workload('web', [{}], { spec: { replicas: 0 } }), 'workload.scale', { replicas: 2 }],
  ['raises the maximum of an autoscaler', true, [autoscaler(1, 2)], 'autoscaler.update', { maxReplicas: 4 }],
  ['raises a memory limit', false, web(), 'workload.set-resources', { container: 'app', memoryLimit: '1Gi' }],
  ['enlarges a pool', true, withPool, 'object.patch', setPool('20')],
  ['shrinks a pool', false, withPool, 'object.patch', setPool('2')],
  ['restarts pods', true, web(), 'workload.restart', {}],
  ['suspends a Job', true, [job(1)], 'job.suspend', {}],
])('a plan of an LLM that %s leaves the cause: %s', (_, isLeft, objects, id, params, earlier) => {
  const target = toTarget(objects[0] as KubeObject);
  const suspects = earlier && [
    { object: target, confidence: 0.1, fields: diffObjects(earlier[0], objects[0]) } as Suspect,
  ];
  const analysis = { ...createEmptyAnalysis(target, { id: 'llm', title: 'Overload' }), suspects };
  expect(leavesCause(analysis, { id, params }, toCluster({ objects }))).toBe(isLeft);
});

test.each([
  ['a value in its ConfigMap has changed since they started', false, 'settings', 0.5, { fields: ['data.db'] }],
  ['the history shows such a change', false, 'settings', 0.5, { diff: [{ path: ['data', 'db'], after: '2' }] }],
  ['that change may be older than they are', true, 'settings', 0.5, { fields: ['data.db'], notBefore: hoursAgo(2) }],
  ['they started after that change', true, 'settings', 2, { fields: ['data.db'] }],
  ['only a label of its ConfigMap has changed', true, 'settings', 0.5, { fields: ['metadata.labels.team'] }],
  ['only a key that they do not read has changed', true, 'settings', 0.5, { fields: ['data.port'] }],
  ['another ConfigMap has changed', true, 'other', 0.5, { fields: ['data.db'] }],
])("an LLM's restart of pods leaves the cause if %s: %s", (_, isLeft, name, hours, details) => {
  const env = [{ name: 'DB', valueFrom: { configMapKeyRef: { name: 'settings', key: 'db' } } }];
  const evicted = object(
    'Pod',
    'web-evicted',
    { spec: { containers: [{ name: 'app' }] }, status: { phase: 'Failed' } },
    { labels: { app: 'web' }, creationTimestamp: hoursAgo(9) },
  );
  const objects = [...web({ container: { env } }), evicted];
  const change = { at: hoursAgo(hours), object: { kind: 'ConfigMap', namespace: 'shop', name }, message: 'changed' };
  const record = toRecord({ objects });
  record.reads.push({
    query: { verb: 'signals', of: 'changes', namespace: 'shop' },
    result: { is: 'changes', items: [{ ...change, ...details }] },
  });
  const analysis = createEmptyAnalysis(toTarget(objects[0] as KubeObject), { id: 'llm', title: 'Old settings' });
  expect(leavesCause(analysis, { id: 'workload.restart', params: {} }, createClusterState(record))).toBe(isLeft);
});
