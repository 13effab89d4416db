import { describe, expect, test } from 'vitest';
import type { KubeObject } from '../../../../../../src/contracts/kubernetes/core.ts';
import { admissionCauses } from '../../../../../../src/core/diagnosis/causes/admission/registry.ts';
import { workloadKinds } from '../../../../../../src/core/evidence/cluster/workloads/kinds.ts';
import {
  ago,
  clusterRecord,
  deployment,
  event,
  neverAvailable,
  owner,
  pod,
  replicaSetName,
  template,
} from '../../../../../support/builders/objects.ts';
import { analyzeFixture, verdictFacts } from '../../../../../support/builders/verdicts.ts';

const workloadCauses = admissionCauses.filter(
  (analyzer) => analyzer.kinds === workloadKinds && analyzer.category !== 'symptom',
);
const symptom = 'workload.pods-rejected';

const failing = (message: string, since = 300, overrides: Record<string, unknown> = {}) =>
  deployment('cart', [{ number: 1, template: template('cart') }], {
    status: {
      conditions: [
        { type: 'Available', status: 'False', lastTransitionTime: ago(since) },
        {
          type: 'ReplicaFailure',
          status: 'True',
          reason: 'FailedCreate',
          message,
          lastTransitionTime: ago(since),
          ...overrides,
        },
      ],
    },
  });
/** Returns the facts from each admission analyzer that does not report healthy, keyed by cause ID. */
const diagnose = (objects: KubeObject[], kind = 'Deployment') =>
  Object.fromEntries(
    admissionCauses
      .filter((analyzer) => workloadCauses.includes(analyzer) || analyzer.id === symptom)
      .map((analyzer) => [analyzer.id, verdictFacts(analyzeFixture(analyzer, clusterRecord(objects), kind))])
      .filter(([, result]) => result !== 'healthy'),
  );
const forbidden = (reason: string) => `pods "cart-5c7d-x2k9p" is forbidden: ${reason}`;

const quota = forbidden(
  'exceeded quota: team, requested: limits.memory=512Mi,pods=1, used: limits.memory=2Gi,pods=10, limited: limits.memory=2Gi,pods=10',
);
const messages: [string, string, string, unknown][] = [
  ['a quota', quota, 'workload.quota-exceeded', { quota: 'team', resources: ['limits.memory', 'pods'] }],
  [
    'a quota (legacy message)',
    forbidden('Exceeded quota: team, requested: cpu=2, used: cpu=7, limited: cpu=8'),
    'workload.quota-exceeded',
    { quota: 'team', resources: ['cpu'] },
  ],
  [
    'a missing scoped quota',
    forbidden('insufficient quota to match these scopes: [{PriorityClass In [system-node-critical]}]'),
    'workload.quota-exceeded',
    { quota: null, resources: [] },
  ],
  [
    'a PodSecurityPolicy',
    forbidden('PodSecurityPolicy: unable to admit pod: []'),
    'workload.pod-security-violation',
    { rule: 'pod security policy' },
  ],
  [
    'a quota that requires limits',
    forbidden('failed quota: team: must specify limits.cpu for: app,proxy; requests.memory for: app'),
    'workload.resources-required',
    { quota: 'team', resources: ['limits.cpu', 'requests.memory'] },
  ],
  [
    'a LimitRange',
    forbidden(
      '[maximum memory usage per Container is 512Mi, but limit is 1Gi, minimum cpu usage per Pod is 100m, but request is 50m]',
    ),
    'workload.outside-limit-range',
    { bounds: ['maximum memory usage per container 512mi', 'minimum cpu usage per pod 100m'] },
  ],
  [
    'a LimitRange that requires a request',
    forbidden('minimum memory usage per Container is 64Mi. No request is specified'),
    'workload.outside-limit-range',
    { bounds: ['minimum memory usage per container 64mi'] },
  ],
  [
    'Pod Security',
    forbidden(
      'violates PodSecurity "restricted:latest": allowPrivilegeEscalation != false (container "app" must set securityContext.allowPrivilegeEscalation=false)',
    ),
    'workload.pod-security-violation',
    { rule: 'level restricted' },
  ],
  [
    'a security context constraint',
    forbidden(
      'unable to validate against any security context constraint: [provider "anyuid": Forbidden: not usable by user]',
    ),
    'workload.pod-security-violation',
    { rule: 'security context constraint' },
  ],
  [
    'a missing ServiceAccount',
    forbidden('error looking up service account shop/cart-runner: serviceaccount "cart-runner" not found'),
    'workload.service-account-missing',
    { account: 'cart-runner' },
  ],
  [
    'an unavailable webhook',
    'Internal error occurred: failed calling webhook "inject.mesh.io": failed to call webhook: Post "https://injector.mesh.svc:443/inject?timeout=10s": no endpoints available for service "injector"',
    'workload.webhook-call-failed',
    { webhook: 'inject.mesh.io' },
  ],
];

describe('pods rejected by', () => {
  test.each(messages)('%s', (_, message, cause, expected) => {
    expect(diagnose(failing(message))).toEqual({ [cause]: expected, [symptom]: {} });
  });

  test.each([
    ['an unrecognized error', 'Pod "cart-x" is invalid: spec.containers[0].name: Required value'],
    ['a policy', 'admission webhook "kyverno" denied the request: \n\nviolates PodSecurity "restricted:latest"'],
  ])('%s, reported as a symptom', (_, message) => {
    expect(diagnose(failing(message))).toEqual({ [symptom]: {} });
  });
});

const buildWorkload = (replicas: number, kind = 'StatefulSet', status: Record<string, unknown> = {}): KubeObject => ({
  apiVersion: 'apps/v1',
  kind,
  metadata: { name: 'cart', namespace: 'shop', creationTimestamp: ago(4000) },
  spec: {
    ...(kind === 'DaemonSet' ? {} : { replicas }),
    selector: { matchLabels: { app: 'cart' } },
    template: template('cart'),
  },
  status,
});
const failed = (target: KubeObject, overrides: Record<string, unknown> = {}) =>
  event(target, 'FailedCreate', `create Pod cart-0 in StatefulSet cart failed error: ${quota}`, overrides);
const readyPod = pod('cart-0', {
  owner: owner('StatefulSet', 'cart'),
  ready: true,
  metadata: { ownerReferences: [{ kind: 'StatefulSet', name: 'cart' }] },
});
const expectedFacts = { 'workload.quota-exceeded': expect.anything(), [symptom]: {} };

describe('rejections reported only in events', () => {
  const set = buildWorkload(2);
  const daemonSet = buildWorkload(0, 'DaemonSet', { desiredNumberScheduled: 2 });
  const [cart, replicas] = deployment('cart', [{ number: 1, template: template('cart') }], neverAvailable) as [
    KubeObject,
    KubeObject,
  ];
  const cases: [string, KubeObject[], string, unknown][] = [
    ['detects: a StatefulSet without pods', [set, failed(set)], 'StatefulSet', expectedFacts],
    ['detects: one of two pods missing', [set, readyPod, failed(set)], 'StatefulSet', expectedFacts],
    ['detects: a DaemonSet', [daemonSet, failed(daemonSet)], 'DaemonSet', expectedFacts],
    ["detects: an event on a Deployment's ReplicaSet", [cart, replicas, failed(replicas)], 'Deployment', expectedFacts],
    ['ignores: a stale event when all pods exist', [buildWorkload(1), readyPod, failed(set)], 'StatefulSet', {}],
    [
      'ignores: a pod was created after the event',
      [set, readyPod, failed(set), event(set, 'SuccessfulCreate', 'x', { last: 5 })],
      'StatefulSet',
      {},
    ],
    [
      'detects: an old event, while the pods are still missing',
      [set, failed(set, { first: 4000, last: 3600 })],
      'StatefulSet',
      expectedFacts,
    ],
    ['ignores: zero replicas', [buildWorkload(0), failed(set)], 'StatefulSet', {}],
  ];
  test.each(cases)('%s', (_, objects, kind, expected) => {
    expect(diagnose(objects, kind)).toEqual(expected);
  });
});

test('ignores: a new rejection that may be transient, or FailedDelete', () => {
  const terminating = pod('other', { metadata: { deletionTimestamp: ago(2) } });
  expect(diagnose(failing(quota, 5))).toHaveProperty(['workload.quota-exceeded']);
  expect(diagnose([...failing(quota, 5), terminating])).toEqual({});
  expect(diagnose(failing('serviceaccount "default" not found', 5))).toEqual({});
  expect(diagnose(failing(quota, 300, { reason: 'FailedDelete' }))).toEqual({});
});

test('returns unknown if pods cannot be listed', () => {
  const record = clusterRecord(failing(quota), { unreadable: { Pod: 'forbidden' } });
  for (const analyzer of workloadCauses) expect(analyzeFixture(analyzer, record)).toMatchObject({ is: 'unknown' });
  expect(replicaSetName('cart', 1)).toBeTruthy();
});
