import type { IncidentRecords } from '../../../contracts/api/incidents.ts';
import { isRevertAction, undoActionId } from '../../../contracts/changes/revert.ts';
import { MendgateError } from '../../../contracts/common/errors.ts';
import { sanitizeLine } from '../../../contracts/common/text.ts';
import { splitFindings } from '../../../contracts/diagnosis/diagnosis.ts';
import type { Control, PlanRequest, StopVerificationRequest } from '../../../contracts/incidents/control.ts';
import type { FindingRecord, Incident } from '../../../contracts/incidents/incident.ts';
import { hasEnded } from '../../../contracts/incidents/lifecycle.ts';
import type { ActionCall, SourcedCall, Target } from '../../../contracts/remediation/plan.ts';
import type { Proposal, Remediation } from '../../../contracts/remediation/remediation.ts';
import { isHealthyAgain } from '../../../contracts/remediation/remediation.ts';
import { hasRollback } from '../../../contracts/remediation/step.ts';
import type { Verification } from '../../../contracts/remediation/verification.ts';
import { isStillMeasured } from '../../../contracts/remediation/verification.ts';
import { toTargetKey } from '../../evidence/format.ts';
import { canUndo, listAppliedSteps } from '../../execution/applied-steps.ts';
import { findOpinion } from '../../planning/opinions.ts';
import { isRecordOf } from '../../planning/select-findings.ts';
import { keepFirst } from '../../platform/common/keep-first.ts';
import type { Store } from '../../platform/ports/storage.ts';
import { deriveId, hashJson } from '../../platform/store/hash.ts';
import { incidentPartition, prefixes } from '../../platform/store/keys.ts';
import { loadItems } from '../../platform/store/read.ts';
import { type ItemSchema, schemas } from '../../platform/store/schemas.ts';
import { loadVerifications } from '../remediation.ts';
import { hasMitigation, isExecuting, isFailedUndo } from '../status.ts';

/** The records that decide what a user can ask for. */
export type ControlRecords = Pick<
  IncidentRecords,
  'incident' | 'findings' | 'remediations' | 'proposals' | 'operations'
> & {
  /** By proposal ID. */
  verifications: ReadonlyMap<string, Verification>;
};

/** Loads the records that an incident's controls are derived from. */
export async function loadControlRecords(store: Store, incident: Incident): Promise<ControlRecords> {
  const load = async <T>(schema: ItemSchema<T>, prefix: string) =>
    (await loadItems(store, schema, incidentPartition(incident.tenant, incident.id), prefix)).map(({ value }) => value);
  const operations = await load(schemas.operation, prefixes.operation);
  return {
    incident,
    findings: await load(schemas.finding, prefixes.finding),
    remediations: await load(schemas.remediation, prefixes.remediation),
    proposals: await load(schemas.proposal, prefixes.proposal),
    operations,
    verifications: await loadVerifications(store, { incident, operations }),
  };
}

/** Whether a plan's checks are going on. Its remediation is still `verifying` during a rollback or a question. */
export const isBeingVerified = (
  { status, outcome }: Remediation,
  { stopRequest }: Proposal,
  verification: Verification | undefined,
): boolean =>
  status === 'verifying' &&
  outcome === 'pending' &&
  verification !== undefined &&
  isStillMeasured(verification) &&
  !stopRequest;

/**
 * Whether a plan is not verified, and no approver has chosen to keep it or roll it back. The choice lapses
 * when the incident ends or is investigated again, because another plan may then depend on this one.
 */
export const awaitsChoice = (
  incident: Incident,
  { id, status, outcome }: Remediation,
  { stopRequest }: Proposal,
  verification: Verification | undefined,
): boolean =>
  status === 'ended' &&
  outcome === 'unverified' &&
  verification?.recheckUntil !== undefined &&
  !stopRequest &&
  !hasEnded(incident.status) &&
  incident.remediations.includes(id);

/** Lists what an approver can ask for. Live state can still rule a request out. */
export function listControls(records: ControlRecords): Control[] {
  if (records.incident.mergedInto !== undefined) return [];
  const controls = [
    ...records.proposals.flatMap((proposal) =>
      listProposalControls(records, proposal).map((type) => ({ type, id: proposal.id, title: proposal.plan.title })),
    ),
    ...listRequestableCalls(records).map(({ id, title }) => ({ type: 'plan' as const, id, title })),
  ];
  // A requested plan never displaces one that has started.
  return records.remediations.some(isExecuting)
    ? controls.filter(({ type }) => type === 'roll_back' || type === 'keep')
    : controls;
}

function listProposalControls(records: ControlRecords, proposal: Proposal): Control['type'][] {
  const { incident, remediations, operations, verifications } = records;
  const { id, plan } = proposal;
  if (plan.action.id === undoActionId) return [];
  const applied = listAppliedSteps(proposal, operations);
  const canRollBack = applied.some(({ step }) => hasRollback(step));
  const own = remediations.find((item) => item.proposal === id);
  if (own && own.status !== 'ended') {
    if (!isBeingVerified(own, proposal, verifications.get(id))) return [];
    return canRollBack ? ['roll_back', 'keep'] : ['keep'];
  }
  if (own && canRollBack && awaitsChoice(incident, own, proposal, verifications.get(id))) return ['roll_back', 'keep'];
  // An undo that has run ends as `unverified`.
  const hasUndo = remediations.some(
    ({ source, outcome }) =>
      source.type === 'undo' && source.proposal === id && ['pending', 'unverified'].includes(outcome),
  );
  return !hasUndo && applied.some(canUndo) ? ['undo'] : [];
}

/** A call that is planned if a user asks, and the finding that suggests it. */
export interface RequestableCall {
  /** Changes with the call's values. */
  id: string;
  title: string;
  record: FindingRecord;
  call: SourcedCall;
  /** Set if it removes the cause that an LLM's stopgap leaves in place. */
  isLastingFix?: true;
}

const identifyCall = ({ id, target, params }: ActionCall, object: Target): string =>
  deriveId(id, toTargetKey(target ?? object), hashJson(params));

/** Lists the calls of the current diagnosis that are planned if a user asks. */
export function listRequestableCalls(records: ControlRecords): RequestableCall[] {
  const { incident, findings, remediations } = records;
  const current = remediations.filter(({ id }) => incident.remediations.includes(id));
  const isMitigated = isHealthyAgain(incident.status) && hasMitigation(current);
  if (hasEnded(incident.status) && !isMitigated) return [];
  // Until an undo has run, the fix is in effect, and the problem that these calls depend on may be gone.
  if (current.some((item) => isFailedUndo(item) || (item.source.type === 'undo' && item.status !== 'ended'))) return [];
  // If another plan was chosen instead, the revert of the blamed release stays on offer. So does a fix that an LLM opposed.
  const isIdle = isMitigated || incident.status === 'escalated';
  const isOpposed = (call: ActionCall, object: Target) =>
    !isMitigated && findOpinion(incident.diagnosis?.findings ?? [], call, call.target ?? object)?.verdict === 'opposed';
  const listCalls = ({ analysis, actions, onRequest = [] }: FindingRecord) => [
    ...actions.filter(
      (call) => isIdle && call.inputs === undefined && (isRevertAction(call.id) || isOpposed(call, analysis.object)),
    ),
    ...(isMitigated ? [] : onRequest),
  ];
  const calls = splitFindings(incident.diagnosis?.findings).flatMap((finding) =>
    findings
      .filter((record) => isRecordOf(record, finding))
      .flatMap((record) => [
        ...listLastingFix(record),
        ...listCalls(record).flatMap((call) => {
          const id = identifyCall(call, finding.object);
          const shown = finding.actions.find((action) => identifyCall(action, finding.object) === id);
          return shown ? { id, title: shown.message ?? call.id, record, call } : [];
        }),
      ]),
  );
  const planned = listPlannedCalls(records);
  return keepFirst(calls, ({ id }) => id).filter(({ id }) => !planned.includes(id));
}

function listLastingFix(record: FindingRecord): RequestableCall[] {
  if (record.lastingFix === undefined) return [];
  const { title, call, analysis } = record.lastingFix;
  return [
    { id: identifyCall(call, analysis.object), title, record: { ...record, analysis }, call, isLastingFix: true },
  ];
}

/** Lists the IDs of the calls whose plans are pending or in effect. */
function listPlannedCalls({ remediations, proposals, operations }: ControlRecords): string[] {
  const isPending = ({ id }: Proposal) => remediations.some((item) => item.proposal === id && item.status !== 'ended');
  return proposals
    .filter((proposal) => isPending(proposal) || listAppliedSteps(proposal, operations).length > 0)
    .map(({ plan }) => identifyCall(plan.action, plan.target));
}

const missing: Record<Control['type'], string> = {
  roll_back: 'plan that is being verified and can be rolled back',
  keep: 'plan that is being verified',
  undo: 'finished fix that Mendgate can undo',
  plan: 'suggested action that can be planned on request',
};

/**
 * Returns the control that a request names.
 *
 * @throws MendgateError `Conflict` if there is none, or `InvalidInput` if there are several.
 */
export function selectControl(
  records: ControlRecords,
  { type, id = '' }: PlanRequest | StopVerificationRequest,
): Control {
  const matches = listControls(records).filter((control) => control.type === type && control.id.startsWith(id));
  const [match] = matches;
  if (match === undefined)
    throw new MendgateError(
      'Conflict',
      `the incident has no ${id && 'such '}${missing[type]}`,
      `Run \`mendgate incidents controls ${records.incident.id}\` to see what you can ask for.`,
    );
  if (matches.length === 1) return match;
  const names = matches.map((control) => `${control.id} (${sanitizeLine(control.title)})`);
  throw new MendgateError('InvalidInput', `several plans match: ${names.join(', ')}`, 'Add one of these IDs.');
}
