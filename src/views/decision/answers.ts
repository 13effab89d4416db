import { type DecisionChoice, listUnconfirmed } from '../../contracts/api/approvals.ts';
import { getKeepChoice, skipChoice } from '../../contracts/remediation/remediation.ts';
import type { PlanContext, Readers } from './section.ts';
import { isAsking } from './steps.ts';

/** An answer to a request. `ran` reports that the user has run its steps, and `fixed` that they did something else. */
export interface Answer {
  id: Exclude<DecisionChoice, 'need_more_info'> | 'ran' | 'fixed';
  label: string;
}

/** Lists the answers that a reader can give to a request, with the expected one first. A closed request has none. */
export function listAnswers(context: PlanContext, readers: Readers = 'users'): Answer[] {
  if (!isAsking(context)) return [];
  const { kind, userSteps, approvalsToSkip } = context;
  const confirmation = kind === 'confirmation' ? context.confirmation : undefined;
  const isUndo = userSteps?.direction === 'rollback';
  const keep = getKeepChoice(confirmation);
  const answers: (Answer | false | undefined)[] = [
    isApprovable(context, readers) && { id: 'approved', label: confirmation?.approved.label ?? 'Approve' },
    // A message has no command, so its reader cannot have run one.
    userSteps && readers === 'users' && { id: 'ran', label: 'I ran it' },
    kind === 'suggestion' && !isUndo && readers === 'users' && { id: 'fixed', label: 'I fixed it another way' },
    approvalsToSkip !== undefined && { id: 'skipped', label: skipChoice.label },
    { id: 'rejected', label: isUndo ? 'Keep the change' : (confirmation?.rejected.label ?? 'Reject') },
    keep && { id: 'kept', label: keep.label },
  ];
  // A message outlives the present state, so it keeps its buttons.
  const refused = readers === 'users' ? Object.keys(context.refusals ?? {}) : [];
  return answers.flatMap((answer) => (answer && !refused.includes(answer.id) ? answer : []));
}

/**
 * A message has no command, so it cannot be used to approve an exact text: that of a checkpoint, or a model's. The
 * commands of a runbook were reviewed when it was activated, so its name, steps and values are enough.
 */
function isApprovable({ plan, kind, userSteps, confirmation }: PlanContext, readers: Readers): boolean {
  if (kind === undefined || userSteps !== undefined || plan.inputs !== undefined) return false;
  if (readers === 'users') return true;
  const hasExactText =
    kind === 'confirmation' && !confirmation?.needsQuorum
      ? confirmation?.command !== undefined
      : plan.steps.some(({ type }) => type === 'command');
  return !hasExactText && listUnconfirmed({ kind, plan }).length === 0;
}
