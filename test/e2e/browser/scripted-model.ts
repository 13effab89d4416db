import { onTestFinished, vi } from 'vitest';
import { type DemoServer, startDemoServer } from '../../support/browser/demo-server.ts';
import { buildStatement, callAnswer, readAgentInput, readQuestion } from '../../support/llm/agent-script.ts';
import {
  type Script,
  type ScriptedReply,
  type ScriptedRequest,
  startScriptedServer,
} from '../../support/llm/scripted-server.ts';

/** HTML and Markdown that the console must show as plain text. */
export const markup = '<img src="https://evil.example/a"> [fix](https://evil.example/b)';

const triage = {
  severity: 'high',
  category: 'application',
  confidence: 0.8,
  summary: `The cart pods keep restarting. ${markup}`,
  likelyCause: 'The cache does not fit in memory.',
  affectedServices: ['cart'],
  recommendedActions: ['Compare the cache size with the memory limit.'],
  likelyFalsePositive: false,
  sources: ['S1'],
};
const cart = { kind: 'Deployment', namespace: 'shop', name: 'cart' };
const limitQuote = '"memory":"64Mi"';
/** Answers to questions wait for this, so that a test can look at the steps before them. */
export const answering = { wait: Promise.resolve() };
const readReason = 'Check the memory limit.';

const buildFinding = (observation: string | undefined) => ({
  statements: [{ observation, quote: limitQuote, text: 'The limit is low.' }],
  object: cart,
  cause: 'other',
  title: 'The cache outgrew the memory limit',
  confidence: 0.6,
  actions: [{ action: 'workload.set-resources', target: null, params: { container: 'app', memoryLimit: '128Mi' } }],
  resolution: {
    steps: [`Reduce the cache size. ${markup}`],
    commands: ['kubectl -n shop top pods'],
    rollbackSteps: [],
    estimatedMinutes: 10,
    risk: 'low',
    requiresApproval: true,
  },
});

/** Recognizes the task by the reply schema, which is part of the system prompt. */
async function explainDemoOutage(request: ScriptedRequest): Promise<ScriptedReply> {
  const { system } = request;
  if (system.includes('"likelyFalsePositive"')) return { json: triage };
  const input = readAgentInput(request);
  const question = readQuestion(request);
  if (input && input.turn > 0 && question !== undefined) {
    await answering.wait;
    const statements = [buildStatement(input, `The container ran out of memory. ${markup}`, limitQuote)];
    const { object, title, confidence, actions } = buildFinding(undefined);
    return callAnswer({
      statements,
      ...(question.startsWith('Fix') && { fix: { object, title, confidence, actions } }),
    });
  }
  if (input?.turn === 0) return { reason: readReason, calls: [{ tool: 'objects', ...cart }] };
  if (input)
    return callAnswer({
      reason: 'The limit explains the restarts.',
      findings: [buildFinding(input.observations.at(-1)?.id)],
    });
  return { json: { statements: [{ text: `The container ran out of memory. ${markup}`, sources: ['S1'] }] } };
}

/** Starts the demo with a scripted model. The agent runs although the rules explain the outage. */
export async function startDemoServerWithLlm(script: Script = explainDemoOutage): Promise<DemoServer> {
  const model = await startScriptedServer(script);
  onTestFinished(model.close);
  for (const [name, value] of Object.entries({ ...model.env, LLM_MODEL: 'large', LLM_CHEAP_MODEL: 'small' }))
    vi.stubEnv(name, value);
  return startDemoServer({
    llm: {
      agent: { belowConfidence: 1, maxSteps: 5, timeLimitSeconds: 240 },
      prices: { small: { input: 1, output: 5 }, large: { input: 10, output: 50 } },
    },
  }).finally(() => vi.unstubAllEnvs());
}
