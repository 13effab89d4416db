import { type Instant, parseInstant, secondsBetween } from '../../../../contracts/common/time.ts';
import type { KubeObject } from '../../../../contracts/kubernetes/core.ts';
import { getUpperMedian } from '../../../platform/common/median.ts';
import { parseLeases } from '../../state/parse.ts';
import type { ClusterState } from '../../types.ts';

const offsetCache = new WeakMap<readonly KubeObject[], Map<string, number>>();
/** The minimum number of events needed to estimate a node's clock offset. */
const minEvents = 4;

/**
 * Estimates how many seconds each node's clock is ahead of the API server's. The kubelet sets an event's
 * `firstTimestamp`, while the API server sets its `creationTimestamp`.
 */
export function getClockOffsets(cluster: ClusterState): ReadonlyMap<string, number> {
  const listed = cluster.list('Event', undefined);
  if (listed.is === 'unknown') return new Map();
  let offsets = offsetCache.get(listed.objects);
  if (offsets === undefined) {
    offsets = computeClockOffsets(listed.objects);
    offsetCache.set(listed.objects, offsets);
  }
  return offsets;
}

function computeClockOffsets(events: readonly KubeObject[]): Map<string, number> {
  const byHost = new Map<string, number[]>();
  for (const { metadata, count, source, firstTimestamp } of events) {
    const { component, host } = (source ?? {}) as { component?: unknown; host?: unknown };
    // The timestamps of repeated events and of other components are not comparable.
    if (component !== 'kubelet' || typeof host !== 'string' || (count ?? 1) !== 1) continue;
    const offset = (Date.parse(String(firstTimestamp)) - Date.parse(String(metadata.creationTimestamp))) / 1000;
    if (!Number.isFinite(offset)) continue;
    const hostSamples = byHost.get(host);
    if (hostSamples === undefined) byHost.set(host, [offset]);
    else hostSamples.push(offset);
  }
  const offsets = new Map<string, number>();
  for (const [host, samples] of byHost) if (samples.length >= minEvents) offsets.set(host, estimateOffset(samples));
  return offsets;
}

/**
 * Events can be delivered late, for example after a network partition, but never early. A clock is therefore behind
 * only if all offsets are negative, and the largest one is the best estimate.
 */
function estimateOffset(samples: readonly number[]): number {
  const largest = samples.reduce((max, sample) => Math.max(max, sample));
  return largest < 0 ? largest : Math.max(0, getUpperMedian(samples) ?? 0);
}

export const nodeLeaseNamespace = 'kube-node-lease';

/** The most recent renewal of a Lease. */
export interface LeaseRenewal {
  holder: string;
  at: Instant;
  /** Seconds between the renewal and the node heartbeats. */
  lagSeconds: number;
}

const heartbeatCache = new WeakMap<readonly KubeObject[], Instant | undefined>();
/**
 * Returns the last renewal of a Lease, relative to the node heartbeats in the same list. A snapshot of a large cluster
 * takes minutes, so every Lease would look stale relative to the snapshot time.
 */
export function getLeaseRenewal(cluster: ClusterState, lease: KubeObject): LeaseRenewal | undefined {
  const [parsed] = parseLeases([lease]).valid;
  const at = parseInstant(parsed?.spec?.renewTime);
  if (at === undefined) return undefined;
  return {
    holder: parsed?.spec?.holderIdentity || '<none>',
    at,
    lagSeconds: secondsBetween(at, getNodeHeartbeatTime(cluster) ?? cluster.at),
  };
}

/** Returns the 75th percentile of node Lease renewal times, which excludes unresponsive nodes and fast clocks. */
export function getNodeHeartbeatTime(cluster: ClusterState): Instant | undefined {
  const listed = cluster.list('Lease', undefined);
  if (listed.is === 'unknown') return undefined;
  const { objects } = listed;
  if (!heartbeatCache.has(objects)) {
    const times = parseLeases(objects)
      .valid.filter(({ metadata }) => metadata.namespace === nodeLeaseNamespace)
      .flatMap(({ spec }) => parseInstant(spec?.renewTime) ?? [])
      .sort();
    heartbeatCache.set(objects, times[Math.floor((times.length - 1) * 0.75)]);
  }
  return heartbeatCache.get(objects);
}
