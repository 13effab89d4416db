import { createHash } from 'node:crypto';
import { fileURLToPath } from 'node:url';
import { expect, onTestFinished } from 'vitest';
import {
  type DemoCluster,
  openDemoCluster,
  type Scenario,
  type ScenarioName,
} from '../../../src/adapters/demo/index.ts';
import { readDefaultConfig } from '../../../src/adapters/filesystem/default-config.ts';
import { createAesEncryptor } from '../../../src/adapters/secrets/aes-encryptor.ts';
import { createSecretHasher } from '../../../src/adapters/secrets/secret-hasher.ts';
import { type Database, openDatabase } from '../../../src/adapters/store/sqlite/database.ts';
import { createSocketRegistry, type SocketRegistry } from '../../../src/adapters/websocket/local.ts';
import type { Role } from '../../../src/contracts/auth/user.ts';
import { addSeconds } from '../../../src/contracts/common/time.ts';
import type { DefaultConfig } from '../../../src/contracts/config/settings.ts';
import type { AuditEntry } from '../../../src/contracts/incidents/audit-log.ts';
import type { IncidentView } from '../../../src/contracts/incidents/incident.ts';
import { isSettled } from '../../../src/contracts/incidents/lifecycle.ts';
import type { EmailMessage, EmailSender } from '../../../src/core/platform/ports/notifications.ts';
import type { Ports } from '../../../src/core/platform/ports/ports.ts';
import { incidentPartition, indexes, keys, prefixes } from '../../../src/core/platform/store/keys.ts';
import { loadItems } from '../../../src/core/platform/store/read.ts';
import { createItem, parseItem, schemas } from '../../../src/core/platform/store/schemas.ts';
import { defaultTenant, getDefaultWebhooks, upsertWebhook } from '../../../src/runtime/local/bootstrap.ts';
import { createLocalClusters, describeClusters } from '../../../src/runtime/local/clusters.ts';
import { composeServer, type ServerComponents, type ServerDependencies } from '../../../src/runtime/local/compose.ts';
import type { ServerTelemetry } from '../../../src/runtime/local/telemetry/prometheus.ts';
import type { Worker } from '../../../src/runtime/local/worker.ts';
import { toIncidentView } from '../../../src/views/incidents/status-reason.ts';
import { auditSigner, signer } from '../signers.ts';
import { listPendingApprovals, type PendingRequest } from './pending-approvals.ts';
import { shortLogs } from './short-logs.ts';
import { watchTransitions } from './transitions.ts';

export const tenant = defaultTenant;
export const webhookSecret = 'a-secret-of-these-tests';
/** The public URL that emails link to. */
export const siteUrl = 'https://mendgate.test';
export const defaultConfigDir = fileURLToPath(new URL('../../../layers/default-config', import.meta.url));
const defaultConfig = readDefaultConfig(defaultConfigDir, defaultConfigDir).config;
const startTime = '2026-03-01T08:00:00.000Z';

/** The users of a test server and their roles. Each has a token. */
export const testUsers = { owner: 'owner', ada: 'approver', bob: 'approver', vera: 'viewer' } as const satisfies Record<
  string,
  Role
>;
export type TestUserName = keyof typeof testUsers;
export const emailFor = (name: string): string => `${name}@example.com`;
export const tokenFor = (name: string): string => `token-of-${name}-on-the-test-server`;

export interface TestServer {
  readonly ports: Ports;
  readonly worker: Worker;
  readonly database: Database;
  readonly telemetry: ServerTelemetry | undefined;
  readonly slackSockets: ServerComponents['slackSockets'];
  readonly demo: DemoCluster;
  readonly sockets: SocketRegistry;
  /** Errors reported by background jobs and request handlers. */
  readonly errors: string[];
  readonly published: AuditEntry[];
  /** Emails that were sent successfully. */
  readonly mailbox: EmailMessage[];
  now(): string;
  advance(seconds: number): void;
  /** Advances the time as if the server had been running. Retention takes a long `advance` for a jump of the clock. */
  age(seconds: number): void;
  /** Runs jobs until none is due. */
  drain(): Promise<void>;
  /** Runs jobs and advances virtual time until `probe` returns a value. Throws if it never does. */
  until<T>(description: string, probe: () => Promise<T | undefined>): Promise<T>;
  /** Runs until a plan has written to the cluster, which is cheaper than verifying its recovery. */
  untilApplied(): Promise<void>;
  /** Row count per table, for asserting that a request stored nothing. */
  rowCounts(): Record<string, number>;
  /** The Alertmanager payload of the demo scenario. */
  alertPayload(): unknown;
  incidents(): Promise<IncidentView[]>;
  incident(): Promise<IncidentView>;
  log(incident: string): Promise<AuditEntry[]>;
  approvalRequest(): Promise<PendingRequest>;
  appliedCount(): number;
}

export interface TestServerOptions {
  scenario?: ScenarioName | Scenario;
  createTelemetry?: (database: Database, clock: Ports['clock']) => ServerTelemetry;
  config?: (defaults: DefaultConfig) => DefaultConfig;
  /** Set if the test forges records, so that an incident's status need not follow its lifecycle. */
  isUnderAttack?: boolean;
  wrapPorts?: (ports: Ports) => Ports;
  pendingWrites?: ServerDependencies['pendingWrites'];
  bulkheadLimits?: ServerDependencies['bulkheadLimits'];
  /** Overrides the WebSocket connection limit. */
  maxConnections?: number;
  /** By default, no user has an email address. */
  usersWithEmail?: readonly TestUserName[];
  /** Overrides the delivery result, which defaults to `sent`. */
  email?: EmailSender['send'];
  /** Set if sending never settles, so that `drain` does not wait for it. */
  emailHangs?: boolean;
}

/** Creates an in-memory server with a virtual clock, the real state machines and the default configuration. */
export async function createTestServer(options: TestServerOptions = {}): Promise<TestServer> {
  const scenario = options.scenario ?? 'demo-memory';
  let now = startTime;
  let serial = 0;
  const clock = { now: () => now };
  const database = openDatabase(':memory:');
  const demo = openDemoCluster({ path: ':memory:', timings: shortLogs, clock, scenarios: [scenario] });
  const listForbiddenTransitions = watchTransitions(database);
  onTestFinished(() => {
    // A test can store an incident in any status to begin with.
    const forbidden = options.isUnderAttack
      ? []
      : listForbiddenTransitions().filter((change) => !change.startsWith('new '));
    demo.close();
    database.close();
    expect(forbidden, 'changes of status that the lifecycle does not allow').toEqual([]);
  });
  now = addSeconds(now, 60);
  const defaults = structuredClone(defaultConfig);
  // Most tests never resolve their alert, and end at the recovery.
  defaults.recovery = { ...defaults.recovery, alertResolveSeconds: 0, watchSeconds: 0 };
  const sockets = createSocketRegistry({
    clock,
    ...(options.maxConnections !== undefined && { maxConnections: options.maxConnections }),
  });
  const errors: string[] = [];
  const published: AuditEntry[] = [];
  const mailbox: EmailMessage[] = [];
  const secretValues = new Map<string, string[]>();
  const telemetry = options.createTelemetry?.(database, clock);
  const { ports, worker, slackSockets } = composeServer({
    tenant,
    database,
    pendingWrites: options.pendingWrites,
    telemetry,
    clock,
    clusters: createLocalClusters(demo, []),
    connectedClusters: describeClusters(true, []),
    encryptor: createAesEncryptor(new Uint8Array(32).fill(7)),
    secretHasher: createSecretHasher(async () => 'key'),
    signer,
    auditSigner,
    secrets: { read: async (name) => secretValues.get(name) ?? [webhookSecret] },
    secretWriter: {
      put: async (name, value) => void secretValues.set(name, [value, ...(secretValues.get(name) ?? [])].slice(0, 2)),
      remove: async (name) => void secretValues.set(name, []),
    },
    site: {
      getConfig: () => ({
        mode: 'local',
        ...(options.usersWithEmail && { url: siteUrl }),
        demo: true,
        signIn: { kind: 'link' },
        webSocketPath: '/live',
      }),
      hasEmail: options.usersWithEmail !== undefined,
      findPendingWrite: (key) => options.pendingWrites?.find(key),
    },
    websockets: sockets,
    email: {
      async send(email) {
        const result = (await options.email?.(email)) ?? 'sent';
        if (result === 'sent') mailbox.push(email);
        return result;
      },
    },
    config: options.config?.(defaults) ?? defaults,
    ids: {
      next: () => `01KTEST000${String(++serial).padStart(16, '0')}`,
      secret: () => createHash('sha256').update(`secret ${++serial}`).digest('base64url'),
    },
    random: () => 0.5,
    bulkheadLimits: options.bulkheadLimits,
    wrapPorts: (ports) => options.wrapPorts?.(ports) ?? ports,
    onLogEntry: ({ item }) => void published.push(schemas.log.schema.parse(item.body)),
    onError: (description, error) =>
      void errors.push(`${description}: ${error instanceof Error ? error.message : error}`),
  });
  for (const webhook of getDefaultWebhooks('demo')) await upsertWebhook(ports.store, webhook);
  const usersWithEmail: readonly string[] = options.usersWithEmail ?? [];
  await ports.store.write([createItem(schemas.owners, keys.owners(tenant), { tenant, users: ['owner'] })]);
  for (const [id, role] of Object.entries(testUsers)) {
    const contact = usersWithEmail.includes(id) ? { email: emailFor(id) } : {};
    const sha256 = createHash('sha256').update(tokenFor(id)).digest('hex');
    await ports.store.write([
      createItem(schemas.user, keys.user(tenant, id), { id, tenant, roles: [role], name: id, ...contact }),
      createItem(schemas.token, keys.token(sha256), { sha256, tenant, user: id, origin: 'user' }),
    ]);
  }

  const drain = async (): Promise<void> => {
    for (let turn = 0; turn < 5000; turn++) {
      const [job] = worker.due();
      if (job === undefined) return;
      if (options.emailHangs && job.name.startsWith('notify')) void job.run();
      else await job.run();
    }
    throw new Error(`the worker never became idle; recent errors: ${errors.slice(-3).join(' | ')}`);
  };
  const incidents = async (): Promise<IncidentView[]> =>
    (await ports.store.queryIndex({ list: indexes.incidents(tenant), limit: 200 })).items.map((item) =>
      toIncidentView(parseItem(schemas.incident, item).value),
    );
  const expectOne = <T>(found: readonly T[], description: string): T => {
    const [first] = found;
    if (first === undefined || found.length > 1) throw new Error(`expected one ${description}, found ${found.length}`);
    return first;
  };
  const server: TestServer = {
    ports,
    worker,
    database,
    telemetry,
    slackSockets,
    demo,
    sockets,
    errors,
    published,
    mailbox,
    now: () => now,
    advance(seconds) {
      now = addSeconds(now, seconds);
    },
    age(seconds) {
      now = addSeconds(now, seconds);
      database.run('DELETE FROM records WHERE type = ?', schemas.retentionClock.type);
    },
    drain,
    async until(description, probe) {
      for (let wake = 0; wake < 2000; wake++) {
        await drain();
        const value = await probe();
        if (value !== undefined) return value;
        const next = worker.nextWake();
        now = next === undefined || next <= now ? addSeconds(now, 1) : next;
      }
      throw new Error(`timed out waiting for ${description}; recent errors: ${errors.slice(-3).join(' | ')}`);
    },
    async untilApplied() {
      await server.until('a write to the cluster', async () => server.appliedCount() > 0 || undefined);
    },
    rowCounts: () =>
      Object.fromEntries(
        database
          .all<{ name: string }>("SELECT name FROM sqlite_schema WHERE type = 'table' AND name NOT LIKE 'sqlite_%'")
          .map(({ name }) => [name, database.first<{ n: number }>(`SELECT count(*) AS n FROM ${name}`)?.n ?? 0]),
      ),
    alertPayload: () => demo.buildAlert(scenario, now),
    incidents,
    incident: async () => expectOne(await incidents(), 'incident'),
    log: async (incident) =>
      (await loadItems(ports.store, schemas.log, incidentPartition(tenant, incident), prefixes.log)).map(
        ({ value }) => value,
      ),
    approvalRequest: async () => expectOne(await listPendingApprovals(ports.store, tenant), 'pending approval request'),
    appliedCount: () => demo.calls().filter((call) => call.outcome === 'applied').length,
  };
  return server;
}

/** A probe for `until` that returns the incident once it has ended. */
export const findEndedIncident = async (server: TestServer): Promise<IncidentView | undefined> => {
  const [incident] = await server.incidents();
  return incident && isSettled(incident.status) ? incident : undefined;
};

/** A probe for `until` that returns the first pending approval request. */
export const findPendingApproval = async (server: TestServer): Promise<PendingRequest | undefined> =>
  (await listPendingApprovals(server.ports.store, tenant))[0];

/** Makes every cluster unreachable whenever `isReadable` returns false. */
export const withReadableCluster =
  (isReadable: () => boolean) =>
  (ports: Ports): Ports => ({
    ...ports,
    clusters: {
      ...ports.clusters,
      open: (...args) => (isReadable() ? ports.clusters.open(...args) : Promise.reject(new Error('no route to host'))),
    },
  });
