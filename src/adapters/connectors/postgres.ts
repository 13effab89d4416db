import { once } from 'node:events';
import { Socket } from 'node:net';
import pg from 'pg';
import type { SpecOf } from '../../contracts/connectors/connection.ts';
import type { ConnectorResult, SqlRequest } from '../../contracts/connectors/request.ts';
import { buildSocketOptions } from '../shared/outbound.ts';
import type { Call } from './call.ts';
import { superviseSocket } from './network.ts';
import {
  collectRows,
  describeExcess,
  getTlsOptions,
  modelLockSeconds,
  parseNumber,
  type SqlServer,
  toSqlFailure,
} from './sql.ts';

const queryCanceled = '57014';
/** The SQLSTATE classes of a lost connection or server shutdown, after which the result is unknown. */
const connectionLost = /^(08(?!P01)|57P)/;

/** Creates a client that connects through the outbound path, and that ends with the call. */
export function createClient(spec: SqlServer, call: Call): pg.Client {
  const { host, port, database, username } = spec;
  const socketOptions = buildSocketOptions(spec, call.resolve);
  const socket = superviseSocket(new Socket(), call);
  // The driver connects the socket itself, and has no option for a DNS lookup function.
  const connect = socket.connect.bind(socket);
  socket.connect = () => connect(socketOptions);
  const tls = getTlsOptions(spec);
  const client = new pg.Client({
    host,
    port,
    database,
    user: username,
    password: call.requireSecret('password').password,
    ssl: tls && { ...tls, host },
    stream: () => socket,
    application_name: 'mendgate',
    // Writes run outside a transaction block, which statements such as VACUUM require.
    ...(!call.options.readOnly && { statement_timeout: call.remainingMs }),
  });
  const { INT8, NUMERIC, DATE, TIMESTAMP, INTERVAL, BYTEA } = pg.types.builtins;
  for (const type of [INT8, NUMERIC]) client.setTypeParser(type, parseNumber);
  for (const type of [DATE, TIMESTAMP, INTERVAL, BYTEA]) client.setTypeParser(type, String);
  client.on('error', (error) => call.stop(error));
  call.onStop(() => client.end());
  return client;
}

/** Runs one statement on PostgreSQL. The server enforces the timeout too, so the statement does not outlive the call. */
export async function runPostgres(spec: SpecOf<'postgres'>, request: SqlRequest, call: Call): Promise<ConnectorResult> {
  const { text, fromModel } = request;
  const client = createClient(spec, call);
  await client.connect();
  // After its first SELECT, a transaction cannot be made writable. It is never committed.
  if (call.options.readOnly)
    await client.query(
      `BEGIN READ ONLY; SELECT pg_catalog.set_config('statement_timeout', '${call.remainingMs}', true)`,
    );
  if (fromModel && !call.options.readOnly) return runWithRowLimit(client, request, fromModel.maxRows, call);
  return send(client, request, call).catch((error) => toFailure(error, (message) => toSqlFailure(text, message, call)));
}

async function send(client: pg.Client, { text, values }: SqlRequest, call: Call): Promise<ConnectorResult> {
  const rows = collectRows(call);
  // The extended protocol refuses several statements in one text.
  const config = { text, values, queryMode: 'extended' };
  const query = new pg.Query(config).on('row', rows.add);
  call.markSent();
  const [result] = await once(client.query(query), 'end');
  return rows.toResult(result.rowCount ?? 0);
}

/** Reports an error of the server. Any other error leaves the result unknown, and is thrown. */
function toFailure(error: unknown, report: (message: string) => ConnectorResult): ConnectorResult {
  if (!(error instanceof pg.DatabaseError) || connectionLost.test(error.code ?? '')) throw error;
  if (error.code === queryCanceled) return { is: 'aborted', message: error.message };
  return report(`${error.message} (SQLSTATE ${error.code})`);
}

/** Unlike the count that a statement reports, this includes the work of triggers, functions, cascades and `WITH` clauses. */
const countChangedRows = `
  SELECT coalesce(sum(n_tup_ins + n_tup_upd + n_tup_del), 0) AS changed FROM pg_catalog.pg_stat_xact_user_tables`;

/** Runs a statement in a transaction, which is committed only if few enough rows have changed. */
async function runWithRowLimit(
  client: pg.Client,
  request: SqlRequest,
  maxRows: number,
  call: Call,
): Promise<ConnectorResult> {
  const lockTimeout = `lock_timeout = '${modelLockSeconds}s'`;
  const count = async (): Promise<number> => (await client.query(countChangedRows)).rows[0].changed;
  await client.query(`BEGIN; SET LOCAL ${lockTimeout}`);
  const {
    rows: [setting],
  } = await client.query('SHOW track_counts');
  if (setting.track_counts !== 'on') throw new Error('the server does not count changed rows. Turn on track_counts');
  // A session from a pooler can have counts from its earlier transactions.
  const before = await count();
  try {
    const result = await send(client, request, call);
    // Deferred triggers would otherwise run after the count.
    await client.query('SET CONSTRAINTS ALL IMMEDIATE');
    const changed = (await count()) - before;
    await client.query(changed > maxRows ? 'ROLLBACK' : 'COMMIT');
    return changed > maxRows
      ? { is: 'rejected', message: `${describeExcess(changed, maxRows)}, so it was rolled back` }
      : result;
  } catch (error) {
    if (!needsOwnTransaction(error)) return toFailure(error, (message) => ({ is: 'rejected', message }));
  }
  // The server has refused to start the statement. Those of this kind, such as VACUUM, change no rows.
  await client.query(`ROLLBACK; SET ${lockTimeout}`);
  // They commit as they go. For example, a failed CREATE INDEX CONCURRENTLY leaves an invalid index.
  return send(client, request, call).catch((error) => toFailure(error, (message) => ({ is: 'aborted', message })));
}

/** A function could raise the same SQLSTATE to escape the transaction, but its error would have a context. */
const needsOwnTransaction = (error: unknown): boolean =>
  error instanceof pg.DatabaseError && error.routine === 'PreventInTransactionBlock' && error.where === undefined;
