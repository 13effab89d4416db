// Mendgate waits for users with two records: an approval request, and a request to run steps. They share their IDs.

import type { ApprovalDetails } from '../../contracts/api/approvals.ts';
import type { ApprovalRequestView } from '../../contracts/api/incidents.ts';
import { countComments } from '../../contracts/incidents/comments.ts';
import { toNoteStamp } from '../../contracts/notes/note.ts';
import type { ApprovalRequest, Votes } from '../../contracts/remediation/remediation.ts';
import type { ExpectedStart } from '../../contracts/remediation/timing.ts';
import type { UserStepRequest } from '../../contracts/user-steps/request.ts';

/** A request of either type. */
export type AnyRequest = ApprovalRequest | UserStepRequest;

/** A request with its votes, as a decision is applied to it. On a user's steps, approvers vote only to skip them. */
export type Ballot = AnyRequest & Votes & Pick<ApprovalRequest, 'schedule' | 'askBeforeRollback'>;

/** Joins a request with its votes. */
export const toBallot = (request: AnyRequest): Ballot =>
  request.kind === 'user_steps' ? { ...request, approvals: [], requiredApprovals: 1, ...request.skip } : request;

/** Returns the request to store after a decision. */
export function fromBallot(ballot: Ballot): AnyRequest {
  if (ballot.kind !== 'user_steps') return ballot;
  const { approvals, requiredApprovals, approvalsToSkip, skipsStep, approvedAlone, ...request } = ballot;
  const skip = { approvals, requiredApprovals, approvalsToSkip, skipsStep, approvedAlone };
  return request.skip ? { ...request, skip } : request;
}

/** Says when a plan starts once it has its approvals. */
export const getExpectedStart = ({ hold, schedule }: Pick<ApprovalRequestView, 'hold' | 'schedule'>): ExpectedStart =>
  hold || schedule ? 'later' : 'now';

/** Returns the fields by which a decision says what its user has reviewed. It is refused if any of them has changed. */
export const getReviewedFields = (request: ApprovalDetails) => ({
  planHash: request.planHash,
  seenComments: countComments(request),
  seenNotes: (request.notes ?? []).map(toNoteStamp),
  expectedStart: getExpectedStart(request),
});
