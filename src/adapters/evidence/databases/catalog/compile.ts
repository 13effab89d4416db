// Turns a model's query into the statement that is sent. That statement is written from the syntax tree and the lists of
// a dialect, so only constants of the model's text reach the server, and no server can read it differently.
import {
  type JoinExpr,
  type Node,
  parse,
  type RangeFunction,
  type RangeVar,
  type SelectStmt,
  type WithClause,
} from 'libpg-query';
import { toMendgateError } from '../../../../contracts/common/errors.ts';
import {
  type Dialect,
  findListed,
  maxDefinitionLength,
  Refusal,
  type Relation,
  splitNames,
  subqueryRows,
  UnavailableColumn,
  type Value,
} from './dialect.ts';
import {
  compileOperand,
  compileValue,
  listNames,
  type Names,
  refuseRest,
  refuseSyntax,
  useValue,
} from './expression.ts';

/** A statement that may be sent. */
export interface CompiledQuery {
  sql: string;
  columns: Value[];
  /** The relations that it reads. */
  relations: Relation[];
}

interface Select {
  sql: string;
  columns: Value[];
}

/** An item in `FROM`, under the name that the query gives it. */
interface Table {
  name: string;
  columns: (Value & { isFurther?: boolean })[];
}

interface Scope {
  /** Shared by all scopes of a statement. */
  statement: {
    dialect: Dialect;
    lacking: readonly string[];
    relations: Relation[];
    tableCount: number;
    valueCount: number;
  };
  /** The query's own items in `FROM`. */
  tables: Table[];
  /** Those of the enclosing queries, nearest first. */
  outerTables: readonly Table[];
  commonTables: ReadonlyMap<string, { select: SelectStmt; scope: Scope }>;
}

/** The bounds of a query. A common table expression counts each time that it is used. */
export const queryBounds = { length: 3000, tables: 12, values: 300, rows: 100 };

/**
 * Checks a query, which is standard SQL for every engine. The statement returns at most one row more than the bound.
 *
 * @param lacking - The listed columns that the server does not have.
 * @throws Refusal if it is not one SELECT of listed relations, columns and functions.
 */
export async function compileQuery(
  text: string,
  dialect: Dialect,
  lacking: readonly string[] = [],
): Promise<CompiledQuery> {
  if (text.length > queryBounds.length) throw new Refusal(`A query can have ${queryBounds.length} characters.`);
  const standard = dialect.engine === 'mysql' ? text.replace(/`(\w+)`/g, '"$1"') : text;
  const { stmts: [first, second] = [] } = await parse(standard).catch((error) =>
    refuseStatement(toMendgateError(error).message, dialect),
  );
  if (second !== undefined) throw new Refusal('A query is one statement. Make one call for each, in the same reply.');
  const statement = { dialect, lacking, relations: [], tableCount: 0, valueCount: 0 };
  const scope: Scope = { statement, tables: [], outerTables: [], commonTables: new Map() };
  const { sql, columns } = compileSelect(requireSelect(first?.stmt, dialect), scope, {
    maxRows: queryBounds.rows + 1,
    isReturned: true,
  });
  const unavailable = columns.flatMap((column) => column.unavailable ?? []);
  if (unavailable[0] && (unavailable.length === columns.length || statement.relations.length === 0))
    throw unavailable[0];
  return { sql, columns, relations: statement.relations };
}

function refuseStatement(problem: string, { relations }: Dialect): never {
  throw new Refusal(`${problem}. Write one SELECT in standard SQL, of ${Object.keys(relations).join(', ')}.`);
}

const requireSelect = (node: Node | undefined, dialect: Dialect): SelectStmt =>
  node && 'SelectStmt' in node ? node.SelectStmt : refuseStatement('Only SELECT is allowed', dialect);

/** @param isReturned - Set if the rows reach the result without being compared with each other. */
function compileSelect(
  select: SelectStmt,
  outer: Scope,
  { maxRows, isReturned = false }: { maxRows?: number; isReturned?: boolean } = {},
): Select {
  const { withClause, sortClause = [], limitCount, limitOffset, limitOption: _, op, all, larg, rarg, ...body } = select;
  const scope = addCommonTables(withClause, {
    ...outer,
    tables: [],
    outerTables: [...outer.tables, ...outer.outerTables],
  });
  if (larg) refuseRest(body);
  const operator = `${op?.replace('SETOP_', '')}${all ? ' ALL' : ''}`;
  const { sql, columns } =
    larg && rarg
      ? combine(operator, larg, rarg, scope, isReturned && operator === 'UNION ALL')
      : compileBody(body, scope, isReturned && maxRows !== undefined);
  const order = sortClause.map((item) => compileSortKey(item, columns, scope));
  const limit = Math.min(getCount(limitCount) ?? subqueryRows, maxRows ?? subqueryRows);
  const isLimited = limitCount !== undefined || limitOffset !== undefined || maxRows !== undefined;
  const clauses = [
    sql,
    order.length > 0 && `ORDER BY ${order.join(', ')}`,
    isLimited && `LIMIT ${limit} OFFSET ${getCount(limitOffset) ?? 0}`,
  ];
  return { sql: clauses.filter(Boolean).join(' '), columns };
}

function getCount(node: Node | undefined): number | undefined {
  if (node === undefined) return undefined;
  return 'A_Const' in node && node.A_Const.ival ? (node.A_Const.ival.ival ?? 0) : refuseSyntax('A computed LIMIT');
}

/** Each expression sees only those before it, so none can be recursive. */
function addCommonTables({ ctes = [], recursive }: WithClause = {}, scope: Scope): Scope {
  if (recursive) refuseSyntax('RECURSIVE');
  const commonTables = new Map(scope.commonTables);
  for (const node of ctes) {
    const expression = 'CommonTableExpr' in node ? node.CommonTableExpr : {};
    const { ctename = '', ctequery, ctematerialized: _, ...rest } = expression;
    refuseRest(rest);
    const before = { ...scope, tables: [], commonTables: new Map(commonTables) };
    commonTables.set(ctename.toLowerCase(), {
      select: requireSelect(ctequery, scope.statement.dialect),
      scope: before,
    });
  }
  return { ...scope, commonTables };
}

/** Removing duplicates compares rows, so it would show whether a masked value equals a guess, or sorts before it. */
function combine(operator: string, first: SelectStmt, second: SelectStmt, scope: Scope, isReturned: boolean): Select {
  const left = compileSelect(first, scope, { isReturned });
  const right = compileSelect(second, scope, { isReturned });
  const columns = left.columns.map((column, index): Value => {
    const masks = [column.masked, right.columns[index]?.masked];
    if (!isReturned && masks.some(Boolean) && !masks.every(Boolean))
      throw new Refusal(`${column.name} is masked, so only the outermost UNION ALL can combine it with other values.`);
    return { ...column, masked: masks.includes('statement') ? 'statement' : masks.find(Boolean) };
  });
  return { sql: `(${left.sql}) ${operator} (${right.sql})`, columns };
}

/** @param isOutermost - Set if its columns are those of the result, which can do without some. */
function compileBody(select: SelectStmt, scope: Scope, isOutermost: boolean): Select {
  const {
    distinctClause,
    targetList = [],
    fromClause = [],
    whereClause,
    groupClause = [],
    havingClause,
    ...rest
  } = select;
  refuseRest(rest);
  if (distinctClause?.some((node) => Object.keys(node).length > 0)) refuseSyntax('DISTINCT ON');
  const from = fromClause.map((item) => compileFromItem(item, scope));
  const names = getNames(scope);
  const columns = targetList.flatMap((target) => compileTarget(target, scope, isOutermost));
  if (columns.length === 0 || columns.length > 100) refuseSyntax('A SELECT without 1 to 100 columns');
  const groups = groupClause.map((node) => findPosition(node, columns) ?? compileOperand(node, names));
  const ungrouped = columns.find(({ unavailable }, index) => unavailable && groups.includes(index + 1));
  if (ungrouped) throw ungrouped.unavailable;
  const clauses = [
    `SELECT${distinctClause ? ' DISTINCT' : ''} ${columns.map(({ sql }, index) => `${sql} AS c${index + 1}`).join(', ')}`,
    from.length > 0 && `FROM ${from.join(', ')}`,
    whereClause && `WHERE ${compileOperand(whereClause, names)}`,
    groups.length > 0 && `GROUP BY ${groups.join(', ')}`,
    havingClause && `HAVING ${compileOperand(havingClause, names)}`,
  ];
  return { sql: clauses.filter(Boolean).join(' '), columns };
}

function compileTarget(target: Node, scope: Scope, isOptional: boolean): Value[] {
  const { name, val } = 'ResTarget' in target ? target.ResTarget : {};
  const fields = val && 'ColumnRef' in val ? (val.ColumnRef.fields ?? []) : [];
  if (fields.some((field) => 'A_Star' in field)) {
    const [, table] = listNames(fields).reverse();
    return scope.tables
      .filter((item) => table === undefined || item.name === table)
      .flatMap(({ columns }) => columns.filter(({ isFurther }) => !isFurther));
  }
  try {
    const value = compileValue(val, getNames(scope));
    return [{ ...value, name: name?.toLowerCase() ?? value.name }];
  } catch (error) {
    if (!isOptional || !(error instanceof UnavailableColumn)) throw error;
    return [{ name: name?.toLowerCase() ?? listNames(fields).at(-1) ?? 'value', sql: 'NULL', unavailable: error }];
  }
}

/** Returns the position, from 1, of the selected column that a key of `GROUP BY` or `ORDER BY` names. */
function findPosition(node: Node | undefined, columns: readonly Value[]): number | undefined {
  if (node && 'A_Const' in node) return node.A_Const.ival?.ival ?? refuseSyntax('A constant as a key');
  const [name, other] = node && 'ColumnRef' in node ? listNames(node.ColumnRef.fields) : [];
  return other === undefined ? columns.findIndex((column) => column.name === name) + 1 || undefined : undefined;
}

function compileSortKey(item: Node, columns: readonly Value[], scope: Scope): string {
  const { node, sortby_dir: direction, sortby_nulls: nulls, ...rest } = 'SortBy' in item ? item.SortBy : {};
  refuseRest(rest);
  const position = findPosition(node, columns);
  // The position is sent, but the column must be one that may be compared.
  if (position !== undefined) useValue(columns[position - 1] ?? refuseSyntax(`ORDER BY ${position}`));
  const key = `${position ?? compileOperand(node, getNames(scope))}${direction === 'SORTBY_DESC' ? ' DESC' : ''}`;
  return nulls === 'SORTBY_NULLS_DEFAULT' ? key : `${key} NULLS ${nulls === 'SORTBY_NULLS_FIRST' ? 'FIRST' : 'LAST'}`;
}

/** A name can only be a listed column, and never a whole row or a function in the notation of a column. */
const getNames = (scope: Scope): Names => ({
  dialect: scope.statement.dialect,
  compileSubquery: (select) => compileSelect(select, scope),
  countValue() {
    if (++scope.statement.valueCount > queryBounds.values)
      throw new Refusal(`A query can have ${queryBounds.values} columns, constants and operations.`);
  },
  findColumn(path) {
    const [name, table] = path.toReversed();
    const tables = [...scope.tables, ...scope.outerTables];
    const found = tables
      .filter((item) => table === undefined || item.name === table)
      .flatMap(({ columns }) => columns)
      .find((column) => column.name === name);
    if (found !== undefined) return { name: found.name, sql: found.sql, masked: found.masked };
    const lists = tables.map((item) => ` ${item.name} has ${item.columns.map((column) => column.name).join(', ')}.`);
    throw new UnavailableColumn(`The column ${path.join('.')} is not allowed.${lists.join('')}`);
  },
});

/** Writes an item of `FROM`, and adds it to the scope. Each gets an alias that is unique in the statement. */
function compileFromItem(item: Node | undefined, scope: Scope): string {
  if (item && 'JoinExpr' in item) return compileJoin(item.JoinExpr, scope);
  if (++scope.statement.tableCount > queryBounds.tables)
    throw new Refusal(`A query can read ${queryBounds.tables} relations and subqueries.`);
  const alias = `t${scope.statement.tableCount}`;
  if (item && 'RangeVar' in item) return compileRelation(item.RangeVar, alias, scope);
  if (item && 'RangeFunction' in item) return compileTableFunction(item.RangeFunction, alias, scope);
  const { subquery, lateral, alias: given } = item && 'RangeSubselect' in item ? item.RangeSubselect : {};
  if (given?.colnames) refuseSyntax('A list of column aliases');
  const select = requireSelect(subquery, scope.statement.dialect);
  const derived = compileSelect(select, lateral ? scope : { ...scope, tables: [] }, { maxRows: subqueryRows });
  return `${lateral ? 'LATERAL ' : ''}${addDerivedTable(derived, given?.aliasname ?? '', alias, scope)}`;
}

function addDerivedTable({ sql, columns }: Select, name: string, alias: string, scope: Scope): string {
  scope.tables.push({
    name: name.toLowerCase(),
    columns: columns.map(({ name, masked }, index) => ({ name, masked, sql: `${alias}.c${index + 1}` })),
  });
  return `(${sql}) AS ${alias}`;
}

function compileRelation(range: RangeVar, alias: string, scope: Scope): string {
  const { catalogname, schemaname, relname = '', alias: given } = range;
  const { dialect, lacking, relations } = scope.statement;
  if (given?.colnames) refuseSyntax('A list of column aliases');
  const written = [catalogname, schemaname, relname].filter(Boolean).join('.').toLowerCase();
  const name = (given?.aliasname ?? relname).toLowerCase();
  const common = scope.commonTables.get(written);
  if (common)
    return addDerivedTable(compileSelect(common.select, common.scope, { maxRows: subqueryRows }), name, alias, scope);
  // MySQL has `global_status` and `global_variables` in another schema than MariaDB.
  const key = written.replace(/^pg_catalog\./, '').replace(/^performance_schema\./, 'information_schema.');
  const relation = findListed(dialect.relations, key) ?? refuseStatement(`${written} cannot be read`, dialect);
  relations.push(relation);
  const toColumn = (column: string) => ({
    name: column,
    sql: relation.computed?.[column]?.(alias) ?? `${alias}.${column}`,
  });
  const listMasked = (names: string | undefined, masked: Value['masked']) =>
    splitNames(names).map((column) => ({
      name: column,
      sql: `left(${toColumn(column).sql}, ${maxDefinitionLength})`,
      masked,
    }));
  const columns = [
    ...splitNames(relation.columns).map(toColumn),
    ...splitNames(relation.further).map((column) => ({ ...toColumn(column), isFurther: true })),
    ...listMasked(relation.definitions, 'definition'),
    ...listMasked(relation.statements, 'statement'),
  ];
  scope.tables.push({ name, columns: columns.filter((column) => !lacking.includes(column.name)) });
  return `${relation.from ?? `pg_catalog.${key}`} AS ${alias}`;
}

function compileTableFunction(range: RangeFunction, alias: string, scope: Scope): string {
  const { functions: [list] = [], alias: given, lateral: _, ...rest } = range;
  refuseRest(rest);
  const { tableFunctions } = scope.statement.dialect;
  const [call] = list && 'List' in list ? (list.List.items ?? []) : [];
  const { funcname, args: [argument, other] = [] } = call && 'FuncCall' in call ? call.FuncCall : {};
  const name = listNames(funcname).at(-1) ?? '';
  const results = findListed(tableFunctions, name);
  if (results === undefined || other !== undefined)
    throw new Refusal(
      `${name} is not allowed in FROM. Use ${['a relation', ...Object.keys(tableFunctions)].join(', ')}.`,
    );
  const sql = `pg_catalog.${name}(${compileOperand(argument, getNames(scope))})`;
  const table = given?.aliasname?.toLowerCase() ?? name;
  const renamed = listNames(given?.colnames);
  const columns = results.map((column, index) => ({
    name: renamed[index] ?? (results.length === 1 ? table : column),
    sql: `${alias}.c${index + 1}`,
  }));
  scope.tables.push({ name: table, columns });
  return `${sql} AS ${alias} (${results.map((_, index) => `c${index + 1}`).join(', ')})`;
}

function compileJoin({ jointype, larg, rarg, quals, usingClause, ...rest }: JoinExpr, scope: Scope): string {
  refuseRest(rest);
  if (jointype !== 'JOIN_INNER' && jointype !== 'JOIN_LEFT') refuseSyntax('A RIGHT or FULL join');
  const start = scope.tables.length;
  const left = compileFromItem(larg, scope);
  const middle = scope.tables.length;
  const right = compileFromItem(rarg, scope);
  const sides = [scope.tables.slice(start, middle), scope.tables.slice(middle)];
  const equalities = listNames(usingClause).map((column) =>
    sides.map((tables) => useValue(getNames({ ...scope, tables, outerTables: [] }).findColumn([column]))).join(' = '),
  );
  const condition = quals ? compileOperand(quals, getNames(scope)) : equalities.join(' AND ') || 'TRUE';
  return `(${left} ${jointype === 'JOIN_LEFT' ? 'LEFT ' : ''}JOIN ${right} ON ${condition})`;
}
