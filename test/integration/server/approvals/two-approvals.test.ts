// @module-tag slow
import { describe, expect, test } from 'vitest';
import { expectProblem, type HttpTestServer, startTestServer, type TestRequest } from '../../../support/server/http.ts';
import type { PendingRequest } from '../../../support/server/pending-approvals.ts';
import {
  addUser,
  confirmLogin,
  editUser,
  enableEmailSignIn,
  signInByEmail,
  signInByLink,
} from '../../../support/server/sign-in.ts';
import { findEndedIncident, tenant } from '../../../support/server/test-server.ts';

const approval = (approvalRequest: PendingRequest) => ({ verdict: 'approved', planHash: approvalRequest.planHash });
/** The demo scenario produces a medium-risk plan. */
const startWithTwoApprovers = () =>
  startTestServer({
    usersWithEmail: [],
    config: (defaults) => ({
      ...defaults,
      workflow: { ...defaults.workflow, approvals: { low: 1, medium: 2, high: 2, critical: 2 } },
    }),
  });

describe('a plan that requires two approvals', () => {
  test('is rejected by a single rejection', async () => {
    const server = await startWithTwoApprovers();
    const approvalRequest = await server.openApprovalRequest();
    await server.decide(approvalRequest, { as: 'ada', body: approval(approvalRequest) });
    const rejection = { verdict: 'rejected', planHash: approvalRequest.planHash };
    expect((await server.decide(approvalRequest, { as: 'bob', body: rejection })).body.status).toBe('rejected');
    expect((await server.until('the incident to end', () => findEndedIncident(server))).status).toBe('escalated');
    expect(server.appliedCount()).toBe(0);
  });

  test('lets the first approver ask a question or reject', async () => {
    const server = await startWithTwoApprovers();
    const approvalRequest = await server.openApprovalRequest();
    const decision = (verdict: string) => ({
      as: 'ada' as const,
      body: { verdict, planHash: approvalRequest.planHash, reason: 'the chart?' },
    });
    await server.decide(approvalRequest, { as: 'ada', body: approval(approvalRequest) });
    expect(await server.decide(approvalRequest, decision('need_more_info'))).toMatchObject({
      status: 200,
      body: { status: 'info_needed', approvals: 1 },
    });
    expect(await server.decide(approvalRequest, decision('rejected'))).toMatchObject({
      status: 200,
      body: { status: 'rejected' },
    });
    expect((await server.until('the incident to end', () => findEndedIncident(server))).status).toBe('escalated');
    expect(server.appliedCount()).toBe(0);
  });

  test('ignores the approval of a user who has lost the role', async () => {
    const server = await startWithTwoApprovers();
    const approvalRequest = await server.openApprovalRequest();
    await server.decide(approvalRequest, { as: 'ada', body: approval(approvalRequest) });
    const { headers } = await server.send('GET', '/api/v1/users/ada', { as: 'owner' });
    const put = { as: 'owner', body: { roles: ['viewer'] }, headers: { 'if-match': String(headers.etag) } } as const;
    expect((await server.send('PUT', '/api/v1/users/ada', put)).status).toBe(200);
    const second = await server.decide(approvalRequest, { as: 'bob', body: approval(approvalRequest) });
    expect(second.body).toMatchObject({ status: 'pending', approvals: 1, requiredApprovals: 2 });
    const third = await server.decide(approvalRequest, { as: 'owner', body: approval(approvalRequest) });
    expect(third.body).toMatchObject({ status: 'approved', approvals: 2 });
  });
});

test('a medium-risk plan requires one approval by default', async () => {
  const server = await startTestServer();
  expect(await server.openApprovalRequest()).toMatchObject({ requiredApprovals: 1 });
});

describe('an owner cannot approve twice', () => {
  const attacks: Record<string, (server: HttpTestServer) => Promise<TestRequest>> = {
    "another user's sign-in link": (server) => signInByLink(server, 'ada'),
    'a CLI login from that link': async (server) => (await confirmLogin(server, await signInByLink(server, 'ada'))).cli,
    'a link that a borrowed session made for itself': async (server) =>
      signInByLink(server, 'olga', await signInByLink(server, 'olga')),
    'a redirected email address': async (server) => {
      await editUser(server, 'bob', { email: 'mine@example.com' });
      return signInByEmail(server, 'mine@example.com');
    },
    'a link from a new owner': async (server) => {
      await addUser(server, 'first', { roles: ['owner'] });
      return signInByLink(server, 'ada', await signInByEmail(server, 'first@example.com'));
    },
    'a user added by a new owner': async (server) => {
      await addUser(server, 'first', { roles: ['owner'] });
      await addUser(server, 'second', {}, await signInByEmail(server, 'first@example.com'));
      return signInByEmail(server, 'second@example.com');
    },
  };
  test.for(Object.entries(attacks))('with %s', async ([, attack]) => {
    for (const isOwnerFirst of [true, false]) {
      const server = await startWithTwoApprovers();
      enableEmailSignIn(server);
      await addUser(server, 'olga', { roles: ['owner'] });
      await addUser(server, 'amy');
      const request = await server.openApprovalRequest();
      const approve = (caller?: TestRequest) => server.decide(request, { ...caller, body: approval(request) });
      const callers: TestRequest[] = [{ as: 'owner' }, await attack(server)];
      const [first, second] = isOwnerFirst ? callers : callers.toReversed();
      expect((await approve(first)).body).toMatchObject({ status: 'pending', approvals: 1 });
      expect(expectProblem(await approve(second), 409, 'Conflict').detail).toMatch(/counts as/);
      expect((await approve(await signInByEmail(server, 'amy@example.com'))).body.status).toBe('approved');
      expect((await server.log(request.incident)).filter(({ event }) => event === 'decision_made')).toMatchObject([
        { detail: isOwnerFirst ? { credential: 'CLI login' } : { countsAs: expect.arrayContaining(['owner']) } },
        { actor: { id: 'amy' }, detail: { credential: 'email link' } },
      ]);
    }
  });
});

test('lowering the quorum is audited with the old and new value', async () => {
  const server = await startWithTwoApprovers();
  const { value } = await server.ports.settings.read(tenant, 'workflow');
  const body = { ...value, approvals: { ...value.approvals, medium: 1 } };
  await server.send('PUT', '/api/v1/settings/workflow', { as: 'owner', body, headers: { 'if-match': '"0"' } });
  expect(await server.log('tenant')).toMatchObject([{ detail: { changes: ['approvals.medium: 2 -> 1'] } }]);
});
