// @module-tag slow
import { describe, expect, test } from 'vitest';
import type { ScenarioName } from '../../../../src/adapters/demo/index.ts';
import type { PatchOp } from '../../../../src/contracts/common/json.ts';
import { Deployment, Pod } from '../../../../src/contracts/kubernetes/core.ts';
import type { Verification } from '../../../../src/contracts/remediation/verification.ts';
import { diagnose } from '../../../../src/core/diagnosis/diagnose.ts';
import { buildFindingPlan, measureFix } from '../../../support/builders/measured-fix.ts';
import { applyOptions, cart, collectState, limitPath, setUpDemo } from '../../../support/demo-cluster.ts';

type DemoFixture = ReturnType<typeof setUpDemo>;

/** Diagnoses, applies the patch and verifies every five seconds until there is a verdict. */
async function remediate(fixture: DemoFixture, name: string, ops: PatchOp[]): Promise<Verification> {
  const { reader, executor, clock } = fixture;
  const record = await collectState(reader, clock);
  const analysis = diagnose(record, { namespace: 'shop' }).findings.find(
    ({ object }) => object.name === name,
  )?.analysis;
  if (analysis === undefined) throw new Error(`${name} is healthy`);
  const { started, check } = await measureFix(buildFindingPlan(analysis), { at: clock.now(), cluster: reader });
  await executor.patch({ kind: 'Deployment', namespace: 'shop', name }, ops, applyOptions);
  let verification = started;
  while (verification.verdict === 'pending' && verification.checks < 400) {
    clock.advance(5_000);
    verification = await check({ at: clock.now(), cluster: reader });
  }
  return verification;
}

const app = '/spec/template/spec/containers/0';
const limit = (from: string, to: string): PatchOp[] => [
  { op: 'test', path: limitPath, value: from },
  { op: 'replace', path: limitPath, value: to },
];
const fixes: [ScenarioName, string, PatchOp[]][] = [
  ['demo-memory', 'cart', limit('64Mi', '128Mi')],
  ['demo-image', 'checkout', [{ op: 'replace', path: `${app}/image`, value: 'registry.example/shop/checkout:1.4.2' }]],
  [
    'demo-variable',
    'checkout',
    [{ op: 'add', path: `${app}/env`, value: [{ name: 'DATABASE_URL', value: 'postgres://orders-db/orders' }] }],
  ],
  ['demo-probe', 'web', [{ op: 'replace', path: `${app}/readinessProbe/httpGet/port`, value: 'http' }]],
  ['demo-command', 'search', [{ op: 'remove', path: `${app}/command` }]],
  ['demo-revision', 'cart', [{ op: 'replace', path: `${app}/image`, value: 'registry.example/shop/cart:1.4.2' }]],
];

describe('a correct fix', () => {
  test.each(fixes)('ends the outage %s', async (scenario, name, ops) => {
    const verification = await remediate(setUpDemo(scenario), name, ops);
    // In the other outages, the old pods go on serving.
    expect(verification).toMatchObject({ verdict: scenario === 'demo-memory' ? 'recovered' : 'looks_healthy' });
    // Recovery takes the rollout plus one quiet period, well before the deadline.
    expect(verification.elapsedSeconds).toBeLessThan(120);
  });
});

describe('an incorrect fix', () => {
  test.each(['256Mi', '1Gi', '8Gi'])('a leak recurs with a limit of %s', async (to) => {
    const verification = await remediate(setUpDemo('demo-leak'), 'search', limit('128Mi', to));
    expect(verification).toMatchObject({ verdict: 'still_failing' });
    expect(verification.message).toContain('the problem recurred on the new revision');
  });
  test('an insufficient memory increase does not recover', async () => {
    const verification = await remediate(setUpDemo('demo-memory'), 'cart', limit('64Mi', '80Mi'));
    expect(verification).toMatchObject({ verdict: 'still_failing' });
  });
  test('another missing image does not recover', async () => {
    const verification = await remediate(setUpDemo('demo-image'), 'checkout', [
      { op: 'replace', path: `${app}/image`, value: 'x:1' },
    ]);
    expect(verification).toMatchObject({ verdict: 'still_failing' });
  });
});

test('a rollback reuses the old ReplicaSet', async () => {
  const { reader, executor, clock } = setUpDemo('demo-leak');
  const ref = { ...cart, name: 'search' };
  const before = Deployment.parse(await reader.get(ref));
  await executor.patch(ref, limit('128Mi', '256Mi'), applyOptions);
  clock.advance(30_000);
  await executor.patch(ref, limit('256Mi', '128Mi'), applyOptions);
  clock.advance(30_000);
  const after = Deployment.parse(await reader.get(ref));
  expect(after.spec).toEqual(before.spec);
  expect(after.metadata.annotations).toEqual({ 'deployment.kubernetes.io/revision': '3' });
  const sets = (await reader.list('ReplicaSet', 'shop')).filter(({ metadata }) => metadata.labels?.app === 'search');
  expect(
    sets
      .map(({ metadata, spec }) => [
        metadata.annotations?.['deployment.kubernetes.io/revision'],
        (spec as { replicas: number }).replicas,
      ])
      .sort(),
  ).toEqual([
    ['2', 0],
    ['3', 2],
  ]);
  expect(sets.find(({ spec }) => (spec as { replicas: number }).replicas === 2)?.metadata.annotations).toMatchObject({
    'deployment.kubernetes.io/revision-history': '1',
  });
});

test('a rolling update starts after the controller delay and replaces pods one at a time', async () => {
  const { reader, executor, clock } = setUpDemo('demo-healthy');
  const getCounts = async () => {
    const { metadata, status } = Deployment.parse(await reader.get(cart));
    const pods = (await reader.list('Pod', 'shop')).filter((pod) => pod.metadata.labels?.app === 'cart');
    return [
      metadata.generation === status?.observedGeneration,
      status?.replicas,
      status?.updatedReplicas ?? 0,
      status?.availableReplicas ?? 0,
      pods.length,
    ];
  };
  expect(await getCounts()).toEqual([true, 2, 2, 2, 2]);
  await executor.patch(cart, limit('256Mi', '512Mi'), applyOptions);
  expect(await getCounts()).toEqual([false, 2, 2, 2, 2]);
  clock.advance(100);
  expect(await getCounts()).toEqual([true, 3, 1, 2, 3]);
  // The first new pod is ready after two seconds. Then an old pod terminates and the second new pod is created.
  clock.advance(2_000);
  expect(await getCounts()).toEqual([true, 3, 2, 2, 4]);
  clock.advance(1_000);
  expect(await getCounts()).toEqual([true, 3, 2, 2, 3]);
  clock.advance(1_000);
  expect(await getCounts()).toEqual([true, 2, 2, 2, 3]);
  clock.advance(1_000);
  expect(await getCounts()).toEqual([true, 2, 2, 2, 2]);
});

const progress = async ({ reader }: DemoFixture) =>
  Deployment.parse(await reader.get(cart)).status?.conditions?.find(({ type }) => type === 'Progressing');

test('a stuck rollout exceeds its deadline and completes once it is fixed', async () => {
  const fixture = setUpDemo('demo-healthy');
  const { executor, clock } = fixture;
  expect(await progress(fixture)).toMatchObject({ status: 'True', reason: 'NewReplicaSetAvailable' });
  await executor.patch(cart, [{ op: 'replace', path: `${app}/image`, value: 'x:1' }], applyOptions);
  clock.advance(100);
  expect(await progress(fixture)).toMatchObject({ status: 'True', reason: 'NewReplicaSetCreated' });
  clock.advance(599_999);
  expect(await progress(fixture)).toMatchObject({ status: 'True' });
  clock.advance(1);
  expect(await progress(fixture)).toMatchObject({ status: 'False', reason: 'ProgressDeadlineExceeded' });
  await executor.patch(
    cart,
    [{ op: 'replace', path: `${app}/image`, value: 'registry.example/shop/cart:1.4.2' }],
    applyOptions,
  );
  clock.advance(100);
  expect(await progress(fixture)).toMatchObject({ status: 'True', reason: 'NewReplicaSetAvailable' });
});

test('the Recreate strategy removes all old pods before creating new ones', async () => {
  const { reader, executor, clock } = setUpDemo('demo-healthy');
  await executor.patch(
    cart,
    [{ op: 'replace', path: '/spec/strategy', value: { type: 'Recreate' } }, ...limit('256Mi', '512Mi')],
    applyOptions,
  );
  const listCartPods = async () =>
    (await reader.list('Pod', 'shop'))
      .map((pod) => Pod.parse(pod))
      .filter(({ metadata }) => metadata.labels?.app === 'cart');
  clock.advance(100);
  expect((await listCartPods()).map(({ metadata }) => typeof metadata.deletionTimestamp)).toEqual(['string', 'string']);
  clock.advance(1_000);
  const fresh = await listCartPods();
  expect(fresh.map(({ spec }) => spec.containers[0]?.resources?.limits?.memory)).toEqual(['512Mi', '512Mi']);
});

test('a paused Deployment scales but does not roll out', async () => {
  const { reader, executor, clock } = setUpDemo('demo-healthy');
  await executor.patch(
    cart,
    [
      { op: 'add', path: '/spec/paused', value: true },
      { op: 'replace', path: '/spec/replicas', value: 3 },
      ...limit('256Mi', '512Mi'),
    ],
    applyOptions,
  );
  clock.advance(10_000);
  const sets = (await reader.list('ReplicaSet', 'shop')).filter(({ metadata }) => metadata.labels?.app === 'cart');
  expect(sets).toMatchObject([{ spec: { replicas: 3 } }]);
  await executor.patch(cart, [{ op: 'remove', path: '/spec/paused' }], applyOptions);
  clock.advance(20_000);
  expect(Deployment.parse(await reader.get(cart)).status).toMatchObject({
    updatedReplicas: 3,
    availableReplicas: 3,
    replicas: 3,
  });
});

test('prunes ReplicaSets beyond the history limit', async () => {
  const { reader, executor, clock } = setUpDemo('demo-healthy');
  await executor.patch(cart, [{ op: 'replace', path: '/spec/revisionHistoryLimit', value: 2 }], applyOptions);
  for (const value of ['260Mi', '270Mi', '280Mi', '290Mi']) {
    await executor.patch(cart, [{ op: 'replace', path: limitPath, value }], applyOptions);
    clock.advance(20_000);
  }
  const sets = (await reader.list('ReplicaSet', 'shop')).filter(({ metadata }) => metadata.labels?.app === 'cart');
  expect(sets.map(({ metadata }) => metadata.annotations?.['deployment.kubernetes.io/revision']).sort()).toEqual([
    '3',
    '4',
    '5',
  ]);
});

test.each(['livenessProbe', 'startupProbe'] as const)('a %s on the wrong port kills the container', async (probe) => {
  const { reader, executor, clock } = setUpDemo('demo-healthy');
  await executor.patch(
    cart,
    [{ op: 'add', path: `${app}/${probe}`, value: { tcpSocket: { port: 9090 }, periodSeconds: 2 } }],
    applyOptions,
  );
  clock.advance(30_000);
  const pods = (await reader.list('Pod', 'shop')).map((pod) => Pod.parse(pod));
  const bad = pods.find((pod) => pod.spec.containers[0]?.[probe] !== undefined);
  expect(bad?.status?.containerStatuses?.[0]).toMatchObject({
    lastState: { terminated: { exitCode: 137, reason: 'Error' } },
  });
  const label = probe === 'livenessProbe' ? 'Liveness' : 'Startup';
  const events = (await reader.list('Event', 'shop')).filter(
    (event) => (event.involvedObject as { uid: string }).uid === bad?.metadata.uid,
  );
  const restarts = bad?.status?.containerStatuses?.[0]?.restartCount ?? 0;
  expect(restarts).toBeGreaterThan(1);
  const unhealthy = events.find(({ reason }) => reason === 'Unhealthy');
  expect(unhealthy?.message).toMatch(
    new RegExp(`^${label} probe failed: dial tcp 10\\.\\S+:9090: connect: connection refused$`),
  );
  expect(Number(unhealthy?.count)).toBeGreaterThanOrEqual(3 * restarts);
  expect(events.find(({ reason }) => reason === 'Killing')?.message).toBe(
    `Container app failed ${label.toLowerCase()} probe, will be restarted`,
  );
});
