import * as z from 'zod';
import { parseJson } from '../../contracts/common/json.ts';
import { Instant } from '../../contracts/common/time.ts';
import type { ReasoningNote } from '../../contracts/llm/reasoning.ts';
import { shortenAround } from '../../text/excerpt.ts';
import { redactText } from '../platform/common/redaction.ts';

/** Step Functions sets either field to null if the failure has none. */
const FailedState = z.looseObject({
  failure: z.looseObject({ Error: z.string().nullable(), Cause: z.string().nullish() }),
});
const LambdaErrorCause = z.looseObject({ errorMessage: z.string() });

/** Formats the error that a `Catch` stored in the workflow state. Returns undefined if there is none. */
export function describeWorkflowFailure(state: unknown): string | undefined {
  const failure = FailedState.safeParse(state).data?.failure;
  return failure && formatWorkflowError(failure.Error ?? 'Unknown error', failure.Cause ?? '');
}

/** Formats the error name and cause of a failed state or execution. The cause may be empty. */
export function formatWorkflowError(error: string, cause: string): string {
  let message = cause;
  try {
    message = LambdaErrorCause.parse(parseJson(cause)).errorMessage;
  } catch {
    // `States.*` and `Lambda.*` errors have a plain-text cause instead of a function's JSON.
  }
  return message === '' ? error : `${error}: ${shortenAround(message, 400)}`;
}

const failureMessages: Record<ReasoningNote['stage'], string> = {
  knowledge: 'The knowledge base could not be searched, so nothing is cited',
  triage: 'LLM triage failed, so only the rule-based triage is shown',
  investigation: 'The LLM investigation gave no result, so only the rule-based diagnosis is used',
};

/** Builds the note that an incident shows when the workflow continued without an optional stage. */
export const buildFailureNote = (stage: ReasoningNote['stage'], reason: string): ReasoningNote => ({
  stage,
  level: 'warning',
  isFailure: true,
  message: `${failureMessages[stage]}: ${shortenAround(redactText(reason), 1000)}`,
});

/** Whether a note says that the knowledge base could not be searched at all. */
export const isSearchFailure = ({ stage, isFailure }: ReasoningNote): boolean =>
  stage === 'knowledge' && isFailure === true;

/**
 * The input common to all workflow steps. `now` is the time the state was entered. It is constant across retries, so
 * derived ids and expiry times are too.
 */
export const StepInput = z.strictObject({
  tenant: z.string(),
  incident: z.string(),
  execution: z.string(),
  now: Instant,
});
export type StepInput = z.infer<typeof StepInput>;
