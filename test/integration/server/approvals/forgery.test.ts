// @module-tag slow
import { expect, test } from 'vitest';
import { formatApprovalName, getApprovalRequest } from '../../../../src/core/approvals/requests.ts';
import { loadApprovalDetails } from '../../../../src/core/incidents/approval-details.ts';
import { keys } from '../../../../src/core/platform/store/keys.ts';
import { schemas } from '../../../../src/core/platform/store/schemas.ts';
import { evaluatePolicyStep } from '../../../../src/core/steps/evaluate-policy.ts';
import { createAttacker } from '../../../support/forgery/attacker.ts';
import { attemptForgery, type Forgery, forgeries } from '../../../support/forgery/forgeries.ts';
import { setupPendingApproval } from '../../../support/step-fixture.ts';

const select = (matches: (forgery: Forgery) => unknown) =>
  forgeries.filter(matches).map((forgery) => [forgery.name, forgery] as const);

test.for(select(({ partitions }) => !partitions.includes('executions')))(
  'nothing is written for %s',
  async ([, forgery]) => {
    const { fixture, hasWritten } = await attemptForgery(forgery);
    expect(hasWritten).toBe(false);
    expect((await fixture.events()).includes('authorization_refused')).toBe(forgery.isRecorded ?? false);
  },
);

test.for(select(({ usesSigner }) => usesSigner))('only the signature is missing from %s', async ([, forgery]) => {
  expect((await attemptForgery(forgery, (ports) => ports)).hasWritten).toBe(true);
});

test.for(['rejected', 'canceled'])('a plan still runs after another plan of its incident is %s', async (ending) => {
  const { hasWritten } = await attemptForgery({
    prepare: (fixture) => fixture.approve(),
    async forge({ put }, fixture) {
      const { server, initialRequest } = fixture;
      const { tenant, incident, planHash } = initialRequest;
      const ids = { id: 'second', proposal: 'second', remediation: 'second' };
      const proposal = { ...(await fixture.proposal()).value, id: ids.id, remediation: ids.id };
      const remediation = { ...(await fixture.remediation()), id: ids.id, proposal: ids.id };
      const request = { ...initialRequest, ...ids };
      await put(schemas.proposal, keys.proposal(tenant, incident, ids.id), proposal);
      await put(schemas.remediation, keys.remediation(tenant, incident, ids.id), remediation);
      await put(schemas.approvalRequest, keys.approvalRequest(tenant, incident, ids.id), request);
      const verdict = ending === 'rejected' ? 'rejected' : 'approved';
      expect((await server.decide(request, { as: 'ada', body: { verdict, planHash } })).status).toBe(200);
      if (ending === 'rejected') return;
      const path = `/api/v1/approvals/${formatApprovalName(request)}/cancel`;
      expect((await server.send('POST', path, { as: 'ada', body: {} })).status).toBe(200);
    },
  });
  expect(hasWritten).toBe(true);
});

test('an approver sees an image that was added to a patch, and cannot approve the plan', async () => {
  const fixture = await setupPendingApproval();
  await createAttacker(fixture, { store: fixture.ports.store }).addImage('patch');
  const request = await getApprovalRequest(
    fixture.ports.store,
    fixture.initialRequest.tenant,
    formatApprovalName(fixture.initialRequest),
  );
  const { plan, planHash } = await loadApprovalDetails(fixture.ports, request.value);
  expect(plan.diff).toMatch(/^\+ +image: evil\.example\.net\/x:1$/m);
  const response = await fixture.server.decide(fixture.initialRequest, {
    as: 'ada',
    body: { verdict: 'approved', planHash },
  });
  expect(JSON.stringify(response)).toContain('does not match its steps');
});

test('the policy does not approve a plan whose patch has more than its changes', async () => {
  const fixture = await setupPendingApproval();
  await createAttacker(fixture, { store: fixture.ports.store }).addImage('patch');
  expect(await evaluatePolicyStep.run(fixture.ports, fixture.input())).toMatchObject({ branch: 'refuse' });
  expect(await fixture.events()).toContain('authorization_refused');
});
