import { rethrowPostponed } from '../../../contracts/common/errors.ts';
import { secondsBetween } from '../../../contracts/common/time.ts';
import {
  type ClusterStateRecord,
  formatQuery,
  type QueryResult,
  type RecordedQuery,
} from '../../../contracts/diagnosis/cluster-state.ts';
import type { EvidenceGap } from '../../../contracts/diagnosis/diagnosis.ts';
import { formatObjectRef, Kind } from '../../../contracts/kubernetes/core.ts';
import { splitLogRecords } from '../../evidence/logs/entries.ts';
import { foldLog } from '../../evidence/logs/fold.ts';
import { createClusterState } from '../../evidence/state/cluster-state.ts';
import { createEvidenceRedactor } from '../../platform/common/evidence-redactor.ts';
import type { Cluster } from '../../platform/ports/cluster.ts';
import type { EvidenceClient, LogSearchResult } from '../../platform/ports/evidence-sources.ts';
import { explainReadError, type QueryContext, runQueries, signalBudget } from '../collect/run-queries.ts';
import { sanitizeLog } from '../collect/sanitize.ts';
import { type AlertingPod, type LogRequest, listAlertingPodLogs } from './requests.ts';

type StoreContext = QueryContext & { cluster: Pick<Cluster, 'evidenceSources'> };
type Lines = LogSearchResult['lines'];
type Found = LogSearchResult & { source: string };

/** For one collection. Workloads that fail together usually have one cause. */
const maxRequests = 5;
const maxContainers = 5;
/** A store can hold each line of a stack trace separately, so more lines are read than records are kept. */
const linesPerRecord = 5;
const maxLogLength = 1_000_000;

/** Whether any of the sources stores logs. */
export const hasLogStore = (sources: readonly EvidenceClient[] = []): boolean =>
  sources.some(({ searchLogs }) => searchLogs !== undefined);

/**
 * Searches all log stores at once, and records what they find as the logs of those pods. A store that fails, and a log
 * that none has, are evidence gaps.
 */
export async function addStoredLogs(
  context: StoreContext,
  record: ClusterStateRecord,
  requests: readonly LogRequest[],
): Promise<ClusterStateRecord> {
  if (requests.length === 0) return record;
  const results = await Promise.all(requests.slice(0, maxRequests).map((request) => readLog(context, request)));
  const reads = results.flatMap((result) => result.reads);
  const replaced = new Set(reads.map(({ query }) => formatQuery(query)));
  const { deletedPods = [], gaps = [] } = record.storedLogs ?? {};
  return {
    ...record,
    reads: [...record.reads.filter(({ query }) => !replaced.has(formatQuery(query))), ...reads],
    storedLogs: {
      deletedPods: [...deletedPods, ...results.flatMap((result) => result.deletedPod ?? [])],
      gaps: [...gaps, ...results.flatMap((result) => result.gaps)],
    },
  };
}

/** Adds the stored logs of the deleted pods among those that an incident's alerts name. */
export async function addAlertingPodLogs(
  options: Omit<StoreContext, 'redactor' | 'at'>,
  record: ClusterStateRecord,
  pods: readonly AlertingPod[],
): Promise<ClusterStateRecord> {
  const requests = listAlertingPodLogs(createClusterState(record), pods).slice(0, maxRequests);
  if (requests.length === 0) return record;
  const redactor = createEvidenceRedactor(await options.cluster.getRedactionKey?.());
  const context = { ...options, redactor, at: record.at };
  // The redactor recognizes a secret in a log only after it has seen the objects that hold it.
  const lists = requests.flatMap((request) =>
    ['ConfigMap', 'Pod', 'ReplicaSet', 'owner' in request && request.owner.kind].flatMap((name) => {
      const kind = Kind.safeParse(name).data;
      return kind === undefined ? [] : { verb: 'list' as const, kind, namespace: request.namespace };
    }),
  );
  await runQueries(context, lists, {});
  return addStoredLogs(context, record, requests);
}

async function readLog(context: StoreContext, request: LogRequest) {
  const { namespace } = request;
  const { found, gaps } = await searchStores(context, request);
  const pod = request.pod ?? found?.lines.at(-1)?.pod;
  if (found === undefined || pod === undefined) return { reads: [], gaps };
  if ('replaces' in request) {
    const result = toResult(context, found, found.lines);
    return { reads: request.replaces.map((log): RecordedQuery => ({ query: { verb: 'logs', ...log }, result })), gaps };
  }
  const own = found.lines.filter((line) => (line.pod ?? pod) === pod);
  const reads = [...Map.groupBy(own, ({ container = '' }) => container)].slice(0, maxContainers).map(
    ([container, lines]): RecordedQuery => ({
      query: { verb: 'logs', namespace, pod, container, previous: false },
      result: toResult(context, found, lines),
    }),
  );
  const { owner, isAlerting } = request;
  return { reads, gaps, deletedPod: { namespace, name: pod, owner, ...(isAlerting && { isAlerting }) } };
}

async function searchStores({ cluster, settings }: StoreContext, request: LogRequest) {
  const { namespace, pod, range } = request;
  const filter = 'replaces' in request ? { container: request.container } : { workload: request.workload };
  // A sidecar may have written most of a pod's last lines.
  const limit = linesPerRecord * settings.logLines * ('replaces' in request ? 1 : 2);
  const search = { namespace, pod, ...filter, range, limit, budget: settings.signals ?? signalBudget };
  const ref = { type: 'log', kind: pod ? 'Pod' : 'Job', namespace, name: pod ?? filter.workload ?? '' } as const;
  const source = `logs of ${formatObjectRef(ref)}`;
  const stores = (cluster.evidenceSources ?? []).filter((client) => hasLogStore([client]));
  const gaps: EvidenceGap[] = [];
  const results = await Promise.allSettled(stores.map(async (store) => store.searchLogs?.(search)));
  for (const result of results) if (result.status === 'rejected') rethrowPostponed(result.reason);
  let found: Found | undefined;
  for (const [index, result] of results.entries())
    if (result.status === 'rejected') gaps.push({ source, ref, ...explainReadError(result.reason) });
    else if (result.value?.lines.length) found ??= { ...result.value, source: stores[index]?.name ?? '' };
  if (found === undefined && gaps.length === 0)
    gaps.push({
      source,
      ref,
      reason: `the cluster no longer has this log, and ${stores.map(({ name }) => name).join(' or ')} has no lines of it from ${range.from} to ${range.to}. Check that the logs of this namespace are shipped there`,
    });
  return { found, gaps };
}

function toResult({ settings, redactor, at }: StoreContext, found: Found, lines: Lines): QueryResult {
  const { source, link, truncated } = found;
  const times = lines.flatMap((line) => line.text.split('\n').map(() => line.at));
  const text = sanitizeLog(lines.map((line) => `${line.text}\n`).join(''), times.length, redactor, maxLogLength);
  // Redaction can join lines. Counted from the end, a line then looks newer only by the length of that secret.
  const ages = times.slice(1 - text.split('\n').length).map((time) => Math.round(10 * secondsBetween(time, at)) / 10);
  const stored = { source, ...(link && { link }), ...(truncated && { truncated: redactor.text(truncated) }) };
  const { samples, omitted, ...end } = foldLog(
    [splitLogRecords(text.split('\n').slice(0, -1), at, ages)],
    settings.logLines,
  );
  const earlier = { samples, sinceSeconds: ages[0] ?? 0, ...(omitted > 0 && { omitted }) };
  return { is: 'text', ...end, stored, ...(samples.length > 0 && { earlier }) };
}
