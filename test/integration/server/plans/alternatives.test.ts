// @module-tag slow
import { expect, test } from 'vitest';
import type { ApprovalDetails } from '../../../../src/contracts/api/approvals.ts';
import { formatApprovalName } from '../../../../src/core/approvals/requests.ts';
import { expectProblem, type HttpTestServer, startTestServer } from '../../../support/server/http.ts';
import type { PendingRequest } from '../../../support/server/pending-approvals.ts';
import { findEndedIncident, findPendingApproval, type TestUserName } from '../../../support/server/test-server.ts';
import { buildLoweredLimitScenario, buildTwoFixScenario } from '../../../support/server/two-fixes.ts';

const getRequest = async (server: HttpTestServer, approvalRequest: PendingRequest): Promise<ApprovalDetails> =>
  (await server.send('GET', `/api/v1/approvals/${formatApprovalName(approvalRequest)}`, { as: 'ada' }))
    .body as unknown as ApprovalDetails;
const choose = (server: HttpTestServer, approvalRequest: PendingRequest, body: object, as: TestUserName = 'ada') =>
  server.send('POST', `/api/v1/approvals/${formatApprovalName(approvalRequest)}/alternative`, { as, body });
/** Step IDs derive from the state entry time, so two entries need different timestamps. */
const tick = (server: HttpTestServer) => server.advance(1);
const waitForNewRequest = (server: HttpTestServer, previous: PendingRequest): Promise<PendingRequest> => {
  tick(server);
  return server.until('a new approval request', async () => {
    const approvalRequest = await findPendingApproval(server);
    return approvalRequest?.id === previous.id ? undefined : approvalRequest;
  });
};

test('creates a new request for each chosen alternative and runs only the approved plan', async () => {
  const server = await startTestServer({ scenario: buildTwoFixScenario() });
  const first = await server.openApprovalRequest();
  const firstView = await getRequest(server, first);
  const ids = [firstView.plan.action.id, ...firstView.alternatives.map(({ action }) => action.id)];
  expect(ids).toEqual(['change.revert', 'workload.set-resources']);
  expect(firstView.alternatives).toMatchObject([
    {
      title: expect.stringContaining('128Mi'),
      solution: expect.any(String),
      confidence: expect.any(Number),
    },
  ]);

  expect(await choose(server, first, { action: ids[1], planHash: first.planHash })).toMatchObject({
    status: 200,
    body: { approvalRequest: formatApprovalName(first), action: ids[1], by: 'ada' },
  });
  const second = await waitForNewRequest(server, first);
  const secondView = await getRequest(server, second);
  expect(secondView).toMatchObject({ plan: { action: { id: ids[1] } }, alternatives: [{ action: { id: ids[0] } }] });
  expect(secondView.dryRun, 'the alternative also gets a dry run').toMatchObject({ ok: true });
  expectProblem(
    await server.decide(first, { as: 'ada', body: { verdict: 'approved', planHash: first.planHash } }),
    409,
    'Conflict',
  );

  // The limit on automatic replanning does not apply to user choices.
  let approvalRequest = second;
  for (const action of [ids[0], ids[1], ids[0], ids[1], ids[0]]) {
    await choose(server, approvalRequest, { action, planHash: approvalRequest.planHash });
    approvalRequest = await waitForNewRequest(server, approvalRequest);
  }
  expect((await getRequest(server, approvalRequest)).plan.action.id).toBe(ids[0]);
  expect((await getRequest(server, approvalRequest)).plan.steps).toEqual((await getRequest(server, first)).plan.steps);
  expect(server.appliedCount()).toBe(0);
  await server.decide(approvalRequest, {
    as: 'ada',
    body: { verdict: 'approved', planHash: approvalRequest.planHash },
  });
  tick(server);
  expect(await server.until('the incident to end', () => findEndedIncident(server))).toMatchObject({
    status: 'looks_healthy',
  });
  expect(server.appliedCount()).toBe(1);
  const approvals = await server.send('GET', `/api/v1/incidents/${first.incident}/approvals`, { as: 'vera' });
  expect(approvals.body).toMatchObject({
    all_approved: true,
    any_rejected: false,
    counts: { superseded: 6, approved: 1 },
  });
});

test('rejects an unknown choice and a second one', async () => {
  const server = await startTestServer({ scenario: buildTwoFixScenario() });
  const approvalRequest = await server.openApprovalRequest();
  const action = 'workload.set-resources';
  const { planHash } = approvalRequest;
  const { hint } = expectProblem(
    await choose(server, approvalRequest, { action: 'node.reboot', planHash }),
    400,
    'InvalidInput',
  );
  expect(hint).toContain(action);
  expect((await getRequest(server, approvalRequest)).status).toBe('pending');

  // A retry is idempotent, but a second choice conflicts.
  const headers = { 'idempotency-key': 'once' };
  const send = () =>
    server.send('POST', `/api/v1/approvals/${formatApprovalName(approvalRequest)}/alternative`, {
      as: 'ada',
      body: { action, planHash },
      headers,
    });
  const [chosen, retry] = [await send(), await send()];
  expect(retry.body).toEqual(chosen.body);
  expectProblem(await choose(server, approvalRequest, { action, planHash }, 'bob'), 409, 'Conflict');
});

test('offers no alternatives when only one action applies', async () => {
  const server = await startTestServer({ scenario: 'demo-memory' });
  const approvalRequest = await server.openApprovalRequest();
  expect((await getRequest(server, approvalRequest)).alternatives).toEqual([]);
  const body = { action: 'workload.roll-back', planHash: approvalRequest.planHash };
  expectProblem(await choose(server, approvalRequest, body), 400, 'InvalidInput');
});

test('actions with identical writes are one plan, until an approver edits it', async () => {
  const server = await startTestServer({ scenario: buildLoweredLimitScenario() });
  const first = await server.openApprovalRequest();
  const { plan, alternatives, name, planHash } = await getRequest(server, first);
  expect(plan.sameAs).toContain('change.revert');
  expect(alternatives).toEqual([]);
  const body = { planHash, params: { memoryLimit: '192Mi' } };
  await server.send('POST', `/api/v1/approvals/${name}/edit`, { as: 'ada', body });
  expect((await getRequest(server, await waitForNewRequest(server, first))).plan.sameAs).toBeUndefined();
});

test.for(['demo-image', 'demo-revision'] as const)(
  'a rule that approves declared rollbacks fixes %s',
  async (scenario) => {
    const workloads = ['cart', 'checkout'].map((name) => ({
      cluster: 'demo',
      namespace: 'shop',
      kind: 'Deployment' as const,
      name,
      safeToRollBack: true,
    }));
    const conditions = [{ id: 'rollbacks', band: 'AUTO', when: "plan.action == 'change.revert'" }];
    const server = await startTestServer({
      scenario,
      config: (config) => ({
        ...config,
        declarations: { ...config.declarations, workloads },
        policy: { ...config.policy, conditions, order: ['rollbacks'] },
      }),
    });
    await server.deliver(server.alertPayload());
    expect(await server.until('the incident to end', () => findEndedIncident(server))).toMatchObject({
      status: 'looks_healthy',
    });
  },
);
