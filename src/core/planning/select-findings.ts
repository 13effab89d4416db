import type { Finding } from '../../contracts/diagnosis/diagnosis.ts';
import type { FindingRecord } from '../../contracts/incidents/incident.ts';
import { isJsonEqual } from '../common/json.ts';
import { toTargetKey } from '../model/format.ts';
import { filterPlannable } from './suggestions.ts';

const hasExecutableAction = ({ actions }: Finding): boolean => actions.some(({ executable }) => executable);

/**
 * Selects the findings to plan for, so that rules and an LLM never both change an object. An LLM's finding is used only
 * if it has an executable action and rules have none for that object.
 */
export function selectFindingsToPlan(findings: readonly Finding[]): Finding[] {
  const listFixable = (isFromLlm: boolean) =>
    findings
      .filter((finding) => (finding.origin === 'llm') === isFromLlm && hasExecutableAction(finding))
      .map(({ object }) => toTargetKey(object));
  const fixedByRules = listFixable(false);
  const fixedByLlm = listFixable(true).filter((key) => !fixedByRules.includes(key));
  const selected = findings.filter(
    ({ origin, object }) => (origin === 'llm') === fixedByLlm.includes(toTargetKey(object)),
  );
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
