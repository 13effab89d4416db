import { normalizeText } from '../../../contracts/common/text.ts';
import { addSeconds, type Instant } from '../../../contracts/common/time.ts';
import type { LlmFailure } from '../../../contracts/llm/call.ts';
import {
  AgentAnswer,
  AgentReply,
  type AgentStep,
  Digest,
  type InvestigationResult,
  type Observation,
  type ToolCall,
} from '../../../contracts/llm/investigation.ts';
import { analyzers } from '../../diagnosis/analyzers/registry.ts';
import { redactText } from '../../policy/redaction.ts';
import { callLlm, type LlmPorts } from '../client.ts';
import { type Background, collectInitialObservations } from './context.ts';
import { runTool, type ToolContext, type ToolResult } from './tools.ts';
import { sanitizeReply, validateFindings } from './validate.ts';

/** What to investigate, where to read from, and whose budget pays. */
export interface InvestigationRequest extends Background, Pick<ToolContext, 'subject' | 'cluster' | 'search'> {
  tenant: string;
  incident: string;
}

/** The state of one investigation. */
interface Run {
  ports: LlmPorts;
  request: InvestigationRequest;
  observations: Observation[];
  /** The tool calls so far and the IDs of their results. */
  history: { reason: string; call: ToolCall; observation: string }[];
  steps: AgentStep[];
}

/** Every call repeats all observations, so their total length in characters bounds the cost. */
const maxEvidenceLength = 56_000;
/** The rest of the time limit is reserved for the answer. */
const toolTimeShare = 2 / 3;
const stepOutputLength = 600;

/**
 * Lets a model read evidence until it is ready or reaches a limit, then asks it for causes and fixes. A failed model
 * call is part of the result and is not thrown.
 */
export async function investigate(ports: LlmPorts, request: InvestigationRequest): Promise<InvestigationResult> {
  const { tenant, incident } = request;
  const { maxSteps, timeLimitSeconds } = (await ports.settings.read(tenant, 'llm')).value.agent;
  const startedAt = ports.clock.now();
  const deadline = addSeconds(startedAt, Math.floor(timeLimitSeconds * toolTimeShare));
  const tools: ToolContext = {
    ...request,
    settings: (await ports.settings.read(tenant, 'diagnosis')).value,
    async summarize(from, text) {
      const reply = await callLlm(ports, {
        tenant,
        incident,
        task: 'digest',
        schema: Digest,
        input: { from, text },
        deadline,
      });
      return reply.ok ? reply.value : undefined;
    },
  };
  const run: Run = { ports, request, observations: [], history: [], steps: [] };
  for (const result of await collectInitialObservations(tools, request)) addObservation(run, result);

  const stop = await gatherEvidence(run, tools, { maxSteps, deadline });
  if ('failure' in stop) return toFailedResult(run, stop.failure);
  const answer = await requestAnswer(run, stop.reason, addSeconds(startedAt, timeLimitSeconds));
  if ('failure' in answer) return toFailedResult(run, answer.failure);
  const { findings, reason, problems } = answer;
  addStep(run, { tool: 'answer', reason, input: '', output: problems.join('\n') });
  return { status: stop.status, steps: run.steps, observations: run.observations, findings };
}

/** Runs tool calls. The last step is left for the answer. */
async function gatherEvidence(
  run: Run,
  tools: ToolContext,
  { maxSteps, deadline }: { maxSteps: number; deadline: Instant },
): Promise<{ status: InvestigationResult['status']; reason?: string } | { failure: LlmFailure }> {
  const { tenant, incident } = run.request;
  const isLate = () => run.ports.clock.now() >= deadline;
  for (let callsLeft = maxSteps - 1; callsLeft > 0; callsLeft--) {
    if (isLate()) return { status: 'time_limit' };
    if (JSON.stringify(run.observations).length > maxEvidenceLength) return { status: 'size_limit' };
    const input = { ...buildInput(run), callsLeft };
    const reply = await callLlm(run.ports, {
      tenant,
      incident,
      task: 'investigation',
      schema: AgentReply,
      input,
      deadline,
    });
    if (!reply.ok) {
      // After a successful step, the model is slow rather than down, and the evidence is worth an answer.
      const isSlow = reply.failure.reason === 'timeout' && run.steps.length > 0;
      return isSlow ? { status: 'time_limit' } : { failure: reply.failure };
    }
    const { reason, next: call } = reply.value;
    if (call.tool === 'answer') return { status: 'answered', reason };
    const earlier = run.history.find((item) => JSON.stringify(item.call) === JSON.stringify(call));
    const { id, from, text, summary } = addObservation(
      run,
      earlier === undefined
        ? await runTool(tools, call)
        : { type: 'notice', from: 'repeated call', text: `See ${earlier.observation}. Read something else or answer.` },
    );
    run.history.push({ reason, call, observation: id });
    addStep(run, {
      tool: call.tool,
      reason,
      input: call.tool === 'knowledge' ? call.query : from,
      output: summary ?? text,
    });
  }
  return { status: 'step_limit' };
}

/** Asks for findings, and once more if any part is rejected. `problems` are those of the first answer. */
async function requestAnswer(
  run: Run,
  conclusion: string | undefined,
  deadline: Instant,
): Promise<(AgentAnswer & { problems: string[] }) | { failure: LlmFailure }> {
  const { tenant, incident, subject } = run.request;
  const causes = analyzers.filter(({ category }) => category !== 'unknown').map(({ id, title }) => ({ id, title }));
  const ask = (correction?: object) =>
    callLlm(run.ports, {
      tenant,
      incident,
      task: 'planning',
      schema: AgentAnswer,
      variables: { causes },
      input: { ...buildInput(run), conclusion, correction },
      deadline,
    });
  const first = await ask();
  if (!first.ok) return { failure: first.failure };
  const { problems } = validateFindings(first.value.findings, run.observations, subject);
  const second = problems.length === 0 ? first : await ask({ previousAnswer: first.value, problems });
  return { ...(second.ok ? second : first).value, problems };
}

const buildInput = ({ request: { subject }, observations, history }: Run) => ({
  time: subject.clusterState.at,
  scope: subject.scope,
  observations,
  history,
});

function addObservation({ observations }: Run, result: ToolResult): Observation {
  // The client redacts the prompt. Doing so here too means that quotes are compared with the text that the model saw.
  const observation = { id: `o${observations.length + 1}`, ...result, text: redactText(result.text) };
  observations.push(observation);
  return observation;
}

function addStep({ steps }: Run, { tool, reason, input, output }: Omit<AgentStep, 'number'>): void {
  steps.push({
    number: steps.length + 1,
    tool,
    reason: sanitizeReply(reason),
    input: sanitizeReply(input),
    output: normalizeText(output, stepOutputLength),
  });
}

const toFailedResult = ({ steps }: Run, { message, hint }: LlmFailure): InvestigationResult => ({
  status: 'failed',
  failure: sanitizeReply(`${message}. ${hint}`),
  steps,
  observations: [],
  findings: [],
});
