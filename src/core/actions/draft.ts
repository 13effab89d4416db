import { isRevertAction } from '../../contracts/changes/revert.ts';
import { formatIssues } from '../../contracts/common/errors.ts';
import type { ActionCall } from '../../contracts/remediation/plan.ts';
import { patchActionId, sequenceActionId } from '../../contracts/remediation/sequence.ts';
import { formatResource } from '../../views/common/resource.ts';
import { hasPlaceholder } from '../platform/common/redaction.ts';
import type { Action, ActionContext, ActionDraft, ActionRefusal } from './action.ts';

/** Drafts the writes of a call. Refuses invalid or redacted parameters, and a call that changes nothing. */
export function draftAction(
  action: Action,
  call: Pick<ActionCall, 'params'>,
  context: ActionContext,
): ActionDraft | ActionRefusal {
  // Parameters are the only part of a patch that comes from redacted evidence. A revert and a patch put the
  // masked values back, so they check what they write. A sequence drafts each of its steps here.
  const checksValues = isRevertAction(action.id) || [patchActionId, sequenceActionId].includes(action.id);
  if (!checksValues && hasPlaceholder(call.params))
    return {
      refused: `a value for ${action.id} was redacted because it looks like a secret: enter it where the object is defined`,
    };
  const params = action.params.safeParse(call.params);
  if (!params.success) return { refused: `the parameters for ${action.id} are invalid: ${formatIssues(params.error)}` };
  const draft = action.build(params.data, context);
  if ('refused' in draft) return draft;
  const isUnchanged = draft.writes.some((write) => write.verb === 'patch' && write.changes.length === 0);
  return isUnchanged
    ? { refused: `${formatResource(context.target)} already has these values: diagnose again` }
    : draft;
}
