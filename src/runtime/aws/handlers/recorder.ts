import { InvokeCommand, LambdaClient } from '@aws-sdk/client-lambda';
import * as z from 'zod';
import { mapAwsError } from '../../../adapters/aws/errors.ts';
import { UnmarkedTableError } from '../../../adapters/store/dynamodb/table-format.ts';
import { secondsBetween } from '../../../contracts/common/time.ts';
import { listTenants } from '../../../core/platform/access/tenancy/tenants.ts';
import type { Ports } from '../../../core/platform/ports/ports.ts';
import { listRecordedTargets, type recordChanges } from '../../../core/steps/record-changes.ts';
import { type LambdaHandler, parseEvent, withMiddleware } from '../middleware.ts';
import { clientOptions, createLazyRuntime } from '../ports/factory.ts';
import type { StepPortFactories } from './steps.ts';

/** The schedule invokes the function again after a minute. */
const stay = { seconds: 45, minWaitSeconds: 2, maxWaitSeconds: 20 };

/** The schedule's event has no `only`. */
const RecorderEvent = z.object({ tenant: z.string().optional(), only: z.string().optional() });

/**
 * Creates the Lambda handler of the change recorder. For the schedule, it invokes its own function once for each cluster
 * and AWS Region, and does not wait. A target that hangs, or exhausts the memory, then affects only its own invocation.
 */
export function createRecorderHandler(
  step: typeof recordChanges,
  factories: StepPortFactories<'record-changes'>,
  env: NodeJS.ProcessEnv = process.env,
): LambdaHandler<{ read: number } | { started: number }> {
  const getRuntime = createLazyRuntime(factories, env);
  const lambda = new LambdaClient(clientOptions);
  const FunctionName = env.AWS_LAMBDA_FUNCTION_NAME;
  const start = (event: z.infer<typeof RecorderEvent>) =>
    lambda
      .send(new InvokeCommand({ FunctionName, InvocationType: 'Event', Payload: JSON.stringify(event) }))
      .catch((error: unknown) => {
        throw mapAwsError(error, `function ${FunctionName}`);
      });
  return withMiddleware(step.id, async (event) => {
    const { ports, environment } = getRuntime();
    const request = parseEvent(RecorderEvent, event, 'recorder event');
    if (request.only !== undefined) return recordTarget(ports, () => step.invoke(ports, request));
    const tenants = await listTenants(ports.store, environment('MENDGATE_TENANT')).catch((error: unknown) => {
      // In a new stack, this can run before the sweeper has marked the table. The sweeper reports a table that it refuses.
      if (error instanceof UnmarkedTableError) return [];
      throw error;
    });
    const runs = tenants.map(async (tenant) =>
      waitForAll((await listRecordedTargets(ports, tenant)).map((only) => start({ tenant, only }))),
    );
    return { started: (await waitForAll(runs)).flat().length };
  });
}

/**
 * Runs the step for one target. While a pending release fails, the invocation stays to check it again before the next
 * minute. Waiting costs as much as working, so it does not stay for releases that look healthy.
 */
async function recordTarget(
  { clock, timer }: Pick<Ports, 'clock' | 'timer'>,
  run: () => ReturnType<typeof recordChanges.run>,
): Promise<{ read: number }> {
  const startedAt = clock.now();
  const first = await run();
  for (let wait = first.recheckSeconds; wait !== undefined; wait = (await run()).recheckSeconds) {
    if (wait > stay.maxWaitSeconds || secondsBetween(startedAt, clock.now()) + wait > stay.seconds) break;
    await timer.sleep(Math.max(stay.minWaitSeconds, wait));
  }
  return { read: first.read };
}

/** Like `Promise.all`, but it fails only after all have ended, because Lambda suspends them once the handler has thrown. */
async function waitForAll<T>(promises: Promise<T>[]): Promise<T[]> {
  await Promise.allSettled(promises);
  return Promise.all(promises);
}
