// The events follow the CloudFormation User Guide, "Custom resource request and response reference".
import { once } from 'node:events';
import { writeFileSync } from 'node:fs';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { join } from 'node:path';
import { text } from 'node:stream/consumers';
import { describe, expect, onTestFinished, test } from 'vitest';
import { createEvidenceSetup } from '../../../src/adapters/evidence/setup.ts';
import { keys } from '../../../src/core/platform/store/keys.ts';
import { createProvisionerHandler } from '../../../src/runtime/aws/handlers/provisioner.ts';
import { dynoxideSkipReason } from '../../support/fakes/dynoxide.ts';
import { createTestDeployment, tenant } from '../../support/functions/test-deployment.ts';
import { createTempDir } from '../../support/process/run-cli.ts';

const ids = {
  StackId: 'arn:aws:cloudformation:eu-west-1:111122223333:stack/mendgate/5b918d10-cd98-11ea-90d5-0a9cd3354c10',
  RequestId: '5d478078-13e9-baf0-464a-7ef285ecc786',
  LogicalResourceId: 'ProvisioningDocument1A2B3C4D',
};
const properties = { ServiceToken: 'arn:aws:lambda:eu-west-1:111122223333:function:p', ServiceTimeout: '3600' };
const declare = (id: string) => `users: {${id}: {role: viewer, email: ${id}@example.com}}`;

/** Starts a table, and a server in the place of the presigned URL. It answers with `statuses` first. */
async function startStack(statuses: number[] = []) {
  const deployment = await createTestDeployment();
  onTestFinished(deployment.close);
  const responses: { PhysicalResourceId: string; Data?: { Result: string } }[] = [];
  const server = createServer(async (request, response) => {
    const body = await text(request);
    // S3 refuses a request that differs from the signed one, and CloudFormation refuses a longer body.
    const isSigned = request.method === 'PUT' && !request.headers['content-type'] && request.url === '/a%3Ab?s=c%2Bd';
    responses.push(JSON.parse(body));
    response.writeHead(statuses.shift() ?? (isSigned && Buffer.byteLength(body) <= 4096 ? 200 : 403)).end();
  });
  await once(server.listen(0, '127.0.0.1'), 'listening');
  onTestFinished(() => void server.close().closeAllConnections());
  const file = join(createTempDir(), 'configuration.yaml');
  const values = { read: async () => undefined, put: async () => {}, remove: async () => {} };
  const handle = createProvisionerHandler(
    { ...deployment.factories, credentialWriter: () => values, evidenceSetup: () => createEvidenceSetup(values) },
    { CONFIGURATION_FILE: file, MENDGATE_TENANT: tenant, SECRETS_PREFIX: 'mendgate' },
  );
  return {
    responses,
    getRoles: async (id: string) => (await deployment.store.get(keys.user(tenant, id)))?.body.roles,
    send(RequestType: string, document: string, PhysicalResourceId = responses[0]?.PhysicalResourceId) {
      writeFileSync(file, document);
      return handle({
        ...ids,
        RequestType,
        ResourceType: 'Custom::Configuration',
        ResponseURL: `http://127.0.0.1:${(server.address() as AddressInfo).port}/a%3Ab?s=c%2Bd`,
        ResourceProperties: { ...properties, Hash: 'new' },
        ...(RequestType !== 'Create' && { PhysicalResourceId }),
        ...(RequestType === 'Update' && { OldResourceProperties: { ...properties, Hash: 'old' } }),
      });
    },
  };
}

describe.skipIf(dynoxideSkipReason !== undefined)(dynoxideSkipReason ?? 'the custom resource of the document', () => {
  test('is updated and rolled back in place, and its deletion removes nothing', async () => {
    const { send, responses, getRoles } = await startStack();
    await send('Create', declare('ada'));
    await send('Update', declare('bob'));
    expect([await getRoles('ada'), await getRoles('bob')]).toEqual([[], ['viewer']]);
    // A rollback is an update to the earlier document.
    await send('Update', declare('ada'));
    await send('Delete', '{}');
    expect([await getRoles('ada'), await getRoles('bob')]).toEqual([['viewer'], []]);
    // Another ID would make CloudFormation replace the resource.
    const success = { ...ids, Status: 'SUCCESS', PhysicalResourceId: 'configuration' };
    const applied = (count: number) => ({
      ...success,
      Data: { Result: expect.stringContaining(`Applied. Changed entries: ${count}.`) },
    });
    expect(responses).toEqual([applied(1), applied(2), applied(2), success]);
  });

  test('is deleted under the ID that CloudFormation gave it after a creation that timed out', async () => {
    const { send, responses } = await startStack();
    await send('Delete', 'not: [a document', 'mendgate-Provisioning-1A2B');
    expect(responses).toEqual([{ ...ids, Status: 'SUCCESS', PhysicalResourceId: 'mendgate-Provisioning-1A2B' }]);
  });

  test('reports the problems of an update without failing the stack', async () => {
    const { send, responses } = await startStack();
    const projects = Array.from({ length: 40 }, (_, n) => `p${n}: {scopes: [{cluster: ${'語'.repeat(60)}${n}}]}`);
    await expect(send('Update', `projects: {${projects}}`, 'configuration')).rejects.toThrow('no cluster named');
    expect(responses).toMatchObject([{ Status: 'SUCCESS', Data: { Result: expect.stringMatching(/^NOT FULLY/) } }]);
  });

  test('does not report an applied document as failed because its response was lost', async () => {
    const { send, responses } = await startStack([503]);
    await expect(send('Update', declare('ada'), 'configuration')).rejects.toThrow();
    // Lambda repeats an asynchronous invocation that has failed.
    await send('Update', declare('ada'), 'configuration');
    expect(responses.filter(({ Data }) => !Data?.Result.startsWith('Applied'))).toEqual([]);
  });
});
