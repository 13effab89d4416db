import { expect, onTestFinished } from 'vitest';
import { IncidentDetails } from '../../../src/contracts/api/incidents.ts';
import type { ProposedFinding } from '../../../src/contracts/llm/investigation.ts';
import { QuestionList } from '../../../src/contracts/llm/question.ts';
import { createLocalLlm } from '../../../src/runtime/local/llm.ts';
import {
  type AgentInput,
  answerWith,
  buildFinding,
  buildStatement,
  callAnswer,
  readAgentInput,
  readQuestion,
} from '../llm/agent-script.ts';
import { type ScriptedReply, type ScriptedRequest, startScriptedServer } from '../llm/scripted-server.ts';
import { type HttpTestServer, startTestServer, type TestRequest } from './http.ts';
import { findEndedIncident, type TestServerOptions } from './test-server.ts';

export const pastIncident = {
  path: 'incidents/cart.md',
  title: 'Cart outage in January',
  type: 'incident',
  text: 'KubePodCrashLooping fired for cart. The container exceeded its memory limit and was OOMKilled. We raised the limit.',
};

export const validTriage = {
  severity: 'low',
  category: 'database',
  confidence: 1,
  summary: 'The cart pods restart.',
  likelyCause: 'The memory limit is too low.',
  affectedServices: ['cart'],
  recommendedActions: ['Raise the limit.'],
  likelyFalsePositive: true,
  sources: ['S2'],
};

/** Replies by a field name that identifies the requested schema. The first match applies. */
const validReplies = {
  instructions: { instructions: [] },
  insights: { insights: [], suggestions: [] },
  likelyCause: validTriage,
  finding: { statements: [], severity: 'low', category: 'other', summary: 'Nothing stands out.' },
  hypotheses: { hypotheses: [] },
  reason: { reason: 'That is enough.' },
};
type Replies = {
  [field in keyof typeof validReplies]?: (request: ScriptedRequest) => ScriptedReply | Promise<ScriptedReply>;
} & { question?: (input: AgentInput, question: string) => ScriptedReply | Promise<ScriptedReply> };

/** Starts a scripted model that gives valid replies unless they are overridden. */
export async function startValidModel(replies: Replies = {}) {
  const model = await startScriptedServer((request) => {
    const [input, question] = [readAgentInput(request), readQuestion(request)];
    if (input && question !== undefined)
      return (
        replies.question?.(input, question) ??
        callAnswer({ statements: [buildStatement(input, 'The cart pods restarted.')] })
      );
    const fields = Object.keys(validReplies) as (keyof typeof validReplies)[];
    const schemas = `${request.system}${JSON.stringify(request.body.tools)}`;
    const field = schemas.includes('"objections":{')
      ? 'finding'
      : fields.find((name) => schemas.includes(`"${name}":{`));
    if (field === undefined) return { status: 400 };
    const valid = validReplies[field];
    return (
      replies[field]?.(request) ??
      (readAgentInput(request) ? { calls: [{ tool: 'answer', ...valid }] } : { json: valid })
    );
  });
  onTestFinished(model.close);
  return model;
}

/** Starts a test server with such a model. */
export async function startServerWithLlm(replies: Replies = {}, options: TestServerOptions = {}) {
  const model = await startValidModel(replies);
  const { wrapPorts = (ports) => ports } = options;
  const llm = createLocalLlm(model.env);
  const server = await startTestServer({ ...options, wrapPorts: (ports) => wrapPorts({ ...ports, llm }) });
  return { server, requests: model.requests };
}

export async function addDocument(server: HttpTestServer, body: object = pastIncident): Promise<void> {
  expect((await server.send('POST', '/api/v1/knowledge/documents', { as: 'owner', body })).status).toBe(202);
  await server.drain();
}

export async function getDetails(server: HttpTestServer): Promise<IncidentDetails> {
  const { id } = await server.incident();
  return IncidentDetails.parse((await server.send('GET', `/api/v1/incidents/${id}`, { as: 'vera' })).body);
}

/** Decides the pending request and runs the workflow until the incident ends. */
export async function finishIncident(server: HttpTestServer, verdict = 'approved'): Promise<void> {
  const request = await server.approvalRequest();
  server.advance(1);
  await server.decide(request, { as: 'ada', body: { verdict, planHash: request.planHash } });
  await server.until('the incident to end', () => findEndedIncident(server));
}

export const submitAlert = (server: HttpTestServer, fields: object = {}) =>
  server.send('POST', '/api/v1/incidents', {
    as: 'ada',
    body: { title: 'KubePodCrashLooping', cluster: 'demo', namespace: 'shop', workload: 'cart', ...fields },
  });

/** Asks a question, by default as ada, and returns it once the server has done all that is due. */
export async function ask(
  server: HttpTestServer,
  text: string,
  { body, ...init }: TestRequest & { body?: object } = { as: 'ada' },
) {
  const path = `/api/v1/incidents/${(await server.incident()).id}/questions`;
  expect((await server.send('POST', path, { ...init, body: { ...body, text } })).status).toBe(202);
  await server.drain();
  return QuestionList.parse((await server.send('GET', path, { as: 'vera' })).body).items.at(-1);
}

/** Answers a question with a fix for the demo outage that differs from that of the rules. */
export function answerWithFix(
  input: AgentInput,
  overrides: Partial<ProposedFinding> = {},
  quote = 'OOMKilled',
): ScriptedReply {
  const live = { ...input, observations: input.observations.filter(({ type }) => type === 'cluster') };
  const statements = [buildStatement(live, 'It runs out of memory.', quote)];
  return answerWith(
    buildFinding(input, { statements, cause: undefined, advice: null, plan: [setMemory('192Mi')], ...overrides }),
  );
}

export const setMemory = (memoryLimit: string): ProposedFinding['plan'][number] => ({
  action: 'workload.set-resources',
  target: null,
  params: { container: 'app', memoryLimit },
});
