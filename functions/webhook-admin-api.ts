import { webhookHandlers } from '../src/core/routes/webhooks.ts';
import { createRouteHandler } from '../src/runtime/aws/handlers/http.ts';
import { store } from '../src/runtime/aws/ports/dynamodb.ts';
import { alerts } from '../src/runtime/aws/ports/messaging.ts';
import { parser } from '../src/runtime/aws/ports/parser.ts';
import { secretHasher, secretWriter } from '../src/runtime/aws/ports/secrets.ts';
import { clock, ids, inventory } from '../src/runtime/aws/ports/system.ts';

/** Serves the routes that manage webhooks and write their secrets. */
export const handler = createRouteHandler([webhookHandlers], {
  clock,
  ids,
  store,
  inventory,
  alerts,
  secretWriter,
  secretHasher,
  parser,
});
