import { randomBytes } from 'node:crypto';
import { type AwsAccess, createAws } from '../../adapters/aws-resources/accounts.ts';
import { createChannels } from '../../adapters/channels/registry.ts';
import { createConnectors } from '../../adapters/connectors/connectors.ts';
import { createEvidence } from '../../adapters/evidence/evidence.ts';
import { createEvidenceSetup } from '../../adapters/evidence/setup.ts';
import { createMemoryUploadStore, type LocalUploadStore } from '../../adapters/filesystem/upload-store.ts';
import { gitHosts } from '../../adapters/git/hosts.ts';
import { disabledLlm } from '../../adapters/llm/disabled.ts';
import { inlineParser } from '../../adapters/parser/parser.ts';
import { createSnsTopics } from '../../adapters/queue/sns/topics.ts';
import { openPrograms } from '../../adapters/renderer/programs.ts';
import { createRenderer } from '../../adapters/renderer/renderer.ts';
import { createExternalSecrets } from '../../adapters/secrets/external/external-secrets.ts';
import { disabledMailer } from '../../adapters/shared/email.ts';
import { disabledEmbedder, disabledReranker } from '../../adapters/shared/embeddings.ts';
import { systemTimer } from '../../adapters/shared/system-clock.ts';
import { acknowledgeChanges, type Change, readChanges } from '../../adapters/store/sqlite/change-stream.ts';
import type { Database } from '../../adapters/store/sqlite/database.ts';
import { createSqliteExecutionStore } from '../../adapters/store/sqlite/executions.ts';
import { createSqliteFileStore } from '../../adapters/store/sqlite/file-store.ts';
import { createSqliteKnowledgeIndex } from '../../adapters/store/sqlite/knowledge-index.ts';
import { createSqliteObjectStore } from '../../adapters/store/sqlite/object-store.ts';
import type { PendingWrites } from '../../adapters/store/sqlite/pending-writes.ts';
import { createSqliteQueue } from '../../adapters/store/sqlite/queue.ts';
import { withLockRetries } from '../../adapters/store/sqlite/retry.ts';
import { createSqliteStore } from '../../adapters/store/sqlite/store.ts';
import { createEngine, type Execution } from '../../asl/index.ts';
import type { DefaultConfig } from '../../contracts/config/settings.ts';
import { createConnectionLookup, createEncryptedValues } from '../../core/platform/access/connections/lookup.ts';
import { createEvidenceLookup } from '../../core/platform/access/evidence-sources/stored.ts';
import type { SnsVerifier } from '../../core/platform/ports/aws.ts';
import type { Clusters } from '../../core/platform/ports/cluster.ts';
import type { Encryptor, Secrets, SecretWriter, Signer, Site } from '../../core/platform/ports/configuration.ts';
import type { EvidenceClient } from '../../core/platform/ports/evidence-sources.ts';
import type { EmailSender, WebSocketGateway } from '../../core/platform/ports/notifications.ts';
import type { Ports } from '../../core/platform/ports/ports.ts';
import type { Clock, IdGenerator } from '../../core/platform/ports/time.ts';
import { createQuotaLimiter } from '../../core/platform/quotas/limiter.ts';
import { createSettingsReader } from '../../core/platform/store/settings.ts';
import { checkConnection } from '../../core/steps/check-connection.ts';
import { hasModelFor } from '../../shared/llm/recording.ts';
import type { BulkheadLimits } from '../bulkheads/circuit.ts';
import { withBulkheads } from '../bulkheads/ports.ts';
import { instrumentPorts } from '../telemetry/ports.ts';
import { recordStoreFailure } from '../telemetry/store.ts';
import type { Telemetry } from '../telemetry/telemetry.ts';
import { createAccountLookup } from './aws.ts';
import { createIdGenerator } from './id-generator.ts';
import { createJobQueues } from './job-queues.ts';
import { createProbePorts, type HostAccess } from './probes/ports.ts';
import { SlackSockets } from './slack-sockets.ts';
import { createTaskHandlers, loadStateMachines } from './state-machines.ts';
import { createWorker, type Worker } from './worker.ts';

/** The dependencies that differ between a real server and a simulated one. */
export interface ServerDependencies {
  tenant: string;
  database: Database;
  /** Without it, no write succeeds on a full disk. */
  pendingWrites?: PendingWrites | undefined;
  clock: Clock;
  clusters: Clusters;
  connectedClusters?: Ports['inventory']['clusters'];
  /** Changes are not recorded on a schedule by default. */
  recordsChanges?: boolean;
  /** Access to AWS resources is disabled by default. */
  aws?: AwsAccess | undefined;
  /** Returns the sources in a cluster's configuration. There are none by default. */
  listClusterSources?: (cluster: string) => EvidenceClient[];
  /** Kept in memory by default. */
  uploads?: LocalUploadStore;
  /** Parses in this thread by default. */
  parser?: Ports['parser'];
  /** Containers and host commands are disabled by default. */
  hostAccess?: HostAccess | undefined;
  /** No LLM is used by default. */
  llm?: Ports['llm'];
  encryptor: Encryptor;
  signer: Signer;
  auditSigner: Signer;
  secrets: Secrets;
  secretWriter: SecretWriter;
  secretHasher: Ports['secretHasher'];
  /** Defaults to Amazon SNS. */
  topics?: SnsVerifier;
  /** Defaults to an index in memory. */
  knowledge?: Ports['knowledge'];
  /** Embeddings and reranking are disabled by default. */
  embedder?: Ports['embedder'];
  reranker?: Ports['reranker'];
  site: Site;
  websockets: WebSocketGateway;
  /** Email is disabled by default. */
  email?: EmailSender;
  config: DefaultConfig;
  /** Nothing is measured or logged by default. */
  telemetry?: Telemetry | undefined;
  ids?: IdGenerator;
  tokens?: () => string;
  random?: () => number;
  /** Decorates the ports. Simulation tests use this to inject crashes. */
  wrapPorts?: (ports: Ports) => Ports;
  bulkheadLimits?: Partial<BulkheadLimits> | undefined;
  /** Schedules the group commit of queued writes. Defaults to the next microtask. */
  scheduleFlush?: (flush: () => void) => void;
  /** While this returns true, alerts are enqueued but not processed. */
  isBurstActive?: () => boolean;
  onLogEntry: (change: Change) => void | Promise<void>;
  onError: (operation: string, error: unknown) => void;
}

/** The ports and background worker of a local server. */
export interface ServerComponents {
  ports: Ports;
  worker: Worker;
  slackSockets: SlackSockets;
}

/** Maximum executions deleted at once, to keep the transaction short. */
const pruneBatchSize = 500;

/** Connects the state machines, their steps and the SQLite adapters. Does not start any background work. */
export function composeServer(dependencies: ServerDependencies): ServerComponents {
  const { database, clock, tenant, telemetry } = dependencies;
  const store = createSqliteStore(database, {
    stream: ['OUTBOX#', 'LOG#', 'CONN#'],
    pending: dependencies.pendingWrites,
  });
  const queue = createSqliteQueue(
    database,
    clock,
    dependencies.scheduleFlush === undefined ? {} : { scheduleFlush: dependencies.scheduleFlush },
  );
  const jobs = createJobQueues(database, clock);
  const uploads = dependencies.uploads ?? createMemoryUploadStore();
  const executions = createSqliteExecutionStore<Execution>(database);
  const reportFiles = createSqliteFileStore(database);
  const objects = createSqliteObjectStore(database);
  const workflows: Ports['workflows'] = {
    async start(machine, name, input) {
      return engine.start(machine, name, input) === 'started' ? 'started' : 'exists';
    },
    async succeed(token, output) {
      return engine.succeed(token, output);
    },
    async status(machine, name) {
      const execution = engine.describe(`${machine}:${name}`);
      if (execution === undefined) return 'unknown';
      return execution.status === 'running' ? 'running' : 'ended';
    },
  };
  const credentialValues = createEncryptedValues(store, dependencies.encryptor);
  const externalSecrets = createExternalSecrets(async () => process.env);
  const lookup = createConnectionLookup(store, credentialValues, externalSecrets);
  const connectors = createConnectors(lookup);
  const awsAccess = dependencies.aws && {
    ...dependencies.aws,
    limiter: createQuotaLimiter({ clock, timer: systemTimer }),
  };
  const aws = createAws(awsAccess);
  const basePorts: Ports = {
    clock,
    timer: systemTimer,
    ids: dependencies.ids ?? createIdGenerator(clock),
    store: withLockRetries(store, (error, attempt) => telemetry && recordStoreFailure(telemetry, error, attempt)),
    objects,
    uploads,
    parser: dependencies.parser ?? inlineParser,
    reportFiles,
    reportReader: reportFiles,
    alerts: queue,
    ...jobs.ports,
    workflows,
    clusters: dependencies.clusters,
    inventory: {
      clusters: dependencies.connectedClusters ?? [],
      aws: { regions: aws.regions, findAccount: createAccountLookup(aws) },
      isMultiTenant: true,
    },
    aws,
    evidence: createEvidence({
      lookup: createEvidenceLookup(store, dependencies.connectedClusters ?? []),
      credentials: credentialValues,
      listClusterSources: dependencies.listClusterSources ?? (() => []),
      aws: awsAccess,
    }),
    evidenceSetup: createEvidenceSetup(credentialValues),
    ...createProbePorts(dependencies.hostAccess),
    llm: dependencies.llm ?? disabledLlm,
    models: { isAvailableFor: (incident) => hasModelFor(ports.llm, incident) },
    settings: createSettingsReader(store, dependencies.config),
    knowledge: dependencies.knowledge ?? createSqliteKnowledgeIndex(':memory:'),
    embedder: dependencies.embedder ?? disabledEmbedder,
    reranker: dependencies.reranker ?? disabledReranker,
    secrets: dependencies.secrets,
    connectors,
    connectionTester: {
      test: (scope, name) => checkConnection.run(ports, { ...scope, connection: name }),
    },
    credentialWriter: credentialValues,
    encryptor: dependencies.encryptor,
    signer: dependencies.signer,
    approvalKey: { getPublicKey: () => dependencies.signer.getPublicKey() },
    auditSigner: dependencies.auditSigner,
    site: dependencies.site,
    secretWriter: dependencies.secretWriter,
    secretHasher: dependencies.secretHasher,
    websockets: dependencies.websockets,
    // Local mode has no external audit sink. A copy on the same disk would add no tamper protection.
    audit: { append: async () => undefined },
    email: dependencies.email ?? disabledMailer,
    channels: createChannels(lookup),
    git: gitHosts,
    renderer: createRenderer(openPrograms()),
    sns: dependencies.topics ?? createSnsTopics({ clock }),
  };
  const wrappedPorts = dependencies.wrapPorts?.(basePorts) ?? basePorts;
  const ports: Ports = withBulkheads(
    telemetry ? instrumentPorts(wrappedPorts, telemetry) : wrappedPorts,
    dependencies.bulkheadLimits,
  );
  const engine = createEngine({
    machines: loadStateMachines(),
    executions,
    tasks: createTaskHandlers(ports, telemetry),
    clock,
    tokens: dependencies.tokens ?? (() => randomBytes(32).toString('base64url')),
    random: dependencies.random ?? Math.random,
  });
  const consumer = 'server';
  const worker = createWorker({
    tenant,
    ports,
    engine,
    executions,
    queue,
    jobQueues: Object.values(jobs.queues),
    recordsChanges: dependencies.recordsChanges,
    removeExpiredUploads: uploads.removeExpired,
    changes: {
      after: (limit) => readChanges(database, consumer, limit),
      acknowledge: (seq) => acknowledgeChanges(database, consumer, seq),
    },
    ...(dependencies.isBurstActive && { isBurstActive: dependencies.isBurstActive }),
    trimExecutions: (id, before) => executions.trim(id, before, pruneBatchSize),
    onLogEntry: dependencies.onLogEntry,
    onError: dependencies.onError,
  });
  return { ports, worker, slackSockets: new SlackSockets(ports, lookup, dependencies.onError) };
}
