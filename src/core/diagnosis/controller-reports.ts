import type { AnalysisResult } from '../../contracts/diagnosis/diagnosis.ts';
import { parseEvidenceSource } from '../../contracts/diagnosis/evidence.ts';
import { findAdvice } from '../model/controllers/advice.ts';
import { listRelatedReports } from '../model/controllers/custom-resources.ts';
import type { ClusterState } from '../model/types.ts';
import type { WorkloadView } from '../model/workloads/workload-view.ts';

const maxRelatedReports = 3;

/**
 * Adds what controllers report about a workload's related objects to a result. If any report contains a well-known
 * error, its advice replaces the general advice to escalate.
 */
export function withControllerReports(
  cluster: ClusterState,
  analysis: AnalysisResult,
  view: WorkloadView | undefined,
): AnalysisResult {
  const cited = new Set(
    analysis.evidence.map(({ from }) => from).filter((from) => parseEvidenceSource(from).type === 'event'),
  );
  const related = (view === undefined ? [] : listRelatedReports(cluster, view))
    .filter(({ from }) => !cited.has(from))
    .slice(0, maxRelatedReports);
  const evidence = [...analysis.evidence, ...related.map(({ from, message }) => ({ from, message }))];
  // Application logs have their own analyzers, and the kubelet pulls images with the role of the node.
  const reports = evidence.filter(({ from, message }) => !parseEvidenceSource(from).isLog && !/pull/i.test(message));
  const [advice] = reports.flatMap(({ message }) => findAdvice(message) ?? []);
  if (advice === undefined) return { ...analysis, evidence };
  const others = (analysis.recommendations ?? []).filter(({ id }) => id !== 'escalate');
  return { ...analysis, evidence, recommendations: [{ id: 'escalate', message: advice }, ...others] };
}
