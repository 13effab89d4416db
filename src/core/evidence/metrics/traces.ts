import type { TraceEdge } from '../../../contracts/diagnosis/signals.ts';
import { citeSignals } from '../../../views/diagnosis/provenance.ts';
import type { Evidence } from '../finding.ts';
import { memoizeByState } from '../state/list-cache.ts';
import { type Baseline, computeBaseline } from './metric.ts';

/** Extracts the host from a trace endpoint, for example `cart.shop.svc` from `http://cart.shop.svc:8080/items`. */
export const parseTraceHost = (name: string): string =>
  name.replace(/^[a-z][a-z0-9+.-]{0,20}:\/\//i, '').split(/[:/]/)[0] ?? '';

function parseEndpoint(endpoint: string): { name: string; namespace?: string } {
  const [name = '', namespace] = parseTraceHost(endpoint).split('.');
  return { name, ...(namespace !== undefined && { namespace }) };
}
/** Returns the unqualified name of the caller in a traced call. */
export const getCallerName = ({ from }: TraceEdge): string => parseEndpoint(from).name;
/** Returns the name and namespace of the callee. A namespace in the host takes precedence over the call's namespace. */
export function parseCallee({ to, namespace }: TraceEdge): { name: string; namespace?: string } {
  const endpoint = parseEndpoint(to);
  return namespace === undefined || endpoint.namespace !== undefined ? endpoint : { ...endpoint, namespace };
}

/** Formats a traced call as evidence, for example `web waits 900 ms for cart, 12 % of its calls fail`. */
export function toCallEvidence({ from, to, namespace, p90Milliseconds, errorPercent }: TraceEdge): Evidence {
  const summary =
    p90Milliseconds === undefined ? `${from} calls ${to}` : `${from} waits ${Math.round(p90Milliseconds)} ms for ${to}`;
  const errorRate = errorPercent === undefined ? '' : `, ${Math.round(errorPercent)} % of its calls fail`;
  return { from: citeSignals('calls', { namespace, name: to }), message: `${summary}${errorRate}` };
}

/** A slow call takes at least this long, and `slowCallFactor` times as long as other calls. */
const slowCallMs = 1000;
const slowCallFactor = 10;
/** The fraction of the outer call's latency that the inner call must account for. */
const minLatencyShare = 0.5;

/** Maps each slow call to the typical latency of the other calls. */
type SlowCalls = ReadonlyMap<TraceEdge, Baseline>;

/**
 * Finds latency outliers in traces, which have no history to compare with. The delay must propagate along a call chain,
 * because a single call, such as generating a report, may always be slow.
 *
 * @returns An empty map if latency metrics are available, since those are more reliable.
 */
export const findSlowCalls = memoizeByState((cluster, namespace: string | undefined): SlowCalls => {
  const calls = cluster.signals('calls', namespace);
  const metrics = cluster.signals('metrics', namespace);
  const hasLatencyMetrics = metrics.is === 'found' && metrics.items.some(({ name }) => /latency/.test(name));
  return calls.is !== 'found' || hasLatencyMetrics ? new Map() : detectSlowChains(calls.items);
});

const getLatency = ({ p90Milliseconds }: TraceEdge): number => p90Milliseconds ?? 0;
const isChained = (outer: TraceEdge, inner: TraceEdge): boolean => parseCallee(outer).name === getCallerName(inner);

function detectSlowChains(calls: readonly TraceEdge[]): SlowCalls {
  const slow = calls.filter((call) => getLatency(call) >= slowCallMs);
  const inChain = slow.filter((call) =>
    slow.some((other) => {
      const [outer, inner] = isChained(other, call) ? [other, call] : [call, other];
      return isChained(outer, inner) && getLatency(inner) >= minLatencyShare * getLatency(outer);
    }),
  );
  const others = computeBaseline(
    calls.filter((call) => getLatency(call) > 0 && !inChain.includes(call)).map(getLatency),
  );
  const baseline = others ?? { median: slowCallMs / slowCallFactor, spread: 0 };
  return new Map(
    inChain.flatMap((call) => (getLatency(call) >= slowCallFactor * baseline.median ? [[call, baseline]] : [])),
  );
}
