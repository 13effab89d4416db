// @module-tag slow
// The stand-ins reject what their vendors do, so these tests check the real instructions, tools and conversation.
import { expect, onTestFinished, test, vi } from 'vitest';
import { scenarios } from '../../../../src/adapters/demo/scenarios.ts';
import { setMemory, startWithModel } from '../../../support/llm/model-server.ts';

const claudeMark = '"cache_control":{"type":"ephemeral"}';
const bedrockMark = '"cachePoint":{"type":"default"}';

test.each([
  ['anthropic', 'claude-sonnet-5-5', '/v1/messages', claudeMark],
  ['bedrock', 'global.anthropic.claude-sonnet-5-5', '/converse', bedrockMark],
  ['openai', 'gpt-6.2-sol', '/v1/responses', '"prompt_cache_breakpoint"'],
  ['openai', 'gpt-4.1', '/v1/chat/completions', '"prompt_cache_key"'],
  ['openai', 'mistral-medium-latest', '/v1/chat/completions', undefined],
])('on %s, %s reads, answers again after a rejection, and fixes the incident', async (provider, name, path, mark) => {
  for (const variable of ['AWS_ACCESS_KEY_ID', 'AWS_SECRET_ACCESS_KEY']) vi.stubEnv(variable, 'test');
  onTestFinished(() => void vi.unstubAllEnvs());
  const server = await startWithModel({
    env: { LLM_PROVIDER: provider, LLM_MODEL: name, AWS_REGION: 'us-east-1' },
    slowReads: 1,
    answers: [setMemory('128Mi'), setMemory('160Mi')],
  });
  await server.decideNext('rejected', 'That is too little.');
  await server.decideNext('approved');
  expect(await server.finish()).toMatchObject({ status: 'recovered' });

  const { requests, violations } = server.model;
  expect(violations).toEqual([]);
  expect(requests.map((request) => request.path.slice(-path.length))).toEqual([path, path, path]);
  // A provider reads a request from its cache only as far as it repeats an earlier one.
  for (const [index, { system, messages, body }] of requests.entries()) {
    const previous = requests[Math.max(0, index - 1)];
    expect(messages.slice(0, previous?.messages.length)).toEqual(previous?.messages);
    expect([system, body.tools, body.toolConfig, body.prompt_cache_key]).toEqual([
      previous?.system,
      previous?.body.tools,
      previous?.body.toolConfig,
      previous?.body.prompt_cache_key,
    ]);
    if (mark !== undefined) expect(JSON.stringify(body)).toContain(mark);
  }
  if (name.startsWith('gpt-6')) expect(JSON.stringify(requests.at(-1)?.body.input)).toContain('"type":"reasoning"');
});

test('incidents about different faults share their instructions, tools and cache key', async () => {
  const prefixes = [];
  for (const scenario of [scenarios['demo-memory'], scenarios['demo-variable']]) {
    const server = await startWithModel({ env: { LLM_MODEL: 'gpt-6.2-sol' }, scenario, answers: [{ plan: [] }] });
    const { system, body } = await server.until('a request', async () => server.model.requests[0]);
    prefixes.push({ system, tools: body.tools, key: body.prompt_cache_key });
  }
  expect(prefixes[1]).toEqual({ ...prefixes[0], key: expect.stringMatching(/^\w{64}$/) });
});
