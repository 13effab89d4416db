import type { Instant } from '../../../src/contracts/common/time.ts';
import type { AnalysisResult } from '../../../src/contracts/diagnosis/diagnosis.ts';
import type { Target } from '../../../src/contracts/remediation/plan.ts';
import { collectClusterState } from '../../../src/core/diagnosis/collect/collect.ts';
import { selectSubjects } from '../../../src/core/diagnosis/collect/lookups.ts';
import { createStateReader } from '../../../src/core/diagnosis/collect/state-reader.ts';
import { listPreconditionQueries, revalidatePrecondition } from '../../../src/core/diagnosis/revalidate.ts';
import { createClusterState } from '../../../src/core/model/cluster-state/cluster-state.ts';
import type { Cluster } from '../../../src/core/ports.ts';
import { collectionSettings } from '../../../tools/incidents/dataset.ts';

/** Revalidates a finding twice: on all the evidence of its namespace, and on what its check reads by itself. */
export async function revalidateBothWays(
  { analyzer, version, object, cause, facts }: AnalysisResult,
  { cluster, at, affected = [] }: { cluster: Cluster; at: Instant; affected: Target[] | undefined },
) {
  const precondition = { analyzer, version, object, cause: cause.id, facts };
  const { namespace } = object;
  const options = { cluster, at, source: 'test', settings: collectionSettings };
  const record = await collectClusterState({ ...options, scope: namespace === undefined ? {} : { namespace } });
  const onDemand = await createStateReader({ ...options, open: async () => options }).evaluate(
    {
      namespace,
      subjects: selectSubjects([object], affected),
      listQueries: (state) => listPreconditionQueries(precondition, state),
    },
    (state) => revalidatePrecondition(precondition, state),
  );
  return { onDemand, collected: revalidatePrecondition(precondition, createClusterState(record)) };
}
