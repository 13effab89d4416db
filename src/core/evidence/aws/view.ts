import type { AwsEvent, AwsEvidence, AwsResourceEvidence, Datapoints } from '../../../contracts/aws/evidence.ts';
import { type AwsState, type AwsStateOf, awsKinds } from '../../../contracts/aws/resources.ts';
import type { Resource } from '../../../contracts/common/resource.ts';
import { addSeconds, type Instant } from '../../../contracts/common/time.ts';
import type { ClusterStateRecord } from '../../../contracts/diagnosis/cluster-state.ts';
import { formatAwsRef } from '../../../views/aws/resources.ts';

/** Covers three datapoints of EC2 basic monitoring, and the delay with which CloudWatch publishes them. */
const recentSeconds = 15 * 60;

/** The evidence about one resource, as rules and actions read it. */
export interface AwsView<S extends AwsState = AwsState> extends Omit<AwsResourceEvidence, 'state'> {
  state: S;
  /** The time of collection. */
  at: Instant;
  /** Older datapoints and events do not describe the present. */
  since: Instant;
  evidence: AwsEvidence;
}

/**
 * Returns the view of a resource, or undefined if it was not read.
 *
 * @param changedAt - The time of a fix. Nothing before it counts as recent.
 */
export function findAwsView(
  { aws, at }: Pick<ClusterStateRecord, 'aws' | 'at'>,
  resource: Resource,
  changedAt?: Instant,
): AwsView | undefined {
  if (aws === undefined || aws.subject.account !== resource.account || aws.subject.region !== resource.region)
    return undefined;
  const found = aws.resources.find(({ ref }) => formatAwsRef(ref) === formatAwsRef(resource));
  const start = addSeconds(at, -recentSeconds);
  return (
    found && { ...found, at, since: changedAt !== undefined && changedAt > start ? changedAt : start, evidence: aws }
  );
}

/** Returns a view with the metrics up to an earlier time, and without events or logs. Its state is the present one. */
export const getEarlierView = (view: AwsView, at: Instant): AwsView => ({
  ...view,
  at,
  since: addSeconds(at, -recentSeconds),
  metrics: Object.fromEntries(
    Object.entries(view.metrics).map(([name, points]) => [name, points.filter((point) => point.at <= at)]),
  ),
  events: [],
  logs: [],
});

/** Whether a view is of the given kind of resource. */
export const isViewOf = <K extends keyof typeof awsKinds>(
  view: AwsView | undefined,
  kind: K,
): view is AwsView<AwsStateOf<K>> => view?.state.kind === awsKinds[kind];

/** Lists the directly related resources of one kind that could be read. */
export function listRelated<K extends keyof typeof awsKinds>(view: AwsView, kind: K): AwsView<AwsStateOf<K>>[] {
  const labels = view.related.map(formatAwsRef);
  return view.evidence.resources
    .filter(({ ref }) => labels.includes(formatAwsRef(ref)))
    .map((resource): AwsView => ({ ...view, ...resource }))
    .filter((related) => isViewOf(related, kind));
}

/** Lists the labels of a resource and of all that it leads to, such as the instances of a DB cluster. */
export function listReached({ resources }: AwsEvidence, start: Resource): Set<string> {
  const reached = new Set([formatAwsRef(start)]);
  for (const label of reached)
    for (const ref of resources.find(({ ref }) => formatAwsRef(ref) === label)?.related ?? [])
      reached.add(formatAwsRef(ref));
  return reached;
}

/** Whether a resource was read only because a log names it, or names another resource that leads to it. */
export function isKnownOnlyFromLog({ subject, resources, links = [] }: AwsEvidence, target: Resource): boolean {
  function follow(starts: readonly Resource[], withLogs: boolean): Set<string> {
    const reached = new Set(starts.map(formatAwsRef));
    for (const label of reached) {
      const { related = [], calls = [] } = resources.find(({ ref }) => formatAwsRef(ref) === label) ?? {};
      for (const ref of [...related, ...calls.filter(({ isFromLog }) => withLogs || !isFromLog)])
        reached.add(formatAwsRef(ref));
    }
    return reached;
  }
  const linked = links.map(({ resource, isFromLog }) => ({ ...resource, isFromLog }));
  const named = [...linked, ...resources.flatMap(({ calls = [] }) => calls)];
  const logged = follow(
    named.filter(({ isFromLog }) => isFromLog),
    true,
  );
  // The subject of an alert in a cluster is only the first resource that was followed.
  const isFollowed = linked.some((ref) => formatAwsRef(ref) === formatAwsRef(subject));
  const starts = [
    ...(isFollowed ? [] : [subject]),
    ...linked.filter(({ isFromLog }) => !isFromLog),
    ...resources.map(({ ref }) => ref).filter((ref) => !logged.has(formatAwsRef(ref))),
  ];
  return logged.has(formatAwsRef(target)) && !follow(starts, false).has(formatAwsRef(target));
}

/** Returns up to `count` of the latest recent datapoints. */
export const getRecent = (view: AwsView, metric: string, count = 5): Datapoints =>
  (view.metrics[metric] ?? []).filter(({ at }) => at >= view.since).slice(-count);

/** Returns the latest value of a metric, unless it is stale. */
export const getLatest = (view: AwsView, metric: string): number | undefined => getRecent(view, metric).at(-1)?.value;

/** Whether the latest two or three datapoints all satisfy a condition. False without them. */
export function isSustained(view: AwsView, metric: string, holds: (value: number) => boolean): boolean {
  const points = getRecent(view, metric, 3);
  return points.length >= 2 && points.every(({ value }) => holds(value));
}

/** Returns the recent events or log lines that match, newest first. */
export const findRecent = (view: AwsView, type: 'events' | 'logs', pattern: RegExp): AwsEvent[] =>
  view[type].filter(({ at, message }) => at >= view.since && pattern.test(message));

/** Formats an event with its time. */
export const formatEvent = ({ at, message }: AwsEvent): string => `${at.slice(0, 19)}Z ${message}`;
