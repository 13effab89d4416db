// Writes one reply in the form of each vendor's API.
import { type Api, sign } from './vendor-rules.ts';

/** `input` includes the cached tokens. */
export type Usage = { input: number; output: number; cacheRead?: number; cacheWrite?: number };

/** What a model replies, in no vendor's form. */
export interface Reply {
  text: string;
  calls: { name: string; input: unknown }[];
  thinking: string | undefined;
  stop: 'end' | 'truncated' | 'refused';
  usage: Usage | null;
  /** The number of earlier messages, which makes the IDs of calls unique. */
  position: number;
}

const countUncached = ({ input, cacheRead = 0, cacheWrite = 0 }: Usage) => input - cacheRead - cacheWrite;
const withIds = ({ calls, position }: Reply) => calls.map((call, n) => ({ id: `call_${position}_${n}`, ...call }));
const refusalText = 'I cannot help with that.';

function anthropic(reply: Reply): object {
  const { text, calls, thinking, stop, usage } = reply;
  const content = [
    ...(thinking ? [{ type: 'thinking', thinking, signature: sign(thinking) }] : []),
    { type: 'text', text },
    ...withIds(reply).map((call) => ({ type: 'tool_use', ...call })),
  ];
  return {
    content: stop === 'refused' ? [] : content,
    stop_reason: { end: calls.length > 0 ? 'tool_use' : 'end_turn', truncated: 'max_tokens', refused: 'refusal' }[stop],
    stop_details: stop === 'refused' ? { type: 'refusal', category: 'cyber', explanation: null } : null,
    usage: usage && {
      input_tokens: countUncached(usage),
      output_tokens: usage.output,
      cache_read_input_tokens: usage.cacheRead,
      cache_creation_input_tokens: usage.cacheWrite,
    },
  };
}

function bedrock(reply: Reply): object {
  const { text, calls, thinking, stop, usage } = reply;
  const content = [
    ...(thinking ? [{ reasoningContent: { reasoningText: { text: thinking, signature: sign(thinking) } } }] : []),
    { text },
    ...withIds(reply).map(({ id, ...call }) => ({ toolUse: { toolUseId: id, ...call } })),
  ];
  const end = calls.length > 0 ? 'tool_use' : 'end_turn';
  return {
    output: { message: { role: 'assistant', content: stop === 'refused' ? [] : content } },
    stopReason: { end, truncated: 'max_tokens', refused: 'content_filtered' }[stop],
    usage: usage && {
      inputTokens: countUncached(usage),
      outputTokens: usage.output,
      cacheReadInputTokens: usage.cacheRead,
      cacheWriteInputTokens: usage.cacheWrite,
    },
  };
}

function toChatCompletion(reply: Reply, message: object, toId = (id: string) => id): object {
  const { calls, stop, usage } = reply;
  const toolCalls = withIds(reply).map(({ id, name, input }) => ({
    id: toId(id),
    type: 'function',
    function: { name, arguments: JSON.stringify(input) },
  }));
  return {
    choices: [
      {
        message: { role: 'assistant', ...message, ...(calls.length > 0 && { tool_calls: toolCalls }) },
        finish_reason: stop === 'truncated' ? 'length' : calls.length > 0 ? 'tool_calls' : 'stop',
      },
    ],
    usage: usage && {
      prompt_tokens: usage.input,
      completion_tokens: usage.output,
      prompt_tokens_details: { cached_tokens: usage.cacheRead, cache_write_tokens: usage.cacheWrite },
    },
  };
}

const chat = (reply: Reply): object =>
  toChatCompletion(
    reply,
    reply.stop === 'refused'
      ? { content: null, refusal: refusalText }
      : { content: reply.text, reasoning_content: reply.thinking },
  );

function mistral(reply: Reply): object {
  const { text, thinking } = reply;
  const parts = [
    { type: 'thinking', thinking: [{ type: 'text', text: thinking }] },
    { type: 'text', text },
  ];
  const toId = (id: string) => id.slice('call_'.length).replace('_', 'x').padStart(9, 'A');
  return toChatCompletion(reply, { content: thinking ? parts : text }, toId);
}

function responses(reply: Reply): object {
  const { text, stop, usage, position } = reply;
  const id = `rs_${position}`;
  const part = stop === 'refused' ? { type: 'refusal', refusal: refusalText } : { type: 'output_text', text };
  return {
    object: 'response',
    status: stop === 'truncated' ? 'incomplete' : 'completed',
    incomplete_details: stop === 'truncated' ? { reason: 'max_output_tokens' } : null,
    error: null,
    output: [
      { type: 'reasoning', id, summary: [], encrypted_content: sign(id) },
      { type: 'message', id: `msg_${position}`, role: 'assistant', status: 'completed', content: [part] },
      ...withIds(reply).map(({ id: callId, name, input }, n) => ({
        type: 'function_call',
        id: `fc_${id}_${n}`,
        call_id: callId,
        name,
        arguments: JSON.stringify(input),
      })),
    ],
    usage: usage && {
      input_tokens: usage.input,
      output_tokens: usage.output,
      input_tokens_details: { cached_tokens: usage.cacheRead, cache_write_tokens: usage.cacheWrite },
    },
  };
}

/** Returns the body of a successful response. */
export const formatReply = (api: Api, reply: Reply): object =>
  ({ anthropic, bedrock, chat, responses, mistral })[api](reply);
