import type { AnalysisResult, EvidenceGap } from '../../../contracts/diagnosis/diagnosis.ts';
import { buildUnexplainedGap } from '../../../contracts/diagnosis/gaps.ts';
import { toCitedLine } from '../../../contracts/diagnosis/provenance.ts';
import type { Target } from '../../../contracts/remediation/plan.ts';
import { type Evidence, toTarget } from '../../evidence/finding.ts';
import { toObjectKey, toTargetKey } from '../../evidence/format.ts';
import { compareStrings } from '../../evidence/state/cluster-state.ts';
import type { ClusterState } from '../../evidence/types.ts';
import type { CandidateReport } from '../analyze-candidate.ts';
import { parseFacts } from '../causes/cause.ts';
import { getCause, isSymptom } from '../causes/registry.ts';
import { badRevision, badRevisionFacts } from '../causes/rollout/bad-revision.ts';
import type { Hypothesis } from '../hypothesis.ts';
import { breakCycles, findConsequences } from './consequences.ts';
import { collectObservations, describeSharedTraits } from './observations.ts';
import { reportOtherContainers } from './other-containers.ts';
import { findRootCauses } from './root-causes.ts';
import { createUrgencyRating, isUnhealthy } from './urgency.ts';

/** Adds the revision that introduced the problem to a specific cause, and the rollback target if one applies. */
function withRevision(analysis: AnalysisResult, revision: AnalysisResult): AnalysisResult {
  const [first] = revision.evidence;
  const facts = parseFacts(badRevisionFacts, revision.facts);
  const isFixedByRollback = getCause(analysis.analyzer)?.recommendations.includes('workload.roll-back') === true;
  return {
    ...analysis,
    evidence: first === undefined ? analysis.evidence : [...analysis.evidence, first],
    ...(facts && isFixedByRollback && { lastGood: facts.lastGood }),
  };
}

/** Merges an object's other symptoms into one result by appending the first evidence line of each. */
function withSymptoms(analysis: AnalysisResult, others: readonly AnalysisResult[]): AnalysisResult {
  const messages = new Set(analysis.evidence.map(({ message }) => message));
  const additional = others
    .flatMap(({ evidence }) => evidence.slice(0, 1))
    .filter(({ message }) => !messages.has(message));
  return additional.length === 0 ? analysis : { ...analysis, evidence: [...analysis.evidence, ...additional] };
}

interface Attribution {
  hypotheses: Hypothesis[];
  /** Unready workloads that share a node which could not be read. They are reported together, pointing at that node. */
  unexplained: (EvidenceGap & { object: Target })[];
}

/**
 * Separates root causes from affected objects.
 *
 * An object with causes reports all of them. An object with only symptoms is listed as affected if another object
 * explains them, and otherwise reports them as one finding.
 */
export function attributeFailures(cluster: ClusterState, reports: readonly CandidateReport[]): Attribution {
  const unhealthy = breakCycles(
    reports.filter((report) => isUnhealthy(report) || report.analyses.length > 0 || report.fallback !== undefined),
  );
  const consequences = findConsequences(unhealthy);
  const causes = new Map<CandidateReport, AnalysisResult[]>();
  for (const report of unhealthy) {
    const independent = report.analyses.filter((analysis) => !isSymptom(analysis) && !consequences.has(analysis));
    const specific = independent.filter(({ cause }) => {
      const yields = getCause(cause.id)?.yieldsToOtherCauses;
      return yields === undefined || (yields === 'unhealthy' && !isUnhealthy(report));
    });
    const results = specific.length > 0 ? specific : independent;
    const revision = report.analyses.find((analysis) => analysis.cause.id === badRevision.id);
    if (results.length > 0)
      causes.set(report, revision === undefined ? results : results.map((result) => withRevision(result, revision)));
  }
  const roots = findRootCauses(cluster, unhealthy, (report) => causes.has(report));
  for (const report of unhealthy) {
    const root = report.analyses
      .concat(report.fallback ?? [])
      .flatMap((analysis) => consequences.get(analysis) ?? [])
      .find((other) => other !== report);
    if (root !== undefined && !causes.has(report)) roots.set(report, root);
  }

  attributeToUnexplained(unhealthy, roots, (report) => causes.has(report));

  // Break cycles: workloads attributed to each other would otherwise all go unreported.
  for (const report of [...roots.keys()]) if (resolveRoot(roots, report) === report) roots.delete(report);

  const grouped = findOnUnreadableNode(
    cluster,
    unhealthy.filter((report) => report.analyses.length === 0 && !roots.has(report)),
  );
  const unexplained = unhealthy
    .filter((report) => isUnhealthy(report) && grouped.has(resolveRoot(roots, report)))
    .map((report) => toUnexplainedGap(cluster, report, unhealthy));

  // A general finding keeps the evidence of the more specific ones that are attributed to it.
  const absorbed = Map.groupBy(consequences.keys(), (analysis) => consequences.get(analysis));
  const listAbsorbedCauses = (report: CandidateReport) =>
    (absorbed.get(report) ?? []).filter((analysis) => !isSymptom(analysis)).slice(0, 2);
  const reported = new Map<AnalysisResult, CandidateReport>();
  const primaryResults = new Map<CandidateReport, AnalysisResult>();
  for (const report of unhealthy) {
    if (roots.has(report) || grouped.has(report)) continue;
    const known = causes.get(report) ?? report.analyses;
    const results =
      known.length === 0 && report.fallback !== undefined
        ? [withObservations(report.fallback, collectObservations(cluster, report, unhealthy))]
        : known;
    const [first, ...rest] = [...results].sort((a, b) => b.confidence - a.confidence);
    if (first === undefined) continue;
    // The fallback of a ready workload quotes its own failing calls, which may explain its symptoms.
    const ownErrors = isUnhealthy(report) || report.fallback === undefined ? [] : [report.fallback];
    const selected = causes.has(report)
      ? [first, ...rest]
      : [withSymptoms(first, [...rest, ...ownErrors, ...listAbsorbedCauses(report)])];
    for (const analysis of [...selected, ...reportOtherContainers(cluster, report, selected)])
      reported.set(analysis, report);
    primaryResults.set(report, selected[0] ?? first);
  }

  const affected = new Map<AnalysisResult, Target[]>([...reported.keys()].map((analysis) => [analysis, []]));
  for (const report of unhealthy) {
    const cause = roots.has(report) ? primaryResults.get(resolveRoot(roots, report)) : undefined;
    if (cause !== undefined) affected.get(cause)?.push(toTarget(report.candidate));
  }
  for (const list of affected.values()) list.sort((a, b) => compareStrings(toSortKey(a), toSortKey(b)));
  const dependents = findDependents(unhealthy, reported, (report) => primaryResults.get(resolveRoot(roots, report)));
  const results = [...reported].map(([analysis, report]) => ({
    analysis,
    report,
    affected: affected.get(analysis) ?? [],
    dependents: dependents.get(analysis) ?? [],
  }));
  const rateUrgency = createUrgencyRating(results, cluster.at);
  const hypotheses = results.map((result) => {
    const { report, ...hypothesis } = result;
    // The observations of an unknown cause already include them.
    const traits = report.analyses.length > 0 ? describeSharedTraits(cluster, report, unhealthy) : [];
    return { ...hypothesis, analysis: withObservations(result.analysis, traits), urgency: rateUrgency(result) };
  });
  return { hypotheses, unexplained };
}

/** Collects the objects that analyzers list as affected. Those of an unreported result belong to its root cause. */
function findDependents(
  reports: readonly CandidateReport[],
  reported: ReadonlyMap<AnalysisResult, CandidateReport>,
  getRootCause: (report: CandidateReport) => AnalysisResult | undefined,
): Map<AnalysisResult, Target[]> {
  const dependents = new Map<AnalysisResult, Target[]>();
  for (const report of reports)
    for (const [analysis, targets] of report.affects) {
      const cause = reported.has(analysis) ? analysis : getRootCause(report);
      if (cause !== undefined) dependents.set(cause, [...(dependents.get(cause) ?? []), ...targets]);
    }
  return dependents;
}

/** Several workloads that are unready on one unreadable node suggest a node failure, so none of them is named as the cause. */
function findOnUnreadableNode(cluster: ClusterState, reports: readonly CandidateReport[]): Set<CandidateReport> {
  if (cluster.list('Node', undefined).is === 'found') return new Set();
  const byNode = Map.groupBy(reports, ({ view }) => {
    const nodes = new Set(
      view?.problems.map(({ pod, symptom }) => (symptom === 'not-ready' ? pod.spec.nodeName : undefined)),
    );
    return nodes.size === 1 ? [...nodes][0] : undefined;
  });
  return new Set([...byNode].flatMap(([node, group]) => (node !== undefined && group.length > 1 ? group : [])));
}

const withObservations = (analysis: AnalysisResult, observations: readonly Evidence[]): AnalysisResult => ({
  ...analysis,
  evidence: [...analysis.evidence, ...observations.map(toCitedLine)],
});

/** Follows attributions transitively to the root cause. Returns `start` if they form a cycle. */
function resolveRoot(roots: ReadonlyMap<CandidateReport, CandidateReport>, start: CandidateReport): CandidateReport {
  const seen = new Set([start]);
  for (const report of seen) {
    const next = roots.get(report);
    if (next === undefined) return report;
    seen.add(next);
  }
  return start;
}

/** Attributes symptoms that point to an unexplained workload to that workload, or to its root cause if it has one. */
function attributeToUnexplained(
  unhealthy: readonly CandidateReport[],
  roots: Map<CandidateReport, CandidateReport>,
  hasOwnCause: (report: CandidateReport) => boolean,
): void {
  const unexplained = new Map(
    unhealthy
      .filter((report) => isUnhealthy(report) && report.analyses.length === 0)
      .map((report) => [toObjectKey(report.candidate), report]),
  );
  for (const report of unhealthy) {
    if (hasOwnCause(report) || roots.has(report)) continue;
    const suspects = [...report.causedBy.values()]
      .flat()
      .flatMap((target) => unexplained.get(toTargetKey(target)) ?? []);
    const root = suspects.flatMap((suspect) => roots.get(suspect) ?? [])[0] ?? suspects[0];
    if (root !== undefined) roots.set(report, root);
  }
}

const toSortKey = (target: Target): string => `${target.namespace ?? ''}/${target.name}/${toTargetKey(target)}`;

function toUnexplainedGap(
  cluster: ClusterState,
  report: CandidateReport,
  unhealthy: readonly CandidateReport[],
): EvidenceGap & { object: Target } {
  const object = toTarget(report.candidate);
  const problems = report.view?.problems ?? [];
  const suffix = problems.length > 1 ? ` (and ${problems.length - 1} more pods)` : '';
  const observations = collectObservations(cluster, report, unhealthy).map(toCitedLine);
  return {
    object,
    ...buildUnexplainedGap(object, `${problems[0]?.message ?? report.view?.shortfall ?? ''}${suffix}`),
    ...(observations.length > 0 && { observations }),
  };
}
