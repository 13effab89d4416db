import type { ClusterStateRecord } from '../../contracts/diagnosis/cluster-state.ts';
import {
  type AnalysisResult,
  type Diagnosis,
  isHealthyResult,
  type SuggestedAction,
} from '../../contracts/diagnosis/diagnosis.ts';
import type { Target } from '../../contracts/remediation/plan.ts';
import { createClusterState } from '../model/cluster-state/cluster-state.ts';
import { addOtherFaults } from './other-faults.ts';
import { identifyPod } from './pod-context.ts';
import type { Scope } from './scope.ts';
import { withLogStore } from './stored-logs/analyze.ts';
import { interpretEvidence } from './target-kinds.ts';

/** The highest confidence of a finding whose possible upstream cause could not be checked. */
const maxIncompleteConfidence = 0.8;

/**
 * Diagnoses the collected cluster state. The output is deterministic for a given record.
 *
 * @param suggestActions - Returns the actions to suggest for a result.
 * @returns The public diagnosis, and for each of its findings the analysis result and the objects that depend on it.
 */
export function diagnose(
  record: ClusterStateRecord,
  scope: Scope,
  suggestActions: (analysis: AnalysisResult) => SuggestedAction[],
): { diagnosis: Diagnosis; analyses: AnalysisResult[]; dependents: (readonly Target[])[] } {
  const {
    analyses: ranked,
    affected,
    dependents,
    incomplete,
    evidenceGaps,
    starting = [],
  } = interpretEvidence(record).analyze(scope);
  const calibrate = (analysis: AnalysisResult) =>
    Math.min(analysis.confidence, incomplete?.has(analysis) ? maxIncompleteConfidence : 1);
  const cluster = createClusterState(record);
  let evidenceCount = 0;
  const findings = ranked.map((analysis, index) => {
    return {
      rank: index + 1,
      object: analysis.object,
      cause: analysis.cause,
      confidence: calibrate(analysis),
      // The facts of a connector probe are its fixes, which `actions` lists.
      ...(!record.probes && Object.keys(analysis.facts).length > 0 && { facts: analysis.facts }),
      evidence: analysis.evidence.map(({ from, message }) => {
        evidenceCount += 1;
        const line = { from, message };
        return withLogStore(cluster, { id: `e${evidenceCount}`, ...line, ...identifyPod(cluster, line) });
      }),
      affected: [...(affected.get(analysis) ?? [])],
      actions: suggestActions(analysis),
    };
  });
  const result = {
    findings: addOtherFaults(cluster, findings),
    evidenceGaps,
    ...(starting.length > 0 && { starting }),
  };
  return {
    diagnosis: { schema: 'mendgate.diagnosis/1', source: record.source, healthy: isHealthyResult(result), ...result },
    analyses: ranked.map((analysis) => ({ ...analysis, confidence: calibrate(analysis) })),
    dependents: ranked.map((analysis) => dependents?.get(analysis) ?? []),
  };
}
