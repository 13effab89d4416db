import { createMigratorHandler } from '../src/runtime/aws/handlers/migrator.ts';

/** Migrates the table when a deployment brings a new data format. */
export const handler = createMigratorHandler();
