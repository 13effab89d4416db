import { mean } from 'simple-statistics';
import { formatCount } from '../../../text/text.ts';
import { citeObject } from '../../../views/diagnosis/provenance.ts';
import type { Evidence } from '../../evidence/finding.ts';
import { isDataStoreTemplate } from '../../evidence/graph/data-stores.ts';
import { getDependencyEdges } from '../../evidence/graph/edges.ts';
import { fitsBusyServer } from '../../evidence/logs/error-kinds.ts';
import { findDegradedCalls } from '../../evidence/metrics/caller-impact.ts';
import { detectChangeAt } from '../../evidence/metrics/changes.ts';
import type { MetricName } from '../../evidence/metrics/definitions.ts';
import { getDegradation } from '../../evidence/metrics/degradation.ts';
import { toMetricEvidence } from '../../evidence/metrics/degraded-workload.ts';
import { getWorkloadMetrics } from '../../evidence/metrics/lookup.ts';
import type { Metric } from '../../evidence/metrics/metric.ts';
import { overloaded } from '../causes/requests/registry.ts';
import { isFailing } from '../graph/component.ts';
import type { Workload } from '../graph/workload.ts';
import { type Explainer, quoteFailure, type WorkloadFailure } from './explanation.ts';

/** Traffic varies by less than this. */
export const minDemandFactor = 2;
/** A rise of less than this, after a dip, only makes up for that. */
const minCatchUpFactor = 1.4;
/** An overloaded workload still gets at least this share of its earlier work done. */
const minServedShare = 0.5;

/** Explains slow requests by a rise in their number, if metrics show both. */
export const explainOverload: Explainer = (failure) => {
  const { cluster, source, relays, error, callee, hasImpact } = failure;
  // More replicas of a workload that waits for an unknown server would only add to the load on that.
  const waitsForOther = callee ? !callee.component : error && getDependencyEdges(cluster, source.object).length > 0;
  if (!hasImpact || waitsForOther || (error && fitsBusyServer(error) === 'no')) return undefined;
  const path = [source, ...relays];
  const [demand] = path.filter((item) => !getsOnlyRetries(failure, item)).flatMap((item) => readDemand(item) ?? []);
  // Clients also send more requests when those fail at once.
  const isSlow = path
    .flatMap(({ changes }) => changes)
    .some(({ metric, direction }) => metric.name === 'request_latency_p90_milliseconds' && direction === 'up');
  const bottleneck = callee?.component ?? source;
  if (demand === undefined || !isSlow || [bottleneck, source].some((item) => hasSlowNetwork(failure, item)))
    return undefined;
  const { object, view } = bottleneck;
  const size = { from: citeObject(view), message: `has ${formatCount(view.pods.length, 'pod')}` };
  const advice = isDataStoreTemplate(view.template) ? 'Reduce the load' : `Add replicas of ${view.name}`;
  return {
    cause: overloaded,
    object,
    title: `${view.name} gets more requests than it can serve`,
    confidence: 'possible',
    evidence: [demand.evidence, ...quoteFailure(failure, source), size],
    facts: { demandFactor: Math.ceil(demand.factor) },
    recommendations: [
      { id: 'escalate', message: `${advice}, and find out whether the demand is expected and will last` },
    ],
  };
};

/** Whether requests are lost or delayed on their way to a workload that works no harder than before. */
function hasSlowNetwork({ cluster }: WorkloadFailure, { view, changes }: Workload): boolean {
  const { network, cpu, throttled, hasCpuMetrics } = getDegradation(cluster, view);
  const hasCpuRisen = changes.some(({ metric, direction }) => metric.name.startsWith('cpu_') && direction === 'up');
  if (hasCpuRisen || cpu.length + throttled.length > 0) return false;
  // Calls also wait in front of a busy server, so they show nothing without its CPU usage.
  return network.length > 0 || (hasCpuMetrics && findDegradedCalls(cluster, view).length > 0);
}

/** Whether all callers of a workload fail and get no more requests themselves, so that their extra calls are retries. */
function getsOnlyRetries(failure: WorkloadFailure, { callers }: Workload): boolean {
  const { cluster, onset } = failure;
  const isSteady = ({ view }: Workload) => {
    const rates = getWorkloadMetrics(cluster, view).filter(({ name }) => name === 'requests_per_second');
    return rates.length > 0 && rates.every((rate) => detectChangeAt(rate, onset)?.direction !== 'up');
  };
  return callers.length > 0 && callers.every((caller) => isFailing(caller) && isSteady(caller));
}

function readDemand({ view, changes }: Workload): { factor: number; evidence: Evidence } | undefined {
  const find = (name: MetricName) => changes.find(({ metric }) => metric.name === name);
  const load = find('requests_per_second');
  if (load?.direction !== 'up' || isCatchingUp(load.metric)) return undefined;
  const served = (load.factor * (find('request_success_percent')?.metric.current ?? 100)) / 100;
  const [evidence] = toMetricEvidence(view, [load]);
  return evidence && served >= minServedShare ? { factor: load.factor, evidence } : undefined;
}

/** Requests that were held up arrive together, so such a rise does little more than make up for the dip before it. */
function isCatchingUp({ samples, baseline }: Metric): boolean {
  const usual = baseline?.median ?? 0;
  const dip = samples.findLastIndex(([, value]) => value < usual / minDemandFactor);
  const start = samples.findLastIndex(([, value], index) => index < dip && value >= usual / minDemandFactor) + 1;
  return dip >= 0 && mean(samples.slice(start).map(([, value]) => value)) < minCatchUpFactor * usual;
}
