// Offers the listed tools of MCP servers through one tool. What a server says about its tools is untrusted, so it
// reaches the model only as an observation, never in the system prompt or in a tool's definition.
import * as z from 'zod';
import { Json, parseJson } from '../../../../../contracts/common/json.ts';
import { maxQuoteLength } from '../../../../../contracts/llm/investigation.ts';
import { shortenOutput } from '../../../../../text/excerpt.ts';
import { normalizeLine, sanitizeText, truncateText } from '../../../../../text/text.ts';
import { asRecord } from '../../../../evidence/state/parse.ts';
import { maskJson, maskText } from '../../../../platform/common/masking.ts';
import { parseUntrustedJson } from '../../../../platform/common/parse-json.ts';
import { redactJson } from '../../../../platform/common/redaction.ts';
import type { ToolSpec } from '../../../../platform/ports/llm.ts';
import { maxArgumentsLength } from '../../../tool-call-audit.ts';
import { joinLines, maxObservationLength } from '../../render.ts';
import type { AgentTool } from '../../tool.ts';
import { type ToolContext, type ToolResult, toNotice } from '../reader.ts';
import {
  createSourceInput,
  describeFailure,
  getAllowedNamespaces,
  getBudget,
  readOrExplain,
  type SourceWith,
  selectSources,
  toSourceResult,
} from './query.ts';

type Server = SourceWith<'callTool'>;

/** Each call of a local server starts a process. */
const maxConcurrentCalls = 4;
/** The size of all servers' tools in the overview, in characters. */
const maxListLength = 4000;
/** No more of a server's text is redacted, and much less is shown. */
const maxScannedLength = 200_000;
const noOutput = 'The tool returned nothing. That does not show that nothing failed.';

/**
 * Nothing tells what a tool reads. No server is therefore offered if logs are not sent to a model, and a project is
 * offered only its own servers.
 */
function selectServers(context: ToolContext): Server[] {
  if (!context.sendLogs) return [];
  return selectSources(context, 'callTool').filter((server) => getAllowedNamespaces(context, server) === undefined);
}

/** Creates the tool that calls the listed tools of the incident's MCP servers. Undefined if there is none. */
export function createMcpTool(context: ToolContext): AgentTool | undefined {
  const servers = selectServers(context);
  if (servers.length === 0) return undefined;
  const input = z.strictObject({
    source: createSourceInput(servers),
    name: z.string().max(128),
    arguments: z.record(z.string().max(200), z.unknown()).default({}),
    describe: z.boolean().optional().describe('Returns its whole description and schema instead of calling it'),
  });
  let running = 0;
  const tool: AgentTool<z.infer<typeof input>> = {
    name: 'mcp',
    description: 'Calls a tool that is listed as available to the mcp tool. Ask for little: long results are cut off.',
    input,
    async run({ source, name, describe, ...call }) {
      const from = `tool ${name} of ${source.name}`;
      const { toolNames = [] } = source;
      if (!toolNames.includes(name))
        return toNotice(from, `Refused: this tool is not listed. The listed tools are ${toolNames.join(', ')}.`);
      if (running >= maxConcurrentCalls)
        return toNotice(from, `Not run: a reply can make ${maxConcurrentCalls} mcp calls.`);
      running++;
      try {
        if (!describe) return await callTool(context, source, name, call.arguments);
        return await readOrExplain(from, () => describeTool(context, source, name));
      } finally {
        running--;
      }
    },
  };
  return tool;
}

async function callTool(context: ToolContext, server: Server, name: string, input: object): Promise<ToolResult> {
  const values = z.record(z.string(), Json).parse(maskJson(input));
  const sent = JSON.stringify(values);
  const from = `tool ${name} of ${server.name}`;
  if (sent.length > maxArgumentsLength)
    return toNotice(from, `Refused: the arguments have more than ${maxArgumentsLength} characters.`);
  return readOrExplain(`${from}: ${sent}`, async () => {
    await context.recordToolCall?.({ source: server.name, tool: name, arguments: sent });
    const result = await server.callTool({ name, arguments: values, budget: getBudget(context) });
    const text = condenseOutput(result.text);
    const isEmpty = /^(?:|\[\]|\{\}|null|"")$/.test(text);
    const type = result.isError || isEmpty ? 'notice' : 'cluster';
    return toSourceResult({ type, from: `${from}: ${sent}` }, result, [
      result.isError === true && 'The tool failed. Check the arguments with `describe`. This is not a sign of health.',
      isEmpty ? noOutput : text,
    ]);
  });
}

/** Redacts a tool's output, removes the indentation of JSON, and shortens a long one around its failures. */
function condenseOutput(output: string): string {
  const half = maxScannedLength / 2;
  const compact = compactJson(output);
  const scanned = compact.length > maxScannedLength ? `${compact.slice(0, half)}\n${compact.slice(-half)}` : compact;
  // Only part of a long cited line is quoted, so each element of a long list gets a line.
  const masked = maskText(sanitizeText(scanned)).trim();
  const text = masked.length > maxQuoteLength ? masked.replaceAll('},{', '},\n{') : masked;
  if (text.length <= maxObservationLength) return text;
  return `Incomplete: this is part of ${compact.length} characters. Ask for less.\n${shortenOutput(text, maxObservationLength)}`;
}

function compactJson(text: string): string {
  try {
    const bytes = new TextEncoder().encode(text);
    parseUntrustedJson(bytes, { bytes: 5 * maxScannedLength, depth: 32, nodes: 100_000 });
    // Parsing rounds long numbers, such as trace IDs and times in nanoseconds.
    const exact = text.replace(/"(?:[^"\\]+|\\.)*"|-?[\d.]+(?:e[+-]?\d+)?/gi, (token) =>
      /^-?\d{16,}$/.test(token) ? `"${token}"` : token,
    );
    return JSON.stringify(redactJson(parseJson(exact)));
  } catch {
    return text;
  }
}

async function describeTool(context: ToolContext, server: Server, name: string): Promise<ToolResult> {
  const from = `description of tool ${name} of ${server.name}`;
  const tool = (await server.listTools?.({ budget: getBudget(context) }))?.find((item) => item.name === name);
  if (tool === undefined) return toNotice(from, 'The server does not have this tool.');
  const parts = [condenseOutput(tool.description), condenseOutput(JSON.stringify(tool.schema))];
  return toNotice(from, parts.map((part) => truncateText(part, maxObservationLength / 2)).join('\n'));
}

/** Lists each server's tools for the overview, or says why it could not be reached. */
export function describeMcpServers(context: ToolContext): Promise<ToolResult[]> {
  const servers = selectServers(context);
  return Promise.all(
    servers.map(async (server) => {
      const from = `available to the mcp tool, as source ${server.name}`;
      try {
        const tools = (await server.listTools?.({ budget: getBudget(context) })) ?? [];
        const share = maxListLength / servers.length;
        const lineLength = Math.max(80, Math.floor(share / tools.length) - 1);
        const lines = tools.map((tool) => normalizeLine(maskText(formatSignature(tool)), lineLength));
        return toNotice(from, joinLines(lines, share));
      } catch (error) {
        return toNotice(from, describeFailure(error));
      }
    }),
  );
}

/** Formats a tool as `name(required: type, optional?: type): description`. */
function formatSignature({ name, description, schema }: ToolSpec): string {
  const required: unknown[] = Array.isArray(schema.required) ? schema.required : [];
  const parameters = Object.entries(asRecord(schema.properties))
    .slice(0, 30)
    .sort(([a], [b]) => Number(required.includes(b)) - Number(required.includes(a)))
    .map(([parameter, definition]) => {
      const { type } = asRecord(definition);
      return `${parameter}${required.includes(parameter) ? '' : '?'}${typeof type === 'string' ? `: ${type}` : ''}`;
    });
  return `${name}(${parameters.join(', ')}): ${description}`.slice(0, 5000);
}
