import { formatResource, type Resource } from '../../../../contracts/common/resource.ts';
import { normalizeLine } from '../../../../contracts/common/text.ts';
import { formatDuration, type Instant } from '../../../../contracts/common/time.ts';
import type { Symptom, SymptomOf, WatchedWorkload } from '../../../../contracts/remediation/symptom.ts';
import { clientClosedStatus, isMonitoring, parseLogEntries, summarizeEntry } from '../../../evidence/logs/entries.ts';
import { createLineMatcher, matchLogEntry } from '../../../evidence/logs/matcher.ts';
import { classifyEntry } from '../../../evidence/logs/severity.ts';
import { toLogTemplate } from '../../../evidence/logs/template.ts';
import { ended, fadingShare, type SymptomStatus, toOpen, unchangedShare } from './status.ts';

/** The requests and errors that a workload logged in one period. */
export interface LogSummary {
  /** For how many seconds the log of each container was read. That is less than the period if the log was cut. */
  seconds: ReadonlyMap<string, number>;
  entries: number;
  /** Of the entries that report no problem. */
  ordinaryPerSecond: number;
  requests: number;
  /** Those with a 5xx status. */
  failedRequests: number;
  /** Those that the client gave up on. */
  abandonedRequests: number;
  /** Those with a status below 400. */
  servedRequests: number;
  /** The errors and warnings by template, most frequent first. */
  errors: ReadonlyMap<string, LoggedError>;
}
type LoggedError = { line: string; container: string; count: number; perSecond: number; isWarning: boolean };
/** What a container has logged in `seconds`. */
export type LogPart = { container: string; text: string; seconds: number };
/** A summary, or why the logs could not be read. */
export type LogReading = LogSummary | { reason: string; isTemporary?: boolean };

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
/** A workload that logs this many ordinary entries per second is not silent for half of a stability window. */
const minWorkRate = 0.1;

/** Counts the requests and errors in the logs of a workload's containers. */
export function summarizeLogs(logs: readonly LogPart[], at: Instant): LogSummary {
  const matchLine = createLineMatcher();
  const errors = new Map<string, LoggedError>();
  const covered = new Map<string, number>();
  const counts = {
    entries: 0,
    ordinaryPerSecond: 0,
    requests: 0,
    failedRequests: 0,
    abandonedRequests: 0,
    servedRequests: 0,
  };
  for (const { container, text, seconds } of logs) {
    covered.set(container, Math.min(seconds, covered.get(container) ?? seconds));
    for (const entry of parseLogEntries(text, at).filter((item) => !isMonitoring(item))) {
      const severity = classifyEntry(entry, matchLogEntry(entry, matchLine));
      counts.entries++;
      if (severity === undefined) counts.ordinaryPerSecond += 1 / seconds;
      if (entry.request !== undefined) {
        counts.requests++;
        if (severity !== undefined) counts.failedRequests++;
        else if (entry.request.status === clientClosedStatus) counts.abandonedRequests++;
        if (entry.request.status < 400) counts.servedRequests++;
      } else if (severity !== undefined) {
        const template = toLogTemplate(entry);
        const { count = 0, perSecond = 0 } = errors.get(template) ?? {};
        const example = {
          line: normalizeLine(summarizeEntry(entry), 160),
          container,
          isWarning: severity === 'warning',
        };
        errors.set(template, { ...example, count: count + 1, perSecond: perSecond + 1 / seconds });
      }
    }
  }
  return { ...counts, seconds: covered, errors: new Map([...errors].sort(([, a], [, b]) => b.count - a.count)) };
}

/** Whether a rise in the share of failed requests is more than chance. The more requests there are, the less it takes. */
const isClearRise = (rise: number, requests: number): boolean => rise >= 0.3 || (rise >= 0.15 && rise * requests >= 10);

const getFailedShare = ({ requests, failedRequests }: LogSummary): number => failedRequests / Math.max(1, requests);
/** A usual share above a half is an outage that began long before its alert. */
const getToleratedShare = (usual: number): number => Math.min(0.5, Math.max(minFailedShare, 2 * usual));
const listFrequentErrors = ({ errors, entries }: LogSummary, minShare: number) =>
  [...errors].filter(([, { count }]) => count >= minOccurrences && count >= minShare * entries);

/** Some clients always leave early. If far more do than usual, they have waited too long, and their requests count as failed. */
function withAbandoned(log: LogSummary, usualShare = minFailedShare): LogSummary {
  const { abandonedRequests: count, requests, failedRequests } = log;
  const isUnusual = count >= minOccurrences && count > getToleratedShare(usualShare) * requests;
  return isUnusual ? { ...log, failedRequests: failedRequests + count } : log;
}

/** Whether a log has errors or failed requests that an older log must be compared with. */
export const hasFailures = (summary: LogSummary): boolean =>
  summary.failedRequests + summary.abandonedRequests > 0 || listFrequentErrors(summary, 0).length > 0;

interface LogPeriods {
  recent: LogSummary;
  /** The last moments of `recent`, which may begin before the failure or go on after its end. */
  latest?: LogSummary | undefined;
  /** From the start of the incident, if `recent` does not cover that. */
  opening?: LogSummary | undefined;
  /** From well before the incident, if there is one. */
  earlier: LogSummary | undefined;
  /** The lines that the diagnosis quotes. Such an error is a symptom even if it is old, or a small part of the log. */
  evidence: readonly string[];
}

/** Whether a text quotes an error. A quote has other words around it, so its own template would differ. */
export function isQuoted(template: string, text: string): boolean {
  const words = template.match(/\b\p{L}+/gu) ?? [];
  return words.length > 0 && words.every((word) => text.includes(word));
}

/** Finds the symptoms in a workload's log. `hadEnded` says whether its requests no longer fail, if the log shows that. */
export function findLogSymptoms(
  object: Resource,
  { opening, earlier, evidence, ...periods }: LogPeriods,
): { symptoms: Symptom[]; watched: WatchedWorkload; hadEnded: boolean | undefined } {
  const usualAbandonedShare = earlier?.requests ? earlier.abandonedRequests / earlier.requests : undefined;
  const recent = withAbandoned(periods.recent, usualAbandonedShare);
  const latest = withAbandoned(periods.latest ?? periods.recent, usualAbandonedShare);
  // An error that was rare and is now frequent is as good as new.
  const earlierErrors = [...(earlier?.errors ?? [])]
    .filter(([, { count }]) => count > (residualErrorShare / 2) * (earlier?.entries ?? 0))
    .map(([template]) => template);
  const isCited = (template: string) => evidence.some((text) => isQuoted(template, text));
  const isNew = (template: string) => earlier !== undefined && earlier.entries > 0 && !earlierErrors.includes(template);
  const usualErrors = earlierErrors.filter((template) => !isCited(template));
  const usualFailedShare = earlier === undefined ? 0 : getFailedShare(earlier);
  const listErrors = (log: LogSummary) => {
    const cited = listFrequentErrors(log, 0).filter(([template]) => isCited(template));
    const others = listFrequentErrors(log, minErrorShare).filter(
      ([template, { isWarning }]) => isNew(template) || !(isWarning || usualErrors.includes(template)),
    );
    return [...new Map([...cited, ...others])].map(
      ([template, { line, container, count, perSecond }]): SymptomOf<'log_error'> => ({
        type: 'log_error',
        object,
        template,
        line,
        container,
        perSecond,
        share: log === recent ? count / log.entries : 0,
        isNew: isNew(template),
        ...(isCited(template) && { isCited: true }),
      }),
    );
  };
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
  const logsWork = hadRequests || (earlier?.ordinaryPerSecond ?? 0) >= minWorkRate;
  const isFailing = symptoms[0]?.type === 'failed_requests';
  const isTelling = latest.failedRequests > 0 || share * latest.requests >= minOccurrences;
  return {
    symptoms,
    hadEnded: isFailing && isTelling ? latest.failedRequests === 0 : undefined,
    watched: {
      object,
      usualErrors: usualErrors.slice(0, maxUsualErrors),
      usualFailedShare,
      ...(usualAbandonedShare !== undefined && { usualAbandonedShare }),
      hadRequests,
      ...(logsWork && { logsWork }),
    },
  };
}

/** Returns the status of a symptom whose log cannot be read. */
export const describeUnreadable = (object: Resource, reason: string): SymptomStatus =>
  toOpen(`the logs of ${formatResource(object)} cannot be read (${reason})`);

/**
 * Assesses the requests in a workload's log after a fix.
 *
 * @param symptom - Undefined if none failed before the fix. Failures still count, because the fix may have caused them.
 */
export function assessRequests(
  { object, usualFailedShare, usualAbandonedShare, hadRequests }: WatchedWorkload,
  symptom: SymptomOf<'failed_requests'> | undefined,
  read: LogReading,
): SymptomStatus {
  if ('reason' in read) return symptom || read.isTemporary ? describeUnreadable(object, read.reason) : ended;
  const log = withAbandoned(read, usualAbandonedShare);
  const name = formatResource(object);
  // A request that hangs is not logged, so the few that complete show nothing.
  if (symptom && log.requests < minOccurrences)
    return toOpen(`${name} has logged too few requests to show whether they still fail`);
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
  // Clients also leave for reasons of their own, so that counts against a fix only if most of them do.
  if (read.failedRequests < minOccurrences && share <= dominantShare) return toOpen(message);
  if (isClearRise(share - before, log.requests)) return { is: 'worse', message, shownBy: object };
  const isUnchanged = share >= 0.9 || (symptom && share >= unchangedShare * before);
  return { is: isUnchanged ? 'unchanged' : 'open', message, shownBy: object };
}

/** Returns for how long an error must be absent. A rare error needs longer than a frequent one. */
export const getQuietSeconds = ({ perSecond }: SymptomOf<'log_error'>, gapFactor: number): number =>
  gapFactor / perSecond;

/**
 * Assesses an error that a workload logged before the fix. `log` must cover its quiet period.
 *
 * @returns Undefined if the error is absent, but that does not show that the workload works.
 */
export function assessLogError(
  { logsWork }: WatchedWorkload,
  symptom: SymptomOf<'log_error'>,
  log: LogReading,
  gapFactor: number,
): SymptomStatus | undefined {
  if ('reason' in log) return describeUnreadable(symptom.object, log.reason);
  const name = formatResource(symptom.object);
  const { count = 0, perSecond = 0, line = symptom.line } = log.errors.get(symptom.template) ?? {};
  // More traffic lowers the share of an error that goes on, but not its rate.
  if (count > residualErrorShare * log.entries || perSecond >= fadingShare * symptom.perSecond) {
    const isUnchanged =
      perSecond >= unchangedShare * symptom.perSecond && count >= unchangedShare * symptom.share * log.entries;
    return {
      is: isUnchanged && symptom.isNew ? 'unchanged' : 'open',
      message: `${name} still logs "${line}"`,
      ...(isUnchanged && { shownBy: symptom.object }),
    };
  }
  if (log.entries === 0 && logsWork) return toOpen(`${name} has stopped logging its work, so it may hang`);
  const quietSeconds = getQuietSeconds(symptom, gapFactor);
  if ((log.seconds.get(symptom.container ?? '') ?? Math.min(...log.seconds.values())) < quietSeconds)
    return toOpen(`${name} must go ${formatDuration(quietSeconds)} without logging "${line}"`);
  // A process that hangs logs nothing either, and an error that had paused before the fix was not ended by it.
  return log.entries === 0 || symptom.share === 0 ? undefined : ended;
}

/** Reports an error that fills a workload's log after the fix, and is neither usual nor among `known`. */
export function assessOtherErrors(watched: WatchedWorkload, known: readonly string[], log: LogReading): SymptomStatus {
  if ('reason' in log) return ended;
  const [, error] =
    listFrequentErrors(log, dominantShare).find(
      ([template, { isWarning }]) => !isWarning && !watched.usualErrors.includes(template) && !known.includes(template),
    ) ?? [];
  return error ? toOpen(`${formatResource(watched.object)} keeps logging "${error.line}"`) : ended;
}
