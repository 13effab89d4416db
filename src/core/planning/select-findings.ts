import type { Finding } from '../../contracts/diagnosis/diagnosis.ts';
import type { FindingRecord } from '../../contracts/incidents/incident.ts';
import { toTargetKey } from '../diagnosis/model/format.ts';
import { isJsonEqual } from './actions/json.ts';
import { filterExecutable } from './suggestions.ts';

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
  return findings.filter(({ origin, object }) => (origin === 'llm') === fixedByLlm.includes(toTargetKey(object)));
}

/** Whether a record belongs to a finding. Compares content, because an LLM's findings change the ranks of the others. */
export const isRecordOf = (
  { analysis, actions }: Pick<FindingRecord, 'analysis' | 'actions'>,
  finding: Finding,
): boolean =>
  toTargetKey(analysis.object) === toTargetKey(finding.object) &&
  analysis.cause.id === finding.cause.id &&
  analysis.evidence.every(({ message }, index) => message === finding.evidence[index]?.message) &&
  isJsonEqual(actions, filterExecutable(finding.actions));
