import type { Resource } from '../../../contracts/common/resource.ts';
import type { SafetyRuleId, SafetyWarning } from '../../../contracts/remediation/safety.ts';
import { capitalize } from '../../../text/text.ts';
import { redactText } from '../../platform/common/redaction.ts';
import { computeEffect, type PlanInIncident } from './effect.ts';
import type { Objection, SafetyRule } from './rule.ts';
import { access } from './rules/access.ts';
import { capacityRules } from './rules/capacity.ts';
import { command } from './rules/commands.ts';
import { dataRules } from './rules/data.ts';
import { deletion } from './rules/deletion.ts';
import { dependency } from './rules/dependencies.ts';
import { direction, heap } from './rules/direction.ts';
import { endpoints } from './rules/endpoints.ts';
import { evictionRules } from './rules/evictions.ts';
import { feasibilityRules } from './rules/feasibility.ts';
import { headroom } from './rules/headroom.ts';
import { identity } from './rules/identity.ts';
import { intent } from './rules/intent.ts';
import { overrideRules } from './rules/overrides.ts';
import { pendingEdits } from './rules/pending-edits.ts';
import { recreation } from './rules/recreation.ts';
import { reference } from './rules/references.ts';
import { renderedEffects } from './rules/rendered-effects.ts';
import { replacement } from './rules/replacement.ts';
import { interruption } from './rules/restarts.ts';
import { restriction } from './rules/restriction.ts';
import { retention } from './rules/retention.ts';
import { rollbackRules } from './rules/rollbacks.ts';
import { setting } from './rules/settings.ts';
import { source } from './rules/sources.ts';
import { statefulRules } from './rules/stateful.ts';
import { ephemeralData } from './rules/temporary-volumes.ts';
import { unknownEffect } from './rules/unknown-effects.ts';
import { unreadObjects } from './rules/unread-objects.ts';
import { unlinked, weakLink } from './rules/weak-link.ts';

/** All rules. If several refuse a plan, the reason of the first is shown. */
export const safetyRules: readonly SafetyRule[] = [
  unknownEffect,
  command,
  source,
  intent,
  weakLink,
  unlinked,
  renderedEffects,
  ...overrideRules,
  direction,
  heap,
  ...dataRules,
  ephemeralData,
  ...evictionRules,
  ...rollbackRules,
  replacement,
  reference,
  ...feasibilityRules,
  endpoints,
  dependency,
  headroom,
  ...capacityRules,
  identity,
  recreation,
  deletion,
  restriction,
  access,
  retention,
  pendingEdits,
  ...statefulRules,
  interruption,
  unreadObjects,
  setting,
];

/** Why a plan must not run, and what its approver must know. Refusals and `advice` are clauses, and the rest sentences. */
export interface SafetyResult {
  refusals: { rule: SafetyRuleId; message: string }[];
  /** Those that need a confirmation come first. */
  warnings: SafetyWarning[];
  /** Why the plan should not be recommended, if there is a reason. It is also among the warnings. */
  advice?: string;
  /** The limits of the check, which do not affect the level. */
  notes: string[];
  /** The resources whose steps can lose data. */
  lossy: Resource[];
}

/** An approver must be able to read all that they confirm, and to notice the one item that matters. */
const confirmationLimits = { count: 12, length: 4000 };

/** Checks what a plan would change and the state that it would leave behind, whatever made the plan. */
export function checkSafety(input: PlanInIncident, rules = safetyRules): SafetyResult {
  const effect = computeEffect(input);
  const objections = rules.flatMap(({ id: rule, check }) =>
    // Live objects and logs are not redacted. The rules that quote values mask each one by itself.
    check(effect).map((item) => ({
      ...item,
      rule,
      message: rule === unknownEffect.id || rule === setting.id ? item.message : redactText(item.message),
    })),
  );
  const {
    refusal = [],
    advice = [],
    confirmation = [],
    warning = [],
    note = [],
  } = Object.groupBy(objections, ({ level }) => level);
  const rank = ({ isDanger }: Objection) => Number(isDanger === true);
  const toConfirm = toWarnings([...advice, ...confirmation].sort((a, b) => rank(b) - rank(a)));
  const { settings = [], others = [] } = Object.groupBy(warning, ({ rule }) =>
    rule === setting.id ? 'settings' : 'others',
  );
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
      ...toWarnings(others, maxWarningsPerRule),
      ...toWarnings(settings, maxListedSettings),
    ],
    ...(advice[0] && { advice: advice[0].message }),
    notes: toWarnings(note, maxWarningsPerRule).map(({ message }) => message),
    lossy: objections.flatMap(({ lossy }) => lossy ?? []),
  };
}

/** A drain can have the same warning for each of many pods. What must be confirmed is never shortened. */
const maxWarningsPerRule = 3;
/** Keeps a plan within the size limit of a stored item. The diff has the rest. */
const maxListedSettings = 30;

/** The ordinary words that an objection starts with. Any other is a name, which must keep its spelling. */
const openingWord =
  /^(?:a|all|container|image|in|init|more|no|nothing|on|only|pod|revision|taint|the|this|version|whether) /;

function toWarnings(objections: readonly (Objection & { rule: SafetyRuleId })[], limit = Infinity): SafetyWarning[] {
  return [...Map.groupBy(objections, ({ rule }) => rule)].flatMap(([rule, own]) => {
    // A reviewed notice must not take the place of one that prevents automatic approval.
    const sorted = own.toSorted((a, b) => Number(a.isReviewed === true) - Number(b.isReviewed === true));
    const messages = [...Map.groupBy(sorted, ({ message }) => message).values()].flatMap((same) => same.slice(0, 1));
    const omitted = messages.length - limit;
    return messages.slice(0, limit).map(({ message, isDanger, isReviewed, isInDiff, beyondDiff }, index) => {
      const more = omitted > 0 && index === limit - 1 ? ` (and ${omitted} more like this)` : '';
      return {
        rule,
        message: `${message.replace(openingWord, capitalize)}${more}.`,
        ...(isDanger && { isDanger }),
        ...(isReviewed && { isReviewed }),
        ...(isInDiff && more === '' && { isInDiff }),
        ...(beyondDiff && more === '' && { beyondDiff: `${beyondDiff}.` }),
      };
    });
  });
}
