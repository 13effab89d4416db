import { Client } from '@modelcontextprotocol/sdk/client/index.js';
import { StreamableHTTPError } from '@modelcontextprotocol/sdk/client/streamableHttp.js';
import { ErrorCode, McpError } from '@modelcontextprotocol/sdk/types.js';
import * as z from 'zod';
import { MendgateError, NoResponseError } from '../../../contracts/common/errors.ts';
import type { EvidenceReader, SignalBudget, ToolResult } from '../../../core/platform/ports/evidence-sources.ts';
import type { ToolSpec } from '../../../core/platform/ports/llm.ts';
import type { SourceContext } from '../source.ts';
import type { McpConfig } from './config.ts';
import { connectToUrl, countMessages, startProcess } from './transports.ts';

// The SDK's `listTools` and `callTool` compile a server's output schemas to code, including their regular expressions.
// Plain requests with these schemas do not, and one invalid tool does not hide the others.
const ToolPage = z.looseObject({ tools: z.array(z.unknown()), nextCursor: z.string().nullish() });
const Tool = z.object({
  name: z.string(),
  description: z.string().catch(''),
  inputSchema: z.record(z.string(), z.unknown()).catch({}),
});
const ToolOutput = z.looseObject({
  content: z.array(z.unknown()).nullish(),
  structuredContent: z.unknown().optional(),
  isError: z.boolean().nullish(),
});
const Text = z.object({ text: z.string() });
const TextContent = z.union([Text, z.object({ resource: Text }).transform(({ resource }) => resource)]);

const maxPages = 20;
/** The tools of one page, or the parts of one result. */
const maxItems = 1000;

/** Creates the reader of an MCP server. It offers the server no sampling, roots or elicitation. */
export function createMcpReader(
  config: McpConfig,
  context: SourceContext,
): Pick<EvidenceReader, 'listTools' | 'callTool'> {
  async function withClient<T>({ seconds }: SignalBudget, run: (client: Client) => Promise<T>): Promise<T> {
    const credential = await context.readCredential?.();
    context.signal.throwIfAborted();
    const connection = config.command
      ? startProcess(config.command, config, credential, context.callBudget)
      : connectToUrl(config.url ?? '', config, credential, context);
    const client = new Client({ name: 'mendgate', version: '1' }, { capabilities: {} });
    const { promise: timeout, reject } = Promise.withResolvers<never>();
    const hint = 'Check that the MCP server works, or raise `signals.seconds` in the diagnosis settings.';
    const timer = setTimeout(reject, seconds * 1000, new NoResponseError(`no answer within ${seconds} seconds`, hint));
    context.signal.addEventListener('abort', () => reject(context.signal.reason));
    const { exceeded } = context.callBudget;
    exceeded.addEventListener('abort', () => reject(exceeded.reason));
    try {
      const result = client.connect(countMessages(connection.transport, context.callBudget)).then(() => run(client));
      return await Promise.race([result, connection.lost, timeout]);
    } catch (error) {
      throw explainError(error);
    } finally {
      clearTimeout(timer);
      await connection.end();
      await client.close();
    }
  }

  return {
    listTools: ({ budget }) => withClient(budget, (client) => findTools(client, config.tools)),
    async callTool({ name, arguments: values, budget }) {
      if (!config.tools.includes(name))
        throw new MendgateError('Forbidden', `the tool ${name} is not listed`, "Add it to the source's tools.");
      const request = { method: 'tools/call', params: { name, arguments: values } };
      return toResult(await withClient(budget, (client) => client.request(request, ToolOutput)));
    },
  };
}

async function findTools(client: Client, names: readonly string[]): Promise<ToolSpec[]> {
  const found = new Map<string, ToolSpec>();
  let cursor: string | null | undefined;
  for (let pages = 0; pages < maxPages; pages++) {
    const page = await client.request({ method: 'tools/list', params: cursor ? { cursor } : {} }, ToolPage);
    for (const { name, description, inputSchema } of page.tools
      .slice(0, maxItems)
      .flatMap((tool) => Tool.safeParse(tool).data ?? []))
      if (names.includes(name)) found.set(name, { name, description, schema: inputSchema });
    cursor = page.nextCursor;
    if (!cursor || found.size === names.length) break;
  }
  return [...found.values()];
}

function toResult({ content, structuredContent, isError }: z.infer<typeof ToolOutput>): ToolResult {
  const parts = content ?? [];
  const texts = parts.slice(0, maxItems).flatMap((part) => TextContent.safeParse(part).data?.text ?? []);
  return {
    text: texts.join('\n') || (JSON.stringify(structuredContent) ?? ''),
    ...(isError && { isError }),
    ...(texts.length < parts.length && {
      truncated:
        parts.length > maxItems
          ? `Only the first ${maxItems} parts were read.`
          : 'Images, audio and links to resources were left out.',
    }),
  };
}

function explainError(error: unknown): unknown {
  if (error instanceof McpError && error.code !== ErrorCode.RequestTimeout)
    return new MendgateError('Unprocessable', error.message, "Check the tool's name and arguments.");
  if (error instanceof z.core.$ZodError || error instanceof SyntaxError)
    return new MendgateError('Unprocessable', 'the answer is not a valid MCP message', endpointHint);
  if (!(error instanceof StreamableHTTPError)) return error;
  const { code: status = 0 } = error;
  const message = `the MCP server answered ${status > 0 ? `HTTP ${status}` : 'with neither JSON nor events'}`;
  if (status === 401 || status === 403)
    return new MendgateError('Forbidden', message, 'Check the credential. Interactive OAuth is not supported.');
  const extra = { httpStatus: status };
  if (status === 429)
    return new MendgateError('Throttled', message, 'Try again later, or raise its rate limit.', extra);
  if (status >= 500) return new MendgateError('Unavailable', message, "Check the server's log.", extra);
  return new MendgateError('Unprocessable', message, endpointHint);
}

const endpointHint = 'Check that `url` is its Streamable HTTP endpoint, which usually ends in /mcp, not in /sse.';
