import { receiveWebhookHandlers } from '../src/core/routes/receive-webhook.ts';
import { createRouteHandler } from '../src/runtime/aws/handlers/http.ts';
import { intakeStore } from '../src/runtime/aws/ports/dynamodb.ts';
import { alerts, sns } from '../src/runtime/aws/ports/messaging.ts';
import { parser } from '../src/runtime/aws/ports/parser.ts';
import { secretHasher, secrets } from '../src/runtime/aws/ports/secrets.ts';
import { clock, ids } from '../src/runtime/aws/ports/system.ts';

/** Authenticates webhook deliveries and puts them on the alerts queue. */
export const handler = createRouteHandler([receiveWebhookHandlers], {
  clock,
  ids,
  store: intakeStore,
  alerts,
  secrets,
  secretHasher,
  sns,
  parser,
});
