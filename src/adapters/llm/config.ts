import ipaddr from 'ipaddr.js';
import * as z from 'zod';
import { formatIssues, MendgateError } from '../../contracts/common/errors.ts';
import type { LlmTier } from '../../contracts/llm/call.ts';
import { parseModelList } from '../../shared/llm/bedrock-model.ts';

/** The endpoint of the provider `openai`, unless another is configured. */
export const openAiUrl = 'https://api.openai.com/v1';

const Provider = z.enum(['openai', 'anthropic', 'bedrock']);
const modelList = /[^\s,]/;
const Environment = z.object({
  LLM_PROVIDER: Provider.default('openai'),
  LLM_BASE_URL: z
    .url({ protocol: /^https?$/, error: 'must be an http or https URL' })
    .refine((url) => !/^[^/]*\/\/[^/]*@/.test(url), 'must not contain credentials; use LLM_API_KEY')
    .optional(),
  LLM_MODEL: z
    .string({ error: 'is required with LLM_BASE_URL or LLM_CHEAP_MODEL' })
    .max(300)
    .regex(modelList, 'must name a model'),
  LLM_CHEAP_MODEL: z.string().max(300).regex(modelList, 'must name a model').optional(),
  LLM_API_KEY: z.string().max(8192).optional(),
  AWS_REGION: z.string().optional(),
});

/** Selects a provider and its models. */
export interface LlmConfig {
  /** `openai` stands for any OpenAI-compatible server. */
  provider: z.infer<typeof Provider>;
  /** The models of each tier, the preferred one first. */
  models: Record<LlmTier, readonly string[]>;
  /** Defaults to the provider's public endpoint. */
  baseUrl?: string | undefined;
  /** Takes precedence over the secret store. */
  apiKey?: string | undefined;
  /** Bedrock's Region. Defaults to the AWS SDK's. */
  region?: string | undefined;
}

/**
 * Reads the `LLM_*` environment variables. Empty values count as unset.
 *
 * @param guide - Where the user can read how to configure an LLM. The hint of an error names it.
 * @returns Undefined if no LLM is configured.
 * @throws MendgateError `InvalidInput` if the configuration is incomplete or invalid.
 */
export function readLlmConfig(
  env: Readonly<Record<string, string | undefined>>,
  guide?: string,
): LlmConfig | undefined {
  const values = Object.fromEntries(Environment.keyof().options.map((name) => [name, env[name]?.trim() || undefined]));
  if (!values.LLM_MODEL && !values.LLM_CHEAP_MODEL && !values.LLM_BASE_URL) return undefined;
  const hint = `For example: LLM_BASE_URL=http://127.0.0.1:11434/v1 LLM_MODEL=qwen2.5:7b.${guide ? ` See ${guide}.` : ''}`;
  const parsed = Environment.safeParse(values);
  if (!parsed.success) throw new MendgateError('InvalidInput', formatIssues(parsed.error), hint);
  // Incident data must not go to a hosted provider because the URL of a local one was forgotten.
  if (!values.LLM_BASE_URL && !values.LLM_PROVIDER)
    throw new MendgateError('InvalidInput', 'LLM_MODEL needs LLM_BASE_URL or LLM_PROVIDER', hint);
  const { LLM_PROVIDER: provider, LLM_MODEL: strong, LLM_CHEAP_MODEL: cheap = strong } = parsed.data;
  const { LLM_BASE_URL: baseUrl, LLM_API_KEY: apiKey, AWS_REGION: region } = parsed.data;
  return {
    provider,
    models: { cheap: parseModelList(cheap), strong: parseModelList(strong) },
    baseUrl,
    apiKey,
    region,
  };
}

/** Whether the provider is an OpenAI-compatible server with a private address or name, such as Ollama or vLLM. */
export function isSelfHosted({ provider, baseUrl }: LlmConfig): boolean {
  if (provider !== 'openai' || baseUrl === undefined) return false;
  const host = new URL(baseUrl).hostname.replace(/^\[|\]$/g, '');
  if (ipaddr.isValid(host)) return ipaddr.process(host).range() !== 'unicast';
  return /^[^.]+$|\.(localhost|local|internal|svc|lan|home\.arpa)$/.test(host);
}
