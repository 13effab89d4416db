import { generateKeyPairSync } from 'node:crypto';
import { chmodSync, existsSync, mkdirSync, mkdtempSync, readdirSync, rmSync, statSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join, resolve } from 'node:path';
import { buildManifests } from '../../src/adapters/kubernetes/manifests.ts';
import type { GroupGrant } from '../../src/contracts/deployment/clusters.ts';
import { resolveGrants } from '../../src/core/planning/permissions.ts';
import { createKubeClient, type KubeClient } from './api.ts';
import { auditLog, buildAuditPolicy } from './audit.ts';
import {
  apiServerArgs,
  controllerManagerArgs,
  etcdArgs,
  kwokArgs,
  nodeManifest,
  type Ports,
  schedulerArgs,
  tokenWebhookArgs,
} from './components.ts';
import { findFreePorts } from './free-ports.ts';
import { generateCredentialFiles, getKubeconfigPaths, type Kubeconfigs } from './identities.ts';
import { installControlPlane, readLogsCrd } from './install.ts';
import { pollUntil } from './poll.ts';
import {
  createSupervisor,
  hasProcessRecord,
  isAlive,
  type ProcessSupervisor,
  readProcessRecord,
  stopRecordedProcesses,
} from './processes.ts';
import { applyManifests, isDryRunPolicyEffective, isRbacEffective } from './rbac.ts';
import { logLines, renderStages } from './stages/registry.ts';

/** Name prefix of temporary control plane directories. */
export const dirPrefix = 'mendgate-k8s-';

/**
 * Stops the processes recorded in `dir` and removes the directory unless `keep` is set. Does nothing if the directory
 * has no process record.
 *
 * @returns The names of the stopped processes.
 */
export async function stopControlPlane({
  dir,
  keep = false,
}: {
  readonly dir: string;
  readonly keep?: boolean;
}): Promise<string[]> {
  const directory = resolve(dir);
  if (!hasProcessRecord(directory)) return [];
  const stopped = await stopRecordedProcesses(directory);
  if (!keep) rmSync(directory, { recursive: true });
  return stopped;
}

/**
 * Stops and removes control planes whose owning process has died, as in an aborted test run. Detached control planes
 * are not affected.
 *
 * @returns The removed directories.
 */
export async function stopOrphanedControlPlanes(root = tmpdir()): Promise<string[]> {
  const directories = readdirSync(root)
    .filter((name) => name.startsWith(dirPrefix))
    .map((name) => join(root, name))
    // The temporary directory is world-writable, so trust only directories owned by the current user.
    .filter(
      (directory) =>
        existsSync(directory) && statSync(directory).uid === process.getuid?.() && hasProcessRecord(directory),
    );
  const stale = directories.filter((directory) => {
    const { owner } = readProcessRecord(directory);
    return owner !== null && !isAlive(owner);
  });
  for (const directory of stale) await stopControlPlane({ dir: directory });
  return stale;
}

/** Options for `startControlPlane`. */
export type ControlPlaneOptions = {
  /** Must be new, empty or left by a stopped control plane. Defaults to a new temporary directory. */
  readonly dir?: string;
  /** Number of nodes (node-0, node-1, ...), each with capacity for 250 pods. Defaults to 1. */
  readonly nodes?: number;
  /** The action groups to grant. Defaults to all of them, cluster-wide. */
  readonly grants?: readonly GroupGrant[];
  /** Additional logs that the fault.sim/log annotation can select by name. */
  readonly extraLogs?: Readonly<Record<string, readonly string[]>>;
  /** URL of a TokenReview webhook for unknown tokens. Used to simulate EKS IAM authentication. */
  readonly tokenWebhook?: string;
  /** Controller names, without the `-controller` suffix. */
  readonly disabledControllers?: readonly string[];
  /** The caller writes the status of pods. KWOK only manages nodes and removes terminating pods. */
  readonly externalKubelet?: boolean;
  /** Keeps the control plane running after the current process exits. Defaults to false. */
  readonly detached?: boolean;
};
/** A running test control plane. */
export type ControlPlane = {
  readonly dir: string;
  readonly server: string;
  readonly kubeconfigs: Kubeconfigs;
  /** Path of the audit log. Read it with `readAudit(dir)`. */
  readonly auditLog: string;
  /** Startup time of the API server. `readyMs` also includes nodes, RBAC and the admission policy. */
  readonly apiserverMs: number;
  readonly readyMs: number;
  readonly pids: Readonly<Record<string, number>>;
};

/**
 * Starts a control plane on 127.0.0.1 and waits until it is ready.
 *
 * @throws Error if installation or startup fails. Started processes are stopped, and logs are kept.
 */
export async function startControlPlane(options: ControlPlaneOptions = {}): Promise<ControlPlane> {
  const bin = installControlPlane();
  const dir = prepareDirectory(options.dir);
  try {
    return await startComponents(dir, bin, options);
  } catch (cause) {
    await stopControlPlane({ dir, keep: true });
    throw new Error(
      `The control plane failed to start (${cause instanceof Error ? cause.message : cause}). See ${dir}/*.log`,
      { cause },
    );
  }
}

async function startComponents(dir: string, bin: string, options: ControlPlaneOptions): Promise<ControlPlane> {
  const startedAt = performance.now();
  const processes = createSupervisor(dir, bin);
  const ports = await choosePorts();
  const server = `https://127.0.0.1:${ports.api}`;
  writeFiles(dir, server, options);
  if (options.tokenWebhook !== undefined) writeWebhook(dir, options.tokenWebhook);
  const paths = getKubeconfigPaths(dir);
  const admin = createKubeClient(paths.admin);
  const waitFor = async (description: string, check: () => Promise<boolean>): Promise<number> => {
    await pollUntil(description, check, { timeoutMs: 90_000, getAbortReason: () => describeExit(processes) });
    return Math.round(performance.now() - startedAt);
  };

  processes.start('etcd', etcdArgs(ports));
  processes.start('kube-apiserver', [
    ...apiServerArgs(ports, auditLog),
    ...(options.tokenWebhook === undefined ? [] : tokenWebhookArgs(tokenWebhook)),
  ]);
  const apiserverMs = await waitFor('API server', async () => (await admin('GET', '/readyz')).code === 200);
  processes.start('kube-controller-manager', controllerManagerArgs(options.disabledControllers));
  processes.start('kube-scheduler', schedulerArgs());
  await admin('POST', '/apis/apiextensions.k8s.io/v1/customresourcedefinitions', readLogsCrd(bin), {
    type: 'application/yaml',
  });
  const grants = options.grants ?? resolveGrants(['all']);
  await applyManifests(admin, buildManifests(grants));
  await waitFor('pod logs', async () => (await admin('GET', '/apis/kwok.x-k8s.io/v1alpha1/logs')).code === 200);
  processes.start('kwok', kwokArgs(ports));
  const nodes = options.nodes ?? 1;
  for (let i = 0; i < nodes; i++) await admin('POST', '/api/v1/nodes', nodeManifest(`node-${i}`));
  await waitFor('nodes', async () => (await countReadyNodes(admin)) >= nodes);
  await waitFor('default service account', async () => (await admin('GET', serviceAccount)).code === 200);
  await waitFor('RBAC', () => isRbacEffective(admin, grants));
  const readyMs = await waitFor('dry-run policy', () => isDryRunPolicyEffective(admin));
  if (options.detached) processes.detach();
  return {
    dir,
    server,
    kubeconfigs: paths,
    auditLog: join(dir, auditLog),
    apiserverMs,
    readyMs,
    pids: processes.pids(),
  };
}

const tokenWebhook = 'token-webhook.kubeconfig';
const serviceAccount = '/api/v1/namespaces/default/serviceaccounts/default';

function prepareDirectory(requestedDir: string | undefined): string {
  if (requestedDir === undefined) return mkdtempSync(join(tmpdir(), dirPrefix));
  const dir = resolve(requestedDir);
  mkdirSync(dir, { recursive: true, mode: 0o700 });
  // The directory is deleted on shutdown, so it must not contain unrelated files.
  if (hasProcessRecord(dir)) {
    if (readProcessRecord(dir).procs.some(isAlive))
      throw new Error(`${dir} is in use: run \`node tools/k8s/kube.ts down --dir ${dir}\` first`);
    for (const name of readdirSync(dir)) rmSync(join(dir, name), { recursive: true });
  } else if (readdirSync(dir).length > 0) throw new Error(`${dir} is not empty. Specify an empty or new directory.`);
  chmodSync(dir, 0o700);
  return dir;
}

async function choosePorts(): Promise<Ports> {
  const [etcdPort = 0, etcdPeer = 0, apiPort = 0, kubelet = 0] = await findFreePorts(4);
  return { etcd: etcdPort, etcdPeer, api: apiPort, kubelet };
}

function writeFiles(dir: string, server: string, { extraLogs, externalKubelet }: ControlPlaneOptions): void {
  const write = (path: string, text: string): void => writeFileSync(path, text, { mode: 0o600 });
  const { privateKey, publicKey } = generateKeyPairSync('rsa', { modulusLength: 2048 });
  write(join(dir, 'sa.key'), privateKey.export({ type: 'pkcs1', format: 'pem' }).toString());
  write(join(dir, 'sa.pub'), publicKey.export({ type: 'spki', format: 'pem' }).toString());
  write(join(dir, 'audit-policy.yaml'), JSON.stringify(buildAuditPolicy(), null, 2));
  write(join(dir, 'stages.yaml'), renderStages(externalKubelet));
  for (const [path, text] of generateCredentialFiles(dir, server)) write(path, text);
  mkdirSync(join(dir, 'logs'));
  const at = new Date().toISOString().replace('Z', '000000Z');
  for (const [name, lines] of Object.entries({ ...logLines, ...extraLogs }))
    write(join(dir, 'logs', `${name}.log`), lines.map((line) => `${at} stdout F ${line}\n`).join(''));
}

function writeWebhook(dir: string, server: string): void {
  const config = {
    apiVersion: 'v1',
    kind: 'Config',
    clusters: [{ name: 'webhook', cluster: { server } }],
    users: [{ name: 'apiserver', user: {} }],
    contexts: [{ name: 'webhook', context: { cluster: 'webhook', user: 'apiserver' } }],
    'current-context': 'webhook',
  };
  writeFileSync(join(dir, tokenWebhook), JSON.stringify(config), { mode: 0o600 });
}

function describeExit(processes: ProcessSupervisor): string | undefined {
  const exit = processes.firstExit();
  return exit && `${exit.name} exited with code ${exit.code}`;
}

type NodeList = {
  items: { spec: { taints?: unknown[] }; status: { conditions?: { type: string; status: string }[] } }[];
};

async function countReadyNodes(admin: KubeClient): Promise<number> {
  const list = JSON.parse((await admin('GET', '/api/v1/nodes')).text) as NodeList;
  const ready = (n: NodeList['items'][number]): boolean =>
    !n.spec.taints?.length && (n.status.conditions?.some((c) => c.type === 'Ready' && c.status === 'True') ?? false);
  return list.items.filter(ready).length;
}
