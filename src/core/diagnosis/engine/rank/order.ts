import { type Instant, secondsBetween } from '../../../../contracts/common/time.ts';
import type { AnalysisResult } from '../../../../contracts/diagnosis/diagnosis.ts';
import { compareStrings } from '../../model/cluster-state/cluster-state.ts';
import { toTargetKey } from '../../model/format.ts';
import { ageSeconds, findCondition } from '../../model/pods/pod-state.ts';
import type { CandidateReport } from '../analyze-candidate.ts';

/** A problem older than this is unlikely to be related to the current incident. */
const CHRONIC_SECONDS = 24 * 3600;
/** The kubelet's maximum restart back-off, used to estimate a crash loop's age from its restart count. */
const MAX_BACKOFF_SECONDS = 300;

/** Problems with these kinds have no impact until the next drain, traffic peak or deployment. */
const LATENT_IMPACT_KINDS: ReadonlySet<string> = new Set([
  'HorizontalPodAutoscaler',
  'PodDisruptionBudget',
  'ResourceQuota',
  'Namespace',
]);

/**
 * Creates the comparator for ranking: recent problems first, then chronic ones, then those with no impact yet. Ties are
 * broken by confidence, number of affected objects and name.
 */
export function createFindingComparator(
  countAffected: (analysis: AnalysisResult) => number,
  getReport: (analysis: AnalysisResult) => CandidateReport,
  at: Instant,
) {
  const tier = (analysis: AnalysisResult): number => {
    const report = getReport(analysis);
    if (countAffected(analysis) === 0 && LATENT_IMPACT_KINDS.has(report.candidate.kind)) return 2;
    return isChronic(report, analysis, at) ? 1 : 0;
  };
  return (a: AnalysisResult, b: AnalysisResult): number =>
    tier(a) - tier(b) ||
    b.confidence - a.confidence ||
    countAffected(b) - countAffected(a) ||
    compareStrings(`${a.object.namespace ?? ''}/${a.object.name}`, `${b.object.namespace ?? ''}/${b.object.name}`) ||
    compareStrings(toTargetKey(a.object), toTargetKey(b.object)) ||
    compareStrings(a.object.container ?? '', b.object.container ?? '') ||
    compareStrings(a.cause.id, b.cause.id);
}

/** Whether the candidate is a workload with unhealthy or missing pods. */
export const isUnhealthy = ({ view }: CandidateReport): boolean =>
  view !== undefined && (view.problems.length > 0 || view.shortfall !== undefined);

function isChronic({ view }: CandidateReport, { failureStats }: AnalysisResult, at: Instant): boolean {
  if (failureStats.since !== undefined && secondsBetween(failureStats.since, at) > CHRONIC_SECONDS) return true;
  const problems = view?.problems ?? [];
  return (
    problems.length > 0 &&
    problems.every(({ pod }) => {
      const restarts = Math.max(0, ...(pod.status?.containerStatuses ?? []).map((status) => status.restartCount));
      const ready = findCondition(pod.status?.conditions, 'Ready');
      const unreadySeconds = ready?.status === 'True' ? 0 : (ageSeconds(ready?.lastTransitionTime, at) ?? 0);
      return Math.max(restarts * MAX_BACKOFF_SECONDS, unreadySeconds) > CHRONIC_SECONDS;
    })
  );
}
