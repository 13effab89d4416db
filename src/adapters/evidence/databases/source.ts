import * as z from 'zod';
import { databaseAddress, Port } from '../../../contracts/connectors/connection.ts';
import type { DatabaseIdentity } from '../../../contracts/diagnosis/databases.ts';
import type { EvidenceReader } from '../../../core/platform/ports/evidence-sources.ts';
import { defineEvidenceSource, type SourceContext } from '../source.ts';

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

const shared = {
  description: 'Sessions, locks, limits and the catalog, if the database is on the path of an incident.',
  credential: {
    description: 'USER:PASSWORD of a monitoring user',
    isRequired: true,
    addressOptions: ['host', 'port', 'tls', 'ca'],
  },
  capabilities: () => ['readDatabase', 'readCatalog', 'queryCatalog'] as const,
} as const;

const PostgresConfig = z.strictObject({
  type: z.literal('postgres'),
  ...options,
  port: Port.default(5432).describe('The port at `host`'),
  database: databaseAddress.database
    .default('postgres')
    .describe(
      'The only database whose catalog is read and whose locked tables are named. With `postgres`, any catalog is read',
    ),
});

const MysqlConfig = z.strictObject({
  type: z.literal('mysql'),
  ...options,
  port: Port.default(3306).describe('The port at `host`'),
});

/** The options of a database source. */
export type DatabaseConfig = z.infer<typeof PostgresConfig | typeof MysqlConfig>;

const openCatalog = (
  config: DatabaseConfig,
  context: SourceContext,
): Pick<EvidenceReader, 'readCatalog' | 'queryCatalog'> => ({
  readCatalog: async (query) => (await import('./catalog/summary.ts')).readCatalog(config, context, query),
  queryCatalog: async (query) => (await import('./catalog/query.ts')).queryCatalog(config, context, query),
});

function getDatabase(config: DatabaseConfig): DatabaseIdentity {
  const [namespace, name] = config.service?.split('/') ?? [];
  const host = (config.clientHost ?? config.host).toLowerCase();
  return { engine: config.type, host, ...(namespace && name && { service: { namespace, name } }) };
}

/** PostgreSQL 10 or later. */
export const postgres = defineEvidenceSource({
  ...shared,
  title: 'PostgreSQL',
  config: PostgresConfig,
  getDatabase: (config) => getDatabase(config),
  open: async (config, context) => ({
    ...openCatalog(config, context),
    readDatabase: async ({ budget }) => (await import('./postgres.ts')).readPostgres(config, context, budget),
  }),
});

/** MySQL 8 or later, and MariaDB. */
export const mysql = defineEvidenceSource({
  ...shared,
  title: 'MySQL or MariaDB',
  config: MysqlConfig,
  getDatabase: (config) => getDatabase(config),
  open: async (config, context) => ({
    ...openCatalog(config, context),
    readDatabase: async ({ budget }) => (await import('./mysql.ts')).readMysql(config, context, budget),
  }),
});
