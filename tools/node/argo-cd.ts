// Argo CD's application controller and repository server, as processes in a node's network.
// Usage: node tools/node/argo-cd.ts
// Installs Argo CD, Gitea, Helm and Kustomize, which commands on a node cannot download.
import { execFile } from 'node:child_process';
import { randomUUID } from 'node:crypto';
import { mkdirSync } from 'node:fs';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { ensureArgoCd, ensureGitea, ensureRenderers } from '../gitops/install.ts';
import { findFreePorts } from '../k8s/free-ports.ts';
import { pollUntil } from '../k8s/poll.ts';
import { startServer } from '../score/faults/processes.ts';
import type { GiteaRepository } from './gitea.ts';
import { ensureNodeTools } from './install.ts';
import { findUnsupportedReason } from './node.ts';

const namespace = 'argocd';
const apiVersion = 'argoproj.io/v1alpha1';
const refreshAnnotation = 'argocd.argoproj.io/refresh';
const wait = { timeoutMs: 180_000, intervalMs: 500 };

export interface ApplicationOptions {
  readonly name: string;
  /** The destination, which is created if it is missing. */
  readonly namespace: string;
  readonly repository: Pick<GiteaRepository, 'url' | 'token'>;
  /** The directory with the manifests, kustomization or chart. */
  readonly path: string;
  /** Other fields of `spec.source`, such as `helm`. */
  readonly source?: object;
}

export interface ArgoCd extends AsyncDisposable {
  /** Creates an Application that follows `main`, with automated sync, pruning and self-healing. */
  createApplication(options: ApplicationOptions): Promise<void>;
  /** Makes Argo CD read the repository, and waits until it has applied the commit. The pods may not be ready yet. */
  refresh(name: string, commit: string): Promise<void>;
  /** Deletes an Application. Its objects stay. */
  deleteApplication(name: string): Promise<void>;
}

/** Installs Argo CD, Gitea, Git, Helm and Kustomize, and returns their directories. Call it before the node starts. */
export const ensureGitOpsTools = (): string[] => [ensureArgoCd(), ensureRenderers(), ensureGitea()];

function requireKubeconfig(): string {
  const { MENDGATE_TEST_NODE: node, MENDGATE_TEST_KUBECONFIG: kubeconfig } = process.env;
  // The controller serves its metrics on every address, so it needs the node's own network.
  if (!node || !kubeconfig) throw new Error('Argo CD only runs on a test node. See tools/node/README.md.');
  return kubeconfig;
}

async function kubectl(args: readonly string[], stdin?: string): Promise<string> {
  const result = promisify(execFile)('kubectl', [`--kubeconfig=${requireKubeconfig()}`, '-n', namespace, ...args]);
  result.child.stdin?.end(stdin);
  return (await result).stdout;
}

const apply = (...items: object[]) =>
  kubectl(['apply', '-f', '-'], JSON.stringify({ apiVersion: 'v1', kind: 'List', items }));

/** The package has no manifests, and the controller needs no schema. */
function defineKind(kind: string) {
  const plural = `${kind.toLowerCase()}s`;
  const schema = { openAPIV3Schema: { type: 'object', 'x-kubernetes-preserve-unknown-fields': true } };
  const versions = [{ name: 'v1alpha1', served: true, storage: true, schema }];
  return {
    apiVersion: 'apiextensions.k8s.io/v1',
    kind: 'CustomResourceDefinition',
    metadata: { name: `${plural}.argoproj.io` },
    spec: { group: 'argoproj.io', scope: 'Namespaced', names: { kind, plural }, versions },
  };
}

async function applySettings(): Promise<void> {
  const kinds = ['Application', 'AppProject', 'ApplicationSet'].map(defineKind);
  await apply({ apiVersion: 'v1', kind: 'Namespace', metadata: { name: namespace } }, ...kinds);
  await kubectl(['wait', '--for=condition=Established', ...kinds.map(({ metadata }) => `crd/${metadata.name}`)]);
  const labels = { 'app.kubernetes.io/part-of': 'argocd' };
  const project = {
    sourceRepos: ['*'],
    destinations: [{ server: '*', namespace: '*' }],
    clusterResourceWhitelist: [{ group: '*', kind: '*' }],
  };
  const stringData = { 'server.secretkey': randomUUID() };
  await apply(
    { apiVersion: 'v1', kind: 'ConfigMap', metadata: { name: 'argocd-cm', labels } },
    { apiVersion: 'v1', kind: 'Secret', metadata: { name: 'argocd-secret', labels }, stringData },
    { apiVersion, kind: 'AppProject', metadata: { name: 'default' }, spec: project },
  );
}

/**
 * Starts Argo CD, with its objects in the namespace `argocd`. A node can have one at a time.
 *
 * @param directory - A new directory for its files and logs. The path must be short, because it holds a socket.
 */
export async function startArgoCd(directory: string): Promise<ArgoCd> {
  await using cleanups = new AsyncDisposableStack();
  await applySettings();
  mkdirSync(join(directory, 'plugins'), { recursive: true });
  const env = {
    PATH: [...ensureGitOpsTools(), process.env.PATH].join(':'),
    HOME: directory,
    TMPDIR: directory,
    KUBECONFIG: requireKubeconfig(),
    // Makes https://kubernetes.default.svc mean the cluster of KUBECONFIG.
    ARGOCD_FAKE_IN_CLUSTER: 'true',
    ARGOCD_GPG_ENABLED: 'false',
    ARGOCD_ASK_PASS_SOCK: join(directory, 'askpass.sock'),
    ARGOCD_PLUGINSOCKFILEPATH: join(directory, 'plugins'),
  };
  const [redis, repoServer, repoMetrics, controllerMetrics] = await findFreePorts(4);
  const start = async (name: string, metricsPort: number | undefined, ...flags: string[]) => {
    const command = ['argocd', `--redis=127.0.0.1:${redis}`, `--metrics-port=${metricsPort}`, ...flags];
    cleanups.use(startServer(command, join(directory, `${name}.log`), { ...env, ARGOCD_BINARY_NAME: name }));
    await pollUntil(name, async () => (await fetch(`http://127.0.0.1:${metricsPort}/healthz`)).ok, wait);
  };
  const redisServer = join(ensureNodeTools().layers, 'redis/usr/bin/redis-server');
  const redisFlags = ['--bind', '127.0.0.1', '--port', String(redis), '--dir', directory, '--save', ''];
  cleanups.use(startServer([redisServer, ...redisFlags], join(directory, 'redis.log')));
  await start('argocd-repo-server', repoMetrics, '--address=127.0.0.1', `--port=${repoServer}`);
  await start(
    'argocd-application-controller',
    controllerMetrics,
    `--namespace=${namespace}`,
    `--repo-server=127.0.0.1:${repoServer}`,
  );
  const running = cleanups.move();
  return { createApplication, refresh, deleteApplication, [Symbol.asyncDispose]: () => running.disposeAsync() };
}

async function createApplication({
  name,
  repository,
  path,
  source,
  ...destination
}: ApplicationOptions): Promise<void> {
  const url = `${repository.url}.git`;
  const credentials = {
    apiVersion: 'v1',
    kind: 'Secret',
    metadata: { name: `repository-${name}`, labels: { 'argocd.argoproj.io/secret-type': 'repository' } },
    stringData: { url, username: 'argocd', password: repository.token },
  };
  const spec = {
    project: 'default',
    source: { repoURL: url, targetRevision: 'main', path, ...source },
    destination: { server: 'https://kubernetes.default.svc', namespace: destination.namespace },
    syncPolicy: { automated: { prune: true, selfHeal: true }, syncOptions: ['CreateNamespace=true'] },
  };
  await apply(credentials, { apiVersion, kind: 'Application', metadata: { name }, spec });
}

async function refresh(name: string, commit: string): Promise<void> {
  const isSynced = async () => {
    const { metadata, operation, status = {} } = JSON.parse(await kubectl(['get', 'application', name, '-o=json']));
    const { sync, conditions, operationState } = status;
    if (sync?.revision === commit && sync.status === 'Synced' && operation === undefined) return true;
    if (sync?.revision !== commit && metadata.annotations?.[refreshAnnotation] === undefined)
      await kubectl(['annotate', '--overwrite', 'application', name, `${refreshAnnotation}=normal`]);
    // The last error is reported as the cause of a timeout.
    throw new Error(`${sync?.status} at ${sync?.revision}: ${JSON.stringify(conditions ?? operationState?.message)}`);
  };
  await pollUntil(`Argo CD to sync ${name} to ${commit}`, isSynced, { ...wait, intervalMs: 2000 });
}

async function deleteApplication(name: string): Promise<void> {
  await kubectl(['delete', '--ignore-not-found', `application/${name}`, `secret/repository-${name}`]);
}

if (import.meta.main && findUnsupportedReason() === undefined) console.log(ensureGitOpsTools().join('\n'));
