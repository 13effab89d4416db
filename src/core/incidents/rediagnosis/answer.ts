import type { ClusterStateRecord } from '../../../contracts/diagnosis/cluster-state.ts';
import type { Finding } from '../../../contracts/diagnosis/diagnosis.ts';
import { findSourceFailure, isFailedRead, isUncollected } from '../../../contracts/diagnosis/evidence.ts';
import type { Answer } from '../../../contracts/incidents/rediagnosis.ts';
import { type DiagnosisResult, isDecisive } from '../../diagnosis/result.ts';
import { toTargetKey } from '../../evidence/format.ts';
import { filterPlannable } from '../../planning/suggestions.ts';
import { deriveId } from '../../platform/store/hash.ts';

/** Identifies a finding in an answer. A fix's values are left out, because many are calculated from current usage. */
export function hashFinding({ cause, object, actions }: Finding): string {
  const [fix] = filterPlannable(actions);
  return deriveId(cause.id, toTargetKey(object), fix?.id ?? '', toTargetKey(fix?.target ?? object));
}

/** Stands for any weak findings, so that changes among them do not use up the investigations of an incident. */
const onlyWeak = 'weak';

/** Reduces a diagnosis with its suggested fixes to what later checks compare. */
export function toAnswer({ findings, starting, evidenceGaps }: DiagnosisResult, evidence: ClusterStateRecord): Answer {
  const unread = [
    ...evidence.reads.flatMap(({ query, result }) =>
      result.is === 'unknown' && isFailedRead(result) ? ('kind' in query ? query.kind : query.verb) : [],
    ),
    ...(evidence.aws?.gaps ?? []).map(({ source }) => source),
    ...(evidence.notExamined === undefined ? [] : ['target']),
    ...(findSourceFailure(evidenceGaps) ? ['source'] : []),
    ...(evidenceGaps.some(isUncollected) ? ['uncollected'] : []),
  ];
  const decisive = [...new Set(findings.filter(isDecisive).map(hashFinding))].sort();
  return {
    findings: decisive.length === 0 && findings.length > 0 ? [onlyWeak] : decisive,
    isTooEarly: findings.length === 0 && starting !== undefined,
    unread: [...new Set(unread)],
  };
}

/** Compares two answers. The result is `unknown` if the later one is based on less evidence, unless it only adds a cause. */
export function compareAnswers(before: Answer, after: Answer): 'same' | 'different' | 'unknown' {
  const known = before.findings.filter((hash) => hash !== onlyWeak);
  const found = after.findings.filter((hash) => hash !== onlyWeak);
  if (found.length > known.length && known.every((hash) => found.includes(hash))) return 'different';
  if (after.unread.some((kind) => !before.unread.includes(kind))) return 'unknown';
  // Pods that are starting neither confirm nor refute a finding.
  if (after.isTooEarly) return 'same';
  return before.isTooEarly || before.findings.join() !== after.findings.join() ? 'different' : 'same';
}
