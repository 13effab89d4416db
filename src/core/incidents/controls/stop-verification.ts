import type { Principal } from '../../../contracts/auth/principal.ts';
import { MendgateError } from '../../../contracts/common/errors.ts';
import type { StopVerificationRequest } from '../../../contracts/incidents/control.ts';
import type { Incident } from '../../../contracts/incidents/incident.ts';
import type { StopRequest } from '../../../contracts/remediation/remediation.ts';
import { sanitizeLine } from '../../../text/text.ts';
import { describeStopRequest } from '../../../views/incidents/control.ts';
import { requireApprover } from '../../approvals/approvers.ts';
import { buildAuthorization } from '../../approvals/authorizations.ts';
import { castVote } from '../../approvals/tally.ts';
import { assertCoversPlan } from '../../platform/access/tenancy/plans.ts';
import { redactText } from '../../platform/common/redaction.ts';
import type { Ports } from '../../platform/ports/ports.ts';
import { keys } from '../../platform/store/keys.ts';
import { loadItem, requireItem } from '../../platform/store/read.ts';
import { checkUnchanged, schemas, updateItem } from '../../platform/store/schemas.ts';
import { readKillSwitch } from '../../policy/kill-switch.ts';
import { buildRemediationUpdate, loadRemediationContext } from '../remediation.ts';
import { buildEntry, type Origin, type Transition } from '../transitions.ts';
import { isBeingVerified, loadControlRecords, selectControl } from './list.ts';

/**
 * Records an approver's request to roll back or keep a plan that is being verified.
 * A verdict writes the same remediation, so only one of the two commits.
 *
 * @throws MendgateError `Forbidden` if the user could not approve the plan, or `Conflict` if it is not being verified or
 * the kill switch blocks the rollback.
 */
export async function buildStopRequest(
  ports: Pick<Ports, 'store' | 'settings' | 'signer'>,
  incident: Incident,
  user: Principal,
  request: StopVerificationRequest,
  origin: Origin,
): Promise<Transition> {
  const { store } = ports;
  const { tenant } = incident;
  const { type } = request;
  const approver = await requireApprover(store, user);
  const { id } = selectControl(await loadControlRecords(store, incident), request);
  await assertCoversPlan(store, approver.value, { tenant, incident: incident.id, proposal: id });
  const proposal = await requireItem(store, schemas.proposal, keys.proposal(tenant, incident.id, id), `proposal ${id}`);
  const context = await loadRemediationContext(store, proposal.value);
  const verification = await loadItem(store, schemas.verification, keys.verification(tenant, incident.id, id));
  // A verdict can have arrived since the controls were listed.
  if (!isBeingVerified(context.remediation.value, proposal.value, verification?.value))
    throw new MendgateError(
      'Conflict',
      'the verification of this plan has ended',
      'Answer its question in `mendgate approvals`, or wait for the result.',
    );
  const { stopped } = await readKillSwitch(store, tenant);
  if (stopped && type === 'roll_back')
    throw new MendgateError(
      'Conflict',
      'the kill switch is on, so this plan cannot roll back',
      'Run `mendgate kill-switch off` first.',
    );
  const stopRequest: StopRequest = {
    type,
    by: user.id,
    reason: request.reason && redactText(sanitizeLine(request.reason)),
    at: origin.at,
  };
  const terms = { permits: { type: 'rollback' as const }, votes: [castVote(user, origin.at)], requiredApprovals: 1 };
  const reason = describeStopRequest(stopRequest);
  return {
    writes: [
      checkUnchanged(approver),
      updateItem(schemas.proposal, proposal, { ...proposal.value, stopRequest }),
      ...(type === 'roll_back' ? [await buildAuthorization(ports, proposal.value, terms, origin.at)] : []),
      ...(await buildRemediationUpdate(store, context, origin.at, { reason })),
    ],
    log: [buildEntry(origin, type === 'keep' ? 'keep_requested' : 'rollback_requested', id, { reason })],
  };
}
