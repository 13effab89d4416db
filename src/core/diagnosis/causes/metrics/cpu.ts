import * as z from 'zod';
import type { Container, KubeObject } from '../../../../contracts/kubernetes/core.ts';
import { unitQuantity } from '../../../../shared/kubernetes/quantity.ts';
import { citeObject, citeSignals } from '../../../../views/diagnosis/provenance.ts';
import { formatAmount, multiplyQuantity } from '../../../actions/quantities.ts';
import { getAmount } from '../../../actions/workloads/resources.ts';
import { listWorkloadSummaries } from '../../../evidence/cluster/network/services.ts';
import { forNode } from '../../../evidence/cluster/nodes/node-view.ts';
import { type ContainerUsage, getContainerUsage } from '../../../evidence/cluster/pods/resources.ts';
import { listAutoscalers } from '../../../evidence/cluster/scaling/autoscalers.ts';
import { longRunningKinds } from '../../../evidence/cluster/workloads/kinds.ts';
import { isHorizontallyScalable } from '../../../evidence/cluster/workloads/scaling.ts';
import { forWorkload, getWorkloadView, type WorkloadView } from '../../../evidence/cluster/workloads/workload-view.ts';
import { createFinding, type Recommendation, toTarget } from '../../../evidence/finding.ts';
import { hasClientImpact, listClientErrors } from '../../../evidence/graph/client-errors.ts';
import { formatMetricChange } from '../../../evidence/metrics/changes.ts';
import { getDegradation } from '../../../evidence/metrics/degradation.ts';
import {
  classifyDegradation,
  forDegradedWorkload,
  toMetricEvidence,
} from '../../../evidence/metrics/degraded-workload.ts';
import { getWorkloadMetrics } from '../../../evidence/metrics/lookup.ts';
import { atLimitRatio, findStarvedProbe } from '../../../evidence/metrics/starved-probe.ts';
import type { ClusterState } from '../../../evidence/types.ts';
import { type Detected, defineCause } from '../cause.ts';
import { restartPods } from '../fixes/rollouts.ts';
import { getLimitRangeBound, maxAmount, sortAmounts } from '../fixes/sizing.ts';
import { onWorkload, type WorkloadContext } from '../fixes/workloads.ts';
import { named } from '../wording.ts';
import { findDegradedNodes } from './node-degradation.ts';

/** Detects degraded workloads whose CPU usage grew much faster than their request rate. */
export const cpuSaturated = defineCause({
  id: 'workload.cpu-saturated',
  title: 'CPU usage is much higher than traffic explains',
  summary: 'uses much more CPU than its traffic explains',
  canComeFromRelease: () => true,
  kinds: longRunningKinds,
  requiredKinds: ['Pod', 'ReplicaSet', 'Service'],
  facts: {},
  recommendations: ['workload.restart', 'workload.set-resources'],
  detect: forDegradedWorkload((cluster, degraded) => {
    if (classifyDegradation(cluster, degraded) !== 'cpu') return { is: 'healthy' };
    const { view, degradation, symptoms } = degraded;
    return createFinding({
      view,
      confidence: degradation.symptoms.length > 0 ? 'likely' : 'possible',
      evidence: [
        ...toMetricEvidence(view, degradation.cpu),
        ...toMetricEvidence(view, symptoms),
        ...toMetricEvidence(view, degradation.load === undefined ? [] : [degradation.load]),
      ],
      facts: {},
      recommendations: [
        {
          id: 'workload.restart',
          message: `Restart ${view.name} to stop any runaway or unexpected process`,
        },
        { id: 'workload.set-resources', message: `Allocate more CPU to ${view.name} if the usage is legitimate` },
      ],
    });
  }),
  fixes: [
    {
      action: 'workload.restart',
      derive: onWorkload((context) =>
        hasRequestRate(context) && !isSharedLoad(context)
          ? restartPods(context, 'CPU usage rose without more requests, which indicates a runaway process in the pods.')
          : undefined,
      ),
    },
  ],
});

const throttlingFacts = { container: z.string(), cpuLimit: z.string() };

/** Detects containers whose CPU limit degrades the workload or its callers. */
export const cpuThrottled = defineCause({
  id: 'workload.cpu-throttled',
  title: 'CPU throttling: CPU limit too low',
  summary: 'is throttled because its CPU limit is too low',
  describe: ({ cpuLimit }) => ({ summary: named`is throttled because its CPU limit of ${cpuLimit} is too low` }),
  kinds: longRunningKinds,
  requiredKinds: ['Pod', 'ReplicaSet', 'Service'],
  facts: throttlingFacts,
  recommendations: ['workload.set-resources', 'workload.scale'],
  detect(cluster, candidate) {
    const byMetrics = analyzeThrottlingMetrics(cluster, candidate);
    const byRequests = byMetrics.is === 'healthy' ? analyzeCurrentUsage(cluster, candidate) : byMetrics;
    if (byRequests.is === 'finding' && byRequests.confidence !== 'weak') return byRequests;
    const byProbes = analyzeProbes(cluster, candidate);
    return byProbes.is === 'finding' ? byProbes : byRequests;
  },
  faultyFields: ['limits.cpu'],
  fixes: [
    {
      action: 'workload.set-resources',
      derive: onWorkload((context) => {
        const field = { side: 'limits', resource: 'cpu' } as const;
        const limit = getAmount(context.container, field) ?? 0n;
        const before = getAmount(context.previous, field) ?? 0n;
        const wanted = before > limit ? before : maxAmount(multiplyQuantity(limit, cpuFactor), unitQuantity);
        const [amount = 0n] = sortAmounts([wanted, getLimitRangeBound(context, 'max', 'cpu')]);
        if (limit === 0n || amount <= limit) return undefined;
        // A missing request defaults to the limit, and the pod may then no longer fit on a node.
        const request = context.container.resources?.requests?.cpu === undefined && {
          cpuRequest: formatAmount('cpu', limit),
        };
        return {
          params: { container: context.container.name, cpuLimit: formatAmount('cpu', amount), ...request },
          source: amount === before ? 'history' : 'estimate',
          reason:
            amount === before
              ? 'The last healthy revision had this limit.'
              : 'Throttling hides the real demand, so the value is an estimate.',
        };
      }),
    },
  ],
});

const analyzeThrottlingMetrics = forDegradedWorkload((cluster, degraded) => {
  // Throttling is common and often harmless, so it is reported only if it has an impact.
  if (classifyDegradation(cluster, degraded) !== 'throttled') return { is: 'healthy' };
  const { view, degradation, symptoms } = degraded;
  const limited = view.template.spec.containers.filter((container) => getCpuLimit(container) !== undefined);
  const throttled =
    limited.find(({ name }) => name === degradation.throttled[0]?.metric.labels.container) ?? limited[0];
  if (throttled === undefined) return { is: 'healthy' };
  const limit = getCpuLimit(throttled) ?? '';
  return createFinding({
    view,
    container: throttled.name,
    confidence: degradation.symptoms.length > 0 ? 'confirmed' : symptoms.length > 0 ? 'likely' : 'weak',
    evidence: [
      ...toMetricEvidence(view, degradation.throttled),
      ...toMetricEvidence(view, symptoms),
      ...toMetricEvidence(view, degradation.cpu),
      {
        from: citeObject(view),
        message: `container ${throttled.name}: CPU limit ${limit}`,
      },
    ],
    facts: { container: throttled.name, cpuLimit: limit },
    recommendations: [
      {
        id: 'workload.set-resources',
        message: `Raise the CPU limit of container ${throttled.name} above ${limit}, or remove the limit if policy allows`,
      },
      ...recommendScaleOut(cluster, view),
    ],
  });
});

/** A probe that times out shows the impact of throttling, even if no request is measured. */
const analyzeProbes = forWorkload((cluster, view) => {
  const starved = findStarvedProbe(cluster, view);
  if (starved === undefined) return { is: 'healthy' };
  const { container, usage, timeout } = starved;
  const limit = getCpuLimit(container) ?? '';
  return createFinding({
    view,
    container: container.name,
    // An explanation that says where the load comes from knows more.
    confidence: 'possible',
    evidence: [usage, timeout, { from: citeObject(view), message: `container ${container.name}: CPU limit ${limit}` }],
    facts: { container: container.name, cpuLimit: limit },
    recommendations: [
      { id: 'workload.set-resources', message: `Raise the CPU limit of container ${container.name} above ${limit}` },
      ...recommendScaleOut(cluster, view),
    ],
  });
});

/**
 * Falls back to metrics-server data if there are no time series. Requires all pods at their limit and affected callers.
 */
const analyzeCurrentUsage = (cluster: ClusterState, candidate: KubeObject): Detected<typeof throttlingFacts> =>
  forWorkload((_, view) => {
    if (view.problems.length > 0 || cluster.signals('metrics', view.namespace).is === 'found') return { is: 'healthy' };
    const saturated: { container: Container; usage: ContainerUsage }[] = [];
    for (const pod of view.pods) {
      const [atLimit] = pod.spec.containers.flatMap((container) => {
        const usage = getContainerUsage(cluster, pod, container);
        return usage !== undefined && (usage.cpuShare ?? 0) >= atLimitRatio ? [{ container, usage }] : [];
      });
      // A pod with spare CPU can absorb the load.
      if (atLimit === undefined) return { is: 'healthy' };
      saturated.push(atLimit);
    }
    const [throttled] = saturated;
    if (throttled === undefined || !hasClientImpact(cluster, candidate, view)) return { is: 'healthy' };
    const limit = getCpuLimit(throttled.container) ?? '';
    return createFinding({
      view,
      container: throttled.container.name,
      confidence: 'likely',
      evidence: [
        ...saturated.slice(0, 2).map(({ usage }) => usage),
        ...listClientErrors(cluster, candidate)
          .slice(0, 2)
          .map(({ signal }) => ({ from: signal.from, message: signal.line })),
      ].map(({ from, message }) => ({ from, message })),
      facts: { container: throttled.container.name, cpuLimit: limit },
      affects: listClientErrors(cluster, candidate).map(({ client }) => toTarget(client)),
      recommendations: [
        {
          id: 'workload.set-resources',
          message: `Raise the CPU limit of container ${throttled.container.name} above ${limit}`,
        },
        ...recommendScaleOut(cluster, view),
      ],
    });
  })(cluster, candidate);

/** Omitted for autoscaled workloads, because the autoscaler would revert the change. */
const recommendScaleOut = (cluster: ClusterState, view: WorkloadView): Recommendation[] =>
  isHorizontallyScalable(view.kind, view.template.spec) && listAutoscalers(cluster, view).length === 0
    ? [{ id: 'workload.scale', message: `Add replicas of ${view.name} to spread the load` }]
    : [];

const getCpuLimit = ({ resources }: Container): string | undefined =>
  resources?.limits?.cpu === undefined ? undefined : String(resources.limits.cpu);

const nodeSaturationPercent = 90;

/** Detects a node at 90% CPU or more that runs degraded workloads. */
export const nodeCpuSaturated = defineCause({
  id: 'node.cpu-saturated',
  title: 'Node CPU is saturated',
  summary: 'has no CPU to spare',
  kinds: ['Node'],
  requiredKinds: ['Node', 'Pod', 'Service'],
  facts: {},
  recommendations: ['pod.evict', 'node.cordon', 'escalate'],
  detect: forNode((cluster, { candidate, name }) => {
    const degradation = findDegradedNodes(cluster).get(name);
    const saturation = degradation?.cpu.find(({ metric }) => (metric.current ?? 0) >= nodeSaturationPercent);
    if (degradation === undefined || saturation === undefined || degradation.degradedWorkloads.length === 0)
      return { is: 'healthy' };
    // A workload whose own CPU usage rose is the root cause.
    const noisyNeighbors = degradation.degradedWorkloads.filter((view) => getDegradation(cluster, view).cpu.length > 0);
    return createFinding({
      view: candidate,
      confidence: 'likely',
      evidence: [
        { from: citeSignals('metrics', { name }, saturation.metric.name), message: formatMetricChange(saturation) },
        {
          from: citeObject(candidate),
          message: `degraded workloads on this node: ${degradation.degradedWorkloads
            .map((view) => view.name)
            .slice(0, 4)
            .join(', ')}`,
        },
      ],
      facts: {},
      causedBy: noisyNeighbors.map(toTarget),
      affects: degradation.degradedWorkloads.filter((view) => !noisyNeighbors.includes(view)).map(toTarget),
      recommendations: [
        { id: 'pod.evict', message: `Evict pods without CPU requests from ${name}` },
        { id: 'node.cordon', message: `Cordon ${name} until its CPU usage drops` },
        { id: 'escalate', message: `If no pod's CPU usage increased, check the host processes on ${name}` },
      ],
    });
  }),
});

/** Throttling hides the real demand, and an unused CPU limit reserves nothing, so the step is large. */
const cpuFactor = 4;

/** If CPU usage also rose in another workload, the cause is more likely the work than one process. */
const isSharedLoad = ({ cluster, namespace, workload }: WorkloadContext): boolean =>
  [namespace, undefined]
    .flatMap((scope) => listWorkloadSummaries(cluster, scope))
    .some(({ object }) => {
      const result = object === workload.object ? undefined : getWorkloadView(cluster, object);
      return result?.is === 'found' && getDegradation(cluster, result.view).cpu.length > 0;
    });

/** Without a request rate, higher CPU usage may only mean more work. */
function hasRequestRate({ cluster, workload }: WorkloadContext): boolean {
  const result = getWorkloadView(cluster, workload.object);
  return (
    result.is === 'found' && getWorkloadMetrics(cluster, result.view).some(({ name }) => name === 'requests_per_second')
  );
}
