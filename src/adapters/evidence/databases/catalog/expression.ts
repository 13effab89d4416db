// Writes the expressions of a query again from their syntax tree, and refuses all that is not listed.
import type { A_Const, A_Expr, CaseExpr, FuncCall, Node, SelectStmt, SubLink, TypeCast } from 'libpg-query';
import { type Dialect, findListed, maxDefinitionLength, quoteText, Refusal, type Value } from './dialect.ts';

/** What the names in an expression refer to. */
export interface Names {
  dialect: Dialect;
  /** @throws Refusal if no relation in scope has such a column. */
  findColumn(path: readonly string[]): Value;
  compileSubquery(select: SelectStmt): { sql: string; columns: Value[] };
  /** @throws Refusal if the statement has too many. Each can take the memory of a number with 131,072 digits. */
  countValue(): void;
}

const maxBuiltLength = 1000;
/** The arguments that a function copies many times. The server builds the whole result before it is cut. */
const repeatedArguments: Record<string, number[]> = { replace: [2], concat_ws: [0], array_to_string: [1, 2] };
const maxRepeatedBytes = 5;

/** Returns the parts of a qualified name. Those that are not names, such as `*`, are empty. */
export const listNames = (parts: readonly Node[] = []): string[] =>
  parts.map((part) => ('String' in part ? (part.String.sval ?? '').toLowerCase() : ''));

const getBuiltInName = (parts: readonly Node[] | undefined): string =>
  listNames(parts)
    .join('.')
    .replace(/^pg_catalog\./, '');

/** Refuses a construct, and says which ones are allowed. */
export function refuseSyntax(construct: string): never {
  throw new Refusal(
    `${construct} is not allowed. Write one SELECT in standard SQL, with joins, subqueries, WITH, UNION, GROUP BY, ` +
      'ORDER BY, LIMIT, CASE, IN, LIKE and comparisons.',
  );
}

/** Refuses a node that has more than its caller has read, such as a window or a locking clause. */
export function refuseRest(rest: object): void {
  const field = Object.keys(rest).find((key) => !/location$|list_(?:start|end)$/.test(key));
  if (field !== undefined) refuseSyntax(`The query's ${field}`);
}

/** Returns the SQL of a value that is computed with, compared or sorted. */
export function useValue({ sql, name, masked, unavailable }: Value): string {
  if (unavailable) throw unavailable;
  if (masked === undefined) return sql;
  throw new Refusal(
    `${name} is masked after it is read, so it can only be selected as it is. Filter and sort by other columns.`,
  );
}

/** Writes an expression whose value is not returned as it is. */
export const compileOperand = (node: Node | undefined, names: Names): string => useValue(compileValue(node, names));

const compileList = (nodes: readonly Node[] | undefined, names: Names, separator = ', '): string =>
  (nodes ?? []).map((node) => compileOperand(node, names)).join(separator);

/** Writes an expression that a query may return. */
export function compileValue(node: Node | undefined, names: Names): Value {
  if (node === undefined) return refuseSyntax('An operator without two operands');
  names.countValue();
  if ('A_Const' in node) return compileConstant(node.A_Const, names.dialect);
  if ('ColumnRef' in node) return names.findColumn(listNames(node.ColumnRef.fields));
  if ('FuncCall' in node) return compileCall(node.FuncCall, names);
  if ('TypeCast' in node) return compileCast(node.TypeCast, names);
  if ('SubLink' in node) return compileSubLink(node.SubLink, names);
  // `user` is a keyword for the parser, and a column in MySQL.
  if ('SQLValueFunction' in node && node.SQLValueFunction.op === 'SVFOP_USER') return names.findColumn(['user']);
  return { name: 'value', sql: `(${compileOperation(node, names)})` };
}

function compileOperation(node: Node, names: Names): string {
  if ('A_Expr' in node) return compileOperator(node.A_Expr, names);
  if ('CaseExpr' in node) return compileCase(node.CaseExpr, names);
  if ('CoalesceExpr' in node) return `coalesce(${compileList(node.CoalesceExpr.args, names)})`;
  if ('MinMaxExpr' in node)
    return `${node.MinMaxExpr.op === 'IS_LEAST' ? 'least' : 'greatest'}(${compileList(node.MinMaxExpr.args, names)})`;
  if ('BoolExpr' in node) {
    const { boolop, args } = node.BoolExpr;
    return `${boolop === 'NOT_EXPR' ? 'NOT ' : ''}${compileList(args, names, boolop === 'OR_EXPR' ? ' OR ' : ' AND ')}`;
  }
  // The parser's names for these are their SQL, such as `IS_NOT_NULL`.
  if ('NullTest' in node)
    return `${compileOperand(node.NullTest.arg, names)} ${node.NullTest.nulltesttype?.replaceAll('_', ' ')}`;
  if ('BooleanTest' in node)
    return `${compileOperand(node.BooleanTest.arg, names)} ${node.BooleanTest.booltesttype?.replaceAll('_', ' ')}`;
  if ('SQLValueFunction' in node && /^SVFOP_CURRENT_(?:DATE|TIMESTAMP|USER)$/.test(node.SQLValueFunction.op ?? ''))
    return `${node.SQLValueFunction.op?.replace('SVFOP_', '')}`;
  // An array of arrays could double in size with each subquery, and the text of an array of decimals can be huge.
  const elements = 'A_ArrayExpr' in node && names.dialect.engine === 'postgres' ? node.A_ArrayExpr.elements : undefined;
  if (elements?.every((element) => 'A_Const' in element && !element.A_Const.fval))
    return `ARRAY[${compileList(elements, names)}]`;
  return refuseSyntax(`The expression ${Object.keys(node)[0]}`);
}

function compileConstant({ ival, fval, sval, boolval, isnull }: A_Const, { engine }: Dialect): Value {
  const name = 'value';
  if (sval) return { name, sql: quoteText(sval.sval ?? '', engine), literal: sval.sval ?? '' };
  if (ival) return { name, sql: String(ival.ival ?? 0) };
  if (fval?.fval && /^-?\d*\.?\d+$/.test(fval.fval)) return { name, sql: fval.fval };
  if (boolval) return { name, sql: boolval.boolval ? 'TRUE' : 'FALSE' };
  return isnull ? { name, sql: 'NULL' } : refuseSyntax('A constant that is not a string or a decimal number');
}

function compileCase({ arg, args = [], defresult }: CaseExpr, names: Names): string {
  const branches = args.map((branch) => {
    const { expr, result } = 'CaseWhen' in branch ? branch.CaseWhen : refuseSyntax('This CASE');
    return `WHEN ${compileOperand(expr, names)} THEN ${compileOperand(result, names)}`;
  });
  const otherwise = defresult ? compileOperand(defresult, names) : 'NULL';
  return `CASE ${arg ? compileOperand(arg, names) : ''} ${branches.join(' ')} ELSE ${otherwise} END`;
}

function requireOperator(operator: string, { operators }: Dialect): string {
  if (operators.includes(operator)) return operator;
  throw new Refusal(`The operator ${operator} is not allowed. Use LIKE, || or ${operators.join(' ')}`);
}

function compileOperator({ kind, name, lexpr, rexpr }: A_Expr, names: Names): string {
  const { dialect } = names;
  const operator = listNames(name).join('.');
  if (lexpr === undefined && operator === '-') return `- ${compileOperand(rexpr, names)}`;
  if (lexpr === undefined) requireOperator(operator, dialect);
  const left = compileOperand(lexpr, names);
  const items = rexpr && 'List' in rexpr ? rexpr.List.items : undefined;
  if (kind === 'AEXPR_IN') return `${left} ${operator === '=' ? 'IN' : 'NOT IN'} (${compileList(items, names)})`;
  if (kind === 'AEXPR_BETWEEN') return `${left} BETWEEN ${compileList(items, names, ' AND ')}`;
  const value = compileValue(rexpr, names);
  const right = useValue(value);
  // A regular expression with counted repetitions takes much memory to compile.
  if (/^!?~\*?$/.test(operator) && (value.literal ?? '{').includes('{'))
    refuseSyntax('A regular expression that is computed or has braces');
  switch (kind) {
    case 'AEXPR_OP':
      if (operator !== '||') return `${left} ${requireOperator(operator, dialect)} ${right}`;
      return `left(${dialect.engine === 'mysql' ? `concat(${left}, ${right})` : `${left} || ${right}`}, ${maxBuiltLength})`;
    case 'AEXPR_OP_ANY':
    case 'AEXPR_OP_ALL':
      return `${left} ${requireOperator(operator, dialect)} ${kind === 'AEXPR_OP_ANY' ? 'ANY' : 'ALL'} (${right})`;
    case 'AEXPR_LIKE':
      return `${left} ${operator === '~~' ? 'LIKE' : 'NOT LIKE'} ${right}`;
    case 'AEXPR_ILIKE':
      return `lower(${left}) ${operator === '~~*' ? 'LIKE' : 'NOT LIKE'} lower(${right})`;
    case 'AEXPR_DISTINCT':
      return `${left} IS DISTINCT FROM ${right}`;
    case 'AEXPR_NULLIF':
      return `nullif(${left}, ${right})`;
    default:
      return refuseSyntax(`The operator ${operator}`);
  }
}

function compileSubLink({ subLinkType, testexpr, operName, subselect }: SubLink, names: Names): Value {
  const select = subselect && 'SelectStmt' in subselect ? subselect.SelectStmt : refuseSyntax('This subquery');
  const { sql, columns } = names.compileSubquery(select);
  const [column, other] = columns;
  if (subLinkType === 'EXISTS_SUBLINK') return { name: 'exists', sql: `(EXISTS (${sql}))` };
  if (column === undefined || other !== undefined) return refuseSyntax('A subquery without exactly one column');
  const value = { name: column.name, masked: column.masked, sql: `(${sql})` };
  if (subLinkType === 'EXPR_SUBLINK') return value;
  if (subLinkType !== 'ANY_SUBLINK' || operName) return refuseSyntax('A subquery after ARRAY, ANY or ALL');
  return { name: 'value', sql: `(${compileOperand(testexpr, names)} IN ${useValue(value)})` };
}

/**
 * Looks up a table or function by its name. The search path has only `pg_catalog`, so that nobody's functions and
 * operators can replace built-in ones, and the server would therefore not find `'orders'::regclass`.
 */
function lookUpObject(name: string, type: string): string {
  const [catalog, prefix] = type === 'regclass' ? ['pg_class', 'rel'] : ['pg_proc', 'pro'];
  const wanted = quoteText(name.replace(/"|\(.*/gs, ''), 'postgres');
  return `(SELECT o.oid::pg_catalog.${type} FROM pg_catalog.${catalog} o
    JOIN pg_catalog.pg_namespace n ON n.oid = o.${prefix}namespace
    WHERE ${wanted} IN (o.${prefix}name::text, n.nspname || '.' || o.${prefix}name) ORDER BY n.nspname <> 'public' LIMIT 1)`;
}

function compileCast({ arg, typeName = {} }: TypeCast, names: Names): Value {
  const { types, engine } = names.dialect;
  const name = getBuiltInName(typeName.names);
  const type = findListed(types, name);
  if (type === undefined) throw new Refusal(`The type ${name} is not allowed. Use ${Object.keys(types).join(', ')}.`);
  if (name === 'interval' && typeName.typmods) refuseSyntax("An interval that is not written as interval '5 minutes'");
  if (name === 'numeric' && typeName.arrayBounds) refuseSyntax('An array of decimals');
  const value = compileValue(arg, names);
  if (value.masked && name === 'text') return value;
  if (value.literal !== undefined && !typeName.arrayBounds && /^reg(?:class|proc)/.test(name))
    return { name, sql: lookUpObject(value.literal, name) };
  const suffix = typeName.arrayBounds && engine === 'postgres' ? '[]' : '';
  return { name: value.name, sql: `CAST(${useValue(value)} AS ${type}${suffix})` };
}

/** Reads a setting from the listed rows of `pg_settings`, because the server's function would return any. */
function lookUpSetting(name: Value | undefined, { relations }: Dialect): string {
  const wanted = quoteText(name?.literal ?? refuseSyntax('A computed name of a setting'), 'postgres');
  return `(SELECT concat(setting, ' (' || unit || ')') FROM ${relations.pg_settings?.from} AS s WHERE lower(name) = lower(${wanted}))`;
}

/** Given a definition, these return all of it. It is cut only after it has been masked. */
const wholeTextFunctions = ['left', 'substr', 'substring', 'pg_get_expr'];

/** Returns the position of the argument that names a table, or -1. */
function findTableArgument(name: string, count: number): number {
  if (/^has_(?:table|sequence|any_column)_privilege$/.test(name)) return count - 2;
  if (name === 'has_column_privilege') return count - 3;
  return /^pg_(?:(?:total_)?relation_size|table_size|indexes_size|get_viewdef)$/.test(name) ? 0 : -1;
}

function compileCall(call: FuncCall, names: Names): Value {
  const { funcname, args = [], agg_star, agg_distinct, agg_filter, funcformat: _, ...rest } = call;
  const { engine, functions, growingFunctions, definitionFunctions } = names.dialect;
  // Before version 14, PostgreSQL has no function `extract`.
  const name = getBuiltInName(funcname).replace(/^extract$/, 'date_part');
  const listed = [...functions, ...growingFunctions, ...definitionFunctions];
  if (!listed.includes(name)) throw new Refusal(`The function ${name} is not allowed. Use ${listed.join(', ')}.`);
  refuseRest(rest);
  const values = args.map((arg) => compileValue(arg, names));
  const repeated = findListed(repeatedArguments, name)?.flatMap((index) => values[index] ?? []) ?? [];
  if (repeated.some(({ literal }) => literal === undefined || Buffer.byteLength(literal) > maxRepeatedBytes))
    throw new Refusal(`The text that ${name} inserts must be a constant of at most ${maxRepeatedBytes} bytes.`);
  const [first] = values;
  if (first?.masked && wholeTextFunctions.includes(name)) return first;
  if (name === 'to_regclass' && first?.literal) return { name, sql: lookUpObject(first.literal, 'regclass') };
  if (name === 'current_setting') return { name, sql: lookUpSetting(first, names.dialect) };
  const tableArgument = findTableArgument(name, values.length);
  const operands = values.map((value, index) =>
    index === tableArgument && value.literal ? lookUpObject(value.literal, 'regclass') : useValue(value),
  );
  const list = agg_star ? '*' : `${agg_distinct ? 'DISTINCT ' : ''}${operands.join(', ')}`;
  const filter = agg_filter ? ` FILTER (WHERE ${compileOperand(agg_filter, names)})` : '';
  const sql = `${engine === 'postgres' ? 'pg_catalog.' : ''}${name}(${list})${filter}`;
  if (definitionFunctions.includes(name))
    return { name, sql: `left(${sql}, ${maxDefinitionLength})`, masked: 'definition' };
  return { name, sql: growingFunctions.includes(name) ? `left(${sql}, ${maxBuiltLength})` : sql };
}
