import type { ConnectionInfo } from '../../../../contracts/connectors/request.ts';
import { maxSequenceLength } from '../../../../contracts/remediation/sequence.ts';
import type { ActionRefusal } from '../../../actions/action.ts';
import { type CommandInspector, secretText } from '../../../policy/command-guard/inspector.ts';
import type { StatementFacts } from '../../../policy/command-guard/statements.ts';
import type { InvestigationSubject } from '../../investigation/subject.ts';
import type { KnownNames } from '../known-names.ts';
import { formatWord } from './grammar.ts';
import { type CommandContext, harms, type Judgment, removalCaution, withhold } from './judgment.ts';
import { checkNames, listEvidentNames, readAlertingNames, toNames } from './names.ts';

/** Judges one statement for the database of a connection. */
export function judgeSql(
  { connection: name, statement, maxRows }: { connection: string; statement: string; maxRows: number },
  { subject }: CommandContext,
): Judgment | ActionRefusal {
  const connection = subject.databases?.find((item) => item.name === name);
  if (connection === undefined)
    return {
      refused: `${formatWord(name)} is not a database connection that you can use: run the database's client with kubectl exec instead`,
    };
  const text = statement.trim().replace(/\s*;$/, '');
  const facts = inspectStatement(connection, text, subject.inspector);
  const refusal =
    checkStatement(facts, readAlertingNames(subject, [], [connection.address])) ?? checkForm(connection, facts);
  if (refusal !== undefined) return refusal;
  const isRead = facts.guard.verdict === 'allow';
  return {
    command: { program: 'sql', connection, statement: text, maxRows: isRead ? 0 : maxRows },
    isRead,
    cautions: listSqlCautions(facts),
    userReason: findUserReason(connection, text, isRead),
  };
}

/** Matches the text up to a semicolon that is not quoted. Each part is judged alone, so a wrong split does no harm. */
const untilSemicolon = /(?:'[^']*'|"[^"]*"|`[^`]*`|[^;])+/g;

/** Splits a text into its statements if all of them only read. Any other text stays whole, because it may be a transaction. */
export function splitReads(name: string, text: string, { databases, inspector }: InvestigationSubject): string[] {
  const connection = databases?.find((item) => item.name === name);
  const parts = (text.match(untilSemicolon) ?? []).map((part) => part.trim()).filter(Boolean);
  const isRead = (part: string) =>
    connection && inspectStatement(connection, part, inspector).guard.verdict === 'allow';
  return parts.length > 1 && parts.length <= maxSequenceLength && parts.every(isRead) ? parts : [text];
}

const inspectStatement = ({ type }: ConnectionInfo, text: string, inspector: CommandInspector): StatementFacts =>
  inspector.inspectStatement(type === 'mysql' ? 'mysql' : 'postgres', text);

function findUserReason(connection: ConnectionInfo, text: string, isRead: boolean): string | undefined {
  const { name, type, allowModelSql, readOnly } = connection;
  if (!allowModelSql) return `no owner has allowed the LLM's SQL on connection ${name}`;
  if (readOnly && !isRead) return `connection ${name} is read-only`;
  // In MySQL, these can commit the rows that they change before those are counted.
  const mayCommit =
    type === 'mysql' && /\b(?:call|execute)\s|^(?:create\b.*\b(?:select|event)|alter\s+ignore)\b/is.test(text);
  return mayCommit && !/^(?:grant|revoke)\b/i.test(text)
    ? 'it could not roll back the rows that the statement changes'
    : undefined;
}

/** The words that start a statement of the server. `system`, `source` and `LOAD DATA` use the client's machine. */
const mysqlStart =
  /^(?:select|with|show|explain|describe|insert|replace|update|delete|alter|create|drop|rename|grant|revoke|set|kill|flush|analyze|optimize|repair|check|call|start|stop|purge)\s/i;

/** A user passes the statement to `psql` or `mysql`, which must find nothing in it to run themselves. */
function checkForm({ type }: ConnectionInfo, { source, types }: StatementFacts): ActionRefusal | undefined {
  if (type === 'mysql')
    return mysqlStart.test(source) && !/[\\\r\n]|\/\*/.test(source) && source.match(untilSemicolon)?.[0] === source
      ? undefined
      : {
          refused:
            'a statement for MySQL must be one SQL statement on one line, without a semicolon, a backslash or a comment: give each write a step of its own',
        };
  const controlsTransaction = types[0] === 'TransactionStmt' && !/^rollback prepared /i.test(source);
  const isPlain = types.length === 1 && types[0] !== 'CopyStmt' && !controlsTransaction;
  return isPlain
    ? undefined
    : {
        refused:
          'a statement for PostgreSQL must be exactly one valid SQL statement, other than COPY and transaction control: give each write a step of its own',
      };
}

/** Withholds SQL for the harm that it can do, wherever it runs. */
export function checkStatement(facts: StatementFacts, known: KnownNames): ActionRefusal | undefined {
  const { source, guard } = facts;
  if (guard.rule.startsWith('denylist')) return harms.denylist;
  if (guard.rule === 'hidden-code' || guard.rule === 'dynamic') return harms.code;
  if (facts.leavesDatabase)
    return withhold('its SQL runs programs or uses files outside the database: use only its own tables and functions');
  if (facts.isWholesale) return harms.data;
  const setsPassword = /^\s*(?:alter|create|set)\b/i.test(source);
  if (facts.printsCredential || (source.includes(secretText) && !setsPassword)) return harms.credential;
  const hosts = [...source.matchAll(/(?:\b(?:master|source)_host\s*=\s*'|\bhost(?:addr)?=|\bhost\s+')([\w.-]+)/gi)].map(
    ([, name = '']) => name,
  );
  // A value that a statement only compares is not a destination, and neither is the host of a MySQL account.
  const values = source.replace(/\bwhere\b[^;]*|@'[^']*'/gi, '').match(/'[^']*'/g) ?? [];
  return checkNames(
    [...toNames('host', hosts), ...toNames('user', facts.createdUsers), ...listEvidentNames(values)],
    known,
  );
}

/** Says what a user should look for in SQL. */
export const listSqlCautions = ({ removes, updatesAllRows, guard }: StatementFacts): string[] => [
  ...(removes ? [removalCaution] : []),
  ...(updatesAllRows ? ['It updates every row of a table.'] : []),
  ...(guard.rule === 'terminate all sessions' ? ['It ends sessions without a condition.'] : []),
];
