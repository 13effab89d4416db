import type { Alert } from '../../contracts/alerts/alert.ts';
import { toMendgateError } from '../../contracts/common/errors.ts';
import { formatResource } from '../../contracts/common/resource.ts';
import { addSeconds, type Instant } from '../../contracts/common/time.ts';
import type { Finding } from '../../contracts/diagnosis/diagnosis.ts';
import type { Incident } from '../../contracts/incidents/incident.ts';
import { hasFiringAlerts, isUnresolved } from '../alerts/incoming.ts';
import { toTargetKey } from '../evidence/format.ts';
import type { Store, Write } from '../platform/ports/storage.ts';
import { keys } from '../platform/store/keys.ts';
import { loadItem } from '../platform/store/read.ts';
import { schemas, upsertItem } from '../platform/store/schemas.ts';
import { mergeIncidents } from './merge.ts';
import { hasFinding, hashCause, toCauseKey } from './related.ts';
import type { StepInput } from './workflow-state.ts';

/** The incident that already handles a root cause, and a description of that cause. */
export type RootCauseOwner = { incident: string; cause: string };

/**
 * Looks for an incident with the same root cause. If there is none, returns the write that makes this incident the
 * owner. Commit it with the diagnosis, so that only one of several concurrent investigations continues.
 */
export async function findRootCauseOwner(
  store: Store,
  incident: Incident,
  alerts: readonly Alert[],
  now: Instant,
  windowSeconds: number,
): Promise<{ owner?: RootCauseOwner; writes: Write[] }> {
  const { id, tenant, diagnosis } = incident;
  const root = diagnosis?.findings[0];
  if (root === undefined || !isMergeable(incident) || alerts.every(isLocatedByGuess)) return { writes: [] };
  const key = toCauseKey(root);
  const hash = hashCause(incident, root);
  const stored = await loadItem(store, schemas.correlationKey, keys.correlationKey(tenant, hash));
  if (stored !== undefined && stored.value.incident !== id) {
    const other = (await loadItem(store, schemas.incident, keys.incident(tenant, stored.value.incident)))?.value;
    // An old escalated incident must not absorb a new outage: nobody would be notified.
    const isCurrent = other?.status !== 'escalated' || stored.value.until > now;
    if (other && isCurrent && isUnresolved(other) && hasFiringAlerts(other) && hasFinding(other, root)) {
      const owner = { incident: other.id, cause: `${root.cause.title} (${formatResource(root.object)})` };
      return { writes: [], ...(coversFindings(other, incident, root) && { owner }) };
    }
  }
  const value = { hash, tenant, key, incident: id, until: addSeconds(now, windowSeconds) };
  return { writes: [upsertItem(schemas.correlationKey, keys.correlationKey(tenant, hash), stored, value)] };
}

/** Incidents that a user created stay separate. So do those about a whole namespace, where any finding attaches. */
const isMergeable = ({ source, splitFrom, resource, workload }: Incident): boolean =>
  source !== 'manual' && splitFrom === undefined && (resource ?? workload) !== undefined;

/** Only a name links such an alert to the cluster. It may be about a function or a VM with the same name. */
const isLocatedByGuess = ({ isClusterAssumed, namespace }: Alert): boolean =>
  isClusterAssumed === true && namespace === undefined;

/** A merge must not hide a second problem on another object. */
const coversFindings = (owner: Incident, { diagnosis }: Incident, root: Finding): boolean =>
  (diagnosis?.findings ?? []).every(
    (finding) => hasFinding(owner, finding) || toTargetKey(finding.object) === toTargetKey(root.object),
  );

/**
 * Merges an incident into the owner of its root cause, which is renamed after that cause.
 *
 * @returns False if one of them has ended in the meantime.
 */
export async function mergeIntoOwner(
  store: Store,
  { tenant, incident, now }: StepInput,
  owner: RootCauseOwner,
): Promise<boolean> {
  try {
    await mergeIncidents(store, {
      tenant,
      source: incident,
      target: owner.incident,
      actor: { kind: 'system', id: 'diagnose-incident' },
      now,
      reason: `same root cause: ${owner.cause}`,
      title: owner.cause,
    });
    return true;
  } catch (error) {
    if (toMendgateError(error).code === 'Conflict') return false;
    throw error;
  }
}
