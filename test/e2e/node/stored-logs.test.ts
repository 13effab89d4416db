import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { createApiClient } from '../../../src/cli/client/api-client.ts';
import type { WebhookCredentials } from '../../../src/contracts/api/webhooks.ts';
import { startLogShipper } from '../../../tools/node/log-store.ts';
import { startOpenSearch } from '../../../tools/opensearch/server.ts';
import { startServer } from '../../../tools/score/faults/processes.ts';
import { apply, kubectl, nodeDirectory, run, waitFor } from './environment.ts';

const kubeconfig = process.env.MENDGATE_TEST_KUBECONFIG ?? '';
const launcher = join(import.meta.dirname, '../../../bin/mendgate.js');
const namespace = `stored-logs-${process.pid}`;

const buildPod = (app: string, image: string, command: string[], restartPolicy: string) => ({
  metadata: { labels: { app } },
  spec: { restartPolicy, terminationGracePeriodSeconds: 0, containers: [{ name: 'app', image, command }] },
});
const python = ['python3', '-c', 'import os; print("starting", flush=True); os.environ["REPORT_BUCKET"]'];
const job = {
  apiVersion: 'batch/v1',
  kind: 'Job',
  metadata: { namespace, name: 'report' },
  // The Job controller deletes the pod when it gives up.
  spec: { backoffLimit: 2, template: buildPod('report', 'python:3.15', python, 'OnFailure') },
};
const deployment = {
  apiVersion: 'apps/v1',
  kind: 'Deployment',
  metadata: { namespace, name: 'web' },
  spec: {
    selector: { matchLabels: { app: 'web' } },
    template: buildPod('web', 'nginx:1.22', ['nginx', '-c', '/etc/web/nginx.conf'], 'Always'),
  },
};

test.skipIf(nodeDirectory === undefined)('diagnoses crashes whose pods are gone from their stored logs', async () => {
  await using cleanups = new AsyncDisposableStack();
  const directory = mkdtempSync(join(tmpdir(), 'mendgate-stored-logs-'));
  cleanups.defer(() => rmSync(directory, { recursive: true }));
  const { url, close } = await startOpenSearch();
  cleanups.defer(close);
  cleanups.use(startLogShipper(directory, { node: nodeDirectory ?? '', namespace, url }));
  await apply({ apiVersion: 'v1', kind: 'Namespace', metadata: { name: namespace } }, job, deployment);
  cleanups.defer(async () => void (await kubectl('delete', 'namespace', namespace, '--wait=false')));

  const [data, evidence] = [join(directory, 'data'), join(directory, 'evidence.json')];
  writeFileSync(evidence, JSON.stringify([{ type: 'opensearch', url, uiUrl: 'https://dashboards.example.com' }]));
  const source = [`--kubeconfig=${kubeconfig}`, '--context=admin', `--evidence=${evidence}`];
  const start = ['start', `--data=${data}`, '--port=0', '--embeddings=off', '--cluster=prod', ...source];
  cleanups.use(startServer([process.execPath, launcher, ...start], `${data}.log`));
  const api = createApiClient({ data, server: undefined, token: undefined });
  await waitFor('Mendgate', async () => api.address);
  const add = ['webhooks', 'add', 'prod', '--source=alertmanager', '--cluster=prod', '--format=json', `--data=${data}`];
  const { webhook, secret }: WebhookCredentials = JSON.parse(await run(process.execPath, [launcher, ...add]));

  for (const word of ['KeyError', 'emerg'])
    await waitFor(`${word} in OpenSearch`, async () => {
      const response = await fetch(`${url}/logs-node/_count?q=message:${word}`);
      return response.ok && ((await response.json()) as { count: number }).count > 0;
    });
  const pod = await kubectl('-n', namespace, 'get', 'pods', '-l', 'app=web', '-o=jsonpath={.items[0].metadata.name}');
  await kubectl('-n', namespace, 'scale', 'deployment/web', '--replicas=0');
  await kubectl('-n', namespace, 'wait', 'job/report', '--for=condition=Failed', '--timeout=5m');
  await waitFor('the pods to be gone', async () => (await kubectl('-n', namespace, 'get', 'pods', '-o=name')) === '');

  async function investigate(labels: Record<string, string>, name: string) {
    const alerts = [{ status: 'firing', labels: { namespace, severity: 'critical', ...labels }, fingerprint: name }];
    await fetch(api.address + webhook.path, {
      method: 'POST',
      headers: { authorization: `Bearer ${secret}`, 'content-type': 'application/json' },
      body: JSON.stringify({ version: '4', status: 'firing', alerts }),
    });
    const { diagnosis } = await waitFor(`the diagnosis of ${name}`, async () =>
      (await api.call('list-incidents', { query: {} })).items.find((item) => item.workload === name && item.diagnosis),
    );
    return diagnosis?.findings[0] ?? diagnosis;
  }
  const stored = { source: 'opensearch', link: expect.stringContaining('https://dashboards.example.com/app/discover') };
  expect(await investigate({ alertname: 'KubeJobFailed', job_name: 'report' }, 'report')).toMatchObject({
    cause: { id: 'pod.variable-missing' },
    object: { kind: 'Job', name: 'report' },
    facts: { variable: 'REPORT_BUCKET' },
    evidence: expect.arrayContaining([expect.objectContaining({ message: "KeyError: 'REPORT_BUCKET'", stored })]),
  });
  expect(await investigate({ alertname: 'KubePodCrashLooping', pod }, 'web')).toMatchObject({
    cause: { id: 'pod.file-missing' },
    object: { kind: 'Deployment', name: 'web' },
    evidence: expect.arrayContaining([expect.objectContaining({ pod, stored })]),
  });
});
