import pLimit from 'p-limit';
import type { Change } from '../../../contracts/changes/change.ts';
import type { Instant } from '../../../contracts/common/time.ts';
import type { DiagnosisSettings } from '../../../contracts/config/settings.ts';
import {
  type ClusterStateRecord,
  type EvidenceQuery,
  formatQuery,
  type RecordedQuery,
} from '../../../contracts/diagnosis/cluster-state.ts';
import { isKnownKind } from '../../../contracts/kubernetes/any-kind.ts';
import { kinds } from '../../../contracts/kubernetes/core.ts';
import { workloadKinds } from '../../evidence/cluster/workloads/kinds.ts';
import { createClusterState, listCollectedNamespaces } from '../../evidence/state/cluster-state.ts';
import { type ClusterState, collectedNamespaces, type LogQuery } from '../../evidence/types.ts';
import { createEvidenceRedactor } from '../../platform/common/evidence-redactor.ts';
import type { Cluster, LogPeriod } from '../../platform/ports/cluster.ts';
import type { RequestCounter, RequestsQuery } from '../../platform/ports/evidence-sources.ts';
import { addStoredLogs, hasLogStore } from '../stored-logs/read.ts';
import { listUnreadLogs } from '../stored-logs/requests.ts';
import { listCalledNamespaces } from './called-namespaces.ts';
import { mergeChanges } from './changes.ts';
import { planFollowUpQueries } from './follow-up-queries.ts';
import { addLogHistory } from './log-history.ts';
import { type CheckScope, trackLookups } from './lookups.ts';
import { createLogQueryResolver, type QueryContext, runQueries, signalBudget } from './run-queries.ts';
import { isLogCut } from './sanitize.ts';

/** What may be read for a check. */
export interface ReadScope extends CheckScope {
  /** Whether a namespace that this one calls may be read too. Without it, none is. */
  mayFollow?: ((namespace: string) => boolean | Promise<boolean>) | undefined;
  /** Also reads every log that a diagnosis of the namespace would. */
  withAllLogs?: boolean;
  /** Lists queries to run even if they are outside the scope. */
  listQueries?(cluster: ClusterState): EvidenceQuery[];
}

/** Reads of a cluster only what checks look up, and each of those once. All results are redacted. */
export interface StateReader {
  /**
   * Runs a pure function on the cluster state, reads what it looked up in vain, and repeats that until nothing is
   * missing. So a check needs no list of its evidence, which could be incomplete. A read that fails, or that exceeds the
   * scope or the limit on follow-up queries, stays `unknown`.
   *
   * @returns The result of the last run.
   * @throws MendgateError if the cluster cannot be opened, and whatever the last run throws.
   */
  evaluate<T>(scope: ReadScope, check: (cluster: ClusterState) => T): Promise<T>;
  /**
   * Reads a period of the logs of pods that a check has found. They are not added to the state.
   *
   * @returns The results. `isCut` is set if only the end of the period was read.
   */
  readLogs(queries: readonly LogQuery[], period: LogPeriod): Promise<(RecordedQuery & { isCut: boolean })[]>;
  /** Whether any of the cluster's sources can count requests. */
  canCountRequests(): Promise<boolean>;
  /**
   * Counts a workload's requests with the sources that can. Each counter has the name of its source.
   *
   * @throws MendgateError if any of them fails, because the others alone could make a workload look healthy.
   */
  countRequests(query: Omit<RequestsQuery, 'budget'>): Promise<(RequestCounter & { source: string })[]>;
  /** Whether a check has run `withAllLogs`. */
  hasReadAllLogs(): boolean;
  /** Returns what checks have read, if anything. It adds the workloads, whose secrets a stored event must not repeat. */
  exportRecord(): Promise<ClusterStateRecord | undefined>;
}

interface ReaderOptions {
  source: string;
  at: Instant;
  /** Called once, before the first read. */
  open(): Promise<
    { cluster: QueryContext['cluster'] & Pick<Cluster, 'evidenceSources'>; settings: DiagnosisSettings } & Pick<
      QueryContext,
      'signalOptions' | 'logPeriod'
    >
  >;
}

/** The redactor recognizes a secret in a message or a log only after it has seen the objects that hold it. */
const kindsWithSecrets = ['Pod', 'ConfigMap'] as const;

/** Bounds the work if a configuration names very many namespaces. */
const maxOtherQueries = 300;
/** A period of a log must be long enough to show the pauses of a fault. */
const minPeriodLines = 1000;

/** Creates a reader for one moment. Later checks need a new one. */
export function createStateReader({ source, at, open }: ReaderOptions): StateReader {
  let record: ClusterStateRecord = { schema: 'mendgate.cluster-state/1', source, at, reads: [] };
  const changes: Change[] = [];
  const requested = new Set<string>();
  const counts = { logs: 0, others: 0 };
  let hasReadAllLogs = false;
  let opened: ReturnType<typeof openContext> | undefined;
  const getContext = () => (opened ??= openContext());
  const getRecord = () => ({ ...record, reads: mergeChanges(record.reads, changes, undefined) });

  async function openContext() {
    const context = await open();
    const redactor = createEvidenceRedactor(await context.cluster.getRedactionKey?.());
    return { ...context, at, redactor, onChange: (change: Change) => void changes.push(change) };
  }

  async function read(queries: readonly EvidenceQuery[], namespace: string | undefined): Promise<void> {
    const context = await getContext();
    const { cluster, settings, redactor } = context;
    for (const query of queries) requested.add(formatQuery(query));
    const affordable = queries.filter(({ verb }) =>
      verb === 'logs' ? counts.logs++ < settings.maxFollowUpQueries : counts.others++ < maxOtherQueries,
    );
    const options = cluster.hasLocalLogs ? {} : { resolveEquivalent: createLogQueryResolver(record.reads) };
    const tails = await runQueries(context, affordable, options);
    // A check must see what the diagnosis saw, or it would take an error that the last lines lack for resolved.
    const listSelected = () => affordable.filter((query) => query.verb === 'logs');
    const added = await addLogHistory(context, () => context, tails, { listSelected, withOthers: true });
    // An earlier result can repeat a secret that has only now been seen.
    const earlier = record.reads.map(({ query, result }) => ({ query, result: redactor.repeats(result) }));
    record = { ...record, reads: [...earlier, ...added] };
    const lacksLog = added.some(({ query, result }) => query.verb === 'logs' && result.is !== 'text');
    if (!lacksLog || !hasLogStore(cluster.evidenceSources)) return;
    const unread = listUnreadLogs(createClusterState(record), namespace === undefined ? {} : { namespace });
    record = await addStoredLogs(context, record, unread);
  }

  /** Lists come first, because they often show that no log or metric is needed. */
  function selectNext(wanted: readonly EvidenceQuery[], { namespace }: ReadScope): EvidenceQuery[] {
    const secrets = wanted.flatMap((query) =>
      kindsWithSecrets.map(
        (kind): EvidenceQuery => ({ verb: 'list', kind, namespace: namespace && (query.namespace ?? namespace) }),
      ),
    );
    const unique = new Map([...secrets, ...wanted].map((query) => [formatQuery(query), query]));
    const missing = [...unique].flatMap(([key, query]) => (requested.has(key) ? [] : query));
    const lists = missing.filter(({ verb }) => verb === 'list');
    return lists.length > 0 ? lists : missing;
  }

  async function evaluate<T>(scope: ReadScope, check: (cluster: ClusterState) => T): Promise<T> {
    const { namespace, withAllLogs } = scope;
    // The logs of a diagnosis need its whole budget.
    if (withAllLogs && !hasReadAllLogs) {
      hasReadAllLogs = true;
      counts.logs = 0;
    }
    for (;;) {
      const lookups = new Map<string, EvidenceQuery>();
      const namespaces = [namespace, ...listCollectedNamespaces(record)];
      const state = trackLookups(createClusterState(getRecord()), scope, (lookup) => {
        const isJoined = lookup.verb !== 'logs' && lookup.namespace === collectedNamespaces;
        for (const query of isJoined ? namespaces.map((item) => ({ ...lookup, namespace: item })) : [lookup])
          lookups.set(formatQuery(query), query);
      });
      const declared = [
        ...(scope.listQueries?.(state) ?? []),
        ...(withAllLogs ? planFollowUpQueries(state, namespace === undefined ? {} : { namespace }) : []),
      ];
      // A check may throw because its evidence has not been read yet.
      const [outcome] = await Promise.allSettled([Promise.try(check, state)]);
      const called = listFollowable(state, scope, namespaces, [...lookups.values()]);
      const allowed = await Promise.all([...lookups.values()].map((query) => limitToScope(query, scope, called)));
      const next = selectNext([...declared, ...allowed.flatMap((query) => query ?? [])], scope);
      if (next.length > 0) await read(next, namespace);
      else if (outcome.status === 'rejected') throw outcome.reason;
      else return outcome.value;
    }
  }

  // Checks take turns, so that none takes a read that is under way for one that has failed.
  const inTurn = pLimit(1);
  return {
    evaluate: (scope, check) => inTurn(() => evaluate(scope, check)),
    async readLogs(queries, logPeriod) {
      const logs = queries.map((query) => ({ verb: 'logs', ...query }) as const);
      const shared = await getContext();
      const logLines = Math.max(shared.settings.logLines, minPeriodLines);
      const context = { ...shared, settings: { ...shared.settings, logLines }, logPeriod };
      return (await runQueries(context, logs, {})).map((read) => ({
        ...read,
        isCut: read.result.is === 'text' && isLogCut(read.result.text, context.settings.logLines),
      }));
    },
    canCountRequests: async () =>
      (await getContext()).cluster.evidenceSources?.some((item) => item.countRequests) === true,
    async countRequests(query) {
      const { cluster, settings } = await getContext();
      const counted = (cluster.evidenceSources ?? []).map(async (client) => {
        const own = query.own && client.isProjectSource ? { ...query.own, allowedNamespaces: undefined } : query.own;
        const counters = await client.countRequests?.({ ...query, own, budget: settings.signals ?? signalBudget });
        return (counters ?? []).map((counter) => ({ ...counter, source: client.name }));
      });
      return (await Promise.all(counted)).flat();
    },
    hasReadAllLogs: () => hasReadAllLogs,
    async exportRecord() {
      const [first] = record.reads;
      if (first === undefined) return undefined;
      const { namespace } = first.query;
      await inTurn(() =>
        evaluate({ namespace, logsOf: [] }, (cluster) => workloadKinds.map((kind) => cluster.list(kind, namespace))),
      );
      return getRecord();
    },
  };
}

/**
 * Lists the namespaces that those which were `read` call. A diagnosis follows these, and with others a check could derive
 * other facts from the same state. Finding them costs reads, so it waits until a check looks outside its namespace.
 */
function listFollowable(
  state: ClusterState,
  { namespace, mayFollow }: ReadScope,
  read: readonly (string | undefined)[],
  lookups: readonly EvidenceQuery[],
): string[] {
  if (!namespace || !mayFollow || lookups.every((query) => (query.namespace ?? namespace) === namespace)) return [];
  return [...new Set(read)].flatMap((caller) => (caller ? listCalledNamespaces(state, caller) : []));
}

/** Returns the query that serves a lookup, or undefined if that is outside the scope. */
async function limitToScope(
  query: EvidenceQuery,
  scope: ReadScope,
  called: readonly string[],
): Promise<EvidenceQuery | undefined> {
  // A source's changes are slow to read, and rate-limited on AWS.
  if (query.verb === 'signals' && query.of === 'changes') return undefined;
  if (query.verb === 'logs') return query;
  // A check names an object of another kind without a namespace only if that kind is cluster-scoped.
  if (query.verb === 'list' && !isKnownKind(query.kind) && query.namespace === undefined) return query;
  if (
    scope.namespace === undefined ||
    (query.verb === 'list' && isKnownKind(query.kind) && !kinds[query.kind].namespaced)
  )
    return { ...query, namespace: undefined };
  const { namespace } = query;
  if (namespace === scope.namespace) return query;
  // A lookup of another kind has no namespace only if its object has none.
  if (query.verb === 'list' && namespace === undefined && !isKnownKind(query.kind)) return query;
  return namespace && called.includes(namespace) && (await scope.mayFollow?.(namespace)) ? query : undefined;
}
