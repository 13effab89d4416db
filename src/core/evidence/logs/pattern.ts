import type { Instant } from '../../../contracts/common/time.ts';
import { formatUtcMinute } from '../../../views/common/time.ts';
import type { Provenance } from '../../../views/diagnosis/provenance.ts';
import type { Evidence } from '../finding.ts';
import type { LogLine } from './container-log.ts';
import { type LogEntry, summarizeEntry } from './entries.ts';
import { createLineMatcher, type LogMatch, matchLogEntry } from './matcher.ts';
import { classifyEntry, isThrown, type LogSeverity } from './severity.ts';
import { findStatus, toLogTemplate } from './template.ts';

/** Log entries that report one problem, and differ only in their times, IDs and other values. */
export interface LogPattern {
  /** The latest occurrence. */
  entry: LogLine;
  /** The log that has it. */
  from: Provenance;
  /** `unusual` if it does not look like a problem, but has taken the place of the usual entries. */
  severity: LogSeverity | 'unusual';
  /** The known kinds of error in it, with the addresses that it names. */
  matches: readonly LogMatch[];
  count: number;
  /** Its first occurrence in what was read, which is after it began if the log was read from a later time. */
  firstAt: Instant | undefined;
}

/**
 * Folds the occurrences of one template.
 *
 * @param lines - Oldest first.
 * @param isUnusual - Whether lines that do not look like a problem are one all the same.
 * @returns Undefined if they are ordinary work.
 */
export function foldLines(lines: readonly LogLine[], from: Provenance, isUnusual = false): LogPattern | undefined {
  const entry = lines.at(-1);
  if (entry === undefined) return undefined;
  const matches = entry.level === 'info' && !entry.status ? [] : matchLogEntry(entry, createLineMatcher());
  const severity = classifyEntry(entry, matches) ?? (isUnusual ? 'unusual' : undefined);
  return severity && { entry, from, severity, matches, count: countLines(lines), firstAt: lines[0]?.at };
}

/**
 * Lists the patterns among some entries by their template, the most telling first.
 *
 * @param entries - Oldest first.
 * @param areProblems - Set if the source of the log has already selected them as problems.
 */
export function foldEntries(
  entries: readonly LogEntry[],
  from: Provenance,
  areProblems = false,
): Map<string, LogPattern> {
  const lines = entries.map((entry, index) => ({ ...entry, index, status: findStatus(entry), count: 1 }));
  const patterns = [...Map.groupBy(lines, toLogTemplate)].flatMap(([template, group]) => {
    const pattern = foldLines(group, from, areProblems);
    return pattern ? { template, pattern } : [];
  });
  patterns.sort((a, b) => comparePatterns(a.pattern, b.pattern));
  return new Map(patterns.map(({ template, pattern }) => [template, pattern]));
}

/** Counts the entries that some lines stand for. */
export const countLines = (lines: readonly LogLine[]): number => lines.reduce((sum, { count }) => sum + count, 0);

/** An entry that states a reason tells more than one that only says that a request failed. */
const severityRanks: Record<LogPattern['severity'], number> = { error: 0, warning: 1, unusual: 1, 'failed-request': 2 };

/** Whether an error is of a known kind or is an exception, so that it says something even if it is rare. */
export const isRecognized = ({ matches, entry }: LogPattern): boolean => matches.length > 0 || isThrown(entry);

/** Orders patterns by their severity, and then by their frequency. */
export const comparePatterns = (a: LogPattern, b: LogPattern): number =>
  severityRanks[a.severity] - severityRanks[b.severity] || b.count - a.count;

/** Quotes a pattern as evidence, with its start if that is known and otherwise with its count. */
export function quotePattern({ from, entry, count }: LogPattern, since?: Instant): Evidence {
  const times = since ? `since ${formatUtcMinute(since)}` : count === 1 ? 'once' : `${count} times`;
  return { from, message: summarizeEntry(entry), note: `logged ${times}` };
}

const telemetryCall =
  /telemetry|ot(?:el|lp)|jaeger|zipkin|statsd|datadog|\btrac(?:es|ing)|\bspans?\b|metrics|scrap|probe|metadata\.google|:431[78]\b/i;

/** Whether an error is about monitoring, which an application can do without. */
export const isTelemetryError = (line: string): boolean => telemetryCall.test(line);
