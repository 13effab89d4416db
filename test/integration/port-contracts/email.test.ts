// @module-tag slow
import { type AddressInfo, createServer, type Socket } from 'node:net';
import type { SMTPServerOptions } from 'smtp-server';
import { describe, expect, onTestFinished, test } from 'vitest';
import { createSmtpMailer } from '../../../src/adapters/email/smtp/mailer.ts';
import type { SmtpServer } from '../../../src/adapters/email/smtp/url.ts';
import { disabledMailer } from '../../../src/adapters/shared/email.ts';
import type { EmailSender } from '../../../src/core/platform/ports/notifications.ts';
import { startSmtpServer, type TestSmtpServer } from '../../support/fakes/smtp-server.ts';
import { createSelfSignedCertificate } from '../../support/fakes/tls-certificate.ts';
import { buildEmail, emailContract } from '../../support/port-contracts/email-contract.ts';
import { catchErrorCode } from '../../support/port-contracts/fixtures.ts';

const from = 'mendgate@example.com';
const { cert, key } = createSelfSignedCertificate();
const ada = { username: 'ada', password: 'the password of ada' };
const requireAuth: SMTPServerOptions = {
  key,
  cert,
  authOptional: false,
  onAuth(auth, _session, done) {
    if (auth.username === ada.username && auth.password === ada.password) done(null, { user: ada.username });
    else done(new Error('invalid credentials'));
  },
};
const createTestMailer = (
  server: Partial<SmtpServer>,
  overrides: { from?: string; ca?: string; password?: string; timeoutMs?: number } = {},
): EmailSender =>
  createSmtpMailer({
    server: { host: '127.0.0.1', port: 1, tls: 'required', ...server },
    from: overrides.from ?? from,
    password: async () => overrides.password,
    ...(overrides.ca !== undefined && { ca: overrides.ca }),
    timeouts: { stepMs: overrides.timeoutMs ?? 120_000, totalMs: 2 * (overrides.timeoutMs ?? 120_000) },
  });
const open = async (options: SMTPServerOptions = {}): Promise<TestSmtpServer> => {
  const smtp = await startSmtpServer({ key, cert, ...options });
  onTestFinished(() => smtp.close());
  return smtp;
};
/** Starts a TCP server with scripted responses and returns its port. */
async function startRawServer(onConnection: (socket: Socket) => void): Promise<number> {
  const sockets = new Set<Socket>();
  const server = createServer((socket) => {
    sockets.add(socket);
    socket.on('error', () => undefined);
    onConnection(socket);
  });
  await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', () => resolve()));
  onTestFinished(() => {
    for (const socket of sockets) socket.destroy();
    server.close();
  });
  return (server.address() as AddressInfo).port;
}

emailContract('SMTP with STARTTLS and authentication', async () => {
  const smtp = await startSmtpServer(requireAuth);
  const account = { port: smtp.port, user: ada.username };
  return {
    email: createTestMailer(account, { ca: cert, password: `${ada.password}\n` }),
    from,
    received: async () =>
      smtp.delivered.map(({ from, to, email }) => ({
        from,
        to,
        subject: email.subject ?? '',
        text: email.text ?? '',
        html: email.html || '',
      })),
    rejectedAddress: 'nobody@example.com',
    unreachable: () => createTestMailer({ ...account, port: 1 }, { ca: cert, password: ada.password }),
    unauthenticated: () => createTestMailer(account, { ca: cert, password: 'another' }),
    close: smtp.close,
  };
});

describe('message format', () => {
  test('sets a stable Message-ID and its thread, and suppresses automatic replies', async () => {
    const smtp = await open();
    const mail = createTestMailer({ port: smtp.port }, { ca: cert });
    for (const _ of [1, 2]) await mail.send(buildEmail('ada@example.com', { id: 'abc', thread: 'root' }));
    for (const { email } of smtp.delivered) {
      expect(email.messageId).toBe('<abc@example.com>');
      expect([email.inReplyTo, email.references]).toEqual(['<root@example.com>', '<root@example.com>']);
      expect(Object.fromEntries(email.headers.map(({ key, value }) => [key, value]))).toMatchObject({
        'auto-submitted': 'auto-generated',
        'x-auto-response-suppress': 'All',
        'x-mendgate-email-id': 'abc',
      });
      expect(email.from).toEqual({ name: 'Mendgate', address: from });
      expect([email.cc, email.bcc, email.attachments]).toEqual([undefined, undefined, []]);
    }
    expect(smtp.delivered).toHaveLength(2);
  });

  test('sends the summary of an email that is too large for the server', async () => {
    const sizes: number[] = [];
    const smtp = await open({
      async onData(stream, _session, done) {
        const { length } = Buffer.concat(await stream.toArray());
        sizes.push(length);
        done(length > 5000 ? Object.assign(new Error('too large'), { responseCode: 552 }) : null);
      },
    });
    const email = buildEmail('ada@example.com', { text: 'line\n'.repeat(2000), summary: { text: 'a', html: 'a' } });
    expect(await createTestMailer({ port: smtp.port }, { ca: cert }).send(email)).toBe('sent');
    expect(sizes.map((size) => size > 5000)).toEqual([true, false]);
  });

  test('does not embed files or URLs', async () => {
    const smtp = await open();
    const mail = createTestMailer({ port: smtp.port }, { ca: cert });
    const html = '<img src="file:///etc/passwd"><img src="http://127.0.0.1:1/a.png">';
    expect(await mail.send(buildEmail('ada@example.com', { html }))).toBe('sent');
    expect(smtp.delivered[0]?.email.html).toContain(html);
    expect(smtp.delivered[0]?.email.attachments).toEqual([]);
  });
});

describe('TLS', () => {
  test.for<[string, Partial<SmtpServer>, SMTPServerOptions]>([
    ['implicit TLS', { tls: 'implicit' }, { secure: true }],
    ['required STARTTLS', { tls: 'required' }, {}],
    ['opportunistic STARTTLS', { tls: 'opportunistic' }, {}],
  ])('%s', async ([, server, options]) => {
    const smtp = await open(options);
    expect(
      await createTestMailer({ ...server, port: smtp.port }, { ca: cert }).send(buildEmail('ada@example.com')),
    ).toBe('sent');
    expect(smtp.delivered.map(({ secure }) => secure)).toEqual([true]);
  });

  test.for<[string, Partial<SmtpServer>, SMTPServerOptions]>([
    ['a server without STARTTLS', { tls: 'required' }, { disabledCommands: ['STARTTLS'] }],
    ['an untrusted certificate', { tls: 'required' }, {}],
    ['an untrusted certificate with implicit TLS', { tls: 'implicit' }, { secure: true }],
  ])('sends nothing, and names the remedies, given %s', async ([, server, options]) => {
    const smtp = await open({ ...requireAuth, ...options });
    const mail = createTestMailer({ ...server, port: smtp.port, user: ada.username }, { password: ada.password });
    await expect(mail.send(buildEmail('ada@example.com'))).rejects.toMatchObject({
      code: 'Unavailable',
      hint: expect.stringMatching(/NODE_EXTRA_CA_CERTS.*tls=off/),
    });
    expect(smtp.delivered).toEqual([]);
  });

  test('sends in plaintext if TLS is disabled or optional', async () => {
    const smtp = await open({ disabledCommands: ['STARTTLS'] });
    for (const tls of ['never', 'opportunistic'] as const)
      expect(await createTestMailer({ port: smtp.port, tls }).send(buildEmail('ada@example.com'))).toBe('sent');
    expect(smtp.delivered.map(({ secure }) => secure)).toEqual([false, false]);
  });
});

describe('SMTP failures', () => {
  test('distinguishes rejected content from denied relaying', async () => {
    const smtp = await open();
    const mail = createTestMailer({ port: smtp.port }, { ca: cert });
    expect(await mail.send(buildEmail('ada@example.com', { text: 'SPAM' }))).toBe('refused');
    expect(await catchErrorCode(mail.send(buildEmail('ada@relay.example')))).toBe('Unavailable');
    expect(smtp.delivered).toEqual([]);
  });

  test('refuses a malformed recipient, and names the option if the sender is malformed', async () => {
    const smtp = await open();
    const mail = createTestMailer({ port: smtp.port }, { ca: cert });
    expect(await mail.send(buildEmail('ada@example..com'))).toBe('refused');
    const misconfigured = createTestMailer({ port: smtp.port }, { ca: cert, from: 'mendgate@example..com' });
    await expect(misconfigured.send(buildEmail('ada@example.com'))).rejects.toMatchObject({
      code: 'Unavailable',
      hint: 'Set --email-from to a valid address.',
    });
    expect(smtp.delivered).toEqual([]);
  });

  test('throws Unavailable if the sender is rejected', async () => {
    const smtp = await open({
      onMailFrom: (_from, _session, done) => done(Object.assign(new Error('sender rejected'), { responseCode: 550 })),
    });
    const mail = createTestMailer({ port: smtp.port }, { ca: cert });
    expect(await catchErrorCode(mail.send(buildEmail('ada@example.com')))).toBe('Unavailable');
  });

  test('explains how to set a missing password', async () => {
    const smtp = await open(requireAuth);
    for (const password of [undefined, '', '\n']) {
      const mail = createTestMailer(
        { port: smtp.port, user: 'ada' },
        { ca: cert, ...(password !== undefined && { password }) },
      );
      const error = await mail.send(buildEmail('ada@example.com')).catch((error) => error);
      expect(error).toMatchObject({ code: 'Unavailable', hint: expect.stringContaining('MENDGATE_SMTP_PASSWORD') });
    }
  });

  test.for<[string, (socket: Socket) => void]>([
    ['never responds', () => undefined],
    ['disconnects', (socket) => socket.end()],
    ['responds with HTTP', (socket) => socket.end('HTTP/1.1 400 Bad Request\r\n\r\n')],
    [
      'sends an endless greeting',
      (socket) => {
        const timer = setInterval(() => socket.write('220-still here\r\n'), 50);
        socket.on('close', () => clearInterval(timer));
      },
    ],
    [
      'sends an endless response',
      (socket) => {
        socket.write('220 hello\r\n');
        const timer = setInterval(() => socket.write('250-still here\r\n'), 50);
        socket.on('close', () => clearInterval(timer));
      },
    ],
  ])('throws Unavailable if the server %s', async ([, onConnection]) => {
    const mail = createTestMailer({ port: await startRawServer(onConnection), tls: 'never' }, { timeoutMs: 250 });
    expect(await catchErrorCode(mail.send(buildEmail('ada@example.com')))).toBe('Unavailable');
  });

  test('strips terminal escape sequences from server errors', async () => {
    const esc = String.fromCharCode(27);
    const port = await startRawServer((socket) => socket.end(`554 ${esc}[2J${esc}[1;1Hspoofed text\r\n`));
    const error = await createTestMailer({ port, tls: 'never' })
      .send(buildEmail('ada@example.com'))
      .catch((error) => error);
    expect(error.code).toBe('Unavailable');
    expect(error.message).toContain('spoofed text');
    expect(error.message).not.toContain(esc);
  });
});

test('reports that email is off when it is not configured', async () => {
  expect(await disabledMailer.send(buildEmail('ada@example.com'))).toBe('off');
});
