// If two objects disagree, the one that changed is wrong. A fix that adapts the other one would spread the mistake.
import type { KubeObject, Service } from '../../../../contracts/kubernetes/core.ts';
import { findWorkload, getRevisions } from '../../../actions/workloads/workload.ts';
import { listSelectedWorkloads } from '../../../evidence/cluster/network/services.ts';
import { toTarget } from '../../../evidence/finding.ts';
import { findServiceCallers } from '../../../evidence/graph/inferred-edges.ts';
import type { ClusterState } from '../../../evidence/types.ts';
import { type FixValues, pickOnly } from '../fix.ts';
import { listPorts } from './services.ts';

/** Returns when an object was last edited, if that was in the past day or, for a workload, started a revision. */
function getEditTime(cluster: ClusterState, object: KubeObject): string | undefined {
  const workload = findWorkload({ cluster, target: toTarget(object) });
  const { current, earlier = [] } = 'refused' in workload ? {} : getRevisions(cluster, workload);
  if (current !== undefined) return earlier.length > 0 ? current.createdAt : undefined;
  const { name, namespace } = object.metadata;
  const changes = cluster.signals('changes', namespace);
  return (changes.is === 'found' ? changes.items : [])
    .filter(({ object: item }) => item.kind === object.kind && item.name === name && item.namespace === namespace)
    .flatMap(({ message, at }) => (message === 'created' ? [] : at))
    .sort()
    .at(-1);
}

/** Whether an object was edited after another one was created and last edited. */
export function wasEditedAfter(cluster: ClusterState, object: KubeObject, other: KubeObject): boolean {
  const [edited, otherEdited = other.metadata.creationTimestamp] = [object, other].map((item) =>
    getEditTime(cluster, item),
  );
  return Date.parse(edited ?? '') > Date.parse(String(otherEdited));
}

/** Gives a Service the port back that a client uses, unless another client has moved to the new port. */
export function restoreServicePort(cluster: ClusterState, service: Service, wanted: number): FixValues | undefined {
  const { ports = [] } = service.spec;
  const entry = pickOnly(ports) ?? pickOnly(ports.filter(({ targetPort }) => targetPort === wanted));
  if (entry === undefined) return undefined;
  const { port, targetPort = port } = entry;
  if (findServiceCallers(cluster, service).some(({ edge }) => edge.address.port === port)) return undefined;
  const declared = listSelectedWorkloads(cluster, service)
    .flatMap(listPorts)
    .map(({ number }) => number);
  // An omitted targetPort follows the port.
  const hasFollowed = targetPort === port && !declared.includes(port);
  return {
    target: toTarget(service),
    params: { port, newPort: wanted, targetPort: hasFollowed ? wanted : targetPort },
    source: 'linked',
    reason: `The Service changed, and its client still uses port ${wanted}. If the change was intended, update the client instead.`,
  };
}
