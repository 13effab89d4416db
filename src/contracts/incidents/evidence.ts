import * as z from 'zod';
import { nameSchema } from '../common/schema-names.ts';
import { Instant } from '../common/time.ts';

/** `signals` are metrics, calls, checks, changes and probe results. */
export const EvidenceType = z.enum(['logs', 'events', 'objects', 'signals']);
export type EvidenceType = z.infer<typeof EvidenceType>;

/** One log, object, or list of events or signals, as redacted plain text. */
export const EvidenceItem = z.strictObject({
  type: EvidenceType,
  name: z.string(),
  text: z.string(),
  /** How many characters were cut from the end of `text`. */
  omitted: z.int().optional(),
});
export type EvidenceItem = z.infer<typeof EvidenceItem>;
nameSchema({ EvidenceItem }, 'One log, object, or list of events or signals, as redacted plain text.');

/** Selects items of an incident's evidence. */
export const EvidenceItemQuery = z.strictObject({
  collection: z.string().max(200).optional().describe("An `id` in the incident's `evidence`. Default: the latest."),
  type: EvidenceType.optional(),
  q: z.string().max(200).optional().describe('Text that the name or a line must contain, in any case.'),
  limit: z.coerce.number().int().min(1).max(1000).default(200),
  cursor: z
    .string()
    .regex(/^\d{1,9}$/, 'must be the cursor of the previous page')
    .optional(),
});
export type EvidenceItemQuery = z.infer<typeof EvidenceItemQuery>;

/** A page of the evidence of one collection. `counts` ignores the filters. */
export const EvidencePage = z.strictObject({
  collection: z.string(),
  at: Instant,
  counts: z.record(EvidenceType, z.int()),
  items: z.array(EvidenceItem),
  cursor: z.string().nullable(),
});
export type EvidencePage = z.infer<typeof EvidencePage>;
nameSchema({ EvidencePage }, 'A page of the logs, events and objects that were collected for an incident.');
