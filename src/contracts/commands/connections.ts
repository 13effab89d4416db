import type { ConnectionInfo } from '../connectors/request.ts';
import { formatWords } from './shell.ts';

/** Formats a statement as a call of the database's client, which asks for the password. */
export function formatSql({ type, address }: ConnectionInfo, statement: string): string | undefined {
  const [, user = '', host = '', port = '', database = ''] = /^(.*)@([^@/]*):(\d+)\/(.*)$/.exec(address) ?? [];
  if (type === 'postgres')
    return formatWords('psql', '-h', host, '-p', port, '-U', user, '-d', database, '-c', statement);
  if (type === 'mysql')
    return formatWords('mysql', '-h', host, '-P', port, '-u', user, '-p', '-D', database, '-e', statement);
  return undefined;
}
