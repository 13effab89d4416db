import { crashLoop, evicted, runningPod, sandboxFailure } from '../../kubelet/behaviors.ts';
import type { Scenario } from '../../scenario.ts';
import { setImage } from '../helpers.ts';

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

/** Failures of nodes and node daemons. */
export const platformNodeFailures: readonly Scenario[] = [
  {
    slug: 'kubelet-stopped-reporting',
    description: 'The kubelet on one node stopped posting status.',
    exclusive: true,
    changes: [
      {
        target: 'Node aks-user-1',
        status: {
          conditions: ['Ready', 'MemoryPressure', 'DiskPressure', 'PIDPressure'].flatMap(
            (type) =>
              nodeCondition(type, 'Unknown', 'NodeStatusUnknown', 'Kubelet stopped posting node status.').conditions,
          ),
        },
      },
    ],
    pods: lostPods,
    overrides: [
      { target: 'Lease kube-node-lease/aks-user-1', patch: { spec: { renewTime: '2026-06-30T11:12:58.000000Z' } } },
    ],
    events: [
      {
        target: 'Node aks-user-1',
        type: 'Normal',
        reason: 'NodeNotReady',
        message: 'Node aks-user-1 status is now: NodeNotReady',
        source: 'node-controller',
        minutesAgo: 16,
      },
    ],
    answer: {
      findings: [{ object: 'Node aks-user-1', modes: [60, 108] }],
      affected: lostPods.map((item) => item.target),
      healthy: false,
    },
  },
  {
    slug: 'container-runtime-died',
    description: 'The kubelet on one node reports that its container runtime is down.',
    exclusive: true,
    changes: [
      {
        target: 'Node aks-user-1',
        status: nodeCondition(
          'Ready',
          'False',
          'KubeletNotReady',
          '[container runtime is down, PLEG is not healthy: pleg was last seen active 12m31s ago; threshold is 3m0s]',
        ),
      },
    ],
    pods: lostPods,
    events: [
      {
        target: 'Node aks-user-1',
        type: 'Normal',
        reason: 'NodeNotReady',
        message: 'Node aks-user-1 status is now: NodeNotReady',
        minutesAgo: 15,
      },
    ],
    answer: {
      findings: [{ object: 'Node aks-user-1', modes: [108, 60] }],
      affected: lostPods.map((item) => item.target),
      healthy: false,
    },
  },
  {
    slug: 'node-disk-is-full',
    description: 'Images and logs filled a node disk. Garbage collection fails, and pods are evicted.',
    exclusive: true,
    changes: [
      {
        target: 'Node aks-user-2',
        status: nodeCondition('DiskPressure', 'True', 'KubeletHasDiskPressure', 'kubelet has disk pressure'),
      },
    ],
    pods: [
      {
        target: deployment('portal/documents'),
        limit: 1,
        behavior: evicted(
          'The node was low on resource: ephemeral-storage. Threshold quantity: 10737418240, available: 6211084Ki. ',
        ),
      },
    ],
    events: [
      {
        target: 'Node aks-user-2',
        reason: 'FreeDiskSpaceFailed',
        message:
          'Failed to garbage collect required amount of images. Attempted to free 9311023104 bytes, but only found 0 bytes eligible to free.',
        count: 4,
        since: 17,
      },
      {
        target: 'Node aks-user-2',
        reason: 'EvictionThresholdMet',
        message: 'Attempting to reclaim ephemeral-storage',
        count: 60,
        since: 17,
      },
    ],
    answer: {
      findings: [{ object: 'Node aks-user-2', modes: [58] }],
      affected: [deployment('portal/documents')],
      healthy: false,
    },
  },
  {
    slug: 'pod-ips-exhausted',
    description: 'The CNI plugin has no free IP addresses, so sandbox creation fails for new pods.',
    changes: [setImage(deployment('portal/frontend'), 'portal.azurecr.example/frontend:78')],
    pods: [
      {
        target: deployment('portal/frontend'),
        select: 'new',
        behavior: sandboxFailure(
          'rpc error: code = Unknown desc = failed to setup network for sandbox "5f0c7a": plugin type="azure-vnet" failed (add): IPAM Invoker Add failed with error: Failed to allocate pool: No available addresses',
        ),
      },
    ],
    answer: { findings: [{ object: deployment('portal/frontend'), modes: [25] }], healthy: false },
  },
  {
    slug: 'log-agent-broken-on-one-node',
    description: 'A corrupt local database crashes log-agent on one node.',
    pods: [
      {
        target: 'DaemonSet monitoring/log-agent',
        node: 'aks-user-0',
        behavior: crashLoop({
          exitCode: 255,
          log: ['[error] [sqldb] cannot open database /var/log/flb-kube.db: database disk image is malformed'],
        }),
      },
    ],
    answer: { findings: [{ object: 'DaemonSet monitoring/log-agent', modes: [55, 3] }], healthy: false },
  },
  {
    slug: 'platform-kube-proxy-crash',
    description: 'kube-proxy crashes on one node, and Services are unreachable from that node.',
    pods: [
      {
        target: 'DaemonSet kube-system/kube-proxy',
        node: 'aks-user-2',
        behavior: crashLoop({
          exitCode: 1,
          log: [
            'E0630 11:14:02.118221       1 server.go:1051] "Failed to run" err="open /proc/sys/net/netfilter/nf_conntrack_max: permission denied"',
          ],
        }),
      },
    ],
    checks: [
      {
        type: 'tcp',
        from: { node: 'aks-user-2' },
        target: { kind: 'Service', namespace: 'portal', name: 'api', port: 80 },
        ok: false,
        message: 'connection timed out',
      },
      {
        type: 'tcp',
        from: { node: 'aks-user-0' },
        target: { kind: 'Service', namespace: 'portal', name: 'api', port: 80 },
        ok: true,
      },
    ],
    answer: {
      findings: [
        {
          object: 'DaemonSet kube-system/kube-proxy',
          modes: [100, 55, 22],
          or: [{ object: 'Node aks-user-2', modes: [100] }],
        },
      ],
      healthy: false,
    },
  },
];
