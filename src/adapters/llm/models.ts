// What a model's name says about the requests that it accepts. Any other rule is learned from a rejected request.
import type { CompletionRequest } from '../../core/platform/ports/llm.ts';
import type { Attempt } from './provider.ts';

/** Returns a version as a number that can be compared: 4.6 is 406. */
function readVersion(pattern: RegExp, model: string): number | undefined {
  const [, major, minor = 0] = pattern.exec(model) ?? [];
  return major === undefined ? undefined : Number(major) * 100 + Number(minor);
}

/** A date can follow the major version, as in `claude-sonnet-4-20250514`. */
const getClaudeVersion = (model: string) => readVersion(/claude-(?:[a-z]+-)?(\d+)(?:[-.](\d\d?)\b)?/, model);
/** Azure calls GPT-3.5 `gpt-35`. */
const getGptVersion = (model: string) => readVersion(/\bgpt-(?!35)(\d+)(?:[-.](\d\d?)\b)?/, model);
const oSeries = /(^|[/.])o\d\b/;

/** Whether a model is one of Anthropic's. */
export const isClaude = (model: string): boolean => getClaudeVersion(model) !== undefined;

/** Whether a model is one that OpenAI does not publish the weights of. */
export const isOpenAiModel = (model: string): boolean => getGptVersion(model) !== undefined || oSeries.test(model);

/** Whether a model is one of Mistral's, such as Magistral or Devstral. */
export const isMistral = (model: string): boolean => /[a-z]stral|[mp]ixtral/i.test(model);

/** Whether a model is known to reply without thinking first, or to think only with a fixed budget, which is not sent. */
export function lacksReasoning(model: string): boolean {
  if (isClaude(model)) return Number(getClaudeVersion(model)) < 406;
  if (isOpenAiModel(model)) return Number(getGptVersion(model)) < 500 || model.includes('-chat');
  return /nova-(micro|lite|pro|premier)|llama-?[234]|qwen2|mistral-large-2/i.test(model);
}

/** Whether a model is GPT-5, a later one or of the o-series. */
export const isOpenAiReasoningModel = (model: string): boolean => isOpenAiModel(model) && !lacksReasoning(model);

/** Whether a model of OpenAI caches only up to a breakpoint, as GPT-5.6 and later do. Earlier ones cache any prefix. */
export const needsCacheBreakpoint = (model: string): boolean =>
  !isOpenAiModel(model) || Number(getGptVersion(model)) >= 506;

/** The request parameters that control how a model thinks. */
export interface Thinking extends Pick<CompletionRequest, 'effort' | 'temperature' | 'maxTokens'> {
  thinking?: { type: 'adaptive' };
}

/**
 * Selects the parameters that a model accepts. Claude takes an effort from version 4.6, and thinks by default from
 * version 5. It rejects a temperature while it thinks, and always from version 4.7, as OpenAI's reasoning models do.
 *
 * @see Amazon Bedrock User Guide, "Adaptive thinking" and "Extended thinking".
 */
export function selectThinking(request: CompletionRequest, unsupported: Attempt['unsupported']): Thinking {
  const { model, maxTokens, reasoningTokens = 0 } = request;
  const temperature = unsupported.has('temperature') ? undefined : request.temperature;
  if (lacksReasoning(model)) return { temperature, maxTokens };
  const claude = getClaudeVersion(model) ?? 0;
  const effort = unsupported.has('effort') ? undefined : request.effort;
  const isAskedToThink = effort !== undefined && claude > 0 && claude < 500;
  return {
    effort,
    maxTokens: maxTokens + (unsupported.has('reasoningTokens') ? 0 : reasoningTokens),
    ...(isAskedToThink && { thinking: { type: 'adaptive' } }),
    ...(!isAskedToThink && claude < 407 && !isOpenAiModel(model) && { temperature }),
  };
}
