// Deploys a stack of its own, on an emulator that enforces the IAM policies of its functions.
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { DynamoDBClient } from '@aws-sdk/client-dynamodb';
import { SecretsManager } from '@aws-sdk/client-secrets-manager';
import { DynamoDBDocumentClient } from '@aws-sdk/lib-dynamodb';
import { expect, onTestFinished, test } from 'vitest';
import { createDynamoStore } from '../../../src/adapters/store/dynamodb/store.ts';
import { webhookSecretPrefix } from '../../../src/contracts/alerts/webhook.ts';
import { keys } from '../../../src/core/platform/store/keys.ts';
import { createInvoker } from '../../../tools/stack/demo/invoke.ts';
import { bootstrap, deploy, getClientConfig, getMiniStackContext } from '../../../tools/stack/deploy.ts';
import { startMiniStack } from '../../../tools/stack/up.ts';
import { buildSample, sampleSecrets } from '../../support/configuration.ts';
import { startGitHost } from '../../support/fakes/git-host.ts';
import { createTempDir } from '../../support/process/run-cli.ts';

test('a deployment applies its document, and reports a missing secret', { timeout: 480_000, retry: 0 }, async () => {
  const stack = await startMiniStack({ enforceIam: true });
  onTestFinished(() => stack.close());
  const secrets = new SecretsManager(getClientConfig(stack));
  const { METRICS_TOKEN, ...present } = sampleSecrets;
  for (const [name, SecretString] of Object.entries(present))
    await secrets.createSecret({ Name: `mendgate/configuration/${name}`, SecretString });
  const host = await startGitHost('ledger', { 'deploy/app.yaml': '' });
  onTestFinished(host.stop);
  const configuration = join(createTempDir(), 'configuration.yaml');
  writeFileSync(configuration, buildSample({ cluster: 'prod', gitUrl: host.url, now: Date.now() }));
  await bootstrap(stack);
  const clusters = JSON.stringify([{ kind: 'kubeconfig', id: 'prod', secret: 'cluster.prod', reader: 'read' }]);
  const options = { llm: 'off', embeddings: 'off', openSearch: 'off', clusters, configuration };
  const outputs = await deploy(stack, { ...getMiniStackContext(stack), ...options });
  expect
    .soft(outputs.ConfigurationResult)
    .toMatch(/^NOT FULLY APPLIED: configuration.yaml:\d+: evidenceSources.[^;]*METRICS_TOKEN is not set$/);
  const client = DynamoDBDocumentClient.from(new DynamoDBClient(getClientConfig(stack)));
  const store = createDynamoStore({ client, table: outputs.IncidentsTableName ?? '' });
  expect.soft(await store.get(keys.user('default', 'lena'))).toMatchObject({ body: { roles: ['approver'] } });

  await secrets.createSecret({ Name: 'mendgate/configuration/METRICS_TOKEN', SecretString: METRICS_TOKEN });
  const SecretString = 'the-second-token-of-the-sender';
  await secrets.putSecretValue({ SecretId: 'mendgate/configuration/ALERTS_SECRET', SecretString });
  const invoke = createInvoker(stack, 'mendgate');
  expect(await invoke('provisioner', {})).toBe('Applied. Changed entries: 2.');
  expect(await store.get(keys.evidenceSource('default', 'ledger-metrics'))).toBeDefined();
  const stored = await secrets.getSecretValue({ SecretId: `mendgate/${webhookSecretPrefix}ledger-alerts` });
  expect(stored.SecretString).toBe(SecretString);
  expect(await invoke('provisioner', {})).toBe('Applied. Changed entries: 0.');
});
