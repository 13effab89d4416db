import type { Principal } from '../../../contracts/auth/principal.ts';
import { MendgateError } from '../../../contracts/common/errors.ts';
import { sanitizeLine } from '../../../contracts/common/text.ts';
import { describeStopRequest, type StopVerificationRequest } from '../../../contracts/incidents/control.ts';
import type { Incident } from '../../../contracts/incidents/incident.ts';
import type { StopRequest } from '../../../contracts/remediation/remediation.ts';
import type { Verification } from '../../../contracts/remediation/verification.ts';
import { requireApprover } from '../../approvals/approvers.ts';
import { assertCoversPlan } from '../../platform/access/tenancy/plans.ts';
import { redactText } from '../../platform/common/redaction.ts';
import type { Store, Write } from '../../platform/ports/storage.ts';
import { deriveId } from '../../platform/store/hash.ts';
import { keys } from '../../platform/store/keys.ts';
import { queueStart } from '../../platform/store/outbox.ts';
import { loadItem, requireItem } from '../../platform/store/read.ts';
import { checkUnchanged, type Stored, schemas, updateItem, upsertItem } from '../../platform/store/schemas.ts';
import { readKillSwitch } from '../../policy/kill-switch.ts';
import { buildRemediationUpdate, loadRemediationContext, type RemediationContext } from '../remediation.ts';
import { buildEntry, type Origin, refuseIfErased, type Transition } from '../transitions.ts';
import { awaitsChoice, isBeingVerified, loadControlRecords, selectControl } from './list.ts';

/**
 * Records an approver's request to roll back or keep a plan that is being verified, or that is "Not verified".
 * A verdict writes the same remediation, so only one of the two commits.
 *
 * @throws MendgateError `Forbidden` if the user could not approve the plan, or `Conflict` if it is not being verified or
 * the kill switch blocks the rollback.
 */
export async function buildStopRequest(
  store: Store,
  incident: Incident,
  user: Principal,
  request: StopVerificationRequest,
  origin: Origin,
): Promise<Transition> {
  const { tenant } = incident;
  const { type } = request;
  const approver = await requireApprover(store, user);
  const { id } = selectControl(await loadControlRecords(store, incident), request);
  await assertCoversPlan(store, approver.value, { tenant, incident: incident.id, proposal: id });
  const proposal = await requireItem(store, schemas.proposal, keys.proposal(tenant, incident.id, id), `proposal ${id}`);
  const context = await loadRemediationContext(store, proposal.value);
  const verification = await loadItem(store, schemas.verification, keys.verification(tenant, incident.id, id));
  const isLate = awaitsChoice(context.incident.value, context.remediation.value, proposal.value, verification?.value);
  // A verdict can have arrived since the controls were listed.
  if (!isLate && !isBeingVerified(context.remediation.value, proposal.value, verification?.value))
    throw new MendgateError(
      'Conflict',
      'the verification of this plan has ended',
      'Answer its question in `mendgate approvals`, or wait for the result.',
    );
  const { stopped, stops } = await readKillSwitch(store, tenant);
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
    credentialId: user.credential?.id,
    revocations: user.revocations ?? 0,
    stops,
  };
  const reason = describeStopRequest(stopRequest);
  const writes =
    isLate && verification
      ? await buildLateChoice(store, { ...context, proposal }, verification, stopRequest)
      : [
          updateItem(schemas.proposal, proposal, { ...proposal.value, stopRequest }),
          ...(await buildRemediationUpdate(store, context, origin.at, { reason })),
        ];
  return {
    writes: [checkUnchanged(approver), ...writes],
    log: [buildEntry(origin, type === 'keep' ? 'keep_requested' : 'rollback_requested', id, { reason })],
  };
}

/**
 * Acts on a choice that follows the verdict "Not verified". A kept plan is still measured. A rollback resumes the
 * remediation in a new workflow execution, because the first one may be in a long wait or have ended.
 */
async function buildLateChoice(
  store: Store,
  context: RemediationContext,
  verification: Stored<Verification>,
  stopRequest: StopRequest,
): Promise<Write[]> {
  const { proposal, remediation } = context;
  const chosen = { ...proposal.value, stopRequest };
  if (stopRequest.type === 'keep') return [updateItem(schemas.proposal, proposal, chosen), checkUnchanged(remediation)];
  refuseIfErased(context.incident.value);
  const { tenant, incident, id } = remediation.value;
  const { at } = stopRequest;
  const reason = describeStopRequest(stopRequest);
  const execution = deriveId(proposal.value.id, 'late rollback');
  const activeKey = keys.active(tenant, incident);
  const active = await loadItem(store, schemas.active, activeKey);
  const input = { remediation: id, isLateRollback: true };
  return [
    // The locks lapsed when the remediation ended, so the rollback must take them again.
    updateItem(schemas.proposal, proposal, { ...chosen, hasReleasedLocks: true }),
    updateItem(schemas.verification, verification, { ...verification.value, recheckUntil: undefined }),
    updateItem(schemas.remediation, remediation, {
      ...remediation.value,
      status: 'verifying',
      outcome: 'pending',
      reason,
      execution,
      endedAt: undefined,
    }),
    updateItem(schemas.incident, context.incident, {
      ...context.incident.value,
      status: 'running',
      reason,
      updatedAt: at,
    }),
    upsertItem(schemas.active, activeKey, active, { tenant, incident, since: at }),
    queueStart({ id: execution, tenant, incident, at, machine: 'remediation', input }),
  ];
}
