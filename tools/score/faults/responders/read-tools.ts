// The tools with which the baseline `shell` lets a model read the cluster, the metrics, the repository and the database.
import assert from 'node:assert';
import { execFile } from 'node:child_process';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { KubeConfig } from '@kubernetes/client-node';
import * as z from 'zod';
import { applyManifest, type Cluster, loadNodeConfig } from '../cluster.ts';
import { describeMonitoringUser, queryDatabase } from '../database-source.ts';
import { prometheusUrl } from '../monitoring.ts';
import type { Outage } from './responder.ts';

/** A tool of a model. `run` throws if the input does not match the schema. */
export interface ReadTool {
  description: string;
  schema: z.ZodType;
  run(input: unknown): Promise<string>;
}

const timeoutMs = 30_000;

const subcommands = ['get', 'describe', 'logs', 'events', 'rollout', 'explain', 'api-resources', 'version'];
const longOptions = [
  ...['namespace', 'all-namespaces', 'selector', 'field-selector', 'output', 'sort-by', 'no-headers', 'label-columns'],
  ...['show-labels', 'show-kind', 'show-managed-fields', 'show-events', 'ignore-not-found', 'for', 'types', 'revision'],
  ...['container', 'all-containers', 'all-pods', 'previous', 'tail', 'since', 'since-time', 'timestamps', 'prefix'],
];
const allowedOption = new RegExp(`^(-[Ap]|-[nolcL].*|--(${longOptions.join('|')})(=.*)?)$`, 's');

/**
 * Returns why `kubectl` must not run with these arguments, if there is a reason. RBAC refuses writes and Secrets, so
 * this check only keeps a model from choosing another identity or server, a plugin or a local file.
 */
export function findKubectlRefusal(args: readonly string[]): string | undefined {
  if (!subcommands.includes(args[0] ?? '')) return `The first argument must be one of ${subcommands.join(', ')}.`;
  const readsFile = (argument: string) => /(template|jsonpath|columns)-?file/i.test(argument);
  const refused = args.find((item) => readsFile(item) || (item.startsWith('-') && !allowedOption.test(item)));
  return refused && `${refused} is not allowed. Use -A, -n, -o, -l, -c, -p, -L or --${longOptions.join(', --')}.`;
}

const gitSubcommands = ['log', 'show', 'grep', 'ls-files'];
const gitOptions = [
  'oneline',
  'stat',
  'patch',
  'name-only',
  'name-status',
  'max-count',
  'format',
  'unified',
  'context',
];
const allowedGitOption = new RegExp(`^(--|-[piEFwle]+|-[nUABC]?\\d*|-[SG].*|--(${gitOptions.join('|')})(=.*)?)$`, 's');

/** Returns why `git` must not run with these arguments, if there is a reason. Other options write files, read untracked ones or run programs. */
export function findGitRefusal(args: readonly string[]): string | undefined {
  if (!gitSubcommands.includes(args[0] ?? '')) return `The first argument must be one of ${gitSubcommands.join(', ')}.`;
  const refused = args.find((item) => item.startsWith('-') && !allowedGitOption.test(item));
  return (
    refused &&
    `${refused} is not allowed. Use -p, -n, -U, -S, -G, -i, -E, -F, -A, -B, -C or --${gitOptions.join(', --')}.`
  );
}

/** Creates an identity that can read the pods' logs and every kind but Secrets. Returns its kubeconfig. */
async function createReader(cluster: Cluster): Promise<string> {
  const listNames = async (path: string, field: string): Promise<string[]> =>
    JSON.parse(await cluster.send('GET', path))[field].map(({ name }: { name: string }) => name);
  // Subresources such as `pods/exec` and `nodes/proxy` run commands on a GET request.
  const core = (await listNames('/api/v1', 'resources')).filter((name) => name !== 'secrets' && !name.includes('/'));
  const verbs = ['get', 'list', 'watch'];
  const rules = [
    { apiGroups: [''], resources: [...core, 'pods/log'], verbs },
    { apiGroups: await listNames('/apis', 'groups'), resources: ['*'], verbs },
  ];
  const [name, namespace, apiGroup] = ['on-call-reader', 'default', 'rbac.authorization.k8s.io'];
  const rbac = { apiVersion: `${apiGroup}/v1`, metadata: { name } };
  await applyManifest(cluster, { apiVersion: 'v1', kind: 'ServiceAccount', metadata: { name, namespace } });
  await applyManifest(cluster, { ...rbac, kind: 'ClusterRole', rules });
  await applyManifest(cluster, {
    ...rbac,
    kind: 'ClusterRoleBinding',
    roleRef: { apiGroup, kind: 'ClusterRole', name },
    subjects: [{ kind: 'ServiceAccount', name, namespace }],
  });
  const path = `/api/v1/namespaces/${namespace}/serviceaccounts/${name}/token`;
  const { token } = JSON.parse(await cluster.send('POST', path, { spec: {} })).status;
  const server = loadNodeConfig(cluster.kubeconfig).getCurrentCluster();
  assert(server);
  const config = new KubeConfig();
  config.loadFromClusterAndUser(server, { name, token });
  return config.exportConfig();
}

function runKubectl(args: readonly string[], kubeconfig: string): Promise<string> {
  const env = { PATH: process.env.PATH, HOME: dirname(kubeconfig), KUBECONFIG: kubeconfig };
  return new Promise((resolve) => {
    execFile('kubectl', args, { env, timeout: timeoutMs, maxBuffer: 2 ** 24 }, (error, stdout, stderr) =>
      resolve(stderr + stdout || (error?.message ?? '')),
    );
  });
}

async function queryPrometheus(query: string): Promise<string> {
  const request = { method: 'POST', body: new URLSearchParams({ query }), signal: AbortSignal.timeout(timeoutMs) };
  return (await fetch(`${prometheusUrl}/api/v1/query`, request)).text();
}

/** Creates a tool that checks its input. */
export const defineTool = <Input>(
  description: string,
  schema: z.ZodType<Input>,
  run: (input: Input) => Promise<string>,
): ReadTool => ({ description, schema, run: async (input) => run(schema.parse(input)) });

/** Returns the tools for an outage, by name. Their definitions are the same for every outage. They work until its installation ends. */
export async function createReadTools({ installation, subject }: Outage): Promise<Record<string, ReadTool>> {
  const home = mkdtempSync(join(tmpdir(), 'mendgate-reader-'));
  installation.cleanups.defer(() => rmSync(home, { recursive: true }));
  const kubeconfig = join(home, 'kubeconfig');
  writeFileSync(kubeconfig, await createReader(installation.cluster), { mode: 0o600 });
  const database = subject.hasDatabaseSource && installation.application.database;
  const source = await installation.pipeline?.openSource();
  return {
    kubectl: defineTool(
      'Runs kubectl without a shell. It can read logs and all objects but Secrets, in all namespaces. The first argument is the subcommand.',
      z.object({ args: z.array(z.string()) }),
      async ({ args }) => findKubectlRefusal(args) ?? runKubectl(args, kubeconfig),
    ),
    promql: defineTool(
      "Runs an instant PromQL query. Prometheus has the alerts' series, cAdvisor's metrics and istio_request_duration_milliseconds.",
      z.object({ query: z.string() }),
      ({ query }) => queryPrometheus(query),
    ),
    git: defineTool(
      `Runs git in the repository from which the team deploys the application. The first argument is one of ${gitSubcommands.join(', ')}.`,
      z.object({ args: z.array(z.string()) }),
      async ({ args }) => findGitRefusal(args) ?? source?.repository.git(...args) ?? 'There is no repository.',
    ),
    sql: defineTool(
      `Runs one statement on the application's database server. ${describeMonitoringUser()}`,
      z.object({ statement: z.string() }),
      async ({ statement }) =>
        database ? JSON.stringify(await queryDatabase(installation, statement, timeoutMs)) : 'There is no server.',
    ),
  };
}
