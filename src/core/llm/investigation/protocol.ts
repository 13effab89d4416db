// Presents one stored conversation to a model, either with the provider's tool calls or as JSON in plain messages.
import * as z from 'zod';
import { formatIssues } from '../../../contracts/common/errors.ts';
import { isRecord } from '../../../contracts/common/json.ts';
import type { ToolUse } from '../../../contracts/llm/call.ts';
import type { ConversationEntry } from '../../../contracts/llm/conversation.ts';
import { formatForModel } from '../../../shared/llm/lines.ts';
import { sanitizeLine } from '../../../text/text.ts';
import type { ChatMessage, Completion, ToolSpec } from '../../platform/ports/llm.ts';
import { countJsonBytes, type Prompt } from '../client.ts';
import { describeReplyFormat, parseModelJson, toJsonSchema } from '../structured-output.ts';
import { type EntryOf, omitWaits, selectEntries } from './conversation.ts';
import type { AgentTool } from './tool.ts';

/** How tool calls are exchanged. */
export type Protocol = EntryOf<'reply'>['protocol'];

/** The tool that ends a conversation. */
export const answerTool = 'answer';
/** Further calls of a reply are not run. */
export const maxParallelCalls = 10;
/** A reply beyond these limits is not used, because it and its results might be too large to store. */
const maxCalls = 30;
const maxReplyBytes = 200_000;
/** Small models fill a list up to its limit. */
const maxJsonCalls = 4;

// A saved prompt may describe an earlier reply format or other tools.
const instructions = `Use the tools as they describe themselves, whatever is said about tools or a reply format above. \
Every reply calls a tool. A \`namespace\` defaults to the incident's, and a \`filter\` is literal text. Explain reads in one short sentence, and add no text to \`${answerTool}\`. \
In the evidence, # starts what was observed, ## context, and ### a notice. Only a line with an ID can be cited.`;
const lastRequest = `A limit has been reached. Call \`${answerTool}\` now, with what the evidence so far supports. Other tools will not run for this request.`;

/** Describes a tool to a model. Providers require an object at the root, so any other input is wrapped in one. */
export function toToolSpec({ name, description, input }: Omit<AgentTool, 'run'>): ToolSpec & { isWrapped: boolean } {
  const schema = toJsonSchema(input);
  const isWrapped = schema.type !== 'object';
  return { name, description, isWrapped, schema: isWrapped ? toJsonSchema(z.object({ input })) : schema };
}

/** Keywords that cost tokens in every request, and only say what a model does anyway. A call is checked against them too. */
const obviousKeywords = ['propertyNames', 'pattern', 'minLength', 'minimum'];

/** Shortens the schema of a native tool. Only an answer is long enough to need its limits. */
function shortenSchema(schema: Record<string, unknown>, keepsLimits: boolean): Record<string, unknown> {
  const omitted = keepsLimits ? obviousKeywords : [...obviousKeywords, 'maxLength', 'maxItems'];
  const shorten = (inner: unknown) => (isRecord(inner) ? shortenSchema(inner, keepsLimits) : inner);
  const { properties, items, anyOf } = schema;
  return {
    ...Object.fromEntries(Object.entries(schema).filter(([keyword]) => !omitted.includes(keyword))),
    ...(isRecord(properties) && {
      properties: Object.fromEntries(Object.entries(properties).map(([name, inner]) => [name, shorten(inner)])),
    }),
    ...(items !== undefined && { items: shorten(items) }),
    ...(Array.isArray(anyOf) && { anyOf: anyOf.map(shorten) }),
  };
}

/** Uses JSON once a model has shown that it does not make native calls. A hosted model gets a second chance. */
export function selectProtocol(entries: readonly ConversationEntry[], isLocal: boolean): Protocol {
  const replies = selectEntries(entries, 'reply');
  if (replies.some(({ protocol }) => protocol === 'json')) return 'json';
  const results = selectEntries(entries, 'results');
  if (results.some(({ isProgress }) => isProgress)) return 'native';
  const hasIgnoredTools = isLocal && replies[0]?.calls.length === 0;
  return hasIgnoredTools || replies.length >= 2 ? 'json' : 'native';
}

/** Builds the next request. It starts with the text of the previous one, which a provider can read from its cache. */
export function buildPrompt(
  stored: readonly ConversationEntry[],
  options: { system: string; tools: readonly ToolSpec[]; model: string; protocol: Protocol; isLast: boolean },
): Prompt {
  const { tools, protocol, isLast } = options;
  const entries = omitWaits(stored);
  const system = `${options.system}\n\n${instructions}`;
  const messages = toMessages(entries, options);
  if (isLast && entries.at(-1)?.type === 'message') addUserMessage(messages, { text: lastRequest });
  const previous = selectEntries(entries, 'reply').at(-1);
  const isContinued = previous?.protocol === protocol && previous.model === options.model;
  const shared = { messages, cache: true, ...(isContinued && { earlier: { tokens: previous.tokens } }) };
  if (protocol === 'native') {
    const shortened = tools.map((tool) => ({ ...tool, schema: shortenSchema(tool.schema, tool.name === answerTool) }));
    return { ...shared, system, tools: shortened };
  }
  return {
    ...shared,
    system: `${system}\n\n${describeReplyFormat(toReplySchema(tools))}`,
    schema: toReplySchema(isLast ? tools.filter(({ name }) => name === answerTool) : tools),
  };
}

function toReplySchema(tools: readonly ToolSpec[]): Record<string, unknown> {
  const toObject = (properties: object) => ({ type: 'object', properties, required: Object.keys(properties) });
  const anyOf = tools.map(({ name, description, schema }) => ({
    description,
    ...toObject({ tool: { type: 'string', const: name }, input: schema }),
  }));
  return toObject({
    reason: { type: 'string', maxLength: 400 },
    calls: { type: 'array', minItems: 1, maxItems: Math.min(tools.length, maxJsonCalls), items: { anyOf } },
  });
}

function toMessages(
  entries: readonly ConversationEntry[],
  { model, protocol }: { model: string; protocol: Protocol },
): ChatMessage[] {
  const messages: ChatMessage[] = [];
  const listResults = (index: number) => {
    const [entry, next] = [entries[index], entries[index + 1]];
    return entry?.type !== 'results' || (next?.type === 'results' && next.withdrawsResults)
      ? []
      : entry.observations.map(formatForModel);
  };
  for (const [index, entry] of entries.entries()) {
    if (entry.type === 'message')
      addUserMessage(messages, {
        text: [...entry.observations.map(formatForModel), sanitizeLine(entry.input)].join('\n'),
      });
    if (entry.type === 'results') {
      const observations = listResults(index);
      if (protocol === 'json' && observations.length > 0) addUserMessage(messages, { text: observations.join('\n') });
      // The model never received these instructions, and they do not apply to the next message.
      if (entries[index + 1]?.type === 'end') continue;
      if (entry.problem !== undefined) addUserMessage(messages, { text: `Error: ${entry.problem}.` });
      if (entry.limit !== undefined) addUserMessage(messages, { text: lastRequest });
    }
    if (entry.type !== 'reply') continue;
    messages.push(toAssistantMessage(entry, protocol, model));
    if (protocol === 'json' || entry.calls.length === 0) continue;
    // Providers require a result for every call, also if the attempt that should have run it was abandoned.
    const observations = listResults(index + 1);
    const results = entry.calls.map(({ id }, n) => ({ id, text: observations[n] ?? 'No result.' }));
    addUserMessage(messages, { text: '', results });
  }
  return messages;
}

/** Roles must alternate, so consecutive user messages become one. */
function addUserMessage(messages: ChatMessage[], message: Pick<ChatMessage, 'text' | 'results'>): void {
  const last = messages.at(-1);
  if (last?.role === 'user') last.text = [last.text, message.text].filter(Boolean).join('\n\n');
  else messages.push({ role: 'user', ...message });
}

/** A model can invent a name such as `workload.scale`, and providers reject a conversation that contains it. */
const toValidName = (name: string): string => name.replace(/[^\w-]/g, '_').slice(0, 64) || '_';

function toAssistantMessage(reply: EntryOf<'reply'>, protocol: Protocol, model: string): ChatMessage {
  const { text, calls, original } = reply;
  // Providers reject empty messages.
  if (calls.length === 0) return { role: 'assistant', text: text.trim() || '(empty)' };
  if (protocol === 'native') {
    const valid = calls.map((call) => ({ ...call, name: toValidName(call.name) }));
    // The original has the names as the model wrote them.
    const isUnchanged = reply.model === model && calls.every(({ name }) => name === toValidName(name));
    return { role: 'assistant', text, calls: valid, ...(isUnchanged && { original }) };
  }
  const listed = calls.map(({ name, input }) => ({ tool: name, input: parseModelJson(input) ?? {} }));
  return { role: 'assistant', text: JSON.stringify({ reason: text, calls: listed }) };
}

const JsonReply = z.object({
  reason: z.string().default(''),
  calls: z
    .array(z.object({ tool: z.string(), input: z.unknown().default({}) }))
    .min(1)
    .max(maxCalls),
});

/** Reads the calls of a reply. A reply that was cut off has none, because its last call may look complete. */
export function readReply(
  completion: Completion,
  protocol: Protocol,
): Pick<EntryOf<'reply'>, 'text' | 'calls' | 'original'> & { problem?: string } {
  const { text, calls = [], original, truncated } = completion;
  const isOversized = calls.length > maxCalls || countJsonBytes([text, calls, original]) > maxReplyBytes;
  if (isOversized) return { text, calls: [], problem: 'it is too long' };
  if (truncated) return { text, calls: [], problem: 'it was cut off at the token limit and must be shorter' };
  if (protocol === 'native' && calls.length > 0) return { text, calls, ...(original !== undefined && { original }) };
  if (protocol === 'native') return { text, calls: [], problem: 'it calls no tool' };
  const parsed = JsonReply.safeParse(parseModelJson(text));
  if (!parsed.success) return { text, calls: [], problem: formatIssues(parsed.error) };
  const toToolUse = ({ tool, input }: z.infer<typeof JsonReply>['calls'][number], index: number): ToolUse => ({
    id: String(index),
    name: tool,
    input: JSON.stringify(input),
  });
  return { text: parsed.data.reason, calls: parsed.data.calls.map(toToolUse) };
}
