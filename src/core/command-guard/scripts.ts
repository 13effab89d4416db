import type { GuardResult } from '../../contracts/config/guard.ts';
import { splitWords } from './patterns.ts';
import { readOnlyMongoMethods } from './rules/databases.ts';
import { allowed, refuse, review } from './verdict.ts';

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
export function checkSed(script: string): GuardResult {
  if (script.replace(readOnlySedToken, '') === '') return allowed;
  return review('sed-script', 'The sed script may write files or run commands.');
}

/** Allows awk programs that have no way to open a file or start a command. */
export function checkAwk(program: string): GuardResult {
  const code = program.replace(/"(?:\\.|[^"\\])*"/g, '""');
  // A quote inside a regular expression or a comment would make code look like a string.
  const redirects = /[/#]/.test(code) ? /print.*[>|]/s.test(program) : /print[^;}]*[>|]/.test(code);
  if (!redirects && !/system|getline|ENVIRON|ARGV|SYMTAB|@|\\\n/.test(program)) return allowed;
  return review('awk-program', 'The awk program may open files or run commands.');
}

const mongoMethods = new Set(splitWords(readOnlyMongoMethods));

/** Allows MongoDB shell expressions that only call read-only methods by name. */
export function checkMongo(script: string): GuardResult {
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
