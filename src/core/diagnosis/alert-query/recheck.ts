// Runs an alert's query again after its diagnosis, to see whether the violation goes on.
import type { Alert } from '../../../contracts/alerts/alert.ts';
import type { AlertQueryResult } from '../../../contracts/alerts/query.ts';
import { addSeconds, type Instant, toMillis } from '../../../contracts/common/time.ts';
import { formatThreshold, formatValue } from '../../../views/alerts/query.ts';
import type { QueryContext } from './collect.ts';
import { interpretAlarm, listViolationTimes, type Reading, runRule } from './read.ts';
import { listTimes, listViolations } from './series.ts';

/** Vendors that store raw samples publish them some minutes late. Datadog's AWS metrics take up to 15. */
const publishingDelaySeconds = { alarm: 300, raw: 900 };
/** Enough of the recent past to show that a violation has stayed. */
const rangeSeconds = 300;
const stepSecondsOfCheck = 15;

/** What a query shows at present. A `message` completes "the query ...". */
export type QueryState = { is: 'good' | 'deleted' | 'empty' } | { is: 'violated'; message: string };

/** Returns how old the latest sample of a series that is still reported can be. */
export function getDelay({ alarm, rule }: AlertQueryResult): number {
  if (alarm !== undefined) return rule.windowSeconds + publishingDelaySeconds.alarm;
  return rule.aggregate === undefined ? 0 : publishingDelaySeconds.raw;
}

/** Whether a sample, whose time is rounded down to a second, is recent enough for a series that is still reported. */
export const isCurrent = (time: number, now: Instant, maxAgeSeconds: number): boolean =>
  time >= toMillis(now) / 1000 - maxAgeSeconds - 1;

/**
 * Reads the last minutes of a result's rule, and at least `minSeconds`, with the threshold that the result has.
 *
 * @returns No reading if the alarm or the source has been deleted.
 */
export async function readAgain(
  { aws, findSource, session, budget, at }: QueryContext,
  alert: Alert,
  result: AlertQueryResult,
  {
    stepSeconds,
    minSeconds = 0,
    maxWindowSeconds,
  }: { stepSeconds: number; minSeconds?: number; maxWindowSeconds?: number },
): Promise<Reading[]> {
  const seconds = Math.max(minSeconds, rangeSeconds) + stepSeconds + 2 * getDelay(result);
  const range = { from: addSeconds(at, -seconds), to: at };
  if (result.alarm !== undefined) {
    const alarm = await (await aws.open(alert.alarm ?? {}, 'reader', { session })).readAlarm(result.alarm, range);
    const reading = alarm && interpretAlarm(alarm, alert)?.reading;
    return reading ? [{ ...reading, measure: result.rule.measures[0] ?? reading.measure }] : [];
  }
  const { queryMetrics } = (await findSource(alert, result.source)) ?? {};
  return queryMetrics ? runRule({ queryMetrics }, result.rule, { range, stepSeconds, maxWindowSeconds, budget }) : [];
}

/**
 * Evaluates an alert's rule as its source has it now, so that a rule that a user has changed or deleted no longer counts.
 *
 * @throws MendgateError if the source cannot be read.
 */
export async function checkQuery(context: QueryContext, alert: Alert, recorded: AlertQueryResult): Promise<QueryState> {
  const { findAlertRule } = (await context.findSource(alert, recorded.source)) ?? {};
  const rule = await findAlertRule?.({ alert, budget: context.budget });
  if (rule === undefined) return { is: 'deleted' };
  const result = { ...recorded, rule };
  const readings = await readAgain(context, alert, result, { stepSeconds: stepSecondsOfCheck });
  const states = readings.map((reading): QueryState => {
    const { series, conditionTimes = [], measure, stepSeconds } = reading;
    const last = Math.max(...listTimes(series), ...conditionTimes);
    if (!isCurrent(last, context.at, stepSeconds + getDelay(result))) return { is: 'empty' };
    if (!listViolationTimes(reading).includes(last)) return { is: 'good' };
    const [, value] = listViolations(series, measure.threshold).find(([time]) => time === last) ?? [];
    const message =
      value === undefined || measure.threshold === undefined || rule.isObjectStatus
        ? 'still violates its rule'
        : `still returns ${formatValue(value)} (alerts at ${formatThreshold(measure.threshold)})`;
    return { is: 'violated', message };
  });
  return states.find(({ is }) => is === 'violated') ?? states.find(({ is }) => is === 'good') ?? { is: 'empty' };
}
