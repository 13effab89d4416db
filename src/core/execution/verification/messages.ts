// The sentences that explain a verdict.
import { formatDuration } from '../../../contracts/common/time.ts';
import type { RecoveryEvidence } from '../../../contracts/remediation/verification.ts';
import { getMeanValue, isBad, selectLastRun } from './timeline.ts';
import type { Trend } from './trend.ts';
import { getWindow } from './window.ts';

const maxListed = 3;
const maxProofs = 2;
/** What users notice comes first. */
const proofOrder = ['requests', 'check', 'metric', 'errors', 'availability', 'trend', 'alert', 'cause'];

/** Says in clauses why some indicators are not good. */
export const describeProblems = (trends: readonly Trend[]): string =>
  [...new Set(trends.filter(isNewProblem).map(describeProblem))].slice(0, maxListed).join('; ') ||
  'the change has not taken effect';

/** A source that is down gives all indicators of a reader the same long error, so only the first is described. */
function isNewProblem(trend: Trend, index: number, trends: readonly Trend[]): boolean {
  const isUnread = ({ indicator, after }: Trend) =>
    indicator.reader === trend.indicator.reader && after.at(-1)?.is === 'unknown';
  return !isUnread(trend) || trends.findIndex(isUnread) === index;
}

function describeProblem({ indicator: { name, kind }, after }: Trend): string {
  if (after.length === 0) return `there is no measurement of ${name} since the fix took effect`;
  const latest = after.findLast(({ is }) => is !== 'good');
  if (latest === undefined) return `too little of ${name} was measured to show a recovery`;
  if (latest.is === 'unknown') return latest.message ?? `${name} could not be read`;
  if (kind !== 'requests' || !isBad(latest)) return latest.message ?? `${name} did not stay healthy`;
  const share = getMeanValue(after.slice(after.findIndex(isBad), after.length - selectLastRun(after, 'good').length));
  return `${Math.max(1, Math.round(100 * (share ?? 1)))} % of ${name} failed`;
}

/** Says why a fix that was not enough is kept. */
export const describeImprovement = ({ indicator }: Trend): string => `An improvement shows in ${indicator.name}.`;

/** Says what a recovery rests on. */
export function describeRecovery(
  ended: readonly Trend[],
  affected: readonly Trend[],
  evidence: RecoveryEvidence,
): string {
  const proofs = proofOrder.flatMap((kind) => ended.filter(({ indicator }) => indicator.kind === kind));
  const listed = [...new Set(proofs.map(({ indicator }) => indicator.name))].slice(0, maxProofs);
  const hasRequests = affected.some(({ indicator: { kind }, after }) =>
    kind === 'requests' ? after.some(({ total }) => total) : kind === 'metric' || kind === 'check',
  );
  const passed = `All checks passed for ${formatSeconds(getWindow(evidence))}.`;
  const proof =
    listed.length > 0
      ? `The recovery shows in ${listed.join(' and ')}.`
      : 'The symptoms have stayed away since their mitigation.';
  return `${passed} ${proof}${hasRequests ? '' : ' No requests were measured.'}`;
}

/** Says how much of the window has passed. */
export function describeWindow(trends: readonly Trend[], evidence: RecoveryEvidence): string {
  const { stabilityWindowSeconds, gapFactor } = evidence.settings;
  const window = getWindow(evidence);
  const seconds = Math.min(...trends.map(({ goodSeconds }) => goodSeconds));
  const progress = `All checks have passed for ${formatSeconds(seconds)} of ${formatSeconds(window)}.`;
  if (seconds < stabilityWindowSeconds) return progress;
  return `${progress} The failure has stopped, but it has returned after up to ${formatDuration(window / gapFactor)} before.`;
}

const formatSeconds = (seconds: number): string => `${Math.round(seconds)} s`;
