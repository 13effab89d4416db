import {
  ConditionalCheckFailedException,
  type DynamoDBClient,
  TransactionCanceledException,
} from '@aws-sdk/client-dynamodb';
import { mapDynamoError } from './errors.ts';

/** Reports each failed attempt of the SDK's retry loop. Only the SDK retries, because it keeps a write idempotent. */
export function reportFailedAttempts(
  client: DynamoDBClient,
  table: string,
  onFailure: (error: unknown, attempt: number) => void,
): void {
  client.middlewareStack.add(
    (next) => {
      let attempt = 0;
      return (request) => {
        attempt += 1;
        return next(request).catch((error: unknown) => {
          if (!isWriteConflict(error)) onFailure(mapDynamoError(error, table), attempt);
          throw error;
        });
      };
    },
    // This position is inside the retry middleware.
    { step: 'finalizeRequest', priority: 'low' },
  );
}

/** Failed conditions are a normal part of optimistic locking. */
function isWriteConflict(error: unknown): boolean {
  if (!(error instanceof TransactionCanceledException)) return error instanceof ConditionalCheckFailedException;
  return (error.CancellationReasons ?? []).some(({ Code }) => Code === 'ConditionalCheckFailed');
}
