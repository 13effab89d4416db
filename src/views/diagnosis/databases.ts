import type { DatabaseIdentity } from '../../contracts/diagnosis/databases.ts';

/** Names a database: `shop/postgres`, or its host. */
export const formatDatabase = ({ service, host }: Omit<DatabaseIdentity, 'engine'>): string =>
  service ? `${service.namespace}/${service.name}` : host;
