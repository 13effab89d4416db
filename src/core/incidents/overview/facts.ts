import type { IncidentRecords } from '../../../contracts/api/incidents.ts';
import type { Note } from '../../../contracts/notes/note.ts';
import type { Proposal, Remediation } from '../../../contracts/remediation/remediation.ts';
import type { Verification } from '../../../contracts/remediation/verification.ts';

/** What an overview is derived from. */
export interface OverviewFacts extends IncidentRecords {
  /** By proposal ID, for the plans that have started. */
  verifications: ReadonlyMap<string, Verification>;
  /** The IDs of other active incidents with the same cause or, without a cause, in the same namespace. */
  related: readonly string[];
  isKillSwitchOn: boolean;
  notes?: Note[];
  /** By proposal ID, what keeps an approved plan from starting. Each text completes "because". */
  delays: ReadonlyMap<string, string>;
  /** Whether the text may have the output of a step and the measurements of a verdict. Only users may read those. */
  canQuote: boolean;
}

/** A remediation with its current proposal. */
export interface CurrentPlan {
  remediation: Remediation;
  proposal: Proposal;
}

/** Lists each remediation with its current proposal. */
export const listPlans = ({
  remediations,
  proposals,
}: Pick<IncidentRecords, 'remediations' | 'proposals'>): CurrentPlan[] =>
  remediations.flatMap((remediation) => {
    const proposal = proposals.find(({ id }) => id === remediation.proposal);
    return proposal ? { remediation, proposal } : [];
  });

/** Lists the plans of the latest investigation. */
export const listCurrentPlans = (records: IncidentRecords): CurrentPlan[] =>
  listPlans(records).filter(({ remediation }) => records.incident.remediations.includes(remediation.id));

/** Whether the incident's reasons say more than its plans do, as when there was no plan or a user closed it. */
export const hasOwnReason = (records: IncidentRecords): boolean =>
  !listCurrentPlans(records).some(
    ({ remediation }) =>
      remediation.outcome !== 'withdrawn' &&
      records.incident.reasons.some((reason) => reason.type === 'plan_ended' && reason.remediation === remediation.id),
  );
