import { expect, test } from 'vitest';
import { sweep } from '../../../../src/core/steps/sweep.ts';
import { abortExecution } from '../../../../src/runtime/local/migration.ts';
import { type HttpTestServer, startTestServer } from '../../../support/server/http.ts';
import type { PendingRequest } from '../../../support/server/pending-approvals.ts';
import { findEndedIncident, tenant } from '../../../support/server/test-server.ts';

const approve = async (server: HttpTestServer, request: PendingRequest) =>
  (await server.decide(request, { as: 'ada', body: { verdict: 'approved', planHash: request.planHash } })).status;
const loseWorkflows = (server: HttpTestServer) => server.database.run('DELETE FROM executions');
const stopWorkflow = (server: HttpTestServer, { remediation }: PendingRequest) =>
  abortExecution(server.database, `remediation:${remediation}`, server.now());

async function sweepAfter(server: HttpTestServer, seconds: number) {
  server.advance(seconds);
  await sweep.run(server.ports, { tenant });
  await server.drain();
}

test.for([
  ['is lost', loseWorkflows],
  ['has ended without a word', stopWorkflow],
] as const)('an approval whose workflow %s runs its plan at once', async ([, endWorkflow]) => {
  const server = await startTestServer();
  const request = await server.openApprovalRequest();
  endWorkflow(server, request);
  expect(await approve(server, request)).toBe(200);
  const approvedAt = server.now();
  await server.untilApplied();
  expect([server.now(), server.appliedCount()]).toEqual([approvedAt, 1]);
  expect(await server.log(request.incident)).toContainEqual(expect.objectContaining({ event: 'remediation_resumed' }));
});

test('a fix whose workflow is lost after its write is verified, and does not run again', async () => {
  const server = await startTestServer();
  await approve(server, await server.openApprovalRequest());
  await server.untilApplied();
  loseWorkflows(server);
  await sweepAfter(server, 61);
  expect(await server.until('the end', () => findEndedIncident(server))).toMatchObject({ status: 'recovered' });
  expect(server.appliedCount()).toBe(1);
});

test('a workflow that is lost a fourth time is escalated', async () => {
  const server = await startTestServer();
  await approve(server, await server.openApprovalRequest());
  await server.untilApplied();
  const statuses = [];
  for (let loss = 0; loss < 4; loss++) {
    loseWorkflows(server);
    server.advance(61);
    await sweep.run(server.ports, { tenant });
    for (const job of server.worker.due()) await job.run();
    statuses.push((await server.incident()).status);
  }
  expect(statuses).toEqual(['running', 'running', 'running', 'escalated']);
});
