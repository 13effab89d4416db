// Derives what a provider's prompt cache would do with a series of requests.
import { hash } from 'node:crypto';
import type { CacheUse, Prompt } from './formats.ts';

const minuteMs = 60_000;

/**
 * The shortest prefix that is cached, and how long it is kept after its last use. The first match applies.
 *
 * @see https://platform.claude.com/docs/en/build-with-claude/prompt-caching
 * @see https://developers.openai.com/api/docs/guides/prompt-caching
 */
const vendorRules = [
  { models: /claude-(haiku-4-5|opus-4-[56])/, minTokens: 4096, lifetimeMs: 5 * minuteMs },
  { models: /claude-opus-4-7/, minTokens: 2048, lifetimeMs: 5 * minuteMs },
  { models: /claude-(opus-5|fable-5|mythos-5|sonnet-5-5|haiku-5-5)/, minTokens: 512, lifetimeMs: 5 * minuteMs },
  { models: /gpt-(5\.[6-9]|6)/, minTokens: 1024, lifetimeMs: 30 * minuteMs },
];
const usualRule = { minTokens: 1024, lifetimeMs: 5 * minuteMs };

/** Lists each prefix that ends with the instructions or a message, shortest first. `length` counts characters. */
function listPrefixes({ model, instructions, messages }: Prompt): { key: string; length: number }[] {
  let prefix = { key: model, length: 0 };
  return [instructions, ...messages].map((part) => {
    prefix = { key: hash('sha256', prefix.key + part), length: prefix.length + part.length };
    return prefix;
  });
}

/** The cache of a client that sets two breakpoints in every request: after its instructions, and at its end. */
export class PromptCache {
  readonly #expiryTimes = new Map<string, number>();

  /**
   * Reads the longest cached prefix of a request, and writes the rest.
   *
   * @returns A function that divides the request's input tokens, which are known only from the reply.
   */
  use(prompt: Prompt, now: number): (inputTokens: number) => CacheUse {
    const { minTokens, lifetimeMs } = vendorRules.find(({ models }) => models.test(prompt.model)) ?? usualRule;
    const prefixes = listPrefixes(prompt);
    const hit = prefixes.findLast(({ key }) => (this.#expiryTimes.get(key) ?? 0) > now);
    const whole = prefixes.at(-1);
    for (const prefix of [prefixes[0], hit, whole]) if (prefix) this.#expiryTimes.set(prefix.key, now + lifetimeMs);
    const share = hit && whole ? hit.length / whole.length : 0;
    return (inputTokens) => {
      if (inputTokens < minTokens) return { read: 0, written: 0 };
      const matched = Math.round(share * inputTokens);
      const read = matched < minTokens ? 0 : matched;
      return { read, written: inputTokens - read };
    };
  }
}
