import { once } from 'node:events';
import { Socket } from 'node:net';
import pg from 'pg';
import type { SpecOf } from '../../contracts/connectors/connection.ts';
import type { ConnectorResult, SqlRequest } from '../../contracts/connectors/request.ts';
import { buildSocketOptions } from '../shared/outbound.ts';
import type { Call } from './call.ts';
import { superviseSocket } from './network.ts';
import { collectRows, getTlsOptions, parseNumber, type SqlServer, toSqlFailure } from './sql.ts';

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
export async function runPostgres(
  spec: SpecOf<'postgres'>,
  { text, values }: SqlRequest,
  call: Call,
): Promise<ConnectorResult> {
  const client = createClient(spec, call);
  await client.connect();
  // After its first SELECT, a transaction cannot be made writable. It is never committed.
  if (call.options.readOnly)
    await client.query(
      `BEGIN READ ONLY; SELECT pg_catalog.set_config('statement_timeout', '${call.remainingMs}', true)`,
    );
  const rows = collectRows(call);
  // The extended protocol refuses several statements in one text.
  const config = { text, values, queryMode: 'extended' };
  const query = new pg.Query(config).on('row', rows.add);
  call.markSent();
  try {
    const [result] = await once(client.query(query), 'end');
    return rows.toResult(result.rowCount ?? 0);
  } catch (error) {
    if (!(error instanceof pg.DatabaseError) || connectionLost.test(error.code ?? '')) throw error;
    if (error.code === queryCanceled) return { is: 'aborted', message: error.message };
    return toSqlFailure(text, `${error.message} (SQLSTATE ${error.code})`, call);
  }
}
