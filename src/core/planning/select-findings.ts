import type { Finding } from '../../contracts/diagnosis/diagnosis.ts';
import type { FindingRecord } from '../../contracts/incidents/incident.ts';
import { toTargetKey } from '../evidence/format.ts';
import { isJsonEqual } from '../platform/common/json.ts';
import { findRecommended } from './opinions.ts';
import { filterPlannable } from './suggestions.ts';

/** Whether a finding has a fix that can run without further values. */
export const hasExecutableAction = ({ actions }: Finding): boolean => actions.some(({ executable }) => executable);

/** Whether two findings are about, or affect, a common object. */
export const isSameOutage = (a: Finding, b: Finding): boolean =>
  [a.object, ...a.affected].some((target) =>
    [b.object, ...b.affected].some((other) => toTargetKey(target) === toTargetKey(other)),
  );

/** Whether a finding has fixes, and an LLM opposes them all. */
export function isOpposed({ actions }: Finding): boolean {
  const fixes = actions.filter(({ executable, inputs }) => executable || inputs !== undefined);
  return fixes.length > 0 && fixes.every(({ opinion }) => opinion?.verdict === 'opposed');
}

/**
 * Selects the findings to plan for: the one with the fix that an LLM recommends or, without one, those of the rules.
 *
 * @param isRefused - Whether planning has already refused every action of a finding.
 */
export function selectFindingsToPlan(
  findings: readonly Finding[],
  isRefused: (finding: Finding) => boolean = () => false,
): Finding[] {
  const recommended = findRecommended(findings);
  if (recommended !== undefined && !isRefused(recommended)) return [recommended];
  const selected = findings.filter((finding) => finding.origin !== 'llm' && !isOpposed(finding));
  // Of two findings with the same fix, the one that ranks higher is kept.
  return selected.filter(
    (finding, index) =>
      !selected.some(
        (other, position) => includesFix(other, finding) && (position < index || !includesFix(finding, other)),
      ),
  );
}

/** Whether the first fix of one finding does everything that the first fix of another does. */
function includesFix(finding: Finding, other: Finding): boolean {
  const [fix, otherFix] = [finding.actions[0], other.actions[0]];
  if (!fix?.executable || !otherFix?.executable || fix.id !== otherFix.id) return false;
  if (toTargetKey(fix.target ?? finding.object) !== toTargetKey(otherFix.target ?? other.object)) return false;
  const drainsWholeNode = fix.id === 'node.drain' && fix.params.only === undefined;
  return drainsWholeNode || isJsonEqual(fix.params, otherFix.params);
}

/** Whether a record belongs to a finding. Compares content, because an LLM's findings change the ranks of the others. */
export const isRecordOf = (
  { analysis, actions }: Pick<FindingRecord, 'analysis' | 'actions'>,
  finding: Finding,
): boolean =>
  toTargetKey(analysis.object) === toTargetKey(finding.object) &&
  analysis.cause.id === finding.cause.id &&
  analysis.evidence.every(({ message }, index) => message === finding.evidence[index]?.message) &&
  isJsonEqual(actions, filterPlannable(finding.actions));
