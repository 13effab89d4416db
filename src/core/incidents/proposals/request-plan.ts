import type { Principal } from '../../../contracts/auth/principal.ts';
import { MendgateError } from '../../../contracts/common/errors.ts';
import type { PlanRequest } from '../../../contracts/incidents/control.ts';
import type { Incident } from '../../../contracts/incidents/incident.ts';
import { hasEnded } from '../../../contracts/incidents/lifecycle.ts';
import { isHealthyAgain, type PlanSource, type Remediation } from '../../../contracts/remediation/remediation.ts';
import { sanitizeLine } from '../../../text/text.ts';
import { requireApprover } from '../../approvals/approvers.ts';
import { deriveApprovalId } from '../../approvals/requests.ts';
import { suspectChange } from '../../diagnosis/causes/changes/suspect-change.ts';
import { buildPlan } from '../../planning/build-plan.ts';
import { attachDeployers } from '../../planning/deployers/attach.ts';
import { findForeignTarget } from '../../platform/access/tenancy/plans.ts';
import { redactText } from '../../platform/common/redaction.ts';
import type { Store } from '../../platform/ports/storage.ts';
import { deriveId } from '../../platform/store/hash.ts';
import { keys } from '../../platform/store/keys.ts';
import { loadItem } from '../../platform/store/read.ts';
import { anyRequest, checkUnchanged, type Stored } from '../../platform/store/schemas.ts';
import { openResource } from '../collect/readers.ts';
import {
  type ControlRecords,
  findRequestObstacle,
  listRequestableCalls,
  loadControlRecords,
  type RequestableCall,
  selectControl,
} from '../controls/list.ts';
import { buildEntry, combine, type Origin, type Transition } from '../transitions.ts';
import { createProposal, type DraftResult, type ProposalOptions } from './create-proposal.ts';
import { openRemediation } from './open-remediation.ts';
import { buildRequestedStart } from './requested.ts';
import type { DraftPorts } from './sources/submission.ts';
import { draftUndoProposal, type UndoSource } from './sources/undo.ts';

/**
 * Opens a remediation that undoes a fix or runs a suggested action. The request only names it: all values come from the
 * incident's records. The plan replaces any that wait for approval.
 *
 * @throws MendgateError `Conflict` if the incident cannot take the plan now, or `Unprocessable` if it cannot be built.
 */
export async function buildPlanRequest(
  ports: DraftPorts,
  stored: Stored<Incident>,
  user: Principal,
  request: PlanRequest,
  origin: Origin,
): Promise<Transition> {
  const { store } = ports;
  const incident = stored.value;
  const approver = await requireApprover(store, user);
  const records = await loadControlRecords(store, incident);
  const pendingUndo = records.remediations.find(({ source, status }) => source.type === 'undo' && status !== 'ended');
  if (pendingUndo) await assertNoRepeat(store, pendingUndo, request);
  assertNoObstacle(records);
  const { id, type, title } = selectControl(records, request);
  const remediation = deriveId(incident.id, 'request', stored.rev);
  const options = { incident, remediation, now: origin.at };
  const suggested = listRequestableCalls(records).find((item) => item.id === id);
  const note = request.reason && redactText(sanitizeLine(request.reason));
  const previous = getEnding(incident, pendingUndo);
  const undo: UndoSource = { type: 'undo', proposal: id, by: user.id, reason: note, previous };
  const source: PlanSource = suggested ? { type: 'finding', finding: suggested.record.id } : undo;
  const draft = await (suggested ? draftCall(ports, options, suggested) : draftUndoProposal(ports, options, undo));
  // Drafting takes seconds, in which a pending plan can be approved.
  assertNoObstacle(await loadControlRecords(store, incident));
  const refuse = (why: string) =>
    new MendgateError(
      'Unprocessable',
      redactText(`cannot ${type} "${title}": ${why}`),
      'Nothing was changed. If the change is still needed, make it by hand.',
    );
  if ('refused' in draft) throw refuse(draft.refused);
  const { proposal } = draft;
  const foreign = await findForeignTarget(store, proposal);
  if (foreign !== undefined) throw refuse(`${foreign} is outside the project`);

  const reason = `${user.id} asked to ${type} "${title}"${note ? `: ${note}` : ''}`;
  return combine(
    { writes: [checkUnchanged(approver)], log: [buildEntry(origin, 'plan_requested', proposal.id, { type, reason })] },
    await buildRequestedStart(store, stored, { remediation, execution: remediation, by: user.id, reason }, origin),
    openRemediation(origin, source, proposal, {
      isRequested: true,
      ...(suggested && { problem: suggested.record.analysis }),
    }),
  );
}

/** Refuses a request for the undo that is already pending, and names its approval request. */
async function assertNoRepeat(store: Store, pending: Remediation, { type, id = '' }: PlanRequest): Promise<void> {
  const { tenant, incident, source, proposal } = pending;
  if (type !== 'undo' || source.type !== 'undo' || !source.proposal.startsWith(id)) return;
  const key = keys.approvalRequest(tenant, incident, deriveApprovalId(proposal));
  const code = (await loadItem(store, anyRequest, key))?.value.code;
  throw new MendgateError(
    'Conflict',
    `${source.by ?? 'an approver'} has already asked for this undo${code ? `, in request ${code}` : ''}`,
    `Run \`mendgate ${code ? `approvals show ${code}` : `incidents show ${incident}`}\`.`,
  );
}

function assertNoObstacle(records: ControlRecords): void {
  const obstacle = findRequestObstacle(records, true);
  if (obstacle !== undefined) throw new MendgateError('Conflict', obstacle, 'Nothing was changed.');
}

/** Returns how an incident had ended before any undo reopened it. */
function getEnding(incident: Incident, pendingUndo: Remediation | undefined): UndoSource['previous'] {
  const { status, reasons, remediations, closedAt, closedAs } = incident;
  if (isHealthyAgain(status) || status === 'escalated' || status === 'closed')
    return { status, reasons, remediations, closedAt, closedAs };
  return pendingUndo?.source.type === 'undo' ? pendingUndo.source.previous : undefined;
}

async function draftCall(
  ports: DraftPorts,
  options: ProposalOptions,
  { record, call }: RequestableCall,
): Promise<DraftResult> {
  const { incident, now } = options;
  const { analysis, affected, otherFaults } = record;
  const { isSimulated, readLive } = await openResource(ports, incident, { session: incident.id, at: now });
  const built = buildPlan({
    analysis,
    affected,
    otherFaults,
    isSimulated,
    action: call,
    findings: incident.diagnosis?.findings,
    cluster: await readLive([{ ...record, actions: [call] }]),
    guardrails: (await ports.settings.read(incident.tenant, 'guardrails')).value,
  });
  if ('refused' in built) return built;
  // After a mitigation nothing fails, so the plan depends only on the release still being in effect.
  const changes = built.plan.preconditions
    .filter(({ cause }) => cause === suspectChange.id)
    .map(({ facts: { failing: _, ...facts }, ...change }) => ({ ...change, facts }));
  const plan = hasEnded(incident.status) ? { ...built.plan, preconditions: changes } : built.plan;
  return {
    proposal: await attachDeployers(ports, createProposal(options, { plan, isSimulated }), { caller: 'request' }),
  };
}
