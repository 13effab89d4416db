import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { buildStringToSign } from '../../../../../src/adapters/queue/sns/verification.ts';
import { SnsMessage } from '../../../../../src/contracts/alerts/sns.ts';
import { certUrl, confirmUrl, topic } from '../../../../support/fakes/fake-sns.ts';

const id = '26858270-545e-4848-82a2-e05566af3dcf';
const at = '2026-03-01T08:01:00.000Z';
/** Signed fields in order: a notification with and without a subject, and a subscription confirmation. */
const orders: readonly (readonly string[])[] = [
  ['Message', 'MessageId', 'Subject', 'Timestamp', 'TopicArn', 'Type'],
  ['Message', 'MessageId', 'Timestamp', 'TopicArn', 'Type'],
  ['Message', 'MessageId', 'SubscribeURL', 'Timestamp', 'Token', 'TopicArn', 'Type'],
];

/** Returns every way to split a signed string at field names. */
function listInterpretations(text: string): unknown[] {
  const found: unknown[] = [];
  for (const order of orders) {
    const split = (rest: string, names: readonly string[], fields: Record<string, string>): void => {
      const [name = '', next, ...extra] = names;
      if (!rest.startsWith(`${name}\n`)) return;
      const value = rest.slice(name.length + 1);
      if (next === undefined) {
        if (value.endsWith('\n')) found.push({ ...fields, [name]: value.slice(0, -1) });
        return;
      }
      for (let end = value.indexOf(`\n${next}\n`); end >= 0; end = value.indexOf(`\n${next}\n`, end + 1))
        split(value.slice(end + 1), [next, ...extra], { ...fields, [name]: value.slice(0, end) });
    };
    split(text, order, {});
  }
  return found.map((fields) => ({
    SignatureVersion: '2',
    Signature: 'AAAA',
    SigningCertURL: certUrl,
    ...(fields as object),
  }));
}

/** Fragments of a signed string, used to build ambiguous message bodies. */
const piece = fc.constantFrom(
  ...['Message', 'MessageId', 'Subject', 'Timestamp', 'TopicArn', 'Type', 'SubscribeURL', 'Token'],
  ...[id, at, topic, 'Notification', 'SubscriptionConfirmation', 'ab', confirmUrl('ab'), '', 'x'],
);
const ambiguousText = fc.array(piece, { maxLength: 16 }).map((pieces) => pieces.join('\n'));

test('no two valid messages have the same string to sign', async () => {
  let interpretationCount = 0;
  await fc.assert(
    fc.property(
      ambiguousText,
      fc.option(fc.constantFrom('x', 'Timestamp', id)),
      fc.boolean(),
      (Message, Subject, isConfirmation) => {
        const sent = SnsMessage.parse({
          Type: isConfirmation ? 'SubscriptionConfirmation' : 'Notification',
          MessageId: id,
          TopicArn: topic,
          Message,
          Timestamp: at,
          SignatureVersion: '2',
          Signature: 'AAAA',
          SigningCertURL: certUrl,
          ...(isConfirmation ? { Token: 'ab', SubscribeURL: confirmUrl('ab') } : Subject !== null && { Subject }),
        });
        const interpretations = listInterpretations(buildStringToSign(sent));
        interpretationCount += interpretations.length;
        const messages = interpretations.flatMap((fields) => SnsMessage.safeParse(fields).data ?? []);
        expect(messages).toEqual([sent]);
      },
    ),
    { numRuns: 2000 },
  );
  // Confirms that some of the generated strings were ambiguous.
  expect(interpretationCount).toBeGreaterThan(2000);
});

test('the string to sign would be ambiguous without field validation', () => {
  const Message = `a\nMessageId\n${id}\nTimestamp\n${at}\nTopicArn\n${topic}\nType\nNotification`;
  const text = buildStringToSign(
    SnsMessage.parse({
      Type: 'Notification',
      MessageId: id,
      TopicArn: topic,
      Message,
      Timestamp: at,
      SignatureVersion: '2',
      Signature: 'AAAA',
      SigningCertURL: certUrl,
    }),
  );
  expect(listInterpretations(text).length).toBeGreaterThan(1);
});
