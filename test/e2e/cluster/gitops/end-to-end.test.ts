// Git, Helm, Kustomize and the control plane are real. The test plays Argo CD and Flux: it renders `main` and applies it.

import { execFile } from 'node:child_process';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { afterAll, beforeAll, describe, expect, test, vi } from 'vitest';
import { parse, stringify } from 'yaml';
import type { ApprovalDetails } from '../../../../src/contracts/api/approvals.ts';
import type { ListResponse } from '../../../../src/contracts/api/common.ts';
import type { IncidentDetails } from '../../../../src/contracts/api/incidents.ts';
import { type GitOpsKind, gitOpsKinds } from '../../../../src/contracts/gitops/source.ts';
import { getPatchToCommit } from '../../../../src/views/commands/render.ts';
import { ensureRenderers } from '../../../../tools/gitops/install.ts';
import {
  type ControlPlane,
  createKubeClient,
  createWorkloadClient,
  type KubeClient,
  patchTypes,
  pollUntil,
  startControlPlane,
  stopControlPlane,
} from '../../../../tools/k8s/kube.ts';
import { appConfig, brokenDeployment, faults, simulatorAnnotationPrefix } from '../../../support/cluster/faults.ts';
import { buildAlertPayload, deploymentPath } from '../../../support/cluster/helpers.ts';
import { type Files, type GitHost, startGitHost, token } from '../../../support/fakes/git-host.ts';
import { startSmtpServer, type TestSmtpServer } from '../../../support/fakes/smtp-server.ts';
import { writeFastConfig } from '../../../support/process/fast-config.ts';
import {
  createDataPath,
  launcher,
  type ServerProcess,
  startServerProcess,
} from '../../../support/process/server-process.ts';

const bin = ensureRenderers();
const run = async (program: string, ...args: string[]) => (await promisify(execFile)(program, args)).stdout;
const helm = (...args: string[]) => run(join(bin, 'helm'), '--kubeconfig', controlPlane.kubeconfigs.admin, ...args);
const cli = (...args: string[]) => run(process.execPath, launcher, '--data', server.data, ...args);
const wait = { timeoutMs: 120_000, intervalMs: 500 };

// The tests mostly wait.
vi.setConfig({ maxConcurrency: 10 });

let controlPlane: ControlPlane;
let admin: KubeClient;
let server: ServerProcess;
let smtp: TestSmtpServer;
const hosts: GitHost[] = [];

beforeAll(async () => {
  [controlPlane, smtp] = await Promise.all([startControlPlane({ nodes: 3 }), startSmtpServer({ hideSTARTTLS: true })]);
  admin = createKubeClient(controlPlane.kubeconfigs.admin);
  const schema = { openAPIV3Schema: { type: 'object', 'x-kubernetes-preserve-unknown-fields': true } };
  for (const [kind, { group, plural, versions }] of Object.entries(gitOpsKinds))
    await admin('POST', '/apis/apiextensions.k8s.io/v1/customresourcedefinitions', {
      metadata: { name: `${plural}.${group}` },
      spec: {
        group,
        scope: 'Namespaced',
        names: { kind, plural },
        versions: [{ name: versions[0], served: true, storage: true, schema }],
      },
    });
  const config = writeFastConfig({
    diagnosis: { ignoredAnnotations: [simulatorAnnotationPrefix, 'kwok.x-k8s.io/'] },
    recovery: { checkIntervalSeconds: 3 },
  });
  vi.stubEnv('PATH', `${bin}:${process.env.PATH}`);
  server = await startServerProcess(createDataPath(), [
    ...['--kubeconfig', controlPlane.kubeconfigs.mendgate, '--cluster=prod', '--default-config', config],
    ...['--context=reader', '--dry-run-context=dry-run', '--executor-context=executor'],
    ...[`--smtp=smtp://127.0.0.1:${smtp.port}`, '--email-from=mendgate@example.com'],
  ]);
  const user = { id: 'ada', name: 'Ada', email: 'ada@example.com', roles: ['approver'] };
  expect(await server.send('POST', '/api/v1/users', user)).toMatchObject({ status: 201 });
});
afterAll(async () => {
  await server?.kill('SIGTERM');
  await smtp?.close();
  for (const host of hosts) host.stop();
  if (controlPlane) await stopControlPlane({ dir: controlPlane.dir });
});

// Kubernetes tools read YAML 1.1, in which an unquoted `yes` is a boolean.
const cart = stringify(brokenDeployment('cart', faults.oom), { version: '1.1' });
const manifest = `# The cart service\n${cart}`.replace('64Mi', '"64Mi"   # measured in March');
const earlier = { 'app/cart.yaml': manifest.replace('64Mi', '128Mi') };
const chart = {
  'app/Chart.yaml': 'apiVersion: v2\nname: cart\nversion: 1.0.0\n',
  'app/templates/cart.yaml': manifest.replace(
    /resources:\n.*\n.*/,
    'resources: {{- toYaml .Values.resources | nindent 12 }}',
  ),
  'app/values.yaml': 'resources:\n  limits:\n    memory: 64Mi\n',
  'app/prod.yaml': '# Production\nregion: eu\n',
};
const forms = {
  manifest: {
    files: { 'app/cart.yaml': manifest },
    render: async (dir: string) => readFileSync(join(dir, 'app/cart.yaml'), 'utf8'),
  },
  kustomize: {
    files: {
      'base/cart.yaml': manifest,
      'base/kustomization.yaml': 'resources: [cart.yaml]\n',
      'app/kustomization.yaml': '# Production\nresources:\n- ../base\n',
    },
    render: (dir: string) => run(join(bin, 'kustomize'), 'build', join(dir, 'app')),
  },
  helm: { files: chart, render: (dir: string) => helm('template', join(dir, 'app'), '-f', join(dir, 'app/prod.yaml')) },
};

async function createNamespace(name: string): Promise<void> {
  await admin('POST', '/api/v1/namespaces', { metadata: { name } });
  await admin('POST', `/api/v1/namespaces/${name}/serviceaccounts`, { metadata: { name: 'default' } });
  await admin('POST', `/api/v1/namespaces/${name}/configmaps`, appConfig);
}

function createGitOpsObject(kind: GitOpsKind, name: string, spec: object): Promise<void> {
  const { group, versions, plural } = gitOpsKinds[kind];
  const apiVersion = `${group}/${versions[0]}`;
  return createWorkloadClient(admin, 'default').create(`/apis/${apiVersion}/namespaces/default/${plural}`, {
    apiVersion,
    kind,
    metadata: { name },
    spec,
  });
}

/** Deploys Kustomize sources as Flux would, and the others as Argo CD would. Returns the plan for the failing workload. */
async function deploy(
  name: string,
  form: keyof typeof forms,
  provider: string,
  options: { files?: Files; earlier?: Files; url?: string } = {},
) {
  const { files = forms[form].files, url = `git@127.0.0.1:acme/${name}.git` } = options;
  const host = await startGitHost(name, { ...files, ...options.earlier });
  host.commit(files);
  hosts.push(host);
  expect(await server.send('POST', `/api/v1/repositories/${name}`, { provider, url: host.url, token })).toMatchObject({
    status: 200,
  });
  await createNamespace(name);
  const source = {
    repoURL: url,
    path: 'app',
    targetRevision: 'HEAD',
    ...(form === 'helm' && { helm: { valueFiles: ['prod.yaml'] } }),
  };
  await createGitOpsObject('Application', name, { source, destination: { namespace: name } });
  await createGitOpsObject('GitRepository', name, { url, ref: { branch: 'main' } });
  await createGitOpsObject('Kustomization', name, {
    path: './app',
    targetNamespace: name,
    sourceRef: { kind: 'GitRepository', name },
  });
  const marks =
    form === 'kustomize'
      ? { labels: { 'kustomize.toolkit.fluxcd.io/name': name, 'kustomize.toolkit.fluxcd.io/namespace': 'default' } }
      : { annotations: { 'argocd.argoproj.io/tracking-id': `${name}:apps/Deployment:${name}/cart` } };
  const sync = async () => {
    const object = { ...parse(await forms[form].render(host.dir)), metadata: { name: 'cart', ...marks } };
    // This fails with a conflict if Mendgate has written to the cluster.
    const { code, text } = await admin('PATCH', `${deploymentPath(name, 'cart')}?fieldManager=sync`, object, {
      type: patchTypes.apply,
    });
    expect(code, text).toBeLessThan(300);
  };
  await sync();
  return { host, sync, request: await alert(name) };
}

async function alert(namespace: string): Promise<ApprovalDetails> {
  const isCrashing = async () =>
    (await createWorkloadClient(admin, namespace).pods('cart')).some((pod) =>
      pod.status?.containerStatuses?.some(faults.oom.symptom.matches),
    );
  await pollUntil('a crash loop', isCrashing, wait);
  await server.sendAlert(buildAlertPayload(namespace, 'cart'));
  return waitForRequest(namespace, 'plan_approval', 'suggestion');
}

function waitForRequest(namespace: string, ...kinds: string[]): Promise<ApprovalDetails> {
  const find = async () =>
    (await server.get<ListResponse<ApprovalDetails>>('/api/v1/approvals')).items.find(
      (item) => item.plan.target.namespace === namespace && kinds.includes(item.kind),
    );
  return pollUntil(`a ${kinds.join(' or ')} in ${namespace}`, find, wait);
}

const approve = ({ name, planHash }: ApprovalDetails, options: { confirm?: boolean } = {}) =>
  server.send('POST', `/api/v1/approvals/${name}/decision`, { verdict: 'approved', planHash, ...options });
const getIncident = ({ incident }: ApprovalDetails) => server.get<IncidentDetails>(`/api/v1/incidents/${incident}`);
const waitForEnd = (request: ApprovalDetails) =>
  pollUntil(
    'an outcome',
    async () => (await getIncident(request)).remediations.find(({ status }) => status === 'ended'),
    wait,
  );
const waitForEmail = (...parts: string[]) =>
  pollUntil(
    `an email with ${parts}`,
    async () => smtp.delivered.find(({ email }) => parts.every((part) => email.text?.includes(part))),
    wait,
  );
const waitForPull = (host: GitHost, index = 0) => pollUntil('a pull request', async () => host.pulls[index], wait);

describe.concurrent('GitOps', () => {
  test.for([
    ['manifest', 'github', 'app/cart.yaml', '"128Mi"   # measured in March'],
    ['kustomize', 'gitlab', 'app/kustomization.yaml', 'memory: 128Mi'],
    ['helm', 'github', 'app/prod.yaml', 'memory: 128Mi'],
  ] as const)(
    'fixes a %s source on %s with one pull request, despite a lost response',
    async ([form, provider, file, line]) => {
      const { host, sync, request } = await deploy(form, form, provider, form === 'manifest' ? { earlier } : {});
      expect(request.plan.solution.includes('reverts the relevant lines of commit')).toBe(form === 'manifest');
      expect(request.plan.diff, request.plan.solution).toContain(`+++ b/${file}`);
      expect(request.plan.diff).toContain(line);
      expect(request.plan.steps[0]?.title).toContain('The edit is proven');
      await waitForEmail(request.incident, `b/${file}`);
      expect(host.git('branch')).toBe('* main');

      host.commit({ [file]: `# An unrelated edit\n${readFileSync(join(host.dir, file))}` });
      host.faults.set({ manifest: 'pulls', kustomize: 'merge_requests', helm: 'refs' }[form], 'lose response');
      await approve(request);
      await waitForEmail('Action required', `${host.url}/`);
      const pull = await waitForPull(host);
      expect(pull.body).toContain('OOMKilled');
      expect(pull.body).toContain('the newer commits were not rendered');
      expect(host.git('diff', '--name-only', 'main', pull.branch)).toBe(file);
      host.merge(pull);
      await sync();
      expect(await waitForEnd(request)).toMatchObject({ outcome: 'looks_healthy' });
      expect(await createWorkloadClient(admin, form).isHealthy('cart')).toBe(true);
      expect(host.pulls).toHaveLength(1);
      expect(readFileSync(join(host.dir, file), 'utf8')).toContain('# An unrelated edit');
    },
  );

  test('keeps a merged fix that does not help, and undoes it on request', async () => {
    const files = { 'app/cart.yaml': manifest.replace('128Mi', '4Gi') };
    const { host, sync, request } = await deploy('revert', 'manifest', 'gitlab', { files });
    const original = host.getHead('main');
    await approve(request);
    host.merge(await waitForPull(host));
    await sync();
    expect(await waitForEnd(request)).toMatchObject({ outcome: 'kept' });
    // The undo replaces the next plan, which it can do once that plan waits for approval.
    await waitForRequest('revert', 'plan_approval');
    expect((await getIncident(request)).controls).toContainEqual(expect.objectContaining({ type: 'undo' }));
    expect(host.pulls).toHaveLength(1);
    const response = await server.send('POST', `/api/v1/proposals/incidents/${request.incident}`, { type: 'undo' });
    expect(response, JSON.stringify(response.body)).toMatchObject({ status: 202 });
    const findUndo = async () =>
      (await server.get<ListResponse<ApprovalDetails>>('/api/v1/approvals')).items.find(
        ({ incident, plan }) => incident === request.incident && plan.action.id === 'fix.undo',
      );
    const undo = await pollUntil('the undo', findUndo, wait);
    expect(await approve(undo, { confirm: true })).toMatchObject({ status: 200 });
    host.merge(await waitForPull(host, 1));
    expect(host.git('diff', original)).toBe('');
  });

  test.for<[string, RegExp, (host: GitHost) => unknown]>([
    ['moved', /branch main has moved/, (host) => host.commit({ 'app/cart.yaml': manifest.replace('64Mi', '96Mi') })],
    ['denied', /not accessible/, (host) => host.faults.set('pulls', 'reject')],
  ])('leaves no branch behind if it cannot open the pull request: %s', async ([name, reason, interfere]) => {
    const { host, request } = await deploy(name, 'manifest', 'github');
    interfere(host);
    await approve(request);
    expect(await waitForEnd(request)).toMatchObject({ outcome: 'refused', reason: expect.stringMatching(reason) });
    expect(host.git('branch')).toBe('* main');
  });

  test.for<[string, RegExp, (host: GitHost) => unknown]>([
    ['closed', /closed without being merged/, (host) => host.close('1')],
    ['deleted', /because Deployment cart no longer exists/, () => admin('DELETE', deploymentPath('deleted', 'cart'))],
  ])('ends when a pull request cannot take effect: %s', async ([name, reason, interfere]) => {
    const { host, request } = await deploy(name, 'manifest', 'gitlab');
    await approve(request);
    const pull = await waitForPull(host);
    await interfere(host);
    expect(await waitForEnd(request)).toMatchObject({ outcome: 'refused', reason: expect.stringMatching(reason) });
    expect(pull.state).toBe('closed');
  });

  test('gives the patch and watches for recovery if the cluster names another host', async () => {
    const { host, sync, request } = await deploy('manual', 'kustomize', 'github', {
      url: 'https://127.0.0.1@evil.example/acme/manual',
    });
    expect(request.plan.solution).toContain('evil.example/acme/manual is not connected');
    await waitForEmail(request.incident, 'Suggested fix, not applied', 'Commit the patch of');
    host.commit({
      'app/fix.yaml': request.plan.steps.flatMap((step) => getPatchToCommit(step) ?? []).join('---\n'),
      'app/kustomization.yaml': 'resources: [../base]\npatches: [{path: fix.yaml}]',
    });
    await sync();
    expect(await waitForEnd(request)).toMatchObject({ outcome: 'looks_healthy' });
    expect(host.pulls).toEqual([]);
  });

  test('fixes the live object if its source is out of reach and Argo CD does not heal it', async () => {
    const { request } = await deploy('unreached', 'manifest', 'github', { url: 'https://127.0.0.1/acme/other' });
    expect(request.plan).toMatchObject({
      steps: [{ type: 'kubernetes.patch' }],
      overwrittenBy: [{ deployer: { tool: 'gitops', name: 'Argo CD (unreached)' } }],
    });
    await approve(request);
    expect(await waitForEnd(request)).toMatchObject({ outcome: 'looks_healthy' });
  });

  test('the CLI connects and disconnects a repository, and never shows the token', async () => {
    const host = await startGitHost('cli', { token });
    hosts.push(host);
    const wrong = { provider: 'github', url: host.url, token: 'another-token' };
    expect(await server.send('POST', '/api/v1/repositories/cli', wrong)).toMatchObject({ status: 422 });
    const options = ['--provider=gitlab', `--token-file=${host.dir}/token`, '--map=cluster=prod,namespace=a,path=b'];
    await cli('integrations', 'set', 'repository', 'cli', host.url, ...options);
    const list = async () => JSON.stringify(await server.get('/api/v1/repositories'));
    expect(await list()).toContain(host.url);
    expect(await list()).not.toContain(token);
    await cli('integrations', 'remove', 'repository', 'cli');
    expect(await list()).not.toContain(host.url);
  });
});
