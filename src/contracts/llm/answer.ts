// The answer as a model writes it. Its tokens are most of the model's time, so it cites lines by ID and leaves out what does not apply.
import * as z from 'zod';
import { maxSequenceLength } from '../remediation/sequence.ts';
import { Assessment, ProposedFinding, Statement } from './investigation.ts';

const finding = ProposedFinding.shape;

const Steps = z
  .array(
    z.object({
      action: z.string(),
      target: z.string().optional(),
      params: z.record(z.string(), z.unknown()).optional(),
    }),
  )
  .max(maxSequenceLength);

/** The input of the `answer` tool, for an incident and for a question about it. */
export const WrittenAnswer = z
  .object({
    statements: z.array(z.object({ line: z.string().describe('Such as C2'), text: Statement.shape.text })).max(6),
    title: finding.title.optional(),
    object: z.string().optional().describe('Kind/namespace/name. Write a custom kind as Kind.group'),
    cause: finding.cause,
    confidence: finding.confidence.optional(),
    plan: Steps.optional().describe('See the tool `actions`. A `target` is written like `object`, and defaults to it'),
    objections: finding.objections.optional(),
    ruledOut: finding.ruledOut.optional(),
    advice: finding.advice.unwrap().optional(),
    estimatedMinutes: finding.estimatedMinutes,
    lastingFix: z.object({ advice: finding.lastingFix.unwrap().shape.advice, plan: Steps.optional() }).optional(),
    needsNoAction: finding.needsNoAction,
    ...Assessment.extend({ summary: z.string().max(500) }).partial().shape,
  })
  .refine(
    ({ title, object, plan = [], objections = [], needsNoAction }) =>
      (title && object) || !(title || needsNoAction || plan.length + objections.length > 0),
    'a cause, a plan and an objection each need both `title` and `object`',
  );
export type WrittenAnswer = z.infer<typeof WrittenAnswer>;
