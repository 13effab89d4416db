import { expect, test } from 'vitest';
import type { Policy } from '../../../../src/contracts/remediation/policy.ts';
import { formatApprovalName } from '../../../../src/core/approvals/requests.ts';
import { startApi } from '../../../support/server/executions.ts';
import { expectProblem } from '../../../support/server/http.ts';
import { startPauseServer, toConditions } from '../../../support/server/pause.ts';
import type { PendingRequest } from '../../../support/server/pending-approvals.ts';
import { addClient, administer } from '../../../support/server/tenancy.ts';
import { findEndedIncident } from '../../../support/server/test-server.ts';

/** OPS owns the connection `main`. No project owns `other`. */
async function setUp({ shared, policy }: { shared?: boolean; policy?: Partial<Policy> } = {}) {
  const started = await startPauseServer(policy);
  const { server } = started;
  const other = await startApi(() => ({}));
  await administer(server, 'PUT', '/connections/other', { ...other.spec, readOnly: false, shared });
  await administer(server, 'POST', '/projects', { id: 'OPS', connections: ['main'] });
  const ops = await addClient(server, 'olga', { projects: ['OPS'] });
  return {
    ...started,
    other,
    ops,
    run: (params: object) => ops('POST', '/executions', { runbook: 'pause', params }),
    giveToFinance: () => administer(server, 'POST', '/projects', { id: 'FIN', connections: ['other'] }),
    approve: (request: PendingRequest) =>
      ops('POST', `/approvals/${formatApprovalName(request)}/decision`, {
        verdict: 'approved',
        planHash: request.planHash,
      }),
  };
}

test.for(['target', 'undo', 'check', 'monitor'])(
  "another project's connection is refused as %s",
  { tags: ['slow'] },
  async (use) => {
    const { server, other, api, ops, run, giveToFinance } = await setUp();
    await giveToFinance();
    await run({ [use]: 'other' });
    const { reason } = await server.until('the end', () => findEndedIncident(server));
    expect(reason).toContain('connection other not found');
    expectProblem(await ops('POST', '/connections/other/test'), 404, 'NotFound');
    expect([...other.requests, ...api.requests]).toEqual([]);
  },
);

test.for(['check', 'monitor'])(
  'a connection that is reassigned after approval is not used as %s',
  { tags: ['slow'] },
  async (use) => {
    const { server, other, run, approve, giveToFinance } = await setUp();
    await run({ [use]: 'other' });
    expect((await approve(await server.nextRequest())).status).toBe(200);
    await giveToFinance();
    await server.until('the end', async () => {
      const { outcome, status } = (await server.execution()).remediation;
      return (outcome !== 'pending' || status === 'verifying' || undefined) && true;
    });
    server.advance(300);
    await server.drain();
    expect(other.requests).toEqual([]);
  },
);

test.for(['target', 'undo'])('a connection without a project needs a tenant-wide approver as %s', async (use) => {
  const { server, run, approve } = await setUp();
  await run({ [use]: 'other' });
  expectProblem(await approve(await server.nextRequest()), 403, 'Forbidden');
  await server.finish();
});

test('a member approves writes to a shared connection', { tags: ['slow'] }, async () => {
  const { server, other, run, approve } = await setUp({ shared: true });
  await run({ target: 'other' });
  expect((await approve(await server.nextRequest())).status).toBe(200);
  await server.until('the end', () => findEndedIncident(server));
  expect(other.listWrites()).toEqual(['POST /queues/orders/pause']);
});

test.for([
  ['main', 'ran'],
  ['other', 'asked'],
])(
  "with a policy that allows the runbook, a member's request for %s %s",
  { tags: ['slow'] },
  async ([target, verdict]) => {
    const { run, waitForVerdict } = await setUp({ policy: toConditions(["plan.action == 'runbook.pause'", 'AUTO']) });
    await run({ target });
    expect(await waitForVerdict()).toBe(verdict);
  },
);
