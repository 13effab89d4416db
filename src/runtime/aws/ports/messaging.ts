import { SQSClient } from '@aws-sdk/client-sqs';
import { createSnsTopics } from '../../../adapters/queue/sns/topics.ts';
import { createSqsQueue } from '../../../adapters/queue/sqs/queue.ts';
import { scheduleRetry } from '../../../adapters/queue/sqs/retry.ts';
import type { SnsVerifier } from '../../../core/platform/ports/aws.ts';
import type { Queue } from '../../../core/platform/ports/workflows.ts';
import { clientOptions, memoizePort } from './factory.ts';
import { objects } from './s3.ts';
import { clock } from './system.ts';

/** By default the queue URL overrides AWS_ENDPOINT_URL, and requests bypass the emulator. */
const createClient = () => new SQSClient({ ...clientOptions, useQueueUrlAsEndpoint: false });

const jobQueue = (variable: 'KNOWLEDGE_QUEUE_URL' | 'LLM_QUEUE_URL' | 'CHANNEL_QUEUE_URL' | 'PROBE_QUEUE_URL') =>
  memoizePort(
    (environment): Queue =>
      createSqsQueue({ client: createClient(), url: environment(variable), tenant: environment('MENDGATE_TENANT') }),
  );

/** The queue of ingestion and embedding jobs. */
export const knowledgeJobs = jobQueue('KNOWLEDGE_QUEUE_URL');
/** The queue of questions, triages and drafts. */
export const llmJobs = jobQueue('LLM_QUEUE_URL');
/** The queue of notifications for channels. */
export const channelJobs = jobQueue('CHANNEL_QUEUE_URL');
/** The queue of probe runs. */
export const probeJobs = jobQueue('PROBE_QUEUE_URL');

/** The SQS alerts queue. Large messages are stored in S3. */
export const alerts = memoizePort((environment): Queue => {
  const url = environment('ALERTS_QUEUE_URL');
  return createSqsQueue({
    client: createClient(),
    url,
    tenant: environment('MENDGATE_TENANT'),
    objects: objects(environment),
  });
});

/** Verifies SNS messages and confirms subscriptions. Certificates are cached across invocations. */
export const sns = (): SnsVerifier => createSnsTopics({ clock: clock() });

/** Schedules an early retry of a failed queue message. */
export async function retryMessage(record: unknown): Promise<void> {
  const client = createClient();
  await scheduleRetry(client, record).finally(() => client.destroy());
}
