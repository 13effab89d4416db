import { spawn } from 'node:child_process';
import { createHash } from 'node:crypto';
import { once } from 'node:events';
import { existsSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { stripVTControlCharacters } from 'node:util';
import { Client } from 'pg';
import { quote } from 'shlex';
import { expect, onTestFinished, test } from 'vitest';
import { createRestrictedRenderer } from '../../../src/adapters/probes/restricted-browser.ts';
import { ApprovedManifest } from '../../../src/contracts/probes/review.ts';
import { loadReport } from '../../../src/runtime/local/probes/reports.ts';
import { pollUntil } from '../../../tools/k8s/poll.ts';
import { connectTo } from '../../support/connectors/helpers.ts';
import { startNginx, startOpenSsh, startPostgres, startRemoteBrowser } from '../../support/connectors/servers.ts';
import { startScriptedServer } from '../../support/llm/scripted-server.ts';
import { probe, serve, setEnvironment, startDockerStandIn } from '../../support/probes.ts';
import { createTempDir, expectCliError, repoPath, spawnCli } from '../../support/process/run-cli.ts';
import { launcher, startServerProcess } from '../../support/process/server-process.ts';

test('names PostgreSQL as the one cause behind nginx and an application', async () => {
  const database = await startPostgres();
  onTestFinished(database.stop);
  const app = await serve(async (_request, response) => {
    const client = new Client({ ...database, user: database.username });
    await client.connect().then(
      () => response.end('ok'),
      () => response.writeHead(500).end(),
    );
    await client.end();
  });
  const nginx = await startNginx(`location / { proxy_pass ${app}; }`);
  onTestFinished(nginx.stop);
  const services = [
    { name: 'nginx', url: `http://127.0.0.1:${nginx.port}/`, dependsOn: ['app'] },
    { name: 'app', url: app, dependsOn: ['postgres'] },
    { name: 'postgres', probes: [{ type: 'tcp', host: database.host, port: database.port }] },
  ];
  expect((await probe(services)).report.summary.healthy).toBe(3);
  await database.stop();
  expect((await probe(services)).report.issues).toMatchObject([
    { service: 'postgres', affected: [{ name: 'nginx' }, { name: 'app' }] },
  ]);
});

test('catches a blank page, a hung page and an expired certificate', async () => {
  setEnvironment({ MENDGATE_BROWSER_SANDBOX: 'off' });
  const nginx = await startNginx(`
    location /blank { return 200 '<noscript>Enable scripts</noscript><p hidden>Shop</p><script>mount()</script>'; }
    location /late { return 200 '<body><script>setTimeout(() => document.body.append("Shop"), 200)</script>'; }
    location /moved { return 200 '<script>onload = () => setTimeout(() => location = "/down", 50)</script>'; }
    location /down { return 503; }
    location /strict { add_header Content-Security-Policy "default-src 'none'"; return 200 'Shop'; }
    location /hung { return 200 '<script>while (true);</script>'; }`);
  onTestFinished(nginx.stop);
  const page = (path: string, timeoutSeconds = 100) => ({
    type: 'browser',
    url: `http://127.0.0.1:${nginx.port}/${path}`,
    timeoutSeconds,
  });
  const probes = [
    page('blank'),
    page('late'),
    page('strict'),
    page('moved'),
    page('hung', 2),
    { type: 'tls', host: '127.0.0.1', port: nginx.tlsPort },
  ];
  const { report } = await probe([{ name: 'web', url: `https://127.0.0.1:${nginx.tlsPort}/`, probes }]);
  expect(report.services[0]?.probes).toMatchObject([
    { cause: 'probe.certificate-expired' },
    { status: 'degraded', cause: 'probe.blank-page', output: expect.stringContaining('mount is not defined') },
    { status: 'healthy' },
    { status: 'healthy' },
    { cause: 'probe.server-error' },
    { cause: 'probe.timeout' },
    { message: 'the certificate expired on 2020-02-01' },
  ]);

  setEnvironment({ MENDGATE_BROWSER: '/nonexistent' });
  const withoutBrowser = await probe([{ name: 'web', url: page('late').url, probes: [page('late')] }]);
  expect(withoutBrowser.report.services).toMatchObject([
    { status: 'unknown', probes: [{ status: 'healthy' }, { hint: expect.stringContaining('Install Chrome') }] },
  ]);
});

test('a remote browser shows nothing from a forbidden address', async () => {
  const seen: unknown[] = [];
  const forbidden = await serve((request, response) => response.end(`secret ${seen.push(request.url)}`));
  setEnvironment({ AWS_LAMBDA_RUNTIME_API: new URL(forbidden).host });
  const named = (host: string) => forbidden.replace('127.0.0.1', host);
  const pages: Record<string, string> = {
    '/embed': `Shop<iframe src="${named('localhost')}"></iframe><img src="/redirect"><script>fetch('${forbidden}')</script>`,
    '/rebound': `Shop<iframe src="${named('rebound.test')}"></iframe>`,
  };
  const site = await serve(({ url = '' }, response) =>
    response.writeHead(pages[url] ? 200 : 302, { 'content-type': 'text/html', location: forbidden }).end(pages[url]),
  );
  const { port, stop } = await startRemoteBrowser();
  onTestFinished(stop);
  const render = createRestrictedRenderer({ browser: `http://127.0.0.1:${port}`, sandbox: false });
  const open = (path: string) => render({ type: 'browser', url: site + path }, 100);
  await expect(open('/redirect')).rejects.toThrow('ERR_BLOCKED_BY_CLIENT');
  expect((await open('/embed')).text).toContain('Shop');
  expect(seen).toEqual([]);
  await expect(open('/rebound')).rejects.toThrow('belongs to the Lambda runtime');
});

test('an SSH key with a forced command runs nothing else', async () => {
  const { host, port, username, hostKey, privateKey, directory, stop } = await startOpenSsh();
  onTestFinished(stop);
  const keys = join(directory, 'user.pub');
  writeFileSync(keys, `restrict,command="echo status" ${readFileSync(keys, 'utf8')}`);
  const { shell } = connectTo({ type: 'ssh', host, port, username, hostKey }, { type: 'ssh-key', privateKey });
  expect(await shell('echo other')).toMatchObject({ response: { exitCode: 0, stdout: 'status\n' } });
});

/** Runs the CLI in a pseudo-terminal. Each answer is a text to wait for and the keys to press then. */
async function runInTerminal(args: string[], ...answers: [string, string][]): Promise<string> {
  const command = [process.execPath, launcher, ...args].map((word) => quote(word)).join(' ');
  const child = spawn('script', ['-qec', `stty cols 100 rows 50; ${command}`, '/dev/null']);
  onTestFinished(() => void child.kill());
  const closed = once(child, 'close');
  let output = '';
  child.stdout.setEncoding('utf8').on('data', (text) => {
    output += text;
  });
  for (const [text, keys] of answers) {
    const getAbortReason = () => (child.exitCode === null ? undefined : output);
    await pollUntil(text, async () => output.includes(text), { timeoutMs: 100_000, getAbortReason });
    child.stdin.write(keys);
  }
  expect((await closed)[0], output).toBe(0);
  return stripVTControlCharacters(output);
}

/** A stopped database behind a web page, a cache that was killed once, and a model that explains the first issue. */
async function setUpStack() {
  const docker = await startDockerStandIn({
    db: { Status: 'exited', log: 'LOG: database system is shut down\n' },
    cache: { Status: 'exited', ExitCode: 137, OOMKilled: true },
  });
  const url = await serve((_request, response) => {
    const isUp = docker.containers[0]?.Status === 'running';
    response
      .writeHead(isUp ? 200 : 503, { 'content-type': 'text/html' })
      .end(isUp ? '<h1>Shop</h1>' : '<h1>Unavailable</h1>');
  });
  const llm = await startScriptedServer(({ system, messages, tools }) => {
    if (system.includes('Transcribe')) return { json: { text: 'Unavailable' } };
    if (tools.length > 0) return { calls: [{ tool: 'answer', reason: 'Enough.' }] };
    const { issues } = JSON.parse(messages[0]?.text ?? '');
    // The server also asks for a triage of each incident.
    if (issues === undefined) return { status: 400, message: 'not scripted' };
    const statements = [{ observation: 'o1', quote: 'system is shut down', text: 'A clean shutdown.' }];
    return {
      json: {
        hypotheses: [{ issue: issues[0].id, statements, explanation: 'Someone stopped it.', confidence: 1, fixes: [] }],
      },
    };
  });
  onTestFinished(llm.close);
  setEnvironment({ ...llm.env, MENDGATE_BROWSER_SANDBOX: 'off' });
  const [data, config, manifest] = [createTempDir(), createTempDir(), join(createTempDir(), 'services.json')];
  const services = [
    { name: 'db', container: 'db', probes: [{ type: 'browser', url }] },
    { name: 'cache', container: 'cache' },
  ];
  writeFileSync(manifest, JSON.stringify({ services }));
  const recovery = { stabilityWindowSeconds: 1, minRequests: 1, checkIntervalSeconds: 1, deadlineSeconds: 200 };
  writeFileSync(join(config, 'recovery.json'), JSON.stringify(recovery));
  return { docker, llm, data, config, manifest, run: (...args: string[]) => spawnCli(['--data', data, ...args]) };
}

test('a first-time user probes, reviews in a terminal, resumes and applies', { timeout: 400_000 }, async () => {
  const { docker, llm, data, config, manifest, run } = await setUpStack();
  const review = (...answers: [string, string][]) => runInTerminal(['--data', data, 'services', 'review'], ...answers);
  expect(await run('services', 'probe', manifest, '--enhanced')).toMatchObject({
    code: 1,
    stdout: expect.stringContaining('Someone stopped it.'),
  });
  expect(JSON.stringify(llm.requests)).not.toContain('image/png');

  expect(await review(['Decision for db', 'a'], ['Decision for cache', '\u0003'])).toContain('1 approved');
  expect(await review(['Decision for cache', 'd'])).not.toContain('Issue 1 of 2');
  expect(await review(['Decision for cache', 'q'])).toContain('1 deferred');
  expect(await review(['Decision for cache', 's'], ['Fixes to approve', 'j \r'])).toContain('2 approved');

  const { path } = loadReport(data);
  const file = join(path, 'approved.json');
  const text = readFileSync(file, 'utf8');
  expect(ApprovedManifest.parse(JSON.parse(text)).actions[1]?.overrides).toBe('container.set-memory');
  expect(readFileSync(join(path, 'db-2.png'), 'latin1')).toMatch(/^.PNG/);
  writeFileSync(`${file}.edited`, text.replace('container.start', 'container.restart'));
  expectCliError(await run('services', 'apply', `${file}.edited`), 1, /was edited/);
  expect(docker.writes).toEqual([]);

  expect(await runInTerminal(['--data', data, 'services', 'apply', file, '--default-config', config])).toContain(
    '2 services: 2 healthy',
  );
  expect(await review()).toMatch(/^Report \w+ has no issues to review.\s*$/);
  expect(existsSync(join(loadReport(data).path, 'approved.json'))).toBe(false);

  const server = await startServerProcess(data, ['--docker']);
  onTestFinished(async () => void (await server.kill('SIGKILL')));
  const [repeated] = JSON.parse((await run('services', 'apply', file, '--format', 'json')).stdout).results;
  expect(repeated.reason).toContain('Not run again');
  expect(docker.writes.sort()).toEqual(['start cache', 'start db']);
  const log = await run('audit', 'show', repeated.incident, '--format', 'json');
  expect(log.stdout).toContain(createHash('sha256').update(text).digest('hex'));
});

test('sends a screenshot once OCR is enabled, and keeps an issue ignored in the next report', async () => {
  const { llm, data, config, manifest, run } = await setUpStack();
  const settings = JSON.parse(readFileSync(repoPath('layers/default-config/llm.json'), 'utf8'));
  settings.tasks.ocr.enabled = true;
  writeFileSync(join(config, 'llm.json'), JSON.stringify(settings));
  expect((await run('services', 'probe', manifest, '--enhanced', '--default-config', config)).stdout).toContain(
    '(LLM): Unavailable',
  );
  expect(JSON.stringify(llm.requests[0]?.body)).toContain('data:image/png;base64,iVBOR');

  const review = spawn(process.execPath, [launcher, '--data', data, 'services', 'review']);
  review.stdin.end('i\ns 2\n');
  expect((await once(review, 'exit'))[0]).toBe(0);
  await run('services', 'probe', manifest);
  expect(Object.values(loadReport(data).review)).toMatchObject([{ verdict: 'ignored' }]);
});
