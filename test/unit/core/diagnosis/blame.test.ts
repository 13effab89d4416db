// @module-tag slow

import { describe, expect, test } from 'vitest';
import type { AlertQuery } from '../../../../src/contracts/alerts/query.ts';
import { listBlamed } from '../../../../src/contracts/changes/suspect.ts';
import { addSeconds, toMillis } from '../../../../src/contracts/common/time.ts';
import type { RecordedQuery } from '../../../../src/contracts/diagnosis/cluster-state.ts';
import type { KubeObject } from '../../../../src/contracts/kubernetes/core.ts';
import type { ObservedAlert } from '../../../../src/core/diagnosis/symptoms.ts';
import { editReport } from '../../../support/aws-report-edits.ts';
import { collectReport, type Report, readReport } from '../../../support/aws-reports.ts';
import { type Repeated, timedLog } from '../../../support/builders/logs.ts';
import { cluster } from '../../../support/builders/network.ts';
import {
  ago,
  collectedAt,
  container,
  crashLoopStatus,
  deployment,
  event,
  pod,
  replicaSetName,
  running,
  service,
  template,
} from '../../../support/builders/objects.ts';
import { servicePortSpec } from '../../../support/builders/signals.ts';
import { showFirstScreen } from '../../../support/first-screen.ts';
import { stepSeries } from '../evidence/metrics/fixtures.ts';

/** What a release changed, `age` seconds ago. */
interface Release {
  age: number;
  env?: Record<string, string>;
  image?: string;
  cpu?: string;
  isReadOnly?: boolean;
  probePort?: number | string;
}
interface App extends Omit<Release, 'age'> {
  releases?: Release[];
  log?: Repeated[];
  state?: 'ready' | 'starting' | 'crashing';
  port?: number;
  /** The state of a second pod, which has the first revision. */
  olderPod?: 'ready' | 'crashing';
  /** For how many seconds the Deployment has been unavailable. */
  unavailableFor?: number;
}
interface Part {
  objects: KubeObject[];
  reads: RecordedQuery[];
}

const twoDays = 172_800;

function buildContainer(releases: readonly Release[]) {
  const env: Release['env'] = Object.assign({}, ...releases.map((release) => release.env));
  const {
    image = 'registry.example/app:1',
    cpu = '1',
    isReadOnly,
    probePort,
  }: Release = Object.assign({}, ...releases);
  return container({
    image,
    env: Object.entries(env ?? {}).map(([name, value]) => ({ name, value })),
    resources: { limits: { cpu } },
    ...(isReadOnly && { securityContext: { readOnlyRootFilesystem: true } }),
    ...(probePort && { readinessProbe: { httpGet: { path: '/healthz', port: probePort } } }),
    startupProbe: { httpGet: { port: 'http' }, periodSeconds: 10, failureThreshold: 30 },
  });
}

/** Builds a Deployment whose only pod has started with its last release. */
function buildApp(name: string, { releases = [], log = [], state = 'ready', port, olderPod, ...app }: App): Part {
  const { unavailableFor, ...first } = app;
  const all = [{ ...first, age: twoDays }, ...releases];
  const ready = state === 'ready';
  const revisions = all.map(({ age }, index) => {
    const replicas = Number(index === releases.length);
    const spec = template(name, [buildContainer(all.slice(0, index + 1))]);
    return { number: index + 1, age, replicas, available: ready ? replicas : 0, template: spec };
  });
  const age = all.at(-1)?.age ?? twoDays;
  const started = running('app', { ready, state: { running: { startedAt: ago(age - 2) } } });
  const instance = pod(`${name}-0a1b2c-x7k2p`, {
    set: replicaSetName(name, all.length),
    containers: [buildContainer(all)],
    ready,
    readySince: ready ? age - 5 : age,
    metadata: { creationTimestamp: ago(age) },
    statuses: [state === 'crashing' ? crashLoopStatus('app', 1, 'Error') : started],
  });
  const progress = {
    type: 'Progressing',
    status: 'True',
    reason: ready ? 'NewReplicaSetAvailable' : 'ReplicaSetUpdated',
  };
  const outage = unavailableFor
    ? [{ type: 'Available', status: 'False', lastTransitionTime: ago(unavailableFor) }]
    : [];
  const status = { replicas: 1, conditions: [{ ...progress, lastUpdateTime: ago(age - 5) }, ...outage] };
  const older = pod(`${name}-0a1b2c-older`, {
    set: replicaSetName(name, 1),
    ready: olderPod === 'ready',
    metadata: { creationTimestamp: ago(twoDays) },
    ...(olderPod === 'crashing' && { statuses: [crashLoopStatus('app', 1, 'Error')] }),
  });
  const reads = [instance, ...(olderPod === 'crashing' ? [older] : [])].map((item) => timedLog(item, log));
  const previous = reads.map((read) => ({ ...read, query: { ...read.query, previous: true } }) as RecordedQuery);
  return {
    objects: [
      ...deployment(name, revisions, { spec: { replicas: 1, strategy: { type: 'Recreate' } }, status }),
      instance,
      ...(olderPod ? [older] : []),
      ...(port ? [service(name, name, servicePortSpec(port))] : []),
    ],
    reads: state === 'crashing' ? [...reads, ...previous] : reads,
  };
}

const at = (age: number) => addSeconds(collectedAt, -age);
const once = (line: string, age: number): Repeated => [line, age, age];
const alertOn = (workload: string | undefined, age: number, query?: AlertQuery): ObservedAlert => ({
  namespace: 'shop',
  workload,
  severity: 'critical',
  startedAt: at(age),
  query,
});

function show(apps: Record<string, App>, alert: ObservedAlert, ...others: RecordedQuery[]) {
  const parts = Object.entries(apps).map(([name, app]) => buildApp(name, app));
  const reads = [...parts.flatMap((part) => part.reads), ...others];
  return showFirstScreen(
    cluster(
      parts.flatMap(({ objects }) => objects),
      { reads },
    ),
    { alerts: [alert] },
  );
}

describe('a release with the Recreate strategy, whose old pods took 28 seconds to stop', () => {
  const crashing = (line: string, release: Partial<Release>, unavailableFor = 328): App => ({
    ...{ env: { ROOT: '/tmp' }, state: 'crashing', unavailableFor },
    releases: [{ age: 300, ...release }],
    log: [once(line, 20)],
  });
  const panic = 'panic: assignment to entry in nil map';

  test.for<[string, App]>([
    ['a variable that the error names', crashing('FATAL cannot open /srv/www', { env: { ROOT: '/srv/www' } })],
    ['a variable that no error names', crashing(panic, { env: { ROOT: '/srv/www' } })],
    ['an image', crashing(panic, { image: 'registry.example/app:2' })],
  ])('is undone if it changed %s', ([, app]) => {
    expect(show({ cart: app }, alertOn('cart', 200)).fixes).toEqual([expect.stringMatching(/^change.revert: .* cart/)]);
  });

  test('is not undone if the outage is older than that', () => {
    const app = crashing(panic, { env: { ROOT: '/srv/www' } }, 900);
    expect(show({ cart: app }, alertOn('cart', 200)).fixes).toEqual([]);
  });
});

describe('an alert that names only a namespace', () => {
  const harmless: App = {
    releases: [{ age: 330, env: { THEME: 'dark' } }],
    env: { THEME: 'light' },
    log: [['INFO served page #', 320, 1]],
  };
  const mailer = (log: Repeated[], release: Partial<Release> = { env: { CODEC: 'msgpack' } }): App => ({
    env: { CODEC: 'json' },
    releases: [{ age: 400, ...release }],
    log: [once('INFO connected', 397), ...log],
  });
  const trace = 'ERROR consumer thread died: java.lang.IllegalStateException: no decoder';

  test.for<[string, App, string]>([
    [
      'stops its work with one error',
      mailer([once('ERROR consumer stopped: cannot decode msgpack', 395)]),
      'cannot decode',
    ],
    ['stops with an exception that names no setting', mailer([once(trace, 395)]), 'no decoder'],
    ['fails each message', mailer([['ERROR message # rejected: unknown frame', 395, 1]]), 'unknown frame'],
    [
      'fails with a new image',
      mailer([['ERROR job # failed: TypeError: to is undefined', 395, 1]], { image: 'registry.example/app:2' }),
      'TypeError',
    ],
  ])('leads to the released consumer that %s', ([, app, error]) => {
    const { text, fixes } = show({ mailer: app, wiki: harmless }, alertOn(undefined, 300));
    expect(text).toContain(error);
    expect(fixes).toEqual([expect.stringMatching(/^change.revert: .* mailer/)]);
  });

  test('leads to new errors without a release', () => {
    const log: Repeated[] = [
      ['INFO sent mail #', 900, 400],
      ['ERROR mail # bounced: mailbox locked', 395, 1],
    ];
    const { text, fixes } = show({ mailer: { log }, wiki: harmless }, alertOn(undefined, 300));
    expect(text).toMatch(/Why: .*mailer/);
    expect(fixes.join()).not.toContain('wiki');
  });

  test.for<[string, Repeated[]]>([
    ['works', [['INFO sent mail #', 390, 1]]],
    ['works after an error at its start', [once(trace, 395), ['INFO sent mail #', 390, 1]]],
    ['logs nothing', []],
  ])('undoes no release of a workload that %s', ([, log]) => {
    expect(show({ mailer: mailer(log), wiki: harmless }, alertOn(undefined, 310)).fixes).toEqual([]);
  });
});

describe('of three releases in a row, after a request has failed during the first', () => {
  /** The share of failed requests, every ten seconds. */
  function buildQuery(getShare: (age: number) => number): AlertQuery {
    const ages = Array.from({ length: 90 }, (_, index) => 890 - 10 * index);
    const values = ages.map((age): [number, number] => [toMillis(at(age)) / 1000, getShare(age)]);
    const measures = [{ query: 'errors', threshold: { operator: '>', value: 0.01 } as const }];
    const rule = { origin: 'source', measures, labels: {}, windowSeconds: 60 } as const;
    const result = { source: 'Prometheus', rule, series: [{ labels: {}, values }], violation: { from: at(410) } };
    return { alert: 'errors', title: 'HighErrorRate', result } as AlertQuery;
  }
  const stepAt = (start: number) =>
    buildQuery((age) => (age > 410 ? 0 : Math.min(1, Math.max(0.03, (start - age) / 60))));
  const blog = (error: string, prefix = 'site2_'): App => ({
    port: 80,
    env: { TITLE: 'News', PREFIX: 'site_', PAGE_SIZE: '10' },
    releases: [
      { age: 420, env: { TITLE: 'Daily' } },
      { age: 350, env: { PREFIX: prefix, PAGE_SIZE: '20' } },
      { age: 280, image: 'registry.example/app:2' },
    ],
    log: [
      [`ERROR ${error}`, 274, 1],
      ['10.0.0.1 - - "GET /post/# HTTP/1.1" 500 12', 274, 1],
    ],
  });

  test.for<[string, App, AlertQuery?]>([
    ['an error contains its value as a prefix', blog('no rows in blog.site2_options'), stepAt(345)],
    ['an error contains its value, and the alert has no query', blog('no rows in blog.site2_options')],
    ['an error contains its value as a word', blog('unknown tenant "archive"', 'archive')],
    ['only the share of failed requests shows it', blog('cannot render page #'), stepAt(345)],
  ])('the second is undone if %s', ([, app, query]) => {
    const { text, fixes } = show({ blog: app }, alertOn('blog', 400, query));
    expect(text).toContain('PREFIX');
    expect(fixes).toEqual([expect.stringContaining('PREFIX')]);
  });

  test('the first is undone if requests have kept failing since then', () => {
    const { fixes } = show({ blog: blog('cannot render page #') }, alertOn('blog', 400, stepAt(415)));
    expect(fixes).toEqual([expect.stringContaining('TITLE')]);
  });
});

describe('a release of an image and a new variable that crashes', () => {
  const crash = (error: string) => {
    const releases = [{ age: 400, image: 'registry.example/app:2.7.1', env: { APP_FEATURE_ENABLED: 'on' } }];
    const log = [once('INFO starting version 2.7.1', 40), once(`ERROR ${error}`, 39)];
    return show({ api: { releases, log, state: 'crashing' } }, alertOn('api', 300));
  };

  test.for(['app.feature-enabled', 'app.featureEnabled', '--app-feature-enabled', 'APP_FEATURE_ENABLED'])(
    'is blamed for the variable if the error spells it %s',
    (name) => {
      const { text, fixes } = crash(`${name} needs a license`);
      expect(text).toMatch(/Why: .*APP_FEATURE_ENABLED/);
      expect(text).toContain('needs a license');
      expect(fixes).toEqual([expect.stringMatching(/image.*APP_FEATURE_ENABLED/)]);
    },
  );

  test('is blamed for the image if the error only has the words of the name', () => {
    expect(crash('no app feature enabled').text).toMatch(/Why: .*image/);
  });
});

describe('a release whose pods are still starting, while none is ready', () => {
  const start = (release: Partial<Release>, ...reads: RecordedQuery[]) =>
    show(
      { api: { port: 80, env: { MODE: 'a' }, releases: [{ age: 70, ...release }], state: 'starting' } },
      alertOn('api', 20),
      ...reads,
    );
  const throttling: RecordedQuery = {
    query: { verb: 'signals', of: 'metrics' },
    result: { is: 'metrics', items: [stepSeries('cpu_throttled_percent', { workload: 'api' }, 1, 95, 3)] },
  };

  test.for<[string, Partial<Release>, ...RecordedQuery[]]>([
    ['to a twentieth', { cpu: '50m' }],
    ['to a tenth, with a new image', { cpu: '0.1', image: 'registry.example/app:2' }],
    ['to a fifth, with another setting', { cpu: '200m', env: { MODE: 'b' } }],
    ['to a half that is measured to be too little', { cpu: '500m' }, throttling],
  ])('is undone at once if it has cut the CPU limit %s', ([, release, ...reads]) => {
    const { text, fixes } = start(release, ...reads);
    expect(text).toMatch(/Why: .*cpu limit/);
    expect(fixes).toEqual([expect.stringContaining('cpu limit')]);
  });

  test.for([{ cpu: '800m' }, { cpu: '2' }, { image: 'registry.example/app:2' }, { env: { MODE: 'b' } }])(
    'is given time after the change %o',
    (release) => expect(start(release).fixes).toEqual([]),
  );
});

test('a release that fits only by its time is listed, and its revert is only an option', () => {
  const api = { env: { MODE: 'a' }, releases: [{ age: 320, env: { MODE: 'b' } }] };
  const { text, fixes, result } = show({ api }, alertOn('api', 300));
  expect(text).toContain('MODE');
  expect(text).not.toContain('probably caused');
  expect(fixes).toEqual([]);
  expect(result.findings[0]?.actions).toContainEqual(expect.objectContaining({ id: 'change.revert', onRequest: true }));
});

describe('a faulty release beside another fault', () => {
  const releases = [{ age: 400, image: 'registry.example/app:2' }];
  const faulty: App = { port: 80, releases, log: [['ERROR GET /items/# 500 TypeError: price is undefined', 394, 1]] };
  const stock: App = { port: 80, state: 'crashing', log: [once('FATAL open /etc/stock.yaml: permission denied', 40)] };

  const env = { STOCK_URL: 'http://stock' };
  const justDown: App = { ...stock, releases: [{ age: 420 }] };

  test.for<[string, App]>([
    ['has just lost one of two replicas', { ...justDown, olderPod: 'ready' }],
    ['has been down for days', stock],
  ])('is undone although a dependency %s', ([, dependency]) => {
    const { text, fixes } = show({ api: { ...faulty, env }, stock: dependency }, alertOn('api', 300));
    expect(text).toMatch(/Why: .*image .* of api/);
    expect(fixes).toContain('change.revert: Revert the image of Deployment api to revision 1');
  });

  test('is not undone if a dependency has just gone down, which can explain any error', () => {
    const { text, fixes } = show({ api: { ...faulty, env }, stock: justDown }, alertOn('api', 300));
    expect(text).toMatch(/Why: .*stock/);
    expect(fixes).toEqual([]);
  });

  test('is blamed if its crash names it, although a dependency began to log errors earlier', () => {
    const log: Repeated[] = [
      ['INFO counted item #', 900, 1],
      ['ERROR report # is malformed', 560, 1],
    ];
    const api: App = {
      env: { STOCK_URL: 'http://stock', LEVEL: 'info' },
      releases: [{ age: 400, env: { LEVEL: 'verbose' } }],
      log: [once('FATAL unknown level: verbose', 40)],
      state: 'crashing',
      olderPod: 'ready',
    };
    const { fixes } = show({ api, stock: { port: 80, log } }, alertOn('api', 300));
    expect(fixes).toEqual([expect.stringMatching(/^change.revert: .*LEVEL/)]);
  });

  test('gets its own plan if the errors of a caller name both', () => {
    const log: Repeated[] = [
      ['INFO served page #', 900, 1],
      ['ERROR dial tcp stock:80: connect: connection refused', 394, 1],
      ['ERROR GET http://prices:80/items returned 500', 394, 1],
    ];
    const api = { env: { STOCK_URL: 'http://stock:80', PRICES_URL: 'http://prices:80' }, log };
    const { result, fixes } = show({ api, stock, prices: faulty }, alertOn('api', 300));
    expect(result.findings.map((finding) => finding.object.name).sort()).toEqual(['prices', 'stock']);
    expect(fixes).toContain('change.revert: Revert the image of Deployment prices to revision 1');
  });
});

describe('a release of a database, long before it refuses writes', () => {
  const log: Repeated[] = [['ERROR query failed: cannot execute INSERT in a read-only transaction', 394, 1]];
  const cart: App = { port: 80, env: { DATABASE_URL: 'postgres://db:5432/shop' }, log };
  const release = (fields: Partial<Release>) =>
    show({ cart, db: { port: 5432, releases: [{ age: 4000, ...fields }] } }, alertOn('cart', 300));

  test.for([{ isReadOnly: true }, { isReadOnly: true, image: 'registry.example/app:2' }])(
    'is blamed if a rule finds the fault in what it set: %o',
    (fields) => expect(release(fields).text).toMatch(/Why: A change .* security context .* of db/),
  );

  test('is not blamed if it set something else', () => {
    const { text, fixes } = release({ image: 'registry.example/app:2' });
    expect(text).toContain('Why: db refuses writes.');
    expect(fixes).toEqual([]);
  });
});

// Errors cannot name a port as short as 80, and a pod that has just started does not count as failing yet.
test.for([
  { probePort: 80, age: 600 },
  { probePort: 9090, age: 10 },
])('the port of a probe is restored $age seconds after a release has set it to $probePort', ({ probePort, age }) => {
  const app: App = { probePort: 'http', releases: [{ age, probePort }], state: 'starting', olderPod: 'ready' };
  const { objects } = buildApp('api', app);
  const refusal = `Readiness probe failed: dial tcp 10.1.0.7:${probePort}: connect: connection refused`;
  const events = objects
    .filter(({ metadata }) => metadata.name.endsWith('x7k2p'))
    .map((instance) => event(instance, 'Unhealthy', refusal, { first: 1, last: 1 }));
  const { text, fixes } = showFirstScreen(cluster([...objects, ...events]), { alerts: [alertOn('api', 1)] });
  expect(text).toMatch(/Why: A change .* the port of the readiness probe/);
  expect(fixes).toEqual([expect.stringContaining('readiness probe')]);
});

test('an image is undone if it needs a column that the database lacks', () => {
  const log: Repeated[] = [
    ['ERROR column carts.coupon does not exist', 394, 1],
    ['INFO served page #', 394, 1],
  ];
  const releases = [{ age: 400, image: 'registry.example/app:2' }];
  const api = { env: { DATABASE_URL: 'postgres://db.example.com:5432/shop' }, releases, log };
  expect(show({ api }, alertOn('api', 300)).fixes).toEqual([
    expect.stringMatching(/^(?:change.revert|workload.roll-back)/),
  ]);
});

test('late metrics are named, and lower the confidence in a revert', () => {
  const api: App = { releases: [{ age: 400, image: 'registry.example/app:2' }], state: 'crashing' };
  const { values = [], ...series } = stepSeries('cpu_cores', { workload: 'api' }, 1, 1);
  const items = [{ ...series, values: values.slice(0, 30) }];
  const late = show({ api }, alertOn('api', 300), {
    query: { verb: 'signals', of: 'metrics' },
    result: { is: 'metrics', items },
  });
  const getConfidence = ({ result }: typeof late) =>
    result.findings[0]?.analysis.suspects?.[0]?.confidence ?? Number.NaN;
  expect(late.text).toContain('no data after');
  expect(getConfidence(late)).toBeLessThan(getConfidence(show({ api }, alertOn('api', 300))));
  expect(late.fixes).toHaveLength(1);
});

test('a release is not blamed if the pods without it crash in the same way', () => {
  const log = [once('FATAL the ledger is sealed', 40)];
  const releases = [{ age: 400, image: 'registry.example/app:2' }];
  const { result } = show({ api: { releases, log, state: 'crashing', olderPod: 'crashing' } }, alertOn('api', 300));
  expect(result.findings[0]?.decisions).toContainEqual(
    expect.objectContaining({ why: 'the instances without it fail in the same way' }),
  );
});

describe('a harmless release of a client', () => {
  const full = 'FATAL: sorry, too many clients already';
  const readOnly = 'ERROR: cannot execute INSERT in a read-only transaction';

  test.for<[string, string, Partial<Release>, boolean]>([
    ['has no free connections', full, { env: { THEME: 'dark' } }, true],
    ['has no free connections, and does not log that', full, { env: { THEME: 'dark' } }, false],
    ['has no free connections for a new image', full, { image: 'registry.example/app:2' }, true],
    ['is read-only', readOnly, { env: { THEME: 'dark' } }, true],
  ])('is not undone if its database %s', ([, error, release, isLogged]) => {
    const failing: Repeated[] = [
      [`ERROR query failed: ${error}`, 394, 1],
      ['10.0.0.1 - - "POST /cart HTTP/1.1" 500 12', 394, 1],
    ];
    const releases = [{ age: 400, ...release }];
    const db: App = {
      port: 5432,
      image: 'postgres:16',
      log: [['LOG: checkpoint complete', 900, 1, 60], ...(isLogged ? [[error, 394, 1] as Repeated] : [])],
    };
    // With an address that is in a Secret, no edge leads to the database.
    for (const address of [{ DATABASE_URL: 'postgres://db:5432/shop' }, {}]) {
      const cart: App = { port: 80, env: { ...address, THEME: 'light' }, releases, log: failing };
      const { text, fixes } = show({ cart, db }, alertOn('cart', 300));
      expect(text).toContain(error);
      expect(fixes).toEqual([]);
    }
  });
});

describe('a release of an ECS service', () => {
  type Edit = [text: string | RegExp, replacement: string];

  async function showReport(name: string, edits: readonly Edit[]) {
    const json = edits.reduce((text, edit) => text.replaceAll(...edit), JSON.stringify(readReport(name)));
    const { record, alerts } = await collectReport(JSON.parse(json) as Report);
    return showFirstScreen(record, { alerts });
  }
  const [pull, spot] = ['sidecar-image-cannot-be-pulled', 'spot-interruption-after-a-release'];
  const stopFor = (reason: string): Edit => [/CannotPullContainerError[^"]+/g, reason];
  const outOfMemory = stopFor('OutOfMemoryError: Container killed due to memory usage');
  const sameImage: Edit = ['search:1.40', 'search:1.41'];
  const setEarlier = (name: string, value: string): Edit => [
    new RegExp(`(search-prod:40\\\\"".*?"${name}":")\\d+`, 'g'),
    `$1${value}`,
  ];
  const goOn: Edit = ['[4,2]', '[4,0]'];
  const errors = Array.from({ length: 20 }, (_, index) => ({
    group: '/ecs/rates-prod',
    timestamp: Date.parse('2026-03-01T07:57:20Z') + 10_000 * index,
    message: 'ERROR TypeError: rate is undefined',
  }));
  const ownErrors: Edit = ['"events":[]', `"events":${JSON.stringify(errors)}`];
  const noInterruption: Edit = ['SpotInterruption', 'UserInitiated'];
  const onlyNewTasks: Edit = ['search-prod:40","stopCode"', 'search-prod:41","stopCode"'];
  const afterStart: Edit = ['TaskFailedToStart', 'EssentialContainerExited'];
  const exits = stopFor('Essential container in task exited');
  const noInterface = stopFor('Timeout waiting for network interface provisioning to complete.');
  const exitWith = (revision: number, code: number): Edit => [
    new RegExp(`(search-prod:${revision}","stopCode".*?"name":"app")`, 'g'),
    `$1,"exitCode":${code}`,
  ];
  const newSecret: Edit = [
    'search:1.41",',
    'search:1.41","secrets":[{"name":"KEY","valueFrom":"arn:aws:ssm:eu-west-1:111122223333:parameter/key"}],',
  ];

  test.for<[string, string, string, ...Edit[]]>([
    ['the image of a sidecar cannot be pulled', pull, 'trace-agent'],
    ['only its new tasks cannot pull the image of a sidecar', pull, 'trace-agent', onlyNewTasks],
    ['tasks of both revisions get no network interface', pull, 'roles and subnets', noInterface],
    ['only its new tasks get no network interface', pull, 'network interface', noInterface, onlyNewTasks],
    ['its tasks do not start for an unknown reason', pull, 'Gremlins', stopFor('Gremlins'), onlyNewTasks],
    ['tasks of both revisions exit', pull, 'Essential container', exits, afterStart],
    ['tasks of both revisions run out of memory', pull, 'OutOfMemory', outOfMemory, afterStart],
    ['it has changed no image, and one cannot be pulled', pull, 'trace-agent', sameImage, setEarlier('memory', '2048')],
    [
      'it has raised the memory that runs out',
      pull,
      'OutOfMemory',
      outOfMemory,
      sameImage,
      setEarlier('memory', '512'),
    ],
    [
      'it has changed only the CPU, and memory runs out',
      pull,
      'OutOfMemory',
      outOfMemory,
      sameImage,
      setEarlier('cpu', '1024'),
    ],
    ['a Spot task was interrupted', spot, 'interrupted'],
    ['a Spot task was interrupted, and only errors that fail no request go on', spot, 'interrupted', ownErrors],
    ['a Spot task was interrupted, and the errors go on', spot, 'interrupted', goOn],
    [
      'a task was retired',
      spot,
      'maintenance',
      ['SpotInterruption', 'TerminationNotice'],
      ['Your Spot Task was interrupted', 'Host maintenance'],
    ],
    ['the errors have ended by themselves', spot, '140', noInterruption, ['[4,2]', '[8,6]'], ['[3,1]', '[8,6]']],
  ])('is not undone if %s', async ([, name, evidence, ...edits]) => {
    const { text, fixes } = await showReport(name, edits);
    expect(text).toContain(evidence);
    expect(fixes).toEqual([]);
  });

  test.for<[string, string, string, ...Edit[]]>([
    [
      'its image cannot be pulled',
      pull,
      'not found',
      stopFor('CannotPullContainerError: registry.example/search:1.41: not found'),
      onlyNewTasks,
    ],
    ['its image runs out of memory', pull, 'OutOfMemory', outOfMemory, afterStart, onlyNewTasks],
    [
      'it has lowered the memory that runs out',
      pull,
      'OutOfMemory',
      outOfMemory,
      sameImage,
      setEarlier('memory', '4096'),
      afterStart,
      onlyNewTasks,
    ],
    ['its tasks exit', pull, 'Essential container', exits, afterStart, onlyNewTasks],
    [
      'the earlier tasks exit with another code',
      pull,
      'exit code',
      exits,
      afterStart,
      exitWith(41, 1),
      exitWith(40, 3),
    ],
    ['its container cannot be started', pull, 'format', stopFor('CannotStartContainerError: bad format'), onlyNewTasks],
    [
      'the secret that it has added cannot be read',
      pull,
      'secrets',
      stopFor('ResourceInitializationError: unable to pull secrets or registry auth'),
      newSecret,
      onlyNewTasks,
    ],
    ['its own errors outlast an interruption', spot, 'TypeError', goOn, ownErrors],
    ['its tasks answer with errors that nothing else explains', spot, '140', goOn, noInterruption],
  ])('is undone, and the reason is shown, if %s', async ([, name, evidence, ...edits]) => {
    const { text, fixes } = await showReport(name, edits);
    expect(text).toContain(evidence);
    expect(fixes).toEqual([expect.stringMatching(/^change.revert/)]);
  });
});

test('a release of a function that works is not blamed for the error of the workflow that calls it', async () => {
  const report = editReport('state-output-too-large', ({ account }) =>
    Object.assign(account.operations['GET /functions/usage-write/configuration'] ?? expect.unreachable(), {
      LastModified: '2026-03-01T07:48:00Z',
    }),
  );
  const { record, alerts } = await collectReport(report);
  const { result, text } = showFirstScreen(record, { alerts });
  expect(text).toContain('States.DataLimitExceeded');
  expect(result.findings.flatMap(({ analysis }) => listBlamed(analysis))).toEqual([]);
});
