import type { Instant } from '../../../contracts/common/time.ts';
import {
  type ClusterStateRecord,
  type EvidenceQuery,
  formatQuery,
  type QueryResult,
} from '../../../contracts/diagnosis/cluster-state.ts';
import type { FailedRead } from '../../../contracts/diagnosis/evidence.ts';
import { isFailedRead, type ReadFailure, toReadFailure } from '../../../contracts/diagnosis/evidence.ts';
import { isInNamespace, type SignalItem, type SignalType } from '../../../contracts/diagnosis/signals.ts';
import { getKindGroup, selectNamespace } from '../../../contracts/kubernetes/any-kind.ts';
import type { AnyKind, KubeObject, ObjectRef } from '../../../contracts/kubernetes/core.ts';
import { citeQuery, toEvidenceGap } from '../../../views/diagnosis/provenance.ts';
import type { ClusterState, LogQuery, UnknownResult } from '../types.ts';
import { collectedNamespaces } from '../types.ts';
import { getListCacheKey, memoizeByObject } from './list-cache.ts';
import { optionalApiGroups } from './uncollected.ts';

type ListResult = ReturnType<ClusterState['list']>;

/** Supplementary kinds whose absence is not an evidence gap. */
const optionalKinds: ReadonlySet<AnyKind> = new Set(['PodMetrics', 'NodeMetrics']);
/** For a group that every cluster has, "not served" means that the endpoint is not a Kubernetes API server. */
const isAbsentKind = (kind: AnyKind, { cause }: ReadFailure): boolean =>
  optionalApiGroups.has(getKindGroup(kind)) && cause === 'not_served';

const graphKinds: ReadonlySet<AnyKind> = new Set([
  'Pod',
  'Service',
  'Deployment',
  'StatefulSet',
  'DaemonSet',
  'ReplicaSet',
]);
const isTransient = (failure: ReadFailure): boolean => isFailedRead(failure) && failure.cause !== 'forbidden';
const notRequested: ReadFailure = { cause: 'not_requested', reason: 'not collected' };

/** Returns the same view for the same record, so that its users share what is memoized for it. */
export const getClusterState = memoizeByObject(
  (record: ClusterStateRecord): ClusterState => createClusterState(record),
);

/**
 * Creates a queryable view of a stored record. Lists are sorted so that response order cannot affect a diagnosis.
 *
 * `listGaps` returns the lookups so far that were `unknown`, except those for resource metrics.
 */
export function createClusterState(record: ClusterStateRecord): ClusterState & { listGaps(): FailedRead[] } {
  const results = new Map<string, QueryResult>();
  const podsWithLogQueries = new Map<string | undefined, Set<string>>();
  const queriedSignals = new Set<SignalType>();
  for (const { query, result } of record.reads) {
    const key = formatQuery(query);
    if (!results.has(key)) results.set(key, result);
    if (query.verb === 'signals') queriedSignals.add(query.of);
    if (query.verb !== 'logs') continue;
    const pods = podsWithLogQueries.get(query.namespace) ?? new Set<string>();
    podsWithLogQueries.set(query.namespace, pods.add(query.pod));
  }
  const lists = new Map<AnyKind, Map<string | undefined, ListResult>>();
  const gaps = new Map<string, ReadFailure>();

  const unknownResult = (query: EvidenceQuery, failure: ReadFailure | string): UnknownResult => ({
    is: 'unknown',
    ...toEvidenceGap(citeQuery(query), failure),
  });
  const trackGap = <A extends { is: string }>(result: A | UnknownResult, kind?: AnyKind): A | UnknownResult => {
    if (isUnknown(result) && !(kind && optionalKinds.has(kind))) gaps.set(result.source, toReadFailure(result));
    return result;
  };

  function readList(kind: AnyKind, namespace: string | undefined): ListResult {
    if (namespace === collectedNamespaces) return joinLists(kind);
    const query = { verb: 'list', kind, namespace } as const;
    const exact = results.get(formatQuery(query));
    if (exact !== undefined) {
      if (exact.is === 'objects') return { is: 'found', objects: getSorted(exact.objects) };
      if (exact.is === 'unknown' && isAbsentKind(kind, exact)) return { is: 'found', objects: [] };
      return unknownResult(query, exact.is === 'unknown' ? exact : 'unexpected result type');
    }
    if (namespace === undefined) return unknownResult(query, notRequested);
    const whole = results.get(formatQuery({ verb: 'list', kind }));
    if (whole?.is === 'objects' && whole.omittedNamespaces?.includes(namespace))
      return unknownResult(query, { cause: 'forbidden', reason: 'forbidden' });
    const clusterWide = list(kind, undefined);
    if (clusterWide.is === 'unknown')
      return clusterWide.cause === 'not_requested' ? unknownResult(query, notRequested) : clusterWide;
    return { is: 'found', objects: filterByNamespace(clusterWide.objects, namespace) };
  }

  function joinLists(kind: AnyKind): ListResult {
    const clusterWide = list(kind, undefined);
    if (clusterWide.is === 'found') return clusterWide;
    const parts = listCollectedNamespaces(record).map((namespace) => list(kind, namespace));
    const found = parts.filter((part) => part.is === 'found');
    if (found.length > 1) return { is: 'found', objects: found.flatMap(({ objects }) => objects) };
    return found[0] ?? parts[0] ?? clusterWide;
  }

  function list(kind: AnyKind, requestedNamespace: string | undefined): ListResult {
    const namespace = selectNamespace(kind, requestedNamespace);
    const namespaceLists = lists.get(kind) ?? new Map<string | undefined, ListResult>();
    lists.set(kind, namespaceLists);
    let found = namespaceLists.get(namespace);
    if (found === undefined) {
      found = readList(kind, namespace);
      namespaceLists.set(namespace, found);
    }
    return found;
  }

  function get(ref: ObjectRef): ReturnType<ClusterState['get']> {
    const query = { verb: 'get', ...ref } as const;
    const direct = results.get(formatQuery(query));
    if (direct?.is === 'object') return { is: 'found', object: direct.object, fetchedDirectly: true };
    if (direct?.is === 'absent') return { is: 'absent' };
    if (direct !== undefined) return unknownResult(query, direct.is === 'unknown' ? direct : 'unexpected result type');
    // Fall back to the list of this kind.
    const listed = list(ref.kind, ref.namespace);
    if (listed.is === 'unknown') return unknownResult(query, listed);
    const object = listed.objects.find(
      (item) => item.metadata.name === ref.name && item.metadata.namespace === ref.namespace,
    );
    return object === undefined ? { is: 'absent' } : { is: 'found', object };
  }

  function logs(log: LogQuery): ReturnType<ClusterState['logs']> {
    const query = { verb: 'logs', ...log } as const;
    const result = results.get(formatQuery(query));
    if (result?.is === 'text') return { ...result, is: 'found' };
    if (result?.is === 'absent') return { is: 'absent' };
    if (result === undefined) return unknownResult(query, notRequested);
    return unknownResult(query, result.is === 'unknown' ? result : 'unexpected result type');
  }

  /** Cached so that callers can use a namespace's signal array as a cache key. */
  const signalCache = new Map<string, ReturnType<ClusterState['signals']>>();
  function signals(type: SignalType, namespace: string | undefined): ReturnType<ClusterState['signals']> {
    if (!queriedSignals.has(type)) return { is: 'absent' };
    const key = formatQuery({ verb: 'signals', of: type, namespace });
    const cached = signalCache.get(key);
    if (cached !== undefined) return cached;
    const found = namespace === collectedNamespaces ? joinSignals(type) : readSignals(type, namespace);
    signalCache.set(key, found);
    return found;
  }

  function joinSignals(type: SignalType): ReturnType<ClusterState['signals']> {
    const clusterWide = signals(type, undefined);
    if (clusterWide.is !== 'absent') return clusterWide;
    const parts = listCollectedNamespaces(record).map((namespace) => signals(type, namespace));
    const found = parts.filter((part) => part.is === 'found');
    if (parts.length === 1 || found.length === 0) return parts.find(isUnknown) ?? parts[0] ?? clusterWide;
    const gaps = parts.flatMap((part) =>
      part.is === 'unknown' ? toReadFailure(part) : part.is === 'found' ? (part.gaps ?? []) : [],
    );
    // An item without a namespace is in every part.
    const distinct = new Map(found.flatMap(({ items }) => items.map((item) => [JSON.stringify(item), item] as const)));
    return { is: 'found', items: [...distinct.values()], gaps };
  }

  function readSignals(type: SignalType, namespace: string | undefined): ReturnType<ClusterState['signals']> {
    const query = { verb: 'signals', of: type, namespace } as const;
    const result = results.get(formatQuery(query));
    if (result?.is === type) return { ...result, is: 'found' };
    if (result?.is === 'unknown') return unknownResult(query, result);
    if (namespace === undefined || result !== undefined) return { is: 'absent' };
    const clusterWide = signals(type, undefined);
    return clusterWide.is === 'found'
      ? { ...clusterWide, items: clusterWide.items.filter((item) => isInNamespace(item, namespace)) }
      : clusterWide;
  }

  return {
    at: record.at,
    aws: record.aws,
    addressChecks: record.addressChecks,
    databases: record.databases,
    commits: record.commits,
    refusedWrites: record.refusedWrites,
    listInterruptedReads: () =>
      record.reads.flatMap(({ query, result }) =>
        query.verb === 'list' && graphKinds.has(query.kind) && result.is === 'unknown' && isTransient(result)
          ? toEvidenceGap(citeQuery(query), result)
          : [],
      ),
    listCustomResources: () =>
      record.reads.flatMap(({ query, result }) =>
        query.verb === 'custom-resources' && result.is === 'objects' ? result.objects : [],
      ),
    listCacheKey: getListCacheKey(record),
    list: (kind, namespace) => trackGap(list(kind, namespace), kind),
    get: (ref) => trackGap(get(ref), ref.kind),
    logs: (query) => trackGap(logs(query)),
    peekLog(query) {
      const result = results.get(formatQuery({ verb: 'logs', ...query }));
      return result?.is === 'text' ? result : undefined;
    },
    listLogNamespaces: () => [...podsWithLogQueries.keys()].flatMap((namespace) => namespace ?? []).sort(),
    hasLogQuery: ({ namespace, name }) => podsWithLogQueries.get(namespace ?? '')?.has(name) === true,
    // The result was looked up by signal type, so the cast is safe.
    signals: <S extends SignalType>(type: S, namespace: string | undefined) =>
      trackGap(signals(type, namespace)) as { is: 'found'; items: SignalItem<S>[] } | { is: 'absent' } | UnknownResult,
    listGaps: () =>
      [...gaps].map(([source, failure]) => ({ source, ...failure })).sort((a, b) => compareStrings(a.source, b.source)),
  };
}

/** Lists the namespaces whose pods were requested one by one, sorted. */
export const listCollectedNamespaces = memoizeByObject(({ reads }: ClusterStateRecord): string[] =>
  [
    ...new Set(reads.flatMap(({ query }) => (query.verb === 'list' && query.kind === 'Pod' && query.namespace) || [])),
  ].sort(),
);

/** Returns the gap that an unknown result leaves. */
export const toGap = ({ is: _, ...gap }: UnknownResult): FailedRead => gap;

const isUnknown = (result: { is: string }): result is UnknownResult => result.is === 'unknown';

/** Compares strings by code unit, which is independent of the locale. */
export const compareStrings = (a: string, b: string): number => (a < b ? -1 : a > b ? 1 : 0);

const toSortKey = (object: KubeObject): string => `${object.metadata.namespace ?? ''}\n${object.metadata.name}`;

/** Cached so that every collection round gets the same array and downstream caches stay valid. */
const getSorted = memoizeByObject(sortAndDeduplicate);

const byNamespace = new WeakMap<readonly KubeObject[], ReadonlyMap<string | undefined, KubeObject[]>>();
/** Groups the list once and returns the same array for every lookup of a namespace. */
function filterByNamespace(objects: readonly KubeObject[], namespace: string): KubeObject[] {
  let groups = byNamespace.get(objects);
  if (groups === undefined) {
    groups = Map.groupBy(objects, (object) => object.metadata.namespace);
    byNamespace.set(objects, groups);
  }
  return groups.get(namespace) ?? [];
}

function sortAndDeduplicate(objects: readonly KubeObject[]): KubeObject[] {
  if (objects.every((object, index) => index === 0 || isAfter(object, objects[index - 1]))) return [...objects];
  const keyed = objects.map((object) => ({ object, key: toSortKey(object) }));
  keyed.sort((a, b) => compareStrings(a.key, b.key) || newerFirst(a.object, b.object));
  // A multi-file snapshot can contain an object twice. Keep the newer version.
  return keyed.filter((item, index) => item.key !== keyed[index - 1]?.key).map((item) => item.object);
}

/** Used to skip sorting, because the API server already returns objects in this order. */
function isAfter({ metadata: a }: KubeObject, previous: KubeObject | undefined): boolean {
  const b = previous?.metadata;
  return a.namespace === b?.namespace ? a.name > (b?.name ?? '') : (a.namespace ?? '') > (b?.namespace ?? '');
}

function newerFirst(a: KubeObject, b: KubeObject): number {
  const difference = Number(b.metadata.resourceVersion ?? 0) - Number(a.metadata.resourceVersion ?? 0);
  return (Number.isFinite(difference) ? difference : 0) || compareStrings(JSON.stringify(a), JSON.stringify(b));
}

/** Creates a state in which nothing has been read, for a check that needs no object. */
export const createEmptyState = (at: Instant): ClusterState =>
  createClusterState({ schema: 'mendgate.cluster-state/1', source: 'planning', at, reads: [] });
