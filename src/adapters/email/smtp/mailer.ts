import { createTransport, type NodemailerError } from 'nodemailer';
import { MendgateError } from '../../../contracts/common/errors.ts';
import type { EmailMessage, EmailSender } from '../../../core/platform/ports/notifications.ts';
import { sanitizeLine } from '../../../text/text.ts';
import { buildEmailHeaders, formatMessageId, isEmailAddress } from '../../shared/email.ts';
import type { SmtpServer } from './url.ts';

/** Options for {@link createSmtpMailer}. */
export interface SmtpOptions {
  server: SmtpServer;
  from: string;
  /** Called for every email, so that a password change needs no restart. */
  password(): Promise<string | undefined>;
  /** CA certificate for the server, in PEM format. */
  ca?: string;
  /** `stepMs` applies to connecting, the greeting and each response. `totalMs` applies to the whole delivery. */
  timeouts?: { stepMs: number; totalMs: number };
}

/**
 * Sends email over SMTP, with one connection per message and no file or URL access. Errors include the server's
 * response, which may quote the email, so they are intended for operators only.
 */
export function createSmtpMailer({
  server,
  from,
  password,
  ca,
  timeouts = { stepMs: 5_000, totalMs: 20_000 },
}: SmtpOptions): EmailSender {
  const deliver = async (email: EmailMessage): Promise<void> => {
    const transport = createTransport({
      host: server.host,
      port: server.port,
      secure: server.tls === 'implicit',
      requireTLS: server.tls === 'required',
      ignoreTLS: server.tls === 'never',
      ...(server.user !== undefined && { auth: { user: server.user, pass: await requirePassword(server.user) } }),
      tls: { minVersion: 'TLSv1.2', ...(ca !== undefined && { ca }) },
      dnsTimeout: timeouts.stepMs,
      connectionTimeout: timeouts.stepMs,
      greetingTimeout: timeouts.stepMs,
      socketTimeout: timeouts.stepMs,
      socketCloseTimeout: 0,
      disableFileAccess: true,
      disableUrlAccess: true,
    });
    try {
      await transport.sendMail({
        from: { name: 'Mendgate', address: from },
        to: { name: '', address: email.to },
        envelope: { from, to: [email.to] },
        // Prevents header injection.
        subject: sanitizeLine(email.subject),
        text: email.text,
        html: email.html,
        messageId: formatMessageId(email.id, from),
        headers: buildEmailHeaders(email, from),
        signal: AbortSignal.timeout(timeouts.totalMs),
      });
    } finally {
      transport.close();
    }
  };
  const requirePassword = async (user: string): Promise<string> => {
    const found = (await password())?.replace(/\r?\n$/, '');
    if (found !== undefined && found !== '') return found;
    const hint = 'Set MENDGATE_SMTP_PASSWORD, or write the password to secrets/smtp in the data directory.';
    throw new MendgateError('Unavailable', `no SMTP password is configured for ${user}`, hint);
  };
  return {
    async send(email) {
      if (!isEmailAddress(email.to)) return 'refused';
      try {
        await deliver(email).catch((error: NodemailerError) => {
          if (email.summary === undefined || !isTooLarge(error)) throw error;
          return deliver({ ...email, ...email.summary });
        });
        return 'sent';
      } catch (error) {
        if (error instanceof MendgateError) throw error;
        return handleSendError(error, server);
      }
    },
  };
}

/** RFC 1870 gives the code 552 to a message that is too large, and RFC 3463 the statuses 5.2.3 and 5.3.4. */
const isTooLarge = ({ responseCode, response = '' }: NodemailerError): boolean =>
  responseCode === 552 || /^\d{3}[ -]5\.(?:2\.3|3\.4)\b/.test(response);

/** Returns for a permanent rejection of this email (5yz in RFC 5321). Throws for temporary (4yz) and sender errors. */
function handleSendError(error: unknown, { host, port }: SmtpServer): 'refused' {
  const smtpError = error as NodemailerError;
  const detail = sanitizeLine(error instanceof Error ? error.message : 'no message').slice(0, 300);
  const message = `mail server ${host}:${port}: ${smtpError.code ?? 'error'}: ${detail}`;
  const status = smtpError.responseCode ?? 0;
  // Nodemailer refuses a malformed address before it connects, and lists the address only if it is the recipient's.
  if (smtpError.code === 'EENVELOPE' && smtpError.command === 'API') {
    if (smtpError.rejected !== undefined) return 'refused';
    throw new MendgateError('Unavailable', message, 'Set --email-from to a valid address.');
  }
  if (smtpError.code === 'EAUTH' || smtpError.code === 'ENOAUTH')
    throw new MendgateError('Unavailable', message, 'Check the username in --smtp and its password.');
  // Nodemailer reports a certificate that Node.js rejects as a socket error.
  if (smtpError.code === 'ETLS' || (smtpError.code === 'ESOCKET' && /certificate/i.test(detail)))
    throw new MendgateError(
      'Unavailable',
      message,
      'Check that the server offers TLS with a valid certificate. Name a private CA in NODE_EXTRA_CA_CERTS. ' +
        'For a relay without TLS or a password, write smtp://HOST:PORT?tls=off.',
    );
  if (status >= 400 && status < 500)
    throw new MendgateError('Throttled', message, 'The failure is temporary. Delivery is retried automatically.');
  const isMessageError =
    smtpError.command === 'RCPT TO' || smtpError.command === 'DATA' || smtpError.code === 'EMESSAGE';
  // X.7.Z is a security or policy status (RFC 3463), so it concerns the sender regardless of the command.
  const isPolicyError = /^\d{3}[ -]5\.7\./.test(smtpError.response ?? '');
  if (status >= 500 && status < 600 && isMessageError && !isPolicyError) return 'refused';
  if (status >= 500 && status < 600)
    throw new MendgateError(
      'Unavailable',
      message,
      'The server rejected the sender. Check --email-from and the credentials.',
    );
  throw new MendgateError('Unavailable', message, 'Check the --smtp address and network connectivity.');
}
