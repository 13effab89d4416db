import * as z from 'zod';
import { fromAttributes } from '../../../adapters/store/dynamodb/item.ts';
import { parseItem, schemas } from '../../../core/platform/store/schemas.ts';
import { deliverOutbox } from '../../../core/steps/deliver-outbox.ts';
import { publishEvent } from '../../../core/steps/publish-event.ts';
import { sendHello } from '../../../core/steps/send-hello.ts';
import { withLogContext } from '../../telemetry/logger.ts';
import { type LambdaHandler, logError, parseEvent, withMiddleware } from '../middleware.ts';
import { createLazyRuntime } from '../ports/factory.ts';
import { advanceSelfTest } from '../self-test/relay.ts';
import { type BatchResponse, processBatch } from './batch.ts';
import type { StepPortFactories } from './steps.ts';

/** A connection's stream record can arrive before its WebSocket handshake completes. */
const helloDelaysMs = [0, 200, 600, 1500];
const StreamEvent = z.object({
  Records: z.array(
    z.object({
      eventName: z.string(),
      dynamodb: z.object({ SequenceNumber: z.string(), NewImage: z.record(z.string(), z.unknown()).optional() }),
    }),
  ),
});

/**
 * Creates the Lambda handler for the table's stream. It delivers outbox rows, copies and broadcasts audit log entries, and
 * greets new WebSocket connections. Lambda resumes from the earliest failed record, so each of these is idempotent.
 */
export function createStreamHandler(
  factories: StepPortFactories<typeof deliverOutbox.id | typeof publishEvent.id | typeof sendHello.id>,
  env?: NodeJS.ProcessEnv,
): LambdaHandler<BatchResponse> {
  const getRuntime = createLazyRuntime(factories, env);
  return withMiddleware(deliverOutbox.id, async (event) => {
    const { Records } = parseEvent(StreamEvent, event, 'DynamoDB stream event');
    const { ports } = getRuntime();
    return processBatch(deliverOutbox.id, 'DynamoDBStreams', Records, async ({ eventName, dynamodb }) => {
      const { NewImage: image, SequenceNumber: sequenceNumber } = dynamodb;
      if (eventName === 'REMOVE' || image === undefined) return;
      const item = fromAttributes(image);
      if (item.type === schemas.outbox.type) {
        const { tenant, incident, id } = parseItem(schemas.outbox, item).value;
        await withLogContext({ tenant, incident }, () => deliverOutbox.invoke(ports, { tenant, incident, id }));
      } else if (item.type === schemas.selfTest.type) {
        await advanceSelfTest(ports, parseItem(schemas.selfTest, item));
      } else if (item.type === schemas.log.type) {
        const { reason } = await publishEvent.invoke(ports, { entry: parseItem(schemas.log, item).value });
        // Log without failing the record, because clients catch up on missed events.
        if (reason !== undefined)
          logError(publishEvent.id, new Error(`Failed to send the event to some clients: ${reason}`), sequenceNumber);
      } else if (item.type === schemas.connection.type) {
        const { tenant, user, slot, connection } = parseItem(schemas.connection, item).value;
        for (const delayMs of helloDelaysMs) {
          await new Promise((resolve) => setTimeout(resolve, delayMs));
          const { result } = await sendHello.invoke(ports, { tenant, user, n: slot, connection });
          if (result !== 'opening') break;
        }
      }
    });
  });
}
