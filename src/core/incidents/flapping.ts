// An alert that keeps resolving and firing again is one incident. This file decides, from how the alert has behaved so
// far, for how long the incident stays open and when a return is worth telling users about.
import { isMoreSevere } from '../../contracts/alerts/alert.ts';
import type { SuppressionSettings } from '../../contracts/alerts/suppression.ts';
import { type Instant, secondsBetween } from '../../contracts/common/time.ts';
import {
  type AlertRecord,
  type AlertReturn,
  getAlertState,
  type Incident,
} from '../../contracts/incidents/incident.ts';
import type { Remediation } from '../../contracts/remediation/remediation.ts';

/** What the decisions rest on. */
export interface FlapState {
  incident: Incident;
  alerts: readonly AlertRecord[];
  remediations: readonly Remediation[];
  flapping: SuppressionSettings['flapping'];
  now: Instant;
}

/** An alert is expected back until it has been resolved for this many times its longest recent gap. */
const gapFactor = 3;
/** An alert that has returned but does not flap yet keeps its incident open for at most this long. */
const maxFirstWaitSeconds = 6 * 3600;
/** An alert has stayed once it fires for this many times as long as usual, within these bounds. */
const stay = { factor: 2, minSeconds: 900, maxSeconds: 6 * 3600 };
/** The time between two reports of the same flapping. It doubles with each report. */
const reportSeconds = { min: 86_400, max: 7 * 86_400 };
/** After a plan with one of these outcomes, the service is no longer what it was, so earlier returns say nothing. */
const fixOutcomes: readonly Remediation['outcome'][] = ['recovered', 'looks_healthy', 'recurred', 'kept', 'unverified'];

/** Lists an alert's returns since the last fix, unless the latest is older than the window. */
function listReturns({ returns = [] }: AlertRecord, { remediations, flapping, now }: FlapState): AlertReturn[] {
  const fixes = remediations.filter(({ outcome }) => fixOutcomes.includes(outcome));
  const recent = returns.filter(
    ({ at, resolvedSeconds }) =>
      resolvedSeconds < flapping.windowSeconds && fixes.every(({ endedAt = now }) => endedAt < at),
  );
  return secondsBetween(recent.at(-1)?.at ?? now, now) < flapping.windowSeconds ? recent : [];
}

const isAlertFlapping = (alert: AlertRecord, state: FlapState): boolean =>
  listReturns(alert, state).length >= state.flapping.threshold;

/** Whether any of an incident's alerts is flapping. */
export const isFlapping = (state: FlapState): boolean => state.alerts.some((alert) => isAlertFlapping(alert, state));

/** Whether a resolved alert is likely to fire again soon, so that closing its incident would only cause more messages. */
export function isExpectedBack(alert: AlertRecord, state: FlapState): boolean {
  const { flapping, now } = state;
  const gapSeconds = Math.max(0, ...listReturns(alert, state).map(({ resolvedSeconds }) => resolvedSeconds));
  const resolvedSeconds = secondsBetween(alert.resolvedAt ?? now, now);
  if (isAlertFlapping(alert, state)) return resolvedSeconds < Math.max(flapping.quietSeconds, gapFactor * gapSeconds);
  return gapSeconds < maxFirstWaitSeconds && resolvedSeconds < Math.min(gapFactor * gapSeconds, maxFirstWaitSeconds);
}

/**
 * Says what follows from the alerts that have fired again since the last investigation.
 *
 * @returns `hold` if they only flap as users were told, `stayed` if one has not resolved as it usually does, and `due` if
 * it is time to report the flapping again. Undefined if flapping does not explain them.
 */
export function judgeReturns(state: FlapState): 'hold' | 'stayed' | 'due' | undefined {
  const { incident, alerts, now } = state;
  const { status, notified, triage, investigation, openedAt, refiredAt = [] } = incident;
  const investigatedAt = investigation?.startedAt ?? openedAt;
  const returned = alerts.filter(({ returns }) => (returns?.at(-1)?.at ?? '') > investigatedAt);
  const hasNews = hasNewAlerts(incident) || notified === undefined || isMoreSevere(triage?.severity, notified.severity);
  if (status !== 'escalated' || hasNews) return undefined;
  if (returned.length === 0 || !returned.every((alert) => isAlertFlapping(alert, state))) return undefined;
  if (returned.some((alert) => hasStayed(alert, state))) return 'stayed';
  const pauseSeconds = Math.min(reportSeconds.min * 2 ** refiredAt.length, reportSeconds.max);
  return secondsBetween(investigatedAt, now) < pauseSeconds ? 'hold' : 'due';
}

/** Whether an alert has joined since the last triage. */
export const hasNewAlerts = ({ alerts, triagedAlerts = alerts }: Incident): boolean => alerts > triagedAlerts;

/** The longest earlier firing is left out, so that one long outage does not delay the report of the next. */
function hasStayed(alert: AlertRecord, state: FlapState): boolean {
  const returns = listReturns(alert, state);
  const [, usualSeconds = 0] = returns.map(({ firedSeconds }) => firedSeconds).sort((a, b) => b - a);
  const limit = Math.min(Math.max(stay.factor * usualSeconds, stay.minSeconds), stay.maxSeconds);
  return getAlertState(alert) !== 'resolved' && secondsBetween(returns.at(-1)?.at ?? state.now, state.now) >= limit;
}
