import pMap from 'p-map';
import { includesRevert, isRevertAction } from '../../contracts/changes/revert.ts';
import type { Instant } from '../../contracts/common/time.ts';
import { type Declarations, findDeclaration } from '../../contracts/config/declarations.ts';
import {
  type EvidenceQuery,
  formatQuery,
  type QueryResult,
  type RecordedQuery,
} from '../../contracts/diagnosis/cluster-state.ts';
import { isFailedRead } from '../../contracts/diagnosis/evidence.ts';
import type { FindingRecord, Incident } from '../../contracts/incidents/incident.ts';
import { isKnownKind, selectNamespace } from '../../contracts/kubernetes/any-kind.ts';
import { AnyKind, type Kind, type KubeObject } from '../../contracts/kubernetes/core.ts';
import type { Target } from '../../contracts/remediation/plan.ts';
import type { Proposal } from '../../contracts/remediation/remediation.ts';
import { deleteActionId } from '../../contracts/remediation/sequence.ts';
import { targetsCluster } from '../../contracts/remediation/step.ts';
import { listRules } from '../actions/action.ts';
import { listKnown } from '../actions/edit.ts';
import { dependentKinds } from '../actions/objects/deletion.ts';
import { listCallParts } from '../actions/registry.ts';
import { findObject } from '../actions/safety/effect.ts';
import {
  dependencyKinds,
  listRelatedKinds,
  listSafetyKinds,
  listSafetyLogs,
  mentionsReplicas,
  mentionsResources,
} from '../actions/safety/evidence.ts';
import { findScaled, listSaturationLogs } from '../actions/safety/headroom/kubernetes.ts';
import { readDatabases } from '../diagnosis/collect/databases.ts';
import { explainReadError } from '../diagnosis/collect/run-queries.ts';
import { longRunningKinds } from '../evidence/cluster/workloads/kinds.ts';
import { isDatabaseOnPath } from '../evidence/databases/servers.ts';
import { toTargetKey } from '../evidence/format.ts';
import { createClusterState, createEmptyState } from '../evidence/state/cluster-state.ts';
import type { ClusterState, LogQuery } from '../evidence/types.ts';
import { requireCluster } from '../platform/access/tenancy/clusters.ts';
import type { Cluster } from '../platform/ports/cluster.ts';
import type { Ports } from '../platform/ports/ports.ts';
import { fetchAwsStepState } from './aws-state.ts';
import type { CheckedPlan, CheckRefusal } from './check-plan.ts';
import { checkPlan } from './check-plan.ts';
import { fetchOwnedObjects } from './owned-objects.ts';

type ListQuery = Extract<EvidenceQuery, { verb: 'list' }>;

/**
 * Fetches the lists that the findings' actions are built from. Stored evidence cannot be used because it is redacted.
 *
 * @param sources - Those that can read the databases of a workload.
 * @throws MendgateError if a read fails in a way that a retry could fix.
 */
export function fetchPlanningState(
  cluster: Cluster,
  findings: readonly Pick<FindingRecord, 'analysis' | 'actions'>[],
  at: Instant,
  sources = cluster.evidenceSources,
): Promise<ClusterState> {
  const subjects = findings.flatMap(({ analysis, actions }) =>
    actions
      .flatMap((call) => listCallParts(call, call.target ?? analysis.object).map((part) => ({ ...part, call })))
      .map(({ action, target, call }) => {
        const reads = typeof action.reads === 'function' ? action.reads(target.kind) : action.reads;
        const written = listRules(action, target.kind).map(({ kind }) => kind);
        const checked = written.flatMap((kind) => [...listRelatedKinds(kind), ...listSafetyKinds(kind)]);
        return {
          target,
          reads: [...reads, ...checked],
          isRevert: isRevertAction(action.id),
          isDeletion: action.id === deleteActionId,
          mayScale: mentionsReplicas(call),
          mayResize: mentionsResources(call),
        };
      }),
  );
  return fetchState(cluster, subjects, at, sources);
}

/** Adds the team's declarations to the live state of a cluster. Without its ID, only those about AWS resources apply. */
export const addDeclarations = (
  state: ClusterState,
  declarations: Declarations,
  cluster: string | undefined,
): ClusterState => ({ ...state, findDeclaration: (resource) => findDeclaration(declarations, cluster, resource) });

/**
 * Checks a finished plan on the live state of what it changes, with the present guardrails and declarations.
 *
 * @throws MendgateError if a read fails in a way that a retry could fix.
 */
export async function checkLivePlan(
  ports: Pick<Ports, 'clusters' | 'aws' | 'settings'>,
  proposal: Pick<Proposal, 'plan' | 'cluster'>,
  incident: Incident,
  at: Instant,
): Promise<CheckedPlan | CheckRefusal> {
  const cluster = await fetchStepState(ports, proposal, incident, at);
  const aws = await fetchAwsStepState(ports.aws, proposal.plan, { at, session: incident.id });
  const declarations = (await ports.settings.read(incident.tenant, 'declarations')).value;
  return checkPlan(proposal.plan, {
    cluster: addDeclarations({ ...(cluster ?? createEmptyState(at)), aws }, declarations, proposal.cluster),
    guardrails: (await ports.settings.read(incident.tenant, 'guardrails')).value,
    findings: incident.diagnosis?.findings,
  });
}

/** Reads what a plan's steps change, and what their safety check needs. Returns undefined if none is in a cluster. */
export async function fetchStepState(
  { clusters }: Pick<Ports, 'clusters'>,
  proposal: Pick<Proposal, 'plan' | 'cluster'>,
  incident: Incident,
  at: Instant,
): Promise<ClusterState | undefined> {
  const { plan } = proposal;
  const subjects = plan.steps.filter(targetsCluster).map((step) => ({
    target: step.ref,
    reads: [
      ...listSafetyKinds(step.type === 'kubernetes.evict' ? 'Pod' : step.ref.kind),
      ...('dependents' in step ? dependentKinds : []),
    ],
    mayScale: 'changes' in step && mentionsReplicas(step.changes),
    mayResize: 'changes' in step && mentionsResources(step.changes),
    isRevert: includesRevert(plan.action),
    isDeletion: 'dependents' in step,
  }));
  if (subjects.length === 0) return undefined;
  return fetchState(await clusters.open(requireCluster(proposal), 'reader', { session: incident.id }), subjects, at);
}

/** An object to change, and the other kinds to list in its namespace. */
interface Subject {
  target: Target;
  reads: readonly Kind[];
  isRevert: boolean;
  isDeletion: boolean;
  mayScale: boolean;
  mayResize: boolean;
}

async function fetchState(
  cluster: Cluster,
  subjects: readonly Subject[],
  at: Instant,
  sources: Cluster['evidenceSources'] = [],
): Promise<ClusterState> {
  const unique = new Map(subjects.flatMap(listQueries).map((query) => [formatQuery(query), query]));
  const reads = await readSharedLists(cluster, [...unique.values()]);
  const record = { schema: 'mendgate.cluster-state/1', source: 'planning', at, reads } as const;
  const listed = createClusterState(record);
  const targets = new Map(subjects.map(({ target }) => [toTargetKey(target), target]));
  const reverted = new Set(subjects.filter(({ isRevert }) => isRevert).map(({ target }) => toTargetKey(target)));
  const queries = [...targets].flatMap(([key, target]) => listSafetyLogs(listed, target, reverted.has(key)));
  const scaled = subjects.flatMap(({ target, mayScale }) => (mayScale ? findObject(listed, target) : []));
  queries.push(...[...new Set(scaled)].flatMap((object) => listSaturationLogs(listed, object)));
  const logs = await pMap(queries, (query) => readLog(cluster, query), { concurrency: 8 });
  const mayGrow = subjects.some(({ mayScale, mayResize }) => mayScale || mayResize);
  const others = [...logs, ...(mayGrow ? await readAllPods(cluster, listed) : [])];
  const state = others.length === 0 ? listed : createClusterState({ ...record, reads: [...reads, ...others] });
  const databases = await readConnections(sources, listed, scaled);
  const namespaces = new Set(subjects.filter(({ isDeletion }) => isDeletion).map(({ target }) => target.namespace));
  const readOwned = async (namespace: string | undefined) =>
    [namespace, await fetchOwnedObjects(cluster, namespace)] as const;
  const ownedObjects = new Map(await pMap(namespaces, readOwned, { concurrency: 1 }));
  return { ...state, databases, ownedObjects, ownNamespace: await cluster.getOwnNamespace?.() };
}

/** The pods of a larger cluster take too long to list for each plan. The room on its nodes is then unknown. */
const maxNodesForAllPods = 50;

/** Reads the pods of all namespaces, which decide how much room the nodes have. A plan can do without them. */
async function readAllPods(cluster: Cluster, listed: ClusterState): Promise<RecordedQuery[]> {
  const nodes = listKnown(listed, 'Node', undefined).length;
  if (nodes === 0 || nodes > maxNodesForAllPods || listed.list('Pod', undefined).is === 'found') return [];
  return readSharedLists(cluster, [{ verb: 'list', kind: 'Pod' }]).catch(() => []);
}

/** Reads the connections of the databases that some workloads or their autoscalers use, without their catalogs. */
function readConnections(
  sources: NonNullable<Cluster['evidenceSources']>,
  listed: ClusterState,
  objects: readonly KubeObject[],
) {
  const workloads = objects.flatMap((object) => findScaled(listed, object));
  const cluster = { evidenceSources: sources.map(({ readCatalog: _, ...source }) => source) };
  return readDatabases({ cluster, settings: {}, isAwaited: true }, (database) =>
    isDatabaseOnPath(listed, workloads, database),
  );
}

/** Enough to reach the start of a container that has just migrated a database. */
const logLines = 1000;

async function readLog(cluster: Cluster, log: LogQuery): Promise<RecordedQuery> {
  const query = { verb: 'logs', ...log } as const;
  try {
    const text = await cluster.logs({ ...log, lines: logLines });
    return { query, result: text === undefined ? { is: 'absent' } : { is: 'text', text } };
  } catch (error) {
    // The kubelet that serves the log may be part of the incident.
    return { query, result: { is: 'unknown', ...explainReadError(error) } };
  }
}

function listQueries({ target: { kind: targetKind, namespace }, reads, mayScale }: Subject): ListQuery[] {
  const own = AnyKind.safeParse(targetKind).data;
  if (own === undefined) return [];
  const operated = isKnownKind(own) ? [] : longRunningKinds;
  return [own, ...operated, ...listRelatedKinds(own), ...reads, ...(mayScale ? dependencyKinds : [])].map((kind) => ({
    verb: 'list',
    kind,
    namespace: selectNamespace(kind, namespace),
  }));
}

interface SharedRead<T> {
  result: Promise<T>;
  /** True until the previous read with the same key has ended. */
  queued: boolean;
}

/**
 * Returns a function that shares reads with the same key between concurrent plans. A caller only joins a read that has not
 * started, and therefore never sees state from before its call.
 */
function createReadSharer<T>() {
  const latestReads = new WeakMap<Cluster, Map<string, SharedRead<T>>>();
  return (cluster: Cluster, key: string, start: () => Promise<T>): Promise<T> => {
    const reads = latestReads.get(cluster) ?? new Map<string, SharedRead<T>>();
    latestReads.set(cluster, reads);
    const previous = reads.get(key);
    if (previous?.queued) return previous.result;

    const result = Promise.allSettled([previous?.result])
      .then(() => {
        read.queued = false;
        return start();
      })
      .finally(() => {
        if (reads.get(key) === read) reads.delete(key);
      });
    const read: SharedRead<T> = { result, queued: true };
    reads.set(key, read);
    return result;
  };
}

const shareList = createReadSharer<QueryResult>();
const shareLists = createReadSharer<RecordedQuery[]>();

/**
 * Reads lists so that N faults in a namespace do not cause N reads of each. Plans that need the same lists share all of them
 * together, because a short list is read before the next plan asks for it. Other plans share what they have in common.
 */
const readSharedLists = (cluster: Cluster, queries: readonly ListQuery[]): Promise<RecordedQuery[]> =>
  shareLists(cluster, queries.map(formatQuery).sort().join('\n'), () =>
    Promise.all(
      queries.map(async (query) => ({
        query,
        result: await shareList(cluster, formatQuery(query), () => readList(cluster, query)),
      })),
    ),
  );

async function readList(cluster: Cluster, { kind, namespace }: ListQuery): Promise<QueryResult> {
  try {
    return { is: 'objects', objects: await cluster.list(kind, namespace) };
  } catch (error) {
    const failure = explainReadError(error);
    if (isFailedRead(failure) && failure.cause !== 'forbidden') throw error;
    return { is: 'unknown', ...failure };
  }
}
