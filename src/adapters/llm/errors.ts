import * as z from 'zod';
import { formatIssues, MendgateError } from '../../contracts/common/errors.ts';
import type { LlmFailure } from '../../contracts/llm/call.ts';
import type { FailedCompletion } from '../../core/platform/ports/llm.ts';
import { refusalHint } from '../../views/llm/call.ts';
import type { LlmConfig } from './config.ts';
import { RefusalError, ResponseTooLargeError } from './provider.ts';

/** The fields that the errors of the three SDKs may have. */
interface SdkError extends Error {
  code?: unknown;
  status?: number;
  headers?: Headers;
  $metadata?: { httpStatusCode?: number };
  $response?: { headers?: Record<string, string> };
}

const apiHints = {
  timeout: "Use a faster model, or raise the task's timeoutSeconds and deadlineSeconds in the llm setting.",
  throttled: "Wait and retry. If this continues, check the provider's quota and your credit balance.",
  unavailable: 'Check that the LLM provider is running and reachable at LLM_BASE_URL.',
  unauthorized: 'Set LLM_API_KEY, or store a valid key as the secret llm-api-key.',
  rejected: "Check LLM_MODEL, the model's context size, and LLM_BASE_URL, which usually ends in /v1.",
  refused: refusalHint,
} satisfies Partial<Record<LlmFailure['reason'], string>>;
const bedrockHints = {
  ...apiHints,
  unavailable: 'Check that Amazon Bedrock is reachable in AWS_REGION.',
  unauthorized:
    'Check AWS_REGION and the AWS credentials, and allow bedrock:InvokeModel for the model and its inference profile.',
  rejected: 'Check that the model or inference profile exists in this region and that the account has access to it.',
};

/** Bedrock uses the same few statuses for these causes, so only the message tells them apart. */
const bedrockRefusals: readonly (readonly [message: RegExp, hint: string])[] = [
  [
    /marked by provider as Legacy|end of its life/i,
    'The model is Legacy or retired, and cannot be enabled. Choose an Active model from the Bedrock model catalog.',
  ],
  [
    /model identifier is invalid/i,
    'Check the ID of the model or inference profile, and that it exists in this Region.',
  ],
  [
    /use case details/i,
    "Submit Anthropic's use case form from the model's page in the Bedrock console, then wait 15 minutes.",
  ],
  [
    /not available for this account/i,
    'AWS has not opened this model to the account. Choose an earlier Active model, or ask AWS Support for access.',
  ],
  [
    /too many tokens per day/i,
    "The model's daily token quota is used up or zero, as in many new accounts. Look it up in Service Quotas. If it is zero, ask AWS Support to raise it.",
  ],
  [
    /AWS Marketplace|INVALID_PAYMENT_INSTRUMENT/i,
    'The account must subscribe to the model. Check its payment method, then call the model once as an administrator.',
  ],
  [
    /on-demand throughput isn.t supported/i,
    'Use the ID of an inference profile, which starts with global., us. or another geography.',
  ],
  [
    /service control policy/i,
    "Allow the model in the organization's policies, or choose an inference profile that stays in the allowed Regions.",
  ],
];

/** Returns the remedy for an error message with which Bedrock refuses a model to an account, if it is a known one. */
export const explainBedrockRefusal = (message: string): string | undefined =>
  bedrockRefusals.find(([pattern]) => pattern.test(message))?.[1];

/** Network errors that occur before anything is sent. */
const connectErrors = /^(ECONNREFUSED|ENOTFOUND|EAI_AGAIN|EHOSTUNREACH|ENETUNREACH|UND_ERR_CONNECT_TIMEOUT)$|CERT|SSL/;
/** After these statuses, the model may have run: a timeout, a model error or a gateway that gave up. */
const indeterminateStatuses = new Set([408, 424, 502, 504, 524]);
/** The statuses with which providers object to a request. Some also use them for an unknown model or a spent quota. */
const invalidRequestStatuses = new Set([400, 413, 422]);
/** Bedrock's daily quota and the spending limits of OpenAI and Anthropic have no `Retry-After`. A short wait does not help. */
const lastingLimit = /too many tokens per day|insufficient_quota|credit balance|API usage limits/i;
const lastingLimitSeconds = 3600;
/** The codes with which OpenAI and Azure decline a prompt before the model has read it. */
const policyCodes = /^(content_filter|invalid_prompt|(cyber|bio)_policy|\w*policy_violation)$/;
const malformedHint =
  'Check that LLM_BASE_URL is the address of that API. If it is, report this message as a defect of Mendgate.';

/** Converts anything that a provider threw to a failure with a corrective hint. */
export function toFailedAttempt(
  thrown: unknown,
  { provider, apiKey }: Pick<LlmConfig, 'provider' | 'apiKey'>,
): FailedCompletion {
  const fail = (reason: keyof typeof apiHints, text: string, mayBeBilled: boolean): FailedCompletion => {
    // Some servers repeat the key in their error message. Short keys are placeholders for local servers.
    const message = apiKey !== undefined && apiKey.length >= 8 ? text.replaceAll(apiKey, '[API key]') : text;
    const hint = provider === 'bedrock' ? (explainBedrockRefusal(message) ?? bedrockHints[reason]) : apiHints[reason];
    return { ok: false, failure: { reason, message, hint }, mayBeBilled };
  };
  const error: SdkError = thrown instanceof Error ? thrown : new Error(String(thrown));
  const cause = findRootCause(error);
  const status = error.status ?? error.$metadata?.httpStatusCode;
  if (thrown instanceof DOMException && thrown.name === 'TimeoutError')
    return { ...fail('timeout', 'the LLM did not answer in time', true), isUnanswered: true };
  if (error instanceof RefusalError || policyCodes.test(String(error.code))) {
    const usage = error instanceof RefusalError ? error.usage : undefined;
    const mayBeBilled = error instanceof RefusalError && usage === undefined;
    const message = `the model or its provider's filter declined the request for its content (${readMessage(error)})`;
    return { ...fail('refused', message, mayBeBilled), isInvalid: true, usage };
  }
  if (status !== undefined && status >= 300) {
    const message = `the LLM provider returned HTTP ${status}: ${readMessage(error)}`;
    const retryAfter = error.headers?.get('retry-after') ?? error.$response?.headers?.['retry-after'];
    const isLasting = lastingLimit.test(`${error.code} ${message}`);
    const isAboutAccess =
      isLasting ||
      /^model_(not_found|decommissioned)$/.test(String(error.code)) ||
      (provider === 'bedrock' && explainBedrockRefusal(message) !== undefined);
    const reason = error.name === 'ServiceQuotaExceededException' ? 'throttled' : classifyStatus(status);
    return {
      ...fail(reason, message, indeterminateStatuses.has(status)),
      ...(reason === 'rejected' && invalidRequestStatuses.has(status) && !isAboutAccess && { isInvalid: true }),
      retryAfterSeconds: Number(retryAfter) || (isLasting ? lastingLimitSeconds : 0),
    };
  }
  if (cause instanceof ResponseTooLargeError) return fail('rejected', "the LLM provider's response is too large", true);
  if (error instanceof z.ZodError || cause instanceof SyntaxError) {
    const problem = error instanceof z.ZodError ? formatIssues(error) : 'it is not JSON';
    const message = `the response does not follow the ${provider} API: ${problem}`;
    return { ok: false, failure: { reason: 'rejected', message, hint: malformedHint }, mayBeBilled: true };
  }
  if (
    error instanceof MendgateError ||
    error.name === 'CredentialsProviderError' ||
    error.message === 'Region is missing'
  )
    return fail('unauthorized', `cannot authenticate to the LLM provider: ${error.message}`, false);
  const message = `no response from the LLM provider: ${cause.message || cause.code}`;
  const wasConnected = !connectErrors.test(String(cause.code));
  return { ...fail('unavailable', message, wasConnected), ...(!wasConnected && { isUnanswered: true }) };
}

/** An SDK puts the status before the provider's message. */
const readMessage = ({ message }: Error) => message.replace(/^\d{3} /, '');
const findRootCause = (error: Error): SdkError => (error.cause instanceof Error ? findRootCause(error.cause) : error);

function classifyStatus(status: number): keyof typeof apiHints {
  if (status === 401 || status === 403) return 'unauthorized';
  if (status === 408) return 'timeout';
  if (status === 429) return 'throttled';
  return status >= 500 || status === 424 ? 'unavailable' : 'rejected';
}
