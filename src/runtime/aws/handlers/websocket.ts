import * as z from 'zod';
import { errorCodes, toMendgateError } from '../../../contracts/common/errors.ts';
import { websocketConnect } from '../../../core/steps/websocket-connect.ts';
import { websocketDefault } from '../../../core/steps/websocket-default.ts';
import { websocketDisconnect } from '../../../core/steps/websocket-disconnect.ts';
import { type LambdaHandler, parseEvent, withMiddleware } from '../middleware.ts';
import { createLazyRuntime } from '../ports/factory.ts';
import type { StepPortFactories } from './steps.ts';

/** An API Gateway WebSocket connect, message or disconnect event. */
const WebSocketEvent = z.object({
  requestContext: z.object({ connectionId: z.string(), eventType: z.enum(['CONNECT', 'MESSAGE', 'DISCONNECT']) }),
  queryStringParameters: z.record(z.string(), z.string()).nullish(),
  body: z.string().nullish(),
  isBase64Encoded: z.boolean().nullish(),
});
/** The response to API Gateway. On connect, an error status rejects the connection. */
export interface WebSocketResult {
  statusCode: number;
}

const stepByEventType = { CONNECT: websocketConnect, MESSAGE: websocketDefault, DISCONNECT: websocketDisconnect };

/**
 * Creates the Lambda handler for all WebSocket routes. A client error is returned as a status code, which makes API
 * Gateway reject the connection. A server error is thrown, so that it is logged and counted.
 */
export function createWebSocketHandler(
  factories: StepPortFactories<typeof websocketConnect.id | typeof websocketDefault.id | typeof websocketDisconnect.id>,
  env?: NodeJS.ProcessEnv,
): LambdaHandler<WebSocketResult> {
  const getRuntime = createLazyRuntime(factories, env);
  return withMiddleware('websocket', async (raw) => {
    const event = parseEvent(WebSocketEvent, raw, 'WebSocket API event');
    // Outside the try block, so that a configuration error is not reported as a client error.
    const { ports } = getRuntime();
    try {
      await stepByEventType[event.requestContext.eventType].invoke(ports, toStepInput(event));
      return { statusCode: 200 };
    } catch (error) {
      const { status } = errorCodes[toMendgateError(error).code];
      if (status >= 500) throw error;
      return { statusCode: status };
    }
  });
}

function toStepInput({ requestContext, ...event }: z.infer<typeof WebSocketEvent>): object {
  const { connectionId: connection, eventType } = requestContext;
  switch (eventType) {
    case 'CONNECT':
      return { connection, ticket: event.queryStringParameters?.ticket };
    case 'MESSAGE':
      // Binary frames arrive base64-encoded and are not supported.
      return { connection, text: event.isBase64Encoded === true ? undefined : (event.body ?? undefined) };
    case 'DISCONNECT':
      return { connection };
  }
}
