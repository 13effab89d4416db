import { describe, expect, test, vi } from 'vitest';
import {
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

test('rejects a response above the size limit', async () => {
  await startFakeCloudWatch(defaultHandler);
  const budget = { ...signalsQuery.budget, bytes: 10 };
  await expect(createCloudWatchClient().read('metrics', { ...signalsQuery, budget })).rejects.toMatchObject({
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
    expect(await client.locateRequestMetrics(signalsQuery)).toEqual(['shop']);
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

  test('says nothing about the success of a service that reports no faults at all', async () => {
    await serve(['eks:prod/shop|cart'], { 'Latency SampleCount': 600 });
    expect(await client.read('metrics', signalsQuery)).toEqual([]);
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
