import * as fc from 'fast-check';
import { describe, expect, test } from 'vitest';
import { addSeconds } from '../../../../../src/contracts/common/time.ts';
import { RecoverySettings } from '../../../../../src/contracts/config/settings.ts';
import type { KubeObject } from '../../../../../src/contracts/kubernetes/core.ts';
import { Verification } from '../../../../../src/contracts/remediation/remediation.ts';
import { getMinInterval } from '../../../../../src/core/execution/verification/schedule.ts';
import { getStabilityWindow, updateVerification } from '../../../../../src/core/execution/verification/verify.ts';
import {
  at,
  buildBaseline,
  pod,
  type RevalidationInput,
  ranAt,
  record,
  resolved,
  runChecks,
  type Shop,
  settings,
  shop,
  statefulSetPod,
  template,
} from './fixtures.ts';

const stillFailing: RevalidationInput = { is: 'valid' };
const baselineWith = (extra: KubeObject[]) => buildBaseline({ extra });
const healthyAt = (...seconds: number[]) => seconds.map((second) => ({ at: second }));

describe('recovered', () => {
  test('when every check in the window passes', () => {
    const verification = runChecks(healthyAt(10, 30, 50, 70));
    expect(verification).toMatchObject({
      verdict: 'recovered',
      stableSince: at(10),
      checks: 4,
    });
    expect(verification.message).toBe('All checks passed for 60 s (60 s required).');
    expect(Verification.parse(verification)).toEqual(verification);
  });

  test.each([
    [69.999, 'verifying'],
    [70, 'recovered'],
    [70.001, 'recovered'],
  ])('exactly at the end of the window: %d s', (second, verdict) => {
    expect(runChecks(healthyAt(10, second)).verdict).toBe(verdict);
  });

  test('after twice the longest interval between failures, if that is longer', () => {
    expect(runChecks(healthyAt(10, 70, 129.9), { gap: 60 }).verdict).toBe('verifying');
    expect(runChecks(healthyAt(10, 70, 130), { gap: 60 }).verdict).toBe('recovered');
  });

  test('after a window of at most an hour', () => {
    const slow = { gap: 3 * 86400, settings: { ...settings, deadlineSeconds: 8000 } };
    expect(runChecks(healthyAt(10, 3609), slow).verdict).toBe('verifying');
    expect(runChecks(healthyAt(10, 3610), slow).message).toBe('All checks passed for 3600 s (3600 s required).');
  });

  test('never after a single check', () => {
    expect(runChecks(healthyAt(599)).verdict).toBe('verifying');
  });

  test('with more replicas than before', () => {
    const more = shop({ replicas: 3, pods: ['a', 'b', 'c'].map((name) => pod(`cart-new-${name}`)) });
    expect(
      runChecks([
        { at: 10, shop: more },
        { at: 70, shop: more },
      ]).verdict,
    ).toBe('recovered');
  });

  test('on the latest of several revisions whose templates look the same', () => {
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
    expect(runChecks([10, 70].map((second) => ({ at: second, shop: state }))).verdict).toBe('recovered');
  });

  test('is a final verdict', () => {
    const done = runChecks(healthyAt(10, 70));
    const again = updateVerification({
      previous: done,
      check: { is: 'failed', message: 'crashed' },
      settings,
      now: at(80),
    });
    expect(again).toBe(done);
  });
});

/** Each case fails one check and must never count as recovered. */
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

describe('not recovered', () => {
  test.each(unhealthyCases)('%s', (_, changed, message) => {
    const steps = [10, 70, 130, 599].map((second) => ({ at: second, shop: shop(changed) }));
    const verification = runChecks(steps);
    expect(verification.verdict).toBe('verifying');
    expect(verification.stableSince).toBeUndefined();
    expect(verification.message).toMatch(message);
    const late = runChecks([...steps, { at: 600, shop: shop(changed) }]);
    expect(late.verdict).toBe('timed_out');
    expect(late.message).toMatch(message);
  });

  test.each(unhealthyCases)('the window restarts after one failed check: %s', (_, changed) => {
    const steps = [...healthyAt(10, 40), { at: 50, shop: shop(changed) }, ...healthyAt(60, 119.9)];
    expect(runChecks(steps)).toMatchObject({ verdict: 'verifying', stableSince: at(60) });
    expect(runChecks([...steps, { at: 120 }]).verdict).toBe('recovered');
  });

  test('the workload was deleted', () => {
    const without = record(shop(), 10);
    for (const read of without.reads)
      if (read.query.verb === 'list' && read.query.kind === 'Deployment' && read.result.is === 'objects')
        read.result.objects = [];
    expect(runChecks([{ at: 10, record: without }])).toMatchObject({
      verdict: 'verifying',
      message: 'Not recovered yet: Deployment cart no longer exists.',
    });
  });

  test('the total number of endpoints is below the baseline', () => {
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
    const baseline = buildBaseline({ ...withSecondService, ready: 2 });
    expect(baseline.readyEndpoints).toBe(4);
    expect(runChecks(healthyAt(10, 70), { baseline }).message).toContain('2 endpoints are ready, down from 4');
    expect(
      runChecks(
        [
          { at: 10, shop: shop(withSecondService) },
          { at: 70, shop: shop(withSecondService) },
        ],
        { baseline },
      ).verdict,
    ).toBe('recovered');
  });

  test('the original problem persists after a complete rollout', () => {
    expect(
      runChecks([
        { at: 10, revalidation: stillFailing },
        { at: 599, revalidation: stillFailing },
      ]),
    ).toMatchObject({ verdict: 'verifying' });
    const changed: RevalidationInput = { is: 'changed', message: 'memoryLimit was 64Mi, is 128Mi' };
    expect(runChecks([{ at: 10 }, { at: 70, revalidation: changed }]).message).toBe(
      'Not recovered yet: Deployment cart: memoryLimit was 64Mi, is 128Mi.',
    );
  });
});

describe('recovery requires a healthy revalidation result', () => {
  test.each<RevalidationInput>([
    { is: 'gone', state: 'absent', message: 'x is missing' },
    { is: 'gone', state: 'idle', message: 'x is scaled to zero' },
    { is: 'changed', message: 'x is not ready', signal: 'gone' },
  ])('%j', (revalidation) => {
    const verification = runChecks([
      { at: 10, revalidation },
      { at: 70, revalidation },
    ]);
    expect(verification).toMatchObject({
      verdict: 'verifying',
      message: expect.stringMatching(/^Not recovered yet: Deployment cart: x is /),
    });
  });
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
  const scaledUpBaseline = buildBaseline({
    replicas: 4,
    ready: 3,
    pods: ['a', 'b', 'c', 'd'].map((item) => pod(`cart-old-${item}`)),
  });
  test.each<[string, KubeObject[], string]>([
    ['passes if the autoscaler scaled down', [autoscaler(2)], 'recovered'],
    ['fails if the autoscaler needs more replicas', [autoscaler(4)], 'verifying'],
    ['fails if the autoscaler is inactive', [autoscaler(2, { active: 'False' })], 'verifying'],
    ['fails if the autoscaler targets another workload', [autoscaler(2, { name: 'web' })], 'verifying'],
    ['fails after a manual scale-down', [], 'verifying'],
  ])('%s', (_, extra, verdict) => {
    const now = shop({ extra });
    expect(
      runChecks(
        [10, 70].map((second) => ({ at: second, shop: now })),
        { baseline: scaledUpBaseline },
      ).verdict,
    ).toBe(verdict);
  });
  test('still detects lost endpoints', () => {
    const now = shop({ extra: [autoscaler(2)] });
    const baseline = { ...scaledUpBaseline, readyEndpoints: 8 };
    expect(runChecks([{ at: 10, shop: now }], { baseline }).message).toBe(
      'Not recovered yet: Deployment cart: 2 endpoints are ready, down from 4.',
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
  test.each(cases)('%s', (_, extra, webReady, message) => {
    const now = shop({ extra, webReady });
    const verification = runChecks([10, 70].map((second) => ({ at: second, shop: now })));
    expect(verification.verdict).toBe(message === undefined ? 'recovered' : 'verifying');
    if (message !== undefined) expect(verification.message).toMatch(message);
  });

  test.each<[string, KubeObject, string]>([
    ['StatefulSet', web('StatefulSet', 1), 'recovered'],
    ['StatefulSet', web('StatefulSet', 2), 'verifying'],
    // DaemonSets are not collected in this fixture, so the baseline count applies.
    ['DaemonSet', web('DaemonSet', undefined, { desiredNumberScheduled: 1 }), 'verifying'],
  ])('is a %s', (kind, object, verdict) => {
    const custom = (ready: boolean) =>
      [1, 2].map((item) =>
        pod(`own-${item}`, {
          owner: { apiVersion: 'apps/v1', kind, name: 'web', uid: 'u-web', controller: true },
          labels: { app: 'web' },
          ready: ready || item === 1,
        }),
      );
    const baseline = baselineWith(custom(true));
    expect(baseline.neighbors).toMatchObject({ [`${kind}/web`]: 2 });
    const now = shop({ extra: [...custom(false), object] });
    expect(
      runChecks(
        [10, 70].map((second) => ({ at: second, shop: now })),
        { baseline },
      ).verdict,
    ).toBe(verdict);
  });

  test.each([
    ['a long-running bare pod', 'Always', undefined, 'verifying'],
    ['a run-to-completion bare pod', 'Never', undefined, 'recovered'],
    ['a workflow pod', 'OnFailure', 'Workflow', 'recovered'],
  ])('was %s that has terminated', (_, restartPolicy, kind, verdict) => {
    const created = pod('import-42', { labels: { app: 'import' } });
    const extra: KubeObject = { ...created, spec: { ...(created.spec as object), restartPolicy } };
    extra.metadata.ownerReferences =
      kind === undefined ? [] : [{ kind, name: 'import', uid: 'u-import', controller: true }];
    expect(runChecks(healthyAt(10, 70), { baseline: baselineWith([extra]) }).verdict).toBe(verdict);
  });

  test.each([
    ['after execution', 5, 'recovered'],
    ['before execution', -5, 'verifying'],
  ])('was deployed %s', (_, created, verdict) => {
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
    expect(runChecks([10, 70].map((second) => ({ at: second, shop: now }))).verdict).toBe(verdict);
  });

  test('is left to a human at the deadline', () => {
    const degraded = shop({ webReady: 0 });
    const until = [10, 100, 300, 599].map((second) => ({ at: second, shop: degraded }));
    expect(runChecks(until).verdict).toBe('verifying');
    expect(runChecks([...until, { at: 600, shop: degraded }])).toMatchObject({
      verdict: 'timed_out',
      message: 'Recovery was not confirmed in time: Deployment/web is degraded: 0 ready pods, down from 2.',
    });
  });
  test('is not reported while the target is unhealthy', () => {
    const both = runChecks([{ at: 600, shop: shop({ webReady: 0, ready: 0 }) }]);
    expect(both.message).toBe(
      'Recovery was not confirmed in time: Deployment cart: Service cart has 0 ready endpoints, expected 2.',
    );
  });
  test('is summarized if several are degraded', () => {
    const solo = (ready: boolean) =>
      ['a', 'b'].map((name) =>
        pod(name, { owner: { apiVersion: 'v1', kind: 'Node', name, controller: true }, labels: { app: 'x' }, ready }),
      );
    const baseline = baselineWith(solo(true));
    const now = shop({ extra: solo(false), webReady: 0 });
    expect(runChecks([{ at: 10, shop: now }], { baseline }).message).toMatch(/; 2 more degraded\.$/);
  });
});

describe('stability window and check interval', () => {
  const buildVerification = (gap: number) => ({ longestGapSeconds: gap });
  test.each<[string, Partial<RecoverySettings>, number, number, number]>([
    ['no gap', {}, 0, 60, 5],
    ['a short failure interval', {}, 29.9, 60, 5],
    ['a long failure interval', {}, 31, 62, 5],
    ['just below the cap', {}, 1799.5, 3599, 18],
    ['at the cap', {}, 1800, 3600, 18],
    ['above the cap', {}, 1801, 3600, 18],
    ['60 days', { gapFactor: 100 }, 5184000, 3600, 18],
    ['the maximum configured window', { stabilityWindowSeconds: 21600 }, 5184000, 21600, 108],
    ['a long configured interval', { checkIntervalSeconds: 300 }, 1800, 3600, 300],
    ['a fractional interval rounds up', { stabilityWindowSeconds: 1000.5, checkIntervalSeconds: 1 }, 0, 1000.5, 6],
    ['the minimum settings', { stabilityWindowSeconds: 1, checkIntervalSeconds: 1, gapFactor: 1 }, 0, 1, 1],
  ])('%s', (_, changed, gap, window, interval) => {
    const custom = { ...settings, ...changed };
    expect(getStabilityWindow(custom, gap)).toBe(window);
    expect(getMinInterval(custom, buildVerification(gap), ranAt)).toBe(interval);
  });

  test('the interval stays at five minutes when the clock steps forward by a year', () => {
    const verification = { ...buildVerification(0), firstCheckAt: ranAt };
    expect(getMinInterval(settings, verification, addSeconds(ranAt, 365 * 86_400))).toBe(300);
  });

  test('the interval is an integer, at least the configured value, and allows at most 200 checks', () => {
    fc.assert(
      fc.property(
        fc.record({
          stabilityWindowSeconds: fc.double({ min: 1, max: 21600, noNaN: true }),
          gapFactor: fc.double({ min: 1, max: 100, noNaN: true }),
          checkIntervalSeconds: fc.integer({ min: 1, max: 3600 }),
          deadlineSeconds: fc.double({ min: 1, max: 86400, noNaN: true }),
        }),
        fc.double({ min: 0, max: 1e12, noNaN: true }),
        (custom, gap) => {
          const window = getStabilityWindow(RecoverySettings.parse(custom), gap);
          const interval = getMinInterval(custom, buildVerification(gap), ranAt);
          expect(window).toBeGreaterThanOrEqual(custom.stabilityWindowSeconds);
          expect(window).toBeLessThanOrEqual(Math.max(custom.stabilityWindowSeconds, 3600));
          expect(Number.isInteger(interval)).toBe(true);
          expect(interval).toBeGreaterThanOrEqual(custom.checkIntervalSeconds);
          expect(window / interval).toBeLessThanOrEqual(200);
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
  test.each(['Deployment', 'ReplicaSet', 'Pod', 'Service', 'EndpointSlice'])('%s could not be listed', (kind) => {
    const unreadable = shop({ forbiddenKinds: [kind] });
    const verification = runChecks([{ at: 10 }, { at: 40, shop: unreadable }]);
    expect(verification).toMatchObject({
      verdict: 'verifying',
      message: expect.stringMatching(/^Could not verify recovery: .*forbidden/),
    });
    expect(verification.stableSince).toBeUndefined();
    expect(runChecks([...healthyAt(10), { at: 40, shop: unreadable }, ...healthyAt(70)]).verdict).toBe('verifying');
    expect(
      runChecks([
        { at: 10, shop: unreadable },
        { at: 600, shop: unreadable },
      ]).verdict,
    ).toBe('timed_out');
  });
  test('revalidation is inconclusive', () => {
    const verification = runChecks([
      { at: 10 },
      { at: 70, revalidation: { is: 'unknown', message: 'logs: forbidden' } },
    ]);
    expect(verification).toMatchObject({
      verdict: 'verifying',
      message: 'Could not verify recovery: cannot determine whether the problem has resolved: logs: forbidden.',
    });
  });
  test('a pod cannot be parsed', () => {
    const extra = [
      { apiVersion: 'v1', kind: 'Pod', metadata: { name: 'odd', namespace: 'shop' }, spec: { containers: 'none' } },
    ];
    expect(runChecks([{ at: 10, shop: shop({ extra }) }]).message).toContain('pod odd');
  });
});

describe('false recoveries seen on real clusters', () => {
  test('a crash-looping pod is briefly Ready at each check', () => {
    const flapping = Array.from({ length: 30 }, (_, index) => ({
      at: 10 + index * 15,
      shop: shop({ pods: [pod('cart-new-a', { restarts: index }), pod('cart-new-b')] }),
    }));
    expect(runChecks(flapping)).toMatchObject({ verdict: 'verifying', stableSince: at(10 + 29 * 15) });
  });
  test('a pod was unready between checks', () => {
    const readyAgain = shop({ pods: [pod('cart-new-a', { readySince: 45 }), pod('cart-new-b')] });
    expect(runChecks([...healthyAt(10), { at: 70, shop: readyAgain }])).toMatchObject({
      verdict: 'verifying',
      stableSince: at(70),
    });
  });
  test('a pod was replaced between checks', () => {
    const other = shop({ pods: [pod('cart-new-a'), pod('cart-new-c')] });
    expect(runChecks([...healthyAt(10), { at: 70, shop: other }])).toMatchObject({
      verdict: 'verifying',
      stableSince: at(70),
    });
  });
  test('a pod was added during the window', () => {
    const more = shop({ replicas: 3, pods: ['a', 'b', 'c'].map((name) => pod(`cart-new-${name}`)) });
    expect(runChecks([...healthyAt(10), { at: 70, shop: more }])).toMatchObject({
      verdict: 'verifying',
      stableSince: at(70),
    });
  });
  test('only the first pod is Ready', () => {
    const first = shop({
      pods: [pod('cart-new-a'), pod('cart-new-b', { ready: false })],
      status: { ...shop().status, availableReplicas: 2 },
    });
    expect(
      runChecks([
        { at: 10, shop: first },
        { at: 100, shop: first },
      ]).verdict,
    ).toBe('verifying');
  });
  test('StatefulSet revisions match while the broken pod is still running', () => {
    const rolledBack = shop({ kind: 'StatefulSet', pods: [statefulSetPod(0, 'r2'), statefulSetPod(1, 'r1')] });
    expect(
      runChecks(
        [
          { at: 10, shop: rolledBack },
          { at: 100, shop: rolledBack },
        ],
        { kind: 'StatefulSet' },
      ),
    ).toMatchObject({
      verdict: 'verifying',
      message: 'Not recovered yet: StatefulSet cart: the new revision has 1 pods, expected 2.',
    });
    expect(runChecks(healthyAt(10, 70), { kind: 'StatefulSet' }).verdict).toBe('recovered');
  });
  test('the workload was admitted but its pods were rejected', () => {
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
    expect(
      runChecks([
        { at: 10, shop: refused },
        { at: 100, shop: refused },
      ]),
    ).toMatchObject({ verdict: 'verifying', message: expect.stringContaining('0 updated') });
  });
});

describe('early failure on recurrence', () => {
  const crashing = (more: Parameters<typeof pod>[1], changed: Partial<Shop> = {}) =>
    shop({ pods: [pod('cart-new-a', { ready: false, ...more }), pod('cart-new-b')], ...changed });
  test.each<[string, Shop, RevalidationInput, Verification['verdict']]>([
    ['fails after two restarts of a new pod', crashing({ restarts: 2 }), stillFailing, 'not_recovered'],
    [
      'fails if the new limit is also exceeded',
      crashing({ restarts: 2 }),
      { is: 'changed', message: 'x' },
      'not_recovered',
    ],
    [
      'fails if an existing pod is killed after execution',
      crashing({ restarts: 5, created: -3600, terminatedAt: 20 }),
      stillFailing,
      'not_recovered',
    ],
    [
      'continues if the problem has cleared but the workload is not ready',
      crashing({ restarts: 2 }),
      { is: 'changed', message: 'x', signal: 'gone' },
      'verifying',
    ],
    [
      'fails after one OOM kill of a new pod',
      crashing({ restarts: 1, terminatedAt: 20 }),
      stillFailing,
      'not_recovered',
    ],
    ['continues after a single restart', crashing({ restarts: 1 }), stillFailing, 'verifying'],
    [
      'ignores restarts before execution',
      crashing({ restarts: 9, created: -3600, terminatedAt: -60 }),
      stillFailing,
      'verifying',
    ],
    [
      'continues if the controller has not observed the template',
      crashing({ restarts: 2 }, { generation: 3 }),
      stillFailing,
      'verifying',
    ],
    ['continues after restarts if the problem has resolved', crashing({ restarts: 2 }), resolved, 'verifying'],
    [
      'continues after restarts if revalidation is inconclusive',
      crashing({ restarts: 2 }),
      { is: 'unknown', message: 'x' },
      'verifying',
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
      'verifying',
    ],
  ])('%s', (_, seen, revalidation, verdict) => {
    expect(runChecks([{ at: 30, shop: seen, revalidation }]).verdict).toBe(verdict);
  });
});

describe('the deadline', () => {
  const bad = shop({ ready: 0 });
  test('is at least two windows long', () => {
    expect(runChecks([{ at: 600, shop: bad }], { gap: 200 }).verdict).toBe('verifying');
    expect(runChecks([{ at: 800, shop: bad }], { gap: 200 }).verdict).toBe('timed_out');
  });
  test('lets a stable period complete', () => {
    expect(runChecks(healthyAt(540, 600)).verdict).toBe('recovered');
    expect(runChecks(healthyAt(599, 620, 659)).verdict).toBe('recovered');
  });
  test.each([200, 900])('follows a rollout that replaces one pod every %d seconds', (minReadySeconds) => {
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
    expect(runChecks(checks).verdict).toBe('recovered');
    const stalled = checks.map((check) => ({ ...check, shop: checks[0]?.shop ?? bad }));
    expect(runChecks(stalled).verdict).toBe('timed_out');
  });
  test.each([{ waiting: 'ImagePullBackOff' }, { exitCode: 1, restarts: 1 }, { exitCode: 0, restarts: 1 }])(
    'counts a new pod that still cannot start as evidence of failure: %j',
    (state) => {
      const stuck = shop({ pods: [pod('a', { ready: false, ...state })] });
      expect(runChecks([{ at: 74, shop: stuck }]).verdict).toBe('verifying');
      expect(runChecks([{ at: 600, shop: stuck }]).verdict).toBe('not_recovered');
    },
  );
  test('reports the last failed check', () => {
    expect(runChecks([{ at: 600, shop: bad }]).message).toBe(
      'Recovery was not confirmed in time: Deployment cart: Service cart has 0 ready endpoints, expected 2.',
    );
  });
});

test('any sequence of checks ends by the deadline and recovers only after a full healthy window', () => {
  const kinds = { good: shop(), bad: shop({ webReady: 0 }), unreadable: shop({ forbiddenKinds: ['Pod'] }) };
  const step = fc.record({
    after: fc.integer({ min: 1, max: 40 }),
    how: fc.constantFrom('good', 'good', 'good', 'bad', 'unreadable'),
  });
  fc.assert(
    fc.property(fc.array(step, { maxLength: 40 }), (steps) => {
      let second = 5;
      const sequence = steps.map(({ after, how }) => {
        second += after;
        return { at: second, how, shop: kinds[how as keyof typeof kinds] };
      });
      const verification = runChecks(sequence);
      const seen = sequence.slice(0, verification.checks);
      const last = seen.at(-1);
      if (verification.verdict === 'recovered' && last !== undefined) {
        const streak = seen.slice(seen.findLastIndex(({ how }) => how !== 'good') + 1);
        expect(last.at - (streak[0]?.at ?? last.at)).toBeGreaterThanOrEqual(settings.stabilityWindowSeconds);
      }
      if (last !== undefined && last.at >= 2 * settings.deadlineSeconds + 60)
        expect(verification.verdict).not.toBe('verifying');
      expect(verification.startedAt).toBe(ranAt);
    }),
    { numRuns: 100 },
  );
});

test('a neighbor that lost a ready pod between two checks restarts the window', () => {
  const owner = { apiVersion: 'apps/v1', kind: 'ReplicaSet', name: 'web-1', uid: 'u-web-1', controller: true };
  const extra = [pod('web-1-9', { owner, labels: { app: 'web' }, created: -600, readySince: 55 })];
  const verify = (webReady: number) => runChecks([{ at: 10 }, { at: 70, shop: shop({ webReady, extra }) }]).verdict;
  // With two other ready pods, the late one is only a scale-up.
  expect([1, 2].map(verify)).toEqual(['verifying', 'recovered']);
});

test.each([
  ['was replaced', {}, false, 'recovered'],
  ['was replaced and has restarted since', { restarts: 1 }, false, 'verifying'],
  ['was replaced and may have lost its readiness since', { created: 15 }, false, 'verifying'],
  ['was replaced after an eviction', {}, true, 'verifying'],
])('the window after the pod of a neighbor %s between two checks', (_, fields, isEvicted, verdict) => {
  const owner = { apiVersion: 'apps/v1', kind: 'ReplicaSet', name: 'web-1', uid: 'u-web-1', controller: true };
  const web = { owner, labels: { app: 'web' } };
  const extra = [
    pod('web-1-9', { ...web, created: 50, readySince: 55, ...fields }),
    ...(isEvicted ? [pod('web-1-8', { ...web, ready: false, phase: 'Failed' })] : []),
  ];
  expect(runChecks([{ at: 10 }, { at: 70, shop: shop({ webReady: 1, extra }) }]).verdict).toBe(verdict);
});
