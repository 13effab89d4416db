import { buildManifest, createComponentBuilder } from '../manifests.ts';
import type { Manifest } from '../scenario.ts';

const addOn = createComponentBuilder({
  labels: (name) => ({ 'k8s-app': name }),
  selector: (name) => ({ 'k8s-app': name }),
});
const onAllNodes = { tolerations: [{ operator: 'Exists' }], priorityClassName: 'system-node-critical' };

/** Builds the components common to all clusters: a StorageClass, CoreDNS and kube-proxy. */
export const systemComponents = (storage: { class: string; driver: string }): Manifest[] => [
  buildManifest('Namespace kube-system'),
  buildManifest(`StorageClass ${storage.class}`, {
    provisioner: storage.driver,
    volumeBindingMode: 'WaitForFirstConsumer',
    allowVolumeExpansion: true,
  }),
  buildManifest('ConfigMap kube-system/coredns', {
    data: {
      Corefile:
        '.:53 {\n    errors\n    health\n    kubernetes cluster.local in-addr.arpa\n    forward . /etc/resolv.conf\n    cache 30\n}\n',
    },
  }),
  buildManifest(
    'Service kube-system/kube-dns',
    {
      spec: {
        selector: { 'k8s-app': 'coredns' },
        ports: [
          { name: 'dns', port: 53, protocol: 'UDP', targetPort: 53 },
          { name: 'dns-tcp', port: 53, protocol: 'TCP', targetPort: 53 },
        ],
      },
    },
    { labels: { 'k8s-app': 'kube-dns', 'kubernetes.io/cluster-service': 'true' } },
  ),
  ...addOn({
    namespace: 'kube-system',
    name: 'coredns',
    image: 'registry.k8s.io/coredns/coredns:v1.12.1',
    replicas: 2,
    port: 53,
    portName: 'dns-tcp',
    service: false,
    container: {
      ports: [
        { name: 'dns', containerPort: 53, protocol: 'UDP' },
        { name: 'dns-tcp', containerPort: 53, protocol: 'TCP' },
      ],
      readinessProbe: { httpGet: { path: '/ready', port: 8181 } },
    },
  }),
  ...addOn({
    kind: 'DaemonSet',
    namespace: 'kube-system',
    name: 'kube-proxy',
    image: 'registry.k8s.io/kube-proxy:v1.36.2',
    port: 0,
    pod: { hostNetwork: true, ...onAllNodes },
  }),
];
