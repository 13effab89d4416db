import {
  BedrockRuntimeClient,
  type ContentBlock,
  ConverseCommand,
  type ConverseCommandInput,
  type Message,
  type Tool,
} from '@aws-sdk/client-bedrock-runtime';
import { NodeHttpHandler } from '@smithy/node-http-handler';
import * as z from 'zod';
import type { Json } from '../../contracts/common/json.ts';
import type { ChatMessage, CompletionRequest, ToolSpec } from '../../core/platform/ports/llm.ts';
import { parseInferenceProfile } from '../../shared/llm/bedrock-model.ts';
import { beforeParsing, limitResponseSize } from '../aws/response-limit.ts';
import { toGrammarSchema, toStructuralSchema } from './json-schema.ts';
import { isClaude, isOpenAiModel, selectThinking, type Thinking } from './models.ts';
import {
  type Attempt,
  isCachePoint,
  maxResponseBytes,
  type Provider,
  parseSplitUsage,
  RefusalError,
  ResponseTooLargeError,
  readOriginal,
  replyName,
  separateResults,
  toInputObject,
} from './provider.ts';

/** Blocks of other types, such as `reasoningContent`, count as empty text. */
const Block = z.object({
  text: z.string().default(''),
  toolUse: z
    .object({ toolUseId: z.string().default(''), name: z.string().default(''), input: z.json().default({}) })
    .optional(),
});
/** A filtered reply may have no content. Any stop reason is accepted, because Bedrock adds new ones. */
const Reply = z.object({
  output: z.object({ message: z.object({ content: z.array(Block).optional() }).optional() }).optional(),
  stopReason: z.string(),
});
const refusalReasons = ['content_filtered', 'guardrail_intervened', 'refusal'];
const truncationReasons = ['max_tokens', 'model_context_window_exceeded'];
/** Other models reject a cache point. It is tried for an application inference profile without a model ID. */
const cachingModels = /claude-(3-5-haiku|3-7|[a-z]+-\d)|amazon\.nova|^arn:.*application-inference-profile/;
/** These reject a message that has text beside a tool call or result. */
const unmixedModels = /meta\.llama|mistral\./;
const cachePoint = { cachePoint: { type: 'default' } } as const;

/** Creates a provider for the Bedrock Converse API. The credentials come from the AWS SDK's defaults. */
export function createBedrockProvider(endpoint?: string, region?: string): Provider {
  // The default handler speaks only HTTP/2, which Converse does not need and many proxies do not support.
  const client = new BedrockRuntimeClient({
    ...(endpoint !== undefined && { endpoint }),
    ...(region !== undefined && { region }),
    maxAttempts: 1,
    requestHandler: new NodeHttpHandler(),
  });
  client.middlewareStack.add(
    limitResponseSize(maxResponseBytes, () => new ResponseTooLargeError()),
    beforeParsing,
  );
  return async (request, { signal, unsupported }) => {
    const format = selectOutputFormat(request, unsupported);
    const thinking = selectThinking(request, unsupported);
    const { effort, temperature, maxTokens } = thinking;
    const modelFields = toModelFields(request.model, thinking);
    const cache = request.cache === true && !unsupported.has('cache') && cachingModels.test(request.model);
    const command = new ConverseCommand({
      modelId: parseInferenceProfile(request.model)?.arn ?? request.model,
      // Tools precede the system prompt, so this point covers them. Nova accepts none among the tools.
      system: [{ text: request.system }, ...(cache ? [cachePoint] : [])],
      messages: toMessages(request, unsupported, cache),
      inferenceConfig: { maxTokens, temperature },
      ...format,
      // A forced tool call rules out thinking.
      ...(modelFields && !format.toolConfig?.toolChoice && { additionalModelRequestFields: modelFields }),
      ...(effort !== undefined && isClaude(request.model) && { outputConfig: { ...format.outputConfig, effort } }),
    });
    const response = await client.send(command, { abortSignal: signal });
    const { output, stopReason } = Reply.parse(response);
    const usage = parseSplitUsage(
      response.usage?.inputTokens,
      response.usage?.outputTokens,
      response.usage?.cacheReadInputTokens,
      response.usage?.cacheWriteInputTokens,
    );
    if (refusalReasons.includes(stopReason)) throw new RefusalError(stopReason, usage);
    const content = output?.message?.content ?? [];
    const calls = content
      .flatMap(({ toolUse }) => toolUse ?? [])
      .map(({ toolUseId: id, name, input }) => ({ id, name, input: JSON.stringify(input) }));
    const text = content.map((block) => block.text).join('');
    return {
      ok: true,
      ...(request.tools
        ? { text, calls, original: toOriginal(response.output?.message?.content) }
        : { text: calls[0]?.input ?? text }),
      truncated: truncationReasons.includes(stopReason),
      usage,
    };
  };
}

/** Each family of models has its own field for thinking. */
function toModelFields(model: string, { effort, thinking }: Thinking): Json | undefined {
  if (effort === undefined) return undefined;
  if (thinking) return { thinking };
  if (model.includes('openai.gpt-oss')) return { reasoning_effort: effort };
  if (isOpenAiModel(model)) return { reasoning: { effort } };
  if (!/amazon\.nova-\d/.test(model)) return undefined;
  // With a high effort, Nova rejects a limit on its output, which the budget needs.
  return { reasoningConfig: { type: 'enabled', maxReasoningEffort: effort === 'high' ? 'medium' : effort } };
}

/** The API can return a blank text block, but does not accept one. */
const isNotBlank = ({ text }: ContentBlock) => text?.trim() !== '';

/** Redacted reasoning is binary, and is kept as Base64. */
type StoredBlock = ContentBlock | { redacted: string };

function toOriginal(content: readonly ContentBlock[] = []): string | undefined {
  if (!content.some(({ reasoningContent }) => reasoningContent)) return undefined;
  const blocks = content.filter(isNotBlank).map((block): StoredBlock => {
    const bytes = block.reasoningContent?.redactedContent;
    return bytes === undefined ? block : { redacted: Buffer.from(bytes).toString('base64') };
  });
  return JSON.stringify(blocks);
}

const fromStoredBlock = (block: StoredBlock): ContentBlock =>
  'redacted' in block ? { reasoningContent: { redactedContent: Buffer.from(block.redacted, 'base64') } } : block;

/** Drops the text beside calls, and gives the text beside results its own turn. */
const separateText = (message: ChatMessage): ChatMessage[] =>
  message.calls?.length ? [{ role: 'assistant', text: '', calls: message.calls }] : separateResults(message);

function toMessages(request: CompletionRequest, unsupported: Attempt['unsupported'], cache: boolean): Message[] {
  const messages = unmixedModels.test(request.model) ? request.messages.flatMap(separateText) : request.messages;
  return messages.map((message, index) => {
    const { role, text, calls = [], results = [] } = message;
    const original = readOriginal<StoredBlock[]>(message, unsupported);
    if (original !== undefined) return { role, content: original.map(fromStoredBlock) };
    const content: ContentBlock[] = [
      ...results.map(({ id, text }) => ({ toolResult: { toolUseId: id, content: [{ text }] } })),
      ...(request.image && index === 0
        ? [{ image: { format: 'png', source: { bytes: request.image } } } as const]
        : []),
      { text },
      ...calls.map(({ id, name, input }) => ({
        toolUse: { toolUseId: id, name, input: toInputObject(input) as Json },
      })),
    ].filter(isNotBlank);
    // Nova rejects a cache point that follows a tool result.
    const isMarked = cache && isCachePoint({ ...request, messages }, index) && !(isNova(request) && results.length > 0);
    return { role, content: isMarked ? [...content, cachePoint] : content };
  });
}

const isNova = ({ model }: CompletionRequest) => model.includes('amazon.nova');

function toTool({ name, description, schema: { properties = {}, required } }: ToolSpec): Tool {
  // Nova accepts only these keywords at the root.
  const json = { type: 'object', properties, ...(required !== undefined && { required }) };
  return { toolSpec: { name, description, inputSchema: { json: json as Json } } };
}

/** For a JSON reply, prefers native structured output, then a forced tool call, then the schema in the prompt alone. */
function selectOutputFormat(
  request: CompletionRequest,
  unsupported: Attempt['unsupported'],
): Pick<ConverseCommandInput, 'outputConfig' | 'toolConfig'> {
  if (request.tools)
    return {
      toolConfig: { tools: request.tools.map((tool) => toTool({ ...tool, schema: toGrammarSchema(tool.schema) })) },
    };
  if (request.schema === undefined) return {};
  const schema = toStructuralSchema(request.schema);
  if (!unsupported.has('schema') && !isNova(request)) {
    const jsonSchema = { name: replyName, schema: JSON.stringify(schema) };
    return { outputConfig: { textFormat: { type: 'json_schema', structure: { jsonSchema } } } };
  }
  if (unsupported.has('tool')) return {};
  const tool = toTool({ name: replyName, description: 'Submits the reply.', schema });
  return { toolConfig: { tools: [tool], toolChoice: { tool: { name: replyName } } } };
}
