import { describe, expect, test } from 'vitest';
import type { KubeObject } from '../../../../src/contracts/kubernetes/core.ts';
import type { Precondition } from '../../../../src/contracts/remediation/plan.ts';
import { diagnose } from '../../../../src/core/diagnosis/diagnose.ts';
import { revalidatePrecondition } from '../../../../src/core/diagnosis/revalidate.ts';
import { createClusterState } from '../../../../src/core/evidence/state/cluster-state.ts';
import { buildTemplatePlan, measureFix } from '../../../support/builders/measured-fix.ts';
import {
  clusterRecord,
  container,
  crashLoopStatus,
  owner,
  pod,
  replicaSetName,
  template,
  waiting,
} from '../../../support/builders/objects.ts';
import { cartWithNewRevision } from '../../../support/builders/verdicts.ts';
import { createFakeCluster } from './scenarios/fake-cluster.ts';

const small = container({ resources: { limits: { memory: '64Mi' } } });
const withContainerStatus = (
  status: Record<string, unknown>,
  containers = [small],
  overrides: Parameters<typeof pod>[1] = {},
) => [
  ...cartWithNewRevision(containers),
  pod('cart-b', { set: replicaSetName('cart', 2), containers, statuses: [status], ...overrides }),
];
const unhealthy = withContainerStatus(crashLoopStatus('app', 137, 'OOMKilled'));
const precondition = ((): Precondition => {
  const analysis = diagnose(clusterRecord(unhealthy), { namespace: 'shop' }).findings[0]?.analysis;
  if (analysis === undefined) throw new Error('expected a finding');
  const { analyzer, version, object, cause, facts } = analysis;
  return { analyzer, version, object, cause: cause.id, facts };
})();

const bigger = container({ resources: { limits: { memory: '512Mi' } } });
test("a verification does not give the plan's own change as the reason for not confirming a recovery", async () => {
  const objects = withContainerStatus(crashLoopStatus('app', 137, 'OOMKilled'), [bigger]);
  const toMoment = (fixtures: KubeObject[]) => ({
    at: clusterRecord(fixtures).at,
    cluster: createFakeCluster({ fixtures }),
  });
  const plan = buildTemplatePlan(precondition.object, { preconditions: [precondition] });
  const { check } = await measureFix(plan, toMoment(unhealthy));
  const { message } = await check(toMoment(objects));
  expect(message).toContain('the original problem is still present');
  expect(message).not.toContain('512Mi');
});

const rows: [string, Precondition, KubeObject[], Parameters<typeof clusterRecord>[1], string, RegExp][] = [
  ['unchanged state', precondition, unhealthy, {}, 'valid', /^$/],
  [
    'higher restart count',
    precondition,
    withContainerStatus(crashLoopStatus('app', 137, 'OOMKilled', 40)),
    {},
    'valid',
    /^$/,
  ],
  [
    'facts with a different key order',
    { ...precondition, facts: Object.fromEntries(Object.entries(precondition.facts).reverse()) },
    unhealthy,
    {},
    'valid',
    /^$/,
  ],
  ['deleted', precondition, [], {}, 'gone', /no longer exists/],
  [
    'changed limit',
    precondition,
    withContainerStatus(crashLoopStatus('app', 137, 'OOMKilled'), [bigger]),
    {},
    'changed',
    /memoryLimit changed from "64Mi" to "512Mi"/,
  ],
  [
    'different cause',
    precondition,
    withContainerStatus(waiting('app', 'ErrImagePull', 'x: not found')),
    {},
    'changed',
    /pod.image-not-found/,
  ],
  [
    'unhealthy with no known cause',
    precondition,
    withContainerStatus(crashLoopStatus('app', 2, 'Error'), [small], {}).filter(
      (item) => item.metadata.name !== replicaSetName('cart', 1),
    ),
    {},
    'changed',
    /still unhealthy/,
  ],
  [
    'different container',
    { ...precondition, object: { ...precondition.object, container: 'proxy' } },
    unhealthy,
    {},
    'changed',
    /different object/,
  ],
  ['different analyzer version', { ...precondition, version: 1 }, unhealthy, {}, 'changed', /version 2/],
  ['unknown analyzer', { ...precondition, analyzer: 'pod.nonexistent' }, unhealthy, {}, 'changed', /no analyzer/],
  [
    'custom workload with no remaining pods',
    { ...precondition, object: { kind: 'Widget', namespace: 'shop', name: 'x' } },
    unhealthy,
    {},
    'gone',
    /no longer exists/,
  ],
  ['pods cannot be read', precondition, unhealthy, { unreadable: { Pod: 'forbidden' } }, 'unknown', /forbidden/],
  [
    'deployments cannot be read',
    precondition,
    unhealthy,
    { unreadable: { Deployment: 'unavailable: 503' } },
    'unknown',
    /503/,
  ],
  [
    'events cannot be read but are not required',
    precondition,
    unhealthy,
    { unreadable: { Event: 'forbidden' } },
    'valid',
    /^$/,
  ],
];

type UnknownRecord = Record<string, unknown>;
const workload = (
  kind: string,
  status: UnknownRecord | undefined,
  spec: UnknownRecord = {},
  metadata: UnknownRecord = {},
): KubeObject => {
  const [deployment] = cartWithNewRevision([small]);
  if (deployment === undefined) throw new Error('no workload');
  const workloadSpec = { selector: { matchLabels: { app: 'cart' } }, template: template('cart', [small]), ...spec };
  const object = { ...deployment, kind, metadata: { ...deployment.metadata, ...metadata }, spec: workloadSpec };
  return (status === undefined ? { ...object, status: undefined } : { ...object, status }) as KubeObject;
};
const twoReplicas = { replicas: 2 };
const deploymentStatus = { observedGeneration: 2, replicas: 2, updatedReplicas: 2, availableReplicas: 2 };
const statefulSetStatus = { observedGeneration: 2, replicas: 2, readyReplicas: 2 };
const daemonSetStatus = { observedGeneration: 2, desiredNumberScheduled: 2, numberReady: 2 };
type Expected = { is: string; state?: string; signal?: string; message: RegExp };
const gone = (state: string, message: RegExp): Expected => ({ is: 'gone', state, message });
const notRecovered = (message: RegExp): Expected => ({ is: 'changed', signal: 'gone', message });
const notObserved = notRecovered(
  /^the problem is no longer detected, but .* has not recovered yet \(its controller has not observed/,
);
const recoveryCases: [string, KubeObject, Expected][] = [
  [
    'Deployment, all available',
    workload('Deployment', deploymentStatus, twoReplicas),
    gone('healthy', /no longer detected, 2 of 2 available$/),
  ],
  [
    'Deployment, replicas default to one',
    workload('Deployment', { observedGeneration: 2, replicas: 1, updatedReplicas: 1, availableReplicas: 1 }),
    gone('healthy', /1 of 1/),
  ],
  [
    'Deployment, later generation observed',
    workload('Deployment', { ...deploymentStatus, observedGeneration: 3 }, twoReplicas),
    gone('healthy', /2 of 2/),
  ],
  [
    'Deployment, scaled to zero',
    workload('Deployment', { observedGeneration: 2 }, { replicas: 0 }),
    gone('idle', /scaled to zero/),
  ],
  [
    'Deployment, scale to zero not yet observed',
    workload('Deployment', deploymentStatus, { replicas: 0 }, { generation: 3 }),
    gone('idle', /scaled to zero/),
  ],
  [
    'Deployment, one of two',
    workload('Deployment', { ...deploymentStatus, availableReplicas: 1 }, twoReplicas),
    notRecovered(
      /^the problem is no longer detected, but deployment\/shop\/cart has not recovered yet \(1 of 2 available\)$/,
    ),
  ],
  [
    'Deployment, none of two',
    workload('Deployment', { observedGeneration: 2, replicas: 2, updatedReplicas: 2 }, twoReplicas),
    notRecovered(/\(0 of 2 available\)$/),
  ],
  [
    'Deployment, available pods belong to the previous revision',
    workload('Deployment', { ...deploymentStatus, replicas: 3, updatedReplicas: 1 }, twoReplicas),
    notRecovered(/\(2 of 2 available, but 1 of 3 pods are up to date\)$/),
  ],
  [
    'Deployment, one old pod remains',
    workload('Deployment', { ...deploymentStatus, replicas: 3 }, twoReplicas),
    notRecovered(/but 2 of 3 pods are up to date/),
  ],
  [
    'Deployment, being deleted',
    workload('Deployment', deploymentStatus, twoReplicas, { deletionTimestamp: '2026-03-03T09:59:00Z' }),
    notRecovered(/being deleted/),
  ],
  [
    'Deployment, older generation observed',
    workload('Deployment', { ...deploymentStatus, observedGeneration: 1 }, twoReplicas),
    notObserved,
  ],
  ['Deployment, no status', workload('Deployment', undefined, twoReplicas), notObserved],
  [
    'Deployment, no generation',
    workload('Deployment', deploymentStatus, twoReplicas, { generation: undefined }),
    notObserved,
  ],
  ['StatefulSet, all ready', workload('StatefulSet', statefulSetStatus, twoReplicas), gone('healthy', /2 of 2 ready$/)],
  [
    'StatefulSet, one of two',
    workload('StatefulSet', { ...statefulSetStatus, readyReplicas: 1 }, twoReplicas),
    notRecovered(/\(1 of 2 ready\)$/),
  ],
  [
    'StatefulSet, scaled to zero',
    workload('StatefulSet', { observedGeneration: 2 }, { replicas: 0 }),
    gone('idle', /scaled to zero/),
  ],
  [
    'StatefulSet, older generation observed',
    workload('StatefulSet', { ...statefulSetStatus, observedGeneration: 1 }, twoReplicas),
    notObserved,
  ],
  ['DaemonSet, all ready', workload('DaemonSet', daemonSetStatus), gone('healthy', /2 of 2 ready$/)],
  [
    'DaemonSet, one of two',
    workload('DaemonSet', { ...daemonSetStatus, numberReady: 1 }),
    notRecovered(/\(1 of 2 ready\)$/),
  ],
  [
    'DaemonSet, no eligible nodes',
    workload('DaemonSet', { observedGeneration: 2, desiredNumberScheduled: 0, numberReady: 0 }),
    gone('idle', /no eligible nodes/),
  ],
  [
    'DaemonSet, desired count not reported',
    workload('DaemonSet', { observedGeneration: 2 }),
    notRecovered(/has not reported the desired number/),
  ],
  ['DaemonSet, no status', workload('DaemonSet', undefined), notObserved],
];

describe('revalidatePrecondition', () => {
  test.each(rows)('%s', (_, input, objects, overrides, is, message) => {
    const result = revalidatePrecondition(input, createClusterState(clusterRecord(objects, overrides)));
    expect(result.is).toBe(is);
    expect('message' in result ? result.message : '').toMatch(message);
  });

  test('reports a deleted object as absent rather than healthy', () => {
    expect(revalidatePrecondition(precondition, createClusterState(clusterRecord([])))).toMatchObject({
      is: 'gone',
      state: 'absent',
    });
  });

  test.each(recoveryCases)('problem no longer detected: %s', (_, object, result) => {
    const { kind } = object;
    const pods = [1, 2].map((item) =>
      pod(`cart-${item}`, {
        ...(kind === 'Deployment' ? { set: replicaSetName('cart', 2) } : { owner: owner(kind, 'cart') }),
        containers: [small],
        ready: true,
      }),
    );
    const sets = cartWithNewRevision([small]).filter((item) => item.kind === 'ReplicaSet');
    const record = clusterRecord([object, ...(kind === 'Deployment' ? sets : []), ...pods]);
    expect(
      revalidatePrecondition({ ...precondition, object: { ...precondition.object, kind } }, createClusterState(record)),
    ).toEqual({
      ...result,
      message: expect.stringMatching(result.message),
    });
  });

  test('the precondition of a stuck rollout is met even if a specific cause supersedes it', () => {
    const revision: Precondition = {
      ...precondition,
      analyzer: 'rollout.stuck',
      version: 1,
      cause: 'rollout.stuck',
      object: { kind: 'Deployment', namespace: 'shop', name: 'cart' },
      facts: { revision: 2 },
    };
    expect(revalidatePrecondition(revision, createClusterState(clusterRecord(unhealthy)))).toEqual({ is: 'valid' });
  });
});
