// An LLM's decision is its finding, and its opinions of the fixes of the rules.
import { isRevertAction } from '../../contracts/changes/revert.ts';
import {
  type Diagnosis,
  type Finding,
  type SuggestedAction,
  splitFindings,
} from '../../contracts/diagnosis/diagnosis.ts';
import type { ActionCall, Opinion, Plan, Target } from '../../contracts/remediation/plan.ts';
import { toTargetKey } from '../evidence/format.ts';
import { isJsonEqual } from '../platform/common/json.ts';

/** Whether Mendgate can plan an action, as opposed to advice. */
export const isFix = ({ executable, inputs, onRequest }: SuggestedAction): boolean =>
  executable || Boolean(inputs ?? onRequest);

/** Returns a diagnosis without anything that an LLM added. */
export const selectRuleFindings = (diagnosis: Diagnosis): Diagnosis => ({
  ...diagnosis,
  findings: splitFindings(diagnosis.findings)
    .filter(({ origin }) => origin !== 'llm')
    .map((finding, index) => ({
      ...finding,
      rank: index + 1,
      actions: finding.actions.map(({ opinion: _opinion, ...action }) => action),
    })),
});

/** Returns the unmerged finding that has the fix that an LLM recommends: its own, or a rule's. */
export const findRecommended = (findings: readonly Finding[]): Finding | undefined =>
  splitFindings(findings).find(({ origin, actions }) =>
    actions.some(({ opinion, executable, inputs }) =>
      origin === 'llm' ? executable || inputs !== undefined : opinion?.verdict === 'recommended',
    ),
  );

/** Returns what an LLM said about a fix of the rules. Its values may have been calculated again since. */
export function findOpinion(
  findings: readonly (Pick<Finding, 'object'> & Partial<Pick<Finding, 'actions'>>)[],
  { id, params }: ActionCall,
  target: Target,
): Opinion | undefined {
  const same = findings.flatMap(({ object, actions = [] }) =>
    actions.filter((fix) => fix.id === id && toTargetKey(fix.target ?? object) === toTargetKey(target)),
  );
  const exact = same.filter((fix) => isJsonEqual(fix.params, params));
  // A revert is identified by its values, so an opinion of another one does not apply to it.
  return (exact.length > 0 || isRevertAction(id) ? exact : same).find(({ opinion }) => opinion)?.opinion;
}

/** Whether a diagnosis already has the answer of an LLM. */
export const hasLlmFinding = (diagnosis: Diagnosis | undefined): boolean =>
  diagnosis?.findings.some(({ origin }) => origin === 'llm') === true;

/** Below this confidence, a model's finding is a lead, and explains nothing. The prompt has the same scale. */
const minConfidenceToExplain = 0.5;

/** What an LLM has said about the fix that it chose, whether it wrote that fix or recommended one of the rules. */
type Decision = Pick<Opinion, 'confidence' | 'stopgap'>;

/** Adds to a plan what an LLM knows and the rules cannot: how it is linked to the failure, and whether the cause remains. */
export function applyDecision(plan: Plan, { confidence = 0, stopgap }: Decision = {}): Plan {
  const { weakLink, ...explained } = plan;
  const isExplained = weakLink === 'time' && confidence >= minConfidenceToExplain;
  return { ...(isExplained ? explained : plan), ...stopgap };
}
