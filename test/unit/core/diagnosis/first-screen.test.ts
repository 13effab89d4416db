// @module-tag slow

import { describe, expect, test } from 'vitest';
import type { RecordedQuery } from '../../../../src/contracts/diagnosis/cluster-state.ts';
import type { KubeObject } from '../../../../src/contracts/kubernetes/core.ts';
import { extractChanges } from '../../../../src/core/diagnosis/collect/changes.ts';
import { type Repeated, timedLog } from '../../../support/builders/logs.ts';
import { cluster, object } from '../../../support/builders/network.ts';
import {
  ago,
  collectedAt,
  container,
  crashLoopStatus,
  deployment,
  event,
  log,
  pod,
  replicaSetName,
  running,
  template,
  terminatedState,
} from '../../../support/builders/objects.ts';
import { showFirstScreen } from '../../../support/first-screen.ts';

const show = (objects: KubeObject[], reads: RecordedQuery[] = [], unreadable = {}) =>
  showFirstScreen(cluster(objects, { reads, unreadable }), {
    alerts: [{ namespace: 'shop', workload: 'books', startedAt: ago(120) }],
  });

const set = replicaSetName('books', 1);
const revision = { number: 1, template: template('books'), available: 1, replicas: 1, age: 300_000 };
const books = deployment('books', [revision], { spec: { replicas: 1 } });
const readyPod = (age: number, status = {}) =>
  pod(`${set}-x2k8d`, {
    set,
    ready: true,
    readySince: age - 60,
    metadata: { creationTimestamp: ago(age) },
    statuses: [running('app', { state: { running: { startedAt: ago(age) } }, ...status })],
  });
const steady = readyPod(9000);
const work: Repeated = ['INFO sold a book', 2400, 0, 20];

describe('a pod that is gone', () => {
  const report = (reason: string, message: string, age = 240, owner = set) =>
    event(pod(`${owner}-m4q7z`), reason, message, { type: 'Normal', count: 1, first: age, last: age });
  const killing = report('Killing', 'Stopping container app');

  test.each<[RegExp, ...KubeObject[]]>([
    [/Evicted pod: Drifted/, report('Evicted', 'Evicted pod: Drifted'), killing],
    [/node scale down/, report('ScaleDown', 'deleting pod for node scale down', 245), killing],
    [/TaintManagerEviction/, report('TaintManagerEviction', 'Marking for deletion')],
    [/Stopping container/, report('Started', 'Started container app', 400), killing],
  ])('is the headline with %s', (reason, ...events) => {
    const { overview, fixes } = show([...books, readyPod(240), ...events]);
    expect(overview.why).toMatch(reason);
    expect(overview.why).toContain('ready since 09:57 UTC');
    expect(fixes).toEqual([]);
  });

  test.each([
    ['was evicted long before', report('Evicted', 'Evicted pod', 3400)],
    ['belonged to another workload', report('Evicted', 'Evicted pod', 240, replicaSetName('books-admin', 1))],
    ['was only scaled away', killing],
  ])('is not shown if it %s', (_, item) => {
    expect(show([...books, steady, item]).text).not.toContain('m4q7z');
  });
});

test.each([
  ['at the onset', 'books', 200, true],
  ['long before', 'books', 3000, false],
  ['in reaction', 'books', 10, false],
  ['for another workload', 'maps', 200, false],
])("an autoscaler's step is shown beside a cause only at the onset: %s", (_, name, age, isShown) => {
  const spec = { scaleTargetRef: { apiVersion: 'apps/v1', kind: 'Deployment', name }, maxReplicas: 5 };
  const autoscaler = object('HorizontalPodAutoscaler', 'scaler', { spec });
  const step = event(autoscaler, 'SuccessfulRescale', 'New size: 5', { type: 'Normal', first: age, last: age });
  const logs = timedLog(steady, [work, ['ERROR write /data/index: no space left on device', 170, 0]]);
  expect(show([...books, steady, autoscaler, step], [logs]).text.includes('New size: 5')).toBe(isShown);
});

describe('beside a pod that has failed its probe since before the alert', () => {
  const unready = pod(`${set}-x2k8d`, {
    set,
    readySince: 400,
    metadata: { creationTimestamp: ago(9000) },
    statuses: [running('app', { ready: false, state: { running: { startedAt: ago(9000) } } })],
  });
  const message = 'Readiness probe failed: HTTP probe failed with statuscode: 503';
  const objects = [...books, unready, event(unready, 'Unhealthy', message, { first: 400, last: 5, count: 40 })];

  test('an error that has stopped is not the headline', () => {
    const logs = timedLog(unready, [work, ['ERROR avatar is too large', 1500, 1400]]);
    expect(show(objects, [logs]).overview.why).toContain(message);
  });

  test("an autoscaler's later step is not shown", () => {
    const spec = { scaleTargetRef: { apiVersion: 'apps/v1', kind: 'Deployment', name: 'books' }, maxReplicas: 5 };
    const autoscaler = object('HorizontalPodAutoscaler', 'scaler', { spec });
    const step = event(autoscaler, 'SuccessfulRescale', 'New size: 5', { type: 'Normal', first: 90, last: 90 });
    expect(show([...objects, autoscaler, step]).text).not.toContain('New size');
  });
});

describe('the last error of a crashed container', () => {
  const containers = [
    container({ image: 'registry.example/books:2', env: [{ name: 'APP_SHELF_ENABLED', value: 'yes' }] }),
  ];
  const released = deployment('books', [
    { ...revision, replicas: 0 },
    { number: 2, template: template('books', containers), age: 300 },
  ]);
  const crashed = (code = 1, reason = 'Error') =>
    pod('books-b', { set: replicaSetName('books', 2), containers, statuses: [crashLoopStatus('app', code, reason)] });
  const last = 'ERROR app.shelf-enabled takes one of on, off';
  const harmless = ['fonts', 'themes', 'plugins', 'covers'].flatMap((name) =>
    Array(3).fill(`ERROR skipping optional ${name}`),
  );
  const shutdown = ['pool', 'cache', 'index', 'server'].map((name) => `INFO closed the ${name}`);

  test.each([
    ['after a harmless error', crashed(), [...harmless.slice(0, 3), last]],
    ['before the lines of a shutdown', crashed(), [...harmless, last, ...shutdown]],
    ['beside a known cause', crashed(137, 'OOMKilled'), [...harmless, last, ...shutdown]],
    ['without the frames that follow it', crashed(), [last, '#0 /app/ErrorHandler.php(12): load()', '#1 {main}']],
  ])('is shown %s', (_, item, lines) => {
    const { text, overview } = show([...released, item], [log(item, lines.join('\n'))]);
    expect(text.split(last)).toHaveLength(2);
    expect(overview.seen.join()).not.toContain('#');
  });

  test.each(['queue.Full', 'struct.error: bad header', `ShelfError: ${'the shelf is locked, '.repeat(8)}giving up`])(
    'has the reason of a long traceback: %s',
    (reason) => {
      const frames = Array(150).fill('  File "/app/shelf.py", line 7, in load\n    return load(shelf)');
      const lines = [
        `${ago(60)} ERROR ${'could not start '.repeat(8)}`,
        'Traceback (most recent call last):',
        ...frames,
        reason,
      ];
      expect(show([...released, crashed()], [log(crashed(), lines.join('\n'))]).text).toContain(reason);
    },
  );

  const npm = ['code ELIFECYCLE', 'errno 1', 'Failed at the start script.'].map((line) => `npm ERR! ${line}`);
  const flush = 'ERROR failed to flush traces';

  test.each([
    ['FATAL bad checksum', flush, ...npm],
    ['{"level":60,"msg":"bad checksum"}', ...harmless],
    ['level=critical msg="bad checksum"', flush],
    ['FATAL role "guest" is unknown', 'PANIC bad checksum', flush],
  ])('is the last fatal line of a log that starts with %s', (...lines) => {
    const { text } = show([...released, crashed()], [log(crashed(), lines.join('\n'))]);
    expect(/checksum|flush|npm|skipping|guest/.exec(text)?.[0]).toBe('checksum');
  });

  test.each([
    [200, true],
    [8000, false],
  ])('is shown for a container that has run again for %i seconds: %s', (age, isShown) => {
    const item = readyPod(age, { restartCount: 1, lastState: terminatedState(1, 'Error', age) });
    expect(show([...books, item], [log(item, last), log(item, 'INFO started', false)]).text.includes(last)).toBe(
      isShown,
    );
  });
});

describe('noise', () => {
  test.each([
    '    at com.example.ErrorFilter.handle(ErrorFilter.java:41)',
    '#3 /var/www/ExceptionHandler.php(88): report()',
    "/app/lib/errors.rb:12:in `call'",
  ])('such as the frame "%s" is not shown', (frame) => {
    const { text } = show(
      [...books, steady],
      [
        timedLog(steady, [
          [frame, 100, 100],
          ['INFO sold a book', 90, 0],
        ]),
      ],
    );
    expect(text).not.toContain(frame.trim());
  });

  test('such as the record of fields that nobody owned is not a change', () => {
    const managedFields = [
      { manager: 'before-first-apply', time: ago(60), fieldsV1: { 'f:spec': { 'f:finalizers': {} } } },
    ];
    expect(extractChanges(object('Namespace', 'shop', { metadata: { managedFields } }), collectedAt)).toEqual([]);
  });
});

describe('incomplete evidence', () => {
  function cut(fromAge: number, toAge: number, ...lines: Repeated[]): RecordedQuery {
    const { query, result } = timedLog(steady, [work, ...lines]);
    return { query, result: { ...result, unread: { fromAge, toAge } } } as RecordedQuery;
  }

  test.each([
    ['a few seconds long before the alert', 1267, 1260, false],
    ['a few seconds just before the alert', 187, 180, true],
    ['many minutes in which the failure may have begun', 1500, 900, true],
  ])('is named if it can matter: %s', (_, from, to, isNamed) => {
    const { text } = show([...books, steady], [cut(from, to)]);
    expect(text.includes('were not read')).toBe(isNamed);
    expect(text).not.toContain('Could not collect');
  });

  const failure: Repeated = ['ERROR write /data/index: no space left on device', 170, 0];
  const whole = timedLog(steady, [work, failure]);

  test.each([
    ['a log that is cut at the onset', cut(400, 180, failure), {}, /were not read/],
    ['events that are forbidden', whole, { Event: 'forbidden' }, /forbidden/],
  ])('lowers the confidence, and is named beside the finding: %s', (_, read, unreadable, gap) => {
    const { overview } = show([...books, steady], [read], unreadable);
    expect(overview.confidence).toBeLessThan(show([...books, steady], [whole]).overview.confidence ?? 0);
    expect(overview.evidence.at(-1)?.caption).toMatch(gap);
  });

  test('does not weaken a cause that the platform confirms', () => {
    const killed = pod('books-b', { set, statuses: [crashLoopStatus('app', 137, 'OOMKilled')] });
    const refused: RecordedQuery = {
      ...log(killed, ''),
      result: { is: 'unknown', cause: 'forbidden', reason: 'forbidden' },
    };
    expect(show([...books, killed], [refused]).overview.confidence).toBe(0.85);
  });
});

test.each([
  ['once', 280],
  ['repeatedly', 0],
])('an error that the unready pod of a release has logged %s is shown, beside one failed check', (_, until) => {
  const containers = [container({ image: 'registry.example/books:2' })];
  const released = deployment('books', [revision, { number: 2, template: template('books', containers), age: 300 }]);
  const unready = pod('books-b', {
    set: replicaSetName('books', 2),
    containers,
    readySince: 300,
    metadata: { creationTimestamp: ago(300) },
    statuses: [running('app', { ready: false, state: { running: { startedAt: ago(290) } } })],
  });
  const probe = event(unready, 'Unhealthy', 'Readiness probe failed: HTTP probe failed with statuscode: 500');
  const error = 'ERROR the shelf key is too short';
  const logs = [
    timedLog(steady, [work]),
    timedLog(unready, [
      [error, 280, until],
      ['INFO waiting', 270, 0, 30],
    ]),
  ];
  const { text } = show([...released, steady, unready, probe], logs);
  expect(text).toContain(error);
  expect(text.match(/^(?:Why|Evidence|Seen): .*(?:probe fail|not ready)/gim), text).toHaveLength(1);
});
