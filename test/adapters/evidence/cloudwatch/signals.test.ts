import { describe, expect, test } from 'vitest';
import { createCloudWatchSignals } from '../../../../src/adapters/evidence/cloudwatch/signals.ts';
import { signalsQuery } from '../../../port-contracts/signals-contract.ts';
import { buildTrailEvent, credentials, defaultHandler, startFakeCloudWatch } from './fake-cloudwatch.ts';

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

describe('a day with more EKS events than fit in a page', () => {
  const repeat = (count: number, name: string, record = {}) =>
    Array.from({ length: count }, () => buildTrailEvent(name, record));
  const reads = repeat(500, 'DescribeNodegroup', { readOnly: true });
  const otherCluster = { requestParameters: { name: 'test' } };

  /** Reads from a history, newest first, that is filtered and paged like CloudTrail's. */
  async function readChanges(history: typeof reads, calls = 60) {
    const { endpoint, requests } = await startFakeCloudWatch((_, { LookupAttributes }) => {
      const [{ AttributeKey, AttributeValue }] = LookupAttributes as [Record<string, string>];
      const found = history.filter(({ EventName }) => AttributeKey === 'EventSource' || EventName === AttributeValue);
      return { body: { Events: found.slice(0, 50), ...(found.length > 50 && { NextToken: 'more' }) } };
    });
    const waits: number[] = [];
    const errors: string[] = [];
    const source = createCloudWatchSignals({ ...options, endpoint, wait: async (delay) => void waits.push(delay) });
    const changes = await source.read('changes', {
      ...signalsQuery,
      budget: { ...signalsQuery.budget, calls },
      onIncomplete: (reason) => void errors.push(reason instanceof Error ? reason.message : reason),
    });
    return { names: changes?.map(({ message }) => message), errors, waits, requests };
  }

  test('finds the writes behind the reads of an autoscaler, at two lookups per second', async () => {
    const { names, errors, waits, requests } = await readChanges([
      buildTrailEvent('UpdateAddon'),
      ...reads,
      buildTrailEvent('UpdateClusterVersion', { readOnly: undefined }),
      buildTrailEvent('UpdateNodegroupConfig', otherCluster),
      buildTrailEvent('UpdateClusterConfig', { eventSource: 'other.amazonaws.com' }),
    ]);
    expect({ names, errors }).toEqual({ names: ['UpdateAddon', 'UpdateClusterVersion'], errors: [] });
    expect(waits).toEqual(requests.slice(1).map(() => 500));
  });

  test('reports truncation instead of "no changes"', async () => {
    const busy = repeat(51, 'UpdateNodegroupConfig', otherCluster);
    const truncated = 'only the latest CloudTrail events were read for UpdateNodegroupConfig';
    await expect(readChanges(busy)).rejects.toMatchObject({ code: 'TooLarge', message: truncated });
    const upgrade = buildTrailEvent('UpdateClusterVersion');
    expect(await readChanges([...busy, upgrade])).toMatchObject({ names: [upgrade.EventName], errors: [truncated] });
    expect((await readChanges([...reads, upgrade], 3)).errors).toEqual([expect.stringContaining('limit reached')]);
  });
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
