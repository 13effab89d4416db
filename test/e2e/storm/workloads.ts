import type { V1Pod, V1PodList } from '@kubernetes/client-node';
import { applyPatch, type Operation } from 'rfc6902';
import {
  type ControlPlane,
  createWorkloadClient,
  getContainerStatus,
  type KubeClient,
  pollUntil,
} from '../../../tools/k8s/kube.ts';
import {
  appConfig,
  containerName,
  faults,
  healthyDeployment,
  simulatorAnnotationPrefix,
} from '../../support/cluster/faults.ts';
import { writeFastConfig } from '../../support/process/fast-config.ts';

export const patience = { timeoutMs: 240_000, intervalMs: 500 };

/** Returns the `mendgate start` options for a control plane. */
export function buildServerArgs({ kubeconfigs }: ControlPlane, groupWaitSeconds: number): string[] {
  const config = writeFastConfig({
    workflow: { groupWaitSeconds },
    diagnosis: { ignoredAnnotations: [simulatorAnnotationPrefix, 'kwok.x-k8s.io/'] },
  });
  return [
    ...['--kubeconfig', kubeconfigs.mendgate, '--cluster', 'prod', '--default-config', config],
    ...['--context', 'reader', '--dry-run-context', 'dry-run', '--executor-context', 'executor'],
  ];
}

/** Creates a namespace with single-pod Deployments, and returns their names. */
export async function deployMany(
  admin: KubeClient,
  namespace: string,
  count: number,
  patch: readonly Operation[],
): Promise<string[]> {
  const kube = createWorkloadClient(admin, namespace, patience.timeoutMs);
  await kube.create('/api/v1/namespaces', { metadata: { name: namespace } });
  const account = `/api/v1/namespaces/${namespace}/serviceaccounts/default`;
  await pollUntil('the default service account', () => kube.exists(account), patience);
  await kube.create(`/api/v1/namespaces/${namespace}/configmaps`, appConfig);
  const names = Array.from({ length: count }, (_, index) => `app${index}`);
  for (const name of names) {
    const deployment = healthyDeployment(name);
    applyPatch(deployment, [...patch]);
    await kube.create(`/apis/apps/v1/namespaces/${namespace}/deployments`, deployment);
  }
  return names;
}

/** Waits until `count` pods match. */
export async function waitForPods(
  admin: KubeClient,
  namespace: string,
  count: number,
  matches: (pod: V1Pod) => boolean,
): Promise<void> {
  const isReached = async () => {
    const { text } = await admin('GET', `/api/v1/namespaces/${namespace}/pods`);
    return (JSON.parse(text) as V1PodList).items.filter(matches).length >= count;
  };
  await pollUntil(`${count} pods in ${namespace}`, isReached, patience);
}

/** Creates Deployments whose memory limit is too low, and waits until each has been OOMKilled repeatedly. */
export async function deployOutOfMemory(admin: KubeClient, namespace: string, count: number): Promise<string[]> {
  const names = await deployMany(admin, namespace, count, faults.oom.inject);
  await waitForPods(admin, namespace, count, (pod) => (getContainerStatus(pod, containerName)?.restartCount ?? 0) >= 2);
  return names;
}

/** Builds an alert about one pod of a Deployment. It has about 1 KB, like those of kube-prometheus. */
export function buildPodAlert(namespace: string, deployment: string, replica = 0) {
  const pod = `${deployment}-7d9c5b6f48-${replica.toString(36).padStart(5, '0')}`;
  const query =
    'max_over_time(kube_pod_container_status_waiting_reason{job="kube-state-metrics",namespace=~".*"}[5m]) >= 1';
  return {
    labels: {
      alertname: 'KubePodCrashLooping',
      namespace,
      pod,
      container: containerName,
      severity: 'warning',
      job: 'kube-state-metrics',
      service: 'monitoring-kube-state-metrics',
      instance: '10.0.1.40:8080',
      prometheus: 'monitoring/kube-prometheus-stack-prometheus',
    },
    annotations: {
      summary: 'Pod is crash looping.',
      description: `Pod ${namespace}/${pod} (${containerName}) is in waiting state (reason: "CrashLoopBackOff").`,
      runbook_url: 'https://runbooks.prometheus-operator.dev/runbooks/kubernetes/kubepodcrashlooping',
    },
    generatorURL: `http://kube-prometheus-stack-prometheus.monitoring:9090/graph?g0.expr=${encodeURIComponent(query)}`,
  };
}

/** Reads all pages of a list route. */
export async function listAll<T>(server: { get<R>(path: string): Promise<R> }, path: string): Promise<T[]> {
  const items: T[] = [];
  for (let query = ''; ;) {
    const page = await server.get<{ items: T[]; cursor?: string | null }>(`${path}?limit=100${query}`);
    items.push(...page.items);
    if (!page.cursor) return items;
    query = `&cursor=${encodeURIComponent(page.cursor)}`;
  }
}
