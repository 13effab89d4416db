// After a fix, the team's next deployment succeeds and the fault stays away, or the request has said that it will not.
// Helm, kubectl, Kustomize, Gitea and the control plane are real. Each command is pasted as Mendgate shows it.
import { readFileSync, rmSync, writeFileSync } from 'node:fs';
import { delimiter, join } from 'node:path';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { parse, stringify } from 'yaml';
import { createKubernetesClusters } from '../../../src/adapters/kubernetes/clusters.ts';
import type { ApprovalDetails } from '../../../src/contracts/api/approvals.ts';
import type { ListResponse } from '../../../src/contracts/api/common.ts';
import type { IncidentDetails } from '../../../src/contracts/api/incidents.ts';
import { formatOwnManager } from '../../../src/contracts/changes/change.ts';
import { toInstant } from '../../../src/contracts/common/time.ts';
import { buildPatchStep } from '../../../src/core/actions/kubernetes-steps.ts';
import { extractChanges } from '../../../src/core/diagnosis/collect/changes.ts';
import type { ExecutionContext } from '../../../src/core/execution/executors/executor.ts';
import { getExecutor } from '../../../src/core/execution/executors/registry.ts';
import { renderHelmChange } from '../../../src/views/commands/helm.ts';
import { renderCommand } from '../../../src/views/commands/render.ts';
import { describeChange } from '../../../src/views/decision/change.ts';
import { listRisks } from '../../../src/views/decision/risks.ts';
import { formatEntry } from '../../../src/views/decision/section.ts';
import { ensureClient } from '../../../tools/clients/install.ts';
import { ensureRenderers } from '../../../tools/gitops/install.ts';
import { createWorkloadClient, pollUntil } from '../../../tools/k8s/kube.ts';
import { type Gitea, startGitea } from '../../../tools/node/gitea.ts';
import { faults, healthyDeployment } from '../../support/cluster/faults.ts';
import { buildAlertPayload, createAppNamespace, waitForSymptom } from '../../support/cluster/helpers.ts';
import { type ClusterServer, startClusterServer, useControlPlane } from '../../support/cluster/server.ts';
import { serve } from '../../support/connectors/helpers.ts';
import { type Files, writeFiles } from '../../support/fakes/git-host.ts';
import { paste, type Terminal } from '../../support/process/shell.ts';

const { controlPlane, admin } = useControlPlane({ nodes: 2 });
const cleanups = new AsyncDisposableStack();
const wait = { timeoutMs: 120_000, intervalMs: 500 };
let terminal: Terminal;
let gitea: Gitea;
let reader: ClusterServer;
let writer: ClusterServer;

beforeAll(async () => {
  const bin = [ensureRenderers(), ensureClient('kubectl')].join(delimiter);
  const home = cleanups.adopt(writeFiles({}), (path) => rmSync(path, { recursive: true, maxRetries: 3 }));
  const kubeconfig = parse(readFileSync(controlPlane.kubeconfigs.admin, 'utf8'));
  // A command names the only context of a read-only server, and else the cluster.
  const contexts = ['reader', 'prod'].map((name) => ({ ...kubeconfig.contexts[0], name }));
  writeFileSync(join(home, 'config'), stringify({ ...kubeconfig, contexts, 'current-context': 'reader' }), {
    mode: 0o600,
  });
  terminal = { bin, env: { KUBECONFIG: join(home, 'config'), HOME: home, TMPDIR: home } };
  gitea = cleanups.use(await startGitea(join(home, 'gitea')));
  const options = {
    env: { PATH: `${bin}${delimiter}${process.env.PATH}` },
    config: { workflow: { approvals: { low: 1, medium: 1, high: 1, critical: 1 } } },
  };
  reader = await startClusterServer(controlPlane, { ...options, isReadOnly: true });
  writer = await startClusterServer(controlPlane, options);
  for (const server of [reader, writer]) cleanups.defer(async () => void (await server.kill('SIGTERM')));
});
afterAll(() => cleanups.disposeAsync());

async function sh(command: string | undefined): Promise<string> {
  const result = await paste(command, 'bash', terminal);
  expect(result, `${result.command}\n${result.stderr}`).toMatchObject({ code: 0 });
  return result.stdout;
}

// Kubernetes tools read YAML 1.1, in which an unquoted `yes` is a boolean.
const manifest = (memory: string) => stringify(healthyDeployment('cart'), { version: '1.1' }).replace('256Mi', memory);

/** The chart refuses a cluster without Ingresses, as some public charts do. */
const chart = (name: string, version = '1.0.0'): Files => ({
  'chart/Chart.yaml': `apiVersion: v2\nname: ${name}\nversion: ${version}\n`,
  'chart/values.yaml': 'region: us\nresources:\n  limits:\n    memory: 256Mi\n',
  'chart/templates/cart.yaml': `{{- if not (.Capabilities.APIVersions.Has "networking.k8s.io/v1/Ingress") }}{{ fail "no Ingress" }}{{ end }}
${manifest('{{ .Values.resources.limits.memory }}').replace(
  'metadata:\n',
  'metadata:\n  labels:\n    helm.sh/chart: {{ .Chart.Name }}-{{ .Chart.Version }}\n    region: {{ .Values.region }}\n',
)}`,
});

const overlay = (memory: string): Files => ({
  'app/cart.yaml': manifest(memory),
  'app/kustomization.yaml': 'resources: [cart.yaml]\n',
});

const readDeployment = (namespace: string) => createWorkloadClient(admin, namespace).deployment('cart');
const readLimit = async (namespace: string) =>
  (await readDeployment(namespace)).spec?.template.spec?.containers[0]?.resources?.limits?.memory;
const readRisks = (request: ApprovalDetails) => listRisks(request).flatMap(formatEntry).join('\n');
const readCommand = (request: ApprovalDetails) => describeChange(request, 'users').steps[0]?.command;

async function alert(server: ClusterServer, namespace: string): Promise<ApprovalDetails> {
  await waitForSymptom(admin, namespace, faults.oom, 'cart');
  await server.sendAlert(buildAlertPayload(namespace, 'cart'));
  const { name } = await server.waitForRequest(namespace);
  return server.get(`/api/v1/approvals/${name}`);
}

async function expectRecovery(server: ClusterServer, namespace: string): Promise<void> {
  expect(await server.waitForEnd(namespace)).toMatchObject({ status: 'looks_healthy' });
}

/** Creates a repository that the server and the user's Git can read. */
async function connect(server: ClusterServer, name: string, files: Files, mapping?: object) {
  const repository = await gitea.createRepository(name);
  await repository.push(files);
  const { url, token } = repository;
  const mappings = mapping ? [{ cluster: 'prod', namespace: name, ...mapping }] : [];
  const response = await server.send('POST', `/api/v1/repositories/${name}`, {
    provider: 'gitea',
    url,
    token,
    mappings,
  });
  expect(response).toMatchObject({ status: 200 });
  await sh(`git config --global http.extraHeader 'Authorization: token ${token}'`);
  const findPullRequest = (state: 'open' | 'closed') =>
    pollUntil(`a pull request that is ${state}`, async () => (await repository.listPullRequests(state))[0], wait);
  return { ...repository, findPullRequest, clone: await repository.git('rev-parse', '--show-toplevel') };
}

describe('Helm, with values that are only in the release', () => {
  const tooSmall = '--set region=eu --set resources.limits.memory=64Mi';

  test('read-only: the step rolls back the latest release, past a deployment that changed nothing', async () => {
    const upgrade = `helm -n rollback upgrade --install shop ${writeFiles(chart('rollback'))}/chart`;
    await createAppNamespace(admin, 'rollback', 'cart');
    await sh(`${upgrade} --set region=eu && kubectl -n rollback rollout status deployment/cart`);
    // Writes in the first seconds count as part of the creation.
    const createdAt = Number(new Date((await readDeployment('rollback')).metadata?.creationTimestamp ?? 0));
    await pollUntil('a later time', async () => Date.now() > createdAt + 15_000, wait);
    await sh(`${upgrade} ${tooSmall} && ${upgrade} ${tooSmall}`);
    const request = await alert(reader, 'rollback');
    expect(request.plan.steps[0]?.title, JSON.stringify(request.plan.reverses)).toBe('Roll back Helm release shop');
    expect(request.plan.overwrittenBy).toBeUndefined();
    await sh(readCommand(request));
    await expectRecovery(reader, 'rollback');
    await sh(`${upgrade} --reuse-values`);
    expect(await readLimit('rollback')).toBe('256Mi');
  });

  test('a rollback changes nothing without an earlier revision, or after a later one', async () => {
    const upgrade = `helm -n late upgrade --install shop ${writeFiles(chart('late'))}/chart`;
    const rollBack = (unchangedSince = toInstant(Date.now())) =>
      paste(renderHelmChange({ release: 'shop', namespace: 'late', unchangedSince }, 'forward', {}), 'bash', terminal);
    await createAppNamespace(admin, 'late', 'cart');
    await sh(upgrade);
    expect((await rollBack()).stderr).toContain('has no revision with other manifests');
    await sh(`${upgrade} ${tooSmall}`);
    const releasedAt = Date.now();
    await pollUntil('a later time', async () => Date.now() > releasedAt + 1000, wait);
    expect((await rollBack(toInstant(releasedAt))).code).toBe(0);
    expect((await rollBack(toInstant(releasedAt))).stderr).toContain('is not as the plan expects');
    expect(await readLimit('late')).toBe('256Mi');
  });

  test('read-only: the step upgrades one value with the deployed version of a chart in Git', async () => {
    const { clone, push } = await connect(reader, 'upgrade', chart('upgrade'));
    await createAppNamespace(admin, 'upgrade', 'cart');
    await sh(`helm -n upgrade install shop ${clone}/chart ${tooSmall}`);
    await push(chart('upgrade', '2.0.0'));
    const request = await alert(reader, 'upgrade');
    expect(request.plan.steps[0]?.title).toBe('Upgrade Helm release shop with resources.limits.memory=128Mi');
    await sh(readCommand(request));
    await expectRecovery(reader, 'upgrade');
    expect((await readDeployment('upgrade')).metadata?.labels).toMatchObject({
      region: 'eu',
      'helm.sh/chart': 'upgrade-1.0.0',
    });
    await sh(`helm -n upgrade upgrade shop ${clone}/chart --reuse-values`);
    expect(await readLimit('upgrade')).toBe('128Mi');
  });

  test('with write access: Mendgate patches, and the command keeps that with a declared chart', async () => {
    const directory = writeFiles(chart('published'));
    const { url } = await serve(({ url: path }, response) => response.end(readFileSync(join(directory, path))));
    await sh(`cd ${directory} && helm package chart && helm repo index .`);
    const path = '/api/v1/settings/declarations';
    const ifMatch = { 'if-match': `"${(await writer.get<{ version: number }>(path)).version}"` };
    const charts = [{ name: 'published', repository: url }];
    expect(await writer.send('PUT', path, { charts }, ifMatch)).toMatchObject({ status: 200 });
    await createAppNamespace(admin, 'published', 'cart');
    await sh(`helm -n published install shop published --repo ${url} ${tooSmall}`);
    const request = await alert(writer, 'published');
    expect(readRisks(request)).toContain('Temporary fix: The next deployment of Helm release shop can undo it.');
    await writer.approve(request);
    await expectRecovery(writer, 'published');

    const upgrade = `helm -n published upgrade shop published --repo ${url} --reuse-values`;
    await sh(`${upgrade} --dry-run=server`);
    await sh(describeChange(request, 'users').changes.find(({ label }) => label.startsWith('To keep'))?.text);
    await sh(upgrade);
    expect(await readLimit('published')).toBe('128Mi');
  });
});

describe('a pipeline with its source in a connected repository', () => {
  test('Helm: one approval patches the object, and then opens the pull request', async () => {
    const files = { ...chart('pipeline'), 'chart/prod.yaml': 'resources:\n  limits:\n    memory: 64Mi\n' };
    const repository = await connect(writer, 'pipeline', files, { path: 'chart', valueFiles: ['prod.yaml'] });
    const deploy = `cd ${repository.clone} && helm -n pipeline upgrade --install shop chart -f chart/prod.yaml`;
    await createAppNamespace(admin, 'pipeline', 'cart');
    await sh(deploy);
    const request = await alert(writer, 'pipeline');
    expect(readRisks(request)).toContain('Once the fix has helped, Mendgate opens a pull request.');
    expect(await repository.listPullRequests()).toEqual([]);
    await writer.approve(request);
    await expectRecovery(writer, 'pipeline');
    const { number } = await repository.findPullRequest('open');

    // A deployment before the merge has no conflict.
    await sh(deploy);
    expect(await readLimit('pipeline')).toBe('64Mi');
    await repository.merge(number);
    await sh(deploy);
    expect(await readLimit('pipeline')).toBe('128Mi');
  });

  test('Kustomize, read-only: the pull request follows the command, and the undo closes it', async () => {
    const repository = await connect(reader, 'overlay', overlay('64Mi'), { path: 'app' });
    await createAppNamespace(admin, 'overlay', 'cart');
    await sh(`kubectl -n overlay apply --server-side -k ${repository.clone}/app`);
    const request = await alert(reader, 'overlay');
    expect(await reader.approve(request)).toMatchObject({ status: 200 });
    const step = await reader.waitForRequest('overlay', request);
    await sh(readCommand(step));
    await expectRecovery(reader, 'overlay');
    await repository.findPullRequest('open');
    const readOutputs = async () =>
      (await reader.get<IncidentDetails>(`/api/v1/incidents/${request.incident}`)).operations.map(
        ({ output }) => output,
      );
    await expect
      .poll(readOutputs)
      .toContainEqual(expect.objectContaining({ pullRequest: `${repository.url}/pulls/1` }));

    await reader.send('POST', `/api/v1/proposals/incidents/${request.incident}`, { type: 'undo' });
    const findUndo = async () =>
      (await reader.get<ListResponse<ApprovalDetails>>('/api/v1/approvals')).items.find(
        ({ plan }) => plan.action.id === 'fix.undo',
      );
    await sh(readCommand(await pollUntil('the undo', findUndo, wait)));
    expect(await repository.findPullRequest('closed')).toMatchObject({ merged: false });
  });
});

describe('a source that is out of reach', () => {
  const tools = {
    helm: (name: string, memory: string) =>
      `helm -n ${name} upgrade --install shop ${writeFiles(chart(name))}/chart --set resources.limits.memory=${memory}`,
    apply: (name: string, memory: string) =>
      `kubectl -n ${name} apply --server-side -k ${writeFiles(overlay(memory))}/app`,
    terraform: (name: string, memory: string) => `${tools.apply(name, memory)} --field-manager=Terraform`,
  };

  test.for([
    ['helm', 'user', 'deployment of Helm release shop', 'its values or chart'],
    ['apply', 'user', 'kubectl apply', 'your manifests'],
    ['terraform', 'mendgate', 'deployment of Terraform', 'your Terraform configuration'],
  ] as const)('%s: the request says so, and a patch by %s causes no conflict', async ([name, runner, run, source]) => {
    const server = runner === 'user' ? reader : writer;
    await createAppNamespace(admin, name, 'cart');
    await sh(tools[name](name, '64Mi'));
    const request = await alert(server, name);
    expect(readRisks(request)).toContain(
      `The next ${run} can undo it. To keep it, in ${source}, change spec.template.spec.containers[app].resources.limits.memory of Deployment cart.`,
    );
    await (runner === 'user' ? sh(readCommand(request)) : server.approve(request));
    await expectRecovery(server, name);
    await sh(tools[name](name, '512Mi'));
    expect(await readLimit(name)).toBe('512Mi');

    // As a control, an ordinary patch does cause the conflict.
    await sh(`kubectl -n ${name} set resources deployment/cart -c app --limits=memory=1Gi`);
    expect((await paste(tools[name](name, '512Mi'), 'bash', terminal)).stderr).toContain('conflict');
  });
});

test.for(['user', 'mendgate'])(
  'after a %s has replaced a port, the next apply can replace it again',
  async (runner) => {
    const ref = { kind: 'Service', namespace: `port-${runner}`, name: 'web' } as const;
    const service = stringify({
      apiVersion: 'v1',
      kind: 'Service',
      metadata: { name: 'web' },
      spec: { ports: [{ name: 'http', port: 81 }] },
    });
    const apply = `kubectl -n ${ref.namespace} apply --server-side -f ${writeFiles({ 'web.yaml': service })}/web.yaml`;
    await sh(`kubectl create namespace ${ref.namespace} && ${apply}`);
    const path = controlPlane.kubeconfigs.mendgate;
    const clusters = createKubernetesClusters([
      { kind: 'kubeconfig', id: 'prod', path, reader: 'reader', executor: 'executor' },
    ]);
    const read = async () => (await (await clusters.open('prod', 'reader')).get(ref)) ?? expect.unreachable();
    const step = buildPatchStep(await read(), [{ path: '/spec/ports/0/port', before: 81, after: 80 }], {
      source: 'history',
    });
    const proposal = { id: '0123456789abcdef0123', cluster: 'prod', plan: { action: { id: 'object.patch' } } };
    if (runner === 'user') await sh(renderCommand(step, 'forward', { proposal: proposal.id }));
    else await getExecutor(step).execute(step, { ports: { clusters }, proposal } as unknown as ExecutionContext);

    const now = toInstant(Date.now());
    expect(extractChanges(await read(), now)).toContainEqual(
      expect.objectContaining({ by: formatOwnManager(proposal.id) }),
    );
    await sh(apply);
    expect((await read()).spec).toMatchObject({ ports: [{ port: 81 }] });
  },
);

test.for([
  ['scale', 'deployment/cart', '--replicas=2'],
  ['patch', 'deployment/cart', '--patch={"spec":{"replicas":2}}'],
])("after a model's kubectl %s, the next apply has no conflict", async (args) => {
  const ref = { kind: 'Deployment', namespace: `model-${args[0]}`, name: 'cart' };
  const apply = `kubectl -n ${ref.namespace} apply --server-side -k ${writeFiles(overlay('256Mi'))}/app`;
  await sh(`kubectl create namespace ${ref.namespace} && ${apply}`);
  const step = {
    title: 'Scale',
    ref,
    effect: 'reversible',
    source: 'llm',
    idempotent: true,
    appliedBy: 'kubectl',
  } as const;
  await sh(renderCommand({ ...step, type: 'command', command: { program: 'kubectl', args } }, 'forward', {}));
  expect((await readDeployment(ref.namespace)).spec?.replicas).toBe(2);
  await sh(apply);
  expect((await readDeployment(ref.namespace)).spec?.replicas).toBe(1);
});
