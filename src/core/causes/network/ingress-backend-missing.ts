import type { KubeObject, Service } from '../../../contracts/kubernetes/core.ts';
import { findSimilarName } from '../../model/configuration/nearest-name.ts';
import { createFinding, formatObjectRef } from '../../model/finding.ts';
import { getServicesByName, isKnownNamespace } from '../../model/network/resolve.ts';
import { getRouteBackends, type RouteBackend } from '../../model/network/routes.ts';
import { listWorkloadSummaries } from '../../model/network/services.ts';
import { ageSeconds } from '../../model/pods/pod-state.ts';
import type { Analyzer, ClusterState } from '../../model/types.ts';

/** A route is often applied just before its Service. */
const GRACE_SECONDS = 60;

interface InvalidBackend extends RouteBackend {
  resolved: Service | undefined;
  services: ReadonlyMap<string, Service>;
}

/** Returns the first backend whose Service or port, as selected by `missing`, does not exist. */
function findInvalidBackend(
  cluster: ClusterState,
  route: KubeObject,
  missing: 'service' | 'port',
): InvalidBackend | undefined {
  const age = ageSeconds(route.metadata.creationTimestamp, cluster.at);
  if (route.metadata.deletionTimestamp || (age !== undefined && age < GRACE_SECONDS)) return undefined;
  for (const backend of getRouteBackends(route)) {
    const services = getServicesByName(cluster, backend.namespace);
    // The AWS Load Balancer Controller treats this backend as an action defined in an annotation.
    if (services === undefined || backend.port === 'use-annotation') continue;
    // Skip namespaces that were not collected.
    if (backend.namespace !== route.metadata.namespace && !isKnownNamespace(cluster, backend.namespace)) continue;
    const resolved = services.get(backend.service);
    const isInvalid =
      missing === 'service' ? resolved === undefined : resolved !== undefined && !hasPort(resolved, backend.port);
    if (isInvalid) return { ...backend, resolved, services };
  }
  return undefined;
}

const hasPort = ({ spec }: Service, port: RouteBackend['port']): boolean =>
  port === undefined ||
  spec.ports === undefined ||
  spec.ports.some((candidate) => candidate.port === port || candidate.name === port);

/** Detects an Ingress or HTTPRoute whose backend Service does not exist. */
export const ingressBackendMissing: Analyzer = {
  id: 'ingress.backend-missing',
  title: 'Route backend Service does not exist',
  version: 1,
  failureModes: [41, 48],
  kinds: ['Ingress', 'HTTPRoute'],
  requiredKinds: ['Service'],
  recommendations: ['ingress.set-backend', 'reference.create'],
  analyze(cluster, candidate) {
    const invalid = findInvalidBackend(cluster, candidate, 'service');
    if (invalid === undefined) return { is: 'healthy' };
    const { service, namespace, path, services } = invalid;
    const similar = findSimilarName(service, [...services.keys()]);
    const hasWorkload = listWorkloadSummaries(cluster, namespace).some(
      (workload) => workload.object.metadata.name === service,
    );
    return createFinding(ingressBackendMissing, cluster, {
      view: candidate,
      confidence: 0.93,
      evidence: [
        { from: formatObjectRef(candidate), message: `${path} routes to Service ${service}` },
        { from: `service/${namespace}/${service}`, message: 'does not exist' },
      ],
      facts: { service, namespace, ...(similar === undefined ? {} : { suggested: similar }) },
      // If the missing Service has its own finding, that is the root cause.
      causedBy: [{ kind: 'Service', namespace, name: service }],
      recommendations: [
        ...(similar === undefined
          ? []
          : [
              {
                id: 'ingress.set-backend' as const,
                message: `Route ${path} to ${similar} instead of ${service}`,
                params: { service: similar },
              },
            ]),
        {
          id: 'reference.create',
          message: hasWorkload
            ? `Recreate Service ${service}. Its workload still exists`
            : `Create Service ${service}, or remove ${path} from ${candidate.metadata.name}`,
        },
      ],
    });
  },
};

/** Detects an Ingress or HTTPRoute whose backend port is not defined on the Service. */
export const ingressPortMissing: Analyzer = {
  id: 'ingress.backend-port-missing',
  title: 'Route uses a port that the Service does not expose',
  version: 1,
  failureModes: [42, 48],
  kinds: ['Ingress', 'HTTPRoute'],
  requiredKinds: ['Service'],
  recommendations: ['ingress.set-backend'],
  analyze(cluster, candidate) {
    const invalid = findInvalidBackend(cluster, candidate, 'port');
    if (invalid?.resolved === undefined || invalid.port === undefined) return { is: 'healthy' };
    const { service, port, path, resolved } = invalid;
    const ports = resolved.spec.ports ?? [];
    const similarName =
      typeof port === 'string'
        ? findSimilarName(
            port,
            ports.flatMap((item) => item.name ?? []),
          )
        : undefined;
    const suggested = similarName ?? (ports.length === 1 ? ports[0]?.port : undefined);
    const declared = ports
      .map((item) => (item.name === undefined ? `${item.port}` : `${item.name} ${item.port}`))
      .join(', ');
    return createFinding(ingressPortMissing, cluster, {
      view: candidate,
      confidence: 0.94,
      evidence: [
        { from: formatObjectRef(candidate), message: `${path} routes to port ${port} of Service ${service}` },
        { from: formatObjectRef(resolved), message: `exposes port ${declared}` },
      ],
      facts: { service, port, ...(suggested === undefined ? {} : { suggested }) },
      recommendations: [
        {
          id: 'ingress.set-backend',
          message: `Route ${path} to port ${suggested ?? declared} of ${service}`,
          ...(suggested === undefined ? {} : { params: { port: suggested } }),
        },
      ],
    });
  },
};
