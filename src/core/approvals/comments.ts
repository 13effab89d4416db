import type { DecisionRequest } from '../../contracts/api/approvals.ts';
import { MendgateError } from '../../contracts/common/errors.ts';
import { countComments } from '../../contracts/incidents/comments.ts';
import type { Incident } from '../../contracts/incidents/incident.ts';
import { hasUnseenCaution } from '../../contracts/notes/note.ts';
import type { Proposal } from '../../contracts/remediation/remediation.ts';
import type { AnyRequest } from '../../shared/remediation/request.ts';
import { sanitizeText } from '../../text/text.ts';
import { listIncidentNotes } from '../notes/lookup.ts';
import { redactText } from '../platform/common/redaction.ts';
import type { Store } from '../platform/ports/storage.ts';

/** Removes control characters and secrets from what an approver wrote, before it is stored. */
export const cleanRemark = (text: string): string => redactText(sanitizeText(text));

/** A decision with the records that it is about, as its transaction has read them. */
interface Review {
  approvalRequest: AnyRequest;
  proposal: Proposal;
  incident: Incident;
  decision: DecisionRequest;
}

/**
 * Asserts that nobody has commented, asked, answered or written a note since an approver reviewed a request. Only an
 * approval is checked.
 *
 * @throws MendgateError `PreconditionFailed` with the reason `new_comment`.
 */
export async function assertRemarksSeen(store: Store, review: Review): Promise<void> {
  const { approvalRequest, proposal, incident } = review;
  const { verdict, seenComments, seenNotes } = review.decision;
  if (verdict !== 'approved') return;
  const refuse = (message: string, hint: string) => {
    throw new MendgateError('PreconditionFailed', message, hint, { reason: 'new_comment' });
  };
  if ((seenComments ?? 0) !== countComments({ ...approvalRequest, comments: incident.comments })) {
    const apiHint =
      seenComments === undefined
        ? " Send the request's `comments.count` plus `questionsAndAnswers` as `seenComments`."
        : '';
    refuse(
      'a teammate has commented, asked or answered since you reviewed the plan',
      `Read what they said and decide again.${apiHint}`,
    );
  }
  if (seenNotes && hasUnseenCaution(await listIncidentNotes(store, incident, [proposal.plan]), seenNotes))
    refuse('the team has a note on this service that you have not been shown', 'Read it and decide again.');
}
