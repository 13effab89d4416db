import { describe, expect, test } from 'vitest';
import type { KubeObject } from '../../../../../../src/contracts/kubernetes/core.ts';
import { scalingCauses } from '../../../../../../src/core/diagnosis/causes/scaling/registry.ts';
import { diagnose } from '../../../../../../src/core/diagnosis/diagnose.ts';
import {
  ago,
  clusterRecord,
  container,
  deployment,
  pod,
  replicaSetName,
  running,
  template,
} from '../../../../../support/builders/objects.ts';

const scalingIds = new Set(scalingCauses.map((item) => item.id));
const condition = (type: string, status: string, reason: string, message = '', since = 900) => ({
  type,
  status,
  reason,
  message,
  lastTransitionTime: ago(since),
});
const hpa = (
  name: string,
  conditions: Record<string, unknown>[],
  overrides: Record<string, unknown> = {},
): KubeObject => ({
  apiVersion: 'autoscaling/v2',
  kind: 'HorizontalPodAutoscaler',
  metadata: { name, namespace: 'shop', creationTimestamp: ago(90000) },
  spec: {
    scaleTargetRef: { apiVersion: 'apps/v1', kind: 'Deployment', name: 'cart' },
    minReplicas: 1,
    maxReplicas: 4,
    metrics: [{ type: 'Resource', resource: { name: 'cpu', target: { type: 'Utilization', averageUtilization: 80 } } }],
    ...overrides,
  },
  status: { currentReplicas: 4, desiredReplicas: 4, conditions },
});
const cart = (resources: unknown = { requests: { cpu: '50m' } }): KubeObject[] => {
  const containers = [container({ resources })];
  const up = { status: { replicas: 1, updatedReplicas: 1, availableReplicas: 1 } };
  return [
    ...deployment('cart', [{ number: 1, template: template('cart', containers) }], up),
    pod('cart-x', { set: replicaSetName('cart', 1), containers, ready: true, statuses: [running('app')] }),
  ];
};
const listFindings = (objects: KubeObject[]) => {
  const { findings } = diagnose(clusterRecord(objects), { namespace: 'shop' });
  return findings
    .filter((item) => scalingIds.has(item.cause.id))
    .map((item) => [`${item.object.name} ${item.cause.id}`, ...item.affected.map((target) => target.kind)].join(' '));
};

const noRequest =
  'the HPA was unable to compute the replica count: failed to get cpu utilization: missing request for cpu in container app of Pod cart-x';
const noServer =
  'failed to get cpu utilization: unable to get metrics for resource cpu: unable to fetch metrics from resource metrics API: the server could not find the requested resource (get pods.metrics.k8s.io)';
const ok = [
  condition('AbleToScale', 'True', 'ReadyForNewScale'),
  condition('ScalingActive', 'True', 'ValidMetricFound'),
];

describe('HorizontalPodAutoscaler', () => {
  const cases: [string, KubeObject[], string[]][] = [
    ['healthy', [...cart(), hpa('cart', ok)], []],
    [
      'unhealthy: the target has no CPU request',
      [...cart({}), hpa('cart', [condition('ScalingActive', 'False', 'FailedGetResourceMetric', noRequest)])],
      ['cart workload.requests-missing HorizontalPodAutoscaler'],
    ],
    ['healthy: the request defaults to the limit', [...cart({ limits: { cpu: '1' } }), hpa('cart', ok)], []],
    [
      'unhealthy: the metrics API is unavailable',
      [...cart(), hpa('cart', [condition('ScalingActive', 'False', 'FailedGetResourceMetric', noServer)])],
      ['cart autoscaler.no-metrics'],
    ],
    [
      'healthy: new pods have no metrics yet',
      [...cart(), hpa('cart', [condition('ScalingActive', 'False', 'FailedGetResourceMetric', noServer, 60)])],
      [],
    ],
    [
      'healthy: the workload is scaled to zero',
      [...cart(), hpa('cart', [condition('ScalingActive', 'False', 'ScalingDisabled')])],
      [],
    ],
    [
      'unhealthy: the external metrics API is unavailable',
      [
        ...cart(),
        hpa('cart', [
          condition(
            'ScalingActive',
            'False',
            'FailedGetExternalMetric',
            'unable to get external metric shop/queue: unable to fetch metrics from external metrics API',
          ),
        ]),
      ],
      ['cart autoscaler.no-metrics'],
    ],
    [
      'unhealthy: the target does not exist',
      [
        ...cart(),
        hpa('web', [condition('AbleToScale', 'False', 'FailedGetScale', 'deployments/scale.apps "web" not found')], {
          scaleTargetRef: { kind: 'Deployment', name: 'web' },
        }),
      ],
      ['web autoscaler.target-missing'],
    ],
    [
      'unhealthy: the target does not exist and no condition reports it',
      [...cart(), hpa('web', [], { scaleTargetRef: { kind: 'Deployment', name: 'web' } })],
      ['web autoscaler.target-missing'],
    ],
    [
      'unhealthy: the target of an autoscaling/v1 HPA has no CPU request',
      [
        ...cart({}),
        {
          apiVersion: 'autoscaling/v1',
          kind: 'HorizontalPodAutoscaler',
          metadata: {
            name: 'cart',
            namespace: 'shop',
            annotations: {
              'autoscaling.alpha.kubernetes.io/conditions': JSON.stringify([
                condition('ScalingActive', 'False', 'FailedGetResourceMetric', noRequest),
              ]),
            },
          },
          spec: {
            scaleTargetRef: { kind: 'Deployment', name: 'cart' },
            maxReplicas: 4,
            targetCPUUtilizationPercentage: 80,
          },
        },
      ],
      ['cart workload.requests-missing HorizontalPodAutoscaler'],
    ],
    [
      'unhealthy: the target has the wrong API version',
      [
        ...cart(),
        hpa('cart', [condition('AbleToScale', 'False', 'FailedGetScale', 'no matches for kind "Deployment"')], {
          scaleTargetRef: { apiVersion: 'extensions/v1beta1', kind: 'Deployment', name: 'cart' },
        }),
      ],
      ['cart autoscaler.target-missing'],
    ],
    [
      'healthy: the target is a custom resource',
      [...cart(), hpa('web', ok, { scaleTargetRef: { kind: 'Rollout', name: 'web' } })],
      [],
    ],
    [
      'unhealthy: two HPAs have the same target',
      [...cart(), hpa('cart', ok), hpa('cart-2', ok)],
      ['cart-2 autoscaler.target-shared'],
    ],
    [
      'unhealthy: at maxReplicas',
      [...cart(), hpa('cart', [condition('ScalingLimited', 'True', 'TooManyReplicas')])],
      ['cart autoscaler.at-maximum'],
    ],
    [
      'borderline: at maxReplicas for two minutes',
      [...cart(), hpa('cart', [condition('ScalingLimited', 'True', 'TooManyReplicas', '', 120)])],
      [],
    ],
    ['healthy: at minReplicas', [...cart(), hpa('cart', [condition('ScalingLimited', 'True', 'TooFewReplicas')])], []],
  ];
  test.each(cases)('%s', (_, objects, expected) => {
    expect(listFindings(objects)).toEqual(expected);
  });
});

describe('PodDisruptionBudget', () => {
  const pdb = (status: Record<string, unknown> = {}): KubeObject => ({
    apiVersion: 'policy/v1',
    kind: 'PodDisruptionBudget',
    metadata: { name: 'cart', namespace: 'shop' },
    spec: { minAvailable: 1, selector: { matchLabels: { app: 'cart' } } },
    status: { disruptionsAllowed: 0, currentHealthy: 1, desiredHealthy: 1, expectedPods: 1, ...status },
  });
  const node = (unschedulable: boolean): KubeObject => ({
    apiVersion: 'v1',
    kind: 'Node',
    metadata: { name: 'node-1' },
    spec: { unschedulable },
    status: { conditions: [{ type: 'Ready', status: 'True' }] },
  });
  const controlPlaneMetadata = { name: 'node-1', labels: { 'node-role.kubernetes.io/control-plane': '' } };
  const twoReplicas = [
    ...cart(),
    pod('cart-y', { set: replicaSetName('cart', 1), ready: true, statuses: [running('app')] }),
  ].map((item) =>
    item.kind === 'Pod' ? { ...item, metadata: { ...item.metadata, creationTimestamp: ago(3600) } } : item,
  );
  const pdbWithAge = (age: number): KubeObject => {
    const base = pdb({ currentHealthy: 2, expectedPods: 2 });
    return { ...base, metadata: { ...base.metadata, creationTimestamp: ago(age) } };
  };
  const daemon = pod('proxy-x', { ready: true, metadata: { ownerReferences: [{ kind: 'DaemonSet', name: 'proxy' }] } });
  const other = pod('web-x', { ready: true, metadata: { ownerReferences: [{ kind: 'ReplicaSet', name: 'web-1' }] } });
  const listClusterCauses = (objects: KubeObject[]) =>
    diagnose(clusterRecord(objects, { allNamespaces: true }), {})
      .findings.filter((item) => scalingIds.has(item.cause.id))
      .map((item) => item.cause.id);
  const cases: [string, KubeObject[], string[]][] = [
    ['unhealthy: covers the last pod on a cordoned node', [...cart(), daemon, pdb(), node(true)], ['pdb.blocks-drain']],
    [
      'healthy: the cordoned node is a control plane node',
      [...cart(), pdb(), { ...node(true), metadata: controlPlaneMetadata }],
      [],
    ],
    [
      'unhealthy: added to running pods today, and a drain has started',
      [...twoReplicas, other, pdbWithAge(120), node(true)],
      ['pdb.blocks-drain'],
    ],
    ['healthy: added today, and no node is being drained', [...twoReplicas, pdbWithAge(120), node(false)], []],
    ['healthy: created together with its pods', [...twoReplicas, pdbWithAge(3500)], []],
    ['healthy: created days ago', [...twoReplicas, pdbWithAge(200_000)], []],
    ['healthy: the node is not cordoned', [...cart(), pdb(), node(false)], []],
    ['healthy: the node is cordoned and not drained', [...cart(), other, pdb(), node(true)], []],
    ['healthy: one disruption is allowed', [...cart(), pdb({ disruptionsAllowed: 1 }), node(true)], []],
    [
      'healthy: disruptions are blocked because pods are missing',
      [...cart(), pdb({ expectedPods: 2 }), node(true)],
      [],
    ],
  ];
  test.each(cases)('%s', (_, objects, expected) => {
    expect(listClusterCauses(objects)).toEqual(expected);
  });

  test('warns about downtime instead of recommending a second StatefulSet replica', () => {
    const owner = { kind: 'StatefulSet', name: 'cart', uid: 'u-cart', controller: true };
    const db = pod('cart-0', { ready: true, metadata: { labels: { app: 'cart' }, ownerReferences: [owner] } });
    const { findings } = diagnose(clusterRecord([db, daemon, pdb(), node(true)], { allNamespaces: true }), {});
    const drain = findings.find(({ cause }) => cause.id === 'pdb.blocks-drain');
    expect(drain?.analysis.recommendations).toEqual([
      {
        id: 'pdb.update',
        message: expect.stringMatching(/the only replica will be unavailable while it is rescheduled$/),
      },
    ]);
  });
  test.each([
    [{ minAvailable: 1 }, ['workload.scale', 'pdb.update']],
    [{ maxUnavailable: 0 }, ['pdb.update']],
    [{ minAvailable: '100%' }, ['pdb.update']],
  ])('with %j, recommends another replica only if that allows a disruption', (rule, expected) => {
    const customPdb = { ...pdb(), spec: { ...rule, selector: { matchLabels: { app: 'cart' } } } };
    const { findings } = diagnose(
      clusterRecord([...cart(), daemon, customPdb, node(true)], { allNamespaces: true }),
      {},
    );
    const drain = findings.find(({ cause }) => cause.id === 'pdb.blocks-drain');
    expect(drain?.analysis.recommendations?.map(({ id }) => id)).toEqual(expected);
  });
});
