import { ActionAnswer, CancelRequest, EditRequest, type PendingAction } from '../../contracts/api/reviews.ts';
import { MendgateError } from '../../contracts/common/errors.ts';
import { assertReplaceable } from '../approvals/decisions.ts';
import { checkEdit } from '../approvals/edits.ts';
import { getApprovalRequest, requireProposal } from '../approvals/requests.ts';
import { assertWithinWindows } from '../approvals/schedule.ts';
import { submitDecision, submitReplacement } from '../approvals/submit.ts';
import { cancelExecution } from '../incidents/cancel-execution.ts';
import { buildCommand } from '../incidents/commands.ts';
import { toRemediationView } from '../incidents/details.ts';
import { listPendingActions } from '../incidents/pending-actions.ts';
import { requireIncident } from '../incidents/transitions.ts';
import { type ApiRequest, defineHandlers, getCaller, getPathParam, ok, parseBody, type RoutePorts } from './handler.ts';
import { changeIncident, reviewTriage } from './lifecycle.ts';

/** Handlers for editing and canceling plans, and for an incident's pending actions. */
export const reviewHandlers = defineHandlers('reviews', {
  'edit-plan': async (ports, request) => {
    const input = {
      user: getCaller(request),
      request: parseBody(request, EditRequest),
      name: getPathParam(request, 'approvalRequest'),
    };
    return ok(await submitReplacement(ports, { ...input, key: request.headers['idempotency-key'] }));
  },
  'check-edit': async ({ store, clock }, request) => {
    const { planHash, params } = parseBody(request, EditRequest);
    const name = getPathParam(request, 'approvalRequest');
    const approvalRequest = (await getApprovalRequest(store, getCaller(request).tenant, name)).value;
    const proposal = (await requireProposal(store, approvalRequest)).value;
    assertReplaceable({ approvalRequest, proposal, planHash, now: clock.now() });
    return ok({ issues: (await checkEdit(store, proposal, params)).issues });
  },
  'cancel-execution': async (ports, request) => {
    const { reason } = parseBody(request, CancelRequest);
    const name = getPathParam(request, 'approvalRequest');
    return ok(toRemediationView(await cancelExecution(ports, { user: getCaller(request), name, reason })));
  },
  'list-pending-actions': async (ports, request) => ok({ items: await loadActions(ports, request), cursor: null }),
  'answer-pending-action': async (ports, request) => {
    await answerAction(ports, request, parseBody(request, ActionAnswer));
    return ok({ items: await loadActions(ports, request), cursor: null });
  },
});

async function loadActions({ store, clock }: RoutePorts<'reviews'>, request: ApiRequest): Promise<PendingAction[]> {
  const scope = { tenant: getCaller(request).tenant, incident: getPathParam(request, 'incident') };
  return listPendingActions(store, (await requireIncident(store, scope)).value, clock.now());
}

async function answerAction(ports: RoutePorts<'reviews'>, request: ApiRequest, answer: ActionAnswer): Promise<unknown> {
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
  const user = getCaller(request);
  await assertWithinWindows(ports, user.tenant, decision);
  return submitDecision(ports, { user, name, request: decision, key: undefined });
}
