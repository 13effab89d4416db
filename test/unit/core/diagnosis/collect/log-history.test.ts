// @module-tag slow

import { join } from 'node:path';
import { describe, expect, test } from 'vitest';
import { addSeconds } from '../../../../../src/contracts/common/time.ts';
import { ClusterStateRecord } from '../../../../../src/contracts/diagnosis/cluster-state.ts';
import { diagnose } from '../../../../../src/core/diagnosis/diagnose.ts';
import { collectForAlerts } from '../../../../../src/core/diagnosis/on-demand.ts';
import { toDiagnosis } from '../../../../../src/core/diagnosis/result.ts';
import { getWorkloadView } from '../../../../../src/core/evidence/cluster/workloads/workload-view.ts';
import { type ContainerLog, readContainerLogs } from '../../../../../src/core/evidence/logs/container-log.ts';
import { summarizeEntry } from '../../../../../src/core/evidence/logs/entries.ts';
import { compareRates } from '../../../../../src/core/evidence/logs/rates.ts';
import { createClusterState } from '../../../../../src/core/evidence/state/cluster-state.ts';
import type { Cluster } from '../../../../../src/core/platform/ports/cluster.ts';
import { translateExport } from '../../../../../src/runtime/local/earlier-exports.ts';
import { collectOfflineState, loadConfig } from '../../../../../src/runtime/local/offline-diagnosis.ts';
import { collectedAt } from '../../../../support/builders/objects.ts';
import { createFakeCluster } from '../scenarios/fake-cluster.ts';
import { unready, workloadFixtures } from '../scenarios/fixtures.ts';

const settings = loadConfig(undefined).diagnosis;
const ago = (seconds: number) => addSeconds(collectedAt, -seconds);

type Line = { age: number; text: string };
/** Logs a record every `every` seconds, from `from` to `to` seconds ago. */
const repeat = (text: string | ((index: number) => string), from: number, to: number, every: number): Line[] =>
  Array.from({ length: Math.ceil((from - to) / every) }, (_, index) => ({
    age: from - index * every,
    text: typeof text === 'string' ? text : text(index),
  }));
const work = (from: number, every: number) => repeat((index) => `INFO stored order ${index}`, from, 0, every);
const frames = (format: (index: number) => string) => Array.from({ length: 120 }, (_, index) => format(index));
/** Returns a word of its own for each number, so that each makes a template. */
const toWord = (index: number) => [...String(index)].map((digit) => 'ghijklmnop'[Number(digit)]).join('');

/** Collects workloads that all have the same log, and serves it as the kubelet does. The second is not ready. */
async function collect(records: Line[], { workloads = 1, alertedAgo = 0, failsByTime = false } = {}) {
  const all = records
    .sort((a, b) => b.age - a.age)
    .flatMap(({ age, text }) =>
      text.split('\n').map((line) => ({ age, line: `${ago(age).replace('Z', '000000Z')} ${line}\n` })),
    );
  const readByTime = new Set<string>();
  const logs: Cluster['logs'] = async ({ pod, lines, period }) => {
    if (period) readByTime.add(pod.split('-')[0] ?? '');
    if (period && failsByTime) throw new Error('timeout');
    const found = all.filter(({ age }) => age <= (period?.sinceSeconds ?? age) && age > (period?.untilSeconds ?? -1));
    const kept = period?.untilSeconds === undefined ? found.slice(-lines) : found.slice(0, lines);
    return kept.map(({ line }) => line).join('');
  };
  const fixtures = Array.from({ length: workloads }, (_, index) =>
    workloadFixtures(`shop/app${index}`, index === 1 ? { unhealthy: { 0: unready } } : {}),
  ).flat();
  const cluster = { ...createFakeCluster({ fixtures }), logs };
  const resource = { kind: 'Deployment', namespace: 'shop', name: 'app0' };
  const alerts = alertedAgo ? [{ resource, severity: 'low' as const, startedAt: ago(alertedAgo), labels: {} }] : [];
  const record = await collectForAlerts({ cluster, source: 'test', at: collectedAt, scope: {}, settings }, alerts);
  const stored = record.reads.flatMap(({ result }) => (result.is === 'text' ? result : []));
  return { record, stored, readByTime, log: readFirstLog(ClusterStateRecord.parse(record)) };
}

function readFirstLog(record: ClusterStateRecord): ContainerLog {
  const cluster = createClusterState(record);
  const [workload] = record.reads.flatMap(({ query, result }) =>
    query.verb === 'list' && query.kind === 'Deployment' && result.is === 'objects' ? result.objects : [],
  );
  const result = workload && getWorkloadView(cluster, workload);
  return (
    (result?.is === 'found' && readContainerLogs(cluster, result.view)[0]) || expect.unreachable('No log was read.')
  );
}

/** Returns the count and the times of the records whose summary has a text. */
function find({ earlier, templates }: ContainerLog, text: string) {
  const lines = [...earlier.values(), ...templates.values()]
    .flat()
    .filter((line) => summarizeEntry(line).includes(text));
  return { count: lines.reduce((sum, { count }) => sum + count, 0), first: lines[0]?.at, last: lines.at(-1)?.at };
}

const readSnapshot = async (name: string) =>
  readFirstLog(
    await collectOfflineState({ snapshot: join(import.meta.dirname, '../../../../fixtures/diagnosis', name) }, {}),
  );

describe('a snapshot', () => {
  test('keeps an error that the last lines do not reach', async () => {
    expect(find(await readSnapshot('error-early-in-a-busy-log'), 'is not writable')).toEqual({
      count: 5,
      first: '2026-11-03T09:45:00.000Z',
      last: '2026-11-03T09:45:20.000Z',
    });
  });

  test('keeps the exceptions of two long stack traces, and the work before them', async () => {
    const log = await readSnapshot('two-long-stack-traces');
    expect(find(log, 'this account has been locked').count).toBe(2);
    expect(find(log, 'GET /account 200').count).toBe(70);
  });
});

describe('a log that is read by time', () => {
  const java = (frame: number) => `\tat org.example.web.Filter${frame}.doFilter(Filter.java:${frame})`;
  const javaTrace = [
    'ServletException: failed',
    ...frames(java),
    'Caused by: java.io.IOException: disk is full',
    ...frames(java),
  ];

  test.each([
    ['Java', ['2026-03-09 08:00:00 ERROR Request failed', ...javaTrace]],
    [
      'Python',
      [
        'Traceback (most recent call last):',
        ...frames((frame) => `  File "/app/step${frame}.py", line 1, in run\n    return next_step()`),
        'OSError: disk is full',
      ],
    ],
    ['JSON', [JSON.stringify({ level: 'error', message: 'Request failed', stack_trace: javaTrace.join('\n') })]],
  ])('counts each long %s stack trace once, with its innermost exception', async (_, trace) => {
    const { log, stored } = await collect([...work(1200, 2), ...repeat(trace.join('\n'), 600, 0, 20)]);
    expect(find(log, 'disk is full')).toEqual({ count: 30, first: ago(600), last: ago(20) });
    expect(find(log, 'stored order').count).toBe(600);
    expect(log.lines).toHaveLength(settings.logLines);
    expect(log.unread).toBeUndefined();
    expect(JSON.stringify(stored[0]).length).toBeLessThan(50_000);
  });

  test('shows the rates on both sides of a surge that the last lines do not reach', async () => {
    const { log } = await collect([
      ...repeat('WARN slow query', 2400, 300, 10),
      ...repeat('WARN slow query', 300, 0, 0.2),
    ]);
    const rates = compareRates([log], { earliest: ago(330), latest: ago(300) }, () => true);
    expect(rates?.before).toBeLessThan(0.15);
    expect(rates?.after).toBeCloseTo(5, 0);
  });

  test('prefers errors if there are too many templates, and says when errors were not kept', async () => {
    const chatter = (level: string) => repeat((index) => `${level} loaded ${toWord(index)}`, 2000, 0, 1);
    const error = { age: 1500, text: 'ERROR license has expired' };
    const { log, stored } = await collect([...chatter('INFO'), error]);
    expect(find(log, 'license has expired').count).toBe(1);
    expect(log.unread).toBeUndefined();
    expect(JSON.stringify(stored[0]?.earlier).length).toBeLessThan(35_000);
    expect((await collect([...chatter('WARN'), error])).log.unread).toMatch(/^\d+ errors and warnings .* not kept$/);
  });

  test('has the start and the end of a period that is too long, and says what lies between', async () => {
    const { log } = await collect(work(2500, 0.1));
    expect(log.periods).toEqual([
      { from: ago(2500), to: ago(2300.1) },
      { from: ago(2000), to: collectedAt },
    ]);
    expect(log.unread).toBe(`the lines from ${ago(2300.1)} to ${ago(2000)} were not read`);
    expect(compareRates([log], { earliest: ago(2200), latest: ago(100) }, () => true)?.before).toBeCloseTo(10, 0);
  });

  test('keeps its last lines if the longer read fails', async () => {
    const { log } = await collect(work(600, 1), { failsByTime: true });
    expect(log.lines).toHaveLength(200);
    expect(log.unread).toBe(`the lines before ${ago(200)} were not read`);
  });

  test.each([
    ['huge lines have used up the read', repeat(`INFO ${'a.b '.repeat(2000)}`, 300, 0, 1), false],
    ['only its older lines are missing', work(600, 1), true],
  ])('without an alert, says whether a workload is healthy if %s', async (_, lines, healthy) => {
    const { record } = await collect(lines, { failsByTime: true });
    expect(toDiagnosis(diagnose(record, {})).healthy).toBe(healthy);
  });

  test('is redacted before it is folded', async () => {
    const key = ['-----BEGIN PRIVATE KEY-----', 'first part', 'second part', '-----END PRIVATE KEY-----'].join('\n');
    const secrets = [key, 'ERROR login failed, password=hunter2'].map((text) => ({ age: 900, text }));
    const { stored } = await collect([...work(1000, 1), ...secrets]);
    expect(JSON.stringify(stored)).toContain('login failed');
    expect(JSON.stringify(stored)).not.toMatch(/hunter2|second part/);
  });

  test('reaches back to before an old alert', async () => {
    const { log } = await collect([...work(9000, 5), { age: 7500, text: 'ERROR lost the lease' }], {
      alertedAgo: 7200,
    });
    expect(find(log, 'lost the lease').first).toBe(ago(7500));
  });
});

test("reads only the logs of failing pods and those on an alert's path by time in a large scope", async () => {
  const { readByTime } = await collect(work(201, 1), { workloads: 41, alertedAgo: 60 });
  expect(readByTime).toEqual(new Set(['app0', 'app1']));
});

test('replays the earlier lines of an older export with a count of 1', async () => {
  const { record } = await collect(work(10, 1));
  const earlier = { text: 'ERROR no lease\nERROR no lease\n', ages: [500, 400] };
  const reads = record.reads.map((read) =>
    read.result.is === 'text' ? { ...read, result: { ...read.result, earlier } } : read,
  );
  const { evidence } = translateExport({ evidence: { ...record, reads } }) as { evidence: unknown };
  const log = readFirstLog(ClusterStateRecord.parse(evidence));
  expect(find(log, 'no lease')).toEqual({ count: 2, first: ago(500), last: ago(400) });
  expect(log.periods).toHaveLength(2);
});
