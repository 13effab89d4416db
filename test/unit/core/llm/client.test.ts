import { mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, onTestFinished, test } from 'vitest';
import { readDefaultConfig, readLayerConfig } from '../../../../src/adapters/filesystem/default-config.ts';
import { MendgateError } from '../../../../src/contracts/common/errors.ts';
import { readUsageReport } from '../../../../src/core/llm/usage.ts';
import { llmPartition } from '../../../../src/core/platform/store/keys.ts';
import { bundledConfigDir, openClient } from '../../../support/llm/client-fixture.ts';
import { type Script, type ScriptedReply, startScriptedServer } from '../../../support/llm/scripted-server.ts';
import { createTempDir } from '../../../support/process/run-cli.ts';

const valid = { json: { action: 'wait' } };
const failedWith = (reason: string) => ({ ok: false, failure: { reason } });

async function setUp(script: Script, model = 'claude-sonnet-4-6') {
  const server = await startScriptedServer(script);
  onTestFinished(server.close);
  return { ...openClient({ ...server.env, LLM_MODEL: model }), requests: server.requests };
}

describe('replies', () => {
  test.each<[string, ScriptedReply]>([
    ['prose', { text: 'Restart it.' }],
    ['JSON quoted in prose', { text: 'The log says {"action":"restart"}' }],
    ['an empty reply', { text: '' }],
    ['a truncated reply', { ...valid, truncated: true }],
    ['a wrong type', { json: { action: 1 } }],
    ['an unknown action', { json: { action: 'delete-namespace' } }],
    ['an extra field', { json: { action: 'wait', approved: true } }],
    ['deep nesting', { text: `${'['.repeat(20_000)}${']'.repeat(20_000)}` }],
    ['a huge reply', { text: '\u0001'.repeat(300_000) }],
  ])('rejects %s after one repair attempt and charges for both calls', async (_name, reply) => {
    const { ask, readTotal } = await setUp([reply]);
    expect(await ask()).toMatchObject(failedWith('invalid_reply'));
    expect(await readTotal()).toMatchObject({ calls: 2, inputTokens: 200, outputTokens: 40, costUsd: 0.0012 });
  });

  test('a repair attempt keeps the evidence and names the problem', async () => {
    const { ask, requests } = await setUp([{ json: { action: 'restart' } }, valid]);
    const check = (value: unknown) => (JSON.stringify(value).includes('restart') ? 'already tried' : undefined);
    expect(await ask({ check })).toMatchObject({
      value: valid.json,
      calls: [{ status: 'failed' }, { status: 'succeeded' }],
    });
    expect(requests[1]?.messages.map(({ text }) => text)).toEqual([
      'The pod crashed.',
      '{"action":"restart"}',
      expect.stringContaining('already tried'),
    ]);
  });

  test('accepts JSON in a code fence after a reasoning block', async () => {
    const { ask } = await setUp([{ text: '<think>{"action":"restart"}?</think>\n```json\n{"action":"wait"}\n```' }]);
    expect(await ask()).toMatchObject({ value: valid.json });
  });
});

describe('prompts', () => {
  test('no secret reaches the provider or the store', async () => {
    const secret = 'Zq8vLm2PxR7t';
    const { ask, requests, ports } = await setUp([
      { text: `password=${secret}` },
      { status: 400, message: `token=${secret}` },
    ]);
    await ask({ input: { env: [{ name: 'DB_PASSWORD', value: secret }], log: `{"password": "${secret}"}` } });
    const stored = await ports.store.query({ pk: llmPartition('acme', 'A') });
    for (const text of [JSON.stringify(requests), JSON.stringify(stored)]) {
      expect(text).toContain('DB_PASSWORD');
      expect(text).not.toContain(secret);
    }
  });

  test('the next call uses changed task settings and guardrails', async () => {
    const { ask, config, requests } = await setUp([valid]);
    config.prompts.drafting = 'Stay below {{guardrails.maxMemoryLimit}}.';
    await ask();
    config.guardrails.maxMemoryLimit = '37Gi';
    const changed = { model: 'other', temperature: 0.7, maxTokens: 55 };
    Object.assign(config.llm.tasks.drafting, changed);
    expect((await ask()).calls).toMatchObject([changed]);
    expect(requests.map(({ system }) => system.includes('37Gi'))).toEqual([false, true]);
    expect(requests[1]?.body).toMatchObject({ model: 'other', temperature: 0.7, max_tokens: 55 });
  });

  test('one prompt file can be overridden, and a broken one is reported by name', () => {
    const folder = createTempDir();
    mkdirSync(join(folder, 'prompts'));
    const load = (text: string) => {
      writeFileSync(join(folder, 'prompts', 'triage.md'), text);
      return readDefaultConfig(folder, bundledConfigDir).config.prompts;
    };
    expect(load('Be brief.')).toEqual({ ...readLayerConfig(bundledConfigDir).prompts, triage: 'Be brief.' });
    expect(() => load('{{#open}}')).toThrow(/triage\.md: invalid Mustache template/);
  });

  test('sends nothing for an oversized prompt, a passed deadline or a disabled task', async () => {
    const { ask, config, requests, ports } = await setUp([valid]);
    expect(await ask({ input: 'word '.repeat(40_000) })).toMatchObject(failedWith('too_large'));
    expect(await ask({ deadline: ports.clock.now() })).toMatchObject(failedWith('timeout'));
    config.llm.tasks.drafting.enabled = false;
    expect(await ask()).toMatchObject(failedWith('disabled'));
    expect(requests).toEqual([]);
  });
});

// The sample request reserves about 3,600 tokens, or $0.035.
describe('budget', () => {
  test.each([
    ['perDay', 'usd', 0.11, 'claude-sonnet-4-6'],
    ['perDay', 'tokens', 12_000, 'unpriced'],
    ['perIncident', 'usd', 0.11, 'claude-sonnet-4-6'],
    ['perIncident', 'tokens', 12_000, 'unpriced'],
  ] as const)('40 concurrent calls cannot exceed %s.%s', async (period, unit, limit, model) => {
    const { ask, config, requests } = await setUp([{ ...valid, usage: { input: 1400, output: 2000 } }], model);
    config.llm.budget[period][unit] = limit;
    const results = await Promise.all(
      Array.from({ length: 40 }, (_, index) => ask({ incident: period === 'perDay' ? `I${index}` : 'A' })),
    );
    expect(requests).toHaveLength(3);
    expect(
      results.filter((result) => !result.ok && result.failure.hint.includes(`budget.${period}.${unit}`)),
    ).toHaveLength(37);
  });

  test('a hosted model without a price is limited by tokens, and is not taken for a free one', async () => {
    const server = await startScriptedServer([{ ...valid, usage: { input: 1000, output: 2000 } }]);
    onTestFinished(server.close);
    const { ask, config } = openClient({ ...server.env, LLM_PROVIDER: 'anthropic', LLM_MODEL: 'claude-fable-9' });
    config.llm.budget.perIncident.usd = 0;
    expect(await ask()).toMatchObject({ failure: { message: expect.stringContaining('claude-fable-9 has no price') } });
    config.llm.budget.perIncident.usd = 0.05;
    expect(await ask()).toMatchObject({ ok: true, calls: [{ costUsd: 0, unpricedTokens: 3000 }] });
    config.llm.prices['claude-fable-9'] = { input: 1, output: 1 };
    expect(await ask()).toMatchObject({ ok: true, calls: [{ costUsd: 0.003, unpricedTokens: 0 }] });
  });

  test.each([
    ['claude-sonnet-5-5', 1, 10_000],
    ['claude-sonnet-5-5', 0.1, 6000],
    ['claude-sonnet-5-5', 0.05, 2000],
    ['claude-haiku-4-5', 1, 2000],
    ['local', 1, 2000],
  ])('%s with a budget of %s dollars may write %i tokens, including its thinking', async (model, usd, limit) => {
    const { ask, config, requests } = await setUp([valid], model);
    config.llm.tasks.drafting.effort = 'medium';
    config.llm.budget.perIncident.usd = usd;
    await ask();
    expect(requests).toMatchObject([{ body: { max_tokens: limit } }]);
  });

  test('the room for thinking is reserved', async () => {
    const { ask, config } = await setUp([{ ...valid, usage: null }]);
    config.llm.tasks.drafting.effort = 'low';
    expect((await ask()).calls).toMatchObject([{ estimated: true, outputTokens: 6000 }]);
  });

  test('counts every concurrent call exactly once', async () => {
    const { ask, readTotal } = await setUp([valid]);
    const results = await Promise.all(Array.from({ length: 25 }, () => ask()));
    expect(new Set(results.map(({ calls }) => calls[0]?.seq)).size).toBe(25);
    expect(await readTotal()).toMatchObject({ calls: 25, inputTokens: 2500, costUsd: 0.015 });
  });

  test('backs off before it repeats a conflicting write', async () => {
    const { ask, ports } = await setUp([valid]);
    const { store } = ports;
    const pauses: number[] = [];
    let conflicts = 3;
    ports.store = {
      ...store,
      write: async (writes) => (conflicts-- > 0 ? { ok: false, conflicts: [] } : store.write(writes)),
      backOff: async (count) => void pauses.push(count),
    };
    expect(await ask()).toMatchObject({ ok: true });
    expect(pauses).toEqual([1, 2, 3]);
  });

  test('a call that is never settled keeps its reservation', async () => {
    const { ask, config, ports, requests } = await setUp([valid]);
    config.llm.budget.perIncident.tokens = 5000;
    const { store } = ports;
    const outage = new MendgateError('Unavailable', 'the disk is full', 'Free some space.');
    ports.store = { ...store, write: (writes) => (requests.length > 0 ? Promise.reject(outage) : store.write(writes)) };
    expect(await ask()).toMatchObject({ ok: true });
    await expect(ask({ incident: 'B' })).rejects.toBe(outage);
    ports.store = store;
    expect(await ask()).toMatchObject(failedWith('budget_exceeded'));
    expect(requests).toHaveLength(1);
  });

  test('a retry of a request that may have been billed needs its own reservation', async () => {
    const { ask, config, requests, readTotal } = await setUp([{ fault: 'reset' }]);
    config.llm.budget.perIncident.tokens = 8000;
    expect(await ask()).toMatchObject({ ...failedWith('unavailable'), calls: [{ retries: 1, estimated: true }] });
    expect(requests).toHaveLength(2);
    expect(await readTotal()).toMatchObject({ outputTokens: 4000 });
  });

  test('refused requests are free', async () => {
    const { ask, readTotal } = await setUp([{ status: 429 }, { status: 429 }, valid, { status: 401 }]);
    expect((await ask()).calls).toMatchObject([{ retries: 2, estimated: false }]);
    await ask();
    expect(await readTotal()).toMatchObject({ calls: 2, inputTokens: 100, costUsd: 0.0006 });
  });

  test.each([null, { input: 0, output: 0 }, { input: 5, output: -9000 }])(
    'charges the worst case for usage %j',
    async (usage) => {
      const { ask } = await setUp([{ ...valid, usage }]);
      expect((await ask()).calls).toMatchObject([{ estimated: true, outputTokens: 2000 }]);
    },
  );

  test('each tenant and UTC day has its own budget', async () => {
    const { ask, config, ports } = await setUp([{ ...valid, usage: { input: 1000, output: 2000 } }]);
    config.llm.budget.perDay.tokens = 5000;
    expect([(await ask()).ok, (await ask()).ok, (await ask({ tenant: 'other' })).ok]).toEqual([true, false, true]);
    ports.clock = { now: () => '2026-03-02T00:00:00.000Z' };
    await ask();
    const { days, incidents } = await readUsageReport(ports.store, 'acme', ports.clock.now(), 3);
    expect(days.map(({ usage }) => usage.total.calls)).toEqual([1, 1, 0]);
    expect(incidents).toMatchObject([{ incident: 'A', usage: { total: { calls: 2 } } }]);
  });
});
