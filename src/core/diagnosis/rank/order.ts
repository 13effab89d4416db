import { type Instant, secondsBetween } from '../../../contracts/common/time.ts';
import type { AnalysisResult } from '../../../contracts/diagnosis/diagnosis.ts';
import type { Target } from '../../../contracts/remediation/plan.ts';
import { getCause, isSymptom } from '../../causes/registry.ts';
import { compareStrings } from '../../model/cluster-state/cluster-state.ts';
import { parseNodes } from '../../model/cluster-state/parse.ts';
import { ageSeconds, findCondition, isReady } from '../../model/pods/pod-state.ts';
import type { CandidateReport } from '../analyze-candidate.ts';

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
interface RankedFinding {
  analysis: AnalysisResult;
  report: CandidateReport;
  affected: readonly Target[];
  hasDependents: boolean;
}

/** From most to least urgent. */
const impacts = ['outage', 'possible-outage', 'contained', 'chronic', 'latent'] as const;

function classifyImpact(finding: RankedFinding, at: Instant, hasOutage: boolean): (typeof impacts)[number] {
  const { analysis, report, affected, hasDependents } = finding;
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
const isPeripheral = ({ analysis: { object, cause } }: RankedFinding): boolean =>
  ['Pod', 'Ingress', 'HTTPRoute'].includes(object.kind) || getCause(cause.id)?.isPeripheral === true;

const isDown = ({ view }: CandidateReport): boolean =>
  view !== undefined &&
  ['Deployment', 'StatefulSet'].includes(view.kind) &&
  view.problems.length > 0 &&
  ![...view.pods, ...view.olderPods].some(isReady);

const explainsNothing = ({ report, affected }: RankedFinding): boolean =>
  report.analyses.length + affected.length === 0;

/** Sorts findings by impact, then known causes first, then by confidence, number of affected objects and name. */
export function sortFindings(findings: readonly RankedFinding[], at: Instant): AnalysisResult[] {
  const toName = ({ object, cause }: AnalysisResult) =>
    [object.namespace, object.name, object.kind, object.container, cause.id].join(' ');
  const hasOutage = findings.some(({ report, analysis }) => isDown(report) && !isChronic(report, analysis, at));
  return findings
    .map((finding) => ({ ...finding, impact: impacts.indexOf(classifyImpact(finding, at, hasOutage)) }))
    .sort(
      (a, b) =>
        a.impact - b.impact ||
        Number(explainsNothing(a)) - Number(explainsNothing(b)) ||
        b.analysis.confidence - a.analysis.confidence ||
        b.affected.length - a.affected.length ||
        compareStrings(toName(a.analysis), toName(b.analysis)),
    )
    .map(({ analysis }) => analysis);
}

/** Whether a node has been down for long and only its own daemons are still affected. */
function isAbandonedNode({ report: { candidate }, affected }: RankedFinding, at: Instant): boolean {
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
