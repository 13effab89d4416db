import { ApiGatewayManagementApiClient } from '@aws-sdk/client-apigatewaymanagementapi';
import { SESv2Client } from '@aws-sdk/client-sesv2';
import { createSesMailer } from '../../../adapters/email/ses.ts';
import { disabledMailer } from '../../../adapters/shared/email.ts';
import { createApiGatewayConnections } from '../../../adapters/websocket/api-gateway.ts';
import type { EmailSender, WebSocketGateway } from '../../../core/platform/ports/notifications.ts';
import { clientOptions, memoizePort } from './factory.ts';

/** Short, so that one slow connection does not delay the others. Clients catch up on missed events. */
const webSocketTimeouts = { ...clientOptions.requestHandler, connectionTimeout: 1_000, requestTimeout: 2_000 };

/** Sends events to WebSocket clients through the API Gateway Management API. */
export const websockets = memoizePort((environment): WebSocketGateway => {
  const options = { ...clientOptions, maxAttempts: 2, requestHandler: webSocketTimeouts };
  return createApiGatewayConnections({
    client: new ApiGatewayManagementApiClient({ ...options, endpoint: environment('WEBSOCKET_ENDPOINT') }),
  });
});

/** One short attempt, so that SES does not block the batch. The sweeper retries a minute later. */
const sesClientOptions = { maxAttempts: 1, requestHandler: { ...clientOptions.requestHandler, requestTimeout: 5_000 } };

/** Sends email through SES. Disabled if no sender address is configured. */
export const email = memoizePort((environment): EmailSender => {
  const from = environment('EMAIL_FROM');
  if (from === undefined) return disabledMailer;
  const configuration = environment('SES_CONFIGURATION_SET');
  return createSesMailer({
    client: new SESv2Client(sesClientOptions),
    from,
    ...(configuration !== undefined && { configuration }),
  });
});
