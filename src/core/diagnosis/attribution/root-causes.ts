import type { Target } from '../../../contracts/remediation/plan.ts';
import { toObjectKey, toTargetKey } from '../../evidence/format.ts';
import type { ClusterState } from '../../evidence/types.ts';
import type { CandidateReport } from '../analyze-candidate.ts';
import { findSuspects, indexUnhealthy } from './suspects.ts';

/**
 * Maps each unhealthy object that has no cause of its own to its root cause. An explicit `affects` link takes
 * precedence over inferred suspects.
 */
export function findRootCauses(
  cluster: ClusterState,
  unhealthy: readonly CandidateReport[],
  hasOwnCause: (report: CandidateReport) => boolean,
): Map<CandidateReport, CandidateReport> {
  const causesByAffected = indexByAffected(unhealthy);
  const index = indexUnhealthy(unhealthy);
  const suspectsByReport = new Map<CandidateReport, readonly CandidateReport[]>();
  for (const report of unhealthy) {
    if (hasOwnCause(report)) continue;
    const direct = causesByAffected.get(toObjectKey(report.candidate)) ?? [];
    const suspects = direct.length > 0 ? direct : findSuspects(cluster, report, index);
    if (suspects.length > 0) suspectsByReport.set(report, suspects);
  }
  const rootTests: ((report: CandidateReport) => boolean)[] = [
    hasOwnCause,
    (report) => report.analyses.length > 0 && !suspectsByReport.has(report),
    (report) => report.fallback !== undefined && !suspectsByReport.has(report),
  ];
  const roots = new Map<CandidateReport, CandidateReport>();
  for (const report of suspectsByReport.keys()) {
    const root = findNearestRoot(report, suspectsByReport, rootTests);
    if (root !== undefined) roots.set(report, root);
  }
  return roots;
}

function indexByAffected(unhealthy: readonly CandidateReport[]): Map<string, CandidateReport[]> {
  const causesByAffected = new Map<string, CandidateReport[]>();
  const add = (target: Target, cause: CandidateReport) => {
    const key = toTargetKey(target);
    causesByAffected.set(key, [...(causesByAffected.get(key) ?? []), cause]);
  };
  for (const report of unhealthy) {
    for (const affected of report.affects.values()) for (const target of affected) add(target, report);
  }
  return causesByAffected;
}

/** Searches breadth-first for the nearest suspect that passes a test, preferring earlier tests. A cycle has no root. */
export function findNearestRoot<T>(
  start: T,
  suspectsByReport: ReadonlyMap<T, readonly T[]>,
  rootTests: readonly ((report: T) => boolean)[],
): T | undefined {
  const seen = new Set([start]);
  let frontier = [start];
  while (frontier.length > 0) {
    const next = [...new Set(frontier.flatMap((report) => suspectsByReport.get(report) ?? []))].filter(
      (report) => !seen.has(report),
    );
    const [root] = rootTests.flatMap((isRoot) => next.filter(isRoot));
    if (root !== undefined) return root;
    for (const report of next) seen.add(report);
    frontier = next;
  }
  return undefined;
}
