import * as z from 'zod';
import { Severity } from '../alerts/alert.ts';
import { nameSchema } from '../common/schema-names.ts';

/** The name of a manifest or service. It is safe to use in a file name. */
export const ServiceName = z
  .string()
  .regex(/^[A-Za-z0-9][\w.-]{0,127}$/, 'must start with a letter or digit and have only letters, digits, _, . and -');

// A value that comes from a variable is a string.
const numeric = (schema: z.ZodNumber) =>
  z.preprocess((value) => (typeof value === 'string' && /^[\d.]+$/.test(value) ? Number(value) : value), schema);

const Url = z
  .string()
  .max(2000)
  .refine((url) => /^https?:\/\/[^/\s]\S*$/.test(url) && URL.canParse(url), 'must be an http:// or https:// URL');
const Host = z
  .string()
  .max(253)
  .regex(/^(?:[\w.-]+|[\da-fA-F]*:[\da-fA-F]*:[\da-fA-F:.]*)$/, 'must be a host name or IP address, without a port');
const Port = numeric(z.int().min(1).max(65_535));
const Text = z.string().min(1).max(2000);
const Timeout = numeric(z.number().positive().max(120));
const ContainerName = z
  .string()
  .max(255)
  .regex(/^\w[\w.-]*(?:\/\w[\w.-]*)?$/, 'must be a container name, or PROJECT/SERVICE for Docker Compose');

const ProbeBase = z.strictObject({
  /** If only external probes fail, the service is degraded instead of failed. Defaults to `internal`. */
  scope: z.enum(['internal', 'external']).optional(),
  timeoutSeconds: Timeout.optional(),
  /** A slower success counts as degraded. */
  maxLatencyMs: numeric(z.int().min(1)).optional(),
});
/** Accepts a certificate that is untrusted or issued for another name. */
const insecure = z.boolean().optional();

/** One check of a service. `secret:NAME` references in `url`, `headers`, `body` and `command` are resolved on each run. */
export const Probe = z.discriminatedUnion('type', [
  ProbeBase.extend({
    type: z.literal('http'),
    url: Url,
    method: z.enum(['GET', 'HEAD', 'POST']).optional(),
    headers: z
      .record(z.string().regex(/^[\w-]{1,100}$/), z.string().regex(/^[ -~]{0,8000}$/, 'must be one line of ASCII text'))
      .optional(),
    body: Text.optional(),
    /** Defaults to 200-299. A redirect is followed unless its status is listed. */
    status: z.array(z.int().min(100).max(599)).min(1).max(20).optional(),
    contains: Text.optional(),
    insecure,
  }),
  ProbeBase.extend({ type: z.literal('tcp'), host: Host, port: Port }),
  ProbeBase.extend({
    type: z.literal('dns'),
    host: Host,
    /** Without `record` and `server`, the name is resolved as applications do, including /etc/hosts. */
    record: z.enum(['A', 'AAAA', 'CNAME', 'MX', 'NS', 'TXT']).optional(),
    server: z
      .string()
      .regex(/^[\da-fA-F.:[\]]{2,60}$/, 'must be an IP address with an optional port')
      .optional(),
    /** One of the answers must be equal to this. */
    answer: Text.optional(),
  }),
  ProbeBase.extend({
    type: z.literal('tls'),
    host: Host,
    port: Port.default(443),
    serverName: Host.optional(),
    minDays: numeric(z.int().min(0)).optional(),
    insecure,
  }),
  ProbeBase.extend({ type: z.literal('browser'), url: Url, contains: Text.optional(), insecure }),
  ProbeBase.extend({ type: z.literal('container'), name: ContainerName }),
  ProbeBase.extend({
    type: z.literal('command'),
    command: Text,
    directory: Text.optional(),
    contains: Text.optional(),
  }),
]);
export type Probe = z.infer<typeof Probe>;
nameSchema({ Probe }, 'One check of a service.');
/** The probe of one type. */
export type ProbeOf<T extends Probe['type']> = Extract<Probe, { type: T }>;

/** A monitored service. `container`, `url` and `externalUrl` are short forms of probes. */
export const Service = z.strictObject({
  name: ServiceName,
  container: ContainerName.optional(),
  url: Url.optional(),
  externalUrl: Url.optional(),
  probes: z.array(Probe).max(20).optional(),
  dependsOn: z.array(ServiceName).max(100).optional(),
  /** The severity of a failure. By default, it depends on how many services are affected. */
  severity: Severity.optional(),
  /** Offered as a fix when this service is the cause of an issue. */
  runbook: z
    .strictObject({
      name: ServiceName,
      params: z.record(z.string(), z.union([Text, z.number(), z.boolean()])).optional(),
    })
    .optional(),
});
export type Service = z.infer<typeof Service>;

/** The services to probe, after variables have been expanded. */
export const ServiceManifest = z.strictObject({
  name: ServiceName.default('services'),
  timeoutSeconds: Timeout.optional(),
  services: z.array(Service).min(1).max(2000),
});
export type ServiceManifest = z.infer<typeof ServiceManifest>;

/** Lists all probes of a service, in the order of their results. */
export function listProbes({ container, url, externalUrl, probes = [] }: Service): Probe[] {
  const shortForms: Probe[] = [];
  if (container !== undefined) shortForms.push({ type: 'container', name: container });
  if (url !== undefined) shortForms.push({ type: 'http', url });
  if (externalUrl !== undefined) shortForms.push({ type: 'http', url: externalUrl, scope: 'external' });
  return [...shortForms, ...probes];
}

/** Returns the names of a service's direct and indirect dependencies, nearest first. */
export function listDependencies(services: ReadonlyMap<string, Pick<Service, 'dependsOn'>>, name: string): Set<string> {
  const found = new Set(services.get(name)?.dependsOn);
  for (const dependency of found) for (const next of services.get(dependency)?.dependsOn ?? []) found.add(next);
  return found;
}
