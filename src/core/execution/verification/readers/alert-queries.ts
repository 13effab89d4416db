// Measures the queries of an incident's alerts.
import * as z from 'zod';
import { sendsResolveEvent } from '../../../../contracts/alerts/alert.ts';
import {
  type AlertQuery,
  type AlertQueryResult,
  formatThreshold,
  formatValue,
} from '../../../../contracts/alerts/query.ts';
import { truncateText } from '../../../../contracts/common/text.ts';
import {
  addSeconds,
  formatDuration,
  type Instant,
  secondsBetween,
  toMillis,
} from '../../../../contracts/common/time.ts';
import type { AlertRecord } from '../../../../contracts/incidents/incident.ts';
import type { Indicator, Measurement } from '../../../../contracts/remediation/verification.ts';
import {
  collectAlertQuery,
  describeFailure,
  loadAlertQueries,
  openQueryContext,
  type QueryContext,
} from '../../../diagnosis/alert-query/collect.ts';
import { interpretAlarm, type Reading, runRule } from '../../../diagnosis/alert-query/read.ts';
import { getSpacing, isAlertSeries, listTimes, listViolations } from '../../../diagnosis/alert-query/series.ts';
import { redactText } from '../../../platform/common/redaction.ts';
import { maxConfirmSeconds } from '../rule.ts';
import { isBad, roundTime, selectSince } from '../timeline.ts';
import {
  type Definition,
  findIndicator,
  getEarlierPeriods,
  type Round,
  recordPeriods,
  recordSample,
  type Sample,
  toElapsed,
  toUnreadable,
} from './round.ts';

const samplesPerWindow = 12;
/** Vendors that store raw samples publish them some minutes late. Datadog's AWS metrics take up to 15. */
const publishingDelaySeconds = { alarm: 300, raw: 900 };
/** A source that charges for its reads is still read this often, if its period is longer. */
const maxPeriodSeconds = 300;
/** Enough of the recent past to show that a violation has stayed. */
const minRangeSeconds = 300;
/** After a longer wait for approval, the diagnosis no longer shows the state that the fix has replaced. */
const maxBaselineAgeSeconds = 120;

const State = z.object({
  /** Whether this is the monitoring system's own rule, so that its notification need not be waited for. */
  isOwnRule: z.boolean(),
  /** When its source has the next value. */
  dueAt: z.number(),
});

const getQueryId = ({ fingerprint }: AlertRecord): string => `query ${fingerprint}`;

/** Returns the ID of the indicator that evaluates an alert's own rule, if there is one. */
export function findOwnQuery(round: Round, record: AlertRecord): string | undefined {
  const indicator = findIndicator(round, getQueryId(record));
  return State.safeParse(indicator?.state).data?.isOwnRule ? indicator?.id : undefined;
}

/** Measures the queries that showed an alert's violation at the diagnosis, and those that could not be run then. */
export async function readAlertQueries(round: Round): Promise<Indicator[]> {
  const { ports, incident, now } = round;
  const records = round.alerts.filter(({ alert }) => sendsResolveEvent(alert) && round.isOwn(alert.resource));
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
  round: Round,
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
  if (result === undefined)
    return gap === undefined ? undefined : recordSample(round, common, toUnreadable(common.name, gap));
  if (result.violation === undefined) return undefined;

  const { windowSeconds, isObjectStatus, origin } = result.rule;
  // Until then the value includes samples from before the fix, and even a series that has stopped still has one.
  const lagSeconds = Math.min(windowSeconds, maxConfirmSeconds);
  const reading =
    isDue && sinceEffect >= lagSeconds ? await measureQuery(round, context, record, result, common.name) : undefined;
  // The cluster's API has already shown the status of the objects, so such a query can only add a doubt.
  if (isObjectStatus)
    return (
      reading?.doubt && recordSample(round, { ...common, kind: 'trend', lagSeconds: minRangeSeconds }, reading.doubt)
    );
  const definition: Definition = {
    ...common,
    // It stands for the requests to the plan's target, so it outranks the readiness of that.
    resource: round.proposal.plan.target,
    lagSeconds,
    state: {
      isOwnRule: origin === 'source' && !isChildAlarm(result, record),
      dueAt: now + (reading?.periodSeconds ?? 0),
    },
  };
  const indicator = reading?.measurements
    ? recordPeriods(round, definition, reading.measurements)
    : recordSample(round, definition, reading?.doubt ?? toUnsettled(common.name, result));
  const after = selectSince(indicator.measurements, 0);
  // A late sample replaces the note that there was none yet.
  const end = reading?.measurements?.at(-1)?.to ?? Infinity;
  return {
    ...indicator,
    measurements: [...measureBefore(round, result, common.name), ...after.filter(({ to }) => to <= end)],
  };
}

const toUnsettled = (name: string, { rule }: AlertQueryResult): Sample => ({
  is: 'pending',
  message: `${name} still includes the time before the fix${rule.windowSeconds > 0 ? `, because it covers ${formatDuration(rule.windowSeconds)}` : ''}`,
});

/** Returns the measurements since the fix took effect, or the doubt that takes their place. */
async function measureQuery(
  round: Round,
  context: QueryContext,
  record: AlertRecord,
  result: AlertQueryResult,
  name: string,
): Promise<{ measurements?: Measurement[]; doubt?: Sample; periodSeconds?: number }> {
  const { rule, violation, alarm, source } = result;
  const effectAt = round.rollout.effectAt ?? 0;
  try {
    const readings = await readAgain(context, record, result, round);
    const [reading] = readings;
    if (reading === undefined) return { doubt: toUnreadable(name, `${source} no longer has it`) };
    const measurements = selectSince(measureReading(round, reading, name), effectAt);
    const last = measurements.at(-1);
    if (rule.isObjectStatus) {
      const isViolated = isCurrent(reading.conditionTimes?.at(-1) ?? 0, round.now, reading.stepSeconds);
      return isViolated ? { doubt: { is: 'bad', message: `${name} still violates its rule` } } : {};
    }
    const periodSeconds = getDelay(result) > 0 ? Math.min(reading.stepSeconds, maxPeriodSeconds) : 0;
    const toUnknown = (problem: string) => ({
      doubt: { is: 'unknown' as const, message: `${name} ${problem}` },
      periodSeconds,
    });
    const age = round.elapsedSeconds - (last?.to ?? effectAt);
    if (age > getDelay(result) + reading.stepSeconds + 1)
      return toUnknown('returns no data, which does not show a recovery');
    const settledAt = effectAt + Math.min(rule.windowSeconds, maxConfirmSeconds);
    if (last === undefined || last.to + 1 < settledAt) return { periodSeconds };
    if (isBad(last)) return { measurements, periodSeconds };
    if (reading.truncated !== undefined) return toUnknown(`has an incomplete result (${reading.truncated})`);
    const vanished =
      violation && alarm === undefined && (await findVanishedSeries(context, result, violation, readings));
    return vanished
      ? toUnknown(`returns no data for ${vanished}, which violated its rule`)
      : { measurements, periodSeconds };
  } catch (error) {
    return { doubt: toUnreadable(name, describeFailure(source, error)) };
  }
}

/** Uses what the diagnosis has read, so that the time before the fix costs no query. */
function measureBefore(round: Round, result: AlertQueryResult, name: string): Measurement[] {
  const { rule, series, violation } = result;
  const [measure = { query: '' }] = rule.measures;
  // The plan's start is the reference, so that a later step of the clock does not move these.
  const start = { ...round, now: round.startedAt, elapsedSeconds: 0 };
  const all = measureReading(start, { measure, series, stepSeconds: getSpacing(series) ?? 1 }, name);
  const end = all.at(-1)?.to ?? 0;
  const recent = selectSince(all, end + getEarlierPeriods(round).baseline.from);
  const message = `${name} was not read between the diagnosis and the fix`;
  const unread: Measurement[] =
    -end > maxBaselineAgeSeconds + getDelay(result) ? [{ from: end, to: 0, is: 'unknown', message }] : [];
  if (recent.some(isBad)) return [...recent, ...unread];
  const value =
    measure.threshold && violation?.value !== undefined
      ? Math.abs(violation.value - measure.threshold.value)
      : undefined;
  const to = unread[0]?.from ?? 0;
  return [{ from: to - 1, to, is: 'bad', value, message: `${name} violated its rule` }, ...unread];
}

/** Each sample stands for one step. Its value is its distance from the threshold. */
function measureReading(round: Round, reading: Reading, name: string): Measurement[] {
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
      const message = `${name} returns ${formatValue(worst)} (alerts at ${formatThreshold(threshold)})`;
      return { ...period, is: 'bad', value: getExcess(worst), message };
    }
    // If the measure is within its threshold, another part of the rule is met, and that has no earlier value to compare.
    return conditionTimes.includes(time)
      ? { ...period, is: threshold ? 'pending' : 'bad', message: `${name} violates its rule` }
      : { ...period, is: 'good' };
  });
  return measurements.filter(({ to }) => to <= round.elapsedSeconds);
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
  { windowSeconds }: Round,
): Promise<Reading[]> {
  const stepSeconds = Math.max(1, Math.floor(windowSeconds / samplesPerWindow));
  const range = {
    from: addSeconds(at, -(Math.max(windowSeconds, minRangeSeconds) + stepSeconds + 2 * getDelay(result))),
    to: at,
  };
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
