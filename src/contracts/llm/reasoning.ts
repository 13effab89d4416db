import * as z from 'zod';
import { nameSchema } from '../common/schema-names.ts';
import { EvidenceLine } from '../diagnosis/evidence.ts';
import { Triage } from '../incidents/incident.ts';
import { Citation } from '../knowledge/citation.ts';
import { Solution } from '../knowledge/graph.ts';
import { UserFix } from '../learning/user-fix.ts';
import { InvestigationResult } from './investigation.ts';

/** Explains why a stage was skipped or is incomplete, and what to do about it. */
export const ReasoningNote = z.strictObject({
  stage: z.enum(['knowledge', 'triage', 'investigation']),
  level: z.enum(['info', 'warning']),
  /** Set if the stage gave no result at all. */
  isFailure: z.literal(true).optional(),
  message: z.string(),
});
export type ReasoningNote = z.infer<typeof ReasoningNote>;

/** A model's assessment. It is shown next to the rule-based triage, and no decision depends on it. */
export const LlmTriage = Triage.omit({ actionable: true, reasons: true }).extend({
  model: z.string(),
  likelyFalsePositive: z.boolean(),
  /** The evidence and passages that the model cited. */
  sources: z.array(EvidenceLine),
});
export type LlmTriage = z.infer<typeof LlmTriage>;

/** The result of a separate request for a triage. `basis` is a hash of the findings that it is about. */
export const LlmTriageResult = z.strictObject({
  basis: z.string(),
  triage: LlmTriage.optional(),
  failure: z.string().optional(),
});
export type LlmTriageResult = z.infer<typeof LlmTriageResult>;

/** Text that a model wrote, with what it cited. In an answer with quotations, line N of the text is about source N. */
export const CitedText = z.strictObject({ text: z.string(), sources: z.array(EvidenceLine), model: z.string() });
export type CitedText = z.infer<typeof CitedText>;
nameSchema({ CitedText }, 'Text written by an LLM, with its sources.');

export const Reasoning = z.strictObject({
  /** The page or section that the alert links to, or that is named after it. */
  page: Citation.optional(),
  /** The passages that were retrieved for triage. */
  citations: z.array(Citation),
  /** The passages that were retrieved for planning, by cause ID. Each proposal gets a copy. */
  planCitations: z.record(z.string(), z.array(Citation)),
  /** Past incidents and tickets that resemble this one. */
  similarFixes: z.array(Citation),
  /** How earlier fixes of the diagnosed causes turned out. */
  solutions: z.array(Solution),
  /** What users ran for the same cause or resource, most similar first. */
  userFixes: z.array(UserFix).optional(),
  triage: LlmTriage.optional(),
  investigation: InvestigationResult.pick({ status: true, steps: true }).optional(),
  notes: z.array(ReasoningNote),
});
export type Reasoning = z.infer<typeof Reasoning>;
nameSchema({ Reasoning }, 'What the knowledge base and the LLM added to an incident.');

/** The reasoning of an incident for which nothing was retrieved. */
export const emptyReasoning: Reasoning = {
  citations: [],
  planCitations: {},
  similarFixes: [],
  solutions: [],
  notes: [],
};

const jobScope = { tenant: z.string(), incident: z.string() };
/** A message on the `llmJobs` queue. */
export const LlmJob = z.discriminatedUnion('kind', [
  z.strictObject({ kind: z.literal('question'), ...jobScope, question: z.string() }),
  z.strictObject({ kind: z.literal('private-question'), tenant: z.string(), thread: z.string(), question: z.string() }),
  z.strictObject({ kind: z.literal('summary'), ...jobScope }),
  z.strictObject({ kind: z.literal('draft'), ...jobScope }),
]);
export type LlmJob = z.infer<typeof LlmJob>;
