import * as z from 'zod';
import { citeObject, citeSignals } from '../../../../views/diagnosis/provenance.ts';
import { forNode } from '../../../evidence/cluster/nodes/node-view.ts';
import { longRunningKinds } from '../../../evidence/cluster/workloads/kinds.ts';
import type { WorkloadView } from '../../../evidence/cluster/workloads/workload-view.ts';
import type { Grade } from '../../../evidence/finding.ts';
import { createFinding, toTarget } from '../../../evidence/finding.ts';
import { hasSlowEgress } from '../../../evidence/metrics/caller-impact.ts';
import { formatMetricChange } from '../../../evidence/metrics/changes.ts';
import { type Degradation, getDegradation } from '../../../evidence/metrics/degradation.ts';
import {
  classifyDegradation,
  type DegradedWorkload,
  forDegradedWorkload,
  toMetricEvidence,
} from '../../../evidence/metrics/degraded-workload.ts';
import { listIndirectCauses, listRelatedObjects } from '../../../evidence/metrics/related-objects.ts';
import { listCallees, listServingWorkloads } from '../../../evidence/metrics/serving-workloads.ts';
import { toCallEvidence } from '../../../evidence/metrics/traces.ts';
import type { ClusterState } from '../../../evidence/types.ts';
import { defineCause } from '../cause.ts';
import { vacateNode } from '../fixes/nodes.ts';
import { findSubjectView } from '../fixes/objects.ts';
import { restartPods } from '../fixes/rollouts.ts';
import { onWorkload } from '../fixes/workloads.ts';
import { findDegradedNodes, type NodeDegradation } from './node-degradation.ts';

/** Detects packet loss on a workload, or latency that nothing but the network explains. */
export const networkDegraded = defineCause({
  id: 'workload.network-degraded',
  title: 'Network latency or packet loss on the workload',
  summary: 'is slowed down by network latency or packet loss',
  category: 'inferred',
  canComeFromRelease: ({ facts }) => facts.isUnmeasured === true,
  describe: ({ isUnmeasured }) =>
    isUnmeasured ? { title: 'Requests are slow for an unknown reason', summary: 'is slow for an unknown reason' } : {},
  kinds: longRunningKinds,
  requiredKinds: ['Pod', 'ReplicaSet', 'Service'],
  // `isUnmeasured` is set if latency points to the network only by elimination.
  facts: { isUnmeasured: z.literal(true).optional() },
  recommendations: ['workload.restart', 'escalate'],
  detect: forDegradedWorkload((cluster, degraded) => {
    const cause = classifyDegradation(cluster, degraded);
    if (cause !== 'network' && cause !== 'latency') return { is: 'healthy' };
    const { view, degradation, symptoms, degradedCalls } = degraded;
    const cpuObservation =
      degradation.hasCpuMetrics && degradation.cpu.length === 0 ? 'its CPU usage is unchanged' : undefined;
    const object = { from: citeObject(view) };
    const observations = ['its pods are ready', 'no dependency is known to be degraded', cpuObservation].filter(
      (observation) => observation !== undefined,
    );
    return createFinding({
      view,
      confidence: getNetworkConfidence(degraded),
      evidence: [
        ...toMetricEvidence(view, degradation.network),
        ...degradedCalls.slice(0, 2).map(toCallEvidence),
        ...toMetricEvidence(view, symptoms),
        { ...object, message: observations.join(', ') },
      ],
      facts: degradation.network.length + degradedCalls.length === 0 ? { isUnmeasured: true as const } : {},
      causedBy: [
        ...listRelatedObjects(cluster, view),
        ...(cause === 'latency' ? listIndirectCauses(cluster, view) : []),
      ],
      recommendations: [
        ...(mayBeBusy(degradation) ? [{ id: 'escalate', message: describeMissingCpu(view) } as const] : []),
        {
          id: 'escalate',
          message: `Check traffic shaping, retransmissions and the network plugin on the nodes that run ${view.name}`,
        },
      ],
    });
  }),
  fixes: [
    {
      action: 'workload.restart',
      derive: onWorkload((context) => {
        const view = findSubjectView(context);
        // A StatefulSet stops each pod before replacing it, which turns slowness into an outage.
        if (view === undefined || view.kind === 'StatefulSet') return undefined;
        return mayBeBusy(getDegradation(context.cluster, view))
          ? undefined
          : restartPods(context, 'New pods get a new network interface, and possibly another node.');
      }),
    },
  ],
});

/** Latency alone does not rule out that the application is busy, and a restart would then take capacity away. */
const mayBeBusy = ({ hasCpuMetrics, network }: Degradation): boolean => !hasCpuMetrics && network.length === 0;

const describeMissingCpu = ({ name }: WorkloadView): string =>
  `Check first whether ${name} is only busy. No source has a series of its CPU usage, so no restart is offered`;

/** Measured packet loss is direct evidence. */
function getNetworkConfidence({ degradation, degradedCalls }: DegradedWorkload): Grade {
  if (degradation.network.length > 0) return degradation.symptoms.length > 0 ? 'confirmed' : 'likely';
  if (degradedCalls.length > 0) return 'likely';
  return degradation.hasCpuMetrics && degradation.cpu.length === 0 ? 'possible' : 'weak';
}

/** Fewer degraded workloads on one node may be a coincidence. */
const minColocatedWorkloads = 3;

/** Detects network problems that are specific to one node. */
export const nodeNetworkDegraded = defineCause({
  id: 'node.network-degraded',
  title: 'Network latency or packet loss on the node',
  summary: 'has high network latency or loses packets',
  kinds: ['Node'],
  requiredKinds: ['Node', 'Pod', 'Service'],
  facts: {},
  recommendations: ['node.cordon', 'escalate'],
  detect: forNode((cluster, { candidate, name }) => {
    const degradation = findDegradedNodes(cluster).get(name);
    if (
      degradation === undefined ||
      (degradation.degradedWorkloads.length === 0 &&
        (!hasPacketErrors(degradation) || hasMonitoredWorkload(cluster, name)))
    )
      return { is: 'healthy' };
    const localized = findLocalizedPacketLoss(cluster, name, degradation);
    const observers = degradation.network.length === 0 ? listObservers(cluster, name) : [];
    if (
      isClusterWide(cluster, degradation) ||
      listSlowCalleesElsewhere(cluster, name).length > 0 ||
      (!hasOwnPacketLoss(cluster, name) && observers.length === 0)
    )
      return { is: 'healthy' };
    const from = citeObject(candidate);
    const names = degradation.degradedWorkloads.map((view) => view.name);
    return createFinding({
      view: candidate,
      confidence: degradation.network.length > 0 ? 'confirmed' : 'possible',
      evidence: [
        ...degradation.network.slice(0, 2).map((change) => ({
          from: citeSignals('metrics', { name }, change.metric.name),
          message: formatMetricChange(change),
        })),
        {
          from,
          message:
            names.length === 0
              ? 'its workloads have no request metrics'
              : `degraded workloads on this node: ${names.slice(0, 4).join(', ')}${names.length > 4 ? ` and ${names.length - 4} more` : ''}`,
        },
        ...observers.slice(0, 2).map((observer) => ({
          from: citeSignals('metrics', { name: observer }),
          message: `their callers run on ${observer}, which retransmits packets`,
        })),
        ...(localized.length > 0 ? [{ from, message: 'no workload on another node is known to lose packets' }] : []),
      ],
      facts: {},
      affects: degradation.degradedWorkloads.map(toTarget),
      recommendations: [
        { id: 'node.cordon', message: `Cordon ${name}, then evict the degraded pods` },
        {
          id: 'escalate',
          message: `Check the network interface, link, traffic shaping and network plugin of ${name}`,
        },
      ],
    });
  }),
  fixes: vacateNode.map((fix): typeof fix => ({
    ...fix,
    derive: (context) =>
      hasOwnPacketLoss(context.cluster, context.analysis.object.name) ? fix.derive(context) : undefined,
  })),
});

/** Whether the loss was measured on the node or its workloads. What only another node observes justifies no drain. */
function hasOwnPacketLoss(cluster: ClusterState, node: string): boolean {
  const degradation = findDegradedNodes(cluster).get(node);
  if (degradation === undefined) return false;
  return (
    degradation.network.length > 0 ||
    findLocalizedPacketLoss(cluster, node, degradation).length >= minColocatedWorkloads
  );
}

/**
 * Lists the slow workloads on other nodes that explain why a node retransmits, which either end of a connection can
 * cause. Empty if the node has packet errors, or a degraded workload that calls none of them, even indirectly.
 */
function listSlowCalleesElsewhere(cluster: ClusterState, node: string): WorkloadView[] {
  const degradation = findDegradedNodes(cluster).get(node);
  if (degradation === undefined || degradation.network.length === 0 || hasPacketErrors(degradation)) return [];
  const callees = degradation.degradedWorkloads.map((view) => {
    const slow = new Set([view]);
    for (const caller of slow)
      for (const callee of hasSlowEgress(cluster, caller) ? [] : listCallees(cluster, caller))
        if (getDegradation(cluster, callee).symptoms.length > 0) slow.add(callee);
    return [...slow].filter((callee) => !isOnNode(callee, node));
  });
  return callees.every((views) => views.length > 0) ? [...new Set(callees.flat())] : [];
}

/** Lists the nodes that retransmit while calling several slow workloads, all of which run on this node. */
const listObservers = (cluster: ClusterState, node: string): string[] =>
  [...findDegradedNodes(cluster).keys()].filter((other) => {
    const callees = listSlowCalleesElsewhere(cluster, other);
    return callees.length > 1 && callees.every((callee) => isOnNode(callee, node));
  });

const isOnNode = ({ pods }: WorkloadView, node: string): boolean => pods.some(({ spec }) => spec.nodeName === node);

/** Excludes retransmissions, because retransmitted packets still arrive. */
const hasPacketErrors = ({ network }: NodeDegradation): boolean =>
  network.some(({ metric }) => metric.name === 'network_errors_per_second');

/** Packet loss is not reported if request metrics show that it has no impact. */
const hasMonitoredWorkload = (cluster: ClusterState, node: string): boolean =>
  listServingWorkloads(cluster, undefined).some(
    ({ view }) =>
      view?.pods.some(({ spec }) => spec.nodeName === node) === true && getDegradation(cluster, view).hasRequestMetrics,
  );

/** Lists the node's workloads with packet loss, or none if a workload that runs only elsewhere has it too. */
function findLocalizedPacketLoss(
  cluster: ClusterState,
  node: string,
  { degradedWorkloads }: NodeDegradation,
): readonly WorkloadView[] {
  const elsewhere = listServingWorkloads(cluster, undefined).some(
    ({ view }) =>
      view !== undefined &&
      getDegradation(cluster, view).network.length > 0 &&
      !view.pods.some(({ spec }) => spec.nodeName === node),
  );
  return elsewhere ? [] : degradedWorkloads.filter((view) => getDegradation(cluster, view).network.length > 0);
}

/** A problem on most nodes points to the network between them. */
function isClusterWide(cluster: ClusterState, { network }: NodeDegradation): boolean {
  const nodes = cluster.list('Node', undefined);
  const nodeCount = nodes.is === 'found' ? nodes.objects.length : 0;
  const affectedCount = [...findDegradedNodes(cluster).values()].filter((node) => node.network.length > 0).length;
  return network.length > 0 && nodeCount > 2 && affectedCount > nodeCount / 2;
}
