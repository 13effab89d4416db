import { DynamoDBClient } from '@aws-sdk/client-dynamodb';
import { DynamoDBDocumentClient } from '@aws-sdk/lib-dynamodb';
import { readLayerConfig } from '../../../adapters/filesystem/default-config.ts';
import { reportFailedAttempts } from '../../../adapters/store/dynamodb/attempts.ts';
import { createDynamoAuditTrail } from '../../../adapters/store/dynamodb/audit-table.ts';
import {
  createCheckedStore,
  initializeTable,
  requireCurrentFormat,
  requireMarker,
  type TableAccess,
} from '../../../adapters/store/dynamodb/table-format.ts';
import type { Settings } from '../../../core/platform/ports/configuration.ts';
import type { AuditTrail, Store } from '../../../core/platform/ports/storage.ts';
import { createSettingsReader } from '../../../core/platform/store/settings.ts';
import { recordStoreFailure } from '../../telemetry/store.ts';
import { telemetry } from '../telemetry.ts';
import { clientOptions, memoizePort } from './factory.ts';

/** The append-only audit table. */
export const audit = memoizePort((environment): AuditTrail => {
  const client = DynamoDBDocumentClient.from(new DynamoDBClient(clientOptions));
  return createDynamoAuditTrail({ client, table: environment('AUDIT_TABLE') });
});

/** The incidents table, without a check of its format. */
export const incidentsTable = memoizePort((environment): TableAccess => {
  const table = environment('INCIDENTS_TABLE');
  const client = new DynamoDBClient(clientOptions);
  reportFailedAttempts(client, table, (error, attempt) => recordStoreFailure(telemetry, error, attempt));
  return { client: DynamoDBDocumentClient.from(client), table };
});

/** The store, backed by the incidents table. It refuses a table that is not marked with the current data format. */
export const store = memoizePort(
  (environment): Store => createCheckedStore(incidentsTable(environment), requireCurrentFormat),
);

/** Like {@link store}, but it also reads a table that is being migrated, so that alerts are queued meanwhile. */
export const intakeStore = memoizePort(
  (environment): Store => createCheckedStore(incidentsTable(environment), requireMarker),
);

/** Like {@link store}, but it marks an empty table. The function must be allowed to write the `dataFormat` partition. */
export const initializingStore = memoizePort(
  (environment): Store => createCheckedStore(incidentsTable(environment), initializeTable),
);

/** Stored tenant settings, with defaults from the Lambda layer. */
export const settings = memoizePort(
  (environment): Settings => createSettingsReader(store(environment), readLayerConfig(environment('DEFAULT_CONFIG'))),
);
