import type { ExternalCheck } from '../../../../contracts/diagnosis/signals.ts';
import type { KubeObject, Service } from '../../../../contracts/kubernetes/core.ts';
import { parseServices } from '../../state/parse.ts';
import type { ClusterState } from '../../types.ts';
import { getRouteHosts, listRoutesToService } from '../network/routes.ts';
import { selectsWorkload } from '../network/services.ts';
import type { WorkloadView } from '../workloads/workload-view.ts';
import { filterFailingChecks, listHostChecks, listObjectChecks } from './checks.ts';

/** Lists the failing checks of a route, matched by object name or external hostname. */
export const listFailingRouteChecks = (cluster: ClusterState, route: KubeObject): ExternalCheck[] =>
  filterFailingChecks([
    ...new Set([
      ...listObjectChecks(cluster, route),
      ...listHostChecks(cluster, route.metadata.namespace, getRouteHosts(route)),
    ]),
  ]);

/** Lists the failing checks of all external routes to a Service. */
export const listFailingIngressChecks = (cluster: ClusterState, service: Service): ExternalCheck[] =>
  cluster.signals('checks', service.metadata.namespace).is === 'found'
    ? listRoutesToService(cluster, service).flatMap((route) => listFailingRouteChecks(cluster, route))
    : [];

/** Lists the failing checks of a workload's Services and their external routes. */
export function listFailingWorkloadChecks(cluster: ClusterState, view: WorkloadView): ExternalCheck[] {
  if (cluster.signals('checks', view.namespace).is !== 'found') return [];
  const listed = cluster.list('Service', view.namespace);
  const services =
    listed.is === 'found'
      ? parseServices(listed.objects).valid.filter((service) => selectsWorkload(service, view))
      : [];
  return services.flatMap((service) => [
    ...filterFailingChecks(listObjectChecks(cluster, { ...service, kind: 'Service' })),
    ...listFailingIngressChecks(cluster, service),
  ]);
}
