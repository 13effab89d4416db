// A request for a user's steps is a record of its own, and no longer a kind of approval request.

import type { ApprovalRequestView } from '../../../contracts/api/incidents.ts';
import type { Conversion, Migration } from '../migration.ts';

/**
 * The record keeps its key, its code, its plan's hash and its task token, so that its links and its workflow go on working.
 * Its question is not changed, because signed answers have the hash of that.
 */
const convertRequest: Conversion<ApprovalRequestView> = (record) => {
  const { userSteps, objections = [], takenBy = [], seen = [], report, ...approval } = record.body;
  // A suggestion without steps asks for nothing, and must not become a request that can be approved.
  if (userSteps === undefined) return approval.kind === 'suggestion' ? [] : [{ ...record, body: approval }];
  const { approvals, requiredApprovals, approvalsToSkip, skipsStep, approvedAlone, ...rest } = approval;
  const { schedule: _schedule, askBeforeRollback: _ask, ...base } = rest;
  const skip = approvalsToSkip && { approvals, requiredApprovals, approvalsToSkip, skipsStep, approvedAlone };
  const body = { ...base, kind: 'user_steps', userSteps, objections, takenBy, seen, report, skip };
  return [{ ...record, type: 'USERSTEPS', body }];
};

export const migrateUserSteps: Migration = { APPROVAL: convertRequest };
