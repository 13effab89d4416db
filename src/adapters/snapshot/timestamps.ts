import { type Instant, parseInstant, secondsBetween } from '../../contracts/common/time.ts';
import { type KubeObject, Pod } from '../../contracts/kubernetes/core.ts';
import type { Cluster } from '../../core/platform/ports/cluster.ts';

const maxDepth = 64;
/** Fields that record past times. `deletionTimestamp` is excluded because it can be in the future. */
const timestampFields = new Set([
  'creationTimestamp',
  'firstTimestamp',
  'lastTimestamp',
  'eventTime',
  'lastObservedTime',
  'lastTransitionTime',
  'lastUpdateTime',
  'lastHeartbeatTime',
  'lastProbeTime',
  'startTime',
  'startedAt',
  'finishedAt',
  'completionTime',
  'time',
  'timestamp',
]);
/** Dates under these fields are set by users and are ignored. */
const userDefinedFields = new Set(['spec', 'annotations', 'labels', 'data']);
/** Maps with user-defined keys, where `toString` is a valid key. */
const freeFormMaps = new Set(['annotations', 'labels', 'data', 'binaryData', 'matchLabels', 'nodeSelector']);

/**
 * Finds the newest timestamp in an object, without recursion.
 *
 * @returns An error message if the object is unsafe to process: deep nesting would overflow the stack, and a `toString`
 * field would break string conversion.
 */
export function findNewestTimestamp(
  object: unknown,
): { newest: Instant | undefined } | 'nested too deeply' | 'unexpected toString field' {
  let newest: Instant | undefined;
  const stack: { value: unknown; depth: number; trusted: boolean; freeForm: boolean }[] = [
    { value: object, depth: 0, trusted: true, freeForm: false },
  ];
  for (let next = stack.pop(); next !== undefined; next = stack.pop()) {
    const { value, depth, trusted, freeForm } = next;
    if (typeof value !== 'object' || value === null) continue;
    if (depth > maxDepth) return 'nested too deeply';
    for (const [key, inner] of Object.entries(value)) {
      if (key === 'toString' && !freeForm) return 'unexpected toString field';
      if (typeof inner === 'object')
        stack.push({
          value: inner,
          depth: depth + 1,
          trusted: trusted && !userDefinedFields.has(key),
          freeForm: freeFormMaps.has(key),
        });
      else if (trusted && timestampFields.has(key)) newest = maxInstant(newest, parseInstant(inner));
    }
  }
  return { newest };
}

const maxInstant = (a: Instant | undefined, b: Instant | undefined): Instant | undefined =>
  a === undefined || (b !== undefined && b > a) ? b : a;

/** Tracks the newest timestamp written by each node and by the control plane. */
export interface TimestampTracker {
  add(object: KubeObject, newest: Instant | undefined): void;
  /** Returns the newest timestamp, ignoring nodes whose clocks are ahead. */
  newest(): Instant | undefined;
}
const maxSkewSeconds = 600;

/**
 * Creates a tracker that estimates when a snapshot was taken. One fast node clock would make everything else appear
 * old, so skew is detected by comparing an event's `firstTimestamp` (kubelet) with its `creationTimestamp` (API
 * server).
 */
export function createTimestampTracker(): TimestampTracker {
  const byWriter = new Map<string, Instant>();
  const skewed = new Set<string>();
  return {
    add(object, newest) {
      const writer = getWriterNode(object);
      const latest = maxInstant(byWriter.get(writer), newest);
      if (latest !== undefined) byWriter.set(writer, latest);
      const [occurredAt, receivedAt] = [
        parseInstant(object.firstTimestamp),
        parseInstant(object.metadata.creationTimestamp),
      ];
      if (object.kind !== 'Event' || occurredAt === undefined || receivedAt === undefined) return;
      if (secondsBetween(receivedAt, occurredAt) > maxSkewSeconds) skewed.add(writer);
    },
    newest() {
      const all = [...byWriter];
      const reliable = all.filter(([writer]) => !skewed.has(writer));
      return (reliable.length > 0 ? reliable : all).map(([, newest]) => newest).reduce(maxInstant, undefined);
    },
  };
}

/** Returns the node that wrote the object's timestamps, or an empty string for the control plane. */
function getWriterNode({ kind, metadata, spec, source }: KubeObject): string {
  const { nodeName } = (spec ?? {}) as { nodeName?: unknown };
  const { host } = (source ?? {}) as { host?: unknown };
  const node = kind === 'Node' ? metadata.name : kind === 'Pod' ? nodeName : kind === 'Event' ? host : undefined;
  return typeof node === 'string' ? node : '';
}

const maxSampledPods = 40;
/** A node reports its status every five minutes, so the objects cannot have been listed much later than that. */
const maxAdvanceSeconds = 330;
const zonedTimestamp = /\d{4}-\d\d-\d\dT\d\d:\d\d:\d\d(?:\.\d{1,9})?(?:Z|[+-]\d\d:\d\d)/;

/**
 * Refines the estimated time of a snapshot. In a quiet cluster the newest timestamp is that of the fault, which then
 * seems to have just begun.
 *
 * @returns The latest plausible time that the logs of two pods have reached, or else `newest`.
 */
export async function advanceByLogs(cluster: Pick<Cluster, 'list' | 'logs'>, newest: Instant): Promise<Instant> {
  // Diagnosis reports unreadable pods and logs.
  const pods = await cluster.list('Pod', undefined).catch(() => []);
  const step = Math.ceil(pods.length / maxSampledPods);
  const times: Instant[] = [];
  for (const object of pods.filter((_, index) => index % step === 0)) {
    const { namespace = '', name: pod } = object.metadata;
    const container = Pod.safeParse(object).data?.spec.containers[0]?.name ?? '';
    const line = await cluster.logs({ namespace, pod, container, previous: false, lines: 1 }).catch(() => undefined);
    const time = parseInstant(zonedTimestamp.exec(line?.slice(0, 500) ?? '')?.[0]);
    if (time !== undefined && time > newest && secondsBetween(newest, time) <= maxAdvanceSeconds) times.push(time);
  }
  return times.sort().at(-2) ?? newest;
}
