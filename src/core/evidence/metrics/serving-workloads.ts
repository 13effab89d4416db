import type { KubeObject } from '../../../contracts/kubernetes/core.ts';
import { longRunningKinds } from '../cluster/workloads/kinds.ts';
import { getWorkloadView, type WorkloadView } from '../cluster/workloads/workload-view.ts';
import { memoizeByState } from '../state/list-cache.ts';
import type { ClusterState } from '../types.ts';

/** A long-running workload, as opposed to a batch job. */
export interface ServingWorkload {
  object: KubeObject;
  /** Undefined if the workload has no desired pods. */
  view: WorkloadView | undefined;
}

/** Lists the long-running workloads of a namespace, or of the cluster, in a deterministic order. */
export const listServingWorkloads = memoizeByState(
  (cluster: ClusterState, namespace: string | undefined): readonly ServingWorkload[] =>
    longRunningKinds.flatMap((kind) => {
      const listed = cluster.list(kind, namespace);
      return (listed.is === 'found' ? listed.objects : []).flatMap((object): ServingWorkload[] => {
        const result = getWorkloadView(cluster, object);
        if (result.is === 'unknown') return [];
        return [{ object, view: result.is === 'found' ? result.view : undefined }];
      });
    }),
);
