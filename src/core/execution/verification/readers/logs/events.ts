// Reads the requests and errors that a workload has logged in a period.

import type { Resource } from '../../../../../contracts/common/resource.ts';
import { secondsBetween } from '../../../../../contracts/common/time.ts';
import { isUncollected, type ReadFailure, toReadFailure } from '../../../../../contracts/diagnosis/evidence.ts';
import type { Pod } from '../../../../../contracts/kubernetes/core.ts';
import { shortenAround } from '../../../../../text/excerpt.ts';
import { normalizeLine } from '../../../../../text/text.ts';
import { findClient, findDuration, findWriteMethod } from '../../../../evidence/logs/access-fields.ts';
import {
  isMonitoring,
  type LogEntry,
  normalizePath,
  parseLogEntries,
  summarizeEntry,
} from '../../../../evidence/logs/entries.ts';
import { createLineMatcher, matchLogEntry } from '../../../../evidence/logs/matcher.ts';
import { classifyEntry } from '../../../../evidence/logs/severity.ts';
import { toLogTemplate } from '../../../../evidence/logs/template.ts';
import { slotSeconds } from '../../slots.ts';
import { listProbePaths } from '../health-checks.ts';
import { isSince } from '../kubernetes/workload.ts';
import { inspect, type Period, type Round, splitPeriod, toElapsed } from '../round.ts';
import { listReadyPods } from '../workloads.ts';

/** A request in an access log. Its path has no query string or IDs. */
export interface LoggedRequest {
  status: number;
  path: string;
  /** Set unless the request only reads. */
  method: string | undefined;
  client: string | undefined;
  milliseconds: number | undefined;
}

/** One entry of a log. */
export interface LogEvent {
  /** Undefined if the log has no timestamps. */
  at: number | undefined;
  request?: LoggedRequest;
  /** `template` is the message without its variable parts. */
  error?: { template: string; line: string; isWarning: boolean };
}

/** The entries of one period. */
interface LogPart extends Period {
  events: LogEvent[];
}

/** `readSeconds` is less than the period if the log was too long to read in full. */
export type Log = LogPart & { readSeconds: number };

/** A log, or why there is none. */
export type LogReading = ({ is: 'read' } & Log) | ({ is: 'no_pods' | 'not_allowed' | 'failed' } & ReadFailure);

const maxPods = 2;
const maxContainers = 3;
/** The end of a busy log stands for this much time before it, as one probe stands for the time since the last. */
const sampleSeconds = 30;

/** Reads a period of the logs of a few of a workload's ready pods. */
export async function readLogEvents(round: Round, workload: Resource, period: Period): Promise<LogReading> {
  const { namespace = '' } = workload;
  const ready = await inspect(round, workload, (_, view) => listReadyPods(view));
  // Only the pods that a release has not replaced yet have logged the time before it.
  const isTooNew = ({ metadata }: Pod) =>
    Number(
      round.subject.release !== undefined && period.to <= 0 && isSince(metadata.creationTimestamp, round.startedAt),
    );
  const pods = ready.toSorted((a, b) => isTooNew(a) - isTooNew(b)).slice(0, maxPods);
  const queries = pods.flatMap(({ metadata, spec }) =>
    spec.containers
      .slice(0, maxContainers)
      .map(({ name }) => ({ namespace, pod: metadata.name, container: name, previous: false })),
  );
  if (queries.length === 0) return { is: 'no_pods', reason: 'no pod is ready' };

  // The kubelet counts back from the moment of the request, which on a slow day is long after the round began.
  const present = round.elapsedSeconds + Math.max(0, secondsBetween(round.now, round.ports.clock.now()));
  // It counts in whole seconds, and a failure from just before the fix took effect must not count against it.
  const toSeconds = period.from === round.rollout.effectAt ? Math.floor : Math.ceil;
  const reads = await round.cluster.readLogs(queries, {
    sinceSeconds: Math.max(1, toSeconds(present - period.from)),
    ...(period.to < round.elapsedSeconds && { untilSeconds: Math.floor(present - period.to) }),
  });
  const matchLine = createLineMatcher();
  const probePaths = pods.flatMap(({ spec }) => listProbePaths(spec)).map(normalizePath);
  const events: LogEvent[] = [];
  // If a check is late because the clock has stepped forward, the kubelet counts back to a time before the fix.
  const isLate = period.from >= 0 && period.to - period.from > round.observedSeconds + sampleSeconds;
  const earliest = isLate ? (round.rollout.effectAt ?? 0) : -Infinity;
  let readFrom = period.from;
  for (const { result, isCut } of reads) {
    if (result.is === 'unknown') {
      const isPermanent = result.cause === 'forbidden' || isUncollected(result);
      return { is: isPermanent ? 'not_allowed' : 'failed', ...toReadFailure(result) };
    }
    if (result.is !== 'text') return { is: 'no_pods', reason: 'the pod is gone' };
    const { text, ages } = result;
    if (isCut && ages?.[0] !== undefined) readFrom = Math.max(readFrom, round.elapsedSeconds - ages[0]);
    for (const entry of parseLogEntries(text, round.now, ages).filter((item) => !isMonitoring(item))) {
      const at = ages && entry.at ? toElapsed(round, entry.at) : undefined;
      if (at !== undefined && at < earliest) continue;
      const request = toRequest(entry);
      if (request === undefined) events.push({ at, ...toError(entry, matchLine) });
      else if (!isHealthCheck(request, probePaths)) events.push({ at, request });
    }
  }
  const readSeconds = Math.max(1, period.to - readFrom);
  const from = Math.max(period.from, period.to - readSeconds - sampleSeconds);
  return { is: 'read', from, to: period.to, readSeconds, events };
}

function toRequest(entry: LogEntry): LoggedRequest | undefined {
  if (entry.request === undefined) return undefined;
  const { status, path } = entry.request;
  // A connection that has switched protocols is logged when it closes.
  const milliseconds = status < 200 ? undefined : findDuration(entry);
  return { status, path, method: findWriteMethod(entry), client: findClient(entry), milliseconds };
}

function toError(entry: LogEntry, matchLine: ReturnType<typeof createLineMatcher>): Pick<LogEvent, 'error'> {
  const severity = classifyEntry(entry, matchLogEntry(entry, matchLine));
  if (severity === undefined) return {};
  const line = normalizeLine(shortenAround(summarizeEntry(entry), 160), 160);
  return { error: { template: toLogTemplate(entry), line, isWarning: severity === 'warning' } };
}

/**
 * Whether a request says no more than the pod's readiness, or is measured as one of Mendgate's own. Users request `/`
 * too, so that path counts if the log tells them from the kubelet.
 */
const isHealthCheck = ({ path, client }: LoggedRequest, probePaths: readonly string[]): boolean =>
  /health.?check|mendgate/i.test(client ?? '') || (probePaths.includes(path) && (path !== '/' || client === undefined));

/** Divides a log into slots. A node's clock can differ from ours, so an entry outside the period counts at its edge. */
export function splitLog(log: Log): LogPart[] {
  const { from, to, events, readSeconds } = log;
  if (events.length === 0 || events.some(({ at }) => at === undefined)) return [{ from, to, events }];
  const parts = splitPeriod({ from: Math.max(from, to - readSeconds), to }, slotSeconds).map(
    (part, index): LogPart => ({ from: index === 0 ? from : part.from, to: part.to, events: [] }),
  );
  for (const event of events) (parts.find((part) => (event.at ?? to) <= part.to) ?? parts.at(-1))?.events.push(event);
  return parts;
}
