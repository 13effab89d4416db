import { type Finding, splitFindings } from '../../contracts/diagnosis/diagnosis.ts';
import type { Incident } from '../../contracts/incidents/incident.ts';
import { hasEnded } from '../../contracts/incidents/lifecycle.ts';
import { toTargetKey } from '../evidence/format.ts';
import type { Store } from '../platform/ports/storage.ts';
import { hashJson } from '../platform/store/hash.ts';
import { indexes, keys } from '../platform/store/keys.ts';
import { loadItem, parseList } from '../platform/store/read.ts';
import { schemas } from '../platform/store/schemas.ts';

const maxNeighborsRead = 50;

/** Whether an incident has the same cause on the same object. */
export const hasFinding = ({ diagnosis }: Incident, finding: Finding): boolean =>
  splitFindings(diagnosis?.findings).some((other) => toCauseKey(other) === toCauseKey(finding));

/** Identifies a cause on an object. */
const toCauseKey = ({ object, cause }: Finding): string => `${cause.id}/${toTargetKey(object)}`;

/** Returns the correlation key under which an incident owns a root cause. */
export const hashCause = ({ cluster = '', project = '' }: Incident, finding: Finding): string =>
  hashJson([cluster, finding.object.account ?? '', finding.object.region ?? '', project, toCauseKey(finding)]);

/** A scan has keys of its own, so that alerts are never merged into it. */
export const hashScannedCause = (incident: Incident, finding: Finding): string =>
  hashJson(['scan', hashCause(incident, finding)]);

/** Whether a user opened the incident for a whole namespace, and it is investigated for the first time. */
export const isScan = ({ source, resource, workload, splitFrom, investigation }: Incident): boolean =>
  source === 'manual' && (resource ?? workload ?? splitFrom) === undefined && (investigation?.number ?? 1) === 1;

/** Returns the other active incident that handles a finding. A scan does so only until it is escalated. */
export async function findOwner(store: Store, incident: Incident, finding: Finding): Promise<Incident | undefined> {
  const { id, tenant } = incident;
  for (const hash of [hashCause(incident, finding), hashScannedCause(incident, finding)]) {
    const key = await loadItem(store, schemas.correlationKey, keys.correlationKey(tenant, hash));
    const other = key && (await loadItem(store, schemas.incident, keys.incident(tenant, key.value.incident)))?.value;
    if (other === undefined || other.id === id || (other.source === 'manual' && other.status === 'escalated')) continue;
    if (!hasEnded(other.status) && hasFinding(other, finding)) return other;
  }
  return undefined;
}

/** Leaves out the findings of a scan that other incidents handle. */
export async function selectOwnFindings(store: Store, incident: Incident, findings: Finding[]): Promise<Finding[]> {
  if (!isScan(incident)) return findings;
  const owners = await Promise.all(findings.map((finding) => findOwner(store, incident, finding)));
  return findings.filter((_, index) => owners[index] === undefined);
}

/**
 * Lists the IDs of the other active incidents whose root cause is a finding of this one. If it has no finding, lists
 * the recent ones in its namespace, because a fault can be invisible for a while after a restart.
 */
export async function listRelatedIncidents(store: Store, incident: Incident): Promise<string[]> {
  const { diagnosis } = incident;
  if (diagnosis?.findings.length === 0)
    return (await listNeighbors(store, incident)).flatMap((other) =>
      other.diagnosis?.findings.length ? other.id : [],
    );
  const related = new Set<string>();
  for (const finding of splitFindings(diagnosis?.findings)) {
    const owner = await findOwner(store, incident, finding);
    if (owner) related.add(owner.id);
  }
  return [...related];
}

/** Lists the other recent incidents in a namespace that are not resolved. */
export async function listNeighbors(
  store: Store,
  { id, tenant, project, cluster, namespace }: Incident,
): Promise<Incident[]> {
  if (namespace === undefined) return [];
  const { items } = await store.queryIndex({
    list: indexes.incidents(tenant),
    newestFirst: true,
    limit: maxNeighborsRead,
  });
  return parseList(schemas.incident, items)
    .map(({ value }) => value)
    .filter((other) => other.project === project && other.cluster === cluster && other.namespace === namespace)
    .filter((other) => other.id !== id && !hasEnded(other.status));
}
