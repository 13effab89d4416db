import type { Alert } from '../../contracts/alerts/alert.ts';
import { toMendgateError } from '../../contracts/common/errors.ts';
import { addSeconds, type Instant } from '../../contracts/common/time.ts';
import type { Finding } from '../../contracts/diagnosis/diagnosis.ts';
import type { Incident } from '../../contracts/incidents/incident.ts';
import { hasFiringAlerts } from '../../contracts/incidents/incident.ts';
import { hasEnded } from '../../contracts/incidents/lifecycle.ts';
import type { Target } from '../../contracts/remediation/plan.ts';
import { formatResource } from '../../views/common/resource.ts';
import { listResourceWorkloads } from '../diagnosis/subjects.ts';
import { getAlertResource } from '../diagnosis/symptoms.ts';
import { toTarget } from '../evidence/finding.ts';
import { toTargetKey } from '../evidence/format.ts';
import type { ClusterState } from '../evidence/types.ts';
import type { Store, Write } from '../platform/ports/storage.ts';
import { hashJson } from '../platform/store/hash.ts';
import { keys } from '../platform/store/keys.ts';
import { loadItem } from '../platform/store/read.ts';
import { schemas, upsertItem } from '../platform/store/schemas.ts';
import { mergeIncidents } from './merge.ts';
import { findOwner, hasFinding, hashCause, hashScannedCause, isScan, selectOwnFindings } from './related.ts';
import type { StepInput } from './workflow-state.ts';

/** The incident that already handles a fault. `isIncomplete` if its diagnosis lacks a finding of the other. */
export type RootCauseOwner = { incident: string; reason: string; title?: string; isIncomplete?: boolean };

/**
 * Looks for an incident with the same root cause, or else with alerts about the same workload. If there is none, returns
 * the writes that make this incident the owner. Commit them with the diagnosis, so that only one of several concurrent
 * investigations continues.
 */
export async function findRootCauseOwner(
  store: Store,
  incident: Incident,
  { alerts, cluster }: { alerts: readonly Alert[]; cluster: ClusterState },
  now: Instant,
  windowSeconds: number,
): Promise<{ owner?: RootCauseOwner; writes: Write[] }> {
  if (!isMergeable(incident) || alerts.every(isLocatedByGuess)) return { writes: [] };
  const { id, tenant, project = '', diagnosis } = incident;
  const findings = diagnosis?.findings ?? [];
  const loadOwner = async (hash: string) => {
    const stored = await loadItem(store, schemas.correlationKey, keys.correlationKey(tenant, hash));
    const value = { hash, tenant, incident: id, until: addSeconds(now, windowSeconds) };
    const claim = upsertItem(schemas.correlationKey, keys.correlationKey(tenant, hash), stored, value);
    if (stored === undefined || stored.value.incident === id) return { claim };
    const other = (await loadItem(store, schemas.incident, keys.incident(tenant, stored.value.incident)))?.value;
    // An old escalated incident must not absorb a new outage: nobody would be notified.
    const isCurrent = other?.status !== 'escalated' || stored.value.until > now;
    return {
      claim,
      other: other && isCurrent && !hasEnded(other.status) && hasFiringAlerts(other) ? other : undefined,
    };
  };

  const writes: Write[] = [];
  const [root] = findings;
  if (root !== undefined) {
    const { claim, other } = await loadOwner(hashCause(incident, root));
    const title = `${root.cause.title} (${formatResource(root.object)})`;
    if (other === undefined || !hasFinding(other, root)) writes.push(claim);
    else if (coversFindings(other, incident, root))
      return { owner: { incident: other.id, reason: `same root cause: ${title}`, title }, writes: [] };
  }
  const workloads = listCommonWorkloads(cluster, alerts);
  for (const workload of workloads) {
    const key = toTargetKey(workload);
    const { claim, other } = await loadOwner(hashJson([incident.cluster ?? '', project, 'workload', key]));
    if (other !== undefined) {
      const isIncomplete = !findings.every((finding) => hasFinding(other, finding));
      return {
        owner: { incident: other.id, reason: `same workload: ${formatResource(workload)}`, isIncomplete },
        writes: [],
      };
    }
    // An Ingress with several backends must not collect the unrelated faults of all of them.
    if (workloads.length === 1) writes.push(claim);
  }
  return { writes };
}

/**
 * If other incidents handle every finding of a scan, returns the first of them. Otherwise returns the writes that make
 * the scan the owner of the rest. Commit them with the diagnosis.
 */
export async function findScanOwner(
  store: Store,
  incident: Incident,
  now: Instant,
): Promise<{ owner?: Incident | undefined; writes: Write[] }> {
  const { id, tenant, diagnosis: { findings = [] } = {} } = incident;
  if (!isScan(incident) || findings[0] === undefined) return { writes: [] };
  const own = await selectOwnFindings(store, incident, findings);
  if (own.length === 0) return { owner: await findOwner(store, incident, findings[0]), writes: [] };
  const writes: Write[] = [];
  for (const hash of new Set(own.map((finding) => hashScannedCause(incident, finding)))) {
    const key = keys.correlationKey(tenant, hash);
    const stored = await loadItem(store, schemas.correlationKey, key);
    writes.push(upsertItem(schemas.correlationKey, key, stored, { hash, tenant, incident: id, until: now }));
  }
  return { writes };
}

const maxBackends = 10;

/** Lists the workloads that every alert may be about. An alert of an ingress controller can also name the Service. */
function listCommonWorkloads(cluster: ClusterState, alerts: readonly Alert[]): Target[] {
  const distinct = new Map(alerts.map((alert) => [JSON.stringify([getAlertResource(alert), alert.service]), alert]));
  const [first = [], ...rest] = [...distinct.values()].map((alert) => {
    const resource = getAlertResource(alert);
    const all = resource ? listResourceWorkloads(cluster, resource) : [];
    if (all.length < 2 || alert.service === undefined) return all;
    const named = listResourceWorkloads(cluster, { kind: 'Service', namespace: alert.namespace, name: alert.service });
    return named.length > 0 ? named : all;
  });
  return first
    .filter((workload) => rest.every((others) => others.includes(workload)))
    .slice(0, maxBackends)
    .map(toTarget);
}

/** Incidents that a user created stay separate. So do those about a whole namespace or cluster, where any finding attaches. */
const isMergeable = ({ source, splitFrom, resource, workload }: Incident): boolean =>
  source !== 'manual' && splitFrom === undefined && (resource ?? workload) !== undefined && resource?.name !== '*';

/** Only a name links such an alert to the cluster. It may be about a function or a VM with the same name. */
const isLocatedByGuess = ({ isClusterAssumed, namespace }: Alert): boolean =>
  isClusterAssumed === true && namespace === undefined;

/** A merge must not hide a second problem on another object. */
const coversFindings = (owner: Incident, { diagnosis }: Incident, root: Finding): boolean =>
  (diagnosis?.findings ?? []).every(
    (finding) => hasFinding(owner, finding) || toTargetKey(finding.object) === toTargetKey(root.object),
  );

/**
 * Merges an incident into its owner. The owner of a root cause is renamed after it.
 *
 * @returns False if one of them has ended in the meantime.
 */
export async function mergeIntoOwner(
  store: Store,
  { tenant, incident, now }: StepInput,
  { incident: target, ...details }: RootCauseOwner,
): Promise<boolean> {
  try {
    await mergeIncidents(store, {
      tenant,
      source: incident,
      target,
      actor: { kind: 'system', id: 'diagnose-incident' },
      now,
      ...details,
    });
    return true;
  } catch (error) {
    if (toMendgateError(error).code === 'Conflict') return false;
    throw error;
  }
}
