import type { Finding } from '../../contracts/diagnosis/diagnosis.ts';
import type { FindingRecord } from '../../contracts/incidents/incident.ts';
import type { Target } from '../../contracts/remediation/plan.ts';
import { toTargetKey } from '../evidence/format.ts';
import { isJsonEqual } from '../platform/common/json.ts';
import { splitFinding } from './finding-parts.ts';
import { filterPlannable } from './suggestions.ts';

/** Whether a finding has a fix that can run without further values. */
export const hasExecutableAction = ({ actions }: Finding): boolean => actions.some(({ executable }) => executable);

const intersects = (a: readonly Target[], b: readonly Target[]): boolean =>
  a.some((target) => b.some((other) => toTargetKey(target) === toTargetKey(other)));

/** Whether two findings are about, or affect, a common object. */
export const isSameOutage = (a: Finding, b: Finding): boolean =>
  intersects([a.object, ...a.affected], [b.object, ...b.affected]);

const listChangedObjects = ({ object, actions }: Finding): Target[] => [
  object,
  ...actions.flatMap(({ executable, target }) => (executable && target) || []),
];

/**
 * Selects the findings to plan for, so that rules and an LLM never both change an object. An LLM's fix is used only if
 * rules have none for that object. It then also stands in for the findings of the same outage that have no fix.
 *
 * @param isRefused - Whether planning has already refused every action of a finding.
 */
export function selectFindingsToPlan(
  findings: readonly Finding[],
  isRefused: (finding: Finding) => boolean = () => false,
): Finding[] {
  const parts = findings.flatMap(splitFinding);
  const fixable = parts.filter((finding) => hasExecutableAction(finding) && !isRefused(finding));
  const fixedByRules = fixable.filter(({ origin }) => origin !== 'llm').flatMap(listChangedObjects);
  const isOpen = (finding: Finding) => !hasExecutableAction(finding) && filterPlannable(finding.actions).length > 0;
  // An LLM's fix that lacks a value is the last resort.
  const preferred = [...fixable, ...parts.filter((finding) => finding.origin !== 'llm' && isOpen(finding))];
  const open = parts.filter((finding) => isOpen(finding) && !preferred.some((other) => isSameOutage(other, finding)));
  const fromLlm = [...fixable, ...open].filter(
    (finding) => finding.origin === 'llm' && !intersects(listChangedObjects(finding), fixedByRules),
  );
  const selected = parts.filter((finding) =>
    finding.origin === 'llm'
      ? fromLlm.includes(finding)
      : fixable.includes(finding) || !fromLlm.some((other) => isSameOutage(other, finding)),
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
