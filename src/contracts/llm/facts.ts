import * as z from 'zod';
import { Target } from '../remediation/plan.ts';

/** The facts of an LLM's finding and of its plan's precondition. */
export const LlmFacts = z.object({
  /** The workloads whose pods fail. Without any, only the alerts show whether the symptom persists. */
  failing: z.array(Target).default([]),
  /** For each object that the plan edits: the IDs of the fields, and a digest of their values in the evidence. */
  edited: z.array(z.strictObject({ object: Target, fields: z.array(z.string()), digest: z.string() })).default([]),
  /** The objects that the plan changes, and that nothing is known to link to the incident. */
  unlinked: z.array(Target).default([]),
});
export type LlmFacts = z.infer<typeof LlmFacts>;
