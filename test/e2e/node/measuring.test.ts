// An application with two workers and little CPU is fixed twice: by hand, and by Mendgate, which then measures it.
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { setTimeout } from 'node:timers/promises';
import { expect, test } from 'vitest';
import { createApiClient } from '../../../src/cli/client/api-client.ts';
import type { WebhookCredentials } from '../../../src/contracts/api/webhooks.ts';
import { openStoredHistory } from '../../../src/runtime/local/stored-history.ts';
import { startServer } from '../../../tools/score/faults/processes.ts';
import { changeSetting } from '../../../tools/score/faults/responders/mendgate-server.ts';
import { apply, kubectl, nodeDirectory, run, waitFor } from './environment.ts';

const kubeconfig = process.env.MENDGATE_TEST_KUBECONFIG ?? '';
const launcher = join(import.meta.dirname, '../../../bin/mendgate.js');
const namespace = `measuring-${process.pid}`;
/** Two rollouts of the same change can differ by this much. */
const toleranceSeconds = 10;

/**
 * A quote takes 0.15 seconds of CPU, which is 1.5 seconds at the container's limit. It fails after that work if the
 * setting is wrong. Nothing is logged about users, so only Mendgate's own requests can measure the service.
 */
const application = `
import http.server as h, os, threading, time
workers, lock, mendgate = threading.Semaphore(2), threading.Lock(), 0
class Quotes(h.BaseHTTPRequestHandler):
    def log_message(*_): pass
    def do_GET(self):
        global mendgate
        is_mendgate = int("mendgate" in self.headers.get("user-agent", ""))
        with lock:
            mendgate += is_mendgate
            if is_mendgate: print(f"open {mendgate}", flush=True)
        with workers:
            end = time.thread_time() + (0 if self.path == "/ready" else 0.15)
            while time.thread_time() < end: pass
        with lock: mendgate -= is_mendgate
        self.send_response(200 if self.path == "/ready" or os.environ["TARIFF"] == "current" else 500); self.end_headers()
h.ThreadingHTTPServer(("", 8080), Quotes).serve_forever()`;

async function deploy(tariff: string): Promise<void> {
  const container = {
    name: 'quotes',
    image: 'python:3.15',
    command: ['python3', '-c', application],
    env: [{ name: 'TARIFF', value: tariff }],
    resources: { limits: { cpu: '100m', memory: '128Mi' } },
    readinessProbe: { httpGet: { path: '/ready', port: 8080 }, periodSeconds: 2, timeoutSeconds: 2 },
  };
  const [metadata, labels] = [{ name: 'quotes', namespace }, { app: 'quotes' }];
  const template = { metadata: { labels }, spec: { terminationGracePeriodSeconds: 0, containers: [container] } };
  await apply(
    { apiVersion: 'apps/v1', kind: 'Deployment', metadata, spec: { selector: { matchLabels: labels }, template } },
    {
      apiVersion: 'v1',
      kind: 'Service',
      metadata,
      spec: { selector: labels, ports: [{ port: 80, targetPort: 8080 }] },
    },
  );
}

const read = (object: string, path: string) => kubectl('get', '-n', namespace, object, `-o=jsonpath={${path}}`);
const waitForRollout = () => kubectl('rollout', 'status', '-n', namespace, 'deployment/quotes', '--timeout=300s');

/** Plays one user from the moment of the fix. Returns the seconds until the last request that failed within 90 seconds. */
async function measureRecovery(url: string): Promise<number> {
  await waitFor('the fix', async () => (await read('deployment/quotes', '..env[0].value')) === 'current');
  const start = Date.now();
  let failedAt = start;
  while (Date.now() < start + 90_000) {
    const response = await fetch(url, { signal: AbortSignal.timeout(5000) }).catch(() => undefined);
    if (!response?.ok) failedAt = Date.now();
    await setTimeout(2000);
  }
  return (failedAt - start) / 1000;
}

test.skipIf(nodeDirectory === undefined)(
  'a right fix of an application with few workers and little CPU recovers as fast with verification as without it',
  { timeout: 1_200_000 },
  async () => {
    await using cleanups = new AsyncDisposableStack();
    const directory = mkdtempSync(join(tmpdir(), 'mendgate-measuring-'));
    cleanups.defer(() => rmSync(directory, { recursive: true }));
    await apply({ apiVersion: 'v1', kind: 'Namespace', metadata: { name: namespace } });
    cleanups.defer(async () => void (await kubectl('delete', 'namespace', namespace, '--wait=false')));

    await deploy('retired').then(waitForRollout);
    const url = `http://${await read('service/quotes', '.spec.clusterIP')}/quote`;
    await deploy('current');
    const secondsWithout = await measureRecovery(url);
    expect(secondsWithout).toBeLessThan(60);

    const data = join(directory, 'data');
    const mendgate = (...args: string[]) => run(process.execPath, [launcher, ...args, `--data=${data}`]);
    const access = [`--namespace=${namespace}`, '--allow=workloads', `--service-accounts=${namespace}-access`];
    await mendgate('clusters', 'connect', 'prod', `--kubeconfig=${kubeconfig}`, '--context=admin', ...access);
    const start = ['start', `--data=${data}`, '--port=0', '--embeddings=off'];
    cleanups.use(startServer([process.execPath, launcher, ...start], `${data}.log`));
    const api = createApiClient({ data, server: undefined, token: undefined });
    await waitFor('Mendgate', async () => api.address);
    const approvals = { low: 1, medium: 1, high: 1, critical: 1 };
    await changeSetting(api, 'workflow', { groupWaitSeconds: 1, approvals });
    await changeSetting(api, 'history', { intervalSeconds: 10 });
    // The first probe becomes Mendgate's own requests, and the others run at each check.
    const probes = ['', '?class=1', '?class=2'].map((query) => ({ type: 'http', url: url + query }));
    const target = { kind: 'Deployment', namespace, name: 'quotes' };
    await changeSetting(api, 'probes', { verify: [{ target, probes }] });
    const add = ['webhooks', 'add', 'prod', '--source=alertmanager', '--cluster=prod', '--format=json'];
    const { webhook, secret }: WebhookCredentials = JSON.parse(await mendgate(...add));
    const history = cleanups.use(openStoredHistory(data));
    await waitFor('the healthy state to be recorded', async () => history?.getReadTime('prod'));

    await deploy('retired').then(waitForRollout);
    const labels = { alertname: 'HighErrorRate', severity: 'critical', namespace, deployment: 'quotes' };
    const alert = { status: 'firing', labels, startsAt: new Date().toISOString() };
    const notify = (status: string) =>
      fetch(api.address + webhook.path, {
        method: 'POST',
        headers: { authorization: `Bearer ${secret}`, 'content-type': 'application/json' },
        body: JSON.stringify({ version: '4', alerts: [{ ...alert, status }] }),
      });
    await notify('firing');
    // Nothing is logged, so only its time links the change to the alert, and its revert is an option.
    const incident = await waitFor('the diagnosis', async () =>
      (await api.call('list-incidents', { query: {} })).items.find(({ status }) => status !== 'open'),
    );
    expect(incident.status, JSON.stringify(incident)).toBe('escalated');
    await mendgate('incidents', 'plan', incident.id);
    const request = await waitFor('a plan', async () => (await api.call('list-approvals', { query: {} })).items[0]);
    const [secondsWith] = await Promise.all([
      measureRecovery(url),
      mendgate('approve', request.code, '--yes', '--confirm'),
    ]);
    expect(secondsWith).toBeLessThan(secondsWithout + toleranceSeconds);

    await notify('resolved');
    const getStatus = async () => (await api.call('list-incidents', { query: {} })).items[0]?.status;
    // A slow service gets few requests, so its verdict can take many minutes.
    while ((await getStatus()) === 'running') await setTimeout(5000);
    expect(['recovered', 'looks_healthy']).toContain(await getStatus());
    const log = await kubectl('logs', '-n', namespace, 'deployment/quotes');
    expect(new Set(log.match(/^open \d+$/gm))).toEqual(new Set(['open 1']));
  },
);
