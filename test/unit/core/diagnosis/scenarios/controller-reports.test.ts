import { describe, expect, test } from 'vitest';
import type { KubeObject } from '../../../../../src/contracts/kubernetes/core.ts';
import { diagnose } from '../../../../../src/core/diagnosis/diagnose.ts';
import { summarizeCustomResource } from '../../../../../src/shared/kubernetes/custom-resources.ts';
import { cluster, object } from '../../../../support/builders/network.ts';
import { ago, event } from '../../../../support/builders/objects.ts';
import { unschedulableCart } from '../../../../support/builders/scheduling.ts';
import {
  type Fixture,
  isObject,
  repeatEveryMinute,
  serviceFixture,
  type UnknownRecord,
  unready,
  workloadFixtures,
} from './fixtures.ts';

/** Returns one line per finding: object, cause, affected objects, evidence and advice. */
function listFindings(fixtures: readonly Fixture[]): string[] {
  const objects = fixtures.filter(isObject);
  const custom = objects.flatMap((item) => summarizeCustomResource(item) ?? []);
  const record = cluster(objects, { reads: fixtures.flatMap((item) => (isObject(item) ? [] : [item])) });
  record.reads.push({ query: { verb: 'custom-resources' }, result: { is: 'objects', objects: custom } });
  const { findings } = diagnose(record, {});
  return findings.map((finding) => {
    const names = finding.affected.map(({ name }) => name);
    const details = [...finding.evidence, ...(finding.analysis.recommendations ?? [])].map(({ message }) => message);
    return `${finding.object.kind}/${finding.object.name} ${finding.cause.id} <${names}> ${details.join(' | ')}`;
  });
}

const resource = (kind: string, name: string, condition: UnknownRecord = {}, spec = {}): KubeObject => ({
  apiVersion: 'operator.example/v1',
  kind,
  metadata: { name, generation: 2, ...(!/Node|^Cluster/.test(kind) && { namespace: 'shop' }) },
  spec,
  status: {
    conditions: [{ type: 'Ready', status: 'False', reason: 'Error', lastTransitionTime: ago(400), ...condition }],
  },
});
const queue = resource('Queue', 'orders');
const onQueue = { involvedObject: { apiVersion: queue.apiVersion, kind: 'Queue', namespace: 'shop', name: 'orders' } };
const pending = unschedulableCart('0/2 nodes are available: 2 Insufficient cpu.');
const pendingPod = pending.at(-1) as KubeObject;
const balancer = serviceFixture('shop/web', 80, 'http', { type: 'LoadBalancer' });
const lacksSecret = workloadFixtures('shop/cart', {
  unhealthy: {
    0: { ...unready, state: { waiting: { reason: 'CreateContainerConfigError', message: 'secret "db" not found' } } },
  },
});
const logging = (line: string, env = {}) =>
  workloadFixtures('shop/cart', { unhealthy: { 0: unready }, env, logs: repeatEveryMinute(`ERROR ${line}`) });
const deniedAsNode =
  'User: arn:aws:sts::111122223333:assumed-role/nodes/i-0123456789abcdef0 is not authorized to perform: s3:GetObject';
const irsa = { AWS_ROLE_ARN: 'arn:aws:iam::111122223333:role/cart' };

describe('one fault gives one finding', () => {
  test.each<[string, Fixture[], RegExp]>([
    ['a condition of an unknown operator', [queue], /^Queue.orders resource.reconcile-failed/],
    [
      'events of a resource that cannot be read',
      [event(queue, 'CannotCreate', 'role/x is not authorized to perform: sqs:CreateQueue', onQueue)],
      /^Queue.orders .*Allow sqs:CreateQueue/,
    ],
    [
      'a failing store behind a missing Secret',
      [
        ...lacksSecret,
        resource(
          'ExternalSecret',
          'login',
          {},
          { target: { name: 'db' }, secretStoreRef: { kind: 'ClusterSecretStore', name: 'aws' } },
        ),
        resource('ClusterSecretStore', 'aws', { message: 'Not authorized to perform sts:AssumeRoleWithWebIdentity' }),
      ],
      /^ClusterSecretStore.aws .*<cart,login>.*trust policy/,
    ],
    [
      'a node class behind pending pods',
      [
        ...pending,
        resource(
          'NodePool',
          'general',
          {},
          { template: { spec: { nodeClassRef: { kind: 'EC2NodeClass', name: 'main' } } } },
        ),
        resource('EC2NodeClass', 'main', { message: 'SubnetSelector did not match any Subnets' }),
      ],
      /^EC2NodeClass.main .*<general,cart>.*Subnet selector/,
    ],
    [
      'a NodePool that only an event names',
      [
        ...pending,
        event(
          pendingPod,
          'FailedScheduling',
          'Failed to schedule pod, all available instance types exceed limits for nodepool (NodePool=spot)',
        ),
      ],
      /^NodePool.spot nodepool.limit-reached <cart>/,
    ],
    [
      'a node group at its maximum',
      [
        ...pending,
        event(pendingPod, 'NotTriggerScaleUp', "pod didn't trigger scale-up: 1 max node group size reached", {
          type: 'Normal',
        }),
      ],
      /^Deployment.cart .*Raise the maximum size/,
    ],
    [
      'a load balancer without subnets',
      [
        ...workloadFixtures('shop/web'),
        balancer,
        event(balancer, 'FailedBuildModel', "Failed build model due to couldn't auto-discover subnets"),
      ],
      /^Service.web .*Tag subnets/,
    ],
    ['a pod without a role', logging(deniedAsNode), /aws-identity-unavailable .*its own IAM role/],
    ['an SDK that ignores the role', logging(deniedAsNode, irsa), /Update the AWS SDK/],
    [
      'a wrong trust policy',
      logging('AccessDenied: Not authorized to perform sts:AssumeRoleWithWebIdentity', irsa),
      /system:serviceaccount:shop:default/,
    ],
    ['no Pod Identity agent', logging('dial tcp 169.254.170.23:80: i/o timeout'), /eks-pod-identity-agent/],
    [
      'a full quota without events',
      [
        ...workloadFixtures('shop/db', { kind: 'StatefulSet' }).map((item) =>
          isObject(item) && item.kind === 'StatefulSet'
            ? { ...item, spec: { ...(item.spec as object), replicas: 3 } }
            : item,
        ),
        object('ResourceQuota', 'team', { status: { hard: { pods: '1' }, used: { pods: '1' } } }),
      ],
      /^StatefulSet.db workload.quota-exceeded .*pods: 1 of 1 used/,
    ],
  ])('%s', (_, fixtures, expected) => {
    expect(listFindings(fixtures)).toEqual([expect.stringMatching(expected)]);
  });
});

test.each<[string, Fixture[]]>([
  ['has just changed', [resource('Queue', 'orders', { lastTransitionTime: ago(20) })]],
  ['is being created', [resource('Queue', 'orders', { reason: 'Creating' })]],
  ['is suspended', [resource('Queue', 'orders', {}, { suspend: true })]],
  ['has an outdated status', [resource('Queue', 'orders', { observedGeneration: 1 })]],
  ['is only inactive', [resource('ScaledObject', 'orders', { type: 'Active' })]],
  [
    'is Ready despite warnings',
    [resource('Queue', 'orders', { status: 'True' }), event(queue, 'Failed', 'timeout', onQueue)],
  ],
  [
    'has recovered',
    [event(queue, 'Failed', 'timeout', onQueue), event(queue, 'Synced', 'ok', { ...onQueue, type: 'Normal', last: 5 })],
  ],
])('ignores a custom resource that %s', (_, fixtures) => {
  expect(listFindings(fixtures)).toEqual([]);
});

test('ranks an unrelated failing resource after an outage', () => {
  expect(listFindings([resource('ExternalSecret', 'other'), ...lacksSecret])).toEqual([
    expect.stringMatching(/^Deployment.cart/),
    expect.stringMatching(/^ExternalSecret.other/),
  ]);
});

test('does not keep the settings of a custom resource', () => {
  const release = resource('HelmRelease', 'shop', {}, { values: { name: 'private' }, chartRef: { name: 'shop' } });
  expect(summarizeCustomResource(release)?.spec).toEqual({ chartRef: { name: 'shop' } });
});
