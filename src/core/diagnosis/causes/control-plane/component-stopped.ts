import * as z from 'zod';
import { addSeconds, parseInstant } from '../../../../contracts/common/time.ts';
import type { KubeObject, Pod } from '../../../../contracts/kubernetes/core.ts';
import type { Target } from '../../../../contracts/remediation/plan.ts';
import { citeObject, citeQuery } from '../../../../views/diagnosis/provenance.ts';
import { getLeaseRenewal } from '../../../evidence/cluster/nodes/clocks.ts';
import { getPodOwner, listPodsOnNode } from '../../../evidence/cluster/nodes/node-pods.ts';
import { ageSeconds, findCondition, isActivePod } from '../../../evidence/cluster/pods/pod-state.ts';
import { listObjectChecks, toCheckEvidence } from '../../../evidence/cluster/probes/checks.ts';
import type { Grade } from '../../../evidence/finding.ts';
import { createFinding, type Evidence } from '../../../evidence/finding.ts';
import { parsePods } from '../../../evidence/state/parse.ts';
import type { ClusterState } from '../../../evidence/types.ts';
import { collectedNamespaces } from '../../../evidence/types.ts';
import { type Cause, defineCause } from '../cause.ts';

/** A leader-elected control plane component and how to observe its activity. */
interface ControlPlaneComponent {
  id: string;
  title: string;
  summary: string;
  /** The name of its Lease in kube-system and of its host service, and the prefix of its pod names. */
  name: string;
  impact: string;
  /** Returns when the component acted on a pod. Activity after the last lease renewal proves that it is running. */
  getActivityTime(pod: Pod): unknown;
  /** Whether the pod is waiting for the component. */
  isWaiting(pod: Pod): boolean;
}

const isControllerOwned = ({ metadata }: Pod): boolean =>
  (metadata.ownerReferences ?? []).some(({ kind }) => ['ReplicaSet', 'StatefulSet', 'DaemonSet', 'Job'].includes(kind));
const getScheduledCondition = ({ status }: Pod) => findCondition(status?.conditions, 'PodScheduled');
const usesDefaultScheduler = ({ spec }: Pod): boolean =>
  (spec.schedulerName ?? 'default-scheduler') === 'default-scheduler';

/** The components that are checked for outages. */
const controlPlaneComponents: readonly ControlPlaneComponent[] = [
  {
    id: 'scheduler.stopped',
    title: 'kube-scheduler is not running',
    summary: 'shows that kube-scheduler is not running, so no pod is scheduled',
    name: 'kube-scheduler',
    impact: 'pods are not scheduled',
    getActivityTime: (pod) =>
      isControllerOwned(pod) && usesDefaultScheduler(pod) ? getScheduledCondition(pod)?.lastTransitionTime : undefined,
    isWaiting: (pod) =>
      usesDefaultScheduler(pod) && pod.spec.nodeName === undefined && getScheduledCondition(pod) === undefined,
  },
  {
    id: 'controller-manager.stopped',
    title: 'kube-controller-manager is not running',
    summary: 'shows that kube-controller-manager is not running, so no pod is created or replaced',
    name: 'kube-controller-manager',
    impact: 'pods are not created or replaced, and node failures are not detected',
    getActivityTime: (pod) => (isControllerOwned(pod) ? pod.metadata.creationTimestamp : undefined),
    isWaiting: () => false,
  },
];

/** Leaders renew their lease every 2 seconds, and failover takes at most 15 seconds. */
const staleSeconds = 120;
/** A lease this old with no waiting pods means that leader election was disabled. */
const abandonedSeconds = 86_400;
const graceSeconds = 60;
const systemNamespace = 'kube-system';

interface Outage {
  confidence: Grade;
  evidence: Evidence[];
  causedBy?: readonly Target[];
}

/**
 * Detects a stopped scheduler or controller manager. A stale Lease shows this even in managed clusters.
 * On a node, the evidence is a failed service check, or waiting pods while the component's pod is missing.
 */
export const componentStoppedCauses: readonly Cause[] = controlPlaneComponents.map((component) => {
  const { id, title, summary, name, impact } = component;
  return defineCause({
    id,
    title,
    summary,
    kinds: ['Lease', 'Node'],
    requiredKinds: ['Pod'],
    facts: { component: z.string() },
    recommendations: ['escalate'],
    detect(cluster, candidate) {
      const listResult = cluster.list('Pod', collectedNamespaces);
      const pods = listResult.is === 'unknown' ? [] : parsePods(listResult.objects).valid;
      const detect = candidate.kind === 'Lease' ? detectFromLease : detectFromNode;
      const outage = detect(cluster, candidate, component, pods);
      if (outage === undefined) return { is: 'healthy' };
      const waiting = listWaitingPods(cluster, component, pods);
      return createFinding({
        view: candidate,
        confidence: outage.confidence,
        evidence: [
          ...outage.evidence,
          { from: citeObject(candidate), message: `without ${name}, ${impact}` },
          ...(waiting.length > 0
            ? [{ from: citeQuery({ verb: 'list', kind: 'Pod' }), message: `${waiting.length} pods are waiting for it` }]
            : []),
        ],
        facts: { component: name },
        causedBy: outage.causedBy ?? [],
        affects: waiting.map(getPodOwner),
        recommendations: [
          {
            id: 'escalate',
            message: `Check the manifest, container and logs of ${name} on the control plane nodes. For a managed cluster, contact the provider`,
          },
        ],
      });
    },
  });
});

type OutageDetector = (
  cluster: ClusterState,
  candidate: KubeObject,
  component: ControlPlaneComponent,
  pods: readonly Pod[],
) => Outage | undefined;

const detectFromLease: OutageDetector = (cluster, candidate, component, pods) => {
  const { name, namespace } = candidate.metadata;
  if (name !== component.name || namespace !== systemNamespace) return undefined;
  const renewal = getLeaseRenewal(cluster, candidate);
  if (renewal === undefined || renewal.lagSeconds < staleSeconds) return undefined;
  const cutoff = addSeconds(renewal.at, staleSeconds / 2);
  if (pods.some((pod) => (parseInstant(component.getActivityTime(pod)) ?? '') > cutoff)) return undefined;
  const hasWaitingPods = listWaitingPods(cluster, component, pods).length > 0;
  if (!hasWaitingPods && renewal.lagSeconds > abandonedSeconds) return undefined;
  return {
    confidence: 'confirmed',
    evidence: [{ from: citeObject(candidate), message: `last renewed by ${renewal.holder} at ${renewal.at}` }],
    causedBy: pods
      .filter((pod) => isComponentPod(pod, name))
      .map(({ metadata }) => ({ kind: 'Pod', namespace, name: metadata.name })),
  };
};

const detectFromNode: OutageDetector = (cluster, candidate, component, pods) => {
  const failed = listObjectChecks(cluster, candidate).find(
    ({ ok, target }) => !ok && target.service?.includes(component.name),
  );
  if (failed !== undefined) return { confidence: 'confirmed', evidence: [toCheckEvidence(failed)] };
  const nodePods = listPodsOnNode(cluster, candidate.metadata.name);
  const server =
    nodePods.is === 'unknown' ? undefined : nodePods.pods.find((pod) => isComponentPod(pod, 'kube-apiserver'));
  if (server === undefined || pods.some((pod) => isComponentPod(pod, component.name))) return undefined;
  // Prefer the Lease if it is available.
  if (
    listWaitingPods(cluster, component, pods).length === 0 ||
    cluster.get({ kind: 'Lease', namespace: systemNamespace, name: component.name }).is === 'found'
  )
    return undefined;
  return {
    confidence: 'likely',
    evidence: [{ from: citeObject(candidate), message: `runs ${server.metadata.name} but not ${component.name}` }],
  };
};

/** Excludes pods created within the grace period. */
const listWaitingPods = (cluster: ClusterState, component: ControlPlaneComponent, pods: readonly Pod[]): Pod[] =>
  pods.filter(
    (pod) =>
      component.isWaiting(pod) &&
      isActivePod(pod) &&
      (ageSeconds(pod.metadata.creationTimestamp, cluster.at) ?? graceSeconds) >= graceSeconds,
  );

const isComponentPod = ({ metadata }: Pod, name: string): boolean =>
  metadata.namespace === systemNamespace && metadata.name.startsWith(`${name}-`);
