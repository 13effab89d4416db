import type { EvidenceQuery } from '../../contracts/diagnosis/cluster-state.ts';
import type { AnalysisResult, EvidenceGap } from '../../contracts/diagnosis/diagnosis.ts';
import { isUncollected } from '../../contracts/diagnosis/evidence.ts';
import type { KubeObject } from '../../contracts/kubernetes/core.ts';
import type { Target } from '../../contracts/remediation/plan.ts';
import { sanitizeLine } from '../../text/text.ts';
import { citeObject, isOfKind, toCitedLine } from '../../views/diagnosis/provenance.ts';
import { findAdvice } from '../evidence/cluster/controllers/advice.ts';
import { listRelatedReports } from '../evidence/cluster/controllers/custom-resources.ts';
import { isWorkloadKind } from '../evidence/cluster/workloads/kinds.ts';
import { getWorkloadView, type WorkloadView } from '../evidence/cluster/workloads/workload-view.ts';
import { toGap } from '../evidence/state/cluster-state.ts';
import type { CauseResult, ClusterState } from '../evidence/types.ts';
import type { Cause } from './causes/cause.ts';
import { withOutdatedInstance } from './causes/fixes/outdated-instance.ts';
import { getCausesForKind, isSymptom } from './causes/registry.ts';
import { withPodContext } from './pod-context.ts';

type FindingResult = Extract<CauseResult, { is: 'finding' }>;

/** The combined output of all analyzers for one candidate, healthy or not. */
export interface CandidateReport {
  candidate: KubeObject;
  /** Set if the candidate is a workload that should be running. */
  view: WorkloadView | undefined;
  analyses: AnalysisResult[];
  /** The fallback finding of an unhealthy workload, reported if nothing else explains it. */
  fallback?: AnalysisResult;
  /** The possible upstream causes of each result. */
  causedBy: ReadonlyMap<AnalysisResult, readonly Target[]>;
  /** The objects that each result explicitly lists as affected. */
  affects: ReadonlyMap<AnalysisResult, readonly Target[]>;
  /** The key that groups each result with the same result on other objects. */
  groupKeys: ReadonlyMap<AnalysisResult, string>;
  /** The causes that have no known impact. */
  latentCauses?: readonly string[];
  evidenceGaps: EvidenceGap[];
}

/**
 * Runs analyzers on one candidate.
 *
 * @param analyzers - Defaults to all analyzers for the candidate's kind.
 */
export function analyzeCandidate(
  cluster: ClusterState,
  candidate: KubeObject,
  analyzers = getCausesForKind(candidate.kind),
): CandidateReport {
  const result = isWorkloadKind(candidate.kind) ? getWorkloadView(cluster, candidate) : undefined;
  const view = result?.is === 'found' ? result.view : undefined;
  const analyses: AnalysisResult[] = [];
  const causedBy = new Map<AnalysisResult, readonly Target[]>();
  const affects = new Map<AnalysisResult, readonly Target[]>();
  const groupKeys = new Map<AnalysisResult, string>();
  const latentCauses: string[] = [];
  const gaps: EvidenceGap[] = [];
  const fallbacks: FindingResult[] = [];
  function link(outcome: FindingResult): AnalysisResult {
    const reported = withControllerReports(cluster, outcome.analysis, view);
    const analysis =
      view === undefined ? reported : withOutdatedInstance(cluster, withPodContext(cluster, reported, view));
    if (outcome.isLatent) latentCauses.push(analysis.cause.id);
    if (outcome.causedBy !== undefined) causedBy.set(analysis, outcome.causedBy);
    if (outcome.affects !== undefined) affects.set(analysis, outcome.affects);
    if (outcome.groupKey !== undefined) groupKeys.set(analysis, outcome.groupKey);
    return analysis;
  }
  for (const analyzer of analyzers) {
    const outcome = runAnalyzer(analyzer, cluster, candidate);
    if (outcome.is === 'unknown') gaps.push(toGap(outcome));
    if (outcome.is !== 'finding') continue;
    if (analyzer.category === 'unknown') fallbacks.push(outcome);
    else analyses.push(link(outcome));
  }
  const [best] = fallbacks.sort((a, b) => b.analysis.confidence - a.analysis.confidence);
  const fallback = best !== undefined && analyses.length === 0 ? link(best) : best?.analysis;
  return {
    candidate,
    view,
    analyses,
    ...(fallback && { fallback }),
    causedBy,
    affects,
    groupKeys,
    latentCauses,
    evidenceGaps: filterRelevantGaps(gaps, analyses, view),
  };
}

/** Uncollected evidence counts as a gap only if the workload is unhealthy and no cause was found. */
function filterRelevantGaps(
  gaps: readonly EvidenceGap[],
  analyses: readonly AnalysisResult[],
  view: WorkloadView | undefined,
): EvidenceGap[] {
  return gaps.filter((gap) => !isUncollected(gap) || (isUnhealthy({ view }) && analyses.every(isSymptom)));
}

/**
 * Runs one analyzer. An exception becomes an `unknown` outcome, so that a failing analyzer neither aborts the diagnosis
 * nor makes the object appear healthy.
 */
export function runAnalyzer(analyzer: Cause, cluster: ClusterState, candidate: KubeObject): CauseResult {
  try {
    return analyzer.analyze(cluster, candidate);
  } catch (error) {
    const message = sanitizeLine(error instanceof Error ? error.message : String(error)).slice(0, 200);
    const { label, ref } = citeObject(candidate);
    return { is: 'unknown', source: `${analyzer.id} of ${label}`, ref, reason: `failed: ${message}` };
  }
}

/** Returns an analyzer's follow-up queries. One that throws here also throws during analysis, where it is reported. */
export function getAnalyzerQueries(analyzer: Cause, cluster: ClusterState, candidate: KubeObject): EvidenceQuery[] {
  try {
    return analyzer.followUpQueries?.(cluster, candidate) ?? [];
  } catch {
    return [];
  }
}

const maxRelatedReports = 3;

/**
 * Adds what controllers report about a workload's related objects to a result. If any report contains a well-known
 * error, its advice replaces the general advice to escalate.
 */
function withControllerReports(
  cluster: ClusterState,
  analysis: AnalysisResult,
  view: WorkloadView | undefined,
): AnalysisResult {
  const cited = new Set(analysis.evidence.filter(({ ref }) => isOfKind(ref, 'Event')).map(({ from }) => from));
  const related = (view === undefined ? [] : listRelatedReports(cluster, view))
    .filter(({ from }) => !cited.has(from.label))
    .slice(0, maxRelatedReports);
  const evidence = [...analysis.evidence, ...related.map(toCitedLine)];
  // Application logs have their own analyzers, and the kubelet pulls images with the role of the node.
  const reports = evidence.filter(({ ref, message }) => ref?.type !== 'log' && !/pull/i.test(message));
  const [advice] = reports.flatMap(({ message }) => findAdvice(message) ?? []);
  if (advice === undefined) return { ...analysis, evidence };
  const others = (analysis.recommendations ?? []).filter(({ id }) => id !== 'escalate');
  return { ...analysis, evidence, recommendations: [{ id: 'escalate', message: advice }, ...others] };
}

/** Whether the candidate is a workload with unhealthy or missing pods. */
export const isUnhealthy = ({ view }: Pick<CandidateReport, 'view'>): boolean =>
  view !== undefined && (view.problems.length > 0 || view.shortfall !== undefined);
