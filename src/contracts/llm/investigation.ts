import * as z from 'zod';
import { Resolution } from '../diagnosis/diagnosis.ts';

// Replies use null instead of optional fields, because strict structured output requires every field.
const name = z
  .string()
  .max(253)
  .regex(/^[a-zA-Z0-9][a-zA-Z0-9.:_-]*$/);
const namespace = name.nullable();
/** The names of load balancers and target groups contain slashes. */
const awsName = z
  .string()
  .max(255)
  .regex(/^[a-zA-Z0-9_][a-zA-Z0-9.:/_-]*$/);

/** An object as a model names it. The account and Region of an AWS resource come from the evidence. */
const NamedObject = z.strictObject({ kind: z.string().regex(/^[A-Z][\w:]{0,99}$/), namespace, name: awsName });

/** A call of a catalog action or a runbook, as a model proposes it. Nothing in it is trusted. */
export const ProposedAction = z.strictObject({
  action: z.string().max(100),
  /** Null means the finding's object. */
  target: NamedObject.nullable(),
  params: z.record(z.string().max(100), z.unknown()),
  /** The parameters that an approver must enter. */
  ask: z.array(z.string().max(100)).max(5).optional(),
});
export type ProposedAction = z.infer<typeof ProposedAction>;

/** A statement, the ID of the observation that supports it, and a literal quote from that observation. */
export const Statement = z.strictObject({
  observation: z.string().max(10),
  quote: z.string().min(1).max(400),
  text: z.string().min(1).max(400),
});

/** A model's opinion of a fix that the rules propose. */
export const RuleFixOpinion = z.strictObject({
  action: z.string().max(100),
  target: z.string().max(255).describe('The name of the object'),
  verdict: z.enum(['endorse', 'oppose']),
  reason: z.string().min(1).max(400),
});
export type RuleFixOpinion = z.infer<typeof RuleFixOpinion>;
export type Statement = z.infer<typeof Statement>;

/** A root cause as a model states it. It becomes a finding only after validation against the evidence. */
export const ProposedFinding = z.strictObject({
  statements: z.array(Statement).min(1).max(6),
  object: NamedObject,
  /** An ID from the cause catalog, or `other`. */
  cause: z.string().max(100),
  title: z.string().min(1).max(200),
  confidence: z.number().min(0).max(1),
  /** Alternatives, best first. */
  actions: z.array(ProposedAction).max(3),
  resolution: Resolution,
  ruleFixes: z
    .array(RuleFixOpinion)
    .max(3)
    .optional()
    .describe('Your opinion of each `proposed fix` of the rule-based diagnosis. Do not repeat one in `actions`'),
});
export type ProposedFinding = z.infer<typeof ProposedFinding>;

const reason = z.string().max(1500);

/** The input of the `answer` tool, which ends an investigation. */
export const AgentAnswer = z.strictObject({
  reason,
  findings: z.array(ProposedFinding.extend({ resolution: Resolution.omit({ verdicts: true }).required() })).max(3),
});
export type AgentAnswer = z.infer<typeof AgentAnswer>;

/** Redacted text that the agent was shown and can cite. */
export const Observation = z.strictObject({
  id: z.string(),
  /** A finding needs `cluster` evidence. `context` is alerts and knowledge. A `notice` cannot be cited. */
  type: z.enum(['cluster', 'context', 'notice']),
  from: z.string(),
  text: z.string(),
  /** The same query in the vendor's UI. It is for users, and is not sent to the model. */
  link: z.string().optional(),
});
export type Observation = z.infer<typeof Observation>;

/** One step of the agent, as shown on the incident. */
export const AgentStep = z.strictObject({
  number: z.int().min(1),
  tool: z.string(),
  /** The model's explanation of the step. It is not verified. */
  reason: z.string(),
  /** What was read, such as `logs of pod/shop/cart-1 app`. Empty for the answer. */
  input: z.string(),
  /** The beginning of the result. For the answer, what the model was asked to correct. */
  output: z.string(),
  /** The ID of the whole result. */
  observation: z.string().optional(),
});
export type AgentStep = z.infer<typeof AgentStep>;

/** Says in one line what a step did, such as `2. Read logs of pod/shop/cart-1 app`. */
export function describeStep({ number, tool, input }: AgentStep): string {
  if (tool === 'answer') return `${number}. Answer`;
  return tool === 'propose' ? `${number}. Check a fix (${input})` : `${number}. Read ${input || tool}`;
}

/**
 * Why an agent stopped. It is asked for its answer when it reaches a limit, after three replies that achieve nothing
 * (`no_progress`), and after a request that the provider did not serve (`interrupted`).
 */
export const AgentStatus = z.enum([
  'answered',
  'step_limit',
  'time_limit',
  'size_limit',
  'budget_limit',
  'no_progress',
  'interrupted',
  'failed',
]);
export type AgentStatus = z.infer<typeof AgentStatus>;

/** The result of an investigation. Its findings are untrusted until `applyInvestigation` has validated them. */
export const InvestigationResult = z.strictObject({
  status: AgentStatus,
  /** Why a model call failed. The findings are then those of an earlier answer, if there was one. */
  failure: z.string().optional(),
  steps: z.array(AgentStep),
  observations: z.array(Observation),
  findings: z.array(ProposedFinding).max(3),
});
export type InvestigationResult = z.infer<typeof InvestigationResult>;
