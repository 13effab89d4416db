import { expect, test } from 'vitest';
import { formatApprovalName } from '../../../../src/core/approvals/requests.ts';
import { expectProblem, startTestServer } from '../../../support/server/http.ts';
import { findEndedIncident } from '../../../support/server/test-server.ts';

test('approves the reviewed plans and reports stale or unknown ones as skipped', async () => {
  const server = await startTestServer();
  const approvalRequest = await server.openApprovalRequest();
  const name = formatApprovalName(approvalRequest);
  const path = `/api/v1/incidents/${approvalRequest.incident}/decisions`;
  const reviewed = { approvalRequest: name, planHash: approvalRequest.planHash };
  const decideAll = (requests: unknown, as: 'ada' | 'vera' = 'ada', verdict = 'approved') =>
    server.send('POST', path, { as, body: { verdict, approvalRequests: requests } });

  expectProblem(await decideAll([reviewed], 'vera'), 403, 'Forbidden');
  expectProblem(await decideAll([]), 400, 'InvalidInput');
  expectProblem(await decideAll([reviewed, reviewed]), 400, 'InvalidInput');
  expectProblem(await decideAll([reviewed], 'ada', 'need_more_info'), 400, 'InvalidInput');
  const stale = { approvalRequest: name, planHash: '0'.repeat(64) };
  expect(await decideAll([stale])).toMatchObject({
    status: 200,
    body: { decided: [], skipped: [{ code: 'PreconditionFailed' }] },
  });
  expect(server.appliedCount()).toBe(0);

  const unknownRequests = [
    { approvalRequest: `${approvalRequest.incident}.unknown`, planHash: approvalRequest.planHash },
    { approvalRequest: `another.${approvalRequest.id}`, planHash: approvalRequest.planHash },
  ];
  const byId = { ...reviewed, approvalRequest: approvalRequest.id };
  expect((await decideAll([byId, ...unknownRequests])).body).toMatchObject({
    decided: [{ approvalRequest: name, status: 'approved', by: 'ada' }],
    skipped: [{ code: 'NotFound' }, { code: 'NotFound' }],
  });
  expect((await decideAll([reviewed])).body, 'already decided').toMatchObject({
    decided: [],
    skipped: [{ approvalRequest: name, code: 'Conflict' }],
  });
  await server.until('the incident to end', () => findEndedIncident(server));
  expect(server.appliedCount()).toBe(1);
  const log = await server.log(approvalRequest.incident);
  expect(log.filter(({ event }) => event === 'batch_approved')).toMatchObject([
    { actor: { kind: 'user', id: 'ada' }, detail: { count: 1, approvalRequests: [name] } },
  ]);
  expect(log.filter(({ event }) => event === 'decision_made')).toHaveLength(1);
});

test('a batch cannot approve a plan with an open question, but rejects it and records the reason', async () => {
  const server = await startTestServer();
  const approvalRequest = await server.openApprovalRequest();
  const body = {
    verdict: 'rejected',
    reason: 'not tonight',
    approvalRequests: [{ approvalRequest: formatApprovalName(approvalRequest), planHash: approvalRequest.planHash }],
  };
  await server.send('POST', `/api/v1/approvals/${formatApprovalName(approvalRequest)}/decision`, {
    as: 'ada',
    body: { verdict: 'need_more_info', planHash: approvalRequest.planHash, reason: 'Is it a leak?' },
  });
  const path = `/api/v1/incidents/${approvalRequest.incident}/decisions`;
  const approval = await server.send('POST', path, { as: 'bob', body: { ...body, verdict: 'approved' } });
  expect(approval.body).toMatchObject({ decided: [], skipped: [{ reason: expect.stringContaining('no answer') }] });
  await server.send('POST', path, { as: 'bob', body });
  await server.until('the incident to end', () => findEndedIncident(server));
  expect(server.appliedCount()).toBe(0);
  const entries = (await server.log(approvalRequest.incident)).filter(({ event }) =>
    /decision_made|batch_rejected/.test(event),
  );
  expect(entries.map(({ event, detail }) => [event, detail.reason])).toEqual([
    ['decision_made', 'Is it a leak?'],
    ['decision_made', 'not tonight'],
    ['batch_rejected', 'not tonight'],
  ]);
});
