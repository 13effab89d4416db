// @module-tag slow
import { readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { gzipSync } from 'node:zlib';
import { expect, onTestFinished, test } from 'vitest';
import { formatIssue } from '../../../../src/cli/output/probes.ts';
import { ProbeReport } from '../../../../src/contracts/probes/report.ts';
import { generateFromCompose } from '../../../../src/core/probes/generate.ts';
import { parseManifest } from '../../../../src/core/probes/manifest.ts';
import { renderHtmlReport, renderMarkdownReport } from '../../../../src/core/probes/render.ts';
import { loadReport, saveReview } from '../../../../src/runtime/local/probes/reports.ts';
import { callAnswer, readAgentInput, scriptAgent } from '../../../support/llm/agent-script.ts';
import { startScriptedServer } from '../../../support/llm/scripted-server.ts';
import { probe, serve, setEnvironment, startDockerStandIn } from '../../../support/probes.ts';
import { createTempDir, mendgate, repoPath } from '../../../support/process/run-cli.ts';

const closed = 'http://127.0.0.1:1/';
const listResults = ({ services }: ProbeReport) => services.flatMap(({ probes }) => probes);
const listIssues = ({ issues }: ProbeReport) =>
  issues.map(({ service, cause, affected, fixes }) =>
    [service, cause.id, ...affected.map(({ name }) => name), ...fixes.map(({ action }) => action)].join(' '),
  );

test.each([
  [`url: https://\${DOMAIN}/`, 'm.yaml:3:10: services[0].url: the variable DOMAIN is not set'],
  ['url: file:///etc/passwd', 'm.yaml:3:10: services[0].url: must be an http'],
  ['uri: http://a', 'm.yaml:3:10: services[0].uri: unknown field'],
  ['container: ../../info', 'must be a container name'],
  ['dependsOn: [db]', 'there is no service db'],
  ['dependsOn: [web]', 'dependency cycle'],
  ['probes: &a [*a, *a, *a]', 'nested too deeply'],
  ['url: [', 'm.yaml:3:'],
])('rejects the manifest line %s', (line, message) => {
  expect(() => parseManifest(`services:\n  - name: web\n    ${line}`, 'm.yaml', {})).toThrow(message);
});

test.each([
  ['one value', [{ name: 'web', url: `http://web/${`\${A}`.repeat(200)}` }]],
  ['many values', Array.from({ length: 200 }, (_, index) => ({ name: `web${index}`, url: `http://web/\${A}` }))],
])('rejects a manifest whose variables expand to too much text in %s', (_, services) => {
  const source = JSON.stringify({ variables: { A: 'x'.repeat(10_000) }, services });
  expect(() => parseManifest(source, 'm.yaml', {})).toThrow('the variables expand to more than');
});

test('the example manifest needs no variables', () => {
  expect(
    parseManifest(readFileSync(repoPath('examples/probes/services.yaml'), 'utf8'), 'example', {}).services,
  ).toHaveLength(3);
});

test('generates a manifest from a Compose file', () => {
  const compose = `
services:
  web:
    ports: ["\${PORT:-8080}:80", "53:53/udp", 9000, "7000-7002:7000-7002"]
    depends_on: { db: { condition: service_healthy }, migrate: { condition: service_completed_successfully } }
  db: { container_name: pg, ports: [{ target: 5432, published: "5433", host_ip: "::1" }] }
  migrate: { image: app }
  debug: { profiles: [tools] }`;
  expect(
    parseManifest(generateFromCompose(compose, 'compose.yaml', 'My Shop', {}), 'generated', {}).services,
  ).toMatchObject([
    { name: 'web', container: 'myshop/web', dependsOn: ['db'], probes: [{ url: 'http://localhost:8080/' }] },
    { name: 'db', container: 'pg', probes: [{ type: 'tcp', host: '::1', port: 5433 }] },
  ]);
});

test('generates a manifest from Services and Ingresses', async () => {
  const directory = createTempDir();
  const metadata = { name: 'web', namespace: 'shop' };
  const rules = [
    { host: 'shop.example.com', http: { paths: [{ path: '/api(/|$)', backend: { service: { name: 'web' } } }] } },
  ];
  const items = [
    { apiVersion: 'v1', kind: 'Service', metadata, spec: { ports: [{ port: 80 }, { port: 53, protocol: 'UDP' }] } },
    {
      apiVersion: 'networking.k8s.io/v1',
      kind: 'Ingress',
      metadata,
      spec: { rules, tls: [{ hosts: ['*.example.com'] }] },
    },
  ];
  writeFileSync(join(directory, 'all.json'), JSON.stringify({ apiVersion: 'v1', kind: 'List', items }));
  const { stdout } = await mendgate('services', 'probe', 'init', '--snapshot', directory, '--format', 'json');
  expect(JSON.parse(stdout).services[0].probes).toMatchObject([
    { url: 'http://web.shop.svc:80/' },
    { url: 'https://shop.example.com/api', scope: 'external' },
    { type: 'tls' },
  ]);
});

test('limits redirects, bodies and time, and reports what cannot run as unknown', async () => {
  setEnvironment({ DOCKER_HOST: 'unix:///nonexistent.sock' });
  const url = await serve((request, response) => {
    if (request.url === '/loop') response.writeHead(302, { location: '/loop' }).end();
    if (request.url === '/gzip')
      response.writeHead(200, { 'content-encoding': 'gzip' }).end(gzipSync('Shop'.repeat(2 ** 19)));
    if (request.url === '/endless') response.write(Buffer.alloc(2 ** 21));
    if (request.url === '/events') response.writeHead(200, { 'content-type': 'text/event-stream' }).write(':\n\n');
  });
  const probes = [
    { type: 'http', url: `${url}/loop` },
    { type: 'http', url: `${url}/gzip`, contains: 'Shop' },
    { type: 'http', url: `${url}/endless` },
    { type: 'http', url: `${url}/events` },
    { type: 'http', url: `${url}/hung`, timeoutSeconds: 0.05 },
    { type: 'tls', host: '127.0.0.1', port: new URL(url).port },
    { type: 'dns', host: 'localhost', answer: '10.0.0.1' },
  ];
  expect(listResults((await probe([{ name: 'web', container: 'web', probes }])).report)).toMatchObject([
    { status: 'unknown', hint: expect.stringContaining('DOCKER_HOST') },
    { cause: 'probe.redirect-loop' },
    { status: 'healthy', message: expect.stringContaining('size limit') },
    { message: expect.stringContaining('size limit') },
    { status: 'healthy' },
    { status: 'failed', cause: 'probe.timeout' },
    { cause: 'probe.tls-failed' },
    { cause: 'probe.dns-failed' },
  ]);
});

test('keeps credentials out of reports and redirects, and escapes response text', async () => {
  const other = await serve(({ headers }, response) => response.writeHead(headers['x-team'] ? 400 : 200).end());
  const url = await serve((request, response) => {
    if (request.url === '/away') response.writeHead(302, { location: other }).end();
    else
      response.writeHead(500).end(`got ${request.headers['x-team']}\n\u001b[2J<script>ERROR: no space left on device`);
  });
  const probes = ['/away', '/'].map((path) => ({ type: 'http', url: url + path, headers: { 'X-Team': `\${TEAM}` } }));
  const run = await probe([{ name: 'web', probes }], { TEAM: 'walnut' });
  expect(listResults(run.report)).toMatchObject([
    { status: 'healthy' },
    { output: expect.stringContaining('got secret:') },
  ]);
  expect(JSON.stringify(run.report)).not.toMatch(/walnut|u001b/);
  expect(renderHtmlReport(run)).not.toContain('<script');
  expect(renderMarkdownReport(run.report)).toContain('\\<script\\>');
});

test('runs only read-only commands, in their directory', async () => {
  const directory = createTempDir();
  writeFileSync(join(directory, 'ready'), '');
  const commands = ['ls ready', 'ls absent', 'rm ready', 'ls > new', 'echo $(touch new)', `echo \${TOKEN}`];
  const probes = commands.map((command) => ({ type: 'command', command, directory }));
  const { report } = await probe([{ name: 'host', probes }], { TOKEN: '; touch new' });
  expect(listResults(report).map(({ status }) => status)).toEqual(['healthy', 'failed', ...Array(4).fill('unknown')]);
  expect(readdirSync(directory)).toEqual(['ready']);
});

test('separates root causes from their effects, and only reads from Docker', async () => {
  const docker = await startDockerStandIn({
    postgres: {
      Status: 'exited',
      ExitCode: 137,
      OOMKilled: true,
      log: 'LOG: checkpoint starting\nLOG: checkpoint complete\n',
    },
    api: { Status: 'exited', ExitCode: 1, log: 'Error: getaddrinfo ENOTFOUND postgres\n' },
    files: { log: 'ERROR write /data/a: no space left on device\n' },
    hung: { Health: { Status: 'unhealthy' }, Id: 'db'.repeat(32) },
  });
  const working = await serve((_request, response) => response.end());
  const { report } = await probe([
    ...['postgres', 'api', 'hung', 'db'].map((name) => ({ name, container: name })),
    { name: 'web', url: closed, dependsOn: ['api'] },
    { name: 'files', container: 'files', url: closed, dependsOn: ['postgres'] },
    { name: 'wiki', url: working, externalUrl: closed },
  ]);
  expect(listIssues(ProbeReport.parse(report))).toEqual([
    'postgres container.oom-killed api web container.set-memory container.start',
    'hung container.unhealthy container.restart',
    'files log.disk-full',
    'wiki probe.external-only',
  ]);
  expect(report.summary).toMatchObject({ failed: 5, degraded: 1, unknown: 1, safeActions: 0, needsReview: 3 });
  expect(docker.writes).toEqual([]);
  const screens = report.issues.map((issue) => formatIssue(issue, { total: 4, width: 80, directory: '.' }));
  await expect(`${screens.join('\n\n')}\n`).toMatchFileSnapshot('../../../fixtures/probe-review-screens.txt');
});

test('groups 50 services with one cause', async () => {
  const { report } = await probe(Array.from({ length: 50 }, (_, index) => ({ name: `web-${index}`, url: closed })));
  expect(report.issues.map(({ grouped }) => grouped.length)).toEqual([49]);
});

test('the agent stops when it repeats itself, and invented evidence and actions are discarded', async () => {
  const llm = await startScriptedServer((request) => {
    if (readAgentInput(request))
      return scriptAgent(Array(50).fill({ tool: 'probe', service: 'a' }), () => callAnswer({ reason: '' }))(request);
    const { issues } = JSON.parse(request.messages[0]?.text ?? '');
    const hypotheses = ['ECONNREFUSED', 'the disk is full'].map((quote, index) => ({
      issue: issues[index].id,
      statements: [{ observation: 'o3', quote, text: 'Seen.' }],
      explanation: 'Nothing listens.',
      confidence: 1,
      fixes: [{ action: 'container.restart', reasoning: '' }],
    }));
    return { json: { hypotheses } };
  });
  onTestFinished(llm.close);
  setEnvironment({ ...llm.env, LLM_CHEAP_MODEL: 'cheap' });
  const [data, file] = [createTempDir(), join(createTempDir(), 'services.json')];
  writeFileSync(file, JSON.stringify({ services: ['a', 'b'].map((name) => ({ name, url: closed })) }));
  const run = async (...args: string[]) =>
    JSON.parse((await mendgate('--data', data, '--format', 'json', 'services', 'probe', ...args)).stdout);
  const { id, issues, enhanced } = ProbeReport.parse(await run(file, '--enhanced'));
  expect(llm.requests.map(({ model }) => model)).toEqual([...Array(5).fill('cheap'), 'scripted']);
  expect(issues.map(({ hypothesis }) => hypothesis)).toEqual(['Nothing listens.', undefined]);
  expect(enhanced?.notes.join()).toMatch(/repeated or invalid calls.*does not apply.*discarded/);
  expect((await run('reports')).items).toMatchObject([{ id }, { id: enhanced?.baseReport }]);
});

test("recommends a reviewer's override for as long as it works", async () => {
  const { containers } = await startDockerStandIn({ db: {} });
  const [data, file] = [createTempDir(), join(createTempDir(), 'services.json')];
  writeFileSync(file, JSON.stringify({ services: [{ name: 'db', container: 'db' }] }));
  /** Returns the recommended action, and approves a plain start. */
  async function review(Status: string) {
    Object.assign(containers[0] ?? {}, { Status, ExitCode: 137, OOMKilled: Status === 'exited' });
    await mendgate('--data', data, 'services', 'probe', file);
    const saved = loadReport(data);
    for (const { id, fixes } of saved.report.issues) {
      const start = fixes.findIndex(({ action }) => action === 'container.start');
      saved.review[id] = { verdict: 'approved', fixes: [start], at: saved.report.at };
    }
    saveReview(data, saved);
    return saved.report.issues[0]?.fixes[0]?.action;
  }
  expect(await review('exited')).toBe('container.set-memory');
  await review('running');
  expect(await review('exited')).toBe('container.start');
  expect(await review('exited')).toBe('container.set-memory');
});
