// The guard's verdict says whether a command may run unattended. A model's command is always read by a user, so its judge
// needs the facts behind the verdict instead.

import type { GuardResult, GuardSettings } from '../../../contracts/config/guard.ts';
import type { Observer } from './checker.ts';
import type { ProgramCall } from './patterns.ts';
import { checkDenylist } from './results.ts';
import type { SqlDialect } from './sql.ts';
import type { StatementFacts } from './statements.ts';

/** Stands for the value of an environment variable that has a credential. */
export const secretText = 'MENDGATESECRET';

/** What the guard finds in a shell command. Variables are expanded as far as that is possible. */
export interface ScriptFacts {
  guard: GuardResult;
  /** Every call, including those in wrappers and nested scripts. */
  calls: ProgramCall[];
  /** The result for each call and script, apart from those for SQL. */
  results: GuardResult[];
  /** The SQL that its database clients are given. */
  statements: StatementFacts[];
}

/** Takes commands apart without running them. */
export interface CommandInspector {
  trustedServers: readonly string[];
  /** Whether a command contains an entry of the owner's denylist. */
  isDenied(words: readonly string[]): boolean;
  /** Whether a shell command only reads, and uses no credential of its environment. */
  isPlainRead(command: string): boolean;
  inspectScript(command: string): ScriptFacts;
  inspectStatement(dialect: SqlDialect, source: string): StatementFacts;
}

/** Each inspection has a budget of its own, so that its result does not depend on earlier ones. */
const sqlBudget = 1_000_000;

/** Returns the inspector for a tenant's settings. The grammars and rules are loaded on first use. */
export async function loadCommandInspector(settings: GuardSettings): Promise<CommandInspector> {
  const [{ createChecker }, { inspectSql }] = await Promise.all([import('./checker.ts'), import('./statements.ts')]);
  const budget = { remaining: 0 };
  const check = await createChecker(settings, budget);
  return {
    trustedServers: settings.trustedServers ?? [],
    isDenied: (words) => checkDenylist(words, settings.denylist).verdict === 'refuse',
    isPlainRead(command) {
      budget.remaining = sqlBudget;
      return check({ command, shell: 'sh' }, {}).verdict === 'allow';
    },
    inspectStatement(dialect, source) {
      budget.remaining = sqlBudget;
      return inspectSql(dialect, source, check({ command: source, shell: dialect }, {}));
    },
    inspectScript(command) {
      budget.remaining = sqlBudget;
      const calls: ProgramCall[] = [];
      const results: GuardResult[] = [];
      const statements: StatementFacts[] = [];
      const onResult: Observer['onResult'] = (result, code) => {
        if (code?.language === 'postgres' || code?.language === 'mysql' || code?.language === 'sql')
          statements.push(inspectSql(code.language, code.source, result));
        else results.push(result);
      };
      const guard = check({ command, shell: 'sh' }, { secretText, onCall: (call) => calls.push(call), onResult });
      // The result for a statement also becomes that of the calls around it.
      const isOwn = (result: GuardResult) => !statements.some((statement) => statement.guard === result);
      return { guard, calls, results: [...results, guard].filter(isOwn), statements };
    },
  };
}
