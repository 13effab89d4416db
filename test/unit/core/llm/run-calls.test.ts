import { expect, test } from 'vitest';
import * as z from 'zod';
import type { EntryOf } from '../../../../src/core/llm/investigation/conversation.ts';
import { logPattern, withOptions } from '../../../../src/core/llm/investigation/reads/inputs.ts';
import { runCalls, type Toolbox } from '../../../../src/core/llm/investigation/run-calls.ts';

/** Returns the input that a log tool receives when a model calls it, and what is recorded of the call. */
async function call(input: object) {
  const received: unknown[] = [];
  async function run(options: Record<string, unknown>) {
    received.push(options);
    return { type: 'cluster', from: withOptions('logs', options), text: 'No lines.' };
  }
  const tool = { name: 'logs', description: '', input: z.object({ ...logPattern, query: z.string().optional() }), run };
  const toolbox = { tools: [tool], checks: {} } as unknown as Toolbox<unknown>;
  const reply = { text: '', calls: [{ id: '1', name: 'logs', input: JSON.stringify(input) }] } as EntryOf<'reply'>;
  return { results: await runCalls(toolbox, [], reply, false), received };
}

test('a log filter is not taken for a password', async () => {
  const pattern = { filter: 'password a|b', exclude: 'password mismatch' };
  expect((await call(pattern)).received).toEqual([pattern]);
});

test('a secret in a filter is not recorded, and one in another field does not reach the tool', async () => {
  const { results, received } = await call({ filter: 'password=Zq81xT4mWv', query: 'password=Kd93pL7nRs' });
  expect(JSON.stringify(results)).not.toMatch(/Zq81|Kd93/);
  expect(JSON.stringify(received)).not.toContain('Kd93');
});
