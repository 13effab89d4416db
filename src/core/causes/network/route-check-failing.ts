import type { KubeObject } from '../../../contracts/kubernetes/core.ts';
import type { Target } from '../../../contracts/remediation/plan.ts';
import { createFinding, formatObjectRef, toTarget } from '../../model/finding.ts';
import { getServicesByName } from '../../model/network/resolve.ts';
import { findIngressControllerServices, getRouteBackends } from '../../model/network/routes.ts';
import { listSelectedWorkloads } from '../../model/network/services.ts';
import { filterFailingChecks, listObjectChecks, toCheckEvidence } from '../../model/probes/checks.ts';
import { listFailingRouteChecks } from '../../model/probes/route-checks.ts';
import type { Analyzer, ClusterState } from '../../model/types.ts';

/** Reports a failed external check of a route. Findings on its backends or controller take precedence. */
export const routeCheckFailing: Analyzer = {
  id: 'route.check-failing',
  title: 'External check of a route fails although its backends are healthy',
  version: 1,
  category: 'symptom',
  failureModes: [92],
  kinds: ['Ingress', 'HTTPRoute'],
  requiredKinds: ['Service', 'Pod', 'ReplicaSet'],
  recommendations: ['ingress.set-backend', 'escalate'],
  analyze(cluster, candidate) {
    const failing = listFailingRouteChecks(cluster, candidate);
    if (failing.length === 0) return { is: 'healthy' };
    const backends = listBackendServices(cluster, candidate);
    // Direct checks of the Service also fail, so the Service is reported instead.
    if (backends.some((service) => filterFailingChecks(listObjectChecks(cluster, service)).length > 0))
      return { is: 'healthy' };
    const possibleCauses = [...backends, ...findIngressControllerServices(cluster, candidate)].flatMap(
      (service): Target[] => [
        toTarget({ ...service, kind: 'Service' }),
        ...listSelectedWorkloads(cluster, service).map(({ object }) => toTarget(object)),
      ],
    );
    const rules = getRouteBackends(candidate).map(({ path, service, port }) => `${path} to ${service}:${port ?? '?'}`);
    return createFinding(routeCheckFailing, cluster, {
      view: candidate,
      confidence: 0.5,
      evidence: [
        ...failing.slice(0, 3).map(toCheckEvidence),
        { from: formatObjectRef(candidate), message: `routes ${rules.slice(0, 5).join(', ') || 'to no backend'}` },
      ],
      facts: {},
      causedBy: possibleCauses,
      groupKey: failing.map(({ target }) => target.name).join(' '),
      recommendations: [
        {
          id: 'ingress.set-backend',
          message: `Compare the host, path and backend of ${candidate.metadata.name} with the failing request`,
        },
        { id: 'escalate', message: 'If they match, check the ingress controller and the network path to its address' },
      ],
    });
  },
};

const listBackendServices = (cluster: ClusterState, route: KubeObject) =>
  [
    ...new Set(
      getRouteBackends(route).map(({ namespace, service }) => getServicesByName(cluster, namespace)?.get(service)),
    ),
  ].flatMap((service) => (service === undefined ? [] : [{ ...service, kind: 'Service' as const }]));
