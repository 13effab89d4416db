import * as z from 'zod';
import type { KubeObject, Service } from '../../../../contracts/kubernetes/core.ts';
import { citeObject } from '../../../../views/diagnosis/provenance.ts';
import { exposesPort } from '../../../actions/objects/routes.ts';
import { correctTypo } from '../../../evidence/cluster/configuration/typos.ts';
import { getServicesByName, isKnownNamespace } from '../../../evidence/cluster/network/resolve.ts';
import { getRouteBackends, type RouteBackend } from '../../../evidence/cluster/network/routes.ts';
import { listWorkloadSummaries, type WorkloadSummary } from '../../../evidence/cluster/network/services.ts';
import { ageSeconds } from '../../../evidence/cluster/pods/pod-state.ts';
import { createFinding } from '../../../evidence/finding.ts';
import type { ClusterState } from '../../../evidence/types.ts';
import { defineCause } from '../cause.ts';
import { askInteger, askText, type FixContext, pickOnly } from '../fix.ts';
import { restoreServicePort, wasEditedAfter } from '../fixes/changed-side.ts';
import { findSubject, isServing, toSibling } from '../fixes/objects.ts';
import { deriveService, listServicesOf } from '../fixes/services.ts';
import { named } from '../wording.ts';
import { auxiliaryPortPattern } from './service-helpers.ts';

/** A route is often applied just before its Service. */
const graceSeconds = 60;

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
  if (route.metadata.deletionTimestamp || (age !== undefined && age < graceSeconds)) return undefined;
  for (const backend of getRouteBackends(route)) {
    const services = getServicesByName(cluster, backend.namespace);
    // The AWS Load Balancer Controller treats this backend as an action defined in an annotation.
    if (services === undefined || backend.port === 'use-annotation') continue;
    // Skip namespaces that were not collected.
    if (backend.namespace !== route.metadata.namespace && !isKnownNamespace(cluster, backend.namespace)) continue;
    const resolved = services.get(backend.service);
    const isInvalid =
      missing === 'service' ? resolved === undefined : resolved !== undefined && !exposesPort(resolved, backend.port);
    if (isInvalid) return { ...backend, resolved, services };
  }
  return undefined;
}

/** Detects an Ingress or HTTPRoute whose backend Service does not exist. */
export const ingressBackendMissing = defineCause({
  id: 'ingress.backend-missing',
  title: 'Route backend Service does not exist',
  summary: 'routes to a Service that does not exist',
  describe: ({ service }) => ({
    title: named`Backend Service ${service} does not exist`,
    summary: named`routes to Service ${service}, which does not exist`,
  }),
  kinds: ['Ingress', 'HTTPRoute'],
  requiredKinds: ['Service'],
  facts: { suggested: z.string().optional(), service: z.string(), namespace: z.string() },
  recommendations: ['ingress.set-backend', 'reference.create'],
  detect(cluster, candidate) {
    const invalid = findInvalidBackend(cluster, candidate, 'service');
    if (invalid === undefined) return { is: 'healthy' };
    const { service, namespace, path, services } = invalid;
    const similar = correctTypo(service, [...services.keys()]);
    const hasWorkload = listWorkloadSummaries(cluster, namespace).some(
      (workload) => workload.object.metadata.name === service,
    );
    return createFinding({
      view: candidate,
      confidence: 'confirmed',
      evidence: [
        { from: citeObject(candidate), message: `${path} routes to Service ${service}` },
        { from: citeObject({ kind: 'Service', namespace, name: service }), message: 'does not exist' },
      ],
      facts: { service, namespace, suggested: similar },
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
  fixes: [
    {
      action: 'service.create',
      derive: (context) => {
        const { analysis, facts, cluster } = context;
        const workload = findNamesake(context);
        if (
          workload === undefined ||
          facts.namespace !== analysis.object.namespace ||
          listServicesOf(cluster, workload).length > 0
        )
          return undefined;
        const { name } = workload.object.metadata;
        const fix = deriveService(cluster, name, workload, []);
        return fix && { ...fix, target: toSibling(analysis, 'Service', name) };
      },
    },
    {
      action: 'ingress.set-backend',
      derive: (context) => {
        const {
          facts,
          analysis: { object },
        } = context;
        const route = findSubject(context);
        if (route === undefined || facts.namespace !== object.namespace) return undefined;
        const from = { service: facts.service };
        const candidates = listSimilarServices(context);
        const keepsPort = (service: Service) =>
          getRouteBackends(route).every(
            (backend) => backend.service !== from.service || exposesPort(service, backend.port),
          );
        const intended = candidates.find(({ metadata }) => metadata.name === facts.suggested);
        if (intended === undefined) {
          const suggestions = candidates.slice(0, 5).map(({ metadata }) => metadata.name);
          const needsPort = candidates.length > 0 && !candidates.some(keepsPort);
          return {
            params: { from },
            inputs: [
              { ...askText('service', `The Service to use instead of ${from.service}`), suggestions },
              ...(needsPort ? [askInteger('port', 'The port of that Service')] : []),
            ],
            reason: 'No running Service is a clear replacement.',
          };
        }
        const service = intended.metadata.name;
        const port = keepsPort(intended) ? undefined : pickOnly(intended.spec.ports ?? [])?.port;
        return {
          params: { from, service, ...(port !== undefined && { port }) },
          source: 'typo',
          reason: `${service} is the only running Service with a nearly identical name.`,
        };
      },
    },
  ],
});

/** Detects an Ingress or HTTPRoute whose backend port is not defined on the Service. */
export const ingressPortMissing = defineCause({
  id: 'ingress.backend-port-missing',
  title: 'Route uses a port that the Service does not expose',
  summary: 'routes to a port that its Service does not expose',
  describe: ({ service, port }) => ({
    title: named`Service ${service} does not expose port ${port}`,
    summary: named`routes to port ${port} of Service ${service}, which does not expose it`,
  }),
  kinds: ['Ingress', 'HTTPRoute'],
  requiredKinds: ['Service'],
  facts: {
    suggested: z.union([z.string(), z.number()]).optional(),
    service: z.string(),
    port: z.union([z.string(), z.number()]),
  },
  recommendations: ['ingress.set-backend'],
  detect(cluster, candidate) {
    const invalid = findInvalidBackend(cluster, candidate, 'port');
    if (invalid?.resolved === undefined || invalid.port === undefined) return { is: 'healthy' };
    const { service, port, path, resolved } = invalid;
    const ports = resolved.spec.ports ?? [];
    const similarName =
      typeof port === 'string'
        ? correctTypo(
            port,
            ports.flatMap((item) => item.name ?? []),
          )
        : undefined;
    const suggested = similarName ?? (ports.length === 1 ? ports[0]?.port : undefined);
    const declared = ports
      .map((item) => (item.name === undefined ? `${item.port}` : `${item.name} ${item.port}`))
      .join(', ');
    return createFinding({
      view: candidate,
      confidence: 'confirmed',
      evidence: [
        { from: citeObject(candidate), message: `${path} routes to port ${port} of Service ${service}` },
        { from: citeObject(resolved), message: `exposes port ${declared}` },
      ],
      facts: { service, port, suggested },
      recommendations: [
        {
          id: 'ingress.set-backend',
          message: `Route ${path} to port ${suggested ?? declared} of ${service}`,
          ...(suggested === undefined ? {} : { params: { port: suggested } }),
        },
      ],
    });
  },
  fixes: [
    {
      action: 'service.set-port',
      derive: (context) => {
        const [service, { port }] = [findChangedService(context), context.facts];
        return service && typeof port === 'number' ? restoreServicePort(context.cluster, service, port) : undefined;
      },
    },
    {
      action: 'ingress.set-backend',
      derive: (context) => {
        const { analysis, facts, cluster } = context;
        const { port: wrong, suggested } = facts;
        const service = facts.service;
        const ports = getServicesByName(cluster, analysis.object.namespace)?.get(service)?.spec.ports ?? [];
        const intended =
          pickOnly(ports.filter(({ targetPort }) => targetPort === wrong)) ??
          pickOnly(ports.filter(({ name = '' }) => !auxiliaryPortPattern.test(name)));
        const port = suggested ?? intended?.port;
        const params = { from: { service, port: wrong }, service };
        if (port === undefined || findChangedService(context) !== undefined)
          return {
            params,
            inputs: [askInteger('port', `One of the ports ${ports.map((item) => item.port).join(', ')}`)],
            reason:
              port === undefined
                ? `${service} has several application ports.`
                : `${service} changed, and the route did not.`,
          };
        return {
          params: { ...params, port },
          source: 'linked',
          reason: `Service ${service} exposes the application on port ${port}.`,
        };
      },
    },
  ],
});

const stripRole = (name: string): string => name.replace(/-(?:svc|service|api|server|app|http)$/, '');

/** Returns the backend if it was edited after the route. */
function findChangedService(context: FixContext<{ service: string }>): Service | undefined {
  const { cluster, analysis, facts } = context;
  const [route, service] = [
    findSubject(context),
    getServicesByName(cluster, analysis.object.namespace)?.get(facts.service),
  ];
  return route && service && wasEditedAfter(cluster, service, route) ? service : undefined;
}

const findNamesake = ({ analysis, cluster, facts }: FixContext<{ service: string }>): WorkloadSummary | undefined =>
  listWorkloadSummaries(cluster, analysis.object.namespace).find(
    ({ object, hasReplicas }) => hasReplicas && object.metadata.name === facts.service,
  );

/** Lists the running Services of the missing backend's workload, or else those with a similar name. */
function listSimilarServices(context: FixContext<{ service: string; suggested: string | undefined }>): Service[] {
  const { analysis, cluster, facts } = context;
  const namesake = findNamesake(context);
  const candidates =
    namesake === undefined
      ? [...(getServicesByName(cluster, analysis.object.namespace)?.values() ?? [])].filter(
          ({ metadata: { name } }) => name === facts.suggested || stripRole(name) === stripRole(facts.service),
        )
      : listServicesOf(cluster, namesake);
  return candidates.filter((service) => isServing(cluster, service));
}
