import { recordChanges } from '../src/core/steps/record-changes.ts';
import { createRecorderHandler } from '../src/runtime/aws/handlers/recorder.ts';
import { aws } from '../src/runtime/aws/ports/aws-resources.ts';
import { clusters } from '../src/runtime/aws/ports/clusters.ts';
import { settings, store } from '../src/runtime/aws/ports/dynamodb.ts';
import { evidence } from '../src/runtime/aws/ports/evidence.ts';
import { alerts } from '../src/runtime/aws/ports/messaging.ts';
import { clock, ids, inventory, timer } from '../src/runtime/aws/ports/system.ts';

/** Records the changes in connected clusters and AWS Regions and judges releases, with the reader identity. It can queue alerts, but cannot access incidents. */
export const handler = createRecorderHandler(recordChanges, {
  clock,
  timer,
  ids,
  store,
  settings,
  inventory,
  clusters,
  aws,
  evidence,
  alerts,
});
