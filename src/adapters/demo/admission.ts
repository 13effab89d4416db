import { isDeepStrictEqual } from 'node:util';
import * as z from 'zod';
import { MendgateError } from '../../contracts/common/errors.ts';
import { type Container, Deployment, KubeObject, Pod, Service } from '../../contracts/kubernetes/core.ts';
import { parseQuantity } from '../../shared/kubernetes/quantity.ts';
import { applyDeploymentDefaults, applyServiceDefaults, applyTemplateDefaults } from './defaults.ts';
import * as schemas from './schemas.ts';

/** More pods would make reads slow. */
const maxReplicas = 100;

/**
 * Validates a Deployment update and applies defaults, as the API server does.
 *
 * @throws MendgateError `Unprocessable` for an invalid field, `Unavailable` for a feature that is not simulated.
 */
export function admitDeployment(object: KubeObject, before: Deployment): { object: Deployment; warnings: string[] } {
  checkImmutableFields(object, before);
  parseStrict(schemas.deployment, object);
  const deployment = applyDeploymentDefaults(parseStrict(Deployment, object));
  const { selector, template, replicas = 1 } = deployment.spec;
  if (!isDeepStrictEqual(selector, before.spec.selector))
    throwInvalid(object, 'spec.selector', 'Invalid value: field is immutable');
  const labels = template.metadata?.labels ?? {};
  if (!Object.entries(selector.matchLabels ?? {}).every(([key, value]) => labels[key] === value))
    throwInvalid(object, 'spec.template.metadata.labels', 'Invalid value: `selector` does not match template `labels`');
  const containers = template.spec.containers;
  checkContainers(object, containers, 'spec.template.spec.containers');
  if (template.spec.initContainers?.length)
    throwNotSimulated('initContainers', 'only regular containers are supported');
  if (Number(deployment.spec.minReadySeconds ?? 0) > 0) throwNotSimulated('minReadySeconds', 'remove the field');
  if (replicas > maxReplicas) throwNotSimulated(`more than ${maxReplicas} replicas`, 'use fewer replicas');
  return { object: deployment, warnings: findDuplicateEnvWarnings(containers, 'spec.template.spec.containers') };
}

/** Validates a ConfigMap update. Throws `Unprocessable` for an invalid field. */
export function admitConfigMap(object: KubeObject, before: KubeObject): KubeObject {
  checkImmutableFields(object, before);
  return parseStrict(KubeObject.extend({ data: z.record(z.string(), z.string()).default({}) }), object);
}

/** Validates a new Pod and returns its warnings. Throws `Unprocessable` for an invalid field. */
export function admitPod(object: KubeObject): string[] {
  parseStrict(schemas.pod, object);
  const pod = parseStrict(Pod, object);
  if (!/^[a-z0-9]([-.a-z0-9]{0,251}[a-z0-9])?$/.test(pod.metadata.name))
    throwInvalid(object, 'metadata.name', 'Invalid value: a lowercase RFC 1123 subdomain is needed');
  const { containers } = applyTemplateDefaults({ spec: pod.spec }).spec;
  checkContainers(object, containers, 'spec.containers');
  return findDuplicateEnvWarnings(containers, 'spec.containers');
}

/** Validates a Service update and applies defaults. Throws `Unprocessable` for an invalid field. */
export function admitService(object: KubeObject, before: Service): Service {
  checkImmutableFields(object, before);
  parseStrict(schemas.service, object);
  const service = applyServiceDefaults(parseStrict(Service, object));
  if (service.spec.clusterIP !== before.spec.clusterIP)
    throwInvalid(object, 'spec.clusterIP', 'Invalid value: field is immutable');
  const ports = service.spec.ports ?? [];
  if (ports.length === 0) throwInvalid(object, 'spec.ports', 'Required value');
  for (const [index, port] of ports.entries()) {
    if (ports.length > 1 && port.name === undefined)
      throwInvalid(object, `spec.ports[${index}].name`, 'Required value');
    if (
      ports.some(
        (other, otherIndex) => otherIndex < index && other.port === port.port && other.protocol === port.protocol,
      )
    )
      throwInvalid(object, `spec.ports[${index}]`, `Duplicate value: ${port.port}`);
  }
  return service;
}

/** Rejects changes to the fields that identify an object. */
function checkImmutableFields(object: KubeObject, before: KubeObject): void {
  const current: Record<string, unknown> = { ...object.metadata, apiVersion: object.apiVersion, kind: object.kind };
  const previous: Record<string, unknown> = { ...before.metadata, apiVersion: before.apiVersion, kind: before.kind };
  for (const field of ['apiVersion', 'kind', 'name', 'namespace', 'uid'])
    if (current[field] !== previous[field])
      throwInvalid(before, `metadata.${field}`, 'Invalid value: field is immutable');
}

function parseStrict<T>(schema: z.ZodType<T>, object: KubeObject): T {
  const parsed = schema.safeParse(object);
  if (parsed.success) return parsed.data;
  const issue = parsed.error.issues[0] ?? { code: 'custom', path: [], message: 'Invalid value' };
  const path = formatPath(issue.path);
  if (issue.code === 'unrecognized_keys') {
    const field = [path, issue.keys[0]].filter((part) => part !== '').join('.');
    throwInvalid(object, field, `strict decoding error: unknown field "${field}"`);
  }
  return throwInvalid(object, path, issue.message);
}

function checkContainers(object: KubeObject, containers: readonly Container[], path: string): void {
  for (const [index, container] of containers.entries()) {
    const containerPath = `${path}[${index}]`;
    if (containers.some((other, otherIndex) => otherIndex < index && other.name === container.name))
      throwInvalid(object, `${containerPath}.name`, `Duplicate value: "${container.name}"`);
    const { limits = {}, requests = {} } = container.resources ?? {};
    for (const [name, amount] of Object.entries(requests)) {
      const limit = parseQuantity(limits[name]);
      if (limit !== undefined && (parseQuantity(amount) ?? 0n) > limit)
        throwInvalid(
          object,
          `${containerPath}.resources.requests`,
          `Invalid value: "${amount}": must be less than or equal to ${name} limit of ${limits[name]}`,
        );
    }
    const names = (container.ports ?? []).map((port) => port.name);
    for (const [otherIndex, name] of names.entries())
      if (name !== undefined && names.indexOf(name) < otherIndex)
        throwInvalid(object, `${containerPath}.ports[${otherIndex}].name`, `Duplicate value: "${name}"`);
  }
}

const findDuplicateEnvWarnings = (containers: readonly Container[], path: string): string[] =>
  containers.flatMap((container, index) =>
    (container.env ?? []).flatMap(({ name }, otherIndex, env) =>
      env.findIndex((other) => other.name === name) < otherIndex
        ? [
            `${path}[${index}].env[${otherIndex}]: hides previous definition of "${name}", which may be dropped when using apply`,
          ]
        : [],
    ),
  );

function formatPath(path: readonly PropertyKey[]): string {
  return path.reduce<string>(
    (text, key) => (typeof key === 'number' ? `${text}[${key}]` : text === '' ? String(key) : `${text}.${String(key)}`),
    '',
  );
}

function throwInvalid(object: KubeObject, field: string, message: string): never {
  const text = message.startsWith('strict')
    ? message
    : `${object.kind} "${object.metadata.name}" is invalid: ${field}: ${message}`;
  throw new MendgateError('Unprocessable', text, 'The API server rejected the change. Update the plan.', { field });
}

/** Throws `Unavailable` for a Kubernetes feature that the demo cluster does not simulate. */
export function throwNotSimulated(feature: string, hint: string): never {
  throw new MendgateError('Unavailable', `not simulated: ${feature}`, `The demo cluster is a simulation: ${hint}.`, {
    absentFrom: 'simulation',
  });
}
