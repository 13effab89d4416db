import type { Resource } from '../../../contracts/common/resource.ts';
import type { AuditEntryDraft } from '../../../contracts/incidents/audit-log.ts';
import type { Plan } from '../../../contracts/remediation/plan.ts';
import type { PlanSource, Proposal, Remediation } from '../../../contracts/remediation/remediation.ts';
import { keys } from '../../platform/store/keys.ts';
import { createItem, schemas } from '../../platform/store/schemas.ts';
import { buildEntry, type Origin, type Transition } from '../transitions.ts';

/** What is recorded about a new remediation besides its plan. */
interface Description extends Pick<Remediation, 'isRequested'> {
  /** What was diagnosed. Defaults to the plan's target and pattern. */
  problem?: { object: Resource; cause: { id: string } };
  /** Set if the remediation does not start with planning. */
  progress?: Partial<Pick<Remediation, 'status' | 'outcome' | 'reason' | 'endedAt'>>;
  /** Added to the `plan_created` entry. */
  detail?: AuditEntryDraft['detail'];
}

/** Builds the writes and audit entries for a remediation and its first proposal. The caller adds it to the incident. */
export function openRemediation(
  origin: Origin,
  source: PlanSource,
  proposal: Proposal,
  { problem, detail, isRequested, progress }: Description = {},
): Transition {
  const { tenant, incident, remediation: id, plan, planHash } = proposal;
  const { action, confidence, basis } = plan;
  const { kind, name } = problem?.object ?? plan.target;
  const remediation: Remediation = {
    id,
    incident,
    tenant,
    source,
    ...(isRequested && { isRequested }),
    runbook: getRunbookRef(plan),
    status: 'planning',
    outcome: 'pending',
    reason: 'planning in progress',
    ...progress,
    attempt: proposal.attempt,
    proposal: proposal.id,
    openedAt: origin.at,
  };
  return {
    writes: [
      createItem(schemas.remediation, keys.remediation(tenant, incident, id), remediation),
      createItem(schemas.proposal, keys.proposal(tenant, incident, proposal.id), proposal),
    ],
    log: [
      buildEntry(origin, 'remediation_opened', id, {
        object: `${kind}/${name}`,
        cause: problem?.cause.id ?? plan.pattern,
      }),
      buildEntry(origin, 'plan_created', proposal.id, { action: action.id, planHash, confidence, basis, ...detail }),
    ],
  };
}

/** Records that no plan is possible for an object, so that the incident cannot end as recovered without a fix for it. */
export function refuseRemediation(
  origin: Origin,
  refusal: Pick<Remediation, 'id' | 'incident' | 'tenant' | 'source' | 'reason'>,
  object: string,
): Transition {
  const { id, incident, tenant, reason } = refusal;
  const remediation: Remediation = {
    ...refusal,
    status: 'ended',
    outcome: 'refused',
    attempt: 1,
    proposal: 'none',
    openedAt: origin.at,
    endedAt: origin.at,
  };
  return {
    writes: [createItem(schemas.remediation, keys.remediation(tenant, incident, id), remediation)],
    log: [buildEntry(origin, 'remediation_closed', id, { object, outcome: 'refused', reason })],
  };
}

/** Returns the runbook version that a plan runs, if any. */
export const getRunbookRef = ({ runbook }: Plan): Remediation['runbook'] =>
  runbook && { name: runbook.name, version: runbook.version };
