import * as z from 'zod';
import type { ExternalCheck } from '../../../../contracts/diagnosis/signals.ts';
import { isKubeProxy, listPodsOnNode } from '../../../evidence/cluster/nodes/node-pods.ts';
import { forNode, getNodeCondition } from '../../../evidence/cluster/nodes/node-view.ts';
import { isReady } from '../../../evidence/cluster/pods/pod-state.ts';
import {
  filterFailingChecks,
  listChecks,
  listObjectChecks,
  toCheckEvidence,
} from '../../../evidence/cluster/probes/checks.ts';
import { createFinding, toTarget } from '../../../evidence/finding.ts';
import { defineCause } from '../cause.ts';
import { pickOnly } from '../fix.ts';
import { vacateNode } from '../fixes/nodes.ts';
import { findSubject } from '../fixes/objects.ts';

/** Essential node daemons. */
const daemons = [
  { is: 'proxy', pattern: /proxy/i },
  { is: 'runtime', pattern: /containerd|cri-?o|docker|runtime/i },
  { is: 'kubelet', pattern: /kubelet/i },
  { is: 'network plugin', pattern: /cni|calico|cilium|flannel|weave|antrea|aws-node/i },
] as const;

/** Only kube-proxy is identified by port. A kubelet that posts status is running even if its port is unreachable. */
const daemonsByPort: Readonly<Record<string, string>> = { 10256: 'kube-proxy', 10249: 'kube-proxy' };
const getDaemonName = ({ target }: ExternalCheck): string => target.service ?? daemonsByPort[target.port ?? ''] ?? '';

/** Detects a stopped kube-proxy, container runtime, kubelet or network plugin from node checks. */
export const nodeDaemonStopped = defineCause({
  id: 'node.daemon-stopped',
  title: 'Required node daemon is not running',
  summary: 'is missing a daemon that its pods need',
  kinds: ['Node'],
  requiredKinds: ['Node', 'Pod'],
  facts: { daemon: z.enum(['runtime', 'proxy', 'kubelet', 'network plugin']) },
  recommendations: ['escalate', 'node.cordon'],
  detect: forNode((cluster, view) => {
    const checks = listObjectChecks(cluster, view.candidate);
    const stopped = filterFailingChecks(checks);
    const daemon = daemons.find(({ pattern }) => stopped.some((check) => pattern.test(getDaemonName(check))));
    if (daemon === undefined) return { is: 'healthy' };
    // NotReady nodes are covered by the node analyzers.
    if (daemon.is !== 'proxy' && getNodeCondition(view, 'Ready')?.status !== 'True') return { is: 'healthy' };
    const failedChecks = stopped.filter((check) => daemon.pattern.test(getDaemonName(check)));
    // A host service check fails on every node if the daemon runs as a pod instead.
    if (isFailingOnAllNodes(cluster, daemon.pattern)) return { is: 'healthy' };
    const service = (failedChecks[0] && getDaemonName(failedChecks[0])) ?? daemon.is;
    return createFinding({
      view: view.candidate,
      confidence: 'confirmed',
      evidence: failedChecks.slice(0, 3).map(toCheckEvidence),
      facts: { daemon: daemon.is },
      recommendations: [
        { id: 'escalate', message: `Restart ${service} on ${view.name} and check its logs` },
        { id: 'node.cordon', message: `Cordon ${view.name} until the daemon is running` },
      ],
    });
  }),
  fixes: [
    {
      action: 'pod.evict',
      derive: (context) => {
        const { analysis, facts, cluster } = context;
        const listed = listPodsOnNode(cluster, analysis.object.name);
        if (facts.daemon !== 'proxy' || listed.is === 'unknown') return undefined;
        // A proxy that reports itself unhealthy is already retrying, so the obstacle is on the host.
        const node = findSubject(context);
        const failing = node === undefined ? [] : filterFailingChecks(listObjectChecks(cluster, node));
        if (failing.some(({ message = '' }) => /healthz.{0,20}\b503\b/.test(message))) return undefined;
        const proxy = pickOnly(listed.pods.filter(isKubeProxy));
        // The kubelet has already restarted a proxy that crashes.
        if (proxy === undefined || !isReady(proxy)) return undefined;
        return {
          target: toTarget(proxy),
          params: { pods: [proxy.metadata.name] },
          source: 'state',
          reason: 'kube-proxy is running but fails its health check. It rebuilds all routing rules when it starts.',
        };
      },
    },
    ...vacateNode,
  ],
});

function isFailingOnAllNodes(cluster: Parameters<typeof listObjectChecks>[0], pattern: RegExp): boolean {
  const matching = listChecks(cluster, undefined).filter((check) => pattern.test(getDaemonName(check)));
  return new Set(matching.map(({ target }) => target.name)).size > 2 && matching.every(({ ok }) => !ok);
}
