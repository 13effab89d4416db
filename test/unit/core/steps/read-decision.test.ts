import { describe, expect, test } from 'vitest';
import { addSeconds } from '../../../../src/contracts/common/time.ts';
import type { ApprovalStatus } from '../../../../src/contracts/remediation/remediation.ts';
import { deleteItem } from '../../../../src/core/platform/store/schemas.ts';
import { readDecision } from '../../../../src/core/steps/read-decision.ts';
import { type ApprovalFixture, setupPendingApproval } from '../../../support/step-fixture.ts';

const readDecisionAt = (fixture: ApprovalFixture, now: string) =>
  readDecision.run(fixture.ports, { ...fixture.input(), now });

describe('without a decision', () => {
  test('returns pending and writes nothing if the request does not exist yet', async () => {
    const fixture = await setupPendingApproval();
    await fixture.ports.store.write([deleteItem(await fixture.storedRequest())]);
    const before = fixture.server.rowCounts();
    const output = await readDecision.run(fixture.ports, fixture.input());
    // Four hours for a medium-risk plan, plus the one-minute margin.
    expect(output).toMatchObject({ branch: 'pending', waitSeconds: 14_460 });
    expect(fixture.server.rowCounts()).toEqual(before);
  });

  test.for<ApprovalStatus>(['pending', 'info_needed'])('leaves a request %s until it expires', async (status) => {
    const fixture = await setupPendingApproval();
    await fixture.updateRequest({ status });
    const before = {
      log: await fixture.events(),
      approvalRequest: await fixture.storedRequest(),
      kept: fixture.server.rowCounts(),
    };
    expect(await readDecisionAt(fixture, addSeconds(fixture.initialRequest.expiresAt, -0.001))).toMatchObject({
      branch: 'pending',
      waitSeconds: 61,
    });
    expect({
      log: await fixture.events(),
      approvalRequest: await fixture.storedRequest(),
      kept: fixture.server.rowCounts(),
    }).toEqual(before);
  });
});

describe('returns the stored decision', () => {
  const table: [string, (fixture: ApprovalFixture) => Promise<void>, number, object][] = [
    [
      'approved',
      (fixture) => fixture.approve(),
      -1,
      { branch: 'approved', approvalRequest: 'approved', outcome: 'pending' },
    ],
    [
      'approved in time but read after the expiry',
      (fixture) => fixture.approve(),
      3600,
      { branch: 'approved', approvalRequest: 'approved', outcome: 'pending' },
    ],
    [
      'rejected',
      (fixture) => fixture.reject(),
      -1,
      { branch: 'rejected', approvalRequest: 'rejected', outcome: 'rejected' },
    ],
    [
      'expired exactly at the expiry time',
      async () => {},
      0,
      { branch: 'expired', approvalRequest: 'expired', outcome: 'expired' },
    ],
    [
      'expired with an open question',
      (fixture) => fixture.updateRequest({ status: 'info_needed' }),
      1,
      { branch: 'expired', approvalRequest: 'expired', outcome: 'expired' },
    ],
    [
      'superseded by another plan',
      (fixture) => fixture.updateRequest({ status: 'superseded' }),
      -1,
      { branch: 'withdrawn', approvalRequest: 'superseded', outcome: 'withdrawn' },
    ],
    [
      'withdrawn',
      (fixture) => fixture.updateRequest({ status: 'withdrawn' }),
      -1,
      { branch: 'withdrawn', approvalRequest: 'withdrawn', outcome: 'withdrawn' },
    ],
  ];
  test.for(table)('%s', async ([, arrange, seconds, expected]) => {
    const fixture = await setupPendingApproval();
    await arrange(fixture);
    const now = addSeconds(fixture.initialRequest.expiresAt, seconds);
    const first = await readDecisionAt(fixture, now);
    const { value: approvalRequest } = await fixture.storedRequest();
    const { outcome } = await fixture.remediation();
    expect({ branch: first.branch, approvalRequest: approvalRequest.status, outcome }).toEqual(expected);
    expect(approvalRequest.acknowledged).toBe(true);
    expect((await fixture.proposal()).value.status).toBe(first.branch);
    // The callback row is deleted.
    expect(await fixture.outbox()).toEqual([]);
    const events = await fixture.events();
    expect(events.filter((event) => event === 'approval_resolved').length).toBe(1);
    expect(events.includes('approval_expired')).toBe(first.branch === 'expired');

    // A retry returns the same result and logs nothing.
    expect(await readDecisionAt(fixture, now)).toEqual(first);
    expect(await fixture.events()).toEqual(events);
  });

  test('rejects an approval after the request has been marked expired', async () => {
    const fixture = await setupPendingApproval();
    await readDecisionAt(fixture, fixture.initialRequest.expiresAt);
    // The API's clock is still before the expiry time, but the stored status takes precedence.
    const { status } = await fixture.server.decide(fixture.initialRequest, {
      as: 'ada',
      body: { verdict: 'approved', planHash: fixture.initialRequest.planHash },
    });
    expect(status).toBe(409);
    expect((await fixture.storedRequest()).value.status).toBe('expired');
  });
});
