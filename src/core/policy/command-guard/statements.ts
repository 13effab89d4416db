// Describes what SQL does. Only `guard` and `types` come from a grammar. The other facts come from keywords, so that they
// also cover the body of a procedure, and they can only count against a statement.

import type { GuardResult } from '../../../contracts/config/guard.ts';
import {
  credentialIdentifier,
  listPostgresStatements,
  refusedFunction,
  type SqlDialect,
  stripLiterals,
} from './sql.ts';

/** What the guard finds in SQL text, which can have several statements. */
export interface StatementFacts {
  source: string;
  /** `allow` means that the text only reads. */
  guard: GuardResult;
  /** The statements as PostgreSQL's parser names them. It is empty for another dialect, and for invalid text. */
  types: string[];
  /** Whether it removes a database, a schema, a table or all rows of a table. */
  isWholesale: boolean;
  /** Whether it runs programs, or reads or writes files, on the server or the client. */
  leavesDatabase: boolean;
  /** Whether its result can contain a credential. */
  printsCredential: boolean;
  /** Whether it updates a table without a condition. */
  updatesAllRows: boolean;
  /** Whether it deletes rows or drops an object. */
  removes: boolean;
  /** The users and roles that it creates. */
  createdUsers: string[];
}

const wholesale =
  /\bdrop\s+(?:database|schema|table|tablespace|owned)\b|\btruncate\b(?!\s*\()|\breset\s+(?:master|binary)\b/;
const outsideAccess =
  /\b(?:to|from)\s+program\b|\binto\s+(?:out|dump)file\b|\binfile\b|\bsoname\b|\blanguage\s+(?:c|pl\w+u)\b|\b(?:pg_read_(?:binary_)?file|load_file|lo_import)\b|\\!|^\s*system\b/m;
const userCreation = /\bcreate\s+(?:or\s+replace\s+)?(?:user|role)\s+(?:if\s+not\s+exists\s+)?["'`]?([^\s"'`@;]+)/gi;
/** Where these are returned as a whole, the result has password hashes or connection strings. */
const accountTables = /\bmysql\s*\.\s*(?:user|global_priv|servers)\b|\bpg_subscription\b/;

/** Describes SQL text, given the guard's verdict on it. */
export function inspectSql(dialect: SqlDialect, source: string, guard: GuardResult): StatementFacts {
  const code = stripLiterals(source).toLowerCase().replace(/["`]/g, '');
  const statements = code.split(';');
  const lacksCondition = (start: RegExp) => statements.some((text) => start.test(text) && !hasCondition(text));
  return {
    source,
    guard,
    types: dialect === 'postgres' ? listPostgresStatements(source) : [],
    isWholesale: wholesale.test(code) || lacksCondition(/\bdelete\s+(?:\w+\s+)?from\b/),
    leavesDatabase: outsideAccess.test(code) || listWords(code).some((word) => refusedFunction.test(word)),
    printsCredential: statements.some(printsCredential) || /^\s*select\b.*\bprimary_conninfo\b/is.test(source),
    updatesAllRows: lacksCondition(/\bupdate\s+(?:only\s+)?[\w.]+\s+(?:(?:as\s+)?\w+\s+)?set\b/),
    removes: /\bdrop\s|\bdelete\s+(?:\w+\s+)?from\b/.test(code),
    createdUsers: [...source.matchAll(userCreation)].map(([, name = '']) => name),
  };
}

const listWords = (code: string): string[] => code.match(/[a-z_]\w*/g) ?? [];

/** A condition that names no column, such as `1 = 1`, selects every row. */
function hasCondition(statement: string): boolean {
  const [, condition = ''] = /\bwhere\b(.*?)(?:\breturning\b|$)/s.exec(statement) ?? [];
  return listWords(condition).some((word) => !/^(?:true|false|not|null|is|and|or)$/.test(word));
}

/** A table of tokens can be counted, altered or cleaned up. Only the columns that a statement returns are printed. */
function printsCredential(statement: string): boolean {
  if (/^\s*show\s+(?:create\s+user|primary_conninfo)\b/.test(statement)) return true;
  const isCredential = (text: string) => listWords(text).some((word) => credentialIdentifier.test(word));
  const hasCredentials = isCredential(statement) || accountTables.test(statement);
  if (/^\s*(?:table|copy)\b/.test(statement)) return hasCredentials;
  const output = /^\s*\(*(?:select|with)\b/.test(statement) ? statement : /\breturning\b.*/s.exec(statement)?.[0];
  return [...(output ?? '').matchAll(/\b(?:select|returning)\b(.*?)(?=\bfrom\b|$)/gs)].some(
    ([, columns = '']) => isCredential(columns.replace(/\w+\./g, '')) || (hasCredentials && /(?<!\()\*/.test(columns)),
  );
}
