// @module-tag slow

import { join } from 'node:path';
import { describe, expect, test } from 'vitest';
import { loadSnapshot } from '../../../../src/adapters/snapshot/reader.ts';
import type { Resource } from '../../../../src/contracts/common/resource.ts';
import { addSeconds } from '../../../../src/contracts/common/time.ts';
import type { KubeObject } from '../../../../src/contracts/kubernetes/core.ts';
import { collectClusterState } from '../../../../src/core/diagnosis/collect/collect.ts';
import { loadConfig } from '../../../../src/runtime/local/offline-diagnosis.ts';
import { type Repeated, timedLog } from '../../../support/builders/logs.ts';
import { object as buildObject } from '../../../support/builders/network.ts';
import { condition, kubeletStoppedCondition, node } from '../../../support/builders/nodes.ts';
import {
  ago,
  collectedAt,
  crashLoopStatus,
  event,
  log,
  pod,
  podMetrics,
  replicaSetName,
  running,
  terminatedState,
} from '../../../support/builders/objects.ts';
import { showFirstScreen } from '../../../support/first-screen.ts';
import { stepSeries } from '../evidence/metrics/fixtures.ts';
import { type ClusterContents, createFakeCluster } from './scenarios/fake-cluster.ts';
import {
  type Fixture,
  isObject,
  serviceFixture,
  unready,
  type WorkloadOptions,
  workloadFixtures,
} from './scenarios/fixtures.ts';

const { diagnosis: settings } = loadConfig(undefined);
const web = { kind: 'Service', namespace: 'shop', name: 'web' };

interface Case extends ClusterContents {
  /** What the alert is about. Null stands for no alert. */
  alert?: Resource | null;
  collect?: Partial<Parameters<typeof collectClusterState>[0]>;
}

async function investigate({ alert = web, collect, ...contents }: Case) {
  const scope = alert === null || alert.kind === 'Node' ? {} : { namespace: 'shop' };
  const options = { cluster: createFakeCluster(contents), source: 'test', at: collectedAt, mayFollow: () => true };
  const record = await collectClusterState({ ...options, scope, settings, ...collect });
  const symptoms = alert ? { alerts: [{ resource: alert, startedAt: addSeconds(record.at, -40) }] } : {};
  const { result, overview } = showFirstScreen(record, symptoms);
  const { findings } = result;
  const [first] = findings;
  return {
    first: `${first?.cause.id} ${first?.object.name}`,
    shown: overview.evidence.flatMap(({ caption, lines }) => [caption, ...lines]).join('\n'),
    evidence: findings.flatMap(({ evidence }) => evidence.map(({ message }) => message)).join('\n'),
    affected: first?.affected.map(({ kind }) => kind),
    fixes: findings.flatMap(({ object, actions }) =>
      actions.flatMap(({ id, executable, target = object }) => (executable ? `${id} ${target.name}` : [])),
    ),
    options: findings.flatMap(({ actions }) => actions.flatMap(({ id, onRequest }) => (onRequest ? id : []))),
    weighed: result.findings.flatMap(({ decisions = [] }) =>
      decisions.flatMap((item) => (item.type === 'weighed' ? item.why : [])),
    ),
  };
}

const isPod = (fixture: Fixture): fixture is KubeObject => isObject(fixture) && fixture.kind === 'Pod';
const startedAgo = (seconds: number) => ({ state: { running: { startedAt: ago(seconds) } } });

/** A workload and its Service, with one pod for each log. `ages` has the age of each pod, in seconds. */
function app(
  name: string,
  logs: Repeated[][],
  options: WorkloadOptions & { ages?: number[]; port?: number } = {},
): Fixture[] {
  const objects = workloadFixtures(`shop/${name}`, { nodes: logs.map(() => 'node-1'), ...options }).filter(isObject);
  const reads = objects.filter(isPod).map((item, index) => {
    const age = options.ages?.[index] ?? 9000;
    item.metadata.creationTimestamp = ago(age);
    const containerStatuses = [options.unhealthy?.[index] ?? running('app', startedAgo(age))];
    item.status = { ...(item.status as object), startTime: ago(age), containerStatuses };
    return timedLog(item, logs[index] ?? []);
  });
  return [...objects, ...reads, serviceFixture(`shop/${name}`, options.port ?? 80, 8080)];
}

const work: Repeated[] = [['order # stored', 300, 0]];
const failing = (line: string): Repeated[] => [
  ['order # stored', 300, 100],
  [line, 96, 0],
];
const containing = (text: string) => expect.stringContaining(text);
const usesDb = { env: { DB_URL: 'postgres://db:5432/shop' } };
const db = (age = 9000) => app('db', [[]], { ages: [age], port: 5432 });

describe('saturation explains a slow probe', () => {
  const container = {
    resources: { limits: { cpu: '200m' }, requests: { cpu: '100m' } },
    livenessProbe: { httpGet: { path: '/healthz', port: 'http' } },
  };
  function probed(message: string, status?: Record<string, unknown>): Fixture[] {
    const fixtures = app('web', [work], { container, age: 100, ...(status && { unhealthy: { 0: status } }) });
    return [...fixtures, ...fixtures.filter(isPod).map((item) => event(item, 'Unhealthy', message, { count: 40 }))];
  }
  const slow = 'probe failed: Get "http://10.1.0.10:8080/healthz": context deadline exceeded';
  const flapping = probed(`Readiness ${slow}`);
  const killed = running('app', {
    ready: false,
    restartCount: 4,
    lastState: terminatedState(137, 'Error'),
    ...startedAgo(25),
  });
  const throttled = (before: number, now: number) => ({
    metrics: [stepSeries('cpu_throttled_percent', { workload: 'web', container: 'app' }, before, now, 6)],
  });
  const signals = throttled(2, 90);

  test.each<[string, Case]>([
    ['readiness flaps', { fixtures: flapping, signals }],
    ['the liveness probe kills the container', { fixtures: probed(`Liveness ${slow}`, killed), signals }],
    ['the pod stays unready', { fixtures: probed(`Readiness ${slow}`, { ...unready, ...startedAgo(9000) }), signals }],
    [
      'only its present usage is known',
      {
        fixtures: [...flapping, ...flapping.filter(isPod).map((item) => podMetrics(item, '50Mi', '199m'))],
        alert: null,
      },
    ],
  ])('capacity is added if %s', async (_, input) => {
    expect(await investigate(input)).toMatchObject({
      fixes: ['workload.set-resources web'],
      shown: expect.stringMatching(/cpu.*deadline/is),
    });
  });

  test.each<[string, Case]>([
    ['the throttling is light', { fixtures: flapping, signals: throttled(2, 20) }],
    [
      'a starting container refuses it',
      {
        fixtures: probed('Liveness probe failed: dial tcp 10.1.0.10:8080: connect: connection refused', killed),
        signals,
      },
    ],
  ])('the probe remains the finding if %s', async (_, input) => {
    expect(await investigate(input)).toMatchObject({
      first: expect.stringMatching(/^pod\.(?:probe|readiness)/),
    });
  });
});

describe('a working pod refutes a fault in what all pods share', () => {
  const denied = "ERROR EACCES: permission denied, open '/cache/index'";
  const options = {
    spec: { volumes: [{ name: 'cache', emptyDir: {} }] },
    container: {
      volumeMounts: [{ name: 'cache', mountPath: '/cache' }],
      envFrom: [{ configMapRef: { name: 'settings' } }, { secretRef: { name: 'keys' } }],
    },
  };
  const replicas = (...logs: Repeated[][]) => [...app('web', logs, options), buildObject('ConfigMap', 'settings')];
  const requests: Repeated = ['10.0.0.# - - [x] "GET /a/# HTTP/1.1" 500 17 "-" "curl"', 96, 0];
  function crashing(line: string): Fixture[] {
    const fixtures = app('web', [work, [[line, 30, 30]]], {
      ...options,
      unhealthy: { 1: crashLoopStatus('app', 1, 'Error') },
    });
    return [
      buildObject('ConfigMap', 'settings'),
      ...fixtures,
      ...fixtures
        .filter(isPod)
        .slice(1)
        .map((item) => log(item, line)),
    ];
  }

  test.each<[string, Case, string]>([
    ['cannot read its cache', { fixtures: replicas(work, failing(denied)) }, 'pod.evict'],
    [
      'has lost a file',
      {
        fixtures: replicas(work, work, [
          ...failing("ERROR ENOENT: no such file or directory, open '/cache/index'"),
          requests,
        ]),
      },
      'pod.evict',
    ],
    [
      'has a read-only disk',
      { fixtures: replicas(failing("ERROR EROFS: read-only file system, open '/cache/index'"), work), alert: null },
      'pod.evict',
    ],
    ['crashes on its cache', { fixtures: crashing(denied) }, 'pod.delete'],
  ])('the one pod that %s can be replaced', async (_, input, action) => {
    expect(await investigate(input)).toMatchObject({
      fixes: [],
      options: [action],
      evidence: expect.stringMatching(/\/cache\/index.*same template/s),
    });
  });

  test("a caller's release is cleared without quoting the refuted cause", async () => {
    const front = { kind: 'Deployment', namespace: 'shop', name: 'front' };
    const caller = app('front', [failing('ERROR GET http://web/a returned 500')], { env: { API_URL: 'http://web' } });
    const path = ['spec', 'template', 'spec', 'containers', { key: 'name', value: 'app' }, 'image'];
    const diff = [{ path, before: 'front:old', after: 'registry.example/shop/front:1.4.2' }];
    const release = {
      type: 'updated' as const,
      at: addSeconds(collectedAt, -110),
      object: front,
      message: 'released',
      diff,
    };
    const fixtures = [...caller, ...replicas(work, failing(denied))];
    expect(await investigate({ fixtures, alert: front, signals: { changes: [release] } })).toMatchObject({
      fixes: [],
      weighed: ['what it changed cannot produce the fault of web'],
    });
  });

  const object = { kind: 'ConfigMap', namespace: 'shop', name: 'settings' };
  const changes = [{ at: addSeconds(collectedAt, -150), object, message: 'changed' }];
  test.each<[string, Case]>([
    ['both pods fail', { fixtures: replicas(failing(denied), failing(denied)) }],
    ['the other pod shows no work', { fixtures: replicas([], failing(denied)) }],
    [
      'the working pod started before a ConfigMap changed',
      { fixtures: replicas(work, failing(denied)), signals: { changes } },
    ],
    [
      'a newer pod may have read another Secret',
      {
        fixtures: app('web', [work, [[denied, 96, 0]]], { ...options, ages: [9000, 97] }).concat(
          buildObject('ConfigMap', 'settings'),
        ),
      },
    ],
    ['a restarted container may have read another Secret', { fixtures: crashing(denied.replace('/cache', '/etc')) }],
  ])('no pod is replaced if %s', async (_, input) => {
    expect(await investigate(input)).toMatchObject({ first: 'pod.permission-denied web', fixes: [] });
  });
});

describe('a known fault on the path comes before an unexplained error', () => {
  const readOnly = 'ERROR cannot execute INSERT in a read-only transaction';
  const full = 'FATAL: sorry, too many clients already';
  const calling = (name: string) => ({ env: { API_URL: `http://${name}` } });
  const noise: Repeated[] = [['ERROR could not register exporter #', 28, 20]];
  const caller = (lines: Repeated[], callee = 'orders') => app('web', [lines], { ...calling(callee), ages: [30] });
  const orders = (line: string, options = {}) => app('orders', [[...work, [line, 3000, 0, 20]]], options);

  test.each<[string, Fixture[], string]>([
    ['a read-only database', [...caller(noise), ...orders(readOnly)], readOnly],
    ['a database without free connections', [...caller(noise), ...orders(full)], full],
    [
      'a fault two calls away',
      [...caller(noise, 'cart'), ...app('cart', [work], calling('orders')), ...orders(readOnly)],
      readOnly,
    ],
    ['a database in the cluster', [...caller(noise), ...orders(readOnly, usesDb), ...db()], readOnly],
    [
      'a fault behind a failed lookup',
      [...caller([['ERROR dial tcp: lookup flags.internal: no such host', 28, 0, 2]]), ...orders(readOnly)],
      readOnly,
    ],
  ])('%s is first', async (_, fixtures, line) => {
    expect(await investigate({ fixtures })).toMatchObject({
      shown: containing(line),
      evidence: expect.not.stringContaining('no new error: orders'),
      fixes: [],
    });
  });

  test('a fault off the path is not', async () => {
    const { first } = await investigate({
      fixtures: [...caller(noise, 'cart'), ...app('cart', [work]), ...orders(readOnly)],
    });
    expect(first).toBe('workload.failure-starts-here web');
  });
});

describe('the workload that used up a node is the cause', () => {
  const alert = { kind: 'Node', name: 'node-1' };
  function pressure(type: string, resource: string, used: Record<string, string[]>): Fixture[] {
    const evict = (name: string, amount: string, index: number) =>
      pod(`${name}-old${index}`, {
        set: replicaSetName(name, 2),
        labels: { 'pod-template-hash': replicaSetName(name, 2).split('-')[1] },
        phase: 'Failed',
        statuses: [],
        status: {
          reason: 'Evicted',
          message: `The node was low on resource: ${resource}. Threshold quantity: 8Gi, available: 7Gi. Container app was using ${amount}, request is 0, has larger consumption of ${resource}. `,
        },
      });
    return [
      node('node-1', [condition(type, 'True')]),
      ...app('web', [work]),
      ...Object.entries(used).flatMap(([name, amounts]) => [
        ...app(name, [work], { nodes: ['node-2'] }),
        ...amounts.map((amount, index) => evict(name, amount, index)),
      ]),
    ];
  }
  const disk = (used: Record<string, string[]>) => pressure('DiskPressure', 'ephemeral-storage', used);

  test('in a snapshot', async () => {
    const { cluster, at } = await loadSnapshot(
      join(import.meta.dirname, '../../../fixtures/snapshots/one-workload-fills-a-node'),
    );
    const name = 'ip-10-0-1-11.eu-west-1.compute.internal';
    expect(await investigate({ fixtures: [], collect: { cluster, at }, alert: { ...alert, name } })).toMatchObject({
      first: 'pod.local-storage-exceeded archive',
      shown: containing('archive was using 58.4Gi'),
      affected: ['Node'],
      fixes: [],
    });
  });

  test.each<[string, Case]>([
    ['if a smaller one was evicted too', { fixtures: disk({ mail: ['2Gi'], video: ['50Gi'] }), alert }],
    [
      'if its pods did so together',
      { fixtures: disk({ mail: ['1Mi'], video: ['15Gi', '15Gi', '15Gi'] }), alert: null },
    ],
    [
      'if it used the memory',
      { fixtures: pressure('MemoryPressure', 'memory', { mail: ['90Mi'], video: ['12Gi'] }), alert },
    ],
    ['if it used a fifth of the disk', { fixtures: disk({ mail: ['2Gi'], video: ['16Gi'] }), alert }],
    [
      'if it used a small share of the memory',
      { fixtures: pressure('MemoryPressure', 'memory', { video: ['1100Mi'] }), alert },
    ],
    ['if the alert is about a neighbor', { fixtures: disk({ video: ['50Gi'] }) }],
  ])('%s', async (_, input) => {
    expect(await investigate(input)).toMatchObject({
      first: containing(' video'),
      shown: containing('node-1'),
      affected: expect.arrayContaining(['Node']),
      fixes: [],
    });
  });

  const leaveEvents = (fields: Record<string, unknown>) =>
    disk({ mail: ['1Mi'], video: ['50Gi'] }).map((item) => {
      const { message } = isPod(item) ? (item.status as { message?: string }) : {};
      return isPod(item) && message ? event(item, 'Evicted', message, fields) : item;
    });
  const reclaiming = event(node('node-1'), 'EvictionThresholdMet', 'Attempting to reclaim ephemeral-storage');

  test.each<[string, Fixture[], string]>([
    ['it used little', disk({ mail: ['1Mi'], video: ['200Mi'] }), '200Mi'],
    ['only its event is left', leaveEvents({ source: { host: 'node-1' } }), '50Gi'],
    ['its event names no node', [...leaveEvents({}), reclaiming], '50Gi'],
  ])('or is named beside the node, whose drain is an option, if %s', async (_, fixtures, amount) => {
    expect(await investigate({ fixtures, alert })).toMatchObject({
      first: 'node.disk-pressure node-1',
      shown: expect.stringMatching(`video.* was using ${amount}`),
      fixes: [],
      options: ['node.drain', 'node.cordon'],
    });
  });

  test.each([{ source: { host: 'node-2' } }, { first: 7000, last: 7000 }])(
    'but not by an event with %j',
    async (fields) => {
      const { evidence } = await investigate({ fixtures: [...leaveEvents(fields), reclaiming], alert });
      expect(evidence).not.toContain('was using');
    },
  );
});

describe('an alert in one namespace', () => {
  const timeout = 'Readiness probe failed: context deadline exceeded';
  function slow(name: string, nodes = ['node-1']): Fixture[] {
    const fixtures = workloadFixtures(name, { nodes, unhealthy: { 0: unready } });
    return [...fixtures, ...fixtures.filter(isPod).map((item) => event(item, 'Unhealthy', timeout))];
  }
  const fixtures = [...slow('shop/web'), serviceFixture('shop/web', 80), ...slow('mail/sender'), ...slow('find/index')];

  test('leads to the node on which the workloads of other namespaces fail too', async () => {
    expect(await investigate({ fixtures })).toMatchObject({ first: 'node.workloads-fail-together node-1', fixes: [] });
  });

  test('does not show the failing workloads of another project', async () => {
    const { evidence } = await investigate({ fixtures, collect: { mayFollow: () => false } });
    expect(evidence).toContain('ready');
    expect(evidence).not.toMatch(/sender|index/);
  });
});

describe('an alert in one namespace keeps the fix for a broken node', () => {
  const namespace = { kind: 'Namespace', name: 'shop' };
  const runtimeDown = condition('Ready', 'False', 'KubeletNotReady', 'container runtime is down');
  const broken = (fault: Record<string, unknown>) => [
    node('node-1', [fault]),
    ...app('web', [[], work], { nodes: ['node-1', 'node-2'], unhealthy: { 0: unready } }),
    ...workloadFixtures('billing/ledger', { nodes: ['node-1', 'node-3'] }),
  ];

  test.each<[string, Case]>([
    ['a stopped runtime', { fixtures: broken(runtimeDown), alert: namespace }],
    ['a stopped runtime behind a Service', { fixtures: broken(runtimeDown) }],
    ['a stopped kubelet', { fixtures: broken(kubeletStoppedCondition()) }],
    ['a kernel deadlock', { fixtures: broken(condition('KernelDeadlock', 'True', 'DockerHung')), alert: namespace }],
  ])('%s', async (_, input) => {
    expect((await investigate(input)).fixes).toEqual(['node.drain node-1']);
  });

  test.each<[string, Repeated[][], string]>([
    ['no pod fails', [work, work], 'options'],
    ['the pods of all nodes fail', [failing('ERROR no price'), failing('ERROR no price')], 'options'],
    ['only the pod on that node fails', [failing('ERROR no price'), work], 'fixes'],
  ])('but a drain needs a link to the alert: %s', async (_, logs, list) => {
    const fixtures = [
      node('node-1', [condition('KernelDeadlock', 'True', 'DockerHung')]),
      ...app('web', logs, { nodes: ['node-1', 'node-2'] }),
    ];
    expect(await investigate({ fixtures })).toMatchObject({
      [list]: expect.arrayContaining([containing('node.drain')]),
    });
  });

  test('a project sees no pods of another, and is told what is missing', async () => {
    const mayFollow = (name: string) => name !== 'billing';
    const { fixes, evidence } = await investigate({ fixtures: broken(runtimeDown), collect: { mayFollow } });
    expect(fixes).toEqual([]);
    expect(evidence).toContain('pods in other namespaces');
    expect(evidence).not.toContain('ledger');
  });
});
