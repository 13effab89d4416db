// Decides with which other incidents an incident could turn out to share its cause.
import type { ClusterStateRecord } from '../../contracts/diagnosis/cluster-state.ts';
import { splitFindings } from '../../contracts/diagnosis/diagnosis.ts';
import type { Incident } from '../../contracts/incidents/incident.ts';
import type { KubeObject } from '../../contracts/kubernetes/core.ts';
import { listSuspectNodes } from '../diagnosis/collect/neighbor-namespaces.ts';
import { listResourceWorkloads } from '../diagnosis/subjects.ts';
import { findDeployer } from '../evidence/cluster/deployer.ts';
import { findDependencyPath } from '../evidence/graph/dependency-path.ts';
import { getClusterState } from '../evidence/state/cluster-state.ts';
import type { ClusterState } from '../evidence/types.ts';

/** The group of the incidents whose fault could be anywhere. */
const anywhere = 'anywhere';
/** Each group costs a write in the transaction of the diagnosis. */
const maxGroups = 6;

/**
 * Names what an incident could share a cause through: the namespaces on its path, the addresses that fail, the nodes that
 * could be at fault, and whatever deploys it from outside. A node on which its pods merely run is not among them.
 */
export function listStormGroups(incident: Incident, evidence: ClusterStateRecord): string[] {
  const { namespace, resource, diagnosis } = incident;
  if (namespace === undefined || evidence.reads.length === 0) return [anywhere];
  const cluster = getClusterState(evidence);
  const faults = splitFindings(diagnosis?.findings).flatMap(({ origin, object }) => (origin === 'llm' ? [] : object));
  const isLocated = faults.length > 0 && faults.every((fault) => fault.namespace !== undefined);
  const workloads = [...(resource ? [resource] : []), ...faults].flatMap((item) =>
    listResourceWorkloads(cluster, item),
  );
  const path = [...findDependencyPath(cluster, workloads).values()].map(({ target }) => target);
  const namespaces = [namespace, ...[...faults, ...path].flatMap((target) => target.namespace ?? [])];
  const groups = new Set([
    ...(isLocated ? [] : [anywhere]),
    ...namespaces.map((name) => `namespace ${name}`),
    ...listFailingHosts(cluster).map((host) => `host ${host}`),
    ...listSuspectNodes(cluster, namespace).map((node) => `node ${node}`),
    ...workloads.flatMap(nameOwner),
  ]);
  return (groups.size > maxGroups ? [...new Set([anywhere, ...groups])] : [...groups]).slice(0, maxGroups);
}

const listFailingHosts = ({ addressChecks = [] }: ClusterState): string[] =>
  addressChecks.filter(({ result }) => result !== 'works').map(({ host }) => host);

/** A Helm release is in the group of its namespace. */
function nameOwner(workload: KubeObject): string[] {
  const deployer = findDeployer(workload);
  if (deployer?.tool === 'gitops') return [`owner ${deployer.name}`];
  return deployer?.tool === 'helm' && deployer.namespace !== undefined ? [`namespace ${deployer.namespace}`] : [];
}
