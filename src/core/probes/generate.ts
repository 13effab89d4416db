import { Document, isScalar, visit } from 'yaml';
import * as z from 'zod';
import { MendgateError } from '../../contracts/common/errors.ts';
import { type KubeObject, Service as KubeService } from '../../contracts/kubernetes/core.ts';
import type { Probe, Service } from '../../contracts/probes/manifest.ts';
import { readYaml, type Variables } from './manifest.ts';

const Scalar = z.union([z.string(), z.number()]).transform(String);
const ComposePort = z.union([
  Scalar,
  z.object({
    target: Scalar,
    published: Scalar.optional(),
    host_ip: z.string().optional(),
    protocol: z.string().optional(),
  }),
]);
const ComposeService = z.object({
  container_name: z.string().optional(),
  ports: z.array(ComposePort).nullish(),
  depends_on: z
    .union([z.array(z.string()), z.record(z.string(), z.object({ condition: z.string().optional() }).nullable())])
    .nullish(),
  profiles: z.array(z.string()).nullish(),
});
type ComposeService = z.infer<typeof ComposeService>;
const ComposeFile = z.object({ name: z.string().optional(), services: z.record(z.string(), ComposeService) });

const Backend = z.object({ service: z.object({ name: z.string() }).optional() });
const IngressRule = z.object({
  host: z.string().optional(),
  http: z.object({ paths: z.array(z.object({ path: z.string().default('/'), backend: Backend })) }).optional(),
});
const IngressSpec = z.object({
  rules: z.array(IngressRule).default([]),
  tls: z.array(z.object({ hosts: z.array(z.string()).default([]) })).default([]),
});

const httpPorts = [80, 3000, 5000, 8000, 8080];
/** The path is a guess, so any of these shows that the server works. */
const answeredStatuses = [200, 204, 301, 302, 303, 307, 308, 401, 403, 404];
const maxProbes = 10;

const buildHttpProbe = (url: string): Probe => ({ type: 'http', url, status: answeredStatuses });

function buildPortProbe(host: string, port: number, isHttp: boolean): Probe {
  return isHttp
    ? buildHttpProbe(`http://${host.includes(':') ? `[${host}]` : host}:${port}/`)
    : { type: 'tcp', host, port };
}

/**
 * Generates a manifest from a Compose file, without one-time jobs and services that need a profile.
 *
 * @param directory - The name of the file's directory, which is the default project name.
 * @throws MendgateError `InvalidInput` if the file is invalid or has no services.
 */
export function generateFromCompose(source: string, file: string, directory: string, variables: Variables): string {
  const { value, reject } = readYaml(source, file);
  const compose = ComposeFile.safeParse(value);
  if (!compose.success) throw reject(compose.error.issues);
  const expand = (text: string) => expandComposeVariables(text, variables);
  const name = variables.COMPOSE_PROJECT_NAME || expand(compose.data.name ?? '') || directory;
  const project = name.toLowerCase().replace(/^[^a-z\d]+|[^\w-]/g, '') || 'default';
  const all = Object.entries(compose.data.services);
  const jobs = all.flatMap(([, service]) => listJobs(service));
  const included = new Map(all.filter(([key, { profiles }]) => !jobs.includes(key) && !profiles?.length));
  const services = [...included].map(([key, service]): Service => {
    const dependsOn = listComposeDependencies(service).filter((dependency) => included.has(dependency));
    const probes = (service.ports ?? []).flatMap((port) => probePublishedPort(expand(toShortSyntax(port))));
    return {
      name: key,
      container: expand(service.container_name ?? '') || `${project}/${key}`,
      ...(dependsOn.length > 0 && { dependsOn }),
      ...(probes.length > 0 && { probes: probes.slice(0, maxProbes) }),
    };
  });
  return formatManifest(project, services, 'Run it on the Docker host.');
}

const listComposeDependencies = ({ depends_on: dependencies }: ComposeService): string[] =>
  Array.isArray(dependencies) ? dependencies : Object.keys(dependencies ?? {});

function listJobs({ depends_on: dependencies }: ComposeService): string[] {
  if (!dependencies || Array.isArray(dependencies)) return [];
  return Object.keys(dependencies).filter((name) => dependencies[name]?.condition === 'service_completed_successfully');
}

/** As in Compose, an unset variable is empty. */
function expandComposeVariables(text: string, variables: Variables): string {
  return text.replace(
    /\$(\w+)|\$\{(\w+)(?::?-([^{}]*)|:?\?[^{}]*)?\}/g,
    (_match, bare, braced, fallback = '') => variables[bare ?? braced] || fallback,
  );
}

function toShortSyntax(port: z.infer<typeof ComposePort>): string {
  if (typeof port === 'string') return port;
  return `${port.host_ip ?? ''}:${port.published ?? ''}:${port.target}/${port.protocol ?? 'tcp'}`;
}

/** UDP ports, ranges and ports that Docker picks at random get no probe. */
function probePublishedPort(mapping: string): Probe[] {
  const [, address = '', published, target] =
    /^(?:\[?([\da-f.:]*)\]?:)?([1-9]\d*):(\d+)(?:\/tcp)?$/.exec(mapping) ?? [];
  if (published === undefined) return [];
  const host = ['', '0.0.0.0', '::'].includes(address) ? 'localhost' : address;
  return [buildPortProbe(host, Number(published), httpPorts.includes(Number(target)))];
}

/**
 * Generates a manifest with an internal probe for each Service port and external probes for each Ingress route.
 *
 * @throws MendgateError `InvalidInput` if there is nothing to probe.
 */
export function generateFromCluster(
  name: string,
  objects: readonly KubeObject[],
  ingresses: readonly KubeObject[],
): string {
  const routes = Map.groupBy(ingresses.flatMap(listRoutes), ({ service }) => service);
  const services = objects.flatMap((object): Service[] => {
    const key = `${object.metadata.name}.${object.metadata.namespace}`;
    const internal = (KubeService.safeParse(object).data?.spec.ports ?? [])
      .filter(({ protocol = 'TCP' }) => protocol === 'TCP')
      .map((port) => buildPortProbe(`${key}.svc`, port.port, /^http(?:-|$)/.test(port.name ?? '') || port.port === 80));
    const external = (routes.get(key) ?? []).flatMap(({ probes }) => probes);
    const distinct = [...new Map(external.map((probe) => [JSON.stringify(probe), probe])).values()];
    const probes = [...internal.slice(0, maxProbes), ...distinct.slice(0, maxProbes)];
    return probes.length === 0 ? [] : [{ name: key, probes }];
  });
  return formatManifest(name, services, 'Names that end in .svc resolve only inside the cluster.');
}

function listRoutes(ingress: KubeObject): { service: string; probes: Probe[] }[] {
  const { rules = [], tls = [] } = IngressSpec.safeParse(ingress.spec).data ?? {};
  return rules.flatMap(({ host, http }) => {
    if (host === undefined || host.startsWith('*')) return [];
    const hasTls = tls.some(({ hosts }) => hosts.includes(host) || hosts.includes(host.replace(/^[^.]+/, '*')));
    return (http?.paths ?? []).map(({ path, backend }) => {
      // Some controllers accept patterns. Their literal prefix is the best guess.
      const prefix = /^\/[\w/-]*/.exec(path)?.[0] ?? '/';
      const probes: Probe[] = [
        { ...buildHttpProbe(`${hasTls ? 'https' : 'http'}://${host}${prefix}`), scope: 'external' },
      ];
      if (hasTls) probes.push({ type: 'tls', host, port: 443, scope: 'external' });
      return { service: `${backend.service?.name}.${ingress.metadata.namespace}`, probes };
    });
  });
}

function formatManifest(name: string, services: readonly Service[], note: string): string {
  if (services.length === 0)
    throw new MendgateError('InvalidInput', 'found no services to probe', 'Check the Compose file or the namespace.');
  const document = new Document({ name, services }, { aliasDuplicateObjects: false });
  document.commentBefore = ` Generated by \`mendgate services probe init\`. ${note}\n For stricter checks, point each HTTP probe at a health endpoint and remove its \`status\`.`;
  visit(document, {
    Seq(_key, list) {
      list.flow = list.items.every(isScalar);
    },
  });
  return document.toString({ flowCollectionPadding: false });
}
