// The checks of a decision. They run when it is submitted, and when a screen says whether it would be accepted.

import type { DecisionRequest } from '../../contracts/api/approvals.ts';
import { listCredentialHolders, type Principal } from '../../contracts/auth/principal.ts';
import { MendgateError } from '../../contracts/common/errors.ts';
import type { Instant } from '../../contracts/common/time.ts';
import type { Incident } from '../../contracts/incidents/incident.ts';
import { listAuthors, type Proposal } from '../../contracts/remediation/remediation.ts';
import type { Schedule } from '../../contracts/remediation/timing.ts';
import type { AnyRequest, Ballot } from '../../shared/remediation/request.ts';
import { getExpectedStart } from '../../shared/remediation/request.ts';
import { describeReason } from '../../views/remediation/approval-reasons.ts';
import { describeHold } from '../../views/remediation/policy.ts';
import { formatSchedule } from '../../views/remediation/timing.ts';
import { checkGuardrails } from '../planning/guardrails.ts';
import { computePlanHash } from '../planning/plan-hash.ts';
import type { Ports } from '../platform/ports/ports.ts';
import { evaluatePolicy } from '../policy/evaluate.ts';
import { getProposalFacts } from '../policy/facts.ts';
import { findHold } from '../policy/holds.ts';
import { isKillSwitchOn } from '../policy/kill-switch.ts';
import { applyDecision, assertChangesNothing } from './decisions.ts';
import { isSingleApprover, waiveQuorum } from './quorum.ts';
import { isOpen } from './requests.ts';
import type { Tally } from './tally.ts';
import { verifyIndependence, verifyVote } from './voters.ts';

type CheckPorts = Pick<Ports, 'store' | 'settings'>;

/** A decision, and the records that it is about. */
export interface Review {
  approvalRequest: AnyRequest;
  proposal: Proposal;
  incident: Incident;
  decision: DecisionRequest;
}

/**
 * Checks that a user may make a decision now, and applies it to its request. It writes nothing.
 *
 * @throws MendgateError as `verifyVote`, `applyDecision`, `verifyIndependence` and `assertAllowed` do.
 */
export async function checkDecision(
  ports: CheckPorts,
  review: Review,
  { user, tally, id, now }: { user: Principal; tally: Tally; id: string; now: Instant },
) {
  const { store } = ports;
  const { approvalRequest, proposal, decision } = review;
  const { verdict } = decision;
  // Another user could be holding a sign-in that they issued, even after losing their own role.
  const isOwnApproval = verdict === 'approved' && listCredentialHolders(user).length === 1;
  const isAlone = isOwnApproval && (await isSingleApprover(store, approvalRequest, user.id));
  const approvers = isAlone ? [] : tally.voters;
  const { submission, askedBy } = proposal;
  const vote = { approvalRequest, submission, askedBy, voter: user, verdict, approvers, isAlone };
  // A user who may not vote learns that first, and is not asked to correct anything else.
  const proof = await verifyVote(store, vote);
  const decided = applyDecision({
    approvalRequest: isAlone ? prepareSingleApproval(tally.request, proposal, decision) : tally.request,
    // The user's hash must be that of the steps, and not only the one that is stored beside them.
    proposal: { ...proposal, planHash: computePlanHash(proposal.plan, proposal.cluster) },
    request: decision,
    user,
    id,
    now,
    stopped: await isKillSwitchOn(store, proposal.tenant),
  });
  await verifyIndependence(store, vote);
  await assertWithinRules(ports, review);
  return { ...decided, proof, approvers, isAlone };
}

/**
 * Checks that an approval starts its plan when its user was told that it would: at once, or later.
 *
 * @param schedule - The time that an earlier approver has chosen.
 * @throws MendgateError `PreconditionFailed` with the reason `start_changed`.
 */
export async function assertStartsAsExpected(
  ports: CheckPorts,
  { approvalRequest, proposal, incident, decision }: Review,
  schedule: Schedule | undefined,
  now: Instant,
): Promise<void> {
  const { verdict, expectedStart, runAt } = decision;
  if (verdict !== 'approved' || approvalRequest.kind !== 'plan_approval' || !expectedStart || runAt) return;
  const hold = await findHold(ports, { incident, proposal, schedule }, now);
  if (getExpectedStart({ hold, schedule }) === expectedStart) return;
  const delay = hold ? describeHold(hold) : schedule && `another approver scheduled it ${formatSchedule(schedule)}`;
  throw new MendgateError(
    'PreconditionFailed',
    delay
      ? `this plan would no longer start at once, because ${delay}`
      : 'this plan would now start at once, and not later, as it said when you reviewed it',
    'Review it and decide again.',
    { reason: 'start_changed' },
  );
}

/**
 * Checks what does not depend on the user who decides.
 *
 * @throws MendgateError `Conflict` if the kill switch, a guardrail or the policy rules the decision out.
 */
export async function assertAllowed(ports: CheckPorts, review: Review): Promise<void> {
  if (await isKillSwitchOn(ports.store, review.proposal.tenant))
    assertChangesNothing(review.approvalRequest, review.decision);
  await assertWithinRules(ports, review);
}

/** The settings can change while a request is open. A freeze does not count, because a plan can be approved to run after it. */
async function assertWithinRules({ settings }: CheckPorts, review: Review): Promise<void> {
  const { approvalRequest, proposal, incident, decision } = review;
  if (decision.verdict !== 'approved' || approvalRequest.kind !== 'plan_approval' || !isOpen(approvalRequest)) return;
  const check = checkGuardrails(proposal.plan, (await settings.read(proposal.tenant, 'guardrails')).value);
  if (!check.ok)
    throw new MendgateError(
      'Conflict',
      `this plan can no longer run: ${check.message}`,
      'Reject it, or approve it after the guardrail has changed.',
    );
  const facts = getProposalFacts({ incident: { value: incident }, proposal: { value: proposal } });
  const { value: policy, stamp } = await settings.read(proposal.tenant, 'policy');
  const ruling = evaluatePolicy(policy, facts, stamp);
  if (ruling.verdict === 'refuse')
    throw new MendgateError(
      'Conflict',
      `this plan cannot be approved: the current policy does not allow it. ${describeReason(ruling).replace(/\.$/, '')}`,
      'Reject it, or approve it after the policy has changed.',
    );
}

/** An approval that would count without single-approver mode does not lapse with it. */
function prepareSingleApproval(open: Ballot, proposal: Proposal, { skipStep }: DecisionRequest): Ballot {
  const required = (skipStep && open.approvalsToSkip) || open.requiredApprovals;
  const needsMode = required > 1 || listAuthors(proposal).length > 0;
  return { ...waiveQuorum(open), ...(needsMode && { approvedAlone: true }) };
}
