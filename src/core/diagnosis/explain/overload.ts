import { mean } from 'simple-statistics';
import { citeObject } from '../../../views/diagnosis/provenance.ts';
import type { Evidence } from '../../evidence/finding.ts';
import { isDataStoreTemplate } from '../../evidence/graph/data-stores.ts';
import { getDependencyEdges } from '../../evidence/graph/edges.ts';
import { type LogLine, readContainerLogs } from '../../evidence/logs/container-log.ts';
import { isTimeout } from '../../evidence/logs/error-kinds.ts';
import { compareRates, type RateChange } from '../../evidence/logs/rates.ts';
import { errorWords } from '../../evidence/logs/severity.ts';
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
import {
  type Explainer,
  type Explanation,
  isWorking,
  mayBeWaiting,
  quoteFailure,
  type WorkloadFailure,
} from './explanation.ts';

/** Traffic varies by less than this. */
const minDemandFactor = 2;
/** A consumer that was half busy can only double its work, however much is waiting. */
const minWorkFactor = 1.4;
/** A rate is compared only if it rests on this many lines. */
const minLines = 3;
/** An overloaded workload still gets at least this share of its earlier work done. */
const minServedShare = 0.5;
/** A consumer's own rate hides how much is waiting for it. */
const minBacklogFactor = 4;

interface Demand {
  factor: number;
  evidence: Evidence;
}

/** Explains a failure by more requests than before, or by consumers that work harder than before and still fall behind. */
export const explainOverload: Explainer = (failure) => {
  const { source, relays, error, callee, backlog } = failure;
  if (!backlog && !mayBeWaiting(failure)) return undefined;
  const [demand] = [source, ...relays]
    .filter((component) => !getsOnlyRetries(failure, component))
    .flatMap((component) => measureDemand(failure, component) ?? []);
  for (const { consumer, work } of callee ? [] : listBusyConsumers(failure)) {
    if (hasSlowNetwork(failure, consumer)) continue;
    const title = `${consumer.view.name} cannot keep up with the work that is queued for it`;
    const factor = Math.max(minBacklogFactor, demand?.factor ?? 0);
    return toExplanation(consumer, title, factor, [
      work,
      ...(backlog ? [backlog] : quoteFailure(failure, source)),
      ...(demand ? [demand.evidence] : []),
    ]);
  }
  // Clients also send more requests when those fail at once, so the failure must look like waiting.
  const isSlow = [source, ...relays].some(
    ({ errors, changes }) =>
      errors.some(isTimeout) ||
      changes.some(({ metric, direction }) => metric.name === 'request_latency_p90_milliseconds' && direction === 'up'),
  );
  // More replicas of a workload that waits for an unknown server would only add to the load on that.
  if (demand === undefined || !isSlow || (error && isTimeout(error) && !callee && hasDependencies(failure)))
    return undefined;
  const bottleneck = callee?.component ?? source;
  if ([bottleneck, source].some((component) => hasSlowNetwork(failure, component))) return undefined;
  const title = `${bottleneck.view.name} gets more requests than it can serve`;
  return toExplanation(bottleneck, title, demand.factor, [demand.evidence, ...quoteFailure(failure, source)]);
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
    const logged = compareRates(readContainerLogs(cluster, view), onset, isRequest);
    if (logged !== undefined && logged.after > 0) return getFactor(logged) < minWorkFactor;
    const rates = getWorkloadMetrics(cluster, view).filter(({ name }) => name === 'requests_per_second');
    return rates.length > 0 && rates.every((rate) => detectChangeAt(rate, onset)?.direction !== 'up');
  };
  return callers.length > 0 && callers.every((caller) => isFailing(caller) && isSteady(caller));
}

const hasDependencies = ({ cluster, source }: WorkloadFailure): boolean =>
  getDependencyEdges(cluster, source.object).length > 0;

function toExplanation({ object, view }: Workload, title: string, factor: number, evidence: Evidence[]): Explanation {
  const size = {
    from: citeObject(view),
    message: `has ${view.pods.length} ${view.pods.length === 1 ? 'pod' : 'pods'}`,
  };
  const advice = isDataStoreTemplate(view.template) ? 'Reduce the load' : `Add replicas of ${view.name}`;
  return {
    cause: overloaded,
    object,
    title,
    confidence: 'possible',
    evidence: [...evidence, size],
    facts: { demandFactor: Math.ceil(factor) },
    recommendations: [
      { id: 'escalate', message: `${advice}, and find out whether the demand is expected and will last` },
    ],
  };
}

const isRequest = ({ status, request }: LogLine): boolean => status !== undefined && request?.upstream === undefined;
const isWork = ({ level, status = 0, texts: [text = ''] }: LogLine): boolean =>
  level !== 'error' && level !== 'warn' && status < 400 && (status > 0 || !errorWords.test(text));

/** Returns by how much a rate rose. A rate that was not seen before is taken to be just too low for that. */
const getFactor = ({ before, after, seconds }: RateChange): number =>
  after * seconds < minLines ? 1 : after / Math.max(before, 1 / seconds);

const formatRates = ({ before, after }: RateChange): string =>
  `${Math.round(60 * after)} a minute, ${Math.round(60 * before)} before the failure`;

/** Retries raise the rate too, but they repeat the usual requests and get less done. */
function measureDemand(failure: WorkloadFailure, component: Workload): Demand | undefined {
  const { cluster, onset } = failure;
  const logs = readContainerLogs(cluster, component.view);
  const requests = compareRates(logs, onset, isRequest);
  const from = logs[0]?.from;
  if (from === undefined || requests === undefined || requests.after === 0) return readDemand(component);
  const served = compareRates(logs, onset, (line) => isRequest(line) && isWork(line));
  const lines = logs.flatMap(({ templates }) => [...templates.values()].flat());
  const [top] = [...Map.groupBy(lines, ({ request }) => request?.path)]
    .flatMap(([path, { length }]) => (path === undefined ? [] : { path, length }))
    .sort((a, b) => b.length - a.length);
  const main = top && compareRates(logs, onset, ({ request }) => request?.path === top.path);
  const isNewRequest = main !== undefined && main.before === 0 && main.after > requests.before;
  const factor = getFactor(requests);
  if (factor < minDemandFactor || !(isNewRequest || (served && served.after >= minServedShare * served.before)))
    return undefined;
  const detail = isNewRequest ? `. Most of the new ones are for ${top?.path}` : '';
  return { factor, evidence: { from, message: `requests rose to ${formatRates(requests)}${detail}` } };
}

/** The same from metrics. */
function readDemand({ view, changes }: Workload): Demand | undefined {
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
  return dip >= 0 && mean(samples.slice(start).map(([, value]) => value)) < minWorkFactor * usual;
}

/**
 * Lists the consumers whose work has risen. A queue that reports a backlog needs no such proof, but then the busiest of
 * its clients that has not kept its pace is the one that takes the work, because a scheduler or producer does keep it.
 */
function listBusyConsumers(failure: WorkloadFailure): { consumer: Workload; work: Evidence }[] {
  const { cluster, onset, source, backlog } = failure;
  const busy = source.consumers.flatMap((consumer) => {
    const logs = readContainerLogs(cluster, consumer.view);
    const from = citeObject(consumer.view);
    // Counting some of the failure to the time before it can only make a rise look smaller.
    const rates = compareRates(logs, onset, isWork) ?? compareRates(logs, { ...onset, earliest: onset.latest }, isWork);
    if (rates !== undefined && getFactor(rates) >= minWorkFactor)
      return {
        consumer,
        rank: getFactor(rates),
        work: { from, message: `has no errors, but its work rose (log lines: ${formatRates(rates)})` },
      };
    const isOnly =
      rates === undefined || (source.consumers.length === 1 && rates.after >= minServedShare * rates.before);
    return backlog && isOnly && isWorking(failure, consumer)
      ? { consumer, rank: 1, work: { from, message: 'has no errors, and keeps logging its usual work' } }
      : [];
  });
  return busy.sort((a, b) => b.rank - a.rank);
}
