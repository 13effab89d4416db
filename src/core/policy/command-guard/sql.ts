import { loadModule, parseSync } from 'libpg-query';
import mysql from 'node-sql-parser/build/mysql.js';
import transactSql from 'node-sql-parser/build/transactsql.js';
import type { GuardResult, GuardSettings } from '../../../contracts/config/guard.ts';
import { compileGlobs, splitWords } from './patterns.ts';
import { allowed, checkDenylist, pickStrictest, refuse, review } from './results.ts';
import { credentialIdentifiers, destructiveStatement, readOnlyFunctions, refusedFunctions } from './rules/sql.ts';

/** `sql` means that the database product is unknown. */
export type SqlDialect = 'postgres' | 'mysql' | 'sql';

/** What the slow grammars may still spend on unusual statements, in characters read. Checks can share it. */
export interface SqlBudget {
  remaining: number;
}

/** Loads the PostgreSQL parser, which is WebAssembly. It must finish before `checkSql` is called. */
export const loadSqlParser = (): Promise<void> => loadModule();

const readOnlyFunction = compileGlobs(splitWords(readOnlyFunctions));
export const refusedFunction = compileGlobs(splitWords(refusedFunctions));
export const credentialIdentifier = compileGlobs(splitWords(credentialIdentifiers));
const notReadOnly = review('not-read-only', 'The SQL statement is not read-only.');
const unparsable = review('syntax', 'The SQL statement could not be parsed.');

/** Text that database products split into strings and comments differently. */
const dialectSpecificQuoting = /\\['"]|[#`[]|\/\*|--\S|\$\w*\$|\r(?!\n)/;

/** Parses SQL and classifies every statement and function call in it. */
export function checkSql(source: string, dialect: SqlDialect, settings: GuardSettings, budget: SqlBudget): GuardResult {
  const code = stripLiterals(source);
  const results = [
    checkDenylist([code], settings.denylist),
    checkKeywords(code),
    checkDialect(source, dialect, settings, budget),
  ];
  return pickStrictest(results);
}

function checkDialect(source: string, dialect: SqlDialect, settings: GuardSettings, budget: SqlBudget): GuardResult {
  if (dialect === 'postgres') return checkPostgres(unwrapReadOnlyTransaction(source), settings) ?? unparsable;
  if (dialect === 'mysql') return checkMysql(source, settings, budget) ?? unparsable;
  // SQL Server needs no semicolon before these statements. Other grammars read them as a column alias.
  if (/\b(shutdown|reconfigure|checkpoint|exec|execute)\b/i.test(stripLiterals(source))) return notReadOnly;
  const postgres = checkPostgres(source, settings);
  if (postgres && !dialectSpecificQuoting.test(source)) return postgres;
  const other =
    checkMysql(source, settings, budget) ?? checkWithGrammar(transactSql, source, settings, budget) ?? unparsable;
  return pickStrictest([postgres ?? allowed, other]);
}

/** Returns the statements of a script that is one read-only transaction, and any other script unchanged. */
function unwrapReadOnlyTransaction(source: string): string {
  const transaction = /^(?:begin|(?:begin|start)\s+transaction)\s+read\s+only;(.+;)\s*(?:commit|rollback);?$/is;
  return transaction.exec(source.trim())?.[1] ?? source;
}

/** Removes strings and comments. The content of MySQL's executable comments is kept. */
export const stripLiterals = (source: string) =>
  source.replace(/("[^"]*"|`[^`]*`)|'[^']*'|--\s.*|\/\*M?!\d*|\/\*[\s\S]*?\*\//g, (_, quotedName = ' ') => quotedName);

/** Restricts by keyword, so that a statement is also refused if no grammar accepts it. This check never permits. */
function checkKeywords(code: string): GuardResult {
  const statement = destructiveStatement.exec(code)?.[0].toLowerCase().replace(/\W+/g, ' ').trim();
  if (statement) return refuse(statement, `${statement.toUpperCase()} is destructive.`);
  const words = code
    .toLowerCase()
    .replace(/["`]/g, '')
    .replace(/\bmysql\s*\.\s*/g, 'mysql_')
    .split(/\W+/);
  // These tables are harmless if the query names their columns.
  if (words.includes('mysql_user') && /(?<!\()\*|\btable\b/i.test(code)) words.push('authentication_string');
  if (words.includes('pg_subscription') && /(?<!\()\*|\btable\b/i.test(code)) words.push('subconninfo');
  return pickStrictest(words.map(checkIdentifier));
}

function checkIdentifier(name: string): GuardResult {
  if (refusedFunction.test(name)) return refuse(`sql ${name}`, `${name} runs commands or writes files on the server.`);
  return credentialIdentifier.test(name) ? review('credentials', `${name} may contain credentials.`) : allowed;
}

function checkFunction(nameParts: readonly string[], { readOnlySqlFunctions }: GuardSettings): GuardResult {
  const name = nameParts
    .join('.')
    .toLowerCase()
    .replace(/^pg_catalog\./, '');
  if (readOnlySqlFunctions.some((known) => known.toLowerCase() === name)) return allowed;
  if (!name.includes('.') && readOnlyFunction.test(name)) return allowed;
  return review('sql-function', `The function ${name} is not known to be read-only.`);
}

type TreeNode = Record<string, unknown>;

/** Lists every object in a syntax tree. */
function listNodes(tree: unknown, nodes: TreeNode[] = []): TreeNode[] {
  if (typeof tree !== 'object' || tree === null) return nodes;
  if (!Array.isArray(tree)) nodes.push(tree as TreeNode);
  for (const child of Object.values(tree)) listNodes(child, nodes);
  return nodes;
}

const listStrings = (tree: unknown, key: string) =>
  listNodes(tree)
    .map((node) => node[key])
    .filter((value) => typeof value === 'string');

/** Returns undefined if the parser rejects the text. */
function tryParse(parse: () => unknown): TreeNode[] | undefined {
  try {
    return listNodes(parse());
  } catch {
    return undefined;
  }
}

/** The psql commands that describe objects. `\deu` and `\dRs` are left out because they show passwords. */
const psqlDescribeCommand = /^\\(l|list|d(?!eu|Rs)[A-Za-z]{0,6}|z|x|sf|sv|conninfo|timing)\+?( [\w.*"]+)?;?$/;

/** Lists the type of each statement in a text, such as `SelectStmt`. It is empty if PostgreSQL cannot parse the text. */
export function listPostgresStatements(source: string): string[] {
  const [root] = tryParse(() => parseSync(source)) ?? [];
  return ((root?.stmts ?? []) as { stmt: TreeNode }[]).flatMap(({ stmt }) => Object.keys(stmt));
}

function checkPostgres(source: string, settings: GuardSettings): GuardResult | undefined {
  if (psqlDescribeCommand.test(source.trim())) return allowed;
  const entries = tryParse(() => parseSync(source))?.flatMap((node) => Object.entries(node));
  if (entries === undefined) return undefined;
  return pickStrictest([
    ...entries.map(([type, node]) => checkPostgresNode(type, node as TreeNode, settings)),
    ...listAttributeCalls(entries).map((name) => checkFunction([name], settings)),
  ]);
}

/** The columns of the built-in functions that return rows. No built-in function has one of these names. */
const functionColumns = ['key', 'value', 'ordinality'];

/**
 * Lists the names that look like columns of a function in FROM, and can be calls. In `SELECT q.f FROM lower('x') q`, the
 * server calls `f('x')`, and some functions run their argument as SQL.
 *
 * @see "Using Composite Types in Queries" in the PostgreSQL manual.
 */
function listAttributeCalls(entries: readonly [string, unknown][]): string[] {
  const findNodes = (wanted: string): TreeNode[] =>
    entries.filter(([type]) => type === wanted).map(([, node]) => node as TreeNode);
  const functions = findNodes('RangeFunction').map(({ alias, coldeflist }) => ({
    alias: listStrings(alias, 'aliasname')[0],
    columns: [...functionColumns, ...listStrings(alias, 'sval'), ...listStrings(coldeflist, 'colname')],
  }));
  return findNodes('ColumnRef').flatMap(({ fields }) => {
    const [name = '', table] = listStrings(fields, 'sval').reverse();
    // Without an alias, the server derives a name from the expression.
    const isCall = functions.some(({ alias = table, columns }) => alias === table && !columns.includes(name));
    return table !== undefined && isCall ? name : [];
  });
}

function checkPostgresNode(type: string, node: TreeNode, settings: GuardSettings): GuardResult {
  switch (type) {
    case 'FuncCall':
      return checkFunction(listStrings(node.funcname, 'sval'), settings);
    case 'A_Indirection':
      // `(123).pg_terminate_backend` is a function call.
      return pickStrictest(listStrings(node.indirection, 'sval').map((name) => checkFunction([name], settings)));
    case 'ColumnRef': {
      const names = listStrings(node.fields, 'sval');
      const calls = names.slice(1).filter((name) => /^(pg_|lo_|nextval$|dblink)/.test(name));
      return pickStrictest([...names.map(checkIdentifier), ...calls.map((name) => checkFunction([name], settings))]);
    }
    case 'A_Const':
      // Settings are selected by a string.
      return listStrings(node, 'sval').some((text) => /^primary_conninfo$/i.test(text))
        ? checkIdentifier('primary_conninfo')
        : allowed;
    case 'RangeVar':
      return checkIdentifier(String(node.relname));
    case 'SelectStmt':
      if (node.fromClause && !node.whereClause && listStrings(node.targetList, 'sval').includes('pg_terminate_backend'))
        return refuse('terminate all sessions', 'The query ends sessions without a WHERE clause.');
      return allowed;
    case 'ExplainStmt':
    case 'VariableShowStmt':
      return allowed;
    case 'UpdateStmt':
      return node.whereClause ? notReadOnly : updateWithoutWhere;
    case 'DeleteStmt':
    case 'TruncateStmt':
    case 'DropStmt':
    case 'DropdbStmt':
      return refuse('sql data loss', 'The SQL statement deletes data.');
    case 'intoClause':
    case 'lockingClause':
      return notReadOnly;
    default:
      return type.endsWith('Stmt') ? notReadOnly : allowed;
  }
}

const updateWithoutWhere = refuse('update without where', 'The UPDATE statement changes every row.');

/** The grammar lacks many SHOW forms. Without parentheses, comments or escapes, they cannot contain a call or a query. */
const mysqlShowStatement =
  /^\s*(?:show\s(?!\s*create\s+user)(?:[\w\s.,=<>@]|'[\w %.-]*'|"[\w %.-]*"|`[\w -]*`|\bin ?\([\w\s',]*\))*|(?:desc|describe|use)\s+(?:[\w.]|`\w+`)+\s*)?$/i;

function checkMysql(source: string, settings: GuardSettings, budget: SqlBudget): GuardResult | undefined {
  const text = source.replaceAll('\\G', ';');
  // The server or the mysql client would run text that the grammar reads as a comment or a string.
  if (/\/\*(M?!|\+)|--\S|\\[^_%]|\r(?!\n)|^\s*(system|source|tee|pager|delimiter)\b/im.test(text))
    return review('syntax', 'The SQL contains an executable comment, an escape or a client command.');
  const statements = text.split(';');
  const firstQuery = statements.findIndex((statement) => !mysqlShowStatement.test(statement));
  if (firstQuery < 0) return allowed;
  const queries = statements
    .slice(firstQuery)
    .join(';')
    .replace(/^\s*explain(\s+analyze|\s+format\s*=\s*\w+)*\s/i, '');
  return checkWithGrammar(mysql, queries, settings, budget);
}

const maxParserReads = 500_000;
/** An ordinary statement needs about 30 reads per character, which cost no budget. */
const freeReadsPerCharacter = 100;
/** Building a syntax error takes as long as this many reads. */
const syntaxErrorCost = 100_000;
const overBudget = review('too-complex', 'Too many SQL statements before this one were invalid or deeply nested.');

/**
 * These grammars backtrack, so their run time grows exponentially with nesting. They have no limit of their own, so
 * they get a stand-in for the string that throws after too many reads.
 */
function limitReads(text: string, budget: SqlBudget): string {
  let reads = 0;
  function count<T>(value: T): T {
    if (++reads > maxParserReads) throw new RangeError('the statement is too complex');
    if (reads > freeReadsPerCharacter * text.length) budget.remaining -= 1;
    return value;
  }
  const limited = {
    length: text.length,
    trim: () => limited,
    charAt: (index: number) => count(text.charAt(index)),
    charCodeAt: (index: number) => count(text.charCodeAt(index)),
    substr: (start: number, length: number) => count(text.slice(start, start + length)),
    substring: (start: number, end: number) => text.slice(start, end),
  };
  return limited as unknown as string;
}

function checkWithGrammar(
  { Parser }: typeof mysql,
  source: string,
  settings: GuardSettings,
  budget: SqlBudget,
): GuardResult | undefined {
  if (budget.remaining < 0) return overBudget;
  const [root, ...nodes] =
    tryParse(() => ({ statements: [new Parser().astify(limitReads(source.trim(), budget))].flat() })) ?? [];
  if (root === undefined) {
    budget.remaining -= syntaxErrorCost;
    return undefined;
  }
  const statements = (root.statements as TreeNode[]).map(({ type, where }) => {
    if (type === 'update' && !where) return updateWithoutWhere;
    return type === 'select' ? allowed : notReadOnly;
  });
  const expressions = nodes.map((node) => {
    if (node.type === 'function') return checkFunction(listStrings(node.name, 'value'), settings);
    return node.type === 'into' || node.type === 'assign' || node.locking_read || node.table_hint
      ? notReadOnly
      : allowed;
  });
  return pickStrictest([...statements, ...expressions]);
}
