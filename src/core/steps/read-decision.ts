import { addPeriod } from '../../contracts/common/text.ts';
import type { Instant } from '../../contracts/common/time.ts';
import {
  type ApprovalRequest,
  type Confirmation,
  getAnswer,
  type Remediation,
} from '../../contracts/remediation/remediation.ts';
import { formatSchedule } from '../../contracts/remediation/timing.ts';
import { deriveCurrentRequestId } from '../approvals/confirmations.ts';
import { buildFollowUps, getWaitSeconds, planDeadlines } from '../approvals/follow-ups.ts';
import { queueFollowUpEmails } from '../approvals/outbox.ts';
import { deriveCallbackId, isOpen } from '../approvals/requests.ts';
import {
  buildRemediationUpdate,
  loadRemediationContext,
  type RemediationContext,
  RemediationInput,
} from '../incidents/remediation.ts';
import { getEarliestRunTime } from '../platform/common/maintenance-window.ts';
import type { Store } from '../platform/ports/storage.ts';
import { buildSystemEntry, commit } from '../platform/store/commit.ts';
import { keys } from '../platform/store/keys.ts';
import { loadItem } from '../platform/store/read.ts';
import { deleteItem, type Stored, schemas, updateItem } from '../platform/store/schemas.ts';
import type { ApprovalStepOutput } from './evaluate-policy.ts';
import { defineStep, getStepIdempotencyKey } from './step.ts';

type Result = 'approved' | 'rejected' | 'expired' | 'withdrawn' | 'superseded';
type DecisionOutcome = Result | 'pending' | Confirmation['approved']['next'];

/**
 * Reads the decision on a plan or confirmation from the store after a callback or timeout, neither of which decides
 * anything itself. An overdue request is expired with a conditional write and is never treated as approved.
 * While the request is open, this step sends its reminders and escalations.
 */
export const readDecision = defineStep({
  id: 'read-decision',
  name: 'Read decision',
  input: RemediationInput,
  async run({ store, settings }, input) {
    const { tenant, incident, now } = input;
    const proposal = (await loadRemediationContext(store, input)).proposal.value;
    const id = deriveCurrentRequestId(proposal);
    const workflow = (await settings.read(tenant, 'workflow')).value;
    const toOutput = (verdict: DecisionOutcome, waitSeconds = 1, runAt = now) => ({
      verdict,
      waitSeconds,
      // biome-ignore lint/complexity/useMathMinMax: instants are strings.
      notBefore: getEarliestRunTime(workflow.windows, runAt > now ? runAt : now),
    });
    const receipt = `${getStepIdempotencyKey('read-decision', input)}#${id}`;
    return commit<ApprovalStepOutput<DecisionOutcome>>(store, { tenant, incident, receipt }, async () => {
      const context = await loadRemediationContext(store, input);
      if (context.remediation.value.status === 'ended') return { output: toOutput('withdrawn') };
      const request = await loadItem(store, schemas.approvalRequest, keys.approvalRequest(tenant, incident, id));
      // The workflow goes on to open the request. This follows a new confirmation or a stray callback.
      if (request === undefined) {
        const deadlines = planDeadlines(workflow, workflow.approvalTimeoutSeconds[proposal.plan.action.risk], now);
        return { output: toOutput('pending', getWaitSeconds(deadlines, now)) };
      }
      if (isOpen(request.value) && request.value.expiresAt > now)
        return {
          output: toOutput('pending', getWaitSeconds(request.value, now)),
          ...(await buildFollowUps(store, request, { title: proposal.plan.title, now })),
        };
      const { verdict, ...changes } = await settle(store, context, request, now);
      return { output: toOutput(verdict, 1, request.value.schedule?.runAt), ...changes };
    });
  },
});

/** Acknowledges a request that was decided or is overdue. */
async function settle(store: Store, context: RemediationContext, request: Stored<ApprovalRequest>, now: Instant) {
  const { tenant, incident, id, confirmation, expiresAt } = request.value;
  const isOverdue = isOpen(request.value);
  const settled: ApprovalRequest = { ...request.value, ...(isOverdue && { status: 'expired' }), acknowledged: true };
  const result = getResult(settled);
  const { verdict, update } =
    confirmation === undefined
      ? { verdict: result, update: planUpdates[result] }
      : followConfirmation(confirmation, settled);
  const schedule = result === 'approved' ? settled.schedule : undefined;
  const reason = schedule ? `approved: scheduled to start ${formatSchedule(schedule)}` : update.reason;
  const writes = [
    updateItem(schemas.approvalRequest, request, settled),
    ...(await buildRemediationUpdate(store, context, now, { ...update, reason })),
  ];
  // The callback is redelivered until this transaction deletes it.
  const callback = await loadItem(store, schemas.outbox, keys.outbox(tenant, incident, deriveCallbackId(id)));
  if (callback !== undefined) writes.push(deleteItem(callback));
  if (isOverdue) writes.push(...(await queueFollowUpEmails(store, settled, now, 'ended')));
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
  return { verdict, writes, log };
}

function getResult({ status, selectedAlternative, replacedBy }: ApprovalRequest): Result {
  if (status === 'approved' || status === 'rejected' || status === 'expired') return status;
  return selectedAlternative || replacedBy ? 'superseded' : 'withdrawn';
}

function followConfirmation(confirmation: Confirmation, request: ApprovalRequest) {
  const isAnswered = request.status === 'approved' || request.status === 'rejected';
  const { label, next } = getAnswer(confirmation, request);
  const source = isAnswered ? 'An approver chose' : 'Nobody answered, so the default applies:';
  return { verdict: next, update: { reason: `${addPeriod(confirmation.message)} ${source} "${label}".` } };
}

const planUpdates: Record<Result, Pick<Remediation, 'outcome' | 'reason'>> = {
  approved: { outcome: 'pending', reason: 'approved: about to run' },
  rejected: { outcome: 'rejected', reason: 'the plan was rejected' },
  expired: { outcome: 'expired', reason: 'the approval request expired' },
  withdrawn: { outcome: 'withdrawn', reason: 'the plan was withdrawn' },
  superseded: { outcome: 'pending', reason: 'an approver changed the plan, and it is being rebuilt' },
};
