import type { DatabaseIdentity } from '../../../contracts/diagnosis/databases.ts';
import type { EvidenceReader } from '../../../core/platform/ports/evidence-sources.ts';
import { defineEvidenceSource, type SourceContext } from '../source.ts';
import { type DatabaseConfig, MysqlConfig, PostgresConfig } from './config.ts';

const shared = {
  description: 'Sessions, locks, limits and the catalog, if the database is on the path of an incident.',
  credential: {
    description: 'USER:PASSWORD of a monitoring user',
    isRequired: true,
    addressOptions: ['host', 'port', 'tls', 'ca'],
  },
  capabilities: () => ['readDatabase', 'readCatalog', 'queryCatalog'] as const,
} as const;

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
