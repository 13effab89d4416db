import { execFile } from 'node:child_process';
import { mkdtempSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { type ApiClient, createApiClient } from '../../../src/cli/client/api-client.ts';
import type { ListResponse } from '../../../src/contracts/api/common.ts';
import type { WebhookCredentials } from '../../../src/contracts/api/webhooks.ts';
import type { Incident } from '../../../src/contracts/incidents/incident.ts';
import { pollUntil } from '../../k8s/poll.ts';
import { loadNodeConfig } from '../cluster.ts';
import type { Webhook } from '../monitoring.ts';
import { startServer } from '../processes.ts';

const run = promisify(execFile);
const launcher = join(import.meta.dirname, '../../../bin/mendgate.js');

/** How often incidents are read. */
export const pollIntervalMs = 3000;

/** The built product, connected to the test node. */
export interface MendgateServer extends AsyncDisposable {
  api: ApiClient;
  webhook: Webhook;
  /** Lists the recent incidents in these namespaces, oldest first. */
  listIncidents(namespaces: readonly string[]): Promise<Incident[]>;
  /** Writes `mendgate snapshot` of these namespaces to a compressed archive. */
  saveSnapshot(namespaces: readonly string[], path: string): Promise<void>;
}

/** One approver is enough for every plan. All other settings are the defaults. */
async function requireOneApproval(api: ApiClient): Promise<void> {
  const { version, document } = await api.call('get-setting', { params: { name: 'workflow' } });
  const approvals = { low: 1, medium: 1, high: 1, critical: 1 };
  await api.call('put-setting', {
    params: { name: 'workflow' },
    body: new Blob([JSON.stringify({ ...(document as object), approvals })]),
    ifMatch: `"${version}"`,
  });
}

/**
 * Sets up Mendgate as the guides describe, with all action groups allowed. Its data and log are in `directory`.
 *
 * @param usesLlm - Whether it gets the `LLM_*` variables of this process.
 */
export async function startMendgate(directory: string, kubeconfig: string, usesLlm: boolean): Promise<MendgateServer> {
  loadNodeConfig(kubeconfig);
  await using cleanups = new AsyncDisposableStack();
  const data = join(directory, 'mendgate');
  const mendgate = (...args: string[]) => run(process.execPath, [launcher, ...args, `--data=${data}`]);
  const admin = [`--kubeconfig=${kubeconfig}`, '--context=admin'];
  await mendgate('clusters', 'connect', 'prod', ...admin, '-A', '--allow=all', '--service-accounts=mendgate-faults');
  const env = Object.fromEntries(Object.entries(process.env).filter(([name]) => usesLlm && name.startsWith('LLM_')));
  // Mendgate carries on without a model that fails, which would be scored as the model's result.
  if (usesLlm) await run(process.execPath, [launcher, 'llm', 'check'], { env });
  const command = [process.execPath, launcher, 'start', `--data=${data}`, '--port=0', '--embeddings=off'];
  cleanups.use(startServer(command, `${data}.log`, env));
  const api = createApiClient({ data, server: undefined, token: undefined });
  await pollUntil('Mendgate', async () => api.address, { timeoutMs: 120_000, intervalMs: 250 });
  await requireOneApproval(api);
  const added = await mendgate('webhooks', 'add', 'prod', '--source=alertmanager', '--cluster=prod', '--format=json');
  const { webhook, secret = '' }: WebhookCredentials = JSON.parse(added.stdout);

  // All cases share one request.
  let latest: { at: number; page: Promise<ListResponse<Incident>> } | undefined;
  const running = cleanups.move();
  return {
    api,
    webhook: { url: api.address + webhook.path, token: secret },
    async listIncidents(namespaces) {
      if (latest === undefined || Date.now() - latest.at > pollIntervalMs)
        latest = { at: Date.now(), page: api.call('list-incidents', { query: { limit: 100 } }) };
      return (await latest.page).items.filter(({ namespace = '' }) => namespaces.includes(namespace)).reverse();
    },
    async saveSnapshot(namespaces, path) {
      const scratch = mkdtempSync(join(directory, 'snapshot-'));
      await mendgate('snapshot', join(scratch, 'snapshot'), ...admin, '--namespace', ...namespaces);
      await run('tar', ['-czf', path, '-C', scratch, 'snapshot']);
      rmSync(scratch, { recursive: true });
    },
    [Symbol.asyncDispose]: () => running.disposeAsync(),
  };
}
