import type { ClusterStateRecord } from '../../../contracts/diagnosis/cluster-state.ts';
import type { EvidenceGap, StartingWorkload } from '../../../contracts/diagnosis/diagnosis.ts';
import { isFailedRead, toReadFailure } from '../../../contracts/diagnosis/evidence.ts';
import type { KubeObject } from '../../../contracts/kubernetes/core.ts';
import type { Target } from '../../../contracts/remediation/plan.ts';
import { citeQuery, toEvidenceGap } from '../../../views/diagnosis/provenance.ts';
import { indexCustomResources } from '../../evidence/cluster/controllers/custom-resources.ts';
import { isWorkloadKind } from '../../evidence/cluster/workloads/kinds.ts';
import { toTarget } from '../../evidence/finding.ts';
import { toObjectKey, toTargetKey } from '../../evidence/format.ts';
import { findDependencyPath, isOnPath } from '../../evidence/graph/dependency-path.ts';
import { compareStrings, getClusterState } from '../../evidence/state/cluster-state.ts';
import type { ClusterState } from '../../evidence/types.ts';
import { analyzeCandidate, type CandidateReport } from '../analyze-candidate.ts';
import { findCandidates } from '../candidates.ts';
import type { Cause } from '../causes/cause.ts';
import { customResourceCauses } from '../causes/controllers/custom-resources.ts';
import { analyzedKinds, getCausesForKind } from '../causes/registry.ts';
import { systemNamespace } from '../collect/called-namespaces.ts';
import { createScopeFilter, getScopeNamespace, type Scope } from '../scope.ts';
import { describeStarting } from '../starting.ts';

/** What the known causes make of a cluster, and the scope as it was resolved there. */
export interface ClusterAnalysis {
  reports: readonly CandidateReport[];
  /** Lists what could not be read, with the gaps of some objects whose failure is unexplained. */
  listGaps(unexplained: readonly (EvidenceGap & { object: Target })[]): EvidenceGap[];
  /** The top-level workloads that were read. */
  workloads: readonly KubeObject[];
  /** Unavailable ones first. */
  starting: StartingWorkload[];
  isInScope(object: Target): boolean;
  isGapInScope(gap: EvidenceGap): boolean;
}

/** Tests every object for the known causes. */
export function analyzeCluster(record: ClusterStateRecord, scope: Scope): ClusterAnalysis {
  const cluster = getClusterState(record);
  const { candidates, evidenceGaps: listGaps } = findCandidates(cluster, scope, analyzedKinds);
  const { calledNamespaces = [] } = record;
  const called = calledNamespaces
    .flatMap((namespace) => findCandidates(cluster, { namespace }, analyzedKinds).candidates)
    .filter(({ metadata }) => metadata.namespace !== undefined);
  const reports = [...candidates, ...called].map((item) =>
    analyzeCandidate(cluster, item, filterEnabled(getCausesForKind(item.kind), scope)),
  );
  for (const report of analyzeCustomResources(cluster, scope, reports)) reports.push(report);
  const filter = createScopeFilter(cluster, scope, reports);
  const isUnrelated = createUnrelatedTest(cluster, candidates, calledNamespaces);
  const isInScope = (object: Target) => filter.has(object) && !isUnrelated(object);
  // The system namespace is read whenever something in it fails, which may not concern this one.
  const isNeeded = ({ ref }: EvidenceGap) =>
    ref?.type !== 'signals' || ref.namespace !== systemNamespace || !calledNamespaces.includes(systemNamespace);
  const skipped = new Set(record.skippedWorkloads?.map(toTargetKey));
  const isExamined = (object: Target) => isInScope(object) && !skipped.has(toTargetKey(object));
  return {
    reports,
    listGaps: (unexplained) =>
      deduplicateGaps([
        ...[...listGaps, ...listCustomResourceGaps(record)].filter(filter.hasGap),
        ...filter.missing,
        ...reports
          .filter(({ candidate }) => isExamined(toTarget(candidate)))
          .flatMap(({ evidenceGaps }) => evidenceGaps),
        ...unexplained.filter(({ object }) => isExamined(object)).map(({ object: _, ...gap }) => gap),
        ...listSourceGaps(record).filter(isNeeded),
        ...cluster.listInterruptedReads(),
      ]),
    workloads: findCandidates(cluster, scope, []).candidates,
    starting: reports
      .flatMap((report) => describeStarting(report, cluster.at) ?? [])
      .sort((a, b) => Number(b.unavailable) - Number(a.unavailable)),
    isInScope,
    isGapInScope: filter.hasGap,
  };
}

const filterEnabled = (causes: readonly Cause[], { disabledCauses }: Scope): readonly Cause[] =>
  disabledCauses ? causes.filter(({ id }) => !disabledCauses.includes(id)) : causes;

/** Tests for the objects of other namespaces that no caller depends on. Their faults count only by what they affect. */
function createUnrelatedTest(cluster: ClusterState, callers: readonly KubeObject[], namespaces: readonly string[]) {
  const path = findDependencyPath(
    cluster,
    namespaces.length === 0 ? [] : callers.filter(({ kind }) => isWorkloadKind(kind)),
  );
  return (object: Target) => namespaces.includes(object.namespace ?? '') && !isOnPath(cluster, path, object);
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
    .map(([, resource]) => analyzeCandidate(cluster, resource, filterEnabled(customResourceCauses, scope)));
}

function listCustomResourceGaps({ reads }: ClusterStateRecord): EvidenceGap[] {
  const result = reads.find(({ query }) => query.verb === 'custom-resources')?.result;
  if (result?.is === 'objects') return result.unreadable ?? [];
  if (result?.is !== 'unknown' || result.cause === 'not_served') return [];
  return [{ source: 'custom resources', ...toReadFailure(result) }];
}

/** A source may lack the signals of any object, so its gap applies to every scope. */
const listSourceGaps = ({ reads }: ClusterStateRecord): EvidenceGap[] =>
  reads.flatMap(({ query, result }) => {
    if (query.verb !== 'signals' || query.of === 'changes') return [];
    const failures = result.is === 'unknown' ? [result].filter(isFailedRead) : 'gaps' in result ? result.gaps : [];
    return (failures ?? []).map((failure) => toEvidenceGap(citeQuery(query), failure));
  });

function deduplicateGaps(gaps: readonly EvidenceGap[]): EvidenceGap[] {
  const byKey = new Map(gaps.map((gap) => [`${gap.source}\n${gap.reason}`, gap]));
  return [...byKey.values()].sort((a, b) => compareStrings(a.source, b.source) || compareStrings(a.reason, b.reason));
}
