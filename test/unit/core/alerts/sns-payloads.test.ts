import { expect, test } from 'vitest';
import { parseDelivery, previewPayload, redactPayload } from '../../../../src/core/alerts/parse-delivery.ts';
import { encodeJson, readPayload } from '../../../support/builders/alert-payloads.ts';

const topic = 'arn:aws:sns:eu-central-1:123456789012:alarms';
const id = '4d9b0cbe-5b5c-4d0c-9a3c-9fd1a9a3c9be';
const subscription = `${topic}:${id}`;
const token = '2336412f37fb687f5d51e6e2425c464de12884'.repeat(4);
const notification = readPayload('cloudwatch', 'sns-alarm');

test.each([
  ['a notification', notification],
  ['a notification that is not valid JSON', notification.slice(1)],
  ['a notification inside another message', encodeJson({ body: new TextDecoder().decode(notification) })],
  ['a Lambda event', encodeJson({ Records: [{ EventSubscriptionArn: subscription }] })],
  ['an encoded URL', encodeJson({ topic, link: `https://sns.example/?arn=${encodeURIComponent(subscription)}` })],
  [
    'the confirmation of an unsubscribe',
    encodeJson({
      Message: `You have chosen to deactivate subscription ${subscription}.`,
      Token: token,
      SubscribeURL: `https://sns.eu-central-1.amazonaws.com/?Action=ConfirmSubscription&TopicArn=${topic}&Token=${token}`,
    }),
  ],
])('%s keeps its topic, and loses what controls the subscription', (_, bytes) => {
  const stored = new TextDecoder().decode(redactPayload(bytes, 'text/plain'));
  for (const text of [stored, previewPayload(bytes, 'text/plain').text]) {
    expect(text).toContain(topic);
    expect(text).not.toContain(id);
    expect(text).not.toContain(token);
  }
});

test('an alarm without an ARN has the Region of its topic', () => {
  const alarm = { AlarmName: 'errors', NewStateValue: 'ALARM', AWSAccountId: '123456789012', Region: 'EU (Frankfurt)' };
  const bytes = encodeJson({ Type: 'Notification', TopicArn: topic, Message: JSON.stringify(alarm) });
  const receivedAt = '2026-03-01T08:01:00.000Z';
  const { alerts } = parseDelivery({ source: 'cloudwatch', bytes, contentType: 'text/plain', receivedAt });
  expect(alerts).toMatchObject([{ resource: { region: 'eu-central-1' } }]);
});
