import { isRevertAction } from '../../contracts/changes/revert.ts';
import { type Finding, splitFindings } from '../../contracts/diagnosis/diagnosis.ts';
import type { FindingRecord } from '../../contracts/incidents/incident.ts';
import { getCause } from '../diagnosis/causes/registry.ts';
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

/** Whether an LLM has found the cause that a rule says is unknown. */
export const isAnswered = (rule: Finding, own: Finding): boolean =>
  getCause(rule.cause.id)?.category === 'unknown' &&
  isSameOutage(own, rule) &&
  filterPlannable(rule.actions).length === 0;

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
  merged: readonly Finding[],
  isRefused: (finding: Finding) => boolean = () => false,
): Finding[] {
  const findings = splitFindings(merged);
  const recommended = findRecommended(findings);
  if (recommended !== undefined && !isRefused(recommended)) return [recommended];
  const own = findings.find(({ origin }) => origin === 'llm');
  const selected = findings.filter(
    (finding) => finding.origin !== 'llm' && !isOpposed(finding) && !(own && isAnswered(finding, own)),
  );
  // Of two findings with the same fix, the one that ranks higher is kept.
  return selected.filter(
    (finding, index) =>
      !selected.slice(0, index).some((higher) => yieldsTo(finding, higher)) &&
      !selected.some(
        (other, position) => includesFix(other, finding) && (position < index || !includesFix(finding, other)),
      ),
  );
}

/** A doubted fix for an outage that has a plan is not a second fault, which would keep the incident from recovering. */
function yieldsTo(finding: Finding, higher: Finding): boolean {
  const isDoubted = finding.actions.find(({ refusal }) => refusal !== undefined)?.onRequest === true;
  return (
    isDoubted &&
    filterPlannable(finding.actions).length === 0 &&
    hasExecutableAction(higher) &&
    isSameOutage(finding, higher)
  );
}

/** Whether the first fix of one finding also fixes another: it includes that one's first fix, or undoes its cause. */
function includesFix({ object, actions: [fix] }: Finding, other: Finding): boolean {
  if (!fix?.executable) return false;
  const drainsWholeNode = fix.id === 'node.drain' && fix.params.only === undefined;
  const candidates = isRevertAction(fix.id) ? other.actions : other.actions.slice(0, 1);
  return candidates.some(
    ({ id, executable, params, target = other.object }) =>
      executable &&
      id === fix.id &&
      toTargetKey(target) === toTargetKey(fix.target ?? object) &&
      (drainsWholeNode || isJsonEqual(params, fix.params)),
  );
}

/** Whether a record belongs to a finding or to a part of it. Compares content, because an LLM's findings change the ranks of the others. */
export const isRecordOf = (
  { analysis, actions }: Pick<FindingRecord, 'analysis' | 'actions'>,
  finding: Finding,
): boolean =>
  splitFindings([finding]).some(
    (part) =>
      toTargetKey(analysis.object) === toTargetKey(part.object) &&
      analysis.cause.id === part.cause.id &&
      analysis.evidence.every(({ message }, index) => message === part.evidence[index]?.message) &&
      isJsonEqual(actions, filterPlannable(part.actions)),
  );
