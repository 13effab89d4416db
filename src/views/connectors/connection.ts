import {
  allowsModelSql,
  type ConnectionSpec,
  type NamedConnection,
  sharedAccess,
} from '../../contracts/connectors/connection.ts';
import type { ConnectionInfo } from '../../contracts/connectors/request.ts';

/** Formats where a connection leads. */
export function formatAddress(spec: ConnectionSpec): string {
  switch (spec.type) {
    case 'ssh':
      return `${spec.username}@${spec.host}:${spec.port}`;
    case 'postgres':
    case 'mysql':
      return `${spec.username}@${spec.host}:${spec.port}/${spec.database}`;
    case 'odbc':
      return `${spec.username}@${spec.dsn}`;
    case 'aws':
      return `${spec.roleArn ?? spec.credential} in ${spec.region}`;
    default:
      return [spec.url, ...spec.allowedOrigins].join(', ');
  }
}

/** Returns what a plan knows about a connection. */
export const toConnectionInfo = ({ name, spec }: NamedConnection): ConnectionInfo => ({
  name,
  type: spec.type,
  readOnly: spec.readOnly,
  ...(allowsModelSql(spec) && { allowModelSql: true }),
  address: formatAddress(spec),
});

/** Formats what a connection allows. */
export function formatAccess({ readOnly, shared }: ConnectionSpec): string {
  if (readOnly) return 'read-only';
  return shared ? sharedAccess : 'read-write';
}
