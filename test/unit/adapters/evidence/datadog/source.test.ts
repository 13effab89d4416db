import lzString from 'lz-string';
import { describe, expect, test } from 'vitest';
import { createEvidenceClient } from '../../../../../src/adapters/evidence/client.ts';
import { DatadogConfig } from '../../../../../src/adapters/evidence/datadog/config.ts';
import type { Alert } from '../../../../../src/contracts/alerts/alert.ts';
import type { EvidenceReader, LogSearch } from '../../../../../src/core/platform/ports/evidence-sources.ts';
import {
  credential,
  type Organization,
  type StoredSeries,
  startFakeDatadog,
} from '../../../../support/fakes/fake-datadog.ts';
import { signalsQuery } from '../../../../support/port-contracts/signals-contract.ts';

const budget = { ...signalsQuery.budget, seconds: 60 };
const range = { from: '2026-03-03T09:00:00.000Z', to: signalsQuery.at };

async function open(organization: Organization, options: object = {}, key = credential) {
  const { url, requests } = await startFakeDatadog(organization);
  const config = DatadogConfig.parse({ type: 'datadog', url, cluster: 'prod', ...options });
  const client = createEvidenceClient('datadog', config, { readCredential: async () => key }) as EvidenceReader;
  const gaps: string[] = [];
  const onIncomplete = (reason: Error | string) => void gaps.push(reason instanceof Error ? reason.message : reason);
  const query = { ...signalsQuery, namespace: 'shop', budget, onIncomplete };
  return {
    client,
    requests,
    gaps,
    query,
    search: (fields: Partial<LogSearch> = {}) => client.searchLogs({ range, limit: 100, budget, ...fields }),
    /** Returns the last value of each series, by its name and label values. */
    async readLatest() {
      const series = (await client.read('metrics', query)) ?? [];
      const entries = series.map(({ name, labels, values }) => [
        [name, ...Object.values(labels)].join(' '),
        values?.at(-1)?.[1],
      ]);
      return Object.fromEntries(entries);
    },
  };
}

const inShop = { kube_cluster_name: 'prod', kube_namespace: 'shop' };
const cart = { ...inShop, kube_deployment: 'cart', env: 'live', service: 'cart-api' };
const running = (tags: Record<string, string>): StoredSeries[] => [
  { metric: 'kubernetes.pods.running', tags, value: 1 },
  { metric: 'kubernetes.cpu.usage.total', tags, value: 250e6 },
];
const traced = (service: string, env = 'live'): StoredSeries[] =>
  Object.entries({ hits_per_second: 20, errors_per_second: 5, latency_p90: 0.3 }).map(([metric, value]) => ({
    metric,
    tags: { env, service },
    value,
  }));

describe('metrics', () => {
  test('reads workloads, claims, nodes and APM in three requests, in the units of the rules', async () => {
    const memory = (container: string, used: number, limit: number): StoredSeries[] => [
      { metric: 'kubernetes.memory.working_set', tags: { ...cart, kube_container_name: container }, value: used },
      { metric: 'kubernetes.memory.limits', tags: { ...cart, kube_container_name: container }, value: limit },
    ];
    const claim = { ...inShop, persistentvolumeclaim: 'data' };
    const { readLatest, requests, gaps } = await open({
      series: [
        ...running(cart),
        ...running({ ...inShop, kube_stateful_set: 'db' }),
        ...running({ ...inShop, kube_namespace: 'other', kube_deployment: 'web' }),
        ...running({ ...cart, kube_cluster_name: 'test', kube_deployment: 'web' }),
        ...memory('app', 200, 1000),
        ...memory('proxy', 90, 100),
        ...traced('cart-api'),
        { metric: 'kubernetes.kubelet.volume.stats.used_bytes', tags: claim, value: 3 },
        { metric: 'kubernetes.kubelet.volume.stats.capacity_bytes', tags: claim, value: 4 },
        { metric: 'system.cpu.idle', tags: { kube_cluster_name: 'prod', kube_node: 'n1' }, value: 30 },
      ],
    });
    expect(await readLatest()).toEqual({
      'cpu_cores shop cart': 0.25,
      'cpu_cores shop db': 0.25,
      'memory_bytes shop cart': 200,
      'memory_percent shop cart': 90,
      'volume_used_percent shop data': 75,
      'cpu_percent n1': 70,
      'requests_per_second shop cart': 20,
      'request_success_percent shop cart': 75,
      'request_latency_p90_milliseconds shop cart': 300,
    });
    expect([requests.length, gaps]).toEqual([3, []]);
  });

  test.each<[string, StoredSeries[], object, string[]]>([
    ['another environment', traced('cart-api', 'staging'), {}, []],
    ['no pods and no configured environment', traced('search'), {}, []],
    ['no pods in the configured environment', traced('search'), { env: 'live' }, ['search']],
    ['two workloads', [...traced('cart-api'), ...running({ ...cart, kube_deployment: 'job' })], {}, ['shop cart-api']],
    ['two namespaces', [...traced('cart-api'), ...running({ ...cart, kube_namespace: 'preview' })], {}, []],
  ])('attributes a service with %s only as far as is certain', async (_, series, options, owners) => {
    const names = Object.keys(await (await open({ series: [...running(cart), ...series] }, options)).readLatest());
    expect(names.filter((name) => name.startsWith('requests_'))).toEqual(
      owners.map((owner) => `requests_per_second ${owner}`),
    );
  });

  test.each<[StoredSeries[], string[]]>([
    [[], []],
    [traced('cart-api'), ['shop']],
  ])('locates request metrics only where APM has a service', async (apm, locations) => {
    const { client, query } = await open({ series: [...running(cart), ...apm] });
    expect(await client.locateRequestMetrics(query)).toEqual(locations);
  });

  test('does not take a refused request to APM for a lack of request metrics', async () => {
    const refusal = { status: 403, body: { errors: ['Forbidden'] } };
    const { client, query } = await open({
      series: [...running(cart), ...traced('cart-api')],
      intercept: ({ input }) => (JSON.stringify(input).includes('apm_metrics') ? refusal : undefined),
    });
    await expect(client.locateRequestMetrics(query)).rejects.toMatchObject({ code: 'Forbidden' });
  });

  test('counts a service without a series of errors as successful', async () => {
    const series = [...running(cart), ...traced('cart-api').filter(({ metric }) => !metric.startsWith('errors'))];
    expect(await (await open({ series })).readLatest()).toMatchObject({ 'request_success_percent shop cart': 100 });
  });

  test('keeps the other metrics and reports a gap if APM answers in part', async () => {
    const { readLatest, gaps } = await open({
      series: [...running(cart), ...traced('cart-api')],
      intercept: ({ input }) =>
        JSON.stringify(input).includes('apm_metrics') ? { body: { errors: 'query timed out' } } : undefined,
    });
    expect(await readLatest()).toEqual({ 'cpu_cores shop cart': 0.25 });
    expect(gaps).toEqual([expect.stringContaining('query timed out')]);
  });

  test('reports a gap for a namespace that the Agent excludes', async () => {
    const { readLatest, gaps } = await open({ series: running({ ...cart, kube_namespace: 'other' }) });
    expect(await readLatest()).toEqual({});
    expect(gaps[0]).toContain('no metrics of workloads for {kube_cluster_name:prod,kube_namespace:shop}');
  });

  test('fails if there are none, or if they are from several clusters', async () => {
    const series = [...running(cart), ...running({ ...cart, kube_cluster_name: 'test' })];
    await expect((await open({ series }, { cluster: 'Prod EU} by {host' })).readLatest()).rejects.toMatchObject({
      message: expect.stringContaining('{kube_cluster_name:prod_eu__by__host}'),
      hint: expect.stringContaining('kube_cluster_name'),
    });
    await expect((await open({ series }, { cluster: undefined })).readLatest()).rejects.toThrow('(prod, test)');
  });
});

describe('a metric query', () => {
  const query = 'max:queue.depth{env:live} by {queue}';

  test('returns each group without its empty intervals, and links to the Metrics Explorer', async () => {
    const last = Date.parse(range.to) / 1000 - 60;
    const value = (seconds: number) => (seconds === last ? 7 : null);
    const { client } = await open({ series: [{ metric: 'queue.depth', tags: { env: 'live', queue: 'a:b' }, value }] });
    const { series, link = '' } = await client.queryMetrics({ query, range, budget });
    expect(series).toEqual([{ labels: { queue: 'a:b' }, values: [[last, 7]] }]);
    expect(lzString.decompressFromEncodedURIComponent(new URL(link).hash.slice(1))).toContain(`"query":"${query}"`);
  });

  test.for([
    ['byte', [{ name: 'byte' }, null]],
    ['byte per second', [{ name: 'byte' }, { name: 'second' }]],
  ] as const)('has the unit %s', async ([expected, unit]) => {
    const body = { status: 'ok', series: [{ tag_set: [], pointlist: [[60_000, 7]], unit }] };
    const { client } = await open({ intercept: () => ({ body }) });
    expect(await client.queryMetrics({ query, range, budget })).toMatchObject({ series: [{ unit: expected }] });
  });

  test('fails if Datadog reports an error with HTTP 200', async () => {
    const { client } = await open({ intercept: () => ({ body: { status: 'error', error: 'Rule expected' } }) });
    await expect(client.queryMetrics({ query, range, budget })).rejects.toThrow('Rule expected');
  });
});

describe('a log search', () => {
  const tags = { ...cart, pod_name: 'cart-7d9c6b5f4-x2x8k', kube_container_name: 'app' };
  const logs = Array.from({ length: 6 }, (_, n) => ({ timestamp: `2026-03-03T09:1${n}:00Z`, message: `${n}`, tags }));

  test('reads all pages, oldest line first, and says if there are more', async () => {
    const other = { timestamp: '2026-03-03T09:30:00Z', message: 'x', tags: { ...inShop, kube_deployment: 'web' } };
    const { search } = await open({ logs: [...logs, other] });
    const all = await search({ namespace: 'shop', workload: 'cart', limit: 6 });
    expect([all.lines.map(({ text }) => text).join(''), all.truncated]).toEqual(['012345', undefined]);
    const line = { at: '2026-03-03T09:15:00.000Z', text: '5', namespace: 'shop', pod: tags.pod_name, container: 'app' };
    expect(await search({ pod: tags.pod_name, limit: 1 })).toMatchObject({
      lines: [line],
      truncated: 'Only the newest 1 logs were read.',
    });
  });

  test('restores the error that Datadog parsed out of a JSON line', async () => {
    const attributes = { level: 'error', error: { message: 'connection refused' } };
    const { search } = await open({ logs: [{ timestamp: range.to, message: 'query failed', tags, attributes }] });
    expect((await search()).lines[0]?.text).toBe('error query failed connection refused');
  });

  test.each([
    ['datadoghq.com', 'https://app.datadoghq.com'],
    ['datadoghq.eu', 'https://app.datadoghq.eu'],
    ['us5.datadoghq.com', 'https://us5.datadoghq.com'],
  ])('quotes values, and links to the same search on %s', async (site, origin) => {
    const { search, requests } = await open({}, { site });
    const { link = '' } = await search({ pod: 'a" OR *', contains: 'say "hi"\\\n) OR (*', query: 'a OR b' });
    const query = String.raw`kube_cluster_name:"prod" pod_name:"a__or__" "say \"hi\"\\ ) OR (*" (a OR b)`;
    expect(requests[0]?.input.filter.query).toBe(query);
    expect([new URL(link).origin, new URL(link).searchParams.get('query')]).toEqual([origin, query]);
  });

  test('keeps the first page if the second is refused', async () => {
    const limited = { status: 429, headers: { 'x-ratelimit-reset': '600' }, body: { errors: ['Too many requests'] } };
    const { search } = await open({ logs, intercept: (_, count) => (count > 1 ? limited : undefined) });
    const { lines, truncated } = await search();
    expect([lines.length, truncated]).toEqual([3, expect.stringMatching(/HTTP 429.*in 600 seconds/)]);
  });

  test.each([[{ status: 'timeout' }], [{ warnings: [{ code: 'unknown_index', detail: 'indexes: foo' }] }]])(
    'does not report an incomplete search as empty: %j',
    async (meta) => {
      const { search } = await open({ intercept: () => ({ body: { data: [], meta } }) });
      await expect(search()).rejects.toThrow('incomplete');
    },
  );

  test('stops endless pages at the request limit', async () => {
    const { search, requests } = await open({
      intercept: () => ({ body: { data: [], meta: { page: { after: 'a' } } } }),
    });
    await expect(search({ budget: { ...budget, calls: 4 } })).rejects.toMatchObject({ code: 'Throttled' });
    expect(requests).toHaveLength(4);
  });
});

test('reads the service map of the configured environment as calls', async () => {
  const calls = { web: ['cart', 'web'], cart: [] };
  const { client, query, requests } = await open({ calls }, { env: 'live' });
  expect(await client.read('calls', query)).toEqual([{ from: 'web', to: 'cart' }]);
  expect(requests[0]?.input.env).toBe('live');
  expect(await (await open({ calls })).client.read('calls', query)).toBeUndefined();
  await expect((await open({}, { env: 'lve' })).client.read('calls', query)).rejects.toThrow('no services in env:lve');
});

test('reads the deployments of the cluster and environment as changes', async () => {
  const timestamp = '2026-03-03T09:30:00.000Z';
  const event = (title: string, tags: Record<string, string>) => ({ timestamp, tags, attributes: { title } });
  const events = [
    event('Deployment cart deployed', { ...inShop, kube_deployment: 'cart' }),
    event('New version', { env: 'live', service: 'web', version: '1.4' }),
    event('In staging', { env: 'staging', service: 'web' }),
    event('In another cluster', { ...cart, kube_cluster_name: 'test' }),
    event('About nothing', {}),
  ];
  const { client, query } = await open({ events }, { env: 'live' });
  expect(await client.read('changes', query)).toEqual([
    {
      at: timestamp,
      object: { kind: 'Deployment', namespace: 'shop', name: 'cart' },
      message: 'Deployment cart deployed',
    },
    { at: timestamp, object: { kind: 'Workload', name: 'web' }, message: 'New version (version 1.4, env live)' },
  ]);
});

describe("an alert's rule", () => {
  const find = async (organization: Organization, labels: Record<string, string>, source = 'datadog') =>
    (await open(organization)).client.findAlertRule({ alert: { source, labels } as Alert, budget });
  const byId = (query: string, options = {}) => find({ monitors: { 7: { query, options } } }, { monitor_id: '7' });
  const ratio = 'sum:errors{*}.as_count() / sum:hits{*}.as_count()';

  test.each([
    ['avg(last_5m):', 'avg:cpu{env:a} by {host}', ' > 80', 300, 'avg', '>', 80],
    ['min(last_1h):', 'min:disk.free{*}', '<=1.5e9', 3600, 'min', '<=', 1.5e9],
    ['sum(last_10m):', 'sum:errors{*}.as_count()', ' >= 5', 600, 'sum', '>=', 5],
    ['sum(last_10m):', ratio, ' > 0.05', 600, 'avg', '>', 0.05],
    ['percentile(last_15m):', 'p99:trace.http.request{service:a}', ' > 2', 900, 'avg', '>', 2],
  ])('is read from the monitor %s%s%s', async (prefix, query, suffix, windowSeconds, aggregate, operator, value) => {
    expect(await byId(prefix + query + suffix)).toEqual({
      origin: 'source',
      measures: [{ query, threshold: { operator, value } }],
      labels: { monitor_id: '7' },
      windowSeconds,
      aggregate,
      ...(query.includes('trace.') && { isWork: true }),
    });
  });

  test('has the warning threshold, at which the monitor still alerts', async () => {
    const rule = await byId('avg(last_5m):avg:cpu{*} > 80', { thresholds: { critical: 80, warning: 60 } });
    expect(rule?.measures[0]?.threshold).toEqual({ operator: '>', value: 60 });
  });

  test.each([
    "avg(last_4h):anomalies(avg:cpu{*}, 'basic', 2) >= 1",
    'pct_change(avg(last_5m),last_1h):avg:cpu{*} > 50',
    'avg(last_5m):avg:cpu{*} > threshold',
    'logs("status:error").index("*").rollup("count").last("5m") > 1',
    '12 && 34',
  ])('is undefined for %s', async (query) => expect(await byId(query)).toBeUndefined());

  test('is that of the notification if the monitor cannot be read', async () => {
    const query = 'avg(last_5m):avg:cpu{*} > 80';
    expect(await find({}, { monitor_id: '7', query })).toMatchObject({ origin: 'alert' });
    expect(await find({}, { monitor_id: '../api_key', query })).toMatchObject({ origin: 'alert' });
    expect(await find({}, { monitor_id: '7', query }, 'alertmanager')).toBeUndefined();
    await expect(find({}, { monitor_id: '7' })).rejects.toThrow('monitor 7 was not found');
  });
});

describe('a failed request', () => {
  test('names the scope that the key needs', async () => {
    const { search, readLatest } = await open({}, { site: 'datadoghq.eu' }, 'revoked-api-key:revoked-application-key');
    await expect(search()).rejects.toMatchObject({
      code: 'Forbidden',
      hint: expect.stringMatching(/datadoghq\.eu.*logs_read_data/),
    });
    await expect(readLatest()).rejects.toMatchObject({ hint: expect.stringContaining('timeseries_query') });
  });

  test('is not sent with only one key', async () => {
    const { search, requests } = await open({}, {}, 'only-the-api-key');
    await expect(search()).rejects.toMatchObject({ hint: 'Set it to API_KEY:APPLICATION_KEY.' });
    expect(requests).toEqual([]);
  });

  test('is repeated once if the rate limit ends in time', async () => {
    const limited = { status: 429, headers: { 'x-ratelimit-reset': '0' }, body: { errors: ['Too many requests'] } };
    const once = await open({ intercept: (_, count) => (count === 1 ? limited : undefined) });
    expect((await once.search()).lines).toEqual([]);
    const always = await open({ intercept: () => limited });
    await expect(always.search()).rejects.toMatchObject({ code: 'Throttled' });
    expect(always.requests).toHaveLength(2);
  });

  test('does not repeat a key that the response quotes', async () => {
    const { search } = await open({ intercept: () => ({ status: 503, body: { errors: [`bad ${credential}`] } }) });
    await expect(search()).rejects.toMatchObject({
      code: 'Unavailable',
      message: expect.not.stringMatching(/a1a1|b2b2/),
    });
  });
});
