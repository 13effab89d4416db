import { recordChanges } from '../src/core/steps/record-changes.ts';
import { createConcurrentScheduleHandler } from '../src/runtime/aws/handlers/steps.ts';
import { clusters } from '../src/runtime/aws/ports/clusters.ts';
import { settings, store } from '../src/runtime/aws/ports/dynamodb.ts';
import { clock, inventory } from '../src/runtime/aws/ports/system.ts';

/** Records the changes in connected clusters, with the reader identity. */
export const handler = createConcurrentScheduleHandler(recordChanges, { clock, store, settings, inventory, clusters });
