// @module-tag slow
// Runs each provider's official SDK against a scripted HTTP server.
import { once } from 'node:events';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { describe, expect, onTestFinished, test, vi } from 'vitest';
import * as z from 'zod';
import { createFileSecrets } from '../../../src/adapters/filesystem/secrets.ts';
import { type LlmConfig, readLlmConfig } from '../../../src/adapters/llm/config.ts';
import { createLlm } from '../../../src/adapters/llm/llm.ts';
import { buildIdSchema, toJsonSchema } from '../../../src/core/llm/structured-output.ts';
import type { CompletionRequest } from '../../../src/core/platform/ports/llm.ts';
import { type Script, type ScriptedReply, startScriptedServer } from '../../support/llm/scripted-server.ts';
import { createTempDir } from '../../support/process/run-cli.ts';

const Reply = z.object({
  // A property may have the name of a keyword.
  maximum: z.string().max(20).regex(/^\d+$/),
  next: z.discriminatedUnion('tool', [z.object({ tool: z.literal('a') }), z.object({ tool: z.literal('b') })]),
});
const request: CompletionRequest = {
  model: 'vendor.model-v1:0',
  system: 'Be brief.',
  messages: [
    { role: 'user', text: 'Why?' },
    { role: 'assistant', text: 'No idea.' },
    { role: 'user', text: 'Try again.' },
  ],
  schema: toJsonSchema(Reply),
  temperature: 0.3,
  maxTokens: 32_000,
  timeoutSeconds: 100,
  deadlineSeconds: 900,
  retry: { attempts: 3, initialDelaySeconds: 1 },
  beforeRetry: async () => true,
};
const answer = { json: { a: 1 } };
const answered = { ok: true, text: '{"a":1}', truncated: false, usage: { inputTokens: 100, outputTokens: 20 } };

async function setUp(provider: LlmConfig['provider'], script: Script) {
  const env = {
    AWS_REGION: 'us-east-1',
    AWS_ACCESS_KEY_ID: 'test',
    AWS_SECRET_ACCESS_KEY: 'test',
    AWS_PROFILE: undefined,
  };
  for (const [name, value] of Object.entries(env)) vi.stubEnv(name, value);
  onTestFinished(() => void vi.unstubAllEnvs());
  const server = await startScriptedServer(script);
  onTestFinished(server.close);
  const delays: number[] = [];
  const secrets = createFileSecrets(createTempDir());
  const llm = createLlm(readLlmConfig({ ...server.env, LLM_PROVIDER: provider }), {
    secrets,
    wait: async (delay) => void delays.push(delay),
  });
  const complete = (overrides: Partial<CompletionRequest> = {}) => llm.complete({ ...request, ...overrides });
  // Bedrock nests the schema as a string.
  const readBody = (index: number) => JSON.stringify(server.requests[index]?.body).replaceAll('\\"', '"');
  return { ...server, complete, delays, secrets, readBody };
}

describe.each(['openai', 'anthropic', 'bedrock'] as const)('%s', (provider) => {
  test('sends the conversation and a schema that the provider accepts', async () => {
    const { complete, requests, readBody } = await setUp(provider, [answer]);
    expect(await complete()).toEqual(answered);
    expect(requests).toMatchObject([{ model: request.model, system: request.system, messages: request.messages }]);
    for (const part of ['"temperature":0.3', ':32000', '"maximum":{', '"anyOf"']) expect(readBody(0)).toContain(part);
    expect(readBody(0).match(/"additionalProperties":false/g)).toHaveLength(3);
    expect(readBody(0)).not.toMatch(/oneOf|pattern/);
    expect(readBody(0).includes('maxLength')).toBe(provider === 'openai');
  });

  test("describes a bound that a tool's schema cannot keep", async () => {
    const { complete, readBody } = await setUp(provider, [answer]);
    const schema = toJsonSchema(z.object({ minutes: z.int().max(10_080).describe('Default: 60') }));
    await complete({ schema: undefined, tools: [{ name: 'logs', description: 'Reads logs.', schema }] });
    expect(readBody(0)).toContain('"description":"Default: 60 (maximum: 10080)"');
  });

  test('is sent the IDs of an incident in a schema only if that needs no compilation', async () => {
    const { complete, readBody } = await setUp(provider, [answer]);
    await complete({
      schema: toJsonSchema(z.object({ source: buildIdSchema(['S7'], 'source'), is: z.enum(['fixed']) })),
    });
    expect([readBody(0).includes('S7'), readBody(0).includes('fixed')]).toEqual([provider === 'openai', true]);
  });

  test('reports truncation and missing usage', async () => {
    const { complete } = await setUp(provider, [{ text: '{"a', truncated: true, usage: null }]);
    expect(await complete()).toEqual({ ok: true, text: '{"a', truncated: true });
  });

  test('doubles the delay between retries, with 10% jitter and a maximum', async () => {
    const { complete, delays } = await setUp(provider, [{ status: 429 }, { status: 429 }, { status: 500 }, answer]);
    expect(await complete({ retry: { attempts: 4, initialDelaySeconds: 20 }, deadlineSeconds: 900 })).toEqual(answered);
    for (const [index, expected] of [20_000, 40_000, 60_000].entries())
      expect(Math.abs(Number(delays[index]) - expected)).toBeLessThanOrEqual(expected / 10);
  });

  test('waits for Retry-After unless it passes the deadline', async () => {
    const { complete, delays } = await setUp(
      provider,
      ['7', '3600'].map((seconds) => ({ status: 429, headers: { 'retry-after': seconds } })),
    );
    expect(await complete()).toMatchObject({
      failure: { reason: 'throttled', hint: expect.stringContaining('Wait and retry') },
    });
    expect(delays).toEqual([7000]);
  });

  test.each<[string, ScriptedReply, string, number, boolean]>([
    ['401', { status: 401 }, 'unauthorized', 1, false],
    ['404', { status: 404 }, 'rejected', 1, false],
    ['a redirect', { status: 307, headers: { location: '/elsewhere' } }, 'rejected', 1, false],
    ['503', { status: 503 }, 'unavailable', 3, false],
    ['504', { status: 504 }, 'unavailable', 3, true],
    ['a reset connection', { fault: 'reset' }, 'unavailable', 3, true],
    ['HTML', { raw: '<html>' }, 'rejected', 1, true],
    ['unrelated JSON', { raw: '{}' }, 'rejected', 1, true],
    ['an oversized response', { text: 'x'.repeat(3_000_000) }, 'rejected', 1, true],
  ])('classifies %s', async (_name, reply, reason, attempts, mayBeBilled) => {
    const { complete, requests } = await setUp(provider, [reply]);
    expect(await complete()).toMatchObject({ failure: { reason }, mayBeBilled });
    expect(requests).toHaveLength(attempts);
  });

  test.each(['hang', 'stall'] as const)('times out and retries after a %s', async (fault) => {
    const { complete, delays } = await setUp(provider, [{ fault }]);
    expect(await complete({ timeoutSeconds: 0.1 })).toMatchObject({
      failure: { reason: 'timeout' },
      mayBeBilled: true,
    });
    expect(delays).toHaveLength(2);
  });

  test('a refused connection is not billed', async () => {
    const { complete, close } = await setUp(provider, []);
    await close();
    expect(await complete()).toMatchObject({ failure: { reason: 'unavailable' }, mayBeBilled: false });
  });

  test('drops features that the model rejects', async () => {
    const rejections = ['`temperature` is deprecated for this model', 'Schema is too complex'];
    const { complete, readBody } = await setUp(provider, [
      ...rejections.map((message) => ({ status: 400, message })),
      answer,
    ]);
    expect(await complete()).toEqual(answered);
    expect(readBody(2)).not.toMatch(/temperature|json_schema/);
  });

  test('remembers a rejected feature for that model, but not the rejection of one schema', async () => {
    const rejections = ['`temperature` is deprecated for this model', 'Schema is too complex'];
    const { complete, readBody } = await setUp(provider, [
      ...rejections.map((message) => ({ status: 400, message })),
      answer,
    ]);
    await complete();
    await complete();
    await complete({ model: 'another' });
    expect(readBody(3)).not.toContain('temperature');
    expect(readBody(3)).toContain('json_schema');
    expect(readBody(4)).toContain('temperature');
  });

  test('remembers nothing from a call that fails', async () => {
    const rejection = { status: 400, message: 'The image of a temperature chart is too large' };
    const { complete, readBody } = await setUp(provider, [rejection, rejection, answer]);
    await complete();
    await complete();
    expect(readBody(2)).toContain('temperature');
  });
});

test.each(['openai', 'anthropic'] as const)(
  '%s uses only the current key and keeps it out of errors',
  async (provider) => {
    for (const name of ['OPENAI_API_KEY', 'ANTHROPIC_API_KEY', 'ANTHROPIC_AUTH_TOKEN']) vi.stubEnv(name, 'unrelated');
    const { complete, secrets, requests } = await setUp(provider, ({ headers }) => ({
      status: 401,
      message: JSON.stringify(headers),
    }));
    await complete();
    for (const key of ['first-value', 'second-value']) {
      await secrets.put('llm-api-key', `${key}\n`);
      expect(JSON.stringify(await complete())).not.toContain(key);
      expect(JSON.stringify(requests.at(-1)?.headers)).toContain(`${key}"`);
    }
    expect(JSON.stringify(requests)).not.toContain('unrelated');
  },
);

describe.each(['anthropic', 'bedrock'] as const)('Claude on %s', (provider) => {
  test.each([
    ['global.anthropic.claude-sonnet-5-5', 'effort'],
    ['claude-haiku-5-5', 'effort'],
    ['claude-opus-10', 'effort'],
    ['global.anthropic.claude-sonnet-4-6', 'effort thinking'],
    ['us.anthropic.claude-opus-4-6-v1', 'effort thinking'],
    ['eu.anthropic.claude-haiku-4-5-20251001-v1:0', 'temperature'],
    ['claude-sonnet-4-20250514', 'temperature'],
    ['claude-3-5-haiku-20241022', 'temperature'],
  ])('%s gets: %s', async (model, expected) => {
    const { complete, readBody } = await setUp(provider, [answer]);
    await complete({ model, effort: 'low' });
    const parts = { effort: '"effort":"low"', thinking: '"thinking":{"type":"adaptive"}', temperature: 'temperature' };
    const sent = Object.entries(parts).flatMap(([name, part]) => (readBody(0).includes(part) ? name : []));
    expect(sent.join(' ')).toBe(expected);
    expect(readBody(0)).toContain('json_schema');
  });

  test('keeps the schema if the effort is rejected', async () => {
    const message = 'output_config.effort: This model does not support the effort parameter.';
    const { complete, readBody } = await setUp(provider, [{ status: 400, message }, answer]);
    expect(await complete({ model: 'claude-haiku-6', effort: 'low' })).toEqual(answered);
    expect(readBody(1)).toBe(readBody(0).replace(/"effort":"low",|,"effort":"low"/, ''));
  });

  test('answers without thinking if that is rejected', async () => {
    const message = "thinking: Input tag 'adaptive' found using 'type' does not match any of the expected tags";
    const { complete, readBody } = await setUp(provider, [{ status: 400, message }, answer]);
    expect(await complete({ model: 'claude-haiku-4-6', effort: 'low' })).toEqual(answered);
    expect(readBody(1)).not.toContain('thinking');
  });

  test('Sonnet 5.5 answers after thinking, and its rules cost requests only once', async () => {
    const content = {
      anthropic: [
        { type: 'thinking', thinking: '{"a":2}', signature: 's' },
        { type: 'redacted_thinking', data: 'eA==' },
        { type: 'text', text: '{"a":1}' },
      ],
      bedrock: [
        { reasoningContent: { reasoningText: { text: '{"a":2}', signature: 's' } } },
        { reasoningContent: { redactedContent: 'eA==' } },
        { text: '{"a":1}' },
      ],
    }[provider];
    // The messages are those that users of the model have reported.
    const rules = [
      ['temperature', '`temperature` is deprecated for this model.'],
      ['textFormat', 'The model returned the following errors: output_config.format: Extra inputs are not permitted'],
      ['toolChoice', 'tool_choice: type "tool" and "any" are not supported for this model.'],
    ] as const;
    const { complete, requests, readBody } = await setUp(provider, ({ body }) => {
      const message = rules.find(([field]) => JSON.stringify(body).includes(field))?.[1];
      return message
        ? { status: 400, message }
        : { raw: JSON.stringify({ content, output: { message: { content } }, stopReason: 'end_turn' }) };
    });
    const ask = () => complete({ model: 'claude-sonnet-5-5', effort: 'medium' });
    expect(await ask()).toMatchObject({ ok: true, text: '{"a":1}' });
    const sent = requests.length;
    expect(await ask()).toMatchObject({ ok: true, text: '{"a":1}' });
    expect(requests).toHaveLength(sent + 1);
    expect(readBody(sent)).toContain('"effort":"medium"');
  });
});

test('Bedrock does not ask for thinking together with a forced tool call', async () => {
  const { complete, requests } = await setUp('bedrock', [{ status: 400, message: 'unknown outputConfig' }, answer]);
  expect(await complete({ model: 'global.anthropic.claude-sonnet-4-6', effort: 'low' })).toEqual(answered);
  expect(requests.map(({ body }) => [body.additionalModelRequestFields, 'toolConfig' in body])).toEqual([
    [{ thinking: { type: 'adaptive' } }, false],
    [undefined, true],
  ]);
});

// The messages are those that Bedrock users have reported.
test.each([
  [
    404,
    'Access denied. This Model is marked by provider as Legacy and you have not been actively using',
    /Active model/,
  ],
  [404, 'Model use case details have not been submitted for this account.', /use case form/],
  [403, 'anthropic.claude-sonnet-5-5 is not available for this account.', /not opened this model/],
  [429, 'Too many tokens per day, please wait before trying again.', /quota is used up or zero/],
  [403, 'The role is not authorized to perform the required AWS Marketplace actions', /must subscribe/],
  [429, 'Too many requests, please wait before trying again.', /Wait and retry/],
])("explains Bedrock's %i %s", async (status, message, hint) => {
  const { complete } = await setUp('bedrock', [{ status, message }]);
  expect(await complete()).toMatchObject({ failure: { hint: expect.stringMatching(hint) } });
});

test.each([
  ['openai', 'http://127.0.0.1:11434/v1', true],
  ['openai', 'http://[::1]:8080/v1', true],
  ['openai', 'http://10.1.2.3/v1', true],
  ['openai', 'http://ollama:11434/v1', true],
  ['openai', 'http://vllm.ai.svc.cluster.local/v1', true],
  ['openai', 'https://gateway.example.com/v1', false],
  ['openai', 'https://8.8.8.8/v1', false],
  ['openai', undefined, false],
  ['bedrock', 'http://127.0.0.1:4566', false],
])('%s at %s is self-hosted: %s', (LLM_PROVIDER, LLM_BASE_URL, expected) => {
  expect(createLlm(readLlmConfig({ LLM_PROVIDER, LLM_BASE_URL, LLM_MODEL: 'm' })).isSelfHosted).toBe(expected);
});

test('a server that rejects max_tokens receives max_completion_tokens', async () => {
  const message = "Unsupported parameter: 'max_tokens'. Use 'max_completion_tokens' instead.";
  const { complete, requests } = await setUp('openai', ({ body }) =>
    'max_tokens' in body ? { status: 400, message } : answer,
  );
  expect(await complete()).toEqual(answered);
  expect(requests[1]?.body.max_completion_tokens).toBe(request.maxTokens);
});

test('OpenAI gets a strict schema, and the same schema as a hint if it rejects that', async () => {
  const message = "Invalid schema for response_format 'reply': 'maxLength' is not permitted.";
  const { complete, readBody } = await setUp('openai', [{ status: 400, message }, answer]);
  expect(await complete()).toEqual(answered);
  expect(readBody(0)).toContain('"strict":true');
  expect(readBody(1)).toBe(readBody(0).replace('"strict":true,', ''));
});

test('a schema with an optional field is sent as a hint at once', async () => {
  const { complete, readBody, violations } = await setUp('openai', [answer]);
  const schema = toJsonSchema(z.object({ items: z.array(z.object({ a: z.int().optional() })) }));
  expect(await complete({ schema })).toEqual(answered);
  expect([violations, readBody(0).includes('json_schema')]).toEqual([[], true]);
});

const tools = [
  { name: 'logs', description: 'Reads logs.', schema: toJsonSchema(z.object({ of: z.int().optional() })) },
];
const withTools = { schema: undefined, tools, effort: 'low' } as const;
const call = { calls: [{ tool: 'logs' }] };

test.each([
  ['openai', 'gpt-6.2-sol', { reasoning: { effort: 'low' }, max_output_tokens: 5000 }],
  ['openai', 'o4-mini', { reasoning: { effort: 'low' }, max_output_tokens: 5000 }],
  ['openai', 'openai/gpt-5.5', { reasoning_effort: 'low', max_completion_tokens: 5000 }],
  ['openai', 'gpt-4.1', { temperature: 0.3, max_tokens: 1000 }],
  ['openai', 'gemini-3.5-flash', { reasoning_effort: 'low', temperature: 0.3, max_tokens: 5000 }],
  ['openai', 'mistral-medium-latest', { temperature: 0.3, max_tokens: 5000 }],
  ['anthropic', 'claude-opus-4-7', { output_config: { effort: 'low' }, max_tokens: 5000 }],
  ['bedrock', 'us.openai.gpt-5.6-sol', { additionalModelRequestFields: { reasoning: { effort: 'low' } } }],
  ['bedrock', 'openai.gpt-oss-120b-1:0', { additionalModelRequestFields: { reasoning_effort: 'low' } }],
  [
    'bedrock',
    'us.amazon.nova-2-lite-v1:0',
    { additionalModelRequestFields: { reasoningConfig: { maxReasoningEffort: 'low' } } },
  ],
  ['bedrock', 'us.amazon.nova-pro-v1:0', { inferenceConfig: { temperature: 0.3, maxTokens: 1000 } }],
] as const)('%s accepts the first request for %s, which has %j', async (provider, model, body) => {
  const { complete, requests, violations } = await setUp(provider, [call]);
  await complete({ ...withTools, model, maxTokens: 1000, reasoningTokens: 4000 });
  expect(violations).toEqual([]);
  expect(requests).toMatchObject([{ body }]);
});

test.each([
  ['"qwen3-coder" does not support thinking', 'reasoning_effort', false],
  ['Invalid max_tokens value, the valid range of max_tokens is [1, 8192]', ':9000', false],
  ["This model's maximum context length is 32768 tokens. However, you requested 33000 tokens", ':9000', true],
])('after "%s", a request lacks %s', async (message, part, isSentAgain) => {
  const { complete, readBody } = await setUp('openai', [{ status: 400, message }, call]);
  const ask = () => complete({ ...withTools, maxTokens: 1000, reasoningTokens: 8000 });
  expect([(await ask()).ok, (await ask()).ok]).toEqual([true, true]);
  expect([0, 1, 2].map((index) => readBody(index).includes(part))).toEqual([true, false, isSentAgain]);
});

describe("OpenAI's Responses API", () => {
  const model = 'gpt-5.6-sol';
  const listPaths = (requests: { path: string }[]) => requests.map(({ path }) => path.split('/').at(-1));

  test('gets the conversation, an image and a strict schema, and is told to store nothing', async () => {
    const { complete, requests, readBody } = await setUp('openai', [answer]);
    expect(await complete({ model, image: new Uint8Array([1]) })).toEqual(answered);
    const body = { store: false, text: { format: { type: 'json_schema', strict: true } } };
    expect(requests).toMatchObject([{ system: request.system, messages: request.messages, body }]);
    expect(readBody(0)).toContain('{"type":"input_image","image_url":"data:image/png;base64,AQ=="');
  });

  test('reports a reply that was cut off, and a response that has failed', async () => {
    const error = { code: 'server_error', message: 'The model failed.' };
    const failed = { raw: JSON.stringify({ status: 'failed', output: [], error }) };
    const { complete } = await setUp('openai', [{ text: '', truncated: true }, failed]);
    expect(await complete({ model })).toMatchObject({ ok: true, truncated: true });
    expect(await complete({ model })).toMatchObject({ failure: { reason: 'unavailable' } });
  });

  test('is used from the first request that asks for it, if the name of a deployment hides its model', async () => {
    const message = 'Function tools with reasoning_effort are not supported. Please use /v1/responses instead.';
    const { complete, requests } = await setUp('openai', [{ status: 400, message }, call]);
    for (const _ of [1, 2]) expect(await complete({ ...withTools, model: 'production' })).toMatchObject({ ok: true });
    expect(listPaths(requests)).toEqual(['completions', 'responses', 'responses']);
    expect(requests[1]?.body.reasoning).toEqual({ effort: 'low' });
  });

  test('is given up on a gateway that lacks it', async () => {
    const { complete, requests } = await setUp('openai', [{ status: 404, message: 'Not Found' }, call]);
    for (const _ of [1, 2]) expect(await complete({ ...withTools, model: 'gpt-5' })).toMatchObject({ ok: true });
    expect(listPaths(requests)).toEqual(['responses', 'completions', 'completions']);
  });
});

const chatReply = (message: object, finishReason = 'stop') => ({
  raw: JSON.stringify({ choices: [{ message, finish_reason: finishReason }] }),
});

test('content that is a list of parts is read without its thinking, which is sent back', async () => {
  const content = [
    { type: 'thinking', thinking: [{ type: 'text', text: 'The log may say why.' }] },
    { type: 'text', text: 'I will read ' },
    { type: 'text', text: 'the log.' },
  ];
  const toolCalls = [{ id: 'Ab3dE6gH9', index: 0, function: { name: 'logs', arguments: '{}' } }];
  const { complete, requests } = await setUp('openai', [chatReply({ content, tool_calls: toolCalls }, 'tool_calls')]);
  const model = 'mistral-medium-latest';
  const reply = await complete({ ...withTools, model });
  expect(reply).toMatchObject({ text: 'I will read the log.', calls: [{ id: 'Ab3dE6gH9', name: 'logs' }] });
  const results = [{ id: 'Ab3dE6gH9', text: 'No errors.' }];
  const messages = [
    ...request.messages,
    { role: 'assistant', text: '', ...reply },
    { role: 'user', text: '', results },
  ] as const;
  await complete({ ...withTools, model, messages });
  expect(requests[1]?.body.messages).toContainEqual(expect.objectContaining({ role: 'assistant', content }));
});

test('Mistral accepts the calls of another model, and a message that follows their results', async () => {
  const { complete, violations } = await setUp('openai', [call]);
  const calls = [{ id: 'toolu_01', name: 'logs', input: '{}' }];
  const messages: CompletionRequest['messages'] = [
    ...request.messages,
    { role: 'assistant', text: '', calls },
    { role: 'user', text: 'The fix was rejected.', results: [{ id: 'toolu_01', text: 'No errors.' }] },
  ];
  expect(await complete({ ...withTools, model: 'mistral-medium-latest', messages })).toMatchObject({ ok: true });
  expect(violations).toEqual([]);
});

test.each([
  ['openai', 'm', chatReply({ content: 7 }), 'choices.0.message.content'],
  [
    'openai',
    'gpt-6-sol',
    { raw: '{"object":"response","output":[{"type":"message","content":7}]}' },
    'output.0.content',
  ],
  ['anthropic', 'm', { raw: '{"content":[{"type":"text","text":7}]}' }, 'content.0.text'],
  ['bedrock', 'm', { raw: '{"output":{}}' }, 'stopReason'],
] as const)(
  'an error about the shape of a reply from %s (%s) names the field',
  async (provider, model, reply, field) => {
    const { complete } = await setUp(provider, [reply]);
    expect(await complete({ model })).toMatchObject({
      failure: { message: expect.stringContaining(`API: ${field}:`) },
    });
  },
);

const filtered = { status: 'incomplete', incomplete_details: { reason: 'content_filter' }, output: [] };
test.each<[LlmConfig['provider'], string, ScriptedReply, string, boolean]>([
  ['anthropic', 'm', { refused: true }, 'cyber', false],
  ['bedrock', 'm', { refused: true }, 'content_filtered', false],
  ['bedrock', 'm', { raw: '{"stopReason":"guardrail_intervened"}' }, 'guardrail_intervened', true],
  ['openai', 'm', { refused: true }, 'I cannot help', false],
  ['openai', 'm', chatReply({ content: '{"a":1}' }, 'content_filter'), 'content_filter', true],
  ['openai', 'm', { status: 400, code: 'content_filter', message: 'The prompt was filtered.' }, 'was filtered', false],
  ['openai', 'gpt-6-sol', { refused: true }, 'I cannot help', false],
  ['openai', 'gpt-6-sol', { raw: JSON.stringify(filtered) }, 'content_filter', true],
  [
    'openai',
    'gpt-6-sol',
    { status: 400, code: 'cyber_policy', message: 'This tool use was flagged.' },
    'flagged',
    false,
  ],
])('a refusal by %s (%s) is reported and not repeated: %j', async (provider, model, reply, reason, mayBeBilled) => {
  const { complete, requests } = await setUp(provider, [reply]);
  const failure = { reason: 'refused', message: expect.stringContaining(reason) };
  expect(await complete({ model })).toMatchObject({ failure, mayBeBilled });
  expect(requests).toHaveLength(1);
});

test('after a timeout, Bedrock gets a forced tool call instead of a schema to compile', async () => {
  const { complete, readBody } = await setUp('bedrock', [{ fault: 'hang' }, answer]);
  expect(await complete({ timeoutSeconds: 1 })).toMatchObject({ ok: true });
  expect([0, 1].map((index) => readBody(index).includes('toolChoice'))).toEqual([false, true]);
});

test.each([
  [{ status: 'ACTIVE' }, undefined],
  [
    { status: 'LEGACY', endOfLifeTime: '2027-08-17T00:00:00Z' },
    expect.stringMatching(/is Legacy.* ends on 2027-08-17/),
  ],
])('Bedrock reports the lifecycle %j of the model behind a profile', async (modelLifecycle, notice) => {
  await setUp('bedrock', []);
  const paths: unknown[] = [];
  const server = createServer(({ url }, response) => {
    paths.push(url);
    response.setHeader('content-type', 'application/json').end(JSON.stringify({ modelDetails: { modelLifecycle } }));
  }).listen(0, '127.0.0.1');
  onTestFinished(() => void server.close());
  await once(server, 'listening');
  vi.stubEnv('AWS_ENDPOINT_URL_BEDROCK', `http://127.0.0.1:${(server.address() as AddressInfo).port}`);
  const llm = createLlm(readLlmConfig({ LLM_PROVIDER: 'bedrock', LLM_MODEL: 'any' }));
  expect(await llm.readRetirement?.('eu.anthropic.claude-sonnet-4-6')).toEqual(notice);
  expect(paths).toEqual(['/foundation-models/anthropic.claude-sonnet-4-6']);
});

test('Amazon Nova answers through a forced tool call', async () => {
  const { complete, requests } = await setUp('bedrock', [answer]);
  expect(await complete({ model: 'us.amazon.nova-lite-v1:0' })).toEqual(answered);
  expect(requests).toMatchObject([{ body: { toolConfig: { toolChoice: { tool: { name: 'reply' } } } } }]);
  expect(requests[0]?.body).not.toHaveProperty('outputConfig');
});

test.each([
  [{ LLM_MODEL: 'm' }, /needs LLM_BASE_URL or LLM_PROVIDER/],
  [{ LLM_BASE_URL: 'http://llm/v1' }, /LLM_MODEL: is required/],
  [{ LLM_MODEL: 'm', LLM_BASE_URL: 'localhost:11434' }, /http or https URL/],
  [{ LLM_MODEL: 'm', LLM_BASE_URL: 'https://a:b@llm/v1' }, /must not contain credentials/],
  [{ LLM_MODEL: 'm', LLM_PROVIDER: 'claude' }, /LLM_PROVIDER.*anthropic/],
])('rejects the configuration %j', (env, message) => {
  expect(() => readLlmConfig(env)).toThrow(message);
});

describe('the documented forms of a Bedrock Converse reply', () => {
  const text = { text: '{"a":1}' };
  const toolUse = { toolUseId: 't1', name: 'reply' };
  const reasoning = { reasoningContent: { reasoningText: { text: 'Let me think.', signature: 'c2ln' } } };
  const reply = (content: object[], stopReason = 'end_turn') => ({
    output: { message: { role: 'assistant', content } },
    stopReason,
  });
  const cached = { inputTokens: 0, outputTokens: 20, cacheReadInputTokens: 90, cacheWriteInputTokens: 10 };
  test.each<[string, object, object]>([
    ['reasoning before the text', reply([reasoning, text]), {}],
    ['redacted reasoning', reply([{ reasoningContent: { redactedContent: 'c2ln' } }, text]), {}],
    ['several text blocks', reply([{ text: '{"a"' }, { text: ':1}' }]), {}],
    ['an unknown block and stop reason', reply([{ future: {} }, text], 'future'), {}],
    [
      'text before a tool call',
      reply([{ text: 'Here:' }, { toolUse: { ...toolUse, input: { a: 1 } } }], 'tool_use'),
      {},
    ],
    ['a tool call that was cut off', reply([{ toolUse }], 'max_tokens'), { text: '{}', truncated: true }],
    ['only reasoning', reply([reasoning], 'max_tokens'), { text: '', truncated: true }],
    ['a full context window', reply([text], 'model_context_window_exceeded'), { truncated: true }],
    ['no message', { output: {}, stopReason: 'malformed_model_output' }, { text: '' }],
    [
      'cached input',
      { ...reply([text]), usage: cached },
      { usage: { ...answered.usage, cacheReadTokens: 90, cacheWriteTokens: 10 } },
    ],
    ['no input count', { ...reply([text]), usage: { outputTokens: 20 } }, {}],
  ])('reads %s', async (_, body, expected) => {
    const { complete } = await setUp('bedrock', [{ raw: JSON.stringify(body) }]);
    expect(await complete()).toEqual({ ok: true, text: '{"a":1}', truncated: false, ...expected });
  });
});
