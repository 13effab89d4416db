import type { GuardRequest, GuardResult, GuardSettings } from '../../../contracts/config/guard.ts';
import { splitWords } from './patterns.ts';
import { createProgramChecker, type Language, type NestedChecks } from './programs.ts';
import { allowed, pickStrictest, refuse, review } from './results.ts';
import { readOnlyMongoMethods } from './rules/databases.ts';
import { checkShell, type ShellContext } from './shell.ts';
import { checkSql, loadSqlParser, type SqlBudget } from './sql.ts';
import { unknownText } from './words.ts';

const maxLength = 8192;
const maxArguments = 256;
/** Bounds the work for one request, in characters checked. Calls and slow SQL grammars have a fixed cost too. */
const budget = 100_000;
const callCost = 200;
const slowGrammarCost = 5000;
const tooComplex = refuse('too-complex', 'The command is too long or too complex to check. Split it.');

const languages = new Map<string, Language>([
  ...['bash', 'sh', 'dash', 'posix', 'shell'].map((name) => [name, 'shell'] as const),
  ...['postgres', 'postgresql', 'psql'].map((name) => [name, 'postgres'] as const),
  ...['mysql', 'mariadb'].map((name) => [name, 'mysql'] as const),
  ...['sql', 'odbc', 'mssql', 'sqlite'].map((name) => [name, 'sql'] as const),
]);

const sqlStart =
  /^\s*(--\s|\/\*|(select|table|with|show|explain|describe|insert|update|delete|drop|truncate\s+table|alter|create|grant|revoke|copy|begin)[\s;])/i;

/** Control characters and invisible formatting, which make a command look different to its reviewer. */
const hiddenCharacter = /[^\P{Cc}\t\n\r]|\r(?!\n)|\p{Cf}/u;

/** Follows one check. Each function can receive the same thing twice. */
export interface Observer {
  onCall?: NestedChecks['onCall'];
  /** Receives the result for each call and for each piece of code, the innermost first. */
  onResult?(result: GuardResult, code?: { language: Language; source: string }): void;
  /** See {@link ShellContext}. */
  secretText?: string;
}

/** Implements `loadCommandGuard`. */
export async function createChecker(
  settings: GuardSettings,
  sqlBudget: SqlBudget,
): Promise<(request: GuardRequest, observer: Observer) => GuardResult> {
  await loadSqlParser();
  const checkProgram = createProgramChecker(settings);

  return ({ command, shell }, observer) => {
    if (command.length > maxLength) return tooComplex;
    if (command.trim() === '') return review('syntax', 'The command is empty.');
    if (hiddenCharacter.test(command)) return refuse('hidden-code', 'The command contains invisible characters.');
    const nested = createNestedChecks(checkProgram, settings, sqlBudget, observer);
    const language = languages.get(shell?.toLowerCase() ?? (sqlStart.test(command) ? 'sql' : 'shell'));
    if (language) return nested.code(language, command);
    return pickStrictest([
      review('unknown-shell', `The guard has no grammar for ${shell}.`),
      nested.code('shell', command),
    ]);
  };
}

function createNestedChecks(
  checkProgram: ReturnType<typeof createProgramChecker>,
  settings: GuardSettings,
  sqlBudget: SqlBudget,
  { onCall, onResult, secretText }: Observer,
): NestedChecks {
  let remaining = budget;
  const nested: NestedChecks = {
    onCall,
    invocation(invocation) {
      remaining -= invocation.words.reduce((sum, word) => sum + word.length, callCost);
      const result =
        remaining < 0 || invocation.words.length > maxArguments ? tooComplex : checkProgram(invocation, nested);
      onResult?.(result);
      return result;
    },
    code(language, source) {
      remaining -= source.length + (language === 'mysql' || language === 'sql' ? slowGrammarCost : 0);
      const result = remaining < 0 ? tooComplex : checkCode(language, source, shell, settings, sqlBudget);
      onResult?.(result, { language, source });
      return result;
    },
  };
  const shell: ShellContext = {
    checkInvocation: nested.invocation,
    trustedServers: settings.trustedServers ?? [],
    exported: new Set(),
    secretText,
  };
  return nested;
}

function checkCode(
  language: Language,
  source: string,
  shell: ShellContext,
  settings: GuardSettings,
  sqlBudget: SqlBudget,
): GuardResult {
  if (source.length > maxLength) return tooComplex;
  if (source.includes(unknownText)) {
    const reason = 'The code is produced at run time, so it cannot be checked.';
    return language === 'shell' ? refuse('hidden-code', reason) : review('dynamic', reason);
  }
  switch (language) {
    case 'shell':
      return checkShell(source, shell);
    case 'sed':
      return checkSed(source);
    case 'awk':
      return checkAwk(source);
    case 'mongodb':
      return checkMongo(source);
    default:
      return checkSql(source, language, settings, sqlBudget);
  }
}

// These languages are not parsed in full. Each check accepts a small read-only subset, and the rest needs review.

/** A bracket expression must not contain the delimiter, because implementations disagree on whether it ends there. */
const sedExpression = (delimiter: string) => String.raw`(?:\\.|\[[^\]\n${delimiter}]*\]|[^\\\n[${delimiter}])*`;
const sedSubstitution = (d: string) => String.raw`s[${d}]${sedExpression(d)}[${d}](?:\\.|[^\\\n${d}])*[${d}][gpiI\d]*`;
const readOnlySedToken = new RegExp(
  [String.raw`[\s\d$,;!~+{}=pPdDqQnNhHgGxlI]`, `/${sedExpression('/')}/`, ...[...'/|#,@:'].map(sedSubstitution)].join(
    '|',
  ),
  'gy',
);

/** Allows sed scripts that only select, substitute and print. */
function checkSed(script: string): GuardResult {
  if (script.replace(readOnlySedToken, '') === '') return allowed;
  return review('sed-script', 'The sed script may write files or run commands.');
}

/** Allows awk programs that have no way to open a file or start a command. */
function checkAwk(program: string): GuardResult {
  const code = program.replace(/"(?:\\.|[^"\\])*"/g, '""');
  // A quote inside a regular expression or a comment would make code look like a string.
  const redirects = /[/#]/.test(code) ? /print.*[>|]/s.test(program) : /print[^;}]*[>|]/.test(code);
  if (!redirects && !/system|getline|ENVIRON|ARGV|SYMTAB|@|\\\n/.test(program)) return allowed;
  return review('awk-program', 'The awk program may open files or run commands.');
}

const mongoMethods = new Set(splitWords(readOnlyMongoMethods));

/** Allows MongoDB shell expressions that only call read-only methods by name. */
function checkMongo(script: string): GuardResult {
  const destructive = /\b(drop\w*|deleteMany|remove|shutdownServer)\s*\(/.exec(script)?.[1];
  if (destructive) return refuse(`mongodb ${destructive}`, `${destructive}() is destructive.`);
  if (/^show (dbs|databases|collections)$/.test(script)) return allowed;
  const text = script.replace(
    /(?:admin|run)Command\(\s*\{?\s*['"]?(ping|serverStatus|replSetGetStatus|listDatabases)\b/g,
    'stats(',
  );
  const methods = [...text.matchAll(/(\w{0,40})\(/g)].map((match) => match[1] ?? '');
  const isIndirect =
    /[`=\\+]|\$(out|merge|where|function)|system\.|process|[(,]\s*(db|rs|sh)\b(?![\w.]*\()|:\s*(db|rs|sh)\b/.test(text);
  if (methods.length > 0 && !isIndirect && methods.every((method) => mongoMethods.has(method))) return allowed;
  return review('mongodb-script', 'The MongoDB script is not known to be read-only.');
}
