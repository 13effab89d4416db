import { linkHandlers } from '../src/core/routes/links.ts';
import { configHandlers, healthHandlers, openApiHandlers } from '../src/core/routes/system.ts';
import { createRouteHandler } from '../src/runtime/aws/handlers/http.ts';
import { settings, store } from '../src/runtime/aws/ports/dynamodb.ts';
import { secrets } from '../src/runtime/aws/ports/secrets.ts';
import { clock, site } from '../src/runtime/aws/ports/system.ts';

/** Serves the read-only routes that need no sign-in. */
export const handler = createRouteHandler([healthHandlers, openApiHandlers, configHandlers, linkHandlers], {
  store,
  site,
  clock,
  secrets,
  settings,
});
