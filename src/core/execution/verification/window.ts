// The one window for which every indicator must be good.
import type { RecoverySettings } from '../../../contracts/config/settings.ts';
import type { Indicator, Measurement, RecoveryEvidence } from '../../../contracts/remediation/verification.ts';
import { isBad, listRuns, selectBefore, sumFailures } from './timeline.ts';

/** Without this cap, a failure that recurs every few weeks would hold its locks for months. */
export const maxExtendedWindowSeconds = 3600;
/** Covers a five-minute rule window and two Alertmanager group intervals. */
export const defaultAlertResolveSeconds = 900;
/** Every service fails a request now and then. Fewer failures than this show nothing. */
export const minFailures = 3;

/** Returns the configured window in seconds, or a multiple of the fault's longest pause, up to one hour. */
export const getStabilityWindow = (settings: RecoverySettings, pauseSeconds: number): number =>
  Math.max(settings.stabilityWindowSeconds, Math.min(settings.gapFactor * pauseSeconds, maxExtendedWindowSeconds));

/** Returns the window of a verification, in seconds. */
export function getWindow({ indicators, settings }: RecoveryEvidence): number {
  const pauses = listTimingIndicators(indicators).map(getLongestPause);
  return getStabilityWindow(settings, Math.max(0, ...pauses));
}

/**
 * Lists the indicators that show the fault's pauses. If requests have clearly failed somewhere, stray failures elsewhere
 * and errors of unknown age are probably not part of it.
 */
export function listTimingIndicators(indicators: readonly Indicator[]): Indicator[] {
  const affected = indicators.filter(({ relation }) => relation === 'affected');
  const clear = affected.filter(
    (item) => item.evidence !== 'weak' && !isStray(item, selectBefore(item.measurements).filter(isBad)),
  );
  return clear.some(({ kind }) => kind === 'requests') ? clear : affected;
}

/** Returns the longest time between two failures before the fix, in seconds. */
export const getLongestPause = (indicator: Indicator): number =>
  Math.max(indicator.pauseSeconds ?? 0, getMeasuredPause(indicator));

/** Returns the longest pause that an indicator's own measurements show, in seconds. */
export function getMeasuredPause(indicator: Indicator): number {
  const bursts = listRuns(selectBefore(indicator.measurements), 'bad');
  // A request or two that failed once before the fault, as during an earlier rollout, were not part of it.
  const [first, second] = bursts;
  if (first && second && isStray(indicator, first) && !isStray(indicator, second)) bursts.shift();
  const pauses = bursts.slice(1).map((burst, index) => (burst[0]?.from ?? 0) - (bursts[index]?.at(-1)?.to ?? 0));
  return pauses.length === 0 ? 0 : Math.max(...pauses) + (indicator.stepSeconds ?? 0);
}

/** Whether bad measurements rest on too few failed requests to mean anything. */
export const isStray = ({ kind }: Indicator, bad: readonly Measurement[]): boolean =>
  kind === 'requests' && bad.every(({ total }) => total !== undefined) && Math.round(sumFailures(bad)) < minFailures;
