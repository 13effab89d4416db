import * as z from 'zod';
import { nameSchema } from '../common/schema-names.ts';
import { SuggestedAction } from '../diagnosis/diagnosis.ts';

/** Something that an approver can ask for now. It is derived from the incident's records, and never stored. */
export const Control = z.strictObject({
  type: z.enum(['roll_back', 'keep', 'undo', 'plan']),
  /** The ID of the proposal or, for `plan`, of the suggested action. */
  id: z.string(),
  /** The title of the plan. */
  title: z.string(),
  /** For `plan`, the action as its finding suggests it. The lasting fix of a stopgap has none. */
  action: SuggestedAction.optional(),
});
export type Control = z.infer<typeof Control>;
nameSchema({ Control }, 'A plan that an approver can roll back, keep, undo or ask for.');

const requestFields = {
  id: z
    .string()
    .min(4)
    .max(64)
    .optional()
    .describe("The ID of one of the incident's `controls`, or a prefix. Required if several have this type"),
  reason: z.string().trim().min(1).max(500).optional(),
};

export const StopVerificationRequest = z.strictObject({
  type: Control.shape.type.extract(['roll_back', 'keep']),
  ...requestFields,
});
export type StopVerificationRequest = z.infer<typeof StopVerificationRequest>;
nameSchema({ StopVerificationRequest }, 'A request to roll back or keep a plan that is being verified.');

export const PlanRequest = z.strictObject({ type: Control.shape.type.extract(['undo', 'plan']), ...requestFields });
export type PlanRequest = z.infer<typeof PlanRequest>;
nameSchema({ PlanRequest }, 'A request for a plan that undoes a fix or runs a suggested action.');
