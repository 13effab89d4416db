import { type ChildProcess, spawn } from 'node:child_process';
import { randomBytes } from 'node:crypto';
import { once } from 'node:events';
import { mkdtempSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import type { V1Container, V1Deployment, V1PodList } from '@kubernetes/client-node';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import type { ApprovalDetails } from '../../../src/contracts/api/approvals.ts';
import type { ListResponse } from '../../../src/contracts/api/common.ts';
import { Checklist } from '../../../src/contracts/api/setup.ts';
import type { Incident } from '../../../src/contracts/incidents/incident.ts';
import { isSettled } from '../../../src/contracts/incidents/lifecycle.ts';
import { type Client, createClient } from '../../../src/shared/api/client.ts';
import { buildAlertPayload } from '../../support/cluster/helpers.ts';
import { findGuideCommands, guideAlertmanager, guideValues } from '../../support/guide-values.ts';
import { writeFastConfig } from '../../support/process/fast-config.ts';
import { repoPath } from '../../support/process/run-cli.ts';
import { apply, docker, kubectl, needsNode, nodeDirectory, run, waitFor } from './environment.ts';
import { buildImage } from './image.ts';
import { deployAlertmanager, deployPrometheus } from './monitoring.ts';
import { startStandIns } from './stand-ins.ts';

/** A named cluster may still have the objects of an interrupted run. */
const id = randomBytes(3).toString('hex');
const getNamespace = (name: string) => `${name}-${id}`;
const ops = getNamespace('ops');
const registry = process.env.MENDGATE_TEST_REGISTRY;
const image = { repository: `${registry}/mendgate`, tag: `test-${id}` };
const imageName = `${image.repository}:${image.tag}`;

const limit = (memory: string) => ({ resources: { limits: { memory } } });
const serve = (root: string) => ({
  command: ['sh', '-c', `cd /tmp; echo open > index.html; exec httpd -f -p 8080 -h ${root}`],
});
const cache = 'import http.server as h; data = b"x" * (80 << 20); h.test(h.SimpleHTTPRequestHandler, port=8080)';

/** `reason` is what the kubelet reports for the broken revision. */
const faults: { name: string; healthy: Partial<V1Container>; broken: Partial<V1Container>; reason: string }[] = [
  {
    name: 'out-of-memory',
    healthy: { image: 'python:3.15', command: ['python3', '-c', cache], ...limit('256Mi') },
    broken: limit('64Mi'),
    reason: 'OOMKilled',
  },
  // The API server compares the JSON bytes in a patch's `test` operation, and it escapes `>`.
  { name: 'angle-bracket', healthy: serve('/tmp'), broken: serve('/srv/www'), reason: 'Error' },
  // containerd reports that this container started in 1970, which must not lengthen the stability window.
  {
    name: 'start-error',
    healthy: { command: ['/bin/httpd', '-f', '-p', '8080'] },
    broken: { command: ['/usr/local/sbin/httpd', '-f', '-p', '8080'] },
    reason: 'StartError',
  },
];
const faultyRelease = { name: 'read-only', healthy: serve('/tmp'), broken: serve('/srv/www'), reason: 'Error' };
const namespaces = [...faults, faultyRelease].map(({ name }) => getNamespace(name));

function deploy(name: string, fields: Partial<V1Container>): Promise<string> {
  const readinessProbe = { tcpSocket: { port: 8080 }, periodSeconds: 1, timeoutSeconds: 5 };
  const containers = [{ name, image: 'busybox:1.35', readinessProbe, ...fields }];
  const labels = { app: name };
  const template = { metadata: { labels }, spec: { terminationGracePeriodSeconds: 1, containers } };
  // Without a surge, the broken pod replaces the healthy one.
  const spec = { selector: { matchLabels: labels }, strategy: { type: 'Recreate' }, template };
  return apply({ apiVersion: 'apps/v1', kind: 'Deployment', metadata: { name, namespace: getNamespace(name) }, spec });
}

const waitForRollout = (name: string) =>
  kubectl('rollout', 'status', '-n', getNamespace(name), `deployment/${name}`, '--timeout=300s');

async function injectFault({ name, healthy, broken, reason }: (typeof faults)[number]): Promise<void> {
  await deploy(name, healthy);
  await waitForRollout(name);
  await deploy(name, { ...healthy, ...broken });
  await waitFor(`${reason} in ${name}`, async () => {
    const pods: V1PodList = JSON.parse(
      await kubectl('get', 'pods', '-n', getNamespace(name), '-l', `app=${name}`, '-o', 'json'),
    );
    return pods.items.some(({ status }) => status?.containerStatuses?.[0]?.lastState?.terminated?.reason === reason);
  });
}

/** The node has no storage provisioner. Unlike `hostPath`, a `local` volume gets the pod's `fsGroup`. */
function createVolume(directory: string, name: string): Promise<string> {
  const matchExpressions = [{ key: 'kubernetes.io/hostname', operator: 'Exists' }];
  const spec = {
    capacity: { storage: '10Gi' },
    accessModes: ['ReadWriteOnce'],
    local: { path: mkdtempSync(join(directory, 'volume-')) },
    nodeAffinity: { required: { nodeSelectorTerms: [{ matchExpressions }] } },
  };
  return apply({ apiVersion: 'v1', kind: 'PersistentVolume', metadata: { name }, spec });
}

function installChart(overrides: object = {}): Promise<string> {
  const config = writeFastConfig({ recovery: { stabilityWindowSeconds: 5 } });
  const read = (name: string) => JSON.parse(readFileSync(join(config, `${name}.json`), 'utf8'));
  const values = {
    image,
    cluster: { name: 'prod', namespaces, allow: { workloads: namespaces } },
    config: { embeddings: 'off' },
    ingress: { host: 'mendgate.example.com', tlsSecret: 'tls' },
    networkPolicy: { from: [{ namespaceSelector: {} }] },
    configuration: { settings: { workflow: read('workflow'), recovery: read('recovery') } },
    ...overrides,
  };
  const args = ['upgrade', '--install', 'mendgate', repoPath('deploy/helm/mendgate'), '-n', ops, '-f', '-', '--wait'];
  return run('helm', args, JSON.stringify(values));
}

const inPod = (...command: string[]) => kubectl('exec', '-n', ops, 'deploy/mendgate', '--', ...command);

beforeAll(async () => {
  if (!registry) throw new Error('Set MENDGATE_TEST_REGISTRY. See tools/node/README.md.');
  const labels = { 'pod-security.kubernetes.io/enforce': 'restricted' };
  const namespace = (metadata: object) => ({ apiVersion: 'v1', kind: 'Namespace', metadata });
  await apply(namespace({ name: ops, labels }), ...namespaces.map((name) => namespace({ name })));
  await Promise.all([buildImage(imageName), ...faults.map(injectFault)]);
  await docker('push', imageName);
});
afterAll(async () => {
  await run('helm', ['uninstall', 'mendgate', '-n', ops, '--ignore-not-found']);
  await kubectl('delete', 'namespace', ops, ...namespaces, '--wait=false');
});

describe('the Helm chart', () => {
  let forwarder: ChildProcess;
  let address: string;
  let token: string;
  let webhookToken: string;
  afterAll(() => void forwarder?.kill());

  beforeAll(async () => {
    if (nodeDirectory) await createVolume(nodeDirectory, ops);
    await installChart();
    await connect();
    const output = await inPod('mendgate', 'webhooks', 'add', 'alerts', '--source=alertmanager', '--cluster=prod');
    expect(output).toContain('https://mendgate.example.com/webhooks/alertmanager/alerts');
    webhookToken = /Bearer (\S+)/.exec(output)?.[1] ?? '';
  });

  /** A new pod has a new address and a new token. */
  async function connect(): Promise<void> {
    forwarder?.kill();
    const child = spawn('kubectl', ['port-forward', '-n', ops, 'service/mendgate', ':4650']);
    forwarder = child;
    address = `http://${/127\.0\.0\.1:\d+/.exec(String(await once(child.stdout, 'data')))}`;
    token = await inPod('cat', '/var/lib/mendgate/data/owner.token');
  }

  async function list<T>(path: string): Promise<T[]> {
    const response = await fetch(`${address}/api/v1/${path}`, { headers: { authorization: `Bearer ${token}` } });
    return [...((await response.json()) as ListResponse<T>).items];
  }

  /** Posts from inside the cluster to the Service's name, as Alertmanager does. */
  function sendAlert(name: string): Promise<string> {
    const url = `http://mendgate.${ops}.svc:4650/webhooks/alertmanager/alerts`;
    const headers = [`--header=Authorization: Bearer ${webhookToken}`, '--header=Content-Type: application/json'];
    const wget = [
      'wget',
      '-qO-',
      ...headers,
      `--post-data=${JSON.stringify(buildAlertPayload(getNamespace(name), name))}`,
      url,
    ];
    return kubectl(
      'run',
      `alert-${name}`,
      '-n',
      'default',
      '--image=busybox:1.35',
      '--restart=Never',
      '--rm',
      '--attach',
      '--',
      ...wget,
    );
  }

  async function openRequest(name: string): Promise<ApprovalDetails> {
    await sendAlert(name);
    return waitFor(`a plan for ${name}`, async () =>
      (await list<ApprovalDetails>('approvals')).find(({ plan }) => plan.target.name === name),
    );
  }

  async function expectRecovery({ name, healthy }: (typeof faults)[number], request: ApprovalDetails): Promise<void> {
    const { status } = await waitFor(`the incident of ${name} to end`, async () =>
      (await list<Incident>('incidents')).find(({ id, status }) => id === request.incident && isSettled(status)),
    );
    expect(status).toBe('looks_healthy');
    await waitForRollout(name);
    const deployment: V1Deployment = JSON.parse(
      await kubectl('get', '-n', getNamespace(name), `deployment/${name}`, '-o', 'json'),
    );
    expect(deployment.spec?.template.spec?.containers[0]).toMatchObject(healthy);
  }

  test.concurrent.for(faults)('fixes $name from inside its pod', async (fault) => {
    const request = await openRequest(fault.name);
    expect(request.dryRun).toMatchObject({ ok: true });
    await inPod('mendgate', 'approve', request.code, '--yes');
    await expectRecovery(fault, request);
  });

  test('keeps its data through an upgrade', async () => {
    await installChart({ podAnnotations: { upgraded: 'true' } });
    expect(await inPod('mendgate', 'webhooks', 'list')).toContain(webhookToken);
  });

  test("with only the reader's role, suggests a command, and notices and verifies its change", async () => {
    await installChart({ cluster: { name: 'prod', namespaces, context: await kubectl('config', 'current-context') } });
    await connect();
    await injectFault(faultyRelease);
    const request = await openRequest(faultyRelease.name);
    expect(request).toMatchObject({ kind: 'suggestion', steps: [{ runBy: 'user' }] });
    await run('bash', [], request.steps.map(({ command }) => command).join('\n'));
    await expectRecovery(faultyRelease, request);
  });
});

test('the guide leads from its values file, through Alertmanager and an email, to a verified fix', async ({ skip }) => {
  const directory = nodeDirectory ?? skip(needsNode);
  const shell = (commands: string) => run('bash', ['-ec', commands]);
  await kubectl('create', 'namespace', 'monitoring');
  const secrets = findGuideCommands('openssl rand').replace('=BOT_TOKEN', '=xoxb-1').replace('=APP_TOKEN', '=xapp-1');
  await shell(`${secrets}\n${findGuideCommands('-n monitoring')}`);
  const [alertmanager, standIns] = await Promise.all([
    deployAlertmanager(directory, guideAlertmanager),
    startStandIns(),
    deployPrometheus(directory),
    createVolume(directory, 'guide'),
  ]);

  // Only the image, the addresses of the stand-ins and the lack of internet access differ from the guide.
  const overrides = { ...standIns.values, image, config: { ...standIns.values.config, embeddings: 'off' } };
  const folder = mkdtempSync(join(directory, 'values-'));
  writeFileSync(join(folder, 'overrides.yaml'), JSON.stringify(overrides));
  function install(values: string): Promise<string> {
    writeFileSync(join(folder, 'values.yaml'), values);
    const files = `-f ${folder}/values.yaml -f ${folder}/overrides.yaml`;
    return shell(`cd ${repoPath('.')}\n${findGuideCommands('helm upgrade').replace('-f values.yaml', files)}`);
  }
  await install(guideValues);
  const getPod = () => kubectl('get', 'pods', '-n=mendgate', '-l=app.kubernetes.io/name=mendgate', '-o=name');
  const pod = await getPod();
  await expect(install(guideValues.replace('C0123456789', 'ops'))).rejects.toThrow('pre-upgrade');
  expect(await kubectl('logs', '-n=mendgate', 'mendgate-check')).toContain('channels.ops.conversation: must be');
  expect(await getPod(), 'a mistake leaves the server running').toBe(pod);

  const cli = (...args: string[]) => kubectl('exec', '-n', 'mendgate', 'deploy/mendgate', '--', 'mendgate', ...args);
  // `doctor` fails, because the node has no ingress controller.
  const { setup } = JSON.parse(
    await shell('kubectl exec -n mendgate deploy/mendgate -- mendgate doctor --format json || true'),
  );
  // The server can read the Prometheus, which has no targets.
  expect(Checklist.parse(setup).items.filter(({ isDone }) => !isDone)).toMatchObject([
    { id: 'measure', message: expect.stringContaining('Source prometheus has no request metrics') },
  ]);
  expect(JSON.parse(await cli('webhooks', 'test', 'alerts', '--format=json')).checks).toMatchObject(
    ['incident', 'cluster', 'model', 'email', 'channel ops'].map((name) => ({ name, status: 'ok' })),
  );

  const outage = findGuideCommands('amtool').replace('ALERTMANAGER_URL', alertmanager);
  await shell(outage);
  const readLink = (path: string) =>
    waitFor(`a link to ${path}`, async () =>
      standIns.findInEmail('bob@example.com', new RegExp(`(?<=https://mendgate.example.com/${path}#)\\S+`)),
    );
  const link = await readLink('decide');
  const bob = openBrowserSession(
    await kubectl('get', 'service/mendgate', '-n=mendgate', '-o=jsonpath={.spec.clusterIP}'),
  );
  const { approvalRequest, incident } = await bob.call('open-link', { body: { link } });
  await bob.call('request-sign-in-email', { body: { email: 'bob@example.com' } });
  await bob.call('create-session', { body: { code: await readLink('sign-in'), email: 'bob@example.com' } });
  await bob.call('submit-decision', {
    params: { approvalRequest: approvalRequest.name },
    body: { verdict: 'approved', planHash: approvalRequest.planHash, link },
  });
  const getImage = () =>
    kubectl('get', 'deploy/web', '-n=trial', '-o=jsonpath={.spec.template.spec.containers[0].image}');
  await waitFor('the previous image', async () => (await getImage()) === 'nginx:1.22');
  await shell(`${outage.slice(outage.indexOf('amtool'))} --end=${new Date().toISOString()}`);
  const { status } = await waitFor('the verdict', async () =>
    (await bob.listAll('list-incidents')).find(({ id, status }) => id === incident.id && isSettled(status)),
  );
  expect(status).toBe('looks_healthy');
}, 900_000);

/** Calls the API as the console does, with the cookie of the latest sign-in. */
function openBrowserSession(host: string): Client {
  const origin = `http://${host}:4650`;
  let cookie = '';
  return createClient(async ({ path, init }) => {
    const headers = { ...init.headers, origin, cookie, 'x-mendgate': 'console' };
    const response = await fetch(origin + path, { ...init, headers });
    if (!response.ok) throw new Error(`${path} returned ${response.status}: ${await response.text()}`);
    cookie = response.headers.get('set-cookie')?.split(';')[0] ?? cookie;
    return { body: await response.json(), etag: undefined };
  });
}

test('the Compose file starts a healthy server that stops cleanly and keeps its data', async ({ skip }) => {
  skip(!nodeDirectory, needsNode);
  const compose = (...args: string[]) => run('docker-compose', ['-f', repoPath('deploy/compose.yaml'), ...args]);
  const cli = (...args: string[]) => compose('exec', '-T', 'mendgate', 'mendgate', ...args);
  await docker('tag', imageName, 'mendgate-mendgate');
  await compose('up', '--no-build', '--wait');
  expect(await (await fetch('http://127.0.0.1:4650/')).text()).toContain('<title>Mendgate');
  expect(await cli('access', 'users', 'sign-in-link')).toMatch(/http:\/\/(localhost|127\.0\.0\.1):4650\/sign-in#/);
  const webhooks = await cli('webhooks', 'list');

  await compose('stop');
  expect(await docker('inspect', 'mendgate-mendgate-1', '-f', '{{.State.ExitCode}}')).toBe('0');
  await compose('up', '--no-build', '--force-recreate', '--detach');
  expect(await waitFor('the server', () => cli('webhooks', 'list'))).toBe(webhooks);
  await compose('down', '--volumes');
});
