import { secondsBetween } from '../../contracts/common/time.ts';
import type { Guardrails } from '../../contracts/config/settings.ts';
import type { ClusterStateRecord } from '../../contracts/diagnosis/cluster-state.ts';
import type { FindingRecord } from '../../contracts/incidents/incident.ts';
import { type Episode, hasFailed } from '../../contracts/learning/episode.ts';
import { getOrigin, type PlanRunbook, type Precondition, type Target } from '../../contracts/remediation/plan.ts';
import type { ApprovalRequest, Proposal, Remediation } from '../../contracts/remediation/remediation.ts';
import { deriveApprovalId } from '../approvals/requests.ts';
import { diagnose } from '../diagnosis/diagnose.ts';
import { revalidatePrecondition } from '../diagnosis/revalidate.ts';
import { attachPullRequests } from '../gitops/plan-pull-requests.ts';
import {
  buildRemediationUpdate,
  loadRemediationContext,
  type RemediationContext,
  RemediationInput,
} from '../incidents/remediation.ts';
import { loadEpisodes } from '../learning/memory.ts';
import { draftBestProposal, reviseCandidates } from '../learning/select.ts';
import { createClusterState } from '../model/cluster-state/cluster-state.ts';
import type { DraftOptions, DraftResult } from '../planning/select-plan.ts';
import { suggestRemediations, toPlanningFields } from '../planning/suggestions.ts';
import { probeAnalyzerId } from '../probes/plan.ts';
import { addCitations } from '../proposals/citations.ts';
import { draftRevision } from '../proposals/edit.ts';
import { openFindingSource } from '../proposals/probe-source.ts';
import { draftRunbookProposal } from '../proposals/runbook-proposal.ts';
import { selectRunbook } from '../proposals/sources/runbook.ts';
import { draftSubmittedProposal } from '../proposals/sources/submission.ts';
import { buildSystemEntry, commit } from '../store/commit.ts';
import { deriveId } from '../store/hash.ts';
import { keys } from '../store/keys.ts';
import { queueAnnouncement, queueReconciliation } from '../store/outbox.ts';
import { loadItem, requireItem } from '../store/read.ts';
import { createItem, schemas, updateItem } from '../store/schemas.ts';
import { defineStep, getStepIdempotencyKey, type StepPorts } from './step.ts';

/**
 * Creates a new plan from the current cluster state after a fix failed, the preconditions changed or a user edited the
 * plan or selected an alternative. A user's change does not count toward the attempt limit.
 */
export const replan = defineStep({
  id: 'replan',
  name: 'Replan',
  input: RemediationInput,
  async run(ports, input): Promise<{ verdict: 'planned' | 'none' | 'wait' }> {
    const { tenant, incident, now } = input;
    const { store } = ports;
    const initial = await loadRemediationContext(store, input);
    const proposed = initial.proposal.value;
    const approvalRequest = await loadItem(
      store,
      schemas.approvalRequest,
      keys.approvalRequest(tenant, incident, deriveApprovalId(proposed.id)),
    );
    const chosen = getChoice(proposed, approvalRequest?.value);
    const revision = { incident: initial.incident.value, proposal: proposed, now };
    const revised = await draftRevision(ports, revision, approvalRequest?.value.replacedBy);
    const attempt = proposed.attempt + (chosen || revised ? 0 : 1);
    const episodes = await loadEpisodes(store, tenant, incident);
    const failure = episodes.findLast((episode) => episode.remediation === input.remediation && hasFailed(episode));
    const isRetry = failure?.id === proposed.id;
    const result: RedraftResult = revised
      ? { proposal: revised }
      : await redraft(ports, initial, { attempt, failure, ...(chosen && { chosen }) }, now);
    if (isRetry && (await isSettling(ports, failure, result, now))) return { verdict: 'wait' };
    return commit<{ verdict: 'planned' | 'none' }>(
      store,
      { tenant, incident, receipt: getStepIdempotencyKey('replan', input) },
      async () => {
        const context = await loadRemediationContext(store, input);
        if ('refused' in result) {
          const next = {
            outcome: result.resolved ? ('withdrawn' as const) : ('failed' as const),
            reason: result.refused,
          };
          return {
            output: { verdict: 'none' },
            writes: isRetry ? [] : await buildRemediationUpdate(store, context, now, next),
            log: [buildSystemEntry('replan', now, 'plan_invalidated', input.remediation, { message: result.refused })],
          };
        }
        const { finding } = result;
        const proposal = await addCitations(store, result.proposal);
        const { runbook } = proposal.plan;
        const next: Partial<Remediation> = {
          attempt,
          proposal: proposal.id,
          ...(finding && { finding: finding.id }),
          ...(runbook && { runbook: { name: runbook.name, version: runbook.version } }),
          status: 'planning',
          outcome: 'pending',
          reason: 'replanned',
        };
        return {
          output: { verdict: 'planned' },
          writes: [
            ...(finding ? [createItem(schemas.finding, keys.finding(tenant, incident, finding.id), finding)] : []),
            createItem(schemas.proposal, keys.proposal(tenant, incident, proposal.id), proposal),
            // The old proposal was replaced before approval was requested.
            ...(context.proposal.value.status === 'drafted'
              ? [updateItem(schemas.proposal, context.proposal, { ...context.proposal.value, status: 'invalidated' })]
              : []),
            ...(await buildRemediationUpdate(store, context, now, next)),
            ...(isRetry ? await announceRetry(ports, context, proposal, now) : []),
          ],
          log: [
            buildSystemEntry('replan', now, 'plan_created', proposal.id, {
              action: proposal.plan.action.id,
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

type PlanAttempt = Pick<DraftOptions, 'attempt' | 'chosen'> & { failure: Episode | undefined };
type RedraftResult =
  | { finding?: FindingRecord; proposal: Extract<DraftResult, { proposal: unknown }>['proposal'] }
  | Refusal;
type Refusal = { refused: string; resolved: boolean; isUndiagnosed?: boolean };

/** Just after a rollback, the restored pods have yet to show the original problem. */
async function isSettling({ settings }: StepPorts<'replan'>, failure: Episode, result: RedraftResult, now: string) {
  const { settleSeconds } = (await settings.read(failure.tenant, 'learning')).value;
  if (secondsBetween(failure.at, now) >= settleSeconds) return false;
  if ('refused' in result) return result.isUndiagnosed === true;
  return result.finding !== undefined && result.finding.analysis.cause.id !== failure.cause;
}

/** Reports the rollback, and catches up with alerts that resolved while the failed plan ran. */
async function announceRetry({ store }: StepPorts<'replan'>, context: RemediationContext, next: Proposal, now: string) {
  const message = `${context.remediation.value.reason}. Next attempt: ${next.plan.title}`;
  return [
    queueAnnouncement(context.incident.value, next.id, {
      at: now,
      event: 'rolled_back',
      message,
      audience: 'approvers',
    }),
    await queueReconciliation(store, { tenant: next.tenant, incident: next.incident, now }),
  ];
}

/** Returns the action that an approver selected or completed. If their values failed the dry run, it asks again. */
function getChoice(proposal: Proposal, request: ApprovalRequest | undefined): PlanAttempt['chosen'] {
  const { alternative: previousAlternative, hasSuppliedInputs, dryRun, plan } = proposal;
  if (hasSuppliedInputs && dryRun?.ok === false) {
    const { message } = dryRun.forward.ok ? dryRun.rollback : dryRun.forward;
    return { previousAlternative, action: plan.action.id, inputError: message };
  }
  const selected = request?.selectedAlternative;
  return selected && { previousAlternative, action: selected.action, inputs: selected.inputs };
}

async function redraft(
  ports: StepPorts<'replan'>,
  context: RemediationContext,
  next: PlanAttempt,
  now: string,
): Promise<RedraftResult> {
  const { attempt, chosen, failure } = next;
  const { tenant, id: incident } = context.incident.value;
  const workflow = (await ports.settings.read(tenant, 'workflow')).value;
  if (attempt > workflow.maxAttempts)
    return { refused: `reached the limit of ${workflow.maxAttempts} plans`, resolved: false };
  const { submission, remediation, plan } = context.proposal.value;
  if (submission !== undefined) {
    // Keep the values that an approver may have edited.
    const request = { ...submission.request, params: plan.action.params };
    const options = { incident: context.incident.value, remediation, attempt, now };
    const draft = await draftSubmittedProposal(ports, { ...options, submission: { ...submission, request } });
    return 'refused' in draft ? { ...draft, resolved: false } : draft;
  }
  const { runbook, preconditions } = context.proposal.value.plan;
  const { finding: findingId, reason } = context.remediation.value;
  // A terminal review approved one fix, and has no finding to derive another from.
  if (findingId === 'none' && preconditions.some(({ analyzer }) => analyzer === probeAnalyzerId))
    return { refused: `${reason}; probe and review again`, resolved: false };
  if (runbook !== undefined && context.remediation.value.finding === 'none')
    return redraftRunbook(ports, context, { ...next, runbook, now });
  const guardrails = (await ports.settings.read(tenant, 'guardrails')).value;
  const source = await openFindingSource(ports, context.incident.value, {
    session: context.proposal.value.id,
    at: now,
  });
  const previousFinding = await requireItem(
    ports.store,
    schemas.finding,
    keys.finding(tenant, incident, context.remediation.value.finding),
    'finding',
  );
  const { object } = previousFinding.value.analysis;
  const scope = object.namespace === undefined ? {} : { namespace: object.namespace };
  const clusterState = await source.collectEvidence(scope);
  const [precondition] = context.proposal.value.plan.preconditions;
  const current =
    precondition !== undefined && getOrigin(precondition) === 'llm'
      ? reuseLlmFinding(previousFinding.value, precondition, clusterState)
      : diagnoseAgain(object, precondition, clusterState, guardrails);
  if ('refused' in current) return { ...current, isUndiagnosed: true };
  const evidence = { analysis: current.analysis, cluster: createClusterState(clusterState), guardrails };
  const finding: FindingRecord = {
    ...current,
    ...(failure && { actions: reviseCandidates(current.actions, failure, evidence) }),
    id: deriveId(context.remediation.value.id, 'finding', attempt, ...(chosen ? [chosen.previousAlternative + 1] : [])),
  };
  const state = await source.fetchState([finding]);
  const direct = await draftBestProposal(ports, {
    incident: context.incident.value,
    remediation: context.remediation.value.id,
    finding,
    ...next,
    cluster: state,
    built: await source.buildPlans?.(finding, context.remediation.value.id),
    guardrails,
    demo: source.demo,
    now,
  });
  const draft = await attachPullRequests(ports, direct);
  if ('proposal' in draft) return { finding, proposal: draft.proposal };
  return { refused: draft.refused, resolved: false, isUndiagnosed: finding.analysis.cause.id !== failure?.cause };
}

/** A failed runbook is followed by the next one that matches, unless a user requested it. */
async function redraftRunbook(
  ports: StepPorts<'replan'>,
  context: RemediationContext,
  next: PlanAttempt & { runbook: PlanRunbook; now: string },
): Promise<RedraftResult> {
  const { id, remediation, plan } = context.proposal.value;
  const options = { ...next, incident: context.incident.value, remediation };
  if (next.failure?.id !== id) {
    const draft = await draftRunbookProposal(ports, options);
    return 'refused' in draft ? { ...draft, resolved: false } : draft;
  }
  const proposal = plan.strategy && (await selectRunbook(ports, options)).proposal;
  return proposal ? { proposal } : { refused: 'there is no other runbook to try', resolved: false };
}

/** Keeps an LLM's finding while its precondition holds. Rules do not take over: their plan could be auto-approved. */
function reuseLlmFinding(
  finding: FindingRecord,
  precondition: Precondition,
  clusterState: ClusterStateRecord,
): FindingRecord | Refusal {
  const result = revalidatePrecondition(precondition, clusterState);
  if (result.is === 'valid') return finding;
  return result.is === 'gone' && result.state === 'healthy'
    ? { refused: `withdrawn because the problem has resolved: ${result.message}`, resolved: true }
    : { refused: `the LLM's finding can no longer be confirmed: ${result.message}`, resolved: false };
}

function diagnoseAgain(
  object: Target,
  precondition: Precondition | undefined,
  clusterState: ClusterStateRecord,
  guardrails: Guardrails,
): Omit<FindingRecord, 'id'> | Refusal {
  const scope = object.namespace === undefined ? {} : { namespace: object.namespace };
  const { diagnosis, analyses } = diagnose(clusterState, scope, (analysis) =>
    suggestRemediations(analysis, guardrails, clusterState),
  );
  const rank = analyses.findIndex(
    (analysis) => analysis.object.kind === object.kind && analysis.object.name === object.name,
  );
  const analysis = analyses[rank];
  if (analysis === undefined) {
    const gap = diagnosis.evidenceGaps[0];
    if (gap !== undefined)
      return { refused: `could not collect evidence for a new plan: ${gap.reason}`, resolved: false };
    if (clusterState.probes?.services.some(({ name, status }) => name === object.name && status === 'healthy'))
      return { refused: 'withdrawn because all probes pass', resolved: true };
    // Revalidation distinguishes recovery from a workload that was deleted or scaled to zero.
    const revalidation =
      precondition && !clusterState.probes ? revalidatePrecondition(precondition, clusterState) : undefined;
    if (revalidation?.is === 'gone' && revalidation.state === 'healthy')
      return { refused: `withdrawn because the problem has resolved: ${revalidation.message}`, resolved: true };
    const message =
      revalidation !== undefined && 'message' in revalidation
        ? revalidation.message
        : 'there are no longer any findings';
    return { refused: `no other plan for ${object.kind} ${object.name}: ${message}`, resolved: false };
  }
  return { rank: rank + 1, analysis, ...toPlanningFields(diagnosis.findings[rank]) };
}
