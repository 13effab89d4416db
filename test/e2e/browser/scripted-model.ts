import { onTestFinished, vi } from 'vitest';
import { type DemoServer, startDemoServer } from '../../support/browser/demo-server.ts';
import {
  answerWith,
  buildFinding,
  buildStatement,
  buildStep,
  callAnswer,
  candidateStep,
  findCandidate,
  readAgentInput,
  readQuestion,
} from '../../support/llm/agent-script.ts';
import {
  type Script,
  type ScriptedReply,
  type ScriptedRequest,
  startScriptedServer,
} from '../../support/llm/scripted-server.ts';

/** HTML and Markdown that the console must show as plain text. It has no host, because an unknown one would be marked. */
export const markup = '<img src="/evil/a"> [fix](/evil/b)';

const summary = `The cart pods keep restarting. ${markup}`;
const cart = { kind: 'Deployment', namespace: 'shop', name: 'cart' };
const limitQuote = '"memory":"64Mi"';
/** Answers to questions wait for this, so that a test can look at the steps before them. */
export const answering = { wait: Promise.resolve() };
const readReason = 'Check the memory limit.';

const title = 'The cache outgrew the memory limit';
const advice = `Reduce the cache size. ${markup}`;
export const raiseLimit = buildStep('workload.set-resources', 'Deployment/cart', {
  container: 'app',
  memoryLimit: '128Mi',
});

/** Reads one object and then answers, in an investigation and for a question. */
async function explainDemoOutage(request: ScriptedRequest): Promise<ScriptedReply> {
  const input = readAgentInput(request);
  const question = readQuestion(request);
  if (input && input.turn > 0 && question !== undefined) {
    await answering.wait;
    const statements = [buildStatement(input, `The container ran out of memory. ${markup}`, limitQuote)];
    if (!question.startsWith('Fix')) return callAnswer({ statements });
    return answerWith(buildFinding(input, { statements, title, confidence: 0.6, plan: [raiseLimit], advice: null }));
  }
  if (input?.turn === 0) return { reason: readReason, calls: [{ tool: 'objects', ...cart }] };
  if (input) {
    const statements = [buildStatement(input, 'The limit is low.', limitQuote)];
    return answerWith(buildFinding(input, { statements, title, advice, plan: [candidateStep(findCandidate(input))] }), {
      summary,
    });
  }
  return { status: 400 };
}

/** Starts the demo with a scripted model. By default, it recommends the plan of the rules. */
export async function startDemoServerWithLlm(script: Script = explainDemoOutage): Promise<DemoServer> {
  const model = await startScriptedServer(script);
  onTestFinished(model.close);
  for (const [name, value] of Object.entries({ ...model.env, LLM_MODEL: 'large', LLM_CHEAP_MODEL: 'small' }))
    vi.stubEnv(name, value);
  return startDemoServer({
    llm: {
      prices: { small: { input: 1, output: 5 }, large: { input: 10, output: 50 } },
    },
  }).finally(() => vi.unstubAllEnvs());
}
