import * as z from 'zod';
import { LlmSettings } from '../config/llm.ts';
import { LlmCall, LlmCounter, LlmTotals } from '../llm/call.ts';
import { pageSchema } from './common.ts';

/** Usage by tier and in total. */
export const LlmUsage = LlmCounter.extend({
  total: LlmTotals,
  /** The cost of using the strong model for every call, minus the actual cost. */
  savedUsd: z.number(),
});
export type LlmUsage = z.infer<typeof LlmUsage>;

/** Pages are small because each call includes its prompt. */
export const LlmCallQuery = z.object({
  limit: z.coerce.number().int().min(1).max(15).default(15),
  cursor: z
    .string()
    .regex(/^\d{1,10}$/)
    .optional(),
});

/** An incident's calls, oldest first. `usage` covers all pages. */
export const LlmCallList = pageSchema(LlmCall).extend({ usage: LlmUsage, budget: LlmSettings.shape.budget });
export type LlmCallList = z.infer<typeof LlmCallList>;

/** The number of UTC days to report, ending today. */
export const LlmUsageQuery = z.object({ days: z.coerce.number().int().min(1).max(90).default(7) });

/** A tenant's usage over several days. */
export const LlmUsageReport = z.strictObject({
  usage: LlmUsage,
  budget: LlmSettings.shape.budget,
  /** Newest first, starting with today. */
  days: z.array(z.strictObject({ day: z.iso.date(), usage: LlmUsage })),
  /** The 20 most expensive incidents of the period. */
  incidents: z.array(z.strictObject({ incident: z.string(), usage: LlmUsage })),
});
export type LlmUsageReport = z.infer<typeof LlmUsageReport>;
