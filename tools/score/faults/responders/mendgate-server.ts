import { execFile } from 'node:child_process';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { type ApiClient, createApiClient } from '../../../../src/cli/client/api-client.ts';
import type { ListResponse } from '../../../../src/contracts/api/common.ts';
import type { IncidentDetails } from '../../../../src/contracts/api/incidents.ts';
import type { WebhookCredentials } from '../../../../src/contracts/api/webhooks.ts';
import { HistorySettings } from '../../../../src/contracts/changes/history.ts';
import { MendgateError } from '../../../../src/contracts/common/errors.ts';
import { LlmSettings } from '../../../../src/contracts/config/llm.ts';
import type { SettingName } from '../../../../src/contracts/config/settings.ts';
import type { Incident } from '../../../../src/contracts/incidents/incident.ts';
import { openStoredHistory } from '../../../../src/runtime/local/stored-history.ts';
import { ensureRenderers } from '../../../gitops/install.ts';
import { pollUntil } from '../../../k8s/poll.ts';
import { loadNodeConfig } from '../cluster.ts';
import { prometheusUrl, type Webhook } from '../monitoring.ts';
import { startServer } from '../processes.ts';
import { type SourceTools, sourcePath } from '../source.ts';

const run = promisify(execFile);
const launcher = join(import.meta.dirname, '../../../../bin/mendgate.js');

/** The name under which the node is connected. */
export const clusterName = 'prod';

/** How often incidents are read. */
export const pollIntervalMs = 3000;

/** The settings of an evidence source, and its `USER:PASSWORD`. */
interface DatabaseSource {
  config: Record<string, string> & { type: string };
  credential: string;
}

/** The built product, connected to the test node. */
export interface MendgateServer extends AsyncDisposable {
  api: ApiClient;
  webhook: Webhook;
  usesLlm: boolean;
  /** Lists the recent incidents in these namespaces, oldest first. */
  listIncidents(namespaces: readonly string[]): Promise<IncidentDetails[]>;
  /** Waits until a read for the change history that began after this call has finished, if history is on. */
  waitUntilRecorded(): Promise<void>;
  /** Lets Mendgate change the kinds that it was started with in these namespaces, which must exist. */
  grantKinds(namespaces: readonly string[]): Promise<void>;
  /** Lets Mendgate read a repository, and open pull requests in it. */
  connectRepository: NonNullable<SourceTools['connectRepository']>;
  /** Makes a namespace's database an evidence source, also of its snapshots. Without settings, removes it. */
  setDatabase(namespace: string, source?: DatabaseSource): Promise<void>;
  /** Writes `mendgate snapshot` of these namespaces to a compressed archive. */
  saveSnapshot(namespaces: readonly string[], path: string): Promise<void>;
}

/** Applications here are seconds old when they break, so the default of one minute would miss their healthy state. */
const historyIntervalSeconds = 10;

/** Mendgate may withdraw a request while it is being answered. */
export function ignoreConflict(error: unknown): undefined {
  if (!(error instanceof MendgateError && ['Conflict', 'PreconditionFailed'].includes(error.code))) throw error;
  return undefined;
}

/** Changes some fields of a setting. */
export async function changeSetting(api: ApiClient, name: SettingName, changes: object): Promise<void> {
  const { version, document } = await api.call('get-setting', { params: { name } });
  await api.call('put-setting', {
    params: { name },
    body: new Blob([JSON.stringify({ ...(document as object), ...changes })]),
    ifMatch: `"${version}"`,
  });
}

/** Lets a slow model finish, so that it is scored on its answers. A run has more incidents than a day's budget covers. */
async function relaxLlmLimits(api: ApiClient): Promise<void> {
  const { document } = await api.call('get-setting', { params: { name: 'llm' } });
  const { agent, budget, tasks } = LlmSettings.parse(document);
  const slowTasks = Object.entries(tasks).map(([name, task]) => {
    // docs/guides/connect-llm.md allows no more than this for triage.
    const seconds = name === 'triage' ? 100 : 300;
    return [name, { ...task, timeoutSeconds: seconds, deadlineSeconds: seconds }];
  });
  await changeSetting(api, 'llm', {
    agent: { ...agent, timeLimitSeconds: 720, maxConcurrent: 24 },
    budget: { ...budget, perDay: { usd: 100 * budget.perIncident.usd, tokens: 100 * budget.perIncident.tokens } },
    tasks: Object.fromEntries(slowTasks),
  });
}

/**
 * Sets up Mendgate as the guides describe, with Prometheus and all action groups. Its data and log are in `directory`.
 * One approver is enough for every plan, and changes are recorded more often. All other settings are the defaults.
 *
 * @param usesLlm - Whether it gets the `LLM_*` variables of this process, with more time and a larger daily budget.
 * @param usesHistory - Whether it records changes.
 * @param access - With `watched`, it has access only to these namespaces, and detects their problems itself. Otherwise
 *   it also reads the `kinds`, each of which is named as `PLURAL.APIGROUP`. With `isReadOnly`, it gets no action group.
 */
export async function startMendgate(
  directory: string,
  kubeconfig: string,
  usesLlm: boolean,
  usesHistory = true,
  {
    watched,
    kinds = [],
    isReadOnly = false,
  }: { watched?: readonly string[]; kinds?: readonly string[]; isReadOnly?: boolean | undefined } = {},
): Promise<MendgateServer> {
  loadNodeConfig(kubeconfig);
  await using cleanups = new AsyncDisposableStack();
  const data = join(directory, 'mendgate');
  const mendgate = (...args: string[]) => run(process.execPath, [launcher, ...args, `--data=${data}`]);
  const admin = [`--kubeconfig=${kubeconfig}`, '--context=admin'];
  const accounts = '--service-accounts=mendgate-faults';
  const reads = kinds.map((kind) => `--read=${kind}`);
  const scope = watched
    ? ['--service-accounts=mendgate-soak', '--namespace', ...watched]
    : [accounts, ...(isReadOnly ? [] : ['--allow=all']), '-A', ...reads];
  await mendgate('clusters', 'connect', clusterName, ...admin, ...scope);
  const env = Object.fromEntries(Object.entries(process.env).filter(([name]) => usesLlm && name.startsWith('LLM_')));
  // Mendgate carries on without a model that fails, which would be scored as the model's result.
  if (usesLlm) await run(process.execPath, [launcher, 'integrations', 'llm', 'check'], { env });
  const command = [process.execPath, launcher, 'start', `--data=${data}`, '--port=0', '--embeddings=off'];
  cleanups.use(startServer(command, `${data}.log`, { ...env, PATH: `${ensureRenderers()}:${process.env.PATH}` }));
  const api = createApiClient({ data, server: undefined, token: undefined });
  await pollUntil('Mendgate', async () => api.address, { timeoutMs: 120_000, intervalMs: 250 });
  await changeSetting(api, 'workflow', { approvals: { low: 1, medium: 1, high: 1, critical: 1 } });
  const { document } = await api.call('get-setting', { params: { name: 'history' } });
  const detection = { ...HistorySettings.parse(document).detection, enabled: true };
  await changeSetting(
    api,
    'history',
    watched ? { detection } : { enabled: usesHistory, intervalSeconds: historyIntervalSeconds },
  );
  await api.call('put-evidence-source', {
    params: { source: 'metrics' },
    body: { config: { type: 'prometheus', url: prometheusUrl } },
  });
  if (usesLlm) await relaxLlmLimits(api);
  const history = usesHistory ? cleanups.use(openStoredHistory(data)) : undefined;
  const added = await mendgate(
    'webhooks',
    'add',
    'prod',
    '--source=alertmanager',
    `--cluster=${clusterName}`,
    '--format=json',
  );
  const { webhook, secret = '' }: WebhookCredentials = JSON.parse(added.stdout);

  // All cases share one request.
  let latest: { at: number; page: Promise<ListResponse<Incident>> } | undefined;
  const known = new Map<string, { at: number; details: IncidentDetails }>();
  /** An incident in which nothing happens is read less often. */
  async function readDetails({ id, status, updatedAt }: Incident): Promise<IncidentDetails> {
    const last = known.get(id);
    const isIdle = !['open', 'waiting', 'running'].includes(status) && last?.details.incident.updatedAt === updatedAt;
    if (last && isIdle && Date.now() - last.at < 5 * pollIntervalMs) return last.details;
    const details = await api.call('get-incident', { params: { incident: id } });
    known.set(id, { at: Date.now(), details });
    return details;
  }
  const databases = new Map<string, DatabaseSource>();
  const running = cleanups.move();
  return {
    api,
    usesLlm,
    webhook: { url: api.address + webhook.path, token: secret },
    async listIncidents(namespaces) {
      if (latest === undefined || Date.now() - latest.at > pollIntervalMs)
        latest = { at: Date.now(), page: api.call('list-incidents', { query: { limit: 100 } }) };
      const incidents = (await latest.page).items.filter(({ namespace = '' }) => namespaces.includes(namespace));
      return Promise.all(incidents.reverse().map(readDetails));
    },
    async waitUntilRecorded() {
      const now = new Date().toISOString();
      const isRecorded = async () => !usesHistory || ((await history?.getReadTime(clusterName)) ?? '') > now;
      await pollUntil('Mendgate to record the changes', isRecorded, { timeoutMs: 120_000, intervalMs: 500 });
    },
    async grantKinds(namespaces) {
      if (kinds.length === 0 || isReadOnly) return;
      // Unlike `clusters connect`, applying the manifests keeps the grants of the other cases.
      const grants = kinds.map((kind) => `--allow=${kind}=${namespaces.join()}`);
      const { stdout } = await mendgate('clusters', 'manifests', accounts, ...reads, ...grants);
      const applying = run('kubectl', ['apply', '--server-side', '--force-conflicts', '--filename=-', ...admin]);
      applying.child.stdin?.end(stdout);
      await applying;
    },
    async connectRepository(name, { url, token, readToken }, namespaces) {
      const params = { repository: name };
      const mappings = namespaces.map((namespace) => ({ cluster: clusterName, namespace, path: sourcePath }));
      const reading = { token: readToken, projects: [], paths: [] };
      await api.call('connect-repository', { params, body: { provider: 'gitea', url, token, mappings, reading } });
      return { [Symbol.asyncDispose]: async () => void (await api.call('disconnect-repository', { params })) };
    },
    async setDatabase(source, body) {
      if (body) databases.set(source, body);
      else databases.delete(source);
      if (body) await api.call('put-evidence-source', { params: { source }, body });
      else await api.call('delete-evidence-source', { params: { source } });
    },
    async saveSnapshot(namespaces, path) {
      const scratch = mkdtempSync(join(directory, 'snapshot-'));
      const source = usesHistory ? [...admin, `--cluster=${clusterName}`] : admin;
      const database = databases.get(namespaces[0] ?? '');
      const [evidence, credentialFile] = [join(scratch, 'evidence.json'), join(scratch, 'credential')];
      if (database) writeFileSync(credentialFile, database.credential, { mode: 0o600 });
      const sources = [
        { type: 'prometheus', url: prometheusUrl },
        ...(database ? [{ ...database.config, credentialFile }] : []),
      ];
      writeFileSync(evidence, JSON.stringify(sources));
      await mendgate(
        'snapshot',
        join(scratch, 'snapshot'),
        ...source,
        `--evidence=${evidence}`,
        '--namespace',
        ...namespaces,
      );
      await run('tar', ['-czf', path, '-C', scratch, 'snapshot']);
      rmSync(scratch, { recursive: true });
    },
    [Symbol.asyncDispose]: () => running.disposeAsync(),
  };
}
