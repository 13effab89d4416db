// A fix outlasts the next deployment and the replacement of all pods. Helm, Kustomize, Gitea and the containers are real.
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { delimiter, join } from 'node:path';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { createApiClient } from '../../../src/cli/client/api-client.ts';
import type { WebhookCredentials } from '../../../src/contracts/api/webhooks.ts';
import { describeChange } from '../../../src/views/decision/change.ts';
import { ensureRenderers } from '../../../tools/gitops/install.ts';
import { type Gitea, startGitea } from '../../../tools/node/gitea.ts';
import { startServer } from '../../../tools/score/faults/processes.ts';
import { changeSetting } from '../../../tools/score/faults/responders/mendgate-server.ts';
import { launcher } from '../../support/process/server-process.ts';
import { apply, kubectl, nodeDirectory, run, waitFor } from './environment.ts';

/** The application exits in any other mode than `cached`. */
const deployment = (mode: string) => `apiVersion: apps/v1
kind: Deployment
metadata: { name: cart }
spec:
  strategy: { type: Recreate }
  selector: { matchLabels: { app: cart } }
  template:
    metadata:
      labels: { app: cart }
    spec:
      terminationGracePeriodSeconds: 0
      containers:
        - name: cart
          image: busybox:1.35
          command: [sh, -c, '[ $MODE = cached ] && exec httpd -fp 80; echo "fatal: cannot start in mode $MODE"; exit 1']
          env:
            - name: MODE
              value: ${mode}
          readinessProbe: { tcpSocket: { port: 80 }, periodSeconds: 1, timeoutSeconds: 5 }
`;
const chart = (mode: string) => ({
  'app/Chart.yaml': 'apiVersion: v2\nname: cart\nversion: 1.0.0\n',
  'app/templates/cart.yaml': deployment('{{ .Values.mode }}'),
  'app/values.yaml': `mode: ${mode}\n`,
});
const overlay = (mode: string) => ({
  'app/cart.yaml': deployment(mode),
  'app/kustomization.yaml': 'resources: [cart.yaml]\n',
});

const cleanups = new AsyncDisposableStack();
const getNamespace = (name: string) => `lasting-${name}-${process.pid}`;
const getPath = () => `${ensureRenderers()}${delimiter}${process.env.PATH}`;
const sh = (command: string | undefined) => run('bash', ['-c', `export PATH='${getPath()}'\n${command}`]);
let gitea: Gitea;
let api: ReturnType<typeof createApiClient>;
let credentials: WebhookCredentials;

/** Starts a server that may only read the cluster. */
async function startServers(): Promise<void> {
  const directory = mkdtempSync(join(tmpdir(), 'mendgate-lasting-'));
  cleanups.defer(() => rmSync(directory, { recursive: true, maxRetries: 3 }));
  const data = join(directory, 'data');
  const mendgate = (...args: string[]) => run(process.execPath, [launcher, ...args, `--data=${data}`]);
  const namespaces = ['mendgate', 'release', 'helm', 'kustomize'].map(getNamespace);
  await apply(...namespaces.map((name) => ({ apiVersion: 'v1', kind: 'Namespace', metadata: { name } })));
  cleanups.defer(async () => void (await kubectl('delete', 'namespace', ...namespaces, '--wait=false')));
  gitea = cleanups.use(await startGitea(join(directory, 'gitea')));
  const access = ['--context=admin', '--all-namespaces', `--service-accounts=${namespaces[0]}`];
  await mendgate('clusters', 'connect', 'prod', `--kubeconfig=${process.env.MENDGATE_TEST_KUBECONFIG}`, ...access);
  const start = [process.execPath, launcher, 'start', `--data=${data}`, '--port=0', '--embeddings=off'];
  cleanups.use(startServer(start, `${data}.log`, { PATH: getPath() }));
  api = createApiClient({ data, server: undefined, token: undefined });
  await waitFor('Mendgate', async () => api.address);
  await changeSetting(api, 'workflow', { groupWaitSeconds: 1, approvals: { low: 1, medium: 1, high: 1, critical: 1 } });
  await changeSetting(api, 'recovery', {
    stabilityWindowSeconds: 10,
    checkIntervalSeconds: 2,
    alertResolveSeconds: 0,
    watchSeconds: 0,
  });
  credentials = JSON.parse(
    await mendgate('webhooks', 'add', 'prod', '--source=alertmanager', '--cluster=prod', '--format=json'),
  );
}

const awaitRollout = (namespace: string) =>
  kubectl('rollout', 'status', '-n', namespace, 'deployment/cart', '--timeout=300s');

/** Deploys the healthy mode and then the faulty one, and sends an alert once the pod crashes. */
async function releaseFault(namespace: string, deploy: (mode: string) => Promise<unknown>): Promise<void> {
  await deploy('cached');
  await awaitRollout(namespace);
  // A release that follows the creation at once counts as part of it.
  const healthyAt = Date.now();
  await waitFor('a healthy period', async () => Date.now() > healthyAt + 15_000);
  await deploy('streaming');
  const restarts = '-o=jsonpath={.items[0].status.containerStatuses[0].restartCount}';
  await waitFor('a crash loop', async () => Number(await kubectl('get', 'pods', '-n', namespace, restarts)) >= 2);
  const labels = { alertname: 'KubeDeploymentReplicasMismatch', namespace, deployment: 'cart', severity: 'critical' };
  await fetch(api.address + credentials.webhook.path, {
    method: 'POST',
    headers: { authorization: `Bearer ${credentials.secret}`, 'content-type': 'application/json' },
    body: JSON.stringify({ version: '4', alerts: [{ status: 'firing', labels, startsAt: new Date().toISOString() }] }),
  });
}

const waitForRequest = (namespace: string, kind: string) =>
  waitFor(`a ${kind} in ${namespace}`, async () =>
    (await api.call('list-approvals', { query: {} })).items.find(
      (item) => item.plan.target.namespace === namespace && item.kind === kind,
    ),
  );

async function runCommands(namespace: string, kind: string): Promise<void> {
  for (const { command, asked } of describeChange(await waitForRequest(namespace, kind), 'users').steps)
    if (asked) await sh(command);
  await awaitRollout(namespace);
}

async function expectHealthyAfterReplacement(namespace: string): Promise<void> {
  await kubectl('delete', 'pods', '--all', '-n', namespace);
  expect(await kubectl('wait', '-n', namespace, '--for=condition=Ready', 'pods', '--all', '--timeout=120s')).toContain(
    'met',
  );
}

describe.skipIf(nodeDirectory === undefined).concurrent('a faulty release', () => {
  beforeAll(startServers);
  afterAll(() => cleanups.disposeAsync());

  test('with values that are only in the release is fixed by the helm command', async () => {
    const namespace = getNamespace('release');
    const repository = await gitea.createRepository(namespace);
    await repository.push(chart('cached'));
    const upgrade = `helm -n ${namespace} upgrade --install shop ${await repository.git('rev-parse', '--show-toplevel')}/app`;
    await releaseFault(namespace, (mode) => sh(`${upgrade} --set mode=${mode}`));
    await runCommands(namespace, 'suggestion');
    await sh(`${upgrade} --reuse-values`);
    await expectHealthyAfterReplacement(namespace);
  });

  test.for([
    ['helm', chart, 'helm upgrade --install shop app'],
    ['kustomize', overlay, 'kubectl apply --server-side -k app'],
  ] as const)(
    'from a pipeline with %s is fixed live, and kept by the pull request',
    async ([name, toFiles, command]) => {
      const namespace = getNamespace(name);
      const repository = await gitea.createRepository(namespace);
      const { url, token } = repository;
      const mappings = [{ cluster: 'prod', namespace, path: 'app' }];
      await api.call('connect-repository', {
        params: { repository: namespace },
        body: { provider: 'gitea', url, token, mappings },
      });
      const deploy = `cd ${await repository.git('rev-parse', '--show-toplevel')} && ${command} -n ${namespace}`;
      await releaseFault(namespace, (mode) => repository.push(toFiles(mode)).then(() => sh(deploy)));
      const { name: approval, planHash } = await waitForRequest(namespace, 'plan_approval');
      await api.call('submit-decision', {
        params: { approvalRequest: approval },
        body: { verdict: 'approved', planHash, confirm: true },
      });
      await runCommands(namespace, 'confirmation');
      await repository.merge(
        (await waitFor('a pull request', async () => (await repository.listPullRequests())[0])).number,
      );
      await sh(deploy);
      await expectHealthyAfterReplacement(namespace);
    },
  );
});
