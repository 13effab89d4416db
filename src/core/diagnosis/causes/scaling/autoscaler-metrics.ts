import * as z from 'zod';
import type { Autoscaler } from '../../../../contracts/kubernetes/workloads.ts';
import type { Target } from '../../../../contracts/remediation/plan.ts';
import { shortenAround } from '../../../../text/excerpt.ts';
import { citeObject } from '../../../../views/diagnosis/provenance.ts';
import { ageSeconds, findCondition } from '../../../evidence/cluster/pods/pod-state.ts';
import { listAutoscalers, readAutoscaler } from '../../../evidence/cluster/scaling/autoscalers.ts';
import { longRunningKinds } from '../../../evidence/cluster/workloads/kinds.ts';
import { forWorkload, type WorkloadView } from '../../../evidence/cluster/workloads/workload-view.ts';
import { createFinding } from '../../../evidence/finding.ts';
import type { ClusterState } from '../../../evidence/types.ts';
import { defineCause } from '../cause.ts';
import { addMissingResources } from '../fixes/resources.ts';
import { onWorkload } from '../fixes/workloads.ts';
import { classifyMetricError, inferMetricsApi, listMetricSources } from './metric-sources.ts';

/** New pods have no metrics for a minute or two. */
const metricsGraceSeconds = 180;

/** Detects a HorizontalPodAutoscaler that is inactive because it cannot get metrics. */
export const autoscalerNoMetrics = defineCause({
  id: 'autoscaler.no-metrics',
  title: 'HPA cannot get metrics',
  summary: 'cannot scale because it gets no metrics',
  kinds: ['HorizontalPodAutoscaler'],
  requiredKinds: ['APIService', 'Service'],
  facts: { reason: z.string(), errorType: z.string() },
  recommendations: ['escalate', 'autoscaler.update'],
  detect(cluster, candidate) {
    const autoscaler = readAutoscaler(candidate);
    const active = findCondition(autoscaler?.status?.conditions, 'ScalingActive');
    // ScalingDisabled means that the target was deliberately scaled to zero.
    if (autoscaler === undefined || active?.status !== 'False' || active.reason === 'ScalingDisabled')
      return { is: 'healthy' };
    if ((ageSeconds(active.lastTransitionTime, cluster.at) ?? metricsGraceSeconds) < metricsGraceSeconds)
      return { is: 'healthy' };
    const message = active.message ?? '';
    const errorType = classifyMetricError(message);
    const api = inferMetricsApi(`${active.reason} ${message}`);
    const { kind, name } = autoscaler.spec.scaleTargetRef;
    return createFinding({
      view: candidate,
      confidence: errorType === undefined ? 'likely' : 'confirmed',
      evidence: [
        {
          from: citeObject(candidate),
          message: `ScalingActive=False ${active.reason ?? ''}: ${shortenAround(message, 500)}`,
        },
      ],
      facts: { reason: active.reason ?? '', errorType: errorType ?? 'unknown' },
      recommendations: [
        errorType === 'source-unavailable'
          ? { id: 'escalate', message: `Restore the backend of ${api}: \`kubectl get apiservice ${api}\`` }
          : {
              id: 'escalate',
              message: `Check that the pods of ${kind.toLowerCase()}/${name} are ready and have resource requests`,
            },
        { id: 'autoscaler.update', message: 'Until metrics are available, set minReplicas high enough for the load' },
      ],
      causedBy:
        errorType === 'source-unavailable'
          ? listMetricProviders(cluster, api, autoscaler)
          : [getScaleTarget(autoscaler)],
    });
  },
});

const getScaleTarget = ({
  metadata: { namespace },
  spec: {
    scaleTargetRef: { kind, name },
  },
}: Autoscaler): Target => ({
  kind,
  name,
  ...(namespace === undefined ? {} : { namespace }),
});
const listMetricProviders = (cluster: ClusterState, api: string, autoscaler: Autoscaler): Target[] => [
  ...listMetricSources(
    cluster,
    api,
    getScaleTarget(autoscaler),
    findCondition(autoscaler.status?.conditions, 'ScalingActive')?.message ?? '',
  ),
  ...(api === 'v1beta1.metrics.k8s.io'
    ? [{ kind: 'Deployment', namespace: 'kube-system', name: 'metrics-server' }]
    : []),
];

/** Detects containers that lack the resource request needed by a HorizontalPodAutoscaler utilization target. */
export const requestsMissing = defineCause({
  id: 'workload.requests-missing',
  title: 'FailedGetResourceMetric: HPA target has no resource requests',
  summary: 'cannot be autoscaled because it has no resource requests',
  kinds: longRunningKinds,
  requiredKinds: ['HorizontalPodAutoscaler'],
  facts: { missing: z.array(z.string()) },
  recommendations: ['workload.set-resources'],
  detect: forWorkload((cluster, view) => {
    for (const autoscaler of listAutoscalers(cluster, view)) {
      const active = findCondition(autoscaler.status?.conditions, 'ScalingActive');
      if (active?.status !== 'False' || active.reason === 'ScalingDisabled') continue;
      const missing = findMissingRequests(view, autoscaler);
      const [first] = missing;
      if (first === undefined) continue;
      return createFinding({
        view,
        container: first.container,
        confidence: /missing request/i.test(active.message ?? '') ? 'confirmed' : 'likely',
        evidence: [
          {
            from: citeObject(autoscaler),
            message: `ScalingActive=False ${active.reason ?? ''}: ${(active.message ?? '').slice(0, 400)}`,
          },
          ...missing.map(({ container, resource }) => ({
            from: citeObject({ ...view.object, kind: view.kind }),
            message: `container ${container} has no ${resource} request`,
          })),
        ],
        facts: { missing: missing.map(({ container, resource }) => `${container}: ${resource}`) },
        recommendations: [
          {
            id: 'workload.set-resources',
            message: `Set a ${first.resource} request on ${missing.map((request) => request.container).join(', ')}, based on typical usage`,
          },
        ],
      });
    }
    return { is: 'healthy' };
  }),
  fixes: [
    {
      action: 'workload.set-resources',
      derive: onWorkload((context) => addMissingResources(context, context.facts.missing)),
    },
  ],
});

/** Prefers a pod to the template, because a LimitRange may add defaults. A missing request defaults to the limit. */
function findMissingRequests(view: WorkloadView, { spec: { metrics = [] } }: Autoscaler) {
  const containers = view.pods[0]?.spec.containers ?? view.template.spec.containers;
  return metrics.flatMap(({ resource, containerResource }) => {
    const metric = resource ?? containerResource;
    const name = metric?.name;
    if (name === undefined || metric?.target?.type !== 'Utilization') return [];
    return containers
      .filter((container) => containerResource === undefined || container.name === containerResource.container)
      .filter(({ resources }) => (resources?.requests?.[name] ?? resources?.limits?.[name]) === undefined)
      .map((container) => ({ container: container.name, resource: name }));
  });
}
