import type { Alert } from '../contracts/alerts/alert.ts';
import type { AlertRule } from '../contracts/alerts/query.ts';
import type { SnsMessage } from '../contracts/alerts/sns.ts';
import type { DemoScenario } from '../contracts/api/demo.ts';
import type { SiteConfig } from '../contracts/api/system.ts';
import type { Role } from '../contracts/auth/user.ts';
import type { AwsActionId, AwsChange } from '../contracts/aws/changes.ts';
import type {
  AwsAlarm,
  AwsDescription,
  AwsEvent,
  AwsLogSource,
  AwsMetricQuery,
  Datapoints,
  TimeRange,
} from '../contracts/aws/evidence.ts';
import type { AwsRef, AwsState } from '../contracts/aws/resources.ts';
import type { Change } from '../contracts/changes/change.ts';
import type { Commit } from '../contracts/changes/commits.ts';
import type { Channel } from '../contracts/channels/channel.ts';
import type { ChannelMessage, SendResult, ThreadRefs } from '../contracts/channels/delivery.ts';
import type { SlackApp, SlackRecipient, SlackReply } from '../contracts/channels/slack.ts';
import type { Json, PatchOp } from '../contracts/common/json.ts';
import type { Resource } from '../contracts/common/resource.ts';
import type { Instant } from '../contracts/common/time.ts';
import type { LlmSettings } from '../contracts/config/llm.ts';
import type { SettingName, SettingValue } from '../contracts/config/settings.ts';
import type { ConnectionSpec, ConnectionTest } from '../contracts/connectors/connection.ts';
import type { Credential, Secret } from '../contracts/connectors/credential.ts';
import type {
  ConnectionInfo,
  ConnectorOptions,
  ConnectorRequest,
  ConnectorResult,
} from '../contracts/connectors/request.ts';
import type { ClusterIdentity, ClusterInfo, EksIdentity } from '../contracts/deployment/clusters.ts';
import type { EvidenceSourceType, StoredSource } from '../contracts/diagnosis/evidence-sources.ts';
import type { SignalItem, SignalType } from '../contracts/diagnosis/signals.ts';
import type { RenderCommand, RenderProgram } from '../contracts/gitops/rendering.ts';
import type { Repository } from '../contracts/gitops/repository.ts';
import type { GitOpsKind } from '../contracts/gitops/source.ts';
import type { AuditEntry } from '../contracts/incidents/audit-log.ts';
import type { Chunk } from '../contracts/knowledge/document.ts';
import type { IndexFilter } from '../contracts/knowledge/search.ts';
import type { Kind, KubeObject, ObjectRef } from '../contracts/kubernetes/core.ts';
import type { LlmFailure, LlmMessage, LlmTask, LlmTier, ToolUse } from '../contracts/llm/call.ts';
import type { Probe, ProbeOf } from '../contracts/probes/manifest.ts';
import type {
  CertificateObservation,
  ContainerMetrics,
  ContainerState,
  HttpObservation,
  PageObservation,
} from '../contracts/probes/observations.ts';
import type { SettingRef } from '../contracts/remediation/policy.ts';
import type { AccessScope } from '../contracts/tenancy/project.ts';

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
  settings: Settings;
  knowledge: KnowledgeIndex;
  embedder: Embedder;
  reranker: Reranker;
  secrets: Secrets;
  encryptor: Encryptor;
  site: Site;
  secretWriter: SecretWriter;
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

/** The source of the current time. */
export interface Clock {
  now(): Instant;
  /** The host's own time, if `now` can differ from it after a clock step. Another system may agree with either. */
  readHostTime?(): Instant;
}

/** Pauses a request that waits for a workflow. Workflows use Wait states instead. */
export interface Timer {
  sleep(seconds: number): Promise<void>;
}

/**
 * Generates random IDs (ULIDs) for routes. Workflow steps derive their IDs instead, so that retries produce the same
 * ones.
 */
export interface IdGenerator {
  next(): string;
  /** Returns 256 cryptographically random bits as 43 base64url characters. */
  secret(): string;
}

/** The partition key and sort key of an item. */
export interface Key {
  pk: string;
  sk: string;
}
/**
 * A stored item. `rev` increases with each write and is used for optimistic locking, and `v` is the schema version.
 * `list` and `order` are the keys of a sparse secondary index.
 */
export interface Item extends Key {
  type: string;
  v: number;
  rev: number;
  list?: string;
  order?: string;
  body: { [key: string]: Json };
}
/** Requires that the item does not exist (`absent`) or has exactly the given revision. */
export type WriteCondition = 'absent' | number;
/** One conditional put, delete or check in a transaction. */
export type Write =
  | { put: Item; when: WriteCondition }
  | { remove: Key; when: number }
  | { check: Key; when: WriteCondition };
/** The result of an atomic write. On failure, it lists the writes whose conditions failed and the current items. */
export type TransactionResult = { ok: true } | { ok: false; conflicts: { index: number; current: Item | undefined }[] };
/** One page of query results. `cursor` is omitted on the last page. */
export interface Page {
  items: Item[];
  cursor?: string;
}

/**
 * The transactional key-value store.
 *
 * @throws MendgateError `TooLarge` or `Unprocessable` for items over 300 KB, more than 100 writes, and duplicate or
 * empty keys; `Contended` if the call should be retried; `Unavailable` if the store is unreachable.
 */
export interface Store {
  /** The credential that audit entries committed through this store are attributed to. */
  readonly via?: string;
  get(key: Key): Promise<Item | undefined>;
  /** Reads one partition in sort key order with strong consistency. `after` is exclusive. */
  query(query: { pk: string; prefix?: string; after?: string; newestFirst?: boolean; limit?: number }): Promise<Page>;
  /** Reads the secondary index. It is eventually consistent, so decisions must not depend on it. */
  queryIndex(query: {
    list: string;
    /** Inclusive bounds on `order`. `from` must not exceed `to`. */
    range?: { from: string; to: string };
    newestFirst?: boolean;
    limit?: number;
    cursor?: string;
  }): Promise<Page>;
  write(writes: readonly Write[]): Promise<TransactionResult>;
}

/** Content-addressed storage, keyed by the hex SHA-256 of the bytes. */
export interface ObjectStore {
  put(bytes: Uint8Array): Promise<string>;
  get(sha256: string): Promise<Uint8Array | undefined>;
  /** Absent on AWS, where no function may delete evidence. */
  remove?(sha256: string): void;
}

/** A pure function of untrusted input. Its input and results are copied between processes, so they are plain data. */
export interface ParserTask<Input, Output> {
  name: string;
  /** Selects the limits. Requests never wait for files. */
  kind: 'request' | 'file';
  /** Whether the input is small enough to be parsed in the calling thread. */
  isCheap?(input: Input): boolean;
  run(input: Input, bytes: AsyncIterable<Uint8Array>): AsyncIterable<Output>;
}

/** Parses untrusted input outside the serving thread, under limits on time and memory. */
export interface Parser {
  /**
   * @param options.bytes - The file, which is read as fast as the task consumes it.
   * @throws MendgateError `TooLarge` if a limit is exceeded, `Unavailable` if a retry may succeed, and any error of the
   * task or of `bytes`.
   */
  run<Input, Output>(
    task: ParserTask<Input, Output>,
    input: Input,
    options: { tenant: string; bytes?: AsyncIterable<Uint8Array> },
  ): AsyncIterable<Output>;
}

/** Temporary storage for files that are being ingested. Entries expire after three days. */
export type UploadStore = FileStore;

/** Storage for files that can be deleted. Keys are safe file names. */
export interface FileStore {
  put(key: string, bytes: Uint8Array): Promise<void>;
  get(key: string): Promise<Uint8Array | undefined>;
  /** Deletes an entry permanently. Unknown keys are ignored. */
  remove(key: string): Promise<void>;
}

/** A queue with at-least-once, unordered delivery. A message is durable once `send` resolves. */
export interface Queue {
  send(body: string, options?: { delaySeconds: number }): Promise<void>;
}

/** Starts, resumes and inspects state machine executions. */
export interface Workflows {
  /** Idempotent by name: does nothing if an execution with this name is running or has ended. */
  start(machine: 'investigation' | 'remediation', name: string, input: Json): Promise<'started' | 'exists'>;
  succeed(token: string, output: Json): Promise<'accepted' | 'gone'>;
  status(machine: 'investigation' | 'remediation', name: string): Promise<'running' | 'ended' | 'unknown'>;
}

export type { ClusterIdentity };

/** A connected cluster. */
export type InventoryCluster = ClusterInfo & { eks?: EksIdentity };

/** What the deployment is configured with. It has no credentials. */
export interface Inventory {
  readonly clusters: readonly InventoryCluster[];
  /** The cluster for alerts about a workload, if neither they nor their webhook name one. */
  readonly defaultCluster?: string | undefined;
  /** Where AWS resources can be read. In local mode, only the credentials tell the account. */
  readonly aws?: { account?: string | undefined; regions: readonly string[] };
  /** Whether every CloudWatch alarm of the account arrives, and not only those that a user selected. */
  readonly forwardsAllAlarms?: boolean;
  /** False if IAM policies limit the deployment to its primary tenant. */
  readonly isMultiTenant: boolean;
}
/**
 * Identifies the work and the approver in the cluster's audit log, if the authentication method supports it. `session`
 * is the proposal ID, or the incident ID before a proposal exists.
 */
export interface Attribution {
  session: string;
  approver?: string;
}
/** Provides clients for the configured clusters. */
export interface Clusters {
  /**
   * Returns a client that uses the given identity.
   *
   * @throws MendgateError `NotFound` for an unknown cluster, `Forbidden` if the identity is not granted, `Unavailable`
   * for transient failures and `InvalidInput` for unusable configuration.
   */
  open(id: string, identity: ClusterIdentity, attribution?: Attribution): Promise<Cluster>;
}
/** Replaces the secrets in cluster data with pseudonyms. */
export interface EvidenceRedactor {
  /** Redacts an object or signal, and remembers its secrets. */
  json<T>(value: T): T;
  /** Redacts a log or message, including remembered secrets. */
  text(text: string): string;
  /** Redacts remembered secrets in a result of `json`. Call it once all objects have been seen. */
  repeats<T>(value: T): T;
}
/** Options for `Cluster.list`. */
export interface ListOptions {
  /** Allows the adapter to drop `metadata.managedFields`. */
  omitManagedFields?: boolean;
}

/** Recorded changes, and a sentence that says why some may be missing. */
export interface RecordedHistory {
  items: Change[];
  incomplete: string | undefined;
}

/** A kind and its API path. An empty `group` is the core group. */
export interface ResourceType {
  kind: string;
  group: string;
  version: string;
  plural: string;
  namespaced: boolean;
}

/** A part of a log, in whole seconds before now. It goes by when a line was written, not by what the line says. */
export interface LogPeriod {
  sinceSeconds: number;
  untilSeconds?: number;
}

/**
 * A Kubernetes API client for one identity.
 *
 * @throws MendgateError `Forbidden`, `Unavailable`, `NotFound` (patch target), `PreconditionFailed` (a patch `test`
 * failed) or `Unprocessable` (rejected by validation, admission or quota).
 */
export interface Cluster {
  readonly demo: boolean;
  /** Telemetry for the cluster, if a source is configured. */
  readonly signals?: SignalSource;
  /** The evidence sources that apply to the cluster. `signals` merges their signals. */
  readonly evidenceSources?: readonly EvidenceClient[];
  /** Set if reading logs needs no API requests. Logs are then collected for healthy pods too. */
  readonly hasLocalLogs?: true;
  /** Lists that a snapshot has for other namespaces but not for these. An empty result for them means unknown. */
  readonly missingLists?: readonly { kind: Kind; namespace: string; reason: string }[];
  /** Adjusts a time for the cluster's observed clock skew, for computing the age of objects. */
  toClusterTime?(at: Instant): Instant;
  /** Returns the key for pseudonyms. Without one, they are comparable only within one collection. */
  getRedactionKey?(): Promise<string>;
  list(kind: Kind, namespace?: string, options?: ListOptions): Promise<KubeObject[]>;
  get(ref: ObjectRef): Promise<KubeObject | undefined>;
  /** Lists summaries of the readable custom resources in a namespace, or in all, and of cluster-scoped ones. */
  listCustomResources?(
    namespace?: string,
    onUnreadable?: (source: string, error: Error) => void,
  ): Promise<KubeObject[]>;
  /** Lists the objects of any type, or the one with `name`. A snapshot has only the types that `Kind` lacks. */
  listObjects?(
    type: ResourceType,
    query: { namespace?: string; name?: string; metadataOnly?: boolean },
  ): Promise<KubeObject[]>;
  /** Lists the types that `listObjects` can list, in their preferred versions. Subresources are left out. */
  listResourceTypes?(): Promise<ResourceType[]>;
  /** Looks up custom resources by `PLURAL.GROUP`, in their preferred versions. Those not installed are left out. */
  findResourceTypes?(names: readonly string[]): Promise<ResourceType[]>;
  /** Returns the recent recorded changes of a namespace and the cluster-scoped kinds. */
  readHistory?(namespace: string | undefined): Promise<RecordedHistory>;
  /** Finds the Argo CD or Flux objects with a name, in all namespaces. Only a live cluster has them. */
  findGitOpsObjects?(kind: GitOpsKind, name: string): Promise<KubeObject[]>;
  /** Returns undefined if the log does not exist, for example because the container never started. */
  logs(query: {
    namespace: string;
    pod: string;
    container: string;
    previous: boolean;
    lines: number;
    period?: LogPeriod | undefined;
    /** Starts each line with the kubelet's timestamp, where that is known. */
    timestamps?: true;
  }): Promise<string | undefined>;
  patch(
    ref: ObjectRef,
    ops: readonly PatchOp[],
    options: WriteOptions,
  ): Promise<{ object: KubeObject; warnings: string[] }>;
  create(object: KubeObject, options: WriteOptions): Promise<{ object: KubeObject; warnings: string[] }>;
  /** Starts deleting an object and its dependents. Returns `absent` if no object has this name and uid. */
  delete(ref: ObjectRef, uid: string, options: WriteOptions): Promise<'deleted' | 'absent'>;
  /** Evicts a pod if it still exists. `blocked` is the reason to try again later, such as a PodDisruptionBudget. */
  evict(pod: { namespace: string; name: string; uid: string }, options: WriteOptions): Promise<{ blocked?: string }>;
}
/** A source of metrics, traces, probe results and change history. */
export interface SignalSource {
  /**
   * Reads one signal type and skips unreadable items.
   *
   * @returns Undefined if the source does not provide this signal.
   * @throws MendgateError `Forbidden`, `Unavailable` or `Throttled` (budget exceeded), only if nothing could be read.
   */
  read<S extends SignalType>(signal: S, query: SignalQuery): Promise<readonly SignalItem<S>[] | undefined>;
}
/** The scope and budget of a signal read. */
export interface SignalQuery {
  /** Defaults to all namespaces. */
  namespace?: string;
  /** The end of the time range. */
  at: Instant;
  budget: SignalBudget;
  /** Allows the result of a read from this time on, as long as the source's period has not ended since. */
  reuseSince?: Instant | undefined;
  /** Allows the source to leave out the metrics of nodes. */
  omitNodes?: boolean;
  /** Called if the result lacks some items, with the error or a sentence for users. */
  onIncomplete?(reason: Error | string): void;
}
/** Limits for one call of an evidence source, independent of cluster size. `bytes` is the sum of its responses. */
export interface SignalBudget {
  calls: number;
  bytes: number;
  seconds: number;
}

/** Provides the evidence sources that apply to an incident. */
export interface Evidence {
  /** Lists the cluster's configured sources, then the stored ones by name. It contacts none and reads no credential. */
  open(scope: EvidenceScope): Promise<EvidenceClient[]>;
}
/** Provides the `Evidence` port with a tenant's stored sources. */
export interface EvidenceLookup {
  listSources(scope: EvidenceScope): Promise<StoredSource[]>;
  /** @throws MendgateError `Forbidden` unless the tenant may use the deployment's AWS identity. */
  assertAwsAccess(tenant: string): Promise<void>;
}
/** Validates stored evidence sources and writes their credentials. It cannot read one. */
export interface EvidenceSetup {
  listTypes(): EvidenceSourceType[];
  /** @throws MendgateError `InvalidInput`, also for an option that only the operator may set. */
  parse(config: StoredSource['config']): { config: StoredSource['config']; type: EvidenceSourceType; usesAws: boolean };
  /** Whether two versions of a source send their credential to the same place, and therefore share it. */
  hasSameAddress(a: StoredSource, b: StoredSource): boolean;
  putCredential(tenant: string, source: StoredSource, value: string): Promise<void>;
  removeCredential(tenant: string, source: StoredSource): Promise<void>;
}
/** What is being investigated, and for whom. */
export interface EvidenceScope {
  tenant: string;
  project?: string | undefined;
  cluster?: string | undefined;
  /** Where the incident's AWS resource is. It is the default Region of sources that read AWS. */
  aws?: Pick<Resource, 'account' | 'region'> | undefined;
  /** Names the reader in audit logs. */
  session?: string | undefined;
}
/**
 * What an evidence source can be asked. Results are untrusted and not yet redacted.
 *
 * @throws MendgateError with a remedy as its hint, but never `NotFound`.
 */
export interface EvidenceReader extends SignalSource {
  queryMetrics(query: MetricsQuery): Promise<MetricsResult>;
  /** Returns the rule behind an alert, for `queryMetrics`. Undefined if this source cannot run it. */
  findAlertRule(query: { alert: Alert; budget: SignalBudget }): Promise<AlertRule | undefined>;
  searchLogs(query: LogSearch): Promise<LogSearchResult>;
  /** Lists those of `toolNames` that the source has. */
  listTools(query: { budget: SignalBudget }): Promise<ToolSpec[]>;
  callTool(call: ToolCall): Promise<ToolResult>;
}
/** One configured source, with the methods that it supports. Each ends within `budget.seconds`. */
export interface EvidenceClient extends Partial<EvidenceReader> {
  /** Unique among the sources of one scope. */
  name: string;
  type: string;
  /** The query language of each method, as a model is told it. */
  languages?: Partial<Record<'queryMetrics' | 'searchLogs', string>> | undefined;
  /** Set if the vendor charges for what `searchLogs` scans. */
  usdPerScannedGigabyte?: number | undefined;
  /** How often `read` has new values, if the source aggregates them by period. */
  periodSeconds?: number | undefined;
  /** The tools that may be called, whether or not the source has them. */
  toolNames?: readonly string[] | undefined;
  /** Tries each method that needs no input, and returns what it read, such as `metrics: 12`. */
  test?(sample: { namespace: string; at: Instant; budget: SignalBudget }): Promise<string[]>;
}
/** What any result of a source may state besides its data. */
export interface EvidenceResult {
  /** A sentence that says what was left out. */
  truncated?: string | undefined;
  /** The same query in the vendor's UI. */
  link?: string | undefined;
  /** The bytes that the vendor scanned, if it charges for them. */
  scannedBytes?: number | undefined;
}
/** A query in the source's own language. */
export interface MetricsQuery {
  query: string;
  range: TimeRange;
  /** The wanted time between samples. A source may choose another. */
  stepSeconds?: number | undefined;
  /** Lets a source leave out the series of other namespaces. It is no access control. */
  namespace?: string | undefined;
  budget: SignalBudget;
}
/** The series of a query. `values` are `[epoch seconds, number]` pairs, oldest first. */
export interface MetricsResult extends EvidenceResult {
  series: { labels: Record<string, string>; values: [number, number][]; unit?: string | undefined }[];
}
/** A search of stored logs. A line must match every field that is given. */
export interface LogSearch {
  namespace?: string | undefined;
  workload?: string | undefined;
  pod?: string | undefined;
  container?: string | undefined;
  /** Literal text. */
  contains?: string | undefined;
  /** A filter in the source's own language. */
  query?: string | undefined;
  range: TimeRange;
  limit: number;
  /** For a source that charges for them. If the search fails, the error's `extra.scannedBytes` may say what it used. */
  maxScannedBytes?: number | undefined;
  budget: SignalBudget;
}
/** The newest `limit` lines that match, oldest first. */
export interface LogSearchResult extends EvidenceResult {
  lines: {
    at: Instant;
    text: string;
    namespace?: string | undefined;
    pod?: string | undefined;
    container?: string | undefined;
  }[];
}
/** A call of one of a source's tools. */
export interface ToolCall {
  name: string;
  arguments: Record<string, Json>;
  budget: SignalBudget;
}
/** A tool's output. `isError` means that the tool ran and reported a failure. */
export interface ToolResult extends EvidenceResult {
  text: string;
  isError?: boolean | undefined;
}

/** Options for writes to a cluster. */
export interface WriteOptions {
  dryRun: boolean;
  /** The field manager, which identifies Mendgate and the proposal in `managedFields`. */
  manager: string;
}

/** Provides access to the AWS resources that alerts are about. */
export interface Aws {
  /** The actions that the operator has enabled. */
  readonly actions: readonly AwsActionId[];
  /** The Regions that may be read. */
  readonly regions: readonly string[];
  /**
   * Opens the account and Region of a resource. There is no default for either. `isOwnAccount` selects the account of
   * the credentials, for a resource that its hostname or instance ID identifies among all accounts.
   *
   * @throws MendgateError `Forbidden` unless both are stated and Mendgate is configured for exactly those.
   */
  open(
    location: Pick<Resource, 'account' | 'region'> & { isOwnAccount?: true },
    identity: 'reader' | 'executor',
    attribution?: Attribution,
  ): Promise<AwsAccount>;
}
/** Reads one Region of an account. Each call makes a bounded number of requests. Events and logs are not redacted. */
export interface AwsReader {
  /** Returns undefined if the resource does not exist. */
  describe(ref: AwsRef): Promise<AwsDescription | undefined>;
  readAlarm(name: string, range: TimeRange): Promise<AwsAlarm | undefined>;
  /** Finds the ECS services behind target groups. */
  findServices(targetGroupArns: readonly string[]): Promise<AwsRef[]>;
  /** Returns the datapoints of each query, in order. */
  readMetrics(queries: readonly AwsMetricQuery[], range: TimeRange): Promise<Datapoints[]>;
  listChanges(ref: AwsRef, arn: string, range: TimeRange): Promise<AwsEvent[]>;
  /** Returns log events that contain any of the terms. */
  searchLogs(source: AwsLogSource, terms: readonly string[], range: TimeRange): Promise<AwsEvent[]>;
}
/** One Region of an account. */
export interface AwsAccount extends AwsReader {
  readonly id: string;
  /**
   * Sends one write and never retries it. `state` is the resource as it was just read.
   *
   * @throws MendgateError `Unavailable` if the result is unknown, and `Forbidden` for the reader or a disabled action.
   */
  apply(ref: AwsRef, state: AwsState, change: AwsChange): Promise<void>;
}

/** Sends requests over a tenant's named connections. Credentials never leave this port. */
export interface Connectors {
  /**
   * Returns undefined if the connection does not exist. It reads no credential and contacts no target.
   *
   * @throws MendgateError `Forbidden` if it belongs to a project outside the scope.
   */
  describe(scope: AccessScope, connection: string): Promise<ConnectionInfo | undefined>;
  /**
   * Sends one request and never retries it.
   *
   * @throws MendgateError `Unavailable` only if the request was sent and its result is unknown.
   */
  run(
    scope: AccessScope,
    connection: string,
    request: ConnectorRequest,
    options: ConnectorOptions,
  ): Promise<ConnectorResult>;
  /** Connects, signs in and sends a request that changes nothing. */
  test(scope: AccessScope, connection: string): Promise<ConnectionTest>;
}
/** Provides connectors with a tenant's connections and secrets. */
export interface ConnectionLookup {
  /** @throws MendgateError `Forbidden` if it belongs to a project outside the scope. */
  findConnection(scope: AccessScope, name: string): Promise<ConnectionSpec | undefined>;
  readSecret(tenant: string, credential: string): Promise<Secret>;
}
/** The credential values that Mendgate stores itself, apart from its own secrets. */
export interface CredentialValues {
  read(tenant: string, name: string): Promise<string | undefined>;
  put(tenant: string, name: string, value: string): Promise<void>;
  /** Unknown names are ignored. */
  remove(tenant: string, name: string): Promise<void>;
}
/** A secret in an external store. */
export interface ExternalSecret {
  value: string;
  tags: Record<string, string>;
}
/** Reads external secret stores with Mendgate's own identity. */
export interface ExternalSecrets {
  /** Returns undefined if the secret is missing or access is denied. */
  read(store: Exclude<Credential['store'], 'mendgate'>, path: string): Promise<ExternalSecret | undefined>;
}

/** Provides clients for Git hosts. The token is sent only to the API of the repository's host. */
export interface GitHosts {
  open(repository: Pick<Repository, 'provider' | 'url'>, token: string): Promise<GitRepository>;
}
/** A pull request or merge request. */
export interface PullRequest {
  number: number;
  url: string;
  state: 'open' | 'merged' | 'closed';
}
/**
 * One hosted repository. Lookups return undefined or an empty list for what does not exist.
 *
 * @throws MendgateError `Unavailable` or `Throttled` if the result is unknown. Other codes are rejections.
 */
export interface GitRepository {
  describe(): Promise<{ defaultBranch: string; isPublic: boolean; isReadOnly: boolean }>;
  getHead(branch: string): Promise<string | undefined>;
  listDirectory(commit: string, path: string): Promise<{ name: string; isDirectory: boolean }[]>;
  readFile(commit: string, path: string): Promise<string | undefined>;
  /**
   * Downloads all files of a commit, branch or tag.
   *
   * @throws MendgateError `TooLarge` or `Unprocessable` above 48 MiB, or 160 MiB unpacked.
   */
  readArchive(revision: string): Promise<FileTree>;
  /** Lists the newest `limit` commits that `to` has and `from` lacks, newest first. `url` compares the two on the host. */
  listCommits(from: string, to: string, limit: number): Promise<{ commits: Commit[]; url: string }>;
  /** Lists the newest `limit` commits up to `commit` that change a file or directory, with their first parents. */
  listHistory(commit: string, path: string, limit: number): Promise<{ commit: string; parent: string | undefined }[]>;
  /** Lists the existing files that a commit modifies. The list of a very large commit is incomplete. */
  listModifiedFiles(commit: string): Promise<string[]>;
  /** Creates or resets a branch, with one commit on top of `parent` that replaces existing files. */
  pushBranch(commit: {
    branch: string;
    parent: string;
    message: string;
    files: { path: string; content: string }[];
  }): Promise<void>;
  deleteBranch(branch: string): Promise<void>;
  /** Returns the latest pull request from a branch of this repository, not of a fork. */
  findPullRequest(branch: string): Promise<PullRequest | undefined>;
  openPullRequest(request: { branch: string; base: string; title: string; body: string }): Promise<PullRequest>;
  closePullRequest(number: number): Promise<PullRequest>;
}

/** The files of a repository or a chart, by their path from its root. */
export interface FileTree {
  files: ReadonlyMap<string, Uint8Array>;
  /** The targets of symbolic links, which are never followed. */
  links: ReadonlyMap<string, string>;
}
/** One version of a chart in a Helm repository or, with `oci://`, in a registry. */
export interface ChartRef {
  repository: string;
  name: string;
  version: string;
}
/** A command and the only files that it gets. */
export interface RenderJob {
  command: RenderCommand;
  files: ReadonlyMap<string, Uint8Array>;
}
/** Runs Helm and Kustomize on untrusted sources. */
export interface Renderer {
  listPrograms(): Promise<RenderProgram[]>;
  /** Starts the work for one plan. `repository` is the URL of the connected repository that the sources are in. */
  open(limits: { seconds: number; repository: string }): RenderSession;
}
/**
 * Renderings and downloads that share limits on time and size. Downloads carry no credentials.
 *
 * @throws MendgateError with the reason if a program is missing or fails, or a limit is exceeded.
 */
export interface RenderSession {
  /** Returns the YAML that the program prints. */
  render(job: RenderJob): Promise<string>;
  download(url: string): Promise<Uint8Array>;
  downloadChart(chart: ChartRef): Promise<Uint8Array>;
  /** Unpacks a gzipped tar archive without its top directory. */
  unpack(archive: Uint8Array): Promise<FileTree>;
}

/** Read access to tenant settings. */
export interface Settings {
  /** Returns the tenant's latest version of a setting, or the default. The two are never merged. */
  read<N extends SettingName>(tenant: string, name: N): Promise<{ value: SettingValue<N>; stamp: SettingRef }>;
}

/** Read access to secrets. */
export interface Secrets {
  /** Returns the valid values, newest first: two after a rotation, and none if the secret does not exist. */
  read(name: string): Promise<string[]>;
}

/** Write access to secrets. Only administrative handlers receive this port. */
export interface SecretWriter {
  /** Stores a new value. The previous value stays readable, and older ones are discarded. */
  put(name: string, value: string): Promise<void>;
}

/** Provides the server's public URL and sign-in method. */
export interface Site {
  /** Absent unless a local server has an OIDC provider. */
  sso?: SingleSignOn;
  /** Returns at once, so that response times do not reveal who is a user. Absent unless a local server sends email. */
  sendSignInEmail?(message: EmailMessage): void;
  getConfig(): SiteConfig;
  /** Returns why nothing can be stored at the moment, if so. Absent unless the server has a disk. */
  getDiskProblem?(): string | undefined;
  /** Starts an outage and returns its namespace. Absent unless the server has a demo cluster. */
  startDemo?(scenario: DemoScenario): Promise<string>;
}

/** An account that the OIDC provider has authenticated. */
export interface SsoProfile {
  subject: string;
  name: string | undefined;
  username: string | undefined;
  email: string | undefined;
  isEmailVerified: boolean;
  groups: string[];
}
/**
 * The OIDC provider of a local server. `secret` is a random value that only the signing-in browser holds.
 *
 * @throws MendgateError `Unavailable` if the provider is unreachable, or `Unauthorized` for an invalid response.
 */
export interface SingleSignOn {
  readonly issuer: string;
  /** The tenant that `groupRoles` applies to. */
  readonly tenant: string;
  readonly groupRoles: readonly { group: string; role: Role }[];
  buildAuthorizationUrl(secret: string, redirectUri: string): Promise<string>;
  exchangeCode(secret: string, callbackUrl: string): Promise<SsoProfile>;
}

/** An email with plain text and HTML parts. */
export interface EmailMessage {
  to: string;
  subject: string;
  text: string;
  html: string;
  /** Stable across retries. */
  id: string;
}
/**
 * Sends email. The result is `sent` if the mail server accepted it, `refused` for a permanent rejection, and `off` if
 * email is not configured.
 *
 * @throws MendgateError `Throttled` or `Unavailable` if a later attempt may succeed.
 */
export interface EmailSender {
  send(message: EmailMessage): Promise<'sent' | 'refused' | 'off'>;
}

/** Talks to Slack, Teams, PagerDuty and outgoing webhooks. Credentials never leave this port. */
export interface Channels {
  /** Makes one attempt. `refs` are the merged results of earlier messages about the same incident. */
  send(channel: Channel, refs: ThreadRefs, message: ChannelMessage): Promise<SendResult>;
  /** Checks a signature, but not its age. It is false for an unknown app. */
  verifySlackRequest(
    app: SlackApp,
    request: { timestamp: string; signature: string; body: Uint8Array },
  ): Promise<boolean>;
  replyInSlack(app: SlackApp, recipient: SlackRecipient, reply: SlackReply): Promise<void>;
}

/** The subscriber side of Amazon SNS. */
export interface SnsVerifier {
  /**
   * Verifies the signature of a message.
   *
   * @returns `valid`, or the check that failed.
   * @throws MendgateError `Unavailable` if the certificate cannot be fetched, or `Throttled` after too many downloads.
   */
  verify(message: SnsMessage): Promise<'valid' | 'address' | 'certificate' | 'signature'>;
  /**
   * Confirms a verified SubscriptionConfirmation.
   *
   * @throws MendgateError `Unprocessable` if SNS rejects the token.
   */
  confirm(message: SnsMessage): Promise<void>;
}

/** Authenticated encryption at rest. Decryption requires the same `context` as encryption. */
export interface Encryptor {
  encrypt(plaintext: string, context: string): Promise<string>;
  decrypt(ciphertext: string, context: string): Promise<string>;
}

/** Sends to and closes WebSocket connections by ID. */
export interface WebSocketGateway {
  /** Returns `gone` if the connection is closed or not yet open. Throws on transient failures. */
  push(connection: string, message: string): Promise<'sent' | 'gone'>;
  /** Closes a connection. Does nothing if it is already closed. */
  close(connection: string): Promise<void>;
}

/** An append-only copy of the audit log. */
export interface AuditTrail {
  /**
   * Appends an entry idempotently.
   *
   * @throws MendgateError `Conflict` if a different entry has the same sequence number, which indicates tampering.
   */
  append(entry: AuditEntry): Promise<void>;
}

/** A tool as a model sees it. `schema` is a JSON Schema with an object at its root. */
export interface ToolSpec {
  name: string;
  description: string;
  schema: Record<string, unknown>;
}
/** A message with tool calls or their results. Its text may then be empty. */
export interface ChatMessage extends LlmMessage {
  calls?: readonly ToolUse[];
  /** `Completion.original` of the same model. It is sent instead of the text and calls. */
  original?: string | undefined;
  /** One for each call of the previous message. */
  results?: readonly { id: string; text: string }[];
}
/** A request for a JSON reply or for tool calls. */
export interface CompletionRequest {
  model: string;
  system: string;
  messages: readonly ChatMessage[];
  /** A PNG that belongs to the first message. */
  image?: Uint8Array | undefined;
  /** The JSON Schema of the reply, with an object at its root. A provider may enforce only part of it. */
  schema?: Record<string, unknown> | undefined;
  /** Given instead of `schema`. */
  tools?: readonly ToolSpec[] | undefined;
  /** Whether a later request will start with this one, so that the provider should cache it. */
  cache?: boolean | undefined;
  temperature?: number | undefined;
  effort?: LlmSettings['tasks'][LlmTask]['effort'];
  maxTokens: number;
  /** The time limit for one attempt. */
  timeoutSeconds: number;
  /** The time limit for all attempts and the delays between them. */
  deadlineSeconds: number;
  retry: LlmSettings['retry'];
  /** Called before each retry. Returning false ends the call with this failure. */
  beforeRetry(failed: FailedCompletion): Promise<boolean>;
}
/** A model's reply, not yet validated. */
export interface Completion {
  ok: true;
  text: string;
  calls?: ToolUse[];
  /** A reply with calls in the provider's format, as JSON, if it has reasoning that must be sent back unchanged. */
  original?: string | undefined;
  /** Whether the reply was cut off at `maxTokens`. */
  truncated: boolean;
  /** Undefined if the provider does not report it. */
  usage?: TokenUsage | undefined;
}
/** The tokens of one request. `inputTokens` includes those that were read from the prompt cache or written to it. */
export interface TokenUsage {
  inputTokens: number;
  outputTokens: number;
  cacheReadTokens?: number | undefined;
  cacheWriteTokens?: number | undefined;
}
/** A request that produced no reply. */
export interface FailedCompletion {
  ok: false;
  failure: LlmFailure;
  /** Whether the provider may have processed the request anyway, as after a timeout. */
  mayBeBilled: boolean;
  /** Set for a timeout or connection failure. */
  isUnanswered?: true;
  /** Set if the server or model does not accept `tools`. */
  rejectsTools?: true;
  /** Set if the request does not fit the model's context. */
  isTooLong?: true;
}
/** An LLM provider. Use it only through `callLlm` and `runAgent`, which apply redaction and the budget. */
export interface Llm {
  /** The model of each tier. Undefined if no LLM is configured. */
  readonly models: Readonly<Record<LlmTier, string>> | undefined;
  /** The API that serves the models, such as `bedrock`. */
  readonly provider?: string;
  /** Whether the models run on the user's own server, where one without a price is assumed to be free. */
  readonly isSelfHosted?: boolean;
  /** Sends a request and retries transient errors. */
  complete(request: CompletionRequest): Promise<Completion | FailedCompletion>;
}

/** A vector and the model that produced it. Vectors of different models are never compared. */
export interface Embedding {
  model: string;
  vector: Float32Array;
}
/** A chunk in the search index. It has no embedding until the ingestion job has computed one. */
export interface IndexedChunk {
  chunk: Chunk;
  embedding?: Embedding;
}
/** The candidates of each retriever, best first. Scores are BM25 for `keyword` and cosine similarity for `vector`. */
export type SearchCandidates = Record<'keyword' | 'vector', (IndexedChunk & { score: number })[]>;
/** How many chunks a tenant has, and how many of them contain each term. */
export interface TermCounts {
  total: number;
  counts: ReadonlyMap<string, number>;
}

/**
 * The keyword and vector index of the knowledge base. A write may take several seconds to become visible.
 *
 * @throws MendgateError `Unavailable` if the index is unreachable or still starting, and `Unprocessable` for a vector of
 * the wrong size.
 */
export interface KnowledgeIndex {
  /** Adds or updates chunks by ID. A chunk that is given without an embedding keeps the one that it has. */
  upsert(tenant: string, chunks: readonly IndexedChunk[]): Promise<void>;
  /** Removes chunks. Unknown IDs are ignored. */
  remove(tenant: string, chunkIds: readonly string[]): Promise<void>;
  /** Lists chunks by document and position. `notEmbeddedWith` selects those without a vector of that model. */
  list(
    tenant: string,
    query: { document?: string; notEmbeddedWith?: string; limit: number; cursor?: string },
  ): Promise<{ items: IndexedChunk[]; cursor?: string }>;
  /** Runs the retrievers whose input is given. `limit` applies to each. */
  search(
    tenant: string,
    query: { text?: string; embedding?: Embedding; filter?: IndexFilter; limit: number; timeoutSeconds: number },
  ): Promise<SearchCandidates>;
  /** Counts the chunks that contain each term of `getQueryTerms`, in any inflection. */
  countTerms(tenant: string, query: { terms: readonly string[]; timeoutSeconds: number }): Promise<TermCounts>;
}

/**
 * Computes text embeddings.
 *
 * @throws MendgateError `Unavailable` or `Throttled` if the call may succeed later.
 */
export interface Embedder {
  /** Identifies the model. Undefined if embeddings are disabled; search then uses keywords only. */
  readonly model: string | undefined;
  /** Returns one unit-length vector per text, for at most 50 texts. Text beyond the model's limit is ignored. */
  embed(
    texts: readonly string[],
    options: { purpose: 'query' | 'passage'; timeoutSeconds: number },
  ): Promise<Float32Array[]>;
  /** Absent, or returns undefined, if similarities are used as they are. */
  measureScale?(options: { timeoutSeconds: number }): Promise<SimilarityScale | undefined>;
}
/** The typical cosine similarity that a model gives a query and an unrelated passage, and a query and its answer. */
export interface SimilarityScale {
  unrelated: number;
  related: number;
}

/**
 * Scores passages against a query with a cross-encoder.
 *
 * @throws MendgateError `Unavailable` if the model is not ready in time.
 */
export interface Reranker {
  /** Undefined if reranking is disabled. */
  readonly model: string | undefined;
  /** Returns one score per passage. Higher is more relevant. */
  score(query: string, passages: readonly string[], options: { timeoutSeconds: number }): Promise<number[]>;
}

/**
 * Observes services without changing them. A `MendgateError` means that the probe could not run. Any other error means
 * that the target failed, and has a Node.js `code` such as `ECONNREFUSED` or `ETIMEDOUT`.
 */
export interface Prober {
  /** Loads the libraries for these types of probe. */
  prepare?(types: ReadonlySet<Probe['type']>): Promise<void>;
  readSecret(name: string): Promise<string>;
  request(probe: ProbeOf<'http'>, timeoutSeconds: number): Promise<HttpObservation>;
  connect(probe: ProbeOf<'tcp'>, timeoutSeconds: number): Promise<void>;
  resolve(probe: ProbeOf<'dns'>, timeoutSeconds: number): Promise<string[]>;
  readCertificate(probe: ProbeOf<'tls'>, timeoutSeconds: number): Promise<CertificateObservation>;
  render(probe: ProbeOf<'browser'>, timeoutSeconds: number): Promise<PageObservation>;
  /** The caller must have checked the command with the command guard. */
  runCommand(probe: ProbeOf<'command'>, timeoutSeconds: number): Promise<{ exitCode: number; output: string }>;
  /** All calls on the result share the timeout. */
  openContainers(timeoutSeconds: number): Promise<ContainerReader>;
}

/** Read-only access to a container runtime. */
export interface ContainerReader {
  list(): Promise<{ name: string; image: string; status: string }[]>;
  /** Returns the container with this name or ID, or the replicas of a Compose `PROJECT/SERVICE`. */
  inspect(name: string): Promise<ContainerState[]>;
  /** Returns the last 200 lines, with timestamps. */
  logs(id: string): Promise<string>;
  metrics(id: string): Promise<ContainerMetrics>;
}

/** Changes containers by ID. Every call throws `Forbidden` unless an executor endpoint is configured. */
export interface Docker {
  inspect(id: string): Promise<ContainerState | undefined>;
  control(id: string, operation: 'start' | 'stop' | 'restart'): Promise<void>;
  setMemoryLimit(id: string, bytes: number): Promise<void>;
}
