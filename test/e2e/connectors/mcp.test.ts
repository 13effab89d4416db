// The built server investigates with a third-party MCP server, which reads a real Prometheus.
import { mkdtempDisposableSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, onTestFinished, test, vi } from 'vitest';
import { openDemoCluster } from '../../../src/adapters/demo/index.ts';
import { systemClock } from '../../../src/adapters/shared/system-clock.ts';
import type { IncidentDetails } from '../../../src/contracts/api/incidents.ts';
import type { AuditEntry } from '../../../src/contracts/incidents/audit-log.ts';
import { serveClusterApi } from '../../../tools/stack/demo/cluster-api.ts';
import { loopback } from '../../../tools/stack/demo/listen.ts';
import { serve } from '../../support/connectors/helpers.ts';
import { ensurePrometheusMcp, startIdlePrometheus, startPrometheusMcp } from '../../support/connectors/servers.ts';
import { answerWith, buildFinding, readAgentInput, scriptAgent } from '../../support/llm/agent-script.ts';
import { startScriptedServer } from '../../support/llm/scripted-server.ts';
import { writeFastConfig } from '../../support/process/fast-config.ts';
import { startServerProcess } from '../../support/process/server-process.ts';

const polling = { timeout: 150_000, interval: 250 };
const tools = ['prometheus_query', 'prometheus_list_metrics'];
const query = 'up{job="self"}';
const quote = '"job":"self"}';

/** Starts Prometheus behind a proxy that records what the MCP servers ask of it. */
async function startRecordedPrometheus() {
  const { host, port, stop } = await startIdlePrometheus();
  onTestFinished(stop);
  const get = async (path: string) => (await fetch(`http://${host}:${port}${path}`)).text();
  await expect.poll(() => get('/api/v1/query?query=up'), polling).toContain(quote);
  const proxy = await serve(async ({ url }, response) => response.end(await get(url)));
  return { ...proxy, url: proxy.url.replace('localhost', host) };
}

test('an investigation calls the listed tools over HTTP and stdio, and no others', { timeout: 400_000 }, async () => {
  const prometheus = await startRecordedPrometheus();
  const remote = await startPrometheusMcp(prometheus.url);
  await using cleanup = new AsyncDisposableStack();
  cleanup.defer(remote.stop);
  const { path: directory } = cleanup.use(mkdtempDisposableSync(join(tmpdir(), 'mendgate-mcp-')));
  const cluster = openDemoCluster({ path: ':memory:', clock: systemClock });
  cleanup.defer(cluster.close);
  writeFileSync(join(directory, 'kubeconfig'), (await serveClusterApi(cluster, loopback, cleanup))('reader'));
  const command = [process.execPath, ensurePrometheusMcp(), 'stdio'];
  const local = { type: 'mcp', command, env: { PROMETHEUS_URL: prometheus.url }, tools };
  const url = `http://${remote.host}:${remote.port}/mcp`;
  writeFileSync(join(directory, 'evidence.yaml'), JSON.stringify([local]));

  const sources = ['mcp', 'remote'];
  const callEach = (name: string, values = {}) =>
    sources.map((source) => ({ tool: 'mcp', source, name, arguments: values }));
  const model = await startScriptedServer(
    scriptAgent([callEach('prometheus_query', { query }), callEach('prometheus_build_info')], (input) =>
      answerWith(buildFinding(input, {}, quote)),
    ),
  );
  cleanup.defer(model.close);
  for (const [name, value] of Object.entries(model.env)) vi.stubEnv(name, value);
  onTestFinished(() => void vi.unstubAllEnvs());
  const config = writeFastConfig({
    diagnosis: { signals: { calls: 60, bytes: 1_000_000, seconds: 45 } },
  });
  cleanup.defer(() => rmSync(config, { recursive: true }));
  const server = await startServerProcess(join(directory, 'data'), [
    ...['--kubeconfig', join(directory, 'kubeconfig'), '--context', 'reader', '--cluster', 'prod'],
    ...['--evidence', join(directory, 'evidence.yaml'), '--default-config', config],
  ]);
  cleanup.defer(async () => void (await server.kill('SIGKILL')));

  const saveAndTest = async (listed: string[]) => {
    await server.send('PUT', '/api/v1/evidence-sources/remote', { config: { type: 'mcp', url, tools: listed } });
    return (await server.send('POST', '/api/v1/evidence-tests/remote', undefined)).body;
  };
  // The server has the first of these tools, which the model will not be allowed to call.
  expect(await saveAndTest(['prometheus_build_info', 'loki_query'])).toMatchObject({
    ok: false,
    message: expect.stringMatching(/has no tool loki_query\b(?!,)/),
  });
  expect(await saveAndTest(tools)).toMatchObject({ ok: true });

  const alert = { title: 'KubePodCrashLooping', cluster: 'prod', namespace: 'shop', workload: 'cart' };
  expect(await server.send('POST', '/api/v1/incidents', alert)).toMatchObject({ status: 202 });
  const list = async () => (await server.get<{ items: { id: string }[] }>('/api/v1/incidents')).items;
  await expect.poll(list, polling).toHaveLength(1);
  const path = `/api/v1/incidents/${(await list())[0]?.id}`;
  const listEvidence = async () =>
    (await server.get<IncidentDetails>(path)).incident.diagnosis?.findings.flatMap(({ evidence }) => evidence);
  await expect.poll(listEvidence, polling).toContainEqual(
    expect.objectContaining({
      from: expect.stringMatching(/^tool prometheus_query of mcp:/),
      message: expect.stringContaining(quote),
    }),
  );

  const { observations = [] } = model.requests.flatMap((request) => readAgentInput(request) ?? []).at(-1) ?? {};
  const read = (prefix: string) => observations.flatMap(({ from, text }) => (from.startsWith(prefix) ? text : []));
  const forEach = (pattern: RegExp) => sources.map(() => expect.stringMatching(pattern));
  expect(read('available to the mcp tool')).toEqual(
    forEach(/^prometheus_list_metrics\(\).*\nprometheus_query\(query: string.*$/),
  );
  expect(read('tool prometheus_query')).toEqual(forEach(/"job":"self"},"value":\[[\d.]+,"1"\]/));
  expect(read('tool prometheus_build_info')).toEqual(forEach(/^Refused: this tool is not listed/));
  expect(prometheus.requests.map(({ url }) => url.split('?')[0])).toEqual(sources.map(() => '/api/v1/query'));

  const listAudited = async () =>
    (await server.get<{ items: AuditEntry[] }>(`${path}/log?limit=100`)).items
      .flatMap(({ event, detail }) => (event === 'tool_called' ? `${detail.message} ${detail.arguments}` : []))
      .sort();
  await expect
    .poll(listAudited, polling)
    .toEqual(sources.map((source) => `prometheus_query of ${source} ${JSON.stringify({ query })}`));
});
