import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { OpenLinkResponse } from '../../../src/contracts/api/links.ts';
import { MendgateError } from '../../../src/contracts/common/errors.ts';
import { deriveNotificationId, formatApprovalName } from '../../../src/core/approvals/requests.ts';
import { keys } from '../../../src/core/platform/store/keys.ts';
import { decisionHandlers } from '../../../src/core/routes/approvals.ts';
import { linkHandlers } from '../../../src/core/routes/links.ts';
import { createRouteHandler } from '../../../src/runtime/aws/handlers/http.ts';
import { createStreamHandler } from '../../../src/runtime/aws/handlers/stream.ts';
import { createEnvironmentReader } from '../../../src/runtime/aws/ports/factory.ts';
import { email as emailPort } from '../../../src/runtime/aws/ports/notifications.ts';
import { dynoxideSkipReason } from '../../support/fakes/dynoxide.ts';
import { captureLogs, httpEvent, streamEvent } from '../../support/functions/helpers.ts';
import { createTestDeployment, issuer, type TestDeployment, tenant } from '../../support/functions/test-deployment.ts';
import { seedApprovalRequest } from '../../support/port-contracts/decisions-contract.ts';
import { buildEmail } from '../../support/port-contracts/email-contract.ts';
import type { PendingRequest } from '../../support/server/pending-approvals.ts';

const encryptor = () => ({
  encrypt: async (plain: string) => plain,
  decrypt: async (ciphertext: string) => ciphertext,
});
const clockBeforeExpiry = () => ({ now: () => '2026-03-01T08:30:00.000Z' });
const json = { 'content-type': 'application/json' };

describe.skipIf(dynoxideSkipReason !== undefined)(dynoxideSkipReason ?? 'approval emails on AWS', () => {
  let deployment: TestDeployment;
  let approvalRequest: PendingRequest;
  beforeAll(async () => {
    deployment = await createTestDeployment();
    for (const [subject, role] of [
      ['ada', 'approver'],
      ['bob', 'owner'],
      ['vera', 'viewer'],
    ] as const)
      await deployment.addUser(subject, role);
    approvalRequest = await seedApprovalRequest(deployment.store, 1);
  });
  afterAll(() => deployment.close());

  const deliver = async (overrides = {}) => {
    const image = await deployment.getStreamImage(
      keys.outbox(tenant, approvalRequest.incident, deriveNotificationId(approvalRequest.id)),
    );
    const handler = createStreamHandler({ ...deployment.factories, clock: clockBeforeExpiry, encryptor, ...overrides });
    return handler(streamEvent({ eventName: 'INSERT', image }));
  };
  const getLink = (subject: string): string => {
    const email = deployment.emails.find(({ to }) => to === `${subject}@example.com`);
    return /https:\/\/mendgate\.example\.com\/decide#(\S+)/.exec(email?.text ?? '')?.[1] ?? '';
  };
  const openLink = (link: string) =>
    createRouteHandler([linkHandlers], { ...deployment.factories, clock: clockBeforeExpiry })(
      httpEvent({ routeKey: 'POST /api/v1/links/open', headers: json, body: JSON.stringify({ link }) }),
    );

  test('reports one failure and backs off while SES is unavailable', async () => {
    const log = captureLogs();
    const failSend = async (): Promise<never> => Promise.reject(new MendgateError('Unavailable', 'no SES', 'Wait.'));
    const failed = await deliver({ email: () => ({ send: failSend }) });
    expect(failed.batchItemFailures).toHaveLength(1);
    // Lambda retries immediately, but the row is not due yet.
    expect(await deliver()).toEqual({ batchItemFailures: [] });
    log.mockRestore();
    expect(deployment.emails).toEqual([]);
  });

  test('emails all approvers after the backoff', async () => {
    const later = () => ({ now: () => '2026-03-01T08:32:00.000Z' });
    expect(await deliver({ clock: later })).toEqual({ batchItemFailures: [] });
    expect(deployment.emails.map(({ to }) => to)).toEqual(['ada@example.com', 'bob@example.com']);
  });

  test('opens a link without a JWT and rejects a forged link', async () => {
    const response = await openLink(getLink('ada'));
    expect(response).toMatchObject({ statusCode: 200, headers: { 'cache-control': 'no-store' } });
    expect(OpenLinkResponse.parse(JSON.parse(response.body))).toMatchObject({ sentTo: { id: 'ada' }, open: true });
    expect((await openLink(`${getLink('ada').slice(0, -1)}~`)).statusCode).toBe(401);
    expect((await openLink('x'.repeat(5_000))).statusCode).toBe(413);
  });

  test("accepts a decision only from the link's authenticated recipient", async () => {
    const decide = (subject: string, link: string) =>
      createRouteHandler([decisionHandlers], { ...deployment.factories, clock: clockBeforeExpiry })(
        httpEvent({
          routeKey: 'POST /api/v1/approvals/{approvalRequest}/decision',
          params: { approvalRequest: formatApprovalName(approvalRequest) },
          headers: json,
          claims: { iss: issuer, sub: subject },
          body: JSON.stringify({ verdict: 'approved', planHash: approvalRequest.planHash, link }),
        }),
      );
    expect((await decide('bob', getLink('ada'))).statusCode).toBe(403);
    expect((await decide('vera', getLink('ada'))).statusCode).toBe(403);
    const response = await decide('ada', getLink('ada'));
    expect({ status: response.statusCode, body: JSON.parse(response.body) }).toMatchObject({
      status: 200,
      body: { status: 'approved', by: 'ada' },
    });
    expect((await decide('ada', getLink('ada'))).statusCode).toBe(409);
  });

  test('sends no email that only says that the plan was approved', async () => {
    const before = deployment.emails.length;
    expect(await deliver()).toEqual({ batchItemFailures: [] });
    expect(deployment.emails.slice(before)).toEqual([]);
  });
});

test('disables email without a sender and rejects an invalid sender', async () => {
  expect(await emailPort(createEnvironmentReader({})).send(buildEmail('ada@example.com'))).toBe('off');
  expect(() => emailPort(createEnvironmentReader({ EMAIL_FROM: 'nonexistent' }))).toThrow(
    expect.objectContaining({ code: 'Unprocessable', message: expect.stringContaining('EMAIL_FROM') }),
  );
});
