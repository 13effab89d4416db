import { expect, test } from 'vitest';
import { toRecording } from '../../../../src/adapters/demo/model/recording.ts';
import { selectReply } from '../../../../src/adapters/demo/model/replay.ts';
import { createLlm } from '../../../../src/adapters/llm/llm.ts';
import { isRecordingOf } from '../../../../src/contracts/llm/recording.ts';
import type { ChatMessage } from '../../../../src/core/platform/ports/llm.ts';

const call = (name: string, input: object): ChatMessage => ({
  role: 'assistant',
  text: '',
  calls: [{ id: '1', name, input: JSON.stringify(input) }],
});
const buildConversation = (pod: string, id: string, log: string, followUp = ''): ChatMessage[] => [
  { role: 'user', text: JSON.stringify({ observations: [{ id: 'o1', type: 'cluster', from: 'pods', text: pod }] }) },
  call('logs', { name: pod }),
  {
    role: 'user',
    text: followUp,
    results: [{ id: '1', text: JSON.stringify({ id, type: 'cluster', from: pod, text: log }) }],
  },
];
const quote = '2026-01-01T10:00:00.000Z FATAL bad table';
const finding = {
  statements: [{ observation: 'o2', quote, text: 'It has crashed since 13:54.' }],
  object: { kind: 'Deployment', namespace: 'shop', name: 'cart' },
  title: 'The table is bad',
  confidence: 0.7,
  ruledOut: ['The release of 24 October, on 10.0.0.1:8080'],
  plan: [],
  objections: [],
  advice: 'Correct it.',
};
const recording = toRecording('model', [
  ...buildConversation('cart-4444444444-bbbbb', 'o2', quote),
  call('answer', { reason: '', finding }),
]);
const replay = (messages: ChatMessage[]) => JSON.parse(selectReply(recording, messages).calls[0]?.input ?? '');
const pod = 'cart-5555555555-ccccc';

test('a replay fits a run with other pod names, times and observation IDs', () => {
  const messages = buildConversation(pod, 'o7', '2027-02-02T11:11:11.111Z FATAL bad table');
  expect(replay(messages.slice(0, 1))).toEqual({ name: pod });
  expect(replay(messages).finding).toMatchObject({
    title: '[Recording] The table is bad',
    statements: [{ observation: 'o7', quote: 'FATAL bad table' }],
  });
});

test('a replay moves the times in its prose to the run', () => {
  const scope = {
    id: 'o0',
    type: 'notice',
    from: 'scope',
    text: 'The evidence was collected at 2027-01-05T00:02:20.000Z.',
  };
  const opening: ChatMessage = { role: 'user', text: JSON.stringify({ observations: [scope] }) };
  expect(replay([opening, ...buildConversation(pod, 'o2', quote).slice(1)]).finding).toMatchObject({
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
  expect(replay(messages).finding).toBeNull();
});

test('a recording that is configured as a model counts as none, and never applies to a real cluster', () => {
  const llm = createLlm({ provider: 'bedrock', models: { cheap: ['recording.shop'], strong: ['recording.shop'] } });
  expect(llm.models).toBeUndefined();
  const applies = (cluster: string) => isRecordingOf(llm.recording, { cluster, namespace: 'shop' });
  expect(['demo', 'prod'].map(applies)).toEqual([true, false]);
});
