import * as fc from 'fast-check';
import { describe, expect, test } from 'vitest';
import type { DecisionRequest } from '../../../../src/contracts/api/approvals.ts';
import type { User } from '../../../../src/contracts/auth/user.ts';
import { MendgateError } from '../../../../src/contracts/common/errors.ts';
import {
  type ApprovalRequest,
  ApprovalStatus,
  type Proposal,
} from '../../../../src/contracts/remediation/remediation.ts';
import { applyDecision } from '../../../../src/core/approvals/decisions.ts';
import { deriveShortCode } from '../../../../src/core/approvals/requests.ts';
import { buildApprovalRequest, planHash } from './fixtures.ts';

const now = '2026-03-01T08:00:00.000Z';
const buildUser = (id: string): User => ({ id, tenant: 'default', roles: ['approver'], name: id });
const buildDecision = (request: Partial<DecisionRequest> = {}): DecisionRequest => ({
  verdict: 'approved',
  planHash,
  ...request,
});
const submit = (options: {
  approvalRequest?: Partial<ApprovalRequest>;
  request?: Partial<DecisionRequest>;
  by?: string;
  proposed?: string;
  stopped?: boolean;
}) =>
  applyDecision({
    approvalRequest: buildApprovalRequest(options.approvalRequest),
    // Only the proposal's hash and the plan's missing inputs are used.
    proposal: { planHash: options.proposed ?? planHash, plan: {} } as Proposal,
    request: buildDecision(options.request),
    user: buildUser(options.by ?? 'ada'),
    id: 'd',
    now,
    stopped: options.stopped ?? false,
  });
const catchError = (work: () => unknown): MendgateError => {
  try {
    work();
  } catch (thrown) {
    if (thrown instanceof MendgateError) return thrown;
    throw thrown;
  }
  return expect.fail('expected an error');
};

describe('applyDecision accepts', () => {
  test.for<[string, Parameters<typeof submit>[0], Partial<ApprovalRequest>]>([
    ['the only required approval', {}, { status: 'approved', approvals: ['ada'] }],
    ['a rejection', { request: { verdict: 'rejected' } }, { status: 'rejected', approvals: [] }],
    [
      'the first of two approvals',
      { approvalRequest: { requiredApprovals: 2 } },
      { status: 'pending', approvals: ['ada'] },
    ],
    [
      'the second of two approvals',
      { approvalRequest: { requiredApprovals: 2, approvals: ['bob'] } },
      { status: 'approved', approvals: ['bob', 'ada'] },
    ],
    [
      'a rejection after one of two approvals',
      { approvalRequest: { requiredApprovals: 2, approvals: ['bob'] }, request: { verdict: 'rejected' } },
      { status: 'rejected', approvals: ['bob'] },
    ],
    [
      'a rejection by a user who approved earlier',
      { approvalRequest: { requiredApprovals: 2, approvals: ['ada'] }, request: { verdict: 'rejected' } },
      { status: 'rejected', approvals: ['ada'] },
    ],
    ['an approval while a question is open', { approvalRequest: { status: 'info_needed' } }, { status: 'approved' }],
    [
      'a rejection while the kill switch is on',
      { stopped: true, request: { verdict: 'rejected' } },
      { status: 'rejected' },
    ],
    ['a decision that names the signed-in user', { request: { by: 'ada' } }, { status: 'approved' }],
  ])('%s', ([, options, expected]) => {
    const { approvalRequest: next, decision } = submit(options);
    expect(next).toMatchObject(expected);
    expect(decision).toMatchObject({ approvalRequest: 'h', by: 'ada', planHash, at: now });
    expect({ ...next, status: 0, approvals: 0 }).toEqual({
      ...buildApprovalRequest(options.approvalRequest),
      status: 0,
      approvals: 0,
    });
  });

  test('an optional reason', () => {
    expect(submit({ request: { reason: 'because' } }).decision.reason).toBe('because');
    expect('reason' in submit({}).decision).toBe(false);
  });
});

describe('applyDecision rejects', () => {
  test.for<[string, Parameters<typeof submit>[0], string, RegExp]>([
    ['a decision that names another user', { request: { by: 'bob' } }, 'Forbidden', /ada.*bob/],
    ['a decision exactly at the expiry time', { approvalRequest: { expiresAt: now } }, 'Conflict', /expired/],
    [
      'a late decision after a question',
      { approvalRequest: { status: 'info_needed', expiresAt: now } },
      'Conflict',
      /expired/,
    ],
    [
      'a decision with another plan hash',
      { request: { planHash: 'b'.repeat(64) } },
      'PreconditionFailed',
      /changed since you reviewed it/,
    ],
    [
      'a plan hash that does not match the approval request',
      { approvalRequest: { planHash: 'b'.repeat(64) } },
      'PreconditionFailed',
      /changed since you reviewed it/,
    ],
    [
      'a plan hash that does not match the proposal',
      { proposed: 'b'.repeat(64) },
      'PreconditionFailed',
      /changed since you reviewed it/,
    ],
    ['an approval while the kill switch is on', { stopped: true }, 'Conflict', /kill switch/],
    [
      'a second approval by the same user',
      { approvalRequest: { requiredApprovals: 2, approvals: ['ada'] } },
      'Conflict',
      /already/,
    ],
  ])('%s', ([, options, code, message]) => {
    const error = catchError(() => submit(options));
    expect(error.code).toBe(code);
    expect(error.message).toMatch(message);
    expect(error.hint.length).toBeGreaterThan(10);
  });

  test.for(ApprovalStatus.options.filter((status) => status !== 'pending' && status !== 'info_needed'))(
    'any decision on a request that is %s',
    (status) => {
      for (const verdict of ['approved', 'rejected'] as const)
        expect(catchError(() => submit({ approvalRequest: { status }, request: { verdict } }))).toMatchObject({
          code: 'Conflict',
          extra: { approvalStatus: status },
        });
    },
  );

  test('every attempt to approve with too few distinct users', async () => {
    const vote = fc.record({
      by: fc.constantFrom('ada', 'bob', 'cy'),
      verdict: fc.constantFrom('approved', 'rejected'),
    });
    await fc.assert(
      fc.property(fc.integer({ min: 1, max: 3 }), fc.array(vote, { maxLength: 8 }), (needed, votes) => {
        let current = buildApprovalRequest({ requiredApprovals: needed });
        const approvers = new Set<string>();
        for (const { by, verdict } of votes) {
          if (current.status !== 'pending') break;
          try {
            const decided = submit({
              approvalRequest: current,
              by,
              request: { verdict: verdict as 'approved' },
            }).approvalRequest;
            current = { ...decided, kind: current.kind };
            if (verdict === 'approved') approvers.add(by);
          } catch (thrown) {
            expect(thrown).toMatchObject({ name: 'Conflict' });
            expect(approvers.has(by)).toBe(true);
          }
        }
        expect(current.approvals).toEqual([...approvers]);
        if (current.status === 'approved') expect(approvers.size).toBe(needed);
        if (current.status === 'pending') expect(approvers.size).toBeLessThan(needed);
      }),
    );
  });
});

test('a short code is deterministic and has five unambiguous characters', async () => {
  await fc.assert(
    fc.property(fc.string(), (id) => {
      expect(deriveShortCode(id)).toMatch(/^[b-df-hjkmnp-tv-xz2-9]{5}$/);
      expect(deriveShortCode(id)).toBe(deriveShortCode(id));
    }),
  );
  expect(new Set(Array.from({ length: 200 }, (_, index) => deriveShortCode(`request ${index}`))).size).toBeGreaterThan(
    195,
  );
});
