import { InvokeCommand, LambdaClient } from '@aws-sdk/client-lambda';
import { SFNClient } from '@aws-sdk/client-sfn';
import * as z from 'zod';
import { systemClock as clock } from '../../../adapters/shared/system-clock.ts';
import { stopExecution } from '../../../adapters/step-functions/stop.ts';
import { readTableFormat } from '../../../adapters/store/dynamodb/table-format.ts';
import { toMendgateError } from '../../../contracts/common/errors.ts';
import { addSeconds } from '../../../contracts/common/time.ts';
import { dataFormat } from '../../../shared/store/data-format.ts';
import { joinSentences, toSentence } from '../../../text/text.ts';
import { type LambdaHandler, logError, parseEvent, withMiddleware } from '../middleware.ts';
import { closeMigration, migrateTable, type Progress } from '../migration/table.ts';
import { incidentsTable } from '../ports/dynamodb.ts';
import { clientOptions, createEnvironmentReader } from '../ports/factory.ts';
import { logger } from '../telemetry.ts';
import { CustomResourceEvent, sendResponse } from './custom-resource.ts';

/** Leaves a third of the function's time for the page that is in progress. */
const workSeconds = 600;
/** CloudFormation waits for an hour, and an undo takes about as long as the changes did. */
const maxSeconds = 25 * 60;
const resourceId = 'data-format';

/** An emulator without custom resources invokes the function itself, again and again until the result is `done`. */
const DirectRequest = z.strictObject({ attempt: z.string() });

/**
 * Creates the handler of the custom resource that migrates the table. A large table takes several invocations, each of
 * which starts the next. CloudFormation sends `Delete` when it rolls back the deployment that added the resource.
 */
export function createMigratorHandler(env = process.env): LambdaHandler<Progress | null> {
  const environment = createEnvironmentReader(env);
  function run(attempt: string, isRollback = false): Promise<Progress> {
    const until = addSeconds(clock.now(), workSeconds);
    const limits = { access: incidentsTable(environment), isOutOfTime: () => clock.now() > until };
    if (isRollback) return closeMigration(limits);
    const client = new SFNClient(clientOptions);
    const machines = { investigation: environment('INVESTIGATION_ARN'), remediation: environment('REMEDIATION_ARN') };
    return migrateTable(
      { ...limits, attempt, clock, maxSeconds, warn: (message) => logger.warn(message) },
      ({ machine, name }) => stopExecution(client, machines[machine], name),
    );
  }
  async function respond(event: CustomResourceEvent): Promise<void> {
    try {
      if ((await run(event.RequestId, event.RequestType === 'Delete')) === 'unfinished') {
        const next = { FunctionName: env.AWS_LAMBDA_FUNCTION_NAME, Payload: JSON.stringify(event) };
        await new LambdaClient(clientOptions).send(new InvokeCommand({ ...next, InvocationType: 'Event' }));
        return;
      }
    } catch (error) {
      logError('migrator', error);
      const { message, hint } = toMendgateError(error);
      // Once the format has changed, a rollback would leave functions that cannot read the table.
      const isMigrated = (await readTableFormat(incidentsTable(environment)).catch(() => undefined)) === dataFormat;
      // A table that cannot be read must not keep its stack from being deleted.
      if (event.RequestType !== 'Delete' && !isMigrated)
        return sendResponse(event, resourceId, { failure: joinSentences(toSentence(message), hint) });
    }
    await sendResponse(event, resourceId);
  }
  return withMiddleware('migrator', async (raw) => {
    const event = parseEvent(z.union([DirectRequest, CustomResourceEvent]), raw, 'custom resource request');
    return 'attempt' in event ? run(event.attempt) : respond(event).then(() => null);
  });
}
