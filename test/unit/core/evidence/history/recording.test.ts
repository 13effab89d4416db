import { describe, expect, test } from 'vitest';
import { addSeconds } from '../../../../../src/contracts/common/time.ts';
import { listChanges } from '../../../../../src/core/evidence/history/list-changes.ts';
import { pruneHistory } from '../../../../../src/core/evidence/history/retention.ts';
import { createRecorder, ref, start } from '../../../../support/change-recorder.ts';

const deployment = (readyReplicas: number, podSpec: object = {}) => ({
  spec: { replicas: 1, template: { metadata: { labels: { app: 'cart' } }, spec: { containers: [], ...podSpec } } },
  status: { replicas: 1, updatedReplicas: 1, readyReplicas },
});

/** Returns a recorder that has read one ConfigMap. */
async function recordConfig(data: object, namespaces?: string[]) {
  const recorder = createRecorder(namespaces);
  const set = (values: object, metadata?: object) => recorder.put('ConfigMap', 'shop/app', { data: values }, metadata);
  set(data);
  await recorder.record();
  return { ...recorder, set };
}

describe('changes', () => {
  test('the first read records nothing, and later reads fetch only what has moved', async () => {
    const { set, put, record, list, requests, state } = await recordConfig({ a: '1' });
    put('ConfigMap', 'shop/other', {}, { creationTimestamp: addSeconds(state.now, 5) });
    await record();
    set({ a: '2' });
    requests.length = 0;
    await record();

    expect(requests.filter(({ kind, metadataOnly }) => kind === 'ConfigMap' && !metadataOnly)).toEqual([
      { kind: 'ConfigMap', namespace: 'shop', name: 'app' },
    ]);
    expect(await list('shop')).toMatchObject({
      changes: [
        { type: 'updated', at: state.now, notBefore: addSeconds(state.now, -60), diff: [{ before: '1', after: '2' }] },
        { type: 'created', object: { name: 'other' } },
      ],
      gaps: [],
    });
  });

  test('the deletion of the last object in a namespace is recorded with its manifest', async () => {
    const { remove, record, list } = await recordConfig({ a: '1' });
    remove('ConfigMap', 'shop/app');
    await record();
    await record();
    expect((await list()).changes.map(({ manifest }) => manifest)).toEqual([
      { apiVersion: 'v1', kind: 'ConfigMap', metadata: { name: 'app', namespace: 'shop' }, data: { a: '1' } },
    ]);
  });

  test('more changes than fit in one transaction are all recorded', async () => {
    const { put, record, list } = await recordConfig({});
    for (const value of ['1', '2']) {
      for (let index = 0; index < 120; index++)
        put('ConfigMap', `shop/c${index}`, { data: { value } }, { creationTimestamp: start });
      await record();
    }
    expect((await list('shop')).changes).toHaveLength(120);
    expect((await list('shop', 50)).gaps).toMatchObject([{ reason: 'there are too many changes to list' }]);
  });

  test.each([
    ['that uses it was unhealthy', deployment(0, { volumes: [{ configMap: { name: 'app' } }] }), false],
    ['that does not use it was unhealthy', deployment(0), true],
    [
      'that uses it was healthy',
      deployment(1, { containers: [{ envFrom: [{ configMapRef: { name: 'app' } }] }] }),
      true,
    ],
  ])('a changed ConfigMap says whether a workload %s', async (_, workload, wasHealthy) => {
    const { set, put, record, list } = await recordConfig({ a: '1' });
    put('Deployment', 'shop/cart', workload);
    await record();
    set({ a: '2' });
    put('Deployment', 'shop/cart', { ...workload, status: {} });
    await record();
    expect((await list('shop')).changes[0]).toMatchObject({ object: { kind: 'ConfigMap' }, wasHealthy });
  });

  test.each([
    [30, undefined],
    [3600, true],
  ])('a workload that became available again %i seconds ago was healthy: %s', async (seconds, wasHealthy) => {
    const { put, record, list, state } = await recordConfig({ a: '1' });
    const { spec, status } = deployment(1);
    const conditions = [{ type: 'Available', status: 'True', lastTransitionTime: addSeconds(state.now, -seconds) }];
    const metadata = { creationTimestamp: addSeconds(start, -86_400) };
    for (const replicas of [1, 2]) {
      put('Deployment', 'shop/cart', { spec: { ...spec, replicas }, status: { ...status, conditions } }, metadata);
      await record();
    }
    expect((await list('shop')).changes.map((change) => change.wasHealthy)).toEqual([wasHealthy]);
  });

  test.each([
    ['helm', { 'meta.helm.sh/release-name': 'shop' }, 'Helm (release shop), chart shop-1.2.0'],
    ['argocd-controller', { 'argocd.argoproj.io/tracking-id': 'shop:x' }, 'Argo CD (shop), revision 4f2a9c1'],
    ['kubectl-edit', { 'argocd.argoproj.io/tracking-id': 'shop:x' }, undefined],
  ])('a change by %s names its revision', async (manager, annotations, revision) => {
    const { set, record, list, client, state } = await recordConfig({});
    const status = { operationState: { syncResult: { revision: '4f2a9c1' } } };
    client.findGitOpsObjects = async (kind, name) => [{ apiVersion: 'v1', kind, metadata: { name }, status }];
    const metadata = { annotations, labels: { 'helm.sh/chart': 'shop-1.2.0' } };
    set({ a: '1' }, metadata);
    await record();
    const time = addSeconds(state.now, 20);
    set({ a: '2' }, { ...metadata, managedFields: [{ manager, time, fieldsV1: { 'f:data': { 'f:a': {} } } }] });
    await record();
    const [change] = (await list('shop')).changes;
    expect([change?.by, change?.at, change?.revision]).toEqual([manager, time, revision]);
  });

  test('a cluster that is connected for some namespaces is listed only there', async () => {
    const { list, requests } = await recordConfig({}, ['shop']);
    expect(requests.filter(({ kind }) => kind === 'Service')).toMatchObject([{ namespace: 'shop' }]);
    expect((await list('other')).gaps).toMatchObject([{ reason: 'the namespace is not connected' }]);
  });

  test('the interval is a setting, and recording can be turned off', async () => {
    const { record, config } = await recordConfig({});
    config.history.intervalSeconds = 180;
    expect([await record(), await record(), await record()].map(({ read }) => read)).toEqual([0, 0, 1]);
    config.history.enabled = false;
    expect(await record(600)).toMatchObject({ read: 0 });
  });
});

describe('secrets', () => {
  test.each([
    ['a key', 'DB_PASSWORD', (secret: string) => secret],
    ['a line of a file', 'app.ini', (secret: string) => `host = db\npassword = ${secret}\nport = 1\n`],
    ['a URL', 'DATABASE', (secret: string) => `postgres://app:${secret}@db/shop`],
    ['text that loses control characters', 'banner', (secret: string) => `${secret}\r\nsecond line\r\n`],
  ])('a changed secret in %s is stored as a keyed hash', async (_, key, format) => {
    const { set, record, list, dump } = await recordConfig({ [key]: format('Tr0ub4dor-one') });
    set({ [key]: format('Tr0ub4dor-two') });
    await record();
    const hash = expect.stringMatching(/secret:[\da-f]{8}/);
    expect((await list('shop')).changes).toMatchObject([{ diff: [{ before: hash, after: hash }] }]);
    expect(dump()).not.toContain('Tr0ub4dor');
  });

  test('a new redaction key does not make secrets look changed', async () => {
    const { set, record, list, state } = await recordConfig({ DB_PASSWORD: 'Tr0ub4dor-one', a: '1' });
    state.key = 'another key';
    set({ DB_PASSWORD: 'Tr0ub4dor-one', a: '2' });
    await record();
    expect((await list('shop')).changes).toMatchObject([{ diff: [{ path: ['data', 'a'] }] }]);
  });
});

describe('gaps', () => {
  test('the time before the first read is a gap', async () => {
    const { ports, record, state } = createRecorder();
    const list = () => listChanges(ports.store, { ...ref, from: start, to: state.now });
    expect((await list()).gaps).toMatchObject([{ reason: 'changes in this cluster have not been recorded' }]);
    await record();
    expect((await list()).gaps).toEqual([{ from: start, to: state.now, reason: 'recording had not begun' }]);
  });

  test('an unreachable cluster is a gap, and its objects are not taken as deleted', async () => {
    const { set, record, list, state } = await recordConfig({ a: '1' });
    const from = state.now;
    state.failing.set('*', 'Unavailable');
    await record(600);
    expect(await list('shop')).toEqual({
      changes: [],
      gaps: [{ from, to: state.now, reason: 'the cluster was not read' }],
    });
    state.failing.clear();
    set({ a: '2' });
    await record();
    const to = state.now;
    await record();
    expect(await list('shop')).toMatchObject({ changes: [{ notBefore: from }], gaps: [{ from, to }] });
  });

  test('a forbidden kind is a gap, and the other kinds are still recorded', async () => {
    const { set, put, record, list, state } = await recordConfig({ a: '1' });
    const from = state.now;
    state.failing.set('ConfigMap', 'Forbidden');
    set({ a: '2' });
    put('Service', 'shop/cart', {}, { creationTimestamp: state.now });
    await record();
    await record();
    expect(await list('shop')).toMatchObject({
      changes: [{ object: { kind: 'Service' } }],
      gaps: [{ kind: 'ConfigMap', from, to: state.now }],
    });
    state.failing.clear();
    await record();
    expect((await list('shop')).changes[0]).toMatchObject({ object: { kind: 'ConfigMap' }, notBefore: from });
  });

  test('a huge value is a gap, and the small values beside it are compared', async () => {
    const { set, remove, record, list, dump } = await recordConfig({ blob: 'x '.repeat(400_000), a: '1' });
    set({ blob: 'y '.repeat(400_000), a: '2' });
    await record();
    const { changes, gaps } = await list('shop');
    expect(changes.map(({ message }) => message).sort()).toEqual([
      'data.a changed from "1" to "2"',
      'data.blob changed',
    ]);
    expect(gaps).toMatchObject([{ kind: 'ConfigMap', name: 'app' }]);
    expect(dump().length).toBeLessThan(10_000);
    remove('ConfigMap', 'shop/app');
    await record();
    const [deletion] = (await list('shop')).changes;
    expect([deletion?.type, deletion?.manifest]).toEqual(['deleted', undefined]);
  });

  test('an object with too many values is a gap', async () => {
    const fill = (value: string) =>
      Object.fromEntries(Array.from({ length: 9000 }, (_, key) => [`setting-${key}`, value]));
    const { set, record, list } = await recordConfig(fill('one'));
    set(fill('two'));
    await record();
    expect(await list('shop')).toMatchObject({ changes: [{ message: 'the object changed' }], gaps: [{ name: 'app' }] });
  });

  test('an object that keeps changing is paused for an hour, except for incidents', async () => {
    const { set, record, list, advance, openForIncident } = await recordConfig({ tick: 'start' });
    for (let tick = 0; tick < 40; tick++) {
      set({ tick: String(tick) });
      await record();
    }
    const { changes, gaps } = await list('shop');
    expect(changes).toHaveLength(20);
    expect(gaps).toMatchObject([{ kind: 'ConfigMap', name: 'app', from: changes[0]?.at }]);
    advance(1);
    expect((await openForIncident().readHistory?.('shop'))?.items[0]?.diff).toMatchObject([
      { before: '19', after: '39' },
    ]);
    set({ tick: 'end' });
    await record(3600);
    expect((await list('shop')).changes).toHaveLength(22);
  });

  test('a stream of new objects pauses only its own kind and namespace', async () => {
    const { put, record, list, state } = await recordConfig({});
    for (let round = 0; round < 4; round++) {
      for (let index = 0; index < 150; index++)
        put('ConfigMap', `shop/c${round}-${index}`, {}, { creationTimestamp: state.now });
      put('Service', `shop/s${round}`, {}, { creationTimestamp: state.now });
      await record();
    }
    const { changes, gaps } = await list('shop');
    expect(changes).toHaveLength(300 + 4);
    expect(gaps).toMatchObject([{ kind: 'ConfigMap', namespace: 'shop' }]);
  });
});

describe('concurrent reads', () => {
  test('a read that outlasts its lease neither repeats nor undoes what a later one stored', async () => {
    const { set, record, list, client } = await recordConfig({ a: '1' });
    const { listByType } = client;
    const [listed, resume] = [Promise.withResolvers<void>(), Promise.withResolvers<void>()];
    client.listByType = async (type, query) => {
      const objects = (await listByType?.(type, query)) ?? [];
      if (query.name !== 'app') return objects;
      listed.resolve();
      return resume.promise.then(() => objects);
    };
    set({ a: '2' });
    const slow = record();
    await listed.promise;
    Object.assign(client, { listByType });
    set({ a: '3' });
    expect(await record()).toMatchObject({ read: 0 });
    await record(120);
    resume.resolve();
    await slow;
    await record();
    expect((await list('shop')).changes.map(({ message }) => message)).toEqual(['data.a changed from "1" to "3"']);
  });
});

test('retention deletes old changes, and everything about a cluster that is no longer read', async () => {
  const { set, record, list, ports, state, advance, dump } = await recordConfig({ a: '1' });
  for (const [a, days] of [['2', 0.01] as const, ['3', 15] as const]) {
    set({ a });
    await record(days * 86_400);
  }
  await pruneHistory(ports, ref.tenant, state.now);
  expect((await list()).changes).toMatchObject([{ diff: [{ after: '3' }] }]);
  expect((await list()).gaps).toContainEqual(
    expect.objectContaining({ reason: 'it is older than the retention period' }),
  );
  advance(15 * 86_400);
  await pruneHistory(ports, ref.tenant, state.now);
  expect(dump()).toBe('[]');
});
