// Measures the alerts of an incident that report when they resolve.

import { sendsResolveEvent } from '../../../../contracts/alerts/alert.ts';
import { getSourceTitle } from '../../../../contracts/alerts/sources.ts';
import { truncateText } from '../../../../contracts/common/text.ts';
import { formatDuration, secondsBetween } from '../../../../contracts/common/time.ts';
import { defaultAlertResolveSeconds } from '../../../../contracts/config/settings.ts';
import type { AlertRecord } from '../../../../contracts/incidents/incident.ts';
import type { Indicator } from '../../../../contracts/remediation/verification.ts';
import { addMeasurements, isBad, selectBefore } from '../timeline.ts';
import { findOwnQuery } from './alert-queries.ts';
import { findIndicator, type Round, recordSample, type Sample } from './round.ts';

/** Firing alerts come first, so the others are good whenever these are. */
const maxAlerts = 8;

/** Measures each alert. If the wait for alerts is turned off, one that fires is no indicator. */
export async function readAlerts(round: Round): Promise<Indicator[]> {
  const isIgnored = ({ resolvedAt }: AlertRecord) => round.settings.alertResolveSeconds === 0 && !resolvedAt;
  const getRank = ({ measurements, outrankedBy }: Indicator) =>
    measurements.at(-1)?.is === 'good' ? 2 : Number(outrankedBy !== undefined);
  return round.alerts
    .filter((record) => sendsResolveEvent(record.alert) && round.isOwn(record.alert.resource) && !isIgnored(record))
    .flatMap((record) => readAlert(round, record) ?? [])
    .sort((a, b) => getRank(a) - getRank(b))
    .slice(0, maxAlerts);
}

function readAlert(round: Round, record: AlertRecord): Indicator | undefined {
  const { alert, fingerprint, resolvedAt, noData } = record;
  const id = `alert ${fingerprint}`;
  const name = `the alert "${truncateText(alert.title, 120)}"`;
  const sample = measureAlert(round, record, name);
  // An alert without data shows nothing, and neither does one that had resolved before the plan started.
  // What was seen counts for more than the time, because the clock may have been set back.
  const wasSeenFiring = selectBefore(findIndicator(round, id)?.measurements ?? []).some(isBad);
  const isTelling = resolvedAt === undefined ? noData === undefined : wasSeenFiring || resolvedAt >= round.startedAt;
  if (!isTelling && sample.is === 'good') return undefined;
  const { alertResolveSeconds: lagSeconds = defaultAlertResolveSeconds } = round.settings;
  const outrankedBy = round.incident.flapping ? undefined : findOwnQuery(round, record);
  const indicator = recordSample(
    round,
    { id, name, resource: round.proposal.plan.target, kind: 'alert', lagSeconds, outrankedBy },
    sample,
  );
  const wasFiring = isTelling && (alert.startedAt ?? record.receivedAt) <= round.startedAt;
  if (!wasFiring) return indicator;
  const before = { from: -1, to: 0, is: 'bad', message: `${name} was firing` } as const;
  return {
    ...indicator,
    measurements: addMeasurements(
      [before],
      indicator.measurements.filter(({ from }) => from >= 0),
    ),
  };
}

/**
 * A flapping alert also resolves without a fix, so it must stay resolved for longer than it has taken to fire again. If
 * only alerts show the result of a plan, they must last the window that its targets otherwise would.
 */
function measureAlert(
  { incident, proposal, windowSeconds, now }: Round,
  { alert, noData, resolvedAt = noData?.since }: AlertRecord,
  name: string,
): Sample {
  if (resolvedAt === undefined)
    return { is: 'bad', message: `${name} is still firing in ${getSourceTitle(alert.source)}` };
  if (proposal.plan.verification.type === 'alerts' && secondsBetween(resolvedAt, now) < windowSeconds)
    return { is: 'pending', message: `${name} must stay resolved for ${formatDuration(windowSeconds)}` };
  const { flapping, refiredAt = [] } = incident;
  const cycleSeconds = Math.max(0, ...refiredAt.map((at, index) => secondsBetween(refiredAt[index - 1] ?? at, at)));
  if (!flapping || secondsBetween(resolvedAt, now) >= cycleSeconds) return { is: 'good' };
  return {
    is: 'pending',
    message: `${name} is flapping, so it must stay resolved for ${formatDuration(cycleSeconds)}`,
  };
}
