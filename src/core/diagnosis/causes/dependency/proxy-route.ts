import * as z from 'zod';
import type { KubeObject, Service } from '../../../../contracts/kubernetes/core.ts';
import { citeObject } from '../../../../views/diagnosis/provenance.ts';
import { splitAtToken } from '../../../actions/objects/configuration.ts';
import { getServicesByName } from '../../../evidence/cluster/network/resolve.ts';
import { listBackendWorkloads, listWorkloadSummaries } from '../../../evidence/cluster/network/services.ts';
import { getWorkloadView } from '../../../evidence/cluster/workloads/workload-view.ts';
import { createFinding, type Evidence, toTarget } from '../../../evidence/finding.ts';
import { listConfigMapCallers } from '../../../evidence/graph/edges.ts';
import { getDataEntries, listMountedConfigMaps, readVariable } from '../../../evidence/settings/sources.ts';
import type { ClusterState } from '../../../evidence/types.ts';
import { defineCause } from '../cause.ts';
import { findSubject } from '../fixes/objects.ts';
import { named } from '../wording.ts';
import { findFailedRequests, getFirstLabel, isNamedAfter, minFailedRequests } from './failed-paths.ts';
import { type ProxyRoute, parseProxyRoutes } from './find-proxy-routes.ts';

/**
 * Detects a Service that a proxy does not route to, although requests for the path with its name fail. Applies only to
 * proxies that name other paths after their Services.
 */
export const proxyRouteWrong = defineCause({
  id: 'proxy.route-wrong-backend',
  title: 'Proxy does not route a path to its Service',
  summary: 'does not route a path to the Service that serves it',
  describe: ({ path, host, suggested }) => ({
    title: named`Path ${path} is routed to the wrong Service`,
    summary: named`routes ${path} to ${host} instead of ${suggested}`,
  }),
  kinds: ['ConfigMap'],
  requiredKinds: ['ConfigMap', 'Service', 'Pod'],
  facts: { suggested: z.string(), path: z.string().optional(), host: z.string().optional() },
  recommendations: ['configuration.set-value'],
  detect(cluster, candidate) {
    const { proxies, routes } = readRoutes(cluster, candidate);
    if (!routes.some(({ path, host }) => isNamedAfter(path, host))) return { is: 'healthy' };
    const services = getServicesByName(cluster, candidate.metadata.namespace) ?? new Map<string, Service>();
    for (const [name, service] of services) {
      const route = routes.find(({ path }) => isNamedAfter(path, name));
      // A backend that does not exist is reported as a wrong address.
      if (route && (isNamedAfter(route.path, route.host) || !services.has(getFirstLabel(route.host)))) continue;
      if (!route && routes.some(({ host }) => getFirstLabel(host) === name)) continue;
      const backends = listBackendWorkloads(cluster, service);
      if (backends.length === 0 || backends.some((backend) => proxies.includes(backend))) continue;
      const pods = proxies
        .map((proxy) => getWorkloadView(cluster, proxy))
        .flatMap((result) => (result.is === 'found' ? result.view.pods : []));
      const failures = [
        ...findFailedRequests(cluster, pods, name, (status) => isRoutingError(status, route)),
        ...findErrorCounts(cluster, service, route),
      ];
      if (failures.length === 0) continue;
      const observed = route ? `routes ${route.path} to ${route.host}` : `has no route to ${name}`;
      const current = route && services.get(getFirstLabel(route.host));
      return createFinding({
        view: candidate,
        confidence: route ? 'likely' : 'possible',
        evidence: [{ from: citeObject(candidate), message: observed }, ...failures.slice(0, 3)],
        facts: { path: route?.path, host: route?.host, suggested: name },
        causedBy: current ? [current, ...listBackendWorkloads(cluster, current)].map(toTarget) : [],
        affects: [...proxies, ...backends].map(toTarget),
        recommendations: [
          {
            id: 'configuration.set-value',
            message: `Route ${route?.path ?? 'the failing path'} to ${name} in ConfigMap ${candidate.metadata.name}, then reload the proxy`,
          },
        ],
      });
    }
    return { is: 'healthy' };
  },
  fixes: [
    {
      action: 'configuration.set-value',
      derive(context) {
        const { cluster, facts } = context;
        const configMap = findSubject(context);
        const route = configMap && readRoutes(cluster, configMap).routes.find(({ path }) => path === facts.path);
        const change = route?.redirect?.(facts.suggested);
        if (route === undefined || change === undefined || splitAtToken(route.file, change.replace).length !== 2)
          return undefined;
        // The route keeps its port.
        const services = getServicesByName(cluster, context.analysis.object.namespace);
        const listPorts = (host: string) =>
          services?.get(getFirstLabel(host))?.spec.ports?.map(({ port }) => port) ?? [];
        if (!listPorts(route.host).every((port) => listPorts(facts.suggested).includes(port))) return undefined;
        const reason = `Other paths lead to the Service of their name, and requests to ${route.path} fail.`;
        return { params: { key: route.key, ...change }, source: 'estimate', reason };
      },
    },
  ],
});

/** Reads the routes in a ConfigMap with the variables of the workloads that mount it. */
function readRoutes(cluster: ClusterState, configMap: KubeObject) {
  const { namespace, name } = configMap.metadata;
  const callers = new Set(listConfigMapCallers(cluster, configMap).map(({ workload }) => workload));
  const files = getDataEntries(configMap).filter(([, file]) => callers.size > 0 || /\$\{|\{\$/.test(file));
  const readers = (files.length === 0 ? [] : listWorkloadSummaries(cluster, namespace)).filter(
    ({ object, template, hasReplicas }) =>
      callers.has(object) || (hasReplicas && listMountedConfigMaps(template).includes(name)),
  );
  const [first] = readers;
  const routes = files.flatMap(([key, file]) =>
    first
      ? parseProxyRoutes(file, (variable) => readVariable(first.template, variable)).map((route) => ({
          ...route,
          key,
          file,
        }))
      : [],
  );
  return { proxies: readers.map(({ object }) => object), routes };
}

/** A wrong backend can fail in any way. Without a route, only "not found" is relevant. */
const isRoutingError = (status: number, route: ProxyRoute | undefined): boolean =>
  status === 404 || (route !== undefined && (status === 403 || status === 405 || status >= 500));

function findErrorCounts(cluster: ClusterState, { metadata }: Service, route: ProxyRoute | undefined): Evidence[] {
  const metrics = cluster.signals('metrics', metadata.namespace);
  return (metrics.is === 'found' ? metrics.items : []).flatMap(({ name, labels, value, values }) => {
    const count = Number(value ?? values?.at(-1)?.[1] ?? 0);
    if (name !== 'http_client_errors' || labels.window === 'baseline' || count < minFailedRequests) return [];
    if (!isNamedAfter(labels.path ?? '', metadata.name) || (!route && !Object.values(labels).includes('404')))
      return [];
    return [{ from: { label: `metric ${name}` }, message: `${count} failed calls to ${labels.path}` }];
  });
}
