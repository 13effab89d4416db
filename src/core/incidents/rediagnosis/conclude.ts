import { addSeconds } from '../../../contracts/common/time.ts';
import type { ClusterStateRecord } from '../../../contracts/diagnosis/cluster-state.ts';
import type { Finding } from '../../../contracts/diagnosis/diagnosis.ts';
import type { Observation } from '../../../contracts/diagnosis/observation.ts';
import type { Incident } from '../../../contracts/incidents/incident.ts';
import type { Answer, Rediagnosis } from '../../../contracts/incidents/rediagnosis.ts';
import { getOrigin } from '../../../contracts/remediation/plan.ts';
import type { Proposal } from '../../../contracts/remediation/remediation.ts';
import { revalidatePrecondition } from '../../diagnosis/revalidate.ts';
import { toTargetKey } from '../../evidence/format.ts';
import { getClusterState } from '../../evidence/state/cluster-state.ts';
import { filterPlannable } from '../../planning/suggestions.ts';
import type { Store } from '../../platform/ports/storage.ts';
import { type Stored, schemas, updateItem } from '../../platform/store/schemas.ts';
import { forgetEscalationReason } from '../escalation.ts';
import { prepareReplacement } from '../pending-plans.ts';
import { type Origin, type Transition, withChanges } from '../transitions.ts';
import { compareAnswers, hashFinding } from './answer.ts';

/** A finding can be absent between two crashes, and an alert resolves some minutes after its cause has ended. */
const minDifferenceSeconds = 300;

/** What one check found. */
interface Check {
  answer: Answer;
  findings: readonly Finding[];
  observations?: Observation[] | undefined;
  evidence: ClusterStateRecord;
}

/**
 * Decides what follows from a check of an incident that waits for a user. A finding that the incident has never had
 * counts at once. One that ends or returns counts only if the difference lasts.
 *
 * @returns The next state of the checks and any change to the incident: newer observations, or another investigation.
 */
export async function concludeCheck(
  store: Store,
  { incident, state }: { incident: Stored<Incident>; state: Rediagnosis },
  check: Check,
  origin: Origin,
): Promise<{ next: Rediagnosis; change?: Partial<Transition> }> {
  const comparison = compareAnswers(state.answer, check.answer);
  if (comparison === 'unknown') return { next: state };
  if (comparison === 'same')
    return {
      next: { ...state, lastAt: origin.at, differsSince: undefined },
      change: updateObservations(incident, check),
    };
  const next = { ...state, lastAt: origin.at, differsSince: state.differsSince ?? origin.at };
  const settledAt = addSeconds(next.differsSince, minDifferenceSeconds);
  if (origin.at < settledAt && check.answer.findings.every((hash) => state.knownFindings.includes(hash)))
    return { next: { ...next, nextAt: next.nextAt && [next.nextAt, settledAt].sort()[0] } };

  // Users of a flapping incident hear little of it, so they are told also if the new cause has the same title.
  const { pending, restart } = await prepareReplacement(
    store,
    incident.value.flapping ? withChanges(incident, forgetEscalationReason(incident.value)) : incident,
    { reason: 'the diagnosis has changed' },
    origin,
  );
  // An investigation withdraws all pending plans, so one of them must be obsolete.
  const isSupported =
    pending.length > 0 && pending.every((proposal) => isStillSupported(proposal, state.answer, check));
  if (restart === undefined || isSupported) return { next };
  return { next: { ...next, restarts: next.restarts + 1 }, change: restart };
}

/** The incident keeps its `updatedAt`, because newer counts are no progress. */
function updateObservations(incident: Stored<Incident>, { observations }: Check): Partial<Transition> {
  const { diagnosis } = incident.value;
  // An error that has left the log may be all that says why the alert fires.
  if (diagnosis === undefined || observations === undefined) return {};
  if (JSON.stringify(observations) === JSON.stringify(diagnosis.observations)) return {};
  const next = { ...incident.value, diagnosis: { ...diagnosis, observations } };
  return { writes: [updateItem(schemas.incident, incident, next)] };
}

function isStillSupported({ plan, attempt }: Proposal, before: Answer, { findings, evidence }: Check): boolean {
  return plan.preconditions.every((precondition, index) => {
    const finding = findings.find(
      ({ cause, object }) =>
        cause.id === precondition.cause && toTargetKey(object) === toTargetKey(precondition.object),
    );
    if (finding !== undefined)
      return (
        // A user may be entering the values.
        plan.inputs !== undefined ||
        before.findings.includes(hashFinding(finding)) ||
        filterPlannable(finding.actions).some(({ id }) => id === plan.action.id)
      );
    // The rules do not repeat an LLM's finding, and an earlier attempt can have erased the evidence for their own.
    // Preconditions after the first are the parts of a release, which need no finding.
    if (getOrigin(precondition) === 'rules' && attempt === 1 && index === 0) return false;
    return ['valid', 'unknown'].includes(revalidatePrecondition(precondition, getClusterState(evidence)).is);
  });
}
