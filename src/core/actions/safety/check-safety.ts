import type { SafetyRuleId, SafetyWarning } from '../../../contracts/remediation/safety.ts';
import { redactText } from '../../platform/common/redaction.ts';
import { computeEffect, type PlanInIncident } from './effect.ts';
import type { Objection, SafetyRule } from './rule.ts';
import { access } from './rules/access.ts';
import { capacityRules } from './rules/capacity.ts';
import { dataRules } from './rules/data.ts';
import { dependency } from './rules/dependencies.ts';
import { direction } from './rules/direction.ts';
import { endpoints } from './rules/endpoints.ts';
import { evictionRules } from './rules/evictions.ts';
import { feasibilityRules } from './rules/feasibility.ts';
import { identity } from './rules/identity.ts';
import { overrideRules } from './rules/overrides.ts';
import { pendingEdits } from './rules/pending-edits.ts';
import { recreation } from './rules/recreation.ts';
import { replacement } from './rules/replacement.ts';
import { restriction } from './rules/restriction.ts';
import { rollbackRules } from './rules/rollbacks.ts';
import { saturation } from './rules/saturation.ts';

/** All rules. If several refuse a plan, the reason of the first is shown. */
export const safetyRules: readonly SafetyRule[] = [
  ...overrideRules,
  direction,
  ...dataRules,
  ...evictionRules,
  ...rollbackRules,
  replacement,
  ...feasibilityRules,
  endpoints,
  dependency,
  saturation,
  ...capacityRules,
  identity,
  recreation,
  restriction,
  access,
  pendingEdits,
];

/** A plan to check. */
export interface SafetyInput extends PlanInIncident {
  /** Set if a human chose the values: by an edit, as an input or in a runbook. */
  isHumanChoice?: boolean | undefined;
}

/** Why a plan must not run, and what its approver must know. A refusal is a clause, and a warning is a sentence. */
export interface SafetyResult {
  refusals: { rule: SafetyRuleId; message: string }[];
  warnings: SafetyWarning[];
}

/** Checks the state that a plan would leave behind, whatever made the plan. */
export function checkSafety(input: SafetyInput, rules = safetyRules): SafetyResult {
  const effect = computeEffect(input);
  const result: SafetyResult = { refusals: [], warnings: [] };
  for (const { id: rule, check } of rules) {
    const objections = check(effect);
    const refusal = objections.find(
      ({ level }) => level === 'refusal' || (level !== 'warning' && !input.isHumanChoice),
    );
    // Live objects and logs are not redacted.
    if (refusal !== undefined) result.refusals.push({ rule, message: redactText(refusal.message) });
    else for (const text of summarize(objections)) result.warnings.push({ rule, message: redactText(text) });
  }
  return result;
}

/** A drain can have the same objection for each of many pods. */
const maxWarningsPerRule = 3;

/** The ordinary words that an objection starts with. Any other is a name, which must keep its spelling. */
const openingWord = /^(?:all|container|image|init|more|no|nothing|pod|revision|taint|the|this) /;
const capitalize = (word: string): string => `${word.charAt(0).toUpperCase()}${word.slice(1)}`;

function summarize(objections: readonly Objection[]): string[] {
  const ordered = objections.toSorted((a, b) => Number(a.level === 'warning') - Number(b.level === 'warning'));
  const messages = [...new Set(ordered.map(({ message }) => message))];
  const omitted = messages.length - maxWarningsPerRule;
  return messages.slice(0, maxWarningsPerRule).map((message, index) => {
    const more = omitted > 0 && index === maxWarningsPerRule - 1 ? ` (and ${omitted} more like this)` : '';
    return `${message.replace(openingWord, capitalize)}${more}.`;
  });
}

/**
 * Says why an approved plan must be planned again: a refusal, or a kind of warning that its approver has not seen.
 * Warnings are compared by rule, because they name pods and counts that change all the time.
 */
export function findNewObjection(result: SafetyResult, seen: readonly SafetyWarning[] = []): string | undefined {
  const [refusal] = result.refusals;
  if (refusal !== undefined) return `the safety check now refuses the plan: ${refusal.message}`;
  const warning = result.warnings.find(({ rule }) => !seen.some((other) => other.rule === rule));
  return warning && `the safety check has a new warning, so the plan needs a new approval: ${warning.message}`;
}
