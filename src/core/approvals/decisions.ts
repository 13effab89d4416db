import type { DecisionRequest } from '../../contracts/api/approvals.ts';
import type { User } from '../../contracts/auth/user.ts';
import { MendgateError } from '../../contracts/common/errors.ts';
import { type Decision, getAnswer, getKeepChoice, type Proposal } from '../../contracts/remediation/remediation.ts';
import type { AnyRequest, Ballot } from '../../shared/remediation/request.ts';
import { parseInputs } from './inputs.ts';
import { resolveSchedule } from './schedule.ts';

/**
 * Answers an approver's question and returns the request to `pending`.
 *
 * @throws MendgateError `Conflict` if there is no open question or the request has expired.
 */
export function applyAnswer(options: {
  approvalRequest: AnyRequest;
  message: string;
  by: string;
  now: string;
}): AnyRequest & { question: string } {
  const { approvalRequest, message, by, now } = options;
  const { question } = approvalRequest;
  if (approvalRequest.status !== 'info_needed' || question === undefined)
    throw new MendgateError(
      'Conflict',
      approvalRequest.status === 'pending'
        ? 'there is no open question about this plan'
        : `this approval request is ${approvalRequest.status}`,
      `Nothing was changed. Run \`mendgate incidents show ${approvalRequest.incident}\` to see the current status.`,
      { approvalStatus: approvalRequest.status },
    );
  if (approvalRequest.expiresAt <= now)
    throw new MendgateError(
      'Conflict',
      `this approval request expired at ${approvalRequest.expiresAt}`,
      'Nothing was changed.',
      {
        approvalStatus: 'expired',
      },
    );
  const questionsAndAnswers = (approvalRequest.questionsAndAnswers ?? 0) + 1;
  return { ...approvalRequest, question, questionsAndAnswers, status: 'pending', response: { by, message, at: now } };
}

/**
 * Asserts that a request is open and matches the plan that the user reviewed.
 *
 * @throws MendgateError `Conflict` if it is closed or expired, or `PreconditionFailed` if the plan changed.
 */
export function assertDecidable(options: {
  approvalRequest: AnyRequest;
  proposal: Proposal;
  /** The hash of the plan that the user reviewed. */
  planHash: string;
  now: string;
}): void {
  const { approvalRequest, proposal, planHash, now } = options;
  if (approvalRequest.withdrawnBecause !== undefined)
    throw new MendgateError(
      'Conflict',
      `this request was withdrawn, because ${approvalRequest.withdrawnBecause}`,
      `Run \`mendgate incidents show ${approvalRequest.incident}\` to see what to do now.`,
      { approvalStatus: approvalRequest.status },
    );
  if (approvalRequest.status !== 'pending' && approvalRequest.status !== 'info_needed')
    throw new MendgateError(
      'Conflict',
      `already decided: this approval request is ${approvalRequest.status}`,
      `Nothing was changed. Run \`mendgate incidents show ${approvalRequest.incident}\` to see the outcome.`,
      { approvalStatus: approvalRequest.status },
    );
  if (approvalRequest.expiresAt <= now)
    throw new MendgateError(
      'Conflict',
      `this approval request expired at ${approvalRequest.expiresAt}`,
      'Nothing was changed. An expired request cannot be approved, and the incident is escalated.',
      { approvalStatus: 'expired' },
    );
  if (planHash !== approvalRequest.planHash || planHash !== proposal.planHash)
    throw new MendgateError(
      'PreconditionFailed',
      'the plan has changed since you reviewed it',
      'Review the current plan and decide again.',
      {
        planHash: approvalRequest.planHash,
      },
    );
}

/** Asserts that a request can be decided, and that its plan has not started. */
export function assertReplaceable(options: Parameters<typeof assertDecidable>[0]): void {
  assertDecidable(options);
  if (options.approvalRequest.confirmation !== undefined)
    throw new MendgateError('Conflict', 'this plan has already started', 'Approve or reject the request to answer it.');
}

/**
 * Marks a request as superseded by an alternative action, which gets its own dry run and approval request.
 *
 * @throws MendgateError `InvalidInput` if the action is not one of the proposal's alternatives.
 * @see assertDecidable for the other errors.
 */
export function selectAlternative(options: {
  approvalRequest: AnyRequest;
  proposal: Proposal;
  planHash: string;
  action: string;
  /** The values that the plan asks for. `action` must then be the plan's own. */
  inputs?: Record<string, string> | undefined;
  by: string;
  now: string;
}): AnyRequest {
  const { approvalRequest, proposal, action, by, now } = options;
  assertReplaceable(options);
  if (options.inputs !== undefined) {
    if (action !== proposal.plan.action.id || proposal.plan.inputs === undefined)
      throw new MendgateError('InvalidInput', `this request asks for no values for ${action}`, 'Omit the inputs.');
    const inputs = parseInputs(proposal.plan.inputs, options.inputs);
    return { ...approvalRequest, status: 'superseded', selectedAlternative: { action, inputs, by, at: now } };
  }
  const { alternatives = [] } = proposal;
  const selected = alternatives.find(({ id }) => id === action);
  if (selected === undefined)
    throw new MendgateError(
      'InvalidInput',
      `${action} is not an alternative to this plan`,
      alternatives.length === 0
        ? 'This plan has no alternatives. Approve it, reject it or ask a question.'
        : `Choose one of these: ${alternatives.map(({ id }) => id).join(', ')}.`,
    );
  const selectedAlternative = { action: selected.action.id, finding: selected.finding, by, at: now };
  return { ...approvalRequest, status: 'superseded', selectedAlternative };
}

/**
 * Applies a user's decision to an approval request. A user who has approved can still reject or ask a question while
 * the request is open.
 *
 * @throws MendgateError `Forbidden` if the decision names another user; `Conflict` for a second approval by the same
 * user, or a decision that would change a target while the kill switch is on.
 * @see assertDecidable for the other errors.
 */
export function applyDecision(options: {
  approvalRequest: Ballot;
  proposal: Proposal;
  request: DecisionRequest;
  user: User;
  id: string;
  now: string;
  /** Whether the kill switch is on. */
  stopped: boolean;
}): { approvalRequest: Ballot; decision: Decision } {
  const { proposal, request, user, now, stopped } = options;
  if (request.by !== undefined && request.by !== user.id)
    throw new MendgateError(
      'Forbidden',
      `you are signed in as ${user.id}, but the request specifies ${request.by}`,
      'Decisions are recorded for the signed-in user. Omit the user name.',
    );
  assertDecidable({ ...options, planHash: request.planHash });
  if (request.verdict === 'approved' && !request.skipStep && options.approvalRequest.kind === 'user_steps')
    throw new MendgateError(
      'Conflict',
      'a user runs this, so there is nothing to approve',
      `Run \`mendgate approvals show ${options.approvalRequest.code}\` to see what to do.`,
    );
  const approvalRequest = selectVote(options.approvalRequest, request);
  if (request.verdict === 'approved' && proposal.plan.inputs !== undefined)
    throw new MendgateError(
      'Conflict',
      `this plan needs a value for ${proposal.plan.inputs.map(({ name }) => name).join(', ')}`,
      `Run \`mendgate approvals edit ${approvalRequest.code} NAME=VALUE\`, then review the completed plan.`,
    );
  const needsConfirmation = approvalRequest.kind === 'plan_approval' && Boolean(proposal.plan.toConfirm?.length);
  if (request.verdict === 'approved' && needsConfirmation && !request.confirm)
    throw new MendgateError(
      'Conflict',
      'this plan has an effect that is not known to be safe, which needs a separate confirmation',
      `Run \`mendgate approve ${approvalRequest.code}\` without --yes to be asked for it, or add --confirm.`,
    );
  if (request.keepChanges && getKeepChoice(approvalRequest.confirmation) === undefined)
    throw new MendgateError(
      'InvalidInput',
      'this request does not offer to stop and keep the changes',
      'Approve it or reject it.',
    );
  if (request.askBeforeRollback && approvalRequest.kind !== 'plan_approval')
    throw new MendgateError(
      'InvalidInput',
      'this plan has already started, so the conditions of its rollback cannot change',
      'Answer the request without that option.',
    );
  if (stopped) assertChangesNothing(approvalRequest, request);
  if (request.verdict === 'approved' && approvalRequest.approvals.includes(user.id))
    throw new MendgateError(
      'Conflict',
      'you have already approved this plan',
      'A different user must give the remaining approval.',
    );
  const approvals =
    request.verdict === 'approved' ? [...approvalRequest.approvals, user.id] : approvalRequest.approvals;
  const schedule = request.verdict === 'approved' ? resolveSchedule(approvalRequest, request, now) : undefined;
  const decision = {
    id: options.id,
    approvalRequest: approvalRequest.id,
    by: user.id,
    verdict: request.verdict,
    planHash: request.planHash,
    ...(request.reason !== undefined && { reason: request.reason }),
    at: now,
  };
  return {
    approvalRequest: {
      ...recordQuestion(approvalRequest, request),
      approvals,
      ...(schedule && { schedule }),
      ...(request.keepChanges && { keepsChanges: true }),
      ...(request.askBeforeRollback && { askBeforeRollback: true }),
      ...getNextStatus(request, approvals.length, approvalRequest),
    },
    decision,
  };
}

/** Running a step and skipping it are separate votes, so an approval of one discards the approvals of the other. */
function selectVote(approvalRequest: Ballot, { verdict, skipStep = false }: DecisionRequest): Ballot {
  const { approvalsToSkip, skipsStep = false } = approvalRequest;
  if (verdict !== 'approved' || skipStep === skipsStep) return approvalRequest;
  if (approvalsToSkip === undefined)
    throw new MendgateError(
      'InvalidInput',
      'this request does not offer to skip a step',
      'Only a command or a manual step at a checkpoint can be skipped, and only if nothing later reads its outputs.',
    );
  return { ...approvalRequest, skipsStep: skipStep, approvals: [], requiredApprovals: skipStep ? approvalsToSkip : 1 };
}

/** @throws MendgateError `Conflict` if a decision would change a target, which the kill switch forbids. */
export function assertChangesNothing({ confirmation }: AnyRequest, { verdict, keepChanges }: DecisionRequest): void {
  if (confirmation === undefined && verdict === 'approved')
    throw new MendgateError(
      'Conflict',
      'the kill switch is on, so plans cannot be approved',
      'Find out why it is on before you run `mendgate kill-switch off`, or reject the plan.',
    );
  const next = confirmation && getAnswer(confirmation, { status: verdict, keepsChanges: keepChanges }).next;
  if (next === 'execute' || next === 'roll_back')
    throw new MendgateError(
      'Conflict',
      'the kill switch is on, so this plan can neither continue nor roll back',
      'Find out why it is on before you run `mendgate kill-switch off`, or keep the changes.',
    );
}

/** Counts a new question, and removes the answer to the previous one. */
function recordQuestion(approvalRequest: Ballot, request: DecisionRequest): Ballot {
  if (request.verdict !== 'need_more_info') return approvalRequest;
  const { response: _answer, ...rest } = approvalRequest;
  return { ...rest, questionsAndAnswers: (rest.questionsAndAnswers ?? 0) + 1 };
}

/** A question keeps the request open and does not block a later approval or rejection. */
function getNextStatus(
  request: DecisionRequest,
  approvals: number,
  approvalRequest: Ballot,
): Pick<Ballot, 'status' | 'question'> {
  switch (request.verdict) {
    case 'rejected':
      return { status: 'rejected' };
    case 'need_more_info':
      return { status: 'info_needed', question: request.reason };
    case 'approved':
      return { status: approvals >= approvalRequest.requiredApprovals ? 'approved' : 'pending' };
  }
}
