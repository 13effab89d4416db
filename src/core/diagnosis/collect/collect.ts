import type { Change } from '../../../contracts/changes/change.ts';
import { listChangedOtherKinds } from '../../../contracts/changes/history.ts';
import type { Resource } from '../../../contracts/common/resource.ts';
import {
  type ClusterStateRecord,
  type EvidenceQuery,
  formatQuery,
  type RecordedQuery,
} from '../../../contracts/diagnosis/cluster-state.ts';
import { SignalType } from '../../../contracts/diagnosis/signals.ts';
import { type AnyKind, type Kind, type KubeObject, kinds as kindInfo } from '../../../contracts/kubernetes/core.ts';
import { verificationKinds, workloadKinds } from '../../evidence/cluster/workloads/kinds.ts';
import { toTarget } from '../../evidence/finding.ts';
import { createClusterState, getClusterState } from '../../evidence/state/cluster-state.ts';
import type { LogQuery } from '../../evidence/types.ts';
import { createEvidenceRedactor } from '../../platform/common/evidence-redactor.ts';
import type { Cluster } from '../../platform/ports/cluster.ts';
import { findCandidates } from '../candidates.ts';
import { causes } from '../causes/registry.ts';
import { getScopeNamespace, type Scope } from '../scope.ts';
import { addStoredLogs, hasLogStore } from '../stored-logs/read.ts';
import { listMissingLogs } from '../stored-logs/requests.ts';
import { isExplainedOnPath, listUnrelatedWorkloads } from './alert-path.ts';
import { isSystemFailing, listCalledNamespaces, systemNamespace, systemQueries } from './called-namespaces.ts';
import { mergeChanges } from './changes.ts';
import { getDrainQueries, getUnhealthyPodLogQueries, planFollowUpQueries } from './follow-up-queries.ts';
import { addLogHistory } from './log-history.ts';
import { listNeighborNamespaces, listSuspectNodes } from './neighbor-namespaces.ts';
import { createLogQueryResolver, type QueryContext, runQueries } from './run-queries.ts';

/** How many times the results of follow-up queries may lead to further queries. */
const maxRounds = 3;

export type { Scope } from '../scope.ts';

/** The kinds that every diagnosis lists. */
export const collectedKinds: ReadonlySet<Kind> = new Set([
  ...workloadKinds,
  ...verificationKinds,
  ...causes.flatMap((cause) => [...cause.kinds, ...cause.requiredKinds]),
]);

/** These lists take the longest, so they are started first. */
const largestKinds: readonly AnyKind[] = ['Event', 'Pod'];
const largestFirst = (query: EvidenceQuery): number =>
  query.verb === 'list' && largestKinds.includes(query.kind) ? 0 : 1;

/** Each costs as many requests as the scope itself. */
const maxCalledNamespaces = 3;

type CollectOptions = Omit<QueryContext, 'onChange' | 'cluster' | 'redactor'> & {
  cluster: QueryContext['cluster'] & Pick<Cluster, 'toClusterTime' | 'evidenceSources'>;
  source: string;
  scope: Scope;
  /** What the alerts are about. Workloads off their path get follow-up queries only if nothing on it explains them. */
  alerting?: readonly Resource[] | undefined;
  /** Whether a namespace that the workloads in scope depend on may be read too. Without it, none is. */
  mayFollow?: (namespace: string) => boolean | Promise<boolean>;
  /** Corrects for local clock skew. For read-only use: remediation compares evidence with its own local timestamps. */
  useClusterClock?: true;
};

/**
 * Collects the evidence for all causes: lists and signals first, then follow-up queries up to the configured limits.
 *
 * @returns A sanitized record with `reads` in request order. Failed reads are recorded as `unknown`.
 */
export async function collectClusterState(options: CollectOptions): Promise<ClusterStateRecord> {
  const { mayFollow } = options;
  const namespace = getScopeNamespace(options.scope);
  let record = await collectScope(options);
  if (namespace === undefined || mayFollow === undefined) return record;
  const namespaces = new Set([namespace]);
  async function follow(called: string): Promise<void> {
    namespaces.add(called);
    const known = new Set(record.reads.map(({ query }) => formatQuery(query)));
    const { reads } = await collectScope({ ...options, alerting: [], scope: { namespace: called } });
    const added = reads.filter(({ query }) => !known.has(formatQuery(query)));
    record = { ...record, reads: [...record.reads, ...added], calledNamespaces: [...namespaces].slice(1) };
  }
  const canFollow = async (called: string) => !namespaces.has(called) && mayFollow(called);
  for (const caller of namespaces)
    for (const called of listCalledNamespaces(getClusterState(record), caller))
      if (namespaces.size <= maxCalledNamespaces && (await canFollow(called))) await follow(called);
  for (const neighbor of await probeNeighbors(options, record, namespace))
    if (namespaces.size <= maxCalledNamespaces && (await canFollow(neighbor))) await follow(neighbor);
  if ((await canFollow(systemNamespace)) && (await probeSystem(options, record))) await follow(systemNamespace);
  return addDrainReads(options, record, namespace);
}

/** A drain moves the pods of every namespace. Its reads are kept only if the pods could be listed, and all may be shown. */
async function addDrainReads(options: CollectOptions, record: ClusterStateRecord, namespace: string) {
  const known = new Set(record.reads.map(({ query }) => formatQuery(query)));
  const queries = getDrainQueries(getClusterState(record), namespace).filter((query) => !known.has(formatQuery(query)));
  if (queries.length === 0 || !(await options.mayFollow?.(systemNamespace))) return record;
  const redactor = createEvidenceRedactor(await options.cluster.getRedactionKey?.());
  const reads = await runQueries({ ...options, redactor }, queries, {});
  if (reads[0]?.result.is !== 'objects' || reads[0].result.omittedNamespaces) return record;
  const objects = reads.flatMap(({ result }) => (result.is === 'objects' ? result.objects : []));
  for (const name of new Set(objects.flatMap(({ metadata }) => metadata.namespace ?? [])))
    if (!(await options.mayFollow?.(name))) return record;
  return { ...record, reads: [...record.reads, ...reads] };
}

/** Returns the state with some more reads. They are not kept, so a role that is limited to its own namespaces gets no evidence gap. */
async function peek(options: CollectOptions, record: ClusterStateRecord, queries: readonly EvidenceQuery[]) {
  const redactor = createEvidenceRedactor(await options.cluster.getRedactionKey?.());
  const reads = await runQueries({ ...options, redactor }, queries, {});
  return createClusterState({ ...record, reads: [...record.reads, ...reads] });
}

const probeSystem = async (options: CollectOptions, record: ClusterStateRecord): Promise<boolean> =>
  isSystemFailing(await peek(options, record, systemQueries));

/** The pods of all namespaces are listed only if a node may be at fault. */
async function probeNeighbors(options: CollectOptions, record: ClusterStateRecord, namespace: string) {
  const nodes = listSuspectNodes(getClusterState(record), namespace);
  if (nodes.length === 0) return [];
  return listNeighborNamespaces(await peek(options, record, [{ verb: 'list', kind: 'Pod' }]), nodes);
}

async function collectScope(options: CollectOptions): Promise<ClusterStateRecord> {
  const { source, scope, settings, alerting = [] } = options;
  const namespace = getScopeNamespace(scope);
  // Sorted so that the record does not depend on the order of the analyzer registry.
  const kinds = [...collectedKinds].sort();
  const queries = [
    ...kinds.map(
      (kind): EvidenceQuery => ({
        verb: 'list',
        kind,
        ...(namespace !== undefined && kindInfo[kind].namespaced && { namespace }),
      }),
    ),
    ...getSignalQueries(options, namespace),
  ];
  if (options.cluster.listCustomResources)
    queries.push({ verb: 'custom-resources', ...(namespace !== undefined && { namespace }) });
  const changes: Change[] = [];
  const redactor = createEvidenceRedactor(await options.cluster.getRedactionKey?.());
  // The history goes first: it must list the objects itself, and the lists below can then be shared with it.
  const history = options.cluster.readHistory?.(namespace);
  await Promise.allSettled([history]);
  const cluster = history ? { ...options.cluster, readHistory: () => history } : options.cluster;
  const results = await runQueries(
    { ...options, cluster, redactor, onChange: (change) => changes.push(change) },
    queries,
    {
      priority: largestFirst,
    },
  );
  // No list above has these objects, and the revert of a change starts from the present state.
  const recorded = results.flatMap(({ result }) => (result.is === 'changes' ? result.items : []));
  const lookups = listChangedOtherKinds(recorded).map((ref): EvidenceQuery => ({ verb: 'get', ...ref }));
  results.push(...(await runQueries({ ...options, redactor }, lookups, {})));
  const reads = mergeChanges([...results, ...getUnlistedNamespaceGaps(options, kinds)], changes, namespace);
  const at = (options.useClusterClock ? options.cluster.toClusterTime?.(options.at) : undefined) ?? options.at;
  let skipped: KubeObject[] = [];
  // The record is replaced only when it gains reads, so that later steps reuse what the last round worked out.
  let record: ClusterStateRecord = { schema: 'mendgate.cluster-state/1', source, at, reads };
  const completed = new Set(queries.map(formatQuery));
  // A snapshot stores current and previous logs in separate files, which may differ.
  const resolveEquivalent = options.cluster.hasLocalLogs
    ? (query: EvidenceQuery) => ({ query })
    : createLogQueryResolver(reads);
  let budget = settings.maxFollowUpQueries;
  async function followUp(focus: readonly Resource[]): Promise<void> {
    for (let round = 0; round < maxRounds && budget > 0; round += 1) {
      const state = getClusterState(record);
      skipped = listUnrelatedWorkloads(state, scope, focus);
      const next = planFollowUpQueries(state, scope, { hasLocalLogs: cluster.hasLocalLogs, skipped })
        .filter((query) => !completed.has(formatQuery(query)))
        .slice(0, budget);
      if (next.length === 0) break;
      for (const query of next) completed.add(formatQuery(query));
      budget -= next.length;
      const added = await runQueries({ ...options, redactor, at }, next, { resolveEquivalent });
      record = { ...record, reads: [...record.reads, ...added] };
    }
  }
  await followUp(alerting);
  if (skipped.length > 0 && !isExplainedOnPath(getClusterState(record), scope, alerting)) await followUp([]);
  if (skipped.length > 0) record = { ...record, skippedWorkloads: skipped.map(toTarget) };
  return completeLogs({ ...options, redactor, at }, record);
}

/** Reads the long logs of failing pods by time, or all if there are few, and asks log stores for the missing ones. */
async function completeLogs(context: CollectOptions & QueryContext, first: ClusterStateRecord) {
  function listSelected() {
    const state = getClusterState(first);
    const { candidates } = findCandidates(state, context.scope, []);
    return candidates.flatMap((workload) => getUnhealthyPodLogQueries(state, workload));
  }
  const reads = await addLogHistory(context, () => context, first.reads, { listSelected, withOthers: true });
  const record = reads.every((read, index) => read === first.reads[index]) ? first : { ...first, reads };
  if (!hasLogStore(context.cluster.evidenceSources)) return record;
  const requests = listMissingLogs(getClusterState(record), context.scope);
  return addStoredLogs(context, record, requests);
}

/**
 * Records the namespaces missing from a snapshot's cluster-wide lists, which would otherwise appear empty. A namespaced
 * query already fails.
 */
function getUnlistedNamespaceGaps({ cluster, scope }: CollectOptions, kinds: readonly Kind[]): RecordedQuery[] {
  if (getScopeNamespace(scope) !== undefined) return [];
  return (cluster.missingLists ?? [])
    .filter(({ kind }) => kinds.includes(kind))
    .map(({ kind, namespace, ...failure }) => ({
      query: { verb: 'list', kind, namespace },
      result: { is: 'unknown', ...failure },
    }));
}

/** Returns only the queries that the cluster has a source for. */
function getSignalQueries({ cluster }: CollectOptions, namespace: string | undefined): EvidenceQuery[] {
  return SignalType.options
    .filter((of) => cluster.signals !== undefined || (of === 'changes' && cluster.readHistory !== undefined))
    .map((of) => ({ verb: 'signals', of, ...(namespace !== undefined && { namespace }) }));
}

/**
 * Lists the logs that a diagnosis of this cluster reads. A snapshot must include them to produce the same result as the
 * live cluster.
 */
export async function listRequiredLogs(options: Parameters<typeof collectClusterState>[0]): Promise<LogQuery[]> {
  const { reads } = await collectClusterState(options);
  return reads.flatMap(({ query }) => {
    if (query.verb !== 'logs') return [];
    const { namespace, pod, container, previous } = query;
    return [{ namespace, pod, container, previous }];
  });
}
