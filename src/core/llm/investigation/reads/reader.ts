import pLimit from 'p-limit';
import type { Instant } from '../../../../contracts/common/time.ts';
import type { DiagnosisSettings } from '../../../../contracts/config/settings.ts';
import {
  type ClusterStateRecord,
  type EvidenceQuery,
  formatQuery,
  type QueryResult,
  type RecordedQuery,
} from '../../../../contracts/diagnosis/cluster-state.ts';
import { isInNamespace, type SignalItem } from '../../../../contracts/diagnosis/signals.ts';
import type { SearchResult } from '../../../../contracts/knowledge/search.ts';
import { getShortKind, isKnownKind } from '../../../../contracts/kubernetes/any-kind.ts';
import type { AnyKind, KubeObject } from '../../../../contracts/kubernetes/core.ts';
import type { Observation } from '../../../../contracts/llm/investigation.ts';
import { addPeriod } from '../../../../text/text.ts';
import { type LogScan, type ScanBudget, scanLog, toRecords } from '../../../diagnosis/collect/read-log.ts';
import {
  openQuerySession,
  type QueryContext,
  secretSources,
  toGapReason,
} from '../../../diagnosis/collect/run-queries.ts';
import type { LogQuery } from '../../../evidence/types.ts';
import type { CodeReader } from '../../../planning/gitops/code/reader.ts';
import type { Cluster, ListSelector, LogPeriod, ResourceType } from '../../../platform/ports/cluster.ts';
import type { EvidenceClient } from '../../../platform/ports/evidence-sources.ts';
import type { Clock } from '../../../platform/ports/time.ts';
import type { SourceToolCall } from '../../tool-call-audit.ts';
import { omitTerminationMessages } from '../../without-logs.ts';
import type { InvestigationSubject } from '../subject.ts';
import type { AwsScope } from './aws/account.ts';
import {
  describeReadScope,
  isInReadScope,
  isSharedKind,
  limitObject,
  mayRequest,
  ownsCluster,
  type ReadScope,
} from './scope.ts';
import { hasUnassignedSignals, limitUnassignedSignals, tracedKinds } from './unassigned-signals.ts';

/** An observation that has no ID yet. */
export type ToolResult = Omit<Observation, 'id'>;

/** Everything that the agent can read. It includes no way to write. */
export interface ToolContext {
  subject: InvestigationSubject;
  /** An investigation has a cluster, an AWS account or both. */
  cluster?: QueryContext['cluster'] & Pick<Cluster, 'listResourceTypes' | 'addressProber'>;
  aws?: AwsScope | undefined;
  /** The evidence sources that apply to the incident. */
  sources?: readonly EvidenceClient[] | undefined;
  /** The repositories that are opened to the incident. Undefined if the tenant has opened none to anyone. */
  code?: readonly CodeReader[] | undefined;
  /** Audits a call of a source's tool before it is made. Omitted if there is no incident. */
  recordToolCall?(call: SourceToolCall): Promise<void>;
  settings: DiagnosisSettings;
  /** The value of the setting `llm.sendLogs`. */
  sendLogs: boolean;
  /** Omitted if there is no knowledge base. */
  search?: ((text: string) => Promise<SearchResult>) | undefined;
  /** Set to read the state at this time. Otherwise, the evidence that the rules saw is preferred. */
  now?: Instant | undefined;
  /** Limits the time that a search of logs takes. */
  clock?: Clock;
}

/** The only way from a tool to the cluster. Every result is redacted and limited to the scope. */
export interface ScopedReader {
  readonly context: ToolContext;
  read(query: EvidenceQuery): Promise<QueryResult>;
  /** Reads a period of a log. If that fails, it returns what the diagnosis collected, with the reason. */
  scanLog(query: LogQuery, period: LogPeriod, budget: ScanBudget): Promise<LogScan & { failure?: string }>;
  /**
   * Lists as many objects as fit in one call, so that a list of any size takes little memory. Unlike that of `read`, its
   * result does not show that an object is absent if `isCut` is set. It may include objects that do not match `selector`.
   */
  search(list: ObjectList, selector?: ListSelector): Promise<{ result: QueryResult; isCut: boolean }>;
  /** Lists the types that the cluster serves. */
  listTypes(): Promise<ResourceType[]>;
  /** After `listTypes`, the reason for each API group that did not answer. */
  readonly unreadableGroups: ReadonlyMap<string, string>;
}

/** The objects of a kind in one namespace or, without one, in all. */
interface ObjectList {
  kind: AnyKind;
  namespace?: string | undefined;
  /** Set if the kind has no namespaces. */
  isClusterScoped?: boolean;
  /** Set if only names, times and states are shown. The list is then smaller, and needs no knowledge of secrets. */
  isBrief?: boolean;
}

/** About a thousand pods. */
const maxListBytes = 8_000_000;
/** It has room for the largest object. */
const minListBytes = 2_000_000;
/** A connection that is limited to some namespaces cannot list all at once, so each costs several requests. */
const maxListedNamespaces = 20;

/** How much of the pods' logs one reader may read. Redaction takes about 0.4 s of CPU time for each megabyte. */
const maxLogBytes = 64_000_000;

/** Creates a reader that sends each query, except searches and those for logs, at most once. */
export function createScopedReader(context: ToolContext): ScopedReader {
  const { subject, cluster, settings, sendLogs, now } = context;
  const { scope, clusterState } = subject;
  const recorded = new Map(clusterState.reads.map(({ query, result }) => [formatQuery(query), result]));
  const at = now ?? clusterState.at;
  const session = cluster && openQuerySession({ cluster, at, settings });
  // Calls run in parallel, so they share one queue. That bounds their memory, and how far they can exceed the limit.
  const enqueue = pLimit(4);
  let logBytes = 0;
  const results = new Map<string, Promise<QueryResult>>();
  let types: Promise<ResourceType[]> | undefined;

  const unreadableGroups = new Map<string, string>();
  let learned: Promise<unknown> | undefined;

  const limit = (query: EvidenceQuery, found: QueryResult) =>
    limitResult(scope, query.namespace, sendLogs ? found : omitTerminationMessages(found));

  function findRecorded(query: EvidenceQuery): QueryResult | undefined {
    const earlier = now === undefined ? recorded.get(formatQuery(query)) : undefined;
    return earlier?.is === 'unknown' ? undefined : earlier;
  }

  async function runQuery(query: EvidenceQuery): Promise<QueryResult> {
    const result = limit(query, findRecorded(query) ?? (await session?.run(query)) ?? noCluster);
    if (!hasUnassignedSignals(scope, result)) return result;
    const lists = tracedKinds.map((kind) => read({ verb: 'list', kind, namespace: query.namespace }));
    return limitUnassignedSignals(result, await Promise.all(lists));
  }

  function read(query: EvidenceQuery): Promise<QueryResult> {
    const namespace = query.verb === 'get' && query.kind === 'Namespace' ? query.name : query.namespace;
    if (!mayRequest(scope, namespace)) return Promise.resolve(refuse(scope));
    const result = results.get(formatQuery(query)) ?? runQuery(query);
    results.set(formatQuery(query), result);
    return result;
  }

  async function searchList({ kind, namespace }: ObjectList, selector: ListSelector | undefined, bytes = maxListBytes) {
    const query = { verb: 'list', kind, namespace } as const;
    let isCut = false;
    const onCut = () => {
      isCut = true;
    };
    const options = { selector, omitManagedFields: true, limit: { bytes, onCut } };
    const found = findRecorded(query) ?? (await enqueue(() => session?.run(query, options))) ?? noCluster;
    return { result: limit(query, found), isCut };
  }

  /** As for one namespace, the secrets in pods and ConfigMaps must be known before a list of all namespaces repeats them. */
  function learnSecrets(): Promise<unknown> {
    const options = { omitManagedFields: true, limit: { bytes: maxListBytes, onCut: () => undefined } };
    learned ??= Promise.all(
      secretSources.map(async (kind) => void (await session?.run({ verb: 'list', kind }, options))),
    );
    return learned;
  }

  async function search(list: ObjectList, selector?: ListSelector) {
    if (!mayRequest(scope, list.namespace)) return { result: refuse(scope), isCut: false };
    if (list.namespace !== undefined || list.isClusterScoped) return searchList(list, selector);
    const namespaces = scope.connectedNamespaces;
    if (namespaces === undefined) {
      if (list.isBrief) return searchList(list, selector, minListBytes);
      if (list.kind !== 'Pod') await learnSecrets();
      return searchList(list, selector);
    }
    const listed = namespaces.slice(0, maxListedNamespaces);
    const parts = await Promise.all(
      listed.map((namespace) =>
        searchList({ ...list, namespace }, selector, Math.max(minListBytes, maxListBytes / listed.length)),
      ),
    );
    return joinLists(parts, listed.length < namespaces.length);
  }

  async function scanLive(query: LogQuery, period: LogPeriod, budget: ScanBudget): Promise<LogScan | string> {
    if (session === undefined) return noCluster.reason;
    const { cluster, ...reading } = await session.prepare(query.namespace);
    if (logBytes >= maxLogBytes) return `this investigation has read its limit of ${maxLogBytes / 1e6} MB of logs`;
    if (budget.isLate()) return 'the time limit of this call was reached';
    const logs: Cluster['logs'] = async (request) => {
      const text = await cluster.logs(request);
      logBytes += text?.length ?? 0;
      return text;
    };
    const limits = { ...budget, reservePage: () => (logBytes < maxLogBytes ? budget.reservePage() : 0) };
    const found = await scanLog({ ...reading, cluster: { ...cluster, logs } }, query, period, limits);
    return found ?? 'the log does not exist';
  }

  return {
    context,
    read,
    search,
    unreadableGroups,
    async scanLog(query, period, budget) {
      if (!mayRequest(scope, query.namespace)) return { records: [], failure: refuse(scope).reason };
      const live = await enqueue(scanLive, query, period, budget).catch(toGapReason);
      if (typeof live !== 'string') return live;
      const known = now === undefined ? recorded.get(formatQuery({ verb: 'logs', ...query })) : undefined;
      if (known?.is !== 'text') return { records: [], failure: live };
      const samples = known.earlier?.samples ?? [];
      const parts = [...samples.map(({ text, age }) => ({ text, ...(age !== undefined && { ages: [age] }) })), known];
      return { records: parts.flatMap((part) => toRecords({ at }, part)), failure: live };
    },
    listTypes() {
      const onUnreadable = (group: string, error: Error) => void unreadableGroups.set(group, toGapReason(error));
      types ??= cluster?.listResourceTypes?.(onUnreadable) ?? Promise.resolve([]);
      return types;
    },
  };
}

type Search = Awaited<ReturnType<ScopedReader['search']>>;

/** Joins the lists of several namespaces. One that cannot be read cuts the result, unless none can. */
function joinLists(parts: readonly Search[], isCut: boolean): Search {
  const lists = parts.flatMap(({ result }): KubeObject[][] => (result.is === 'objects' ? [result.objects] : []));
  if (parts[0] !== undefined && lists.length === 0) return parts[0];
  return {
    result: { is: 'objects', objects: lists.flat() },
    isCut: isCut || lists.length < parts.length || parts.some((part) => part.isCut),
  };
}

/** Returns the recorded evidence, limited like the results of a reader. */
export function limitRecord({ subject: { scope, clusterState }, sendLogs }: ToolContext): ClusterStateRecord {
  const reads = clusterState.reads
    // Dependencies are also inferred from logs, and would name the hosts in them.
    .filter(({ query }) => sendLogs || query.verb !== 'logs')
    .map(({ query, result }) => ({ query, result: sendLogs ? result : omitTerminationMessages(result) }));
  const addressChecks = clusterState.addressChecks?.filter(({ namespace }) => isInReadScope(scope, namespace));
  return { ...clusterState, reads: limitReads(scope, reads), addressChecks };
}

/** Returns the part of recorded reads that is in scope. */
export function limitReads(scope: ReadScope, reads: readonly RecordedQuery[]): RecordedQuery[] {
  const limited = reads
    .filter(({ query }) => query.namespace === undefined || isInReadScope(scope, query.namespace))
    .map(({ query, result }) => ({ query, result: limitResult(scope, query.namespace, result) }));
  const results = limited.map(({ result }) => result);
  return limited.map(({ query, result }) => ({
    query,
    result: hasUnassignedSignals(scope, result) ? limitUnassignedSignals(result, results) : result,
  }));
}

/** Lists the namespaces that the first message covers: the incident's, and those that the rules followed. Undefined means all. */
export const listFocusNamespaces = ({ scope, clusterState }: InvestigationSubject): (string | undefined)[] =>
  scope.namespace === undefined
    ? [undefined]
    : [...new Set([scope.namespace, ...(clusterState.calledNamespaces ?? [])])].filter((name) =>
        isInReadScope(scope, name),
      );

/** Returns the incident's namespace or, without one, the only namespace in scope that has pods. */
export function findDefaultNamespace({ scope, clusterState }: InvestigationSubject): string | undefined {
  const namespaces = clusterState.reads
    .flatMap(({ result }) => (result.is === 'objects' ? result.objects : []))
    .flatMap(({ kind, metadata: { namespace } }) => (kind === 'Pod' && namespace ? namespace : []));
  const [only, other] = [...new Set(namespaces)].filter((name) => isInReadScope(scope, name));
  return scope.namespace ?? (other === undefined ? only : undefined);
}

const noCluster = { is: 'unknown', reason: 'there is no connection to a Kubernetes cluster' } as const;

function refuse(scope: ReadScope): Extract<QueryResult, { is: 'unknown' }> {
  return { is: 'unknown', reason: `this investigation can read ${describeReadScope(scope)}` };
}

/** A source can return more than it was asked for, and a list of all namespaces includes those of other projects. */
function limitResult(scope: ReadScope, namespace: string | undefined, result: QueryResult): QueryResult {
  switch (result.is) {
    case 'object': {
      const object = limitObject(scope, result.object);
      return object ? { is: 'object', object } : { is: 'unknown', reason: 'the object is out of scope' };
    }
    case 'objects':
      return { is: 'objects', objects: result.objects.flatMap((object) => limitObject(scope, object) ?? []) };
    case 'changes':
      return {
        ...result,
        items: result.items.filter((change) => isChangeInScope(scope, change)).map(omitSecretValues),
      };
    case 'metrics':
    case 'calls':
    case 'checks': {
      const items = result.items.filter((item) =>
        namespace === undefined ? isSignalInScope(scope, item) : isInNamespace(item, namespace),
      );
      // Filtering keeps the type of the items.
      return { ...result, items } as QueryResult;
    }
    default:
      return result;
  }
}

/** The history has no Secrets, but a source such as an audit log can report their values. */
function omitSecretValues(change: SignalItem<'changes'>): SignalItem<'changes'> {
  if (getShortKind(change.object.kind) !== 'Secret') return change;
  const { diff: _values, manifest: _object, ...rest } = change;
  return rest;
}

function isSignalInScope(scope: ReadScope, item: SignalItem<'metrics' | 'calls' | 'checks'>): boolean {
  const { namespace } = (item.labels ?? item.target ?? item) as { namespace?: string };
  return namespace === undefined || isInReadScope(scope, namespace);
}

/** Whether a change may be shown. That of a cluster-scoped object may not say whose it is, so most kinds are left out. */
export function isChangeInScope(scope: ReadScope, change: SignalItem<'changes'>): boolean {
  const { kind, name, namespace = kind === 'Namespace' ? name : undefined } = change.object;
  if (namespace !== undefined) return isInReadScope(scope, namespace);
  if (isSharedKind(kind)) return true;
  const described = { ...change, apiVersion: 'v1', kind: 'Change', metadata: { name } };
  if (scope.isPermitted === undefined) return true;
  return (
    isKnownKind(kind) &&
    kind !== 'PersistentVolume' &&
    ownsCluster(scope) &&
    limitObject(scope, described) !== undefined
  );
}

/** Returns a result that the model cannot cite. */
export const toNotice = (from: string, text: string): ToolResult => ({ type: 'notice', from, text });

/** Tells the model, and later the user, why something could not be read. */
export const toGap = (from: string, reason: string): ToolResult => ({
  ...toNotice(from, addPeriod(`Could not be read: ${reason}`)),
  gap: reason,
});

/** Explains a result that has no data. */
export const toFailure = (from: string, result: QueryResult): ToolResult =>
  result.is === 'unknown' ? toGap(from, result.reason) : toNotice(from, 'No source is connected for this.');
