// @module-tag slow
// The demo's `cart` is fixed by a larger memory limit. These tests vary what logs and metrics show around that fix.

import { describe, expect, test } from 'vitest';
import { resolvePayload } from '../../../../src/adapters/demo/alerts.ts';
import { buildAppTemplate } from '../../../../src/adapters/demo/scenarios.ts';
import { MendgateError } from '../../../../src/contracts/common/errors.ts';
import { addSeconds, secondsBetween, toMillis } from '../../../../src/contracts/common/time.ts';
import type { MetricSeries, SignalItem, SignalType } from '../../../../src/contracts/diagnosis/signals.ts';
import type { Cluster } from '../../../../src/core/platform/ports/cluster.ts';
import type { EvidenceClient } from '../../../../src/core/platform/ports/evidence-sources.ts';
import { countSeconds, createRequestCounter } from '../../../support/builders/request-counter.ts';
import { startRunbookServer } from '../../../support/server/executions.ts';
import { buildAlertmanagerPayload, startTestServer } from '../../../support/server/http.ts';
import { findEndedIncident, findPendingApproval } from '../../../support/server/test-server.ts';

/** `earlier` is long before the incident, `opening` is when it opened, and `before` is just before the fix. */
type Phase = 'earlier' | 'opening' | 'before' | 'after';
interface Surroundings {
  /** The lines that a workload logs every ten seconds. */
  logs?: Record<string, Partial<Record<Phase, string[] | 'forbidden' | 'timeout'>>>;
  /** Further series. `seconds` counts from the approval, and is 0 before it. */
  metrics?: (seconds: number, now: number) => MetricSeries[];
  /** The share of requests to `web` that fail at a time, as a source counts them. Seconds count from the approval. */
  failedShare?: (seconds: number) => number;
  /** The workload whose requests are counted instead. */
  counted?: string;
  watchSeconds?: number;
  /** Whether an external check of the Service `cart` passes. Without a value, it is not reported. */
  check?: { before: boolean; after?: boolean };
  /** For how long the plan waits for approval. */
  waitSeconds?: number;
  /** Adds an alert on the requests to `cart`. */
  hasRequestAlert?: boolean;
  /** Whether the analyzers see the logs too. */
  isDiagnosed?: boolean;
  resolves?: boolean;
}

async function applyFix(surroundings: Surroundings) {
  const { logs = {}, metrics, check, hasRequestAlert, isDiagnosed, waitSeconds = 0, resolves = true } = surroundings;
  const { failedShare, counted = 'web', watchSeconds = 0 } = surroundings;
  const getPhase = () => (server.appliedCount() > 0 ? 'after' : 'before');
  let approvedAt: number | undefined;
  const getNow = () => toMillis(server.now()) / 1000;
  const observe = (cluster: Cluster): Cluster => ({
    ...cluster,
    async logs(query) {
      const phases = logs[query.pod.split('-')[0] ?? ''];
      if (phases === undefined || (query.period === undefined && !isDiagnosed)) return cluster.logs(query);
      const { sinceSeconds = 60, untilSeconds } = query.period ?? {};
      const lines = phases[!untilSeconds ? getPhase() : untilSeconds > waitSeconds + 900 ? 'earlier' : 'opening'] ?? [];
      if (lines === 'forbidden') throw new MendgateError('Forbidden', 'denied', 'Allow pods/log.');
      if (lines === 'timeout') throw new MendgateError('Unavailable', 'timed out', 'Try again.');
      return `${lines.join('\n')}\n`.repeat(Math.ceil((sinceSeconds - (untilSeconds ?? 0)) / 10));
    },
    signals: {
      async read<S extends SignalType>(
        ...[signal, query]: [S, Parameters<NonNullable<Cluster['signals']>['read']>[1]]
      ) {
        if (signal === 'checks' && check !== undefined && approvedAt !== undefined) {
          const [ok, target] = [check[getPhase()], { kind: 'Service', namespace: 'shop', name: 'cart', port: 80 }];
          return (ok === undefined ? [] : [{ type: 'http', target, ok }]) as SignalItem<S>[];
        }
        if (signal !== 'metrics' || metrics === undefined || approvedAt === undefined)
          return cluster.signals?.read(signal, query);
        return metrics(getNow() - approvedAt, getNow()) as SignalItem<S>[];
      },
    },
  });
  const counter: EvidenceClient = {
    name: 'metrics',
    type: 'prometheus',
    countRequests: createRequestCounter((from, to, workload) =>
      workload === counted
        ? countSeconds(from, to, (second) => [1, failedShare?.(second + 1 - (approvedAt ?? 0)) ?? 0])
        : undefined,
    ),
  };
  const server = await startTestServer({
    usersWithEmail: ['bob'],
    config: (config) => ({
      ...config,
      recovery: {
        ...config.recovery,
        checkIntervalSeconds: 60,
        deadlineSeconds: 180,
        alertResolveSeconds: 180,
        watchSeconds,
      },
    }),
    wrapPorts: (ports) => ({
      ...ports,
      ...(failedShare && { evidence: { open: async () => [counter] } }),
      clusters: { ...ports.clusters, open: async (...args) => observe(await ports.clusters.open(...args)) },
    }),
  });
  const labels = { alertname: 'HighErrorRate', cluster: 'demo', namespace: 'shop', service: 'cart' };
  const alerts = [server.alertPayload(), ...(hasRequestAlert ? [buildAlertmanagerPayload(labels)] : [])];
  for (const alert of alerts) await server.deliver(alert);
  const request = await server.until('a plan', () => findPendingApproval(server));
  server.advance(waitSeconds);
  approvedAt = getNow();
  await server.decide(request, { as: 'ada', body: { verdict: 'approved', planHash: request.planHash } });
  await server.until('the change', async () => server.appliedCount() || undefined);
  for (const alert of resolves ? alerts : []) await server.deliver(resolvePayload(alert, server.now()));
  const findVerdict = async () =>
    (await server.log(request.incident)).find(({ event }) => event === 'verification_completed')?.detail;
  return { server, result: await server.until('a verdict', findVerdict) };
}

const nginx = (status: number, path = '/cart') =>
  `10.0.0.7 - - [01/Mar/2026:08:00:00 +0000] "GET ${path} HTTP/1.1" ${status} 15`;
const json = (status: number) => JSON.stringify({ level: 'info', method: 'POST', path: '/items/4711', status });
const refused = 'ERROR dial tcp 10.96.0.12:80: connect: connection refused';
const ledger = 'level=error msg="ledger is out of balance" order=81723';
const chatter = 'INFO handled a message';
const series = (name: string, now: number, values: number[], labels: object): MetricSeries => ({
  name,
  labels: { namespace: 'shop', ...labels },
  values: values.map((value, index) => [now - 120 * (values.length - 1 - index), value]),
});
const successRate = (now: number, latest: number) =>
  series('request_success_percent', now, [...Array(20).fill(100), 40, 40, 40, 40, latest], { service: 'web' });

test.each<[string, Surroundings]>([
  ['requests at the caller succeed again', {}],
  [
    'a workload that does not call the target keeps failing',
    { logs: { search: { before: [nginx(500)], after: [nginx(500)] } } },
  ],
  ['a failing external check passes', { check: { before: false, after: true }, hasRequestAlert: true }],
  ['the ready pods log only errors, but serve their caller', { logs: { cart: { after: [ledger] } } }],
])('a fix is recovered in one window if %s', async (_, surroundings) => {
  const { result } = await applyFix(surroundings);
  expect(result).toMatchObject({ verdict: 'recovered', message: expect.stringContaining('requests in 1 min') });
});

test.each<[string, Surroundings]>([
  ['a caller rejects requests, as it did before', { logs: { web: { before: [nginx(404)], after: [nginx(404)] } } }],
  ['the error at the caller stops', { logs: { web: { before: [refused], after: [] } } }],
  [
    'an error continues that is older than the incident',
    { logs: { web: { earlier: [ledger], before: [ledger, refused], after: [ledger] } } },
  ],
  [
    'an error from when the incident opened stays away',
    { logs: { web: { earlier: [chatter], opening: [ledger], after: [chatter] } }, waitSeconds: 1200 },
  ],
  [
    'an error from before the incident comes and goes',
    { logs: { web: { earlier: [ledger], opening: [ledger], after: [ledger, chatter, chatter] } }, waitSeconds: 1200 },
  ],
])('a fix only looks healthy if no request has failed, and %s', async (_, surroundings) => {
  expect((await applyFix(surroundings)).result).toMatchObject({ verdict: 'looks_healthy' });
});

test.each<[string, Surroundings, RegExp]>([
  ['requests begin to fail at the caller', { logs: { web: { before: [nginx(200)], after: [nginx(502)] } } }, /100 %/],
  [
    'a fifth of the counted requests begin to fail, and the success rate lags',
    {
      metrics: (_, now) => [series('request_success_percent', now, Array(25).fill(100), { service: 'web' })],
      logs: { web: { before: [nginx(200)], after: [nginx(200)] } },
      failedShare: (seconds) => (seconds > 5 ? 0.2 : 0),
    },
    /20 % of the counted requests to Deployment shop\/web fail/,
  ],
])('a fix is worse if %s', async (_, surroundings, message) => {
  const { result } = await applyFix(surroundings);
  expect(result).toMatchObject({ verdict: 'worse', message: expect.stringMatching(message) });
});

describe('still failing', () => {
  test.each<[string, Surroundings, RegExp]>([
    [
      'ready pods fail every request',
      { logs: { cart: { after: [json(500), nginx(200, '/healthz')] } } },
      /cart failed/,
    ],
    ['that is a new finding', { logs: { cart: { after: [refused, nginx(500)] } }, isDiagnosed: true }, /cart failed/],
    ['counted requests fail that no metric showed', { failedShare: () => 0.8 }, /80 % of the counted requests/],
    [
      'an external check still fails',
      { check: { before: false, after: false }, hasRequestAlert: true },
      /the http\/80 check of Service shop\/cart fails/,
    ],
    [
      'requests fail although their alert has resolved',
      { logs: { web: { before: [nginx(502)], after: [nginx(502)] } }, hasRequestAlert: true },
      /requests to Deployment shop\/web failed/,
    ],
    [
      'fewer requests fail',
      { logs: { web: { before: [nginx(502)], after: [nginx(502), nginx(200), nginx(200)] } } },
      /requests to Deployment shop\/web failed/,
    ],
    [
      'an error from when the incident opened was absent at the approval, and returns',
      {
        logs: { web: { earlier: [chatter], opening: [ledger], after: [ledger, chatter, chatter] } },
        waitSeconds: 1200,
      },
      /web still logs .*out of balance/,
    ],
    ['the success rate stays low', { metrics: (_, now) => [successRate(now, 70)] }, /web has success rate 70/],
    [
      'memory keeps growing',
      { metrics: (seconds, now) => [series('memory_bytes', now, [30e6 + seconds * 1e5], { workload: 'cart' })] },
      /memory of Deployment shop\/cart is still growing/,
    ],
  ])('although the crashes have ended, if %s', async (_, surroundings, message) => {
    const { result } = await applyFix(surroundings);
    expect(result).toMatchObject({ verdict: 'still_failing', message: expect.stringMatching(message) });
  });

  test.each<[string, Surroundings['logs']]>([
    ['requests still fail', { web: { before: [nginx(502)], after: [nginx(502)] } }],
    [
      'an error that used to be rare fills the log',
      { web: { earlier: [ledger, ...Array(200).fill(chatter)], before: [ledger], after: [ledger] } },
    ],
    ['a new error continues', { web: { earlier: [chatter], before: [ledger], after: [ledger] } }],
  ])('and kept without credit if it ended its own finding, and %s at the caller', async (_, logs = {}) => {
    const { server } = await applyFix({ logs });
    const incident = await server.until('the handover', () => findEndedIncident(server));
    // The alerts have resolved, which alone would close the incident.
    expect(incident).toMatchObject({ status: 'escalated', investigation: { number: 2 } });
    const outcomes = (await server.log(incident.id)).flatMap(({ event, detail }) =>
      event === 'outcome_observed' || event === 'remediation_closed' ? [detail.outcome] : [],
    );
    expect(outcomes).toEqual(['unknown', 'kept']);
    expect(server.appliedCount()).toBe(1);
  });
});

describe('counted requests overrule a success rate that lags', () => {
  const metrics: Surroundings['metrics'] = (_, now) => [successRate(now, 40)];

  test.each<[string, (seconds: number) => number, boolean, object]>([
    ['succeed, and their alert has resolved', (seconds) => (seconds > 5 ? 0 : 0.6), true, { verdict: 'recovered' }],
    [
      'fail as before',
      () => 0.6,
      false,
      { verdict: 'still_failing', message: expect.stringContaining('60 % of the counted') },
    ],
  ])('if they %s', async (_, failedShare, hasRequestAlert, verdict) => {
    expect((await applyFix({ metrics, failedShare, hasRequestAlert, resolves: hasRequestAlert })).result).toMatchObject(
      verdict,
    );
  });
});

test('a success rate that lags at the fixed workload does not restart the stability window', async () => {
  const metrics: Surroundings['metrics'] = (_, now) => [
    { ...successRate(now, 40), labels: { namespace: 'shop', service: 'cart' } },
  ];
  const failedShare = (seconds: number) => (seconds > 5 ? 0 : 0.6);
  const { result } = await applyFix({ metrics, failedShare, counted: 'cart', hasRequestAlert: true });
  expect(result).toMatchObject({
    verdict: 'recovered',
    message: expect.stringContaining('requests in 1 min'),
  });
});

test('errors that a client logged before the fix do not keep their finding alive', async () => {
  const redis = (runAsUser: number) => buildAppTemplate('redis', { image: 'redis:7', securityContext: { runAsUser } });
  const revisions = [
    { secondsAgo: 86_400, template: redis(1000) },
    { secondsAgo: 600, template: redis(1001) },
  ];
  const web = [{ secondsAgo: 86_400, template: buildAppTemplate('web', {}, { REDIS_URL: 'redis://redis:80' }) }];
  let fixedAt: string | undefined;
  const observe = (cluster: Cluster): Cluster => ({
    ...cluster,
    async logs(query) {
      if (!query.pod.startsWith('web-') || query.period?.untilSeconds) return cluster.logs(query);
      const length = Math.ceil(Math.min(query.period?.sinceSeconds ?? 600, 600) / 5);
      return Array.from({ length }, (_, index) => addSeconds(server.now(), 5 * (index + 1 - length)))
        .map((at) => {
          const line =
            fixedAt && at > fixedAt ? chatter : "ERROR READONLY You can't write against a read only replica.";
          return `${at.replace('Z', '000000Z')} ${line}\n`;
        })
        .join('');
    },
  });
  const server = await startTestServer({
    scenario: {
      namespace: 'shop',
      workloads: [
        { name: 'redis', replicas: 1, revisions, requirements: {} },
        { name: 'web', replicas: 1, revisions: web, requirements: {} },
      ],
    },
    wrapPorts: (ports) => ({
      ...ports,
      clusters: { ...ports.clusters, open: async (...args) => observe(await ports.clusters.open(...args)) },
    }),
  });
  await server.deliver(
    buildAlertmanagerPayload({ alertname: 'Errors', cluster: 'demo', namespace: 'shop', service: 'web' }),
  );
  const request = await server.until('a plan', () => findPendingApproval(server));
  for (const as of ['ada', 'bob'] as const)
    await server.decide(request, { as, body: { verdict: 'approved', planHash: request.planHash, confirm: true } });
  await server.untilApplied();
  fixedAt = server.now();
  const incident = await server.until('the end', () => findEndedIncident(server));
  expect(incident).toMatchObject({
    status: 'looks_healthy',
    diagnosis: { findings: [{ cause: { id: 'database.read-only' } }] },
  });
  expect(secondsBetween(fixedAt, server.now())).toBeLessThan(100);
});

test('the watch reopens a recovered incident if its requests fail again without an alert', async () => {
  const web = { before: [nginx(502)], after: [nginx(200)] };
  const { server } = await applyFix({ logs: { web }, watchSeconds: 1800 });
  server.advance(60);
  await server.drain();
  expect((await server.incident()).status).toBe('recovered');
  web.after = [nginx(502)];
  server.advance(300);
  await server.drain();
  expect(await server.incident()).toMatchObject({ investigation: { number: 2 } });
});

describe('not verified', () => {
  test.each<[string, Surroundings, RegExp]>([
    [
      'the caller gets no traffic',
      { logs: { web: { before: [nginx(502)], after: [nginx(200, '/healthz')] } } },
      /web no longer logs the requests/,
    ],
    [
      'the logs of the caller cannot be read',
      { logs: { web: { before: [refused], after: 'forbidden' } } },
      /logs of Deployment shop\/web cannot be read \(forbidden\)/,
    ],
    [
      'a read of logs times out',
      { logs: { web: { after: 'timeout' } } },
      /logs of Deployment shop\/web cannot be read/,
    ],
    [
      'the last sample of the success rate is late',
      { metrics: (seconds, now) => [seconds > 0 ? successRate(now - seconds, 100) : successRate(now, 40)] },
      /success rate of Deployment shop\/web has no recent sample/,
    ],
    [
      'the caller rejects the requests that it failed before',
      { logs: { web: { before: [nginx(502)], after: [nginx(404)] } }, hasRequestAlert: true },
      /shop\/web answered all of its last \d+ requests with the status 404/,
    ],
    ['the ready pods reject every request', { logs: { cart: { after: [json(401)] } } }, /cart answered all .* 401/],
    [
      'a failing external check disappears',
      { check: { before: false }, hasRequestAlert: true },
      /checks of Service shop\/cart are no longer reported/,
    ],
    [
      'the success rate disappears',
      { metrics: (seconds, now) => (seconds > 0 ? [] : [successRate(now, 40)]) },
      /success rate of Deployment shop\/web is no longer reported/,
    ],
  ])('if %s, and the change stays', async (_, surroundings, message) => {
    const { server, result } = await applyFix(surroundings);
    expect(result).toMatchObject({ verdict: 'unverified', message: expect.stringMatching(message) });
    // The alerts have resolved, which alone would close the incident.
    expect(await server.incident()).toMatchObject({ status: 'escalated', reason: expect.stringMatching(message) });
    expect(server.appliedCount()).toBe(1);
  });

  /** Applies a fix whose effect cannot be read until `restoreLogs` is called. */
  async function applyUnreadableFix() {
    const web: NonNullable<Surroundings['logs']>[string] = { before: [nginx(502)], after: 'timeout' };
    const restoreLogs = () => Object.assign(web, { after: Array(5).fill(nginx(200)) });
    return { ...(await applyFix({ logs: { web } })), restoreLogs };
  }

  test('becomes "Recovered" when the source is back, and is not learned as a success', async () => {
    const { server, restoreLogs } = await applyUnreadableFix();
    expect(server.mailbox.at(-1)?.text).toMatch(/Not verified: the logs of .* cannot be read/);
    restoreLogs();
    const incident = await server.until('the correction', async () =>
      (await server.incidents()).find(({ status }) => status !== 'escalated'),
    );
    expect(incident).toMatchObject({ status: 'recovered', reason: expect.stringContaining('no unusual failures') });
    expect(server.mailbox.at(-1)?.subject).toMatch(/recovered/i);
    const outcomes = (await server.log(incident.id)).filter(({ event }) => event === 'outcome_observed');
    expect(outcomes.map(({ detail }) => detail.outcome)).toEqual(['unknown']);
    expect(server.errors).toEqual([]);
  });

  test('stays closed if a user closes the incident', async () => {
    const { server, restoreLogs } = await applyUnreadableFix();
    const { id } = await server.incident();
    await server.send('POST', `/api/v1/incidents/${id}/commands`, { as: 'bob', body: { command: 'close' } });
    restoreLogs();
    server.advance(600);
    await server.drain();
    expect(await server.incident()).toMatchObject({ status: 'closed' });
  });
});

describe('a runbook without checks', () => {
  async function start(name: string, step: object) {
    const server = await startRunbookServer();
    const steps = [{ name: 'Fix', target: { kind: 'Deployment', namespace: 'shop', name }, ...step }];
    await server.activate(JSON.stringify({ name: 'fix', title: 'Fix', steps }));
    return server;
  }
  const restart = { uses: 'workload.restart' };
  const grow = { uses: 'workload.set-resources', with: { container: 'app', memoryLimit: '256Mi' } };

  test.each([
    ['looks_healthy', 'was healthy before', 'search', restart],
    ['recovered', 'was failing before', 'cart', grow],
  ])('that a user starts is %s if its workload %s', async (outcome, _, name, step) => {
    const server = await start(name, step);
    await server.call('POST', 'executions', { runbook: 'fix', cluster: 'demo' });
    await server.finish(outcome);
  });
});
