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
  'migration',
  'recreation',
  'restriction',
  'access',
  'pending-edits',
  'intent',
  'retention',
  'reference',
  'source',
  'rendered-effects',
  'unknown-effect',
  'weak-link',
]);
export type SafetyRuleId = z.infer<typeof SafetyRuleId>;

/** A risk that the safety check found in a plan, in complete sentences. */
export const SafetyWarning = z.strictObject({
  rule: z.string(),
  message: z.string(),
  /** Set if the approver must confirm it separately. It is then also in the plan's `toConfirm`. */
  needsConfirmation: z.literal(true).optional(),
});
export type SafetyWarning = z.infer<typeof SafetyWarning>;
nameSchema({ SafetyWarning }, 'A risk that the safety check found in a plan.');
