import type { GuardResult } from '../../../contracts/config/guard.ts';

const strictness = { allow: 0, review: 1, refuse: 2 };

/** The result for a read-only command. */
export const allowed: GuardResult = { verdict: 'allow', rule: 'read-only', reason: 'The command only reads.' };

/** Creates the result for a command that a human must review. */
export const review = (rule: string, reason: string): GuardResult => ({ verdict: 'review', rule, reason });

/** Creates the result for a command that must never run. */
export const refuse = (rule: string, reason: string): GuardResult => ({ verdict: 'refuse', rule, reason });

/** Returns the first of the strictest results, or `allowed` if there are none. */
export function pickStrictest(results: readonly GuardResult[]): GuardResult {
  return results.reduce((a, b) => (strictness[b.verdict] > strictness[a.verdict] ? b : a), allowed);
}

/** Refuses a command that contains a denylist entry as whole words. */
export function checkDenylist(words: readonly string[], denylist: readonly string[]): GuardResult {
  if (denylist.length === 0) return allowed;
  const normalize = (text: string) => ` ${text} `.toLowerCase().replace(/[\s;(),=]+/g, ' ');
  const command = normalize(words.join(' '));
  const entry = denylist.find((candidate) => command.includes(normalize(candidate)));
  return entry === undefined ? allowed : refuse(`denylist: ${entry}`, `"${entry}" is on the denylist.`);
}
