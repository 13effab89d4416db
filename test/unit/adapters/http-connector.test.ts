import { expect, test } from 'vitest';
import { createExternalSecrets } from '../../../src/adapters/secrets/external/external-secrets.ts';
import { CredentialMask } from '../../../src/shared/common/credential-mask.ts';
import { aborted, connectTo, rejected, serve } from '../../support/connectors/helpers.ts';

const secret = { type: 'token', token: 'plum/orchard' } as const;
const serveRedirects = () =>
  serve(({ url }, response) => {
    const location = new URL(url, 'http://host').searchParams.get('to');
    (location === null ? response : response.writeHead(307, { location })).end();
  });

test('sends the method, body and credential, and masks an echo of the credential', async () => {
  const { url, requests } = await serve(({ headers }, response) => response.writeHead(409).end(headers['x-key']));
  const api = connectTo({ type: 'http', url: `${url}/v1`, header: 'X-Key', readOnly: false }, secret);
  expect(await api.http('/flags?a=1', { method: 'DELETE', body: 'é' })).toMatchObject({
    response: { status: 409, body: 'secret:redacted' },
  });
  expect(requests).toMatchObject([
    { method: 'DELETE', url: '/v1/flags?a=1', body: 'é', headers: { 'x-key': secret.token } },
  ]);
});

test('sends nothing outside the base URL, and no write on a read-only connection', async () => {
  const { url, requests } = await serveRedirects();
  const api = connectTo({ type: 'http', url: `${url}/v1` }, secret);
  for (const path of [
    '../admin',
    'a/%2E%2e/b',
    'a%2f..%2f..%2fadmin',
    '..;/admin',
    `${url}/v10`,
    `${url}@example.com/v1`,
    'file:///etc/passwd',
  ])
    expect(await api.http(path), path).toEqual(rejected(/segments|outside/));
  expect(await api.http('/', { headers: { Host: 'admin' } })).toEqual(rejected(/cannot be set/));
  expect(await api.http('/', { headers: { a: 'b\r\nc: d' } })).toEqual(rejected(/Invalid character/));
  expect(await api.http('/', { method: 'POST' })).toEqual(rejected(/read-only/));
  expect(requests).toEqual([]);
});

test('follows redirects only for reads and to listed origins, without the credential', async () => {
  const [{ url }, listed, unlisted] = await Promise.all([serveRedirects(), serveRedirects(), serveRedirects()]);
  const api = connectTo(
    { type: 'http', url, allowedOrigins: [listed.url, 'http://169.254.169.254'], readOnly: false },
    secret,
  );
  expect(await api.http(`?to=${listed.url}`)).toMatchObject({ response: { status: 200 } });
  expect(await api.http(`?to=${listed.url}`, { method: 'POST' })).toMatchObject({ response: { status: 307 } });
  expect(await api.http(`?to=${unlisted.url}`)).toEqual(rejected(/redirect to .* is outside/));
  expect(await api.http('?to=http://169.254.169.254')).toEqual(rejected(/metadata/));
  expect(await api.http('?to=')).toEqual(rejected(/more than 5 redirects/));
  expect(listed.requests.map(({ headers }) => headers.authorization)).toEqual([undefined]);
  expect(unlisted.requests).toEqual([]);
});

test.each([
  '2852039166',
  '0xa9.0376.43518',
  '[::ffff:a9fe:a9fe]',
  '[64:ff9b::a9fe:a9fe]',
  '[::a9fe:a9fe]',
  '[fd00:ec2::254]',
  '168.63.129.16',
  '0',
])('refuses the address %s', async (host) => {
  expect(await connectTo({ type: 'http', url: `http://${host}` }).http('/')).toEqual(rejected(/metadata/));
});

test('checks every DNS answer, so a name cannot be rebound', async () => {
  const { url, requests } = await serveRedirects();
  const answers = [['127.0.0.1'], ['127.0.0.1', '169.254.169.254'], ['127.0.0.1']];
  const resolve = async () => (answers.shift() ?? []).map((address) => ({ address, family: 4 }));
  expect(await connectTo({ type: 'http', url }, secret, resolve).http('?to=/next')).toEqual(rejected(/metadata/));
  expect(
    await connectTo({ type: 'http', url: url.replace('localhost', 'api.example') }, secret, resolve).http('/'),
  ).toEqual(rejected(/loopback/));
  expect(requests).toHaveLength(1);
});

test('stops an endless response, and reports a lost one as unknown without retrying', async () => {
  const { url, requests } = await serve(({ url }, response) =>
    url === '/drop' ? response.destroy() : response.write('x'.repeat(100_000)),
  );
  const api = connectTo({ type: 'http', url });
  expect(await api.http('/endless')).toEqual(aborted(/exceeded 65536 bytes/));
  await expect(api.http('/drop')).rejects.toMatchObject({ code: 'Unavailable' });
  expect(requests).toHaveLength(2);
});

test('masks a secret wherever a stream splits it', () => {
  const mask = new CredentialMask();
  mask.add('abcab');
  const text = 'ab abcab abcabcab ab';
  for (let cut = 0; cut <= text.length; cut++) {
    const parts: string[] = [];
    const stream = mask.stream((part) => parts.push(part));
    stream.write(text.slice(0, cut));
    stream.write(text.slice(cut));
    stream.end();
    expect(parts.join('')).toBe('ab secret:redacted secret:redactedcab ab');
  }
});

test.each([
  [String.raw`{"a":"plum\/orchard","b":"\u0041"}`, String.raw`{"a":"secret:redacted","b":"\u0041"}`],
  [String.raw`{"\u0070lum\u002Forchard\n":1}`, String.raw`{"secret:redacted\n":1}`],
  [String.raw`"[\"plum\\u002forchard\"]"`, String.raw`"[\"secret:redacted\"]"`],
])('masks the escaped credential in %s', async (echo, body) => {
  const { url } = await serve((_, response) => response.end(echo));
  const api = connectTo({ type: 'http', url, header: 'X-Key' }, { ...secret, token: `${secret.token} ` });
  expect(await api.http('/')).toMatchObject({ response: { body } });
});

test('sends no credential when another origin redirects back', async () => {
  const [{ url, requests }, other] = await Promise.all([serveRedirects(), serveRedirects()]);
  await connectTo({ type: 'http', url, allowedOrigins: [other.url] }, secret).http(`${other.url}?to=${url}/admin`);
  expect(requests.map(({ headers }) => headers.authorization)).toEqual([undefined]);
});

test.each([
  { VAULT_ADDR: 'http://127.0.0.1:8200', VAULT_TOKEN: 'plum\norchard' },
  { VAULT_ADDR: 'http://ops:plum@127.0.0.1:8200', VAULT_TOKEN: 'token' },
])('an error does not quote the secret in the store settings %j', async (config) => {
  await expect(createExternalSecrets(async () => config).read('vault', 'orders')).rejects.toMatchObject({
    message: expect.not.stringContaining('plum'),
  });
});
