// Renders a request on a connection as a call of the usual client. The user signs in with their own credentials.

import type {
  AwsRequest,
  ConnectionInfo,
  ConnectorRequest,
  HttpRequest,
  SqlRequest,
} from '../../contracts/connectors/request.ts';
import { formatAws, requireAccount, toCliName } from './aws.ts';
import { formatJson, formatWords, requireVariable } from './shell.ts';

/** Renders a request. Returns undefined if its connection has no usual client, which is so for ODBC. */
export function renderRequest(request: ConnectorRequest, connection: ConnectionInfo): string | undefined {
  switch (request.type) {
    case 'sql':
      return formatSql(connection, request.text, request.values);
    case 'http':
      return formatCurl(connection, request);
    case 'aws':
      return formatAwsCall(connection, request);
    case 'shell': {
      const { command, instance } = request;
      if (instance === undefined) return formatSsh(connection, command);
      const input = {
        DocumentName: 'AWS-RunShellScript',
        InstanceIds: [instance],
        Parameters: { commands: [command] },
      };
      return formatAwsCall(connection, { service: 'ssm', operation: 'SendCommand', input });
    }
  }
}

/**
 * Formats a statement as a call of the database's client, which asks for the password. The clients have commands of their
 * own, which can run programs on the user's machine, and a statement is never read as one.
 *
 * @param values - The server binds them, as it does for Mendgate.
 */
export function formatSql(
  { type, address }: ConnectionInfo,
  statement: string,
  values: SqlRequest['values'] = [],
): string | undefined {
  const [, user = '', host = '', port = '', database = ''] = /^(.*)@([^@/]*):(\d+)\/(.*)$/.exec(address) ?? [];
  if (type === 'postgres') {
    // psql looks only at the first character. Without -X, a user's psqlrc could turn autocommit off.
    const script = values.length > 0 ? bindForPostgres(statement, values) : statement.replace(/^\\/, ' \\');
    return formatWords('psql', '-X', '-h', host, '-p', port, '-U', user, '-d', database, '-c', script);
  }
  if (type !== 'mysql') return undefined;
  const script = values.length > 0 ? bindForMysql(statement, values) : statement;
  const options = ['--binary-mode', '--local-infile=0', '--default-character-set=utf8mb4'];
  return formatWords('mysql', ...options, '-h', host, '-P', port, '-u', user, '-p', '-D', database, '-e', script);
}

type Value = SqlRequest['values'][number];

/** The line break ends a comment at the end of the statement. */
function bindForPostgres(statement: string, values: readonly Value[]): string {
  const toLiteral = (value: Value) =>
    value === null ? 'NULL' : `${String(value).includes('\\') ? 'E' : ''}'${String(value).replace(/['\\]/g, '$&$&')}'`;
  const end = statement.includes('--') ? '\n;' : ';';
  return `PREPARE step AS ${statement}${end} EXECUTE step(${values.map(toLiteral).join(', ')})`;
}

function bindForMysql(statement: string, values: readonly Value[]): string {
  const names = values.map((_, index) => `@p${index + 1}`);
  const assignments = values.map((value, index) => `${names[index]} = ${toMysqlLiteral(value)}`);
  return `PREPARE step FROM ${toMysqlLiteral(statement)}; SET ${assignments.join(', ')}; EXECUTE step USING ${names.join(', ')}`;
}

/** What a backslash means depends on the server's mode, so a text that has one is given in hexadecimal. */
function toMysqlLiteral(value: Value): string {
  if (typeof value !== 'string') return String(value);
  if (!value.includes('\\')) return `'${value.replaceAll("'", "''")}'`;
  const bytes = [...new TextEncoder().encode(value)].map((byte) => byte.toString(16).padStart(2, '0'));
  return `_utf8mb4 X'${bytes.join('')}'`;
}

function formatSsh({ address }: ConnectionInfo, command: string): string {
  const [, user = '', host = '', port = ''] = /^(.*)@([^@]*):(\d+)$/.exec(address) ?? [];
  return formatWords('ssh', '-p', port, '-l', user, '--', host, command);
}

/** As for Mendgate, only the connection's own URL receives the credential, and other origins must be listed. */
function formatCurl({ name, address }: ConnectionInfo, { method, url, headers, body }: HttpRequest) {
  const [base = '', ...origins] = address.split(', ').map((item) => item.replace(/\/$/, ''));
  const target = url.startsWith('/') ? base + url : url;
  const isBelow = (prefix: string) => `${target}/`.startsWith(`${prefix}/`);
  if (![base, ...origins].some(isBelow)) return undefined;
  const call = formatWords(
    ...['curl', '--fail-with-body', '--globoff', ...(method === 'HEAD' ? ['--head'] : ['-X', method]), target],
    ...Object.entries(headers).flatMap(([header, value]) => ['-H', `${header}: ${value}`]),
    ...(body === undefined ? [] : ['--data-raw', body]),
  );
  const hint = `set it to the header with your credential for ${name}, or leave it empty`;
  return isBelow(base) ? `${call} -H ${requireVariable('AUTH_HEADER', hint)}` : call;
}

/** The input is passed as JSON, because the CLI renames some parameters of some services. */
function formatAwsCall({ address }: ConnectionInfo, { service, operation, input }: Omit<AwsRequest, 'type'>): string {
  const account = /^arn:[\w-]+:iam::(\d{12}):/.exec(address)?.[1];
  const options = Object.keys(input).length > 0 ? ['--cli-input-json', formatJson(input)] : [];
  const group = service === 's3' ? 's3api' : service;
  const region = address.split(' ').at(-1);
  return requireAccount({ account, region }, formatAws(region, group, toCliName(operation), ...options));
}
