// @module-tag slow
import { expect, onTestFinished, test } from 'vitest';
import type { Conversation } from '../../../../src/contracts/api/llm.ts';
import type { AuditEntry } from '../../../../src/contracts/incidents/audit-log.ts';
import type { EvidenceScope } from '../../../../src/core/platform/ports/evidence-sources.ts';
import { createLocalLlm } from '../../../../src/runtime/local/llm.ts';
import {
  answerWith,
  buildFinding,
  buildStatement,
  callAnswer,
  hideCause,
  readAgentInput,
} from '../../../support/llm/agent-script.ts';
import { startScriptedServer } from '../../../support/llm/scripted-server.ts';
import { buildLogStore, buildMcpServer, buildMetricStore, buildSeries } from '../../../support/llm/source-clients.ts';
import { startTestServer } from '../../../support/server/http.ts';
import { ask, getDetails } from '../../../support/server/reasoning.ts';
import { tenant } from '../../../support/server/test-server.ts';

const link = 'https://logs.example/discover?q=cart';
const lastLine = 'slab allocator gave up';
const calls = [
  { tool: 'stored_logs', workload: 'cart' },
  { tool: 'metric_query', query: 'up' },
  { tool: 'mcp', name: 'find_errors', arguments: { user: 'ann@example.com' } },
];
const audited = { message: 'find_errors of sentry', arguments: '{"user":"secret:redacted"}' };

/** Starts a server whose model calls each tool that it is offered, and then quotes the stored log. */
async function start() {
  const model = await startScriptedServer((request) => {
    const input = readAgentInput(request);
    if (input === undefined) return { status: 400 };
    if (input.turn === 0 && request.tools.includes('mcp')) return { calls };
    if (input.messages.at(-1)?.question) {
      const quote = input.turn === 0 ? undefined : lastLine;
      return callAnswer({ statements: [buildStatement(input, 'It ran out.', quote)] });
    }
    return answerWith(buildFinding(input, {}, lastLine));
  });
  onTestFinished(model.close);
  const scopes: EvidenceScope[] = [];
  const sources = [
    { ...buildLogStore([lastLine], { link, scannedBytes: 4e9 }), usdPerScannedGigabyte: 0.005 },
    buildMetricStore([buildSeries({}, [1])]),
    buildMcpServer({ text: 'OutOfMemory x31' }),
  ];
  const server = await startTestServer({
    wrapPorts: (ports) => ({
      ...ports,
      llm: createLocalLlm(model.env),
      site: { getConfig: () => ({ ...ports.site.getConfig(), llm: true }) },
      clusters: { open: async (...args) => hideCause(await ports.clusters.open(...args)) },
      evidence: {
        async open(scope) {
          scopes.push(scope);
          return sources;
        },
      },
    }),
  });
  const get = async <T>(path: string) =>
    (await server.send('GET', `/api/v1/incidents/${(await server.incident()).id}/${path}`, { as: 'vera' })).body as T;
  return {
    server,
    model,
    scopes,
    get,
    listAudited: async () =>
      (await get<{ items: AuditEntry[] }>('log?limit=100')).items.flatMap(({ event, detail }) =>
        event === 'tool_called' ? detail : [],
      ),
    listSteps: async (wanted: Conversation['kind']) =>
      (await get<{ items: Conversation[] }>('conversations')).items.findLast(({ kind }) => kind === wanted)?.steps ??
      [],
  };
}

const results = [lastLine, '1 series', 'OutOfMemory x31'].map((text) => ({ output: expect.stringContaining(text) }));

test("an investigation reads the sources, cites the vendor's link and audits the MCP call", async () => {
  const { server, model, scopes, get, listAudited, listSteps } = await start();
  await server.openApprovalRequest();
  expect((await listSteps('investigation')).slice(0, 3)).toMatchObject(results);
  expect(scopes.at(-1)).toMatchObject({ tenant, cluster: 'demo' });
  expect(await listAudited()).toEqual([audited]);

  const { incident, scanUsage } = await getDetails(server);
  const { diagnosis } = incident;
  expect(scanUsage?.bytes).toBeGreaterThanOrEqual(4e9);
  const [quotation] = diagnosis?.findings[0]?.evidence.flatMap(({ quotation }) => quotation ?? []) ?? [];
  expect(await get(`observations/${quotation?.observation}`)).toMatchObject({ link });
  expect(JSON.stringify(model.requests)).not.toContain('logs.example');
});

test("a question reads the sources only if the asker may read the incident's target", async () => {
  const { server, listAudited, listSteps } = await start();
  await server.openApprovalRequest();
  server.advance(1);
  const { body } = await server.send('POST', '/api/v1/tokens', {
    as: 'owner',
    body: { name: 'bot', scopes: ['incidents'] },
  });
  expect(await ask(server, 'Why?', { headers: { authorization: `Bearer ${body.token}` } })).toMatchObject({
    status: 'answered',
  });
  expect(await listAudited()).toEqual([audited]);

  server.advance(1);
  expect((await ask(server, 'Why?'))?.answer?.sources).toMatchObject([{ message: expect.stringContaining(lastLine) }]);
  expect((await listSteps('question')).slice(0, 3)).toMatchObject(results);
  expect(await listAudited()).toEqual([audited, audited]);
});
