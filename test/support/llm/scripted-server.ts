// An HTTP server that speaks the OpenAI, Anthropic and Bedrock Converse protocols and answers from a script.
import { once } from 'node:events';
import { createServer, type IncomingHttpHeaders, type ServerResponse } from 'node:http';
import type { AddressInfo } from 'node:net';
import { json } from 'node:stream/consumers';

/** `input` includes the cached tokens. */
type Usage = { input: number; output: number; cacheRead?: number; cacheWrite?: number };
/** The name of a tool, and its input. */
export type ScriptedCall = { tool: string; [field: string]: unknown };
/** `calls` are native if the request has tools, and JSON otherwise. `reasoning` is sent as a signed block. */
type Calls = { calls: readonly ScriptedCall[]; reason?: string; reasoning?: string };
type Answer = ({ json: unknown } | { text: string } | Calls) & { truncated?: boolean; usage?: Usage | null };

/** An answer (100 input and 20 output tokens by default), an HTTP error, an arbitrary body or a network fault. */
export type ScriptedReply =
  | Answer
  | { status: number; message?: string; headers?: Record<string, string> }
  | { raw: string }
  | { fault: 'hang' | 'stall' | 'reset' };

/** A received request. */
export interface ScriptedRequest {
  path: string;
  headers: IncomingHttpHeaders;
  body: Record<string, unknown>;
  model: string;
  system: string;
  /** Each tool result is a line of `text`. */
  messages: { role: string; text: string }[];
  /** The names of the native tools. */
  tools: string[];
}

/** Replies in order, of which the last one repeats, or a function that computes them. */
export type Script =
  readonly ScriptedReply[] | ((request: ScriptedRequest, index: number) => ScriptedReply | Promise<ScriptedReply>);

type Content = string | { text?: string; content?: Content; toolResult?: { content: Content } }[] | null | undefined;
type Tool = { name?: string; function?: { name: string }; toolSpec?: { name: string } };
type Body = {
  model?: string;
  system?: Content;
  messages?: { role: string; content: Content }[];
  tools?: Tool[];
  toolConfig?: { tools: Tool[]; toolChoice?: object };
};
const toText = (content: Content): string =>
  typeof content === 'string'
    ? content
    : (content ?? [])
        .map((block) => block.text ?? toText(block.content ?? block.toolResult?.content))
        .filter(Boolean)
        .join('\n');
const listTools = ({ tools, toolConfig }: Body) =>
  (tools ?? (toolConfig?.toolChoice ? [] : toolConfig?.tools) ?? []).map(
    (tool) => (tool.function ?? tool.toolSpec ?? tool).name ?? '',
  );

/** Starts the server on a free port. `env` configures Mendgate to use it. */
export async function startScriptedServer(script: Script) {
  const requests: ScriptedRequest[] = [];
  const server = createServer(async (incoming, response) => {
    const body = (await json(incoming).catch(() => undefined)) as Body | undefined;
    if (body === undefined) return void response.destroy();
    const path = incoming.url ?? '';
    const messages = (body.messages ?? []).map(({ role, content }) => ({ role, text: toText(content) }));
    const request = {
      path,
      headers: incoming.headers,
      body,
      model: body.model ?? decodeURIComponent(path.split('/').at(-2) ?? ''),
      system: messages.find(({ role }) => role === 'system')?.text ?? toText(body.system),
      messages: messages.filter(({ role }) => role !== 'system'),
      tools: listTools(body),
    };
    const index = requests.push(request) - 1;
    const reply = typeof script === 'function' ? await script(request, index) : (script[index] ?? script.at(-1));
    sendReply(response, request, reply ?? { status: 400, message: 'the script is empty' });
  });
  await once(server.listen(0, '127.0.0.1'), 'listening');
  const url = `http://127.0.0.1:${(server.address() as AddressInfo).port}`;
  return {
    url,
    requests,
    env: { LLM_BASE_URL: `${url}/v1`, LLM_MODEL: 'scripted' },
    async close(): Promise<void> {
      server.closeAllConnections();
      await new Promise((resolve) => server.close(resolve));
    },
  };
}

function sendReply(response: ServerResponse, request: ScriptedRequest, reply: ScriptedReply): void {
  response.setHeader('content-type', 'application/json');
  if ('fault' in reply) {
    if (reply.fault === 'reset') response.destroy();
    if (reply.fault === 'stall') response.write('{');
  } else if ('status' in reply) {
    const { status, headers, message = 'scripted error' } = reply;
    response.writeHead(status, headers).end(JSON.stringify({ message, error: { message } }));
  } else response.end('raw' in reply ? reply.raw : JSON.stringify(formatAnswer(request, reply)));
}

function formatAnswer(request: ScriptedRequest, answer: Answer): object {
  const { path, body, tools, messages } = request;
  const { truncated, usage = { input: 100, output: 20 } } = answer;
  if ('calls' in answer && tools.length === 0) {
    const calls = answer.calls.map(({ tool, ...input }) => ({ tool, input }));
    return formatAnswer(request, {
      json: { reason: answer.reason ?? '', calls },
      usage,
      ...(truncated && { truncated }),
    });
  }
  const text = 'calls' in answer ? (answer.reason ?? '') : 'json' in answer ? JSON.stringify(answer.json) : answer.text;
  const isForced = 'json' in answer && body.toolConfig !== undefined && tools.length === 0;
  const calls = ('calls' in answer ? answer.calls : []).map(({ tool: name, ...input }, index) => ({
    id: `call_${messages.length}_${index}`,
    name,
    input,
  }));
  const thinking = 'calls' in answer ? answer.reasoning : undefined;
  const signature = `signature of ${thinking}`;
  const stopReason = truncated ? 'max_tokens' : calls.length > 0 ? 'tool_use' : 'end_turn';
  const uncached = usage && usage.input - (usage.cacheRead ?? 0) - (usage.cacheWrite ?? 0);
  if (path.endsWith('/converse')) {
    const content = [
      ...(thinking ? [{ reasoningContent: { reasoningText: { text: thinking, signature } } }] : []),
      isForced ? { toolUse: { name: 'reply', input: answer.json } } : { text },
      ...calls.map(({ id, ...call }) => ({ toolUse: { toolUseId: id, ...call } })),
    ];
    return {
      output: { message: { role: 'assistant', content } },
      stopReason,
      usage: usage && {
        inputTokens: uncached,
        outputTokens: usage.output,
        cacheReadInputTokens: usage.cacheRead,
        cacheWriteInputTokens: usage.cacheWrite,
      },
    };
  }
  if (path.endsWith('/messages'))
    return {
      content: [
        ...(thinking ? [{ type: 'thinking', thinking, signature }] : []),
        { type: 'text', text },
        ...calls.map((call) => ({ type: 'tool_use', ...call })),
      ],
      stop_reason: stopReason,
      usage: usage && {
        input_tokens: uncached,
        output_tokens: usage.output,
        cache_read_input_tokens: usage.cacheRead,
        cache_creation_input_tokens: usage.cacheWrite,
      },
    };
  const toolCalls = calls.map(({ id, name, input }) => ({
    id,
    type: 'function',
    function: { name, arguments: JSON.stringify(input) },
  }));
  const message = {
    role: 'assistant',
    content: text,
    reasoning_content: thinking,
    ...(calls.length > 0 && { tool_calls: toolCalls }),
  };
  return {
    choices: [{ message, finish_reason: truncated ? 'length' : calls.length > 0 ? 'tool_calls' : 'stop' }],
    usage: usage && {
      prompt_tokens: usage.input,
      completion_tokens: usage.output,
      prompt_tokens_details: { cached_tokens: usage.cacheRead, cache_write_tokens: usage.cacheWrite },
    },
  };
}
