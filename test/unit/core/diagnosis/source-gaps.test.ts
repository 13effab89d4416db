import { expect, test } from 'vitest';
import type { ClusterStateRecord, RecordedQuery } from '../../../../src/contracts/diagnosis/cluster-state.ts';
import { memoryLeak } from '../../../../src/core/diagnosis/causes/metrics/memory.ts';
import { diagnose } from '../../../../src/core/diagnosis/diagnose.ts';
import { revalidatePrecondition } from '../../../../src/core/diagnosis/revalidate.ts';
import { createClusterState } from '../../../../src/core/evidence/state/cluster-state.ts';
import { failedRead } from '../../../support/builders/failed-read.ts';
import { appLog, cluster } from '../../../support/builders/network.ts';
import { appWithService, repeatedLog } from '../../../support/builders/signals.ts';
import { buildApps, stateWithTelemetry, timeSeries } from '../evidence/metrics/fixtures.ts';

const object = { kind: 'Deployment', namespace: 'shop', name: 'cart' };
const failure = { cause: 'source_failed', reason: 'HTTP 429. Try again later.' } as const;
const status = { observedGeneration: 2, replicas: 2, updatedReplicas: 2, readyReplicas: 2, availableReplicas: 2 };
const cart = buildApps({ name: 'cart', limits: { memory: '512Mi' } }).map((item) =>
  item.kind === 'Deployment' ? { ...item, status } : item,
);
const healthy = stateWithTelemetry(cart, {
  metrics: [timeSeries('cpu_cores', { workload: 'cart' }, [0.1, 0.1])],
});
const withGap = (gap: typeof failure | string): ClusterStateRecord => ({
  ...healthy,
  reads: healthy.reads.map(({ query, result }) => ({
    query,
    result: result.is === 'metrics' ? { ...result, gaps: [gap] } : result,
  })),
});

test.each([{ namespace: 'shop' }, { object }])('%j is not healthy while one of its sources fails', (scope) => {
  const run = (record: ClusterStateRecord) => diagnose(record, scope);
  expect(run(healthy).healthy).toBe(true);
  expect(run(withGap(failure))).toMatchObject({ healthy: false, evidenceGaps: [failure] });
});

test('a finding from metrics is not gone while a source fails, but is if one has only left out some series', () => {
  const precondition = {
    analyzer: memoryLeak.id,
    version: memoryLeak.version,
    cause: memoryLeak.id,
    object,
    facts: {},
  };
  const results = [healthy, withGap(failure), withGap('Only 500 series are listed.')].map(
    (record) => revalidatePrecondition(precondition, createClusterState(record)).is,
  );
  expect(results).toEqual(['gone', 'unknown', 'gone']);
});

test('names the metrics that no source has of an alerting workload', () => {
  const list = (record: ClusterStateRecord, isResolved = false) =>
    diagnose(record, { alerts: [{ resource: object, isResolved }] }).missingSignals;
  const withSeries = (names: string[], age = 0, workload = 'cart') => {
    const values: [number, number][] = [[Date.parse(healthy.at) / 1000 - age, 0.1]];
    const metrics = names.map((name) => ({ name, labels: { namespace: 'shop', workload }, values }));
    return stateWithTelemetry(cart, { metrics });
  };
  const all = ['cpu_cores', 'request_latency_p90_milliseconds'];
  expect(list(cluster(cart))).toEqual([expect.stringMatching(/^No metrics source is connected, so .*latency/)]);
  expect(list(withSeries(all, 3600))).toEqual([expect.stringContaining('recent metrics of Deployment cart')]);
  expect(list(withSeries(all, 0, 'other'))).toEqual([expect.stringContaining('recent metrics of Deployment cart')]);
  expect(list(withSeries(['cpu_cores']))).toEqual([expect.stringContaining('request metrics')]);
  expect(list(withSeries(all))).toBeUndefined();
  expect(list(cluster(cart), true)).toBeUndefined();
});

const apps = [...appWithService('front'), ...appWithService('prices')];
const alerts = [{ namespace: 'shop', workload: 'front' }];
const fail = ({ query }: Pick<RecordedQuery, 'query'>, reason: string): RecordedQuery => ({
  query,
  result: failedRead(reason),
});
const failLogs = (reason: string) => ['front', 'prices'].map((name) => fail(appLog(name, ''), reason));
const history = (incomplete: string, cause?: 'unavailable'): RecordedQuery[] => [
  { query: { verb: 'signals', of: 'changes' }, result: { is: 'changes', items: [], incomplete, cause } },
];
const notFound = (path: string) => [appLog('front', repeatedLog(`GET ${path} 404`))];

test.for<[string, RecordedQuery[], withoutAlert: number, withAlert: number]>([
  ['forbidden logs', failLogs('forbidden'), 1, 1],
  ['logs that a snapshot leaves out', failLogs('not in the snapshot'), 0, 0],
  ['traces that time out', [fail({ query: { verb: 'signals', of: 'calls' } }, 'unavailable: timed out')], 1, 1],
  ['a failed read of the history', history('timed out', 'unavailable'), 0, 1],
  ['a short history', history('Changes are recorded since 09:00.'), 0, 0],
  ['404 responses for the path of another Service', notFound('/api/prices/1'), 1, 1],
  ['404 responses for its own path', notFound('/front/1'), 0, 0],
  ['404 responses to a crawler', notFound('/wp-admin/setup.php'), 0, 0],
])('counts the evidence gaps of ready workloads with %s', ([, reads, ...expected]) => {
  const record = cluster(apps, { reads });
  expect([{}, { alerts }].map((symptoms) => diagnose(record, symptoms).evidenceGaps.length)).toEqual(expected);
});
