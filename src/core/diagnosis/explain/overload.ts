import { isDataStoreTemplate } from '../../evidence/graph/data-stores.ts';
import { fitsBusyServer } from '../../evidence/logs/error-kinds.ts';
import { detectChangeAt, type MetricChange } from '../../evidence/metrics/changes.ts';
import type { MetricName } from '../../evidence/metrics/definitions.ts';
import { toMetricEvidence } from '../../evidence/metrics/degraded-workload.ts';
import { listRisesToLimit } from '../../evidence/metrics/limits.ts';
import { getWorkloadMetrics } from '../../evidence/metrics/lookup.ts';
import { overloaded } from '../causes/requests/registry.ts';
import { isFailing } from '../graph/component.ts';
import type { Workload } from '../graph/workload.ts';
import { type Explainer, quoteFailure, type WorkloadFailure } from './explanation.ts';

/** An overloaded workload still gets at least this share of its earlier work done. */
const minServedShare = 0.5;

/**
 * Explains slow requests by a rise in their number that has taken a workload to its CPU limit. Without a limit that is
 * reached, nothing says that more replicas would help, so the rise is only a lead.
 */
export const explainOverload: Explainer = (failure) => {
  const { source, relays, error, callee, hasImpact } = failure;
  if (!hasImpact || (error && fitsBusyServer(error) === 'no')) return undefined;
  const path = [source, ...relays];
  const bottleneck = callee?.component ?? source;
  const usage = findExhaustedCpu(failure, bottleneck);
  const busy = path.find((item) => hasRisenDemand(item) && !getsOnlyRetries(failure, item));
  const demand = busy && findRise(busy, 'requests_per_second');
  const isSlow = path.some((item) => findRise(item, 'request_latency_p90_milliseconds'));
  if (!usage || !busy || !demand || !isSlow) return undefined;
  const { object, view } = bottleneck;
  const advice = isDataStoreTemplate(view.template) ? 'Reduce the load' : `Add replicas of ${view.name}`;
  return {
    cause: overloaded,
    object,
    title: `${view.name} gets more requests than it can serve`,
    confidence: 'possible',
    evidence: [
      ...toMetricEvidence(busy.view, [demand]),
      ...quoteFailure(failure, source),
      ...toMetricEvidence(view, [usage]),
    ],
    facts: { demandFactor: Math.ceil(demand.factor) },
    recommendations: [
      { id: 'escalate', message: `${advice}, and find out whether the demand is expected and will last` },
    ],
  };
};

/** Finds a metric of a workload that rose as the failure began. */
export const findRise = ({ changes }: Workload, name: MetricName): MetricChange | undefined =>
  changes.find(({ metric, direction }) => metric.name === name && direction === 'up');

/** Finds the CPU usage of a container that has risen to its limit in most pods. */
function findExhaustedCpu({ cluster }: WorkloadFailure, { view }: Workload): MetricChange | undefined {
  const rises = listRisesToLimit(cluster, view).filter(({ metric }) => metric.name === 'cpu_cores');
  const countPods = (container: string | undefined) =>
    rises.filter(({ metric }) => metric.labels.container === container).length;
  return rises.find(({ metric: { labels } }) => !labels.pod || countPods(labels.container) > view.pods.length / 2);
}

function hasRisenDemand(workload: Workload): boolean {
  const success = workload.changes.find(({ metric }) => metric.name === 'request_success_percent');
  const factor = findRise(workload, 'requests_per_second')?.factor ?? 0;
  return (factor * (success?.metric.current ?? 100)) / 100 >= minServedShare;
}

/** Whether all callers of a workload fail and get no more requests themselves, so that their extra calls are retries. */
function getsOnlyRetries({ cluster, onset }: WorkloadFailure, { callers }: Workload): boolean {
  const isSteady = ({ view }: Workload) => {
    const rates = getWorkloadMetrics(cluster, view).filter(({ name }) => name === 'requests_per_second');
    return rates.length > 0 && rates.every((rate) => detectChangeAt(rate, onset)?.direction !== 'up');
  };
  return callers.length > 0 && callers.every((caller) => isFailing(caller) && isSteady(caller));
}
