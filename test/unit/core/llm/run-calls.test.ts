import { expect, test } from 'vitest';
import * as z from 'zod';
import type { EntryOf } from '../../../../src/core/llm/investigation/conversation.ts';
import { logPattern } from '../../../../src/core/llm/investigation/reads/inputs.ts';
import { runCalls, type Toolbox } from '../../../../src/core/llm/investigation/run-calls.ts';

/** Returns the input that a log tool receives when a model calls it. */
async function receive(input: object) {
  const received: unknown[] = [];
  const run = async (pattern: unknown) => ({ type: 'cluster', from: 'logs', text: `${received.push(pattern)}` });
  const toolbox = { tools: [{ name: 'logs', description: '', input: z.object(logPattern), run }], checks: {} };
  const reply = { text: '', calls: [{ id: '1', name: 'logs', input: JSON.stringify(input) }] };
  await runCalls(toolbox as unknown as Toolbox<unknown>, [], reply as EntryOf<'reply'>, false);
  return received[0];
}

test('the alternatives of a log filter are not taken for a password', async () => {
  const pattern = { filter: 'password authentication|timed out', exclude: 'password a|b' };
  expect(await receive(pattern)).toEqual(pattern);
});

test('a secret in one alternative is redacted, and the others are kept', async () => {
  expect(await receive({ filter: 'password=Zq81xT4mWv|refused' })).toEqual({
    filter: expect.stringMatching(/^password=(?!Zq81).*\|refused$/),
  });
});
