import {
  GetQueueAttributesCommand,
  SendMessageCommand,
  SetQueueAttributesCommand,
  SQSClient,
} from '@aws-sdk/client-sqs';
import { afterAll, beforeAll, describe, expect, inject, test } from 'vitest';
import { alertMaxReceiveCount } from '../../../../lib/events/queues.ts';
import { indexes } from '../../../../src/core/platform/store/keys.ts';
import { pollUntil } from '../../../../tools/k8s/kube.ts';
import { buildAlertPayload } from '../../../support/cluster/helpers.ts';
import { drain } from '../../../support/fakes/fauxqs.ts';
import { createDeploymentClient, tenant } from './client.ts';

const deployment = createDeploymentClient(inject('deployed'));
const sqs = new SQSClient({ ...deployment.config, useQueueUrlAsEndpoint: false });
const QueueUrl = deployment.outputs.AlertsQueueUrl ?? '';
const deadLetterQueueUrl = deployment.outputs.DeadLetterQueueUrl ?? '';
let originalAttributes: Record<string, string>;
beforeAll(async () => {
  const request = { QueueUrl, AttributeNames: ['VisibilityTimeout' as const, 'RedrivePolicy' as const] };
  originalAttributes = (await sqs.send(new GetQueueAttributesCommand(request))).Attributes ?? {};
  // Shorten the visibility timeout, which is several minutes as deployed.
  await sqs.send(new SetQueueAttributesCommand({ QueueUrl, Attributes: { VisibilityTimeout: '1' } }));
});
afterAll(() => {
  const { VisibilityTimeout = '360' } = originalAttributes;
  return sqs.send(new SetQueueAttributesCommand({ QueueUrl, Attributes: { VisibilityTimeout } }));
});

describe('DynamoDB stream', () => {
  test('an unreadable outbox row does not block later rows', async () => {
    const viewer = await deployment.createUser('stream-viewer', 'viewer');
    const key = { pk: `${tenant}#INC#01KUNREADABLE`, sk: 'OUTBOX#row' };
    const row = { ...key, type: 'OUTBOX', v: 99, rev: 1, list: indexes.outbox(tenant), order: '0', body: {} };
    expect(await deployment.store.write([{ put: row, when: 'absent' }])).toEqual({ ok: true });
    const sendAlert = await deployment.createWebhook('stream');
    expect((await sendAlert(buildAlertPayload('behind-the-row', 'cart'))).status).toBe(202);
    const getDiagnosis = async () => (await deployment.findIncident('behind-the-row', viewer))?.diagnosis;
    await pollUntil('the diagnosis', getDiagnosis, { timeoutMs: 60_000 });
    // Remove the row, or the sweeper would log an error every minute.
    await deployment.store.write([{ remove: key, when: 1 }]);
  });

  test('the event source mapping has a failure destination', async () => {
    const query = 'FunctionName=mendgate-stream-consumer';
    const response = await fetch(`${deployment.config.endpoint}/2015-03-31/event-source-mappings/?${query}`);
    const { EventSourceMappings: mappings } = (await response.json()) as { EventSourceMappings: unknown[] };
    const queue = deployment.outputs.UndeliveredOutboxUrl?.split('/').at(-1);
    expect(mappings).toMatchObject([
      {
        BisectBatchOnFunctionError: true,
        FunctionResponseTypes: ['ReportBatchItemFailures'],
        DestinationConfig: { OnFailure: { Destination: expect.stringMatching(`:${queue}$`) } },
      },
    ]);
  });
});

describe('alerts queue', () => {
  test('a poison message is dead-lettered without blocking later messages', async () => {
    const viewer = await deployment.createUser('queues-viewer', 'viewer');
    expect(JSON.parse(originalAttributes.RedrivePolicy ?? '{}')).toMatchObject({
      maxReceiveCount: alertMaxReceiveCount,
    });
    const poison = '{"truncated":"invalid JSON';
    await sqs.send(new SendMessageCommand({ QueueUrl, MessageBody: poison }));
    const sendAlert = await deployment.createWebhook('queues');
    expect((await sendAlert(buildAlertPayload('behind-the-poison', 'cart'))).status).toBe(202);
    await pollUntil('the next incident', () => deployment.findIncident('behind-the-poison', viewer), {
      timeoutMs: 120_000,
    });
    const messages = await pollUntil(
      'a dead letter',
      async () => {
        const found = await drain(sqs, deadLetterQueueUrl);
        return found.length > 0 ? found : undefined;
      },
      { timeoutMs: 60_000 },
    );
    expect(messages.map(({ body }) => body)).toEqual([poison]);
  });
});
