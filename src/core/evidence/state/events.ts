import {
  type Instant,
  isClockSet,
  parseInstant,
  parseMillis,
  secondsBetween,
  toInstant,
} from '../../../contracts/common/time.ts';
import type { KubeEvent, KubeObject } from '../../../contracts/kubernetes/core.ts';
import { citeObject, type Provenance } from '../../../views/diagnosis/provenance.ts';
import { shortenError } from '../logs/quote.ts';
import type { ClusterState, UnknownResult } from '../types.ts';
import { compareStrings } from './cluster-state.ts';
import { memoizeByObject } from './list-cache.ts';
import { parseEvents } from './parse.ts';

/** A Kubernetes event with its count and time range normalized across the core and `events.k8s.io` formats. */
export interface NormalizedEvent {
  from: Provenance;
  type: string;
  reason: string;
  message: string;
  container: string | undefined;
  count: number;
  first: Instant | undefined;
  last: Instant | undefined;
}

/** Raw events by involved object. They are parsed on demand because most are never used. */
const indexCache = new WeakMap<readonly KubeObject[], Map<string, KubeObject[]>>();

/** Returns all events of an object, oldest first. */
export function getObjectEvents(
  cluster: ClusterState,
  subject: EventSubject,
): { is: 'found'; events: NormalizedEvent[] } | UnknownResult {
  // Prefer the cluster-wide list so that all namespaces share one index.
  const clusterWide = cluster.list('Event', undefined);
  const listed =
    clusterWide.is === 'found' || subject.kind === 'Node'
      ? clusterWide
      : cluster.list('Event', subject.metadata.namespace);
  if (listed.is === 'unknown') return listed;
  let index = indexCache.get(listed.objects);
  if (index === undefined) {
    index = new Map();
    for (const event of listed.objects) {
      const key = getSubjectKey(event);
      if (key === undefined) continue;
      const group = index.get(key);
      if (group === undefined) index.set(key, [event]);
      else group.push(event);
    }
    indexCache.set(listed.objects, index);
  }
  const { namespace, name } = subject.metadata;
  // Events of cluster-scoped objects are stored in the default namespace.
  const matching =
    index.get(`${subject.kind}/${namespace ?? ''}/${name}`) ??
    index.get(`${subject.kind}/${namespace ?? 'default'}/${name}`);
  const events =
    matching === undefined ? [] : parseAndSort(matching).filter(({ event }) => isSameInstance(event, subject));
  return { is: 'found', events: events.map(({ normalized }) => normalized) };
}

/** Like {@link getObjectEvents}, but returns no events if they could not be listed. */
export function listKnownEvents(cluster: ClusterState, subject: EventSubject): NormalizedEvent[] {
  const found = getObjectEvents(cluster, subject);
  return found.is === 'found' ? found.events : [];
}

/**
 * Whether an event still explains a state that lasts, such as a pod that has not started. Kubernetes reports some problems
 * only once, and others less and less often. An old event therefore counts until its object reports something else.
 *
 * @param recentSeconds - An event of at most this age always counts.
 * @param sameStage - The reasons of other events that do not show that the object got further.
 */
export function isStanding(
  cluster: ClusterState,
  subject: EventSubject,
  { reason, last = cluster.at }: NormalizedEvent,
  recentSeconds: number,
  sameStage: readonly string[] = [reason],
): boolean {
  if (secondsBetween(last, cluster.at) <= recentSeconds) return true;
  return listKnownEvents(cluster, subject).every(
    (other) => (other.last ?? '') <= last || sameStage.includes(other.reason),
  );
}

const byReason = new WeakMap<readonly KubeObject[], ReadonlyMap<unknown, readonly KubeObject[]>>();
/** Lists the raw events with this reason, or returns undefined if events could not be listed. */
export function listEventsByReason(
  cluster: ClusterState,
  namespace: string | undefined,
  reason: string,
): readonly KubeObject[] | undefined {
  const listed = cluster.list('Event', namespace);
  if (listed.is === 'unknown') return undefined;
  const index = byReason.get(listed.objects) ?? Map.groupBy(listed.objects, (event) => event.reason);
  byReason.set(listed.objects, index);
  return index.get(reason) ?? [];
}

type EventSubject = Pick<KubeObject, 'kind' | 'metadata'>;
interface ParsedEvent {
  event: KubeEvent;
  normalized: NormalizedEvent;
}
/** Cached because many analyzers read the events of the same objects. */
const parseAndSort = memoizeByObject((events: readonly KubeObject[]): readonly ParsedEvent[] =>
  parseEvents(events)
    .valid.map((event) => ({ event, normalized: normalizeEvent(event) }))
    .sort(
      ({ normalized: a }, { normalized: b }) =>
        compareStrings(a.last ?? '', b.last ?? '') || compareStrings(a.from.label, b.from.label),
    ),
);

/** Returns `kind/namespace/name` of a raw event's involved object, or undefined if it is malformed. */
function getSubjectKey(event: KubeObject): string | undefined {
  const subject = event.involvedObject as { kind?: unknown; namespace?: unknown; name?: unknown } | null | undefined;
  if (typeof subject?.kind !== 'string') return undefined;
  // Node events are stored in a namespace although nodes are cluster-scoped.
  const namespace = subject.namespace ?? (subject.kind === 'Node' ? '' : event.metadata.namespace) ?? '';
  return `${subject.kind}/${namespace}/${subject.name ?? ''}`;
}

/**
 * Compares UIDs, because a recreated StatefulSet pod keeps its name. Nodes are exempt: the kubelet writes the node name
 * in the UID field.
 */
export const isSameInstance = (event: KubeEvent, { kind, metadata }: EventSubject): boolean =>
  kind === 'Node' || !event.involvedObject?.uid || !metadata.uid || event.involvedObject.uid === metadata.uid;

function parseReportedTime(text: unknown): Instant | undefined {
  const millis = parseMillis(text);
  return isClockSet(millis) ? toInstant(millis) : undefined;
}

/** The Kubernetes API declares both counts of an event as `int32`. Sums of such counts stay exact. */
const maxEventCount = 2 ** 31 - 1;

/** Reads the count and time range of an event in either format. */
export function normalizeEvent(event: KubeEvent): NormalizedEvent {
  const series = event.series as { count?: unknown; lastObservedTime?: unknown } | undefined | null;
  const eventTime = parseReportedTime(event.eventTime) ?? parseInstant(event.metadata.creationTimestamp);
  const count = typeof series?.count === 'number' ? series.count : event.count;
  return {
    from: citeObject({ kind: 'Event', metadata: event.metadata }),
    type: event.type ?? '',
    reason: event.reason ?? '',
    message: event.message ?? '',
    container: /\{(.+)\}/.exec(event.involvedObject?.fieldPath ?? '')?.[1],
    count: count !== undefined && count >= 1 ? Math.min(Math.floor(count), maxEventCount) : 1,
    first: parseReportedTime(event.firstTimestamp) ?? eventTime,
    last: parseReportedTime(series?.lastObservedTime) ?? parseReportedTime(event.lastTimestamp) ?? eventTime,
  };
}

const maxMessageLength = 500;

/** Shortens the message of an event or a status. */
export const shortenMessage = (message: string): string => shortenError(message, maxMessageLength);

/** Names an event by its reason and how often it was reported, as in `Unhealthy (12 times)`. */
export const nameEvent = ({ reason, count }: Pick<NormalizedEvent, 'reason' | 'count'>): string =>
  count > 1 ? `${reason} (${count} times)` : reason;

/** Quotes an event as evidence. */
export const toEventEvidence = ({ from, reason, count, message }: NormalizedEvent) => ({
  from,
  message: `${nameEvent({ reason, count })}: ${shortenMessage(message)}`,
});
