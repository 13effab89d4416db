import { InvokeCommand, LambdaClient } from '@aws-sdk/client-lambda';
import { mapAwsError } from '../../../adapters/aws/errors.ts';
import { MendgateError } from '../../../contracts/common/errors.ts';
import { ConnectionTest } from '../../../contracts/connectors/connection.ts';
import type { Ports } from '../../../core/ports.ts';
import { checkConnection } from '../../../core/steps/check-connection.ts';
import { clientOptions, memoizePort } from './factory.ts';

/** Tests connections in another function, which holds the credentials and returns only the verdict. */
export const connectionTester = memoizePort((environment): Ports['connectionTester'] => {
  const client = new LambdaClient({
    maxAttempts: 1,
    requestHandler: { ...clientOptions.requestHandler, requestTimeout: 23_000 },
  });
  return {
    async test(scope, connection) {
      const name = environment('CONNECTION_TESTER');
      const command = new InvokeCommand({
        FunctionName: name,
        Payload: JSON.stringify({ step: checkConnection.name, ...scope, connection }),
      });
      const { FunctionError, Payload } = await client.send(command).catch((error) => {
        throw mapAwsError(error, `function ${name}`);
      });
      if (FunctionError || Payload === undefined)
        throw new MendgateError('Unavailable', 'the connection test did not finish', `Check the log of ${name}.`);
      return ConnectionTest.parse(JSON.parse(Payload.transformToString()));
    },
  };
});
