import { utf8ToBytes } from '@noble/hashes/utils.js';
import { queueFollowUpEmails } from '../approvals/outbox.ts';
import { deriveApprovalId } from '../approvals/requests.ts';
import { collectClusterState } from '../diagnosis/engine/collect/collect.ts';
import { checkPreconditions, type PreconditionVerdict, toRemediationUpdate } from '../execution/preconditions.ts';
import { buildRemediationUpdate, loadRemediationContext, RemediationInput } from '../incidents/remediation.ts';
import { evaluatePolicy, pickStricterDecision } from '../policy/evaluate.ts';
import { getProposalFacts } from '../policy/facts.ts';
import { isKillSwitchOn } from '../policy/kill-switch.ts';
import { buildSystemEntry, commit } from '../store/commit.ts';
import { keys } from '../store/keys.ts';
import { loadItem } from '../store/read.ts';
import { schemas, updateItem } from '../store/schemas.ts';
import { defineStep, getStepIdempotencyKey } from './step.ts';

/**
 * Runs the final checks before execution: the preconditions are met, the current policy allows the plan, the approval
 * matches the plan hash and the kill switch is off.
 */
export const revalidatePreconditions = defineStep({
  id: 'revalidate-preconditions',
  name: 'Revalidate preconditions',
  input: RemediationInput,
  async run(ports, input) {
    const { tenant, incident, now } = input;
    const { store } = ports;
    const initial = await loadRemediationContext(store, input);
    const settings = (await ports.settings.read(tenant, 'diagnosis')).value;
    const cluster = await ports.clusters.open(initial.proposal.value.cluster, 'reader', {
      session: initial.proposal.value.id,
    });
    const { namespace } = initial.proposal.value.plan.target;
    const clusterState = await collectClusterState({
      cluster,
      source: initial.proposal.value.cluster,
      at: now,
      scope: namespace === undefined ? {} : { namespace },
      settings,
    });
    const sha256 = await ports.objects.put(utf8ToBytes(JSON.stringify(clusterState)));
    return commit<{ verdict: PreconditionVerdict; clusterState: string }>(
      store,
      { tenant, incident, receipt: getStepIdempotencyKey('revalidate-preconditions', input) },
      async () => {
        const context = await loadRemediationContext(store, input);
        const policy = await ports.settings.read(tenant, 'policy');
        const currentDecision = evaluatePolicy(policy.value, getProposalFacts(context), policy.stamp);
        const originalDecision = context.proposal.value.policy;
        const decision =
          originalDecision === undefined ? currentDecision : pickStricterDecision(originalDecision, currentDecision);
        const approvalRequest = await loadItem(
          store,
          schemas.approvalRequest,
          keys.approvalRequest(tenant, incident, deriveApprovalId(context.proposal.value.id)),
        );
        const approved = approvalRequest?.value.status !== 'approved' ? undefined : approvalRequest.value.planHash;
        const { plan } = context.proposal.value;
        const killSwitchOn = await isKillSwitchOn(store, tenant);
        const { verdict, message } = checkPreconditions({
          plan,
          clusterState,
          policy: decision.verdict,
          approved,
          stopped: killSwitchOn,
        });
        // Close the approval request if its plan is obsolete.
        const closedStatus = verdict === 'gone' ? 'withdrawn' : verdict === 'changed' ? 'superseded' : undefined;
        const openRequest =
          approvalRequest?.value.status === 'pending' || approvalRequest?.value.status === 'info_needed'
            ? approvalRequest
            : undefined;
        return {
          output: { verdict, clusterState: sha256 },
          writes: [
            ...(await buildRemediationUpdate(store, context, now, toRemediationUpdate(verdict, message))),
            ...(closedStatus
              ? [
                  updateItem(schemas.proposal, context.proposal, {
                    ...context.proposal.value,
                    status: closedStatus === 'withdrawn' ? closedStatus : 'invalidated',
                  }),
                ]
              : []),
            ...(closedStatus && openRequest
              ? [
                  updateItem(schemas.approvalRequest, openRequest, {
                    ...openRequest.value,
                    status: closedStatus,
                    acknowledged: true,
                  }),
                  ...(await queueFollowUpEmails(store, openRequest.value, now, 'ended')),
                ]
              : []),
          ],
          log: [
            buildSystemEntry('revalidate-preconditions', now, 'preconditions_revalidated', context.proposal.value.id, {
              verdict,
              message,
              evidence: sha256,
              policy: decision.band,
            }),
            ...(closedStatus
              ? [
                  buildSystemEntry(
                    'revalidate-preconditions',
                    now,
                    closedStatus === 'withdrawn' ? 'plan_withdrawn' : 'plan_invalidated',
                    context.proposal.value.id,
                    { message },
                  ),
                ]
              : []),
          ],
        };
      },
    );
  },
});
