import type { SafetyRuleId } from '../../../contracts/remediation/safety.ts';
import type { PlanEffect } from './effect.ts';

/** What a rule has against a plan. */
export interface Objection {
  /** An `overridable` refusal rests on an inference, so it is only a warning if a human chose the values. */
  level: 'refusal' | 'overridable' | 'warning';
  /** One sentence without a final period. It never contains the value of a variable. */
  message: string;
}

/** Checks one kind of harm. It looks at the plan's effect, never at the name of the action. */
export interface SafetyRule {
  id: SafetyRuleId;
  check(effect: PlanEffect): Objection[];
}

/** Objects to a plan that cannot work, whoever chose it. */
export const refuse = (message: string): Objection[] => [{ level: 'refusal', message }];
/** Objects to a plan that is harmful unless a human knows better. */
export const refuseUnlessChosen = (message: string): Objection[] => [{ level: 'overridable', message }];
/** Names a risk that an approver must accept. */
export const warn = (message: string): Objection[] => [{ level: 'warning', message }];
