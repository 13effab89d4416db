import { ChangeMessageVisibilityCommand, type SQSClient } from '@aws-sdk/client-sqs';
import * as z from 'zod';

const ReceivedMessage = z.object({
  receiptHandle: z.string(),
  eventSourceARN: z.string(),
  attributes: z.object({ ApproximateReceiveCount: z.coerce.number().min(1) }),
});

/** The first retry is quick, and together they outlast an outage of 20 minutes. */
const delaysSeconds = [15, 60, 240, 960];

/** Makes the message of a Lambda event record visible again before its queue's visibility timeout ends. */
export async function scheduleRetry(client: SQSClient, record: unknown): Promise<void> {
  const { receiptHandle, eventSourceARN, attributes } = ReceivedMessage.parse(record);
  const [, , , region, account, name] = eventSourceARN.split(':');
  await client.send(
    new ChangeMessageVisibilityCommand({
      QueueUrl: `https://sqs.${region}.amazonaws.com/${account}/${name}`,
      ReceiptHandle: receiptHandle,
      // After the last attempt, the message moves to the dead-letter queue as soon as it is visible.
      VisibilityTimeout: delaysSeconds[attributes.ApproximateReceiveCount - 1] ?? 0,
    }),
  );
}
