// The script behind the emulator's Bedrock. It exercises the protocol and the wiring, not the quality of answers.
import { crc32 } from 'node:zlib';
import { splitWords } from '../../../../src/shared/knowledge/text.ts';
import {
  answerWith,
  buildStatement,
  callAnswer,
  readAgentInput,
  readQuestion,
  scriptAgent,
} from '../../../support/llm/agent-script.ts';
import { converseErrors } from '../../../support/llm/bedrock-errors.ts';
import type { ScriptedReply, ScriptedRequest } from '../../../support/llm/scripted-server.ts';
import { answerLlmFault } from './llm-faults.ts';
import { answerFromRunbook, synonyms } from './runbook-fault.ts';

/** A chat request about an alert with this text is denied, as in an account without model access. */
export const denialMarker = 'bedrock-denied';

/** All models fail for this long, for an incident whose namespace ends in this name and a number. */
export const totalOutage = { name: 'outage', seconds: 120 };

/** The first request about each namespace that has an outage, by tier. */
const firstRequests = new Map<string, { model: string; at: number }>();

/**
 * If a namespace is named after an error of Bedrock, the model that is asked first about it keeps failing with that error.
 * That need not be the first of the list, because an earlier test can have moved that one back.
 */
function findModelError(model: string, subject: string): ScriptedReply | undefined {
  const [namespace, name] = /-fix-([a-z]+)\d+/.exec(subject) ?? [];
  const isTotal = name === totalOutage.name;
  const error = converseErrors.find(({ type }) =>
    isTotal ? type === 'ServiceUnavailableException' : type.toLowerCase() === name,
  );
  if (error === undefined) return undefined;
  const key = `${namespace} ${isTotal || model.includes('haiku')}`;
  const first = firstRequests.get(key) ?? { model, at: Date.now() };
  firstRequests.set(key, first);
  return (isTotal ? Date.now() < first.at + totalOutage.seconds * 1000 : model === first.model) ? error : undefined;
}

/** Answers embedding requests, and each LLM task according to the schema in its system prompt. */
export function answerModelRequest(request: ScriptedRequest): ScriptedReply {
  const { path, body, system, messages } = request;
  if (path.endsWith('/embeddings'))
    return { raw: JSON.stringify({ data: [{ embedding: embed(String(body.input)) }] }) };
  const agent = readAgentInput(request);
  // The rest of an agent's prompt has the recent changes in the namespaces of other tests.
  const subject = (agent ? agent.observations.find(({ from }) => from === 'alerts') : messages[0])?.text ?? '';
  if (subject.includes(denialMarker)) return { status: 403 };
  const error = findModelError(request.model, subject);
  if (error) return error;
  if (system.includes('"likelyCause":')) return { json: triage };
  if (request.tools.includes('ready')) return { calls: [{ tool: 'ready', ready: true }] };
  if (request.tools.includes('containers')) return callAnswer({ reason: 'Scripted conclusion.' });
  if (readQuestion(request) !== undefined)
    return scriptAgent(toolCalls.slice(0, 1), (seen) =>
      callAnswer({ statements: [buildStatement(seen, 'Scripted statement.')] }),
    )(request);
  const reply = agent && (answerLlmFault(agent) ?? answerFromRunbook(agent));
  if (reply) return reply;
  // Most tests are about the plans of the rules, which should not wait for reads.
  if (agent?.observations.some(({ from }) => from === 'candidate plans')) return answerWith();
  if (agent) return scriptAgent(toolCalls, () => answerWith())(request);
  return { status: 400 };
}

const triage = {
  severity: 'high',
  category: 'application',
  confidence: 0.5,
  summary: 'Scripted summary.',
  likelyCause: 'Scripted cause.',
  affectedServices: [],
  recommendedActions: [],
  likelyFalsePositive: false,
  sources: ['S1'],
};

const toolCalls = [
  { tool: 'objects', kind: 'Service', namespace: null, name: null, filter: null },
  { tool: 'knowledge', query: 'ledger memory limit' },
];

/** Hashes words into a vector, so that texts with the same words are similar. Texts with synonyms get the same vector. */
function embed(text: string): number[] {
  const meaning = synonyms.some((phrase) => text.includes(phrase)) ? synonyms.join(' ') : text;
  const buckets = new Set(splitWords(meaning).map((word) => crc32(word) % 512));
  return Array.from({ length: 512 }, (_, index) => Number(buckets.has(index)));
}
