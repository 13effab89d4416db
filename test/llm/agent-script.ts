// Scripts a model for the investigation agent.
import type { Observation, ProposedFinding, ToolCall } from '../../src/contracts/llm/investigation.ts';
import type { Cluster } from '../../src/core/ports.ts';
import type { ScriptedReply, ScriptedRequest } from './scripted-server.ts';

/** The user message of an agent's request. */
export interface AgentInput {
  observations: Observation[];
  history: unknown[];
  /** Absent when the agent asks for the answer. */
  callsLeft?: number;
  correction?: { problems: string[] };
}

/** A log line that no analyzer recognizes. */
export const unknownError = 'arena planner: 100 slabs wanted, cgroup grants 64';

/** Builds a finding on shop/cart that quotes `quote` from the first observation that contains it. */
export const buildFinding = (
  { observations }: Pick<AgentInput, 'observations'>,
  overrides: Partial<ProposedFinding> = {},
  quote = unknownError,
): ProposedFinding => ({
  statements: [
    {
      observation: observations.find(({ text }) => text.includes(quote))?.id ?? 'none',
      quote,
      text: 'It exits at startup.',
    },
  ],
  object: { kind: 'Deployment', namespace: 'shop', name: 'cart' },
  cause: 'pod.memory-limit-exceeded',
  title: 'cart needs more memory than its limit',
  confidence: 1,
  actions: [{ id: 'workload.set-resources', container: 'app', memoryLimit: '128Mi' }],
  resolution: {
    steps: ['Raise the limit.'],
    estimatedMinutes: 5,
    commands: [],
    rollbackSteps: [],
    risk: 'low',
    requiresApproval: false,
  },
  ...overrides,
});

/** Builds the reply to the `planning` prompt. */
export const answerWith = (...findings: object[]): ScriptedReply => ({ json: { reason: 'See the log.', findings } });

/** Makes the tool calls in order and then answers. Digests include an invented line, and other tasks are rejected. */
export const scriptAgent =
  (calls: readonly ToolCall[], answer = (input: AgentInput) => answerWith(buildFinding(input))) =>
  ({ messages, system }: ScriptedRequest): ScriptedReply => {
    if (system.startsWith('You condense'))
      return { json: { summary: 'Startup fails.', lines: [unknownError, 'an invented line'] } };
    const input: AgentInput = JSON.parse(messages[0]?.text ?? '{}');
    if (input.observations === undefined) return { status: 400 };
    if (input.callsLeft === undefined) return answer(input);
    return { json: { reason: 'Checking.', next: calls[input.history.length] ?? { tool: 'answer' } } };
  };

/** Makes `cart` exit with its own message instead of being OOMKilled. A higher limit still fixes it. */
export const hideCause = (cluster: Cluster, log = unknownError): Cluster => ({
  ...cluster,
  list: async (...args) =>
    JSON.parse(
      JSON.stringify(await cluster.list(...args))
        .replaceAll('OOMKilled', 'Error')
        .replaceAll('"exitCode":137', '"exitCode":3'),
    ),
  logs: async (query) => (query.pod.startsWith('cart-') ? log : cluster.logs(query)),
});
