import type { ActionAnswer, PendingAction } from '../../contracts/api/reviews.ts';
import { MendgateError } from '../../contracts/common/errors.ts';
import { assertReplaceable } from '../approvals/decisions.ts';
import { checkEdit } from '../approvals/edits.ts';
import { getApprovalRequest, requireProposal } from '../approvals/requests.ts';
import { submitDecision, submitReplacement } from '../approvals/submit.ts';
import { cancelExecution } from '../incidents/cancel-execution.ts';
import { buildCommand } from '../incidents/commands.ts';
import { listPendingActions } from '../incidents/pending-actions.ts';
import { requireIncident } from '../incidents/transitions.ts';
import { defineHandlers, ok, type RoutePorts, type UserRequest } from './handler.ts';
import { changeIncident, reviewTriage } from './lifecycle.ts';

/** Handlers for editing and canceling plans, and for an incident's pending actions. */
export const reviewHandlers = defineHandlers('reviews', {
  'edit-plan': async (ports, { user, params, body, headers }) => {
    const input = {
      user,
      request: body,
      name: params.approvalRequest,
    };
    return ok(await submitReplacement(ports, { ...input, key: headers['idempotency-key'] }));
  },
  'check-edit': async ({ store, clock }, request) => {
    const { planHash, params } = request.body;
    const name = request.params.approvalRequest;
    const approvalRequest = (await getApprovalRequest(store, request.user.tenant, name)).value;
    const proposal = (await requireProposal(store, approvalRequest)).value;
    assertReplaceable({ approvalRequest, proposal, planHash, now: clock.now() });
    return ok({ issues: (await checkEdit(store, proposal, params)).issues });
  },
  'cancel-execution': async (ports, { user, params, body }) => {
    const { reason } = body;
    const name = params.approvalRequest;
    return ok(await cancelExecution(ports, { user, name, reason }));
  },
  'list-pending-actions': async (ports, request) => ok({ items: await loadActions(ports, request), cursor: null }),
  'answer-pending-action': async (ports, request) => {
    await answerAction(ports, request, request.body);
    return ok({ items: await loadActions(ports, request), cursor: null });
  },
});

async function loadActions(ports: RoutePorts<'reviews'>, request: UserRequest<'incident'>): Promise<PendingAction[]> {
  const scope = { tenant: request.user.tenant, incident: request.params.incident };
  return listPendingActions(ports, (await requireIncident(ports.store, scope)).value, ports.clock.now(), request.user);
}

async function answerAction(
  ports: RoutePorts<'reviews'>,
  request: UserRequest<'incident'>,
  answer: ActionAnswer,
): Promise<unknown> {
  const pending = await loadActions(ports, request);
  const named = pending.filter(({ name }) => name === answer.name);
  if (named.length === 0)
    throw new MendgateError(
      'Conflict',
      `${answer.name} is not pending`,
      `This incident is waiting for: ${pending.map(({ name }) => name).join(', ') || 'nothing'}.`,
    );
  if (answer.name === 'review_triage') return reviewTriage(ports, request, answer.feedback);
  if (answer.name === 'escalation')
    return changeIncident(ports, request, (stored, origin) =>
      buildCommand(ports.store, stored, { command: answer.command }, origin),
    );
  const { decision, approvalRequest: name } = answer;
  if (!named.some((action) => 'approvalRequest' in action && action.approvalRequest.name === name))
    throw new MendgateError(
      'Conflict',
      `request ${name} is not pending in this incident`,
      'List the pending actions again.',
    );
  const user = request.user;
  return submitDecision(ports, { user, name, request: decision, key: undefined });
}
