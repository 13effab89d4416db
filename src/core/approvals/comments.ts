import type { DecisionRequest } from '../../contracts/api/approvals.ts';
import { MendgateError } from '../../contracts/common/errors.ts';
import { sanitizeText } from '../../contracts/common/text.ts';
import type { ApprovalRequest } from '../../contracts/remediation/remediation.ts';
import { redactText } from '../platform/common/redaction.ts';
import type { Store } from '../platform/ports/storage.ts';
import { keys } from '../platform/store/keys.ts';
import { loadItem } from '../platform/store/read.ts';
import { schemas } from '../platform/store/schemas.ts';

/** Removes control characters and secrets from what an approver wrote, before it is stored. */
export const cleanRemark = (text: string): string => redactText(sanitizeText(text));

/** Counts the comments on the incident of a request. */
export async function countComments(store: Store, { tenant, incident }: ApprovalRequest): Promise<number> {
  return (await loadItem(store, schemas.incident, keys.incident(tenant, incident)))?.value.comments?.count ?? 0;
}

/**
 * Asserts that nobody has commented since an approver reviewed a request. A rejection or a question always passes.
 *
 * @throws MendgateError `PreconditionFailed` with the reason `new_comment`.
 */
export async function assertCommentsSeen(
  store: Store,
  request: ApprovalRequest,
  { verdict, seenComments }: DecisionRequest,
): Promise<void> {
  if (verdict !== 'approved' || (seenComments ?? 0) === (await countComments(store, request))) return;
  const apiHint = seenComments === undefined ? " Send the request's `comments.count` as `seenComments`." : '';
  throw new MendgateError(
    'PreconditionFailed',
    'a teammate has commented since you reviewed the plan',
    `Read the comment and decide again.${apiHint}`,
    { reason: 'new_comment' },
  );
}
