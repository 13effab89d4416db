// A failure of something that neither the fault nor the plan can reach shows a disturbance.
import type { Indicator, Measurement, RecoveryEvidence } from '../../../contracts/remediation/verification.ts';
import { getChanceOfRise } from './significance.ts';
import { minFailures } from './slots.ts';
import { count, isBad, selectBefore, selectFailure, selectLastRun, selectSince, sumFailures } from './timeline.ts';

/** What a disturbance has broken can take this long to come back, as a pod does that waits to restart. */
export const lingeringSeconds = 240;

/** A control that also failed before the fix has changed if chance explains the rise less often than this. */
const riseChance = 0.001;

/** The latest failure of a control. */
export interface Disturbance {
  control: Indicator;
  endedAt: number;
}

/** Finds the latest failure of a control since the plan started. */
export const findDisturbance = ({ indicators }: Pick<RecoveryEvidence, 'indicators'>): Disturbance | undefined =>
  indicators
    .filter(showsDisturbance)
    .map((control) => ({ control, endedAt: control.measurements.findLast(isBad)?.to ?? 0 }))
    .sort((a, b) => b.endedAt - a.endedAt)[0];

/** Whether a disturbance is so recent that it may explain what fails now. */
export const isLingering = ({ endedAt }: Disturbance, { elapsedSeconds }: RecoveryEvidence): boolean =>
  elapsedSeconds - endedAt < lingeringSeconds;

/** Whether a control has failed since the plan started. */
export const wasDisturbed = (evidence: RecoveryEvidence): boolean => findDisturbance(evidence) !== undefined;

/** A control must have changed. One that fails as it did before the fix has a problem of its own. */
function showsDisturbance({ relation, kind, measurements }: Indicator): boolean {
  if (relation !== 'control') return false;
  const [before, after] = [selectBefore(measurements), selectSince(measurements, 0)];
  const bad = after.filter(isBad);
  if (bad.length === 0 || !measurements.some(({ is, total }) => is === 'good' && total !== 0)) return false;
  if (kind !== 'requests') return !before.some(isBad);
  // Its usual share makes a slot bad now and then.
  if (areStrays(bad)) return false;
  if (areStrays(before.filter(isBad)) || hasJustBegun(before)) return true;
  return getChanceOfRise(count(selectFailure(before)), count(selectFailure(after))) < riseChance;
}

const areStrays = (bad: readonly Measurement[]): boolean => Math.round(sumFailures(bad)) < minFailures;

/** Whether a control was good until one spell of failures that goes on at the fix. */
function hasJustBegun(before: readonly Measurement[]): boolean {
  const spell = selectLastRun(before, 'bad');
  return spell.length < before.length && spell.length === before.filter(isBad).length;
}
