import { formatResource, type Resource } from '../../../../contracts/common/resource.ts';
import { normalizeLine } from '../../../../contracts/common/text.ts';
import { formatDuration, type Instant } from '../../../../contracts/common/time.ts';
import type { Symptom, SymptomOf, WatchedWorkload } from '../../../../contracts/remediation/symptom.ts';
import { isMonitoring, type LogEntry, parseLogEntries } from '../../../evidence/logs/entries.ts';
import { createLineMatcher, type LogMatch, matchLogEntry } from '../../../evidence/logs/matcher.ts';
import { ended, type SymptomStatus, toOpen, unchangedShare } from './status.ts';

/** The requests and errors that a workload logged in one period. */
export interface LogSummary {
  seconds: number;
  entries: number;
  requests: number;
  /** Those with a 5xx status. */
  failedRequests: number;
  /** Those with a status below 400. */
  servedRequests: number;
  /** By template, most frequent first. */
  errors: ReadonlyMap<string, { line: string; count: number }>;
}
/** A summary, or why the logs could not be read. */
export type LogReading = LogSummary | { reason: string };

const templateWords = 8;
const maxErrors = 5;
const maxUsualErrors = 20;
/** Every service has some errors. Fewer than this are not a symptom. */
const minOccurrences = 3;
const minErrorShare = 0.1;
const minFailedShare = 0.05;
/** An error that first appears after the fix may be usual for a workload that was down, unless it fills the log. */
const dominantShare = 0.5;
const residualErrorShare = 0.02;
/** Clients cause some 4xx responses. With fewer successes than this, the workload rejects what it should serve. */
const minServedShare = 0.1;

/** Counts the requests and errors in the logs of a workload's containers, which cover `seconds`. */
export function summarizeLogs(logs: readonly string[], seconds: number, at: Instant): LogSummary {
  const entries = logs.flatMap((log) => parseLogEntries(log, at)).filter((entry) => !isMonitoring(entry));
  const statuses = entries.flatMap(({ request }) => request?.status ?? []);
  const matchLine = createLineMatcher();
  const errors = new Map<string, { line: string; count: number }>();
  for (const entry of entries) {
    if (entry.request !== undefined || entry.level === 'info') continue;
    const [match] = matchLogEntry(entry, matchLine);
    if (match === undefined && entry.level !== 'error') continue;
    const template = toTemplate(entry, match);
    errors.set(template, { line: normalizeLine(entry.line, 160), count: (errors.get(template)?.count ?? 0) + 1 });
  }
  return {
    seconds,
    entries: entries.length,
    requests: statuses.length,
    failedRequests: statuses.filter((status) => status >= 500).length,
    servedRequests: statuses.filter((status) => status < 400).length,
    errors: new Map([...errors].sort(([, a], [, b]) => b.count - a.count)),
  };
}

/** Leaves out what differs between occurrences: times, IDs, IP addresses and quoted values. */
function toTemplate({ texts: [text = ''] }: LogEntry, match: LogMatch | undefined): string {
  const words = match ? `${match.kind} ${match.host ?? match.name ?? ''}` : text.replace(/(?<!=)"[^"]*"|'[^']*'/g, '');
  return words
    .split(/[\s=]+/)
    .filter((word) => word !== '' && !/\d/.test(word))
    .slice(0, templateWords)
    .join(' ')
    .slice(0, 100);
}

/** Whether a rise in the share of failed requests is more than chance. The more requests there are, the less it takes. */
const isClearRise = (rise: number, requests: number): boolean => rise >= 0.3 || (rise >= 0.15 && rise * requests >= 10);

const getFailedShare = ({ requests, failedRequests }: LogSummary): number => failedRequests / Math.max(1, requests);
/** A usual share above a half is an outage that began long before its alert. */
const getToleratedShare = (usual: number): number => Math.min(0.5, Math.max(minFailedShare, 2 * usual));
const listFrequentErrors = ({ errors, entries }: LogSummary, minShare: number) =>
  [...errors].filter(([, { count }]) => count >= minOccurrences && count >= minShare * entries);

/** Whether a log has errors or failed requests that an older log must be compared with. */
export const hasFailures = (summary: LogSummary): boolean =>
  summary.failedRequests > 0 || listFrequentErrors(summary, minErrorShare).length > 0;

interface LogPeriods {
  recent: LogSummary;
  /** The last moments of `recent`, which may begin before the failure or go on after its end. */
  latest?: LogSummary | undefined;
  /** From the start of the incident, if `recent` does not cover that. */
  opening?: LogSummary | undefined;
  /** From well before the incident, if there is one. */
  earlier: LogSummary | undefined;
  /** The lines that the diagnosis cites. Such an error is a symptom however old it is. */
  evidence: LogSummary;
}

/** Finds the symptoms in a workload's log. `hadEnded` says whether its requests no longer fail, if the log shows that. */
export function findLogSymptoms(
  object: Resource,
  { recent, latest = recent, opening, earlier, evidence }: LogPeriods,
): { symptoms: Symptom[]; watched: WatchedWorkload; hadEnded: boolean | undefined } {
  // An error that was rare and is now frequent is as good as new.
  const earlierErrors = [...(earlier?.errors ?? [])]
    .filter(([, { count }]) => count > (residualErrorShare / 2) * (earlier?.entries ?? 0))
    .map(([template]) => template);
  const usualErrors = earlierErrors.filter((template) => !evidence.errors.has(template));
  const usualFailedShare = earlier === undefined ? 0 : getFailedShare(earlier);
  const listErrors = (log: LogSummary) =>
    listFrequentErrors(log, minErrorShare)
      .filter(([template]) => !usualErrors.includes(template))
      .map(
        ([template, { line, count }]): SymptomOf<'log_error'> => ({
          type: 'log_error',
          object,
          template,
          line,
          perSecond: count / log.seconds,
          share: log === recent ? count / log.entries : 0,
          isNew: earlier !== undefined && earlier.entries > 0 && !earlierErrors.includes(template),
        }),
      );
  const current = listErrors(recent);
  const paused = (opening ? listErrors(opening) : []).filter(
    ({ template }) => !current.some((error) => error.template === template),
  );
  const symptoms: Symptom[] = [...current, ...paused].slice(0, maxErrors);
  const share = getFailedShare(recent);
  if (recent.failedRequests >= minOccurrences && share > getToleratedShare(usualFailedShare))
    symptoms.unshift({
      type: 'failed_requests',
      object,
      share: latest.failedRequests >= minOccurrences ? getFailedShare(latest) : share,
    });
  const hadRequests = latest.requests > 0;
  const isFailing = symptoms[0]?.type === 'failed_requests';
  const isTelling = latest.failedRequests > 0 || share * latest.requests >= minOccurrences;
  return {
    symptoms,
    hadEnded: isFailing && isTelling ? latest.failedRequests === 0 : undefined,
    watched: { object, usualErrors: usualErrors.slice(0, maxUsualErrors), usualFailedShare, hadRequests },
  };
}

const describeUnreadable = (object: Resource, reason: string): SymptomStatus =>
  toOpen(`the logs of ${formatResource(object)} cannot be read (${reason})`);

/**
 * Assesses the requests in a workload's log after a fix.
 *
 * @param symptom - Undefined if none failed before the fix. Failures still count, because the fix may have caused them.
 */
export function assessRequests(
  { object, usualFailedShare, hadRequests }: WatchedWorkload,
  symptom: SymptomOf<'failed_requests'> | undefined,
  log: LogReading,
): SymptomStatus {
  if ('reason' in log) return symptom ? describeUnreadable(object, log.reason) : ended;
  const name = formatResource(object);
  if (symptom && log.requests === 0) return toOpen(`${name} has logged no request that shows whether they still fail`);
  const share = getFailedShare(log);
  if (share <= getToleratedShare(usualFailedShare) || (!symptom && log.failedRequests < 2)) {
    // 4xx responses may be usual for a workload that answered without errors before the fix.
    const isRejecting = log.requests >= minOccurrences && log.servedRequests < minServedShare * log.requests;
    return isRejecting && (symptom || !hadRequests)
      ? toOpen(`only ${log.servedRequests} of the last ${log.requests} requests to ${name} succeeded`)
      : ended;
  }
  const message = `${log.failedRequests} of the last ${log.requests} requests to ${name} failed`;
  const before = symptom?.share ?? (hadRequests ? 0 : 1);
  if (log.failedRequests < minOccurrences || usualFailedShare >= unchangedShare * share) return toOpen(message);
  if (isClearRise(share - before, log.requests)) return { is: 'worse', message, shownBy: object };
  const isUnchanged = share >= 0.9 || (symptom && share >= unchangedShare * before);
  return { is: isUnchanged ? 'unchanged' : 'open', message, shownBy: object };
}

/** Returns for how long an error must be absent. A rare error needs longer than a frequent one. */
export const getQuietSeconds = ({ perSecond }: SymptomOf<'log_error'>, gapFactor: number): number =>
  gapFactor / perSecond;

/** Assesses an error that a workload logged before the fix. `log` must cover its quiet period. */
export function assessLogError(symptom: SymptomOf<'log_error'>, log: LogReading, gapFactor: number): SymptomStatus {
  if ('reason' in log) return describeUnreadable(symptom.object, log.reason);
  const name = formatResource(symptom.object);
  const { count = 0, line = symptom.line } = log.errors.get(symptom.template) ?? {};
  if (count > residualErrorShare * log.entries) {
    const isUnchanged =
      count / log.seconds >= unchangedShare * symptom.perSecond &&
      count >= unchangedShare * symptom.share * log.entries;
    return {
      is: isUnchanged && symptom.isNew ? 'unchanged' : 'open',
      message: `${name} still logs "${line}"`,
      ...(isUnchanged && { shownBy: symptom.object }),
    };
  }
  const quietSeconds = getQuietSeconds(symptom, gapFactor);
  return log.seconds >= quietSeconds
    ? ended
    : toOpen(`${name} must go ${formatDuration(quietSeconds)} without logging "${line}"`);
}

/** Reports an error that fills a workload's log after the fix, and is neither usual nor among `known`. */
export function assessOtherErrors(watched: WatchedWorkload, known: readonly string[], log: LogReading): SymptomStatus {
  if ('reason' in log) return ended;
  const [, error] =
    listFrequentErrors(log, dominantShare).find(
      ([template]) => !watched.usualErrors.includes(template) && !known.includes(template),
    ) ?? [];
  return error ? toOpen(`${formatResource(watched.object)} keeps logging "${error.line}"`) : ended;
}
