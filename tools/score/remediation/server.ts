import { spawn } from 'node:child_process';
import { createHash } from 'node:crypto';
import { once } from 'node:events';
import { openSync } from 'node:fs';
import { join } from 'node:path';
import { type ApiClient, createApiClient } from '../../../src/cli/client/api-client.ts';
import { sendAlertPayload } from '../../../src/runtime/local/webhook-client.ts';
import { pollUntil } from '../../k8s/poll.ts';

/** Only waiting times and the number of approvers differ from the default configuration. */
const settings = {
  workflow: { groupWaitSeconds: 0, approvals: { low: 1, medium: 1, high: 1, critical: 1 } },
  recovery: { stabilityWindowSeconds: 4, minRequests: 1, checkIntervalSeconds: 4 },
};

/** An alert as Alertmanager sends it. It is resolved if it has an end. */
export interface MonitorAlert {
  labels: Record<string, string>;
  startsAt: string;
  endsAt?: string;
}

/** A Mendgate server in a child process. */
export interface Server {
  api: ApiClient;
  sendAlert(alert: MonitorAlert): Promise<unknown>;
  stop(): Promise<unknown>;
}

function encodeAlert(alert: MonitorAlert): Uint8Array {
  const status = alert.endsAt === undefined ? 'firing' : 'resolved';
  const fingerprint = createHash('sha256').update(JSON.stringify(alert.labels)).digest('hex').slice(0, 16);
  const alerts = [{ ...alert, status, fingerprint, annotations: {} }];
  return Buffer.from(JSON.stringify({ version: '4', groupKey: fingerprint, status, receiver: 'mendgate', alerts }));
}

/** Runs `mendgate start` without an LLM. Its data and `mendgate.log` are in `dir`. */
export async function startServer(dir: string, kubeconfig: string): Promise<Server> {
  const data = join(dir, 'mendgate');
  const options = {
    data,
    kubeconfig,
    port: 0,
    cluster: 'prod',
    embeddings: 'off',
    context: 'reader',
    'dry-run-context': 'dry-run',
    'executor-context': 'executor',
  };
  const flags = Object.entries(options).map(([name, value]) => `--${name}=${value}`);
  const log = openSync(join(dir, 'mendgate.log'), 'w');
  const main = join(import.meta.dirname, '../../../bin/mendgate.js');
  const child = spawn(process.execPath, [main, 'start', ...flags], { env: {}, stdio: ['ignore', log, log] });
  const exited = once(child, 'exit');
  process.once('exit', () => child.kill());
  const api = createApiClient({ data, server: undefined, token: undefined });
  await pollUntil('Mendgate', async () => api.address, {
    timeoutMs: 120_000,
    intervalMs: 250,
    getAbortReason: () => (child.exitCode === null ? undefined : 'the server exited; use --keep and read mendgate.log'),
  });
  for (const [name, fields] of Object.entries(settings)) {
    const { version, document } = await api.call('get-setting', { params: { name } });
    await api.call('put-setting', {
      params: { name },
      body: new Blob([JSON.stringify({ ...(document as object), ...fields })]),
      ifMatch: `"${version}"`,
    });
  }
  return {
    api,
    sendAlert: (alert) => sendAlertPayload({ data, source: 'alertmanager', bytes: encodeAlert(alert) }),
    stop() {
      child.kill();
      return exited;
    },
  };
}
