import { connectionHandlers } from '../src/core/routes/connections.ts';
import { evidenceSourceHandlers } from '../src/core/routes/evidence-sources.ts';
import { createRouteHandler } from '../src/runtime/aws/handlers/http.ts';
import { connectionTester } from '../src/runtime/aws/ports/connection-tester.ts';
import { credentialValues } from '../src/runtime/aws/ports/connectors.ts';
import { store } from '../src/runtime/aws/ports/dynamodb.ts';
import { evidenceSetup } from '../src/runtime/aws/ports/evidence-setup.ts';
import { secretHasher } from '../src/runtime/aws/ports/secrets.ts';
import { clock } from '../src/runtime/aws/ports/system.ts';

/** Serves the routes that manage connections and evidence sources. It can write credentials, but not read them. */
export const handler = createRouteHandler([connectionHandlers, evidenceSourceHandlers], {
  clock,
  store,
  connectionTester,
  evidenceSetup,
  secretHasher,
  credentialWriter: credentialValues,
});
