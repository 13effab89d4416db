import { describe, expect, test } from 'vitest';
import { resourceQueries } from '../../../../../src/adapters/evidence/prometheus/queries.ts';
import { createPrometheusSignals } from '../../../../../src/adapters/evidence/prometheus/signals.ts';
import { startFakePrometheus } from '../../../../support/fakes/fake-prometheus.ts';
import { signalsQuery } from '../../../../support/port-contracts/signals-contract.ts';

const cart = {
  metricName: 'container_cpu_usage_seconds_total',
  metric: { namespace: 'shop', workload: 'cart' },
  value: '0.25',
};

describe('Prometheus signals', () => {
  test('sends a fixed number of authenticated range queries', async () => {
    const { url, requests } = await startFakePrometheus([cart]);
    const signals = createPrometheusSignals({ url: `${url}/`, token: async () => 'abc\n' }, fetch);
    const end = Date.parse(signalsQuery.at) / 1000;
    expect(await signals.read('metrics', { ...signalsQuery, namespace: 'shop' })).toEqual([
      { name: 'cpu_cores', labels: { namespace: 'shop', workload: 'cart' }, values: [[end, 0.25]] },
    ]);
    expect(requests).toHaveLength(1 + resourceQueries.length);
    for (const { path, token, parameters, query } of requests.slice(1)) {
      expect({ path, token, end: parameters.get('end') }).toEqual({
        path: '/api/v1/query_range',
        token: 'Bearer abc',
        end: `${end}`,
      });
      expect(query).not.toContain('$namespace');
    }
  });

  test('counts no requests from a partial response', async () => {
    const body = JSON.stringify({ status: 'success', data: { result: [] }, warnings: ['store eu is down'] });
    const { url } = await startFakePrometheus([], (_, response) => Boolean(response.end(body)));
    const { at, budget } = signalsQuery;
    const range = { from: at, to: at };
    const query = { namespace: 'shop', workload: 'cart', services: [], range, slotSeconds: 15, budget };
    await expect(createPrometheusSignals({ url }, fetch).countRequests(query)).rejects.toThrow('eu is down');
  });

  test('a failed query omits only its own metric', async () => {
    const { url } = await startFakePrometheus([cart], ({ query }, response) => {
      if (query.includes(cart.metricName)) return false;
      response.statusCode = 422;
      response.end(
        JSON.stringify({ status: 'error', errorType: 'execution', error: 'many-to-many matching not allowed' }),
      );
      return true;
    });
    expect(await createPrometheusSignals({ url }, fetch).read('metrics', signalsQuery)).toHaveLength(1);
  });

  test.each([
    ['a rejected token', 401, 'Unauthorized', 'Unauthorized'],
    ['a non-Prometheus response', 200, '<html>', 'Unavailable'],
    ['a bad gateway', 502, 'bad gateway', 'Unavailable'],
  ])('stops after one query on %s', async (_, status, body, code) => {
    const { url, requests } = await startFakePrometheus([], (_, response) => {
      response.statusCode = status;
      response.end(body);
      return true;
    });
    await expect(createPrometheusSignals({ url }, fetch).read('metrics', signalsQuery)).rejects.toMatchObject({ code });
    expect(requests).toHaveLength(1);
  });

  test('throws Unavailable on a connection error or timeout', async () => {
    await expect(
      createPrometheusSignals({ url: 'http://127.0.0.1:1' }, fetch).read('calls', signalsQuery),
    ).rejects.toMatchObject({
      code: 'Unavailable',
    });
    const { url } = await startFakePrometheus([], () => true);
    const budget = { ...signalsQuery.budget, seconds: 0.05 };
    await expect(
      createPrometheusSignals({ url }, fetch).read('metrics', { ...signalsQuery, budget }),
    ).rejects.toMatchObject({
      code: 'Unavailable',
    });
  });

  test('returns partial results when the budget is exhausted', async () => {
    const { url, requests } = await startFakePrometheus([{ ...cart, metricName: '' }]);
    const signals = createPrometheusSignals({ url }, fetch);
    const calls = { ...signalsQuery.budget, calls: 5 };
    expect((await signals.read('metrics', { ...signalsQuery, budget: calls }))?.length).toBeGreaterThan(0);
    expect(requests).toHaveLength(5);
    const bytes = { ...signalsQuery.budget, bytes: 20 };
    await expect(signals.read('metrics', { ...signalsQuery, budget: bytes })).rejects.toMatchObject({
      code: 'TooLarge',
    });
  });
});
