// Reads what the log of a resource reports as problems, and the lines that a metric filter counts.

import * as z from 'zod';
import type { AwsEvent, AwsLogSource, AwsResourceEvidence, TimeRange } from '../../../contracts/aws/evidence.ts';
import { awsKinds } from '../../../contracts/aws/resources.ts';
import { rethrowPostponed } from '../../../contracts/common/errors.ts';
import { addSeconds, type Instant } from '../../../contracts/common/time.ts';
import { findLoggingCluster, parseContainerLog } from '../../../shared/aws/container-logs.ts';
import { formatLogSource } from '../../../views/aws/evidence.ts';
import { formatAwsRef } from '../../../views/aws/resources.ts';
import { inferWorkloadName } from '../../alerts/workload-names.ts';
import { maxAlertDelaySeconds } from '../../evidence/aws/signals.ts';
import { attempt, getRange, type Reading, sanitizeEvents } from './reads.ts';

const errorTerms = [
  'ERROR',
  'Error',
  'error',
  'FATAL',
  'CRITICAL',
  'PANIC',
  'panic',
  'Exception',
  'AccessDenied',
  'Failed',
  'failed',
  'exceeded',
  'timed out',
  'timeout',
  'Too many',
  'still waiting',
];
const maxSources = 3;
const maxLastLines = 20;
const latestSeconds = 120;
/** The errors of a period of this length before the failure are usual. */
const usualSeconds = 1800;
/** An error can be logged this long before a metric shows it. */
const leadSeconds = { abrupt: 120, gradual: 600 };
const kindsWithLogs: readonly string[] = [awsKinds.database, awsKinds.service];

const KubernetesName = z.string().regex(/^[a-z0-9.-]{1,253}$/);
const PodName = z.object({ namespace: KubernetesName, pod: KubernetesName });

type Lines = { events: AwsEvent[]; isPartial: boolean };

/** A search returns the oldest lines first. If there are more, the latest minutes are searched too. */
async function search(reading: Reading, source: AwsLogSource, range: TimeRange): Promise<Lines> {
  const { account, evidence } = reading;
  const { events, isPartial } = await account.searchLogs(source, errorTerms, range);
  // The result for executions already has the latest ones.
  if (!isPartial || source.type === 'executions') return { events, isPartial };
  const from = addSeconds(range.to, -latestSeconds);
  const latest = await account.searchLogs(source, errorTerms, { ...range, from });
  evidence.gaps.push({
    source: formatLogSource(source),
    reason: `it has too many matching lines, so only the first ones after ${range.from.slice(11, 16)}Z and after ${from.slice(11, 16)}Z were read. Use CloudWatch Logs Insights for the rest`,
  });
  return { events: [...events, ...latest.events], isPartial };
}

/** Prepares lines for the record, and says if some of them are left out. */
function keepLines({ evidence }: Reading, source: string, events: readonly AwsEvent[]): AwsEvent[] {
  const kept = sanitizeEvents(events);
  const count = new Set(events.map((event) => JSON.stringify(event))).size;
  const counted = kept.reduce((total, event) => total + (event.count ?? 1), 0);
  if (counted < count)
    evidence.gaps.push({ source, reason: `only ${counted} of ${count} lines were kept, so counts are too low` });
  return kept;
}

/**
 * Reads the problems in the logs of a resource and, if there are any, those of a period before the failure.
 *
 * @param onset - When the first symptom began, if a metric shows one.
 * @param endedAt - When the failures of the resource ended, if a metric shows that.
 */
export async function readProblems(
  reading: Reading,
  { ref, logSources }: Pick<AwsResourceEvidence, 'ref' | 'logSources'>,
  onset: Instant | undefined,
  endedAt?: Instant,
): Promise<Pick<AwsResourceEvidence, 'logs' | 'usualLogs' | 'isLogPartial' | 'isLogCut'>> {
  const { account, evidence, at } = reading;
  const label = `logs of ${formatAwsRef(ref)}`;
  if (logSources.length === 0 && kindsWithLogs.includes(ref.kind))
    evidence.gaps.push({ source: label, reason: 'no CloudWatch log group was found' });
  if (logSources.length > maxSources)
    evidence.gaps.push({ source: label, reason: `only the first ${maxSources} of its logs were read` });
  const { alertedAt = at } = evidence;
  const recent = getRange('logs', at);
  const began = addSeconds(onset ?? at, -leadSeconds.abrupt);
  const [to = began] = [
    addSeconds(onset ?? at, -leadSeconds.gradual),
    addSeconds(alertedAt, -maxAlertDelaySeconds),
  ].sort();
  const usual = { from: addSeconds(to, -usualSeconds), to };
  // The range is bounded, because a search returns only its first lines.
  const [, from = began] = [addSeconds(endedAt ?? at, -maxAlertDelaySeconds), began, recent.from].sort();
  async function read(source: AwsLogSource) {
    const { events: logs, isPartial } = await search(reading, source, { from, to: at });
    // Without the earlier lines, all errors count as new.
    const earlier =
      logs.length > 0 ? await account.searchLogs(source, errorTerms, usual).catch(rethrowPostponed) : undefined;
    return { logs, isPartial, earlier: earlier?.events.filter((event) => event.at <= usual.to) ?? [] };
  }
  const results = await Promise.all(
    logSources.slice(0, maxSources).map((source) => attempt(evidence, formatLogSource(source), read(source))),
  );
  const join = (part: 'logs' | 'earlier') => results.flatMap((result) => result?.[part] ?? []);
  return {
    logs: keepLines(reading, label, join('logs')),
    usualLogs: sanitizeEvents(join('earlier')),
    ...(results.some((result) => result?.isPartial || (result && began < from)) && { isLogPartial: true }),
    ...(results.some((result) => result?.isPartial) && { isLogCut: true }),
  };
}

/** Reads the last lines of the task that ran and failed last. Many programs state the reason without the word "error". */
export async function readLastLines(
  { account, evidence, at }: Reading,
  { events, logSources }: Pick<AwsResourceEvidence, 'events' | 'logSources'>,
): Promise<Pick<AwsResourceEvidence, 'lastLines'>> {
  const stop = events.find(({ task }) => task?.stage === 'running');
  if (stop?.task === undefined || stop.at < getRange('logs', at).from) return {};
  const { id = '', startedAt: from = getRange('logs', stop.at).from } = stop.task;
  const reads = logSources.slice(0, maxSources).map((source) => {
    const stream = { ...source, streamPrefix: source.streamPrefix && source.streamPrefix + id };
    const read = account.searchLogs(stream, [], { from, to: stop.at }, { newest: maxLastLines });
    return attempt(evidence, formatLogSource(source), read);
  });
  return { lastLines: sanitizeEvents((await Promise.all(reads)).flatMap((result) => result?.events ?? [])) };
}

/** Reads the lines that filters select. For a group of Container Insights, it also finds the workload that wrote most of them. */
export async function readCountedLines(
  reading: Reading,
  sources: readonly AwsLogSource[],
): Promise<Pick<AwsResourceEvidence, 'countedLogs' | 'writer' | 'isLogPartial'>> {
  const { evidence, at } = reading;
  const recent = getRange('logs', at);
  // An alarm can count over hours, and an investigation can be repeated long after it.
  const seconds = evidence.alarms.map(({ metric }) => (metric ? metric.periodSeconds * metric.evaluationPeriods : 0));
  const { from } = getRange('logs', addSeconds(evidence.alertedAt ?? at, -Math.max(0, ...seconds)));
  async function read(source: AwsLogSource) {
    const found = await search(reading, source, recent);
    return found.events.length > 0 || from >= recent.from ? found : search(reading, source, { from, to: recent.from });
  }
  const results = await Promise.all(sources.map((source) => attempt(evidence, formatLogSource(source), read(source))));
  const lines = results
    .flatMap((result) => result?.events ?? [])
    .map((event) => ({ ...event, log: parseContainerLog(event.message) }));
  const unwrapped = lines.map(({ at, message, log }) => ({ at, message: log?.text ?? message }));
  const workloads = lines
    .flatMap(({ log }) => PodName.safeParse(log).data ?? [])
    .map(({ namespace, pod }) => ({ kind: 'Workload', namespace, name: inferWorkloadName(pod) ?? pod }));
  const groups = [...Map.groupBy(workloads, ({ namespace, name }) => `${namespace}/${name}`).values()];
  const [object] = groups.sort((a, b) => b.length - a.length)[0] ?? [];
  const group = sources[0]?.group ?? '';
  const cluster = findLoggingCluster(group);
  return {
    countedLogs: keepLines(reading, `log group ${group}`, unwrapped),
    ...(results.some((result) => result?.isPartial) && { isLogPartial: true }),
    ...(cluster && object && { writer: { cluster, object } }),
  };
}
