import OpenAI from 'openai';
import { openAiUrl } from '../config.ts';
import { isOpenAiReasoningModel } from '../models.ts';
import { type Attempt, limitedFetch, type Provider } from '../provider.ts';
import { createChatCompletion } from './chat-completions.ts';
import { createResponse } from './responses.ts';

/** Creates a provider for OpenAI, Ollama, vLLM, llama.cpp and compatible gateways. */
export function createOpenAiProvider(baseURL = openAiUrl): Provider {
  return (request, attempt) => {
    // Explicit values keep the SDK from sending OPENAI_* credentials from the environment to another server.
    const client = new OpenAI({
      baseURL,
      apiKey: attempt.apiKey ?? 'none',
      organization: null,
      project: null,
      maxRetries: 0,
      fetch: limitedFetch,
    });
    const send = needsResponses(request.model, attempt.unsupported) ? createResponse : createChatCompletion;
    return send(client, request, attempt);
  };
}

/**
 * OpenAI's reasoning models keep their reasoning between calls only on the Responses API, and from GPT-5.4 they cannot
 * both reason and call tools on Chat Completions. A gateway that routes by a prefix, as in `openai/gpt-5.6`, translates.
 */
function needsResponses(model: string, unsupported: Attempt['unsupported']): boolean {
  if (unsupported.has('responses')) return false;
  return unsupported.has('chatCompletions') || (isOpenAiReasoningModel(model) && !model.includes('/'));
}
