import { sign } from 'node:crypto';
import { createServer, type IncomingMessage, type ServerResponse } from 'node:http';
import type { AddressInfo } from 'node:net';
import { onTestFinished } from 'vitest';
import type { SnsMessage } from '../../../src/contracts/alerts/sns.ts';
import { createCertificate, rsaKeys, type TestCertificate } from './sns-certificate.ts';

export const topic = 'arn:aws:sns:eu-central-1:123456789012:alarms';
export const host = 'sns.eu-central-1.amazonaws.com';
export const pemName = `SimpleNotificationService-${'0123456789abcdef'.repeat(2)}.pem`;
export const certUrl = `https://${host}/${pemName}`;
export const confirmUrl = (token: string, arn = topic) =>
  `https://${host}/?Action=ConfirmSubscription&TopicArn=${arn}&Token=${token}`;

type Handler = (request: IncomingMessage, response: ServerResponse) => void;
export interface FakeSns {
  /** Routes SNS URLs to this server and rejects all others. */
  readonly fetch: typeof globalThis.fetch;
  /** Requested URLs, in order. */
  readonly requests: string[];
  readonly signer: TestCertificate;
  /** Overrides the response for a path and query string. */
  serve(path: string, handler: Handler): void;
  /** Builds a signed SNS message. Overrides are applied before signing. */
  message(overrides?: Partial<Record<string, unknown>>): { [field: string]: unknown };
  signed(fields: { [field: string]: unknown }, key?: TestCertificate['key']): { [field: string]: unknown };
}

// Shared because key generation is slow.
const keys = rsaKeys();
const awsLeaf = createCertificate({ commonName: 'sns.amazonaws.com', names: ['sns.amazonaws.com'], keys });

/**
 * Starts a fake SNS server for certificates and subscription confirmations. Signing follows the developer guide and
 * shares no code with the verifier under test.
 */
export async function startFakeSns(signer: TestCertificate = awsLeaf): Promise<FakeSns> {
  const handlers = new Map<string, Handler>();
  const requests: string[] = [];
  const server = createServer((request, response) => {
    const handler = handlers.get(request.url ?? '');
    if (handler !== undefined) return handler(request, response);
    response.writeHead(404).end('no');
  });
  await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve));
  onTestFinished(() => {
    server.closeAllConnections();
    return new Promise<void>((resolve) => server.close(() => resolve()));
  });
  const { port } = server.address() as AddressInfo;
  handlers.set(`/${pemName}`, (_, response) => void response.end(signer.pem));

  const fetch: typeof globalThis.fetch = (address, init) => {
    const url = String(address);
    requests.push(url);
    if (!url.startsWith(`https://${host}/`)) return Promise.reject(new TypeError(`unexpected request to ${url}`));
    return globalThis.fetch(`http://127.0.0.1:${port}${url.slice(`https://${host}`.length)}`, init);
  };
  const signed: FakeSns['signed'] = (fields, key = signer.key) => {
    const names = ['Message', 'MessageId', 'SubscribeURL', 'Subject', 'Timestamp', 'Token', 'TopicArn', 'Type'];
    const present = names.filter((name) => typeof fields[name] === 'string');
    const text = present.map((name) => `${name}\n${fields[name]}\n`).join('');
    const digest = fields.SignatureVersion === '1' ? 'sha1' : 'sha256';
    return { ...fields, Signature: sign(digest, Buffer.from(text), key).toString('base64') };
  };
  return {
    fetch,
    requests,
    signer,
    serve: (path, handler) => void handlers.set(path, handler),
    signed,
    message(overrides = {}) {
      const notification = {
        Type: 'Notification',
        MessageId: '26858270-545e-4848-82a2-e05566af3dcf',
        TopicArn: topic,
        Message: '{"AlarmName":"cart is slow","NewStateValue":"ALARM"}',
        Timestamp: '2026-03-01T08:01:00.000Z',
        SignatureVersion: '2',
        SigningCertURL: certUrl,
        UnsubscribeURL: `https://${host}/?Action=Unsubscribe&SubscriptionArn=${topic}:1`,
      } satisfies Partial<Record<keyof SnsMessage | 'UnsubscribeURL', unknown>>;
      return signed({ ...notification, ...overrides });
    },
  };
}

export const subscription = (token = 'ab'.repeat(40)) => ({
  Type: 'SubscriptionConfirmation',
  Token: token,
  Message: `You have chosen to subscribe to the topic ${topic}.`,
  SubscribeURL: confirmUrl(token),
});
