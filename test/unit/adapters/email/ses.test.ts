import { createServer, type IncomingMessage } from 'node:http';
import type { AddressInfo } from 'node:net';
import { SESv2Client } from '@aws-sdk/client-sesv2';
import { expect, onTestFinished, test } from 'vitest';
import { createSesMailer } from '../../../../src/adapters/email/ses.ts';
import { buildEmail } from '../../../support/port-contracts/email-contract.ts';

const from = 'mendgate@example.com';

/** Starts a fake SES endpoint that records requests and returns a fixed response. */
async function startFakeSes(status: number, type: string, message: string) {
  const requests: Record<string, unknown>[] = [];
  const server = createServer(async (request, response) => {
    requests.push(JSON.parse(await readBody(request)) as Record<string, unknown>);
    response.writeHead(status, { 'content-type': 'application/json', ...(type && { 'x-amzn-errortype': type }) });
    response.end(JSON.stringify(type === '' ? { MessageId: '1' } : { message }));
  });
  await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', () => resolve()));
  onTestFinished(() => void server.close());
  const client = new SESv2Client({
    endpoint: `http://127.0.0.1:${(server.address() as AddressInfo).port}`,
    region: 'eu-central-1',
    credentials: { accessKeyId: 'test', secretAccessKey: 'test' },
    maxAttempts: 1,
  });
  onTestFinished(() => client.destroy());
  return { email: createSesMailer({ client, from, configuration: 'mendgate' }), requests };
}
async function readBody(request: IncomingMessage): Promise<string> {
  const chunks: Buffer[] = [];
  for await (const chunk of request) chunks.push(chunk as Buffer);
  return Buffer.concat(chunks).toString();
}

test('sends the sender, recipient, headers and configuration set', async () => {
  const { email, requests } = await startFakeSes(200, '', '');
  expect(await email.send(buildEmail('ada@example.com', { id: 'abc' }))).toBe('sent');
  expect(requests).toEqual([
    expect.objectContaining({
      FromEmailAddress: `Mendgate <${from}>`,
      Destination: { ToAddresses: ['ada@example.com'] },
      ConfigurationSetName: 'mendgate',
    }),
  ]);
  const content = requests.map(({ Content }) => Content as { Simple: { Headers: unknown } });
  expect(content[0]?.Simple.Headers).toEqual([
    { Name: 'Auto-Submitted', Value: 'auto-generated' },
    { Name: 'X-Auto-Response-Suppress', Value: 'All' },
    { Name: 'X-Mendgate-Email-Id', Value: 'abc' },
  ]);
});

const unverified = (identities: string) =>
  `Email address is not verified. The following identities failed the check in region EU-CENTRAL-1: ${identities}`;

test.for<[number, string, string, string]>([
  [429, 'TooManyRequestsException', 'Maximum sending rate exceeded.', 'Throttled'],
  [400, 'LimitExceededException', 'Daily message quota exceeded.', 'Throttled'],
  [400, 'Throttling', 'Rate exceeded', 'Throttled'],
  [400, 'AccountSuspendedException', 'suspended', 'Unavailable'],
  [400, 'SendingPausedException', 'paused', 'Unavailable'],
  [400, 'MailFromDomainNotVerifiedException', 'not verified', 'Unavailable'],
  [404, 'NotFoundException', 'Configuration set <mendgate> does not exist.', 'Unavailable'],
  [403, 'AccessDeniedException', 'User: arn:aws:sts::1:assumed-role/r is not authorized', 'Unavailable'],
  [500, 'InternalServiceErrorException', 'oops', 'Unavailable'],
  [400, 'MessageRejected', unverified(from), 'Unavailable'],
  [400, 'MessageRejected', unverified('ADA@example.com'), 'refused'],
  [400, 'MessageRejected', unverified(`${from}, ada@example.com`), 'refused'],
  [400, 'MessageRejected', 'Transaction failed: Invalid domain', 'refused'],
  [400, 'BadRequestException', 'Domain contains illegal character', 'refused'],
])('%i %s (%s) is %s', async ([status, type, message, expected]) => {
  const { email } = await startFakeSes(status, type, message);
  expect(await email.send(buildEmail('ada@example.com')).catch((error) => error.code)).toBe(expected);
});
