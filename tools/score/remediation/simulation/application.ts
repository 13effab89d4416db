import type { V1Container, V1Pod, V1Probe } from '@kubernetes/client-node';
import { parseQuantity } from '../../../../src/shared/kubernetes/quantity.ts';
import type { NamespaceView } from './cluster-cache.ts';
import { appPort, findConnectionError } from './network.ts';
import {
  containerConfigError,
  imagePullError,
  oomKilled,
  type PodBehavior,
  readinessFailure,
  restartedByProbe,
  runningPod,
  volumeFailure,
} from './pods/behaviors.ts';

/** A container and its surroundings. */
export interface ContainerContext {
  pod: V1Pod;
  container: V1Container;
  /** The environment with which the process started. */
  env: Record<string, string | undefined>;
  view: NamespaceView;
  /** Whether the pod existed before the alert. */
  isOriginal: boolean;
}

/** What a simulated application needs. The general checks apply to every pod, so a fix can also break one. */
export interface Application {
  /** Defaults to 90Mi. */
  memory?: string;
  /** CPU usage of all replicas together. Defaults to 20. */
  millicores?: number;
  /** Time until the port is open. */
  startupSeconds?: number;
  /** Returns how the container fails, if it does. */
  findFault?: (context: ContainerContext) => PodBehavior | false | undefined;
}

/** The memory that an application uses unless its scenario says otherwise. */
export const defaultMemory = '90Mi';
/** The log of a healthy container. */
export const startupLog = ['level=info msg="starting"', `level=info msg="listening on :${appPort}"`];
/** Returns an image name. The registry has the tags 2.4.1 and 2.5.0. */
export const imageOf = (name: string, tag = '2.4.1'): string => `registry.example.com/shop/${name}:${tag}`;

/** Returns the first fault that a container meets, in the kubelet's order, or undefined if it works. */
export function findFault(context: ContainerContext, application: Application): PodBehavior | undefined {
  return (
    checkImage(context.container) ||
    checkReferences(context) ||
    application.findFault?.(context) ||
    checkMemory(context.container, application) ||
    checkProbes(context.container, application) ||
    checkDependencies(context)
  );
}

/** Resolves a container's variables against the current ConfigMaps. */
export function resolveEnv(container: V1Container, view: NamespaceView): ContainerContext['env'] {
  const env: ContainerContext['env'] = {};
  for (const { configMapRef } of container.envFrom ?? [])
    Object.assign(env, view.get('ConfigMap', configMapRef?.name)?.data);
  for (const { name, value, valueFrom } of container.env ?? []) {
    const ref = valueFrom?.configMapKeyRef;
    env[name] = ref ? view.get('ConfigMap', ref.name)?.data?.[ref.key] : value;
  }
  return env;
}

function checkImage({ name, image = '' }: V1Container): PodBehavior | undefined {
  return [imageOf(name), imageOf(name, '2.5.0')].includes(image) ? undefined : imagePullError('absent');
}

function checkReferences({ pod, container, env, view }: ContainerContext): PodBehavior | undefined {
  for (const { name, configMap } of pod.spec?.volumes ?? [])
    if (configMap && !view.get('ConfigMap', configMap.name))
      return volumeFailure(`MountVolume.SetUp failed for volume "${name}" : configmap "${configMap.name}" not found`);
  for (const { configMapRef } of container.envFrom ?? [])
    if (configMapRef && !view.get('ConfigMap', configMapRef.name))
      return containerConfigError(`configmap "${configMapRef.name}" not found`);
  for (const { name, valueFrom } of container.env ?? []) {
    const ref = valueFrom?.configMapKeyRef;
    if (ref && env[name] === undefined)
      return containerConfigError(`couldn't find key ${ref.key} in ConfigMap {namespace}/${ref.name}`);
  }
  return undefined;
}

/** Whether a quantity is set and lower than `needed`. */
export const isBelow = (quantity: string | undefined, needed: string): boolean =>
  (parseQuantity(quantity) ?? Number.POSITIVE_INFINITY) < (parseQuantity(needed) ?? 0);

function checkMemory(container: V1Container, { memory = defaultMemory }: Application): PodBehavior | undefined {
  return isBelow(container.resources?.limits?.memory, memory) ? oomKilled({ log: startupLog.slice(0, 1) }) : undefined;
}

function checkProbes(container: V1Container, { startupSeconds = 0 }: Application): PodBehavior | undefined {
  const { startupProbe, livenessProbe, readinessProbe } = container;
  const first = startupProbe ?? livenessProbe;
  const { initialDelaySeconds = 0, periodSeconds = 10, failureThreshold = 3 } = first ?? {};
  if (first && initialDelaySeconds + periodSeconds * failureThreshold < startupSeconds) {
    const log = ['level=info msg="starting"', 'level=info msg="loading the search index"'];
    return restartedByProbe(startupProbe ? 'Startup' : 'Liveness', describeRefusal(appPort, '/healthz'), { log });
  }
  for (const [name, probe] of [
    ['Startup', startupProbe],
    ['Liveness', livenessProbe],
  ] as const) {
    const error = findProbeError(container, probe);
    if (error) return restartedByProbe(name, error, { log: startupLog });
  }
  const error = findProbeError(container, readinessProbe);
  return error === undefined ? undefined : readinessFailure(error, { log: startupLog });
}

/** Returns the kubelet's message for an HTTP probe of a closed port. */
const describeRefusal = (port: unknown, path: string): string =>
  `Get "http://{ip}:${port}${path}": dial tcp {ip}:${port}: connect: connection refused`;

function findProbeError(container: V1Container, probe: V1Probe | undefined): string | undefined {
  const handler = probe?.httpGet ?? probe?.tcpSocket;
  if (handler === undefined) return undefined;
  const { path = '/healthz' } = probe?.httpGet ?? {};
  const port = container.ports?.find(({ name }) => name === handler.port)?.containerPort ?? handler.port;
  if (port !== appPort) return describeRefusal(port, path);
  return path === '/healthz' ? undefined : 'HTTP probe failed with statuscode: 404';
}

/** An application calls every variable that ends in `_URL`. It logs failures and stays ready. */
function checkDependencies({ pod, env, view }: ContainerContext): PodBehavior | undefined {
  for (const [name, url = ''] of Object.entries(env)) {
    const error = name.endsWith('_URL') && findConnectionError(view, pod, url);
    if (error)
      return runningPod({
        log: [...startupLog, ...Array(8).fill(`ERROR request failed: Get "${url}/v1/items": ${error}`)],
      });
  }
  return undefined;
}
