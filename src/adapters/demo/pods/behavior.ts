import type { Container } from '../../../contracts/kubernetes/core.ts';
import { parseQuantity } from '../../../shared/kubernetes/quantity.ts';

/** What a simulated application needs in order to run. This is not visible through the API. */
export interface AppRequirements {
  /** Required memory. With a lower limit, the container is OOMKilled during startup. */
  memory?: string;
  /** The application eventually exceeds any memory limit. */
  leaks?: boolean;
  /** Requests per second: the demand before and after it rises, and what one ready pod can serve. */
  traffic?: { usual: number; peak: number; perPod: number };
  /** When `memory`, `leaks`, `data` and the peak of `traffic` take effect, in epoch milliseconds. */
  since?: number;
  /** Required environment variables. */
  env?: readonly string[];
  /** A key of a ConfigMap that is read at startup, with the values that it accepts. `value` is what a pod has read. */
  setting?: { configMap: string; key: string; accepted: readonly string[]; value?: string | undefined };
  /** Outside data that a variable selects. Only the value `usable` loads, and `errors` says why other values do not. */
  data?: { name: string; variable: string; usable: string; errors: Readonly<Record<string, string>> };
  /** The application serves pages that need every Service that its environment names, and logs each request. */
  hasAccessLog?: boolean;
  /** What a background worker logs in place of requests, and how long before `since`. */
  journal?: readonly { secondsBefore: number; line: string }[];
  /** If set, other images cannot be pulled, except `crashingImages`. */
  validImages?: readonly string[];
  /** Images that can be pulled but crash at startup. */
  crashingImages?: readonly string[];
  /** If set, a `command` that starts any other program fails. */
  programs?: readonly string[];
  /** The port that the application listens on. */
  listensOn?: number;
}
/** Requirements by container name. Unlisted containers have none. */
export type Behavior = Readonly<Record<string, AppRequirements>>;

/** The probe fields of a container. */
export type ProbeName = 'startupProbe' | 'livenessProbe' | 'readinessProbe';
/** A probe that targets the wrong port. */
export interface FailingProbe {
  probe: ProbeName;
  handler: 'httpGet' | 'tcpSocket' | 'grpc';
  /** Undefined if the named port does not exist. */
  port: number | undefined;
  configuredPort: number | string;
}
/** The ways in which a simulated container can fail. */
export type ContainerFailure =
  | { is: 'image' }
  | { is: 'start'; program: string }
  | { is: 'crash' }
  | { is: 'variable'; variable: string }
  | { is: 'setting'; key: string; value: string }
  | { is: 'data'; message: string }
  | { is: 'memory' }
  | { is: 'leak' }
  | { is: 'probes'; probes: FailingProbe[] };

/** Returns the first failure that a container would encounter, or undefined if it meets the requirements. */
export function findContainerFailure(
  container: Container,
  requirements: AppRequirements,
): ContainerFailure | undefined {
  const image = container.image ?? '';
  const crashes = requirements.crashingImages?.includes(image) ?? false;
  if (requirements.validImages !== undefined && !requirements.validImages.includes(image) && !crashes)
    return { is: 'image' };
  const [program] = container.command ?? [];
  if (program !== undefined && requirements.programs?.includes(program) === false) return { is: 'start', program };
  if (crashes) return { is: 'crash' };
  const variable = (requirements.env ?? []).find((name) => !hasEnvVar(container, name));
  if (variable !== undefined) return { is: 'variable', variable };
  const { key = '', value = '', accepted } = requirements.setting ?? {};
  if (accepted?.includes(value) === false) return { is: 'setting', key, value };
  const message = requirements.data && findDataError(container, requirements.data);
  if (message !== undefined) return { is: 'data', message };
  const limit = parseQuantity(container.resources?.limits?.memory);
  const memory = parseQuantity(requirements.memory);
  if (limit !== undefined && memory !== undefined && memory > limit) return { is: 'memory' };
  if (limit !== undefined && requirements.leaks) return { is: 'leak' };
  const probes = findFailingProbes(container, requirements.listensOn);
  return probes.length === 0 ? undefined : { is: 'probes', probes };
}

const hasEnvVar = (container: Container, name: string): boolean =>
  (container.env ?? []).some((item) => item.name === name && (item.valueFrom !== undefined || !!item.value));

function findDataError(container: Container, data: NonNullable<AppRequirements['data']>): string | undefined {
  const value = container.env?.findLast(({ name }) => name === data.variable)?.value ?? '';
  if (value === data.usable) return undefined;
  return `cannot load ${data.name}: ${Object.hasOwn(data.errors, value) ? data.errors[value] : `"${value}" was not found`}`;
}

function findFailingProbes(container: Container, listensOn: number | undefined): FailingProbe[] {
  if (listensOn === undefined) return [];
  return (['startupProbe', 'livenessProbe', 'readinessProbe'] as const).flatMap((probe) =>
    (['httpGet', 'tcpSocket', 'grpc'] as const).flatMap((handler) => {
      const action = container[probe]?.[handler];
      if (action === undefined) return [];
      const port = resolvePort(container, action.port);
      return port === listensOn ? [] : [{ probe, handler, port, configuredPort: action.port }];
    }),
  );
}

/** Resolves a port to its number. Like the kubelet, looks up names in the same container. */
export function resolvePort(container: Container, port: number | string): number | undefined {
  if (typeof port === 'number') return port;
  return (container.ports ?? []).find((item) => item.name === port)?.containerPort;
}
