// An HTTP server that speaks the protocols of OpenAI, Mistral, Anthropic and Bedrock Converse. It rejects a request that
// the vendor would, and answers the others from a script.
import { once } from 'node:events';
import { createServer, type IncomingHttpHeaders, type ServerResponse } from 'node:http';
import type { AddressInfo } from 'node:net';
import { json } from 'node:stream/consumers';
import { formatReply, type Reply, type Usage } from './vendor-replies.ts';
import { type Api, type Body, findViolation, type Part } from './vendor-rules.ts';

/** The name of a tool, and its input. */
export type ScriptedCall = { tool: string; [field: string]: unknown };
/** `calls` are native if the request has tools, and JSON otherwise. `reasoning` is sent as a signed block. */
type Calls = { calls: readonly ScriptedCall[]; reason?: string; reasoning?: string };
type Answer = ({ json: unknown } | { text: string } | Calls | { refused: true }) & {
  truncated?: boolean;
  usage?: Usage | null;
};

/** An answer (100 input and 20 output tokens by default), an HTTP error, an arbitrary body or a network fault. */
export type ScriptedReply =
  | Answer
  | { status: number; message?: string; code?: string; headers?: Record<string, string> }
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

const toText = (content: Part['content']): string =>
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

function selectApi(path: string, model: string): Api {
  if (path.endsWith('/converse')) return 'bedrock';
  if (path.endsWith('/messages')) return 'anthropic';
  if (path.endsWith('/responses')) return 'responses';
  return /^m(ag)?istral-/.test(model) ? 'mistral' : 'chat';
}

/** Gives the items of the Responses API the roles that they have in Chat Completions. */
const toMessages = (items: Part[]): Part[] =>
  items.flatMap((item, index) => {
    if (item.type === 'function_call_output') return { role: 'tool', content: item.output ?? '' };
    if (item.role === 'developer') return { ...item, role: 'system' };
    if (item.type !== 'function_call') return item.role ? item : [];
    const previous = items[index - 1];
    return previous?.role === 'assistant' || previous?.type === 'function_call' ? [] : { role: 'assistant' };
  });

/**
 * Starts the server on a free port. `env` configures Mendgate to use it. A request that breaks a vendor's rule does not
 * reach the script, and is listed in `violations` instead of `requests`.
 */
export async function startScriptedServer(script: Script) {
  const requests: ScriptedRequest[] = [];
  const violations: string[] = [];
  const server = createServer(async (incoming, response) => {
    const body = (await json(incoming).catch(() => undefined)) as Body | undefined;
    if (body === undefined) return void response.destroy();
    const path = incoming.url ?? '';
    const messages = (body.messages ?? toMessages(body.input ?? [])).map(({ role = '', content }) => ({
      role,
      text: toText(content),
    }));
    const request = {
      path,
      headers: incoming.headers,
      body,
      model: body.model ?? decodeURIComponent(path.split('/').at(-2) ?? ''),
      system: messages.find(({ role }) => role === 'system')?.text ?? toText(body.system),
      messages: messages.filter(({ role }) => role !== 'system'),
      tools: listTools(body),
    };
    const violation = findViolation(selectApi(path, request.model), request.model, body);
    if (violation !== undefined) {
      violations.push(violation);
      return sendReply(response, request, { status: 400, message: violation });
    }
    const index = requests.push(request) - 1;
    const reply = typeof script === 'function' ? await script(request, index) : (script[index] ?? script.at(-1));
    sendReply(response, request, reply ?? { status: 400, message: 'the script is empty' });
  });
  await once(server.listen(0, '127.0.0.1'), 'listening');
  const url = `http://127.0.0.1:${(server.address() as AddressInfo).port}`;
  return {
    url,
    requests,
    violations,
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
    const { status, headers, code, message = 'scripted error' } = reply;
    response.writeHead(status, headers).end(JSON.stringify({ message, error: { message, code } }));
  } else if ('raw' in reply) response.end(reply.raw);
  else response.end(JSON.stringify(formatReply(selectApi(request.path, request.model), toReply(request, reply))));
}

function toReply({ body, tools, messages }: ScriptedRequest, answer: Answer): Reply {
  const { truncated, usage = { input: 100, output: 20 } } = answer;
  const stop = truncated ? 'truncated' : 'end';
  const empty: Reply = { text: '', calls: [], thinking: undefined, stop, usage, position: messages.length };
  if ('refused' in answer) return { ...empty, stop: 'refused' };
  if ('text' in answer) return { ...empty, text: answer.text };
  const toJsonReply = (json: unknown): Reply =>
    body.toolConfig !== undefined && tools.length === 0
      ? { ...empty, calls: [{ name: 'reply', input: json }] }
      : { ...empty, text: JSON.stringify(json) };
  if ('json' in answer) return toJsonReply(answer.json);
  const { reason = '', reasoning: thinking } = answer;
  const calls = answer.calls.map(({ tool, ...input }) => ({ tool, input }));
  if (tools.length === 0) return toJsonReply({ reason, calls });
  return { ...empty, text: reason, thinking, calls: calls.map(({ tool: name, input }) => ({ name, input })) };
}
