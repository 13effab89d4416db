import type { V1Pod } from '@kubernetes/client-node';
import { createKubeClient } from '../../../k8s/api.ts';
import type { ControlPlane } from '../../../k8s/control-plane.ts';
import { isReady } from '../../../k8s/workloads.ts';
import { createObject } from '../changes.ts';
import { buildManifest } from '../manifests.ts';
import { type Application, defaultMemory } from './application.ts';
import type { NamespaceView } from './cluster-cache.ts';
import { type LocalServer, serve } from './proxy.ts';

const [group, version] = ['metrics.k8s.io', 'v1beta1'];
const apiVersion = `${group}/${version}`;
const discovery = {
  kind: 'APIResourceList',
  apiVersion: 'v1',
  groupVersion: apiVersion,
  resources: [{ name: 'pods', singularName: '', namespaced: true, kind: 'PodMetrics', verbs: ['get', 'list'] }],
};

type Source = { namespace: string; view: NamespaceView; kubelet: { application: Application } };

function listPodMetrics({ namespace, view, kubelet }: Source): object[] {
  const { millicores = 20, memory = defaultMemory } = kubelet.application;
  const pods = view.list('Pod').filter((pod: V1Pod) => isReady(pod) && pod.metadata?.labels?.app === 'api');
  return pods.map(({ metadata }) => ({
    metadata: { name: metadata?.name, namespace, labels: metadata?.labels },
    timestamp: new Date().toISOString(),
    window: '1s',
    containers: [{ name: 'api', usage: { cpu: `${Math.ceil(millicores / pods.length)}m`, memory } }],
  }));
}

/** Serves the usage of the `api` pods as an aggregated API, for the real HPA controller and for Mendgate. */
export async function startMetricsServer(plane: ControlPlane, sources: readonly Source[]): Promise<LocalServer> {
  const server = await serve(plane, async ({ pathname }) => {
    if (pathname === `/apis/${apiVersion}`) return { code: 200, text: JSON.stringify(discovery) };
    const match = /v1beta1(?:\/namespaces\/([^/]+))?\/pods$/.exec(pathname);
    if (match === null) return { code: 404, text: '{}' };
    const items = sources.filter(({ namespace }) => namespace === (match[1] ?? namespace)).flatMap(listPodMetrics);
    return { code: 200, text: JSON.stringify({ kind: 'PodMetricsList', apiVersion, metadata: {}, items }) };
  });
  const admin = createKubeClient(plane.kubeconfigs.admin);
  await createObject(
    admin,
    buildManifest('Service kube-system/metrics-server', { spec: { type: 'ExternalName', externalName: '127.0.0.1' } }),
  );
  const service = { namespace: 'kube-system', name: 'metrics-server', port: server.port };
  await createObject(admin, {
    apiVersion: 'apiregistration.k8s.io/v1',
    kind: 'APIService',
    metadata: { name: `${version}.${group}` },
    spec: { group, version, service, insecureSkipTLSVerify: true, groupPriorityMinimum: 100, versionPriority: 100 },
  });
  return server;
}
