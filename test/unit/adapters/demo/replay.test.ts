import { expect, test } from 'vitest';
import { toRecording } from '../../../../src/adapters/demo/model/recording.ts';
import { selectReply } from '../../../../src/adapters/demo/model/replay.ts';
import { createLlm } from '../../../../src/adapters/llm/llm.ts';
import type { ChatMessage } from '../../../../src/core/platform/ports/llm.ts';
import { formatForModel } from '../../../../src/shared/llm/lines.ts';
import { isRecordingOf } from '../../../../src/shared/llm/recording.ts';

const call = (name: string, input: object): ChatMessage => ({
  role: 'assistant',
  text: '',
  calls: [{ id: '1', name, input: JSON.stringify(input) }],
});
const buildConversation = (pod: string, id: string, log: string, followUp = ''): ChatMessage[] => [
  { role: 'user', text: formatForModel({ id: 'o1', type: 'cluster', from: 'pods', text: pod }) },
  call('logs', { name: pod }),
  {
    role: 'user',
    text: followUp,
    results: [{ id: '1', text: formatForModel({ id, type: 'cluster', from: pod, text: log }) }],
  },
];
const quote = '2026-01-01T10:00:00.000Z FATAL bad table  [x3 since 09:58:00]';
const answer = {
  statements: [{ line: 'B1', text: 'It has crashed since 13:54.' }],
  object: 'Deployment/shop/cart',
  title: 'The table is bad',
  ruledOut: ['The release of 24 October, on 10.0.0.1:8080'],
};
const recording = toRecording('model', [
  ...buildConversation('cart-4444444444-bbbbb', 'o2', quote),
  call('answer', answer),
]);
const replay = (messages: ChatMessage[]) => JSON.parse(selectReply(recording, messages).calls[0]?.input ?? '');
const pod = 'cart-5555555555-ccccc';

test('a replay fits a run with other pod names, times and line IDs', () => {
  const messages = buildConversation(pod, 'o7', 'started\n2027-02-02T11:11:11.111Z FATAL bad table');
  expect(replay(messages.slice(0, 1))).toEqual({ name: pod });
  expect(replay(messages)).toMatchObject({
    title: '[Recording] The table is bad',
    statements: [{ line: 'G2' }],
  });
});

test('a replay fits a line of the collected evidence with another count and start', () => {
  const observe = (note: string) => buildConversation(pod, 'o2', `FATAL bad table (before a crash, logged ${note})`);
  const recorded = toRecording('model', [...observe('2 times since 13:59 UTC'), call('answer', answer)]);
  expect(selectReply(recorded, observe('once at 08:00 UTC')).calls[0]?.input).toContain('The table is bad');
});

test('a replay moves the times in its prose to the run', () => {
  const scope = {
    id: 'o0',
    type: 'notice',
    from: 'scope',
    text: 'The evidence was collected at 2027-01-05T00:02:20.000Z.',
  } as const;
  const opening: ChatMessage = { role: 'user', text: formatForModel(scope) };
  expect(replay([opening, ...buildConversation(pod, 'o2', quote).slice(1)])).toMatchObject({
    statements: [{ text: 'It has crashed since 23:56.' }],
    ruledOut: ['The release of 27 December, on 10.0.0.1:8080'],
  });
});

test('a replay starts again when the conversation gets new evidence', () => {
  const earlier = [...buildConversation('cart-6666666666-ddddd', 'o2', quote), call('answer', {})];
  expect(replay([...earlier, ...buildConversation(pod, 'o4', quote).slice(0, 1)])).toEqual({ name: pod });
});

test.each([
  ['a tool returns other evidence', buildConversation(pod, 'o2', 'FATAL no memory')],
  ['the model is told something new', buildConversation(pod, 'o2', quote, 'Your plan was refused.')],
  ['the recording has ended', [...buildConversation(pod, 'o2', quote), call('answer', {})]],
])('a replay has no finding if %s', (_, messages) => {
  expect(replay(messages)).toEqual({ statements: [], summary: expect.stringContaining('No reply was recorded') });
});

test('a recording that is configured as a model counts as none, and never applies to a real cluster', () => {
  const llm = createLlm({ provider: 'bedrock', models: { cheap: ['recording.shop'], strong: ['recording.shop'] } });
  expect(llm.models).toBeUndefined();
  const applies = (cluster: string) => isRecordingOf(llm.recording, { cluster, namespace: 'shop' });
  expect(['demo', 'prod'].map(applies)).toEqual([true, false]);
});
