import { runningPod } from '../kubelet/behaviors.ts';
import { buildManifest, createComponentBuilder } from '../manifests.ts';
import type { Application, Manifest } from '../scenario.ts';
import { systemComponents } from './system-components.ts';

const component = createComponentBuilder({
  labels: (name) => ({ 'app.kubernetes.io/name': name, 'app.kubernetes.io/part-of': 'platform' }),
  selector: (name) => ({ 'app.kubernetes.io/name': name }),
});
const onAllNodes = { tolerations: [{ operator: 'Exists' }] };

/** Builds a component as it looks after Istio injection, with a proxy sidecar and a rewritten readiness probe. */
function meshedComponent(options: Parameters<typeof component>[0]): Manifest[] {
  const proxy = {
    name: 'istio-proxy',
    image: 'docker.io/istio/proxyv2:1.25.1',
    args: ['proxy', 'sidecar'],
    ports: [{ name: 'http-envoy-prom', containerPort: 15090 }],
    readinessProbe: { httpGet: { path: '/healthz/ready', port: 15021 }, periodSeconds: 15, failureThreshold: 4 },
  };
  const rewrittenProbe = { httpGet: { path: `/app-health/${options.name}/readyz`, port: 15020 }, periodSeconds: 10 };
  return component({
    ...options,
    annotations: { 'sidecar.istio.io/status': '{"containers":["istio-proxy"]}' },
    sidecars: [proxy],
    container: { readinessProbe: rewrittenProbe, ...options.container },
  });
}

/** A platform cluster with a service mesh, ingress, monitoring, cert-manager, an operator and one team's portal. */
export const platform: Application = {
  name: 'platform',
  at: '2026-06-30T11:30:00Z',
  nodes: [
    {
      name: 'aks-system-0',
      labels: { agentpool: 'system' },
      unschedulable: true,
      taints: [{ key: 'CriticalAddonsOnly', value: 'true', effect: 'NoSchedule' }],
    },
    ...['aks-user-0', 'aks-user-1', 'aks-user-2'].map((name, index) => ({
      name,
      zone: `${index + 1}`,
      labels: { agentpool: 'user' },
    })),
  ],
  defaultLog: [
    '2026-06-30T11:21:07.114Z\tinfo\tcontroller started',
    'E0630 11:22:40.551201       1 reflector.go:147] watch of *v1.Endpoints ended with: an error on the server ("unable to decode an event from the watch stream: http2: client connection lost")',
    'I0630 11:22:41.002114       1 reflector.go:351] Caches populated for *v1.Endpoints',
  ],
  objects: [
    ...systemComponents({ class: 'managed-csi', driver: 'disk.csi.azure.com' }),
    ...['istio-system', 'ingress', 'monitoring', 'cert-manager', 'operators', 'portal'].map((name) =>
      buildManifest(`Namespace ${name}`),
    ),
    buildManifest('IngressClass internal', { spec: { controller: 'k8s.io/ingress-nginx' } }),
    ...component({
      namespace: 'istio-system',
      name: 'istiod',
      image: 'docker.io/istio/pilot:1.25.1',
      port: 15012,
      portName: 'grpc-xds',
      readiness: 'tcp',
      replicas: 2,
    }),
    ...component({
      namespace: 'ingress',
      name: 'ingress-nginx',
      image: 'registry.k8s.io/ingress-nginx/controller:v1.12.1',
      replicas: 2,
      spec: {},
      readiness: '/healthz',
    }),
    buildManifest('Service ingress/ingress-public', {
      spec: {
        type: 'LoadBalancer',
        selector: { 'app.kubernetes.io/name': 'ingress-nginx' },
        ports: [{ name: 'https', port: 443, targetPort: 'http' }],
      },
    }),
    ...component({
      kind: 'StatefulSet',
      namespace: 'monitoring',
      name: 'prometheus',
      image: 'quay.io/prometheus/prometheus:v3.2.1',
      port: 9090,
      portName: 'web',
      readiness: 'tcp',
      memory: '2Gi',
      disk: { name: 'db', path: '/prometheus', size: '80Gi', class: 'managed-csi' },
    }),
    ...component({
      kind: 'DaemonSet',
      namespace: 'monitoring',
      name: 'node-exporter',
      image: 'quay.io/prometheus/node-exporter:v1.9.0',
      port: 9100,
      portName: 'metrics',
      readiness: 'tcp',
      pod: onAllNodes,
    }),
    ...component({
      kind: 'DaemonSet',
      namespace: 'monitoring',
      name: 'log-agent',
      image: 'docker.io/fluent/fluent-bit:3.2.8',
      port: 0,
      pod: onAllNodes,
    }),
    ...component({ namespace: 'monitoring', name: 'grafana', image: 'docker.io/grafana/grafana:11.5.2', port: 3000 }),
    ...component({
      namespace: 'cert-manager',
      name: 'cert-manager',
      image: 'quay.io/jetstack/cert-manager-controller:v1.17.1',
      port: 9402,
      portName: 'metrics',
      readiness: 'tcp',
    }),
    ...component({
      namespace: 'operators',
      name: 'policy-webhook',
      image: 'ghcr.io/policies/webhook:0.9.2',
      port: 8443,
      portName: 'https',
      readiness: 'tcp',
      service: 443,
    }),
    ...component({
      namespace: 'operators',
      name: 'database-operator',
      image: 'ghcr.io/databases/operator:1.22.0',
      port: 0,
    }),
    ...meshedComponent({
      namespace: 'portal',
      name: 'frontend',
      image: 'portal.azurecr.example/frontend:77',
      replicas: 3,
      env: { API: 'http://api.portal.svc.cluster.local' },
    }),
    ...meshedComponent({
      namespace: 'portal',
      name: 'api',
      image: 'portal.azurecr.example/api:212',
      replicas: 3,
      env: { DOCS: 'http://documents' },
    }),
    ...meshedComponent({
      namespace: 'portal',
      name: 'documents',
      image: 'portal.azurecr.example/documents:40',
      replicas: 2,
    }),
    buildManifest('Ingress portal/portal', {
      spec: {
        ingressClassName: 'internal',
        tls: [{ hosts: ['portal.example'], secretName: 'portal-tls' }],
        rules: [
          {
            host: 'portal.example',
            http: {
              paths: [
                { path: '/', pathType: 'Prefix', backend: { service: { name: 'frontend', port: { number: 80 } } } },
              ],
            },
          },
        ],
      },
    }),
    buildManifest('PodDisruptionBudget portal/api', {
      spec: { maxUnavailable: 1, selector: { matchLabels: { 'app.kubernetes.io/name': 'api' } } },
    }),
  ],
  noise: {
    pods: [
      {
        target: 'Deployment portal/api',
        limit: 1,
        behavior: runningPod({
          since: 8000,
          events: [
            {
              reason: 'Unhealthy',
              message:
                'Startup probe failed: Get "http://{ip}:15021/healthz/ready": dial tcp {ip}:15021: connect: connection refused',
              count: 2,
              since: 58,
              minutesAgo: 57,
            },
          ],
        }),
      },
      {
        target: 'Deployment operators/database-operator',
        behavior: runningPod({
          restarts: 11,
          since: 2900,
          lastTermination: { exitCode: 1, reason: 'Error', minutesAgo: 2901, ranMinutes: 800 },
          previousLog: ['leader election lost'],
        }),
      },
    ],
    overrides: [
      {
        target: 'Service ingress/ingress-public',
        patch: { status: { loadBalancer: { ingress: [{ ip: '203.0.113.80' }] } } },
      },
      { target: 'Ingress portal/portal', patch: { status: { loadBalancer: { ingress: [{ ip: '203.0.113.80' }] } } } },
    ],
    events: [
      {
        target: 'Node aks-user-1',
        type: 'Normal',
        reason: 'NodeHasSufficientMemory',
        message: 'Node aks-user-1 status is now: NodeHasSufficientMemory',
        minutesAgo: 50,
      },
      {
        target: 'Pod portal/api-6c4d-gone7',
        reason: 'FailedScheduling',
        message:
          '0/4 nodes are available: 1 node(s) had untolerated taint {CriticalAddonsOnly: true}, 1 node(s) were unschedulable, 2 Insufficient memory.',
        source: 'default-scheduler',
        minutesAgo: 54,
      },
    ],
  },
};
