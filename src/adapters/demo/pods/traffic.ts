import type { MetricSeries } from '../../../contracts/diagnosis/signals.ts';
import type { ControllerContext } from '../controllers/replica-sets.ts';
import type { DeploymentRecord } from '../state.ts';
import { getPodTimeline, isPodReady } from './timeline.ts';

/** The requests to a Deployment at one time. Rates are per second. */
export interface Load {
  demand: number;
  /** The requests beyond the capacity of the ready pods. */
  timeouts: number;
  readyPods: number;
  /** The CPU usage of one ready pod. */
  cores: number;
  latencyMs: number;
}

/** The demand on a Deployment, and how its pods cope with it. Times are epoch milliseconds. */
export interface Traffic {
  /** When the demand began to rise. */
  since: number;
  getLoad(at: number): Load;
}

/** A request that has waited this long fails. */
export const timeoutMs = 2000;
const idleLatencyMs = 40;
/** The CPU that a pod needs for all the requests that it can serve, which is also its limit. */
const maxCores = 0.5;
const rampMs = 60_000;

/** Spreads the demand over the pods that are ready at each time. Undefined if the application has no `traffic`. */
export function getTraffic(
  { clusterState, timings }: ControllerContext,
  namespace: string | undefined,
  name: string | undefined,
): Traffic | undefined {
  const { traffic, since = 0 } = clusterState.deployments.get(`Deployment/${namespace}/${name}`)?.behavior.app ?? {};
  if (traffic === undefined) return undefined;
  const pods = [...clusterState.pods.values()]
    .filter((pod) => pod.namespace === namespace && pod.deployment === name)
    .map((pod) => getPodTimeline(pod, timings));
  const getLoad = (at: number): Load => {
    const rise = Math.min(1, Math.max(0, (at - since) / rampMs));
    const variation = 1 + 0.02 * Math.sin((at - since) / 23_000);
    const demand = variation * (traffic.usual + rise * (traffic.peak - traffic.usual));
    const readyPods = pods.filter((pod) => isPodReady(pod, at)).length;
    const capacity = readyPods * traffic.perPod;
    // As in an M/M/1 queue, the wait is inversely proportional to the spare capacity.
    const latencyMs = Math.min(timeoutMs, idleLatencyMs / Math.max(0, 1 - demand / capacity));
    const cores = maxCores * Math.min(1, demand / capacity);
    return { demand, timeouts: Math.max(0, demand - capacity), readyPods, cores, latencyMs };
  };
  return { since, getLoad };
}

const samples = 120;
const minHistoryMs = 40 * 60_000;

/** Returns the request rate, latency, success rate and CPU usage of a Deployment, if it has `traffic`. */
export function renderRequestSeries(
  controller: ControllerContext,
  { object }: DeploymentRecord,
  now: number,
): MetricSeries[] {
  const { namespace = '', name: service } = object.metadata;
  const traffic = getTraffic(controller, namespace, service);
  if (traffic === undefined) return [];
  // The series reach back to the usual demand, however long the demo is left running.
  const stepMs = Math.max(minHistoryMs, 3 * (now - traffic.since)) / samples;
  const loads = Array.from({ length: samples }, (_, index) => now - (samples - 1 - index) * stepMs).map(
    (at) => [Math.floor(at / 1000), traffic.getLoad(at)] as const,
  );
  const toSeries = (name: string, read: (load: Load) => number, digits = 0): MetricSeries => ({
    name,
    labels: { namespace, service },
    values: loads.map(([seconds, load]) => [seconds, Number(read(load).toFixed(digits))]),
  });
  return [
    toSeries('requests_per_second', ({ demand }) => demand),
    toSeries('request_latency_p90_milliseconds', ({ latencyMs }) => latencyMs),
    toSeries('request_success_percent', ({ demand, timeouts }) => 100 * (1 - timeouts / demand)),
    toSeries('cpu_cores', ({ cores }) => cores, 3),
  ];
}
