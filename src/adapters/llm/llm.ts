import { setTimeout as sleep } from 'node:timers/promises';
import { transientReasons } from '../../contracts/llm/call.ts';
import type { Secrets } from '../../core/platform/ports/configuration.ts';
import type { Completion, CompletionRequest, FailedCompletion, Llm } from '../../core/platform/ports/llm.ts';
import { isRecording } from '../../shared/llm/recording.ts';
import { isSelfHosted, type LlmConfig } from './config.ts';
import { disabledLlm } from './disabled.ts';
import { toFailedAttempt } from './errors.ts';
import { isOpenAiReasoningModel, lacksReasoning } from './models.ts';
import { optionalFeatures, type Provider } from './provider.ts';

/** Dependencies of {@link createLlm}. */
export interface LlmDependencies {
  /** Holds `llm-api-key`. It is read for every request, so a rotated key needs no restart. */
  secrets?: Secrets | undefined;
  /** Waits between attempts. */
  wait?(milliseconds: number): Promise<void>;
}

type Feature = keyof typeof optionalFeatures;
const features = Object.keys(optionalFeatures) as Feature[];

/** An SDK is loaded on first use, to keep it out of the startup time of every command. */
const providers: Record<LlmConfig['provider'], (config: LlmConfig) => Promise<Provider>> = {
  openai: async ({ baseUrl }) => (await import('./openai/provider.ts')).createOpenAiProvider(baseUrl),
  anthropic: async ({ baseUrl }) => (await import('./anthropic.ts')).createAnthropicProvider(baseUrl),
  bedrock: async ({ baseUrl, region }) => (await import('./bedrock.ts')).createBedrockProvider(baseUrl, region),
};

const jitter = 0.1;
const maxDelaySeconds = 60;
/**
 * Bedrock can take minutes to compile a schema that it has not seen for a day. After a timeout, every model therefore
 * gets a forced tool call for this long, which needs no compilation.
 */
const schemaCompilationMilliseconds = 300_000;

/** Creates the `Llm` port, with the same timeouts, retries and error handling for every provider. */
export function createLlm(config: LlmConfig | undefined, { secrets, wait = sleep }: LlmDependencies = {}): Llm {
  if (config === undefined) return disabledLlm;
  let loading: Promise<Provider> | undefined;
  const unsupportedByModel = new Map<string, ReadonlySet<Feature>>();
  let avoidSchemaUntil = 0;
  const complete: Llm['complete'] = async (request) => {
    loading ??= providers[config.provider](config);
    const provider = await loading;
    const deadline = performance.now() + request.deadlineSeconds * 1000;
    for (let attempt = 1; ; attempt++) {
      const timeout = Math.min(request.timeoutSeconds * 1000, deadline - performance.now());
      const signal = AbortSignal.timeout(Math.max(0, Math.ceil(timeout)));
      const avoided = new Set<Feature>(performance.now() < avoidSchemaUntil ? ['schema'] : []);
      const result = await sendRequest({ provider, config, secrets, unsupportedByModel, avoided }, request, signal);
      if (result.ok || result.rejectsTools || !transientReasons.has(result.failure.reason)) return result;
      if (config.provider === 'bedrock' && request.schema && result.failure.reason === 'timeout')
        avoidSchemaUntil = performance.now() + schemaCompilationMilliseconds;
      if (attempt >= request.retry.attempts) return result;
      const delay = Math.max(computeBackoffSeconds(request.retry, attempt), result.retryAfterSeconds ?? 0) * 1000;
      if (performance.now() + delay >= deadline || !(await request.beforeRetry(result))) return result;
      await wait(delay);
    }
  };
  const recording = config.models.strong.find(isRecording);
  if (recording !== undefined) return { models: undefined, recording, complete };
  // An endpoint of its own serves only the runtime API.
  const hasLifecycle = config.provider === 'bedrock' && config.baseUrl === undefined;
  const readRetirement = async (model: string) =>
    (await import('./bedrock-lifecycle.ts')).readBedrockRetirement(model, config.region);
  return {
    models: config.models,
    provider: config.provider,
    isSelfHosted: isSelfHosted(config),
    complete,
    loadPriceList: async (at) => (await import('./price-list.ts')).createPriceList(config, at),
    ...(hasLifecycle && { readRetirement }),
  };
}

function computeBackoffSeconds({ initialDelaySeconds }: CompletionRequest['retry'], attempt: number): number {
  return Math.min(initialDelaySeconds * 2 ** (attempt - 1) * (1 + jitter * (2 * Math.random() - 1)), maxDelaySeconds);
}

interface Connection {
  provider: Provider;
  config: LlmConfig;
  secrets: Secrets | undefined;
  /** The features that each model has rejected since the process started. */
  unsupportedByModel: Map<string, ReadonlySet<Feature>>;
  /** The features that this request does without. */
  avoided: ReadonlySet<Feature>;
}

/** Matches an error about one reply schema, which says nothing about the model's support for others. */
const schemaSpecificError = /\bschema\b|grammar/i;

const contextError = /context.(size|length|window)|(prompt|input) is too long|too many input tokens/i;
const toolError = /tool|function|jinja|schema|grammar/i;

/** Whether leaving out a feature could change the request. */
function isUsed(feature: Feature, request: CompletionRequest, provider: LlmConfig['provider']): boolean {
  const { model, schema, cache, effort, reasoningTokens, messages } = request;
  if (feature === 'chatCompletions' || feature === 'legacyMaxTokens') return provider === 'openai';
  if (feature === 'responses') return provider === 'openai' && isOpenAiReasoningModel(model);
  if (feature === 'cache') return cache === true;
  if (feature === 'effort') return effort !== undefined;
  if (feature === 'reasoningTokens') return Boolean(reasoningTokens) && !lacksReasoning(model);
  if (feature === 'reasoning') return messages.some(({ original }) => original !== undefined);
  return schema !== undefined || !['strict', 'schema', 'tool'].includes(feature);
}

/**
 * Sends a request. If the model rejects an optional feature, which is not billed, sends it again without that. The
 * feature is remembered once a request without it succeeds.
 */
async function sendRequest(
  { provider, config, secrets, unsupportedByModel, avoided }: Connection,
  request: CompletionRequest,
  signal: AbortSignal,
): Promise<Completion | FailedCompletion> {
  const remembered = new Set(unsupportedByModel.get(request.model));
  const unsupported = new Set([...remembered, ...avoided]);
  let { apiKey } = config;
  for (;;) {
    try {
      if (config.provider !== 'bedrock') apiKey ??= (await secrets?.read('llm-api-key'))?.[0]?.trim() || undefined;
      const completion = await provider(request, { signal, apiKey, unsupported });
      unsupportedByModel.set(request.model, new Set([...(unsupportedByModel.get(request.model) ?? []), ...remembered]));
      return completion;
    } catch (error) {
      const failed = toFailedAttempt(signal.aborted ? signal.reason : error, { ...config, apiKey });
      const { reason, message } = failed.failure;
      const isAboutTools = request.tools !== undefined && toolError.test(message);
      // llama.cpp answers 500 if it cannot use tools, and Bedrock 424 if a model has written an invalid call.
      if ((isAboutTools && message.includes('HTTP 500')) || (request.tools && message.includes('HTTP 424')))
        return { ...failed, rejectsTools: true };
      if (reason !== 'rejected' || failed.mayBeBilled) return failed;
      // A prompt that is too long may still fit without the room for reasoning.
      const isTooLong = contextError.test(message);
      const feature = (isTooLong ? ['reasoningTokens' as const] : features).find(
        (name) =>
          !unsupported.has(name) && isUsed(name, request, config.provider) && optionalFeatures[name].test(message),
      );
      if (feature === undefined && isTooLong) return { ...failed, isTooLong };
      if (feature === undefined) return isAboutTools ? { ...failed, rejectsTools: true } : failed;
      unsupported.add(feature);
      if (feature !== 'reasoning' && !isTooLong && !schemaSpecificError.test(message)) remembered.add(feature);
    }
  }
}
