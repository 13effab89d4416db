import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { pollUntil } from '../../../tools/k8s/kube.ts';
import type { ServerProcess } from '../../support/process/server-process.ts';

export interface Alertmanager {
  post(alerts: readonly object[]): Promise<void>;
  /** The number of webhook requests that failed. */
  countFailures(): Promise<number>;
  stop(): Promise<void>;
}

function buildConfig({ address, data }: ServerProcess) {
  const webhook = {
    url: `${address}/webhooks/alertmanager/alertmanager`,
    http_config: { authorization: { credentials_file: join(data, 'secrets', 'webhook.alertmanager') } },
  };
  return {
    global: { resolve_timeout: '1h' },
    route: { receiver: 'mendgate', group_by: ['namespace'], group_wait: '2s', group_interval: '5s' },
    receivers: [{ name: 'mendgate', webhook_configs: [webhook] }],
  };
}

/** Starts an Alertmanager that groups by namespace and notifies the server. `ALERTMANAGER_BIN` selects the binary. */
export async function startAlertmanager(server: ServerProcess): Promise<Alertmanager> {
  const dir = mkdtempSync(join(tmpdir(), 'mendgate-alertmanager-'));
  writeFileSync(join(dir, 'config.yml'), JSON.stringify(buildConfig(server)));
  const child = spawn(
    process.env.ALERTMANAGER_BIN ?? 'prometheus-alertmanager',
    ['--config.file=config.yml', '--storage.path=.', '--web.listen-address=127.0.0.1:0', '--cluster.listen-address='],
    { cwd: dir, stdio: ['ignore', 'ignore', 'pipe'] },
  );
  await once(child, 'spawn').catch((cause) => {
    throw new Error('Install the package prometheus-alertmanager, or set ALERTMANAGER_BIN.', { cause });
  });
  const exited = once(child, 'exit');
  let log = '';
  child.stderr.on('data', (chunk: Buffer) => (log += chunk.toString()));
  const findAddress = async () => /address=(127\.0\.0\.1:[1-9]\d+)/.exec(log)?.[1];
  const url = `http://${await pollUntil('Alertmanager to listen', findAddress, { timeoutMs: 60_000 })}`;
  return {
    async post(alerts) {
      const headers = { 'content-type': 'application/json' };
      const response = await fetch(`${url}/api/v2/alerts`, { method: 'POST', headers, body: JSON.stringify(alerts) });
      if (!response.ok) throw new Error(`Alertmanager returned ${response.status}: ${await response.text()}`);
    },
    async countFailures() {
      const metrics = await (await fetch(`${url}/metrics`)).text();
      return Number(
        /^alertmanager_notification_requests_failed_total\{integration="webhook"\} (\d+)/m.exec(metrics)?.[1],
      );
    },
    async stop() {
      child.kill('SIGKILL');
      await exited;
      rmSync(dir, { recursive: true, force: true });
    },
  };
}
