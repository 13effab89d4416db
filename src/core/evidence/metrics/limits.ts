// Compares the CPU and memory that pods use with the limits of their containers.

import { minLimitShare } from '../../../contracts/diagnosis/observation.ts';
import type { Pod } from '../../../contracts/kubernetes/core.ts';
import { parseQuantity, quantityToNumber } from '../../../shared/kubernetes/quantity.ts';
import type { WorkloadView } from '../cluster/workloads/workload-view.ts';
import type { ClusterState } from '../types.ts';
import type { MetricChange } from './changes.ts';
import type { MetricName } from './definitions.ts';
import { getWorkloadMetrics } from './lookup.ts';
import type { Metric } from './metric.ts';

const limitedResources: Partial<Record<MetricName, 'cpu' | 'memory'>> = { cpu_cores: 'cpu', memory_bytes: 'memory' };
/** A heap or a cache that is usually above this share of its limit is meant to be nearly full. */
const maxUsualShare = 0.8;

/** Returns the limit of a metric in its unit, if all pods that it can be about have the same one. */
export function findUsageLimit({ pods, olderPods }: WorkloadView, { name, labels }: Metric): number | undefined {
  const resource = limitedResources[name];
  if (resource === undefined) return undefined;
  // Unlike their template, pods have the defaults of a LimitRange and the injected sidecars.
  const [limit, ...others] = [...pods, ...olderPods]
    .filter(({ metadata }) => labels.pod === undefined || labels.pod === metadata.name)
    .map((pod) => sumLimits(pod, resource, labels.container));
  return limit && others.every((other) => other === limit) ? limit : undefined;
}

function sumLimits({ spec }: Pod, resource: 'cpu' | 'memory', container: string | undefined): number | undefined {
  const sidecars = (spec.initContainers ?? []).filter(({ restartPolicy }) => restartPolicy === 'Always');
  const limits = [...spec.containers, ...sidecars]
    .filter(({ name }) => container === undefined || name === container)
    .map(({ resources }) => parseQuantity(resources?.limits?.[resource]));
  if (!limits.every((limit) => limit !== undefined)) return undefined;
  return quantityToNumber(limits.reduce((total, limit) => total + limit, 0n));
}

/** Lists the metrics that have risen to their limit. The limit can keep such a rise too small to be significant. */
export const listRisesToLimit = (cluster: ClusterState, view: WorkloadView): MetricChange[] =>
  getWorkloadMetrics(cluster, view).flatMap((metric): MetricChange[] => {
    const { baseline, current } = metric;
    const limit = findUsageLimit(view, metric);
    if (limit === undefined || current === undefined || !baseline?.median) return [];
    const hasRisen = baseline.median <= maxUsualShare * limit && current >= minLimitShare * limit;
    return hasRisen ? [{ metric, direction: 'up', factor: current / baseline.median }] : [];
  });
