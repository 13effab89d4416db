// From a bad commit to recovery. Gitea, Argo CD, Helm, Kustomize and the containers are real. The test sends the alert and merges.
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { createApiClient } from '../../../src/cli/client/api-client.ts';
import type { WebhookCredentials } from '../../../src/contracts/api/webhooks.ts';
import { openStoredHistory } from '../../../src/runtime/local/stored-history.ts';
import { ensureRenderers } from '../../../tools/gitops/install.ts';
import { type ArgoCd, startArgoCd } from '../../../tools/node/argo-cd.ts';
import { type Gitea, startGitea } from '../../../tools/node/gitea.ts';
import { startServer } from '../../../tools/score/faults/processes.ts';
import { changeSetting } from '../../../tools/score/faults/responders/mendgate-server.ts';
import { launcher } from '../../support/process/server-process.ts';
import { apply, kubectl, nodeDirectory, run, waitFor } from './environment.ts';

const values = (mode: string, database = 'up') => ({
  'chart/values.yaml': `# Production\nmode: ${mode}\ndatabase: ${database}\n`,
});

/** The application exits unless it has this mode and its database is up. */
const deployment = (name: string, mode: string, annotations = '') => `apiVersion: apps/v1
kind: Deployment
metadata: { name: ${name} }
spec:
  strategy: { type: Recreate }
  selector: { matchLabels: { app: ${name} } }
  template:
    metadata:
      labels: { app: ${name} }
      annotations: { ${annotations} }
    spec:
      terminationGracePeriodSeconds: 0
      containers:
        - name: ${name}
          image: busybox:1.35
          command: [sh, -c, '[ $MODE-$DATABASE = ${mode}-up ] && exec httpd -fp 80; echo "fatal: cannot start in mode $MODE"; exit 1']
          envFrom: [{ configMapRef: { name: settings } }, { secretRef: { name: database } }]
          readinessProbe: { tcpSocket: { port: 80 }, periodSeconds: 1, timeoutSeconds: 5 }
`;

/** The checksum covers one value. */
const chart = (checksumOf: string) => ({
  ...values('cached'),
  'chart/Chart.yaml': 'apiVersion: v2\nname: cart\nversion: 1.0.0\n',
  'chart/templates/cart.yaml': `apiVersion: v1
kind: ConfigMap
metadata: { name: settings }
data:
  MODE: {{ .Values.mode }}
---
apiVersion: v1
kind: Secret
metadata: { name: database }
stringData:
  DATABASE: {{ .Values.database }}
---
${deployment('cart', 'cached', `checksum/config: '{{ sha256sum .Values.${checksumOf} }}'`)}`,
});

const helmRelease = (checksumOf: string) => ({
  path: 'chart',
  healthy: chart(checksumOf),
  broken: values('streaming'),
  needsRestart: checksumOf !== 'mode',
});

const kustomization = (mode: string, ...resources: string[]) => ({
  'app/kustomization.yaml': `resources: [${['workloads.yaml', 'secret.yaml', ...resources].join(', ')}]
configMapGenerator:
  - name: settings
    literals: [MODE=${mode}]
`,
});
const secret = (database: string) => ({
  'app/secret.yaml': `apiVersion: v1\nkind: Secret\nmetadata: { name: database }\nstringData: { DATABASE: ${database} }\n`,
});

/** One commit replaces the ConfigMap of two workloads, and deletes the file of a Service. The worker accepts any mode. */
const kustomizeRelease = {
  path: 'app',
  healthy: {
    ...kustomization('cached', 'service.yaml'),
    ...secret('up'),
    'app/workloads.yaml': `${deployment('cart', 'cached')}---\n${deployment('worker', '$MODE')}`,
    'app/service.yaml':
      'apiVersion: v1\nkind: Service\nmetadata: { name: cart }\nspec: { selector: { app: cart }, ports: [{ port: 80 }] }\n',
  },
  broken: { ...kustomization('streaming'), 'app/service.yaml': null },
  needsRestart: false,
};

const cleanups = new AsyncDisposableStack();
const getNamespace = (name: string) => `gitops-${name}-${process.pid}`;
let directory: string;
let data: string;
let gitea: Gitea;
let argo: ArgoCd;
let api: ReturnType<typeof createApiClient>;
let credentials: WebhookCredentials;
const mendgate = (...args: string[]) => run(process.execPath, [launcher, ...args, `--data=${data}`]);

async function startServers(): Promise<void> {
  directory = mkdtempSync(join(tmpdir(), 'mendgate-gitops-'));
  cleanups.defer(() => rmSync(directory, { recursive: true, maxRetries: 3 }));
  data = join(directory, 'data');
  const namespaces = ['mendgate', 'release', 'database', 'useless', 'worse'].map(getNamespace);
  await apply(...namespaces.map((name) => ({ apiVersion: 'v1', kind: 'Namespace', metadata: { name } })));
  cleanups.defer(async () => void (await kubectl('delete', 'namespace', ...namespaces, '--wait=false')));
  gitea = cleanups.use(await startGitea(join(directory, 'gitea')));
  argo = cleanups.use(await startArgoCd(join(directory, 'argo')));

  // Mendgate may write only where it has to restart pods itself.
  const access = [
    '--all-namespaces',
    `--allow=configuration=${getNamespace('database')}`,
    `--service-accounts=${namespaces[0]}`,
  ];
  await mendgate(
    'clusters',
    'connect',
    'prod',
    `--kubeconfig=${process.env.MENDGATE_TEST_KUBECONFIG}`,
    '--context=admin',
    ...access,
  );
  const start = [process.execPath, launcher, 'start', `--data=${data}`, '--port=0', '--embeddings=off'];
  cleanups.use(startServer(start, `${data}.log`, { PATH: `${ensureRenderers()}:${process.env.PATH}` }));
  api = createApiClient({ data, server: undefined, token: undefined });
  await waitFor('Mendgate', async () => api.address);
  await changeSetting(api, 'workflow', { groupWaitSeconds: 1, approvals: { low: 1, medium: 1, high: 1, critical: 1 } });
  await changeSetting(api, 'recovery', {
    stabilityWindowSeconds: 10,
    checkIntervalSeconds: 2,
    alertResolveSeconds: 0,
    watchSeconds: 0,
    minRequests: 1,
  });
  await changeSetting(api, 'history', { intervalSeconds: 10 });
  credentials = JSON.parse(
    await mendgate('webhooks', 'add', 'prod', '--source=alertmanager', '--cluster=prod', '--format=json'),
  );
}

/** Returns what the CLI shows about a namespace's incidents. A failure must quote it, because the server's data is deleted. */
async function describeIncidents(namespace: string): Promise<string> {
  const { items } = await api.call('list-incidents', { query: {} });
  const incidents = items.filter((incident) => incident.namespace === namespace);
  return (await Promise.all(incidents.map(({ id }) => mendgate('incidents', 'show', id)))).join('\n');
}

/** Deploys a source, commits a bad mode, and sends an alert once the pod crashes. */
async function releaseBadCommit(
  namespace: string,
  { path, healthy, broken, needsRestart }: ReturnType<typeof helmRelease> | typeof kustomizeRelease,
) {
  const repository = await gitea.createRepository(namespace);
  const good = await repository.push(healthy);
  await argo.createApplication({ name: namespace, namespace, repository, path });
  cleanups.defer(() => argo.deleteApplication(namespace));
  await argo.refresh(namespace, good);
  await kubectl('rollout', 'status', '-n', namespace, 'deployment', '--timeout=300s');
  const healthyAt = new Date().toISOString();
  const tokenFile = join(directory, namespace);
  writeFileSync(tokenFile, repository.token);
  await mendgate(
    'integrations',
    'set',
    'repository',
    namespace,
    repository.url,
    '--provider=gitea',
    `--token-file=${tokenFile}`,
  );
  using history = openStoredHistory(data);
  await waitFor(
    'the healthy state to be recorded',
    async () => ((await history?.getReadTime('prod')) ?? '') > healthyAt,
  );

  const bad = await repository.push(broken, 'Stream prices');
  await argo.refresh(namespace, bad);
  if (needsRestart) await kubectl('delete', 'pods', '--all', '-n', namespace);
  const restarts = '-o=jsonpath={.items[0].status.containerStatuses[0].restartCount}';
  await waitFor('a crash loop', async () => Number(await kubectl('get', 'pods', '-n', namespace, restarts)) >= 2);
  const labels = { alertname: 'KubeDeploymentReplicasMismatch', namespace, deployment: 'cart', severity: 'critical' };
  await fetch(api.address + credentials.webhook.path, {
    method: 'POST',
    headers: { authorization: `Bearer ${credentials.secret}`, 'content-type': 'application/json' },
    body: JSON.stringify({ version: '4', alerts: [{ status: 'firing', labels, startsAt: new Date().toISOString() }] }),
  });
  const mergeNext = async () => {
    const { number } = await waitFor('a pull request', async () => (await repository.listPullRequests())[0]).catch(
      async (cause: unknown) => {
        throw new Error(`No pull request was opened.\n${await describeIncidents(namespace)}`, { cause });
      },
    );
    await argo.refresh(namespace, await repository.merge(number));
  };
  return { repository, good, bad, mergeNext };
}

const waitForRequest = (namespace: string, kind: string) =>
  waitFor(`a ${kind} in ${namespace}`, async () =>
    (await api.call('list-approvals', { query: {} })).items.find(
      (item) => item.plan.target.namespace === namespace && item.kind === kind,
    ),
  );

const getIncident = (incident: string) => api.call('get-incident', { params: { incident } });
const waitForOutcome = (incident: string) =>
  waitFor('an outcome', async () =>
    (await getIncident(incident)).remediations.find(({ status }) => status === 'ended'),
  );

describe.skipIf(nodeDirectory === undefined).concurrent('a bad commit under Argo CD', () => {
  beforeAll(startServers);
  afterAll(() => cleanups.disposeAsync());

  test.for([
    [
      'the sync',
      'release',
      kustomizeRelease,
      'reverts commit',
      [{ committedBy: 0 }, { committedBy: 0 }, { committedBy: 0 }],
    ],
    [
      'Mendgate',
      'database',
      helmRelease('database'),
      'reverts the relevant lines of commit',
      [{ type: 'kubernetes.patch' }],
    ],
  ] as const)('is fixed by one pull request, and %s restarts the pods', async ([, name, release, reverts, steps]) => {
    const namespace = getNamespace(name);
    const { repository, good, bad, mergeNext } = await releaseBadCommit(namespace, release);
    const { plan, code, incident } = await waitForRequest(namespace, 'plan_approval');
    expect(plan.solution).toContain(`${reverts} ${bad.slice(0, 7)}`);
    expect(plan.solution).not.toMatch(/No pull request|checksum/);
    expect(plan.steps).toMatchObject([{ pullRequest: { repository: repository.url } }, ...steps]);
    expect(await repository.listPullRequests('all')).toEqual([]);

    await mendgate('approve', code, '--yes');
    await mergeNext();
    const ended = await waitForOutcome(incident);
    expect(ended, ended.reason).toMatchObject({ outcome: 'looks_healthy' });
    expect(await kubectl('exec', '-n', namespace, 'deployment/cart', '--', 'env')).toContain('MODE=cached');
    expect(await repository.git('diff', good)).toBe('');
    expect(await repository.listPullRequests('all')).toMatchObject([{ merged: true }]);
    expect(await kubectl('get', '-n=argocd', 'application', namespace, '-o=jsonpath={.status.sync.status}')).toBe(
      'Synced',
    );
  });

  test('stays reverted if that does not help, and the next investigation does not undo the fix', async () => {
    const namespace = getNamespace('useless');
    const { repository, mergeNext } = await releaseBadCommit(namespace, helmRelease('mode'));
    const { plan, code, incident } = await waitForRequest(namespace, 'plan_approval');
    expect(plan.steps).toMatchObject([{ pullRequest: {} }, { type: 'git.change', changes: [] }]);
    await repository.push(values('streaming', 'down'));
    await mendgate('approve', code, '--yes');
    await mergeNext();
    const ended = await waitForOutcome(incident);
    expect(ended, ended.reason).toMatchObject({ outcome: 'kept' });
    const next = await waitFor('the next investigation', async () => {
      const details = await getIncident(incident);
      return (details.incident.status === 'escalated' || details.proposals.length > 1) && details;
    });
    expect(next.proposals.map((item) => item.plan.title)).toEqual([plan.title]);
    expect(await repository.listPullRequests('all')).toHaveLength(1);
  });

  test('is put back by one pull request if its revert makes things worse', async () => {
    const namespace = getNamespace('worse');
    const { repository, mergeNext } = await releaseBadCommit(namespace, kustomizeRelease);
    const { code, incident } = await waitForRequest(namespace, 'plan_approval');
    const before = await repository.push(secret('down'));
    await mendgate('approve', code, '--yes');
    await mergeNext();
    await mendgate('approve', (await waitForRequest(namespace, 'confirmation')).code, '--yes');
    await mergeNext();
    const ended = await waitForOutcome(incident);
    expect(ended, ended.reason).toMatchObject({ outcome: 'rolled_back' });
    expect(await repository.git('diff', before)).toBe('');
    expect(await repository.listPullRequests('all')).toMatchObject([{ merged: true }, { merged: true }]);
  });
});
