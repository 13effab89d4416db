import { secondsBetween } from '../../../contracts/common/time.ts';
import type { ClusterStateRecord } from '../../../contracts/diagnosis/cluster-state.ts';
import type { DatabaseRead } from '../../../contracts/diagnosis/databases.ts';
import type { Incident } from '../../../contracts/incidents/incident.ts';
import { formatDatabase } from '../../../views/diagnosis/databases.ts';
import { loadClusterState } from '../../diagnosis/collect/load.ts';
import type { Ports } from '../../platform/ports/ports.ts';
import { incidentPartition, prefixes } from '../../platform/store/keys.ts';
import { loadItems } from '../../platform/store/read.ts';
import { schemas } from '../../platform/store/schemas.ts';

/** Adds to each failed read of a database when that database last answered Mendgate during an incident. */
export async function addEarlierAnswers(
  { store, objects }: Pick<Ports, 'store' | 'objects'>,
  { tenant, id }: Pick<Incident, 'tenant' | 'id'>,
  record: ClusterStateRecord,
): Promise<ClusterStateRecord> {
  const { databases = [] } = record;
  if (databases.every(({ result }) => result.is !== 'unknown')) return record;
  const evidence = await loadItems(store, schemas.evidence, incidentPartition(tenant, id), prefixes.evidence);
  const [latest] = evidence.map(({ value }) => value).sort((a, b) => secondsBetween(a.at, b.at));
  if (latest === undefined) return record;
  const earlier = await loadClusterState(objects, latest.sha256);
  function addAnswer(read: DatabaseRead): DatabaseRead {
    const before = earlier.databases?.find((other) => formatDatabase(other) === formatDatabase(read))?.result;
    const answeredAt = before && (before.is === 'unknown' ? before.answeredAt : earlier.at);
    return read.result.is === 'unknown' && answeredAt ? { ...read, result: { ...read.result, answeredAt } } : read;
  }
  return { ...record, databases: databases.map(addAnswer) };
}
