import type { IncidentRecords } from '../../../contracts/api/incidents.ts';
import { isRevertAction, undoActionId } from '../../../contracts/changes/revert.ts';
import { MendgateError } from '../../../contracts/common/errors.ts';
import { type SuggestedAction, splitFindings } from '../../../contracts/diagnosis/diagnosis.ts';
import type { Control, PlanRequest, StopVerificationRequest } from '../../../contracts/incidents/control.ts';
import type { FindingRecord, Incident } from '../../../contracts/incidents/incident.ts';
import { hasEnded } from '../../../contracts/incidents/lifecycle.ts';
import type { ActionCall, SourcedCall, Target } from '../../../contracts/remediation/plan.ts';
import { isHealthyAgain, type Proposal, type Remediation } from '../../../contracts/remediation/remediation.ts';
import { hasRollback } from '../../../contracts/remediation/step.ts';
import { isStillMeasured, type Verification } from '../../../contracts/remediation/verification.ts';
import { sanitizeLine } from '../../../text/text.ts';
import { toTargetKey } from '../../evidence/format.ts';
import { canUndo, listAppliedSteps } from '../../execution/applied-steps.ts';
import { loadIncidentOperations } from '../../execution/operation-records.ts';
import { loadRejections } from '../../learning/rejections.ts';
import { findOpinion } from '../../planning/opinions.ts';
import { isRecordOf } from '../../planning/select-findings.ts';
import { keepFirst } from '../../platform/common/keep-first.ts';
import type { Store } from '../../platform/ports/storage.ts';
import { deriveId, hashJson } from '../../platform/store/hash.ts';
import { incidentPartition, prefixes } from '../../platform/store/keys.ts';
import { loadItems } from '../../platform/store/read.ts';
import { type ItemSchema, schemas } from '../../platform/store/schemas.ts';
import { loadVerifications } from '../remediation.ts';
import { hasMitigation, isFailedUndo } from '../status.ts';

/** The records that decide what a user can ask for. */
export type ControlRecords = Pick<
  IncidentRecords,
  'incident' | 'findings' | 'remediations' | 'proposals' | 'operations' | 'rejections'
> & {
  /** By proposal ID. */
  verifications: ReadonlyMap<string, Verification>;
};

/** Loads the records that an incident's controls are derived from. */
export async function loadControlRecords(store: Store, incident: Incident): Promise<ControlRecords> {
  const load = async <T>(schema: ItemSchema<T>, prefix: string) =>
    (await loadItems(store, schema, incidentPartition(incident.tenant, incident.id), prefix)).map(({ value }) => value);
  const operations = (await loadIncidentOperations(store, incident.tenant, incident.id)).map(({ value }) => value);
  return {
    incident,
    findings: await load(schemas.finding, prefixes.finding),
    remediations: await load(schemas.remediation, prefixes.remediation),
    proposals: await load(schemas.proposal, prefixes.proposal),
    operations,
    rejections: await loadRejections(store, incident),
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

/** Lists what an approver can ask for. Live state can still rule a request out. */
export function listControls(records: ControlRecords): Control[] {
  if (records.incident.mergedInto !== undefined) return [];
  const controls = [
    ...records.proposals.flatMap((proposal) =>
      listProposalControls(records, proposal).map((type) => ({ type, id: proposal.id, title: proposal.plan.title })),
    ),
    ...listRequestableCalls(records).map(({ id, title, action }) => ({ type: 'plan' as const, id, title, action })),
  ];
  return findRequestObstacle(records, true) === undefined
    ? controls
    : controls.filter(({ type }) => type === 'roll_back' || type === 'keep');
}

/** Returns why the incident cannot take a plan that a user asks for. A request never displaces a plan that was approved. */
export function findRequestObstacle(
  { incident, remediations, proposals }: ControlRecords,
  replacesPlan: boolean,
): string | undefined {
  if (incident.status === 'open') return 'the incident is being investigated. Wait for the result, then ask again.';
  if (incident.review !== undefined) return 'the triage is waiting for a review. Review it, then ask again.';
  const unfinished = remediations.filter(({ status }) => status !== 'ended');
  const awaitsApproval = ({ status, proposal }: Remediation) =>
    status === 'waiting' && proposals.find(({ id }) => id === proposal)?.status === 'waiting';
  if (!unfinished.every(awaitsApproval)) return 'another plan is in progress. Wait for its result, then ask again.';
  if (unfinished.length === 0 || replacesPlan) return undefined;
  return 'another plan is waiting for approval. Reject it, or ask again and choose to replace it.';
}

function listProposalControls(records: ControlRecords, proposal: Proposal): Control['type'][] {
  const { remediations, operations, verifications } = records;
  const own = remediations.find((item) => item.proposal === proposal.id);
  if (own === undefined || own.status === 'ended') return isUndoable(records, proposal) ? ['undo'] : [];
  if (own.source.type === 'undo' || !isBeingVerified(own, proposal, verifications.get(proposal.id))) return [];
  return listAppliedSteps(proposal, operations).some(({ step }) => hasRollback(step))
    ? ['roll_back', 'keep']
    : ['keep'];
}

/** Whether a fix has changes in effect that Mendgate can undo, and that no other plan undoes. */
export function isUndoable(records: ControlRecords, fix: Proposal): boolean {
  if (fix.plan.action.id === undoActionId || hasUndo(records, fix, 'pending') || isUndone(records, fix)) return false;
  return listAppliedSteps(fix, records.operations).some((item) => canUndo(item) && item.step.undoes === undefined);
}

/** Whether a fix has been undone, on request or by the next fix. */
export const isUndone = (records: ControlRecords, fix: Proposal): boolean =>
  hasUndo(records, fix, 'undone') ||
  records.proposals.some((next) =>
    listAppliedSteps(next, records.operations).some(({ step }) => step.undoes === fix.id),
  );

const hasUndo = ({ remediations }: ControlRecords, fix: Proposal, outcome: Remediation['outcome']): boolean =>
  remediations.some(
    (item) => item.source.type === 'undo' && item.source.proposal === fix.id && item.outcome === outcome,
  );

/** A call that is planned if a user asks, and the finding that suggests it. */
export interface RequestableCall {
  /** Changes with the call's values. */
  id: string;
  title: string;
  record: FindingRecord;
  call: SourcedCall;
  /** The call as the diagnosis shows it. */
  action?: SuggestedAction;
  /** Set if it removes the cause that an LLM's stopgap leaves in place. */
  isLastingFix?: true;
}

const identifyCall = ({ id, target, params }: ActionCall, object: Target): string =>
  deriveId(id, toTargetKey(target ?? object), hashJson(params));

/** Whether an approver has rejected a plan with the same action and target. `object` is that of the call's finding. */
export const isRejected = (
  { id, target }: Pick<ActionCall, 'id' | 'target'>,
  object: Target,
  { rejections = [] }: Pick<IncidentRecords, 'rejections'>,
): boolean =>
  rejections.some((item) => item.action === id && toTargetKey(item.target) === toTargetKey(target ?? object));

/** Lists the calls of the current diagnosis that are planned if a user asks. */
export function listRequestableCalls(records: ControlRecords): RequestableCall[] {
  const { incident, findings, remediations } = records;
  const current = remediations.filter(({ id }) => incident.remediations.includes(id));
  const isMitigated = isHealthyAgain(incident.status) && hasMitigation(current);
  if (hasEnded(incident.status) && !isMitigated) return [];
  // Until an undo has run, the fix is in effect, and the problem that these calls depend on may be gone.
  if (current.some((item) => isFailedUndo(item) || (item.source.type === 'undo' && item.status !== 'ended'))) return [];
  // If another plan was chosen instead, the revert of the blamed release stays on offer. So does a fix that an LLM opposed or a user rejected.
  const isIdle = isMitigated || incident.status === 'escalated';
  const isOpposed = (call: ActionCall, object: Target) =>
    !isMitigated && findOpinion(incident.diagnosis?.findings ?? [], call, call.target ?? object)?.verdict === 'opposed';
  const listCalls = ({ analysis, actions, onRequest = [] }: FindingRecord) => [
    ...actions.filter(
      (call) =>
        isIdle &&
        // Entered values lead to a new diagnosis, which finds nothing after a mitigation.
        !(isMitigated && call.inputs) &&
        (isRevertAction(call.id) ||
          isOpposed(call, analysis.object) ||
          (!isMitigated && isRejected(call, analysis.object, records))),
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
          return shown ? { id, title: shown.message ?? call.id, record, call, action: shown } : [];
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
