import type { Alert } from '../../../contracts/alerts/alert.ts';
import type { AlertSamples } from '../../../contracts/alerts/coverage.ts';
import type { AlertRule } from '../../../contracts/alerts/query.ts';
import type { TimeRange } from '../../../contracts/aws/evidence.ts';
import type { Json } from '../../../contracts/common/json.ts';
import type { Resource } from '../../../contracts/common/resource.ts';
import type { Instant } from '../../../contracts/common/time.ts';
import type { EksIdentity } from '../../../contracts/deployment/clusters.ts';
import type { CatalogSummary, DatabaseActivity, DatabaseIdentity } from '../../../contracts/diagnosis/databases.ts';
import type { EvidenceSourceType, StoredSource } from '../../../contracts/diagnosis/evidence-sources.ts';
import type { SignalItem, SignalType } from '../../../contracts/diagnosis/signals.ts';
import type { RequestQueries, SeriesMatch } from '../../../contracts/probes/request-queries.ts';
import type { ToolSpec } from './llm.ts';

/** Replaces the secrets in cluster data with pseudonyms. */
export interface EvidenceRedactor {
  /** Redacts an object or signal, and remembers its secrets. */
  json<T>(value: T): T;
  /** Redacts a log or message, including remembered secrets. */
  text(text: string): string;
  /** Redacts remembered secrets in a result of `json`. Call it once all objects have been seen. */
  repeats<T>(value: T): T;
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
  /**
   * Lists the cluster's configured sources, then the stored ones by name. A scope without a cluster gets the configured
   * sources of all the tenant's clusters. It contacts none and reads no credential.
   */
  open(scope: EvidenceScope): Promise<EvidenceClient[]>;
}

/** Provides the `Evidence` port with a tenant's stored sources and clusters. */
export interface EvidenceLookup {
  listSources(scope: EvidenceScope): Promise<StoredSource[]>;
  /** Lists the connected clusters that a tenant owns. */
  listClusters(tenant: string): Promise<{ id: string; eks?: EksIdentity | undefined }[]>;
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
  /** Where a CloudWatch alarm on a PromQL query is. The scope then has one source, which runs that query. */
  promqlAlarm?: Pick<Resource, 'account' | 'region'> | undefined;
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
  /** Counts the requests to a workload with each metric that can show a failure. */
  countRequests(query: RequestsQuery): Promise<RequestCounter[]>;
  /** Lists the namespaces with a metric that can show a failed request. A service without one is listed by name. */
  locateRequestMetrics(query: { at: Instant; budget: SignalBudget }): Promise<string[]>;
  /** Returns the rule behind an alert, for `queryMetrics`. Undefined if this source cannot run it. */
  findAlertRule(query: { alert: Alert; budget: SignalBudget }): Promise<AlertRule | undefined>;
  /** Returns a page of the source's alert rules, each as the notification that it sends when it fires. */
  sampleAlerts(query: { cursor: string | undefined; limit: number; budget: SignalBudget }): Promise<AlertSamples>;
  searchLogs(query: LogSearch): Promise<LogSearchResult>;
  /** Reads sessions, locks and limits over one connection. The literals in statements are already masked. */
  readDatabase(query: { budget: SignalBudget }): Promise<DatabaseActivity>;
  /** Reads the triggers, jobs, grants and other objects that can make a client fail. A failure is part of the result. */
  readCatalog(query: CatalogSummaryQuery): Promise<CatalogSummary>;
  /** Runs an untrusted query, if it reads only the listed parts of the catalog and statistics. */
  queryCatalog(query: CatalogQuery): Promise<CatalogResult>;
  /** Lists those of `toolNames` that the source has. */
  listTools(query: { budget: SignalBudget }): Promise<ToolSpec[]>;
  callTool(call: ToolCall): Promise<ToolResult>;
}

/** One configured source, with the methods that it supports. Each ends within `budget.seconds`. */
export interface EvidenceClient extends Partial<EvidenceReader> {
  /** Unique among the sources of one scope. */
  name: string;
  type: string;
  /** Equal for configured sources that differ only in their cluster. */
  address?: string | undefined;
  /** The Region of a configured CloudWatch source, if it is not that of its cluster. */
  region?: string | undefined;
  /** The query language of each method, as a model is told it. */
  languages?: Partial<Record<'queryMetrics' | 'searchLogs', string>> | undefined;
  /** Whether an owner assigned the source to the incident's project. Any other source may hold other projects' data. */
  isProjectSource?: boolean | undefined;
  /** Whether `queryMetrics` enforces `allowedNamespaces`. */
  canLimitMetrics?: boolean | undefined;
  /** Set if the vendor charges for what `searchLogs` scans. */
  usdPerScannedGigabyte?: number | undefined;
  /** How often `read` has new values, if the source aggregates them by period. */
  periodSeconds?: number | undefined;
  /** The tools that may be called, whether or not the source has them. */
  toolNames?: readonly string[] | undefined;
  /** The database that `readDatabase` reads. */
  database?: DatabaseIdentity | undefined;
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
  /** Lets a source evaluate rates and averages over at most this time, if the values keep their scale. */
  maxWindowSeconds?: number | undefined;
  /** Lets a source leave out the series of other namespaces. It is no access control. */
  namespace?: string | undefined;
  /** The only namespaces whose series the query may read. Set it only for a source with `canLimitMetrics`. */
  allowedNamespaces?: readonly string[] | undefined;
  budget: SignalBudget;
}

/** The series of a query. `values` are `[epoch seconds, number]` pairs, oldest first. */
export interface MetricsResult extends EvidenceResult {
  series: { labels: Record<string, string>; values: [number, number][]; unit?: string | undefined }[];
}

/** Selects the requests to one workload. */
export interface RequestsQuery {
  namespace: string;
  workload: string;
  /** The Services that select the workload. An ingress controller knows only these. */
  services: readonly string[];
  /** The slots follow each other from its start. The last one ends within it. */
  range: TimeRange;
  /** The wanted length of a slot. A source whose samples are further apart uses a multiple. */
  slotSeconds: number;
  /** Replaces the metrics that the source recognizes. */
  own?: OwnQueries | undefined;
  budget: SignalBudget;
}

/** A PromQL selector of counters, whose rise is multiplied by `sign`. */
export interface CounterTerm {
  selector: string;
  sign: number;
}

/** The terms that each of a team's queries adds up. */
export type CounterQueries = Record<keyof RequestQueries, CounterTerm[]>;

/** A team's own queries. They give at most one counter, which has their name. */
export interface OwnQueries extends CounterQueries {
  name: string;
  /** The only namespaces whose series they may read. */
  allowedNamespaces?: readonly string[] | undefined;
}

/** The requests that one metric counts. Two counters may count the same requests, so they must not be added up. */
export interface RequestCounter {
  /** It stays the same from one query to the next. */
  name: string;
  /** A time without requests has slots with a total of 0. A time without samples has no slots. */
  slots: RequestSlot[];
  /** The series that were counted. */
  matches?: SeriesMatch[] | undefined;
  /** By how many the failures exceeded the requests. The slots count those as requests too. */
  excessFailures?: number | undefined;
}

/** The requests to one route in one slot. Times are epoch seconds. */
export interface RequestSlot {
  from: number;
  to: number;
  /** A path, its template, a gRPC method or the name of a handler, if the metric has one. */
  route?: string | undefined;
  /** It leaves out the requests that were rejected for a fault of the client, which show neither success nor failure. */
  total: number;
  /** Those with a server's error or no response. */
  failed: number;
  /** Those that `total` leaves out, if the source can tell them. */
  rejected?: number | undefined;
  /** How many requests took longer than each bound of a histogram. */
  slowerThan?: [seconds: number, requests: number][] | undefined;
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

/** Selects what the summary of a catalog is about. */
export interface CatalogSummaryQuery {
  /** The databases that the incident's workloads use. PostgreSQL's source reads the first that it may, or the busiest. */
  databases: readonly string[];
  /** The relations and schemas whose grants are wanted. */
  names: readonly string[];
  /** Words of errors that may name a relation, index, constraint or column, the latest first. */
  mentioned?: readonly string[];
  budget: SignalBudget;
}

/** One `SELECT` of a catalog, in standard SQL. */
export interface CatalogQuery {
  sql: string;
  /** For PostgreSQL. The default is the source's, or else the busiest. */
  database?: string | undefined;
  budget: SignalBudget;
}

/** A column of a result. The literals of a `statement` are already masked, and a `definition` is code that a user wrote. */
export interface CatalogColumn {
  name: string;
  masked?: 'definition' | 'statement' | undefined;
}

/** The first rows of a query, as text, or sentences that say what is wrong with it and what is allowed. */
export type CatalogResult =
  | {
      is: 'rows';
      database?: string | undefined;
      columns: CatalogColumn[];
      /** The selected columns that are not available. */
      omitted?: string[];
      rows: (string | null)[][];
      isCut: boolean;
    }
  | { is: 'refused'; reason: string };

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
