import { setImmediate } from 'node:timers/promises';
import { describe, expect, test } from 'vitest';
import { MendgateError, PostponedError } from '../../../../../src/contracts/common/errors.ts';
import type { DiagnosisSettings } from '../../../../../src/contracts/config/settings.ts';
import { ClusterStateRecord, formatQuery } from '../../../../../src/contracts/diagnosis/cluster-state.ts';
import type { SignalType } from '../../../../../src/contracts/diagnosis/signals.ts';
import { type Kind, type KubeObject, kinds } from '../../../../../src/contracts/kubernetes/core.ts';
import { causes } from '../../../../../src/core/diagnosis/causes/registry.ts';
import { collectClusterState, type Scope } from '../../../../../src/core/diagnosis/collect/collect.ts';
import { diagnose } from '../../../../../src/core/diagnosis/diagnose.ts';
import { createClusterState } from '../../../../../src/core/evidence/state/cluster-state.ts';
import { attachSources } from '../../../../../src/core/platform/access/evidence-sources/attach.ts';
import type { Cluster } from '../../../../../src/core/platform/ports/cluster.ts';
import type { SignalQuery, SignalSource } from '../../../../../src/core/platform/ports/evidence-sources.ts';
import { failedRead } from '../../../../support/builders/failed-read.ts';
import {
  ago,
  collectedAt,
  container,
  crashLoopStatus,
  event,
  pod,
  replicaSetName,
  running,
  service,
  terminatedState,
} from '../../../../support/builders/objects.ts';
import { cartWithNewRevision } from '../../../../support/builders/verdicts.ts';

const bare = container({ env: [{ name: 'DB_PASSWORD', value: 'hunter2' }] });
const unhealthy = pod('cart-b', {
  set: replicaSetName('cart', 2),
  containers: [bare],
  statuses: [crashLoopStatus('app', 1, 'Error')],
  metadata: { annotations: { 'fault.sim/needs-env': 'DATABASE_URL' } },
});
const objects = [...cartWithNewRevision([bare]), unhealthy, event(unhealthy, 'BackOff', 'x'), service('cart')];
const settings: DiagnosisSettings = {
  ignoredAnnotations: ['fault.sim/'],
  logLines: 3,
  maxFollowUpQueries: 50,
};

/** A fake cluster that records requests and throws the configured errors. */
function fakeCluster(items: readonly KubeObject[], errors: Partial<Record<Kind | 'logs', unknown>> = {}) {
  const requests: string[] = [];
  let running = 0;
  let peakConcurrency = 0;
  return {
    requests,
    peakConcurrency: () => peakConcurrency,
    async list(kind: Kind, namespace?: string) {
      requests.push(`list ${kind} ${namespace ?? '*'}`);
      running += 1;
      peakConcurrency = Math.max(peakConcurrency, running);
      await Promise.resolve();
      running -= 1;
      if (kind in errors) throw errors[kind];
      if (kind === 'PodMetrics')
        throw new MendgateError(
          'NotFound',
          'the server could not find the requested resource',
          'Install metrics-server.',
        );
      return items.filter(
        (item) => item.kind === kind && (namespace === undefined || item.metadata.namespace === namespace),
      );
    },
    async get() {
      return undefined;
    },
    async logs(query: { pod: string; previous: boolean; lines: number }): Promise<string | undefined> {
      requests.push(`logs ${query.pod} ${query.previous} ${query.lines}`);
      if ('logs' in errors) throw errors.logs;
      return query.previous
        ? 'a\nb\npassword=hunter2\nconfig: required environment variable is not set\nfatal\n'
        : undefined;
    },
  };
}
const collect = (
  fake: ReturnType<typeof fakeCluster>,
  scope: Scope = { namespace: 'shop' },
  overrides: Partial<DiagnosisSettings> = {},
) =>
  collectClusterState({
    cluster: fake,
    source: 'test',
    at: collectedAt,
    scope,
    settings: { ...settings, ...overrides },
  });
const findResult = (record: ClusterStateRecord, source: string) =>
  record.reads.find((read) => formatQuery(read.query) === source)?.result;

describe('collectClusterState', () => {
  test('lists each kind once, runs follow-up queries and produces a usable record', async () => {
    const fake = fakeCluster(objects);
    const record = await collect(fake);
    expect(ClusterStateRecord.parse(record)).toEqual(record);
    expect(fake.requests.filter((item) => item.startsWith('list'))).toHaveLength(
      new Set(fake.requests.filter((item) => item.startsWith('list'))).size,
    );
    for (const kind of causes.flatMap((item) => item.requiredKinds))
      expect(fake.requests).toContain(`list ${kind} ${kinds[kind].namespaced ? 'shop' : '*'}`);
    expect(fake.requests.filter((item) => item.startsWith('logs'))).toEqual([
      'logs cart-b true 3',
      'logs cart-b true 20000',
    ]);
    const diagnosis = diagnose(record, { namespace: 'shop' });
    expect(diagnosis).toMatchObject({ evidenceGaps: [], findings: [{ cause: { id: 'pod.variable-missing' } }] });
    expect(fake.peakConcurrency()).toBeGreaterThan(1);
    expect(fake.peakConcurrency()).toBeLessThanOrEqual(8);
  });

  test('uses the cluster clock so that clock skew does not make a starting pod unhealthy', async () => {
    const startingPod = pod('cart-b', {
      set: replicaSetName('cart', 2),
      readySince: 20,
      metadata: { creationTimestamp: ago(22) },
      status: { startTime: ago(21) },
    });
    const fake = {
      ...fakeCluster([...cartWithNewRevision([container()]), startingPod]),
      toClusterTime: () => collectedAt,
    };
    const at = '2026-03-03T10:15:00.000Z';
    const collectWith = (options: object) =>
      collectClusterState({ cluster: fake, source: 'test', at, scope: { namespace: 'shop' }, settings, ...options });
    const corrected = await collectWith({ useClusterClock: true });
    expect([corrected.at, diagnose(corrected, {}).findings]).toEqual([collectedAt, []]);
    expect((await collectWith({})).at).toBe(at);
  });

  const epoch = '1970-01-01T00:00:00Z';
  test.each([
    ['never started', epoch, ago(5), 0],
    ['started before its pod existed', ago(86_400), ago(5), 0],
    ['has no start time', null, ago(5), 0],
    ['has no end time', ago(20), epoch, 0],
    ['ended in the distant future', ago(20), '2099-01-01T00:00:00Z', 0],
    ['ran on a node whose clock is an hour ahead', ago(-3600), ago(-3900), 300],
    ['ran for five minutes', ago(305), ago(5), 300],
  ])('measures the time between failures of a container that %s', async (_case, startedAt, finishedAt, seconds) => {
    const state = { terminated: { exitCode: 137, reason: 'OOMKilled', startedAt, finishedAt } };
    const crashing = pod('cart-b', {
      set: replicaSetName('cart', 2),
      statuses: [{ ...crashLoopStatus('app', 137, 'OOMKilled'), state, lastState: {} }],
      metadata: { creationTimestamp: ago(600) },
      conditions: [{ type: 'Ready', status: 'False', lastTransitionTime: finishedAt }],
      status: { startTime: epoch },
    });
    const backOff = { ...event(crashing, 'BackOff', 'x'), count: 2, firstTimestamp: epoch, lastTimestamp: ago(1) };
    backOff.metadata.creationTimestamp = ago(1);
    const record = await collect(fakeCluster([...cartWithNewRevision([container()]), crashing, backOff]));
    expect(diagnose(record, { namespace: 'shop' }).findings).toMatchObject([
      { analysis: { failureStats: { longestGapSeconds: seconds } } },
    ]);
    const pods = record.reads.filter(({ query }) => query.verb === 'list' && query.kind === 'Pod');
    expect(JSON.stringify(pods)).toContain('cart-b');
    expect(JSON.stringify(pods)).not.toMatch(/1970-|2099-/);
  });

  test('does not reuse results that were cached before logs were collected', async () => {
    const fake = { ...fakeCluster(objects), logs: async () => 'error: unknown flag: --prot\n' };
    const record = await collect(fake);
    const diagnoseRecord = (input: ClusterStateRecord) => diagnose(input, { namespace: 'shop' });
    diagnoseRecord({ ...record, reads: record.reads.filter(({ query }) => query.verb !== 'logs') });
    expect(diagnoseRecord(record).findings).toMatchObject([{ cause: { id: 'pod.flag-unknown' } }]);
    expect(diagnoseRecord(record)).toEqual(diagnoseRecord(structuredClone(record)));
  });

  test('omits secrets and ignored annotations from the record', async () => {
    const text = JSON.stringify(await collect(fakeCluster(objects)));
    expect(text).not.toMatch(/hunter2|fault\.sim/);
    expect(text).toContain('password=secret:');
  });

  test('folds logs and shares log requests only for a waiting container', async () => {
    const text = expect.stringMatching(/^password=secret:\w{8}\nconfig: .*\nfatal\n$/);
    const last = { is: 'text', text, earlier: expect.anything() };
    const bothLogs = (record: ClusterStateRecord) =>
      ['previous logs', 'logs'].map((which) => findResult(record, `${which} of pod/shop/cart-b app`));
    expect(bothLogs(await collect(fakeCluster(objects)))).toEqual([last, last]);
    const restarted = running('app', { ready: false, restartCount: 4, lastState: terminatedState(1, 'Error', 30) });
    const restartedPod = pod('cart-b', { set: replicaSetName('cart', 2), containers: [bare], statuses: [restarted] });
    expect(bothLogs(await collect(fakeCluster([...cartWithNewRevision([bare]), restartedPod])))).toEqual([
      last,
      { is: 'absent' },
    ]);
  });

  test('reads the latest crash of a waiting container that has crashed again since its pod was listed', async () => {
    const logs = async ({ previous }: { previous: boolean }) => (previous ? undefined : 'fatal\n');
    const record = await collect({ ...fakeCluster(objects), logs });
    for (const which of ['previous logs', 'logs'])
      expect(findResult(record, `${which} of pod/shop/cart-b app`)).toMatchObject({ is: 'text', text: 'fatal\n' });
  });

  test('finds the cause of a crash that happens while the logs of a running container are read', async () => {
    const restarted = running('app', { ready: false, restartCount: 4, lastState: terminatedState(1, 'Error', 30) });
    const crashing = pod('cart-b', { set: replicaSetName('cart', 2), containers: [bare], statuses: [restarted] });
    let current = 'starting\n';
    // The container exits before the kubelet has answered for the previous log, which it then removes.
    async function logs({ previous }: { previous: boolean }) {
      if (!previous) return current;
      await setImmediate();
      current = 'starting\nerror: unknown flag: --prot\n';
      return undefined;
    }
    const record = await collect({ ...fakeCluster([...cartWithNewRevision([bare]), crashing]), logs });
    expect(diagnose(record, { namespace: 'shop' }).findings).toMatchObject([{ cause: { id: 'pod.flag-unknown' } }]);
  });

  test.each([
    ['Forbidden', new MendgateError('Forbidden', 'pods is forbidden', 'x'), 'forbidden'],
    ['Unavailable', new MendgateError('Unavailable', 'connect ECONNREFUSED', 'x'), 'unavailable: connect ECONNREFUSED'],
    [
      'a kind missing from the snapshot',
      new MendgateError('NotFound', 'pods', 'x', { absentFrom: 'snapshot' }),
      'not in the snapshot',
    ],
    [
      'a kind missing from the demo cluster',
      new MendgateError('Unsupported', 'pods', 'x', { absentFrom: 'simulation' }),
      'not simulated',
    ],
    ['an unsupported kind', new MendgateError('NotFound', 'no such resource', 'x'), 'not served: no such resource'],
    ['a missing API group', new MendgateError('Unavailable', '404', 'x', { status: 404 }), 'not served: 404'],
    ['an unexpected error', new TypeError('boom'), 'failed: boom'],
    ['a thrown string', 'password=hunter2', expect.stringMatching(/^failed: password=secret:/)],
  ])('records %s as unknown with a stable reason', async (_, error, reason) => {
    const record = await collect(fakeCluster(objects, { Pod: error }));
    expect(findResult(record, 'list Pod in shop')).toMatchObject(
      typeof reason === 'string' ? failedRead(reason) : { is: 'unknown', reason },
    );
    expect(diagnose(record, { namespace: 'shop' })).toMatchObject({ healthy: false, findings: [] });
  });

  test('does not report missing resource metrics as an evidence gap', async () => {
    for (const items of [
      [],
      [...cartWithNewRevision([container()]), pod('cart-b', { set: replicaSetName('cart', 2), ready: true })],
    ]) {
      const record = await collect(fakeCluster(items));
      expect(findResult(record, 'list PodMetrics in shop')?.is).toBe('unknown');
      expect(diagnose(record, { namespace: 'shop' })).toMatchObject({
        healthy: true,
        findings: [],
        evidenceGaps: [],
      });
    }
  });

  test('reads logs of at most three unhealthy pods per workload', async () => {
    const crashingWorkload = (workload: string) => {
      const unhealthyPods = Array.from({ length: 10 }, (_, at) =>
        pod(`${workload}-${at}`, {
          set: replicaSetName(workload, 2),
          containers: [bare],
          statuses: [crashLoopStatus('app', 1, 'Error')],
        }),
      );
      const owners = cartWithNewRevision([bare]).map((object) =>
        JSON.parse(JSON.stringify(object).replaceAll('cart', workload)),
      );
      return [...owners, ...unhealthyPods] as KubeObject[];
    };
    const fake = fakeCluster([...crashingWorkload('cart'), ...crashingWorkload('web')]);
    await collect(fake);
    const podsRead = fake.requests.flatMap((item) => /^logs (\S+) true 3$/.exec(item)?.[1] ?? []);
    expect(podsRead.map((name) => name.split('-')[0]).sort()).toEqual(['cart', 'cart', 'cart', 'web', 'web', 'web']);
    expect(new Set(podsRead).size).toBe(6);
  });

  test('limits follow-up queries and reports skipped ones as evidence gaps', async () => {
    const none = await collect(fakeCluster(objects), { namespace: 'shop' }, { maxFollowUpQueries: 0 });
    expect(none.reads.some((read) => read.query.verb === 'logs')).toBe(false);
    expect(diagnose(none, { namespace: 'shop' }).evidenceGaps).toMatchObject([
      { source: 'previous logs of pod/shop/cart-b app', cause: 'not_requested', reason: 'not collected' },
    ]);
    const one = await collect(fakeCluster(objects), { namespace: 'shop' }, { maxFollowUpQueries: 1 });
    expect(one.reads.filter((read) => read.query.verb === 'logs')).toHaveLength(1);
  });

  test('reports an unreadable log as a single evidence gap', async () => {
    const record = await collect(
      fakeCluster(objects, { logs: new MendgateError('Forbidden', 'pods/log is forbidden', 'x') }),
    );
    expect(diagnose(record, { namespace: 'shop' }).evidenceGaps).toMatchObject([
      { source: 'previous logs of pod/shop/cart-b app', cause: 'forbidden', reason: 'forbidden' },
    ]);
  });

  test('lists across all namespaces unless the scope has a namespace', async () => {
    const fake = fakeCluster(objects);
    const record = await collect(fake, {});
    expect(fake.requests).toContain('list Pod *');
    expect(diagnose(record, {}).findings).toHaveLength(1);
    const objectScoped = await collect(fakeCluster(objects), {
      object: { kind: 'Deployment', namespace: 'shop', name: 'cart' },
    });
    expect(objectScoped.reads.map((read) => formatQuery(read.query))).toContain('list Pod in shop');
  });

  test('produces an identical record for the same cluster', async () => {
    expect(JSON.stringify(await collect(fakeCluster(objects)))).toBe(
      JSON.stringify(await collect(fakeCluster(objects))),
    );
  });

  test('queries each signal type once with its budget if a source is configured', async () => {
    const requests: string[] = [];
    const item = { name: 'cpu_cores', labels: { namespace: 'shop', pod: 'cart-b' }, value: 1 };
    const signals = {
      async read(input: SignalType, query: SignalQuery) {
        requests.push(`${input} of ${query.namespace} at ${query.at} for ${query.budget.calls}`);
        if (input === 'calls') throw new MendgateError('Unavailable', 'no answer', 'Check the signal source.');
        return input === 'metrics' ? [item] : undefined;
      },
    } as SignalSource;
    const record = await collectClusterState({
      cluster: { ...fakeCluster(objects), signals },
      source: 'test',
      at: collectedAt,
      scope: { namespace: 'shop' },
      settings: { ...settings, signals: { calls: 7, bytes: 1, seconds: 1 } },
    });
    expect(requests).toHaveLength(4);
    expect(requests).toContain(`metrics of shop at ${collectedAt} for 7`);
    expect(findResult(record, 'metrics of shop')).toEqual({ is: 'metrics', items: [item] });
    expect(findResult(record, 'calls of shop')).toEqual({
      is: 'unknown',
      cause: 'unavailable',
      reason: 'unavailable: no answer',
      detail: 'no answer',
    });
    expect((await collect(fakeCluster(objects))).reads.some(({ query }) => query.verb === 'signals')).toBe(false);
  });

  test.each(['metrics', 'changes'])('stops, and records no gap, if one source postpones its %s', async (postponed) => {
    const read = async (signal: string) => {
      if (signal === postponed) throw new PostponedError('the share is used', '');
      return [];
    };
    const sources = [
      { name: 'idle', type: 'prometheus', read: async () => [] },
      { name: 'busy', type: 'cloudwatch', read },
    ];
    const fake = fakeCluster(objects);
    const cluster = Object.assign(fake, attachSources(fake as unknown as Cluster, sources));
    await expect(collect(cluster)).rejects.toThrow(PostponedError);
  });

  test.each([
    ['is cut short', false],
    ['cannot be read', true],
  ])('records that changes may be missing if the history %s', async (_, fails) => {
    const error = new MendgateError('Unavailable', 'rate exceeded', 'Try again.');
    const signals: SignalSource = {
      async read(signal, { onIncomplete }) {
        if (signal !== 'changes') return undefined;
        if (fails) throw error;
        onIncomplete?.(error);
        return [];
      },
    };
    const managedFields = [
      { manager: 'helm', operation: 'Update', time: ago(300), fieldsV1: { 'f:spec': { 'f:replicas': {} } } },
    ];
    const changed = objects.map((item) => ({ ...item, metadata: { ...item.metadata, managedFields } }));
    const cluster = { ...fakeCluster(changed), signals };
    const record = await collectClusterState({
      cluster,
      source: 'test',
      at: collectedAt,
      scope: { namespace: 'shop' },
      settings,
    });
    const changes = createClusterState(ClusterStateRecord.parse(record)).signals('changes', 'shop');
    expect(changes).toMatchObject({ is: 'found', incomplete: 'unavailable: rate exceeded' });
  });

  test('records changes without storing managed fields', async () => {
    const fieldsV1 = { 'f:spec': { 'f:replicas': {} } };
    const managedFields = [{ manager: 'helm', operation: 'Update', time: ago(300), fieldsType: 'FieldsV1', fieldsV1 }];
    const changed = objects.map((item) =>
      item.kind === 'Deployment' ? { ...item, metadata: { ...item.metadata, managedFields } } : item,
    );
    const record = await collect(fakeCluster(changed));
    expect(ClusterStateRecord.parse(record)).toEqual(record);
    expect(findResult(record, 'changes of shop')).toMatchObject({
      is: 'changes',
      items: [
        { by: 'helm', object: { kind: 'Deployment', name: 'cart' }, message: 'changed', fields: ['spec.replicas'] },
      ],
    });
    expect(JSON.stringify(record)).not.toContain('managedFields');
  });
});
