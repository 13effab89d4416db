import { secondsBetween } from '../../contracts/common/time.ts';
import type { ApprovalRequest, RemediationOutcome } from '../../contracts/remediation/remediation.ts';
import { queueFollowUpEmails } from '../approvals/outbox.ts';
import { deriveApprovalId, deriveCallbackId } from '../approvals/requests.ts';
import { buildRemediationUpdate, loadRemediationContext, RemediationInput } from '../incidents/remediation.ts';
import { getEarliestRunTime } from '../policy/maintenance-window.ts';
import type { Store } from '../ports.ts';
import { buildSystemEntry, commit } from '../store/commit.ts';
import { incidentPartition, keys, prefixes } from '../store/keys.ts';
import { loadItem, loadItems } from '../store/read.ts';
import { deleteItem, schemas, updateItem } from '../store/schemas.ts';
import { type ApprovalStepOutput, taskTimeoutMarginSeconds } from './evaluate-policy.ts';
import { defineStep, getStepIdempotencyKey } from './step.ts';

/**
 * Reads the decision from the store after a callback or timeout, neither of which decides anything itself. An overdue
 * request is expired with a conditional write and is never treated as approved.
 */
export const readDecision = defineStep({
  id: 'read-decision',
  name: 'Read decision',
  input: RemediationInput,
  async run(ports, input) {
    const { tenant, incident, now } = input;
    const { store } = ports;
    return commit<
      ApprovalStepOutput<'approved' | 'rejected' | 'expired' | 'withdrawn' | 'pending' | 'recheck' | 'superseded'>
    >(store, { tenant, incident, receipt: getStepIdempotencyKey('read-decision', input) }, async () => {
      const context = await loadRemediationContext(store, input);
      const workflow = (await ports.settings.read(tenant, 'workflow')).value;
      const id = deriveApprovalId(context.proposal.value.id);
      const approvalRequest = await loadItem(
        store,
        schemas.approvalRequest,
        keys.approvalRequest(tenant, incident, id),
      );
      const schedule = {
        notBefore: getEarliestRunTime(workflow.windows, now),
        executionTimeoutSeconds: workflow.executionTimeoutSeconds,
      };
      if (approvalRequest === undefined) {
        // A stray callback arrived before the request was opened. The workflow goes back to open it.
        const approvalTimeoutSeconds = workflow.approvalTimeoutSeconds[context.proposal.value.plan.action.risk];
        return {
          output: { verdict: 'pending', waitSeconds: approvalTimeoutSeconds + taskTimeoutMarginSeconds, ...schedule },
        };
      }
      const isOpen = approvalRequest.value.status === 'pending' || approvalRequest.value.status === 'info_needed';
      const expired = isOpen && approvalRequest.value.expiresAt <= now;
      const callback = await loadItem(store, schemas.outbox, keys.outbox(tenant, incident, deriveCallbackId(id)));
      if (isOpen && !expired) {
        const waitSeconds =
          Math.ceil(Math.max(0, secondsBetween(now, approvalRequest.value.expiresAt))) + taskTimeoutMarginSeconds;
        if (!(await haveAlertsResolvedSince(store, tenant, incident, approvalRequest.value.recheckedAt)))
          return { output: { verdict: 'pending', waitSeconds, ...schedule } };
        // The alerts resolved while the request was pending, so check whether the plan is still needed.
        return {
          output: { verdict: 'recheck', waitSeconds, ...schedule },
          writes: [
            updateItem(schemas.approvalRequest, approvalRequest, { ...approvalRequest.value, recheckedAt: now }),
            ...(callback ? [deleteItem(callback)] : []),
          ],
        };
      }
      const status = expired ? 'expired' : approvalRequest.value.status;
      const verdict =
        status === 'approved' || status === 'rejected' || status === 'expired'
          ? status
          : approvalRequest.value.selectedAlternative === undefined
            ? 'withdrawn'
            : 'superseded';
      const settled: ApprovalRequest = { ...approvalRequest.value, status, acknowledged: true };
      return {
        output: { verdict, waitSeconds: taskTimeoutMarginSeconds, ...schedule },
        writes: [
          updateItem(schemas.approvalRequest, approvalRequest, settled),
          // The callback is redelivered until this transaction deletes it.
          ...(callback ? [deleteItem(callback)] : []),
          ...(expired ? await queueFollowUpEmails(store, settled, now, 'ended') : []),
          ...(context.proposal.value.status === verdict
            ? []
            : [updateItem(schemas.proposal, context.proposal, { ...context.proposal.value, status: verdict })]),
          ...(await buildRemediationUpdate(store, context, now, describeOutcome(verdict))),
        ],
        log: [
          ...(expired
            ? [
                buildSystemEntry('read-decision', now, 'approval_expired', id, {
                  expiresAt: approvalRequest.value.expiresAt,
                }),
              ]
            : []),
          buildSystemEntry('read-decision', now, 'approval_resolved', id, { verdict }),
        ],
      };
    });
  },
});

/** Whether all of the incident's alerts have resolved, at least one of them after `since`. */
async function haveAlertsResolvedSince(store: Store, tenant: string, incident: string, since = ''): Promise<boolean> {
  const alerts = await loadItems(store, schemas.alert, incidentPartition(tenant, incident), prefixes.alert);
  const times = alerts.map(({ value }) => value.resolvedAt);
  return (
    times.length > 0 &&
    times.every((time) => time !== undefined) &&
    times.some((time) => time !== undefined && time > since)
  );
}

function describeOutcome(verdict: 'approved' | 'rejected' | 'expired' | 'withdrawn' | 'superseded'): {
  outcome: RemediationOutcome;
  reason: string;
} {
  switch (verdict) {
    case 'approved':
      return { outcome: 'pending', reason: 'approved: about to run' };
    case 'rejected':
      return { outcome: 'rejected', reason: 'the plan was rejected' };
    case 'expired':
      return { outcome: 'expired', reason: 'the approval request expired' };
    case 'withdrawn':
      return { outcome: 'withdrawn', reason: 'the plan was withdrawn' };
    case 'superseded':
      return { outcome: 'pending', reason: 'an alternative was selected and is being planned' };
  }
}
