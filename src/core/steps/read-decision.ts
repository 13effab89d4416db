import type { Instant } from '../../contracts/common/time.ts';
import { type Confirmation, getAnswer, type Remediation } from '../../contracts/remediation/remediation.ts';
import { type AnyRequest, type Ballot, toBallot } from '../../shared/remediation/request.ts';
import { addPeriod } from '../../text/text.ts';
import { formatSchedule } from '../../views/remediation/timing.ts';
import { deriveCurrentRequestId } from '../approvals/confirmations.ts';
import { buildFollowUps, getWaitSeconds, getWatchDelay, planDeadlines } from '../approvals/follow-ups.ts';
import { acknowledgeRequest } from '../approvals/outbox.ts';
import { isOpen } from '../approvals/requests.ts';
import {
  buildRemediationUpdate,
  loadRemediationContext,
  type RemediationContext,
  RemediationInput,
} from '../incidents/remediation.ts';
import type { Store } from '../platform/ports/storage.ts';
import { buildSystemEntry, commit } from '../platform/store/commit.ts';
import { keys } from '../platform/store/keys.ts';
import { loadItem } from '../platform/store/read.ts';
import { anyRequest, type Stored, schemas, updateItem } from '../platform/store/schemas.ts';
import { getRequestedSteps, isSuggestion } from '../user-steps/request.ts';
import type { ApprovalStepOutput } from './evaluate-policy.ts';
import { defineStep, getStepIdempotencyKey } from './step.ts';

type Result = 'approved' | 'rejected' | 'expired' | 'withdrawn' | 'superseded';
type DecisionOutcome = Result | 'pending' | 'watch' | Confirmation['approved']['next'];

/**
 * Reads the decision on a plan or confirmation from the store after a callback or timeout, neither of which decides
 * anything itself. An overdue request is expired with a conditional write and is never treated as approved.
 * While the request is open, this step sends its reminders and escalations. `watch` means that it is about steps that
 * a user runs, and that the workflow has to look at their targets.
 */
export const readDecision = defineStep({
  id: 'read-decision',
  name: 'Read decision',
  input: RemediationInput,
  async run({ store, settings }, input) {
    const { tenant, incident, now } = input;
    const initial = await loadRemediationContext(store, input);
    const proposal = initial.proposal.value;
    const id = deriveCurrentRequestId(proposal);
    const workflow = (await settings.read(tenant, 'workflow')).value;
    const toOutput = (branch: DecisionOutcome, waitSeconds = 1) => ({ branch, waitSeconds });
    const hasUserSteps = getRequestedSteps(proposal) !== undefined;
    const getDelay = (deadlines: Parameters<typeof getWaitSeconds>[0]) =>
      Math.min(
        getWaitSeconds(deadlines, now),
        hasUserSteps ? getWatchDelay(initial.remediation.value.openedAt, now) : Infinity,
      );
    // Looking at the targets again is harmless, and a receipt for each look would fill the incident's partition.
    const key = keys.approvalRequest(tenant, incident, id);
    const watched = hasUserSteps ? (await loadItem(store, anyRequest, key))?.value : undefined;
    if (watched?.status === 'done') return toOutput('watch');
    if (watched && isOpen(watched) && (watched.followUps?.[0]?.at ?? watched.expiresAt) > now)
      return toOutput('watch', getDelay(watched));

    const receipt = `${getStepIdempotencyKey('read-decision', input)}#${id}`;
    return commit<ApprovalStepOutput<DecisionOutcome>>(store, { tenant, incident, receipt }, async () => {
      const context = await loadRemediationContext(store, input);
      if (context.remediation.value.status === 'ended') return { output: toOutput('withdrawn') };
      const request = await loadItem(store, anyRequest, key);
      // The workflow goes on to open the request. This follows a new confirmation or a stray callback.
      if (request === undefined) {
        const deadlines = planDeadlines(workflow, workflow.approvalTimeoutSeconds[proposal.plan.action.risk], now);
        return { output: toOutput('pending', getDelay(deadlines)) };
      }
      if (request.value.status === 'done') return { output: toOutput('watch') };
      if (isOpen(request.value) && request.value.expiresAt > now)
        return {
          output: toOutput('pending', getDelay(request.value)),
          ...(await buildFollowUps(store, request, { title: proposal.plan.title, now })),
        };
      const { branch, ...changes } = await settle(store, context, request, now);
      return { output: toOutput(branch), ...changes };
    });
  },
});

/** Acknowledges a request that was decided or is overdue. */
async function settle(store: Store, context: RemediationContext, request: Stored<AnyRequest>, now: Instant) {
  const { id, confirmation, expiresAt } = request.value;
  const isOverdue = isOpen(request.value);
  const next: AnyRequest = isOverdue ? { ...request.value, status: 'expired' } : request.value;
  const settled = toBallot(next);
  const result = getResult(settled);
  const { branch, update } =
    confirmation === undefined
      ? { branch: result, update: planUpdates[result] }
      : followConfirmation(confirmation, settled);
  const schedule = result === 'approved' ? settled.schedule : undefined;
  const isIgnored = result === 'expired' && next.kind === 'user_steps' && isSuggestion(next);
  const ending = isIgnored ? 'nobody ran the suggested plan' : update.reason;
  const reason = schedule ? `approved: scheduled to start ${formatSchedule(schedule)}` : ending;
  const writes = [
    ...(await acknowledgeRequest(store, request, next, now)),
    ...(await buildRemediationUpdate(store, context, now, { ...update, reason })),
  ];
  if (confirmation === undefined && context.proposal.value.status !== result)
    writes.push(updateItem(schemas.proposal, context.proposal, { ...context.proposal.value, status: result }));
  const log = [
    ...(isOverdue ? [buildSystemEntry('read-decision', now, 'approval_expired', id, { expiresAt })] : []),
    buildSystemEntry('read-decision', now, 'approval_resolved', id, {
      verdict: result === 'approved' && settled.skipsStep ? 'skipped' : result,
      ...(confirmation && { message: getAnswer(confirmation, settled).label }),
    }),
    ...(schedule
      ? [buildSystemEntry('read-decision', now, 'execution_scheduled', id, { ...schedule, message: reason })]
      : []),
  ];
  return { branch, writes, log };
}

function getResult({ status, selectedAlternative, replacedBy }: AnyRequest): Result {
  if (status === 'approved' || status === 'rejected' || status === 'expired') return status;
  return selectedAlternative || replacedBy ? 'superseded' : 'withdrawn';
}

function followConfirmation(confirmation: Confirmation, request: Ballot) {
  const isAnswered = request.status === 'approved' || request.status === 'rejected';
  const { label, next } = getAnswer(confirmation, request);
  const source = isAnswered ? 'An approver chose' : 'Nobody answered, so the default applies:';
  return { branch: next, update: { reason: `${addPeriod(confirmation.message)} ${source} "${label}".` } };
}

const planUpdates: Record<Result, Pick<Remediation, 'outcome' | 'reason'>> = {
  approved: { outcome: 'pending', reason: 'approved: about to run' },
  rejected: { outcome: 'rejected', reason: 'the plan was rejected' },
  expired: { outcome: 'expired', reason: 'the approval request expired' },
  withdrawn: { outcome: 'withdrawn', reason: 'the plan was withdrawn' },
  superseded: { outcome: 'pending', reason: 'an approver changed the plan, and it is being rebuilt' },
};
