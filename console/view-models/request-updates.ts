import type { ApprovalDetails } from '../../src/contracts/api/approvals.ts';
import type { IncidentDetails } from '../../src/contracts/api/incidents.ts';
import { countComments } from '../../src/contracts/incidents/comments.ts';
import { hasUnseenCaution, toNoteStamp } from '../../src/contracts/notes/note.ts';
import { getExpectedStart } from '../../src/shared/remediation/request.ts';
import { isAsking } from '../../src/views/decision/steps.ts';

/** What has happened to an approval request since a user began to answer it. */
export interface RequestUpdate {
  header: string;
  text: string;
  /** The request with which the user can continue, and the label of the button that shows it. */
  next?: { name: string; label: string };
}

/** Returns the name of a request if it is still open, or else of the open one that has replaced it. */
export function findOpenRequest({ approvalRequests }: IncidentDetails, reviewed: ApprovalDetails): string | undefined {
  const open = approvalRequests.filter((request) => isAsking(request) && request.remediation === reviewed.remediation);
  const found = open.find(({ id }) => id === reviewed.id) ?? open[0];
  return found && `${found.incident}.${found.id}`;
}

/** Says what a user must see before their answer to a request can be recorded. Comments, notes and the start matter only to an approval. */
export function findRequestUpdate(
  details: IncidentDetails,
  reviewed: ApprovalDetails,
  isApproval: boolean,
): RequestUpdate | undefined {
  const current = details.approvalRequests.find(({ id }) => id === reviewed.id);
  if (current === undefined) return undefined;
  const name = findOpenRequest(details, reviewed);
  const offer = (label: string) => (name === undefined ? {} : { next: { name, label } });
  if (current.status === 'superseded' || current.planHash !== reviewed.planHash) {
    const by = (current.replacedBy ?? current.selectedAlternative)?.by;
    const text = by === undefined ? 'Mendgate has replaced it.' : `${by} has replaced it.`;
    return { header: 'The plan has changed', text, ...offer('Review the new plan') };
  }
  if (!isAsking(current)) {
    const { id, status } = current;
    const voters = details.decisions.filter((vote) => vote.approvalRequest === id && vote.verdict === status);
    const text =
      voters.length > 0
        ? `It was ${status} by ${voters.map(({ by }) => by).join(' and ')}.`
        : `Its status is "${status}".`;
    return { header: 'This request is no longer open', text };
  }
  if (!isApproval) return undefined;
  if (getExpectedStart(current) !== getExpectedStart(reviewed))
    return {
      header: 'The plan would now start at another time',
      text: 'Check when it starts.',
      ...offer('Show when it starts'),
    };
  if (hasUnseenCaution(current.notes, (reviewed.notes ?? []).map(toNoteStamp)))
    return { header: 'A teammate has written a note', text: 'Read it before you approve.', ...offer('Show the note') };
  if (countComments({ ...current, comments: details.incident.comments }) <= countComments(reviewed)) return undefined;
  return {
    header: 'A teammate has commented, asked or answered',
    text: 'Read it before you approve.',
    ...offer('Show what they said'),
  };
}
