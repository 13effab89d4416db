import { describe, expect, test } from 'vitest';
import type { KubeObject } from '../../../../../../src/contracts/kubernetes/core.ts';
import { diagnose } from '../../../../../../src/core/diagnosis/diagnose.ts';
import {
  ago,
  clusterRecord,
  crashLoopStatus,
  deployment,
  pod,
  replicaSetName,
  running,
  service,
  template,
} from '../../../../../support/builders/objects.ts';

/** Builds a Deployment whose pods are rejected with the given message. */
const rejected = (name: string, message: string, age = 86400): KubeObject[] =>
  deployment(name, [{ number: 1, template: template(name), age }], {
    status: { conditions: [{ type: 'ReplicaFailure', status: 'True', message, lastTransitionTime: ago(300) }] },
  });
const listFindings = (objects: KubeObject[], collected: ('Namespace' | 'ResourceQuota')[] = []) => {
  const { findings } = diagnose(clusterRecord(objects, { allNamespaces: true, extraKinds: collected }), {});
  return findings.map((finding) => [
    `${finding.object.kind}/${finding.object.name} ${finding.cause.id}`,
    ...finding.affected.map((workload) => workload.name),
  ]);
};

describe('root cause of a quota rejection', () => {
  const errorMessage = 'pods "x" is forbidden: exceeded quota: team, requested: pods=1, used: pods=4, limited: pods=4';
  const quota = (age: number, used = '4'): KubeObject => ({
    apiVersion: 'v1',
    kind: 'ResourceQuota',
    metadata: { name: 'team', namespace: 'shop', creationTimestamp: ago(age) },
    spec: { hard: { pods: '4' } },
    status: { hard: { pods: '4' }, used: { pods: used } },
  });
  const cases: [string, KubeObject[], unknown][] = [
    [
      'the workload, if the quota is older',
      [quota(200000), ...rejected('cart', errorMessage)],
      [['Deployment/cart workload.quota-exceeded']],
    ],
    [
      'the quota, if it is newer',
      [quota(600), ...rejected('cart', errorMessage)],
      [['ResourceQuota/team quota.too-small', 'cart']],
    ],
    [
      'the quota, if it was lowered',
      [quota(200000, '6'), ...rejected('cart', errorMessage)],
      [['ResourceQuota/team quota.too-small', 'cart']],
    ],
    [
      'the quota, if it blocks several workloads',
      [quota(200000), ...rejected('cart', errorMessage), ...rejected('web', errorMessage)],
      [['ResourceQuota/team quota.too-small', 'cart', 'web']],
    ],
    [
      'the workload, if the quota is unreadable',
      rejected('cart', errorMessage),
      [['Deployment/cart workload.quota-exceeded']],
    ],
    ['ignores: a full quota with no rejections', [quota(600)], []],
  ];
  test.each(cases)('%s', (_, objects, expected) => {
    expect(listFindings(objects)).toEqual(expected);
  });
});

describe('an admission webhook', () => {
  const webhook = (overrides: Record<string, unknown> = {}): KubeObject => ({
    apiVersion: 'admissionregistration.k8s.io/v1',
    kind: 'MutatingWebhookConfiguration',
    metadata: { name: 'injector' },
    webhooks: [
      {
        name: 'inject.mesh.io',
        failurePolicy: 'Fail',
        clientConfig: { service: { namespace: 'mesh', name: 'injector' } },
        ...overrides,
      },
    ],
  });
  const errorMessage =
    'Internal error occurred: failed calling webhook "inject.mesh.io": failed to call webhook: context deadline exceeded';
  const backend = (ready: boolean): KubeObject[] => [
    service('injector', 'injector', {}, 'mesh'),
    ...deployment('injector', [{ number: 1, template: template('injector'), age: 90000 }], {}, 'mesh'),
    pod('injector-x', {
      namespace: 'mesh',
      set: replicaSetName('injector', 1),
      ready,
      statuses: [ready ? running('app') : crashLoopStatus('app', 137, 'OOMKilled')],
    }),
  ];
  const scaledToZero: KubeObject[] = [
    service('injector', 'injector', {}, 'mesh'),
    ...deployment('injector', [{ number: 1, template: template('injector') }], { spec: { replicas: 0 } }, 'mesh'),
  ];
  const other = service('other', 'other', {}, 'mesh');
  const cases: [string, KubeObject[], unknown][] = [
    [
      'without a Service, with rejected pods',
      [webhook(), other, ...rejected('cart', errorMessage)],
      [['MutatingWebhookConfiguration/injector webhook.unreachable', 'cart']],
    ],
    [
      'without a Service, before any rejection',
      [webhook(), other],
      [['MutatingWebhookConfiguration/injector webhook.unreachable']],
    ],
    [
      'with a crashing backend, which is the root cause',
      [webhook(), ...backend(false), ...rejected('cart', errorMessage)],
      [['Deployment/injector pod.memory-limit-exceeded', 'injector', 'cart']],
    ],
    [
      'with ready pods that time out',
      [webhook(), ...backend(true), ...rejected('cart', errorMessage)],
      [['MutatingWebhookConfiguration/injector webhook.unreachable', 'cart']],
    ],
    [
      'with an unreadable configuration',
      rejected('cart', errorMessage),
      [['Deployment/cart workload.webhook-call-failed']],
    ],
    [
      'with a backend scaled to zero',
      [webhook(), ...scaledToZero, ...rejected('cart', errorMessage)],
      [['Deployment/injector workload.api-backend-scaled-to-zero', 'injector', 'cart']],
    ],
    ['ignores: a fail-open webhook scaled to zero', [webhook({ failurePolicy: 'Ignore' }), ...scaledToZero], []],
    ['ignores: a healthy backend', [webhook(), ...backend(true)], []],
    ['ignores: a fail-open webhook without a Service', [webhook({ failurePolicy: 'Ignore' }), other], []],
    ['ignores: called by URL', [webhook({ clientConfig: { url: 'https://example.test' } }), other], []],
    ['edge case: its namespace is not in the snapshot', [webhook()], []],
  ];
  test.each(cases)('%s', (_, objects, expected) => {
    expect(listFindings(objects)).toEqual(expected);
  });

  test('with an untrusted certificate, which should be rotated', () => {
    const message = errorMessage.replace('context deadline exceeded', 'x509: certificate signed by unknown authority');
    const { findings } = diagnose(
      clusterRecord([webhook(), ...backend(true), ...rejected('cart', message)], { allNamespaces: true }),
      {},
    );
    expect(findings.map(({ cause, analysis: { recommendations } }) => [cause.id, recommendations?.[0]?.id])).toEqual([
      ['webhook.unreachable', 'secret.rotate'],
    ]);
  });

  test.each([
    ['names the webhook', 60, [webhook()], ['webhook.unreachable']],
    ['says nothing once it is old', 3600, [webhook()], []],
    ['says nothing once the webhook fails open', 60, [webhook({ failurePolicy: 'Ignore' })], []],
  ])('that has refused a plan: the error %s', (_name, age, objects, causes) => {
    const cart = { kind: 'Deployment', namespace: 'shop', name: 'cart' };
    const record = clusterRecord([...objects, ...deployment('cart', [{ number: 1, template: template('cart') }])]);
    const refusedWrites = [{ at: ago(age), plan: 'Roll cart back', message: errorMessage, affected: [cart] }];
    const { findings } = diagnose({ ...record, refusedWrites }, { alerts: [{ resource: cart }] });
    expect(findings.map(({ cause }) => cause.id).filter((id) => id.startsWith('webhook.'))).toEqual(causes);
  });
});
