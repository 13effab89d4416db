import { hasCaution, type Note } from '../../contracts/notes/note.ts';
import type { CheckedParts, SafetyLevel, SafetySummary } from '../../contracts/remediation/safety.ts';

/** The names that users see for the levels. */
export const safetyLevelLabels: Readonly<Record<SafetyLevel, string>> = {
  routine: 'Routine',
  review: 'Review',
  danger: 'Danger',
};

/** Sorts what the safety check found in a plan by level. A plan that still needs values has not been checked. */
export function summarizeSafety({ warnings = [], notes = [], inputs }: CheckedParts): SafetySummary {
  const dangers = warnings.filter(({ isDanger }) => isDanger).map(({ message }) => message);
  const toReview = warnings.filter(({ isDanger }) => !isDanger).map(({ message }) => message);
  const summary = { dangers, toReview, notes: [...notes] };
  if (dangers.length > 0) return { level: 'danger', ...summary };
  return { level: toReview.length > 0 || inputs !== undefined ? 'review' : 'routine', ...summary };
}

/** Rates a plan for whoever decides on it. Routine means that it could run unattended, which a note rules out. */
export function rateDecision({ plan, notes }: { plan: CheckedParts; notes?: Note[] | undefined }): SafetyLevel {
  const { level } = summarizeSafety(plan);
  return level === 'routine' && hasCaution(notes) ? 'review' : level;
}
