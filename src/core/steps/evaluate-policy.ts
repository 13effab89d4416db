import { copyAsJson } from '../../contracts/common/json.ts';
import type { AuditEntryDraft } from '../../contracts/incidents/audit-log.ts';
import type { PolicyDecision } from '../../contracts/remediation/policy.ts';
import type { Proposal } from '../../contracts/remediation/remediation.ts';
import { leaveToUser, type PlanStep } from '../../contracts/remediation/step.ts';
import { describePolicy } from '../../views/remediation/approval-reasons.ts';
import { buildAuthorization } from '../approvals/authorizations.ts';
import { hasForgedBandOverride } from '../approvals/band-override.ts';
import { checkConsistency } from '../approvals/check-consistency.ts';
import { getWaitSeconds, getWatchDelay, planDeadlines } from '../approvals/follow-ups.ts';
import { buildWaitForKey } from '../incidents/key-outage.ts';
import { decideProposal } from '../incidents/proposals/decide.ts';
import { buildRemediationUpdate, loadRemediationContext, RemediationInput } from '../incidents/remediation.ts';
import { getGroupWaitSeconds } from '../incidents/status.ts';
import { assertOwnProposal } from '../incidents/unauthorized.ts';
import { preferHelmCommands } from '../planning/deployers/helm-steps.ts';
import { computePlanHash } from '../planning/plan-hash.ts';
import { buildSystemEntry, type ChangeSet, commit } from '../platform/store/commit.ts';
import { deleteExpiredMarks } from '../platform/store/marks.ts';
import { queueAnnouncement } from '../platform/store/outbox.ts';
import { schemas, updateItem } from '../platform/store/schemas.ts';
import { KeyUnavailableError } from '../platform/store/signatures.ts';
import { conclude } from '../policy/stage.ts';
import { defineStep, getStepIdempotencyKey, type StepPorts } from './step.ts';

/** The branch for the workflow to take, with the time to wait for a decision. */
export type ApprovalStepOutput<V extends string> = {
  branch: V;
  waitSeconds: number;
};

const id = 'evaluate-policy';
const forgedBand = 'the band that was selected for the incident has no valid signature, and is ignored';

/** `continue` means that the plan waits for the signing key or for the end of the group wait, and is then evaluated again. */
type Output =
  | ApprovalStepOutput<PolicyDecision['verdict'] | 'ask_again' | 'find_edit'>
  | { branch: 'continue'; waitSeconds: number };

/** Evaluates the policy for the current proposal, stores the decision, and signs an automatic approval. */
export const evaluatePolicyStep = defineStep({
  id,
  name: 'Evaluate policy',
  input: RemediationInput,
  async run(ports, input) {
    const { tenant, incident } = input;
    await deleteExpiredMarks(ports.store, tenant, ports.clock.now());
    const scope = { tenant, incident, receipt: getStepIdempotencyKey(id, input) };
    return commit<Output>(ports.store, scope, () =>
      evaluate(ports, input).catch((error) =>
        error instanceof KeyUnavailableError
          ? buildWaitForKey(ports.store, id, input, error.message)
          : Promise.reject(error),
      ),
    );
  },
});

async function evaluate(ports: StepPorts<typeof id>, input: RemediationInput): Promise<ChangeSet<Output>> {
  const { tenant, now } = input;
  const { store } = ports;
  const context = await loadRemediationContext(store, input);
  assertOwnProposal(context.proposal.value, input);
  const { hasSuppliedInputs, dryRun, plan, edit, editQuestion } = context.proposal.value;
  // A mistyped value must not end the remediation.
  if (hasSuppliedInputs && !edit && dryRun?.ok === false) return { output: { branch: 'ask_again', waitSeconds: 0 } };
  if (editQuestion && dryRun?.ok) return { output: { branch: 'find_edit', waitSeconds: 0 } };
  const workflow = (await ports.settings.read(tenant, 'workflow')).value;
  const incident = { ...context.incident.value, tenant, id: input.incident };
  const isForged = await hasForgedBandOverride(ports.signer, incident);
  const { policy } = await decideProposal(
    ports,
    isForged ? { ...incident, bandOverride: undefined } : incident,
    context.proposal.value,
    now,
  );
  const mayRun = policy.verdict === 'allow' || policy.verdict === 'needs_approval';
  const inconsistency = mayRun ? await checkConsistency(ports, context.proposal.value) : undefined;
  const decision =
    inconsistency === undefined ? policy : conclude(policy, 'refuse', { type: 'inconsistent', message: inconsistency });
  const described = describePolicy(decision);
  const refusals = [isForged ? forgedBand : undefined, inconsistency].filter((message) => message !== undefined);
  if (plan.runbook?.isDryRun) {
    const reason = `the dry run ${dryRun?.ok ? 'passed' : 'failed'} and nothing was changed; policy: ${described.reason}`;
    return {
      output: { branch: 'refuse', waitSeconds: 0 },
      writes: await buildRemediationUpdate(store, context, now, { outcome: 'withdrawn', reason }),
    };
  }
  // Until the group wait ends, the alert may resolve, or a further one may change the decision.
  const groupWaitSeconds = getGroupWaitSeconds(incident, now);
  if (decision.verdict === 'allow' && groupWaitSeconds > 0)
    return { output: { branch: 'continue', waitSeconds: groupWaitSeconds } };
  const announcement = queueAnnouncement(context.incident.value, context.proposal.value.id, {
    at: now,
    event: 'auto_approved',
    news: { type: 'auto_approved', title: context.proposal.value.plan.title },
    audience: 'approvers',
  });
  // After a refused edit, the previous plan is proposed again.
  const branch = edit && decision.verdict === 'refuse' ? 'ask_again' : decision.verdict;
  const next =
    branch === 'refuse' ? { outcome: 'refused' as const, reason: described.reason } : { reason: described.reason };
  const terms = {
    permits: { type: 'plan' as const },
    votes: [],
    requiredApprovals: 0,
    policyVersion: decision.by.version,
  };
  const approvalTimeoutSeconds = workflow.approvalTimeoutSeconds[context.proposal.value.plan.action.risk];
  const waitSeconds = getWaitSeconds(planDeadlines(workflow, approvalTimeoutSeconds, now), now);
  return {
    output: {
      branch,
      waitSeconds: branch === 'suggest' ? Math.min(waitSeconds, getWatchDelay(now, now)) : waitSeconds,
    },
    writes: [
      updateItem(schemas.proposal, context.proposal, {
        ...context.proposal.value,
        ...(branch === 'suggest' && leavePlanToUser(context.proposal.value)),
        policy: decision,
        approvalTimeoutSeconds,
      }),
      ...(await buildRemediationUpdate(store, context, now, { ...next, keyMissingSince: undefined })),
      ...(branch === 'allow' ? [await buildAuthorization(ports, context.proposal.value, terms, now)] : []),
      ...(decision.verdict === 'allow' && decision.flags.notification_required ? [announcement] : []),
    ],
    log: [
      ...refusals.map((message) =>
        buildSystemEntry(id, now, 'authorization_refused', context.proposal.value.id, { message }),
      ),
      buildSystemEntry(
        id,
        now,
        'policy_evaluated',
        context.proposal.value.id,
        copyAsJson(described) as AuditEntryDraft['detail'],
      ),
    ],
  };
}

/** A suggested plan has steps of Mendgate only in Assistant mode. */
function leavePlanToUser({ plan: drafted, cluster }: Proposal): Pick<Proposal, 'plan' | 'planHash'> {
  const leave = <Step extends PlanStep>(step: Step) => leaveToUser(step, 'it is in Assistant mode');
  const { steps, finalSteps } = drafted;
  const left = { ...drafted, steps: steps.map(leave), ...(finalSteps && { finalSteps: finalSteps.map(leave) }) };
  const plan = preferHelmCommands(left);
  return { plan, planHash: computePlanHash(plan, cluster) };
}
