// @module-tag slow
import { describe, expect, onTestFinished, test, vi } from 'vitest';
import * as z from 'zod';
import { addSeconds } from '../../../../src/contracts/common/time.ts';
import { listAgentProgress, readAgentProgress } from '../../../../src/core/llm/investigation/conversation.ts';
import type { Store } from '../../../../src/core/platform/ports/storage.ts';
import { llmPartition, prefixes } from '../../../../src/core/platform/store/keys.ts';
import { loadItems } from '../../../../src/core/platform/store/read.ts';
import { schemas } from '../../../../src/core/platform/store/schemas.ts';
import { openAgent } from '../../../support/llm/agent-fixture.ts';
import { callAnswer, readAgentInput, scriptAgent, type Turn } from '../../../support/llm/agent-script.ts';
import {
  type Script,
  type ScriptedReply,
  type ScriptedRequest,
  startScriptedServer,
} from '../../../support/llm/scripted-server.ts';

const providers = ['openai', 'anthropic', 'bedrock'] as const;
const read = (name: string, size?: number) => ({ tool: 'read', name, size });
const answer = (...causes: string[]) => callAnswer({ causes });
const play = (...turns: Turn[]) => scriptAgent(turns, () => answer('a'));
const readMany = (size?: number) => play(read('a'), ...Array.from({ length: 50 }, (_, n) => read(`file ${n}`, size)));
const answered = { status: 'answered', answer: { causes: ['a'] }, problems: [] };

async function setUp(script: Script, provider: (typeof providers)[number] = 'openai', model = 'claude-sonnet-4-6') {
  const server = await startScriptedServer(script);
  onTestFinished(server.close);
  vi.stubEnv('AWS_ACCESS_KEY_ID', 'test');
  vi.stubEnv('AWS_SECRET_ACCESS_KEY', 'test');
  onTestFinished(() => void vi.unstubAllEnvs());
  const env = { ...server.env, LLM_PROVIDER: provider, LLM_MODEL: model, AWS_REGION: 'us-east-1' };
  const agent = openAgent(env, ({ llm }) => Object.assign(llm.retry, { attempts: 1 }));
  return { ...agent, requests: server.requests };
}

const countCachePoints = ({ body }: ScriptedRequest) =>
  JSON.stringify(body).match(/cachePoint|cache_control/g)?.length ?? 0;
const listMessages = (request?: ScriptedRequest) => request?.body.messages as { role: string; content: object[] }[];

describe.each(providers)('native tool calls on %s', (provider) => {
  test('runs the calls of a reply together, and only ever appends to the conversation', async () => {
    const { run, requests } = await setUp(play([read('a'), read('b')], read('c')), provider);
    expect(await run()).toMatchObject({
      ...answered,
      steps: [
        { tool: 'read', reason: 'Checking.', input: 'a', observation: 'o1' },
        { tool: 'read', reason: '', input: 'b', observation: 'o2' },
        { tool: 'read', input: 'c' },
        { tool: 'answer' },
      ],
    });
    const prefixes = requests.map(({ body: { messages, ...rest } }) =>
      JSON.stringify([rest, messages]).replace(/,\{"cachePoint":\{[^}]*\}\}|,"cache_control":\{[^}]*\}|\]\]$/g, ''),
    );
    expect(prefixes.map((text, index) => text.startsWith(prefixes[index - 1] ?? ''))).toEqual([true, true, true]);
    expect(requests.map(countCachePoints)).toEqual(provider === 'openai' ? [0, 0, 0] : [2, 3, 3]);
  });

  test('sends signed reasoning back unchanged, and a result for every call', async () => {
    const turn = { reasoning: 'hm', calls: [read('a'), { tool: 'shell' }] };
    const { run, requests } = await setUp(play(turn), provider);
    await run();
    const signature = 'signature of hm';
    const ids = ['call_1_0', 'call_1_1'];
    const expected = {
      openai: [
        { role: 'assistant', reasoning_content: 'hm', tool_calls: ids.map((id) => ({ id, type: 'function' })) },
        ...ids.map((id) => ({ role: 'tool', tool_call_id: id })),
      ],
      anthropic: [
        { content: [{ type: 'thinking', thinking: 'hm', signature }, ...ids.map((id) => ({ type: 'tool_use', id }))] },
        { role: 'user', content: ids.map((id) => ({ type: 'tool_result', tool_use_id: id })) },
      ],
      bedrock: [
        {
          content: [
            { reasoningContent: { reasoningText: { text: 'hm', signature } } },
            ...ids.map((toolUseId) => ({ toolUse: { toolUseId } })),
          ],
        },
        { role: 'user', content: [...ids.map((toolUseId) => ({ toolResult: { toolUseId } })), { cachePoint: {} }] },
      ],
    };
    expect(listMessages(requests[1]).slice(provider === 'openai' ? 2 : 1)).toMatchObject(expected[provider]);
  });

  test('sends invented tool names back in a form that providers accept', async () => {
    const calls = ['workload.scale', 'get pods', 'x'.repeat(70)].map((tool) => ({ tool }));
    const { run, requests } = await setUp(play({ reasoning: 'hm', calls: [read('a'), ...calls] }), provider);
    expect(await run()).toMatchObject(answered);
    expect(
      JSON.stringify(listMessages(requests[1]))
        .match(/(?<="name":")[^"]*/g)
        ?.slice(-3),
    ).toEqual(['workload_scale', 'get_pods', 'x'.repeat(64)]);
  });

  test('continues without reasoning whose signature is refused', async () => {
    const script = play({ reasoning: 'secret thought', calls: [read('a')] });
    const refusal = { status: 400, message: 'Invalid `signature` in `thinking` block' };
    const { run } = await setUp(
      (request) => (JSON.stringify(request.body).includes('secret thought') ? refusal : script(request)),
      provider,
    );
    expect(await run()).toMatchObject(answered);
  });

  test('charges cache reads and writes at their own prices', async () => {
    const usage = { input: 10_000, cacheRead: 8000, cacheWrite: 1000, output: 100 };
    const { run, readTotal } = await setUp([{ ...answer(), usage }], provider, 'global.anthropic.claude-sonnet-4-6');
    await run();
    // 1,000 at $3, 8,000 at $0.30, 1,000 at $3.75 and 100 at $15 per million.
    expect(await readTotal()).toMatchObject({ inputTokens: 10_000, cachedTokens: 8000, costUsd: 0.01065 });
  });

  test.each([
    [400, 'registry.ollama.ai/library/gemma does not support tools'],
    [400, '"auto" tool choice requires --enable-auto-tool-choice and --tool-call-parser to be set'],
    [500, 'tools param requires --jinja flag'],
    [424, 'The system encountered an unexpected error during processing.'],
  ])('uses JSON after HTTP %i: %s', async (status, message) => {
    const script = play([read('a'), read('b')]);
    const { run, requests, reads } = await setUp(
      (request) => (request.tools.length > 0 ? { status, message } : script(request)),
      provider,
    );
    expect(await run()).toMatchObject(answered);
    expect([requests.map(({ tools }) => tools.length), reads]).toEqual([
      [2, 0, 0],
      ['a', 'b'],
    ]);
  });
});

describe('Bedrock', () => {
  test.each([
    ['us.amazon.nova-pro-v1:0', [2, 2, 1]],
    ['us.meta.llama4-maverick-17b-instruct-v1:0', [0, 0, 0]],
    ['anthropic.claude-3-haiku-20240307-v1:0', [0, 0, 0]],
  ])('sends %s only the cache points and schema keywords that it accepts', async (model, expected) => {
    const { run, requests } = await setUp(play(read('a'), read('b')), 'bedrock', model);
    await run();
    expect(requests.map(countCachePoints)).toEqual(expected);
    const tool = {
      toolSpec: {
        name: expect.any(String),
        description: expect.any(String),
        inputSchema: { json: { type: 'object', properties: expect.any(Object), required: expect.any(Array) } },
      },
    };
    expect(requests[0]?.body.toolConfig).toEqual({ tools: [tool, tool] });
  });

  test.each([
    ['us.meta.llama4-maverick-17b-instruct-v1:0', ['text', 'toolUse', 'toolResult', 'text', 'text']],
    ['mistral.mistral-large-2407-v1:0', ['text', 'toolUse', 'toolResult', 'text', 'text']],
    ['anthropic.claude-3-haiku-20240307-v1:0', ['text', 'text toolUse', 'toolResult text']],
  ])('sends %s text beside tool blocks only if it accepts that', async (model, expected) => {
    const { run, requests } = await setUp(
      [{ reason: 'Checking.', calls: [read('a')] }, { status: 429 }, answer('a')],
      'bedrock',
      model,
    );
    expect(await run()).toMatchObject({ answer: answered.answer });
    const messages = listMessages(requests.at(-1));
    expect(messages.map(({ content }) => content.flatMap(Object.keys).join(' '))).toEqual(expected);
    expect(JSON.stringify(messages.at(-1))).toContain('A limit has been reached');
  });

  test('calls an application inference profile with the options and the price of its model', async () => {
    const arn = 'arn:aws:bedrock:us-east-1:111122223333:application-inference-profile/a1b2c3d4e5f6';
    const { run, requests, readTotal } = await setUp([answer()], 'bedrock', `us.anthropic.claude-sonnet-4-6@${arn}`);
    await run();
    expect(requests).toMatchObject([{ model: arn, body: { outputConfig: { effort: 'medium' } } }]);
    expect((await readTotal()).costUsd).toBeCloseTo((100 * 3.3 + 20 * 16.5) / 1e6, 9);
  });

  test('stops sending cache points that a model refuses', async () => {
    const script = play(read('a'));
    const refusal = { status: 400, message: 'extraneous key [cachePoint] is not permitted' };
    const { run, requests } = await setUp(
      (request) => (countCachePoints(request) > 0 ? refusal : script(request)),
      'bedrock',
    );
    expect(await run()).toMatchObject(answered);
    expect(requests.map(countCachePoints)).toEqual([2, 0, 0]);
  });

  test('sends redacted reasoning back unchanged', async () => {
    const content = [
      { reasoningContent: { redactedContent: 'AP8Q' } },
      { toolUse: { toolUseId: 't', name: 'read', input: { name: 'a' } } },
    ];
    const raw = JSON.stringify({ output: { message: { content } }, stopReason: 'tool_use' });
    const { run, requests } = await setUp([{ raw }, answer('a')], 'bedrock');
    await run();
    expect(listMessages(requests[1])[1]?.content).toEqual(content);
  });
});

describe('the JSON protocol', () => {
  test.each([
    ['small', 1],
    ['claude-sonnet-4-6', 2],
  ])('is used if %s ignores its tools %i times', async (model, times) => {
    const script = play(read('a'), read('a'), read('a'));
    const { run, requests } = await setUp(
      (request) => (request.tools.length > 0 ? { text: 'Hello!' } : script(request)),
      'openai',
      model,
    );
    expect(await run()).toMatchObject(answered);
    expect(requests.filter(({ tools }) => tools.length > 0)).toHaveLength(times);
  });

  test('takes over a conversation with its earlier calls and results', async () => {
    const refusal = {
      status: 400,
      message: 'Conversation blocks and tool result blocks cannot be provided in the same turn.',
    };
    const { run, requests } = await setUp([{ calls: [read('a')] }, refusal, answer('a')], 'bedrock');
    expect(await run()).toMatchObject(answered);
    expect(JSON.stringify(requests[2]?.body.messages)).not.toMatch(/toolUse|toolResult/);
    expect(requests[2]?.messages.map(({ text }) => text)).toEqual([
      expect.stringContaining('Why?'),
      expect.stringContaining('"tool":"read"'),
      expect.stringContaining('content of a'),
    ]);
  });
});

describe('a stored conversation', () => {
  test('returns its result again without a request, and continues with a new message', async () => {
    const { run, requests, reads, ports, ref } = await setUp(
      play(read('a'), answer('a'), [read('a'), read('b')], answer('b')),
    );
    const first = await run();
    const message = { id: 'refused', input: { refusal: 'The dry run failed.' } };
    expect(await run({ message })).toMatchObject({ answer: { causes: ['b'] }, steps: { length: 5 } });
    expect(await run()).toEqual(first);
    await run({ message });
    expect([requests.length, reads]).toEqual([4, ['a', 'a', 'b']]);
    expect(await listAgentProgress(ports.store, ref.tenant, ref.incident)).toMatchObject([
      { conversation: 'first', status: 'answered' },
    ]);
  });

  test('lets a new message read again after a limit', async () => {
    const { run, config, reads } = await setUp(play(read('a'), read('unused'), read('b')));
    config.llm.agent.maxSteps = 2;
    expect(await run()).toMatchObject({ status: 'step_limit' });
    await run({ message: { id: 'again', input: { refusal: 'No.' } } });
    expect(reads).toEqual(['a', 'b']);
  });

  test("pauses before the caller's time ends, shows its steps, and resumes", async () => {
    const script = play(read('a'), read('b'), read('c'));
    const agent = await setUp((request) => {
      agent.advance(30);
      return script(request);
    });
    agent.config.llm.tasks.investigation.deadlineSeconds = 40;
    const run = () => agent.run({ pauseAt: addSeconds(agent.ports.clock.now(), 90) });
    expect(await run()).toEqual({ status: 'paused', retryAfterSeconds: 0 });
    expect(await readAgentProgress(agent.ports.store, agent.ref)).toMatchObject({
      status: 'running',
      steps: [{ input: 'a' }, { input: 'b' }],
    });
    agent.advance(3600);
    expect(await run()).toMatchObject(answered);
    expect(agent.requests).toHaveLength(4);
  });

  test('is paid for once by two concurrent attempts', async () => {
    const { run, requests, reads } = await setUp(play(read('a'), read('b')));
    const results = await Promise.all([run(), run()]);
    expect(results.map(({ status }) => status).toSorted()).toEqual(['answered', 'paused']);
    expect(await run()).toMatchObject(answered);
    expect([requests.length, reads]).toEqual([3, ['a', 'b']]);
  });

  test('survives a crash at any write, and repeats at most the request whose reply was not stored', async () => {
    let repeated = 0;
    for (let crashAt = 1; ; crashAt++) {
      const { run, ports, requests, advance } = await setUp(play(read('a'), read('b')));
      const crash = Promise.withResolvers<'crashed'>();
      let writes = 0;
      const write: Store['write'] = (items) => {
        if (++writes < crashAt) return ports.store.write(items);
        crash.resolve('crashed');
        return new Promise(() => {});
      };
      if ((await Promise.race([run({}, { ...ports, store: { ...ports.store, write } }), crash.promise])) !== 'crashed')
        break;
      advance(1000);
      expect(await run()).toMatchObject({ ...answered, steps: { length: 3 } });
      expect(requests.length).toBeLessThanOrEqual(4);
      repeated += requests.length - 3;
    }
    expect(repeated).toBe(3);
  });

  test('is recorded in the ledger once, without secrets', async () => {
    const { run, ports, ref, requests } = await setUp(play(read('a'), read('b')));
    const observe = async () => [{ type: 'cluster' as const, from: 'log', text: 'password=Zq8vLm2PxR7t' }];
    await run({ message: { id: 'opening', input: { token: 'Zq8vLm2PxR7t' }, observe } });
    const partition = llmPartition(ref.tenant, ref.incident);
    const calls = await loadItems(ports.store, schemas.llmCall, partition, prefixes.llmCall);
    expect(calls.map(({ value }) => [value.system !== '', value.messages.length])).toEqual([
      [true, 1],
      [false, 1],
      [false, 1],
    ]);
    expect(calls[2]?.value.messages[0]?.text).toContain('content of b');
    expect(JSON.stringify([requests, await ports.store.query({ pk: partition })])).not.toContain('Zq8vLm2PxR7t');
  });
});

describe('bad replies', () => {
  const raw = (input: string): ScriptedReply => ({
    raw: JSON.stringify({ choices: [{ message: { tool_calls: [{ function: { name: 'read', arguments: input } }] } }] }),
  });
  test.each<[string, Turn, string]>([
    ['an unknown tool', { tool: 'shell' }, 'no such tool'],
    ['invalid input', { tool: 'read', name: 7 }, 'Invalid input'],
    ['input that is not JSON', raw('{"name":'), 'Invalid input'],
    ['a tool that throws', read('broken'), 'Failed'],
    ['the same call twice', [read('b'), read('b')], 'already made this call'],
    ['too many calls', Array.from({ length: 11 }, (_, n) => read(`${n}`)), 'can make 10 calls'],
    ['a truncated reply', { calls: [read('unused')], truncated: true }, 'cut off'],
    ['prose', { text: 'It is the disk.' }, 'no valid tool call'],
    ['an answer of the wrong shape', callAnswer({ causes: 1 }), 'Invalid input'],
    ['an invented cause', answer('zebra'), 'zebra is invented'],
  ])('tells the model about %s, and goes on', async (_, turn, message) => {
    const { run, requests, reads } = await setUp(play(turn, read('a')));
    expect(await run()).toMatchObject(answered);
    expect(requests[1]?.messages.at(-1)?.text).toContain(message);
    expect(reads).not.toContain('unused');
  });

  test('corrects stray nulls and lists written as strings without a request', async () => {
    const { run, requests } = await setUp(
      play({ tool: 'read', name: 'a', size: null }, callAnswer({ causes: '["a"]' })),
    );
    expect(await run()).toMatchObject(answered);
    expect(requests).toHaveLength(2);
  });

  test('wraps an input that is not an object', async () => {
    const input = z.union([z.object({ pod: z.string() }), z.object({ node: z.string() })]);
    const tool = {
      name: 'find',
      description: 'Finds.',
      input,
      run: async (found: unknown) => ({ type: 'cluster' as const, from: 'find', text: JSON.stringify(found) }),
    };
    const { run, requests } = await setUp(play({ tool: 'find', input: { pod: 'a' } }));
    expect(await run({ tools: [tool] })).toMatchObject(answered);
    expect(requests[0]?.body.tools).toMatchObject([
      { function: { parameters: { type: 'object', required: ['input'] } } },
      {},
    ]);
  });

  test.each<[string, ScriptedReply, string]>([
    ['is throttled', { status: 429 }, 'failed'],
    ['is truncated', { ...answer('a'), truncated: true }, 'no_progress'],
    ['is worse', answer('yak'), 'answered'],
  ])('keeps an earlier answer if the correction %s', async (_, reply, status) => {
    const { run } = await setUp([{ calls: [read('a')] }, answer('a', 'zebra'), reply]);
    expect(await run()).toMatchObject({ status, answer: { causes: ['a', 'zebra'] }, problems: ['zebra is invented'] });
  });

  test.each([
    ['a new reason', ['yak', 'zebra', 'a'], 3, []],
    ['a new reason each time', ['yak', 'zebra', 'gnu', 'a'], 3, ['gnu is invented']],
    ['the same reason', ['yak', 'yak', 'a'], 2, ['yak is invented']],
  ])('limits the corrections of answers that are refused for %s', async (_, causes, answers, problems) => {
    const { run, requests } = await setUp([{ calls: [read('a')] }, ...causes.map((cause) => answer(cause))]);
    expect(await run()).toMatchObject({ status: 'answered', problems });
    expect(requests).toHaveLength(1 + answers);
  });

  test('keeps a rejection in a message whose evidence does not fit', async () => {
    const { run, requests } = await setUp([answer()]);
    const logs = Array.from({ length: 12 }, (_, n) => ({ from: `log ${n}`, text: ' ab'.repeat(5000) }));
    const results = [...logs, { from: 'earlier plan', text: 'An approver rejected it.' }];
    const observe = async () => results.map((result) => ({ type: 'context' as const, ...result }));
    await run({ message: { id: 'opening', input: {}, observe } });
    const sent = readAgentInput(requests[0] ?? expect.unreachable())?.observations.map(({ from }) => from);
    expect(sent).toEqual(expect.arrayContaining(['log 0', 'earlier plan']));
    expect(sent).not.toContain('log 11');
  });

  test('gives up on a model that never answers', async () => {
    const { run, requests, reads } = await setUp([{ calls: [read('a')] }]);
    expect(await run()).toMatchObject({
      status: 'failed',
      failure: expect.stringContaining('no valid answer'),
      answer: undefined,
    });
    expect([requests.length, reads]).toEqual([6, ['a']]);
  });
});

describe('limits', () => {
  /** Reports three bytes per token. If `isCached`, the previous request is read from the cache. */
  function meter(script: (request: ScriptedRequest) => ScriptedReply, isCached: boolean): Script {
    let previous = 0;
    return (request) => {
      const input = Math.ceil(JSON.stringify(request.body).length / 3);
      const usage = { input, output: 300, ...(isCached && { cacheRead: previous, cacheWrite: input - previous }) };
      previous = input;
      return { ...script(request), usage };
    };
  }

  test('the default budget covers a cached conversation with 120,000 characters of evidence', async () => {
    const { run, requests, readTotal } = await setUp(meter(readMany(8000), true));
    expect(await run()).toMatchObject({ answer: answered.answer });
    expect(requests.length).toBeGreaterThan(17);
    expect((await readTotal()).costUsd).toBeLessThan(0.6);
  });

  test('a hosted model without a price reads until the token budget ends', async () => {
    const { run, config, requests, readTotal } = await setUp(meter(readMany(3000), false), 'anthropic', 'claude-new-9');
    config.llm.budget.perIncident.tokens = 100_000;
    expect(await run()).toMatchObject({ ...answered, status: 'budget_limit' });
    expect(requests.length).toBeGreaterThan(5);
    expect((await readTotal()).unpricedTokens).toBeLessThan(100_000);
  });

  test.each([
    ['openai', 'small'],
    ['bedrock', 'mistral.mistral-large-2402-v1:0'],
  ] as const)('on %s, asks %s for the answer before its small context is full', async (provider, model) => {
    const { run, requests } = await setUp(meter(readMany(8000), true), provider, model);
    expect(await run()).toMatchObject({ ...answered, status: 'size_limit' });
    expect(JSON.stringify(requests.at(-1)?.body).length).toBeLessThan(65_000);
  });

  test.each([
    { usd: 0.3, tokens: 400_000, size: 6000 },
    { usd: 0.15, tokens: 400_000, size: 15_000 },
    { usd: 1, tokens: 60_000, size: 3000 },
  ])('keeps enough of $usd USD and $tokens tokens for the answer', async ({ size, ...limit }) => {
    const { run, config, readTotal } = await setUp(meter(readMany(size), false));
    config.llm.budget.perIncident = limit;
    expect(await run()).toMatchObject({ ...answered, status: 'budget_limit' });
    expect((await readTotal()).costUsd).toBeLessThan(limit.usd);
  });

  test('asks for the answer after a throttled request if the caller cannot wait', async () => {
    const { run } = await setUp([{ calls: [read('a')] }, { status: 429 }, answer('a')]);
    expect(await run()).toMatchObject({ ...answered, status: 'interrupted' });
  });

  test('withdraws results that overflow the context, and asks for the answer', async () => {
    const script = readMany(9000);
    const overflow = {
      status: 400,
      message: "This model's maximum context length is 8192 tokens, including the functions",
    };
    const { run } = await setUp((request) =>
      JSON.stringify(request.body).length > 15_000 ? overflow : script(request),
    );
    expect(await run()).toMatchObject({ ...answered, status: 'size_limit' });
  });

  test('keeps time for the answer after slow tools', async () => {
    const agent = await setUp((request) =>
      readAgentInput(request)?.isLast ? answer() : { calls: [{ tool: 'wait' }] },
    );
    const run = async () => {
      agent.advance(1000);
      return { type: 'notice' as const, from: 'wait', text: 'Done.' };
    };
    const tools = [{ name: 'wait', description: 'Waits.', input: z.object({}), run }];
    expect(await agent.run({ tools })).toMatchObject({ status: 'time_limit', answer: { causes: [] } });
  });
});

test('the tool instructions follow edited prompts, which can describe other tools', async () => {
  const { run, config, requests } = await setUp(play(read('a')));
  config.prompts = {
    ...config.prompts,
    investigation: 'In `next`, choose one read-only tool.',
    planning: 'Never blame the database.',
  };
  expect(await run({ prompts: ['investigation', 'planning'] })).toMatchObject(answered);
  expect(requests[0]?.system).toMatch(/In `next`.*Never blame the database.*whatever is said about tools/s);
});

describe('throttling', () => {
  const throttled = { status: 429 };
  const repeat = (count: number): ScriptedReply[] => Array(count).fill(throttled);

  /** Calls the agent as the workflow does, until it ends. */
  async function finish({ run, advance, ports }: Awaited<ReturnType<typeof setUp>>) {
    const delays: number[] = [];
    for (;;) {
      const result = await run({ pauseAt: addSeconds(ports.clock.now(), 3600) });
      if (result.status !== 'paused') return { ...result, delays };
      delays.push(result.retryAfterSeconds);
      advance(result.retryAfterSeconds);
    }
  }

  test('repeats a request unchanged, with a delay that grows until one succeeds', async () => {
    const agent = await setUp([...repeat(3), { calls: [read('a')] }, ...repeat(2), answer('a')], 'bedrock');
    expect(await finish(agent)).toMatchObject({ ...answered, delays: [5, 10, 20, 5, 10] });
    expect(new Set(agent.requests.map(({ body }) => JSON.stringify(body))).size).toBe(2);
    expect([agent.reads, (await agent.readTotal()).inputTokens]).toEqual([['a'], 200]);
  });

  test('leaves the wait for Retry-After to the caller', async () => {
    const agent = await setUp([{ status: 429, headers: { 'retry-after': '42' } }, ...repeat(1), answer()]);
    agent.config.llm.retry.attempts = 3;
    expect(await finish(agent)).toMatchObject({ status: 'answered', delays: [42] });
  });

  test('asks for the answer once waiting has used the time for reading', async () => {
    const agent = await setUp([{ calls: [read('a')] }, ...repeat(7), answer('a')]);
    expect(await finish(agent)).toMatchObject({ ...answered, status: 'time_limit' });
    expect(agent.requests.at(-1)?.messages.at(-1)?.text).toContain('A limit has been reached');
  });

  test.each<[string, ScriptedReply[], number[]]>([
    ['from the first request on', [throttled], [5, 10, 20, 40, 60, 60, 60, 15]],
    ['after a reply', [{ calls: [read('a')] }, throttled], [5, 10, 20, 40, 60, 60, 60, 15]],
    ['for an hour', [{ status: 429, headers: { 'retry-after': '3600' } }], []],
    ['for the day', [{ status: 429, message: 'Too many tokens per day, please wait before trying again.' }], []],
  ])('ends within the time limit if the provider throttles %s', async (_, script, delays) => {
    expect(await finish(await setUp(script, 'bedrock'))).toMatchObject({
      status: 'unavailable',
      failure: expect.stringContaining('HTTP 429'),
      delays,
    });
  });

  test('limits the number of waits under a long time limit', async () => {
    const agent = await setUp([throttled]);
    agent.config.llm.agent.timeLimitSeconds = 3600;
    expect((await finish(agent)).delays).toHaveLength(30);
  });
});
