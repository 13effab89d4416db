// @module-tag slow
import { tmpdir } from 'node:os';
import { expect, onTestFinished, test } from 'vitest';
import { MendgateError } from '../../../../src/contracts/common/errors.ts';
import { parseMetricsToken, serveMetrics } from '../../../../src/runtime/local/http/metrics.ts';
import { createLocalLlm } from '../../../../src/runtime/local/llm.ts';
import { createServerTelemetry } from '../../../../src/runtime/local/telemetry/prometheus.ts';
import { createLog } from '../../../../src/runtime/telemetry/logger.ts';
import { startScriptedServer } from '../../../support/llm/scripted-server.ts';
import { startReviewServer } from '../../../support/server/reviews.ts';
import { type TestServerOptions, tenant } from '../../../support/server/test-server.ts';

function parseSamples(text: string): Record<string, number> {
  return Object.fromEntries(
    [...text.matchAll(/^mendgate_(.+) (\S+)$/gm)].map(([, series, value]) => [series, Number(value)]),
  );
}

async function start(workflow: Parameters<typeof startReviewServer>[0] = {}, options: TestServerOptions = {}) {
  const logs: Record<string, unknown>[] = [];
  const log = createLog({
    isEnabled: () => true,
    write: (level, message, fields) => logs.push({ level, message, ...fields }),
  });
  let config: Parameters<typeof createServerTelemetry>[0];
  const server = await startReviewServer(workflow, {
    ...options,
    createTelemetry(database, clock) {
      config = { database, clock, tenant, log, dataPath: tmpdir() };
      return createServerTelemetry(config);
    },
  });
  const restartTelemetry = () => createServerTelemetry(config);
  return {
    ...server,
    logs,
    restartTelemetry,
    scrape: async () => parseSamples(await (await fetch(`${server.address}/metrics`)).text()),
    scrapeAfterRestart: async () => parseSamples(await restartTelemetry().scrape()),
  };
}

test('counts each stage of an incident once, and logs a retried step with its incident', async () => {
  let failures = 1;
  const server = await start(
    {},
    {
      wrapPorts: (ports) => ({
        ...ports,
        clusters: {
          async open(id, identity) {
            if (identity === 'executor' && failures-- > 0)
              throw new MendgateError('Unavailable', 'cannot reach https://admin:hunter2pass@cluster', 'Retry.');
            return ports.clusters.open(id, identity);
          },
        },
      }),
    },
  );
  const request = await server.openApprovalRequest();
  expect(await server.scrapeAfterRestart()).toMatchObject({ hitl_actions_pending: 1, incidents_active: 1 });
  server.advance(99);
  await server.approve(request, 'ada');
  await server.reach('recovered');

  const approvals = {
    hitl_actions_pending: 0,
    'hitl_actions_total{status="approved"}': 1,
    'hitl_action_duration_seconds_sum{status="approved"}': 100,
    'hitl_action_duration_seconds_bucket{le="60",status="approved"}': 0,
    'hitl_action_duration_seconds_bucket{le="300",status="approved"}': 1,
  };
  expect(await server.scrapeAfterRestart()).toMatchObject(approvals);
  expect(await server.scrape()).toMatchObject({
    ...approvals,
    'webhook_requests_total{result="accepted"}': 1,
    triage_requests_total: 1,
    retrieval_requests_total: 1,
    resolution_requests_total: 1,
    'policy_decisions_total{band="REVIEW",verdict="needs_approval"}': 1,
    'remediations_total{outcome="recovered"}': 1,
    'errors_total{source="step"}': 1,
  });
  const entries = server.logs.filter(({ source }) => source !== 'http');
  expect(entries.filter(({ incident }) => incident !== request.incident)).toEqual([]);
  expect(entries.filter(({ level }) => level === 'warn')).toMatchObject([
    { step: 'execute-plan', code: 'Unavailable' },
  ]);
  expect(JSON.stringify(entries)).not.toContain('hunter2pass');
});

test('counts an escalation and the final expiry as timeouts', async () => {
  const server = await start({
    approvalTimeoutSeconds: { low: 300, medium: 300, high: 300, critical: 300 },
    escalation: [{ users: ['owner'], channels: [], timeoutSeconds: 100 }],
  });
  await server.openApprovalRequest();
  await server.pass(301);
  expect(await server.scrape()).toMatchObject({ 'hitl_actions_total{status="timeout"}': 1, hitl_actions_pending: 1 });
  await server.reach('escalated');
  expect(await server.scrapeAfterRestart()).toMatchObject({
    'hitl_actions_total{status="timeout"}': 2,
    'hitl_action_duration_seconds_sum{status="timeout"}': 400,
    hitl_actions_pending: 0,
  });
});

test('keeps the number of series bounded', async () => {
  const server = await start();
  for (const id of ['a', 'b']) await server.send('GET', `/api/v1/incidents/${id}`, { as: 'ada' });
  await server.send('GET', '/api/v1/incidents/c');
  await server.send('PROPFIND', '/anything');
  await server.deliver('{', {});
  await server.drain();
  for (let band = 0; band < 1000; band++)
    server.telemetry?.record('policy_decisions_total', { band: `band-${band}`, verdict: 'allow' });
  const samples = await server.scrape();
  const route = 'method="GET",route="/api/v1/incidents/:incident"';
  expect(samples).toMatchObject({
    [`http_requests_total{${route},status="404"}`]: 2,
    [`http_requests_total{${route},status="401"}`]: 1,
    [`http_request_duration_seconds_bucket{le="+Inf",${route}}`]: 3,
    'http_requests_total{method="other",route="other",status="404"}': 1,
    dead_letters_total: 1,
  });
  expect(samples['policy_decisions_total{band="other",verdict="allow"}']).toBeGreaterThan(700);
});

test('distinguishes rate limits from other LLM errors', async () => {
  const provider = await startScriptedServer([{ status: 429 }, { status: 500 }, { text: '{}' }]);
  onTestFinished(provider.close);
  const server = await start({}, { wrapPorts: (ports) => ({ ...ports, llm: createLocalLlm(provider.env) }) });
  await server.ports.llm.complete({
    model: 'model',
    system: '',
    messages: [],
    schema: { type: 'object' },
    maxTokens: 10,
    timeoutSeconds: 60,
    deadlineSeconds: 100,
    retry: { attempts: 3, initialDelaySeconds: 0 },
    beforeRetry: async () => true,
  });
  expect(await server.scrape()).toMatchObject({
    'llm_requests_total{status="rate_limited"}': 1,
    'llm_requests_total{status="error"}': 1,
    'llm_requests_total{status="success"}': 1,
    'llm_retries_total{reason="rate_limited"}': 1,
    'llm_retries_total{reason="error"}': 1,
  });
});

test('refuses scrapes that are neither local nor authenticated', async () => {
  const server = await start();
  for (const headers of [{ 'x-forwarded-for': '192.0.2.1' }, { host: 'rebound.example.com' }])
    expect((await server.send('GET', '/metrics', { headers })).status).toBe(401);
  const telemetry = server.restartTelemetry();
  const headers = { host: 'localhost', authorization: 'Bearer wrong' };
  for (const access of [{ isExposed: true }, { isExposed: false, token: 'right' }])
    await expect(serveMetrics({ telemetry, ...access }, headers)).rejects.toMatchObject({ code: 'Unauthorized' });
  expect(() => parseMetricsToken('short')).toThrow('MENDGATE_METRICS_TOKEN');
});
