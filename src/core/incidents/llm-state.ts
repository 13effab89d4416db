// What the two workflows carry in their state about the LLM. Every field is optional, because a step may not have
// run yet, and a failed step leaves an error in place of its result.

import * as z from 'zod';
import type { LlmSettings } from '../../contracts/config/llm.ts';
import type { Incident } from '../../contracts/incidents/incident.ts';
import { isRecordingOf } from '../../contracts/llm/recording.ts';
import { isTestIncident } from '../../contracts/setup/test-alert.ts';
import type { Llm } from '../platform/ports/llm.ts';

/** The input of an investigation that follows a read, or fixes that failed, were rejected or did not pass the dry run. */
export const FollowUp = z.object({
  /** The number of the next plan. It counts toward `workflow.maxAttempts`. */
  attempt: z.int().min(1),
  /** How the earlier plans ended. */
  reason: z.string(),
});
export type FollowUp = z.infer<typeof FollowUp>;

/** Why planning has sent an investigation to the model. `isCorrection` means that the model's own fix was refused. */
export const Feedback = z.object({
  round: z.int().min(1),
  refusals: z.array(z.string()),
  isCorrection: z.boolean(),
  /** The evidence that the refused fixes were based on. */
  clusterState: z.string().exactOptional(),
});
export type Feedback = z.infer<typeof Feedback>;

/** The input of an execution that is the later review of an investigation. */
export const Review = z.object({
  /** The workflow execution of that investigation. */
  execution: z.string(),
  /** How often in a row no model was available. If this is zero, the review was given a turn. */
  retries: z.int().min(0).default(0),
});

const resultOf = <Shape extends z.ZodRawShape>(shape: Shape) =>
  z
    .object({ result: z.object(shape).optional().catch(undefined) })
    .optional()
    .catch(undefined);

/** The state of the investigation workflow. Parsing drops what is about evidence that has been collected again since. */
export const InvestigationState = z
  .object({
    followUp: FollowUp.optional(),
    review: Review.optional(),
    /** Set if a review by the model has started this investigation. */
    isReviewed: z.boolean().optional(),
    evidence: resultOf({ clusterState: z.string() }),
    llmFeedback: Feedback.optional(),
    llmTriage: resultOf({ branch: z.string(), isRunbookFirst: z.literal(true).optional() }),
    llmInvestigation: resultOf({
      status: z.string(),
      /** The evidence that the model was asked about, and the ID of its stored answer. */
      clusterState: z.string().optional(),
      answer: z.string().optional(),
      /** Set while it is paused. */
      situation: z.string().optional(),
      calls: z.int().optional(),
    }),
  })
  .overwrite(({ llmFeedback, llmInvestigation, ...state }) => {
    const current = state.evidence?.result?.clusterState;
    return {
      ...state,
      ...(llmFeedback?.clusterState === current && { llmFeedback }),
      ...((llmInvestigation?.result?.clusterState ?? current) === current && { llmInvestigation }),
    };
  });
export type InvestigationState = z.infer<typeof InvestigationState>;

/** Set in the input of a remediation if an LLM is configured. Its steps have no other way to know. */
export const LlmHandover = z.object({});
export type LlmHandover = z.infer<typeof LlmHandover>;

/** Whether the investigation has found that an LLM is configured. */
export const hasLlm = ({ llmTriage }: InvestigationState): boolean =>
  llmTriage !== undefined && llmTriage.result?.branch !== 'off';

/** Whether a model is configured, or a recording stands in for one in this incident. */
export const hasModelFor = ({ models, recording }: Llm, incident: Incident): boolean =>
  models !== undefined || isRecordingOf(recording, incident);

/** Whether the agent is enabled and has something to read. Probed services have their own agent. */
export const canInvestigate = ({ source, namespace, notExamined }: Incident, { tasks }: LlmSettings): boolean =>
  tasks.investigation.enabled &&
  source !== 'probe' &&
  notExamined === undefined &&
  !isTestIncident({ source, namespace });
