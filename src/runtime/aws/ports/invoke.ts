import { InvokeCommand, LambdaClient } from '@aws-sdk/client-lambda';
import * as z from 'zod';
import { mapAwsError } from '../../../adapters/aws/errors.ts';
import { MendgateError } from '../../../contracts/common/errors.ts';
import { parseTrustedJson, tryParseJson } from '../../../contracts/common/json.ts';
import type { Ports } from '../../../core/platform/ports/ports.ts';
import { clientOptions, memoizePort } from './factory.ts';

const Failure = z.object({ errorMessage: z.string() });

/** Returns a function that invokes another Lambda function once, and waits for its result. */
export function createInvoker(getName: () => string, timeoutSeconds: number) {
  const client = new LambdaClient({
    maxAttempts: 1,
    requestHandler: { ...clientOptions.requestHandler, requestTimeout: timeoutSeconds * 1000 },
  });
  return async (payload: object, abortSignal?: AbortSignal): Promise<unknown> => {
    const name = getName();
    const command = new InvokeCommand({ FunctionName: name, Payload: JSON.stringify(payload) });
    const { FunctionError, Payload } = await client.send(command, abortSignal && { abortSignal }).catch((error) => {
      throw mapAwsError(error, `function ${name}`);
    });
    const result = tryParseJson(Payload?.transformToString() ?? '');
    if (!FunctionError && result !== undefined) return result;
    const reason = Failure.safeParse(result).data?.errorMessage ?? 'it returned no result';
    throw new MendgateError('Unavailable', `the request did not finish: ${reason}`, `Check the log of ${name}.`);
  };
}

/** Starts checks as asynchronous invocations, which Lambda queues and retries if it has to throttle them. */
export const checkJobs = memoizePort((environment): Ports['checkJobs'] => {
  const client = new LambdaClient(clientOptions);
  return {
    async send(body) {
      const FunctionName = environment('CLUSTER_READER');
      const Payload = JSON.stringify({ step: 'Check diagnosis', ...(parseTrustedJson(body) as object) });
      await client.send(new InvokeCommand({ FunctionName, InvocationType: 'Event', Payload })).catch((error) => {
        throw mapAwsError(error, `function ${FunctionName}`);
      });
    },
  };
});
