import { join, relative, sep } from 'node:path';
import { setTimeout } from 'node:timers/promises';
import type { DemoCluster } from '../../adapters/demo/index.ts';
import { MendgateError } from '../../contracts/common/errors.ts';
import { buildWebhookHeaders } from '../../core/auth/webhooks.ts';
import type { Ports, Secrets } from '../../core/ports.ts';
import { indexes } from '../../core/store/keys.ts';
import { defaultTenant, getWebhookPath } from './bootstrap.ts';
import { addFiles, findFiles } from './knowledge-client.ts';
import { createInProcessClient } from './offline-knowledge.ts';
import { findPackageRoot } from './package-root.ts';

/** Adds the sample corpus, as `knowledge add examples/knowledge --no-wait` does. The scheduler must be running. */
async function loadSampleKnowledge(ports: Ports): Promise<void> {
  const root = findPackageRoot();
  const files = await findFiles([join(root, 'examples', 'knowledge')]);
  await addFiles(
    createInProcessClient(ports, () => setTimeout(10)),
    files.map((file) => ({ ...file, path: relative(root, file.location).replaceAll(sep, '/') })),
  );
}

/**
 * Posts the demo alert to the Alertmanager webhook over HTTP, once per data directory and again after a reset. If a
 * crash causes it to be sent twice, the second alert is deduplicated. The sample corpus is loaded first, so that the
 * plan can cite it.
 */
export async function sendDemoAlert(options: {
  ports: Ports;
  demo: DemoCluster;
  address: string;
  secrets: Secrets;
  reset: boolean;
}): Promise<void> {
  const { ports, demo, address, secrets, reset } = options;
  const incidents = await ports.store.queryIndex({ list: indexes.incidents(defaultTenant), limit: 1 });
  if (incidents.items.length > 0 && !reset) return;
  await loadSampleKnowledge(ports);
  const [secret] = await secrets.read('webhook.alertmanager');
  if (secret === undefined)
    throw new MendgateError('Internal', 'the alertmanager webhook has no secret', 'This is a bug in Mendgate.');
  const response = await fetch(address + getWebhookPath({ source: 'alertmanager', id: 'alertmanager' }), {
    method: 'POST',
    headers: { 'content-type': 'application/json', ...buildWebhookHeaders({ auth: { kind: 'bearer' } }, secret) },
    body: JSON.stringify(demo.buildAlert('demo-memory', ports.clock.now())),
  });
  if (response.status !== 202)
    throw new MendgateError(
      'Internal',
      `the demo alert was rejected with HTTP ${response.status}: ${await response.text()}`,
      'This is a bug in Mendgate.',
    );
}
