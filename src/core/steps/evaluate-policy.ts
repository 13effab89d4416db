import type { PolicyDecision } from '../../contracts/remediation/policy.ts';
import { buildRemediationUpdate, loadRemediationContext, RemediationInput } from '../incidents/remediation.ts';
import { evaluatePolicy as evaluate } from '../policy/evaluate.ts';
import { getProposalFacts } from '../policy/facts.ts';
import { getEarliestRunTime } from '../policy/maintenance-window.ts';
import { buildSystemEntry, commit } from '../store/commit.ts';
import { schemas, updateItem } from '../store/schemas.ts';
import { defineStep, getStepIdempotencyKey } from './step.ts';

/** The branch for the workflow to take, with the approval timeout, earliest execution time and execution timeout. */
export type ApprovalStepOutput<V extends string> = {
  verdict: V;
  waitSeconds: number;
  notBefore: string;
  executionTimeoutSeconds: number;
};
/** Added to the task timeout, so that the approval request has always expired when the task times out. */
export const taskTimeoutMarginSeconds = 60;

/** Evaluates the policy for the current proposal and stores the decision. */
export const evaluatePolicyStep = defineStep({
  id: 'evaluate-policy',
  name: 'Evaluate policy',
  input: RemediationInput,
  async run(ports, input) {
    const { tenant, incident, now } = input;
    const { store } = ports;
    return commit<ApprovalStepOutput<PolicyDecision['verdict']>>(
      store,
      { tenant, incident, receipt: getStepIdempotencyKey('evaluate-policy', input) },
      async () => {
        const context = await loadRemediationContext(store, input);
        const policy = await ports.settings.read(tenant, 'policy');
        const workflow = (await ports.settings.read(tenant, 'workflow')).value;
        const decision = evaluate(policy.value, getProposalFacts(context), policy.stamp);
        const next =
          decision.verdict === 'refuse'
            ? { outcome: 'refused' as const, reason: decision.reason }
            : { reason: decision.reason };
        const notBefore = getEarliestRunTime(workflow.windows, now);
        const approvalTimeoutSeconds = workflow.approvalTimeoutSeconds[context.proposal.value.plan.action.risk];
        return {
          output: {
            verdict: decision.verdict,
            waitSeconds: approvalTimeoutSeconds + taskTimeoutMarginSeconds,
            notBefore,
            executionTimeoutSeconds: workflow.executionTimeoutSeconds,
          },
          writes: [
            updateItem(schemas.proposal, context.proposal, {
              ...context.proposal.value,
              policy: decision,
              approvalTimeoutSeconds,
            }),
            ...(await buildRemediationUpdate(store, context, now, next)),
          ],
          log: [
            buildSystemEntry('evaluate-policy', now, 'policy_evaluated', context.proposal.value.id, { ...decision }),
          ],
        };
      },
    );
  },
});
