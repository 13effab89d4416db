import * as z from 'zod';
import { Resource } from '../common/resource.ts';
import { Triage } from '../incidents/incident.ts';
import { maxSequenceLength } from '../remediation/sequence.ts';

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
const NamedObject = z.strictObject({ kind: z.string().regex(/^[A-Z][\w:.-]{0,199}$/), namespace, name: awsName });

/** One step of a plan as a model proposes it. Nothing in it is trusted. */
export const ProposedStep = z.strictObject({
  /** An action, a runbook, or the ID of a candidate plan. */
  action: z.string().max(100),
  /** Null stands for the object of the finding, or the target of the candidate. */
  target: NamedObject.nullable(),
  params: z.record(z.string().max(100), z.unknown()),
});
export type ProposedStep = z.infer<typeof ProposedStep>;

/** The steps of one plan, in order. */
const ProposedPlan = z.array(ProposedStep).max(maxSequenceLength);

/** The most characters that are quoted of a line. */
export const maxQuoteLength = 400;

/** A statement, the ID of the observation that supports it, and a literal quote from that observation. */
export const Statement = z.strictObject({
  observation: z.string().max(10),
  quote: z.string().min(1).max(maxQuoteLength),
  text: z.string().min(1).max(400),
});
export type Statement = z.infer<typeof Statement>;

/** A root cause as a model states it. It becomes a finding only after validation against the evidence. */
export const ProposedFinding = z.strictObject({
  statements: z.array(Statement).min(1).max(6),
  object: NamedObject,
  title: z.string().min(1).max(300),
  /** The cause ID of a rule's finding, if it is the same cause. */
  cause: z.string().max(100).optional(),
  confidence: z.number().min(0).max(1),
  ruledOut: z.array(z.string().min(1).max(300)).max(4),
  plan: ProposedPlan,
  objections: z.array(z.strictObject({ candidate: z.string().max(100), reason: z.string().min(1).max(400) })).max(10),
  /** What no step can do, in words. */
  advice: z.string().max(600).nullable(),
  /** How long the fix takes until the service works again. */
  estimatedMinutes: z.int().min(1).max(1440).optional(),
  /** Set if `plan` is a stopgap that leaves the cause in place: what removes it, in words and any steps. */
  lastingFix: z.strictObject({ advice: z.string().min(1).max(400), plan: ProposedPlan }).optional(),
  /** Set if the evidence shows that nothing needs doing. */
  needsNoAction: z.boolean().optional(),
});
export type ProposedFinding = z.infer<typeof ProposedFinding>;

/** Redacted text that the agent was shown and can cite. */
export const Observation = z.strictObject({
  id: z.string(),
  /** A finding needs `cluster` evidence. `context` is alerts and knowledge. A `notice` cannot be cited. */
  type: z.enum(['cluster', 'context', 'notice']),
  from: z.string(),
  text: z.string(),
  /** The same query in the vendor's UI. It is for users, and is not sent to the model. */
  link: z.string().optional(),
  /** The AWS resources that it shows, which a finding may then name. They are not sent to the model. */
  resources: z.array(Resource).optional(),
  /** Why the read failed, for users. The model finds it in `text`. */
  gap: z.string().optional(),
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

/**
 * Why an agent stopped. It is asked for its answer when it reaches a limit, after three replies that achieve nothing
 * (`no_progress`), and after a request that the provider did not serve (`interrupted`). An agent that can wait for
 * a model does so instead, and ends as `unavailable` if none has answered in time.
 */
export const AgentStatus = z.enum([
  'answered',
  'step_limit',
  'time_limit',
  'size_limit',
  'budget_limit',
  'no_progress',
  'interrupted',
  'unavailable',
  'failed',
]);
export type AgentStatus = z.infer<typeof AgentStatus>;

/** What a model was asked about. An answer is used again for as long as it fits. */
export const Situation = z.strictObject({
  /** A hash of all that calls for a new answer whenever it changes. */
  state: z.string(),
  /** A hash for each kind of alert. */
  alerts: z.array(z.string()),
  /** A hash for each resource that the alerts are about. */
  subjects: z.array(z.string()),
  /** A hash for each error in the logs. */
  errors: z.array(z.string()),
});
export type Situation = z.infer<typeof Situation>;

/** A model's triage and summary of an incident. The rest of a triage is derived from the finding and its plan. */
export const Assessment = Triage.pick({ severity: true, category: true, summary: true }).extend({
  likelyFalsePositive: z.boolean(),
});
export type Assessment = z.infer<typeof Assessment>;

/** A model's answer about an incident, with the text of the lines that it cites. */
export const AgentAnswer = z.strictObject({
  /** Shown on the step that gave the answer. */
  reason: z.string(),
  /** They answer a question, and are also those of the finding. */
  statements: z.array(Statement).default([]),
  finding: ProposedFinding.nullable(),
  assessment: Assessment.optional(),
});
export type AgentAnswer = z.infer<typeof AgentAnswer>;

/** The result of an investigation. Its finding is untrusted until `applyInvestigation` has validated it. */
export const InvestigationResult = z.strictObject({
  status: AgentStatus,
  /** Why a model call failed. The finding is then that of an earlier answer, if there was one. */
  failure: z.string().optional(),
  steps: z.array(AgentStep),
  observations: z.array(Observation),
  finding: ProposedFinding.nullable(),
  /** The model that replied last. */
  model: z.string().optional(),
  /** Absent if the model gave no answer. */
  assessment: Assessment.optional(),
  /** Absent if the result must not be used for another investigation, as after a failure. */
  situation: Situation.optional(),
});
export type InvestigationResult = z.infer<typeof InvestigationResult>;
