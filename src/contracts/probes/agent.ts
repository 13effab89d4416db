import * as z from 'zod';
import { ProposedFinding } from '../llm/investigation.ts';
import { ServiceFix } from './report.ts';

const text = z.string().max(1000);

/** A read that the agent requests. It names a service of the manifest, and never an address or a command. */
export const ProbeToolCall = z.union([
  z.strictObject({
    tool: z.enum(['probe', 'logs', 'page']),
    service: z.string().max(128),
    filter: z.string().max(200).nullable(),
  }),
  z.strictObject({ tool: z.literal('containers') }),
]);
export type ProbeToolCall = z.infer<typeof ProbeToolCall>;

/** The reply to the `probing` prompt. */
export const ProbeAgentReply = z.strictObject({
  reason: text,
  next: z.union([...ProbeToolCall.options, z.strictObject({ tool: z.literal('answer') })]),
});

/** A model's explanation of one issue. Mendgate derives the parameters of its fixes. */
export const Hypothesis = z.strictObject({
  issue: z.string().max(20),
  statements: ProposedFinding.shape.statements,
  explanation: text,
  confidence: ServiceFix.shape.confidence,
  fixes: z.array(z.strictObject({ action: ServiceFix.shape.action, reasoning: text })).max(2),
});
export type Hypothesis = z.infer<typeof Hypothesis>;

/** The reply to the `hypothesis` prompt. */
export const ProbeAgentAnswer = z.strictObject({ hypotheses: z.array(Hypothesis).max(10) });

/** The reply to the `ocr` prompt. */
export const ScreenshotText = z.strictObject({ text });
