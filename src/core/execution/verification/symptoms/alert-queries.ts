import {
  type AlertQuery,
  type AlertQueryResult,
  formatThreshold,
  formatValue,
  type Threshold,
} from '../../../../contracts/alerts/query.ts';
import { truncateText } from '../../../../contracts/common/text.ts';
import {
  addSeconds,
  formatDuration,
  type Instant,
  secondsBetween,
  toMillis,
} from '../../../../contracts/common/time.ts';
import type { AlertRecord, Incident } from '../../../../contracts/incidents/incident.ts';
import {
  collectAlertQuery,
  describeFailure,
  loadAlertQueries,
  openQueryContext,
  type QueryContext,
} from '../../../diagnosis/alert-query/collect.ts';
import { interpretAlarm, type Reading, runRule } from '../../../diagnosis/alert-query/read.ts';
import { isAlertSeries, listTimes, listViolations } from '../../../diagnosis/alert-query/series.ts';
import { redactText } from '../../../platform/common/redaction.ts';
import type { CheckContext } from '../verifier.ts';
import { maxExtendedWindowSeconds } from '../verify.ts';
import { type SymptomStatus, toOpen, unchangedShare } from './status.ts';

const samplesPerWindow = 12;
/** Vendors that store raw samples publish them some minutes late. Datadog's AWS metrics take up to 15. */
const publishingDelaySeconds = { alarm: 300, raw: 900 };
/** A value that falls by this share within one stability window is still improving. */
const improvingShare = 0.05;

/** The periods that an alert's query is assessed over. */
interface QueryTiming {
  /** Since when the plan's objects have been healthy. */
  stableSince: Instant;
  /** For how long the rule must not have been violated. */
  quietSeconds: number;
}

/** What the query of one alert shows after a fix. */
export interface QueryCheck {
  /** The fingerprint of the alert. */
  alert: string;
  status: SymptomStatus;
  /** Whether the monitoring system's own rule has ended, so that its notification need not be waited for. */
  isResolved: boolean;
  /** How often the query has a new value, if it was run and its source aggregates by period. */
  periodSeconds: number | undefined;
}

/** Runs the queries that showed an alert's violation at the diagnosis, and those that could not be run then. */
export async function checkAlertQueries(
  { ports, now }: CheckContext,
  incident: Incident,
  records: readonly AlertRecord[],
  timing: QueryTiming,
): Promise<QueryCheck[]> {
  if (records.length === 0 || secondsBetween(timing.stableSince, now) < timing.quietSeconds) return [];
  const queries = (await loadAlertQueries(ports.store, incident)).flatMap((query) => {
    const record = records.find(({ fingerprint }) => fingerprint === query.alert);
    // CloudWatch has reported that the metric has no data, which is normal for a count of errors.
    if (record?.noData && record.alert.alarm) return [];
    // Alertmanager resolves the alerts of a Prometheus that is down. An alarm's state does not depend on who can read it.
    const isNeeded = query.result ? query.result.violation !== undefined : record?.alert.alarm === undefined;
    return record && isNeeded ? { query, record } : [];
  });
  if (queries.length === 0) return [];
  const context = await openQueryContext(ports, incident, now);
  const checks = await Promise.all(queries.map(({ query, record }) => checkQuery(context, record, query, timing)));
  return checks.filter((check) => check !== undefined);
}

async function checkQuery(
  context: QueryContext,
  record: AlertRecord,
  recorded: AlertQuery,
  timing: QueryTiming,
): Promise<QueryCheck | undefined> {
  const { result, gap } = recorded.result ? recorded : ((await collectAlertQuery(context, record)) ?? {});
  const subject = `the query of the alert "${recorded.title}"`;
  const toFailure = (reason: string) => toOpen(`${subject} cannot be run (${reason})`);
  let periodSeconds: number | undefined;
  const toCheck = (status: SymptomStatus | undefined) => {
    const isResolved = status?.is === 'ended' && result?.rule.origin === 'source' && !isChildAlarm(result, record);
    return status && { alert: recorded.alert, status, isResolved, periodSeconds };
  };
  if (result === undefined) return toCheck(gap === undefined ? undefined : toFailure(gap));
  if (result.violation === undefined) return undefined;
  const { windowSeconds, isObjectStatus } = result.rule;
  // Until then the value includes samples from before the fix, and even a series that has stopped still has one.
  const settledAt = addSeconds(timing.stableSince, Math.min(windowSeconds, maxExtendedWindowSeconds));
  const unsettled = toOpen(
    `${subject} covers ${formatDuration(windowSeconds)}, which still includes the time before the fix`,
  );
  // The cluster's API has already shown the status of the objects, so such a query can only add a doubt.
  if (context.at < settledAt) return toCheck(isObjectStatus ? undefined : unsettled);
  try {
    const readings = await readAgain(context, record, result, timing.quietSeconds);
    const [reading] = readings;
    if (reading === undefined) return toCheck(toFailure(`${result.source} no longer has it`));
    if (getDelay(result) > 0) periodSeconds = reading.stepSeconds;
    const status = assessReading(reading, result, { ...timing, subject, settledAt, now: context.at }) ?? unsettled;
    const isViolated = (reading.conditionTimes?.length ?? 0) > 0;
    if (isObjectStatus) return toCheck(isViolated && status.is !== 'ended' ? toOpen(status.message) : undefined);
    if (status.is !== 'ended' || result.alarm !== undefined) return toCheck(status);
    const vanished = await findVanishedSeries(context, result, result.violation, readings);
    return toCheck(vanished ? toOpen(`${subject} returns no data for ${vanished}, which violated its rule`) : status);
  } catch (error) {
    return toCheck(toFailure(describeFailure(result.source, error)));
  }
}

const isChildAlarm = ({ alarm }: AlertQueryResult, { alert }: AlertRecord): boolean => alarm !== alert.alarm?.name;

/** Returns how old the latest sample of a series that is still reported can be. */
function getDelay({ alarm, rule }: AlertQueryResult): number {
  if (alarm !== undefined) return rule.windowSeconds + publishingDelaySeconds.alarm;
  return rule.aggregate === undefined ? 0 : publishingDelaySeconds.raw;
}

/** Whether a sample, whose time is rounded down to a second, is recent enough for a series that is still reported. */
const isCurrent = (time: number, now: Instant, maxAgeSeconds: number): boolean =>
  time >= toMillis(now) / 1000 - maxAgeSeconds - 1;

/** Uses the threshold as it was recorded, so that raising it does not count as a recovery. */
async function readAgain(
  { aws, sources, session, budget, at }: QueryContext,
  { alert }: AlertRecord,
  result: AlertQueryResult,
  quietSeconds: number,
): Promise<Reading[]> {
  const stepSeconds = Math.max(1, Math.floor(quietSeconds / samplesPerWindow));
  const range = { from: addSeconds(at, -(quietSeconds + stepSeconds + 2 * getDelay(result))), to: at };
  if (result.alarm !== undefined) {
    const alarm = await (await aws.open(alert.alarm ?? {}, 'reader', { session })).readAlarm(result.alarm, range);
    const reading = alarm && interpretAlarm(alarm, alert)?.reading;
    return reading ? [{ ...reading, measure: result.rule.measures[0] ?? reading.measure }] : [];
  }
  const { queryMetrics } = sources.find(({ name }) => name === result.source) ?? {};
  return queryMetrics ? runRule({ queryMetrics }, result.rule, { range, stepSeconds, budget }) : [];
}

/**
 * Names a series that violated the rule and has no successor now, so that the healthy ones cannot vouch for it. The
 * violation is read again, because the evidence keeps only the series for a chart.
 */
async function findVanishedSeries(
  { sources, budget, at }: QueryContext,
  result: AlertQueryResult,
  { from, to }: NonNullable<AlertQueryResult['violation']>,
  current: readonly Reading[],
): Promise<string | undefined> {
  const { queryMetrics } = sources.find(({ name }) => name === result.source) ?? {};
  if (queryMetrics === undefined) return undefined;
  const stepSeconds = Math.max(1, Math.floor(secondsBetween(from, to) / samplesPerWindow));
  const range = { from: addSeconds(from, -1), to };
  const earlier = await runRule(
    { queryMetrics },
    { ...result.rule, condition: undefined },
    { range, stepSeconds, budget },
  );
  for (const [index, { measure, series }] of earlier.entries()) {
    const { series: now = [], stepSeconds: step = 0 } = current[index] ?? {};
    const successors = now.filter(({ values }) => isCurrent(values.at(-1)?.[0] ?? 0, at, step + getDelay(result)));
    const vanished = series.find(
      (item) =>
        // Without a threshold, any of the series may have caused the violation.
        (measure.threshold === undefined || listViolations([item], measure.threshold).length > 0) &&
        !successors.some(({ labels }) => isAlertSeries(labels, item.labels)),
    );
    if (vanished === undefined) continue;
    const labels = Object.entries(vanished.labels).map(([name, value]) => `${name}=${value}`);
    return truncateText(redactText(labels.join(', ') || measure.query), 200);
  }
  return undefined;
}

/**
 * Compares a reading after the fix with the result at the diagnosis.
 *
 * @returns Undefined if the latest sample is from before `settledAt`, so that it includes the time before the fix.
 */
export function assessReading(
  { measure: { threshold }, conditionTimes = [], stepSeconds, truncated, ...reading }: Reading,
  before: AlertQueryResult,
  {
    subject,
    settledAt,
    quietSeconds,
    stableSince,
    now,
  }: QueryTiming & { subject: string; settledAt: Instant; now: Instant },
): SymptomStatus | undefined {
  const end = toMillis(now) / 1000;
  const series = reading.series.map(({ labels, values }) => ({
    labels,
    values: values.filter(([time]) => time <= end),
  }));
  const times = listTimes(series);
  const last = Math.max(times.at(-1) ?? 0, conditionTimes.at(-1) ?? 0);
  if (!isCurrent(last, now, getDelay(before) + stepSeconds))
    return toOpen(`${subject} returns no data, which does not show a recovery`);
  if (last < Math.floor(toMillis(settledAt) / 1000)) return undefined;
  const isRecent = (time: number) => time > last - Math.max(quietSeconds, stepSeconds);
  const violations = listViolations(series, threshold).filter(([time]) => isRecent(time));
  const latest = findWorst(violations, last, threshold);
  if (latest !== undefined && threshold !== undefined) {
    const message = `${subject} still returns ${formatValue(latest)} (alerts at ${formatThreshold(threshold)})`;
    const earlier = findWorst(violations, violations[0]?.[0], threshold) ?? latest;
    const hasSettled = last - toMillis(stableSince) / 1000 >= before.rule.windowSeconds + quietSeconds;
    return { is: hasSettled && isUnchanged(before, threshold, earlier, latest) ? 'unchanged' : 'open', message };
  }
  if (violations.length > 0 || conditionTimes.some(isRecent))
    return toOpen(`${subject} has violated its rule within the last ${formatDuration(quietSeconds)}`);
  if (truncated !== undefined) return toOpen(`${subject} has an incomplete result (${truncated})`);
  if (times.filter(isRecent).length < Math.floor(quietSeconds / stepSeconds / 2))
    return toOpen(`${subject} has too few samples to show a recovery`);
  return { is: 'ended', proof: `${subject} no longer violates its rule` };
}

/** Returns the value at one time that is furthest from the threshold. */
const findWorst = (samples: [number, number][], at: number | undefined, threshold: Threshold | undefined) =>
  samples
    .flatMap(([time, value]) => (time === at ? value : []))
    .sort((a, b) => Math.abs(b - (threshold?.value ?? 0)) - Math.abs(a - (threshold?.value ?? 0)))[0];

/**
 * Only this starts a rollback. A level, such as a backlog or the use of a disk, may take hours to fall after a good fix.
 * So it applies only to a query that computes its value from a window, which an alarm's or a monitor's does not tell.
 */
function isUnchanged({ rule, violation }: AlertQueryResult, threshold: Threshold, earlier: number, latest: number) {
  if (rule.condition === undefined || rule.windowSeconds === 0) return false;
  const getExcess = (value: number) => Math.abs(value - threshold.value);
  return (
    violation?.value !== undefined &&
    getExcess(latest) >= unchangedShare * getExcess(violation.value) &&
    getExcess(latest) >= (1 - improvingShare) * getExcess(earlier)
  );
}
