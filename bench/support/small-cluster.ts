import { appConfig, faultNames, faults, healthyDeployment } from '../../test/support/cluster/faults.ts';
import {
  type ControlPlane,
  createKubeClient,
  createWorkloadClient,
  type KubeClient,
  patchTypes,
  pollUntil,
  startControlPlane,
  stopControlPlane,
} from '../../tools/k8s/kube.ts';

export const deployments = 20;
export const replicas = 10;
export const namespace = 'shop';
/** One broken Deployment per simulated fault. */
export const brokenDeployments: readonly string[] = faultNames.map((name) => `broken-${name}`);

/**
 * Runs a callback against a real control plane with 20 Deployments of 10 pods, each with a Service. Five are broken by
 * their second revision. The callback starts when all of their pods show symptoms.
 */
export async function withSmallCluster<T>(use: (controlPlane: ControlPlane) => Promise<T>): Promise<T> {
  const controlPlane = await startControlPlane({ nodes: 3 });
  try {
    await populateNamespace(createKubeClient(controlPlane.kubeconfigs.admin));
    return await use(controlPlane);
  } finally {
    await stopControlPlane({ dir: controlPlane.dir });
  }
}

/** Creates the namespace of {@link withSmallCluster}. */
export async function populateNamespace(admin: KubeClient): Promise<void> {
  const kube = createWorkloadClient(admin, namespace);
  const core = `/api/v1/namespaces/${namespace}`;
  await kube.create('/api/v1/namespaces', { metadata: { name: namespace } });
  await pollUntil('default service account', () => kube.exists(`${core}/serviceaccounts/default`), {
    timeoutMs: 30_000,
  });
  await kube.create(`${core}/configmaps`, appConfig);
  const names = [
    ...Array.from({ length: deployments - brokenDeployments.length }, (_, n) => `healthy-${n}`),
    ...brokenDeployments,
  ];
  const collection = `/apis/apps/v1/namespaces/${namespace}/deployments`;
  for (const name of names) {
    const deployment = healthyDeployment(name, replicas);
    // Replace all pods at once, so that a broken Deployment also has exactly ten.
    const strategy = { type: 'RollingUpdate', rollingUpdate: { maxSurge: 0, maxUnavailable: '100%' } };
    const ports = [{ port: 80, targetPort: 'http' }];
    await kube.create(`${core}/services`, { metadata: { name }, spec: { selector: { app: name }, ports } });
    await kube.create(collection, { ...deployment, spec: { ...deployment.spec, strategy } });
  }
  const within = 120_000;
  for (const name of names) await pollUntil(`${name} healthy`, () => kube.isHealthy(name), { timeoutMs: within });
  for (const fault of faultNames) {
    const path = `${collection}/broken-${fault}`;
    const { code, text } = await admin('PATCH', path, faults[fault].inject, { type: patchTypes.json });
    if (code !== 200) throw new Error(`PATCH ${path}: ${code} ${text}`);
  }
  for (const fault of faultNames) {
    const hasSymptom = async () => {
      const pods = await kube.pods(`broken-${fault}`);
      const app = pods.map(({ status }) => status?.containerStatuses?.find(({ name }) => name === 'app'));
      return app.length === replicas && app.every((status) => status && faults[fault].symptom.matches(status));
    };
    await pollUntil(`broken-${fault} shows its fault`, hasSymptom, { timeoutMs: within });
  }
}
