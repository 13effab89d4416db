// An HTTP server that speaks the OpenAI, Anthropic and Bedrock Converse protocols and answers from a script.
import { once } from 'node:events';
import { createServer, type IncomingHttpHeaders, type ServerResponse } from 'node:http';
import type { AddressInfo } from 'node:net';
import { json } from 'node:stream/consumers';

type Usage = { input: number; output: number };
type Answer = ({ json: unknown } | { text: string }) & { truncated?: boolean; usage?: Usage | null };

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
  messages: { role: string; text: string }[];
}

/** Replies in order, of which the last one repeats, or a function that computes them. */
export type Script =
  | readonly ScriptedReply[]
  | ((request: ScriptedRequest, index: number) => ScriptedReply | Promise<ScriptedReply>);

type Content = string | { text: string }[] | undefined;
type Body = { model?: string; system?: Content; messages?: { role: string; content: Content }[] };
const toText = (content: Content = '') =>
  typeof content === 'string' ? content : content.map(({ text }) => text).join('');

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

function formatAnswer({ path, body }: ScriptedRequest, answer: Answer): object {
  const { truncated, usage = { input: 100, output: 20 } } = answer;
  const text = 'json' in answer ? JSON.stringify(answer.json) : answer.text;
  const toolUse =
    'json' in answer && (body.toolConfig ?? body.tools) ? { name: 'reply', input: answer.json } : undefined;
  const stopReason = truncated ? 'max_tokens' : 'end_turn';
  if (path.endsWith('/converse'))
    return {
      output: { message: { role: 'assistant', content: [toolUse ? { toolUse } : { text }] } },
      stopReason,
      usage: usage && { inputTokens: usage.input, outputTokens: usage.output },
    };
  if (path.endsWith('/messages'))
    return {
      content: [toolUse ? { type: 'tool_use', ...toolUse } : { type: 'text', text }],
      stop_reason: stopReason,
      usage: usage && { input_tokens: usage.input, output_tokens: usage.output },
    };
  return {
    choices: [{ message: { role: 'assistant', content: text }, finish_reason: truncated ? 'length' : 'stop' }],
    usage: usage && { prompt_tokens: usage.input, completion_tokens: usage.output },
  };
}
