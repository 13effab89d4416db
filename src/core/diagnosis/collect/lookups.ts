import type { EvidenceQuery } from '../../../contracts/diagnosis/cluster-state.ts';
import type { KubeObject } from '../../../contracts/kubernetes/core.ts';
import type { Target } from '../../../contracts/remediation/plan.ts';
import { isWorkloadKind } from '../../evidence/cluster/workloads/kinds.ts';
import { getWorkloadView, listHealthyPods } from '../../evidence/cluster/workloads/workload-view.ts';
import { toObjectKey, toTargetKey } from '../../evidence/format.ts';
import { memoizeByState } from '../../evidence/state/list-cache.ts';
import type { ClusterState, LogQuery } from '../../evidence/types.ts';
import { collectedNamespaces } from '../../evidence/types.ts';
import { findSubject } from '../revalidate.ts';
import { listRelatedWorkloads } from './related-workloads.ts';

/** The part of a cluster that a check is about. */
export interface CheckScope {
  /** Undefined for the whole cluster. */
  namespace: string | undefined;
  /** The logs of these objects and of their related workloads may be read. */
  logsOf: readonly Target[];
}

/** Replicas usually fail in the same way. */
const maxPodsPerGroup = 3;

/**
 * Returns a view of a state that reports the query behind each lookup. It offers the logs of a sample of pods, whether or
 * not they have been read, so that a check asks for those that it would use.
 */
export function trackLookups(
  state: ClusterState,
  scope: CheckScope,
  onLookup: (query: EvidenceQuery) => void,
): ClusterState {
  // The choice of pods can itself look at logs, so it gets a view that offers none.
  const objects = trackObjectLookups(state, scope, onLookup);
  const isOffered = (namespace: string | undefined, name: string) =>
    [sampleOwnPods, sampleRelatedPods].some((sample) =>
      sample(objects, scope).has(toTargetKey({ kind: 'Pod', namespace, name })),
    );
  const track = (query: LogQuery) => {
    if (isOffered(query.namespace, query.pod)) onLookup({ verb: 'logs', ...query });
    return query;
  };
  return {
    ...objects,
    logs: (query) => state.logs(track(query)),
    peekLog: (query) => state.peekLog(track(query)),
    hasLogQuery: (pod) => state.hasLogQuery(pod) || isOffered(pod.namespace, pod.name),
    listLogNamespaces: () =>
      [
        ...new Set([
          ...state.listLogNamespaces(),
          ...listWorkloads(objects, scope).flatMap(({ metadata }) => metadata.namespace ?? []),
        ]),
      ].sort(),
  };
}

const trackObjectLookups = (
  state: ClusterState,
  scope: CheckScope,
  onLookup: (query: EvidenceQuery) => void,
): ClusterState => ({
  ...state,
  // A value that was cached for another view would hide the lookups that it needs.
  listCacheKey: {},
  list(kind, namespace) {
    const result = state.list(kind, namespace);
    // A joined list is found as soon as one of its parts is.
    if (result.is === 'unknown' || namespace === collectedNamespaces) onLookup({ verb: 'list', kind, namespace });
    return result;
  },
  get(ref) {
    const result = state.get(ref);
    if (result.is === 'unknown') onLookup({ verb: 'list', kind: ref.kind, namespace: ref.namespace });
    return result;
  },
  signals(of, namespace) {
    const result = state.signals(of, namespace);
    if (result.is === 'absent' || namespace === collectedNamespaces) onLookup({ verb: 'signals', of, namespace });
    return result;
  },
  listCustomResources() {
    onLookup({ verb: 'custom-resources', namespace: scope.namespace });
    return state.listCustomResources();
  },
});

const findSubjects = (cluster: ClusterState, { logsOf }: CheckScope): KubeObject[] =>
  logsOf.map((target) => findSubject(cluster, target)).flatMap((found) => (found.is === 'found' ? found.object : []));

const listWorkloads = memoizeByState((cluster, scope: CheckScope) =>
  listRelatedWorkloads(cluster, findSubjects(cluster, scope)),
);

const sampleOwnPods = memoizeByState((cluster, scope: CheckScope) => samplePods(cluster, findSubjects(cluster, scope)));
const sampleRelatedPods = memoizeByState((cluster, scope: CheckScope) =>
  samplePods(cluster, listWorkloads(cluster, scope)),
);

function samplePods(cluster: ClusterState, objects: readonly KubeObject[]): ReadonlySet<string> {
  const pods = objects.flatMap((object) => {
    const result = isWorkloadKind(object.kind) ? getWorkloadView(cluster, object) : undefined;
    if (result?.is !== 'found') return [];
    const { view } = result;
    const groups = [view.problems.map(({ pod }) => pod), view.pods, listHealthyPods(view).slice(0, 1)];
    return groups.flatMap((group) => group.slice(0, maxPodsPerGroup));
  });
  return new Set(pods.map(toObjectKey));
}
