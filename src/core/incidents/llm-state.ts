// What the two workflows carry in their state about the LLM. Every field is optional, because a step may not have
// run yet, and a failed step leaves an error in place of its result.

import * as z from 'zod';
import type { LlmSettings } from '../../contracts/config/llm.ts';
import type { Incident } from '../../contracts/incidents/incident.ts';
import { AgentStatus } from '../../contracts/llm/investigation.ts';
import { isTestIncident } from '../../views/setup/test-alert.ts';
import { StepInput } from './workflow-state.ts';

/** The input of an investigation that follows a read, or fixes that failed, were rejected or did not pass the dry run. */
export const FollowUp = z.object({
  /** The number of the next plan. It counts toward `workflow.maxAttempts`. */
  attempt: z.int().min(1),
  /** How the earlier plans ended. */
  reason: z.string(),
});
export type FollowUp = z.infer<typeof FollowUp>;

/** The input of an investigation that tells the model why planning has refused the fix of its `answer`. */
const Correction = z.object({ answer: z.string(), refusals: z.array(z.string()) });

/** The input of an execution that is the later review of an investigation. */
const Review = z.object({
  /** The workflow execution of that investigation. */
  execution: z.string(),
  /** How often in a row no model was available. If this is zero, the review was given a turn. */
  retries: z.int().min(0).default(0),
});

const ConversationState = z.object({
  /**
   * `off`: the incident has no model. `unneeded`: it is planned without one. `needed` and `paused`: the model has yet to
   * answer. `busy`: other incidents have all turns. `stale`: an alert has joined before the first request.
   * `obsolete`: nobody would use the answer.
   */
  status: z.enum(['off', 'unneeded', 'needed', 'paused', 'busy', 'stale', 'obsolete', ...AgentStatus.options]),
  /** Why fixes got no plan. */
  refusals: z.array(z.string()).exactOptional(),
  /** The ID of the stored answer. There is none if a review finds that the models are still `unavailable`. */
  answer: z.string().exactOptional(),
  /** These three are set during a pause. `situation` is what the model is being asked about, and `calls` counts the pauses. */
  waitSeconds: z.int().exactOptional(),
  situation: z.string().exactOptional(),
  calls: z.int().exactOptional(),
});
/** How far the conversation about the latest evidence has come. */
export type ConversationState = z.infer<typeof ConversationState>;

/** The state of the investigation workflow. The error that an optional state has caught is kept in its place. */
export const InvestigationState = z.looseObject({
  followUp: FollowUp.optional(),
  correction: Correction.optional(),
  review: Review.optional(),
  /** Set if a review by the model has started this investigation. */
  isReviewed: z.boolean().optional(),
  /** Set if the execution only plans the fix from the answer to this question. */
  question: z.string().optional(),
  conversation: z.looseObject({ result: ConversationState.optional() }).optional(),
});
export type InvestigationState = z.infer<typeof InvestigationState>;

/** The input of the steps that get and apply an answer. `clusterState` is the digest of the evidence. */
export const ConversationInput = z.strictObject({
  ...StepInput.shape,
  clusterState: z.string(),
  state: InvestigationState.default({}),
});
export type ConversationInput = z.infer<typeof ConversationInput>;

/** Set in the input of a remediation if an LLM is configured. Its steps have no other way to know. */
export const LlmHandover = z.object({});
export type LlmHandover = z.infer<typeof LlmHandover>;

/** Whether the investigation has found that an LLM is configured. */
export const hasLlm = ({ conversation }: InvestigationState): boolean =>
  conversation !== undefined && conversation.result?.status !== 'off';

/** Whether the agent is enabled and has something to read. Probed services have their own agent. */
export const canInvestigate = ({ source, namespace, notExamined }: Incident, { tasks }: LlmSettings): boolean =>
  tasks.investigation.enabled &&
  source !== 'probe' &&
  notExamined === undefined &&
  !isTestIncident({ source, namespace });
