/** The loopback ports that the components listen on. */
export type Ports = {
  readonly etcd: number;
  readonly etcdPeer: number;
  readonly api: number;
  readonly kubelet: number;
};

// All paths are relative: every component runs in the control plane's directory.
/** Returns the arguments for etcd. */
export const etcdArgs = (ports: Ports): string[] => {
  const [client, peer] = [`http://127.0.0.1:${ports.etcd}`, `http://127.0.0.1:${ports.etcdPeer}`];
  return [
    '--data-dir=etcd',
    `--listen-client-urls=${client}`,
    `--advertise-client-urls=${client}`,
    `--listen-peer-urls=${peer}`,
    `--initial-advertise-peer-urls=${peer}`,
    `--initial-cluster=default=${peer}`,
    '--unsafe-no-fsync',
    '--quota-backend-bytes=4294967296',
    '--log-level=warn',
  ];
};

/** Returns the arguments for kube-apiserver. */
export const apiServerArgs = (ports: Ports, auditLog: string): string[] => [
  `--etcd-servers=http://127.0.0.1:${ports.etcd}`,
  // Streaming lists need a newer etcd. Without this, every watch of KWOK ends at once, and its stages stall.
  '--feature-gates=WatchList=false',
  '--cert-dir=certs',
  '--bind-address=127.0.0.1',
  '--advertise-address=127.0.0.1',
  `--secure-port=${ports.api}`,
  '--token-auth-file=tokens.csv',
  '--authorization-mode=Node,RBAC',
  '--anonymous-auth=false',
  '--service-account-key-file=sa.pub',
  '--service-account-signing-key-file=sa.key',
  '--service-account-issuer=https://kubernetes.default.svc',
  '--service-cluster-ip-range=10.96.0.0/16',
  '--allow-privileged=true',
  '--endpoint-reconciler-type=none',
  '--kubelet-preferred-address-types=InternalIP',
  '--event-ttl=1h',
  '--audit-policy-file=audit-policy.yaml',
  `--audit-log-path=${auditLog}`,
  '--audit-log-format=json',
  // Large enough to avoid rotation, because tests read only the current file.
  '--audit-log-maxsize=4096',
];

/** Returns kube-apiserver arguments that authenticate unknown tokens through a webhook. */
export const tokenWebhookArgs = (kubeconfig: string): string[] => [
  `--authentication-token-webhook-config-file=${kubeconfig}`,
  '--authentication-token-webhook-version=v1',
  '--authentication-token-webhook-cache-ttl=1s',
];

const controllerArgs = (name: string): string[] => [
  `--kubeconfig=${name}.kubeconfig`,
  '--leader-elect=false',
  '--secure-port=0',
  '--kube-api-qps=300',
  '--kube-api-burst=600',
];
const noCloud = ['node-ipam', 'service-lb', 'node-route', 'cloud-node-lifecycle'].map((name) => `-${name}-controller`);

/** Returns the arguments for kube-scheduler. */
export const schedulerArgs = (): string[] => controllerArgs('kube-scheduler');

/** Returns the arguments for kube-controller-manager. Cloud controllers are always disabled. */
export const controllerManagerArgs = (disabledControllers: readonly string[] = []): string[] => [
  ...controllerArgs('kube-controller-manager'),
  '--service-account-private-key-file=sa.key',
  '--root-ca-file=certs/apiserver.crt',
  `--controllers=*,${[...noCloud, ...disabledControllers.map((name) => `-${name}-controller`)].join(',')}`,
  // Leases are renewed late on a busy host, so the default of 50 s would mark nodes NotReady.
  '--node-monitor-grace-period=2m',
  '--concurrent-deployment-syncs=10',
  '--concurrent-replicaset-syncs=10',
];

/** Returns the arguments for KWOK. */
export const kwokArgs = (ports: Ports): string[] => [
  '--config=stages.yaml',
  '--kubeconfig=kwok.kubeconfig',
  '--manage-nodes-with-annotation-selector=kwok.x-k8s.io/node=fake',
  '--enable-crds=Logs',
  '--cidr=10.64.0.1/10',
  '--node-ip=127.0.0.1',
  `--node-port=${ports.kubelet}`,
  // --node-port alone listens on all interfaces, and without a certificate there is no TLS.
  `--server-address=127.0.0.1:${ports.kubelet}`,
  '--tls-cert-file=certs/apiserver.crt',
  '--tls-private-key-file=certs/apiserver.key',
  // The default of 0 disables leases, so nodes would become NotReady after the grace period.
  '--node-lease-duration-seconds=40',
];

/** Builds a Node managed by KWOK. */
export const nodeManifest = (name: string): Record<string, unknown> => ({
  apiVersion: 'v1',
  kind: 'Node',
  metadata: {
    name,
    annotations: { 'kwok.x-k8s.io/node': 'fake' },
    labels: { 'kubernetes.io/hostname': name, 'kubernetes.io/os': 'linux', 'kubernetes.io/arch': 'amd64' },
  },
});
