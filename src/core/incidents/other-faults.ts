import { secondsBetween } from '../../contracts/common/time.ts';
import type { Incident } from '../../contracts/incidents/incident.ts';
import { formatIncidentTitle } from '../../views/incidents/overview.ts';
import { maxLeadSeconds } from '../execution/verification/readers/workloads.ts';
import type { Store } from '../platform/ports/storage.ts';
import { incidentPartition, prefixes } from '../platform/store/keys.ts';
import { loadItems } from '../platform/store/read.ts';
import { schemas } from '../platform/store/schemas.ts';
import { listNeighbors } from './related.ts';
import { findFiringAlert } from './transitions.ts';

/**
 * Says that another incident in the namespace still has an outage, if so. Two faults of one application open two
 * incidents if their alerts name different workloads.
 */
export async function describeOtherOutage(store: Store, incident: Incident): Promise<string | undefined> {
  const other = incident.cluster ? await findOtherOutage(store, incident) : undefined;
  return other && `another incident in the namespace, "${formatIncidentTitle(other)}", is not over`;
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
    ({ value }) =>
      value.reason === 'other_fault' && !value.isRollback && value.startedAt >= (investigation?.startedAt ?? ''),
  );
}
