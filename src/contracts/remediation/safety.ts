import * as z from 'zod';
import { nameSchema } from '../common/schema-names.ts';

/** The rules of the safety check. */
export const SafetyRuleId = z.enum([
  'operator',
  'autoscaler',
  'admission',
  'direction',
  'limit-range',
  'quota',
  'node-fit',
  'node-local-data',
  'ephemeral-data',
  'data-location',
  'data-version',
  'not-recreated',
  'disruption-budget',
  'rescheduling',
  'remaining-nodes',
  'quorum',
  'replacement',
  'endpoints',
  'dependency',
  'saturation',
  'downtime',
  'scale-down',
  'identity',
  'revision-health',
  'revision-not-at-fault',
  'revision-age',
  'older-code',
  'migration',
  'recreation',
  'deletion',
  'restriction',
  'access',
  'pending-edits',
  'intent',
  'retention',
  'reference',
  'source',
  'rendered-effects',
  'unknown-effect',
  'command',
  'unread-objects',
  'weak-link',
  'unlinked',
  'setting',
  'partial-revert',
  'replicas',
  'interruption',
  'surge',
  'heap',
]);
export type SafetyRuleId = z.infer<typeof SafetyRuleId>;

/**
 * What Mendgate knows about a change. Only its structure and the team's declarations make it `routine`, and only a known
 * harm makes it a `danger`. Everything else needs a user's `review`.
 */
export const SafetyLevel = z.enum(['routine', 'review', 'danger']);
export type SafetyLevel = z.infer<typeof SafetyLevel>;

/** A risk that the safety check found in a plan, in complete sentences. */
export const SafetyWarning = z.strictObject({
  rule: z.string(),
  message: z.string(),
  /** Set if the harm is known. The message then says what can be lost. Any other warning asks for a review. */
  isDanger: z.literal(true).optional(),
  /** Set if the approver must confirm it separately. It is then also in the plan's `toConfirm`. */
  needsConfirmation: z.literal(true).optional(),
  /** Set if an owner has reviewed the effect, by activating its runbook. It then does not prevent automatic approval. */
  isReviewed: z.literal(true).optional(),
  /** Set if it says no more than the plan's diff, so that a screen with the diff need not show it. */
  isInDiff: z.literal(true).optional(),
  /** Says what `message` adds to the diff, if the rest of it only quotes a change. */
  beyondDiff: z.string().optional(),
});
export type SafetyWarning = z.infer<typeof SafetyWarning>;
nameSchema({ SafetyWarning }, 'A risk that the safety check found in a plan.');

/** The result of the safety check, as sentences. Those that need a confirmation are also in the plan's `toConfirm`. */
export interface SafetySummary {
  /** The highest level of anything that the plan does. */
  level: SafetyLevel;
  /** The known harms, each with what can be lost. */
  dangers: string[];
  /** What the approver must judge, because Mendgate cannot. A changed value is quoted before and after. */
  toReview: string[];
  /** The limits of the check that even a routine plan has, such as an image that Mendgate cannot look up. */
  notes: string[];
}

/** The parts of a plan that determine its level. */
export interface CheckedParts {
  warnings?: readonly SafetyWarning[] | undefined;
  notes?: readonly string[] | undefined;
  inputs?: readonly unknown[] | undefined;
}

/** Lists the warnings that a human has yet to judge, and that therefore prevent automatic approval. */
export const listOpenWarnings = ({ warnings = [] }: CheckedParts): SafetyWarning[] =>
  warnings.filter(({ isReviewed }) => !isReviewed);
