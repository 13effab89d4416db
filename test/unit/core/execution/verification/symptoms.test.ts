import { describe, expect, test } from 'vitest';
import { MendgateError } from '../../../../../src/contracts/common/errors.ts';
import { toMillis } from '../../../../../src/contracts/common/time.ts';
import type { KubeObject } from '../../../../../src/contracts/kubernetes/core.ts';
import type { ProbeResult } from '../../../../../src/contracts/probes/report.ts';
import { createClusterState } from '../../../../../src/core/evidence/state/cluster-state.ts';
import { toProbeState } from '../../../../../src/core/execution/verification/readers/probes.ts';
import { buildPlan, createEmptyAnalysis } from '../../../../../src/core/planning/build-plan.ts';
import { guardrails } from '../../../../support/builders/actions.ts';
import { countSeconds, createRequestCounter } from '../../../../support/builders/request-counter.ts';
import { buildTarget, pod, ranAt, record, runToVerdict, type Shop, shop } from './fixtures.ts';

function planAction(id: string) {
  const built = buildPlan({
    analysis: createEmptyAnalysis(buildTarget(), { id: 'any', title: 'Any' }),
    action: { id, params: {}, source: 'human', risk: 'low' },
    cluster: createClusterState(record(shop(), 0)),
    guardrails,
    chosenBy: 'submitter',
  });
  return 'refused' in built ? expect.unreachable(built.refused) : { ...built.plan, preconditions: [] };
}

describe("the alert's Service, which does not select the plan's target", () => {
  const alert = { resource: { kind: 'Service', namespace: 'shop', name: 'web' } };
  const withEndpoint = (ready: boolean): Partial<Shop> => ({
    ready: 2,
    extra: [
      {
        apiVersion: 'discovery.k8s.io/v1',
        kind: 'EndpointSlice',
        metadata: { name: 'web-x', namespace: 'shop', labels: { 'kubernetes.io/service-name': 'web' } },
        endpoints: [{ conditions: { ready }, targetRef: { kind: 'Pod', name: 'web-1-0' } }],
      },
    ],
  });

  test.each<[string, boolean, Partial<Shop>, object]>([
    ['gets its first endpoint', false, withEndpoint(true), { verdict: 'looks_healthy' }],
    [
      'still has no endpoint',
      false,
      withEndpoint(false),
      { verdict: 'still_failing', message: expect.stringContaining('no ready') },
    ],
    ['cannot be read', false, { forbiddenKinds: ['EndpointSlice'] }, { verdict: 'unverified', reason: 'unreadable' }],
    ['always had an endpoint', true, withEndpoint(true), { verdict: 'looks_healthy' }],
  ])('%s', async (_, wasReady, after, expected) => {
    expect(await runToVerdict(() => after, { alert, before: withEndpoint(wasReady) })).toMatchObject(expected);
  });
});

test('the restart of pods that never ended a run has its verdict after one window', async () => {
  const before = { pods: ['a', 'b'].map((name) => pod(name, { created: -600, startedAt: -600 })) };
  const result = await runToVerdict(() => ({}), { plan: planAction('workload.restart'), before });
  expect(result).toMatchObject({ verdict: 'looks_healthy', seconds: 70 });
});

test.each([
  ['succeed', { rate: 1, share: 0 }, 'unrelated'],
  ['fail', { rate: 1, share: 0.5 }, 'fixed'],
  ['are too few to tell', { rate: 0.1, share: 0 }, 'fixed'],
])('a failure has ended before the fix only if the latest requests show that: they %s', async (_, latest, recovery) => {
  const phases = [
    { from: -Infinity, to: -600, rate: 1, share: 0 },
    { from: -600, to: -75, rate: 1, share: 0.5 },
    { from: -75, to: 0, ...latest },
    { from: 0, to: Infinity, rate: 1, share: 0 },
  ];
  const countRequests = createRequestCounter((start, end) =>
    countSeconds(start, end, (second) => {
      const { rate = 0, share = 0 } = phases.find(({ to }) => second - toMillis(ranAt) / 1000 < to) ?? {};
      return [rate, share];
    }),
  );
  const state = { ready: 2, source: { countRequests } };
  expect(await runToVerdict(() => state, { before: state })).toMatchObject({ update: { recovery } });
});

test('a volume whose usage could not be read before the fix is looked at again', async () => {
  const down: Shop['source'] = { read: () => Promise.reject(new MendgateError('Unavailable', 'timeout', 'Retry.')) };
  const full: Shop['source'] = {
    async read(signal, { at }) {
      const values = [[toMillis(at) / 1000, 99]];
      const series = [{ name: 'volume_used_percent', labels: { namespace: 'shop', claim: 'data' }, values }];
      return signal === 'metrics' ? (series as never) : undefined;
    },
  };
  const mount = (item: KubeObject) => ({
    ...item,
    spec: { containers: [{ name: 'app' }], volumes: [{ name: 'data', persistentVolumeClaim: { claimName: 'data' } }] },
  });
  const pods = shop().pods.map(mount);
  const fix = { plan: planAction('workload.restart'), before: { pods, source: down } };
  expect(await runToVerdict(() => ({ pods, source: full }), fix)).toMatchObject({
    verdict: 'still_failing',
    message: expect.stringContaining('shop/data'),
  });
});

test('probes that fail are measured by their share, so that a partial fix shows', () => {
  const results = [{ cause: 'probe.http-status' }, {}, {}, {}] as ProbeResult[];
  expect(toProbeState(results, true)).toMatchObject({ is: 'waiting', unhealthyShare: 0.25 });
});
