import {
  BedrockRuntimeClient,
  ConverseCommand,
  type ConverseCommandInput,
  type TokenUsage,
} from '@aws-sdk/client-bedrock-runtime';
import { NodeHttpHandler } from '@smithy/node-http-handler';
import * as z from 'zod';
import type { Json } from '../../contracts/common/json.ts';
import type { CompletionRequest } from '../../core/ports.ts';
import { beforeParsing, limitResponseSize } from '../aws/response-limit.ts';
import { toStructuralSchema } from './json-schema.ts';
import {
  type Attempt,
  maxResponseBytes,
  type Provider,
  parseUsage,
  ResponseTooLargeError,
  replyName,
  selectEffort,
} from './provider.ts';

/** Blocks of other types, such as `reasoningContent`, count as empty text. A filtered reply may have no content. */
const Content = z
  .array(z.object({ text: z.string().default(''), toolUse: z.object({ input: z.json().default({}) }).optional() }))
  .default([]);
/** Any value is accepted, because Bedrock adds new ones. */
const StopReason = z.string();
const truncationReasons = ['max_tokens', 'model_context_window_exceeded'];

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
    const effort = selectEffort(request, unsupported);
    const command = new ConverseCommand({
      modelId: request.model,
      system: [{ text: request.system }],
      messages: request.messages.map(({ role, text }, index) => ({
        role,
        content:
          request.image && index === 0
            ? [{ image: { format: 'png', source: { bytes: request.image } } }, { text }]
            : [{ text }],
      })),
      inferenceConfig: { maxTokens: request.maxTokens, temperature: request.temperature },
      ...format,
      ...(effort !== undefined && { outputConfig: { ...format.outputConfig, effort } }),
    });
    const { output, stopReason, usage } = await client.send(command, { abortSignal: signal });
    const content = Content.parse(output?.message?.content);
    const toolUse = content.find((block) => block.toolUse !== undefined)?.toolUse;
    return {
      ok: true,
      text: toolUse === undefined ? content.map(({ text }) => text).join('') : JSON.stringify(toolUse.input),
      truncated: truncationReasons.includes(StopReason.parse(stopReason)),
      usage: parseUsage(usage && countInputTokens(usage), usage?.outputTokens),
    };
  };
}

/** `inputTokens` excludes the tokens that a model reads from its prompt cache or writes to it. */
const countInputTokens = ({
  inputTokens = Number.NaN,
  cacheReadInputTokens = 0,
  cacheWriteInputTokens = 0,
}: TokenUsage) => inputTokens + cacheReadInputTokens + cacheWriteInputTokens;

/** Prefers native structured output, then a forced tool call, then the schema in the prompt alone. */
function selectOutputFormat(
  request: CompletionRequest,
  unsupported: Attempt['unsupported'],
): Pick<ConverseCommandInput, 'outputConfig' | 'toolConfig'> {
  const schema = toStructuralSchema(request.schema);
  if (!unsupported.has('schema') && !request.model.includes('amazon.nova')) {
    const jsonSchema = { name: replyName, schema: JSON.stringify(schema) };
    return { outputConfig: { textFormat: { type: 'json_schema', structure: { jsonSchema } } } };
  }
  if (unsupported.has('tool')) return {};
  // Nova does not accept these keywords at the root.
  const { additionalProperties: _closed, description: _description, ...json } = schema;
  const toolSpec = { name: replyName, description: 'Submits the reply.', inputSchema: { json: json as Json } };
  return { toolConfig: { tools: [{ toolSpec }], toolChoice: { tool: { name: replyName } } } };
}
