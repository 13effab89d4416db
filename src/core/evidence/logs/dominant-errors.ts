import { type Instant, secondsBetween } from '../../../contracts/common/time.ts';
import type { Pod } from '../../../contracts/kubernetes/core.ts';
import type { WorkloadView } from '../cluster/workloads/workload-view.ts';
import type { Evidence } from '../finding.ts';
import { memoizeByState } from '../state/list-cache.ts';
import type { ClusterState } from '../types.ts';
import { type ContainerLog, getLongestPause, type LogLine, readContainerLogs } from './container-log.ts';
import { summarizeEntry } from './entries.ts';
import { createLineMatcher, type LogMatch, matchLogEntry } from './matcher.ts';
import { findNovelLogs } from './novelty.ts';

/** An error that the running pods of a workload keep logging, in any wording and however long ago it began. */
export interface DominantError {
  /** Several if they differ only after their first words, for example in a name. */
  templates: ReadonlySet<string>;
  /** The latest occurrence. */
  entry: LogLine;
  /** The logs that have it, the one with the most occurrences first. */
  logs: readonly [ContainerLog, ...ContainerLog[]];
  pods: readonly Pod[];
  count: number;
  /** Its first occurrence in the last lines of these logs. */
  seenAt: Instant | undefined;
  /** The known kinds of error in it, with the addresses that it names. */
  matches: readonly LogMatch[];
  /** Set if it has a stack trace. */
  isThrown: boolean;
  /** `request` if it only says that a request failed, as an access log does. */
  level: 'error' | 'warning' | 'request';
}

/** A stack trace can be so long that the lines that are read hold only a few. */
const minOccurrences = { lines: 3, traces: 2 };
/** An error has stopped after a pause that is this long, and this many times longer than its recent ones. */
const pause = { minSeconds: 30, maxSeconds: 600, factor: 3 };
/** Without timestamps, an error goes on if it is in this last share of the log. */
const tailShare = 0.2;
const levels: readonly DominantError['level'][] = ['error', 'warning', 'request'];
const maxErrors = 10;

/** Lists at most 10 errors of a workload: those that state a reason first, and then by frequency. */
export const listDominantErrors = memoizeByState((cluster, view: WorkloadView): readonly DominantError[] => {
  const matchLine = createLineMatcher();
  const occurrences = readContainerLogs(cluster, view)
    .filter(({ hasExited }) => !hasExited)
    .flatMap(groupLines)
    .filter(({ log, key, lines }) => key !== '' && isOngoing(cluster, log, lines))
    .sort((a, b) => b.lines.length - a.lines.length);
  return [...Map.groupBy(occurrences, ({ key }) => key).values()]
    .flatMap(([first, ...rest]): DominantError[] => {
      const entry = first?.lines.at(-1);
      if (first === undefined || entry === undefined || (entry.level === 'info' && (entry.status ?? 0) < 500))
        return [];
      const count = rest.reduce((sum, { lines }) => sum + lines.length, first.lines.length);
      if (count < minOccurrences[entry.texts.length > 2 ? 'traces' : 'lines']) return [];
      const matches = matchLogEntry(entry, matchLine);
      const templates = new Set([first, ...rest].flatMap((item) => item.templates));
      const isThrown = entry.exception !== undefined || entry.texts.some((text) => text.startsWith('at '));
      const isNovel = () => findNovelLogs(cluster, view).some(({ template }) => templates.has(template));
      const level = classifyEntry(entry, isThrown || matches.length > 0, isNovel);
      const logs = [first.log, ...rest.map(({ log }) => log)] as const;
      const pods = [...new Set(logs.map(({ container }) => container.pod))];
      const [seenAt] = [first, ...rest].map(({ lines }) => lines[0]?.at).sort();
      return level ? [{ templates, seenAt, entry, logs, pods, count, matches, isThrown, level }] : [];
    })
    .sort((a, b) => levels.indexOf(a.level) - levels.indexOf(b.level) || b.count - a.count)
    .slice(0, maxErrors);
});

/** Errors that begin with this many equal words are one, if none of them is repeated as a whole. */
const prefixWords = 4;

function groupLines(log: ContainerLog) {
  const toKey = ([template, lines]: [string, readonly LogLine[]]) =>
    lines.length < minOccurrences.traces && lines[0]?.level === 'error'
      ? template.split(' ', prefixWords).join(' ')
      : template;
  return [...Map.groupBy(log.templates, toKey)].map(([key, group]) => ({
    log,
    key,
    templates: group.map(([template]) => template),
    lines: group.flatMap(([, lines]) => lines).sort((a, b) => a.index - b.index),
  }));
}

function classifyEntry(
  { request, status = 0, level }: LogLine,
  looksLikeError: boolean,
  isNovel: () => boolean,
): DominantError['level'] | undefined {
  if (request !== undefined) return request.status >= 500 ? 'request' : undefined;
  if (level === 'error') return 'error';
  if (level === 'warn') return 'warning';
  if (looksLikeError) return 'error';
  return status >= 500 ? 'request' : isNovel() ? 'warning' : undefined;
}

function isOngoing(cluster: ClusterState, log: ContainerLog, lines: readonly LogLine[]): boolean {
  const times = lines.flatMap(({ at }) => (at ? secondsBetween(cluster.at, at) : []));
  const last = times.at(-1);
  if (last === undefined) return (lines.at(-1)?.index ?? 0) + 1 >= (1 - tailShare) * log.length;
  return -last <= Math.min(pause.maxSeconds, Math.max(pause.minSeconds, pause.factor * getLongestPause(times)));
}

/** Quotes an error as evidence. */
export function toErrorEvidence({ logs: [{ from }], entry, count }: DominantError, since?: Instant): Evidence {
  const times = since ? `since ${since}` : `${count} times`;
  return { from, message: `${summarizeEntry(entry)} (logged ${times})` };
}

const telemetryCall =
  /telemetry|ot(?:el|lp)|jaeger|zipkin|statsd|datadog|\btrac(?:es|ing)|\bspans?\b|metrics|scrap|probe|metadata\.google|:431[78]\b/i;

/** Whether an error is about monitoring, which an application can do without. */
export const isTelemetryError = (line: string): boolean => telemetryCall.test(line);
