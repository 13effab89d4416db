// The ways to read a container's log: its last lines, which is cheap, and a period of time, folded or in full.

import type { Instant } from '../../../contracts/common/time.ts';
import type { DiagnosisSettings } from '../../../contracts/config/settings.ts';
import type { LogResult } from '../../../contracts/diagnosis/cluster-state.ts';
import { splitKubeletTimestamps } from '../../../shared/kubernetes/log-timestamps.ts';
import { ageSeconds } from '../../evidence/cluster/pods/pod-state.ts';
import { type LogRecord, splitLogRecords } from '../../evidence/logs/entries.ts';
import { foldLog, maxLogLength } from '../../evidence/logs/fold.ts';
import type { LogQuery } from '../../evidence/types.ts';
import type { Cluster, LogPeriod } from '../../platform/ports/cluster.ts';
import type { EvidenceRedactor } from '../../platform/ports/evidence-sources.ts';
import { sanitizeLog } from './sanitize.ts';

/** What reading a log needs. */
export interface LogContext {
  cluster: Pick<Cluster, 'logs' | 'hasLocalLogs'>;
  redactor: EvidenceRedactor;
  at: Instant;
  settings: Pick<DiagnosisSettings, 'logLines'>;
}

/** How much of a log to read. */
interface Extent {
  lines: number;
  maxLength: number;
  period?: LogPeriod | undefined;
  maxBytes?: number;
}

const maxLines = 20_000;
/** What is read of the start of a period that is too long to read in full. It shows what was usual before a failure. */
const baseline = { lines: 2000, maxLength: 262_144 };

/** Reads and redacts the last lines of a log, or of a period of it. Returns undefined if the log does not exist. */
export async function readLogTail(
  context: LogContext,
  query: LogQuery,
  period?: LogPeriod,
): Promise<LogResult | undefined> {
  const found = await readLines(context, query, { lines: context.settings.logLines, maxLength: maxLogLength, period });
  return found && { is: 'text', ...found.log, ...(found.isTruncated && { unread: {} }) };
}

/** Whether a log may have more lines than were read. */
export const isCut = ({ text, unread }: LogResult, { logLines }: LogContext['settings']): boolean =>
  unread !== undefined || countLines(text) >= logLines || text.length >= maxLogLength;

/**
 * Reads a log again from `sinceSeconds` ago, and folds it. If that is more than `maxLength` characters, the end and the
 * start of the period are read, and the result says what lies unread between them.
 *
 * @param known - What was read of the log before. Its lines are kept if there are no more, or if the read fails.
 */
export async function readLogPeriod(
  context: LogContext,
  query: LogQuery,
  known: LogResult,
  { sinceSeconds, maxLength }: { sinceSeconds: number; maxLength: number },
): Promise<LogResult> {
  const knownLines = countLines(known.text);
  // The API can limit only the lines at the end of a log, and not its bytes.
  const lines = Math.min(maxLines, Math.ceil((maxLength * knownLines) / Math.max(1, known.text.length)) || maxLines);
  const recent = await readLines(context, query, { lines, maxLength, period: { sinceSeconds } }).catch(() => undefined);
  if (recent === undefined) return { ...known, unread: known.unread ?? {} };
  // The result says that the period has no more, so that each incident does not read it again.
  if (recent.isComplete && countLines(recent.log.text) <= knownLines && !known.unread)
    return known.earlier ? known : { ...known, earlier: { samples: [], sinceSeconds } };

  const records = toRecords(context, recent.log);
  const toAge = recent.log.ages?.[0];
  const start =
    recent.isComplete || toAge === undefined || context.cluster.hasLocalLogs
      ? undefined
      : await readLines(context, query, {
          ...baseline,
          period: { sinceSeconds, untilSeconds: Math.floor(toAge) },
        }).catch(() => undefined);
  const before = start ? toRecords(context, start.log).filter(({ age = 0 }) => age > (toAge ?? 0)) : [];
  const fromAge = before.at(-1)?.age;
  const isComplete = recent.isComplete || start?.isComplete;
  const { samples, omitted, ...end } = foldLog([before, records], context.settings.logLines);
  return {
    is: 'text',
    ...end,
    earlier: { samples, sinceSeconds, ...(omitted > 0 && { omitted }) },
    ...(!isComplete && { unread: fromAge === undefined ? {} : { fromAge, toAge } }),
  };
}

/** The records that were read of a log, oldest first. */
export interface LogScan extends Pick<LogResult, 'unread'> {
  records: LogRecord[];
}

/** The limits of a scan, in bytes. */
export interface ScanBudget {
  /** How much to read of the end of the log. */
  endBytes: number;
  /** Returns the size of the next page, or 0 if no more may be read. */
  reservePage(): number;
  /** Whether the time is used up. */
  isLate(): boolean;
}

/** The API limits the end of a log in lines, so their length is assumed. */
const typicalLineBytes = 250;

/**
 * Reads the end of a log and, if that does not reach back far enough, a period from its start, a page at a time. The
 * result can have records outside the period. Returns undefined if the log does not exist.
 */
export async function scanLog(
  context: LogContext,
  query: LogQuery,
  { sinceSeconds, untilSeconds = -Infinity }: LogPeriod,
  { endBytes, reservePage, isLate }: ScanBudget,
): Promise<LogScan | undefined> {
  const lines = context.cluster.hasLocalLogs ? endBytes : Math.ceil(endBytes / typicalLineBytes);
  const end = await readLines(context, query, { lines, maxLength: endBytes, maxBytes: endBytes });
  if (end === undefined) return undefined;
  const last = toRecords(context, end.log);
  const toAge = end.log.ages?.[0];
  if (end.isComplete) return { records: last };
  if (toAge === undefined || toAge > sinceSeconds || context.cluster.hasLocalLogs) return { records: last, unread: {} };

  const pages: LogRecord[][] = [];
  const stopAge = Math.max(toAge, untilSeconds);
  let fromAge = sinceSeconds;
  for (let maxBytes = reservePage(); maxBytes > 0 && !isLate(); maxBytes = reservePage()) {
    // The API rounds to seconds, so pages overlap. Redaction can make a page longer, and must not cut it.
    const period = { at: context.at, sinceSeconds: Math.ceil(fromAge) + 1, untilSeconds: Math.floor(stopAge) - 1 };
    const extent = { lines: maxBytes, maxLength: 2 * maxBytes, maxBytes, period };
    const page = await readLines(context, query, extent).catch(() => undefined);
    if (page === undefined) break;
    const records = toRecords(context, page.log);
    const reached = page.isComplete ? -Infinity : (records.at(-1)?.age ?? fromAge);
    pages.push(records.filter(({ age = Infinity }) => age <= fromAge && age > reached && age >= stopAge));
    if (reached < stopAge) {
      const rest = last.filter(({ age = 0 }) => age < stopAge);
      return { records: [...pages.flat(), ...rest], unread: { toAge: sinceSeconds } };
    }
    if (reached >= fromAge) break;
    fromAge = reached;
  }
  return { records: [...pages.flat(), ...last], unread: { fromAge, toAge: stopAge } };
}

const countLines = (text: string): number => (text === '' ? 0 : text.replace(/\n$/, '').split('\n').length);

/** Groups the lines of a log into records. */
export const toRecords = (
  { at }: Pick<LogContext, 'at'>,
  { text, ages }: Pick<LogResult, 'text' | 'ages'>,
): LogRecord[] => splitLogRecords(text.replace(/\n$/, '').split('\n'), at, ages);

/** All lines are redacted before any is dropped by folding, which could separate a secret from what identifies it. */
async function readLines({ cluster, redactor, at }: LogContext, query: LogQuery, { maxLength, ...extent }: Extent) {
  const { lines } = extent;
  const { namespace, pod, container, previous } = query;
  let isTruncated = false;
  const onTruncated = () => {
    isTruncated = true;
  };
  const raw = await cluster.logs({ namespace, pod, container, previous, ...extent, timestamps: true, onTruncated });
  if (raw === undefined) return undefined;
  const { text, timestamps } = splitKubeletTimestamps(raw, (log) => sanitizeLog(log, lines, redactor, maxLength));
  const ages = timestamps?.map((time) => Math.round(10 * (ageSeconds(time, at) ?? 0)) / 10);
  const isComplete = !isTruncated && countLines(raw) < lines && text.length < maxLength;
  return { log: { text, ...(ages && { ages }) }, isTruncated, isComplete };
}
