// Prometheus scrapes the pods and fires the alert. Its resolution is never delivered, so only the query can verify the fix.
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdtempSync, renameSync, rmSync, writeFileSync } from 'node:fs';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { createInterface } from 'node:readline';
import { json } from 'node:stream/consumers';
import { expect, test } from 'vitest';
import { createApiClient } from '../../../src/cli/client/api-client.ts';
import type { WebhookCredentials } from '../../../src/contracts/api/webhooks.ts';
import { openStoredHistory } from '../../../src/runtime/local/stored-history.ts';
import { ensureNodeTools } from '../../../tools/node/install.ts';
import { startServer } from '../../../tools/score/faults/processes.ts';
import { changeSetting } from '../../../tools/score/faults/responders/mendgate-server.ts';
import { apply, kubectl, nodeDirectory, run, waitFor } from './environment.ts';

const kubeconfig = process.env.MENDGATE_TEST_KUBECONFIG ?? '';
const launcher = join(import.meta.dirname, '../../../bin/mendgate.js');
const namespace = `alert-query-${process.pid}`;
/** The node has its own network, so the port is free. */
const prometheus = '127.0.0.1:19190';
const measure = 'rate(quote_request_seconds_sum[10s]) / rate(quote_request_seconds_count[10s])';

/** It logs nothing and stays ready. Without its cache, a quote takes two seconds. */
const application = `
import http.server as h, os, threading, time
seconds, count = 0, 0
def work():
    global seconds, count
    while True:
        start = time.monotonic()
        time.sleep(0.02 if os.environ["PRICE_CACHE"] == "on" else 2)
        seconds, count = seconds + time.monotonic() - start, count + 1
class Metrics(h.BaseHTTPRequestHandler):
    def log_message(*_): pass
    def do_GET(self):
        self.send_response(200); self.end_headers()
        self.wfile.write(f"quote_request_seconds_sum {seconds}\\nquote_request_seconds_count {count}\\n".encode())
threading.Thread(target=work, daemon=True).start()
h.ThreadingHTTPServer(("", 8080), Metrics).serve_forever()`;

async function deploy(name: string, cache: string): Promise<void> {
  const container = {
    name,
    image: 'python:3.15',
    command: ['python3', '-c', application],
    env: [{ name: 'PRICE_CACHE', value: cache }],
    readinessProbe: { tcpSocket: { port: 8080 }, periodSeconds: 1, timeoutSeconds: 5 },
  };
  const labels = { app: name };
  const template = { metadata: { labels }, spec: { terminationGracePeriodSeconds: 0, containers: [container] } };
  const spec = { selector: { matchLabels: labels }, template };
  await apply({ apiVersion: 'apps/v1', kind: 'Deployment', metadata: { name, namespace }, spec });
  await kubectl('rollout', 'status', '-n', namespace, `deployment/${name}`, '--timeout=300s');
}

/** Writes a scrape target for each pod. Debian's Prometheus is built without Kubernetes service discovery. */
function discoverPods(directory: string): Disposable {
  const output = '-o=jsonpath={.metadata.name} {.status.podIP}{"\\n"}';
  const watch = spawn('kubectl', ['get', 'pods', '--watch', '-n', namespace, output, `--kubeconfig=${kubeconfig}`]);
  createInterface(watch.stdout).on('line', (line) => {
    const [pod, address] = line.split(' ');
    const targets = [{ targets: [`${address}:8080`], labels: { namespace, pod } }];
    if (!address) return;
    // Prometheus must not read a partly written file.
    writeFileSync(join(directory, 'next'), JSON.stringify(targets));
    renameSync(join(directory, 'next'), join(directory, `pod-${pod}.json`));
  });
  return watch;
}

function startPrometheus(directory: string, alertmanager: string): AsyncDisposable {
  const write = (name: string, content: object) => {
    writeFileSync(join(directory, name), JSON.stringify(content));
    return join(directory, name);
  };
  const rule = {
    alert: 'SlowQuotes',
    expr: `${measure} > 1 and rate(quote_request_seconds_count[10s]) > 0.1`,
    for: '2s',
    labels: { severity: 'critical' },
  };
  const config = write('prometheus.yaml', {
    global: { scrape_interval: '1s', evaluation_interval: '1s', external_labels: { cluster: 'prod' } },
    rule_files: [write('rules.yaml', { groups: [{ name: 'shop', rules: [rule] }] })],
    scrape_configs: [{ job_name: 'pods', file_sd_configs: [{ files: [join(directory, 'pod-*.json')] }] }],
    alerting: { alertmanagers: [{ static_configs: [{ targets: [alertmanager] }] }] },
  });
  const flags = [
    `--config.file=${config}`,
    `--web.listen-address=${prometheus}`,
    `--storage.tsdb.path=${directory}/tsdb`,
  ];
  return startServer([ensureNodeTools().prometheus, ...flags], join(directory, 'prometheus.log'));
}

test.skipIf(nodeDirectory === undefined)("fixes a latency fault, and verifies it with the alert's query", async () => {
  await using cleanups = new AsyncDisposableStack();
  const directory = mkdtempSync(join(tmpdir(), 'mendgate-alert-query-'));
  cleanups.defer(() => rmSync(directory, { recursive: true }));
  await apply({ apiVersion: 'v1', kind: 'Namespace', metadata: { name: namespace } });
  cleanups.defer(async () => void (await kubectl('delete', 'namespace', namespace, '--wait=false')));

  const fired: { labels: Record<string, string> }[] = [];
  const receiver = createServer(async (request, response) => {
    fired.push(...((await json(request)) as typeof fired));
    response.end();
  });
  await once(cleanups.use(receiver).listen(0, '127.0.0.1'), 'listening');
  cleanups.use(discoverPods(directory));
  cleanups.use(startPrometheus(directory, `127.0.0.1:${(receiver.address() as AddressInfo).port}`));

  const data = join(directory, 'data');
  const mendgate = (...args: string[]) => run(process.execPath, [launcher, ...args, `--data=${data}`]);
  const access = [`--namespace=${namespace}`, '--allow=workloads', `--service-accounts=${namespace}-access`];
  const connect = () =>
    mendgate('clusters', 'connect', 'prod', `--kubeconfig=${kubeconfig}`, '--context=admin', ...access);
  // `reports` is always slow, so its series must not count for the alert on `quotes`.
  await Promise.all([deploy('quotes', 'on'), deploy('reports', 'off'), connect()]);
  const start = ['start', `--data=${data}`, '--port=0', '--embeddings=off'];
  cleanups.use(startServer([process.execPath, launcher, ...start], `${data}.log`));
  const api = createApiClient({ data, server: undefined, token: undefined });
  await waitFor('Mendgate', async () => api.address);
  await api.call('put-evidence-source', {
    params: { source: 'metrics' },
    body: { config: { type: 'prometheus', url: `http://${prometheus}` } },
  });
  await changeSetting(api, 'workflow', { groupWaitSeconds: 1, approvals: { low: 1, medium: 1, high: 1, critical: 1 } });
  await changeSetting(api, 'recovery', { stabilityWindowSeconds: 10, checkIntervalSeconds: 2, watchSeconds: 0 });
  await changeSetting(api, 'history', { intervalSeconds: 10 });
  const add = ['webhooks', 'add', 'prod', '--source=alertmanager', '--cluster=prod', '--format=json'];
  const { webhook, secret }: WebhookCredentials = JSON.parse(await mendgate(...add));
  const history = cleanups.use(openStoredHistory(data));
  await waitFor('the healthy state to be recorded', async () => history?.getReadTime('prod'));

  const brokenAt = new Date().toISOString();
  await deploy('quotes', 'off');
  const alert = await waitFor('the alert', async () => fired.find(({ labels }) => labels.pod?.startsWith('quotes-')));
  await fetch(api.address + webhook.path, {
    method: 'POST',
    headers: { authorization: `Bearer ${secret}`, 'content-type': 'application/json' },
    body: JSON.stringify({ version: '4', alerts: [{ ...alert, status: 'firing' }] }),
  });

  const findIncident = (statuses: string[]) =>
    waitFor(`an incident that is ${statuses[0]}`, async () =>
      (await api.call('list-incidents', { query: {} })).items.find(
        ({ workload, status }) => workload === 'quotes' && [...statuses, 'escalated', 'closed'].includes(status),
      ),
    );
  // Only its time links the change to the alert, so its revert is an option.
  const incident = await findIncident(['escalated']);
  expect(incident.diagnosis?.findings[0], JSON.stringify(incident)).toMatchObject({
    cause: { id: 'change.preceded-failure' },
    object: { kind: 'Deployment', name: 'quotes' },
  });
  const getDetails = () => api.call('get-incident', { params: { incident: incident.id } });
  const { result } = (await getDetails()).evidence[0]?.alertQueries?.[0] ?? {};
  expect(result).toMatchObject({
    source: 'metrics',
    rule: { origin: 'source', measures: [{ query: measure, threshold: { operator: '>', value: 1 } }] },
    violation: { from: expect.toSatisfy((at) => at > brokenAt), value: expect.toSatisfy((value) => value > 1) },
    link: expect.stringContaining(`http://${prometheus}/graph?g0.expr=rate`),
  });

  await mendgate('incidents', 'plan', incident.id);
  const request = await waitFor('a plan', async () => (await api.call('list-approvals', { query: {} })).items[0]);
  await mendgate('approve', request.code, '--yes', '--confirm');
  expect(await findIncident(['recovered'])).toMatchObject({ status: 'recovered' });
  const { remediations, alerts } = await getDetails();
  expect(remediations.find(({ outcome }) => outcome === 'recovered')?.reason).toContain(
    'The fault showed in the query of the alert "SlowQuotes"',
  );
  expect(alerts[0]).not.toHaveProperty('resolvedAt');
  const cache = '-o=jsonpath={.spec.template.spec.containers[0].env[0].value}';
  expect(await kubectl('get', '-n', namespace, 'deployment/quotes', cache)).toBe('on');
});
