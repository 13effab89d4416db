import type { Instant } from '../../../contracts/common/time.ts';
import type { EvidenceGap } from '../../../contracts/diagnosis/diagnosis.ts';
import { getRuleCause, type UserRule } from '../../../contracts/diagnosis/user-rules.ts';
import type { KubeObject } from '../../../contracts/kubernetes/core.ts';
import type { Precondition, Target } from '../../../contracts/remediation/plan.ts';
import { formatObjectRef, toTarget } from '../../evidence/finding.ts';
import { toTargetKey } from '../../evidence/format.ts';
import type { ClusterState } from '../../evidence/types.ts';
import { isJsonEqual } from '../../platform/common/json.ts';
import { findCandidates } from '../candidates.ts';
import { analyzedKinds } from '../causes/registry.ts';
import { evaluateRules, getRuleFacts } from '../causes/user-rules/evaluate.ts';
import type { SourceResult } from '../hypothesis.ts';
import type { RevalidationResult } from '../revalidate.ts';
import { getScopeNamespace, type Scope } from '../scope.ts';

/** Evaluates the user's rules on the objects that `isWanted` selects. They replace no other hypothesis. Gaps are merged by rule and reason. */
export function analyzeRules(
  cluster: ClusterState,
  rules: readonly UserRule[],
  options: { scope: Scope; isWanted(object: Target): boolean; since?: Instant | undefined },
): SourceResult {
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
  const hypotheses = results.flatMap(({ analyses }) => analyses).map((analysis) => ({ analysis, affected: [] }));
  return { hypotheses, evidenceGaps };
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
  const { hypotheses, evidenceGaps } = analyzeRules(cluster, [rule], {
    scope: object.namespace === undefined ? {} : { namespace: object.namespace },
    isWanted: (item) => toTargetKey(item) === toTargetKey(object),
    since,
  });
  if (hypotheses.length > 0) return { is: 'valid' };
  const [gap] = evidenceGaps;
  if (gap !== undefined) return { is: 'unknown', message: `${gap.source}: ${gap.reason}` };
  return absent(`no longer matches ${object.kind} ${object.name}`);
}
