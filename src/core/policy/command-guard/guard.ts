import type { GuardRequest, GuardResult, GuardSettings } from '../../../contracts/config/guard.ts';
import type { ProgramCall } from './patterns.ts';

/**
 * Classifies a shell command or SQL text without running it. What cannot be shown to be read-only is never allowed.
 * Callers that will run the text must state its language in `shell`. `onCall` receives each call, possibly twice.
 */
export type CommandGuard = (request: GuardRequest, onCall?: (call: ProgramCall) => void) => GuardResult;

/**
 * Returns the command guard for a tenant's settings. The grammars and rules are loaded on first use.
 *
 * @param sqlBudget - Shared by all checks of this guard, so load one for each document. The default takes under a second.
 */
export async function loadCommandGuard(settings: GuardSettings, sqlBudget = 3_000_000): Promise<CommandGuard> {
  const { createChecker } = await import('./checker.ts');
  const check = await createChecker(settings, { remaining: sqlBudget });
  return (request, onCall) => check(request, { onCall });
}
