import type { Plan } from '../../contracts/remediation/plan.ts';
import type { PolicyDecision } from '../../contracts/remediation/policy.ts';
import type { Proposal } from '../../contracts/remediation/remediation.ts';
import { leaveToUser, type PlanStep } from '../../contracts/remediation/step.ts';
import { getWaitSeconds, planDeadlines } from '../approvals/follow-ups.ts';
import { getWatchDelay } from '../execution/user-steps.ts';
import { decideProposal } from '../incidents/proposals/decide.ts';
import { buildRemediationUpdate, loadRemediationContext, RemediationInput } from '../incidents/remediation.ts';
import { computePlanHash } from '../planning/plan-hash.ts';
import { buildSystemEntry, commit } from '../platform/store/commit.ts';
import { queueAnnouncement } from '../platform/store/outbox.ts';
import { schemas, updateItem } from '../platform/store/schemas.ts';
import { readKillSwitch } from '../policy/kill-switch.ts';
import { defineStep, getStepIdempotencyKey } from './step.ts';

/** The branch for the workflow to take, with the approval timeout and earliest execution time. */
export type ApprovalStepOutput<V extends string> = {
  verdict: V;
  waitSeconds: number;
  notBefore: string;
};

/** Evaluates the policy for the current proposal and stores the decision. */
export const evaluatePolicyStep = defineStep({
  id: 'evaluate-policy',
  name: 'Evaluate policy',
  input: RemediationInput,
  async run(ports, input) {
    const { tenant, incident, now } = input;
    const { store } = ports;
    return commit<ApprovalStepOutput<PolicyDecision['verdict'] | 'ask_again' | 'find_edit'>>(
      store,
      { tenant, incident, receipt: getStepIdempotencyKey('evaluate-policy', input) },
      async () => {
        const context = await loadRemediationContext(store, input);
        const { hasSuppliedInputs, dryRun, plan, edit, editQuestion } = context.proposal.value;
        // A mistyped value must not end the remediation.
        if (hasSuppliedInputs && !edit && dryRun?.ok === false)
          return { output: { verdict: 'ask_again', waitSeconds: 0, notBefore: now } };
        if (editQuestion && dryRun?.ok) return { output: { verdict: 'find_edit', waitSeconds: 0, notBefore: now } };
        const workflow = (await ports.settings.read(tenant, 'workflow')).value;
        const { policy: decision, notBefore } = await decideProposal(
          ports,
          context.incident.value,
          context.proposal.value,
          now,
        );
        if (plan.runbook?.isDryRun) {
          const reason = `the dry run ${dryRun?.ok ? 'passed' : 'failed'} and nothing was changed; policy: ${decision.reason}`;
          return {
            output: { verdict: 'refuse', waitSeconds: 0, notBefore: now },
            writes: await buildRemediationUpdate(store, context, now, { outcome: 'withdrawn', reason }),
          };
        }
        const announcement = queueAnnouncement(context.incident.value, context.proposal.value.id, {
          at: now,
          event: 'auto_approved',
          message: `"${context.proposal.value.plan.title}" runs without approval.`,
          audience: 'approvers',
        });
        // After a refused edit, the previous plan is proposed again.
        const verdict = edit && decision.verdict === 'refuse' ? 'ask_again' : decision.verdict;
        const next =
          verdict === 'refuse' ? { outcome: 'refused' as const, reason: decision.reason } : { reason: decision.reason };
        const approvalTimeoutSeconds = workflow.approvalTimeoutSeconds[context.proposal.value.plan.action.risk];
        const waitSeconds = getWaitSeconds(planDeadlines(workflow, approvalTimeoutSeconds, now), now);
        return {
          output: {
            verdict,
            waitSeconds: verdict === 'suggest' ? Math.min(waitSeconds, getWatchDelay(now, now)) : waitSeconds,
            notBefore,
          },
          writes: [
            updateItem(schemas.proposal, context.proposal, {
              ...context.proposal.value,
              ...(verdict === 'suggest' && leavePlanToUser(plan)),
              policy: decision,
              stops: (await readKillSwitch(store, tenant)).stops,
              approvalTimeoutSeconds,
            }),
            ...(await buildRemediationUpdate(store, context, now, next)),
            ...(decision.verdict === 'allow' && decision.flags.notification_required ? [announcement] : []),
          ],
          log: [
            buildSystemEntry('evaluate-policy', now, 'policy_evaluated', context.proposal.value.id, { ...decision }),
          ],
        };
      },
    );
  },
});

/** A suggested plan has steps of Mendgate only in Assistant mode. */
function leavePlanToUser(drafted: Plan): Pick<Proposal, 'plan' | 'planHash'> {
  const leave = <Step extends PlanStep>(step: Step) => leaveToUser(step, 'it is in Assistant mode');
  const { steps, finalSteps } = drafted;
  const plan = { ...drafted, steps: steps.map(leave), ...(finalSteps && { finalSteps: finalSteps.map(leave) }) };
  return { plan, planHash: computePlanHash(plan) };
}
