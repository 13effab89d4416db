// @module-tag slow
import { describe, expect, test } from 'vitest';
import { addSeconds } from '../../../../src/contracts/common/time.ts';
import { formatApprovalName } from '../../../../src/core/approvals/requests.ts';
import { expectProblem } from '../../../support/server/http.ts';
import { startReviewServer } from '../../../support/server/reviews.ts';

/** Approves the demo plan to start in ten minutes. */
async function startScheduled() {
  const server = await startReviewServer();
  const request = await server.openApprovalRequest();
  await server.approve(request, 'ada', { runAt: addSeconds(server.now(), 600) });
  await server.drain();
  return { server, request };
}

describe('a scheduled plan', () => {
  test('starts at its time, and can then no longer be canceled', async () => {
    const { server, request } = await startScheduled();
    await server.pass(598);
    expect(server.appliedCount()).toBe(0);
    await server.pass(1);
    expect(server.appliedCount()).toBe(1);
    expectProblem(await server.cancel(request), 409, 'Conflict');
  });

  test('does not run after it is canceled', async () => {
    const { server, request } = await startScheduled();
    expect((await server.cancel(request)).body).toMatchObject({ status: 'ended', outcome: 'rejected' });
    await server.pass(600);
    expect([server.appliedCount(), (await server.incident()).status]).toEqual([0, 'escalated']);
  });

  test('does not run late after downtime', async () => {
    const { server } = await startScheduled();
    await server.pass(600 + 3600);
    expect((await server.reach('escalated')).reason).toContain('could not start between');
    expect(server.appliedCount()).toBe(0);
  });

  test('does not run if the problem was fixed in the meantime', async () => {
    const { server } = await startScheduled();
    const op = {
      op: 'replace',
      path: '/spec/template/spec/containers/0/resources/limits/memory',
      value: '1Gi',
    } as const;
    await server.demo
      .cluster('executor')
      .patch({ kind: 'Deployment', namespace: 'shop', name: 'cart' }, [op], { dryRun: false, manager: 'kubectl' });
    await server.pass(600);
    expect((await server.reach('escalated')).reason).toContain('no longer shows');
  });

  test('cannot be set to start during a freeze that applies to it', async () => {
    const freeze = (name: string, from: string, to: string, fields = {}) => ({
      name,
      timeZone: 'UTC',
      start: `2026-03-01T${from}`,
      end: `2026-03-01T${to}`,
      ...fields,
    });
    const freezes = [
      freeze('sale', '10:00', '12:00'),
      freeze('review', '12:00', '14:00', { allowApproved: true }),
      freeze('other', '12:00', '14:00', { when: "plan.action == 'workload.restart'" }),
    ];
    const server = await startReviewServer({}, { config: (all) => ({ ...all, policy: { ...all.policy, freezes } }) });
    const request = await server.openApprovalRequest();
    const refusal = await server.approve(request, 'ada', { runAt: '2026-03-01T10:30:00Z' });
    expect(expectProblem(refusal, 400, 'InvalidInput').detail).toContain('freeze "sale"');
    expect((await server.approve(request, 'ada', { runAt: '2026-03-01T11:50:00Z' })).body.status).toBe('approved');
  });

  test('needs a usable time, which a second approver cannot move', async () => {
    const server = await startReviewServer({
      approvals: { low: 2, medium: 2, high: 2, critical: 2 },
      windows: [{ days: [0, 1, 2, 3, 4, 5, 6], from: '02:00', to: '04:00' }],
    });
    const request = await server.openApprovalRequest();
    const at = (days: number, time: string) => ({
      runAt: `${addSeconds(server.now(), days * 86_400).slice(0, 10)}T${time}`,
    });
    for (const unusable of [at(-1, '02:00:00Z'), at(30, '02:00:00Z'), at(1, '12:00:00Z'), at(1, '02:00:00')])
      expectProblem(await server.approve(request, 'ada', unusable), 400, 'InvalidInput');
    await server.approve(request, 'ada', at(1, '03:00:00+01:00'));
    expectProblem(await server.cancel(request), 409, 'Conflict');
    expectProblem(await server.approve(request, 'bob', at(1, '03:00:00Z')), 409, 'Conflict');
    expect((await server.approve(request, 'bob')).body).toMatchObject({
      status: 'approved',
      schedule: at(1, '02:00:00.000Z'),
    });
  });
});

describe('an unanswered request', () => {
  const startChain = () =>
    startReviewServer(
      {
        approvals: { low: 2, medium: 2, high: 2, critical: 2 },
        approvalTimeoutSeconds: { low: 300, medium: 300, high: 300, critical: 300 },
        reminderSeconds: [200],
        escalation: [{ users: ['owner'], channels: [], timeoutSeconds: 100 }],
      },
      { usersWithEmail: ['ada', 'bob', 'owner'] },
    );

  test('reminds those who have not voted, then asks the next level, which can complete the quorum', async () => {
    const server = await startChain();
    const takeRecipients = () => [...new Set(server.mailbox.splice(0).map(({ to }) => to.split('@')[0]))].sort();
    const request = await server.openApprovalRequest();
    expect(takeRecipients()).toEqual(['ada', 'bob']);
    await server.approve(request, 'ada');
    await server.pass(199);
    expect(takeRecipients()).toEqual(['bob']);
    await server.pass(100);
    expect(server.mailbox.find(({ text }) => text.includes('/decide#'))?.to).toBe('owner@example.com');
    expect(takeRecipients()).toEqual(['bob', 'owner']);

    const path = `incidents/${request.incident}/actions`;
    const answer = {
      approvalRequest: formatApprovalName(request),
      decision: { verdict: 'approved', planHash: request.planHash },
    };
    expect(await server.get(path)).toMatchObject({ items: [{ name: 'approve_policy' }] });
    expectProblem(await server.post(path, { name: 'confirm_step', ...answer }, 'owner'), 409, 'Conflict');
    expect((await server.post(path, { name: 'approve_policy', ...answer }, 'owner')).body.items).toEqual([]);
    await server.drain();
    expect(server.appliedCount()).toBe(1);
  });

  test('expires after the last level, and becomes an escalation with its history', async () => {
    const server = await startChain();
    const { incident } = await server.openApprovalRequest();
    await server.reach('escalated');
    const events = (await server.log(incident)).map(({ event }) => event);
    expect(events.filter((event) => /^approval_(rem|e)/.test(event))).toEqual([
      'approval_reminded',
      'approval_escalated',
      // The incident is critical.
      'approval_reminded',
      'approval_expired',
    ]);
    expect(server.appliedCount()).toBe(0);
    const path = `incidents/${incident}/actions`;
    expect(await server.get(path)).toMatchObject({
      items: [{ name: 'escalation', attempts: [{ decision: 'expired' }] }],
    });
    expect((await server.post(path, { name: 'escalation', command: 'close' })).body.items).toEqual([]);
  });
});

test('an escalation chain can name only approvers and existing channels', async () => {
  const server = await startReviewServer();
  const { document } = await server.get('settings/workflow');
  const save = (level: object) =>
    server.send('PUT', '/api/v1/settings/workflow', {
      as: 'owner',
      headers: { 'if-match': '"0"' },
      body: { ...(document as object), escalation: [{ timeoutSeconds: 60, ...level }] },
    });
  for (const level of [{}, { users: ['vera'] }, { users: ['typo'] }, { channels: ['typo'] }])
    expectProblem(await save(level), 400, 'InvalidInput');
  expect((await save({ users: ['bob'] })).status).toBe(200);
});
