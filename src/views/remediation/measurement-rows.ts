// Says in plain words what was measured before and after a fix. The console and the CLI show the same rows.
import {
  type Indicator,
  type Measurement,
  type RecoveryEvidence,
  rejectionsPrefix,
} from '../../contracts/remediation/verification.ts';
import { capitalize, formatCount } from '../../text/text.ts';
import { formatDuration } from '../common/time.ts';

/** What an indicator showed on one side of a fix. */
export interface MeasurementCell {
  is: Measurement['is'] | 'unmeasured';
  /** A clause, such as "33 % of 120 requests failed". It can quote a log, so it is untrusted. */
  text: string;
}

/** One indicator, before and after a fix. */
export interface MeasurementRow {
  id: string;
  /** It can quote a log, so it is untrusted. */
  name: string;
  /** Set if the fix is not expected to change the indicator. */
  mark: 'control' | 'neighbor' | 'other fault' | undefined;
  before: MeasurementCell;
  after: MeasurementCell;
}

/** Further rows are shown only on request. */
export const maxSummaryRows = 6;

type Timeline = readonly Measurement[];

const marks = { affected: undefined, control: 'control', neighbor: 'neighbor', other_fault: 'other fault' } as const;
const unmeasured: MeasurementCell = { is: 'unmeasured', text: 'not measured' };
/** The words for each kind of indicator. What users notice is listed first. */
const words: Record<Indicator['kind'], Record<'good' | 'bad', string>> = {
  requests: { good: 'no requests', bad: 'failing' },
  traffic: { good: 'answering', bad: 'silent' },
  check: { good: 'passing', bad: 'failing' },
  availability: { good: 'healthy', bad: 'unhealthy' },
  metric: { good: 'normal', bad: 'abnormal' },
  errors: { good: 'not logged', bad: 'logged' },
  trend: { good: 'steady', bad: 'growing' },
  alert: { good: 'resolved', bad: 'firing' },
  cause: { good: 'gone', bad: 'present' },
};

/** Lists a row for each indicator that says something: first those that are not good, and then those that got better. */
export function listMeasurementRows(evidence: RecoveryEvidence): MeasurementRow[] {
  const telling = evidence.indicators.filter(isTelling);
  const rows = Object.keys(words)
    .flatMap((kind) => telling.filter((indicator) => indicator.kind === kind))
    .map((indicator) => ({
      id: indicator.id,
      name: capitalize(indicator.name.replace(/^the /, '')),
      mark: marks[indicator.relation],
      before: describeBefore(indicator, evidence),
      after: describeAfter(indicator, evidence),
    }))
    .sort((a, b) => rankRow(a) - rankRow(b));
  // Alerts that differ only in their labels have equal rows.
  const distinct = new Map(rows.map((row) => [JSON.stringify({ ...row, id: undefined }), row]));
  return shortenRepeatedReasons([...distinct.values()]);
}

/** One source that is down makes many cells unknown. Its error is given once, until another one comes between. */
function shortenRepeatedReasons(rows: readonly MeasurementRow[]): MeasurementRow[] {
  let previous: string | undefined;
  function shorten(cell: MeasurementCell): MeasurementCell {
    if (cell.is !== 'unknown') return cell;
    if (cell.text === previous) return { is: 'unknown', text: 'unknown (same reason)' };
    previous = cell.text;
    return cell;
  }
  return rows.map((row) => ({ ...row, before: shorten(row.before), after: shorten(row.after) }));
}

/** A workload that never had a request, an error or another fault has nothing to show. */
function isTelling({ kind, relation, measurements }: Indicator): boolean {
  if (measurements.some(({ is }) => is === 'bad' || is === 'unknown')) return true;
  const latest = measurements.at(-1);
  if (latest?.is === 'pending') return latest.from >= 0;
  if (kind === 'requests') return measurements.some(({ total }) => total);
  return measurements.length > 0 && kind !== 'errors' && relation !== 'other_fault';
}

function rankRow({ mark, before, after }: MeasurementRow): number {
  if (after.is !== 'good' && after.is !== 'unmeasured') return mark ? 1 : 0;
  if (mark) return 4;
  return before.is === 'good' ? 3 : 2;
}

/** Selects the measurements that the cells of a row count. The verdict on a release quotes the same ones. */
export function selectShown({ measurements }: Indicator, { rollout: { effectAt = 0 } }: RecoveryEvidence) {
  const after = measurements.filter(({ from, to }) => from >= effectAt || to > effectAt);
  const good = after.slice(after.findLastIndex(({ is }) => is !== 'good') + 1);
  return { before: measurements.filter(({ from }) => from < 0), after, good, failure: selectFailure(after) };
}

/** Selects the time from the first bad measurement to the last, so that healthy time around it does not dilute it. */
const selectFailure = (timeline: Timeline): Timeline =>
  timeline.slice(timeline.findIndex(isBad), timeline.findLastIndex(isBad) + 1);

function describeBefore(indicator: Indicator, evidence: RecoveryEvidence): MeasurementCell {
  const { before } = selectShown(indicator, evidence);
  // A release is compared with all earlier requests, whose failures are usually strays.
  const compared = evidence.isRelease && indicator.kind === 'requests' ? before : selectFailure(before);
  if (before.some(isBad)) return { is: 'bad', text: describeFailure(indicator, compared) };
  if (before.some(({ is }) => is === 'good')) return { is: 'good', text: describeHealth(indicator, before) };
  const latest = before.at(-1);
  return latest?.is === 'unknown' ? describeDoubt(latest) : unmeasured;
}

/** The latest state comes first. An earlier failure is added, so that a pause does not look like a recovery. */
function describeAfter(indicator: Indicator, evidence: RecoveryEvidence): MeasurementCell {
  const { after, good, failure: failed } = selectShown(indicator, evidence);
  const latest = after.at(-1);
  if (latest === undefined) return unmeasured;
  if (isBad(latest)) return { is: 'bad', text: describeFailure(indicator, failed) };

  const hasOwnPeriod = indicator.kind === 'alert' || indicator.kind === 'trend';
  const failure = after.some(isBad) && !hasOwnPeriod ? describeFailure(indicator, failed) : undefined;
  if (latest.is !== 'good') {
    const { is, text } = describeDoubt(latest);
    return { is, text: failure ? `${text}; earlier: ${failure}` : text };
  }
  const health = describeHealth(indicator, good);
  const unread = after.findLast(({ is }) => is === 'unknown');
  const earlier = failure ?? (unread && describeDoubt(unread).text);
  if (earlier === undefined || hasOwnPeriod) return { is: 'good', text: health };
  const seconds = sumBy(good, getSeconds);
  return {
    is: seconds < evidence.settings.stabilityWindowSeconds ? 'pending' : 'good',
    text: `${health} ${seconds < 1 ? 'now' : `in the last ${formatDuration(seconds)}`}; earlier: ${earlier}`,
  };
}

const describeHealth = (indicator: Indicator, timeline: Timeline): string =>
  (indicator.kind === 'requests' && describeRequests(indicator, timeline)) || words[indicator.kind].good;

function describeFailure(indicator: Indicator, failure: Timeline): string {
  const { kind, measurements } = indicator;
  if (kind === 'alert' || kind === 'cause') return words[kind].bad;
  const { value, message: reported = words[kind].bad } = failure.findLast(isBad) ?? {};
  if (!value) return reported;
  if (kind === 'requests') return describeRequests(indicator, failure) ?? reported;
  if (kind === 'availability') return `${formatShare(value)} of the pods unhealthy`;
  // An error from before the fix is quoted in its name, but only the message says which error is new.
  const isKnownError = kind === 'errors' && measurements.some((item) => isBad(item) && item.from < 0);
  return isKnownError ? describeErrorRate(failure) : reported;
}

const describeDoubt = ({ is, message }: Measurement): MeasurementCell => ({
  is,
  text: message ?? (is === 'unknown' ? 'cannot be read' : 'too early to tell'),
});

function describeRequests({ id }: Indicator, timeline: Timeline): string | undefined {
  const counted = sumBy(timeline, ({ total = 0 }) => total);
  if (counted === 0) return undefined;
  const failed = sumBy(timeline, ({ total = 0, value = 0 }) => total * value);
  const requests = formatCount(Math.max(1, Math.round(counted)), 'request');
  const result = id.startsWith(rejectionsPrefix) ? 'rejected' : 'failed';
  return `${failed === 0 ? '0' : formatShare(failed / counted)} of ${requests} ${result}`;
}

function describeErrorRate(timeline: Timeline): string {
  const errors = sumBy(timeline, (item) => (item.value ?? 0) * getSeconds(item));
  const seconds = sumBy(timeline, getSeconds);
  return `logged about ${formatCount(Math.max(1, Math.round(errors)), 'time')} in ${formatDuration(seconds)}`;
}

/** Formats a share that is above zero. */
export const formatShare = (share: number): string => (share < 0.01 ? 'under 1 %' : `${Math.round(100 * share)} %`);
const isBad = ({ is }: Measurement): boolean => is === 'bad';
const getSeconds = ({ from, to }: Measurement): number => to - from;
const sumBy = (timeline: Timeline, select: (item: Measurement) => number): number =>
  timeline.reduce((sum, item) => sum + select(item), 0);
