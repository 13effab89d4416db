import { DynamoDBClient, UpdateItemCommand } from '@aws-sdk/client-dynamodb';
import { systemClock } from '../../adapters/shared/system-clock.ts';
import { createWebhookQuota } from '../../core/alerts/quota.ts';
import type { SharedCounter } from '../../core/platform/ports/storage.ts';
import { createRateLimiter } from '../../core/routes/rate-limit.ts';
import { logError } from './middleware.ts';
import { settings } from './ports/dynamodb.ts';
import { clientOptions, memoizePort } from './ports/factory.ts';

/** Counts in DynamoDB. A failure is only logged, because it must not reject an alert. */
function createSharedCounter(table: string): SharedCounter {
  const requestHandler = { ...clientOptions.requestHandler, requestTimeout: 2_000 };
  const client = new DynamoDBClient({ requestHandler, maxAttempts: 1 });
  return async (key, expiresMs, amount) => {
    const command = new UpdateItemCommand({
      TableName: table,
      Key: { pk: { S: key } },
      UpdateExpression: 'SET expires = :expires ADD requests :amount',
      ExpressionAttributeValues: {
        ':amount': { N: String(amount) },
        ':expires': { N: String(Math.ceil(expiresMs / 1000)) },
      },
      ReturnValues: 'ALL_NEW',
    });
    try {
      const { Attributes } = await client.send(command);
      return Number(Attributes?.requests?.N) || undefined;
    } catch (error) {
      logError('rate-limit', error);
      return undefined;
    }
  };
}

/** Returns a limiter whose counts are shared by all functions and their instances. */
export const getRateLimiter = memoizePort((environment) => {
  const table = environment('REQUEST_COUNTS_TABLE');
  if (table === undefined) return undefined;
  return createRateLimiter({ clock: systemClock, settings: settings(environment) }, createSharedCounter(table));
});

/** Returns a quota whose counts are shared by all instances of the function that receives webhooks. */
export const getWebhookQuota = memoizePort((environment) => {
  const table = environment('REQUEST_COUNTS_TABLE');
  return createWebhookQuota({ clock: systemClock }, table === undefined ? undefined : createSharedCounter(table));
});
