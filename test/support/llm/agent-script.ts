// Scripts a model for the investigation agent.
import { readObservations } from '../../../src/adapters/demo/model/recording.ts';
import type { WrittenAnswer } from '../../../src/contracts/llm/answer.ts';
import type {
  Assessment,
  Observation,
  ProposedFinding,
  ProposedStep,
  Statement,
} from '../../../src/contracts/llm/investigation.ts';
import type { Cluster } from '../../../src/core/platform/ports/cluster.ts';
import type { ScriptedCall, ScriptedReply, ScriptedRequest } from './scripted-server.ts';

/** What a model has been told so far, in any protocol. */
export interface AgentInput {
  /** The `id` of each is the letters with which the IDs of its lines start. */
  observations: Observation[];
  /** The inputs of the caller's messages, oldest first. */
  messages: Record<string, unknown>[];
  /** The number of earlier replies. For a question, only those since it was asked count. */
  turn: number;
  /** What was rejected in the previous reply's answer. */
  problems: string[];
  /** Whether a limit has been reached, so that only the answer is accepted. */
  isLast: boolean;
}

/** Returns undefined if the request does not come from an agent. */
export function readAgentInput({ messages, tools, system }: ScriptedRequest): AgentInput | undefined {
  if (!tools.includes('answer') && !system.includes('"const":"answer"')) return undefined;
  const listSent = (from: typeof messages) => from.filter(({ role }) => role !== 'assistant');
  const listObservations = (from: typeof messages) => listSent(from).flatMap(readObservations);
  const latest = messages.slice(messages.findLastIndex(({ role }) => role === 'assistant') + 1);
  const asked = messages.findLastIndex(({ role, text }) => role !== 'assistant' && /^\{.*"question":/m.test(text));
  return {
    observations: listObservations(messages),
    messages: listSent(messages)
      .flatMap(({ text }) => text.split('\n').filter((line) => line.startsWith('{')))
      .map((line) => JSON.parse(line)),
    turn: messages.slice(Math.max(0, asked)).filter(({ role }) => role === 'assistant').length,
    problems: listObservations(latest).flatMap(({ from, text }) =>
      from === 'answer' && text !== 'Accepted.' ? text.split('\n') : [],
    ),
    isLast: latest.some(({ text }) => text.includes('A limit has been reached. Call')),
  };
}

/** A log line that no analyzer recognizes. */
export const unknownError = 'arena planner: 100 slabs wanted, cgroup grants 64';

/** Cites the line in which a quote starts. A stored observation, which no model is reading, is cited by its own ID. */
function cite(observation: Observation | undefined, quote: string): string {
  if (observation === undefined) return 'ZZ1';
  const { id, text } = observation;
  return /^o\d/.test(id) ? id : `${id}${text.slice(0, text.indexOf(quote)).split('\n').length}`;
}

/** Builds a finding on shop/cart that quotes `quote` from the first observation that contains it. */
export const buildFinding = (
  { observations }: Pick<AgentInput, 'observations'>,
  overrides: Partial<ProposedFinding> = {},
  quote = unknownError,
): ProposedFinding => ({
  statements: [
    {
      observation: cite(
        observations.find(({ text }) => text.includes(quote)),
        quote,
      ),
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

/** Builds a call of the `answer` tool of any agent. Its statements can be those of {@link buildStatement}. */
export function callAnswer({ statements, ...answer }: { statements?: readonly Statement[]; [field: string]: unknown }) {
  const cited = statements?.map(({ observation, text }) => ({ line: observation, text }));
  return { calls: [{ tool: 'answer', ...(cited && { statements: cited }), ...answer }] } satisfies ScriptedReply;
}

const writeObject = ({ kind, namespace, name }: ProposedFinding['object']): string =>
  [kind, namespace, name].filter(Boolean).join('/');
const writePlan = (plan: readonly ProposedStep[]): WrittenAnswer['plan'] =>
  plan.map(({ target, ...step }) => ({ ...step, ...(target && { target: writeObject(target) }) }));

/** What a scripted answer says about an incident besides its cause. */
const assessment = { severity: 'high', category: 'application', summary: 'See the log.' } as const;

/** Builds an answer as a model writes it. `fields` replace those of {@link assessment}. */
export function answerWith(finding: ProposedFinding | null = null, fields: Partial<Assessment> = {}): ScriptedReply {
  const triage = { ...assessment, ...fields };
  if (finding === null) return callAnswer({ statements: [], ...triage });
  const { object, plan, advice, lastingFix, ...rest } = finding;
  return callAnswer({
    ...rest,
    object: writeObject(object),
    plan: writePlan(plan),
    ...(advice !== null && { advice }),
    ...(lastingFix && { lastingFix: { ...lastingFix, plan: writePlan(lastingFix.plan) } }),
    ...triage,
  });
}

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
    ?.text.split(/\n+(?=fix-)/)
    .find((candidate) => candidate.includes(text))
    ?.split(' ', 1)[0] ?? 'none';

/** Builds the step that names a candidate plan. */
export const candidateStep = (id: string): ProposedStep => ({ action: id, target: null, params: {} });

/** Returns the question that an agent was asked, or undefined for any other request. */
export const readQuestion = (request: ScriptedRequest) =>
  readAgentInput(request)?.messages.at(-1)?.question as string | undefined;

/** Builds a statement that quotes `quote` from the last observation that contains it, or else the first line that can be cited. */
export function buildStatement(
  { observations }: AgentInput,
  text: string,
  quote = observations.find(({ type }) => type !== 'notice')?.text.slice(0, 40) ?? '',
): Statement {
  const cited = observations.findLast((item) => item.type !== 'notice' && item.text.includes(quote));
  return { observation: cite(cited, quote), quote, text };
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
