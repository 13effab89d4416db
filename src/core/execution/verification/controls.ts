// A failure of something that neither the fault nor the plan can reach shows a disturbance.
import type { Indicator, RecoveryEvidence } from '../../../contracts/remediation/verification.ts';
import { minFailures } from './slots.ts';
import { isBad, selectSince, sumFailures } from './timeline.ts';

/** What a disturbance has broken can take this long to come back, as a pod does that waits to restart. */
export const lingeringSeconds = 240;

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

/** A control that was never good has a problem of its own. Its usual share also makes a slot bad now and then. */
function showsDisturbance({ relation, kind, measurements }: Indicator): boolean {
  if (relation !== 'control' && relation !== 'neighbor') return false;
  const bad = selectSince(measurements, 0).filter(isBad);
  const isStray = kind === 'requests' && Math.round(sumFailures(bad)) < minFailures;
  return bad.length > 0 && !isStray && measurements.some(({ is, total }) => is === 'good' && total !== 0);
}
