import { execFileSync, spawn } from 'node:child_process';
import { once } from 'node:events';
import { readFileSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { expect, onTestFinished, test, vi } from 'vitest';
import { parse, stringify } from 'yaml';
import dashboard from '../../../deploy/monitoring/grafana-dashboard.json' with { type: 'json' };
import { findFreePorts } from '../../../tools/k8s/free-ports.ts';
import { type DemoServer, startDemoServer } from '../../support/browser/demo-server.ts';
import { runCli } from '../../support/process/server-process.ts';
import { readText, root } from '../../support/source-files.ts';

const rulesPath = join(root, 'deploy/monitoring/prometheus-rules.yaml');
const rules: { alert: string; expr: string }[] = parse(readFileSync(rulesPath, 'utf8')).groups[0].rules;
const token = 'the-token-of-this-scraper';
const polling = { timeout: 90_000, interval: 250 };

const runPromtool = (args: string[], input = '') => execFileSync('promtool', args, { input });

/** Starts a Prometheus that scrapes the server. The result lists the values of a query, without NaN. */
async function startPrometheus({ address, data }: DemoServer): Promise<(query: string) => Promise<number[]>> {
  const cwd = dirname(data);
  const job = {
    job_name: 'mendgate',
    authorization: { credentials: token },
    static_configs: [{ targets: [new URL(address).host] }],
  };
  const config = { global: { scrape_interval: '1s' }, rule_files: [rulesPath], scrape_configs: [job] };
  writeFileSync(join(cwd, 'prometheus.yml'), stringify(config));
  const host = `127.0.0.1:${(await findFreePorts(1))[0]}`;
  const args = ['--config.file=prometheus.yml', `--web.listen-address=${host}`, '--storage.tsdb.path=tsdb'];
  const child = spawn('prometheus', args, { cwd, stdio: 'ignore' });
  const exited = once(child, 'exit');
  onTestFinished(async () => {
    child.kill('SIGKILL');
    await exited;
  });
  return async (query) => {
    const response = await fetch(`http://${host}/api/v1/query?${new URLSearchParams({ query })}`);
    const body = (await response.json()) as { data: { result: { value: [number, string] }[] } };
    return body.data.result.map(({ value }) => Number(value[1])).filter(Number.isFinite);
  };
}

test('every alert rule passes its promtool test and has a runbook', () => {
  const testsPath = 'deploy/monitoring/prometheus-rules.test.yaml';
  runPromtool(['test', 'rules', join(root, testsPath)]);
  for (const { alert } of rules) {
    expect(readText(testsPath)).toContain(`- name: ${alert}\n`);
    expect(readText('docs/guides/prometheus-alerts.md')).toContain(`## ${alert}\n`);
  }
});

test('after the demo, Prometheus has data for every dashboard panel and alert rule', { timeout: 240_000 }, async () => {
  vi.stubEnv('MENDGATE_METRICS_TOKEN', token);
  const server = await startDemoServer({}, ['--log-format', 'json']);
  const query = await startPrometheus(server);
  const approvalRequest = await server.waitForApprovalRequest();
  await expect.poll(() => query('mendgate_hitl_actions_pending'), polling).toEqual([1]);
  expect(await runCli(['--data', server.data, 'approve', approvalRequest.code, '--yes'])).toMatchObject({ code: 0 });
  await expect.poll(() => query('mendgate_remediations_total{outcome="recovered"}'), polling).toEqual([1]);

  const panelQueries = dashboard.panels
    .flatMap(({ targets }) => targets?.map(({ expr }) => expr) ?? [])
    .map((expr) => expr.replaceAll('$job', 'mendgate').replaceAll('$__rate_interval', '5m'));
  const ruleSelectors = rules.flatMap(({ expr }) => expr.match(/\b(up|process_\w+|mendgate_\w+)(\{.*?\})?/g) ?? []);
  for (const expr of [...panelQueries, ...ruleSelectors])
    await expect.poll(() => query(expr), { ...polling, message: expr }).not.toEqual([]);

  const url = `${server.address}/metrics`;
  expect((await fetch(url)).status).toBe(401);
  runPromtool(['check', 'metrics'], await (await fetch(url, { headers: { authorization: `Bearer ${token}` } })).text());
  expect(server.output()).toMatch(new RegExp(`"incident":"${approvalRequest.incident}".*"message":"decision_made"`));
  expect(server.output()).not.toContain(token);
});
