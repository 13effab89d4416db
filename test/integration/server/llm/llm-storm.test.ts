// @module-tag slow
// Simulates 100 incidents a minute and a model that takes a minute, with the real workflows and a virtual clock.

import { setImmediate } from 'node:timers/promises';
import { expect, onTestFinished, test } from 'vitest';
import { openDemoCluster } from '../../../../src/adapters/demo/index.ts';
import { scenarios } from '../../../../src/adapters/demo/scenarios.ts';
import { Severity } from '../../../../src/contracts/alerts/alert.ts';
import { addSeconds, type Instant, secondsBetween } from '../../../../src/contracts/common/time.ts';
import { requireIncident } from '../../../../src/core/incidents/transitions.ts';
import type { Cluster, Clusters } from '../../../../src/core/platform/ports/cluster.ts';
import type { Llm } from '../../../../src/core/platform/ports/llm.ts';
import { keys, prefixes } from '../../../../src/core/platform/store/keys.ts';
import { loadItems } from '../../../../src/core/platform/store/read.ts';
import { schemas } from '../../../../src/core/platform/store/schemas.ts';
import { buildAlertmanagerPayload, startTestServer } from '../../../support/server/http.ts';
import { listPendingApprovals } from '../../../support/server/pending-approvals.ts';
import { shortLogs } from '../../../support/server/short-logs.ts';
import { tenant } from '../../../support/server/test-server.ts';

/** `docs/performance.md` has the result. */
const incidentCount = Number(process.env.MENDGATE_TEST_STORM_INCIDENTS ?? 16);
const gapSeconds = 0.6;
const modelSeconds = 60;
const turnCount = 4;
const severities = ['info', 'warning', 'critical'];

const findNamespace = (text: string) => /shop-\d+/.exec(text)?.[0];

async function simulateStorm(hasModel: boolean) {
  const calls = new Set<{ until: Instant; end(): void }>();
  const model: Llm = {
    models: { cheap: ['claude-haiku-4-5'], strong: ['claude-sonnet-4-6'] },
    complete: () =>
      new Promise((resolve) => {
        const input = JSON.stringify({ statements: [], summary: 'Nothing is known.' });
        const usage = { inputTokens: 1, outputTokens: 1 };
        calls.add({
          until: addSeconds(server.now(), modelSeconds),
          end: () =>
            resolve({ ok: true, text: '', truncated: false, usage, calls: [{ id: '1', name: 'answer', input }] }),
        });
      }),
  };
  const server = await startTestServer({
    config(config) {
      config.llm.tasks.triage.enabled = false;
      return config;
    },
    wrapPorts: (ports) => ({ ...ports, ...(hasModel && { llm: model }), clusters: { open: openCluster } }),
  });
  const { store } = server.ports;
  const namespaces = Array.from({ length: incidentCount }, (_, n) => `shop-${n}`);
  const workloads = scenarios['demo-memory'].workloads.filter(({ name }) => name === 'cart');
  const demos = new Map(
    namespaces.map((namespace) => [
      namespace,
      openDemoCluster({ path: ':memory:', timings: shortLogs, clock: server, scenarios: [{ namespace, workloads }] }),
    ]),
  );
  onTestFinished(() => {
    for (const demo of demos.values()) demo.close();
  });
  /** Sends each request to the simulator of its namespace, because one simulator of all namespaces would be slow. */
  async function openCluster(_: string, identity: Parameters<Clusters['open']>[1]): Promise<Cluster> {
    const select = (args: unknown) =>
      demos.get(findNamespace(JSON.stringify(args)) ?? 'shop-0')?.cluster(identity) ?? expect.unreachable();
    const route = ([name, value]: [string, unknown]) => [
      name,
      typeof value === 'function' ? (...args: unknown[]) => Reflect.get(select(args), name)(...args) : value,
    ];
    return Object.fromEntries(Object.entries(select([])).map(route));
  }

  let runningJobs = 0;
  /** Runs jobs side by side, until each has ended or waits for the model. */
  async function settle(): Promise<void> {
    for (let due = server.worker.due(); due.length > 0 || runningJobs > calls.size; due = server.worker.due()) {
      runningJobs += due.length;
      for (const job of due) void job.run().finally(() => runningJobs--);
      await setImmediate();
    }
  }
  const ranks = new Map<string, number>();
  async function listQueued(): Promise<string[]> {
    const queue = await loadItems(store, schemas.llmQueuedReview, keys.llmTurns(tenant).pk, prefixes.llmQueuedReview);
    const incidents = await Promise.all(queue.map(({ value }) => requireIncident(store, { tenant, ...value })));
    for (const { value } of incidents)
      ranks.set(value.namespace ?? '', Severity.options.indexOf(value.triage?.severity ?? 'low'));
    return incidents.map(({ value }) => value.namespace ?? '');
  }

  const arrivals = namespaces.map((namespace, n) => {
    const labels = { namespace, deployment: 'cart', severity: severities[n % severities.length] ?? '' };
    return { at: addSeconds(server.now(), n * gapSeconds), labels };
  });
  const end = addSeconds(server.now(), incidentCount * gapSeconds + 3 * modelSeconds);
  const counts = { idleTurns: 0, reviews: 0, overtaken: 0 };
  for (let queued: string[] = []; server.now() < end;) {
    while (arrivals[0] && arrivals[0].at <= server.now())
      await server.deliver(buildAlertmanagerPayload(arrivals.shift()?.labels ?? {}));
    for (const call of calls) if (call.until <= server.now() && calls.delete(call)) call.end();
    await settle();
    const before = queued;
    queued = await listQueued();
    const { started = [], waiting = [] } = Object.groupBy(before, (name) =>
      queued.includes(name) ? 'waiting' : 'started',
    );
    const highest = Math.max(...waiting.map((name) => ranks.get(name) ?? 0));
    counts.reviews += started.length;
    counts.overtaken += started.filter((name) => (ranks.get(name) ?? 0) < highest).length;
    if (queued.length > 0) counts.idleTurns += turnCount - calls.size;
    const times = [arrivals[0]?.at, server.worker.nextWake(), ...[...calls].map(({ until }) => until)];
    const [next = end] = times.filter((time) => time !== undefined && time > server.now()).sort();
    server.advance(secondsBetween(server.now(), next));
  }
  const delays: number[] = [];
  for (const { incident, openedAt } of await listPendingApprovals(store, tenant))
    delays.push(secondsBetween((await requireIncident(store, { tenant, incident })).value.openedAt, openedAt));
  const medianSeconds = delays.sort((a, b) => a - b)[Math.floor(delays.length / 2)] ?? Number.NaN;
  return {
    ...counts,
    requests: delays.length,
    medianSeconds,
    severities: new Set(ranks.values()).size,
    errors: server.errors,
  };
}

test('a busy model delays no plan beyond the group wait, has no idle turn, and reviews the most severe incidents first', async ({
  annotate,
}) => {
  const [without, withModel] = [await simulateStorm(false), await simulateStorm(true)];
  await annotate(JSON.stringify({ without, withModel }));
  expect(withModel).toMatchObject({ requests: incidentCount, idleTurns: 0, overtaken: 0, errors: [] });
  expect(withModel.reviews).toBeGreaterThanOrEqual(2 * turnCount);
  expect(withModel.severities).toBeGreaterThan(1);
  expect(without.medianSeconds).toBeLessThanOrEqual(3);
  expect(withModel.medianSeconds).toBeLessThanOrEqual(30);
});
