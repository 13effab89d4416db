import * as z from 'zod';
import type { TimeRange } from '../../../../contracts/aws/evidence.ts';
import { addSeconds, type Instant, secondsBetween } from '../../../../contracts/common/time.ts';
import { formatQuery } from '../../../../contracts/diagnosis/cluster-state.ts';
import type { Pod } from '../../../../contracts/kubernetes/core.ts';
import { formatCount } from '../../../../text/text.ts';
import { formatDuration } from '../../../../views/common/time.ts';
import type { LogScan, ScanBudget } from '../../../diagnosis/collect/read-log.ts';
import { maxLineLength } from '../../../diagnosis/collect/sanitize.ts';
import { getPodOwner } from '../../../evidence/cluster/nodes/node-pods.ts';
import {
  buildLogQueries,
  isReady,
  isSuspectContainer,
  listContainers,
} from '../../../evidence/cluster/pods/pod-state.ts';
import { parsePods } from '../../../evidence/state/parse.ts';
import type { LogQuery } from '../../../evidence/types.ts';
import { logsWithheld } from '../../without-logs.ts';
import { joinLines, maxObservationLength } from '../render.ts';
import type { AgentTool } from '../tool.ts';
import { condenseLogs, type PodLog, type RecordSelection } from './condense.ts';
import { createLogMatcher, logPattern, Name, namespace, withOptions } from './inputs.ts';
import { describeMatches, describeUnread } from './log-coverage.ts';
import { findDefaultNamespace, type ScopedReader, type ToolResult, toFailure, toNotice } from './reader.ts';
import { createRangeInput, getRange } from './sources/query.ts';

const { minutes, endMinutesAgo } = createRangeInput(7 * 24 * 60);
const defaultMinutes = 60;
/** Without a range, a quiet or ended container still shows this many of its last records. */
const minRecords = 500;

const LogsInput = z.strictObject({
  name: Name.optional().describe('A workload or pod'),
  namespace,
  container: Name.optional(),
  previous: z.boolean().optional(),
  ...logPattern,
  minutes: minutes.unwrap().optional(),
  endMinutesAgo,
});
type LogsInput = z.infer<typeof LogsInput>;

/** Each log is at least one request to a kubelet. A search reads more of them, because it returns less. */
const maxLogs = { read: 6, search: 20, namespace: 40 };
/** The logs of a call share its bytes. A search by text or time can cover the 10 MiB at which a kubelet rotates a log by default. */
const maxBytes = { read: 4_000_000, search: 16_000_000, page: 1_000_000 };
/** No further request is sent after this time. */
const maxSeconds = 30;
/** A log is not worth a request if the result has fewer characters for it. */
const minShare = 500;

/** Creates the tool that reads and searches container logs. */
export const createLogsTool = (reader: ScopedReader): AgentTool<LogsInput> => ({
  name: 'logs',
  description: `Reads container logs, by default of ${defaultMinutes} minutes. Without \`name\`, finds the workloads that log \`filter\`.`,
  input: LogsInput,
  run: (input) => readLogs(reader, input),
});

/** The text of a log of which a selection leaves nothing. */
export const noOtherRecords = '(no other records)';

/**
 * Reads up to `bytes` of the logs of a workload or pod, or of a namespace, into about `maxLength` characters. With a
 * `selection`, it says only what could not be read, and not what was.
 */
export async function readLogs(
  reader: ScopedReader,
  input: LogsInput,
  {
    maxLength = maxObservationLength,
    bytes = input.filter || input.minutes || input.endMinutesAgo ? maxBytes.search : maxBytes.read,
    selection,
  }: { maxLength?: number; bytes?: number; selection?: RecordSelection } = {},
): Promise<ToolResult> {
  const { subject, sendLogs } = reader.context;
  const { name, filter, exclude, minutes, endMinutesAgo, namespace = findDefaultNamespace(subject) } = input;
  if (!sendLogs) return toNotice('logs', logsWithheld);
  if (namespace === undefined)
    return toNotice('incomplete call', 'Set `namespace`: this investigation has no default.');
  if (name === undefined && !filter) return toNotice('incomplete call', 'Set `name`, `filter` or both.');
  const listed = await reader.read({ verb: 'list', kind: 'Pod', namespace });
  const source = `logs of pod/${namespace}/${name ?? '*'}`;
  if (listed.is !== 'objects') return toFailure(source, listed);
  const all = parsePods(listed.objects).valid;
  const pods = name === undefined ? all : findPods(all, name);
  if (name && pods.length === 0)
    return toNotice(source, `No pod is named ${name} or belongs to a workload of that name.`);

  // A CronJob appends the scheduled minute to the names of its Jobs.
  const owners = new Map(pods.map((pod) => [pod.metadata.name, getPodOwner(pod).name.replace(/-\d{8}$/, '')]));
  const toWorkload = ({ pod }: LogQuery) => name ?? owners.get(pod) ?? pod;
  const existing = listLogs(pods);
  const workloads = Map.groupBy(selectLogs(existing, input), toWorkload);
  // One log of each workload precedes a second of any, so that replicas do not use up the limit.
  const wanted = [...workloads.values()].flatMap((logs) => [...logs.entries()]).sort(([a], [b]) => a - b);
  const maxOwn = filter ? maxLogs.search : Math.min(maxLogs.read, Math.max(2, Math.ceil(maxLength / minShare)));
  const queries = wanted.slice(0, name ? maxOwn : maxLogs.namespace).map(([, query]) => query);
  const inventory = describeLogs(existing, pods.length, queries.length);
  const [first] = queries;
  if (first === undefined) return toNotice(source, `There is no such log. ${inventory}`);

  const { logs, coverage, isComplete } = await searchLogs(reader, queries, input, bytes);
  if (logs.length === 0) return toNotice(source, `No log is available. ${inventory}\n${coverage}`);
  const matching = logs.filter(({ lines }) => lines.length > 0);
  const skipped = [...workloads.keys()].filter((workload) => !logs.some((log) => toWorkload(log) === workload));
  const summary = name
    ? [inventory]
    : [
        `${queries.length} of ${wanted.length} logs requested. Workloads that match: ${[...new Set(matching.map(toWorkload))].join(' ') || 'none'}`,
        ...(skipped.length > 0 ? [`${skipped.length} workloads were not searched: ${skipped.join(' ')}`] : []),
      ];
  // Replicas without a match show that the others differ.
  const groups = name
    ? Map.groupBy(logs, formatLog)
    : Map.groupBy(matching, (log) => `${toWorkload(log)}, ${formatLog(log)}`);
  const isSingle = name !== undefined && queries.length === 1;
  const sections = renderSections(reader, groups, maxLength, selection);
  const suffix = name === undefined || pods[0]?.metadata.name === name ? '' : '-*';
  const from = isSingle ? formatQuery({ verb: 'logs', ...first }) : `${source}${suffix}`;
  return {
    type: 'cluster',
    from: withOptions(from + describePeriod(minutes, endMinutesAgo), { filter, exclude }),
    text: selection
      ? [...sections, ...(isComplete ? [] : ['(a part was not read)'])].join('\n') || noOtherRecords
      : [joinLines(summary), coverage, ...sections].join('\n'),
  };
}

const minutesPerDay = 24 * 60;
const formatMinutes = (count: number): string =>
  count % minutesPerDay === 0 ? formatCount(count / minutesPerDay, 'day') : formatDuration(count * 60);

/** Words the period that a call has asked for, because users read the source of each quote. Empty for the default. */
function describePeriod(length: number | undefined, endsAgo: number | undefined): string {
  if (endsAgo) return `, ${formatMinutes(length ?? defaultMinutes)} up to ${formatMinutes(endsAgo)} earlier`;
  return length === undefined ? '' : `, last ${formatMinutes(length)}`;
}

const selectLogs = (logs: readonly LogQuery[], { container, previous }: LogsInput): LogQuery[] =>
  logs.filter((log) => log.container === (container ?? log.container) && log.previous === (previous ?? log.previous));

const getNow = ({ context }: ScopedReader): Instant => context.now ?? context.subject.clusterState.at;

/** Returns the lines of the matching records of each log that could be read, and says what the search has covered. */
async function searchLogs(reader: ScopedReader, queries: readonly LogQuery[], input: LogsInput, bytes: number) {
  const { minutes = defaultMinutes, endMinutesAgo } = input;
  const now = getNow(reader);
  const range = getRange(reader.context, { minutes, endMinutesAgo });
  const period = {
    sinceSeconds: secondsBetween(range.from, now),
    ...(endMinutesAgo && { untilSeconds: 60 * endMinutesAgo }),
  };
  const budget = createBudget(reader, bytes, queries.length);
  const scans = await Promise.all(
    queries.map(async (query) => ({ query, ...(await reader.scanLog(query, period, budget)) })),
  );
  const matches = createLogMatcher(input);
  const logs = selectDistinctLogs(scans).map((scan) => findMatches(scan, { input, range, matches }));
  const isComplete = !scans.some((scan) => describeGap(scan, range, now));
  return { logs, isComplete, coverage: describeCoverage(scans, logs, { input, range, now }) };
}

/** What was read of one log. */
type QueryScan = LogScan & { query: LogQuery; failure?: string };

/** Leaves out unreadable logs and copies. While a container waits to restart, its current log is the previous one. */
function selectDistinctLogs(scans: readonly QueryScan[]): QueryScan[] {
  const seen = new Set<string>();
  return scans.filter(({ query, records, failure }) => {
    const key = JSON.stringify([query.pod, query.container, records.length, records.at(-1)]);
    if (seen.has(key) || (failure && records.length === 0)) return false;
    seen.add(key);
    return true;
  });
}

/** Returns the records of a log that match (`matched`), and those of them that are in the range (`found`). */
function findMatches(
  { query, records }: QueryScan,
  { input, range, matches }: { input: LogsInput; range: TimeRange; matches(text: string): boolean },
) {
  const { minutes, endMinutesAgo } = input;
  const keepsEnd = minutes === undefined && !endMinutesAgo;
  // A record without a time was logged after the one before it. Without an end, the range includes what is new.
  let at = records.find(({ entry }) => entry.at)?.entry.at;
  const dated = records.map(({ entry, lines, age }, index) => {
    at = entry.at ?? at;
    const isInRange = at === undefined || (at >= range.from && (!endMinutesAgo || at <= range.to));
    return { lines, age, at, isWanted: isInRange || (keepsEnd && index >= records.length - minRecords) };
  });
  const matched = dated.filter(({ lines }) => matches(lines.join('\n')));
  const found = matched.filter(({ isWanted }) => isWanted);
  const ages = found.flatMap(({ lines, age }) => (age === undefined ? [] : lines.map(() => age)));
  const lines = found.flatMap(({ lines }) => lines);
  return { ...query, lines, ages: ages.length === lines.length ? ages : undefined, found, matched };
}

/** Says how many records matched, and which parts of the range were not searched. */
function describeCoverage(
  scans: readonly QueryScan[],
  logs: readonly ReturnType<typeof findMatches>[],
  { input, range, now }: { input: LogsInput; range: TimeRange; now: Instant },
): string {
  const times = logs.flatMap(({ found }) => found.map(({ at }) => at));
  const outside = logs.reduce((sum, { matched, found }) => sum + matched.length - found.length, 0);
  const gaps = scans.flatMap(({ query, ...scan }) => {
    const gap = describeGap(scan, range, now);
    return gap ? `${query.pod}, ${formatLog(query)}: ${gap}` : [];
  });
  const start = scans
    .flatMap((scan) => (describeGap(scan, range, now) ? [] : (scan.records[0]?.entry.at ?? [])))
    .filter((at) => secondsBetween(range.from, at) > 60)
    .sort()
    .at(-1);
  const hasCutLine = scans.some(({ records }) =>
    records.some(({ lines }) => lines.some(({ length }) => length >= maxLineLength)),
  );
  const coverage = [
    describeMatches(range, times, input),
    input.filter && outside > 0 && `At least ${outside} more matches are outside the range.`,
    times.some((at) => at && at < range.from) && `Older ones among the last ${minRecords} records are included.`,
    start && `A log begins only at ${start}: its container started, was silent or had its log rotated.`,
    input.filter && hasCutLine && `Only the first ${maxLineLength} characters of a line were searched.`,
    gaps.length > 0 &&
      `Incomplete. To read more, name one pod and container, or a shorter range.\n${joinLines(gaps, 700)}`,
  ];
  return coverage.filter(Boolean).join('\n');
}

/** Gives each log an equal share for its end. The logs that are read first get the rest, in pages. */
function createBudget({ context: { cluster, clock } }: ScopedReader, bytes: number, logs: number): ScanBudget {
  // A local file is not read in pages.
  const share = cluster?.hasLocalLogs ? bytes / logs : Math.min(maxBytes.page, bytes / logs / 2);
  const deadline = clock && addSeconds(clock.now(), maxSeconds);
  const endBytes = Math.floor(share);
  let left = bytes - logs * endBytes;
  return {
    endBytes,
    isLate: () => Boolean(deadline && clock.now() > deadline),
    reservePage() {
      const page = Math.min(left, maxBytes.page);
      left -= page;
      return page;
    },
  };
}

/** Says which part of a range was not read of a log, if any. */
function describeGap({ records, unread, failure }: LogScan & { failure?: string }, range: TimeRange, now: Instant) {
  if (failure)
    return `Could not be read: ${failure}.${records.length > 0 ? ' Only what the rules kept was searched.' : ''}`;
  if (unread === undefined) return undefined;
  const to =
    unread.toAge === undefined ? records.find(({ entry }) => entry.at)?.entry.at : addSeconds(now, -unread.toAge);
  if (to === undefined) return `Not read: everything before the last ${records.length} records.`;
  const from = unread.fromAge === undefined ? range.from : addSeconds(now, -unread.fromAge);
  return to > range.from ? describeUnread({ from, to: [to, range.to].sort()[0] ?? to }, now) : undefined;
}

function renderSections(
  reader: ScopedReader,
  groups: ReadonlyMap<string, PodLog[]>,
  maxLength: number,
  selection?: RecordSelection,
): string[] {
  const filled = [...groups].filter(([, logs]) => logs.some(({ lines }) => lines.length > 0));
  const shown = filled.slice(0, maxLogs.read);
  // The first group is that of the failing container, so it gets two shares.
  const share = maxLength / (shown.length + 1);
  const sections = shown.flatMap(([label, logs], index) => {
    // The pod that is most likely to be failing goes last, so that its last lines end the result.
    const text = condenseLogs(logs.toReversed(), getNow(reader), index === 0 ? 2 * share : share, selection);
    if (selection && (text === '' || (shown.length === 1 && !label.includes('(previous)')))) return text || [];
    return `--- ${label} in ${logs.length === 1 ? logs[0]?.pod : `${logs.length} pods`}\n${text}`;
  });
  const omitted = filled.length - shown.length;
  return omitted > 0 ? [...sections, `(the matches of ${omitted} more containers are not shown)`] : sections;
}

/** Finds the pod with a name, or else the pods of the workload. A Deployment or CronJob adds a suffix to its name. */
function findPods(pods: readonly Pod[], name: string): readonly Pod[] {
  const addsSuffix = (other: string) => other.startsWith(`${name}-`) && !other.includes('-', name.length + 1);
  const named = pods.filter(({ metadata }) => metadata.name === name);
  if (named.length > 0) return named;
  return pods.filter(({ metadata }) =>
    metadata.ownerReferences?.length
      ? metadata.ownerReferences.some(
          (owner) => owner.name === name || (['ReplicaSet', 'Job'].includes(owner.kind) && addsSuffix(owner.name)),
        )
      : metadata.name.startsWith(`${name}-`),
  );
}

/** Lists the logs that exist: those of failing containers first, and those of finished init containers last. */
function listLogs(pods: readonly Pod[]): LogQuery[] {
  const ranked = pods.flatMap((pod) =>
    buildLogQueries(pod, true).map((query) => {
      const container = listContainers(pod).find(({ spec }) => spec.name === query.container);
      const isDone = container?.init && container.status.state?.terminated?.exitCode === 0;
      const isSuspect = container !== undefined && isSuspectContainer(container);
      const rank = isDone ? 4 : isSuspect ? Number(isReady(pod)) : query.previous ? 3 : 2;
      return { query, rank };
    }),
  );
  return ranked.sort((a, b) => a.rank - b.rank).map(({ query }) => query);
}

const formatLog = ({ container, previous }: LogQuery): string =>
  `container ${container}${previous ? ' (previous)' : ''}`;

function describeLogs(logs: readonly LogQuery[], pods: number, requested: number): string {
  if (logs.length === 0) return 'No container has started, so no log exists.';
  const counts = [...Map.groupBy(logs, formatLog)].map(([label, { length }]) => `${label} in ${length}`);
  return `${pods} ${pods === 1 ? 'pod' : 'pods'}. Logs exist for ${counts.slice(0, 20).join(', ')}. ${requested} of ${logs.length} requested.`;
}
