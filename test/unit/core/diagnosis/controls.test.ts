// @module-tag slow

import { describe, expect, test } from 'vitest';
import type { Change } from '../../../../src/contracts/changes/change.ts';
import { listBlamed } from '../../../../src/contracts/changes/suspect.ts';
import { addSeconds } from '../../../../src/contracts/common/time.ts';
import type { ClusterStateRecord, RecordedQuery } from '../../../../src/contracts/diagnosis/cluster-state.ts';
import type { KubeObject } from '../../../../src/contracts/kubernetes/core.ts';
import { type Repeated, timedLog } from '../../../support/builders/logs.ts';
import { cluster, object } from '../../../support/builders/network.ts';
import { node } from '../../../support/builders/nodes.ts';
import {
  ago,
  collectedAt,
  container,
  crashLoopStatus,
  deployment,
  event,
  pod,
  podMetrics,
  replicaSetName,
  running,
  service,
  template,
  terminatedState,
  waiting,
} from '../../../support/builders/objects.ts';
import { servicePortSpec } from '../../../support/builders/signals.ts';
import { showFirstScreen } from '../../../support/first-screen.ts';

type Fields = Record<string, unknown>;

/** How a pod fails, and for how many seconds it has. Without a `status`, it is ready. */
interface PodState {
  status?: Fields;
  since?: number;
  warnings?: [reason: string, message: string][];
  log?: Repeated[];
  phase?: string;
  cpu?: string;
}
interface App {
  state?: PodState;
  /** The state of a second pod, which has the revision before the release. */
  earlier?: PodState;
  container?: Fields;
  /** The fields of the container that changed, `age` seconds ago. */
  release?: { age: number } & Fields;
  node?: string;
  /** The port to which its Service forwards. */
  targetPort?: number | string;
  namespace?: string;
}

const week = 604_800;
const httpProbe = { httpGet: { path: '/healthz', port: 8080 }, timeoutSeconds: 1 };
const probed = { readinessProbe: httpProbe, livenessProbe: httpProbe };
const env = (values: Record<string, string>) => ({
  env: Object.entries(values).map(([name, value]) => ({ name, value })),
});
const newImage = (age: number) => ({ age, image: 'registry.example/app:2' });

function buildApp(name: string, { state = {}, earlier, release, namespace = 'shop', targetPort = 8080, ...app }: App) {
  const { age = week, ...changed } = release ?? {};
  const first = container({ image: 'registry.example/app:1', ...probed, ...app.container });
  const revisions = [...(release ? [{ spec: first, age: week }] : []), { spec: { ...first, ...changed }, age }];
  const pods = revisions.flatMap(({ spec, age: created }, index) => {
    const own = index === revisions.length - 1 ? state : earlier;
    if (own === undefined) return [];
    const { status, since = created - 5, phase, warnings = [], log = [], cpu } = own;
    const set = replicaSetName(name, index + 1);
    const built = pod(`${set}-x7k2p`, {
      ...{
        namespace,
        set,
        containers: [spec],
        ready: status === undefined || status.ready === true,
        readySince: since,
      },
      ...(phase && { phase }),
      metadata: { creationTimestamp: ago(created) },
      statuses: [status ?? running('app', { state: { running: { startedAt: ago(created - 2) } } })],
    });
    const instance = { ...built, spec: { ...(built.spec as Fields), nodeName: app.node ?? 'node-1' } };
    const read = timedLog(instance, log);
    return {
      objects: [
        instance,
        ...warnings.map(([reason, message]) => event(instance, reason, message, { first: since, last: 5, count: 9 })),
        ...(cpu ? [podMetrics(instance, '100Mi', cpu)] : []),
      ],
      reads: [read, { ...read, query: { ...read.query, previous: true } } as RecordedQuery],
    };
  });
  const sets = revisions.map(({ spec, age: created }, index) => {
    const own = index === revisions.length - 1 ? state : earlier;
    const counts = { replicas: Number(own !== undefined), available: Number(own !== undefined && !own.status) };
    return { number: index + 1, age: created, template: template(name, [spec]), ...counts };
  });
  const isRolledOut = earlier === undefined && (state.since ?? 0) < age - 20;
  const reason = isRolledOut ? 'NewReplicaSetAvailable' : 'ReplicaSetUpdated';
  const conditions = [{ type: 'Progressing', status: 'True', reason, lastUpdateTime: ago(age - 5) }];
  return {
    objects: [
      ...deployment(name, sets, { spec: { replicas: 1 }, status: { replicas: 1, conditions } }, namespace),
      ...pods.flatMap(({ objects }) => objects),
      ...(namespace === 'shop'
        ? [service(name, name, { ...servicePortSpec(8080), ports: [{ port: 8080, targetPort }] })]
        : []),
    ],
    reads: pods.flatMap(({ reads }) => reads),
  };
}

interface Surroundings extends Pick<ClusterStateRecord, 'databases'> {
  objects?: KubeObject[];
  changes?: Change[];
}

/** Diagnoses an alert on `cart`. `blamed` has the objects whose changes are named as a cause. */
function investigate(apps: Record<string, App>, { objects = [], changes, databases }: Surroundings = {}) {
  const parts = Object.entries(apps).map(([name, app]) => buildApp(name, app));
  const history = { query: { verb: 'signals', of: 'changes' }, result: { is: 'changes', items: changes } };
  const reads = [...parts.flatMap((part) => part.reads), ...(changes ? [history as RecordedQuery] : [])];
  const record = cluster([node('node-1'), node('node-2'), ...objects, ...parts.flatMap((part) => part.objects)], {
    reads,
  });
  const alert = { namespace: 'shop', workload: 'cart', startedAt: addSeconds(collectedAt, -60) };
  const { result, text, fixes } = showFirstScreen({ ...record, databases }, { alerts: [alert] });
  const { findings } = result;
  return {
    text,
    fixes,
    first: findings[0]?.object.name,
    affected: findings[0]?.affected.map(({ name }) => name).sort(),
    blamed: findings.flatMap(({ analysis }) => listBlamed(analysis).map((suspect) => suspect.object.name)),
  };
}

const deadline = 'probe failed: Get "http://10.1.0.7:8080/healthz": context deadline exceeded';
const unready = (since: number, message = `Readiness ${deadline}`): PodState => ({
  since,
  status: running('app', { ready: false, state: { running: { startedAt: ago(1400) } } }),
  warnings: [['Unhealthy', message]],
});
const restarted = (since: number): PodState => ({
  since,
  status: running('app', {
    ...{ ready: false, restartCount: 1, state: { running: { startedAt: ago(60) } } },
    lastState: terminatedState(137, 'Error', 62, { startedAt: ago(1400) }),
  }),
  warnings: [
    ['Unhealthy', `Readiness ${deadline}`],
    ['Unhealthy', `Liveness ${deadline}`],
  ],
});
const crashing = (since: number, line?: string, exitCode = 1): PodState => ({
  since,
  status: crashLoopStatus('app', exitCode, 'Error'),
  log: line ? [[line, 31, 31]] : [],
});
const refusedPull = (since: number, tag: number, reason: string): PodState => ({
  ...{ since, phase: 'Pending' },
  status: waiting('app', 'ImagePullBackOff', `Back-off pulling image "registry.example/app:${tag}"`),
  warnings: [['Failed', `Failed to pull image "registry.example/app:${tag}": ${reason}`]],
});
const neighbors = (state: PodState, app: App = {}) => ({
  search: { state, ...app },
  mailer: { state, ...app },
  reports: { state, ...app },
});

describe('workloads that fail together on a node', () => {
  const release = newImage(1500);

  test.for<[string, Record<string, App>]>([
    ['their probes restart them', { cart: { release, state: restarted(150) }, ...neighbors(restarted(150)) }],
    [
      'they are in other namespaces, and their probes are of other kinds',
      {
        cart: { release: newImage(240), state: { ...restarted(150) } },
        search: { namespace: 'find', state: unready(130, 'Readiness probe failed: dial tcp 10.1.0.9:80: i/o timeout') },
        mailer: { namespace: 'mail', state: unready(170, 'Readiness probe failed: command "ping" timed out') },
        wiki: {},
      },
    ],
    [
      'the release has changed a variable, and they were failing before it',
      {
        cart: { container: env({ MODE: 'a' }), release: { age: 200, ...env({ MODE: 'b' }) }, state: restarted(198) },
        ...neighbors(restarted(280)),
      },
    ],
    [
      'the earlier revision is ready, but its probe has just restarted it',
      {
        cart: {
          ...{ release: newImage(200), state: restarted(198) },
          earlier: { ...restarted(230), status: { ...restarted(230).status, ready: true } },
        },
        ...neighbors(restarted(230)),
      },
    ],
    [
      'a signal ends their processes',
      { cart: { release, state: crashing(150, undefined, 135) }, ...neighbors(crashing(140, undefined, 135)) },
    ],
  ])('refute a release, and the node is named, if %s', ([, apps]) => {
    expect(investigate(apps)).toMatchObject({
      first: 'node-1',
      affected: expect.arrayContaining(['cart', 'mailer', 'search']),
      text: expect.stringContaining('mailer'),
      blamed: [],
      fixes: [],
    });
  });

  test('leave a release in doubt only if it has never worked, and it is blamed once they recover', () => {
    const untried = { release: newImage(200), state: restarted(198) };
    const doubt = 'The latest release of cart has never worked';
    expect(investigate({ cart: untried, ...neighbors(restarted(230)) }).text).toContain(doubt);
    expect(investigate({ cart: untried, ...neighbors({}) }).blamed).toContain('cart');
    const tried = { release, state: restarted(150) };
    expect(investigate({ cart: tried, ...neighbors(restarted(150)) }).text).not.toContain(doubt);
  });

  const cart = { release, state: restarted(150) };
  const settings = { kind: 'ConfigMap', namespace: 'shop', name: 'settings' };
  const readsSettings = { container: { envFrom: [{ configMapRef: { name: 'settings' } }] } };
  const edit = {
    ...{ type: 'updated' as const, at: addSeconds(collectedAt, -170), object: settings, message: 'changed' },
    diff: [{ path: ['data', 'MODE'], before: 'fast', after: 'safe' }],
  };

  test.for<[string, Record<string, App>, Surroundings?]>([
    [
      'they call the released workload',
      { cart, ...neighbors(restarted(140), { container: env({ CART_URL: 'http://cart:8080' }) }) },
    ],
    ['they got the same release', { cart, ...neighbors(restarted(150), { release }) }],
    [
      'they read the same changed ConfigMap',
      { cart: { state: restarted(150), ...readsSettings }, ...neighbors(restarted(150), readsSettings) },
      { objects: [object('ConfigMap', 'settings', { data: { MODE: 'safe' } })], changes: [edit] },
    ],
    ['they have been failing for much longer', { cart, ...neighbors(restarted(1200)) }],
    ['they run on another node', { cart, ...neighbors(restarted(150), { node: 'node-2' }) }],
    [
      'the released workload uses up the node',
      { cart: { release, state: { ...restarted(150), cpu: '3700m' } }, ...neighbors(restarted(150)) },
    ],
    [
      'the release has just asked for more',
      {
        cart: {
          ...{ container: env({ WORKERS: '2' }), state: restarted(150) },
          release: { age: 260, ...env({ WORKERS: '64' }) },
        },
        ...neighbors(restarted(150)),
      },
    ],
    [
      'each of them crashes with an error of its own',
      {
        cart: { release: newImage(150), state: crashing(148, 'FATAL TypeError: price is undefined') },
        search: { namespace: 'a', state: crashing(170, 'FATAL the index is corrupt') },
        mailer: { namespace: 'b', state: crashing(160, 'FATAL no templates were found') },
        reports: { namespace: 'c', state: crashing(140) },
        wiki: { namespace: 'd', state: crashing(150) },
      },
    ],
    [
      'each of them has just had a release of its own',
      {
        cart: { release: newImage(250), state: restarted(150) },
        search: { namespace: 'a', release: newImage(270), state: restarted(170) },
        mailer: { namespace: 'b', release: newImage(230), state: restarted(130) },
      },
    ],
    [
      'the released pod never worked, and they did when it started',
      { cart: { release: newImage(200), state: restarted(198) }, ...neighbors(restarted(150)) },
    ],
    [
      'the released pod never worked, and they have been failing for days',
      { cart: { release: newImage(200), state: restarted(198) }, ...neighbors(unready(200_000)) },
    ],
    [
      'the earlier revision still works on that node',
      { cart: { release: newImage(200), state: restarted(198), earlier: {} }, ...neighbors(restarted(230)) },
    ],
    [
      'each of them has been failing since an earlier release of its own',
      {
        cart: { release: newImage(200), state: refusedPull(198, 2, 'not found'), earlier: {} },
        search: { release: newImage(1200), state: refusedPull(1198, 2, 'not found') },
        mailer: { release: newImage(2400), state: refusedPull(2398, 2, 'not found') },
      },
    ],
    [
      'they are few among many that work',
      {
        cart,
        ...neighbors(restarted(150)),
        ...Object.fromEntries([...'abcdefghij'].map((name) => [`app${name}`, {}])),
      },
    ],
  ])('do not refute a change if %s', ([, apps, surroundings]) => {
    const { blamed, first } = investigate(apps, surroundings);
    expect(blamed).toContain(surroundings ? 'settings' : 'cart');
    expect(first).not.toBe('node-1');
  });
});

describe('the pods of the earlier revision', () => {
  const release = newImage(200);
  const serving = (line: string, from = 900): PodState => ({
    log: [
      ['INFO order # stored', from, 100],
      [line, 96, 0],
    ],
  });
  const sealed = 'ERROR order # failed: the ledger is sealed';
  const missingColumn = 'ERROR column "total" does not exist';
  const failsFromStart = (line: string): PodState => ({ log: [[line, 96, 0]] });
  const unavailable = 'Readiness probe failed: HTTP probe failed with statuscode: 503';

  test.for<[string, PodState, PodState]>([
    ['fail their probes too', unready(198, unavailable), unready(180, unavailable)],
    ['log the same new error', failsFromStart(sealed), serving(sealed)],
    ['cannot be pulled either', refusedPull(198, 2, 'unexpected EOF'), refusedPull(150, 1, 'unexpected EOF')],
  ])('refute a release if they %s', ([, state, earlier]) => {
    expect(investigate({ cart: { release, state, earlier } })).toMatchObject({ blamed: [] });
  });

  test.for<[string, PodState, PodState]>([
    ['crash on a migration that it ran', crashing(198, 'FATAL TypeError: x is null'), crashing(150, missingColumn)],
    ['crash with an error, and its own pods without one', crashing(198), crashing(150, missingColumn)],
    ['log other errors', failsFromStart('ERROR TypeError: x is null'), serving(missingColumn)],
    ['are refused for another reason', refusedPull(198, 2, 'not found'), refusedPull(150, 1, 'unexpected EOF')],
  ])('do not refute it if they %s', ([, state, earlier]) => {
    expect(investigate({ cart: { release, state, earlier } }).blamed).toEqual(['cart']);
  });
});

describe('a failure before any container has run', () => {
  const creating = (reason: string, message: string): PodState => ({
    ...{ since: 398, phase: 'Pending', status: waiting('app', 'ContainerCreating', '') },
    warnings: [[reason, message]],
  });

  test.for<[string, PodState]>([
    ['a sandbox', creating('FailedCreatePodSandBox', 'Failed to create pod sandbox: the plugin gave no address')],
    ['a mount', creating('FailedMount', 'MountVolume.SetUp failed for volume "data": the driver is gone')],
    ['an unknown step', creating('Blocked', 'the node refuses registry.example/app:2 for now')],
  ])('is not blamed on an image: %s', ([, state]) => {
    expect(investigate({ cart: { release: newImage(400), state, earlier: {} } }).blamed).toEqual([]);
  });
});

describe('a release that changes the ports of a container', () => {
  const http = { name: 'http', containerPort: 8080, protocol: 'TCP' };
  const metrics = { name: 'metrics', containerPort: 9090, protocol: 'TCP' };
  const release = { age: 200, ports: [http, metrics] };
  const web: App = {
    container: env({ CART_URL: 'http://cart:8080' }),
    state: { log: [['ERROR dial tcp cart:8080: connect: connection refused', 96, 0]] },
  };

  test.for([9999, 'htp'])('is not blamed for the target port %s if it only adds a port', (targetPort) => {
    expect(investigate({ cart: { release, targetPort }, web })).toMatchObject({
      blamed: [],
      fixes: [expect.stringMatching(/^service.set-port/)],
    });
  });

  test('is not blamed for a crash if it only adds a port', () => {
    expect(investigate({ cart: { release, state: crashing(150, 'FATAL license expired') } }).blamed).toEqual([]);
  });

  test('is blamed if it renames the port that a Service targets', () => {
    const cart = { targetPort: 'http', release: { age: 200, ports: [{ ...http, name: 'web' }] } };
    expect(investigate({ cart, web }).blamed).toEqual(['cart']);
  });

  test('is blamed if it adds a host port that is taken', () => {
    const state: PodState = {
      ...{ since: 198, status: crashLoopStatus('app', 128, 'StartError') },
      warnings: [['Failed', 'cannot open host port 9090: address already in use']],
    };
    const cart = { release: { age: 200, ports: [http, { ...metrics, hostPort: 9090 }] }, state };
    expect(investigate({ cart }).blamed).toEqual(['cart']);
  });
});

describe('a server that some calls do not reach', () => {
  const timeout = 'ERROR dial tcp db:8080: i/o timeout';
  const request = (path: string, status: number) => `10.0.0.# - - [x] "GET ${path} HTTP/1.1" ${status} 17 "-" "curl"`;
  const tcpProbe = { readinessProbe: { tcpSocket: { port: 8080 } }, livenessProbe: undefined };
  const client = (log: Repeated[]): App => ({ container: env({ DB_URL: 'mysql://db:8080/shop' }), state: { log } });
  const db = { container: tcpProbe };

  test.for<[string, App]>([
    ['answers a probe', {}],
    ['only accepts connections', db],
    ['has just been restarted', { ...db, release: { age: 40 } }],
  ])("is not blamed on its client's image if it %s", ([, server]) => {
    const log: Repeated[] = [
      [request('/posts', 500), 280, 0],
      [timeout, 280, 0],
    ];
    expect(investigate({ cart: { ...client(log), release: newImage(300) }, db: server }).blamed).toEqual([]);
  });
});
