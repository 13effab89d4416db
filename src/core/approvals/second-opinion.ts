// The trusted side of a second opinion: it queues the review of a risky plan, and shows the result to approvers.

import type { LlmJob } from '../../contracts/llm/reasoning.ts';
import type { SecondOpinion } from '../../contracts/llm/second-opinion.ts';
import type { Proposal } from '../../contracts/remediation/remediation.ts';
import { isIrreversible } from '../../contracts/remediation/step.ts';
import type { OutboxRow } from '../../contracts/store/items.ts';
import { sanitizeReply } from '../llm/investigation/validate.ts';
import type { Ports } from '../platform/ports/ports.ts';
import type { Write } from '../platform/ports/storage.ts';
import { buildSystemEntry, commit } from '../platform/store/commit.ts';
import { keys } from '../platform/store/keys.ts';
import { queueAnnouncement } from '../platform/store/outbox.ts';
import { loadItem } from '../platform/store/read.ts';
import { deleteItem, schemas, UnreadableItemError, updateItem } from '../platform/store/schemas.ts';
import { deriveApprovalId, isOpen, requireProposal } from './requests.ts';

/** Whether a plan has high risk, cannot be undone or has a safety warning, or is the rules' next try after another plan. */
function isRisky({ plan, attempt }: Proposal): boolean {
  if (plan.inputs !== undefined) return false;
  const isHighRisk = plan.action.risk === 'high' || plan.action.risk === 'critical';
  const isRetry = attempt > 1 && plan.origin !== 'llm';
  return isHighRisk || isRetry || plan.warnings !== undefined || plan.steps.some(isIrreversible);
}

/** Queues the review of a risky plan whose approval request has just opened. Safe to repeat. */
export async function requestSecondOpinion(
  { store, site, llmJobs }: Pick<Ports, 'store' | 'site' | 'llmJobs'>,
  { tenant, incident, approvalRequest, attempts }: Extract<OutboxRow, { kind: 'notify' }>,
): Promise<void> {
  if (attempts || !site.getConfig().llm) return;
  const request = await loadItem(
    store,
    schemas.approvalRequest,
    keys.approvalRequest(tenant, incident, approvalRequest),
  );
  if (request?.value.kind !== 'plan_approval' || !isOpen(request.value)) return;
  const proposal = (await requireProposal(store, request.value)).value;
  if (isRisky(proposal))
    await llmJobs.send(
      JSON.stringify({ kind: 'second-opinion', tenant, incident, proposal: proposal.id } satisfies LlmJob),
    );
}

function describeOpinion({ verdict, reason }: SecondOpinion): string {
  const text = sanitizeReply(reason);
  if (verdict === 'failed') return `The LLM could not review this plan: ${text}`;
  // A misled model must not be able to talk an approver into a plan, so its praise is not shown.
  return verdict === 'object'
    ? `The LLM objects to this plan: ${text}`
    : 'The LLM reviewed this plan and has no objection.';
}

/**
 * Adds a stored second opinion to the timeline. An objection also becomes a warning of its proposal, and is sent to the
 * approvers who have yet to vote. The plan, its hash, the policy's verdict and the votes do not change. Safe to retry.
 */
export async function applySecondOpinion(
  { store, clock }: Pick<Ports, 'store' | 'clock'>,
  { tenant, incident, proposal: id }: { tenant: string; incident: string; proposal: string },
): Promise<void> {
  const now = clock.now();
  // An LLM function wrote this item. If it is invalid, its row must still be deleted.
  const key = keys.secondOpinion(tenant, incident, id);
  const opinion = (await loadItem(store, schemas.secondOpinion, key).catch(ignoreUnreadable))?.value;
  const load = () => loadItem(store, schemas.proposal, keys.proposal(tenant, incident, id));
  if (opinion !== undefined && opinion.planHash === (await load())?.value.planHash)
    await commit(store, { tenant, incident, receipt: `second-opinion#${id}` }, async () => {
      const message = describeOpinion(opinion);
      const proposal = await load();
      const requestKey = keys.approvalRequest(tenant, incident, deriveApprovalId(id));
      const request = await loadItem(store, schemas.approvalRequest, requestKey);
      const writes: Write[] = [];
      if (opinion.verdict === 'object' && proposal?.value.policy && request) {
        const { policy } = proposal.value;
        const warning = [message, policy.warning].filter(Boolean).join(' ');
        writes.push(
          updateItem(schemas.proposal, proposal, { ...proposal.value, policy: { ...policy, warning } }),
          updateItem(schemas.approvalRequest, request, { ...request.value, hasObjection: true }),
        );
        const content = {
          at: now,
          event: 'reminder',
          audience: 'approvers',
          approvalRequest: request.value.id,
        } as const;
        if (isOpen(request.value))
          writes.push(queueAnnouncement({ tenant, id: incident }, `objection to ${id}`, { ...content, message }));
      }
      return { output: null, writes, log: [buildSystemEntry('deliver-outbox', now, 'plan_reviewed', id, { message })] };
    });
  const row = await loadItem(store, schemas.outbox, keys.secondOpinionOutbox(tenant, incident, id));
  if (row !== undefined) await store.write([deleteItem(row)]);
}

function ignoreUnreadable(error: unknown): undefined {
  if (!(error instanceof UnreadableItemError)) throw error;
  return undefined;
}
