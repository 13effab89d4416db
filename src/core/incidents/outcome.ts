import { Json } from '../../contracts/common/json.ts';
import { addSeconds } from '../../contracts/common/time.ts';
import type { Incident } from '../../contracts/incidents/incident.ts';
import { awaitsOtherFault, isHealthyAgain, type Remediation } from '../../contracts/remediation/remediation.ts';
import { hasFixFailed } from '../../contracts/remediation/verification.ts';
import { describeReasons } from '../../views/incidents/status-reason.ts';
import { hasOutage } from '../alerts/incoming.ts';
import { recheckSeconds } from '../execution/verification/schedule.ts';
import { isTemporary } from '../planning/mitigation.ts';
import type { Store } from '../platform/ports/storage.ts';
import { keys } from '../platform/store/keys.ts';
import { queueReconciliation } from '../platform/store/outbox.ts';
import { loadItem } from '../platform/store/read.ts';
import { type Stored, schemas, updateItem } from '../platform/store/schemas.ts';
import type { FollowUp } from './llm-state.ts';
import { findOtherOutage } from './other-faults.ts';
import { buildFollowUpRow } from './past-incidents.ts';
import { deriveActiveStatus, deriveFinalStatus, hasMitigation } from './status.ts';
import {
  buildEnding,
  buildNextInvestigation,
  combine,
  fromStep,
  loadRemediations,
  type Transition,
  withChanges,
} from './transitions.ts';

/**
 * Updates an incident after one of its remediations has ended, and ends it if that was the last one.
 *
 * @param planFollowUp - Asked before an escalation. If it returns a follow-up, the incident is investigated again instead.
 */
export async function buildOutcome(
  store: Store,
  stored: Stored<Incident>,
  ended: Remediation,
  now: string,
  planFollowUp?: (ending: { remediations: Remediation[]; reason: string }) => Promise<FollowUp | undefined>,
): Promise<Transition> {
  const incident = stored.value;
  const origin = fromStep('close-remediation', now);
  const reconciliation = await queueReconciliation(store, { tenant: incident.tenant, incident: incident.id, now });
  const { source } = ended;
  const previous = source.type === 'undo' || source.type === 'report' ? source.previous : undefined;
  // An alert that fired since the incident was reopened must be investigated.
  if (previous && !incident.dirty && (await needsNoFollowUp(store, ended))) {
    const { remediations, ...ending } = previous;
    const earlier = await loadRemediations(store, { ...incident, remediations });
    const isMitigated = hasMitigation(earlier.map(({ value }) => value));
    const restored = await buildEnding(
      store,
      withChanges(stored, { remediations }),
      { ...ending, isMitigated },
      origin,
    );
    const learned = source.type === 'report' ? [buildFollowUpRow('index', incident, now)] : [];
    return combine({ writes: [reconciliation, ...learned] }, restored);
  }
  const remediations = (await loadRemediations(store, incident))
    .map(({ value }) => (value.id === ended.id ? ended : value))
    // Findings without a plan are not listed in the incident, but were recorded at the same time as the plans.
    .filter(
      ({ id, outcome, openedAt }) =>
        id === ended.id || incident.remediations.includes(id) || (outcome === 'refused' && openedAt === ended.openedAt),
    );
  const end = deriveFinalStatus(remediations, hasOutage(incident));
  if (end === undefined) {
    const status = deriveActiveStatus(remediations, incident.status);
    const update = updateItem(schemas.incident, stored, { ...incident, status, updatedAt: now });
    return combine({ writes: [update, reconciliation] });
  }
  const followUp =
    end.status === 'escalated'
      ? await planFollowUp?.({ remediations, reason: describeReasons({ ...incident, ...end }) })
      : undefined;
  if (followUp !== undefined) {
    // The remediations of two investigations are told apart by their start time.
    const restart = {
      reason: describeFollowUp(remediations),
      waitSeconds: 1,
      input: { followUp: Json.parse(followUp) },
    };
    return combine({ writes: [reconciliation] }, await buildNextInvestigation(store, stored, restart, origin));
  }
  const writes = [buildFollowUpRow('index', incident, now), buildFollowUpRow('summarize', incident, now)];
  // A new alert can turn any ending into an escalation, and must then be investigated.
  if (end.status === 'escalated' || incident.dirty) writes.push(reconciliation);
  const { outcome, verifiedRevision } = ended;
  const isOnlyWaiting = awaitsOtherFault(ended) && remediations.every(({ recovery }) => recovery !== undefined);
  // If the other fault has an incident, that one notifies users.
  const other = isOnlyWaiting ? await findOtherOutage(store, incident) : undefined;
  const wait = other && { isSilent: true, waitEndsAt: addSeconds(now, recheckSeconds) };
  const ending = { ...end, ...wait, outcome, verifiedRevision, isMitigated: hasMitigation(remediations) };
  return combine({ writes }, await buildEnding(store, stored, ending, origin));
}

function describeFollowUp(remediations: readonly Remediation[]): string {
  const outcomes = remediations.map(({ outcome }) => outcome);
  if (outcomes.includes('kept')) return 'the service is still failing after the last fix';
  return outcomes.includes('read') ? 'the LLM has the output that it asked for' : 'Mendgate is looking for another fix';
}

/**
 * Whether an undo changed nothing or removed a temporary fix without harm, or a fix that was reported late has no verdict. Users
 * are asked to do these things, so that must not page them.
 */
async function needsNoFollowUp(
  store: Store,
  { tenant, incident, proposal, source, outcome }: Remediation,
): Promise<boolean> {
  if (source.type === 'report') return outcome === 'unverified';
  if (outcome === 'rejected' || outcome === 'expired') return true;
  if (source.type !== 'undo' || outcome !== 'undone' || !isHealthyAgain(source.previous?.status)) return false;
  const fix = await loadItem(store, schemas.proposal, keys.proposal(tenant, incident, source.proposal));
  const undo = await loadItem(store, schemas.verification, keys.verification(tenant, incident, proposal));
  return fix !== undefined && isTemporary(fix.value.plan) && !(undo && hasFixFailed(undo.value));
}
