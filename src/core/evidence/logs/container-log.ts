import { addSeconds, type Instant, secondsBetween } from '../../../contracts/common/time.ts';
import type { Pod } from '../../../contracts/kubernetes/core.ts';
import { citeQuery, type Provenance } from '../../../views/diagnosis/provenance.ts';
import { ageSeconds, listContainers, type PodContainer } from '../cluster/pods/pod-state.ts';
import type { WorkloadView } from '../cluster/workloads/workload-view.ts';
import { memoizeByObject, memoizeByState } from '../state/list-cache.ts';
import type { ClusterState, CollectedLog } from '../types.ts';
import { isMonitoring, type LogEntry, parseLogEntries, splitLogRecords } from './entries.ts';
import { findStatus, toLogTemplate } from './template.ts';

/** A log entry with its position and the HTTP status that it reports. */
export interface LogLine extends LogEntry {
  index: number;
  status: number | undefined;
  /** How many entries it stands for: itself and, in `earlier`, those of its template since the previous line. */
  count: number;
}
/** A time span. */
export interface Period {
  from: Instant;
  to: Instant;
}
/** The log of one container, without health checks and scrapes. */
export interface ContainerLog {
  container: PodContainer;
  from: Provenance;
  /** The end of the log, as it was read. */
  text: string;
  /** The entries of that text, oldest first. */
  lines: readonly LogLine[];
  /** The lines of each template at the end of the log, oldest first. */
  templates: ReadonlyMap<string, readonly LogLine[]>;
  /** Samples of each template before the end, including its first and last line, if the log was read by time. */
  earlier: ReadonlyMap<string, readonly LogLine[]>;
  /** The periods that were read, oldest first. Empty if the log has no timestamps. */
  periods: readonly Period[];
  /** Says what is missing if a limit cut the read, such as `the lines before TIME were not read`. */
  unread?: string;
  /** The period that was not read, if nothing else is missing. Without `from`, it is all before `to`. */
  unreadPeriod?: { from?: Instant; to: Instant } | undefined;
  /** The container is not ready, and this is the log of its last failed run. */
  hasExited: boolean;
}

const limits = { pods: 8, entries: 1000 };
/** A startup banner repeats a message within a moment. Without timestamps, only the count tells it from work. */
const banner = { entries: 50, seconds: 2, occurrences: 4 };
/** Work has stopped after a pause this long, and this many times longer than the recent ones. */
const silence = { seconds: 30, factor: 5 };

/** Reads the collected logs of a workload's pods of all revisions. */
export const readContainerLogs = memoizeByState((cluster, view: WorkloadView): readonly ContainerLog[] =>
  [view.pods, view.olderPods]
    .flatMap((pods) => pods.filter(({ metadata }) => cluster.hasLogQuery(metadata)).slice(0, limits.pods))
    .flatMap(listContainers)
    .flatMap((container) => readLog(cluster, container) ?? []),
);

function readLog(cluster: ClusterState, container: PodContainer): ContainerLog | undefined {
  const { pod, spec, status } = container;
  const hasExited = !status.ready && Boolean((status.state?.terminated ?? status.lastState?.terminated)?.exitCode);
  const previous = hasExited && status.state?.terminated === undefined;
  const query = { namespace: pod.metadata.namespace ?? '', pod: pod.metadata.name, container: spec.name, previous };
  const log = cluster.peekLog(query);
  if (log === undefined) return undefined;
  const contentsByTime = getParsedContents(log);
  const content = contentsByTime.get(cluster.at) ?? parseContent(log, cluster.at);
  contentsByTime.set(cluster.at, content);
  return { container, from: citeQuery({ verb: 'logs', ...query }), ...content, hasExited };
}

type LogContent = Omit<ContainerLog, 'container' | 'from' | 'hasExited'>;

/** Each round of a collection has a new state, but keeps the logs of the rounds before it. */
const getParsedContents = memoizeByObject((_: CollectedLog) => new Map<Instant, LogContent>());

function parseContent(log: CollectedLog, now: Instant): LogContent {
  const entries = parseLogEntries(log.text, now, log.ages);
  const lines = toLines(entries.map((entry) => ({ ...entry, count: 1 })));
  const { earlier, periods } = readEarlier(log, entries.find(({ at }) => at !== undefined)?.at, now);
  const unread = describeUnread(log, periods);
  return {
    earlier: Map.groupBy(toLines(earlier), toLogTemplate),
    periods,
    ...(unread && { unread, unreadPeriod: findUnreadPeriod(log, periods) }),
    text: log.text,
    lines,
    templates: Map.groupBy(lines, toLogTemplate),
  };
}

type CountedEntry = LogEntry & { count: number };

/** Returns the entries before the end of a log, which starts at `endFrom`, and the periods that both cover. */
function readEarlier({ earlier, unread, ages }: CollectedLog, endFrom: Instant | undefined, now: Instant) {
  // A log is read some time after its collection began.
  const readAt = addSeconds(now, Math.max(0, -(ages?.at(-1) ?? 0)));
  const toPeriod = (from: Instant | undefined, to: Instant | undefined): Period[] => (from && to ? [{ from, to }] : []);
  // Each sample is parsed alone, because it could be taken for a continuation of the one before it.
  const entries = (earlier?.samples ?? []).flatMap(({ text, age, count }) => {
    const [record] = splitLogRecords(text.split('\n'), now, age === undefined ? undefined : [age]);
    return record ? { ...record.entry, count } : [];
  });
  const from = entries.find(({ at }) => at !== undefined)?.at ?? endFrom;
  const { fromAge, toAge } = unread ?? {};
  const periods =
    fromAge === undefined || toAge === undefined
      ? toPeriod(from, readAt)
      : [...toPeriod(from, addSeconds(now, -fromAge)), ...toPeriod(addSeconds(now, -toAge), readAt)];
  return { earlier: entries, periods };
}

function findUnreadPeriod({ earlier }: CollectedLog, [first, second]: readonly Period[]): ContainerLog['unreadPeriod'] {
  if (first === undefined || earlier?.omitted) return undefined;
  return second ? { from: first.to, to: second.from } : { to: first.from };
}

function describeUnread({ unread, earlier, stored }: CollectedLog, [first, second]: readonly Period[]): string {
  const omitted = earlier?.omitted;
  const range = first && (second ? `from ${first.to} to ${second.from}` : `before ${first.from}`);
  return [
    (unread || stored?.truncated) && `the ${range ? `lines ${range}` : 'older lines'} were not read`,
    omitted && `${omitted} errors and warnings of rare kinds were not kept`,
  ]
    .filter(Boolean)
    .join(', and ');
}

const toLines = (entries: readonly CountedEntry[]): LogLine[] =>
  entries
    .filter((entry) => !isMonitoring(entry))
    .slice(-limits.entries)
    .map((entry, index) => ({ ...entry, index, status: findStatus(entry) }));

/** Lists the templates of a container's usual work: those that it repeats, without errors, until shortly before `end`. */
export const listUsualTemplates = (log: ContainerLog, end = log.lines.length): string[] =>
  [...log.templates].flatMap(([template, lines]) => {
    const before = lines.filter(({ index }) => index < end);
    const [first, , third] = before;
    const last = before.at(-1);
    if (!first || !third || !last || last.index < end / 2) return [];
    if (last.level === 'error' || last.level === 'warn' || (last.status ?? 0) >= 500) return [];
    const isBanner =
      first.at && last.at
        ? last.index < banner.entries && secondsBetween(first.at, last.at) < banner.seconds
        : before.length <= banner.occurrences;
    return isBanner ? [] : template;
  });

/** Returns the longest distance between neighbors among the last ten positions. */
export const getLongestPause = (positions: readonly number[]): number =>
  Math.max(0, ...positions.slice(-10).map((position, index, all) => position - (all[index - 1] ?? position)));

/**
 * Returns the lines of a container's usual work. A heartbeat goes on after the work has stopped, so what is much rarer than
 * the main template is left out, unless it has been as frequent since that one ended.
 */
function omitHeartbeats({ at: now }: ClusterState, templates: readonly (readonly LogLine[])[]): readonly LogLine[] {
  const [main = []] = templates.toSorted((a, b) => b.length - a.length);
  const [from, to] = [main[0]?.at, main.at(-1)?.at];
  const all = templates.flat();
  if (from === undefined || to === undefined) return all;
  const later = all.filter(({ at = to }) => at > to).length / Math.max(1, secondsBetween(to, now));
  return later * silence.factor < main.length / Math.max(1, secondsBetween(from, to))
    ? all.filter(({ at = to }) => at <= to)
    : all;
}

/** Whether a pod still logs its usual work. `unknown` if its log was not read or shows no regular work. */
export function getActivity(
  cluster: ClusterState,
  view: WorkloadView,
  pod: Pod,
): { is: 'working' | 'unknown' } | { is: 'silent'; since: Instant } {
  const [latest] = readContainerLogs(cluster, view)
    .filter(({ container }) => container.pod === pod)
    .flatMap((log) => {
      const lines = omitHeartbeats(
        cluster,
        listUsualTemplates(log).map((template) => log.templates.get(template) ?? []),
      );
      const times = lines.flatMap(({ at }) => at ?? []).sort();
      return lines.length === 0 ? [] : { times, age: ageSeconds(times.at(-1), cluster.at) ?? 0 };
    })
    .sort((a, b) => a.age - b.age);
  if (latest === undefined) return { is: 'unknown' };
  const { times, age } = latest;
  const pause = getLongestPause(times.map((time) => secondsBetween(cluster.at, time)));
  const since = times.at(-1);
  return since && age > Math.max(silence.seconds, silence.factor * pause) ? { is: 'silent', since } : { is: 'working' };
}
