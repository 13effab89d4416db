import { evicted, runningPod } from '../../kubelet/behaviors.ts';
import type { Scenario } from '../../scenario.ts';
import { setImage } from '../helpers.ts';

const deployment = (ref: string): string => `Deployment ${ref}`;
const pressure = (type: string, reason: string, message: string) => ({
  conditions: [{ type, status: 'True', reason, message, lastTransitionTime: '2026-06-30T11:13:40Z' }],
});

/** Node pressure and cluster maintenance scenarios. */
export const platformOperations: readonly Scenario[] = [
  {
    slug: 'node-memory-pressure',
    description: 'An overcommitted node is under memory pressure and evicts portal pods.',
    exclusive: true,
    changes: [
      {
        target: 'Node aks-user-0',
        status: pressure('MemoryPressure', 'KubeletHasInsufficientMemory', 'kubelet has insufficient memory available'),
      },
    ],
    pods: [
      {
        target: deployment('portal/api'),
        limit: 1,
        behavior: evicted(
          'The node was low on resource: memory. Threshold quantity: 100Mi, available: 61204Ki. Container api was using 903Mi, request is 128Mi, has larger consumption of memory. ',
        ),
      },
    ],
    events: [
      {
        target: 'Node aks-user-0',
        reason: 'EvictionThresholdMet',
        message: 'Attempting to reclaim memory',
        count: 31,
        since: 16,
      },
    ],
    answer: {
      findings: [{ object: 'Node aks-user-0', modes: [57] }],
      affected: [deployment('portal/api')],
      healthy: false,
    },
  },
  {
    slug: 'portal-certificate-expired',
    description: 'The portal certificate was not renewed and expired yesterday.',
    pods: [
      {
        target: deployment('ingress/ingress-nginx'),
        behavior: runningPod({
          since: 12900,
          log: [
            'W0630 11:20:03.410011       7 controller.go:1430] Unexpected error validating SSL certificate "{namespace}/portal-tls" for server "portal.example": x509: certificate has expired or is not yet valid: current time 2026-06-30T11:20:03Z is after 2026-06-29T10:00:00Z',
          ],
        }),
      },
      {
        target: deployment('cert-manager/cert-manager'),
        behavior: runningPod({
          since: 12900,
          log: [
            'E0630 11:18:44.000120       1 sync.go:190] "error waiting for authorization" err="acme: authorization error for portal.example: 403 urn:ietf:params:acme:error:unauthorized"',
          ],
        }),
      },
    ],
    answer: {
      findings: [
        {
          object: 'Ingress portal/portal',
          modes: [44],
          or: [{ object: deployment('cert-manager/cert-manager'), modes: [44, 89] }],
        },
      ],
      healthy: false,
    },
  },
  {
    slug: 'namespace-stuck-terminating',
    description: 'Finalizers from a removed operator have kept a namespace terminating for two days.',
    objects: [
      {
        apiVersion: 'v1',
        kind: 'Namespace',
        metadata: {
          name: 'load-test',
          creationTimestamp: '2026-05-02T09:00:00Z',
          deletionTimestamp: '2026-06-28T10:00:00Z',
        },
        spec: { finalizers: ['kubernetes'] },
        status: {
          phase: 'Terminating',
          conditions: [
            {
              type: 'NamespaceDeletionContentFailure',
              status: 'False',
              reason: 'ContentDeleted',
              message: 'All content successfully deleted, may be waiting on finalization',
              lastTransitionTime: '2026-06-28T10:00:10Z',
            },
            {
              type: 'NamespaceContentRemaining',
              status: 'True',
              reason: 'SomeResourcesRemain',
              message: 'Some resources are remaining: databases.databases.example has 3 resource instances',
              lastTransitionTime: '2026-06-28T10:00:10Z',
            },
            {
              type: 'NamespaceFinalizersRemaining',
              status: 'True',
              reason: 'SomeFinalizersRemain',
              message:
                'Some content in the namespace has finalizers remaining: databases.example/backup in 3 resource instances',
              lastTransitionTime: '2026-06-28T10:00:10Z',
            },
          ],
        },
      },
    ],
    answer: { findings: [{ object: 'Namespace load-test', modes: [86] }], healthy: false },
  },
  {
    slug: 'upgrade-drains-one-node',
    description: 'A routine upgrade cordons one node during a healthy frontend rollout.',
    minutes: 2,
    exclusive: true,
    changes: [
      { target: 'Node aks-user-2', patch: { spec: { unschedulable: true } } },
      setImage(deployment('portal/frontend'), 'portal.azurecr.example/frontend:79'),
    ],
    answer: { findings: [], healthy: true },
  },
  {
    slug: 'node-pid-pressure',
    description: 'A process leak exhausts the PIDs of a node.',
    exclusive: true,
    changes: [
      {
        target: 'Node aks-user-0',
        status: {
          conditions: [
            {
              type: 'PIDPressure',
              status: 'True',
              reason: 'KubeletHasInsufficientPID',
              message: 'kubelet has insufficient PID available',
              lastTransitionTime: '2026-06-30T11:13:40Z',
            },
          ],
        },
      },
    ],
    pods: [
      {
        target: 'Deployment portal/documents',
        limit: 1,
        behavior: runningPod({ since: 12900, log: ['fork: retry: Resource temporarily unavailable'] }),
      },
    ],
    answer: { findings: [{ object: 'Node aks-user-0', modes: [59] }], healthy: false },
  },
];
