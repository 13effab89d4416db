// @module-tag slow
import { describe, expect, onTestFinished, test, vi } from 'vitest';
import { addSeconds, secondsBetween } from '../../../../src/contracts/common/time.ts';
import { checkTier } from '../../../../src/core/llm/check.ts';
import { readAgentProgress } from '../../../../src/core/llm/investigation/conversation.ts';
import { createLocalLlm } from '../../../../src/runtime/local/llm.ts';
import { openAgent } from '../../../support/llm/agent-fixture.ts';
import { callAnswer, scriptAgent } from '../../../support/llm/agent-script.ts';
import { converseErrors } from '../../../support/llm/bedrock-errors.ts';
import { type ScriptedReply, type ScriptedRequest, startScriptedServer } from '../../../support/llm/scripted-server.ts';

const [first, second] = ['claude-sonnet-5-5', 'claude-sonnet-4-6'];
const providers = ['openai', 'anthropic', 'bedrock'];
const read = (name: string) => ({ tool: 'read', name });
const investigate = scriptAgent([read('a'), read('b')], () => callAnswer({ causes: ['a'] }));
const answered = { status: 'answered', answer: { causes: ['a'] } };
const choice = { json: { action: 'wait' } };

type Script = (request: ScriptedRequest, seconds: number) => ScriptedReply | false | undefined;

/** Starts two models, which investigate unless `script` returns a reply. It gets the seconds that have passed. */
async function setUp(script: Script, provider = 'bedrock') {
  const server = await startScriptedServer(
    (request) => script(request, secondsBetween(start, agent.ports.clock.now())) || investigate(request),
  );
  onTestFinished(server.close);
  for (const name of ['AWS_ACCESS_KEY_ID', 'AWS_SECRET_ACCESS_KEY']) vi.stubEnv(name, 'test');
  onTestFinished(() => void vi.unstubAllEnvs());
  const env = { ...server.env, LLM_PROVIDER: provider, LLM_MODEL: `${first},${second}`, AWS_REGION: 'us-east-1' };
  const agent = openAgent(env);
  const start: string = agent.ports.clock.now();
  return {
    ...agent,
    env,
    requests: server.requests,
    listModels: () => server.requests.map(({ model }) => model),
    /** Calls the agent as the workflow does, until it ends. */
    async finish() {
      for (;;) {
        const result = await agent.run({ pauseAt: addSeconds(agent.ports.clock.now(), 3600) });
        if (result.status !== 'paused') return result;
        agent.advance(result.retryAfterSeconds);
      }
    },
  };
}

describe("each of Bedrock's errors", () => {
  test.each(converseErrors)('$type of the first model lets the second finish', async (error) => {
    const { finish, listModels } = await setUp(({ model }) => model === first && error);
    expect(await finish()).toMatchObject({ ...answered, model: second });
    expect(listModels().slice(listModels().indexOf(second))).toEqual([second, second, second]);
  });

  const lasting: Record<string, string> = {
    AccessDeniedException: 'unavailable',
    ResourceNotFoundException: 'unavailable',
    ValidationException: 'failed',
  };
  test.each(converseErrors)('$type of all models for two minutes is outwaited if it can pass', async (error) => {
    const { finish, config } = await setUp((_, seconds) => seconds < 120 && error);
    // Covers only a few requests that are charged in full.
    config.llm.budget.perIncident.usd = 1;
    expect((await finish()).status).toBe(lasting[error.type] ?? 'answered');
  });
});

describe.each(providers)('on %s', (provider) => {
  test.each<[string, ScriptedReply]>([
    ['is overloaded', { status: 529 }],
    ['asks to wait', { status: 429, headers: { 'retry-after': '20' } }],
    ['resets the connection', { fault: 'reset' }],
    ['answers with HTML', { raw: '<html>' }],
    ['hangs', { fault: 'hang' }],
  ])('a single call goes to the second model if the first %s', async (name, reply) => {
    const { ask, config, listModels } = await setUp(({ model }) => (model === first ? reply : choice), provider);
    // The time limit for one request alone would leave none for the second model.
    if (name === 'hangs') Object.assign(config.llm.tasks.drafting, { timeoutSeconds: 1.5, deadlineSeconds: 1.5 });
    const costUsd = provider === 'bedrock' ? 0.00066 : 0.0006;
    expect(await ask()).toMatchObject({ ok: true, calls: [{ status: 'failed' }, { model: second, costUsd }] });
    expect(listModels().lastIndexOf(first)).toBe(name === 'is overloaded' ? 2 : 0);
  });

  test("a conversation continues on the second model, without the first one's signed reasoning", async () => {
    const { finish, requests, reads } = await setUp(
      ({ model, messages }) =>
        model === first && (messages.length === 1 ? { calls: [read('a')], reasoning: 'Perhaps a.' } : { status: 503 }),
      provider,
    );
    expect(await finish()).toMatchObject({ ...answered, model: second });
    const [before, after] = [first, second].map((name) =>
      JSON.stringify(requests.findLast(({ model }) => model === name)),
    );
    expect([before?.includes('Perhaps a.'), after?.includes('Perhaps a.')]).toEqual([true, false]);
    expect(reads).toEqual(['a', 'b']);
  });

  test('a check has each model call a tool, and names one that fails', async () => {
    const ready = { calls: [{ tool: 'ready', ready: true }] };
    const { ports, requests } = await setUp(({ model }) => (model === first ? ready : { status: 404 }), provider);
    expect(await checkTier(ports, 'acme', 'strong')).toMatchObject({
      models: [first],
      warnings: [expect.stringMatching(`cannot use ${second}.*404`)],
    });
    expect(requests.map(({ tools }) => tools)).toEqual([['ready'], ['ready']]);
  });
});

test('every process asks a model that has failed last, for five minutes', async () => {
  const { ask, advance, ports, env, listModels } = await setUp(({ model }, seconds) =>
    model === first && seconds === 0 ? { status: 403 } : choice,
  );
  for (const seconds of [0, 299, 1]) {
    advance(seconds);
    ports.llm = createLocalLlm(env);
    await ask();
  }
  expect(listModels()).toEqual([first, second, second, first]);
});

describe('a refusal', () => {
  const refusal = { refused: true } as const;

  test.each(providers)('on %s moves the conversation to the next model, at the reported cost', async (provider) => {
    const { finish, listModels, readTotal } = await setUp(({ model }) => model === first && refusal, provider);
    expect(await finish()).toMatchObject({ ...answered, model: second });
    expect(listModels()).toEqual([first, second, second, second]);
    expect(await readTotal()).toMatchObject({ inputTokens: 400, outputTokens: 80 });
  });

  test('is not repeated while the next model is down, or later in the conversation', async () => {
    const { finish, listModels } = await setUp(({ model, messages }, seconds) =>
      model === first ? refusal : seconds < 10 * messages.length && { status: 503 },
    );
    expect(await finish()).toMatchObject({ ...answered, model: second });
    expect(listModels().lastIndexOf(first)).toBe(0);
  });

  test('leaves the model first for other prompts, and for the same one after an hour', async () => {
    const { ask, advance, listModels } = await setUp((_, seconds) =>
      listModels().length === 1 && seconds === 0 ? refusal : choice,
    );
    await ask();
    await ask({ input: 'The disk is full.' });
    await ask();
    advance(3600);
    await ask();
    expect(listModels()).toEqual([first, second, first, second, first]);
  });

  test('by every model ends the investigation, and says why', async () => {
    const { finish, listModels } = await setUp(() => refusal, 'anthropic');
    const failure = expect.stringMatching(/declined the request for its content \(cyber\).* attack strings/);
    expect(await finish()).toMatchObject({ status: 'failed', failure });
    expect(listModels()).toEqual([first, second]);
  });
});

describe('a prompt that is too long for one model', () => {
  const tooLong = { status: 400, message: 'Input is too long for requested model.' };

  test('goes to the next, and does not make the first one wait for its turn afterwards', async () => {
    const { ask, listModels } = await setUp(({ model }) => (model === first ? tooLong : choice));
    expect([(await ask()).ok, (await ask()).ok, listModels()]).toEqual([true, true, [first, second, first, second]]);
  });

  test('makes the agent wait for the other model, if that is down', async () => {
    const { finish } = await setUp(({ model }, seconds) =>
      model === first ? seconds < 30 && { status: 503 } : tooLong,
    );
    expect(await finish()).toMatchObject({ ...answered, model: first });
  });
});

test('a spending limit of the account leads to a review, although it is reported as an invalid request', async () => {
  const message =
    'You have reached your specified API usage limits. You will regain access on 2026-04-01 at 00:00 UTC.';
  const { finish } = await setUp(() => ({ status: 400, message }), 'anthropic');
  expect((await finish()).status).toBe('unavailable');
});

test('the agent waits for a model that is down, although the other is refused, and says so', async () => {
  const { run, finish, ports, ref, advance } = await setUp(({ model }, seconds) =>
    model === first ? { status: 403 } : seconds < 60 && { status: 503 },
  );
  await run({ pauseAt: addSeconds(ports.clock.now(), 3600) });
  expect(await readAgentProgress(ports.store, ref)).toMatchObject({ status: 'waiting' });
  advance(5);
  expect(await finish()).toMatchObject(answered);
});

test('an agent that cannot pause, as for a question, waits by itself', async () => {
  const { run, advance } = await setUp((_, seconds) => seconds < 60 && { status: 503 });
  expect(await run({ sleep: async (seconds) => advance(seconds) })).toMatchObject(answered);
});

test('a check warns about a model that calls no tool, and about a lifecycle that cannot be read', async () => {
  const { ports } = await setUp(() => ({ json: { ready: true } }));
  const llm = { ...ports.llm, readRetirement: () => Promise.reject(new Error('access denied')) };
  const { warnings } = await checkTier({ ...ports, llm }, 'acme', 'strong');
  expect(warnings.join(' ')).toMatch(
    new RegExp(`${second} made no tool call.* lifecycle of ${second} could not be read`),
  );
});
