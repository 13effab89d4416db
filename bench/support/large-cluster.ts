import type { V1Deployment } from '@kubernetes/client-node';
import {
  appConfig,
  brokenDeployment,
  faultNames,
  faults,
  healthyDeployment,
} from '../../test/support/cluster/faults.ts';
import {
  type ControlPlane,
  createKubeClient,
  type KubeClient,
  pollUntil,
  startControlPlane,
  stopControlPlane,
} from '../../tools/k8s/kube.ts';

export const podCount = 5_000;
const replicas = 10;
const deployments = podCount / replicas;
const namespaces = 50;
const nodes = 100;
/** Every 50th Deployment is broken, so each fault occurs twice. */
const faultInterval = 50;
const concurrency = 8;

const getName = (n: number): string => `svc-${String(n).padStart(3, '0')}`;
const getNamespace = (n: number): string => `team-${String(n % namespaces).padStart(2, '0')}`;
const getFault = (n: number) => {
  const name = n % faultInterval === 0 ? faultNames[(n / faultInterval) % faultNames.length] : undefined;
  return name === undefined ? undefined : faults[name];
};
export const brokenDeployments: readonly string[] = Array.from({ length: deployments }, (_, n) => n)
  .filter((n) => getFault(n) !== undefined)
  .map((n) => `${getNamespace(n)}/${getName(n)}`);

/**
 * Runs a callback against a real control plane with 100 nodes, 50 namespaces and 500 Deployments of 10 pods. Ten
 * Deployments are broken.
 */
export async function withLargeCluster<T>(use: (controlPlane: ControlPlane) => Promise<T>): Promise<T> {
  const controlPlane = await startControlPlane({ nodes });
  try {
    await populateCluster(createKubeClient(controlPlane.kubeconfigs.admin));
    return await use(controlPlane);
  } finally {
    await stopControlPlane({ dir: controlPlane.dir });
  }
}

async function populateCluster(admin: KubeClient): Promise<void> {
  const create = async (path: string, body: unknown): Promise<void> => {
    const { code, text } = await admin('POST', path, body);
    if (code !== 201) throw new Error(`POST ${path}: ${code} ${text}`);
  };
  await runConcurrently(namespaces, async (n) => {
    const name = getNamespace(n);
    await create('/api/v1/namespaces', { metadata: { name } });
    await create(`/api/v1/namespaces/${name}/configmaps`, appConfig);
  });
  await runConcurrently(deployments, async (n) => {
    const [namespace, name, fault] = [getNamespace(n), getName(n), getFault(n)];
    const deployment =
      fault === undefined ? healthyDeployment(name, replicas) : brokenDeployment(name, fault, replicas);
    await create(`/apis/apps/v1/namespaces/${namespace}/deployments`, deployment);
    const spec = { selector: { app: name }, ports: [{ port: 80, targetPort: 'http' }] };
    await create(`/api/v1/namespaces/${namespace}/services`, { metadata: { name }, spec });
  });
  const isStable = async (): Promise<boolean> => {
    const { text } = await admin('GET', '/apis/apps/v1/deployments');
    const all = (JSON.parse(text) as { items: V1Deployment[] }).items;
    return (
      all.filter(({ status }) => status?.availableReplicas === replicas).length >=
      deployments - brokenDeployments.length
    );
  };
  await pollUntil('healthy Deployments to become available', isStable, { timeoutMs: 1_200_000 });
}

async function runConcurrently(count: number, work: (n: number) => Promise<void>): Promise<void> {
  let next = 0;
  const worker = async () => {
    while (next < count) await work(next++);
  };
  await Promise.all(Array.from({ length: concurrency }, worker));
}
