import type { PolicyDecision } from '../../contracts/remediation/policy.ts';
import type { Proposal } from '../../contracts/remediation/remediation.ts';
import { getWaitSeconds, planDeadlines } from '../approvals/follow-ups.ts';
import { toTargetKey } from '../evidence/format.ts';
import { applySafeguards } from '../incidents/proposals/safeguards.ts';
import {
  buildRemediationUpdate,
  loadRemediationContext,
  type RemediationContext,
  RemediationInput,
} from '../incidents/remediation.ts';
import { decideApproval } from '../learning/autonomy.ts';
import { findUnownedTarget } from '../platform/access/tenancy/plans.ts';
import { isJsonEqual } from '../platform/common/json.ts';
import type { Store } from '../platform/ports/storage.ts';
import { buildSystemEntry, commit } from '../platform/store/commit.ts';
import { queueAnnouncement } from '../platform/store/outbox.ts';
import { schemas, updateItem } from '../platform/store/schemas.ts';
import { isAllowedBySeverity } from '../policy/evaluate.ts';
import { getProposalFacts } from '../policy/facts.ts';
import { readKillSwitch } from '../policy/kill-switch.ts';
import { getEarliestRunTime } from '../policy/maintenance-window.ts';
import { defineStep, getStepIdempotencyKey, type StepPorts } from './step.ts';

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
        const decision = await decide(ports, context, now);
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
        const notBefore = getEarliestRunTime(workflow.windows, now);
        const approvalTimeoutSeconds = workflow.approvalTimeoutSeconds[context.proposal.value.plan.action.risk];
        return {
          output: {
            verdict,
            waitSeconds: getWaitSeconds(planDeadlines(workflow, approvalTimeoutSeconds, now), now),
            notBefore,
          },
          writes: [
            updateItem(schemas.proposal, context.proposal, {
              ...context.proposal.value,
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

async function decide(
  ports: StepPorts<'evaluate-policy'>,
  context: RemediationContext,
  now: string,
): Promise<PolicyDecision> {
  const facts = getProposalFacts(context);
  const decision = askAgain(await decideApproval(ports, context.proposal.value, facts, now), context.proposal.value);
  const policy = await ports.settings.read(context.incident.value.tenant, 'policy');
  const checked = await applySafeguards(
    ports.store,
    context.incident.value,
    decision,
    isAllowedBySeverity(policy.value, facts, policy.stamp),
  );
  const guarded = facts.chosen?.isRequested ? await limitToProject(ports.store, context, checked) : checked;
  if (guarded.verdict === 'refuse') return guarded;
  const objection = findObjection(context);
  return objection ? { ...guarded, warning: [guarded.warning, objection].filter(Boolean).join(' ') } : guarded;
}

/** Returns what the LLM said against this fix while it investigated the incident. */
function findObjection({ incident, proposal }: RemediationContext): string | undefined {
  const { action, target } = proposal.value.plan;
  return incident.value.diagnosis?.findings
    .flatMap(({ object, actions }) =>
      actions.filter((fix) => toTargetKey(fix.target ?? object) === toTargetKey(target)),
    )
    .find(({ id, params, objection }) => objection && id === action.id && isJsonEqual(params, action.params))
    ?.objection;
}

/** A plan whose approval has lapsed needs a new one from users, who must see why. */
function askAgain(decision: PolicyDecision, { previousLapse }: Proposal): PolicyDecision {
  if (previousLapse === undefined || decision.verdict === 'refuse') return decision;
  const notice = `This plan needs a new approval, because ${previousLapse}.`;
  return {
    ...decision,
    ...(decision.verdict === 'allow' && { verdict: 'needs_approval', reason: notice }),
    warning: [notice, decision.warning].filter(Boolean).join(' '),
  };
}

/** A member of a project must not get around a tenant-wide approver by requesting a runbook that the policy allows. */
async function limitToProject(
  store: Store,
  { incident, proposal }: RemediationContext,
  decision: PolicyDecision,
): Promise<PolicyDecision> {
  const name = decision.verdict === 'allow' && (await findUnownedTarget(store, incident.value, proposal.value.plan));
  if (!name) return decision;
  return { ...decision, verdict: 'needs_approval', reason: `Approval is required because no project owns ${name}.` };
}
