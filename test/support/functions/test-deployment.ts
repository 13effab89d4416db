import { createHash } from 'node:crypto';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { GetItemCommand } from '@aws-sdk/client-dynamodb';
import { createAws } from '../../../src/adapters/aws-resources/accounts.ts';
import { readLayerConfig } from '../../../src/adapters/filesystem/default-config.ts';
import { gitHosts } from '../../../src/adapters/git/hosts.ts';
import { inlineParser } from '../../../src/adapters/parser/parser.ts';
import { openPrograms } from '../../../src/adapters/renderer/programs.ts';
import { createRenderer } from '../../../src/adapters/renderer/renderer.ts';
import { createSecretHasher } from '../../../src/adapters/secrets/secret-hasher.ts';
import { createDynamoAuditTrail } from '../../../src/adapters/store/dynamodb/audit-table.ts';
import { createDynamoStore } from '../../../src/adapters/store/dynamodb/store.ts';
import { initializeTable } from '../../../src/adapters/store/dynamodb/table-format.ts';
import { openDatabase } from '../../../src/adapters/store/sqlite/database.ts';
import { createSqliteObjectStore } from '../../../src/adapters/store/sqlite/object-store.ts';
import type { Webhook } from '../../../src/contracts/alerts/webhook.ts';
import type { Role } from '../../../src/contracts/auth/user.ts';
import type { PortName } from '../../../src/contracts/deployment/wiring.ts';
import { buildOwnerWrites } from '../../../src/core/platform/access/auth/owners.ts';
import type { SnsVerifier } from '../../../src/core/platform/ports/aws.ts';
import type { EmailMessage, WebSocketGateway } from '../../../src/core/platform/ports/notifications.ts';
import type { Item, Key } from '../../../src/core/platform/ports/storage.ts';
import type { Workflows } from '../../../src/core/platform/ports/workflows.ts';
import { incidentPartition, indexes, keys, prefixes } from '../../../src/core/platform/store/keys.ts';
import { createItem, schemas } from '../../../src/core/platform/store/schemas.ts';
import { createSettingsReader } from '../../../src/core/platform/store/settings.ts';
import type { PortFactories } from '../../../src/runtime/aws/ports/factory.ts';
import { readAuditTable, startDynoxide } from '../fakes/dynoxide.ts';
import { auditSigner, signer } from '../signers.ts';
import { root } from '../source-files.ts';

export const tenant = 'acme';
export const issuer = 'https://login.example.com/pool';
export const webhookSecret = 'test-webhook-secret-1';
const linkSigningKey = 'a-key-that-signs-links-of-tests';
export const readEventFixture = (path: string): Buffer => readFileSync(join(root, 'events', path));

/** Creates ports for handler tests: a local DynamoDB, and recording fakes for the other services. */
export async function createTestDeployment() {
  const dynamo = await startDynoxide();
  await initializeTable(dynamo);
  const db = openDatabase(':memory:');
  const store = createDynamoStore(dynamo);
  const sent: string[] = [];
  const emails: EmailMessage[] = [];
  let secretCount = 0;
  const secretVersions = new Map([
    ['webhook.prometheus', [webhookSecret]],
    ['links', [linkSigningKey]],
  ]);
  const started: Parameters<Workflows['start']>[] = [];
  const workflows: Workflows = {
    async start(...args) {
      started.push(args);
      return 'started';
    },
    succeed: async () => 'accepted',
    status: async () => 'ended',
  };
  // Rejects all SNS messages. Tests that need SNS override this port.
  const sns: SnsVerifier = { verify: async () => 'certificate', confirm: async () => undefined };
  const objects = createSqliteObjectStore(db);
  const pushed: { connection: string; frame: string }[] = [];
  const closed: string[] = [];
  /** Tests replace `push` to simulate connection failures. */
  const webSocket: { push: WebSocketGateway['push'] } = { push: async () => 'sent' };
  const websockets: WebSocketGateway = {
    async push(connection, frame) {
      const result = await webSocket.push(connection, frame);
      if (result === 'sent') pushed.push({ connection, frame });
      return result;
    },
    close: async (connection) => void closed.push(connection),
  };
  const factories = {
    clock: () => ({ now: () => new Date().toISOString() }),
    timer: () => ({ sleep: async () => {} }),
    aws: () => createAws(),
    inventory: () => ({ clusters: [], isMultiTenant: false }),
    models: () => ({ isAvailableFor: () => false }),
    ids: () => ({
      next: () => `01KAW0T0RE${String(sent.length).padStart(16, '0')}`,
      secret: () => createHash('sha256').update(`secret ${++secretCount}`).digest('base64url'),
    }),
    store: () => store,
    objects: () => objects,
    alerts: () => ({ send: async (body: string) => void sent.push(body) }),
    // Background jobs are covered by test/e2e/ministack/deployed.
    knowledgeJobs: () => ({ send: async () => {} }),
    channelJobs: () => ({ send: async () => {} }),
    checkJobs: () => ({ send: async () => {} }),
    probeJobs: () => ({ send: async () => {} }),
    reportReader: () => ({ get: async () => undefined }),
    llmJobs: () => ({ send: async () => {} }),
    uploads: () => ({ put: async () => {}, get: async () => undefined, remove: async () => {} }),
    workflows: () => workflows,
    settings: () => createSettingsReader(store, readLayerConfig(join(root, 'layers', 'default-config'))),
    git: () => gitHosts,
    renderer: () => createRenderer(openPrograms('')),
    parser: () => inlineParser,
    sns: () => sns,
    signer: () => signer,
    approvalKey: () => signer,
    auditSigner: () => auditSigner,
    secrets: () => ({ read: async (name: string) => secretVersions.get(name) ?? [] }),
    secretWriter: () => ({
      put: async (name: string, value: string) =>
        void secretVersions.set(name, [value, ...(secretVersions.get(name) ?? [])].slice(0, 2)),
      remove: async (name: string) => void secretVersions.delete(name),
    }),
    secretHasher: () => createSecretHasher(async () => 'key'),
    site: () => ({
      getConfig: () => ({
        mode: 'aws' as const,
        url: 'https://mendgate.example.com',
        demo: false,
        signIn: { kind: 'oidc' as const, issuer, client: 'console' },
        webSocketPath: '/live',
      }),
    }),
    websockets: () => websockets,
    audit: () => createDynamoAuditTrail({ client: dynamo.client, table: dynamo.audit }),
    email: () => ({
      async send(email: EmailMessage) {
        emails.push(email);
        return 'sent' as const;
      },
    }),
  } satisfies Partial<PortFactories<Exclude<PortName, 'clusters' | 'encryptor'>>>;

  const webhook: Webhook = {
    id: 'prometheus',
    tenant,
    source: 'alertmanager',
    auth: { kind: 'bearer' },
    secret: 'webhook.prometheus',
    cluster: 'production',
  };
  await store.write([createItem(schemas.webhook, keys.webhook(webhook.id), webhook)]);

  return {
    factories,
    dynamo,
    store,
    sent,
    emails,
    started,
    pushed,
    closed,
    webSocket,
    readAuditTable: (incident: string) => readAuditTable(dynamo, tenant, incident),
    async addUser(subject: string, ...roles: Role[]): Promise<void> {
      const user = { id: subject, tenant, roles, name: subject, email: `${subject}@example.com` };
      const identity = { issuer, subject, tenant, user: subject, at: '2026-11-24T11:50:36.000Z' };
      await store.write([
        createItem(schemas.user, keys.user(tenant, subject), { ...user, identity: { issuer, subject } }),
        createItem(schemas.identity, keys.identity(issuer, subject), identity),
        ...(await buildOwnerWrites(store, user, true)),
      ]);
    },
    incidents: async () => (await store.queryIndex({ list: indexes.incidents(tenant) })).items,
    outbox: async (incident: string): Promise<Item[]> =>
      (await store.query({ pk: incidentPartition(tenant, incident), prefix: prefixes.outbox })).items,
    /** Returns an item in the format of a stream record's `NewImage`. */
    async getStreamImage(key: Key): Promise<Record<string, unknown>> {
      const Key = { pk: { S: key.pk }, sk: { S: key.sk } };
      return (await dynamo.client.send(new GetItemCommand({ TableName: dynamo.table, Key }))).Item ?? {};
    },
    async close(): Promise<void> {
      db.close();
      await dynamo.close();
    },
  };
}
export type TestDeployment = Awaited<ReturnType<typeof createTestDeployment>>;
