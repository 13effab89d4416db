import { SQSClient } from '@aws-sdk/client-sqs';
import { createSnsTopics } from '../../../adapters/sns/topics.ts';
import { createSqsQueue } from '../../../adapters/sqs/queue.ts';
import type { Queue, SnsVerifier } from '../../../core/ports.ts';
import { clientOptions, memoizePort } from './factory.ts';
import { objects } from './s3.ts';
import { clock } from './system.ts';

/** The SQS alerts queue. Large messages are stored in S3. */
export const alerts = memoizePort((environment): Queue => {
  // Otherwise the queue URL overrides AWS_ENDPOINT_URL, and requests bypass the emulator.
  const client = new SQSClient({ ...clientOptions, useQueueUrlAsEndpoint: false });
  const url = environment('ALERTS_QUEUE_URL');
  return createSqsQueue({ client, url, tenant: environment('MENDGATE_TENANT'), objects: objects(environment) });
});

/** Verifies SNS messages and confirms subscriptions. Certificates are cached across invocations. */
export const sns = (): SnsVerifier => createSnsTopics({ clock: clock() });
