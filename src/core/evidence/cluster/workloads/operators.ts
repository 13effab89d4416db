import type { KubeObject } from '../../../../contracts/kubernetes/core.ts';
import { memoizeByLists } from '../../state/list-cache.ts';
import type { ClusterState } from '../../types.ts';
import { filterTopLevel } from './kinds.ts';
import { normalizeWorkload } from './normalize.ts';
import { getWorkloadView, listHealthyPods } from './workload-view.ts';

/** Name patterns of well-known operators, by the resource they provision. */
const operatorPatterns = {
  nodes: /(?:^|[/-])(?:karpenter|cluster-autoscaler|machine-(?:api|controller)|capi-controller)/,
  secrets:
    /external-?secrets?|sealed-?secrets|secrets-(?:operator|store)|secret-(?:generator|manager)|(?:^|\/)cert-manager(?:-controller)?(?:$|:|@)|replicator|reflector/,
} as const;

/** Finds the operators that provision nodes or Secrets, regardless of their health. */
export const findOperators = memoizeByLists((cluster, resource: keyof typeof operatorPatterns): readonly KubeObject[] =>
  findWorkloadsMatching(cluster, operatorPatterns[resource]),
);

/** Whether a workload has no healthy pod. An operator needs only one; other replicas are on standby. */
export function isWorkloadDown(cluster: ClusterState, object: KubeObject): boolean {
  const result = getWorkloadView(cluster, object);
  return result.is === 'found' && listHealthyPods(result.view).length === 0;
}

/** Finds the workloads whose name or container image matches the pattern. */
export function findWorkloadsMatching(cluster: ClusterState, pattern: RegExp): KubeObject[] {
  return (['DaemonSet', 'Deployment', 'StatefulSet'] as const).flatMap((kind) => {
    const listed = cluster.list(kind, undefined);
    const workloads = listed.is === 'found' ? filterTopLevel(listed.objects) : [];
    return workloads.filter((object) => {
      const parsed = normalizeWorkload(object);
      const images = 'value' in parsed ? parsed.value.spec.template.spec.containers.map(({ image = '' }) => image) : [];
      return [object.metadata.name, ...images].some((text) => pattern.test(text));
    });
  });
}
