// Scripts a model for the investigation agent.
import type { Observation, ProposedFinding, ProposedStep } from '../../../src/contracts/llm/investigation.ts';
import type { Cluster } from '../../../src/core/platform/ports/cluster.ts';
import type { ScriptedCall, ScriptedReply, ScriptedRequest } from './scripted-server.ts';

/** What a model has been told so far, in any protocol. */
export interface AgentInput {
  observations: Observation[];
  /** The inputs of the caller's messages, oldest first. */
  messages: Record<string, unknown>[];
  /** The number of earlier replies. */
  turn: number;
  /** What was rejected in the previous reply's answer. */
  problems: string[];
  /** Whether a limit has been reached, so that only the answer is accepted. */
  isLast: boolean;
}

/** Returns undefined if the request does not come from an agent. */
export function readAgentInput({ messages, tools, system }: ScriptedRequest): AgentInput | undefined {
  if (!tools.includes('answer') && !system.includes('"const":"answer"')) return undefined;
  const parse = (from: typeof messages) =>
    from
      .filter(({ role }) => role !== 'assistant')
      .flatMap(({ text }) => text.split('\n').filter((line) => line.startsWith('{')))
      .map((line) => JSON.parse(line));
  const listObservations = (from: typeof messages): Observation[] =>
    parse(from).flatMap((part) => part.observations ?? part);
  const latest = messages.slice(messages.findLastIndex(({ role }) => role === 'assistant') + 1);
  return {
    observations: listObservations(messages),
    messages: parse(messages).flatMap(({ observations, ...input }) =>
      observations && Object.keys(input).length > 0 ? [input] : [],
    ),
    turn: messages.filter(({ role }) => role === 'assistant').length,
    problems: listObservations(latest).flatMap(({ from, text }) =>
      from === 'answer' && text !== 'Accepted.' ? text.split('\n') : [],
    ),
    isLast: latest.some(({ text }) => text.includes('A limit has been reached. Call')),
  };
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
  ruledOut: [],
  objections: [],
  plan: [{ action: 'workload.set-resources', target: null, params: { container: 'app', memoryLimit: '128Mi' } }],
  advice: 'Raise the limit.',
  ...overrides,
});

/** Builds a call of the `answer` tool of any agent. */
export const callAnswer = (answer: object): ScriptedReply => ({ calls: [{ tool: 'answer', ...answer }] });

/** Builds the answer of an investigation. */
export const answerWith = (finding: object | null = null): ScriptedReply =>
  callAnswer({ reason: 'See the log.', finding });

/** Builds a step that edits fields of an object, such as `ConfigMap/cart`, in the incident's namespace. */
export const patchStep = (object: string, ...edits: object[]): ProposedStep =>
  buildStep('object.patch', object, { edits });

/** Builds a step on an object, such as `Deployment/cart`, in the incident's namespace. */
export function buildStep(action: string, object: string, params: object = {}): ProposedStep {
  const [kind = '', name = ''] = object.split('/');
  return { action, target: { kind, namespace: null, name }, params: { ...params } };
}

/** Builds the step for a command. `object` is `Kind/name`. */
export const commandStep = (object: string, command: object, params: object = {}): ProposedStep =>
  buildStep('command.run', object, { title: 'Repair it', loss: 'Requests can fail.', undo: null, command, ...params });

/** Returns the ID of the latest candidate plan whose description has `text`. */
export const findCandidate = ({ observations }: Pick<AgentInput, 'observations'>, text = ''): string =>
  observations
    .findLast(({ from }) => from === 'candidate plans')
    ?.text.split(/\n\n(?=fix-)/)
    .find((candidate) => candidate.includes(text))
    ?.split(' ', 1)[0] ?? 'none';

/** Builds the step that names a candidate plan. */
export const candidateStep = (id: string): ProposedStep => ({ action: id, target: null, params: {} });

/** Returns the question that an agent was asked, or undefined for any other request. */
export const readQuestion = (request: ScriptedRequest) =>
  readAgentInput(request)?.messages[0]?.question as string | undefined;

/** Builds a statement that quotes `quote` from the last observation that contains it, or else the start of the first. */
export function buildStatement(
  { observations }: AgentInput,
  text: string,
  quote = observations[0]?.text.slice(0, 40) ?? '',
) {
  return { observation: observations.findLast((item) => item.text.includes(quote))?.id ?? 'o1', quote, text };
}

export type Turn = ScriptedCall | readonly ScriptedCall[] | ScriptedReply;

/**
 * Plays the turns in order, and then answers every further request. A turn is a call, parallel calls, any other reply,
 * or a function that returns one of these. Other tasks are rejected.
 */
export const scriptAgent =
  (
    turns: readonly (Turn | ((input: AgentInput) => Turn))[],
    answer = (input: AgentInput) => answerWith(buildFinding(input)),
  ) =>
  (request: ScriptedRequest): ScriptedReply => {
    const input = readAgentInput(request);
    if (input === undefined) return { status: 400 };
    const next = input.isLast ? undefined : turns[input.turn];
    const turn = typeof next === 'function' ? next(input) : (next ?? answer(input));
    if (Array.isArray(turn)) return { reason: 'Checking.', calls: turn };
    return 'tool' in turn ? { reason: 'Checking.', calls: [turn] } : (turn as ScriptedReply);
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
