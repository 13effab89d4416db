import { expect, test } from 'vitest';
import { SnsMessage } from '../../../src/contracts/alerts/sns.ts';
import { errorCodes, type MendgateError } from '../../../src/contracts/common/errors.ts';
import type { SnsVerifier } from '../../../src/core/platform/ports/aws.ts';
import { type FakeSns, subscription } from '../fakes/fake-sns.ts';

/** Contract tests for SNS verification. `open` must return an adapter connected to the fake SNS server. */
export function snsContract(open: () => Promise<{ topics: SnsVerifier; sns: FakeSns }>): void {
  const genuine: Record<string, Record<string, unknown>> = {
    'a notification': {},
    'a notification with a subject': { Subject: 'ALARM: "cart is slow" in EU (Frankfurt)' },
    'a null subject': { Subject: null },
    'a time without a fraction': { Timestamp: '2026-03-01T08:00:00Z' },
    'signature version 1': { SignatureVersion: '1' },
    'a multiline Unicode message': { Message: 'Größe\n\n💥\u2028{"a":"\\n"}\n' },
    'an empty message': { Message: '' },
    'a subscription confirmation': subscription(),
    'an unsubscribe confirmation': { ...subscription(), Type: 'UnsubscribeConfirmation' },
  };
  test.for(Object.entries(genuine))('verifies %s', async ([, overrides]) => {
    const { topics, sns } = await open();
    expect(await topics.verify(SnsMessage.parse(sns.message(overrides)))).toBe('valid');
  });

  test('detects tampering with any signed field', async () => {
    const { topics, sns } = await open();
    for (const overrides of [{ Subject: 'a' }, subscription()]) {
      const sent = SnsMessage.parse(sns.message(overrides)) as SnsMessage & Record<string, string>;
      const tampered: Record<string, string> = {
        Message: `${sent.Message} `,
        MessageId: sent.MessageId.replace('2', '3'),
        Subject: 'b',
        Timestamp: sent.Timestamp.replace('08', '09'),
        TopicArn: `${sent.TopicArn}2`,
        Type: sent.Type === 'Notification' ? 'SubscriptionConfirmation' : 'UnsubscribeConfirmation',
        Token: `${sent.Token}c`,
        SubscribeURL: `${sent.SubscribeURL}&more=1`,
      };
      for (const field of Object.keys(tampered).filter((name) => name in sent)) {
        const forged = { ...sent, [field]: tampered[field] } as SnsMessage;
        expect(await topics.verify(forged), field).not.toBe('valid');
      }
    }
  });

  test('confirms a subscription and maps SNS errors', async () => {
    const { topics, sns } = await open();
    const accepted = SnsMessage.parse(sns.message(subscription('c0'.repeat(20))));
    const expired = SnsMessage.parse(sns.message(subscription('1a7e'.repeat(20))));
    const down = SnsMessage.parse(sns.message(subscription('d0'.repeat(20))));
    const path = (message: SnsMessage) =>
      'SubscribeURL' in message ? message.SubscribeURL.slice('https://sns.eu-central-1.amazonaws.com'.length) : '';
    sns.serve(path(accepted), (_, response) => void response.end('<ConfirmSubscriptionResponse/>'));
    sns.serve(path(expired), (_, response) => void response.writeHead(400).end('<Error>Invalid token</Error>'));
    sns.serve(path(down), (_, response) => void response.writeHead(503).end());
    await expect(topics.confirm(accepted)).resolves.toBeUndefined();
    const tryConfirm = (message: SnsMessage) =>
      topics.confirm(message).then(
        () => 'confirmed',
        (error: MendgateError) => error.code,
      );
    expect(await tryConfirm(expired)).toBe('Unprocessable');
    expect(await tryConfirm(down)).toBe('Unavailable');
    expect(errorCodes.Unavailable.retryable).toBe(true);
  });
}
