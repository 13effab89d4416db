// @module-tag slow
import { expect, test } from 'vitest';
import { ApprovalList } from '../../../../src/contracts/api/approvals.ts';
import { summarizeSafety } from '../../../../src/views/remediation/safety.ts';
import { startDemoServer, startOutage } from '../../../support/server/demo.ts';
import { findPendingApproval } from '../../../support/server/test-server.ts';

test.for([
  { scenario: 'revision', level: 'review', toReview: [expect.stringContaining('not declared safe to roll back')] },
  { scenario: 'memory', level: 'routine', toReview: [] },
  {
    scenario: 'config',
    level: 'review',
    toReview: [expect.stringMatching(/"captrue" to "authorize" \(.*\)\.$/)],
  },
] as const)('the fix of the outage $scenario is $level, and takes one click', async ({ scenario, ...safety }) => {
  const server = await startDemoServer({ scenario: 'demo-healthy' });
  await startOutage(server, scenario);
  const request = await server.until('an approval request', () => findPendingApproval(server));
  const { items } = ApprovalList.parse((await server.send('GET', '/api/v1/approvals', { as: 'ada' })).body);
  expect(items.map(({ plan }) => summarizeSafety(plan))).toMatchObject([safety]);
  await server.decide(request, { as: 'ada', body: { verdict: 'approved', planHash: request.planHash } });
  await server.until('the write', async () => server.appliedCount() > 0 || undefined);
});
