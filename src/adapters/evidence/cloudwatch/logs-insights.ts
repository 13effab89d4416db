import {
  CloudWatchLogsClient,
  GetQueryResultsCommand,
  type ResultField,
  StartQueryCommand,
  type StartQueryRequest,
  StopQueryCommand,
} from '@aws-sdk/client-cloudwatch-logs';
import type { TimeRange } from '../../../contracts/aws/evidence.ts';
import { MendgateError, PostponedError } from '../../../contracts/common/errors.ts';
import { parseInstant, toInstant, toMillis } from '../../../contracts/common/time.ts';
import type { LogSearch, LogSearchResult } from '../../../core/platform/ports/evidence-sources.ts';
import { parseContainerLog } from '../../../shared/aws/container-logs.ts';
import type { Points } from '../../aws/metric-data.ts';
import { toPodPattern } from '../pod-names.ts';
import { linkToLogs } from './links.ts';
import { readMetricData } from './metric-data.ts';
import { openSession, type Session, type SessionAccess } from './session.ts';

/** For a search outside an incident, such as a connection test. */
const defaultMaxScannedBytes = 1e9;
/** The most rows that a query returns. */
const maxRows = 10_000;
/** Kept back from the budget to stop a query, which would otherwise go on scanning for up to an hour. */
const stopSeconds = 1.5;
/** The delay doubles, so a search polls at most three times a second. */
const pollMilliseconds = { first: 100, longest: 1000 };
/** An account has a low quota of requests per second and of concurrent queries. */
const quotaErrors: readonly unknown[] = ['ThrottlingException', 'LimitExceededException'];
/** StartQuery fails with one of these if any of its log groups does not exist or may not be read. */
const groupErrors: readonly unknown[] = ['ResourceNotFoundException', 'AccessDeniedException'];
const periodSeconds = 60;
const scanHint = 'Search a shorter period, or raise `maxScannedGigabytes` in the diagnosis settings.';

/**
 * Searches log groups with Logs Insights. To stay within `maxScannedBytes`, it shortens the period to what the groups
 * received, and stops a query that scans more or runs out of time.
 *
 * @param logGroups - If they `areOptional`, it is enough that one of them can be searched.
 * @throws MendgateError if it found nothing and is incomplete. `extra.scannedBytes` is set if the amount is known.
 */
export async function searchLogs(
  access: SessionAccess,
  logGroups: { names: readonly string[]; areOptional: boolean },
  search: LogSearch,
): Promise<LogSearchResult> {
  const { budget, maxScannedBytes = defaultMaxScannedBytes } = search;
  const seconds = Math.max(budget.seconds - stopSeconds, budget.seconds / 2);
  const session = openSession(access, { calls: budget.calls - 1, seconds });
  const received = await readIncomingBytes(session, logGroups.names, search.range);
  const range = fitRange([...received.values()].flat(), search.range, maxScannedBytes);
  const limit = Math.min(search.limit, maxRows - 1);
  const queryString = buildQuery(search, limit + 1);
  const client = new CloudWatchLogsClient(session.config);
  const active = logGroups.names.filter((name) => received.has(name));
  const choices = logGroups.areOptional ? listChoices(active.length > 0 ? active : logGroups.names) : [logGroups.names];
  const { queryId, groups } = await startFirstQuery(session, client, choices, {
    queryString,
    startTime: Math.floor(toMillis(range.from) / 1000),
    endTime: Math.ceil(toMillis(range.to) / 1000),
  });
  const { rows, scannedBytes, isRunning, failure } = await pollQuery(session, client, queryId, maxScannedBytes);
  let isStopped = !isRunning;
  if (isRunning) {
    const stop = new StopQueryCommand({ queryId });
    isStopped = await openSession(access, { calls: 1, seconds: stopSeconds })
      .call('logs:StopQuery', (options) => client.send(stop, options))
      .then(({ success }) => success === true)
      .catch(() => false);
  }
  // A query that was not stopped may scan all that it was allowed to.
  const charged = isStopped ? scannedBytes : Math.max(scannedBytes, maxScannedBytes);
  const lines = removeCopies(rows.flatMap(toLine)).sort((a, b) => toMillis(a.at) - toMillis(b.at));
  const skipped = active.filter((name) => !groups.includes(name));
  if (failure instanceof PostponedError || (failure !== undefined && lines.length === 0))
    throw withScannedBytes(failure, charged);
  const notes = [
    range.from !== search.range.from && `Only the logs since ${range.from} were searched, to limit the cost.`,
    failure && `Some logs are missing (${failure.message}). ${failure.hint}`,
    skipped.length > 0 && `The log group ${skipped.join(', ')} could not be searched. Add it to \`awsEvidence\`.`,
    rows.length > limit && `Only the newest ${Math.min(limit, lines.length)} lines were read.`,
  ];
  return {
    lines: lines.slice(-limit),
    truncated: notes.filter(Boolean).join(' ') || undefined,
    link: linkToLogs(session.region, groups, queryString, range),
    scannedBytes: charged,
  };
}

function withScannedBytes(error: MendgateError, scannedBytes: number): MendgateError {
  const { code, message, hint } = error;
  return error instanceof PostponedError
    ? new PostponedError(message, hint, { scannedBytes })
    : new MendgateError(code, message, hint, { scannedBytes });
}

/** Throws a `PostponedError` from before the query again, and says that the search has cost nothing. */
function rethrowUnstarted(error: unknown): undefined {
  if (error instanceof PostponedError) throw withScannedBytes(error, 0);
  return undefined;
}

/** Reads how many bytes each group received in each minute. A group that received none is left out. */
async function readIncomingBytes(
  session: Session,
  groups: readonly string[],
  range: TimeRange,
): Promise<Map<string, Points>> {
  const MetricDataQueries = groups.map((Value, index) => ({
    Id: `g${index}`,
    MetricStat: {
      Metric: { Namespace: 'AWS/Logs', MetricName: 'IncomingBytes', Dimensions: [{ Name: 'LogGroupName', Value }] },
      Period: periodSeconds,
      Stat: 'Sum',
    },
  }));
  const input = { MetricDataQueries, StartTime: new Date(range.from), EndTime: new Date(range.to) };
  // Without the estimate, the query is still stopped at the limit.
  const received = (await readMetricData(session, input).catch(rethrowUnstarted)) ?? [];
  return new Map(
    received.flatMap(({ id, values }) => (values.length === 0 ? [] : [[groups[Number(id.slice(1))] ?? '', values]])),
  );
}

/**
 * Returns the newest part of the range in which at most `maxBytes` were received. A query scans gigabytes between two
 * polls, so stopping it is not enough.
 */
function fitRange(received: Points, range: TimeRange, maxBytes: number): TimeRange {
  let total = 0;
  for (const [seconds, bytes] of received.toSorted(([a], [b]) => b - a)) {
    total += bytes;
    if (total <= maxBytes) continue;
    const from = (seconds + periodSeconds) * 1000;
    if (from < toMillis(range.to)) return { from: toInstant(from), to: range.to };
    const message = 'the last minute of the logs is larger than what this search may scan';
    throw new MendgateError('Throttled', message, scanHint, { scannedBytes: 0 });
  }
  return range;
}

const quote = (text: string): string => `"${text.replace(/["\\]/g, '\\$&').replace(/\p{Cc}/gu, ' ')}"`;
const toPattern = (text: string): string => text.replace(/[^\w \u0080-\uffff]/g, (c) => (c < ' ' ? '\\s' : `\\${c}`));

/** Returns the field with the name of a line's namespace, pod or container, in either form of Container Insights. */
const toField = (kind: 'namespace' | 'pod' | 'container'): string =>
  `coalesce(kubernetes.${kind}_name, \`resource.attributes.k8s.${kind}.name\`)`;

function buildQuery({ namespace, workload, pod, container, contains, query }: LogSearch, limit: number): string {
  const filters = [
    namespace && `${toField('namespace')} = ${quote(namespace)}`,
    workload && `${toField('pod')} like /^${toPodPattern(workload)}$/`,
    pod && `${toField('pod')} = ${quote(pod)}`,
    container && `${toField('container')} = ${quote(container)}`,
    // In `@message`, a container's line is escaped as JSON.
    contains && `coalesce(log, body, @message) like /(?i)${toPattern(contains)}/`,
    query && `(${query.replace(/^\s*filter\s/i, '')})`,
  ];
  const commands = filters.flatMap((filter) => (filter ? `filter ${filter}` : []));
  return ['fields @timestamp, @message', ...commands, 'sort @timestamp desc', `limit ${limit}`].join('\n| ');
}

/** Lists all groups together, and then each alone. */
const listChoices = (groups: readonly string[]) =>
  groups.length > 1 ? [groups, ...groups.map((name) => [name])] : [groups];

/** Starts a query on the first choice of log groups that AWS accepts. */
async function startFirstQuery(
  session: Session,
  client: CloudWatchLogsClient,
  choices: readonly (readonly string[])[],
  input: StartQueryRequest,
) {
  const errors: MendgateError[] = [];
  for (const groups of choices) {
    try {
      return { groups, queryId: await startQuery(session, client, { ...input, logGroupNames: [...groups] }) };
    } catch (error) {
      rethrowUnstarted(error);
      if (!(error instanceof MendgateError) || error.extra.awsError === undefined) throw error;
      if (!groupErrors.includes(error.extra.awsError)) throw withScannedBytes(error, 0);
      errors.push(error);
    }
  }
  // A group that may not be read can have the logs, unlike one that does not exist.
  throw withScannedBytes(errors.find(({ code }) => code === 'Forbidden') ?? (errors[0] as MendgateError), 0);
}

async function startQuery(session: Session, client: CloudWatchLogsClient, input: StartQueryRequest) {
  for (let attempt = 1; ; attempt++) {
    try {
      const command = new StartQueryCommand(input);
      return (await session.call('logs:StartQuery', (options) => client.send(command, options))).queryId;
    } catch (error) {
      if (attempt === 2 || !(error instanceof MendgateError && quotaErrors.includes(error.extra.awsError))) throw error;
      await session.wait(pollMilliseconds.longest);
    }
  }
}

/** Polls until the query ends or must be stopped. A running query returns the rows that it has found so far. */
async function pollQuery(
  session: Session,
  client: CloudWatchLogsClient,
  queryId: string | undefined,
  maxBytes: number,
) {
  let state = { rows: [] as ResultField[][], scannedBytes: 0, isRunning: true };
  for (let delay = pollMilliseconds.first; ; delay = Math.min(2 * delay, pollMilliseconds.longest)) {
    await session.wait(delay);
    try {
      const command = new GetQueryResultsCommand({ queryId });
      const page = await session.call('logs:GetQueryResults', (options) => client.send(command, options));
      const { status = 'Unknown', results = [], statistics } = page;
      const isRunning = ['Scheduled', 'Running', 'Unknown'].includes(status);
      state = { rows: results, scannedBytes: Math.ceil(statistics?.bytesScanned ?? state.scannedBytes), isRunning };
      if (status === 'Complete') return { ...state, failure: undefined };
      if (!isRunning)
        throw new MendgateError('Unavailable', `the query ended as ${status}`, 'Try again with a shorter period.');
      if (state.scannedBytes > maxBytes)
        throw new MendgateError('Throttled', 'the query was stopped at its limit of scanned bytes', scanHint);
    } catch (error) {
      if (!(error instanceof MendgateError)) throw error;
      if (!quotaErrors.includes(error.extra.awsError)) return { ...state, failure: error };
    }
  }
}

type Line = LogSearchResult['lines'][number] & { agent?: string };

/** During a migration, both agents store a container's lines. For each minute, those of only one are kept. */
function removeCopies(lines: readonly Line[]): LogSearchResult['lines'] {
  const minutes = Map.groupBy(
    lines,
    ({ namespace, pod, container, at }) => `${[namespace, pod, container, at.slice(0, 16)]}`,
  );
  const getLength = (own: Line[]) => own.reduce((length, { text }) => length + text.length, 0);
  return [...minutes.values()]
    .flatMap(
      (same) =>
        [...Map.groupBy(same, ({ agent }) => agent).values()].sort((a, b) => getLength(b) - getLength(a))[0] ?? [],
    )
    .map(({ agent: _, ...line }) => line);
}

function toLine(row: readonly ResultField[]): Line[] {
  const read = (wanted: string) => row.find(({ field }) => field === wanted)?.value;
  // The time is in UTC, without a zone: `2026-03-03 09:30:00.000`.
  const at = parseInstant(`${read('@timestamp')?.replace(' ', 'T')}Z`);
  const message = read('@message');
  if (at === undefined || message === undefined) return [];
  const { text, ...origin } = parseContainerLog(message) ?? { text: message };
  return [{ at, text: text.trimEnd(), ...origin }];
}
