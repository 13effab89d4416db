import {
  type ApiGatewayManagementApiClient,
  DeleteConnectionCommand,
  PostToConnectionCommand,
} from '@aws-sdk/client-apigatewaymanagementapi';
import type { WebSocketGateway } from '../../core/platform/ports/notifications.ts';
import { getAwsErrorName, mapAwsError } from '../aws/errors.ts';

/**
 * Sends frames to API Gateway WebSocket connections. The client's endpoint must be the WebSocket stage. An invalid
 * connection ID is treated as a closed connection.
 */
export function createApiGatewayConnections({ client }: { client: ApiGatewayManagementApiClient }): WebSocketGateway {
  const isGone = (error: unknown): boolean =>
    getAwsErrorName(error) === 'GoneException' ||
    // An invalid connection ID returns a 400 error that the SDK does not model.
    (error as { $metadata?: { httpStatusCode?: number } })?.$metadata?.httpStatusCode === 400;
  return {
    async push(connection, frame) {
      try {
        await client.send(new PostToConnectionCommand({ ConnectionId: connection, Data: Buffer.from(frame) }));
        return 'sent';
      } catch (error) {
        if (isGone(error)) return 'gone';
        throw mapAwsError(error, 'WebSocket connection');
      }
    },
    async close(connection) {
      try {
        await client.send(new DeleteConnectionCommand({ ConnectionId: connection }));
      } catch (error) {
        if (!isGone(error)) throw mapAwsError(error, 'WebSocket connection');
      }
    },
  };
}
