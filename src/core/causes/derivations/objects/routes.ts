import type { KubeObject, Service } from '../../../../contracts/kubernetes/core.ts';
import type { Derivation, DerivationContext } from '../../../actions/action.ts';
import { listKnown } from '../../../actions/edit.ts';
import { EditableRoute, exposesPort, NGINX_PREFIX } from '../../../actions/objects/routes.ts';
import { findSimilarName } from '../../../model/configuration/nearest-name.ts';
import { getServicesByName } from '../../../model/network/resolve.ts';
import { getRouteBackends } from '../../../model/network/routes.ts';
import { listWorkloadSummaries, type WorkloadSummary } from '../../../model/network/services.ts';
import { toCheckEvidence } from '../../../model/probes/checks.ts';
import { listFailingRouteChecks } from '../../../model/probes/route-checks.ts';
import { auxiliaryPortPattern } from '../../network/service-helpers.ts';
import { askInteger, askText, defineFix, findSubject, isServing, pickOnly, toSibling } from './define.ts';
import { deriveService, listServicesOf } from './services.ts';

const stripRole = (name: string): string => name.replace(/-(?:svc|service|api|server|app|http)$/, '');

const findNamesake = ({ analysis, cluster }: DerivationContext): WorkloadSummary | undefined =>
  listWorkloadSummaries(cluster, analysis.object.namespace).find(
    ({ object, hasReplicas }) => hasReplicas && object.metadata.name === analysis.facts.service,
  );

const recreateBackend = defineFix(['ingress.backend-missing'], 'service.create', (context) => {
  const { analysis, cluster } = context;
  const workload = findNamesake(context);
  if (
    workload === undefined ||
    analysis.facts.namespace !== analysis.object.namespace ||
    listServicesOf(cluster, workload).length > 0
  )
    return undefined;
  const { name } = workload.object.metadata;
  const fix = deriveService(cluster, name, workload, []);
  return fix && { ...fix, target: toSibling(analysis, 'Service', name) };
});

const correctBackend = defineFix(['ingress.backend-missing'], 'ingress.set-backend', (context) => {
  const { facts, object } = context.analysis;
  const route = findSubject(context);
  if (route === undefined || facts.namespace !== object.namespace) return undefined;
  const from = { service: String(facts.service) };
  const intended = findIntendedService(context, route, from.service);
  if (intended === undefined)
    return {
      params: { from },
      inputs: [askText('service', `The Service to use instead of ${from.service}`)],
      reason: 'No running Service is a clear replacement.',
    };
  const service = intended.metadata.name;
  const keepsPort = getRouteBackends(route).every(
    (backend) => backend.service !== from.service || exposesPort(intended, backend.port),
  );
  const port = keepsPort ? undefined : pickOnly(intended.spec.ports ?? [])?.port;
  return {
    params: { from, service, ...(port !== undefined && { port }) },
    reason: `${service} is the only running Service that matches the name of the backend, its workload or the route.`,
  };
});

function findIntendedService(context: DerivationContext, route: KubeObject, missing: string): Service | undefined {
  const { cluster, analysis } = context;
  const namesake = findNamesake(context);
  const candidates =
    namesake === undefined
      ? [...(getServicesByName(cluster, route.metadata.namespace)?.values() ?? [])]
      : listServicesOf(cluster, namesake);
  const services = candidates.filter((service) => isServing(cluster, service));
  if (namesake !== undefined) return pickOnly(services);
  const findByName = (name: string) =>
    pickOnly(services.filter(({ metadata }) => stripRole(metadata.name) === stripRole(name)));
  const others = getRouteBackends(route).filter(({ service }) => service !== missing);
  // A route that uses both api-v1 and api-v2 does not misspell either.
  const isOtherVersion = /\d$/.test(missing) && others.some(({ service }) => service === analysis.facts.suggested);
  if (isOtherVersion) return undefined;
  return (
    services.find(({ metadata }) => metadata.name === analysis.facts.suggested) ??
    findByName(missing) ??
    (others.length === 0 ? findByName(route.metadata.name.replace(/-(?:ingress|route)$/, '')) : undefined)
  );
}

const correctBackendPort = defineFix(
  ['ingress.backend-port-missing'],
  'ingress.set-backend',
  ({ analysis, cluster }) => {
    const { port: wrong = null, suggested } = analysis.facts;
    const service = String(analysis.facts.service);
    const ports = getServicesByName(cluster, analysis.object.namespace)?.get(service)?.spec.ports ?? [];
    const intended =
      pickOnly(ports.filter(({ targetPort }) => targetPort === wrong)) ??
      pickOnly(ports.filter(({ name = '' }) => !auxiliaryPortPattern.test(name)));
    const port = suggested ?? intended?.port;
    const params = { from: { service, port: wrong }, service };
    if (port === undefined)
      return {
        params,
        inputs: [askInteger('port', `One of the ports ${ports.map((item) => item.port).join(', ')}`)],
        reason: `${service} has several application ports.`,
      };
    return { params: { ...params, port }, reason: `Service ${service} exposes the application on port ${port}.` };
  },
);

const correctClass = defineFix(['ingress.class-missing'], 'ingress.set-class', ({ analysis, cluster }) => {
  const { suggested, class: requested } = analysis.facts;
  const names = listKnown(cluster, 'IngressClass', undefined).map(({ metadata }) => metadata.name);
  if (names.length === 0) return undefined;
  const isPrivate = (name: unknown) => /internal|private|vpn/.test(String(name));
  if (suggested === undefined || (isPrivate(requested) && !isPrivate(suggested)))
    return {
      params: {},
      inputs: [askText('className', `One of the classes ${names.slice(0, 10).join(', ')}`)],
      reason: 'The class decides who can reach the route.',
    };
  return {
    params: { className: suggested },
    reason: `${suggested} is the only class, or the only one with a nearly identical name.`,
  };
});

const correctPath = defineFix(['route.check-failing'], 'ingress.set-path', (context) => {
  const object = findSubject(context);
  if (object?.kind !== 'Ingress') return undefined;
  const rules = EditableRoute.safeParse(object).data?.spec.rules ?? [];
  const urls = listFailingRouteChecks(context.cluster, object)
    .filter((check) => /\b404\b/.test(toCheckEvidence(check).message))
    .flatMap(({ target }) => URL.parse(target.name) ?? []);
  const fixes = urls.flatMap(({ hostname: host, pathname }) =>
    rules
      .filter((rule) => rule.host === host)
      .flatMap(({ http }) => http?.paths ?? [])
      .flatMap(({ path: from = '/' }) => {
        const path = pathname.split('/').slice(0, from.split('/').length).join('/');
        // Paths that differ in a number are different API versions.
        const isTypo =
          findSimilarName(from, [path]) !== undefined && from.replace(/\D/g, '') === path.replace(/\D/g, '');
        return isTypo
          ? [{ params: { host, from, path }, reason: `${pathname} returns 404 and nearly matches this rule.` }]
          : [];
      }),
  );
  return pickOnly(fixes);
});

const readNginxSetting = (context: DerivationContext, name: string): string | undefined =>
  findSubject(context)?.metadata.annotations?.[`${NGINX_PREFIX}${name}`];

const correctProtocol = defineFix(['ingress.protocol-mismatch'], 'ingress.set-proxy', (context) => {
  const route = findSubject(context);
  const log = context.analysis.evidence.map(({ message }) => message).join('\n');
  const backends = new Set(route && getRouteBackends(route).map(({ service }) => service));
  // Only nginx reads the annotation, and it would also change backends that work.
  if (backends.size !== 1 || !log.includes('upstream')) return undefined;
  const current = readNginxSetting(context, 'backend-protocol')?.toUpperCase() ?? 'HTTP';
  if (current.endsWith('S') && /wrong version number|packet length too long/.test(log))
    return {
      params: { protocol: current.slice(0, -1) },
      reason: 'The backend answers the TLS handshake in plain text.',
    };
  if (current === 'HTTP' && /sent to (?:an )?HTTPS/.test(log))
    return { params: { protocol: 'HTTPS' }, reason: 'The backend reports that it expects HTTPS.' };
  return {
    params: {},
    inputs: [askText('protocol', 'The protocol of the backend: HTTP, HTTPS, GRPC or GRPCS')],
    reason: `The backend does not speak ${current}.`,
  };
});

const raiseHeaderBuffer = defineFix(['ingress.response-headers-too-large'], 'ingress.set-proxy', (context) => {
  const current = readNginxSetting(context, 'proxy-buffer-size');
  if (current === undefined)
    return {
      params: { bufferKiB: 16 },
      reason: 'The response headers exceed the default buffer, which is 4k unless the controller overrides it.',
    };
  return {
    params: {},
    inputs: [askInteger('bufferKiB', 'The size of the largest response headers, in KiB')],
    reason: `The response headers exceed ${current}.`,
  };
});

/** Derives fixes for findings on Ingresses and HTTPRoutes. */
export const routeDerivations: readonly Derivation[] = [
  recreateBackend,
  correctBackend,
  correctBackendPort,
  correctClass,
  correctPath,
  correctProtocol,
  raiseHeaderBuffer,
];
