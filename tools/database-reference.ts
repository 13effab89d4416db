// Generates the owner's SQL, and the lists of what a model may read, for docs/reference/databases.md.
import { type Dialect, type Relation, splitNames } from '../src/adapters/evidence/databases/catalog/dialect.ts';
import {
  mysqlDialect,
  type ViewedRelation,
  viewedRelations,
} from '../src/adapters/evidence/databases/catalog/mysql-dialect.ts';
import { postgresDialect } from '../src/adapters/evidence/databases/catalog/postgres-dialect.ts';

const listColumns = ({ columns, further, definitions }: Relation): string[] =>
  [columns, further, definitions].flatMap((names) => splitNames(names));
const getViewName = (relation: string): string => relation.replace(/^\w+\./, '');

/** The columns that MariaDB has in another form. */
const mariaDbColumns: Readonly<Record<string, string>> = {
  is_visible: "IF(ignored = 'YES', 'NO', 'YES') AS is_visible",
  account_locked: "IF(json_extract(priv, '$.account_locked') = 'true', 'Y', 'N') AS account_locked",
};

function createMariaDbView([name, relation]: [string, ViewedRelation]): string {
  const columns = [...listColumns(relation), ...splitNames(relation.mariadb)].map(
    (column) => mariaDbColumns[column] ?? column,
  );
  const from =
    name === 'mysql.user' ? "mysql.user JOIN mysql.global_priv USING (user, host) WHERE is_role = 'N'" : name;
  return `CREATE VIEW mendgate.${getViewName(name)} AS SELECT ${columns.join(', ')}\n  FROM ${from};`;
}

const numericColumn =
  /^(?:table_rows|\w+_length|data_free|auto_increment|\w*ordinal_position|seq_in_index|non_unique|cardinality)$/;

/** MySQL filters `information_schema` by the privileges of a view's reader, but by those of a function's definer. */
function createMysqlView([name, relation]: [string, Relation]): string {
  const view = getViewName(name);
  const columns = listColumns(relation);
  if (!name.startsWith('information_schema.') || view.startsWith('global_'))
    return `CREATE VIEW mendgate.${view} AS SELECT ${columns.join(', ')}\n  FROM ${name.replace('information_', 'performance_')};`;
  const definitions = splitNames(relation.definitions);
  const getType = (column: string) =>
    definitions.includes(column) ? 'LONGTEXT' : numericColumn.test(column) ? 'DECIMAL(20)' : 'VARCHAR(300)';
  // JSON would have a binary text in Base64.
  const values = columns.map((column) =>
    /^column_(?:type|default)$|^data_type$|_(?:comment|expression|description)$/.test(column)
      ? `CAST(${column} AS CHAR)`
      : column,
  );
  const paths = columns.map((column, index) => `${column} ${getType(column)} PATH '$[${index}]'`);
  return [
    `CREATE FUNCTION mendgate.read_${view}() RETURNS JSON READS SQL DATA RETURN (SELECT json_arrayagg(json_array(`,
    `  ${values.join(', ')})) FROM ${name});`,
    `CREATE VIEW mendgate.${view} AS SELECT * FROM json_table(mendgate.read_${view}(), '$[*]' COLUMNS (`,
    `  ${paths.join(', ')})) AS t;`,
  ].join('\n');
}

const renderSetup = (title: string, grants: readonly string[], createView: typeof createMysqlView): string =>
  [
    `### ${title}\n\n\`\`\`sql`,
    "CREATE USER mendgate IDENTIFIED BY 'PASSWORD';",
    'CREATE DATABASE mendgate;',
    ...['PROCESS ON *.*', 'SELECT ON mendgate.*', ...grants].map((grant) => `GRANT ${grant} TO mendgate;`),
    ...Object.entries(viewedRelations).map(createView),
    '```',
  ].join('\n');

function renderDialect(title: string, dialect: Dialect): string {
  const format = (names: readonly string[]) => names.map((name) => `\`${name}\``).join(', ');
  const rows = Object.entries(dialect.relations).map(
    ([name, { columns, further = '', definitions = '', statements = '' }]) => {
      const [plain, masked] = [splitNames(`${columns} ${further}`), splitNames(`${definitions} ${statements}`)];
      return `| \`${name}\` | ${format(plain)} | ${format(masked)} |`;
    },
  );
  const { functions, growingFunctions, definitionFunctions, tableFunctions } = dialect;
  const callable = new Set([...functions, ...growingFunctions, ...definitionFunctions, ...Object.keys(tableFunctions)]);
  const table = ['| Relation | Columns | Masked columns |', '| --- | --- | --- |', ...rows].join('\n');
  return `## What a query can read on ${title}\n\n${table}\n\nFunctions: ${format([...callable])}.`;
}

/** Renders the generated part of the page. */
export const renderDatabaseReference = (): string =>
  [
    renderSetup('MariaDB 10.6 or later', [], createMariaDbView),
    renderSetup('MySQL 8 or later', ['SELECT ON performance_schema.data_lock_waits'], createMysqlView),
    renderDialect('PostgreSQL', postgresDialect),
    renderDialect('MySQL and MariaDB', mysqlDialect),
  ].join('\n\n');
