import * as z from 'zod';
import { secondsBetween } from '../../../../contracts/common/time.ts';
import type { Pod } from '../../../../contracts/kubernetes/core.ts';
import { shortenAround } from '../../../../text/excerpt.ts';
import { citeObject } from '../../../../views/diagnosis/provenance.ts';
import { findConsumerAmong } from '../../../evidence/cluster/nodes/evictions.ts';
import {
  getRecentTermination,
  listContainers,
  type PodContainer,
  type Termination,
} from '../../../evidence/cluster/pods/pod-state.ts';
import { workloadKinds } from '../../../evidence/cluster/workloads/kinds.ts';
import { forWorkload } from '../../../evidence/cluster/workloads/workload-view.ts';
import type { Grade } from '../../../evidence/finding.ts';
import { createFinding, type Evidence } from '../../../evidence/finding.ts';
import { getObjectEvents } from '../../../evidence/state/events.ts';
import type { ClusterState } from '../../../evidence/types.ts';
import { defineCause } from '../cause.ts';
import { restoreResources } from '../fixes/resources.ts';
import { onWorkload } from '../fixes/workloads.ts';

/** Allowed difference between the node's OOM event and the container's termination time. */
const clockSkewSeconds = 120;

interface OomKill {
  podContainer: Pick<PodContainer, 'pod' | 'spec'>;
  evidence: Evidence[];
  confidence: Grade;
}

/** Detects containers that are killed by a node-level OOM instead of their own memory limit, or evicted for using up the node's memory. */
export const nodeOutOfMemory = defineCause({
  id: 'pod.node-out-of-memory',
  title: 'OOMKilled or evicted: node ran out of memory',
  summary: 'is killed because its node has run out of memory',
  kinds: workloadKinds,
  requiredKinds: ['Pod', 'ReplicaSet', 'Event'],
  facts: { container: z.string() },
  recommendations: ['workload.set-resources', 'escalate'],
  detect: forWorkload((cluster, view) => {
    const kills = view.problems.flatMap(({ pod }) =>
      listContainers(pod).flatMap((podContainer) => findOomKill(cluster, podContainer)),
    );
    const evictions = listEvictions(cluster, view.failedPods);
    const [first] = [...evictions, ...kills];
    if (first === undefined) return { is: 'healthy' };
    const { spec } = first.podContainer;
    const limit = spec.resources?.limits?.memory;
    const request = spec.resources?.requests?.memory;
    const node = first.podContainer.pod.spec.nodeName;
    return createFinding({
      view,
      container: spec.name,
      confidence: first.confidence,
      evidence: [
        ...first.evidence,
        {
          from: citeObject(first.podContainer.pod),
          message: `container ${spec.name} requests ${request ?? 'no'} memory, its limit is ${limit ?? 'none'}`,
        },
      ],
      facts: { container: spec.name },
      recommendations: [
        {
          id: 'workload.set-resources',
          message: `Set the memory request of ${spec.name} to its actual usage so that nodes are not overcommitted, and add a limit`,
        },
        { id: 'escalate', message: `Check what else is using memory on ${node ?? 'the node'}` },
      ],
      pods: [...evictions, ...kills].map((kill) => kill.podContainer.pod),
      // The node is low on memory because of a workload that has used it up, and not the reverse.
      ...(node === undefined || evictions.length > 0 ? {} : { causedBy: [{ kind: 'Node', name: node }] }),
    });
  }),
  faultyFields: ['requests.memory'],
  fixes: [
    {
      action: 'workload.set-resources',
      derive: onWorkload((context) => restoreResources(context, ['memory'])),
    },
  ],
});

function listEvictions(cluster: ClusterState, pods: readonly Pod[]): OomKill[] {
  const consumer = findConsumerAmong(cluster, pods, 'memory');
  if (consumer === undefined) return [];
  return consumer.pods.flatMap((pod) =>
    pod.spec.containers
      .filter(({ name }) => name === consumer.container)
      .map(
        (spec): OomKill => ({
          podContainer: { pod, spec },
          evidence: [consumer.evidence],
          confidence: consumer.confidence,
        }),
      ),
  );
}

function findOomKill(cluster: ClusterState, podContainer: PodContainer): OomKill[] {
  const termination = getRecentTermination(podContainer.status, cluster.at);
  if (termination?.exitCode !== 137 && termination?.reason !== 'OOMKilled') return [];
  const limit = podContainer.spec.resources?.limits?.memory;
  const exitEvidence = {
    from: citeObject(podContainer.pod),
    message: `container ${podContainer.spec.name}: ${termination.reason}, exit ${termination.exitCode}`,
  };
  // A container without a limit can only be OOM-killed when the node runs out.
  if (termination.reason === 'OOMKilled')
    return limit === undefined ? [{ podContainer, evidence: [exitEvidence], confidence: 'confirmed' }] : [];
  const nodeEvidence = findNodeOomEvent(cluster, podContainer.pod, termination);
  return nodeEvidence === undefined
    ? []
    : [{ podContainer, evidence: [exitEvidence, nodeEvidence], confidence: 'likely' }];
}

/** Any SIGKILL produces exit code 137, so require a node OOM event at about the same time. */
function findNodeOomEvent(cluster: ClusterState, pod: Pod, { finishedAt }: Termination): Evidence | undefined {
  const { nodeName } = pod.spec;
  if (nodeName === undefined || finishedAt === undefined) return undefined;
  const found = getObjectEvents(cluster, { kind: 'Node', metadata: { name: nodeName } });
  if (found.is === 'unknown') return undefined;
  const event = found.events.find(
    ({ reason, first, last }) =>
      /^(?:SystemOOM|OOMKilling)$/.test(reason) &&
      secondsBetween(first ?? last ?? finishedAt, finishedAt) >= -clockSkewSeconds &&
      secondsBetween(finishedAt, last ?? first ?? finishedAt) >= -clockSkewSeconds,
  );
  return event && { from: event.from, message: `${event.reason}: ${shortenAround(event.message, 300)}` };
}
