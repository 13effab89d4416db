import type { AddressInfo } from 'node:net';
import { buffer } from 'node:stream/consumers';
import PostalMime, { type Email } from 'postal-mime';
import { SMTPServer, type SMTPServerOptions } from 'smtp-server';

export interface DeliveredEmail {
  /** The envelope sender, not the From header. */
  from: string;
  to: string[];
  secure: boolean;
  user: string | undefined;
  email: Email;
}
export interface TestSmtpServer {
  port: number;
  delivered: DeliveredEmail[];
  close(): Promise<void>;
}

const smtpError = (code: number, message: string): Error => Object.assign(new Error(message), { responseCode: code });

/**
 * Starts an SMTP server on 127.0.0.1. It rejects `nobody@`, throttles `busy@`, denies relaying to `relay.example` and
 * rejects messages that contain SPAM.
 */
export async function startSmtpServer(options: SMTPServerOptions = {}): Promise<TestSmtpServer> {
  const delivered: DeliveredEmail[] = [];
  const server = new SMTPServer({
    authOptional: true,
    disableReverseLookup: true,
    logger: false,
    closeTimeout: 100,
    onRcptTo({ address }, _session, done) {
      if (address.startsWith('nobody@')) return done(smtpError(550, '5.1.1 user unknown'));
      if (address.startsWith('busy@')) return done(smtpError(451, '4.7.1 rate limit exceeded'));
      if (address.endsWith('@relay.example')) return done(smtpError(550, '5.7.1 relaying denied'));
      done();
    },
    onData(stream, session, done) {
      const { mailFrom: emailFrom, rcptTo } = session.envelope;
      buffer(stream)
        .then(PostalMime.parse)
        .then((mail) => {
          if (mail.text?.includes('SPAM')) return done(smtpError(554, '5.6.0 message rejected'));
          const from = emailFrom === false ? '' : emailFrom.address;
          const to = rcptTo.map(({ address }) => address);
          delivered.push({ from, to, secure: session.secure, user: session.user, email: mail });
          done();
        }, done);
    },
    ...options,
  });
  // Some tests disconnect mid-session on purpose.
  server.on('error', () => undefined);
  await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', () => resolve()));
  return {
    port: (server.server.address() as AddressInfo).port,
    delivered,
    close: () => new Promise((resolve) => server.close(() => resolve())),
  };
}
