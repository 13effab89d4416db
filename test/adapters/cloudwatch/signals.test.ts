import { expect, test } from 'vitest';
import { createCloudWatchSignals } from '../../../src/adapters/cloudwatch/signals.ts';
import { signalsQuery } from '../../port-contracts/signals-contract.ts';
import { credentials, defaultHandler, startFakeCloudWatch } from './fake-cloudwatch.ts';

const options = { cluster: 'prod', region: 'eu-central-1', credentials: async () => credentials };

test('reads all pages of Container Insights metrics and converts names and units', async () => {
  const { endpoint, requests } = await startFakeCloudWatch(defaultHandler);
  const metrics = await createCloudWatchSignals({ ...options, endpoint }).read('metrics', {
    ...signalsQuery,
    namespace: 'shop',
  });
  const seconds = Date.parse('2026-03-03T09:30:00Z') / 1000;
  expect(metrics?.[0]).toEqual({
    name: 'cpu_cores',
    labels: { namespace: 'shop', workload: 'cart' },
    values: [
      [seconds, 0.12],
      [seconds + 60, 0.25],
    ],
  });
  expect(
    requests.every(({ signed, operation }) => signed && operation === 'GraniteServiceVersion20100801.GetMetricData'),
  ).toBe(true);
  expect(JSON.stringify(requests[0]?.body)).toContain('ClusterName=\\\\\\"prod\\\\\\"'.replaceAll('\\\\\\', '\\'));
});

test('reports EKS changes, excluding reads, failed calls and other clusters', async () => {
  const { endpoint } = await startFakeCloudWatch(defaultHandler);
  expect(await createCloudWatchSignals({ ...options, endpoint }).read('changes', signalsQuery)).toEqual([
    {
      at: '2026-03-03T09:30:00.000Z',
      by: 'ada',
      object: { kind: 'Cluster', name: 'prod' },
      message: 'UpdateClusterVersion',
    },
  ]);
  expect(
    await createCloudWatchSignals({ ...options, cluster: 'test', endpoint }).read('changes', signalsQuery),
  ).toEqual([]);
});

test.each([
  ['access denied', 400, { __type: 'com.amazon#AccessDeniedException', message: 'not authorized' }, 'Forbidden'],
  ['throttling', 400, { __type: 'ThrottlingException', message: 'Rate exceeded' }, 'Unavailable'],
  ['a server error', 503, {}, 'Unavailable'],
])('maps %s', async (_, status, body, code) => {
  const { endpoint } = await startFakeCloudWatch(() => ({ status, body }));
  await expect(createCloudWatchSignals({ ...options, endpoint }).read('metrics', signalsQuery)).rejects.toMatchObject({
    code,
  });
});

test('stops at the request limit', async () => {
  const { endpoint, requests } = await startFakeCloudWatch(() => ({ body: { NextToken: 'endless' } }));
  const budget = { ...signalsQuery.budget, calls: 4 };
  await expect(
    createCloudWatchSignals({ ...options, endpoint }).read('metrics', { ...signalsQuery, budget }),
  ).rejects.toMatchObject({
    code: 'Throttled',
  });
  expect(requests).toHaveLength(4);
});

test.each(['metrics', 'changes'] as const)('rejects a %s response above the size limit', async (signal) => {
  const { endpoint } = await startFakeCloudWatch(defaultHandler);
  const budget = { ...signalsQuery.budget, bytes: 10 };
  await expect(
    createCloudWatchSignals({ ...options, endpoint }).read(signal, { ...signalsQuery, budget }),
  ).rejects.toMatchObject({
    code: 'TooLarge',
  });
});
