import { secondsBetween } from '../../contracts/common/time.ts';
import type { Incident } from '../../contracts/incidents/incident.ts';
import { formatIncidentTitle } from '../../contracts/incidents/overview.ts';
import { maxLeadSeconds } from '../execution/verification/remaining-fault.ts';
import type { Observation } from '../execution/verification/verifier.ts';
import type { Store } from '../platform/ports/storage.ts';
import { incidentPartition, prefixes } from '../platform/store/keys.ts';
import { loadItems } from '../platform/store/read.ts';
import { schemas } from '../platform/store/schemas.ts';
import { listNeighbors } from './related.ts';
import { findFiringAlert } from './transitions.ts';

/**
 * Adds to the result of a recovery check that another incident in the namespace still has an outage. Two faults of one
 * application open two incidents if their alerts name different workloads.
 */
export async function addOtherFault(store: Store, incident: Incident, observation: Observation): Promise<Observation> {
  const { check, symptoms, otherFault } = observation;
  if (check.is !== 'passed' || symptoms?.isPending || otherFault !== undefined || !incident.cluster) return observation;
  const other = await findOtherOutage(store, incident);
  return other
    ? { ...observation, otherFault: `another incident in the namespace, "${formatIncidentTitle(other)}", is not over` }
    : observation;
}

/** Finds another recent incident in the namespace that still has an outage. */
export async function findOtherOutage(store: Store, incident: Incident): Promise<Incident | undefined> {
  for (const other of await listNeighbors(store, incident)) {
    if (secondsBetween(other.openedAt, incident.openedAt) > maxLeadSeconds) continue;
    // An alert also resolves when a fix replaces its pod, so a fix that is being verified counts too.
    const isFailing = other.status === 'running' || (await findFiringAlert(store, other)) !== undefined;
    if (isFailing && !(await isWaitingForOthers(store, other))) return other;
  }
  return undefined;
}

/** Two incidents whose own faults have ended must not wait for each other. */
async function isWaitingForOthers(store: Store, { tenant, id, status, investigation }: Incident): Promise<boolean> {
  if (status !== 'escalated') return false;
  const verifications = await loadItems(
    store,
    schemas.verification,
    incidentPartition(tenant, id),
    prefixes.verification,
  );
  return verifications.some(
    ({ value }) => value.awaitsOtherFault && value.startedAt >= (investigation?.startedAt ?? ''),
  );
}
