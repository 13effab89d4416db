// Commands whose code is loaded on demand, or that find files relative to the installation.
import { once } from 'node:events';
import { globSync, readFileSync, writeFileSync } from 'node:fs';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { join, relative } from 'node:path';
import { text } from 'node:stream/consumers';
import { zipSync } from 'fflate';
import { expect, onTestFinished, test, vi } from 'vitest';
import { WebSocketServer } from 'ws';
import type { ApprovalList } from '../../../src/contracts/api/approvals.ts';
import {
  createKubeClient,
  createWorkloadClient,
  patchTypes,
  startControlPlane,
  stopControlPlane,
} from '../../../tools/k8s/kube.ts';
import { appConfig, healthyDeployment } from '../../support/cluster/faults.ts';
import { patchDeployment } from '../../support/cluster/helpers.ts';
import { createTempDir, repoPath } from '../../support/process/run-cli.ts';
import { startServerProcess } from '../../support/process/server-process.ts';
import { startReceiver } from '../../support/server/channels.ts';
import { propose } from '../../support/submitted-plans.ts';
import { createUser, installation, installedLauncher } from './installation.ts';

const patience = { timeout: 120_000, interval: 250 };

async function startServer(...args: string[]) {
  const server = await startServerProcess(createTempDir(), args, installedLauncher);
  onTestFinished(async () => void (await server.kill('SIGKILL')));
  return server;
}

test('submits the example proposals, and writes log files', async () => {
  const logs = createTempDir();
  const server = await startServer('--demo', '--log-dir', logs);
  const file = join(installation, 'examples/proposals.yaml');
  const { code, output } = await createUser().run('--data', server.data, 'approvals', 'submit', file);
  expect(code, output).toBe(0);
  await expect
    .poll(async () => (await server.get<ApprovalList>('/api/v1/approvals')).items, patience)
    .toContainEqual(
      expect.objectContaining({ plan: expect.objectContaining({ target: expect.objectContaining({ name: 'web' }) }) }),
    );
  await expect
    .poll(
      () =>
        globSync(join(logs, '*.log'))
          .map((path) => readFileSync(path, 'utf8'))
          .join(),
      patience,
    )
    .toContain('"level"');
});

test('diagnoses a ZIP snapshot', async () => {
  const folder = repoPath('test/fixtures/snapshots/cluster-info-dump');
  const files = globSync(join(folder, '**/*.*')).map((path) => [relative(folder, path), readFileSync(path)]);
  const user = createUser();
  writeFileSync(join(user.home, 'dump.zip'), zipSync(Object.fromEntries(files)));
  expect((await user.run('diagnose', '--snapshot', 'dump.zip')).output).toContain('OOMKilled');
});

test('connects to Slack in Socket Mode and acknowledges a click', async () => {
  const slack = await startReceiver();
  const connected = once(new WebSocketServer({ server: slack.http }), 'connection');
  vi.stubEnv('MENDGATE_SLACK_API_URL', slack.url);
  const server = await startServer();
  const value = JSON.stringify({
    botToken: 'xoxb-test',
    appToken: 'xapp-test',
    signingSecret: 'the-signing-secret-of-the-app',
  });
  await server.send('PUT', '/api/v1/credentials/channel-ops', { type: 'slack', value });
  const channel = { type: 'slack', credential: 'channel-ops', conversation: 'C100' };
  const { body } = await server.send('PUT', '/api/v1/channels/ops', channel);
  expect(body, JSON.stringify(body)).toMatchObject({ name: 'ops' });
  const [socket] = await connected;
  socket.send('{"type":"hello"}');
  socket.send(JSON.stringify({ type: 'interactive', envelope_id: 'e1', payload: { type: 'block_actions' } }));
  expect(JSON.parse((await once(socket, 'message'))[0])).toMatchObject({ envelope_id: 'e1' });
});

test('names the field that another client changed just before a patch', async () => {
  const plane = await startControlPlane({ nodes: 1 });
  onTestFinished(async () => void (await stopControlPlane(plane)));
  const admin = createKubeClient(plane.kubeconfigs.admin);
  await admin('POST', '/api/v1/namespaces/default/configmaps', appConfig);
  await createWorkloadClient(admin, 'default', patience.timeout).createHealthy(healthyDeployment('worker'));
  let replicas = 4;
  const proxy = createServer(async (request, response) => {
    const { method = 'GET', url = '' } = request;
    const body = await text(request);
    if (method === 'PATCH')
      await patchDeployment(admin, 'default', 'worker', [{ op: 'replace', path: '/spec/replicas', value: replicas++ }]);
    const reply = await admin(
      method,
      url,
      body ? JSON.parse(body) : undefined,
      method === 'PATCH' ? { type: patchTypes.json } : {},
    );
    response.writeHead(reply.code, { 'content-type': 'application/json' }).end(reply.text);
  });
  await once(proxy.listen(0, '127.0.0.1'), 'listening');
  onTestFinished(() => proxy.close().closeAllConnections());
  const kubeconfig = join(createTempDir(), 'config');
  writeFileSync(
    kubeconfig,
    JSON.stringify({
      clusters: [{ name: 'proxy', cluster: { server: `http://127.0.0.1:${(proxy.address() as AddressInfo).port}` } }],
      users: [{ name: 'proxy', user: { token: 'unused' } }],
      contexts: [{ name: 'proxy', context: { cluster: 'proxy', user: 'proxy' } }],
    }),
  );
  const contexts = ['--context', '--dry-run-context', '--executor-context'].flatMap((flag) => [flag, 'proxy']);
  const server = await startServer('--kubeconfig', kubeconfig, '--cluster', 'prod', ...contexts);
  const proposals = [propose('workload.scale', 'worker', { replicas: 2 })];
  const { body } = await server.send('POST', '/api/v1/proposals', { cluster: 'prod', namespace: 'default', proposals });
  expect(body).toHaveProperty('incident');
  await expect
    .poll(
      async () => JSON.stringify(await server.get(`/api/v1/incidents/${(body as { incident: string }).incident}/log`)),
      patience,
    )
    .toContain('/spec/replicas does not have the expected value');
});
