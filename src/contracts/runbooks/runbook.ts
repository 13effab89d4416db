import * as z from 'zod';
import { nameSchema } from '../common/schema-names.ts';
import { Instant } from '../common/time.ts';
import { Citation } from '../knowledge/citation.ts';
import { RunbookDefinition, RunbookMatch } from './definition.ts';

const Fraction = z.number().min(0).max(1);

/** How a runbook was drafted. It describes the first version, not later edits. */
export const RunbookOrigin = z.strictObject({
  method: z.enum(['llm', 'document', 'plan']),
  incident: z.string().max(100),
  /** Identifies the document section or fix that it is based on, so that each is drafted once. */
  basis: z.string().max(100),
  /** How well the source fits the incident. For a plan, its confidence. */
  relevance: Fraction,
  /** How far two independent drafts by the LLM agree. */
  consistency: Fraction.optional(),
});
export type RunbookOrigin = z.infer<typeof RunbookOrigin>;

/** A runbook's latest and active version. Only the active one runs. */
export const Runbook = z.strictObject({
  tenant: z.string(),
  name: z.string(),
  title: z.string(),
  latestVersion: z.int().min(1),
  updatedAt: Instant,
  /** The conditions of the latest version, for finding similar runbooks. */
  latestMatch: RunbookMatch.optional(),
  /** The number of versions that Mendgate has written since a user last changed the runbook. */
  unreviewed: z.int().min(0),
  origin: RunbookOrigin.optional(),
  /** Until a draft is shared, the projects that can see and run it. If empty, only tenant-wide users can. */
  limitedTo: z.array(z.string()).optional(),
  archived: z.literal(true).optional(),
  /** `match` is copied from the version, so that matching an incident takes one query. */
  active: z.strictObject({ version: z.int(), by: z.string(), at: Instant, match: RunbookMatch.optional() }).optional(),
});
export type Runbook = z.infer<typeof Runbook>;
nameSchema({ Runbook }, 'The latest and the active version of a runbook.');

/** One immutable version of a runbook. */
export const RunbookVersion = z.strictObject({
  tenant: z.string(),
  name: z.string(),
  version: z.int().min(1),
  parent: z.int().optional(),
  /** The YAML as it was written. */
  source: z.string(),
  definition: RunbookDefinition,
  /** The passages that `sources` in the YAML refer to by ID. */
  citations: z.array(Citation),
  comment: z.string().optional(),
  author: z.string(),
  createdAt: Instant,
});
export type RunbookVersion = z.infer<typeof RunbookVersion>;

/** A copy of the version that a user has activated. It alone decides what runs, and `Runbook.active` only lists it. */
export const ActiveRunbook = z.strictObject({ version: RunbookVersion, limitedTo: Runbook.shape.limitedTo });
