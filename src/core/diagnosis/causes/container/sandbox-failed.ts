import * as z from 'zod';
import type { Pod } from '../../../../contracts/kubernetes/core.ts';
import type { Target } from '../../../../contracts/remediation/plan.ts';
import { citeObject } from '../../../../views/diagnosis/provenance.ts';
import type { RecommendedActionId } from '../../../../views/diagnosis/recommended-actions.ts';
import { listControllerReports } from '../../../evidence/cluster/controllers/reports.ts';
import { getPodOwner, isNetworkPlugin, listPodsOnNode } from '../../../evidence/cluster/nodes/node-pods.ts';
import { ageSeconds } from '../../../evidence/cluster/pods/pod-state.ts';
import { hasUnusableMemoryLimit } from '../../../evidence/cluster/pods/resources.ts';
import { workloadKinds } from '../../../evidence/cluster/workloads/kinds.ts';
import { forWorkload } from '../../../evidence/cluster/workloads/workload-view.ts';
import { createFinding } from '../../../evidence/finding.ts';
import { toTargetKey } from '../../../evidence/format.ts';
import { getObjectEvents, isStanding, type NormalizedEvent, toEventEvidence } from '../../../evidence/state/events.ts';
import type { ClusterState, UnknownResult } from '../../../evidence/types.ts';
import { defineCause } from '../cause.ts';
import { moveFailingPods } from '../fixes/nodes.ts';

/** The kubelet reports a lasting problem at least this often. */
const recentSeconds = 300;
/** On a new node, the first pods normally wait for the CNI plugin to start. */
const graceSeconds = 60;

type SandboxErrorKind = 'addresses' | 'network' | 'runtime-class' | 'runtime';
interface Rule {
  is: SandboxErrorKind;
  pattern: RegExp;
  fix: { id: RecommendedActionId; message: string };
}
/** Source: messages of the CNI reference plugins, cloud plugins, containerd and CRI-O. */
const rules: readonly Rule[] = [
  {
    is: 'addresses',
    pattern:
      /no (?:available )?IP addresses|failed to (?:assign|allocate)\b.{0,40} IP|no (?:more )?(?:free |available )?IPs?\b|IPAM.{0,60}(?:exhausted|full)|InsufficientFreeAddresses/i,
    fix: { id: 'escalate', message: 'Free or add pod IP addresses: the node or subnet range is exhausted' },
  },
  {
    is: 'runtime-class',
    pattern: /no runtime for "[^"]{1,100}" is configured|RuntimeHandler .{0,60}not (?:found|supported)/i,
    fix: {
      id: 'workload.set-scheduling',
      message: 'Use a runtimeClassName that the node supports, or schedule on nodes that support this one',
    },
  },
  {
    is: 'network',
    pattern: /\bcni\b|network plugin|(?:setup|set up).{0,40} network|network for (?:sandbox|pod)|plugin type=/i,
    fix: {
      id: 'escalate',
      message: "Restart or repair the node's CNI plugin, and cordon the node until it recovers",
    },
  },
  {
    is: 'runtime',
    pattern: /./,
    fix: { id: 'escalate', message: "Check the node's container runtime, and cordon the node until it recovers" },
  },
];

/** Detects sandbox creation failures caused by IP exhaustion, the CNI plugin or the container runtime. */
export const sandboxFailed = defineCause({
  id: 'pod.sandbox-failed',
  title: 'FailedCreatePodSandBox: cannot set up the pod network or sandbox',
  summary: 'cannot start because the network or sandbox of its pods cannot be set up',
  kinds: workloadKinds,
  requiredKinds: ['Pod', 'ReplicaSet', 'Event'],
  facts: { problem: z.enum(['addresses', 'network', 'runtime-class', 'runtime']) },
  recommendations: ['escalate', 'node.cordon', 'workload.set-scheduling'],
  detect: forWorkload((cluster, view) => {
    let gap: UnknownResult | undefined;
    const failing: { pod: Pod; event: NormalizedEvent }[] = [];
    for (const pod of view.pods.filter((item) => isWaiting(item, cluster))) {
      const found = getObjectEvents(cluster, pod);
      if (found.is === 'unknown') {
        // Missing events matter only if the pod has been pending for too long.
        if (view.problems.some((problem) => problem.pod === pod)) gap ??= found;
        continue;
      }
      const event = found.events.findLast(
        ({ reason }) => reason === 'FailedCreatePodSandBox' || reason === 'NetworkNotReady',
      );
      // `memoryLimitExceeded` reports limits that are too low for the sandbox.
      if (event === undefined || /oom-?killed|memory limit/i.test(event.message)) continue;
      if (pod.spec.containers.some(hasUnusableMemoryLimit)) continue;
      if (isStanding(cluster, pod, event, recentSeconds)) failing.push({ pod, event });
    }
    const [first] = failing;
    const rule = findRule(first?.event.message);
    if (first === undefined || rule === undefined) return gap ?? { is: 'healthy' };
    const nodes = [...new Set(failing.map(({ pod }) => pod.spec.nodeName ?? ''))].filter((item) => item !== '').sort();
    return createFinding({
      view,
      confidence: 'confirmed',
      evidence: [
        toEventEvidence(first.event),
        {
          from: citeObject(first.pod),
          message: `${failing.length} of ${view.pods.length} pods are affected, on ${nodes.slice(0, 5).join(', ')}`,
        },
      ],
      facts: { problem: rule.is },
      recommendations: [
        rule.fix,
        ...(nodes.length === 1 && rule.is !== 'runtime-class'
          ? [
              {
                id: 'node.cordon' as const,
                message: `Cordon ${nodes[0]} and delete its pending pods`,
              },
            ]
          : []),
      ],
      pods: failing.map(({ pod }) => pod),
      causedBy: [...findFailingCniPlugins(cluster, nodes), ...nodes.map((name) => ({ kind: 'Node', name }))],
      // Network and runtime failures affect all workloads, so group their findings.
      ...(rule.is !== 'runtime-class' && { groupKey: rule.is }),
    });
  }),
  fixes: [moveFailingPods],
});

/** Detects a node on which the network plugin has no IP address for the pods of several workloads. */
export const podAddressesExhausted = defineCause({
  id: 'node.pod-addresses-exhausted',
  title: 'FailedCreatePodSandBox: network plugin has no IP addresses for the node',
  summary: 'has no IP addresses left for new pods',
  kinds: ['Node'],
  requiredKinds: ['Pod', 'Event'],
  facts: { resource: z.string() },
  recommendations: ['escalate', 'node.cordon'],
  detect(cluster, node) {
    const { name } = node.metadata;
    const listed = listPodsOnNode(cluster, name);
    const waiting = listed.is === 'found' ? listed.unready.filter((pod) => isWaiting(pod, cluster)) : [];
    const failing = waiting.flatMap((pod) => {
      const report = listControllerReports(cluster, pod).find(({ message }) => findRule(message)?.is === 'addresses');
      return report === undefined ? [] : [{ owner: getPodOwner(pod), report }];
    });
    if (new Set(failing.map(({ owner }) => toTargetKey(owner))).size < 2) return { is: 'healthy' };
    return createFinding({
      view: node,
      confidence: 'confirmed',
      evidence: failing.slice(0, 2).map(({ report }) => report),
      facts: { resource: 'pod-addresses' },
      affects: failing.map(({ owner }) => owner),
      causedBy: findFailingCniPlugins(cluster, [name]),
      groupKey: 'addresses',
      recommendations: [
        {
          id: 'escalate',
          message: `Check the free addresses in the subnet or pod range of ${name}, and free or add some`,
        },
        {
          id: 'node.cordon',
          message: `Cordon ${name} as a stopgap. Other nodes in its subnet may fail in the same way`,
        },
      ],
    });
  },
});

const findRule = (message = ''): Rule | undefined => rules.find(({ pattern }) => pattern.test(message));

const findFailingCniPlugins = (cluster: ClusterState, nodes: readonly string[]): Target[] =>
  nodes.flatMap((node) => {
    const nodePods = listPodsOnNode(cluster, node);
    return nodePods.is === 'found' ? nodePods.unready.filter(isNetworkPlugin).map(getPodOwner) : [];
  });

/** Whether a scheduled pod is still Pending after the grace period. */
const isWaiting = (pod: Pod, cluster: ClusterState): boolean =>
  pod.status?.phase === 'Pending' &&
  pod.spec.nodeName !== undefined &&
  (ageSeconds(pod.status.startTime ?? pod.metadata.creationTimestamp, cluster.at) ?? graceSeconds) >= graceSeconds;
