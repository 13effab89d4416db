import type { Instant } from '../../../src/contracts/common/time.ts';
import type { ClusterStateRecord } from '../../../src/contracts/diagnosis/cluster-state.ts';
import type { AnalysisResult } from '../../../src/contracts/diagnosis/diagnosis.ts';
import { collectClusterState } from '../../../src/core/diagnosis/collect/collect.ts';
import type { QueryContext } from '../../../src/core/diagnosis/collect/run-queries.ts';
import { createStateReader } from '../../../src/core/diagnosis/collect/state-reader.ts';
import { revalidatePrecondition } from '../../../src/core/diagnosis/revalidate.ts';
import { createClusterState } from '../../../src/core/evidence/state/cluster-state.ts';
import { analyzerChecker } from '../../../src/core/execution/precondition-checks.ts';
import type { CheckContext } from '../../../src/core/execution/verification/context.ts';
import { collectionSettings } from '../../../tools/score/diagnosis/dataset.ts';

/**
 * Revalidates a finding twice: on all the evidence of an incident there, and on what a plan's check reads by itself.
 *
 * @param collected - The evidence of the finding's namespace, if the caller already has it.
 */
export async function revalidateBothWays(
  { analyzer, version, object, cause, facts }: AnalysisResult,
  { cluster, at }: { cluster: QueryContext['cluster']; at: Instant },
  collected?: ClusterStateRecord,
) {
  const precondition = { analyzer, version, object, cause: cause.id, facts };
  const { namespace } = object;
  const options = { cluster, at, source: 'test', settings: collectionSettings };
  const scope = namespace === undefined ? {} : { namespace };
  const record = collected ?? (await collectClusterState({ ...options, mayFollow: () => true, scope }));
  const plan = { target: object, preconditions: [precondition], steps: [], verification: { type: 'kubernetes' } };
  const reader = createStateReader({ ...options, open: async () => options });
  const context = { ports: {}, proposal: { cluster: 'test', plan }, cluster: reader } as unknown as CheckContext;
  return {
    onDemand: await analyzerChecker.check(precondition, context),
    collected: revalidatePrecondition(precondition, createClusterState(record)),
  };
}
