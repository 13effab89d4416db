import type { KubeObject } from '../../../../contracts/kubernetes/core.ts';
import { listRoutesToService } from '../../../evidence/cluster/network/routes.ts';
import {
  listSelectedWorkloads,
  listServicePods,
  listWorkloadSummaries,
  type WorkloadSummary,
} from '../../../evidence/cluster/network/services.ts';
import { isReady } from '../../../evidence/cluster/pods/pod-state.ts';
import { getApplicationKey } from '../../../evidence/cluster/workloads/template-diff.ts';
import { findServiceCallers } from '../../../evidence/graph/inferred-edges.ts';
import { parseServices } from '../../../evidence/state/parse.ts';
import type { ClusterState } from '../../../evidence/types.ts';

const isNameLabel = (key: string): boolean => /^(?:app|name|k8s-app|.{1,200}\/name)$/.test(key);
const haveSameNameLabel = (workload: WorkloadSummary, other: WorkloadSummary): boolean =>
  Object.entries(workload.labels).some(([key, value]) => isNameLabel(key) && other.labels[key] === value);

/**
 * Whether a workload is the idle half of a blue-green deployment: another workload runs the same application under the
 * same name label, behind a Service that has ready pods and is in use.
 */
export function isBlueGreenStandby(cluster: ClusterState, candidate: KubeObject): boolean {
  const workloads = listWorkloadSummaries(cluster, candidate.metadata.namespace);
  const own = workloads.find(({ object }) => object === candidate);
  const services = cluster.list('Service', candidate.metadata.namespace);
  if (own === undefined || services.is === 'unknown') return false;
  const application = getApplicationKey(own.template);
  const others = workloads.filter(
    (other) =>
      other !== own &&
      other.hasReplicas &&
      getApplicationKey(other.template) === application &&
      haveSameNameLabel(own, other),
  );
  if (others.length === 0) return false;
  return parseServices(services.objects).valid.some(
    (service) =>
      listSelectedWorkloads(cluster, service).some((other) => others.includes(other)) &&
      hasReadyPods(cluster, service) &&
      listRoutesToService(cluster, service).length + findServiceCallers(cluster, service).length > 0,
  );
}

const hasReadyPods = (cluster: ClusterState, service: Parameters<typeof listServicePods>[1]): boolean => {
  const selectedPods = listServicePods(cluster, service);
  return selectedPods.is === 'found' && selectedPods.pods.some(isReady);
};
