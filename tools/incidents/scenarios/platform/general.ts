import type { KubeObject } from '../../../../src/contracts/kubernetes/core.ts';
import { crashLoop, readinessFailure, runningPod } from '../../kubelet/behaviors.ts';
import type { Scenario } from '../../scenario.ts';
import { restart, scale } from '../helpers.ts';

const deployment = (ref: string): string => `Deployment ${ref}`;
const nodeCondition = (type: string, status: string, reason: string, message: string) => ({
  conditions: [
    {
      type,
      status,
      reason,
      message,
      lastTransitionTime: '2026-06-30T11:13:40Z',
      lastHeartbeatTime: '2026-06-30T11:13:00Z',
    },
  ],
});
const onNode = { node: 'aks-user-1', behavior: { ...runningPod({ since: 12900 }), nodeLost: true as const } };
/** The pods on the unreachable node. */
const lostPods = [
  'portal/frontend',
  'portal/api',
  'portal/documents',
  'ingress/ingress-nginx',
  'istio-system/istiod',
].map((item) => ({
  target: deployment(item),
  ...onNode,
}));

/** Scenarios for cluster add-ons, finalizers and disruption budgets. */
export const platformScenarios: readonly Scenario[] = [
  {
    slug: 'admission-webhook-has-no-backend',
    description: 'The policy webhook was scaled to zero, so portal pods cannot be created.',
    exclusive: true,
    changes: [
      scale(deployment('operators/policy-webhook'), 0),
      {
        create: {
          apiVersion: 'admissionregistration.k8s.io/v1',
          kind: 'ValidatingWebhookConfiguration',
          metadata: { name: 'policies' },
          webhooks: [
            {
              name: 'pods.policies.example',
              admissionReviewVersions: ['v1'],
              sideEffects: 'None',
              failurePolicy: 'Fail',
              timeoutSeconds: 1,
              clientConfig: {
                service: { namespace: 'operators', name: 'policy-webhook', path: '/validate', port: 443 },
              },
              rules: [{ apiGroups: [''], apiVersions: ['v1'], operations: ['CREATE'], resources: ['pods'] }],
              namespaceSelector: { matchLabels: { 'kubernetes.io/metadata.name': 'portal' } },
            },
          ],
        },
      },
      restart(deployment('portal/api')),
    ],
    answer: {
      findings: [
        {
          object: deployment('operators/policy-webhook'),
          modes: [68, 95],
          or: [
            { object: 'ValidatingWebhookConfiguration policies', modes: [68] },
            { object: deployment('portal/api'), modes: [68] },
          ],
        },
      ],
      healthy: false,
    },
  },
  {
    slug: 'cluster-dns-loops',
    description: 'A configuration change makes CoreDNS forward to itself and crash, which breaks name resolution.',
    changes: [
      {
        target: 'ConfigMap kube-system/coredns',
        patch: {
          data: {
            Corefile:
              '.:53 {\n    errors\n    loop\n    kubernetes cluster.local in-addr.arpa\n    forward . 127.0.0.1\n}\n',
          },
        },
      },
    ],
    pods: [
      {
        target: deployment('kube-system/coredns'),
        behavior: crashLoop({
          exitCode: 1,
          log: [
            '.:53',
            'CoreDNS-1.12.1',
            '[FATAL] plugin/loop: Loop (127.0.0.1:55953 -> :53) detected for zone ".", see https://coredns.io/plugins/loop#troubleshooting. Query: "HINFO 4547991504243258144.3688648895315093531."',
          ],
        }),
      },
      {
        target: deployment('portal/api'),
        behavior: runningPod({
          since: 12900,
          log: ['error: getaddrinfo EAI_AGAIN documents', 'error: 502 GET /documents/12'],
        }),
      },
      {
        target: deployment('portal/frontend'),
        behavior: runningPod({ since: 12900, log: ['error: getaddrinfo EAI_AGAIN api.portal.svc.cluster.local'] }),
      },
    ],
    answer: {
      findings: [
        {
          object: deployment('kube-system/coredns'),
          modes: [46, 3],
          or: [{ object: 'ConfigMap kube-system/coredns', modes: [46] }],
        },
      ],
      affected: [deployment('portal/api'), deployment('portal/frontend')],
      healthy: false,
    },
  },
  {
    slug: 'custom-metrics-api-unavailable',
    description: 'The custom metrics adapter was removed, but its APIService remains.',
    objects: [
      {
        apiVersion: 'apiregistration.k8s.io/v1',
        kind: 'APIService',
        metadata: { name: 'v1beta1.custom.metrics.k8s.io', creationTimestamp: '2026-01-10T08:00:00Z' },
        spec: {
          group: 'custom.metrics.k8s.io',
          version: 'v1beta1',
          service: { namespace: 'monitoring', name: 'prometheus-adapter', port: 443 },
          groupPriorityMinimum: 100,
          versionPriority: 100,
        },
        status: {
          conditions: [
            {
              type: 'Available',
              status: 'False',
              reason: 'ServiceNotFound',
              message: 'service/prometheus-adapter in "monitoring" is not present',
              lastTransitionTime: '2026-06-30T11:12:00Z',
            },
          ],
        },
      } as KubeObject,
    ],
    answer: { findings: [{ object: 'APIService v1beta1.custom.metrics.k8s.io', modes: [90] }], healthy: false },
  },
  {
    slug: 'documents-pdb-blocks-drain',
    description: 'The documents PodDisruptionBudget requires all replicas and blocks a node drain.',
    exclusive: true,
    changes: [
      { target: 'Node aks-user-1', patch: { spec: { unschedulable: true } } },
      {
        create: {
          apiVersion: 'policy/v1',
          kind: 'PodDisruptionBudget',
          metadata: { name: 'documents', namespace: 'portal' },
          spec: { minAvailable: 2, selector: { matchLabels: { 'app.kubernetes.io/name': 'documents' } } },
        },
      },
    ],
    answer: { findings: [{ object: 'PodDisruptionBudget portal/documents', modes: [80] }], healthy: false },
  },
  {
    slug: 'pod-stuck-terminating',
    description: 'A finalizer from a removed operator has kept a pod terminating for hours.',
    changes: [
      {
        create: {
          apiVersion: 'v1',
          kind: 'Pod',
          metadata: { name: 'importer', namespace: 'portal', finalizers: ['databases.example/backup'] },
          spec: { containers: [{ name: 'importer', image: 'portal.azurecr.example/importer:3' }] },
        },
      },
      { settle: true },
      { remove: 'Pod portal/importer' },
    ],
    overrides: [
      {
        target: 'Pod portal/importer',
        patch: {
          metadata: {
            creationTimestamp: '2026-06-29T08:00:00Z',
            deletionTimestamp: '2026-06-30T07:02:30Z',
            deletionGracePeriodSeconds: 30,
          },
        },
      },
    ],
    answer: { findings: [{ object: 'Pod portal/importer', modes: [85] }], healthy: false },
  },
  {
    slug: 'istiod-oom-blocks-sidecars',
    description: 'istiod is OOMKilled, so the sidecars of new portal pods receive no configuration and stay unready.',
    changes: [restart(deployment('portal/documents'))],
    pods: [
      {
        target: deployment('istio-system/istiod'),
        behavior: crashLoop({
          exitCode: 137,
          reason: 'OOMKilled',
          log: ['info\tStarting Istiod Server with primary cluster Kubernetes'],
        }),
      },
      {
        target: deployment('portal/documents'),
        select: 'new',
        behavior: readinessFailure('HTTP probe failed with statuscode: 503', {
          container: 'istio-proxy',
          log: [
            'warning\tenvoy config\tStreamAggregatedResources gRPC config stream to xds-grpc closed since 40s ago: 14, connection error: desc = "transport: Error while dialing: dial tcp: connect: connection refused"',
            'warn\tEnvoy proxy is NOT ready: config not received from XDS server (is Istiod running?)',
          ],
        }),
      },
    ],
    answer: {
      findings: [{ object: deployment('istio-system/istiod'), modes: [1] }],
      affected: [deployment('portal/documents')],
      healthy: false,
    },
  },
  {
    slug: 'platform-healthy',
    description: 'The cluster is healthy, with mesh-rewritten probes and old operator restarts.',
    answer: { findings: [], healthy: true },
  },
  {
    slug: 'node-lost-nodes-forbidden',
    description: 'A node is unreachable, but the reader cannot list nodes.',
    exclusive: true,
    changes: [
      {
        target: 'Node aks-user-1',
        status: nodeCondition('Ready', 'Unknown', 'NodeStatusUnknown', 'Kubelet stopped posting node status.'),
      },
    ],
    pods: lostPods,
    refused: { Node: 'forbidden' },
    answer: { findings: [], healthy: false, evidenceGaps: ['Node'] },
  },
];
