// What a diagnosis needs to recognize a fault that has returned because a deployment took its fix back.
import { isAwsResource } from '../../contracts/common/resource.ts';
import { addSeconds, type Instant, secondsBetween } from '../../contracts/common/time.ts';
import type { TemporaryFix } from '../../contracts/diagnosis/earlier-results.ts';
import type { Incident } from '../../contracts/incidents/incident.ts';
import { isHealthyAgain } from '../../contracts/remediation/remediation.ts';
import type { TemporaryChange } from '../../contracts/remediation/temporary-change.ts';
import { recentSeconds } from '../evidence/history/evidence.ts';
import type { Store } from '../platform/ports/storage.ts';
import { incidentPartition, indexes, keys, prefixes } from '../platform/store/keys.ts';
import { iterateList, listItems, loadItem } from '../platform/store/read.ts';
import { schemas } from '../platform/store/schemas.ts';
import { ranges } from './records.ts';

const maxFixes = 10;

/**
 * Loads the temporary fixes in an incident's project and place, latest first. That includes those which were overwritten
 * in the period of its evidence. The others may have been overwritten too, since they were last checked.
 */
export async function loadTemporaryFixes(store: Store, incident: Incident, now: Instant): Promise<TemporaryFix[]> {
  const range = { from: addSeconds(now, -recentSeconds), to: ranges.open.to };
  const query = { list: indexes.temporaryChanges(incident.tenant), range, limit: 100 };
  const changes = (await Array.fromAsync(iterateList(store, schemas.temporaryChange, query)))
    .map(({ value }) => value)
    .filter((change) => isNear(change, incident) && change.end?.type !== 'undone')
    .sort((a, b) => secondsBetween(a.since, b.since));
  const groups = [...Map.groupBy(changes, ({ proposal }) => proposal).values()].slice(0, maxFixes);
  return (await Promise.all(groups.map((group) => loadFix(store, group)))).flat();
}

const isNear = ({ project, cluster, resource }: TemporaryChange, incident: Incident): boolean =>
  project === incident.project &&
  (isAwsResource(resource) ||
    (cluster === incident.cluster && (resource.namespace ?? incident.namespace) === incident.namespace));

/** Returns nothing for a fix that is not known to have helped. */
async function loadFix(store: Store, changes: readonly TemporaryChange[]): Promise<TemporaryFix[]> {
  const { tenant, incident: id, proposal } = changes[0] as TemporaryChange;
  const partition = incidentPartition(tenant, id);
  const incident = (await loadItem(store, schemas.incident, keys.incident(tenant, id)))?.value;
  const remediations = await listItems(store, schemas.remediation, partition, prefixes.remediation);
  const { outcome, recovery } = remediations.find(({ value }) => value.proposal === proposal)?.value ?? {};
  const hasHelped = isHealthyAgain(outcome) || outcome === 'recurred' || recovery !== undefined;
  if (incident === undefined || !hasHelped || recovery === 'unrelated') return [];
  const findings = (await listItems(store, schemas.finding, partition, prefixes.finding)).map(({ value }) => value);
  const resources = findings.flatMap(({ analysis, affected = [] }) => [analysis.object, ...affected]);
  return [
    {
      incident: id,
      alert: incident.title,
      causes: findings.map(({ analysis }) => analysis.cause.id),
      resources: [...changes.map(({ resource }) => resource), ...resources],
      changes: changes.map(({ resource, fields, since, stopgap }) => ({ resource, fields, since, stopgap })),
    },
  ];
}
