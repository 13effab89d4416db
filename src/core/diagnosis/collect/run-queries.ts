import pMap from 'p-map';
import type { Change } from '../../../contracts/changes/change.ts';
import { MendgateError, rethrowPostponed } from '../../../contracts/common/errors.ts';
import type { Instant } from '../../../contracts/common/time.ts';
import type { DiagnosisSettings } from '../../../contracts/config/settings.ts';
import {
  type EvidenceQuery,
  formatQuery,
  type QueryResult,
  type RecordedQuery,
} from '../../../contracts/diagnosis/cluster-state.ts';
import type { EvidenceGap } from '../../../contracts/diagnosis/diagnosis.ts';
import { type ReadFailure, toReadFailure } from '../../../contracts/diagnosis/evidence.ts';
import { highVolumeKinds, type KubeObject } from '../../../contracts/kubernetes/core.ts';
import { listContainers } from '../../evidence/cluster/pods/pod-state.ts';
import { parsePods } from '../../evidence/state/parse.ts';
import { createEvidenceRedactor } from '../../platform/common/evidence-redactor.ts';
import { redactText } from '../../platform/common/redaction.ts';
import type { Cluster, ListOptions, LogPeriod } from '../../platform/ports/cluster.ts';
import type { EvidenceRedactor, SignalQuery } from '../../platform/ports/evidence-sources.ts';
import { extractChanges } from './changes.ts';
import { compareWithLastApplied } from './last-applied.ts';
import { correctPodTimes } from './pod-times.ts';
import { readLogTail } from './read-log.ts';
import { sanitizeObject, sanitizeSignals } from './sanitize.ts';

/** Returns why a read failed, with the redacted message of its error where that is useful. */
export function explainReadError(error: unknown): ReadFailure {
  const message = redactText(error instanceof Error ? error.message : String(error)).slice(0, 200);
  if (!(error instanceof MendgateError)) return { reason: `failed: ${message}` };
  const { evidenceSource, isRecorded, absentFrom, status } = error.extra;
  if (absentFrom !== undefined)
    return { cause: 'uncollected', reason: absentFrom === 'snapshot' ? 'not in the snapshot' : 'not simulated' };
  if (typeof evidenceSource === 'string') {
    const failure = `${message}. ${redactText(error.hint)}`;
    return { cause: 'source_failed', reason: isRecorded ? failure : `source ${evidenceSource} failed: ${failure}` };
  }
  // The API server does not serve this kind, which is normal for optional API groups.
  if (status === 404 || error.code === 'NotFound' || error.code === 'Unsupported')
    return { cause: 'not_served', reason: `not served: ${message}` };
  if (error.code === 'Forbidden') return { cause: 'forbidden', reason: 'forbidden' };
  if (error.code === 'Unauthorized') return { cause: 'unauthorized', reason: 'unauthorized' };
  const reason = `${error.code.toLowerCase()}: ${message}`;
  return error.code === 'Unavailable' ? { cause: 'unavailable', reason, detail: message } : { reason };
}

/** Says why a read failed. */
export const toGapReason = (error: unknown): string => explainReadError(error).reason;

const concurrency = 8;
/** The limits of one read of a source, unless the settings have others. */
export const signalBudget = { calls: 60, bytes: 32_000_000, seconds: 15 };

/** The cluster, time and settings used to run queries. */
export interface QueryContext {
  cluster: Pick<
    Cluster,
    | 'list'
    | 'listCustomResources'
    | 'get'
    | 'logs'
    | 'signals'
    | 'hasLocalLogs'
    | 'missingLists'
    | 'readHistory'
    | 'getRedactionKey'
  >;
  /** Shared by related queries, so that a password in a pod's environment is also recognized in its log. */
  redactor: EvidenceRedactor;
  at: Instant;
  settings: DiagnosisSettings;
  /** Limits the logs that are read. */
  logPeriod?: LogPeriod;
  signalOptions?: Pick<SignalQuery, 'reuseSince' | 'omitNodes'>;
  /** Called for each recent change found in the metadata of listed objects. */
  onChange?: (change: Change) => void;
}

interface RunQueriesOptions {
  priority?: (query: EvidenceQuery) => number;
  /** Lets queries with the same result share a request. */
  resolveEquivalent?: (query: EvidenceQuery) => QuerySource;
}

/** How to get the result of a query. */
interface QuerySource {
  /** The query to run in its place. */
  query: EvidenceQuery;
  /** The query to run if the result of the first is absent. */
  fallback?: EvidenceQuery;
  /** A query that must end first, if it has been started. */
  after?: EvidenceQuery;
}

/**
 * Runs queries with limited concurrency to avoid overloading a degraded API server.
 *
 * @returns Sanitized results in query order. A failed query yields `unknown` instead of throwing.
 * @throws PostponedError if a query has to wait for an API quota of AWS.
 */
export async function runQueries(
  context: QueryContext,
  queries: readonly EvidenceQuery[],
  { priority = () => 0, resolveEquivalent = (query) => ({ query }) }: RunQueriesOptions,
): Promise<RecordedQuery[]> {
  const results = new Array<QueryResult>(queries.length);
  const queue = [...queries.entries()].sort(([, a], [, b]) => priority(a) - priority(b));
  const cached = new Map<string, Promise<QueryResult>>();
  function runOnce(query: EvidenceQuery): Promise<QueryResult> {
    const pending = cached.get(formatQuery(query)) ?? runQuery(context, query);
    cached.set(formatQuery(query), pending);
    return pending;
  }
  await pMap(
    queue,
    async ([index, query]) => {
      const source = resolveEquivalent(query);
      if (source.after) await cached.get(formatQuery(source.after));
      const result = await runOnce(source.query);
      results[index] = result.is === 'absent' && source.fallback ? await runOnce(source.fallback) : result;
    },
    { concurrency },
  );
  return queries.flatMap((query, index) => {
    const result = results[index];
    return result === undefined ? [] : [{ query, result: context.redactor.repeats(result) }];
  });
}

/** The kinds from which a redactor learns the secrets that other results may repeat. */
export const secretSources = ['Pod', 'ConfigMap'] as const;

/** Reads outside of a collection. */
export interface QuerySession {
  run(query: EvidenceQuery, listOptions?: ListOptions): Promise<QueryResult>;
  /** Returns a context whose redactor knows the secrets of a namespace. */
  prepare(namespace: string): Promise<QueryContext>;
}

/**
 * Opens a session. Before its first query in a namespace, it reads the pods and ConfigMaps there, so that their secrets
 * are recognized where a result repeats them.
 */
export function openQuerySession(options: Omit<QueryContext, 'redactor'>): QuerySession {
  let opened: Promise<QueryContext> | undefined;
  const prepared = new Map<string | undefined, Promise<QueryContext>>();
  async function open(): Promise<QueryContext> {
    return { ...options, redactor: createEvidenceRedactor(await options.cluster.getRedactionKey?.()) };
  }
  async function readSecrets(namespace: string | undefined): Promise<QueryContext> {
    opened ??= open();
    const context = await opened;
    if (namespace !== undefined)
      for (const kind of secretSources) await runQuery(context, { verb: 'list', kind, namespace });
    return context;
  }
  function prepare(namespace: string | undefined): Promise<QueryContext> {
    const context = prepared.get(namespace) ?? readSecrets(namespace);
    prepared.set(namespace, context);
    return context;
  }
  return {
    prepare,
    async run(query, listOptions) {
      const context = await prepare(query.namespace);
      return context.redactor.repeats(await runQuery(context, query, listOptions));
    },
  };
}

/** Runs one query in its own {@link QuerySession}. */
export const runSingleQuery = (options: Omit<QueryContext, 'redactor'>, query: EvidenceQuery): Promise<QueryResult> =>
  openQuerySession(options).run(query);

async function runQuery(context: QueryContext, query: EvidenceQuery, listOptions?: ListOptions): Promise<QueryResult> {
  const { cluster, settings, at, onChange, redactor, logPeriod, signalOptions } = context;
  const sanitize = (object: KubeObject) =>
    sanitizeObject(correctPodTimes(object, at), settings.ignoredAnnotations, redactor);
  try {
    switch (query.verb) {
      case 'list': {
        const omitted = new Set<string>();
        const objects = await cluster.list(query.kind, query.namespace, {
          omitManagedFields: highVolumeKinds.has(query.kind),
          onOmitted: (namespace) => omitted.add(namespace),
          ...listOptions,
        });
        // Extract changes before sanitizing removes `managedFields`.
        if (onChange !== undefined)
          for (const object of objects)
            [...extractChanges(object, at), compareWithLastApplied(object, at, sanitize) ?? []]
              .flat()
              .forEach(onChange);
        const omittedNamespaces = [...omitted].sort();
        return { is: 'objects', objects: objects.map(sanitize), ...(omitted.size > 0 && { omittedNamespaces }) };
      }
      case 'custom-resources': {
        const unreadable: EvidenceGap[] = [];
        const objects = await cluster.listCustomResources?.(query.namespace, (source, error) => {
          unreadable.push({ source, ...explainReadError(error) });
        });
        return { is: 'objects', objects: (objects ?? []).map(sanitize), ...(unreadable.length > 0 && { unreadable }) };
      }
      case 'get': {
        const object = await cluster.get({ kind: query.kind, namespace: query.namespace, name: query.name });
        return object === undefined ? { is: 'absent' } : { is: 'object', object: sanitize(object) };
      }
      case 'logs':
        return (await readLogTail(context, query, logPeriod)) ?? { is: 'absent' };
      case 'signals': {
        const { of, namespace } = query;
        const budget = settings.signals ?? signalBudget;
        const failures = new Map<string, ReadFailure | string>();
        const onIncomplete = (reason: unknown): undefined => {
          rethrowPostponed(reason);
          const failure = typeof reason === 'string' ? redactor.text(reason) : explainReadError(reason);
          failures.set(toReadFailure(failure).reason, failure);
        };
        const readHistory = of === 'changes' ? cluster.readHistory : undefined;
        const [history, reported] = await Promise.all([
          readHistory?.(namespace).catch((error: unknown) => {
            const { cause, reason } = explainReadError(error);
            return { items: [], incomplete: reason, cause };
          }),
          // The history is still useful if the source fails.
          cluster.signals
            ?.read(of, { ...(namespace !== undefined && { namespace }), ...signalOptions, at, budget, onIncomplete })
            .catch((error) => (readHistory || failures.size > 0 ? onIncomplete(error) : Promise.reject(error))),
        ]);
        const items = history ? [...history.items, ...(reported ?? [])] : reported;
        const gaps = [...failures.values()];
        const incomplete = [history?.incomplete, ...failures.keys()].filter(Boolean).join(' ') || undefined;
        const cause = history?.incomplete ? history.cause : gaps.map(toReadFailure)[0]?.cause;
        if (items === undefined)
          return incomplete === undefined
            ? { is: 'absent' }
            : { is: 'unknown', ...(cause && { cause }), reason: incomplete };
        const result = sanitizeSignals(of, items, redactor);
        if (incomplete === undefined) return result;
        return result.is === 'changes'
          ? { ...result, incomplete, ...(cause && { cause }) }
          : ({ ...result, gaps } as QueryResult);
      }
    }
  } catch (error) {
    rethrowPostponed(error);
    // The object may have been deleted since it was listed. That is not an evidence gap.
    if (query.verb !== 'list' && error instanceof MendgateError && error.code === 'NotFound') return { is: 'absent' };
    return { is: 'unknown', ...explainReadError(error) };
  }
}

/**
 * Creates a function that maps both log queries of a waiting container to the one for its previous log. The kubelet
 * returns the last terminated instance's log for both, so one request is enough. If the container has crashed again since
 * its pod was listed, the kubelet has removed the previous log, and the current log shows the latest crash.
 *
 * The current log of any other container is read after its previous log. If the container exits meanwhile and the previous
 * log is removed, the current log then has the crash.
 *
 * @see `validateContainerLogStatus` in kubernetes/pkg/kubelet.
 */
export function createLogQueryResolver(reads: readonly RecordedQuery[]): (query: EvidenceQuery) => QuerySource {
  const waiting = new Set<string>();
  const toKey = (...names: readonly string[]): string => names.join('/');
  for (const { query, result } of reads) {
    if (query.verb !== 'list' || query.kind !== 'Pod' || result.is !== 'objects') continue;
    for (const pod of parsePods(result.objects).valid)
      for (const { spec, status } of listContainers(pod))
        if (status.state?.waiting && status.lastState?.terminated)
          waiting.add(toKey(pod.metadata.namespace ?? '', pod.metadata.name, spec.name));
  }
  return (query) => {
    if (query.verb !== 'logs') return { query };
    const previous = { ...query, previous: true };
    if (waiting.has(toKey(query.namespace, query.pod, query.container)))
      return { query: previous, fallback: { ...query, previous: false } };
    return query.previous ? { query } : { query, after: previous };
  };
}
