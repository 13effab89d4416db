import type * as z from 'zod';
import { normalizeText } from '../../../contracts/common/text.ts';
import type { Instant } from '../../../contracts/common/time.ts';
import type { LlmFailure } from '../../../contracts/llm/call.ts';
import type { AgentStep, InvestigationResult, Observation } from '../../../contracts/llm/investigation.ts';
import { redactText } from '../../common/redaction.ts';
import { callLlm, type LlmPorts, type LlmRequest } from '../client.ts';
import { sanitizeReply } from './validate.ts';

type AnyCall = { tool: AgentStep['tool']; query?: string };

/** What an agent has read and done so far. */
export interface Transcript {
  observations: Observation[];
  /** The tool calls and the IDs of their results. */
  history: { reason: string; call: AnyCall; observation: string }[];
  steps: AgentStep[];
}

/** An agent's prompt, tools and limits. */
export interface AgentLoop<Call> extends Pick<LlmRequest<unknown>, 'tenant' | 'incident' | 'task'> {
  schema: z.ZodType<{ reason: string; next: NoInfer<Call> | { tool: 'answer' } }>;
  /** Sent with every call, before the transcript. */
  background: object;
  runTool(call: Call): Promise<Omit<Observation, 'id'>>;
  maxSteps: number;
  deadline: Instant;
}

/** The rest of an agent's time limit is reserved for the answer. */
export const toolTimeShare = 2 / 3;
/** Every call repeats all observations, so their total length in characters bounds the cost. */
const maxEvidenceLength = 56_000;
const stepOutputLength = 600;

const isAnswer = (call: AnyCall): call is { tool: 'answer' } => call.tool === 'answer';

/** Runs the tool calls that a model chooses and adds them to the transcript. The last step is left for the answer. */
export async function gatherEvidence<Call extends AnyCall>(
  ports: LlmPorts,
  transcript: Transcript,
  { background, runTool, maxSteps, ...request }: AgentLoop<Call>,
): Promise<{ status: InvestigationResult['status']; reason?: string } | { failure: LlmFailure }> {
  const { observations, history, steps } = transcript;
  for (let callsLeft = maxSteps - 1; callsLeft > 0; callsLeft--) {
    if (ports.clock.now() >= request.deadline) return { status: 'time_limit' };
    if (JSON.stringify(observations).length > maxEvidenceLength) return { status: 'size_limit' };
    const reply = await callLlm(ports, { ...request, input: { ...background, observations, history, callsLeft } });
    if (!reply.ok) {
      // After a successful step, the model is slow rather than down, and the evidence is worth an answer.
      const isSlow = reply.failure.reason === 'timeout' && steps.length > 0;
      return isSlow ? { status: 'time_limit' } : { failure: reply.failure };
    }
    const { reason, next: call } = reply.value;
    if (isAnswer(call)) return { status: 'answered', reason };
    const earlier = history.find((item) => JSON.stringify(item.call) === JSON.stringify(call));
    const { id, from, text, summary } = addObservation(
      transcript,
      earlier === undefined
        ? await runTool(call)
        : { type: 'notice', from: 'repeated call', text: `See ${earlier.observation}. Read something else or answer.` },
    );
    history.push({ reason, call, observation: id });
    addStep(transcript, { tool: call.tool, reason, input: call.query ?? from, output: summary ?? text });
  }
  return { status: 'step_limit' };
}

/** Numbers and redacts a tool result, and adds it to the transcript. */
export function addObservation({ observations }: Transcript, result: Omit<Observation, 'id'>): Observation {
  // The client redacts the prompt. Doing so here too means that quotes are compared with the text that the model saw.
  const observation = { id: `o${observations.length + 1}`, ...result, text: redactText(result.text) };
  observations.push(observation);
  return observation;
}

/** Records a step in the form that users see. */
export function addStep({ steps }: Transcript, { tool, reason, input, output }: Omit<AgentStep, 'number'>): void {
  steps.push({
    number: steps.length + 1,
    tool,
    reason: sanitizeReply(reason),
    input: sanitizeReply(input),
    output: normalizeText(output, stepOutputLength),
  });
}
