import { expect, test } from 'vitest';
import type { KubeObject } from '../../../../../../src/contracts/kubernetes/core.ts';
import { readinessFlapping as analyzer } from '../../../../../../src/core/diagnosis/causes/container/readiness-flapping.ts';
import {
  ago,
  clusterRecord,
  container,
  event,
  log,
  pod,
  replicaSetName,
  running,
} from '../../../../../support/builders/objects.ts';
import { analyzeFixture, cartWithNewRevision, verdictFacts } from '../../../../../support/builders/verdicts.ts';

/** Builds a long-running pod that became ready `readySince` seconds ago. */
const buildPod = (name: string, readySince: number): KubeObject =>
  pod(name, {
    set: replicaSetName('cart', 2),
    ready: true,
    readySince,
    statuses: [running('app', { state: { running: { startedAt: ago(9000) } } })],
  });
const slow = 'Readiness probe failed: Get "http://10.1.0.7:8080/healthz": context deadline exceeded';
const failed = (target: KubeObject, overrides: object = {}): KubeObject =>
  event(target, 'Unhealthy', slow, { first: 7000, last: 20, count: 180, ...overrides });
const [a, b] = [buildPod('cart-a', 100), buildPod('cart-b', 300)];

test.each<[string, KubeObject[], string]>([
  ['detects: a new failure after becoming ready', [a, failed(a)], 'finding'],
  [
    'detects: pods that change state at different times',
    [a, b, failed(a, { last: 110 }), failed(b, { last: 310 })],
    'finding',
  ],
  ['ignores: an outage that is over', [a, failed(a, { last: 110 })], 'healthy'],
  ['ignores: probe failures on a pod that stays ready', [buildPod('cart-a', 8800), failed(a)], 'healthy'],
  ['ignores: ready for the first time', [buildPod('cart-a', 8990), failed(a, { last: 8995 })], 'healthy'],
  ['edge case: a few failures', [a, failed(a, { count: 4 })], 'healthy'],
])('%s', (_, objects, expected) => {
  expect(analyzeFixture(analyzer, clusterRecord([...cartWithNewRevision([container()]), ...objects])).is).toBe(
    expected,
  );
});

test('reports probe failures on ready pods if requests fail too', () => {
  const steady = buildPod('cart-a', 8800);
  const accessLog = Array.from(
    { length: 9 },
    (_, minute) => `2026-03-03T09:5${minute}:00Z "GET /a HTTP/1.1" 503 12`,
  ).join('\n');
  const objects = [...cartWithNewRevision([container()]), steady, failed(steady)];
  expect(analyzeFixture(analyzer, clusterRecord(objects, { reads: [log(steady, accessLog, false)] })).is).toBe(
    'finding',
  );
});

test('names the probe', () => {
  expect(
    verdictFacts(analyzeFixture(analyzer, clusterRecord([...cartWithNewRevision([container()]), a, failed(a)]))),
  ).toEqual({
    container: 'app',
    probe: 'readinessProbe',
  });
});

test('defers to dependency analyzers if the log shows dependency errors', () => {
  const dependencyErrors = Array.from(
    { length: 9 },
    (_, minute) => `2026-03-03T09:5${minute}:00Z ERROR ready: dial tcp db:5432: i/o timeout`,
  );
  const db = { apiVersion: 'v1', kind: 'Service', metadata: { name: 'db', namespace: 'shop' }, spec: {} };
  const dbPod = pod('db-a', { ready: true, labels: { app: 'db' }, owner: { kind: 'StatefulSet', name: 'db' } });
  const set = {
    apiVersion: 'apps/v1',
    kind: 'StatefulSet',
    metadata: { name: 'db', namespace: 'shop' },
    spec: {
      selector: { matchLabels: { app: 'db' } },
      template: { metadata: { labels: { app: 'db' } }, spec: { containers: [container()] } },
    },
  };
  const objects = [
    ...cartWithNewRevision([container()]),
    a,
    failed(a),
    dbPod,
    set,
    { ...db, spec: { selector: { app: 'db' }, ports: [{ port: 5432 }] } },
  ];
  expect(
    analyzeFixture(analyzer, clusterRecord(objects, { reads: [log(a, dependencyErrors.join('\n'), false)] })).is,
  ).toBe('healthy');
});

test('returns unknown without events', () => {
  expect(
    analyzeFixture(
      analyzer,
      clusterRecord([...cartWithNewRevision([container()]), a], { unreadable: { Event: 'forbidden' } }),
    ).is,
  ).toBe('unknown');
});
