// Measures the alerts of an incident that report when they resolve.

import { secondsBetween } from '../../../../contracts/common/time.ts';
import { defaultAlertResolveSeconds } from '../../../../contracts/config/settings.ts';
import type { AlertRecord } from '../../../../contracts/incidents/incident.ts';
import type { Indicator } from '../../../../contracts/remediation/verification.ts';
import { measuresWork } from '../../../../shared/alerts/work-metrics.ts';
import { truncateText } from '../../../../text/text.ts';
import { getSourceTitle } from '../../../../views/alerts/sources.ts';
import { formatDuration } from '../../../../views/common/time.ts';
import { addMeasurements, isBad, selectBefore } from '../timeline.ts';
import { findOwnQuery, getQueryId, listResolvableAlerts } from './alert-queries.ts';
import { type FixRound, findIndicator, recordSample, type Sample } from './round.ts';

/** Firing alerts come first, so the others are good whenever these are. */
const maxAlerts = 8;
/** An alert that flaps more slowly would hold up the verdict for hours. */
const maxCycleSeconds = 1800;

/** Measures each alert. If the wait for alerts is turned off, one that fires is no indicator. */
export async function readAlerts(round: FixRound): Promise<Indicator[]> {
  const isIgnored = ({ resolvedAt }: AlertRecord) => round.settings.alertResolveSeconds === 0 && !resolvedAt;
  const getRank = ({ measurements, outrankedBy }: Indicator) =>
    measurements.at(-1)?.is === 'good' ? 2 : Number(outrankedBy !== undefined);
  return listResolvableAlerts(round)
    .filter((record) => !isIgnored(record))
    .flatMap((record) => readAlert(round, record) ?? [])
    .sort((a, b) => getRank(a) - getRank(b))
    .slice(0, maxAlerts);
}

function readAlert(round: FixRound, record: AlertRecord): Indicator | undefined {
  const { alert, fingerprint, resolvedAt, noData } = record;
  const id = `alert ${fingerprint}`;
  const name = `the alert "${truncateText(alert.title, 120)}"`;
  const sample = measureAlert(round, record);
  // An alert without data shows nothing, and neither does one that had resolved before the plan started.
  // What was seen counts for more than the time, because the clock may have been set back.
  const wasSeenFiring = selectBefore(findIndicator(round, id)?.measurements ?? []).some(isBad);
  const isTelling = resolvedAt === undefined ? noData === undefined : wasSeenFiring || resolvedAt >= round.startedAt;
  if (!isTelling && sample.is === 'good') return undefined;
  const { alertResolveSeconds = defaultAlertResolveSeconds } = round.settings;
  // An alert on a long window fires for as long as that includes the time before the fix.
  const lagSeconds = Math.max(alertResolveSeconds, findIndicator(round, getQueryId(record))?.lagSeconds ?? 0);
  const outrankedBy = getCycleSeconds(round, record) > 0 ? undefined : findOwnQuery(round, record);
  const work = isWork(round, record) && { isWork: true as const };
  const indicator = recordSample(
    round,
    { id, name, resource: round.proposal.plan.target, kind: 'alert', lagSeconds, outrankedBy, ...work },
    sample,
  );
  const wasFiring = isTelling && (alert.startedAt ?? record.receivedAt) <= round.startedAt;
  if (!wasFiring) return indicator;
  const before = { from: -1, to: 0, is: 'bad', omitsName: true, message: 'was firing' } as const;
  return {
    ...indicator,
    measurements: addMeasurements(
      [before],
      indicator.measurements.filter(({ from }) => from >= 0),
    ),
  };
}

/**
 * Whether an alert can confirm a recovery without its query. Only a CloudWatch alarm states its metrics, and whether it
 * had data. Any other alert also resolves when its data stops, so only its query can confirm.
 */
const isWork = (round: FixRound, record: AlertRecord): boolean =>
  measuresWork(record.alert.alarm?.metrics ?? []) &&
  (record.noData ?? record.resolvedWithoutData) === undefined &&
  findIndicator(round, getQueryId(record)) === undefined;

/** A flapping alert also resolves without a fix, so it must stay resolved for longer than it has taken to fire again. */
function measureAlert(round: FixRound, record: AlertRecord): Sample {
  const { now, elapsedSeconds, rollout } = round;
  const { alert, noData, resolvedAt = noData?.since } = record;
  if (resolvedAt === undefined)
    return { is: 'bad', omitsName: true, message: `is still firing in ${getSourceTitle(alert.source)}` };
  const periodSeconds = Math.max(0, ...(alert.alarm?.metrics ?? []).map((metric) => metric.periodSeconds ?? 0));
  if (isWork(round, record) && elapsedSeconds - (rollout.effectAt ?? 0) < periodSeconds)
    return { is: 'pending', omitsName: true, message: 'still includes the time before the fix' };
  const cycleSeconds = getCycleSeconds(round, record);
  if (cycleSeconds === 0 || secondsBetween(resolvedAt, now) >= cycleSeconds) return { is: 'good' };
  return {
    is: 'pending',
    omitsName: true,
    message: `is flapping, so it must stay resolved for ${formatDuration(cycleSeconds)}`,
  };
}

/** Returns the longest recent time from one firing of a flapping alert to the next, or 0 if it does not flap. */
function getCycleSeconds({ incident }: FixRound, { returns = [] }: AlertRecord): number {
  const cycles = returns.map(({ firedSeconds, resolvedSeconds }) => firedSeconds + resolvedSeconds);
  return incident.flapping ? Math.max(0, ...cycles.filter((seconds) => seconds <= maxCycleSeconds)) : 0;
}
