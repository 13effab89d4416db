import type { ClusterStateRecord } from '../../../contracts/diagnosis/cluster-state.ts';
import { isUncollected } from '../../../contracts/diagnosis/evidence.ts';
import { isKnownKind } from '../../../contracts/kubernetes/any-kind.ts';
import { type Kind, kinds } from '../../../contracts/kubernetes/core.ts';

/** API groups that many clusters do not install. */
export const optionalApiGroups: ReadonlySet<string> = new Set([
  'metrics.k8s.io',
  'gateway.networking.k8s.io',
  'argoproj.io',
]);

/** Lists the kinds that were not collected in any namespace and therefore not analyzed, sorted by name. */
export function listUncollectedKinds({ reads }: ClusterStateRecord): Kind[] {
  const uncollected = new Set<Kind>();
  const collected = new Set<Kind>();
  for (const { query, result } of reads) {
    if (query.verb !== 'list' || !isKnownKind(query.kind)) continue;
    if (optionalApiGroups.has(kinds[query.kind].group)) continue;
    (result.is === 'unknown' && isUncollected(result) ? uncollected : collected).add(query.kind);
  }
  return [...uncollected.difference(collected)].sort();
}
