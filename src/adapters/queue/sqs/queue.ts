import { SendMessageCommand, type SQSClient } from '@aws-sdk/client-sqs';
import type { ObjectStore } from '../../../core/platform/ports/storage.ts';
import type { Queue } from '../../../core/platform/ports/workflows.ts';
import { mapAwsError } from '../../aws/errors.ts';
import { encodeSqsMessage } from './message.ts';

/**
 * Creates a producer for an SQS standard queue. The tenant is the message group ID, so a burst of alerts from one
 * tenant does not delay the others.
 *
 * @see Amazon SQS Developer Guide, "Fair queues".
 */
export function createSqsQueue(options: {
  client: SQSClient;
  url: string;
  tenant: string;
  /** Stores bodies that SQS would reject. Not needed for messages that contain only IDs. */
  objects?: Pick<ObjectStore, 'put'>;
}): Queue {
  const { client, url, tenant, objects } = options;
  return {
    async send(body, delivery) {
      const message = objects === undefined ? body : await encodeSqsMessage(body, objects);
      try {
        await client.send(
          new SendMessageCommand({
            QueueUrl: url,
            MessageBody: message,
            MessageGroupId: tenant,
            DelaySeconds: delivery?.delaySeconds,
          }),
        );
      } catch (error) {
        throw mapAwsError(error, `queue ${url.split('/').at(-1)}`);
      }
    },
  };
}
