import { hasFailed } from '../../contracts/learning/episode.ts';
import type { PlanSource, Proposal, Remediation } from '../../contracts/remediation/remediation.ts';
import type { AnyRequest } from '../../shared/remediation/request.ts';
import { deriveApprovalId } from '../approvals/requests.ts';
import { addCitations } from '../incidents/proposals/citations.ts';
import { draftRevision } from '../incidents/proposals/edit.ts';
import { getRunbookRef } from '../incidents/proposals/open-remediation.ts';
import type { RebuildOptions, RebuildResult } from '../incidents/proposals/sources/rebuild.ts';
import { rebuildProposal } from '../incidents/proposals/sources/registry.ts';
import { buildRemediationUpdate, loadRemediationContext, RemediationInput } from '../incidents/remediation.ts';
import { buildNoticedFix } from '../incidents/reported-fixes/report.ts';
import { fromStep } from '../incidents/transitions.ts';
import { loadEpisodes } from '../learning/memory.ts';
import { getDryRunRefusal } from '../learning/spent-fixes.ts';
import type { Choice } from '../planning/select-plan.ts';
import { buildSystemEntry, commit } from '../platform/store/commit.ts';
import { keys } from '../platform/store/keys.ts';
import { queueReconciliation } from '../platform/store/outbox.ts';
import { loadItem } from '../platform/store/read.ts';
import { anyRequest, createItem, schemas, updateItem } from '../platform/store/schemas.ts';
import { findUserChange } from '../user-steps/withdrawn.ts';
import { defineStep, getStepIdempotencyKey, type StepPorts } from './step.ts';

/**
 * Creates a new plan from the current state after a fix failed or was rejected, the preconditions changed or a user
 * edited the plan or selected an alternative. A user's change or mistaken report does not count toward the attempt
 * limit.
 */
export const replan = defineStep({
  id: 'replan',
  name: 'Replan',
  input: RemediationInput,
  async run(ports, input): Promise<{ branch: 'planned' | 'none' }> {
    const { tenant, incident, now } = input;
    const { store } = ports;
    const initial = await loadRemediationContext(store, input);
    const proposed = initial.proposal.value;
    const approvalRequest = await loadItem(
      store,
      anyRequest,
      keys.approvalRequest(tenant, incident, deriveApprovalId(proposed.id)),
    );
    const chosen = getChoice(proposed, approvalRequest?.value);
    const revision = { incident: initial.incident.value, proposal: proposed, now };
    const revised = await draftRevision(ports, revision, approvalRequest?.value.replacedBy);
    const episodes = await loadEpisodes(store, tenant, incident);
    const failure = episodes.findLast((episode) => episode.remediation === input.remediation && hasFailed(episode));
    const isRetry = failure?.id === proposed.id;
    const { source, reason } = initial.remediation.value;
    const request = approvalRequest?.value;
    const isWithdrawn = request?.kind === 'user_steps' && request.status === 'superseded' && !!request.withdrawnBecause;
    // A plan that was withdrawn after a user had reported it was never tried.
    const isUntried = isWithdrawn && request.report !== undefined;
    const isSameAttempt = chosen !== undefined || isUntried;
    const options: RebuildOptions = {
      incident: initial.incident.value,
      remediation: input.remediation,
      attempt: proposed.attempt + (isSameAttempt ? 0 : 1),
      alternative: isSameAttempt ? proposed.alternative + 1 : 0,
      previous: proposed,
      reason,
      chosen,
      failure,
      now,
    };
    const rebuilt: RebuildResult = revised ? { proposal: revised } : await rebuild(ports, options, source);
    // This look comes last, so that it sees every change that the new plan has seen.
    const change = isWithdrawn && source.type === 'finding' && (await findUserChange(ports, proposed, request));
    const result = change === 'run' ? { refused: 'withdrawn because a user has run it', isResolved: true } : rebuilt;
    return commit<{ branch: 'planned' | 'none' }>(
      store,
      { tenant, incident, receipt: getStepIdempotencyKey('replan', input) },
      async () => {
        const context = await loadRemediationContext(store, input);
        if ('refused' in result) {
          // Symptoms can outlast a fix, so only its verification can tell whether an edit has helped.
          const mayBeFixed = change === 'edited' || (result.isResolved && request?.withdrawnBecause !== undefined);
          const noticed =
            mayBeFixed && (await buildNoticedFix(store, context.incident, proposed.attempt, fromStep('replan', now)));
          if (noticed) return { output: { branch: 'none' }, ...noticed };
          const next = describeRefusal(context.remediation.value, result);
          return {
            output: { branch: 'none' },
            writes: isRetry ? [] : await buildRemediationUpdate(store, context, now, next),
            log: [buildSystemEntry('replan', now, 'plan_invalidated', input.remediation, { message: result.refused })],
          };
        }
        const proposal = await addCitations(store, result.proposal);
        const { attempt, plan } = proposal;
        const next: Partial<Remediation> = {
          attempt,
          proposal: proposal.id,
          source: result.source ?? source,
          runbook: getRunbookRef(plan) ?? context.remediation.value.runbook,
          status: 'planning',
          outcome: 'pending',
          reason: 'replanned',
        };
        return {
          output: { branch: 'planned' },
          writes: [
            ...(result.writes ?? []),
            createItem(schemas.proposal, keys.proposal(tenant, incident, proposal.id), proposal),
            // The old proposal was replaced before approval was requested.
            ...(context.proposal.value.status === 'drafted'
              ? [updateItem(schemas.proposal, context.proposal, { ...context.proposal.value, status: 'invalidated' })]
              : []),
            ...(await buildRemediationUpdate(store, context, now, next)),
            // Alerts may have resolved while the failed plan ran.
            ...(isRetry ? [await queueReconciliation(store, { tenant, incident, now })] : []),
          ],
          log: [
            buildSystemEntry('replan', now, 'plan_created', proposal.id, {
              action: plan.action.id,
              planHash: proposal.planHash,
              attempt,
              selectedAlternative: context.proposal.value.id,
            }),
          ],
        };
      },
    );
  },
});

/** The outcome of a remediation that gets no further plan. */
function describeRefusal(
  { outcome }: Remediation,
  { refused, isResolved }: Extract<RebuildResult, { refused: string }>,
): Pick<Remediation, 'outcome' | 'reason'> {
  if (isResolved) return { outcome: 'withdrawn', reason: refused };
  if (outcome === 'rejected') return { outcome, reason: 'the plan was rejected, and there is no other fix to offer' };
  return { outcome: 'failed', reason: refused };
}

async function rebuild(
  ports: StepPorts<'replan'>,
  options: RebuildOptions,
  source: PlanSource,
): Promise<RebuildResult> {
  const { maxAttempts } = (await ports.settings.read(options.incident.tenant, 'workflow')).value;
  if (options.attempt > maxAttempts) return { refused: `reached the limit of ${maxAttempts} plans` };
  return rebuildProposal(ports, options, source);
}

/** Returns the action that an approver selected or completed. If their values failed the dry run, it asks again. */
function getChoice(proposal: Proposal, request: AnyRequest | undefined): Choice | undefined {
  const inputError = proposal.hasSuppliedInputs ? getDryRunRefusal(proposal) : undefined;
  if (inputError !== undefined) return { action: proposal.plan.action.id, inputError };
  const selected = request?.selectedAlternative;
  return selected && { action: selected.action, finding: selected.finding, inputs: selected.inputs };
}
