import type { IncidentRecords } from '../../contracts/api/incidents.ts';
import { undoActionId } from '../../contracts/changes/revert.ts';
import { compareByTime, type Instant } from '../../contracts/common/time.ts';
import type { Incident } from '../../contracts/incidents/incident.ts';
import {
  awaitsOtherFault,
  isHealthyAgain,
  type OperationRecord,
  type Proposal,
} from '../../contracts/remediation/remediation.ts';
import { isUserStep } from '../../contracts/remediation/step.ts';
import { hasSucceeded } from '../execution/operations.ts';
import type { Store, Write } from '../platform/ports/storage.ts';
import { deriveId } from '../platform/store/hash.ts';
import { incidentPartition, prefixes } from '../platform/store/keys.ts';
import { queueStart } from '../platform/store/outbox.ts';
import { listItems } from '../platform/store/read.ts';
import { type Stored, schemas } from '../platform/store/schemas.ts';

/** A final step of a plan. `earlier` has the records of the steps before it that run after the same ending. */
export interface DueStep {
  proposal: Proposal;
  index: number;
  /** `rollback` closes the pull request of a fix that is no longer in effect. */
  direction: OperationRecord['direction'];
  record: OperationRecord | undefined;
  earlier: OperationRecord[];
}

type Records = Pick<IncidentRecords, 'incident' | 'remediations' | 'proposals' | 'operations'>;

/** The steps for a recovery also run if the incident only looks healthy, because it has no other ending. */
const toEnding = (status: Incident['status']) => (isHealthyAgain(status) ? 'recovered' : status);

const hasFinalSteps = ({ plan }: Proposal, status: Incident['status']): boolean =>
  plan.finalSteps?.some((step) => step.after === toEnding(status) && !isUserStep(step)) ?? false;

/** Starts a workflow execution for the final steps, if one of the incident's plans has any for this ending. */
export async function queueFinalSteps(
  store: Store,
  { value: { tenant, id: incident }, rev }: Stored<Incident>,
  ending: Incident['status'],
  at: Instant,
): Promise<Write[]> {
  const proposals = await listItems(store, schemas.proposal, incidentPartition(tenant, incident), prefixes.proposal);
  const mayWithdraw = ({ plan }: Proposal) =>
    plan.finalSteps?.some((step) => step.type === 'git.keep' && !isUserStep(step));
  if (!proposals.some(({ value }) => hasFinalSteps(value, ending) || mayWithdraw(value))) return [];
  const id = deriveId(incident, 'final steps', rev);
  return [queueStart({ id, tenant, incident, at, machine: 'remediation', input: { ending } })];
}

/** Returns the final step that has started and has no result, or else the next one for the incident's status. */
export function findDueStep(records: Records): DueStep | undefined {
  const steps = listFinalSteps(records);
  const due = selectPlans(records);
  return (
    findWithdrawal(records) ??
    steps.find(({ record }) => record !== undefined && record.completedAt === undefined) ??
    steps.find(
      ({ record, after, proposal, type }) =>
        !record &&
        after === toEnding(records.incident.status) &&
        (type === 'git.keep' ? isWorthKeeping(proposal, records) : due.includes(proposal)),
    )
  );
}

/** Whether a fix is still in effect and has helped, also in an earlier investigation or beside another fault. */
const isWorthKeeping = (fix: Proposal, records: Records): boolean =>
  !isTakenBack(fix, records) &&
  records.remediations.some(
    (item) => item.proposal === fix.id && (isHealthyAgain(item.outcome) || awaitsOtherFault(item)),
  );

/** Finds the pull request that would keep a fix which has been taken back, unless it is closed already. */
function findWithdrawal(records: Records): DueStep | undefined {
  return listFinalSteps(records)
    .filter(
      ({ type, record, proposal }) => type === 'git.keep' && hasSucceeded(record) && isTakenBack(proposal, records),
    )
    .map(({ proposal, index }): DueStep => {
      const record = findRecord(records, proposal, index, 'rollback');
      return { proposal, index, direction: 'rollback', record, earlier: [] };
    })
    .find(({ record }) => record?.completedAt === undefined);
}

/** Whether a step of a fix has been rolled back, or another plan has undone it. */
function isTakenBack(fix: Proposal, { proposals, operations }: Records): boolean {
  return operations.filter(hasSucceeded).some(({ proposal: id, step, direction }) => {
    if (id === fix.id) return direction === 'rollback' && step < fix.plan.steps.length;
    const { action, steps = [] } = proposals.find((item) => item.id === id)?.plan ?? {};
    const isUndo = action?.id === undoActionId && action.params.proposal === fix.id;
    return direction === 'forward' && (isUndo || steps[step]?.undoes === fix.id);
  });
}

const findRecord = ({ operations }: Records, { id }: Proposal, index: number, direction: DueStep['direction']) =>
  operations.find((item) => item.proposal === id && item.step === index && item.direction === direction);

/** Lists the final steps that Mendgate runs for all plans of an incident, for either ending. */
export function listFinalSteps(records: Records) {
  return records.proposals.flatMap((proposal) => {
    const { steps, finalSteps = [] } = proposal.plan;
    const own = finalSteps.flatMap((step, position) => {
      if (isUserStep(step)) return [];
      const index = steps.length + position;
      const record = findRecord(records, proposal, index, 'forward');
      return { type: step.type, after: step.after, index, direction: 'forward' as const, record };
    });
    return own.map((step) => ({
      ...step,
      proposal,
      // A pull request does not depend on the commands of a runbook.
      earlier:
        step.type === 'git.keep'
          ? []
          : own.flatMap(({ after, index, record }) => (after === step.after && index < step.index && record) || []),
    }));
  });
}

/**
 * A recovery is reported by the plan that was verified. An escalation is reported by the last plan that started and has
 * steps for it, even if other fixes followed. A plan that never started may not have been approved.
 */
function selectPlans({ incident, remediations, proposals, operations }: Records): Proposal[] {
  const candidates = proposals.filter((proposal) => hasFinalSteps(proposal, incident.status));
  if (isHealthyAgain(incident.status)) {
    const verified = remediations.filter(
      ({ id, outcome }) => isHealthyAgain(outcome) && incident.remediations.includes(id),
    );
    return candidates.filter(({ id }) => verified.some(({ proposal }) => proposal === id));
  }
  return candidates
    .filter(({ id }) => operations.some(({ proposal }) => proposal === id))
    .sort((a, b) => compareByTime({ at: a.createdAt }, { at: b.createdAt }))
    .slice(-1);
}
