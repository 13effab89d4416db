import type { AnalysisResult } from '../../../contracts/diagnosis/diagnosis.ts';
import { citeObject, toCitedLine } from '../../../views/diagnosis/provenance.ts';
import { computeFailureStats } from '../../evidence/cluster/failure-stats.ts';
import { listContainerProblems } from '../../evidence/cluster/pods/health.ts';
import type { ClusterState } from '../../evidence/types.ts';
import type { CandidateReport } from '../analyze-candidate.ts';
import { confidences } from '../causes/confidence.ts';
import { suggestLogs, unknownCause } from '../causes/rollout/unknown-cause.ts';

/**
 * Returns a result for each failing container that the selected results leave out. An analyzer reports one container,
 * and a cause hides the symptoms of its workload.
 */
export function reportOtherContainers(
  cluster: ClusterState,
  { view, analyses }: CandidateReport,
  selected: readonly AnalysisResult[],
): AnalysisResult[] {
  const [first] = selected;
  // A result without a container is about the whole pod.
  if (view === undefined || first === undefined || selected.some(({ object }) => object.container === undefined))
    return [];
  const problems = view.problems.flatMap(({ pod }) => listContainerProblems(pod, cluster.at));
  const isReported = (name: string) => selected.some(({ object }) => object.container === name);
  const unpulled = problems.filter(({ symptom, spec }) => symptom === 'image' && isReported(spec.name));
  // The same image that cannot be pulled is the same fault, and has the same fix.
  const others = problems.filter(
    ({ spec }) => !isReported(spec.name) && !unpulled.some((other) => other.spec.image === spec.image),
  );
  return [...Map.groupBy(others, ({ spec }) => spec.name)].map(([container, failing]) => {
    const [known] = analyses
      .filter(({ object }) => object.container === container)
      .sort((a, b) => b.confidence - a.confidence);
    const { id, title, version } = unknownCause;
    return (
      known ?? {
        analyzer: id,
        version,
        object: { ...first.object, container },
        cause: { id, title },
        confidence: confidences.weak,
        evidence: failing.slice(0, 1).map(({ pod, message }) => toCitedLine({ from: citeObject(pod), message })),
        facts: { container },
        recommendations: failing
          .slice(0, 1)
          .map((problem) => ({ id: 'escalate', message: suggestLogs(cluster, problem, container) })),
        failureStats: computeFailureStats(
          cluster,
          failing.map(({ pod }) => pod),
          container,
        ),
      }
    );
  });
}
