import { describe, expect, test, vi } from 'vitest';
import { createCloudWatchReader } from '../../../../../src/adapters/evidence/cloudwatch/reader.ts';
import {
  access,
  buildTrailEvent,
  createCloudWatchClient,
  defaultHandler,
  startFakeCloudWatch,
} from '../../../../support/fakes/fake-cloudwatch.ts';
import { signalsQuery } from '../../../../support/port-contracts/signals-contract.ts';

test('reads all pages of Container Insights metrics and converts names and units', async () => {
  const { requests } = await startFakeCloudWatch(defaultHandler);
  const metrics = await createCloudWatchClient().read('metrics', {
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
  await startFakeCloudWatch(defaultHandler);
  expect(await createCloudWatchClient().read('changes', signalsQuery)).toEqual([
    {
      at: '2026-03-03T09:30:00.000Z',
      by: 'ada',
      object: { kind: 'Cluster', name: 'prod' },
      message: 'UpdateClusterVersion',
    },
  ]);
  expect(await createCloudWatchClient({ cluster: 'test' }).read('changes', signalsQuery)).toEqual([]);
});

describe('a day with more EKS events than fit in a page', () => {
  const repeat = (count: number, name: string, record = {}) =>
    Array.from({ length: count }, () => buildTrailEvent(name, record));
  const reads = repeat(500, 'DescribeNodegroup', { readOnly: true });
  const otherCluster = { requestParameters: { name: 'test' } };

  /** Reads from a history, newest first, that is filtered and paged like CloudTrail's. */
  async function readChanges(history: typeof reads, calls = 60) {
    const { requests } = await startFakeCloudWatch((_, { LookupAttributes }) => {
      const [{ AttributeKey, AttributeValue }] = LookupAttributes as [Record<string, string>];
      const found = history.filter(({ EventName }) => AttributeKey === 'EventSource' || EventName === AttributeValue);
      return { body: { Events: found.slice(0, 50), ...(found.length > 50 && { NextToken: 'more' }) } };
    });
    const waits: number[] = [];
    const errors: string[] = [];
    const source = createCloudWatchReader({ type: 'cloudwatch' }, { ...access, fetch }, async (delay) =>
      waits.push(delay),
    );
    const changes = await source.read('changes', {
      ...signalsQuery,
      budget: { ...signalsQuery.budget, calls, seconds: 60 },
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
  await startFakeCloudWatch(() => ({ status, body }));
  await expect(createCloudWatchClient().read('metrics', signalsQuery)).rejects.toMatchObject({
    code,
  });
});

test('stops at the request limit', async () => {
  const { requests } = await startFakeCloudWatch(() => ({ body: { NextToken: 'endless' } }));
  const budget = { ...signalsQuery.budget, calls: 4 };
  await expect(createCloudWatchClient().read('metrics', { ...signalsQuery, budget })).rejects.toMatchObject({
    code: 'Throttled',
  });
  expect(requests).toHaveLength(4);
});

test.each(['metrics', 'changes'] as const)('rejects a %s response above the size limit', async (signal) => {
  await startFakeCloudWatch(defaultHandler);
  const budget = { ...signalsQuery.budget, bytes: 10 };
  await expect(createCloudWatchClient().read(signal, { ...signalsQuery, budget })).rejects.toMatchObject({
    code: 'TooLarge',
  });
});

describe('Application Signals', () => {
  const at = Date.parse('2026-03-03T09:55:00Z') / 1000;
  /** Answers each search of Application Signals with one point for each label. */
  function serve(labels: string[], values: Record<string, number>, page: object = {}) {
    return startFakeCloudWatch((_, { MetricDataQueries }) => {
      const MetricDataResults = (MetricDataQueries as { Id: string; Expression: string }[]).flatMap(
        ({ Id, Expression }) => {
          const value =
            values[/\{ApplicationSignals.*MetricName="(\w+)"', '(\w+)'/.exec(Expression)?.slice(1).join(' ') ?? ''];
          return value === undefined ? [] : labels.map((Label) => ({ Id, Label, Timestamps: [at], Values: [value] }));
        },
      );
      return { body: { MetricDataResults, ...(MetricDataResults.length > 0 && page) } };
    });
  }
  const measured = { 'Latency SampleCount': 600, 'Fault Sum': 150, 'Latency p90': 80 };
  const client = createCloudWatchClient({ applicationSignals: true });

  test("gives the request metrics of this cluster's services", async () => {
    await serve(['eks:prod/shop|cart', 'eks:prod-2/shop|cart', 'ec2:default|cart'], measured);
    const labels = { namespace: 'shop', service: 'cart' };
    expect(await client.read('metrics', signalsQuery)).toEqual([
      { name: 'requests_per_second', labels, values: [[at, 10]] },
      { name: 'request_success_percent', labels, values: [[at, 75]] },
      { name: 'request_latency_p90_milliseconds', labels, values: [[at, 80]] },
    ]);
  });

  test('gives calls with their errors and latency', async () => {
    await serve(['eks:prod/shop|web|cart', 'eks:prod/shop|web|UnknownRemoteService'], measured);
    expect(await client.read('calls', signalsQuery)).toEqual([
      { from: 'web', to: 'cart', namespace: 'shop', callsPerSecond: 2, errorPercent: 25, p90Milliseconds: 80 },
    ]);
  });

  test('does not take faults that were left out for success', async () => {
    const Messages = [{ Code: 'MaxMetricsExceeded', Value: 'Maximum number of allowed metrics exceeded' }];
    await serve(['eks:prod/shop|cart'], { 'Latency SampleCount': 600 }, { Messages });
    const onIncomplete = vi.fn();
    expect(await client.read('metrics', { ...signalsQuery, onIncomplete })).toEqual([]);
    expect(onIncomplete).toHaveBeenCalledWith(expect.stringContaining('Maximum number'));
  });

  test('names the environment that has no services, and escapes it in the search', async () => {
    const { requests } = await serve([], measured);
    const onIncomplete = vi.fn();
    await client.read('metrics', { ...signalsQuery, namespace: `a" OR ')`, onIncomplete });
    expect(onIncomplete).toHaveBeenCalledWith(expect.stringContaining('no services in eks:prod/a"'));
    expect(JSON.stringify(requests)).toContain(
      JSON.stringify(String.raw`Environment="eks:prod/a\" OR \'\)"`).slice(1, -1),
    );
  });
});

describe('a metric query', () => {
  const range = { from: '2026-03-03T09:00:00.000Z', to: signalsQuery.at };
  const run = (query: string) => createCloudWatchClient().queryMetrics({ query, range, budget: signalsQuery.budget });
  const point = (at: number, Label = 'orders') => ({ Id: 'query', Label, Timestamps: [at], Values: [at / 60] });

  test('joins the pages of a series, and links to its graph', async () => {
    const { requests } = await startFakeCloudWatch((_, { NextToken }) => ({
      body: NextToken
        ? { MetricDataResults: [point(60)] }
        : { MetricDataResults: [{ ...point(120), StatusCode: 'PartialData' }], NextToken: 'more' },
    }));
    const query = 'SELECT MAX(CPUUtilization) FROM "AWS/RDS"';
    const { series, truncated, link } = await run(query);
    expect(requests[0]?.body.MetricDataQueries).toEqual([{ Id: 'query', Expression: query, Period: 60 }]);
    expect([series.map(({ labels }) => labels), series[0]?.values.flat(), truncated]).toEqual([
      [{ label: 'orders' }],
      [60, 1, 120, 2],
      undefined,
    ]);
    expect(link).toContain(
      "?region=eu-central-1#metricsV2?graph=~(view~'timeSeries~metrics~(~(~(expression~'SELECT*20MAX*28CPUUtilization*29*20FROM*20*22AWS*2fRDS*22~",
    );
  });

  test('can be metric math over several metrics, but not of another account', async () => {
    const { requests } = await startFakeCloudWatch(() => ({ body: { MetricDataResults: [point(60)] } }));
    const MetricStat = { Metric: { Namespace: 'Shop', MetricName: 'Errors' }, Stat: 'Sum' };
    const errors = { Id: 'errors', MetricStat, ReturnData: false };
    await run(JSON.stringify([errors, { Id: 'query', Expression: 'RATE(errors)' }]));
    expect(requests[0]?.body.MetricDataQueries).toMatchObject([errors, { Expression: 'RATE(errors)' }]);
    await expect(run(JSON.stringify([{ ...errors, AccountId: '1' }]))).rejects.toMatchObject({ code: 'InvalidInput' });
  });

  test('states what CloudWatch left out, and fails if that is everything', async () => {
    const MetricDataResults = [point(60), { Id: 'other', StatusCode: 'Forbidden' }];
    await startFakeCloudWatch(() => ({ body: { MetricDataResults } }));
    expect((await run('a')).truncated).toContain('other: Forbidden');
    MetricDataResults.shift();
    await expect(run('a')).rejects.toThrow('other: Forbidden');
  });

  test("passes on CloudWatch's reason for refusing it", async () => {
    await startFakeCloudWatch(() => ({ status: 400, body: { __type: 'ValidationError', message: 'Invalid syntax' } }));
    await expect(run('(')).rejects.toMatchObject({ code: 'InvalidInput', message: expect.stringContaining('syntax') });
  });
});

test('a recovery check searches only the pods of its namespace', async () => {
  const { requests } = await startFakeCloudWatch(defaultHandler);
  await createCloudWatchClient().read('metrics', { ...signalsQuery, namespace: 'shop', omitNodes: true });
  const searches = JSON.stringify(requests.map(({ body }) => body))
    .split('SEARCH(')
    .slice(1);
  // Five searches, for each of two pages.
  expect(searches).toEqual(Array(10).fill(expect.stringMatching(/Namespace=\\+"shop/)));
});
