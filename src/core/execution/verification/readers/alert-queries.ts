// Measures the queries of an incident's alerts.

import * as z from 'zod';
import { sendsResolveEvent } from '../../../../contracts/alerts/alert.ts';
import type { AlertQuery, AlertQueryResult } from '../../../../contracts/alerts/query.ts';
import { addSeconds, secondsBetween } from '../../../../contracts/common/time.ts';
import type { AlertRecord } from '../../../../contracts/incidents/incident.ts';
import { isReleaseAlert } from '../../../../contracts/releases/release.ts';
import type { Indicator, Measurement } from '../../../../contracts/remediation/verification.ts';
import { truncateText } from '../../../../text/text.ts';
import { formatThreshold, formatValue } from '../../../../views/alerts/query.ts';
import { formatDuration } from '../../../../views/common/time.ts';
import {
  collectAlertQuery,
  describeFailure,
  loadAlertQueries,
  openQueryContext,
  type QueryContext,
} from '../../../diagnosis/alert-query/collect.ts';
import { listViolationTimes, type Reading, runRule } from '../../../diagnosis/alert-query/read.ts';
import { getDelay, isCurrent, readAgain } from '../../../diagnosis/alert-query/recheck.ts';
import { getSpacing, isAlertSeries, listTimes, listViolations } from '../../../diagnosis/alert-query/series.ts';
import { redactText } from '../../../platform/common/redaction.ts';
import { maxConfirmSeconds } from '../rule.ts';
import { slotSeconds } from '../slots.ts';
import { isBad, roundTime, selectSince } from '../timeline.ts';
import { isOutdated } from './kubernetes/jobs.ts';
import {
  type Definition,
  type FixRound,
  findIndicator,
  getEarlierPeriods,
  recordPeriods,
  recordSample,
  type Sample,
  toElapsed,
  toUnreadable,
} from './round.ts';
import { findSucceedingRequests } from './work.ts';

const samplesPerWindow = 12;
/** A source that charges for its reads is still read this often, if its period is longer. */
const maxPeriodSeconds = 300;
/** A level moves only with each scrape, and the status of an object takes a few of them to end. Prometheus's default is a minute. */
const scrapeSeconds = 60;
const statusLagSeconds = 300;

const State = z.object({
  /** Whether this is the monitoring system's own rule, so that its notification need not be waited for. */
  isOwnRule: z.boolean(),
  /** When its source has the next value. */
  dueAt: z.number(),
});

/** Returns the ID of the indicator for an alert's query. */
export const getQueryId = ({ fingerprint }: AlertRecord): string => `query ${fingerprint}`;

/**
 * Lists the alerts that a right fix resolves. That on a failed Job fires until the Job is deleted, and that on a release
 * only repeats later what the other readers measure.
 */
export const listResolvableAlerts = (round: FixRound): AlertRecord[] =>
  round.alerts.filter(
    ({ alert }) =>
      sendsResolveEvent(alert) &&
      !isReleaseAlert(alert) &&
      round.isOwn(alert.resource) &&
      !isOutdated(round, alert.resource),
  );

/** Returns the ID of the indicator that evaluates an alert's own rule, if there is one. */
export function findOwnQuery(round: FixRound, record: AlertRecord): string | undefined {
  const indicator = findIndicator(round, getQueryId(record));
  return State.safeParse(indicator?.state).data?.isOwnRule ? indicator?.id : undefined;
}

/** Measures the queries that showed an alert's violation at the diagnosis, and those that could not be run then. */
export async function readAlertQueries(round: FixRound): Promise<Indicator[]> {
  const { ports, incident, now } = round;
  const records = listResolvableAlerts(round);
  if (records.length === 0) return [];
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
  const indicators = await Promise.all(queries.map(({ query, record }) => readQuery(round, context, record, query)));
  return indicators.filter((indicator) => indicator !== undefined);
}

async function readQuery(
  round: FixRound,
  context: QueryContext,
  record: AlertRecord,
  recorded: AlertQuery,
): Promise<Indicator | undefined> {
  const { elapsedSeconds: now, rollout, settings } = round;
  const common = {
    id: getQueryId(record),
    name: `the query of the alert "${recorded.title}"`,
    kind: 'metric',
  } as const;
  const previous = findIndicator(round, common.id);
  if (now < (State.safeParse(previous?.state).data?.dueAt ?? 0)) return previous;
  const sinceEffect = roundTime(now - (rollout.effectAt ?? now));
  const isDue = sinceEffect >= settings.stabilityWindowSeconds;
  const { result, gap } = recorded.result || !isDue ? recorded : ((await collectAlertQuery(context, record)) ?? {});
  if (result === undefined) return gap === undefined ? undefined : recordSample(round, common, toUnreadable(gap));
  if (result.violation === undefined) return undefined;

  const { windowSeconds, isObjectStatus, isWork, origin } = result.rule;
  // Until then the value includes samples from before the fix, and even a series that has stopped still has one.
  const lagSeconds = Math.min(windowSeconds, maxConfirmSeconds);
  const isOwnRule = origin === 'source' && !isChildAlarm(result, record);
  const mayEndEarly = isDue && (sinceEffect < lagSeconds || isObjectStatus) && findSucceedingRequests(round.indicators);
  if (mayEndEarly && (await hasViolationEnded(round, context, record, result, sinceEffect)))
    return recordSample(
      round,
      { ...common, lagSeconds: sinceEffect, state: { isOwnRule, dueAt: now } },
      { is: 'good' },
    );
  const reading = isDue && sinceEffect >= lagSeconds ? await measureQuery(round, context, record, result) : undefined;
  // The cluster's API has already shown the status of the objects, so such a query can only add a doubt.
  if (isObjectStatus)
    return (
      reading?.doubt && recordSample(round, { ...common, kind: 'trend', lagSeconds: statusLagSeconds }, reading.doubt)
    );
  const definition: Definition = {
    ...common,
    resource: round.proposal.plan.target,
    ...(isWork && windowSeconds === lagSeconds && !reading?.isSilent && { isWork }),
    lagSeconds,
    ...(result.alarm !== undefined && { stepSeconds: windowSeconds }),
    ...(windowSeconds === 0 && { stepSeconds: scrapeSeconds }),
    state: {
      isOwnRule,
      dueAt: now + (reading?.periodSeconds ?? 0),
    },
  };
  const indicator = reading?.measurements
    ? recordPeriods(round, definition, reading.measurements)
    : recordSample(round, definition, reading?.doubt ?? toUnsettled(result));
  const after = selectSince(indicator.measurements, 0);
  // A late sample replaces the note that there was none yet.
  const end = reading?.measurements?.at(-1)?.to ?? Infinity;
  return {
    ...indicator,
    measurements: [...measureBefore(round, result), ...after.filter(({ to }) => to <= end)],
  };
}

/**
 * Whether a rule is no longer violated if it is evaluated over the time since the fix alone. That ends the wait for its
 * whole window. It cannot confirm a recovery or show a failure, because a shorter window varies more than the rule allows.
 */
async function hasViolationEnded(
  round: FixRound,
  context: QueryContext,
  { alert }: AlertRecord,
  result: AlertQueryResult,
  sinceEffect: number,
): Promise<boolean> {
  // A source that publishes late has nothing of that time yet.
  if (getDelay(result) > 0) return false;
  const maxWindowSeconds = Math.floor(Math.max(round.windowSeconds, sinceEffect / 2));
  // A source that fails is reported when the whole window is read.
  const readings = await readAgain(context, alert, result, { stepSeconds: slotSeconds, maxWindowSeconds }).catch(
    () => [],
  );
  const isRecent = (times: readonly number[]) => isCurrent(Math.max(...times), round.now, slotSeconds / 2);
  const hasEnded = (reading: Reading) =>
    reading.truncated === undefined &&
    !isRecent(listViolationTimes(reading)) &&
    (result.rule.isObjectStatus || isRecent(listTimes(reading.series)));
  return readings.length > 0 && readings.every(hasEnded);
}

const toUnsettled = ({ rule }: AlertQueryResult): Sample => ({
  is: 'pending',
  omitsName: true,
  message: `still includes the time before the fix${rule.windowSeconds > 0 ? `, because it covers ${formatDuration(rule.windowSeconds)}` : ''}`,
});

/**
 * Returns the measurements whose period began after the fix took effect, or the doubt that takes their place.
 * `isSilent` is set if a lack of data is normal. The query then neither objects nor confirms.
 */
async function measureQuery(
  round: FixRound,
  context: QueryContext,
  record: AlertRecord,
  result: AlertQueryResult,
): Promise<{ measurements?: Measurement[]; doubt?: Sample; isSilent?: true; periodSeconds?: number }> {
  const { rule, violation, alarm, source } = result;
  const settledAt = (round.rollout.effectAt ?? 0) + Math.min(rule.windowSeconds, maxConfirmSeconds);
  const stepSeconds = Math.max(1, Math.floor(round.windowSeconds / samplesPerWindow));
  try {
    // This uses the threshold as it was recorded, so that raising it does not count as a recovery.
    const readings = await readAgain(context, record.alert, result, { stepSeconds, minSeconds: round.windowSeconds });
    const [reading] = readings;
    if (reading === undefined) return { doubt: toUnreadable(`${source} no longer has it`) };
    const all = selectSince(measureReading(round, reading), round.rollout.effectAt ?? 0);
    // The time of a sample is rounded down to a second.
    const measurements = all.filter(({ to }) => to + 1 >= settledAt);
    const last = measurements.at(-1);
    if (rule.isObjectStatus) {
      const isViolated = isCurrent(reading.conditionTimes?.at(-1) ?? 0, round.now, reading.stepSeconds);
      return isViolated ? { doubt: { is: 'bad', omitsName: true, message: 'still violates its rule' } } : {};
    }
    const periodSeconds = getDelay(result) > 0 ? Math.min(reading.stepSeconds, maxPeriodSeconds) : 0;
    const toUnknown = (problem: string) => ({
      doubt: { is: 'unknown' as const, omitsName: true as const, message: problem },
      periodSeconds,
    });
    const age = round.elapsedSeconds - (all.at(-1)?.to ?? round.rollout.effectAt ?? 0);
    if (age > getDelay(result) + reading.stepSeconds + 1)
      // CloudWatch has no datapoints for a count of errors that is zero.
      return alarm !== undefined &&
        record.resolvedAt !== undefined &&
        reading.measure.threshold?.operator.startsWith('>')
        ? { doubt: { is: 'good' }, isSilent: true, periodSeconds }
        : toUnknown('returns no data, which does not show a recovery');
    if (last === undefined) return { periodSeconds };
    if (isBad(last)) return { measurements, periodSeconds };
    if (reading.truncated !== undefined) return toUnknown(`has an incomplete result (${reading.truncated})`);
    const vanished =
      violation && alarm === undefined && (await findVanishedSeries(context, record, result, violation, readings));
    return vanished
      ? toUnknown(`returns no data for ${vanished}, which violated its rule`)
      : { measurements, periodSeconds };
  } catch (error) {
    return { doubt: toUnreadable(describeFailure(source, error)) };
  }
}

/** Uses what the diagnosis has read, so that the time before the fix costs no query. */
function measureBefore(round: FixRound, result: AlertQueryResult): Measurement[] {
  const { rule, series } = result;
  const [measure = { query: '' }] = rule.measures;
  // The plan's start is the reference, so that a later step of the clock does not move these.
  const start = { ...round, now: round.startedAt, elapsedSeconds: 0 };
  const all = measureReading(start, { measure, series, stepSeconds: getSpacing(series) ?? 1 });
  const end = all.at(-1)?.to ?? 0;
  const recent = selectSince(all, end + getEarlierPeriods(round).baseline.from);
  return recent.some(isBad) ? recent : [{ from: -1, to: 0, is: 'bad', omitsName: true, message: 'violated its rule' }];
}

/** Each sample stands for one step. Its value is its distance from the threshold, which shows whether a backlog drains. */
function measureReading(round: FixRound, reading: Reading): Measurement[] {
  const {
    measure: { threshold },
    series,
    conditionTimes = [],
    stepSeconds,
  } = reading;
  const violations = Map.groupBy(listViolations(series, threshold), ([time]) => time);
  const getExcess = (value: number) => Math.abs(value - (threshold?.value ?? 0));
  const times = [...new Set([...listTimes(series), ...conditionTimes])].sort((a, b) => a - b);
  const measurements = times.map((time, index): Measurement => {
    const period = {
      from: toElapsed(round, Math.max(time - stepSeconds, times[index - 1] ?? 0)),
      to: toElapsed(round, time),
    };
    const [worst] = (violations.get(time) ?? []).map(([, value]) => value).sort((a, b) => getExcess(b) - getExcess(a));
    if (worst !== undefined && threshold !== undefined) {
      const message = `returns ${formatValue(worst)} (alerts at ${formatThreshold(threshold)})`;
      return { ...period, is: 'bad', value: getExcess(worst), omitsName: true, message };
    }
    // If the measure is within its threshold, another part of the rule is met, and that has no earlier value to compare.
    return conditionTimes.includes(time)
      ? { ...period, is: threshold ? 'pending' : 'bad', omitsName: true, message: 'violates its rule' }
      : { ...period, is: 'good' };
  });
  return measurements.filter(({ to }) => to <= round.elapsedSeconds);
}

const isChildAlarm = ({ alarm }: AlertQueryResult, { alert }: AlertRecord): boolean =>
  alarm !== undefined && alarm !== alert.alarm?.name;

/**
 * Names a series that violated the rule and has no successor now, so that the healthy ones cannot vouch for it. The
 * violation is read again, because the evidence keeps only the series for a chart.
 */
async function findVanishedSeries(
  { findSource, budget, at }: QueryContext,
  { alert }: AlertRecord,
  result: AlertQueryResult,
  { from, to }: NonNullable<AlertQueryResult['violation']>,
  current: readonly Reading[],
): Promise<string | undefined> {
  const { queryMetrics } = (await findSource(alert, result.source)) ?? {};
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
