import { type Instant, secondsBetween } from '../../../contracts/common/time.ts';
import type { AnalysisResult } from '../../../contracts/diagnosis/diagnosis.ts';
import type { Target } from '../../../contracts/remediation/plan.ts';
import { ageSeconds, findCondition, isReady } from '../../evidence/cluster/pods/pod-state.ts';
import { parseNodes } from '../../evidence/state/parse.ts';
import type { CandidateReport } from '../analyze-candidate.ts';
import { getCause, isSymptom } from '../causes/registry.ts';
import type { Urgency } from '../hypothesis.ts';

/** A problem older than this is unlikely to be related to the current incident. */
const chronicSeconds = 24 * 3600;
/** The kubelet's maximum restart back-off, used to estimate a crash loop's age from its restart count. */
const maxBackoffSeconds = 300;

/** Problems with these kinds have no impact until the next drain, traffic peak or deployment. */
const latentImpactKinds: ReadonlySet<string> = new Set([
  'HorizontalPodAutoscaler',
  'PodDisruptionBudget',
  'ResourceQuota',
  'Namespace',
  'PersistentVolumeClaim',
]);

/** A result to report, with its known impact. */
interface AttributedResult {
  analysis: AnalysisResult;
  report: CandidateReport;
  affected: readonly Target[];
  dependents: readonly Target[];
}

/** Returns a function that says how urgent each of these results is. */
export function createUrgencyRating(results: readonly AttributedResult[], at: Instant) {
  const hasOutage = results.some(({ report, analysis }) => isDown(report) && !isChronic(report, analysis, at));
  return (result: AttributedResult): Urgency => rateUrgency(result, at, hasOutage);
}

function rateUrgency(finding: AttributedResult, at: Instant, hasOutage: boolean): Urgency {
  const { analysis, report, affected, dependents } = finding;
  const hasDependents = dependents.length > 0;
  const { kind } = report.candidate;
  const isIsolated = affected.length === 0;
  const isLatent = report.latentCauses?.includes(analysis.cause.id) || (latentImpactKinds.has(kind) && !hasDependents);
  if (isIsolated && isLatent) return 'latent';
  if (isChronic(report, analysis, at) || isAbandonedNode(finding, at)) return 'chronic';
  if (!isIsolated || hasDependents || kind === 'Node') return 'outage';
  if (kind === 'Job' || kind === 'CronJob' || (hasOutage && isPeripheral(finding))) return 'contained';
  // A cause can be known while its pods are still within their grace period.
  const isFailing = isUnhealthy(report) || (report.view?.unready.length ?? 0) > 0;
  // A symptom may be the effect of a finding whose impact is not known, so it must not outrank that finding.
  return isFailing && !isSymptom(analysis) && kind !== 'Pod' ? 'outage' : 'possible-outage';
}

/** Nothing inside the cluster relies on a bare pod or on an entry point, so neither explains a workload's outage. */
const isPeripheral = ({ analysis: { object, cause } }: AttributedResult): boolean =>
  ['Pod', 'Ingress', 'HTTPRoute'].includes(object.kind) || getCause(cause.id)?.isPeripheral === true;

const isDown = ({ view }: CandidateReport): boolean =>
  view !== undefined &&
  ['Deployment', 'StatefulSet'].includes(view.kind) &&
  view.problems.length > 0 &&
  ![...view.pods, ...view.olderPods].some(isReady);

/** Whether a node has been down for long and only its own daemons are still affected. */
function isAbandonedNode({ report: { candidate }, affected }: AttributedResult, at: Instant): boolean {
  if (candidate.kind !== 'Node' || affected.some(({ kind }) => kind !== 'DaemonSet')) return false;
  const ready = findCondition(parseNodes([candidate]).valid[0]?.status?.conditions, 'Ready');
  return ready?.status !== 'True' && (ageSeconds(ready?.lastTransitionTime, at) ?? 0) > chronicSeconds;
}

/** Whether the candidate is a workload with unhealthy or missing pods. */
export const isUnhealthy = ({ view }: CandidateReport): boolean =>
  view !== undefined && (view.problems.length > 0 || view.shortfall !== undefined);

function isChronic({ view }: CandidateReport, { failureStats }: AnalysisResult, at: Instant): boolean {
  if (failureStats.since !== undefined && secondsBetween(failureStats.since, at) > chronicSeconds) return true;
  const problems = view?.problems ?? [];
  return (
    problems.length > 0 &&
    problems.every(({ pod }) => {
      const restarts = Math.max(0, ...(pod.status?.containerStatuses ?? []).map((status) => status.restartCount));
      const ready = findCondition(pod.status?.conditions, pod.spec.nodeName ? 'Ready' : 'PodScheduled');
      const unreadySeconds = ready?.status === 'True' ? 0 : (ageSeconds(ready?.lastTransitionTime, at) ?? 0);
      return Math.max(restarts * maxBackoffSeconds, unreadySeconds) > chronicSeconds;
    })
  );
}
