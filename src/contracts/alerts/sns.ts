import * as z from 'zod';

/**
 * The ARN of a standard SNS topic (FIFO topics cannot deliver over HTTPS). SNS hostnames are derived from its region,
 * never read from a message.
 */
export const TopicArn = z
  .string()
  .regex(
    /^arn:(aws|aws-cn|aws-us-gov):sns:[a-z]{2}(-[a-z]{2,12}){1,3}-\d{1,2}:\d{12}:[A-Za-z0-9_-]{1,256}$/,
    'must be an SNS topic ARN, such as arn:aws:sns:eu-central-1:123456789012:alarms',
  );

/** SNS separates signed fields with line feeds, so a line break in a value would make the signature ambiguous. */
const singleLine = (maxLength: number) =>
  z
    .string()
    .max(maxLength)
    .regex(/^[^\r\n]*$/, 'must be a single line');

/** The signed fields and those needed to verify the signature. Unsigned fields are dropped. */
const signedFields = {
  MessageId: z.string().regex(/^[0-9a-f]{8}(-[0-9a-f]{4}){3}-[0-9a-f]{12}$/),
  TopicArn,
  Message: z.string().max(1024 * 1024),
  // Not normalized, because the signature covers the text.
  Timestamp: z.iso.datetime({ offset: true }).max(64),
  SignatureVersion: z.enum(['1', '2']),
  Signature: z.string().regex(/^[A-Za-z0-9+/]{1,1366}={0,2}$/),
  SigningCertURL: singleLine(512),
};
const subscriptionFields = { ...signedFields, Token: singleLine(1024).min(1), SubscribeURL: singleLine(2048) };

/**
 * A message that SNS posts to an HTTPS endpoint.
 *
 * @see Amazon SNS Developer Guide, "HTTP/HTTPS notification JSON format".
 */
export const SnsMessage = z.discriminatedUnion('Type', [
  // Some senders use null for a missing subject. SNS then omits it from the signature.
  z.object({ Type: z.literal('Notification'), Subject: singleLine(100).nullish(), ...signedFields }),
  z.object({ Type: z.literal('SubscriptionConfirmation'), ...subscriptionFields }),
  z.object({ Type: z.literal('UnsubscribeConfirmation'), ...subscriptionFields }),
]);
export type SnsMessage = z.infer<typeof SnsMessage>;
