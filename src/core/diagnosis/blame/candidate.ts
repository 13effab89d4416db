import type { AnalysisResult } from '../../../contracts/diagnosis/diagnosis.ts';
import type { FieldEffect, ReleasedChange } from '../changes/release.ts';
import type { Component } from '../graph/component.ts';
import type { Examination } from './examination.ts';
import { listCallers, type Place } from './path.ts';
import type { TimeFit, Timeline } from './timeline.ts';

/** One changed field at one component, with all that is known about the failure that it may have caused. */
export interface Candidate {
  examination: Examination;
  timeline: Timeline;
  component: Component;
  place: Place;
  change: ReleasedChange;
  time: TimeFit;
  field: FieldEffect;
  /** What the path logs and what the rules say about it, in lowercase. */
  errorText: string;
  /** Set if the component worked with the change before the failure began. */
  wasHealthy: boolean;
  /** Set if the failure began as the change took effect. */
  isAtOnset: boolean;
}

/** Whether the component was measured to be worse since the change, and does not merely pass on another's failure. */
export const isMeasuredWorse = ({ change, place }: Pick<Candidate, 'change' | 'place'>): boolean =>
  change.verdict === 'worse' && !place.isCleared;

/** Lists the causes that the rules name. One that is only inferred rules no change out. */
export const listNamedCauses = ({ hypotheses }: Examination): AnalysisResult[] =>
  hypotheses.flatMap(({ category = 'cause', analysis }) => (category === 'cause' ? analysis : []));

/** Lists the components of the path whose errors can be about the changed one: itself and its callers. */
export const listSelfAndCallers = ({ examination: { path }, component }: Candidate): Component[] => [
  ...(path.has(component) ? [component] : []),
  ...listCallers(path, component),
];
