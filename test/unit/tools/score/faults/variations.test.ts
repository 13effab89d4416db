import { createRequire } from 'node:module';
import { runInNewContext } from 'node:vm';
import { expect, test } from 'vitest';
import { toInstant } from '../../../../../src/contracts/common/time.ts';
import { readSource } from '../../../../../tools/score/faults/applications/application.ts';
import { getApplication } from '../../../../../tools/score/faults/applications/registry.ts';
import { Case, type Logging } from '../../../../../tools/score/faults/case.ts';
import { applyChanges, hashJson } from '../../../../../tools/score/faults/change.ts';
import { createGenerator, listCaseIds } from '../../../../../tools/score/faults/generator.ts';
import { findTruth } from '../../../../../tools/score/faults/operators/runtime.ts';
import { listTrialAlerts } from '../../../../../tools/score/faults/replay.ts';
import { createResponse } from '../../../../../tools/score/faults/responders/responder.ts';
import { isUndone, listKnownChanges } from '../../../../../tools/score/faults/truth.ts';
import { applyLogging } from '../../../../../tools/score/faults/variations/logging.ts';

const screener = { screen: () => Promise.reject(new Error('No varied case is screened.')), listHarmless: () => [] };

async function generateCases(seed: string, ids: readonly string[]): Promise<Case[]> {
  const generate = createGenerator({ seed, schemas: {}, screener, existing: [] });
  return Case.array().parse(await Promise.all(ids.map(generate)));
}
const disrupted = await generateCases('1', listCaseIds({ 'no-change': 20 }, true));

test('varied cases have numbers of their own, in two families', () => {
  const ids = listCaseIds({ 'one-change': 1, compound: 1, 'no-change': 2 }, true);
  expect(ids).toEqual(['one-change-501', 'no-change-501', 'no-change-502']);
});

test('twenty disruptions are distinct, have a truth, and cover every variation', () => {
  const listValues = (read: (subject: Case) => string | undefined) =>
    [...new Set(disrupted.flatMap((subject) => read(subject) ?? []))].sort();
  expect(listValues(({ application, faults }) => hashJson([application, faults]))).toHaveLength(20);
  expect(disrupted.filter((subject) => findTruth(subject) === undefined)).toEqual([]);
  expect(listValues(({ ingressAlert }) => ingressAlert)).toEqual(['probe', 'traefik']);
  expect(listValues(({ queueAlert }) => queueAlert)).toEqual(['alone', 'with-others']);
  expect(listValues(({ queueAlert, operator }) => queueAlert && operator)).toEqual([
    'backlog',
    'hang',
    'load',
    'stopped-worker',
  ]);
  expect(listValues(({ logging }) => logging?.style)).toEqual(['quiet', 'stack-traces']);
});

test('a harmless release of a program keeps its logging style', () => {
  const releases = disrupted.flatMap(({ setup = [], before }) =>
    before.flat().flatMap(({ build }) => {
      const first = setup.find((change) => build && change.build?.file === build.file)?.build;
      return first ? [build?.source.startsWith(first.source)] : [];
    }),
  );
  expect(new Set(releases)).toEqual(new Set([true]));
});

test('a fault in an Ingress is undone by the Ingress of the first release', async () => {
  for (const subject of await generateCases('1', listCaseIds({ 'one-change': 8 }, true))) {
    const { manifests } = getApplication(subject.application);
    const faults = listKnownChanges(subject).filter(({ role }) => role === 'fault');
    const states = [[], faults.map(({ change }) => change)].map((changes) => [
      ...applyChanges(manifests, [...(subject.setup ?? []), ...changes]).values(),
    ]);
    expect(faults.map((fault) => states.map((objects) => isUndone(fault, objects)))).toEqual([[true, false]]);
    expect(faults[0]?.original).toBeDefined();
  }
});

test('a replay reads the labels of an alert', () => {
  const labels = { namespace: 'shop-20001', ingress: 'web', severity: 'critical' };
  const alerts = [{ at: 60_000, name: 'RequestsFailing', object: 'Ingress/web', severity: 'critical', labels }];
  const response = createResponse();
  const times = { injectedAt: 0, watchMs: 0, endedAt: 0 };
  const observation = { ...times, alerts, response, samples: [], undone: [], survivesRestart: false };
  const trial = { case: disrupted[0] as Case, observation, wasOverloaded: false, load: 1 };
  expect(listTrialAlerts(trial, toInstant(70_000))).toMatchObject([
    { labels, resource: { kind: 'Ingress', name: 'web', namespace: 'shop-20001' } },
  ]);
});

/** Runs the gateway of `media` with a queue that refuses jobs. Returns what it logs for requests at these seconds. */
async function readGatewayLog(logging: Logging, seconds: readonly number[]): Promise<string[]> {
  const lines: string[] = [];
  let now = 0;
  let handle = async (_request: object, _response: object) => {};
  const modules: Record<string, unknown> = {
    'node:fs': { readFileSync: () => '{}' },
    'node:http': {
      createServer(listener: typeof handle) {
        handle = listener;
        return { listen() {} };
      },
    },
    ioredis: class {
      options = {};
      on() {}
      lpush = () => Promise.reject(new Error(`WRONGPASS for client ${now}`));
    },
  };
  runInNewContext(applyLogging(logging, 'media/gateway.cjs', readSource('media/gateway.cjs')), {
    require: (name: string) => modules[name] ?? createRequire(import.meta.url)(name),
    console: { log: (line: string) => lines.push(JSON.parse(line).msg) },
    Date: Object.assign(class {}, { now: () => now }),
    process,
    URL,
  });
  for (const second of seconds) {
    now = 1e12 + second * 1000;
    for (const url of ['/formats', '/captions?text=a']) await handle({ url }, { writeHead: () => ({ end() {} }) });
  }
  return lines;
}

test('every failed request logs a long trace that ends with the real cause', async () => {
  const lines = await readGatewayLog({ style: 'stack-traces', frames: 180 }, [0, 2]);
  const traces = lines.filter((line) => line.includes('500:'));
  expect(traces).toHaveLength(2);
  expect(traces[0]?.match(/^ +at .*\/lib\/\w+\.js/gm)).toHaveLength(180);
  expect(traces[0]?.split('\nCaused by: ').map((part) => part.includes('WRONGPASS'))).toEqual([false, false, true]);
});

test.each([
  [60, 2],
  [86_400, 1],
])('a quiet program with an interval of %i seconds logs an error %i times', async (repeatSeconds, count) => {
  const lines = await readGatewayLog({ style: 'quiet', repeatSeconds }, [0, 2, 59, 61, 90]);
  expect(lines).toEqual(Array(count).fill(expect.stringContaining('WRONGPASS')));
});
