import * as z from 'zod';
import { databaseAddress, Port } from '../../../contracts/connectors/connection.ts';
import type { DatabaseIdentity } from '../../../contracts/diagnosis/databases.ts';
import { defineEvidenceSource } from '../source.ts';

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
  description: 'Sessions, locks and connection limits, if the database is on the path of an incident.',
  credential: {
    description: 'USER:PASSWORD of a monitoring user',
    isRequired: true,
    addressOptions: ['host', 'port', 'tls', 'ca'],
  },
  capabilities: () => ['readDatabase'] as const,
} as const;

function getDatabase(
  config: z.infer<z.ZodObject<typeof options>> & { type: DatabaseIdentity['engine'] },
): DatabaseIdentity {
  const [namespace, name] = config.service?.split('/') ?? [];
  const host = (config.clientHost ?? config.host).toLowerCase();
  return { engine: config.type, host, ...(namespace && name && { service: { namespace, name } }) };
}

/** PostgreSQL 10 or later. */
export const postgres = defineEvidenceSource({
  ...shared,
  title: 'PostgreSQL',
  config: z.strictObject({
    type: z.literal('postgres'),
    ...options,
    port: Port.default(5432).describe('The port at `host`'),
    database: databaseAddress.database
      .default('postgres')
      .describe('The database to connect to. Locked tables are named only in this one'),
  }),
  getDatabase: (config) => getDatabase(config),
  open: async (config, context) => ({
    readDatabase: async ({ budget }) => (await import('./postgres.ts')).readPostgres(config, context, budget),
  }),
});

/** MySQL 8 or later, and MariaDB. */
export const mysql = defineEvidenceSource({
  ...shared,
  title: 'MySQL or MariaDB',
  config: z.strictObject({
    type: z.literal('mysql'),
    ...options,
    port: Port.default(3306).describe('The port at `host`'),
  }),
  getDatabase: (config) => getDatabase(config),
  open: async (config, context) => ({
    readDatabase: async ({ budget }) => (await import('./mysql.ts')).readMysql(config, context, budget),
  }),
});
