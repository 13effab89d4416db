import type { Alert } from '../../../contracts/alerts/alert.ts';
import type { AlertQuery } from '../../../contracts/alerts/query.ts';
import { leadsToCluster } from '../../../contracts/aws/resources.ts';
import type { ClusterStateRecord } from '../../../contracts/diagnosis/cluster-state.ts';
import type { Incident } from '../../../contracts/incidents/incident.ts';
import type { KubeObject } from '../../../contracts/kubernetes/core.ts';
import type { StoredState } from '../../../contracts/store/items.ts';
import { addCountedLines } from '../../diagnosis/aws/to-aws.ts';
import { locateIncident } from '../../diagnosis/aws/to-cluster.ts';
import { loadClusterState, loadSharedState } from '../../diagnosis/collect/load.ts';
import { addPathEvidence, findRequestPath } from '../../diagnosis/collect/path-evidence.ts';
import { diagnose } from '../../diagnosis/diagnose.ts';
import { buildGraph } from '../../diagnosis/graph/graph.ts';
import { addAlertingPodLogs, hasLogStore } from '../../diagnosis/stored-logs/read.ts';
import { listAlertingPods } from '../../diagnosis/stored-logs/requests.ts';
import { locateAlerts, resolveScope } from '../../diagnosis/symptoms.ts';
import { toObjectKey, toTargetKey } from '../../evidence/format.ts';
import { getClusterState } from '../../evidence/state/cluster-state.ts';
import { listCommitRanges } from '../../planning/gitops/commits/list-commits.ts';
import { listRepositories } from '../../planning/gitops/repositories.ts';
import { meterAws, openIncidentSources } from '../../platform/access/evidence-sources/scan-budget.ts';
import type { Ports } from '../../platform/ports/ports.ts';
import { incidentPartition, prefixes } from '../../platform/store/keys.ts';
import { loadItems } from '../../platform/store/read.ts';
import { schemas } from '../../platform/store/schemas.ts';
import { loadRefusedWrites } from '../refused-writes.ts';
import { storeState } from './shared-read.ts';

type EvidencePorts = Pick<
  Ports,
  'store' | 'objects' | 'settings' | 'clusters' | 'aws' | 'evidence' | 'secrets' | 'git'
>;

/** The number of workloads whose commits are listed. */
const maxWorkloads = 2;

/**
 * Adds to a read, which other incidents may share, what follows from this incident's alerts: the stored logs of the
 * deleted pods that they name, the lines that an alarm has counted, a closer look at their path, the commits in the
 * releases of their workloads, and the errors of the plans that were refused.
 *
 * @returns The same state if there is nothing to add.
 */
export async function addIncidentEvidence(
  ports: EvidencePorts,
  incident: Incident,
  state: StoredState,
  queries: readonly AlertQuery[],
): Promise<StoredState> {
  const { store, objects } = ports;
  // An alarm's incident gets its cluster only with the diagnosis.
  const {
    tenant,
    id: session,
    project,
    cluster: source,
  } = leadsToCluster(incident.resource)
    ? locateIncident(incident, await loadClusterState(objects, state.sha256))
    : incident;
  if (source === undefined || state.reads === 0) return state;
  const [evidenceSources, repositories] = await Promise.all([
    openIncidentSources(ports, incident, { cluster: source, session }),
    listRepositories(store, tenant),
  ]);
  const stored = await loadItems(store, schemas.alert, incidentPartition(tenant, session), prefixes.alert);
  const alerts = stored.flatMap(({ value: { alert, fingerprint, resolvedAt } }) =>
    resolvedAt === undefined ? { ...alert, query: queries.find((query) => query.alert === fingerprint) } : [],
  );
  const pods = hasLogStore(evidenceSources) ? listAlertingPods(alerts) : [];

  const shared = await loadSharedState(objects, state.sha256);
  // An alert about an AWS resource can name a cluster that was not read.
  if (shared.reads.length === 0) return state;
  const counted = leadsToCluster(incident.resource)
    ? shared
    : await addCountedLines(meterAws(ports, incident), shared, incident, alerts);
  const path = findRequestPath(shared, { alerts });
  const refusedWrites = await loadRefusedWrites(store, incident);
  const own = refusedWrites.length === 0 ? counted : { ...counted, refusedWrites };
  if (path === undefined && pods.length === 0 && repositories.length === 0 && own === shared) return state;
  const reader = await ports.clusters.open(source, 'reader', { session });
  const settings = (await ports.settings.read(tenant, 'diagnosis')).value;
  const context = { ports, tenant, repositories, reader, state: getClusterState(shared), cluster: source, project };
  const released = repositories.length > 0 ? listSuspectWorkloads(shared, alerts) : [];
  const reading = { cluster: { ...reader, evidenceSources }, settings };
  const [withLogs, ...ranges] = await Promise.all([
    addAlertingPodLogs(reading, own, pods).then((record) => (path ? addPathEvidence(reading, record, path) : record)),
    ...released.map((workload) => listCommitRanges(context, workload)),
  ]);
  const commits = ranges.flat();
  const record = commits.length === 0 ? withLogs : { ...withLogs, commits };
  return record === shared ? state : storeState(objects, record);
}

/** Lists the workloads with a finding that explains the alerts, and then those that the alerts are about. */
function listSuspectWorkloads(evidence: ClusterStateRecord, alerts: readonly Alert[]): KubeObject[] {
  const { findings } = diagnose(evidence, { alerts });
  const graph = buildGraph(evidence, resolveScope(evidence, { alerts }));
  const alerting = locateAlerts(graph, { alerts }).objects;
  const keys = new Set([...findings.map(({ object }) => toTargetKey(object)), ...alerting.map(toObjectKey)]);
  return [...keys]
    .flatMap((key) => graph.workloads.find((workload) => toObjectKey(workload) === key) ?? [])
    .slice(0, maxWorkloads);
}
