// Vault is real. Azure, Google Cloud and Systems Manager are stand-ins that the vendors' libraries talk to.
import { generateKeyPairSync } from 'node:crypto';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { setDefaultCACertificates } from 'node:tls';
import { jwtVerify } from 'jose';
import { afterAll, afterEach, expect, test, vi } from 'vitest';
import { aborted, connectTo, rejected, serve } from '../../support/connectors/helpers.ts';
import { createCertificate, startVault } from '../../support/connectors/servers.ts';
import { startTestServer } from '../../support/server/http.ts';
import { tenant } from '../../support/server/test-server.ts';

const vault = await startVault();
afterAll(() => vault.stop());
afterEach(() => void vi.unstubAllEnvs());
const tls = {
  cert: await createCertificate(vault.directory),
  key: readFileSync(join(vault.directory, 'server.key'), 'utf8'),
};
setDefaultCACertificates([tls.cert]);

function setEnvironment(variables: Record<string, string>): void {
  for (const [name, value] of Object.entries(variables)) vi.stubEnv(name, value);
}

/** Returns the header that a target receives for a credential reference, or the error. */
async function useReference(reference: object): Promise<unknown> {
  const server = await startTestServer();
  const { url, requests } = await serve((_, response) => response.end());
  await server.send('PUT', '/api/v1/credentials/a', { as: 'owner', body: { type: 'token', ...reference } });
  await server.send('PUT', '/api/v1/connections/a', { as: 'owner', body: { type: 'http', url, credential: 'a' } });
  const { body } = await server.send('POST', '/api/v1/connections/a/test', { as: 'owner' });
  return requests[0]?.headers.authorization ?? body.message;
}

test('reads only the Vault secrets that are tagged for the tenant, with a token or an AppRole', async () => {
  const read = (path: string) => useReference({ store: 'vault', path, field: 'key' });
  for (const path of ['team/ours', 'theirs', 'untagged'])
    await vault.write(`secret/data/${path}`, { data: { key: 'from-vault' } });
  await vault.write('secret/metadata/team/ours', { custom_metadata: { 'mendgate-tenant': tenant } });
  await vault.write('secret/metadata/theirs', { custom_metadata: { 'mendgate-tenant': 'other' } });
  setEnvironment({ VAULT_ADDR: vault.address, VAULT_TOKEN: vault.token });
  expect(await read('team/ours')).toBe('Bearer from-vault');
  for (const path of ['theirs', 'untagged', 'missing'])
    expect(await read(path)).toContain(`no readable secret ${path} tagged mendgate-tenant=${tenant}`);

  await vault.write('sys/auth/approle', { type: 'approle' });
  await vault.write('sys/policies/acl/read', { policy: 'path "secret/data/*" { capabilities = ["read"] }' });
  await vault.write('auth/approle/role/mendgate', { role_id: 'role', token_policies: ['read'] });
  setEnvironment({ VAULT_TOKEN: '', VAULT_ROLE_ID: 'role', VAULT_SECRET_ID: 'id' });
  expect(await read('team/ours')).toContain('refused the AppRole login');
  await vault.write('auth/approle/role/mendgate/custom-secret-id', { secret_id: 'id' });
  expect(await read('team/ours')).toBe('Bearer from-vault');
});

test('signs in to Azure for Resource Manager and Key Vault', async () => {
  const { url } = await serve(({ url: path, headers, body }, response) => {
    const base = `https://${headers.host}/contoso`;
    const send = (json: object) => response.setHeader('content-type', 'application/json').end(JSON.stringify(json));
    if (path.includes('openid-configuration'))
      return send({
        issuer: `${base}/v2.0`,
        token_endpoint: `${base}/token`,
        authorization_endpoint: base,
        jwks_uri: base,
      });
    if (body.includes('client_secret=quince'))
      return send({ access_token: 'issued', token_type: 'Bearer', expires_in: 3600 });
    if (headers.authorization !== 'Bearer issued') return response.writeHead(401).end();
    return send({
      value: 'from-azure',
      ...(path.startsWith('/secrets/ours?') && { tags: { 'mendgate-tenant': tenant } }),
    });
  }, tls);
  setEnvironment({ AZURE_AUTHORITY_HOST: url });
  const principal = { type: 'azure', tenantId: 'contoso', clientId: 'app', clientSecret: 'quince' } as const;
  expect(await connectTo({ type: 'azure', url }, principal).test()).toEqual({
    ok: true,
    message: `Connected to ${url}`,
  });
  setEnvironment({
    AZURE_KEYVAULT_URL: url,
    AZURE_TENANT_ID: 'contoso',
    AZURE_CLIENT_ID: 'app',
    AZURE_CLIENT_SECRET: 'quince',
  });
  expect(await useReference({ store: 'azure-key-vault', path: 'ours' })).toBe('Bearer from-azure');
  expect(await useReference({ store: 'azure-key-vault', path: 'untagged' })).toContain('no readable secret');
});

test('signs Google Cloud requests with the service account key', async () => {
  const { url, requests } = await serve(({ headers }, response) => response.end(headers.authorization), tls);
  const { privateKey, publicKey } = generateKeyPairSync('rsa', { modulusLength: 2048 });
  const pem = String(privateKey.export({ type: 'pkcs8', format: 'pem' }));
  const api = connectTo(
    { type: 'gcp', url },
    { type: 'gcp', client_email: 'ops@example.com', private_key: pem, private_key_id: 'k' },
  );
  expect(await api.http('/zones')).toMatchObject({ response: { body: 'Bearer secret:redacted' } });
  const { payload } = await jwtVerify(requests[0]?.headers.authorization?.split(' ')[1] ?? '', publicKey);
  expect(payload).toMatchObject({ iss: 'ops@example.com', scope: 'https://www.googleapis.com/auth/cloud-platform' });
});

async function connectToAws(replies: [status: number, body: object][]) {
  const { url, requests } = await serve((_, response) => {
    const [status, body] = replies.shift() ?? [500, {}];
    response.writeHead(status).end(JSON.stringify(body));
  });
  setEnvironment({ AWS_ENDPOINT_URL: url });
  return {
    requests,
    ...connectTo(
      { type: 'aws', region: 'eu-west-1', readOnly: false },
      { type: 'aws', accessKeyId: 'id', secretAccessKey: 'quince' },
    ),
  };
}

test('starts an SSM command once and polls it', async () => {
  const { run, requests } = await connectToAws([
    [200, { Command: { CommandId: 'c-1' } }],
    [400, { __type: 'InvocationDoesNotExist' }],
    [200, { Status: 'Failed', ResponseCode: 3, StandardOutputContent: 'inactive' }],
  ]);
  const request = { type: 'shell', command: 'systemctl is-active app', instance: 'i-1' } as const;
  expect(await run({ ...request, command: "echo '{{ssm:/a}}'" })).toEqual(rejected(/parameter reference/));
  let result = await run(request);
  while (result.is === 'pending') result = await run(request, { handle: result.handle });
  expect(result).toMatchObject({ response: { exitCode: 3, stdout: 'inactive' } });
  const poll = { CommandId: 'c-1', InstanceId: 'i-1' };
  expect(requests.map(({ body }) => JSON.parse(body))).toMatchObject([
    { Parameters: { commands: [request.command], executionTimeout: ['60'] } },
    poll,
    poll,
  ]);
});

test('tells a failed automation, a refusal and an unknown result apart', async () => {
  const { run, requests } = await connectToAws([
    [200, { AutomationExecutionId: 'a-1' }],
    [200, { AutomationExecution: { AutomationExecutionStatus: 'Failed', FailureMessage: 'No capacity' } }],
    [400, { __type: 'AccessDeniedException' }],
  ]);
  const request = {
    type: 'aws',
    service: 'ssm',
    operation: 'StartAutomationExecution',
    input: { DocumentName: 'Restart' },
  } as const;
  const { handle } = (await run(request)) as { handle: string };
  expect(await run(request, { handle })).toEqual(aborted(/No capacity/));
  expect(await run(request)).toEqual(rejected(/AccessDenied/));
  expect(await run({ ...request, operation: 'Destroy' })).toEqual(rejected(/no operation/));
  await expect(run(request)).rejects.toMatchObject({ code: 'Unavailable' });
  expect(requests).toHaveLength(4);
});
