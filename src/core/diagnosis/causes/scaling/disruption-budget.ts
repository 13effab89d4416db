import * as z from 'zod';
import { Node } from '../../../../contracts/kubernetes/cluster.ts';
import type { Pod } from '../../../../contracts/kubernetes/core.ts';
import { PodDisruptionBudget } from '../../../../contracts/kubernetes/workloads.ts';
import { citeObject } from '../../../../views/diagnosis/provenance.ts';
import { listPodsOnNode } from '../../../evidence/cluster/nodes/node-pods.ts';
import { ageSeconds, isActivePod } from '../../../evidence/cluster/pods/pod-state.ts';
import { isHorizontallyScalable } from '../../../evidence/cluster/workloads/scaling.ts';
import { createFinding, type Evidence } from '../../../evidence/finding.ts';
import { toObjectKey } from '../../../evidence/format.ts';
import { listKnownEvents, toEventEvidence } from '../../../evidence/state/events.ts';
import { createListParser, parsePods } from '../../../evidence/state/parse.ts';
import type { ClusterState } from '../../../evidence/types.ts';
import { defineCause } from '../cause.ts';

const readPdbs = createListParser(PodDisruptionBudget);
const readNodes = createListParser(Node);

/**
 * Detects a PodDisruptionBudget that blocks a node drain. Budgets that allow no disruptions are common, so one is
 * reported only with evidence of a drain.
 */
export const pdbBlocksDrain = defineCause({
  id: 'pdb.blocks-drain',
  title: 'PodDisruptionBudget blocks a node drain',
  summary: 'allows no eviction, so a node cannot be drained',
  kinds: ['PodDisruptionBudget'],
  requiredKinds: ['Pod', 'Node', 'Event'],
  facts: { rule: z.string() },
  recommendations: ['workload.scale', 'pdb.update'],
  followUpQueries(cluster, candidate) {
    const isBlocking = readPdbs([candidate]).valid[0]?.status?.disruptionsAllowed === 0;
    // Whether a node is being drained depends on its pods from all namespaces.
    return isBlocking && listCordonedWorkers(cluster).size > 0 ? [{ verb: 'list', kind: 'Pod' }] : [];
  },
  detect(cluster, candidate) {
    const pdb = readPdbs([candidate]).valid[0];
    const status = pdb?.status;
    if (pdb === undefined || status?.disruptionsAllowed !== 0 || (status.expectedPods ?? 0) === 0)
      return { is: 'healthy' };
    // With unhealthy pods, the budget is working as intended.
    if ((status.currentHealthy ?? 0) < (status.expectedPods ?? 0)) return { is: 'healthy' };
    const matchLabels = Object.entries(pdb.spec.selector?.matchLabels ?? {});
    const pods = cluster.list('Pod', candidate.metadata.namespace);
    if (matchLabels.length === 0 || pods.is === 'unknown') return { is: 'healthy' };
    const covered = parsePods(pods.objects).valid.filter(
      (pod) => isActivePod(pod) && matchLabels.every(([key, value]) => pod.metadata.labels?.[key] === value),
    );
    // A drain always starts by cordoning the node.
    const cordoned = listCordonedWorkers(cluster);
    const blockedPod = covered.find(
      (pod) => cordoned.has(pod.spec.nodeName ?? '') && isNodeOtherwiseDrained(cluster, pod, covered),
    );
    const evictionFailure = covered.flatMap((pod) => findEvictionFailure(cluster, pod) ?? [])[0];
    const drainEvidence =
      evictionFailure ??
      (blockedPod !== undefined
        ? toBlockedPodEvidence(blockedPod)
        : cordoned.size > 0
          ? findNewPdbEvidence(cluster, pdb, covered)
          : undefined);
    if (drainEvidence === undefined) return { is: 'healthy' };
    const { minAvailable, maxUnavailable } = pdb.spec;
    const rule = minAvailable === undefined ? `maxUnavailable ${maxUnavailable}` : `minAvailable ${minAvailable}`;
    const downtimeWarning =
      covered.length === 1 ? '; the only replica will be unavailable while it is rescheduled' : '';
    return createFinding({
      view: candidate,
      confidence: evictionFailure !== undefined || blockedPod !== undefined ? 'confirmed' : 'possible',
      evidence: [
        { from: citeObject(candidate), message: `${rule} of ${status.expectedPods} pods: no disruptions allowed` },
        drainEvidence,
      ],
      facts: { rule },
      recommendations: [
        // Another replica does not help with `maxUnavailable: 0` or `minAvailable: 100%`.
        ...(minAvailable !== undefined && minAvailable !== '100%' && covered.every(isScalable)
          ? [
              {
                id: 'workload.scale' as const,
                message: 'Add one replica so that a pod can be evicted without downtime',
              },
            ]
          : []),
        {
          id: 'pdb.update',
          message: `Allow one disruption: set maxUnavailable 1 instead of ${rule}${downtimeWarning}`,
        },
      ],
    });
  },
  fixes: [
    {
      action: 'pdb.update',
      derive: ({ facts }) => ({
        params: {},
        source: 'state',
        reason: `All pods are healthy, but ${facts.rule} allows no eviction.`,
      }),
    },
  ],
});

const isScalable = ({ metadata, spec }: Pod): boolean =>
  isHorizontallyScalable((metadata.ownerReferences ?? [])[0]?.kind ?? 'Pod', spec);

const recentSeconds = 3600;
/** Autoscalers and upgrade controllers record blocked evictions as node events. */
function findEvictionFailure(cluster: ClusterState, { metadata, spec }: Pod): Evidence | undefined {
  if (spec.nodeName === undefined) return undefined;
  const event = listKnownEvents(cluster, { kind: 'Node', metadata: { name: spec.nodeName } }).findLast(
    ({ message, last }) =>
      /\bPDB\b|disruption ?budget/i.test(message) &&
      message.includes(metadata.name) &&
      (ageSeconds(last, cluster.at) ?? 0) < recentSeconds,
  );
  return event && toEventEvidence(event);
}

const toBlockedPodEvidence = (pod: Pod): Evidence => ({
  from: citeObject(pod),
  message: `is still waiting to be evicted from cordoned node ${pod.spec.nodeName}`,
});

const daySeconds = 86_400;
const minAgeDifferenceSeconds = 600;
/**
 * A budget added to running pods within the past day is likely to block the next drain unintentionally. One that was
 * deployed with its pods, or covers a single pod, is assumed to be deliberate.
 */
function findNewPdbEvidence(
  cluster: ClusterState,
  pdb: PodDisruptionBudget,
  covered: readonly Pod[],
): Evidence | undefined {
  const age = ageSeconds(pdb.metadata.creationTimestamp, cluster.at);
  if (age === undefined || age > daySeconds || covered.length < 2) return undefined;
  const ages = covered.map((pod) => ageSeconds(pod.metadata.creationTimestamp, cluster.at) ?? 0);
  if (Math.min(...ages) < age + minAgeDifferenceSeconds) return undefined;
  return {
    from: citeObject(pdb),
    message: `was created at ${pdb.metadata.creationTimestamp}, after the pods that it covers`,
  };
}

/** Excludes control plane nodes, which are often cordoned permanently. */
function listCordonedWorkers(cluster: ClusterState): ReadonlySet<string> {
  const nodes = cluster.list('Node', undefined);
  if (nodes.is === 'unknown') return new Set();
  const cordoned = readNodes(nodes.objects).valid.filter(
    ({ metadata, spec }) =>
      spec?.unschedulable === true &&
      !Object.keys(metadata.labels ?? {}).some((key) =>
        /^node-role\.kubernetes\.io\/(?:control-plane|master)$/.test(key),
      ),
  );
  return new Set(cordoned.map(({ metadata }) => metadata.name));
}

/** Whether the covered pods are the only evictable pods left on the node. */
function isNodeOtherwiseDrained(cluster: ClusterState, pod: Pod, covered: readonly Pod[]): boolean {
  // The same pod is a different object in the namespace's list and in the cluster's.
  const coveredRefs = new Set(covered.map(toObjectKey));
  const nodePods = listPodsOnNode(cluster, pod.spec.nodeName ?? '');
  return (
    nodePods.is === 'found' &&
    nodePods.pods.every(
      (other) => coveredRefs.has(toObjectKey(other)) || !isActivePod(other) || isSkippedByDrain(other),
    )
  );
}

const isSkippedByDrain = (pod: Pod): boolean =>
  (pod.metadata.ownerReferences ?? []).some(({ kind }) => kind === 'DaemonSet' || kind === 'Node') ||
  pod.metadata.annotations?.['kubernetes.io/config.mirror'] !== undefined;
