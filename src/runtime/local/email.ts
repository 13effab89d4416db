import { createSmtpMailer } from '../../adapters/email/smtp/mailer.ts';
import { parseSmtpUrl } from '../../adapters/email/smtp/url.ts';
import { disabledMailer, isEmailAddress } from '../../adapters/shared/email.ts';
import { MendgateError } from '../../contracts/common/errors.ts';
import type { Secrets } from '../../core/platform/ports/configuration.ts';
import type { EmailSender } from '../../core/platform/ports/notifications.ts';

/** SMTP options of `mendgate start`. */
export interface EmailOptions {
  /** `smtp://user@host:587` or `smtps://…`. Email is disabled if omitted. */
  smtp?: string;
  emailFrom?: string;
  /** Overrides the `smtp` secret. */
  smtpPassword?: string;
}

/**
 * Validates the SMTP options at startup and returns a factory for the email adapter.
 *
 * @throws MendgateError `InvalidInput` if an option is missing or invalid.
 */
export function createMailerFactory(options: EmailOptions): (secrets: Secrets) => EmailSender {
  const { smtp, emailFrom, smtpPassword } = options;
  if (smtp === undefined && emailFrom === undefined) return () => disabledMailer;
  if (smtp === undefined || emailFrom === undefined)
    throw new MendgateError(
      'InvalidInput',
      `${smtp === undefined ? '--email-from' : '--smtp'} cannot be used alone`,
      'Specify both: --smtp smtp://user@mail.example.com:587 --email-from mendgate@example.com',
    );
  if (!isEmailAddress(emailFrom))
    throw new MendgateError(
      'InvalidInput',
      `--email-from ${emailFrom} is not a valid email address`,
      'For example --email-from mendgate@example.com',
    );
  const server = parseSmtpUrl(smtp);
  return (secrets) =>
    createSmtpMailer({
      server,
      from: emailFrom,
      password: async () => smtpPassword ?? (await secrets.read('smtp'))[0],
    });
}
