import type { Resource } from '../../../contracts/common/resource.ts';
import { capitalize } from '../../../contracts/common/text.ts';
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
import { intent } from './rules/intent.ts';
import { overrideRules } from './rules/overrides.ts';
import { pendingEdits } from './rules/pending-edits.ts';
import { recreation } from './rules/recreation.ts';
import { reference } from './rules/references.ts';
import { renderedEffects } from './rules/rendered-effects.ts';
import { replacement } from './rules/replacement.ts';
import { restriction } from './rules/restriction.ts';
import { retention } from './rules/retention.ts';
import { rollbackRules } from './rules/rollbacks.ts';
import { saturation } from './rules/saturation.ts';
import { source } from './rules/sources.ts';
import { unknownEffect } from './rules/unknown-effects.ts';
import { weakLink } from './rules/weak-link.ts';

/** All rules. If several refuse a plan, the reason of the first is shown. */
export const safetyRules: readonly SafetyRule[] = [
  unknownEffect,
  source,
  intent,
  weakLink,
  renderedEffects,
  ...overrideRules,
  direction,
  ...dataRules,
  ...evictionRules,
  ...rollbackRules,
  replacement,
  reference,
  ...feasibilityRules,
  endpoints,
  dependency,
  saturation,
  ...capacityRules,
  identity,
  recreation,
  restriction,
  access,
  retention,
  pendingEdits,
];

/** Why a plan must not run, and what its approver must know. Refusals and `advice` are clauses, and the rest sentences. */
export interface SafetyResult {
  refusals: { rule: SafetyRuleId; message: string }[];
  /** Those that need a confirmation come first. */
  warnings: SafetyWarning[];
  /** Why the plan should not be recommended, if there is a reason. It is also among the warnings. */
  advice?: string;
  unchecked: string[];
  /** The resources whose steps can lose data. */
  lossy: Resource[];
}

/** An approver must be able to read all that they confirm, and to notice the one item that matters. */
const confirmationLimits = { count: 12, length: 4000 };

/** Checks what a plan would change and the state that it would leave behind, whatever made the plan. */
export function checkSafety(input: PlanInIncident, rules = safetyRules): SafetyResult {
  const effect = computeEffect(input);
  const objections = rules.flatMap(({ id: rule, check }) =>
    // Live objects and logs are not redacted. The rule for unknown effects masks each value by itself.
    check(effect).map((item) => ({
      ...item,
      rule,
      message: rule === unknownEffect.id ? item.message : redactText(item.message),
    })),
  );
  const {
    refusal = [],
    advice = [],
    confirmation = [],
    warning = [],
    unchecked = [],
  } = Object.groupBy(objections, ({ level }) => level);
  const losesData = ({ lossy }: Objection) => Number(lossy !== undefined);
  const toConfirm = toWarnings([...advice, ...confirmation.toSorted((a, b) => losesData(b) - losesData(a))]);
  const refusals = refusal.map(({ rule, message }) => ({ rule, message }));
  const length = toConfirm.reduce((sum, { message }) => sum + message.length, 0);
  if (toConfirm.length > confirmationLimits.count || length > confirmationLimits.length)
    refusals.push({
      rule: unknownEffect.id,
      message: 'it has more new text than an approver can confirm: change only what is at fault',
    });
  return {
    refusals,
    warnings: [
      ...toConfirm.map((item) => ({ ...item, needsConfirmation: true as const })),
      ...toWarnings(warning, maxWarningsPerRule),
    ],
    ...(advice[0] && { advice: advice[0].message }),
    unchecked: toWarnings(unchecked, maxWarningsPerRule).map(({ message }) => message),
    lossy: objections.flatMap(({ lossy }) => lossy ?? []),
  };
}

/** A drain can have the same warning for each of many pods. What must be confirmed is never shortened. */
const maxWarningsPerRule = 3;

/** The ordinary words that an objection starts with. Any other is a name, which must keep its spelling. */
const openingWord =
  /^(?:a|all|container|image|in|init|more|no|nothing|on|pod|revision|taint|the|this|version|whether) /;

function toWarnings(objections: readonly (Objection & { rule: SafetyRuleId })[], limit = Infinity): SafetyWarning[] {
  return [...Map.groupBy(objections, ({ rule }) => rule)].flatMap(([rule, own]) => {
    const messages = [...new Set(own.map(({ message }) => message))];
    const omitted = messages.length - limit;
    return messages.slice(0, limit).map((message, index) => {
      const more = omitted > 0 && index === limit - 1 ? ` (and ${omitted} more like this)` : '';
      return { rule, message: `${message.replace(openingWord, capitalize)}${more}.` };
    });
  });
}
