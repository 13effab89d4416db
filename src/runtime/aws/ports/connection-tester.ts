import { ConnectionTest } from '../../../contracts/connectors/connection.ts';
import type { ConnectorResult } from '../../../contracts/connectors/request.ts';
import type { Ports } from '../../../core/platform/ports/ports.ts';
import { checkConnection } from '../../../core/steps/check-connection.ts';
import { sendCheckRequest } from '../../../core/steps/send-check-request.ts';
import { connectors } from './connectors.ts';
import { memoizePort } from './factory.ts';
import { createInvoker } from './invoke.ts';

/** Tests connections in another function, which holds the credentials and returns only the result. */
export const connectionTester = memoizePort((environment): Ports['connectionTester'] => {
  const invoke = createInvoker(() => environment('CONNECTION_TESTER'), 23);
  return {
    test: async (scope, connection) =>
      ConnectionTest.parse(await invoke({ step: checkConnection.name, ...scope, connection })),
  };
});

/** Connections for a function that cannot read their credentials. Requests are sent by that function, as read-only. */
export const forwardedConnectors = memoizePort((environment): Ports['connectors'] => {
  const invoke = createInvoker(() => environment('CONNECTION_TESTER'), 105);
  return {
    describe: connectors(environment).describe,
    test: connectionTester(environment).test,
    run: async (scope, connection, request, limits) =>
      (await invoke({ step: sendCheckRequest.name, scope, connection, request, limits })) as ConnectorResult,
  };
});
