import type { ClusterStateRecord } from '../../../src/contracts/diagnosis/cluster-state.ts';
import type { AnalysisResult } from '../../../src/contracts/diagnosis/diagnosis.ts';
import type { Target } from '../../../src/contracts/remediation/plan.ts';
import { createStateReader } from '../../../src/core/diagnosis/collect/state-reader.ts';
import { listPreconditionQueries, revalidatePrecondition } from '../../../src/core/diagnosis/revalidate.ts';
import { createClusterState } from '../../../src/core/model/cluster-state/cluster-state.ts';
import type { Cluster } from '../../../src/core/ports.ts';
import { collectionSettings } from '../../../tools/incidents/dataset.ts';

/** Revalidates a finding twice: on all collected evidence, and on what its check reads from the cluster by itself. */
export async function revalidateBothWays(
  { analyzer, version, object, cause, facts }: AnalysisResult,
  {
    record,
    cluster,
    namespace,
    affected = [],
  }: { record: ClusterStateRecord; cluster: Cluster; namespace: string | undefined; affected: Target[] | undefined },
) {
  const precondition = { analyzer, version, object, cause: cause.id, facts };
  const open = async () => ({ cluster, settings: collectionSettings });
  const onDemand = await createStateReader({ source: record.source, at: record.at, open }).evaluate(
    {
      namespace,
      subjects: [object, ...affected],
      listQueries: (state) => listPreconditionQueries(precondition, state),
    },
    (state) => revalidatePrecondition(precondition, state),
  );
  return { onDemand, collected: revalidatePrecondition(precondition, createClusterState(record)) };
}
