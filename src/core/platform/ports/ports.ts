import type { Aws, SnsVerifier } from './aws.ts';
import type { Clusters, Inventory } from './cluster.ts';
import type {
  Encryptor,
  SecretHasher,
  Secrets,
  SecretWriter,
  Settings,
  Signer,
  Site,
  VerificationKey,
} from './configuration.ts';
import type { Connectors, CredentialValues } from './connectors.ts';
import type { Evidence, EvidenceSetup } from './evidence-sources.ts';
import type { GitHosts, Renderer } from './git.ts';
import type { Embedder, KnowledgeIndex, Reranker } from './knowledge.ts';
import type { Llm } from './llm.ts';
import type { Channels, EmailSender, WebSocketGateway } from './notifications.ts';
import type { Parser } from './parser.ts';
import type { Docker, Prober } from './probes.ts';
import type { AuditTrail, FileStore, ObjectStore, Store, UploadStore } from './storage.ts';
import type { Clock, IdGenerator, Timer } from './time.ts';
import type { Queue, Workflows } from './workflows.ts';

/** All I/O interfaces of the core. Ports return expected outcomes as values and throw only `MendgateError`. */
export interface Ports {
  clock: Clock;
  timer: Timer;
  ids: IdGenerator;
  store: Store;
  objects: ObjectStore;
  uploads: UploadStore;
  parser: Parser;
  alerts: Queue;
  knowledgeJobs: Queue;
  llmJobs: Queue;
  probeJobs: Queue;
  checkJobs: { send(body: string): Promise<void> };
  reportFiles: FileStore;
  reportReader: Pick<FileStore, 'get'>;
  workflows: Workflows;
  clusters: Clusters;
  inventory: Inventory;
  aws: Aws;
  evidence: Evidence;
  evidenceSetup: EvidenceSetup;
  connectors: Connectors;
  connectionTester: Pick<Connectors, 'test'>;
  credentialWriter: Omit<CredentialValues, 'read'>;
  prober: Prober;
  docker: Docker;
  llm: Llm;
  /** Tells a function that may not call a model whether an incident has one. */
  models: { isAvailableFor(incident: { cluster?: string | undefined; namespace?: string | undefined }): boolean };
  settings: Settings;
  knowledge: KnowledgeIndex;
  embedder: Embedder;
  reranker: Reranker;
  secrets: Secrets;
  encryptor: Encryptor;
  /** Signs authorizations. Only the steps and routes that decide receive it. */
  signer: Signer;
  /** The public half of the key of `signer`. */
  approvalKey: VerificationKey;
  /** Signs the heads of audit logs, with a key of its own. */
  auditSigner: Signer;
  site: Site;
  secretWriter: SecretWriter;
  secretHasher: SecretHasher;
  websockets: WebSocketGateway;
  audit: AuditTrail;
  email: EmailSender;
  channels: Channels;
  channelJobs: Queue;
  sns: SnsVerifier;
  git: GitHosts;
  renderer: Renderer;
}

/** Whose call to an external system it is. `step` is a step's ID, or `api`. */
export interface Caller {
  tenant: string;
  step: string;
}

/** A port for an external system, before its caller is known. */
export interface BulkheadPort {
  /** Returns the port with this caller's limits and circuit breakers. It throws `NotSentError` for an open circuit. */
  forCaller(caller: Caller): object;
}
