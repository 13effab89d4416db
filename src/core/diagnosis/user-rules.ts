import type { Instant } from '../../contracts/common/time.ts';
import type { AnalysisResult, EvidenceGap } from '../../contracts/diagnosis/diagnosis.ts';
import { getRuleCause, type UserRule } from '../../contracts/diagnosis/user-rules.ts';
import type { KubeObject } from '../../contracts/kubernetes/core.ts';
import type { Precondition, Target } from '../../contracts/remediation/plan.ts';
import { analyzedKinds, isSymptom } from '../causes/registry.ts';
import { evaluateRules, getRuleFacts } from '../causes/user-rules/evaluate.ts';
import { isJsonEqual } from '../common/json.ts';
import { formatObjectRef, toTarget } from '../model/finding.ts';
import { toTargetKey } from '../model/format.ts';
import type { ClusterState } from '../model/types.ts';
import { findCandidates } from './candidates.ts';
import type { RevalidationResult } from './revalidate.ts';
import { getScopeNamespace, type Scope } from './scope.ts';

/** Evaluates rules on the objects that `isWanted` selects. Gaps are merged by rule and reason. */
export function analyzeRules(
  cluster: ClusterState,
  rules: readonly UserRule[],
  options: { scope: Scope; isWanted(object: Target): boolean; since?: Instant | undefined },
): { analyses: AnalysisResult[]; evidenceGaps: EvidenceGap[] } {
  const { scope, isWanted, since } = options;
  const candidates = rules.length === 0 ? [] : findCandidates(cluster, scope, analyzedKinds).candidates;
  const evidenceGaps: EvidenceGap[] = [];
  function listObjects({ id, kind = 'Pod' }: UserRule): readonly KubeObject[] {
    const listed = cluster.list(kind, getScopeNamespace(scope));
    if (listed.is === 'found') return kind === 'Pod' ? candidates : listed.objects;
    evidenceGaps.push({ source: `rule ${id}`, reason: `${listed.source}: ${listed.reason}` });
    return [];
  }
  const results = evaluateRules(
    cluster,
    rules,
    (rule) => listObjects(rule).filter((item) => isWanted(toTarget(item))),
    since,
  );
  for (const { rule, unchecked } of results)
    for (const [reason, items] of [...Map.groupBy(unchecked, (item) => item.reason)].slice(0, 3)) {
      const [first] = items.map(({ object }) => formatObjectRef(object));
      const others = items.length > 1 ? ` and ${items.length - 1} more` : '';
      evidenceGaps.push({ source: `rule ${rule.id}`, reason: `not checked on ${first}${others}: ${reason}` });
    }
  return { analyses: results.flatMap(({ analyses }) => analyses), evidenceGaps };
}

/**
 * Adds the findings of rules to the ranked built-in ones, which they never replace. Each is placed before a mere symptom
 * of its object, and otherwise last.
 */
export function mergeRuleFindings(
  ranked: readonly AnalysisResult[],
  added: readonly AnalysisResult[],
): AnalysisResult[] {
  const toKey = ({ object: { container: _container, ...object } }: AnalysisResult) => toTargetKey(object);
  const pending = Map.groupBy(added, toKey);
  const merged = ranked.flatMap((analysis) => {
    if (!isSymptom(analysis)) return [analysis];
    const explanations = pending.get(toKey(analysis)) ?? [];
    pending.delete(toKey(analysis));
    return [...explanations, analysis];
  });
  return [...merged, ...[...pending.values()].flat()];
}

/**
 * Checks that a rule is unchanged and still matches the precondition's object. If not, the result is `absent`: a line
 * that has left the log does not prove recovery.
 *
 * @param since - Counts only the events and pods from this time on.
 */
export function revalidateRule(
  { cause, object, facts }: Precondition,
  cluster: ClusterState,
  rules: readonly UserRule[],
  since?: Instant,
): RevalidationResult {
  const absent = (why: string): RevalidationResult => ({ is: 'gone', state: 'absent', message: `${cause} ${why}` });
  const rule = rules.find((item) => getRuleCause(item) === cause);
  if (rule === undefined) return absent('was deleted');
  if (!isJsonEqual(getRuleFacts(rule), facts)) return absent('was changed');
  const { analyses, evidenceGaps } = analyzeRules(cluster, [rule], {
    scope: object.namespace === undefined ? {} : { namespace: object.namespace },
    isWanted: (item) => toTargetKey(item) === toTargetKey(object),
    since,
  });
  if (analyses.length > 0) return { is: 'valid' };
  const [gap] = evidenceGaps;
  if (gap !== undefined) return { is: 'unknown', message: `${gap.source}: ${gap.reason}` };
  return absent(`no longer matches ${object.kind} ${object.name}`);
}
