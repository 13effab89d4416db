import * as z from 'zod';
import { databaseAddress, Port } from '../../../contracts/connectors/connection.ts';

const options = {
  host: databaseAddress.host.describe('The address at which Mendgate reaches the server itself, not a pooler'),
  service: z
    .string()
    .regex(/^[a-z0-9-]{1,63}\/[a-z0-9-]{1,63}$/, 'must be NAMESPACE/NAME')
    .optional()
    .describe('The Service of the database, as NAMESPACE/NAME'),
  clientHost: databaseAddress.host
    .optional()
    .describe('Without a Service: the host that clients are configured with, if it is not `host`'),
  tls: databaseAddress.tls.describe('`require` encrypts, but does not check the certificate'),
  ca: databaseAddress.ca.describe("The certificate of the server's authority, in PEM format"),
};

/** The options of a PostgreSQL source. */
export const PostgresConfig = z.strictObject({
  type: z.literal('postgres'),
  ...options,
  port: Port.default(5432).describe('The port at `host`'),
  database: databaseAddress.database
    .default('postgres')
    .describe(
      'The only database whose catalog is read and whose locked tables are named. With `postgres`, any catalog is read',
    ),
});

/** The options of a MySQL or MariaDB source. */
export const MysqlConfig = z.strictObject({
  type: z.literal('mysql'),
  ...options,
  port: Port.default(3306).describe('The port at `host`'),
});

/** The options of a database source. */
export type DatabaseConfig = z.infer<typeof PostgresConfig | typeof MysqlConfig>;
