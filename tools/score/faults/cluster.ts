import { once } from 'node:events';
import { readFileSync } from 'node:fs';
import type { IncomingMessage } from 'node:http';
import { Agent, request } from 'node:https';
import { createInterface } from 'node:readline';
import { text } from 'node:stream/consumers';
import {
  KubeConfig,
  type KubernetesObject,
  type V1ConfigMap,
  type V1CronJob,
  type V1Deployment,
  type V1Ingress,
  type V1Pod,
  type V1Service,
  type V1StatefulSet,
} from '@kubernetes/client-node';
import type { Manifest } from './manifests.ts';

/** A test node has this address on the bridge `node0`, in a network of its own. */
export const nodeAddress = '10.200.0.1';
const nodeServer = `https://${nodeAddress}:6443`;

interface WatchedKinds {
  Pod: V1Pod;
  ConfigMap: V1ConfigMap;
  Service: V1Service;
  Ingress: V1Ingress;
  Deployment: V1Deployment;
  StatefulSet: V1StatefulSet;
  CronJob: V1CronJob;
}
const watchPaths: Record<keyof WatchedKinds, string> = {
  Pod: '/api/v1/pods',
  ConfigMap: '/api/v1/configmaps',
  Service: '/api/v1/services',
  Ingress: '/apis/networking.k8s.io/v1/ingresses',
  Deployment: '/apis/apps/v1/deployments',
  StatefulSet: '/apis/apps/v1/statefulsets',
  CronJob: '/apis/batch/v1/cronjobs',
};

/** An error response of the API server. */
export class ApiError extends Error {
  readonly status: number;

  constructor(status: number, message: string) {
    super(message);
    this.status = status;
  }
}

/** For `catch`: turns a 404 into undefined. */
export function ignoreNotFound(error: unknown): undefined {
  if (!(error instanceof ApiError && error.status === 404)) throw error;
  return undefined;
}

/** Returns the API path of an object. */
export function getApiPath({ apiVersion, kind, metadata: { namespace, name } }: Manifest): string {
  const scope = namespace === undefined ? '' : `/namespaces/${namespace}`;
  const plural = `${kind.toLowerCase()}${kind.endsWith('s') ? 'es' : 's'}`;
  return `/${apiVersion === 'v1' ? 'api' : 'apis'}/${apiVersion}${scope}/${plural}/${name}`;
}

/** An administrator's access to the test node. */
export interface Cluster extends Disposable {
  kubeconfig: string;
  /** Returns the response body. `PATCH` is a server-side apply. Throws {@link ApiError}. */
  send(method: string, path: string, body?: object): Promise<string>;
  /** Lists objects from a cache that watches keep current, so polling costs nothing. */
  list<Kind extends keyof WatchedKinds>(kind: Kind, namespaces: readonly string[]): WatchedKinds[Kind][];
}

/**
 * Reads the kubeconfig of the test node in whose network this process runs.
 *
 * @throws Error if it is for any other cluster.
 */
export function loadNodeConfig(kubeconfig: string): KubeConfig {
  const config = new KubeConfig();
  config.loadFromFile(kubeconfig);
  const server = config.getCurrentCluster()?.server;
  if (server !== nodeServer || !/^\s*node0:/m.test(readFileSync('/proc/net/dev', 'utf8')))
    throw new Error(
      `Refusing to inject faults into ${server}, which is not a test node. See tools/score/faults/README.md.`,
    );
  return config;
}

/** Connects to the test node. Throws like {@link loadNodeConfig}. */
export async function connectToNode(kubeconfig: string): Promise<Cluster> {
  const config = loadNodeConfig(kubeconfig);
  const { server, caData = '' } = config.getCurrentCluster() ?? {};
  const { certData = '', keyData = '' } = config.getCurrentUser() ?? {};
  const [ca, cert, key] = [caData, certData, keyData].map((data) => Buffer.from(data, 'base64'));
  const agent = new Agent({ ca, cert, key, keepAlive: true });

  async function open(method: string, path: string, body?: object): Promise<IncomingMessage> {
    const headers = { 'content-type': method === 'PATCH' ? 'application/apply-patch+yaml' : 'application/json' };
    const outgoing = request(`${server}${path}`, { method, agent, headers }).end(body && JSON.stringify(body));
    const [response] = (await once(outgoing, 'response')) as [IncomingMessage];
    const status = response.statusCode ?? 0;
    if (status >= 300) throw new ApiError(status, `${method} ${path}: ${(await text(response)).slice(0, 500)}`);
    return response;
  }

  const objects = new Map<string | undefined, KubernetesObject>();
  let isStale = false;
  for (const [kind, path] of Object.entries(watchPaths)) {
    const { items, metadata } = JSON.parse(await text(await open('GET', path)));
    for (const item of items) objects.set(item.metadata.uid, { ...item, kind });
    const query = `watch=1&resourceVersion=${metadata.resourceVersion}&timeoutSeconds=604800`;
    const lines = createInterface(await open('GET', `${path}?${query}`));
    lines.on('line', (line) => {
      const { type, object } = JSON.parse(line);
      if (type === 'DELETED') objects.delete(object.metadata.uid);
      else objects.set(object.metadata.uid, object);
    });
    for (const event of ['close', 'error'])
      lines.on(event, () => {
        isStale = true;
      });
  }
  return {
    kubeconfig,
    send: async (method, path, body) => text(await open(method, path, body)),
    list<Kind extends keyof WatchedKinds>(kind: Kind, namespaces: readonly string[]) {
      if (isStale) throw new Error('The API server closed a watch. Run the same command again to continue.');
      return [...objects.values()].filter(
        (object) => object.kind === kind && namespaces.includes(object.metadata?.namespace ?? ''),
      ) as WatchedKinds[Kind][];
    },
    [Symbol.dispose]: () => agent.destroy(),
  };
}

/** Creates or updates an object with server-side apply. */
export async function applyManifest(cluster: Cluster, manifest: Manifest): Promise<void> {
  await cluster.send('PATCH', `${getApiPath(manifest)}?fieldManager=deploy&force=true`, manifest);
}
