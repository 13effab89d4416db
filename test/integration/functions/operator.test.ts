import { afterAll, beforeAll, beforeEach, describe, expect, test } from 'vitest';
import { tenantLogId } from '../../../src/contracts/incidents/audit-log.ts';
import { incidentPartition, prefixes } from '../../../src/core/platform/store/keys.ts';
import { loadItems } from '../../../src/core/platform/store/read.ts';
import { schemas } from '../../../src/core/platform/store/schemas.ts';
import { currentUserHandlers } from '../../../src/core/routes/users.ts';
import { addUserStep } from '../../../src/core/steps/add-user.ts';
import { createRouteHandler } from '../../../src/runtime/aws/handlers/http.ts';
import { createOperatorHandler } from '../../../src/runtime/aws/handlers/steps.ts';
import { dynoxideSkipReason } from '../../support/fakes/dynoxide.ts';
import { captureLogs, httpEvent } from '../../support/functions/helpers.ts';
import { createTestDeployment, issuer, type TestDeployment, tenant } from '../../support/functions/test-deployment.ts';

const variables = { MENDGATE_TENANT: tenant };

describe.skipIf(dynoxideSkipReason !== undefined)(dynoxideSkipReason ?? 'operator functions', () => {
  let deployment: TestDeployment;
  beforeAll(async () => {
    deployment = await createTestDeployment();
  });
  afterAll(() => deployment.close());
  beforeEach(() => {
    captureLogs();
  });
  const invokeCreateUser = (payload: unknown) =>
    createOperatorHandler(addUserStep, deployment.factories, variables)(payload);
  const readAuditLog = async () =>
    (await loadItems(deployment.store, schemas.log, incidentPartition(tenant, tenantLogId), prefixes.log)).map(
      ({ value }) => value,
    );

  test('invites the first owner, who gets the role on first sign-in', async () => {
    const response = await invokeCreateUser({ id: 'ada', name: 'Ada', email: 'ada@example.com', roles: ['owner'] });
    expect(response).toEqual({ id: 'ada', roles: ['owner'], signIn: 'invited', invitedUntil: expect.any(String) });
    const claims = { iss: issuer, sub: '5f0a', email: 'ada@example.com', email_verified: 'true' };
    const event = httpEvent({ routeKey: 'GET /api/v1/me', claims });
    expect(
      JSON.parse((await createRouteHandler([currentUserHandlers], deployment.factories)(event)).body),
    ).toMatchObject({
      id: 'ada',
      roles: ['owner'],
    });
    expect((await readAuditLog())[0]).toMatchObject({
      event: 'user_added',
      subject: 'ada',
      actor: { kind: 'system', id: 'add-user' },
    });
  });

  test.each<[string, unknown, string, RegExp]>([
    ['an empty payload', undefined, 'InvalidInput', /^id: /],
    ['text', '{"id":"ada"}', 'InvalidInput', /must be an object/],
    [
      'an invalid ID',
      { id: 'Ada!', name: 'A', roles: ['owner'], subject: 's' },
      'InvalidInput',
      /^id: .*Correct the payload/,
    ],
    ['another tenant', { id: 'a', name: 'A', roles: ['owner'], subject: 's', tenant: 'x' }, 'InvalidInput', /tenant/],
    [
      'a missing subject and email',
      { id: 'a', name: 'A', roles: ['owner'] },
      'InvalidInput',
      /either subject or email.*Provide the OIDC subject/,
    ],
    ['a duplicate ID', { id: 'ada', name: 'A', roles: ['owner'], subject: 's' }, 'Conflict', /ada already.*Choose/],
  ])('rejects %s with a hint and stores nothing', async (_, payload, name, expectedMessage) => {
    const before = (await readAuditLog()).length;
    await expect(invokeCreateUser(payload)).rejects.toMatchObject({
      name,
      message: expect.stringMatching(expectedMessage),
    });
    expect((await readAuditLog()).length).toBe(before);
  });

  test('reports a missing environment variable', async () => {
    const unconfigured = createOperatorHandler(addUserStep, deployment.factories, {});
    await expect(unconfigured({})).rejects.toMatchObject({
      name: 'Unprocessable',
      message: expect.stringContaining('MENDGATE_TENANT'),
    });
  });
});
