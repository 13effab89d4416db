import { describe, expect, test } from 'vitest';
import type { KubeObject } from '../../../../../../src/contracts/kubernetes/core.ts';
import { schedulingCauses } from '../../../../../../src/core/diagnosis/causes/scheduling/registry.ts';
import { createClusterState } from '../../../../../../src/core/evidence/state/cluster-state.ts';
import { cluster } from '../../../../../support/builders/nodes.ts';
import { ago, event, owner } from '../../../../../support/builders/objects.ts';
import {
  controlPlane,
  scheduledPod,
  unschedulableCart,
  workerNode,
} from '../../../../../support/builders/scheduling.ts';

/** Runs all scheduling analyzers on the Deployment and returns their causes and facts. */
function analyzeDeployment(record: ReturnType<typeof cluster>): unknown[] {
  const clusterState = createClusterState(record);
  const listed = clusterState.list('Deployment', undefined);
  const [candidate] = listed.is === 'found' ? listed.objects : [];
  if (candidate === undefined) throw new Error('The fixture has no Deployment');
  return schedulingCauses
    .filter((analyzer) => analyzer.kinds.includes('Deployment'))
    .flatMap((analyzer): unknown[] => {
      const verdict = analyzer.analyze(clusterState, candidate);
      if (verdict.is === 'healthy') return [];
      return verdict.is === 'unknown' ? ['unknown'] : [[verdict.analysis.cause.id, verdict.analysis.facts]];
    });
}

const prefix = '0/3 nodes are available:';
const tainted = '1 node(s) had untolerated taint {node-role.kubernetes.io/control-plane: }';
const affinityMessage = `${prefix} ${tainted}, 2 node(s) didn't match Pod's node affinity/selector. preemption: 0/3 nodes are available: 3 Preemption is not helpful for scheduling.`;
const cpuMessage = `${prefix} ${tainted}, 2 Insufficient cpu. preemption: 0/3 nodes are available: 1 Preemption is not helpful for scheduling, 2 No preemption victims found for incoming pod.`;
const nodes = [controlPlane, workerNode('a'), workerNode('b')];
const largePods = [scheduledPod('one', 'a', { cpu: '3950m' }), scheduledPod('two', 'b', { cpu: '3950m' })];
const gpu = [{ key: 'gpu', value: 'true', effect: 'NoSchedule' }];
const daemon = { owner: owner('DaemonSet', 'agent') };
const antiAffinity = {
  affinity: {
    podAntiAffinity: {
      requiredDuringSchedulingIgnoredDuringExecution: [
        { topologyKey: 'kubernetes.io/hostname', labelSelector: { matchLabels: { app: 'cart' } } },
      ],
    },
  },
};
const spread = (overrides = {}) => ({
  topologySpreadConstraints: [
    {
      maxSkew: 1,
      topologyKey: 'kubernetes.io/hostname',
      whenUnsatisfiable: 'DoNotSchedule',
      labelSelector: { matchLabels: { app: 'cart' } },
      ...overrides,
    },
  ],
});
const nodeAffinity = (key: string, operator: string, ...values: string[]) => ({
  affinity: {
    nodeAffinity: {
      requiredDuringSchedulingIgnoredDuringExecution: {
        nodeSelectorTerms: [{ matchExpressions: [{ key, operator, values }] }],
      },
    },
  },
});

const cases: [string, KubeObject[], unknown[]][] = [
  [
    'unhealthy: the node selector matches no node',
    [...nodes, ...unschedulableCart(affinityMessage, { nodeSelector: { disk: 'sdd' } })],
    [['pod.node-selector-matches-nothing', { where: 'nodeSelector', required: 'disk=sdd' }]],
  ],
  [
    'unhealthy: the node selector takes precedence over a full cluster',
    [...nodes, ...largePods, ...unschedulableCart(affinityMessage, { nodeSelector: { disk: 'sdd' } })],
    [['pod.node-selector-matches-nothing', { where: 'nodeSelector', required: 'disk=sdd' }]],
  ],
  [
    'unhealthy: required node affinity',
    [...nodes, ...unschedulableCart(affinityMessage, nodeAffinity('topology.kubernetes.io/zone', 'In', 'c', 'd'))],
    [
      [
        'pod.node-selector-matches-nothing',
        { where: 'nodeAffinity', required: 'topology.kubernetes.io/zone in (c, d)' },
      ],
    ],
  ],
  [
    'unhealthy: the request exceeds every node',
    [...nodes, ...unschedulableCart(cpuMessage, {}, { cpu: '64' })],
    [['pod.requests-exceed-nodes', { resource: 'cpu', request: '64' }]],
  ],
  [
    'unhealthy: no node provides the resource',
    [...nodes, ...unschedulableCart(`${prefix} 3 Insufficient nvidia.com/gpu.`, {}, { 'nvidia.com/gpu': '1' })],
    [['pod.requests-exceed-nodes', { resource: 'nvidia.com/gpu', request: '1' }]],
  ],
  [
    'unhealthy: insufficient free CPU',
    [...nodes, ...largePods, ...unschedulableCart(cpuMessage)],
    [['pod.insufficient-resources', { resource: 'cpu', request: '100m' }]],
  ],
  [
    'unhealthy: too many pods',
    [
      controlPlane,
      workerNode('a', { allocatable: { pods: '1' } }),
      scheduledPod('one', 'a'),
      ...unschedulableCart(`${prefix} 1 Too many pods.`),
    ],
    [['pod.node-pod-limit-reached', { resource: 'pods' }]],
  ],
  [
    'unhealthy: every node is tainted and runs only DaemonSet pods',
    [
      controlPlane,
      workerNode('a', { taints: gpu }),
      scheduledPod('agent', 'a', {}, { tolerations: [{ operator: 'Exists' }] }, daemon),
      ...unschedulableCart(`${prefix} 2 node(s) had untolerated taint(s).`),
    ],
    [['pod.taint-not-tolerated', { taint: 'gpu=true:NoSchedule' }]],
  ],
  [
    'unhealthy: a toleration with another value',
    [
      workerNode('a', { taints: gpu }),
      scheduledPod('one', 'a'),
      ...unschedulableCart('', {
        tolerations: [{ key: 'gpu', operator: 'Equal', value: 'yes', effect: 'NoSchedule' }],
      }),
    ],
    [['pod.taint-not-tolerated', { taint: 'gpu=true:NoSchedule' }]],
  ],
  [
    'unhealthy: selects the control plane without tolerating its taint',
    [
      ...nodes,
      ...unschedulableCart(affinityMessage, { nodeSelector: { 'node-role.kubernetes.io/control-plane': '' } }),
    ],
    [['pod.taint-not-tolerated', { taint: 'node-role.kubernetes.io/control-plane:NoSchedule' }]],
  ],
  [
    'unhealthy: anti-affinity with a replica on every node',
    [
      ...nodes,
      scheduledPod('cart-a', 'a', {}, antiAffinity),
      scheduledPod('cart-b', 'b', {}, antiAffinity),
      ...unschedulableCart(`${prefix} ${tainted}, 2 node(s) didn't match pod anti-affinity rules.`, antiAffinity),
    ],
    [['pod.anti-affinity-unsatisfiable', { topologyKey: 'kubernetes.io/hostname', by: 'itself' }]],
  ],
  [
    'unhealthy: the empty control plane counts as a topology domain',
    [
      ...nodes,
      scheduledPod('cart-a', 'a'),
      scheduledPod('cart-b', 'b'),
      ...unschedulableCart(`${prefix} topology spread`, spread()),
    ],
    [['pod.topology-spread-unsatisfiable', { topologyKey: 'kubernetes.io/hostname', maxSkew: 1 }]],
  ],
  [
    'unhealthy: pod affinity matches no pods',
    [
      ...nodes,
      ...unschedulableCart(`${prefix} 3 node(s) didn't match pod affinity rules.`, {
        affinity: {
          podAffinity: {
            requiredDuringSchedulingIgnoredDuringExecution: [
              { topologyKey: 'kubernetes.io/hostname', labelSelector: { matchLabels: { app: 'cache' } } },
            ],
          },
        },
      }),
    ],
    [
      [
        'pod.affinity-matches-no-pod',
        { rule: 'podAffinity', required: 'app=cache in the same kubernetes.io/hostname' },
      ],
    ],
  ],
  [
    'borderline: the scheduler message predates the current nodes',
    [...nodes, ...unschedulableCart('0/1 nodes are available: 1 Insufficient cpu.')],
    [['pod.insufficient-resources', { resource: 'cpu', request: '100m' }]],
  ],
  [
    'borderline: affinity to itself does not restrict the first replica',
    [
      ...nodes,
      ...largePods,
      ...unschedulableCart(cpuMessage, {
        affinity: {
          podAffinity: {
            requiredDuringSchedulingIgnoredDuringExecution: [
              { topologyKey: 'kubernetes.io/hostname', labelSelector: { matchLabels: { app: 'cart' } } },
            ],
          },
        },
      }),
    ],
    [['pod.insufficient-resources', { resource: 'cpu', request: '100m' }]],
  ],
  [
    'healthy: a scale-up is in progress',
    [
      ...nodes,
      ...largePods,
      ...unschedulableCart(cpuMessage),
      event(
        unschedulableCart(cpuMessage)[2] as KubeObject,
        'TriggeredScaleUp',
        'pod triggered scale-up: [{pool 2->3 (max: 9)}]',
        {
          type: 'Normal',
        },
      ),
    ],
    [],
  ],
  [
    'healthy: unschedulable for only a few seconds',
    [
      ...nodes,
      ...unschedulableCart(cpuMessage).map((object) =>
        object.kind === 'Pod'
          ? {
              ...object,
              status: {
                phase: 'Pending',
                conditions: [{ type: 'PodScheduled', status: 'False', lastTransitionTime: ago(5) }],
              },
            }
          : object,
      ),
    ],
    [],
  ],
];

describe('unschedulable pods', () => {
  test.each(cases)('%s', (_, objects, expected) => {
    expect(analyzeDeployment(cluster(objects))).toEqual(expected);
  });

  const selector = { nodeSelector: { pool: 'gpu' } };
  const unmatched = "9 node(s) didn't match Pod's node affinity/selector";
  test.each<[string, Record<string, unknown>, string, object]>([
    [`${tainted}, 2 Insufficient cpu`, {}, 'insufficient-resources', { resource: 'cpu', request: '100m' }],
    [`1 Insufficient memory, ${unmatched}`, selector, 'insufficient-resources', { resource: 'memory' }],
    ['MatchNodeSelector (9), Insufficient cpu (2)', selector, 'insufficient-resources', { resource: 'cpu' }],
    [
      `3 node(s) were unschedulable, 1 node(s) didn't match node selector`,
      selector,
      'node-selector-matches-nothing',
      { required: 'pool=gpu' },
    ],
    [
      `1 node(s) had taint {pool: gpu}, that the pod didn't tolerate, ${unmatched}`,
      selector,
      'taint-not-tolerated',
      { taint: 'pool=gpu' },
    ],
    [`${tainted}, 1 node(s) had untolerated taint {team: red}`, {}, 'taint-not-tolerated', { taint: 'team=red' }],
    ['1 node(s) were unschedulable, 3 node(s) had untolerated taint(s)', {}, 'taint-not-tolerated', {}],
    [`${tainted}, 2 node(s) had untolerated taint {node.kubernetes.io/unreachable: }`, {}, 'nodes-unschedulable', {}],
    [`${tainted}, 1 node(s) were unschedulable`, {}, 'nodes-unschedulable', {}],
    ['no nodes available to schedule pods', {}, 'nodes-unschedulable', {}],
    [
      "2 node(s) didn't match pod affinity/anti-affinity",
      antiAffinity,
      'anti-affinity-unsatisfiable',
      { by: 'itself' },
    ],
    [
      "2 node(s) didn't satisfy existing pods anti-affinity rules",
      {},
      'anti-affinity-unsatisfiable',
      { by: 'another' },
    ],
    [
      "2 node(s) didn't match pod topology spread constraints (missing required label)",
      spread(),
      'topology-spread-unsatisfiable',
      { maxSkew: 1 },
    ],
    ['2 Insufficient pods', {}, 'node-pod-limit-reached', { resource: 'pods' }],
    ['2 node(s) exceed max volume count', {}, 'node-volume-limit-reached', {}],
    ["2 node(s) didn't match PersistentVolume's node affinity", {}, 'volume-node-affinity-conflict', {}],
  ])('without nodes: %s', (reasons, spec, cause, facts) => {
    const record = cluster(unschedulableCart(`${prefix} ${reasons}.`, spec), { unreadable: ['Node'] });
    expect(analyzeDeployment(record)).toMatchObject([[`pod.${cause}`, facts]]);
  });
});
