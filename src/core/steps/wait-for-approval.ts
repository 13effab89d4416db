import * as z from 'zod';
import { MendgateError } from '../../contracts/common/errors.ts';
import type { Instant } from '../../contracts/common/time.ts';
import type { RequestBase } from '../../contracts/remediation/remediation.ts';
import type { AnyRequest } from '../../shared/remediation/request.ts';
import { deriveCurrentRequestId } from '../approvals/confirmations.ts';
import { planDeadlines } from '../approvals/follow-ups.ts';
import { queueApprovalEmails, queueCallback, queueFollowUpEmails } from '../approvals/outbox.ts';
import { findOnlyApprover } from '../approvals/quorum.ts';
import { deriveShortCode, isOpen } from '../approvals/requests.ts';
import { isSkippable } from '../execution/executors/runbook.ts';
import { findObjections } from '../incidents/objections.ts';
import {
  buildRemediationUpdate,
  loadRemediationContext,
  type RemediationContext,
  RemediationInput,
} from '../incidents/remediation.ts';
import { buildSystemEntry, commit } from '../platform/store/commit.ts';
import { keys } from '../platform/store/keys.ts';
import { loadItem } from '../platform/store/read.ts';
import { anyRequest, checkUnchanged, createItem, schemas, updateItem } from '../platform/store/schemas.ts';
import { createUserStepRequest, getRequestedSteps } from '../user-steps/request.ts';
import { defineStep, type StepPorts } from './step.ts';

/** Used if the policy step did not set an approval timeout. */
const defaultTimeoutSeconds = 3600;

/**
 * Opens the request for an approval, an answer or a user's steps, and stores the workflow's task token. Each retry brings a new token, which replaces the
 * stored one. If the request is already decided, the callback is queued again for the new token.
 */
export const waitForApproval = defineStep({
  id: 'wait-for-approval',
  name: 'Wait for approval',
  input: z.strictObject({ ...RemediationInput.shape, token: z.string().min(1) }),
  async run(ports, input) {
    const { tenant, incident, now } = input;
    const { store } = ports;
    return commit<{ approvalRequest: string }>(store, { tenant, incident }, async () => {
      const { token, ...rest } = input;
      const context = await loadRemediationContext(store, rest);
      const proposal = context.proposal.value;
      const id = deriveCurrentRequestId(proposal);
      const { confirmation } = proposal;
      const userSteps = getRequestedSteps(proposal);
      const encryptedToken = await ports.encryptor.encrypt(token, `approval:${id}`);
      const existing = await loadItem(store, anyRequest, keys.approvalRequest(tenant, incident, id));
      if (existing === undefined) {
        // Replan only once, so that a continuous alert storm cannot block the approval request.
        if (
          confirmation === undefined &&
          proposal.attempt === 1 &&
          proposal.alternative === 0 &&
          context.incident.value.alertRevision !== proposal.alertRevision
        )
          throw new MendgateError(
            'PreconditionFailed',
            'an alert joined the incident after the plan was created',
            'The workflow will replan before requesting approval.',
          );
        const statusWrites = await buildRemediationUpdate(
          store,
          context,
          now,
          confirmation ? {} : { status: 'waiting' },
        );
        const approvalRequest = await createRequest(ports, context, { id, encryptedToken }, now);
        return {
          output: { approvalRequest: id },
          writes: [
            createItem(anyRequest, keys.approvalRequest(tenant, incident, id), approvalRequest),
            queueApprovalEmails(approvalRequest, now),
            ...(confirmation
              ? []
              : [updateItem(schemas.proposal, context.proposal, { ...proposal, status: 'waiting' })]),
            ...statusWrites,
            // Fail the transaction if an alert joins concurrently.
            ...(statusWrites.length > 1 ? [] : [checkUnchanged(context.incident)]),
          ],
          log: [
            buildSystemEntry('wait-for-approval', now, 'approval_requested', id, {
              proposals: [proposal.id],
              count: 1,
              ...(userSteps && { userSteps }),
              ...(confirmation && { question: confirmation.message }),
              ...(confirmation?.command !== undefined && { command: confirmation.command }),
              planHash: approvalRequest.planHash,
              code: approvalRequest.code,
              expiresAt: approvalRequest.expiresAt,
            }),
          ],
        };
      }
      const tokenUpdate = updateItem(anyRequest, existing, {
        ...existing.value,
        generation: existing.value.generation + 1,
        encryptedToken,
      });
      // Watching the steps of a user renews the token every few seconds.
      if (isOpen(existing.value) && userSteps) return { output: { approvalRequest: id }, writes: [tokenUpdate] };
      if (isOpen(existing.value))
        return {
          output: { approvalRequest: id },
          writes: [tokenUpdate, ...(await queueFollowUpEmails(store, existing.value, now, 'renewed'))],
        };
      return {
        output: { approvalRequest: id },
        writes: [tokenUpdate, await queueCallback(store, existing.value, now)],
      };
    });
  },
});

async function createRequest(
  ports: StepPorts<'wait-for-approval'>,
  context: RemediationContext,
  { id, encryptedToken }: Pick<RequestBase, 'id' | 'encryptedToken'>,
  now: Instant,
): Promise<AnyRequest> {
  const proposal = context.proposal.value;
  const { tenant, plan, confirmation } = proposal;
  const workflow = (await ports.settings.read(tenant, 'workflow')).value;
  const base: RequestBase = {
    id,
    tenant,
    incident: proposal.incident,
    remediation: proposal.remediation,
    proposal: proposal.id,
    planHash: proposal.planHash,
    severity: context.incident.value.triage?.severity,
    risk: plan.action.risk,
    project: context.incident.value.project,
    code: deriveShortCode(id),
    status: 'pending',
    confirmation,
    onlyApprover: await findOnlyApprover(ports.store, proposal),
    openedAt: now,
    ...planDeadlines(workflow, proposal.approvalTimeoutSeconds ?? defaultTimeoutSeconds, now),
    generation: 1,
    encryptedToken,
    acknowledged: false,
  };
  const quorum = workflow.approvals?.[plan.action.risk] ?? 1;
  // Without one of its steps, it is no longer the plan that they approved.
  const approvalsToSkip = confirmation && isSkippable(plan, confirmation) ? quorum : undefined;
  const userSteps = getRequestedSteps(proposal);
  if (userSteps) {
    const request = createUserStepRequest(base, userSteps, approvalsToSkip);
    return { ...request, objections: await findObjections(ports, context, request, now) };
  }
  if (confirmation) {
    // The plan already has its approvals, so one approver can answer.
    const requiredApprovals = confirmation.needsQuorum ? quorum : 1;
    return { ...base, kind: 'confirmation', approvals: [], requiredApprovals, approvalsToSkip };
  }
  const { askBeforeRollback } = (await ports.settings.read(tenant, 'recovery')).value;
  const condition = askBeforeRollback && plan.rollback && { askBeforeRollback };
  return { ...base, kind: 'plan_approval', approvals: [], requiredApprovals: quorum, ...condition };
}
