import { type SESv2Client, SendEmailCommand } from '@aws-sdk/client-sesv2';
import { MendgateError } from '../../contracts/common/errors.ts';
import type { EmailSender } from '../../core/platform/ports/notifications.ts';
import { sanitizeLine } from '../../text/text.ts';
import { getAwsErrorName, mapAwsError } from '../aws/errors.ts';
import { buildEmailHeaders, isEmailAddress } from '../shared/email.ts';

const throttled = new Set(['TooManyRequestsException', 'LimitExceededException']);
/** Errors that block all email from the account until an operator resolves them. */
const sendingDisabled = new Set([
  'AccountSuspendedException',
  'SendingPausedException',
  'MailFromDomainNotVerifiedException',
]);

/**
 * Sends email through Amazon SES. SES replaces the Message-ID, so duplicates are identified by a custom header. `sent`
 * means that SES accepted the email; bounces go to the event destination of the configuration set.
 */
export function createSesMailer(options: { client: SESv2Client; from: string; configuration?: string }): EmailSender {
  const { client, from, configuration } = options;
  return {
    async send(email) {
      const { to, subject, text, html } = email;
      if (!isEmailAddress(to)) return 'refused';
      const command = new SendEmailCommand({
        FromEmailAddress: `Mendgate <${from}>`,
        Destination: { ToAddresses: [to] },
        ...(configuration !== undefined && { ConfigurationSetName: configuration }),
        Content: {
          Simple: {
            Subject: { Data: sanitizeLine(subject), Charset: 'UTF-8' },
            Body: { Text: { Data: text, Charset: 'UTF-8' }, Html: { Data: html, Charset: 'UTF-8' } },
            Headers: Object.entries(buildEmailHeaders(email, from)).map(([Name, Value]) => ({ Name, Value })),
          },
        },
      });
      try {
        await client.send(command);
        return 'sent';
      } catch (error) {
        return handleSendError(error, from, to);
      }
    },
  };
}

function handleSendError(error: unknown, from: string, to: string): 'refused' {
  const name = getAwsErrorName(error);
  const message = `SES: ${name}: ${error instanceof Error ? error.message : 'no message'}`;
  // Includes "Daily message quota exceeded", which is also temporary.
  if (throttled.has(name))
    throw new MendgateError(
      'Throttled',
      message,
      'Delivery is retried automatically. If throttling persists, request a quota increase from AWS.',
    );
  if (sendingDisabled.has(name))
    throw new MendgateError('Unavailable', message, 'Check the account status and the identity in SES.');
  if (name === 'MessageRejected') {
    // In the SES sandbox, recipients must also be verified. The same message is used for senders and recipients.
    const unverified = /is not verified/i.test(message);
    if (unverified && !message.toLowerCase().includes(to.toLowerCase()))
      throw new MendgateError(
        'Unavailable',
        `SES: ${from} is not verified`,
        'Add the DKIM records that the SES console shows to the DNS of its domain.',
      );
    return 'refused';
  }
  // The recipient address is the only external input, so it must be the invalid part.
  if (name === 'BadRequestException') return 'refused';
  throw mapAwsError(error, `SES as ${from}`);
}
