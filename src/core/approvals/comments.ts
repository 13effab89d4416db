import type { DecisionRequest } from '../../contracts/api/approvals.ts';
import { MendgateError } from '../../contracts/common/errors.ts';
import { countComments } from '../../contracts/incidents/comments.ts';
import type { AnyRequest } from '../../shared/remediation/request.ts';
import { sanitizeText } from '../../text/text.ts';
import { redactText } from '../platform/common/redaction.ts';
import type { Store } from '../platform/ports/storage.ts';
import { keys } from '../platform/store/keys.ts';
import { loadItem } from '../platform/store/read.ts';
import { schemas } from '../platform/store/schemas.ts';

/** Removes control characters and secrets from what an approver wrote, before it is stored. */
export const cleanRemark = (text: string): string => redactText(sanitizeText(text));

/** Counts the questions and answers of a request, and the comments that its incident has now. */
async function loadCommentCount(store: Store, request: AnyRequest): Promise<number> {
  const incident = await loadItem(store, schemas.incident, keys.incident(request.tenant, request.incident));
  return countComments({ ...request, comments: incident?.value.comments });
}

/**
 * Asserts that nobody has commented, asked or answered since an approver reviewed a request. Only an approval is checked.
 *
 * @throws MendgateError `PreconditionFailed` with the reason `new_comment`.
 */
export async function assertCommentsSeen(
  store: Store,
  request: AnyRequest,
  { verdict, seenComments }: DecisionRequest,
): Promise<void> {
  if (verdict !== 'approved' || (seenComments ?? 0) === (await loadCommentCount(store, request))) return;
  const apiHint =
    seenComments === undefined
      ? " Send the request's `comments.count` plus `questionsAndAnswers` as `seenComments`."
      : '';
  throw new MendgateError(
    'PreconditionFailed',
    'a teammate has commented, asked or answered since you reviewed the plan',
    `Read what they said and decide again.${apiHint}`,
    { reason: 'new_comment' },
  );
}
