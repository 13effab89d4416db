import * as fc from 'fast-check';
import { describe, expect, test } from 'vitest';
import { addSeconds } from '../../../../../src/contracts/common/time.ts';
import { RecoverySettings } from '../../../../../src/contracts/config/settings.ts';
import type { KubeObject } from '../../../../../src/contracts/kubernetes/core.ts';
import { Verification } from '../../../../../src/contracts/remediation/verification.ts';
import type { RevalidationResult } from '../../../../../src/core/diagnosis/revalidate.ts';
import { createClusterState } from '../../../../../src/core/evidence/state/cluster-state.ts';
import { recordCause } from '../../../../../src/core/execution/verification/readers/kubernetes/cause.ts';
import { checkWorkload } from '../../../../../src/core/execution/verification/readers/kubernetes/workload.ts';
import type { FixRound } from '../../../../../src/core/execution/verification/readers/round.ts';
import { getMinInterval } from '../../../../../src/core/execution/verification/schedule.ts';
import { buildTemplatePlan, recoverySettings as settings } from '../../../../support/builders/measured-fix.ts';
import {
  at,
  buildTarget,
  pod,
  ranAt,
  record,
  runChecks,
  runToVerdict,
  type Shop,
  shop,
  statefulSetPod,
  template,
} from './fixtures.ts';

const stillFailing: RevalidationResult = { is: 'valid' };
const stayingAt = (state: Shop, ...seconds: number[]) => seconds.map((second) => ({ at: second, shop: state }));
const restartedWindow = { verdict: 'pending', expectedSeconds: 60 };
const healthyAt = (...seconds: number[]) => seconds.map((second) => ({ at: second }));

describe('looks healthy', () => {
  test('when every check in the window passes', async () => {
    const verification = await runChecks(healthyAt(10, 30, 50, 70));
    expect(verification).toMatchObject({
      verdict: 'looks_healthy',
      rollout: { effectAt: 10 },
      checks: 4,
    });
    expect(verification.message).toMatch(/^Nothing fails now\. To confirm a recovery, /);
    expect(Verification.parse(verification)).toEqual(verification);
  });

  test.each([
    [69.999, 'pending'],
    [70, 'looks_healthy'],
    [70.001, 'looks_healthy'],
  ])('exactly at the end of the window: %d s', async (second, verdict) => {
    expect((await runChecks(healthyAt(10, second))).verdict).toBe(verdict);
  });

  test('never after a single check', async () => {
    expect((await runChecks(healthyAt(599))).verdict).toBe('pending');
  });

  test('with more replicas than before', async () => {
    const more = shop({ replicas: 3, pods: ['a', 'b', 'c'].map((name) => pod(`cart-new-${name}`)) });
    expect((await runChecks(stayingAt(more, 10, 70))).verdict).toBe('looks_healthy');
  });

  test('on the latest of several revisions whose templates look the same', async () => {
    const owner = { kind: 'ReplicaSet', name: 'cart-third', controller: true };
    const latest: KubeObject = {
      apiVersion: 'apps/v1',
      kind: owner.kind,
      metadata: {
        name: owner.name,
        namespace: 'shop',
        annotations: { 'deployment.kubernetes.io/revision': '3' },
        ownerReferences: [{ kind: 'Deployment', name: 'cart' }],
      },
      spec: { template: template('cart:2') },
    };
    const state = shop({ extra: [latest], pods: [pod('a', { owner }), pod('b', { owner })] });
    expect((await runChecks(stayingAt(state, 10, 70))).verdict).toBe('looks_healthy');
  });
});

/** Each case fails one check and must never count as healthy. */
const unhealthyCases: [what: string, shop: Partial<Shop>, message: RegExp][] = [
  [
    'scaled to zero',
    { replicas: 0, pods: [], status: { observedGeneration: 2, replicas: 0, updatedReplicas: 0, availableReplicas: 0 } },
    /scaled to zero/,
  ],
  ['scaled down', { replicas: 1, pods: [pod('cart-new-a')] }, /scaled down to 1 from 2/],
  [
    'observedGeneration is behind',
    { status: { ...shop().status, observedGeneration: 1 } },
    /not observed the new template/,
  ],
  ['the status is empty', { status: {} }, /not observed the new template/],
  ['an old pod still counts as available', { status: { ...shop().status, replicas: 3 } }, /3 total, 2 desired/],
  ['half updated', { status: { ...shop().status, updatedReplicas: 1 } }, /1 updated/],
  ['updated but not available', { status: { ...shop().status, availableReplicas: 1 } }, /1 available/],
  ['a pod of the new revision is missing', { pods: [pod('cart-new-a')] }, /new revision has 1 pods/],
  [
    'the pods belong to the old revision',
    { pods: [pod('a', { owner: { kind: 'ReplicaSet', name: 'cart-old', controller: true } })] },
    /new revision has 0 pods/,
  ],
  [
    'a pod is terminating',
    { pods: [pod('cart-new-a'), pod('cart-new-b', { deleted: true })] },
    /new revision has 1 pods/,
  ],
  [
    'a pod is not ready',
    { pods: [pod('cart-new-a'), pod('cart-new-b', { ready: false })] },
    /cart-new-b .* not running and ready/,
  ],
  ['a pod is Pending', { pods: [pod('cart-new-a'), pod('cart-new-b', { phase: 'Pending' })] }, /cart-new-b/],
  [
    'a readiness gate is not satisfied',
    { pods: [pod('cart-new-a'), pod('cart-new-b', { gate: true })] },
    /cart-new-b .* not running and ready/,
  ],
  ['the workload is being deleted', { deleting: true }, /being deleted/],
  ['the Service has too few endpoints', { ready: 1 }, /Service cart has 1 ready endpoints, expected 2/],
  ['another workload is degraded', { webReady: 1 }, /Deployment\/web is degraded: 1 ready pods, down from 2/],
];

const withSecondService: Partial<Shop> = {
  extra: [
    {
      apiVersion: 'v1',
      kind: 'Service',
      metadata: { name: 'cart-2', namespace: 'shop' },
      spec: { selector: { app: 'cart' } },
    },
    {
      apiVersion: 'discovery.k8s.io/v1',
      kind: 'EndpointSlice',
      metadata: { name: 'cart-2-x', namespace: 'shop', labels: { 'kubernetes.io/service-name': 'cart-2' } },
      endpoints: [{ targetRef: { name: 'p0' } }, { targetRef: { name: 'p1' } }],
    },
  ],
};

describe('does not look healthy', () => {
  test.each(unhealthyCases)('%s', async (_, changed, message) => {
    const steps = stayingAt(shop(changed), 10, 70, 130, 599);
    const verification = await runChecks(steps);
    expect(verification.verdict).toBe('pending');
    expect(verification.message).toMatch(message);
    const late = await runChecks([...steps, { at: 1600, shop: shop(changed) }]);
    // The fix may not be why another workload fails.
    expect(late.verdict).toBe(changed.webReady === undefined ? 'still_failing' : 'unverified');
    expect(late.message).toMatch(message);
  });

  test.each(unhealthyCases)('the window restarts after one failed check: %s', async (_, changed) => {
    const steps = [...healthyAt(10, 40), { at: 50, shop: shop(changed) }, ...healthyAt(60, 119.9)];
    expect((await runChecks(steps)).verdict).toBe('pending');
    expect((await runChecks([...steps, { at: 120 }])).verdict).toBe('looks_healthy');
  });

  test('the workload was deleted', async () => {
    expect(await runChecks([{ at: 10, shop: shop({ kind: 'StatefulSet' }) }])).toMatchObject({
      verdict: 'pending',
      message: 'No verdict yet: Deployment cart no longer exists.',
    });
  });

  test('the total number of endpoints is below the baseline', async () => {
    const before = { ...withSecondService, ready: 2, pods: [pod('cart-new-a')] };
    expect((await runChecks(healthyAt(10, 70), { before })).message).toContain('2 endpoints are ready, down from 4');
    expect((await runChecks(stayingAt(shop(withSecondService), 10, 70), { before })).verdict).toBe('looks_healthy');
  });
});

test.each<[RevalidationResult, string, string]>([
  [stillFailing, 'bad', 'the original problem is still present'],
  [{ is: 'changed', message: 'x has another cause' }, 'pending', 'x has another cause'],
  [{ is: 'gone', state: 'absent', message: 'x is missing' }, 'pending', 'x is missing'],
  [{ is: 'gone', state: 'idle', message: 'x is scaled to zero' }, 'pending', 'x is scaled to zero'],
  [{ is: 'changed', message: 'x is not ready', signal: 'gone' }, 'pending', 'x is not ready'],
  [
    { is: 'unknown', message: 'logs: forbidden' },
    'unknown',
    'cannot determine whether the problem has resolved: logs: forbidden',
  ],
])('the finding of a complete rollout is not good if its rule returns %j', async (unresolved, is, message) => {
  const [object, cause] = [buildTarget(), 'pod.memory-limit-exceeded'];
  const plan = buildTemplatePlan(object, {
    preconditions: [{ analyzer: cause, version: 1, object, cause, facts: {} }],
  });
  const round = { proposal: { plan }, indicators: [], elapsedSeconds: 70 } as unknown as FixRound;
  const indicators = await recordCause(round, [{ object, state: { is: 'passed' }, unresolved }]);
  expect(indicators).toMatchObject([{ relation: 'affected', measurements: [{ is, message }] }]);
});

describe('fewer replicas than before', () => {
  const autoscaler = (desiredReplicas: number, more: { name?: string; active?: string } = {}): KubeObject =>
    ({
      apiVersion: 'autoscaling/v2',
      kind: 'HorizontalPodAutoscaler',
      metadata: { name: 'cart', namespace: 'shop', uid: 'u-hpa' },
      spec: { scaleTargetRef: { kind: 'Deployment', name: more.name ?? 'cart' }, minReplicas: 1, maxReplicas: 9 },
      status: { desiredReplicas, conditions: [{ type: 'ScalingActive', status: more.active ?? 'True' }] },
    }) as KubeObject;
  // The autoscaler adds replicas while pods are crashing and removes them after the fix.
  const scaledUp = {
    replicas: 4,
    ready: 3,
    pods: ['a', 'b', 'c', 'd'].map((item) => pod(`cart-old-${item}`)),
  };
  test.each<[string, KubeObject[], string]>([
    ['passes if the autoscaler scaled down', [autoscaler(2)], 'looks_healthy'],
    ['fails if the autoscaler needs more replicas', [autoscaler(4)], 'pending'],
    ['fails if the autoscaler is inactive', [autoscaler(2, { active: 'False' })], 'pending'],
    ['fails if the autoscaler targets another workload', [autoscaler(2, { name: 'web' })], 'pending'],
    ['fails after a manual scale-down', [], 'pending'],
  ])('%s', async (_, extra, verdict) => {
    const now = shop({ extra });
    expect((await runChecks(stayingAt(now, 10, 70), { before: scaledUp })).verdict).toBe(verdict);
  });
  test('still detects lost endpoints', async () => {
    const now = shop({ extra: [autoscaler(2)] });
    const before = { ...scaledUp, ...withSecondService, ready: 4 };
    expect((await runChecks([{ at: 10, shop: now }], { before })).message).toBe(
      'No verdict yet: Deployment cart: 2 endpoints are ready, down from 3.',
    );
  });
});

describe('another workload in the namespace', () => {
  const web = (kind: string, replicas: number | undefined, status: Record<string, number> = {}): KubeObject =>
    ({
      apiVersion: 'apps/v1',
      kind,
      metadata: { name: 'web', namespace: 'shop', uid: 'u-web' },
      spec: {
        ...(replicas === undefined ? {} : { replicas }),
        selector: { matchLabels: { app: 'web' } },
        template: { metadata: { labels: { app: 'web' } }, spec: { containers: [{ name: 'app' }] } },
      },
      status,
    }) as KubeObject;
  const cases: [string, KubeObject[], number, RegExp | undefined][] = [
    ['is unchanged', [web('Deployment', 2)], 2, undefined],
    ['was scaled down', [web('Deployment', 1)], 1, undefined],
    ['was scaled to zero', [web('Deployment', 0)], 0, undefined],
    ['defaults to one replica', [web('Deployment', undefined)], 1, undefined],
    ['was scaled up and its new pods are not ready', [web('Deployment', 5)], 2, undefined],
    ['lost a pod', [web('Deployment', 2)], 1, /web is degraded: 1 ready pods, down from 2\./],
    ['was scaled up and lost a pod', [web('Deployment', 5)], 1, /web is degraded: 1 ready pods, down from 2\./],
    [
      'was scaled down and lost its last pod',
      [web('Deployment', 1)],
      0,
      /web is degraded: 0 ready pods, down from 2 \(1 now desired\)/,
    ],
    ['has an unknown replica count', [], 1, /web is degraded: 1 ready pods, down from 2\./],
    ['shares its name with a workload of another kind', [web('StatefulSet', 0)], 1, /web is degraded/],
  ];
  test.each(cases)('%s', async (_, extra, webReady, message) => {
    const now = shop({ extra, webReady });
    const verification = await runChecks(stayingAt(now, 10, 70));
    expect(verification.verdict).toBe(message === undefined ? 'looks_healthy' : 'pending');
    if (message !== undefined) expect(verification.message).toMatch(message);
  });

  test.each<[string, KubeObject, string]>([
    ['StatefulSet', web('StatefulSet', 1), 'looks_healthy'],
    ['StatefulSet', web('StatefulSet', 2), 'pending'],
    // DaemonSets are not collected in this fixture, so the baseline count applies.
    ['DaemonSet', web('DaemonSet', undefined, { desiredNumberScheduled: 1 }), 'pending'],
  ])('is a %s', async (kind, object, verdict) => {
    const custom = (ready: boolean) =>
      [1, 2].map((item) =>
        pod(`own-${item}`, {
          owner: { apiVersion: 'apps/v1', kind, name: 'web', uid: 'u-web', controller: true },
          labels: { app: 'web' },
          ready: ready || item === 1,
        }),
      );
    const before = { extra: custom(true) };
    const now = shop({ extra: [...custom(false), object] });
    expect((await runChecks(stayingAt(now, 10, 70), { before })).verdict).toBe(verdict);
  });

  test.each([
    ['a long-running bare pod', 'Always', undefined, 'pending'],
    ['a run-to-completion bare pod', 'Never', undefined, 'looks_healthy'],
    ['a workflow pod', 'OnFailure', 'Workflow', 'looks_healthy'],
  ])('was %s that has terminated', async (_, restartPolicy, kind, verdict) => {
    const created = pod('import-42', { labels: { app: 'import' } });
    const extra: KubeObject = { ...created, spec: { ...(created.spec as object), restartPolicy } };
    extra.metadata.ownerReferences =
      kind === undefined ? [] : [{ kind, name: 'import', uid: 'u-import', controller: true }];
    expect((await runChecks(healthyAt(10, 70), { before: { extra: [extra] } })).verdict).toBe(verdict);
  });

  test.each([
    ['after execution', 5, 'looks_healthy'],
    ['before execution', -5, 'pending'],
  ])('was deployed %s', async (_, created, verdict) => {
    const set: KubeObject = {
      apiVersion: 'apps/v1',
      kind: 'ReplicaSet',
      metadata: {
        name: 'web-2',
        namespace: 'shop',
        creationTimestamp: at(created),
        ownerReferences: [{ kind: 'Deployment', name: 'web', controller: true }],
      },
      spec: { template: { spec: { containers: [{ name: 'app' }] } } },
    };
    const now = shop({ extra: [web('Deployment', 2), set], webReady: 1 });
    expect((await runChecks(stayingAt(now, 10, 70))).verdict).toBe(verdict);
  });

  test('is left to a human at the deadline', async () => {
    const degraded = shop({ webReady: 0 });
    const until = stayingAt(degraded, 10, 100, 300, 599);
    expect((await runChecks(until)).verdict).toBe('pending');
    expect(await runChecks([...until, { at: 970, shop: degraded }])).toMatchObject({
      verdict: 'unverified',
      message: 'Not verified: Deployment/web is degraded: 0 ready pods, down from 2.',
    });
  });
  function search(fields: Parameters<typeof pod>[1], url = 'http://example.com'): KubeObject[] {
    const metadata = { name: 'search', namespace: 'shop', uid: 'u-search' };
    const labels = { app: 'search' };
    const containers = [{ name: 'app', env: [{ name: 'BACKEND_URL', value: url }] }];
    const spec = { selector: { matchLabels: labels }, template: { metadata: { labels }, spec: { containers } } };
    const owner = { apiVersion: 'apps/v1', kind: 'StatefulSet', name: 'search', uid: 'u-search', controller: true };
    return [
      { apiVersion: 'apps/v1', kind: 'StatefulSet', metadata, spec },
      pod('search-0', { owner, labels, created: -600, ...fields }),
    ];
  }
  test('was only between two crashes before the fix', async () => {
    const before = { extra: search({ restarts: 9, terminatedAt: -20 }) };
    const now = shop({ extra: search({ ready: false }) });
    expect((await runChecks(stayingAt(now, 10, 70), { before })).verdict).toBe('looks_healthy');
  });
  test.each([
    ['is unrelated', 'http://example.com', /^Not verified: .* Service cart has 0 .*search is degraded/],
    ['calls it', 'http://cart:80', /^Still failing: /],
  ])('fails together with the target, and %s', async (_, url, message) => {
    const failing = shop({ extra: search({ ready: false }, url), ready: 0 });
    expect((await runChecks(stayingAt(failing, 10, 610), { before: { extra: search({}, url) } })).message).toMatch(
      message,
    );
  });
  test('is summarized if several are degraded', async () => {
    const solo = (ready: boolean) =>
      ['a', 'b'].map((name) =>
        pod(name, { owner: { apiVersion: 'v1', kind: 'Node', name, controller: true }, labels: { app: 'x' }, ready }),
      );
    const before = { extra: solo(true) };
    const now = shop({ extra: solo(false), webReady: 0 });
    expect((await runChecks([{ at: 10, shop: now }], { before })).message).toMatch(/; 2 more degraded\b/);
  });
});

describe('stability window and check interval', () => {
  function getInterval(custom: RecoverySettings, checkedAt = ranAt): number {
    return getMinInterval({ settings: custom, firstCheckAt: ranAt, checkedAt } as unknown as Verification);
  }
  test('the interval stays at a minute when the clock steps forward by a year', () => {
    expect(getInterval(settings, addSeconds(ranAt, 365 * 86_400))).toBe(60);
  });

  test('the interval is an integer, at least the configured value, and allows at most 200 checks', async () => {
    await fc.assert(
      fc.property(
        fc.record({
          stabilityWindowSeconds: fc.double({ min: 1, max: 21600, noNaN: true }),
          minRequests: fc.constant(45),
          checkIntervalSeconds: fc.integer({ min: 1, max: 3600 }),
          deadlineSeconds: fc.double({ min: 1, max: 86400, noNaN: true }),
        }),
        (custom) => {
          const interval = getInterval(custom);
          expect(Number.isInteger(interval)).toBe(true);
          expect(interval).toBeGreaterThanOrEqual(custom.checkIntervalSeconds);
          expect(custom.stabilityWindowSeconds / interval).toBeLessThanOrEqual(200);
        },
      ),
    );
  });

  test.each<[Partial<RecoverySettings>, boolean]>([
    [{}, true],
    [{ stabilityWindowSeconds: 21600 }, true],
    [{ stabilityWindowSeconds: 21601 }, false],
    [{ deadlineSeconds: 86400 }, true],
    [{ deadlineSeconds: 86401 }, false],
    [{ checkIntervalSeconds: 1.5 }, false],
  ])('validates the settings %j', (changed, ok) => {
    expect(RecoverySettings.safeParse({ ...settings, ...changed }).success).toBe(ok);
  });
});

describe('evidence gaps prevent recovery', () => {
  test.each(['Deployment', 'ReplicaSet', 'Pod', 'Service', 'EndpointSlice'])('%s could not be listed', async (kind) => {
    const unreadable = shop({ forbiddenKinds: [kind] });
    const verification = await runChecks([{ at: 10 }, { at: 40, shop: unreadable }]);
    expect(verification).toMatchObject({
      verdict: 'pending',
      message: expect.stringMatching(/^No verdict yet: .*forbidden/),
    });
    expect((await runChecks([...healthyAt(10), { at: 40, shop: unreadable }, ...healthyAt(70)])).verdict).toBe(
      'pending',
    );
    expect((await runChecks(stayingAt(unreadable, 10, 600))).verdict).toBe('unverified');
  });
  test('a pod cannot be parsed', async () => {
    const extra = [
      { apiVersion: 'v1', kind: 'Pod', metadata: { name: 'odd', namespace: 'shop' }, spec: { containers: 'none' } },
    ];
    expect((await runChecks([{ at: 10, shop: shop({ extra }) }])).message).toContain('pod odd');
  });
});

describe('false recoveries seen on real clusters', () => {
  test('a crash-looping pod is briefly Ready at each check', async () => {
    const flapping = Array.from({ length: 30 }, (_, index) => ({
      at: 10 + index * 15,
      shop: shop({ pods: [pod('cart-new-a', { restarts: index }), pod('cart-new-b')] }),
    }));
    expect(await runChecks(flapping)).toMatchObject({ verdict: 'pending', expectedSeconds: undefined });
  });
  test('a pod was unready between checks', async () => {
    const readyAgain = shop({ pods: [pod('cart-new-a', { readySince: 45 }), pod('cart-new-b')] });
    expect(await runChecks([...healthyAt(10), { at: 70, shop: readyAgain }])).toMatchObject(restartedWindow);
  });
  test('a pod was replaced between checks', async () => {
    const other = shop({ pods: [pod('cart-new-a'), pod('cart-new-c')] });
    expect(await runChecks([...healthyAt(10), { at: 70, shop: other }])).toMatchObject(restartedWindow);
  });
  test('a pod was added during the window', async () => {
    const more = shop({ replicas: 3, pods: ['a', 'b', 'c'].map((name) => pod(`cart-new-${name}`)) });
    expect(await runChecks([...healthyAt(10), { at: 70, shop: more }])).toMatchObject(restartedWindow);
  });
  test('only the first pod is Ready', async () => {
    const first = shop({
      pods: [pod('cart-new-a'), pod('cart-new-b', { ready: false })],
      status: { ...shop().status, availableReplicas: 2 },
    });
    expect((await runChecks(stayingAt(first, 10, 100))).verdict).toBe('pending');
  });
  test('StatefulSet revisions match while the broken pod is still running', async () => {
    const rolledBack = shop({ kind: 'StatefulSet', pods: [statefulSetPod(0, 'r2'), statefulSetPod(1, 'r1')] });
    expect(await runChecks(stayingAt(rolledBack, 10, 100), { kind: 'StatefulSet' })).toMatchObject({
      verdict: 'pending',
      message: 'No verdict yet: StatefulSet cart: the new revision has 1 pods, expected 2.',
    });
    expect((await runChecks(healthyAt(10, 70), { kind: 'StatefulSet' })).verdict).toBe('looks_healthy');
  });
  test('the workload was admitted but its pods were rejected', async () => {
    const refused = shop({
      pods: [],
      status: {
        observedGeneration: 2,
        replicas: 2,
        updatedReplicas: 0,
        availableReplicas: 2,
        conditions: [{ type: 'ReplicaFailure', status: 'True' }],
      },
    });
    expect(await runChecks(stayingAt(refused, 10, 100))).toMatchObject({
      verdict: 'pending',
      message: expect.stringContaining('0 updated'),
    });
  });
});

describe('early failure on recurrence', () => {
  const crashing = (more: Parameters<typeof pod>[1], changed: Partial<Shop> = {}) =>
    shop({ pods: [pod('cart-new-a', { ready: false, ...more }), pod('cart-new-b')], ...changed });
  test.each<[string, Shop, RevalidationResult | undefined, string]>([
    ['fails after two restarts of a new pod', crashing({ restarts: 2 }), stillFailing, 'failed'],
    ['fails if the new limit is also exceeded', crashing({ restarts: 2 }), { is: 'changed', message: 'x' }, 'failed'],
    [
      'fails if an existing pod is killed after execution',
      crashing({ restarts: 5, created: -3600, terminatedAt: 20 }),
      stillFailing,
      'failed',
    ],
    [
      'continues if the problem has cleared but the workload is not ready',
      crashing({ restarts: 2 }),
      { is: 'changed', message: 'x', signal: 'gone' },
      'waiting',
    ],
    ['fails after one OOM kill of a new pod', crashing({ restarts: 1, terminatedAt: 20 }), stillFailing, 'failed'],
    [
      'continues if the pod is ready after two restarts',
      crashing({ restarts: 2, ready: true }),
      stillFailing,
      'passed',
    ],
    ['continues after a single restart', crashing({ restarts: 1 }), stillFailing, 'waiting'],
    [
      'ignores restarts before execution',
      crashing({ restarts: 9, created: -3600, terminatedAt: -60 }),
      stillFailing,
      'waiting',
    ],
    [
      'continues if the controller has not observed the template',
      crashing({ restarts: 2 }, { generation: 3 }),
      stillFailing,
      'waiting',
    ],
    ['continues after restarts if the problem has resolved', crashing({ restarts: 2 }), undefined, 'waiting'],
    [
      'continues after restarts if revalidation is inconclusive',
      crashing({ restarts: 2 }),
      { is: 'unknown', message: 'x' },
      'waiting',
    ],
    [
      'ignores a crashing pod of the old revision',
      shop({
        pods: [
          pod('a', { ready: false, restarts: 7, owner: { kind: 'ReplicaSet', name: 'cart-old', controller: true } }),
          pod('cart-new-b'),
        ],
      }),
      stillFailing,
      'waiting',
    ],
  ])('%s', (_, seen, revalidation, is) => {
    const fix = {
      target: buildTarget(),
      baseline: { desired: 2, readyEndpoints: 0 },
      startedAt: ranAt,
      hasNewRevision: true,
    };
    expect(checkWorkload({ ...fix, clusterState: createClusterState(record(seen, 30)), revalidation }).is).toBe(is);
  });
});

describe('the deadline', () => {
  const bad = shop({ ready: 0 });
  test('lets a stable period complete', async () => {
    expect((await runChecks([{ at: 10, shop: bad }, ...healthyAt(609, 620, 669)])).verdict).toBe('looks_healthy');
    expect((await runChecks([...stayingAt(shop({ webReady: 0 }), 10, 590), ...healthyAt(600, 620, 660)])).verdict).toBe(
      'looks_healthy',
    );
  });
  test.each([200, 900])('follows a rollout that replaces one pod every %d seconds', async (minReadySeconds) => {
    const checks = Array.from({ length: 45 }, (_, index) => {
      const updated = Math.min(4, 1 + Math.floor(index / 10));
      const available = Math.floor(index / 10);
      const status = {
        observedGeneration: 2,
        replicas: available < 4 ? 5 : 4,
        updatedReplicas: updated,
        availableReplicas: available,
      };
      const pods = ['a', 'b', 'c', 'd'].slice(0, updated).map((name) => pod(name));
      return {
        at: (index * minReadySeconds) / 10,
        shop: shop({ replicas: 4, spec: { minReadySeconds }, status, pods }),
      };
    });
    expect((await runChecks(checks)).verdict).toBe('looks_healthy');
    const stalled = checks.map((check) => ({ ...check, shop: checks[0]?.shop ?? bad }));
    expect((await runChecks(stalled)).verdict).toBe('still_failing');
  });
  test.each([{ waiting: 'ImagePullBackOff' }, { exitCode: 1, restarts: 1 }, { exitCode: 0, restarts: 1 }])(
    'counts a new pod that still cannot start as evidence of failure: %j',
    async (state) => {
      const stuck = shop({ pods: [pod('a', { ready: false, ...state })] });
      expect((await runChecks(stayingAt(stuck, 10, 84))).verdict).toBe('pending');
      expect((await runChecks(stayingAt(stuck, 10, 610))).verdict).toBe('worse');
    },
  );
  test('reports the last failed check', async () => {
    expect((await runChecks(stayingAt(bad, 10, 610))).message).toBe(
      'Still failing: the rollout has not ended in time, and Deployment cart: Service cart has 0 ready endpoints, expected 2.',
    );
  });
});

test('any sequence of checks ends by the deadline and looks healthy only after a full healthy window', async () => {
  const kinds = { good: shop(), bad: shop({ webReady: 0 }), unreadable: shop({ forbiddenKinds: ['Pod'] }) };
  const step = fc.record({
    after: fc.integer({ min: 1, max: 40 }),
    how: fc.constantFrom('good', 'good', 'good', 'bad', 'unreadable'),
  });
  await fc.assert(
    fc.property(fc.array(step, { maxLength: 40 }), async (steps) => {
      let second = 5;
      const sequence = steps.map(({ after, how }) => {
        second += after;
        return { at: second, how, shop: kinds[how as keyof typeof kinds] };
      });
      const verification = await runChecks(sequence);
      const seen = sequence.slice(0, verification.checks);
      const last = seen.at(-1);
      if (verification.verdict === 'looks_healthy' && last !== undefined) {
        const streak = seen.slice(seen.findLastIndex(({ how }) => how !== 'good') + 1);
        expect(last.at - (streak[0]?.at ?? last.at)).toBeGreaterThanOrEqual(settings.stabilityWindowSeconds);
      }
      if (last !== undefined && last.at >= 2 * settings.deadlineSeconds + 60)
        expect(verification.verdict).not.toBe('pending');
      expect(verification.startedAt).toBe(ranAt);
    }),
    { numRuns: 100 },
  );
});

test('a neighbor that lost a ready pod between two checks restarts the window', async () => {
  const owner = { apiVersion: 'apps/v1', kind: 'ReplicaSet', name: 'web-1', uid: 'u-web-1', controller: true };
  const extra = [pod('web-1-9', { owner, labels: { app: 'web' }, created: -600, readySince: 55 })];
  const verify = async (webReady: number) =>
    (await runChecks([{ at: 10 }, { at: 70, shop: shop({ webReady, extra }) }])).verdict;
  // With two other ready pods, the late one is only a scale-up.
  expect([await verify(1), await verify(2)]).toEqual(['pending', 'looks_healthy']);
});

test.each([
  ['was replaced', {}, false, 'looks_healthy'],
  ['was replaced and has restarted since', { restarts: 1 }, false, 'pending'],
  ['was replaced and may have lost its readiness since', { created: 15 }, false, 'pending'],
  ['was replaced after an eviction', {}, true, 'pending'],
])('the window after the pod of a neighbor %s between two checks', async (_, fields, isEvicted, verdict) => {
  const owner = { apiVersion: 'apps/v1', kind: 'ReplicaSet', name: 'web-1', uid: 'u-web-1', controller: true };
  const web = { owner, labels: { app: 'web' } };
  const extra = [
    pod('web-1-9', { ...web, created: 50, readySince: 55, ...fields }),
    ...(isEvicted ? [pod('web-1-8', { ...web, ready: false, phase: 'Failed' })] : []),
  ];
  expect((await runChecks([{ at: 10 }, { at: 70, shop: shop({ webReady: 1, extra }) }])).verdict).toBe(verdict);
});

describe('pods that fail after the fix', () => {
  /** Both pods last crashed at this time. */
  const crashedAt = (terminatedAt: number): Partial<Shop> => ({
    ready: 0,
    pods: ['a', 'b'].map((name) =>
      pod(name, {
        ready: false,
        waiting: 'CrashLoopBackOff',
        restarts: 3,
        created: -600,
        terminatedAt,
        reason: 'Error',
      }),
    ),
  });
  const before = crashedAt(-5);

  test.each([
    ['stays if they fail as before', before, { verdict: 'still_failing', update: { outcome: 'kept' } }],
    ['is rolled back if they were healthy', {}, { verdict: 'worse', next: 'roll_back' }],
  ])('a restored state %s', async (_, state, expected) => {
    const result = await runToVerdict(crashedAt, { before: state, plan: { isRestore: true } });
    expect(result).toMatchObject(expected);
    expect(result.seconds).toBeLessThanOrEqual(100);
  });

  test.each([
    ['once', (second: number) => second === 60, 'looks_healthy'],
    ['again and again', (second: number) => second > 0 && second % 5 === 0, 'still_failing'],
  ])('the verdict if they take two minutes to become ready, and log an error %s', async (_, logsAt, verdict) => {
    const log = (second: number) => (logsAt(second) && second < 120 ? ['ERROR cannot load the catalog'] : []);
    const pods = ['cart-new-a'].map((name) => pod(name, { gate: true }));
    const slow = { replicas: 1, pods, ready: 0, log };
    const getState = (seconds: number) => (seconds < 120 ? slow : { replicas: 1 });
    const result = await runToVerdict(getState, { before: { ...before, replicas: 1 } });
    expect(result.verdict, result.message).toBe(verdict);
  });

  const starting = { pods: [pod('a', { gate: true }), pod('b', { gate: true })] };
  test.each<[string, (seconds: number) => Partial<Shop>, string]>([
    ['wait out their back-off', (seconds) => (seconds < 300 ? before : {}), 'fixed'],
    ['start slowly', (seconds) => (seconds < 70 ? starting : {}), 'fixed'],
    ['go on crashing for a minute', (seconds) => (seconds < 70 ? crashedAt(seconds) : {}), 'unrelated'],
  ])('the credit for a recovery in which they %s', async (_, getState, recovery) => {
    expect(await runToVerdict(getState, { before })).toMatchObject({ update: { outcome: 'looks_healthy', recovery } });
  });
});
