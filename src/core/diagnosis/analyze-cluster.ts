import { type ClusterStateRecord, formatQuery } from '../../contracts/diagnosis/cluster-state.ts';
import type { AnalysisResult, EvidenceGap, StartingWorkload } from '../../contracts/diagnosis/diagnosis.ts';
import { isSourceFailure, parseGapReason } from '../../contracts/diagnosis/gaps.ts';
import type { KubeObject } from '../../contracts/kubernetes/core.ts';
import type { Target } from '../../contracts/remediation/plan.ts';
import type { Cause } from '../causes/cause.ts';
import { customResourceCauses } from '../causes/controllers/custom-resources.ts';
import { analyzedKinds, getCausesForKind } from '../causes/registry.ts';
import { compareStrings, createClusterState } from '../model/cluster-state/cluster-state.ts';
import { indexCustomResources } from '../model/controllers/custom-resources.ts';
import { findDependencyPath, isOnPath } from '../model/dependencies/dependency-path.ts';
import { toTarget } from '../model/finding.ts';
import { toObjectKey, toTargetKey } from '../model/format.ts';
import type { ClusterState } from '../model/types.ts';
import { isWorkloadKind } from '../model/workloads/kinds.ts';
import { analyzeCandidate, type CandidateReport } from './analyze-candidate.ts';
import { findCandidates } from './candidates.ts';
import { blameChanges } from './changes/explain.ts';
import { listNewErrorGaps } from './rank/observations.ts';
import { rankFindings } from './rank/rank.ts';
import { createScopeFilter, getScopeNamespace, type Scope } from './scope.ts';
import { describeStarting } from './starting.ts';
import { analyzeDeletedPods, mergeDeletedPodFindings } from './stored-logs/analyze.ts';
import { analyzeRules, mergeRuleFindings } from './user-rules.ts';

/** Keeps a stored diagnosis small while a whole cluster restarts. */
const maxStarting = 50;

/** The ranked results and evidence gaps of a cluster analysis. */
export interface ClusterAnalysis {
  /** In rank order. */
  analyses: AnalysisResult[];
  /** For each result, the affected workloads that have no cause of their own. */
  affected: ReadonlyMap<AnalysisResult, readonly Target[]>;
  /** For each result, the objects that rely on its object, even if they appear healthy. */
  dependents?: ReadonlyMap<AnalysisResult, readonly Target[]>;
  /** The results that an object which could not be read might explain. */
  incomplete?: ReadonlySet<AnalysisResult>;
  evidenceGaps: EvidenceGap[];
  /** Unavailable ones first. */
  starting?: StartingWorkload[];
}

/** Analyzes every candidate, ranks the results, and keeps those whose object or affected objects are in scope. */
export function analyzeCluster(record: ClusterStateRecord, scope: Scope): ClusterAnalysis {
  const cluster = createClusterState(record);
  const { candidates, evidenceGaps: gaps } = findCandidates(cluster, scope, analyzedKinds);
  gaps.push(...listCustomResourceGaps(record));
  candidates.push(...findCalledCandidates(cluster, candidates, record.calledNamespaces ?? []));
  const isEnabled = ({ category }: Cause) => !scope.withoutRules || category === 'unknown';
  const reports = candidates.map((item) =>
    analyzeCandidate(cluster, item, getCausesForKind(item.kind).filter(isEnabled)),
  );
  for (const report of analyzeCustomResources(cluster, scope, reports)) reports.push(report);
  const ranked = blameChanges(cluster, rankFindings(cluster, reports));
  const filter = createScopeFilter(cluster, scope, reports);
  const deleted = analyzeDeletedPods(record, cluster, candidates);
  const analyses = mergeDeletedPodFindings(ranked, deleted.analyses).filter(
    (analysis) =>
      filter.has(analysis.object) || (ranked.affected.get(analysis) ?? []).some((target) => filter.has(target)),
  );
  const skipped = new Set(record.skippedWorkloads?.map(toTargetKey));
  const isExamined = (object: Target) => filter.has(object) && !skipped.has(toTargetKey(object));
  const candidateGaps = reports
    .filter((item) => isExamined(toTarget(item.candidate)))
    .flatMap((item) => item.evidenceGaps);
  const unexplained = ranked.unexplained
    .filter((item) => isExamined(item.object))
    .map(({ object: _, ...item }) => item);
  const allGaps = [...gaps.filter((item) => filter.hasGap(item)), ...filter.missing, ...candidateGaps, ...unexplained];
  allGaps.push(...deleted.evidenceGaps.filter(filter.hasGap));
  if (analyses.length === 0)
    allGaps.push(
      ...listNewErrorGaps(
        cluster,
        reports.filter(filter.hasReport).map(({ candidate }) => candidate),
      ),
    );
  const reported = new Set(
    analyses.flatMap((item) => [item.object, ...(ranked.affected.get(item) ?? [])]).map(toTargetKey),
  );
  const starting = reports
    .flatMap((report) => describeStarting(report, cluster.at) ?? [])
    .filter(({ object }) => filter.has(object) && !reported.has(toTargetKey(object)))
    .sort((a, b) => Number(b.unavailable) - Number(a.unavailable));
  const incomplete = findIncomplete(cluster, reports, analyses);
  const added = analyzeRules(cluster, record.rules ?? [], { scope, isWanted: isExamined });
  return {
    starting: starting.slice(0, maxStarting),
    analyses: mergeRuleFindings(analyses, added.analyses),
    incomplete,
    affected: ranked.affected,
    dependents: ranked.dependents,
    evidenceGaps: deduplicateGaps([...allGaps, ...listSourceGaps(record), ...added.evidenceGaps]),
  };
}

/** Finds what the objects in scope depend on in other namespaces. Other faults there are not theirs. */
function findCalledCandidates(cluster: ClusterState, callers: readonly KubeObject[], namespaces: readonly string[]) {
  if (namespaces.length === 0) return [];
  const path = findDependencyPath(
    cluster,
    callers.filter(({ kind }) => isWorkloadKind(kind)),
  );
  return namespaces
    .flatMap((namespace) => findCandidates(cluster, { namespace }, analyzedKinds).candidates)
    .filter((object) => object.metadata.namespace !== undefined && isOnPath(cluster, path, toTarget(object)));
}

function findIncomplete(
  cluster: ClusterState,
  reports: readonly CandidateReport[],
  analyses: readonly AnalysisResult[],
): Set<AnalysisResult> {
  const toKey = ({ cause, object }: AnalysisResult) => `${cause.id} ${toTargetKey(object)}`;
  const isUnreadable = ({ kind, namespace }: Target) =>
    analyzedKinds.some((known) => known === kind && cluster.list(known, namespace).is === 'unknown');
  const suspects = reports.flatMap(({ causedBy }) => [...causedBy]);
  const keys = new Set(suspects.filter(([, targets]) => targets.some(isUnreadable)).map(([result]) => toKey(result)));
  return new Set(analyses.filter((analysis) => keys.has(toKey(analysis))));
}

/** Skips resources that are already reported as workloads, whose findings include their conditions. */
function analyzeCustomResources(
  cluster: ClusterState,
  scope: Scope,
  reports: readonly CandidateReport[],
): CandidateReport[] {
  const failing = reports.filter(({ analyses, fallback }) => analyses.length > 0 || fallback !== undefined);
  const reported = new Set(failing.map(({ candidate }) => toObjectKey(candidate)));
  return [...indexCustomResources(cluster, getScopeNamespace(scope))]
    .filter(([key]) => !reported.has(key))
    .map(([, resource]) => analyzeCandidate(cluster, resource, customResourceCauses));
}

function listCustomResourceGaps({ reads }: ClusterStateRecord): EvidenceGap[] {
  const result = reads.find(({ query }) => query.verb === 'custom-resources')?.result;
  if (result?.is === 'objects') return result.unreadable ?? [];
  if (result?.is !== 'unknown' || parseGapReason(result.reason).is === 'not_served') return [];
  return [{ source: 'custom resources', reason: result.reason }];
}

/** A source may lack the signals of any object, so its gap applies to every scope. */
const listSourceGaps = ({ reads }: ClusterStateRecord): EvidenceGap[] =>
  reads.flatMap(({ query, result }) => {
    if (query.verb !== 'signals' || query.of === 'changes') return [];
    const reasons =
      result.is === 'unknown' ? [result.reason].filter(isSourceFailure) : 'gaps' in result ? result.gaps : [];
    return (reasons ?? []).map((reason) => ({ source: formatQuery(query), reason }));
  });

function deduplicateGaps(gaps: readonly EvidenceGap[]): EvidenceGap[] {
  const byKey = new Map(gaps.map((gap) => [`${gap.source}\n${gap.reason}`, gap]));
  return [...byKey.values()].sort((a, b) => compareStrings(a.source, b.source) || compareStrings(a.reason, b.reason));
}
